//! `meta.properties`, which identifies the cluster and node that own a log directory.

use std::collections::BTreeMap;
use std::io;

use headwater_base::{NodeId, Uuid, properties};

use crate::disk::{Disk, read_whole, replace_whole};
use crate::error::LogError;
use crate::names::META_PROPERTIES;

/// The `version` of a directory whose segments may be incomplete without its
/// [journal](crate::journal). Builds without a journal refuse it, and Apache Kafka's tools read it
/// as 1.
const JOURNAL_VERSION: &str = "01";
/// The same for a directory without `directory.id`. Apache Kafka cannot read this version, and so
/// does not replace it with 1 when it adds the id.
const JOURNAL_VERSION_WITHOUT_ID: &str = "1-headwater-journal";
const JOURNAL_COMMENT: &str =
    " Do not edit the version. Headwater restores it after it has replayed its journal.";
const MAX_BYTES: u64 = 1 << 20;

/// The contents of `meta.properties`, version 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    /// `cluster.id`.
    pub cluster_id: String,
    /// `node.id`.
    pub node_id: NodeId,
    /// `directory.id`; none before Kafka 3.7.
    pub directory_id: Option<Uuid>,
}

/// Why `meta.properties` cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum MetaPropertiesError {
    /// No such file: the directory is not formatted.
    #[error("{META_PROPERTIES} is missing: the directory is not formatted")]
    Missing,
    /// The named property is missing or invalid.
    #[error("{META_PROPERTIES}: no usable value for {0}")]
    Key(&'static str),
    /// The file has version 0.
    #[error(
        "{META_PROPERTIES} has version 0, so the directory belongs to a broker with ZooKeeper; \
         migrate that cluster to KRaft with Apache Kafka 3.9, or use an empty directory"
    )]
    ZooKeeper,
    /// The file cannot be decoded as text.
    #[error("{META_PROPERTIES}: not text")]
    NotText,
    /// An I/O error occurred while reading `meta.properties`.
    #[error(transparent)]
    Log(LogError),
}

impl MetaProperties {
    fn parse(bytes: &[u8]) -> Result<MetaProperties, MetaPropertiesError> {
        let values = properties::read(bytes).map_err(|_| MetaPropertiesError::NotText)?;
        let value = |key: &'static str| {
            values.get(key).map(|text| text.trim()).ok_or(MetaPropertiesError::Key(key))
        };
        match value("version")? {
            "1" => {}
            version if is_journal_version(version) => {}
            "0" => return Err(MetaPropertiesError::ZooKeeper),
            _ => return Err(MetaPropertiesError::Key("version")),
        }
        let node_id = value("node.id")?.parse().map_err(|_| MetaPropertiesError::Key("node.id"))?;
        let directory_id = match values.get("directory.id") {
            Some(id) => {
                Some(id.trim().parse().map_err(|_| MetaPropertiesError::Key("directory.id"))?)
            }
            None => None,
        };
        Ok(MetaProperties {
            cluster_id: value("cluster.id")?.to_owned(),
            node_id: NodeId(node_id),
            directory_id,
        })
    }

    /// Formats the contents of `meta.properties`.
    #[must_use]
    pub fn text(&self) -> String {
        let directory_id = self.directory_id.map(|id| id.to_string());
        let node_id = self.node_id.to_string();
        let entries = [
            ("cluster.id", Some(self.cluster_id.as_str())),
            ("directory.id", directory_id.as_deref()),
            ("node.id", Some(&node_id)),
            ("version", Some("1")),
        ];
        let entries = entries.into_iter().filter_map(|(key, value)| Some((key, value?)));
        format!("#\n#\n{}", properties::write(entries))
    }
}

/// Reads `meta.properties`.
///
/// # Errors
/// See [`MetaPropertiesError`].
pub fn read_meta_properties(disk: &dyn Disk) -> Result<MetaProperties, MetaPropertiesError> {
    let bytes = read_whole(disk, META_PROPERTIES, MAX_BYTES);
    let bytes =
        bytes.map_err(|source| MetaPropertiesError::Log(LogError::io(META_PROPERTIES)(source)))?;
    let bytes = bytes.ok_or(MetaPropertiesError::Missing)?;
    MetaProperties::parse(&bytes)
}

/// Replaces `meta.properties`, atomically and durably.
///
/// # Errors
/// I/O errors.
pub fn write_meta_properties(disk: &dyn Disk, properties: &MetaProperties) -> Result<(), LogError> {
    replace_whole(disk, META_PROPERTIES, properties.text().as_bytes())
        .map_err(LogError::io(META_PROPERTIES))
}

/// Whether `version` stands for version 1 with a [journal](crate::journal) that must be replayed.
#[must_use]
pub fn is_journal_version(version: &str) -> bool {
    matches!(version.trim(), JOURNAL_VERSION | JOURNAL_VERSION_WITHOUT_ID)
}

pub(crate) fn requires_journal(disk: &dyn Disk) -> Result<bool, LogError> {
    let entries = read_entries(disk).map_err(LogError::io(META_PROPERTIES))?;
    Ok(entries.get("version").is_some_and(|version| is_journal_version(version)))
}

/// Durably changes the version, and keeps all other entries.
pub(crate) fn set_requires_journal(disk: &dyn Disk, requires: bool) -> Result<(), LogError> {
    let mut entries = read_entries(disk).map_err(LogError::io(META_PROPERTIES))?;
    let (version, comment) = match (requires, entries.contains_key("directory.id")) {
        (true, true) => (JOURNAL_VERSION, JOURNAL_COMMENT),
        (true, false) => (JOURNAL_VERSION_WITHOUT_ID, JOURNAL_COMMENT),
        (false, _) => ("1", ""),
    };
    entries.insert("version".to_owned(), version.to_owned());

    let text = properties::write(entries.iter().map(|(key, value)| (&**key, &**value)));
    replace_whole(disk, META_PROPERTIES, format!("#\n#{comment}\n{text}").as_bytes())
        .map_err(LogError::io(META_PROPERTIES))
}

fn read_entries(disk: &dyn Disk) -> io::Result<BTreeMap<String, String>> {
    let bytes = read_whole(disk, META_PROPERTIES, MAX_BYTES)?.ok_or(io::ErrorKind::NotFound)?;
    properties::read(&bytes).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::MemDisk;

    #[test]
    fn round_trip() {
        let disk = MemDisk::new();
        assert!(matches!(read_meta_properties(&disk), Err(MetaPropertiesError::Missing)));
        let some = MetaProperties {
            cluster_id: "4L6g3nShT-eMCtK--X86sw\\ =".to_owned(),
            node_id: NodeId(3),
            directory_id: Some(Uuid(0x1234_5678_9abc_def0_1122_3344_5566_7788)),
        };
        write_meta_properties(&disk, &some).unwrap();
        disk.power_loss(1);
        assert_eq!(read_meta_properties(&disk).unwrap(), some);
    }

    #[test]
    fn reads_the_file_that_kafka_writes() {
        let text =
            b"#\n#Sat Nov 21 10:00:00 UTC 2026\nnode.id=1\ndirectory.id=kSpmkMJRTTyXWJm8PyPCrQ\nversion=1\n\
                    cluster.id=5L6g3nShT-eMCtK--X86sw\n";
        let some = MetaProperties::parse(text).unwrap();
        assert_eq!((some.node_id, some.cluster_id.as_str()), (NodeId(1), "5L6g3nShT-eMCtK--X86sw"));
        assert!(some.directory_id.is_some());
        let error = MetaProperties::parse(b"version=0\nbroker.id=1\n").unwrap_err();
        assert!(matches!(error, MetaPropertiesError::ZooKeeper));
        let error = MetaProperties::parse(b"version=2\nnode.id=1\n").unwrap_err();
        assert!(matches!(error, MetaPropertiesError::Key("version")));
        // Parsing must accept a hand-edited file that starts with a byte order mark.
        let text = b"\xEF\xBB\xBFcluster.id : a\\:b\r\nnode.id 1\r\nversion=1 \r\n";
        assert_eq!(MetaProperties::parse(text).unwrap().cluster_id, "a:b");
    }
}
