//! The data that the Streams library appends to a committed offset's metadata, to identify the
//! cluster, input topic and changelogs that the offset belongs to.
//!
//! The layout of the appended offset metadata, with sizes in bytes: version (1), cluster id hash
//! (4), input topic id (16), the task's count of unusable records (8), and for each changelog its
//! name hash (4) and topic id (16).

use headwater_client::Uuid;
use headwater_client::admin::CommittedOffset;
use headwater_records::partitioner::partition_for_key;
use headwater_topology::OffsetMetadata;

const VERSION: u8 = 1;
/// The maximum number of changelog topic ids in a committed offset's metadata, which keeps it
/// within the default `offset.metadata.max.bytes`.
const MAX_CHANGELOGS: usize = 48;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CommitInfo {
    /// The hash of the cluster id. It detects offsets that were copied from another cluster, where
    /// the topics have other ids.
    pub(crate) cluster: i32,
    pub(crate) topic_id: Uuid,
    /// The number of records that could not be processed. Only the task's first input has it, so
    /// the sum over a group's offsets is the application's total.
    pub(crate) unusable_records: u64,
    pub(crate) changelogs: Vec<(i32, Uuid)>,
}

/// Hashes a name with Kafka's murmur2.
pub(crate) fn hash(name: &str) -> i32 {
    partition_for_key(name.as_bytes(), i32::MAX)
}

/// Returns the number of records that an application with
/// [`on_unusable_record`](crate::Application::on_unusable_record) could not process, as stored with
/// its group's committed offsets. The count covers all instances and restarts, and excludes work
/// that was rolled back.
pub fn unusable_records<'a>(offsets: impl IntoIterator<Item = &'a CommittedOffset>) -> u64 {
    offsets
        .into_iter()
        .filter_map(CommitInfo::of)
        .map(|info| info.unusable_records)
        .fold(0, u64::saturating_add)
}

impl CommitInfo {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.extend(self.cluster.to_be_bytes());
        out.extend(self.topic_id.to_bytes());
        out.extend(self.unusable_records.to_be_bytes());
        for (name, id) in self.changelogs.iter().take(MAX_CHANGELOGS) {
            out.extend(name.to_be_bytes());
            out.extend(id.to_bytes());
        }
        out
    }

    /// Decodes a committed offset's metadata; `None` if it lacks this entry, as after a commit by a
    /// tool or by Kafka Streams.
    pub(crate) fn of(committed: &CommittedOffset) -> Option<CommitInfo> {
        CommitInfo::decode(&OffsetMetadata::decode(&committed.metadata)?.extension)
    }

    fn decode(bytes: &[u8]) -> Option<CommitInfo> {
        let hash_and_id = |bytes: &[u8]| {
            let (hash, id) = bytes.split_first_chunk()?;
            Some((i32::from_be_bytes(*hash), Uuid::from_bytes(id.try_into().ok()?)))
        };
        let (head, rest) = bytes.strip_prefix(&[VERSION])?.split_at_checked(20)?;
        let (cluster, topic_id) = hash_and_id(head)?;
        let (count, rest) = rest.split_first_chunk()?;
        let changelogs = rest.chunks(20).map(hash_and_id).collect::<Option<_>>()?;
        Some(CommitInfo {
            cluster,
            topic_id,
            unusable_records: u64::from_be_bytes(*count),
            changelogs,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_1_is_stable() {
        let stored = b"\x01\0\0\0\x07iiiiiiiiiiiiiiii\0\0\0\0\0\0\0\x03\0\0\0\x09cccccccccccccccc";
        let changelogs = vec![(9, Uuid::from_bytes([b'c'; 16]))];
        let info = CommitInfo {
            cluster: 7,
            topic_id: Uuid::from_bytes([b'i'; 16]),
            unusable_records: 3,
            changelogs,
        };
        assert_eq!(info.encode(), stored);
        assert_eq!(CommitInfo::decode(stored), Some(info));
        assert_eq!(CommitInfo::decode(&stored[..stored.len() - 1]), None);
    }
}
