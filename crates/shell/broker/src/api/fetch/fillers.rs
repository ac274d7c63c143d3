//! Hides *fillers* from consumers: the empty batches that cover the offsets for which an exact copy
//! has no record, or whose loss was accepted.
//!
//! kafka-go and kafkajs advance only by records. They fetch a response that has only fillers
//! forever, and kafka-go also returns to offset 1 after it and panics at two fillers in a row. So a
//! consumer gets the records without the fillers between them, as from a compacted topic. Where
//! only fillers remain, it gets a commit marker at their last offset, as the source had, so that it
//! reaches the end of the log.
//!
//! Followers get the stored batches. Of a fetch from another topic, or from the offsets after a
//! copy's promotion, only the first header is read, unless it is a filler's.

use std::io;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, ProducerEpoch, ProducerId};
use headwater_log::{LogSlice, ReadMode};
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchHeader, HEADER_SIZE, batches};
use headwater_storage::partition::{
    FetchBound, NotCached, ParkedFetch, Partition, PartitionRead, ReadRequest,
};

use super::Fetch;
use crate::api::log_ranges::{COPY_BYTES, read_slice};

/// The most bytes of one response that are held in memory because fillers were removed from them.
pub(super) const MAX_FILTERED_BYTES: u64 = 8 * 1024 * 1024;
/// The most reads of one partition in one pass. Only aborted transactions leave a longer run of
/// fillers, and a marker then moves the consumer past those that were read.
const MAX_READS: usize = 16;

/// What a slice of the log has besides fillers.
#[derive(Debug, PartialEq, Eq)]
enum Content {
    NoFiller,
    /// The other batches of a slice with fillers.
    Batches(Vec<u8>),
    /// Only fillers, of which this is the last.
    OnlyFillers(BatchHeader),
}

impl Fetch {
    /// Reads a partition for a consumer. If fillers were removed, the result has no slice, and the
    /// batches to send are returned beside it. They have at most `max_filtered_bytes`, or are one
    /// marker.
    pub(super) fn read_without_fillers(
        &self,
        partition: &Arc<Partition>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
        max_filtered_bytes: u64,
    ) -> Result<(PartitionRead, Option<Vec<u8>>), NotCached> {
        if !partition.settings().copied.may_contain(partition.id.partition, request.from) {
            let read = self.read_for_consumer(partition, mode, request, park)?;
            if !self.begins_with_loss(partition, &read, mode)? {
                return Ok((read, None));
            }
        }

        let max_bytes = request.max_bytes.min(max_filtered_bytes);
        let mut request = ReadRequest { max_bytes, ..*request };
        let mut reads = 0;

        loop {
            let read = self.read_for_consumer(partition, mode, &request, park)?;
            reads += 1;

            // A slice above the limit is a single batch, and a filler is only a header.
            let largest = max_bytes.max(HEADER_SIZE as u64);
            let Some(slice) = read.slice.as_ref().filter(|slice| slice.len <= largest) else {
                return Ok((read, None));
            };

            let last = match self.content(slice, mode) {
                Ok(None) => return Err(NotCached),
                Ok(Some(Content::NoFiller)) => return Ok((read, None)),
                Ok(Some(Content::Batches(bytes))) => {
                    return Ok((PartitionRead { slice: None, ..read }, Some(bytes)));
                }
                Ok(Some(Content::OnlyFillers(last))) => last,
                Err(error) => {
                    partition.range_failed(error);
                    return Ok((PartitionRead::error(ErrorCode::KafkaStorageError), None));
                }
            };

            // kafka-go delivers markers as records, so send none if a record can be sent instead.
            let end = match request.bound {
                FetchBound::LastStable => read.last_stable_offset,
                FetchBound::HighWatermark | FetchBound::LogEnd => read.high_watermark,
            };
            if last.next_offset() >= end || reads == MAX_READS {
                return Ok((PartitionRead { slice: None, ..read }, Some(marker_after(&last))));
            }
            request.from = last.next_offset();
            request.last_fetched_epoch = LeaderEpoch::NONE;
        }
    }

    /// Whether the first batch of a read stands for records whose loss was accepted.
    fn begins_with_loss(
        &self,
        partition: &Partition,
        read: &PartitionRead,
        mode: ReadMode,
    ) -> Result<bool, NotCached> {
        let len = HEADER_SIZE as u64;
        let Some(slice) = read.slice.as_ref().filter(|slice| slice.len >= len) else {
            return Ok(false);
        };

        let cached = (mode == ReadMode::CachedOnly).then_some(&self.broker.runtime);
        let header = match read_slice(&LogSlice { len, ..slice.clone() }, cached) {
            Ok(bytes) => BatchHeader::parse(&bytes.ok_or(NotCached)?),
            // Building the response reads the slice again, and reports the error.
            Err(_) => return Ok(false),
        };

        // Compaction also empties batches, which are sent as Apache Kafka sends them. They keep
        // their timestamp, while `accept-loss` writes 0.
        Ok(header.is_ok_and(|header| {
            is_filler(&header)
                && (header.max_timestamp == 0 || !partition.settings().topic.cleanup_compact)
        }))
    }

    /// Reads a slice and looks for fillers. Returns `None` if that must be done on an I/O thread,
    /// because the slice is large or not in the page cache.
    fn content(&self, slice: &LogSlice, mode: ReadMode) -> io::Result<Option<Content>> {
        let cached = (mode == ReadMode::CachedOnly).then_some(&self.broker.runtime);
        if cached.is_some() && slice.len > COPY_BYTES {
            return Ok(None);
        }
        Ok(read_slice(slice, cached)?.map(|bytes| Content::of(&bytes)))
    }
}

impl Content {
    fn of(bytes: &[u8]) -> Self {
        let mut kept = Vec::new();
        let mut last_filler = None;
        let mut position = 0;
        let mut kept_from = 0;

        // Bytes that cannot be parsed are kept, so that the consumer reports them.
        for batch in batches(bytes).map_while(Result::ok) {
            if is_filler(batch.header()) && batch.verify_crc().is_ok() {
                kept.extend_from_slice(&bytes[kept_from..position]);
                kept_from = position + batch.size();
                last_filler = Some(*batch.header());
            }
            position += batch.size();
        }

        let Some(last) = last_filler else { return Self::NoFiller };
        kept.extend_from_slice(&bytes[kept_from..]);
        if kept.is_empty() { Self::OnlyFillers(last) } else { Self::Batches(kept) }
    }
}

/// Copied batches have no producer, so this also covers those that compaction has emptied.
fn is_filler(header: &BatchHeader) -> bool {
    header.magic == 2 && header.record_count == 0 && !header.has_producer_id()
}

/// A commit marker at the last offset of a filler. It has no producer, so it ends no transaction.
fn marker_after(filler: &BatchHeader) -> Vec<u8> {
    TransactionMarker { commit: true, coordinator_epoch: 0 }.batch(
        filler.last_offset(),
        filler.leader_epoch,
        (ProducerId::NONE, ProducerEpoch::NONE),
        filler.max_timestamp,
    )
}
