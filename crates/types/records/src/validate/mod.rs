//! Validates a produced batch by the rules of Kafka's `ProduceRequest.validateRecords`,
//! `UnifiedLog.analyzeAndValidateRecords` and `LogValidator`, in that order, with Kafka's error
//! codes and messages.
//!
//! The batch is validated in place. Uncompressed records are read without copying; compressed
//! records are decompressed incrementally into a scratch buffer. A new batch is built only if
//! `compression.type` is not `producer`.
//!
//! Stricter than Kafka where it would store data that its own consumers cannot read, or return
//! UNKNOWN_SERVER_ERROR:
//! - offset deltas that are not 0, 1, 2, … and records whose size is not that of their fields:
//!   INVALID_RECORD;
//! - damaged compressed data: CORRUPT_MESSAGE; more of it than the limit: MESSAGE_TOO_LARGE; codecs
//!   5–7: UNSUPPORTED_COMPRESSION_TYPE;
//! - the transactional flag without a producer id: INVALID_TXN_STATE.
//!
//! Validation is less strict than Kafka's in one case: timestamps before 1970 are accepted even if
//! the batch is recompressed, where Kafka fails with UNKNOWN_SERVER_ERROR. As in Kafka, a batch
//! with only such timestamps has the max timestamp −1.
//!
//! Batch validation does not cover producer sequences, transactions, offsets or segments; the log
//! handles those.

mod copied;
mod frame;
pub mod record_size;
mod refusal;
mod walk;

use headwater_base::TopicPartition;
use headwater_base::error_code::ErrorCode;

pub use copied::validate_copied;
pub use refusal::{MAX_RECORD_ERRORS, RecordError, Refusal};

use crate::batch::BatchView;
use crate::builder::put_record;
use crate::compression::{Compression, Scratch, decompress_into};
use crate::header::{Attributes, BatchHeader, Codec, HEADER_SIZE, TimestampType, at};
use crate::patch;
use crate::record::Records;
use walk::Walk;

/// A partition's validation rules for produced batches.
#[derive(Clone, Copy, Debug)]
pub struct Rules<'a> {
    /// The partition, for error messages.
    pub topic_partition: &'a TopicPartition,
    /// Version of the Produce request, at least 3.
    pub produce_version: i16,
    /// `max.message.bytes`: largest batch as it is stored.
    pub max_message_bytes: i32,
    /// Most bytes a batch may decompress to; see [`decompressed_limit`].
    pub max_decompressed_bytes: usize,
    /// Whether the topic is compacted, so that records need keys.
    pub compacted: bool,
    /// `message.timestamp.type`.
    pub timestamp_type: TimestampType,
    /// `message.timestamp.before.max.ms`: how far in the past a timestamp may be.
    pub timestamp_before_max_ms: i64,
    /// `message.timestamp.after.max.ms`: how far in the future a timestamp may be.
    pub timestamp_after_max_ms: i64,
    /// `compression.type` with its level; `None` is `producer`.
    pub compression: Option<Compression>,
    /// The current wall-clock time in milliseconds.
    pub now_ms: i64,
}

/// The decompressed size limit of a batch: 64 times the topic's `max.message.bytes`, but at least
/// 32 MiB. Apache Kafka has no limit.
#[must_use]
pub fn decompressed_limit(max_message_bytes: i32) -> usize {
    usize::try_from(max_message_bytes).unwrap_or(0).saturating_mul(64).max(32 << 20)
}

/// A batch that may be appended.
#[derive(Clone, Debug)]
pub struct Validated {
    /// The header to store, with the corrected max timestamp. The log still sets the base offset
    /// and the leader epoch.
    pub header: BatchHeader,
    /// The size of the validated batch in bytes. Any bytes after the batch in the request must not
    /// be appended.
    pub size: usize,
    /// The offset delta that the time index stores for the largest timestamp, which is that of the
    /// last record; −1 if no record has a timestamp.
    pub max_timestamp_offset_delta: i32,
    /// The codec the client used.
    pub source_codec: Codec,
    /// The batch to store in place of the client's, when it had to be compressed anew.
    pub replacement: Option<Vec<u8>>,
}

impl Validated {
    /// Returns the batch to append to the log: the rewritten batch if validation produced one, or
    /// else the validated prefix of `request`.
    pub fn bytes_mut<'b>(&'b mut self, request: &'b mut [u8]) -> &'b mut [u8] {
        match &mut self.replacement {
            Some(batch) => batch,
            None => &mut request[..self.size],
        }
    }
}

/// Decides whether the records of one partition in a Produce request may be appended, and patches
/// timestamp type, max timestamp and checksum where `rules` ask for it. On a refusal nothing has
/// been changed.
pub fn validate_in_place(
    bytes: &mut [u8],
    rules: &Rules<'_>,
    scratch: &mut Scratch,
) -> Result<Validated, Refusal> {
    let (batch, source_codec) = frame::check(bytes, rules)?;
    let header = *batch.header();
    let target = rules.compression.filter(|target| target.codec != source_codec);

    let mut plain = Vec::new();
    let walk = match (source_codec, target) {
        (Codec::None, _) => Walk::slice(batch.payload(), &header, rules)?,
        (_, None) => Walk::compressed(source_codec, batch.payload(), &header, rules, scratch)?,
        (_, Some(_)) => {
            let limit = rules.max_decompressed_bytes;
            decompress_into(source_codec, batch.payload(), limit, scratch, &mut plain)
                .map_err(Refusal::decompress)?;
            Walk::slice(&plain, &header, rules)?
        }
    };

    let mut validated = Validated {
        header,
        size: header.size(),
        max_timestamp_offset_delta: header.last_offset_delta,
        source_codec,
        replacement: None,
    };
    let in_place = target.is_none();
    if in_place && source_codec == Codec::None && walk.max_timestamp == -1 {
        validated.max_timestamp_offset_delta = -1;
    }

    let max_timestamp = match rules.timestamp_type {
        TimestampType::CreateTime => walk.max_timestamp,
        TimestampType::LogAppendTime => {
            validated.max_timestamp_offset_delta = header.last_offset_delta;
            rules.now_ms
        }
    };
    if let Some(target) = target {
        let records = if source_codec == Codec::None { batch.payload() } else { &plain };
        let mut batch = recompress(batch.bytes(), records, target, rules)?;
        patch::set_max_timestamp_and_type(&mut batch, rules.timestamp_type, max_timestamp);
        validated.size = batch.len();
        validated.header = BatchHeader::parse(&batch).expect("was written here");
        validated.replacement = Some(batch);
    } else if header.timestamp_type() != rules.timestamp_type
        || header.max_timestamp != max_timestamp
    {
        let batch = &mut bytes[..validated.size];
        patch::set_max_timestamp_and_type(batch, rules.timestamp_type, max_timestamp);
        validated.header = BatchHeader::parse(batch).expect("was parsed before");
    }

    Ok(validated)
}

/// Builds a batch from the header of `batch` and the uncompressed `records`, compressing them with
/// `target`. The caller must set its CRC.
fn recompress(
    batch: &[u8],
    records: &[u8],
    target: Compression,
    rules: &Rules<'_>,
) -> Result<Vec<u8>, Refusal> {
    let mut out = batch[..HEADER_SIZE].to_vec();
    let header = BatchHeader::parse(batch).expect("was parsed before");
    let stamped = header.timestamp_type() == TimestampType::LogAppendTime;
    if stamped && rules.timestamp_type == TimestampType::CreateTime {
        target.compress_into(&restamp(&header, records), &mut out);
    } else {
        target.compress_into(records, &mut out);
    }

    let attributes = Attributes(i16::from_be_bytes([out[at::ATTRIBUTES], out[at::ATTRIBUTES + 1]]));
    let attributes = attributes.with_codec(target.codec);
    out[at::ATTRIBUTES..][..2].copy_from_slice(&attributes.0.to_be_bytes());

    let size = out.len();
    if i64::try_from(size).unwrap_or(i64::MAX) > i64::from(rules.max_message_bytes) {
        return Err(Refusal::new(
            ErrorCode::MessageTooLarge,
            format!(
                "Message batch size is {size} bytes in append to partition {} which exceeds the \
                 maximum configured size of {}.",
                rules.topic_partition, rules.max_message_bytes
            ),
        ));
    }

    let length = (size - crate::header::LOG_OVERHEAD) as i32;
    out[at::BATCH_LENGTH..][..4].copy_from_slice(&length.to_be_bytes());
    Ok(out)
}

/// Sets every record's timestamp to the batch's max timestamp. This is for a batch that a client
/// marked as `LogAppendTime`, which is accepted as `CreateTime` if that timestamp is within bounds.
/// Kafka rewrites such records only if it rebuilds the batch.
fn restamp(header: &BatchHeader, records: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(records.len());
    let delta = header.max_timestamp.wrapping_sub(header.base_timestamp);
    for record in Records::new(header, records).into_iter().flatten().flatten() {
        let headers: Vec<_> = record.headers().collect();
        let offset_delta = (record.offset - header.base_offset) as i32;
        put_record(&mut out, delta, offset_delta, record.key, record.value, &headers);
    }
    out
}

impl Validated {
    /// Returns a view of the validated batch, or of its rewritten copy if validation made one.
    /// `request` must be the buffer that was validated.
    #[must_use]
    pub fn view<'b>(&'b self, request: &'b [u8]) -> BatchView<'b> {
        BatchView::parse(self.replacement.as_deref().unwrap_or(request)).expect("was validated")
    }
}
