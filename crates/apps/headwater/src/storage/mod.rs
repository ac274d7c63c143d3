//! Formats and inspects log directories, for `storage`, `kafka-storage` and the first start of a
//! node.

mod directory;
mod error;
mod features;
pub mod first_format;
mod format;
pub mod info;
mod membership;
mod scram;
mod voters;

use headwater_base::Uuid;

pub use directory::read_meta_properties;
pub use error::FormatError;
pub use features::Levels;
pub use format::{Plan, Progress, directories, format_directories, now_ms, standalone};
pub use info::{Report, inspect};
pub use membership::{Membership, REMOVED_FILE};
pub use scram::{parse as parse_scram, random_salt};
pub use voters::{Voter, parse as parse_voters};

use crate::failure::Failure;

/// A new id from the system's randomness.
pub fn random_uuid() -> Result<Uuid, Failure> {
    use std::io::Read as _;
    const SOURCE: &str = "/dev/urandom";
    let mut bytes = [0; 16];
    std::fs::File::open(SOURCE)
        .and_then(|mut file| file.read_exact(&mut bytes))
        .map_err(|error| Failure::about(SOURCE, error))?;
    let bits = Uuid::from_bytes(bytes).0;
    Ok(Uuid::from_random((bits >> 64) as u64, bits as u64))
}
