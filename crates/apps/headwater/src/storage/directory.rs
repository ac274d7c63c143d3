//! Log directories on disk: reads `meta.properties` (`MetaProperties`), and writes files durably.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::num::ParseIntError;
use std::path::Path;

use headwater_base::{Uuid, properties};
use headwater_log::dir::is_journal_version;
use headwater_raft::format::FormattedFile;

/// The file that marks a formatted log directory.
pub const META_PROPERTIES: &str = "meta.properties";

/// Why `meta.properties` cannot be read. The messages about its entries are Kafka's; none includes
/// the file's path.
#[derive(Debug, thiserror::Error)]
pub enum MetaPropertiesError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Syntax(#[from] properties::Unreadable),
    #[error("Failed to find {key}")]
    Missing { key: &'static str },
    #[error("Unable to read {key} as a base-10 number.")]
    NotANumber { key: &'static str, source: ParseIntError },
    #[error("Unknown meta.properties version number {0}")]
    UnknownVersion(i32),
    #[error("Unable to read directory.id as a Uuid: Illegal base64 character")]
    InvalidDirectoryId,
}

/// The contents of `meta.properties`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    /// The file's format version; 0 predates KRaft.
    pub version: i32,
    /// `cluster.id`.
    pub cluster_id: Option<String>,
    /// `node.id`, or `broker.id` in version 0.
    pub node_id: Option<i32>,
    /// `directory.id`.
    pub directory_id: Option<Uuid>,
}

impl MetaProperties {
    /// Parses the entries of `meta.properties`.
    fn of(entries: &BTreeMap<String, String>) -> Result<Self, MetaPropertiesError> {
        let number = |key: &'static str| match entries.get(key) {
            None => Err(MetaPropertiesError::Missing { key }),
            Some(text) => text
                .trim()
                .parse::<i32>()
                .map_err(|source| MetaPropertiesError::NotANumber { key, source }),
        };
        let version = match entries.get("version") {
            None => 0,
            Some(text) if is_journal_version(text) => 1,
            Some(_) => number("version")?,
        };
        if !(0..=1).contains(&version) {
            return Err(MetaPropertiesError::UnknownVersion(version));
        }
        let node_key = if version == 0 { "broker.id" } else { "node.id" };
        let node_id = match number(node_key) {
            Ok(id) => Some(id),
            Err(MetaPropertiesError::Missing { .. }) if version == 0 => None,
            Err(error) => return Err(error),
        };
        let cluster_id = entries.get("cluster.id").cloned();
        if version == 1 && cluster_id.is_none() {
            return Err(MetaPropertiesError::Missing { key: "cluster.id" });
        }
        let directory_id = entries.get("directory.id").map(|text| text.parse()).transpose();
        let directory_id = directory_id.map_err(|_| MetaPropertiesError::InvalidDirectoryId)?;
        Ok(Self { version, cluster_id, node_id, directory_id })
    }

    /// Formats the `meta.properties` entries as `{name=value, …}`, sorted by name, as
    /// `kafka-storage` prints them.
    pub fn shown(&self) -> String {
        let node_key = if self.version == 0 { "broker.id" } else { "node.id" };
        let mut entries = BTreeMap::from([("version", self.version.to_string())]);
        entries.extend(self.cluster_id.clone().map(|id| ("cluster.id", id)));
        entries.extend(self.node_id.map(|id| (node_key, id.to_string())));
        entries.extend(self.directory_id.map(|id| ("directory.id", id.to_string())));
        let texts: Vec<String> =
            entries.iter().map(|(key, value)| format!("{key}={value}")).collect();
        format!("{{{}}}", texts.join(", "))
    }
}

/// Reads a directory's `meta.properties`; `None` when there is none.
pub fn read_meta_properties(
    directory: &Path,
) -> Result<Option<MetaProperties>, MetaPropertiesError> {
    let bytes = match fs::read(directory.join(META_PROPERTIES)) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let entries = properties::read(&bytes)?;
    MetaProperties::of(&entries).map(Some)
}

/// Writes the files in the given order. Each is written atomically and synced before the next.
pub fn write_files(directory: &Path, files: &[FormattedFile]) -> io::Result<()> {
    create_synced(directory)?;
    crate::permissions::close_to_others(directory);
    for file in files {
        let path = directory.join(&file.path);
        let parent = path.parent().unwrap_or(directory);
        create_synced(parent)?;
        let temporary = path.with_extension("tmp");
        let mut handle = File::create(&temporary)?;
        handle.write_all(&file.content)?;
        handle.sync_all()?;
        fs::rename(&temporary, &path)?;
        File::open(parent)?.sync_all()?;
    }
    Ok(())
}

/// Creates a directory and its parents, and syncs the new directory entries.
fn create_synced(folder: &Path) -> io::Result<()> {
    if folder.is_dir() {
        return Ok(());
    }
    if let Some(parent) = folder.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        create_synced(parent)?;
        if let Err(error) = fs::create_dir(folder)
            && error.kind() != io::ErrorKind::AlreadyExists
        {
            return Err(error);
        }
        File::open(parent)?.sync_all()
    } else {
        fs::create_dir_all(folder)
    }
}
