//! The file that lists the runs of a copy. It has JSON, and then its checksum (4 bytes).

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::gaps::Progress;
use crate::run::Summary;
use crate::space::checksum;

pub(crate) const NAME: &str = "manifest";
/// A copy of another format is built again, so any change only needs another number.
pub(crate) const FORMAT: u32 = 5;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Manifest {
    pub format: u32,
    /// Everything on which the keys and the records depend.
    pub identity: String,
    /// The file of each run, from the oldest to the newest.
    pub runs: Vec<(String, Summary)>,
    pub progress: Progress,
    /// A time at which the topic had no record that the copy lacks, unless it began empty then.
    pub current_at_ms: i64,
    /// The time at which the runs were last merged into one.
    pub purged_at_ms: i64,
}

impl Manifest {
    /// `None` if there is none, or if it is damaged or of another format.
    pub fn read(directory: &Path) -> Option<Manifest> {
        let bytes = std::fs::read(directory.join(NAME)).ok()?;
        let (json, stored) = bytes.split_last_chunk()?;
        if checksum(json).to_le_bytes() != *stored {
            return None;
        }
        serde_json::from_slice::<Manifest>(json).ok().filter(|it| it.format == FORMAT)
    }

    pub fn write(&self, directory: &Path) -> std::io::Result<()> {
        let mut bytes = serde_json::to_vec(self)?;
        bytes.extend(checksum(&bytes).to_le_bytes());

        let temporary = directory.join("manifest.new");
        std::fs::write(&temporary, bytes)?;
        std::fs::rename(temporary, directory.join(NAME))
    }
}
