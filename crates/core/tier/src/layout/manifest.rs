//! The manifest of a segment (`SegmentManifestV1`).

use std::ops::Range;

use headwater_base::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};
use headwater_log::SegmentIndexes;
use headwater_log::checkpoint::EpochEntry;
use serde_json::Value;

use super::LayoutError;
use super::chunks::Chunks;
use crate::segment::RemoteSegment;

/// The chunk size declared for segments that Headwater uploads. Aiven's tiered storage plugin
/// downloads and caches them in chunks of this size, which is the one that Aiven recommends.
const CHUNK_BYTES: u64 = 4 << 20;
/// The names of a remote segment's indexes, in the order in which they are stored in its index
/// object. Only the transaction index is optional.
const INDEX_NAMES: [&str; 5] =
    ["offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"];

/// The encoded indexes and manifest that are uploaded to the object store along with a segment's
/// log data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncodedObjects {
    pub indexes: Vec<u8>,
    pub manifest: Vec<u8>,
}

/// Encodes the index object and the JSON manifest of an uncompressed remote segment, with the
/// fields in the order that Aiven's tiered storage plugin uses.
#[must_use]
pub fn encode_objects(segment: &RemoteSegment, indexes: &SegmentIndexes) -> EncodedObjects {
    let SegmentIndexes { offsets, times, producer_snapshot, leader_epochs, transactions } = indexes;
    let (mut indexes, mut places) = (Vec::new(), Vec::new());
    for (name, index) in INDEX_NAMES.into_iter().zip([
        offsets,
        times,
        producer_snapshot,
        leader_epochs,
        transactions,
    ]) {
        places.push(match (name, index.len()) {
            ("transaction", 0) => format!(r#""{name}":null"#),
            (_, size) => format!(r#""{name}":{{"position":{},"size":{size}}}"#, indexes.len()),
        });
        indexes.extend_from_slice(index);
    }

    let epochs: Vec<_> = segment
        .epochs
        .iter()
        .map(|it| format!(r#""{}":{}"#, it.epoch.0, it.start_offset.0))
        .collect();
    let manifest = format!(
        concat!(
            r#"{{"version":"1","chunkIndex":{{"type":"fixed","originalChunkSize":{chunk},"originalFileSize":{bytes},"#,
            r#""transformedChunkSize":{chunk},"finalTransformedChunkSize":{last_chunk}}},"segmentIndexes":{{{places}}},"#,
            r#""compression":false,"remoteLogSegmentMetadata":{{"remoteLogSegmentId":{{"topicIdPartition":{{"#,
            r#""topicId":"{topic_id}","topicPartition":{{"topic":{topic},"partition":{partition}}}}},"id":"{id}"}},"#,
            r#""startOffset":{start},"endOffset":{last},"maxTimestampMs":{max_timestamp},"brokerId":{broker},"#,
            r#""eventTimestampMs":{started},"segmentLeaderEpochs":{{{epochs}}}}}}}"#,
        ),
        chunk = CHUNK_BYTES,
        bytes = segment.bytes,
        last_chunk = segment.bytes.checked_sub(1).map_or(0, |last| last % CHUNK_BYTES + 1),
        places = places.join(","),
        topic_id = segment.partition.topic_id,
        topic = Value::from(segment.topic.as_str()),
        partition = segment.partition.partition.0,
        id = segment.id,
        start = segment.offsets.start.0,
        last = segment.offsets.end.0 - 1,
        max_timestamp = segment.max_timestamp,
        broker = segment.broker.0,
        started = segment.started_ms,
        epochs = epochs.join(","),
    );

    EncodedObjects { indexes, manifest: manifest.into_bytes() }
}

/// A remote segment's manifest, which says where its batches and indexes are within its objects in
/// the object store.
#[derive(Clone, Debug)]
pub struct Manifest {
    segment_bytes: u64,
    /// The layout of the compressed chunks in the remote segment's log object; `None` if that
    /// object is not compressed. The segment's indexes are never compressed.
    chunks: Option<Chunks>,
    indexes: [Range<u64>; 5],
}

/// Reads the manifest field `name` as a byte size or position, which must fit in a Java `int`.
fn size(object: &Value, name: &'static str) -> Result<u64, LayoutError> {
    object[name]
        .as_u64()
        .filter(|size| i32::try_from(*size).is_ok())
        .ok_or(LayoutError::Field(name))
}

impl Manifest {
    /// # Errors
    /// The manifest is damaged, has an unknown version, or describes an encrypted segment.
    pub fn parse(bytes: &[u8]) -> Result<Self, LayoutError> {
        let json: Value = serde_json::from_slice(bytes).map_err(|_| LayoutError::NotJson)?;
        if json["version"] != "1" {
            return Err(LayoutError::Field("version"));
        }
        if !json["encryption"].is_null() {
            return Err(LayoutError::Encrypted);
        }

        let index = &json["chunkIndex"];
        let segment_bytes = size(index, "originalFileSize")?;
        let chunk_bytes = size(index, "originalChunkSize")?;
        let chunks = match (json["compression"].as_bool(), index["type"].as_str()) {
            (Some(false), Some("fixed" | "variable")) => None,
            (Some(true), Some("variable")) => {
                let sizes = index["transformedChunks"].as_str();
                let chunks =
                    sizes.and_then(|sizes| Chunks::parse(sizes, chunk_bytes, segment_bytes));
                Some(chunks.ok_or(LayoutError::Field("transformedChunks"))?)
            }
            (Some(_), _) => return Err(LayoutError::Field("type")),
            (None, _) => return Err(LayoutError::Field("compression")),
        };

        let mut indexes = <[Range<u64>; 5]>::default();
        let mut end = 0;
        for (name, range) in INDEX_NAMES.into_iter().zip(&mut indexes) {
            let place = json["segmentIndexes"].get(name).ok_or(LayoutError::Field(name))?;
            let start = end;
            if name != "transaction" || !place.is_null() {
                // Require contiguous indexes: the manifest has no checksum, and a wrong position
                // could hide aborted transactions.
                if size(place, "position")? != start {
                    return Err(LayoutError::Field("position"));
                }
                end += size(place, "size")?;
            }
            *range = start..end;
        }

        Ok(Self { segment_bytes, chunks, indexes })
    }

    /// The size in bytes of the object in remote storage that holds the segment's indexes.
    #[must_use]
    pub fn indexes_bytes(&self) -> u64 {
        self.indexes[4].end
    }

    /// Splits a remote segment's combined indexes object into its offset, time and transaction
    /// indexes, producer snapshot and leader epochs.
    ///
    /// # Errors
    /// The object has the wrong size or checksum.
    pub fn decode_indexes(
        &self,
        segment: &RemoteSegment,
        object: &[u8],
    ) -> Result<SegmentIndexes, LayoutError> {
        if object.len() as u64 != self.indexes_bytes() {
            return Err(LayoutError::Size);
        }
        let [offsets, times, producer_snapshot, leader_epochs, transactions] = self
            .indexes
            .each_ref()
            .map(|range| object[range.start as usize..range.end as usize].to_vec());
        let indexes =
            SegmentIndexes { offsets, times, producer_snapshot, leader_epochs, transactions };
        if segment.matches_indexes(&indexes) { Ok(indexes) } else { Err(LayoutError::Checksum) }
    }

    /// The range of the log object that contains this range of the segment; empty for an empty
    /// range.
    ///
    /// # Errors
    /// The range is not within the segment.
    pub fn stored_range(&self, range: Range<u64>) -> Result<Range<u64>, LayoutError> {
        match &self.chunks {
            _ if range.start > range.end || range.end > self.segment_bytes => {
                Err(LayoutError::OutOfRange)
            }
            Some(chunks) if !range.is_empty() => Ok(chunks.stored_range(&range)),
            _ => Ok(range),
        }
    }

    /// Extracts the segment's byte `range` from the object bytes downloaded for
    /// [`Manifest::stored_range`], decompressing them if necessary.
    ///
    /// # Errors
    /// The range is not within the segment, or the bytes are incomplete or cannot be decompressed.
    pub fn decode_range(&self, range: Range<u64>, stored: Vec<u8>) -> Result<Vec<u8>, LayoutError> {
        let expected = self.stored_range(range.clone())?;
        match &self.chunks {
            _ if stored.len() as u64 != expected.end - expected.start => Err(LayoutError::Size),
            Some(chunks) if !range.is_empty() => chunks.decode(&range, &stored),
            _ => Ok(stored),
        }
    }
}

/// The copy of the segment's metadata in a manifest; `None` if it is invalid.
#[must_use]
pub fn described_segment(manifest: &[u8]) -> Option<RemoteSegment> {
    let Manifest { segment_bytes: bytes, indexes: [.., transactions], .. } =
        Manifest::parse(manifest).ok()?;
    let json: Value = serde_json::from_slice(manifest).ok()?;
    let uuid = |value: &Value| value.as_str()?.parse::<Uuid>().ok();
    let int = |value: &Value| i32::try_from(value.as_i64()?).ok();

    let metadata = &json["remoteLogSegmentMetadata"];
    let partition = &metadata["remoteLogSegmentId"]["topicIdPartition"];
    let mut epochs: Vec<EpochEntry> = Vec::new();
    for (epoch, offset) in metadata["segmentLeaderEpochs"].as_object()? {
        let entry = EpochEntry {
            epoch: LeaderEpoch(epoch.parse().ok()?),
            start_offset: Offset(offset.as_i64()?),
        };
        // Keys such as "9" and "09" name the same epoch.
        let position = epochs.binary_search_by_key(&entry.epoch, |it| it.epoch).err()?;
        epochs.insert(position, entry);
    }

    Some(RemoteSegment {
        id: uuid(&metadata["remoteLogSegmentId"]["id"])?,
        topic: partition["topicPartition"]["topic"].as_str()?.to_owned(),
        partition: TopicIdPartition {
            topic_id: uuid(&partition["topicId"])?,
            partition: PartitionIndex(int(&partition["topicPartition"]["partition"])?),
        },
        offsets: Offset(metadata["startOffset"].as_i64()?)
            ..Offset(metadata["endOffset"].as_i64()?.checked_add(1)?),
        bytes,
        max_timestamp: metadata["maxTimestampMs"].as_i64()?,
        epochs,
        has_aborts: !transactions.is_empty(),
        broker: NodeId(int(&metadata["brokerId"])?),
        started_ms: metadata["eventTimestampMs"].as_i64()?,
    })
}
