//! Validates the batches of an append to an [exact copy](crate::copy).

use headwater_base::error_code::ErrorCode;

use super::frame::unknown_codec;
use super::walk::Walk;
use super::{Refusal, Rules};
use crate::copy::MAX_DECOMPRESSED_BYTES;
use crate::{BatchError, BatchView, Codec, Scratch, TimestampType, patch};

/// The highest base offset allowed for a copied batch. It is well below `i64::MAX / 2`, above which
/// log recovery treats a base offset as corruption.
const MAX_BASE_OFFSET: i64 = i64::MAX / 4;

/// Checks the checksums and structure of batches copied from another topic, and corrects their max
/// timestamps. The source topic has already accepted them, so this topic's rules for sizes,
/// timestamps, keys and codecs do not apply. A batch may be empty or have offset gaps, as after
/// compaction.
pub fn validate_copied(
    mut bytes: &mut [u8],
    rules: &Rules<'_>,
    scratch: &mut Scratch,
) -> Result<(), Refusal> {
    let rules = Rules {
        max_decompressed_bytes: rules.max_decompressed_bytes.max(MAX_DECOMPRESSED_BYTES),
        compacted: false,
        timestamp_type: TimestampType::CreateTime,
        timestamp_before_max_ms: i64::MAX,
        timestamp_after_max_ms: i64::MAX,
        now_ms: 0,
        ..*rules
    };
    let corrupt = |error: BatchError| Refusal::new(ErrorCode::CorruptMessage, error.to_string());
    while !bytes.is_empty() {
        let batch = BatchView::parse(bytes).map_err(corrupt)?;
        batch.verify_crc().map_err(corrupt)?;
        let header = *batch.header();
        let max_timestamp = check_batch(&batch, &rules, scratch)?;
        let (batch, rest) = bytes.split_at_mut(header.size());
        if header.max_timestamp != max_timestamp {
            patch::set_max_timestamp_and_type(batch, header.timestamp_type(), max_timestamp);
        }
        bytes = rest;
    }
    Ok(())
}

/// Validates one batch that is copied with its original offsets, and returns its largest record
/// timestamp.
fn check_batch(
    batch: &BatchView<'_>,
    rules: &Rules<'_>,
    scratch: &mut Scratch,
) -> Result<i64, Refusal> {
    let invalid = |cause: &str| {
        let message = format!("The copied batch at offset {} {cause}.", batch.base_offset);
        Err(Refusal::new(ErrorCode::InvalidRecord, message))
    };
    if batch.magic != 2 {
        return invalid("is not in format 2");
    }
    if batch.has_producer_id() || batch.is_transactional() || batch.is_control() {
        return invalid("has a producer id or belongs to a transaction");
    }
    if !(0..=MAX_BASE_OFFSET).contains(&batch.base_offset.0)
        || !(0..i32::MAX).contains(&batch.last_offset_delta)
        || !(0..=batch.last_offset_delta + 1).contains(&batch.record_count)
    {
        return invalid("has an invalid offset range or record count");
    }
    let walk = match batch.codec().ok_or_else(|| unknown_codec(batch.attributes))? {
        Codec::None => Walk::slice(batch.payload(), batch.header(), rules)?,
        codec => Walk::compressed(codec, batch.payload(), batch.header(), rules, scratch)?,
    };
    Ok(walk.max_timestamp)
}
