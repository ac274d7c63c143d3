//! State store checkpoints, which record the changelog offsets from which a store's restoration
//! must resume.

use std::collections::BTreeMap;

use headwater_client::Uuid;

/// The position of a store in its changelog, or of a global table in its topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Checkpoint {
    /// The id of the topic to which the offsets belong. They are invalid if the topic was
    /// recreated.
    pub(crate) topic_id: Uuid,
    /// The next offset to restore, by partition.
    pub(crate) offsets: BTreeMap<i32, i64>,
}

impl Checkpoint {
    /// Appends the encoded checkpoint to `out`: the topic id, then each partition's index and
    /// offset, all big-endian.
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.extend(self.topic_id.to_bytes());
        for (partition, offset) in &self.offsets {
            out.extend(partition.to_be_bytes());
            out.extend(offset.to_be_bytes());
        }
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Checkpoint> {
        let (topic_id, mut rest) = bytes.split_first_chunk()?;
        let mut offsets = BTreeMap::new();
        while !rest.is_empty() {
            let (partition, after) = rest.split_first_chunk()?;
            let (offset, after) = after.split_first_chunk()?;
            offsets.insert(i32::from_be_bytes(*partition), i64::from_be_bytes(*offset));
            rest = after;
        }
        Some(Checkpoint { topic_id: Uuid::from_bytes(*topic_id), offsets })
    }
}
