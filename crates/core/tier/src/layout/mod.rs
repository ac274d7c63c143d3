//! The names and formats of a remote segment's objects, which are those of Aiven's plugin for
//! Apache Kafka.
//!
//! ```text
//! TOPIC-TOPICID/PARTITION/STARTOFFSET-SEGMENTID.log            the record batches
//!                                              .indexes        the indexes, concatenated
//!                                              .rsm-manifest   JSON: the positions in both, and the segment's metadata
//! ```
//!
//! Headwater writes the batches unchanged. It also reads the plugin's zstd chunks, but no encrypted
//! objects.

mod chunks;
mod manifest;
#[cfg(test)]
mod tests;

pub use manifest::{EncodedObjects, Manifest, described_segment, encode_objects};

use crate::segment::RemoteSegment;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectKind {
    Log,
    Indexes,
    Manifest,
}

impl ObjectKind {
    pub const ALL: [Self; 3] = [Self::Log, Self::Indexes, Self::Manifest];

    /// The file extension in the object key for this kind of remote object.
    #[must_use]
    pub fn suffix(self) -> &'static str {
        match self {
            Self::Log => ".log",
            Self::Indexes => ".indexes",
            Self::Manifest => ".rsm-manifest",
        }
    }
}

/// Why an object from tiered storage cannot be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LayoutError {
    #[error("it is not valid JSON")]
    NotJson,
    #[error("the manifest's field {0} is missing or invalid")]
    Field(&'static str),
    #[error(
        "the segment is encrypted (rsm.config.encryption.enabled), which Headwater does not support"
    )]
    Encrypted,
    #[error("the segment is shorter than the requested range")]
    OutOfRange,
    #[error("its size differs from the size in the manifest")]
    Size,
    #[error("its checksum is wrong")]
    Checksum,
    #[error("its compressed chunk {0} is damaged")]
    Chunk(usize),
}

/// The key of an object, without the store's prefix.
#[must_use]
pub fn object_key(segment: &RemoteSegment, kind: ObjectKind) -> String {
    let RemoteSegment { id, topic, partition, offsets, .. } = segment;
    let topic_id = partition.topic_id;
    let index = partition.partition.0;
    format!("{topic}-{topic_id}/{index}/{:020}-{id}{}", offsets.start.0, kind.suffix())
}

/// The topic name in an object's key; `None` if the key is not that of a segment's object.
#[must_use]
pub fn topic_of_key(key: &str) -> Option<&str> {
    const ID_CHARS: usize = 22;
    let (directory, rest) = key.split_once('/')?;
    let is_segment = rest.matches('/').count() == 1
        && ObjectKind::ALL.iter().any(|kind| rest.ends_with(kind.suffix()));
    directory
        .get(..directory.len().checked_sub(ID_CHARS)?)?
        .strip_suffix('-')
        .filter(|_| is_segment)
}
