//! Generates the simulation's records. Each encodes its topic id, partition, producer and serial
//! number, so that readers can identify it.

use headwater_base::{Offset, ProducerEpoch, ProducerId, Uuid};
use headwater_records::{
    BatchBuilder, BatchError, BatchOptions, BatchView, Codec, Compression, Header, RecordsError,
    Scratch, batches, crc32c,
};
use headwater_runtime::Random;

use crate::history::{ConsumedRecord, PartitionId, RecordId};

const CODECS: [Codec; 5] = [Codec::None, Codec::Gzip, Codec::Snappy, Codec::Lz4, Codec::Zstd];
/// The size of an encoded record identity: topic id, partition, producer, number.
const IDENTITY: usize = 16 + 4 + 4 + 8;
/// The maximum decompressed size of a batch.
const MAX_BATCH: usize = 16 << 20;

/// A record before it is put into a batch.
#[derive(Clone, Debug)]
pub struct UnsentRecord {
    /// The test record's key; `None` for a null key.
    pub key: Option<Vec<u8>>,
    /// The record's value: its encoded identity and padding. For a tombstone (`None`), a header
    /// holds the identity.
    pub value: Option<Vec<u8>>,
    /// The encoded topic id, partition, producer and record number.
    pub identity: Vec<u8>,
    /// Whether the test record gets an extra record header, besides the one that identifies a
    /// tombstone.
    pub header: bool,
    /// The record's timestamp, in milliseconds.
    pub timestamp: i64,
}

impl UnsentRecord {
    /// A record with random key and padding.
    #[must_use]
    pub fn random(place: PartitionId, id: RecordId, timestamp: i64, random: &mut Random) -> Self {
        let mut value = identity_of(place, id);
        let identity = value.clone();
        let padding = match random.below(20) {
            0 => random.below(3_000),
            1..=9 => random.below(400),
            _ => random.below(40),
        };
        // Half of the records get compressible padding.
        let compressible = random.chance(2);
        for _ in 0..padding / 8 {
            let word = if compressible { 0x6865_6164 } else { random.next_u64() };
            value.extend_from_slice(&word.to_be_bytes());
        }
        let key = (!random.chance(4)).then(|| random.below(1_000).to_be_bytes().to_vec());
        Self { key, value: Some(value), identity, header: random.chance(5), timestamp }
    }

    /// A record for a compacted topic: it has one of a few keys and is sometimes a tombstone.
    #[must_use]
    pub fn keyed(place: PartitionId, id: RecordId, timestamp: i64, random: &mut Random) -> Self {
        let draft = Self::random(place, id, timestamp, random);
        let value = draft.value.filter(|_| !random.chance(6));
        Self { key: Some(random.below(30).to_be_bytes().to_vec()), value, ..draft }
    }

    /// The checksum of key and value, which the consumed record must match.
    #[must_use]
    pub fn checksum(&self) -> u32 {
        checksum(self.key.as_deref(), self.value.as_deref())
    }

    /// Returns the CRC of the record's key, which the simulation's history stores instead of the
    /// key itself.
    #[must_use]
    pub fn key_checksum(&self) -> Option<u32> {
        self.key.as_deref().map(crc32c)
    }
}

fn identity_of(place: PartitionId, id: RecordId) -> Vec<u8> {
    let mut identity = Vec::with_capacity(IDENTITY);
    identity.extend_from_slice(&place.topic.0.to_be_bytes());
    identity.extend_from_slice(&place.partition.to_be_bytes());
    identity.extend_from_slice(&id.producer.to_be_bytes());
    identity.extend_from_slice(&id.number.to_be_bytes());
    identity
}

fn checksum(key: Option<&[u8]>, value: Option<&[u8]>) -> u32 {
    let key = key.map_or(1, crc32c);
    value.map_or(2, crc32c).rotate_left(7) ^ key
}

/// A producer id and epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The producer id; −1 without idempotence.
    pub producer_id: i64,
    /// The producer epoch; −1 without idempotence.
    pub producer_epoch: i16,
}

impl Identity {
    /// The producer id and epoch (both −1) that a non-idempotent producer writes in its batches.
    pub const NONE: Identity = Identity { producer_id: -1, producer_epoch: -1 };
}

/// Encodes a record batch as a producer would send it.
#[must_use]
pub fn encode(
    drafts: &[UnsentRecord],
    identity: Identity,
    base_sequence: i32,
    codec: Codec,
) -> Vec<u8> {
    build(drafts, identity, base_sequence, codec, false)
}

/// A batch that is part of a transaction.
#[must_use]
pub fn encode_transactional(
    drafts: &[UnsentRecord],
    identity: Identity,
    base_sequence: i32,
    codec: Codec,
) -> Vec<u8> {
    build(drafts, identity, base_sequence, codec, true)
}

fn build(
    drafts: &[UnsentRecord],
    identity: Identity,
    base_sequence: i32,
    codec: Codec,
    transactional: bool,
) -> Vec<u8> {
    let mut builder = BatchBuilder::new(BatchOptions {
        transactional,
        producer_id: ProducerId(identity.producer_id),
        producer_epoch: ProducerEpoch(identity.producer_epoch),
        base_sequence,
        compression: Compression::of(codec),
        ..BatchOptions::default()
    });
    for draft in drafts {
        let headers = [
            Header { key: b"id", value: Some(&draft.identity) },
            Header { key: b"trace", value: Some(b"1") },
        ];
        let first = usize::from(draft.value.is_some());
        let headers = &headers[first..1 + usize::from(draft.header)];
        builder.append(draft.timestamp, draft.key.as_deref(), draft.value.as_deref(), headers);
    }
    builder.build()
}

/// A random codec.
pub fn random_codec(random: &mut Random, with_zstd: bool) -> Codec {
    let count = if with_zstd { CODECS.len() } else { CODECS.len() - 1 };
    CODECS[random.below(count as u64) as usize]
}

/// Why a fetched batch cannot be decoded.
#[derive(Debug, thiserror::Error)]
pub enum CorruptBatch {
    #[error(transparent)]
    Header(BatchError),
    #[error("batch at {offset}: {cause}")]
    Checksum { offset: Offset, cause: BatchError },
    #[error("batch at {offset}: {cause}")]
    Records { offset: Offset, cause: RecordsError },
}

/// Decodes fetched batches, of which the last may be truncated. Also returns the offset after the
/// last batch, which after compaction need not follow the last record.
///
/// # Errors
/// If a batch is corrupt.
pub fn decode(
    bytes: &[u8],
    place: PartitionId,
    incarnation: usize,
) -> Result<(Vec<ConsumedRecord>, i64), CorruptBatch> {
    decode_chosen(bytes, place, incarnation, |_| true)
}

/// Like [`decode`], but only for the batches that `choose` accepts.
///
/// # Errors
/// If a batch is corrupt.
pub fn decode_chosen(
    bytes: &[u8],
    place: PartitionId,
    incarnation: usize,
    mut choose: impl FnMut(&BatchView<'_>) -> bool,
) -> Result<(Vec<ConsumedRecord>, i64), CorruptBatch> {
    let mut seen = Vec::new();
    let mut next = 0;
    let mut scratch = Scratch::new();
    let mut space = Vec::new();
    for batch in batches(bytes) {
        let batch = match batch {
            Ok(batch) => batch,
            // As in Kafka, a response may end with a partial batch at its size limit.
            Err(BatchError::Truncated { .. }) => break,
            Err(error) => return Err(CorruptBatch::Header(error)),
        };
        batch
            .verify_crc()
            .map_err(|cause| CorruptBatch::Checksum { offset: batch.base_offset, cause })?;
        if choose(&batch) {
            records(&batch, place, incarnation, &mut scratch, &mut space, &mut seen)
                .map_err(|cause| CorruptBatch::Records { offset: batch.base_offset, cause })?;
        }
        next = batch.next_offset().0;
    }
    Ok((seen, next))
}

fn records(
    batch: &BatchView<'_>,
    place: PartitionId,
    incarnation: usize,
    scratch: &mut Scratch,
    space: &mut Vec<u8>,
    seen: &mut Vec<ConsumedRecord>,
) -> Result<(), RecordsError> {
    for record in batch.records(scratch, space, MAX_BATCH)? {
        let record = record?;
        let of_tombstone = || record.headers().find(|header| header.key == b"id")?.value;
        seen.push(ConsumedRecord {
            incarnation,
            offset: record.offset.0,
            id: record.value.or_else(of_tombstone).and_then(|value| identity(value, place)),
            checksum: checksum(record.key, record.value),
            key: record.key.map(crc32c),
            timestamp: record.timestamp,
            leader_epoch: batch.leader_epoch.0,
        });
    }
    Ok(())
}

/// Decodes a record's identity, if it belongs to this partition.
fn identity(value: &[u8], place: PartitionId) -> Option<RecordId> {
    let (topic, rest) = value.split_first_chunk::<16>()?;
    let (partition, rest) = rest.split_first_chunk::<4>()?;
    let (producer, rest) = rest.split_first_chunk::<4>()?;
    let (number, _) = rest.split_first_chunk::<8>()?;
    let found = PartitionId {
        topic: Uuid(u128::from_be_bytes(*topic)),
        partition: i32::from_be_bytes(*partition),
    };
    (found == place).then(|| RecordId {
        producer: u32::from_be_bytes(*producer),
        number: u64::from_be_bytes(*number),
    })
}
