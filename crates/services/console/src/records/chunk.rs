//! Fetches records of one partition for the console, and decodes the batches of the Fetch response.

use std::collections::{HashSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_base::{AclOperation, Resource};
use headwater_client::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_client::messages::fetch_response::PartitionData;
use headwater_client::shared::ConsumerRecord;
use headwater_client::{Admin, Target, Uuid};
use headwater_records::control::ControlType;
use headwater_records::{BatchError, BatchHeader, BatchView, RecordsError, Scratch, batches};
use headwater_times::TimeLookup;
use headwater_topic_profile::next_in_times;

use crate::api::{ApiError, TransactionOutcome};
use crate::error::Result;
use crate::kafka::{Kafka, TopicMetadata, name_of, partition};

/// The most bytes that one batch may decompress to.
const MAX_BATCH_BYTES: usize = 64 << 20;
/// How long a fetch is repeated while the broker downloads its records from remote storage.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Why the records of a fetched batch cannot be read.
#[derive(Debug, thiserror::Error)]
enum DamagedBatch {
    #[error(transparent)]
    Checksum(#[from] BatchError),
    #[error(transparent)]
    Records(#[from] RecordsError),
}

/// A partition to fetch from.
#[derive(Clone)]
pub(crate) struct Source {
    kafka: Kafka,
    topic: Arc<str>,
    topic_id: Uuid,
    pub(crate) partition: i32,
    leader: i32,
    /// The last stable offset. Records from this offset on may belong to open transactions.
    pub(crate) last_stable_offset: i64,
    /// The first offset on the leader's disk, or 0 if it was not looked up.
    pub(crate) local_start_offset: i64,
    /// How long [`Source::fetch`] keeps retrying when records exist but the broker returns none, as
    /// happens while it downloads them from remote storage.
    pub(crate) download_timeout: Duration,
}

impl Source {
    pub(crate) fn new(kafka: &Kafka, topic: &TopicMetadata, partition: i32) -> Result<Self> {
        let found = topic.partitions.binary_search_by_key(&partition, |it| it.partition_index);
        let absent = |_| {
            ApiError::not_found(format!(
                "The topic {} has no partition {partition}.",
                name_of(topic)
            ))
        };
        let leader = topic.partitions[found.map_err(absent)?].leader_id;
        let name = name_of(topic).into();
        let topic_id = topic.topic_id;
        Ok(Self {
            kafka: kafka.clone(),
            topic: name,
            topic_id,
            partition,
            leader,
            last_stable_offset: i64::MAX,
            local_start_offset: 0,
            download_timeout: DOWNLOAD_TIMEOUT,
        })
    }

    /// Fetches at least one batch from `offset` on, and appends the records within `keep`.
    /// `None` if the log has no batch there.
    pub(crate) async fn fetch(
        &self,
        offset: i64,
        max_bytes: usize,
        keep: Range<i64>,
        chunk: &mut Chunk,
    ) -> Result<Option<Span>> {
        if self.leader < 0 {
            ApiError::check(headwater_client::ErrorCode::LeaderNotAvailable.code())?;
        }

        // Fetch with `read_committed` only below the last stable offset. That isolation level is
        // needed to list aborted transactions, but reads no further.
        let is_stable = offset < self.last_stable_offset;

        let started = Instant::now();
        loop {
            let data = self.request(offset, max_bytes, is_stable).await?;
            let end = if is_stable { data.last_stable_offset } else { data.high_watermark };
            if offset >= end || !data.records.bytes().unwrap_or_default().is_empty() {
                return chunk.append(&data, is_stable, &keep);
            }

            if started.elapsed() >= self.download_timeout {
                let message = format!(
                    "The broker returned no records at offset {offset}. Remote storage may be \
                     unavailable."
                );
                return Err(ApiError::new(crate::api::ErrorKind::Unavailable, message));
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn request(
        &self,
        offset: i64,
        max_bytes: usize,
        is_stable: bool,
    ) -> Result<PartitionData> {
        let max_bytes = i32::try_from(max_bytes).unwrap_or(i32::MAX);
        let partition = FetchPartition {
            partition: self.partition,
            fetch_offset: offset,
            partition_max_bytes: max_bytes,
            ..Default::default()
        };
        let topic = FetchTopic {
            topic: self.topic.to_string(),
            topic_id: self.topic_id,
            partitions: vec![partition],
        };
        let request = FetchRequest {
            max_bytes,
            isolation_level: is_stable.into(),
            topics: vec![topic],
            ..Default::default()
        };

        let target = Target::Node(self.leader);
        let mut response =
            self.kafka.run(async move |admin: &Admin| admin.call(&target, &request).await).await?;
        ApiError::check(response.error_code)?;

        let Some(data) = response.responses.pop().and_then(|mut topic| topic.partitions.pop())
        else {
            // Report a Fetch response without partitions as throttling, because a broker returns
            // one when the client exceeds its quota.
            let message =
                format!("The fetch was throttled for {} ms by a quota.", response.throttle_time_ms);
            return Err(ApiError::new(crate::api::ErrorKind::Busy, message));
        };
        ApiError::check(data.error_code).map_err(|error| {
            self.kafka.explain(error, AclOperation::Read, Resource::Topic(&self.topic))
        })?;
        Ok(data)
    }

    pub(crate) async fn next_in_times(&self, lookup: TimeLookup) -> Range<i64> {
        let (name, all) = (partition(&self.topic, self.partition), lookup.offsets.clone());
        let work = async move |admin: &Admin| Ok(next_in_times(admin, &name, &lookup).await);
        self.kafka.run(work).await.unwrap_or(all)
    }

    /// The record at exactly this offset, committed or not.
    pub(crate) async fn record(&self, offset: i64) -> Result<Chunk> {
        let absent = || {
            let cause = "It was deleted or compacted, is a transaction marker, or has not been \
                         written yet.";
            ApiError::not_found(format!(
                "Partition {} has no record at offset {offset}. {cause}",
                self.partition
            ))
        };
        let mut chunk = Chunk::default();
        match self.fetch(offset, 1, offset..offset.saturating_add(1), &mut chunk).await {
            Err(error) if error.kafka_code.as_deref() == Some("OFFSET_OUT_OF_RANGE") => {
                Err(absent())
            }
            Err(error) => Err(error),
            Ok(_) if chunk.entries.front().is_some_and(|entry| !entry.is_marker) => Ok(chunk),
            Ok(_) => Err(absent()),
        }
    }
}

/// The offset range and size of the batches read from one Fetch response.
pub(crate) struct Span {
    pub(crate) offsets: Range<i64>,
    /// The size in bytes of the fetched batches as stored in the log, before decompression.
    pub(crate) bytes: usize,
}

/// The metadata of a fetched record or transaction marker. Its key, value and headers are stored in
/// the shared buffer of the enclosing chunk.
pub(crate) struct Entry {
    pub(crate) offset: i64,
    pub(crate) timestamp: i64,
    pub(crate) is_marker: bool,
    pub(crate) transaction: Option<TransactionOutcome>,
    /// Where the record's key, value and headers begin, counted from the first byte ever stored in
    /// the chunk.
    start: usize,
    key: Option<u32>,
    value: Option<u32>,
    header_bytes: u32,
}

impl Entry {
    /// Whether a `read_committed` consumer receives this record.
    pub(crate) fn is_committed(&self) -> bool {
        !self.is_marker && matches!(self.transaction, None | Some(TransactionOutcome::Committed))
    }

    pub(crate) fn bytes(&self) -> usize {
        self.key.unwrap_or(0) as usize
            + self.value.unwrap_or(0) as usize
            + self.header_bytes as usize
    }
}

/// The raw key, value and headers of a fetched record.
#[derive(Clone, Copy)]
pub(crate) struct Stored<'a> {
    pub(crate) key: Option<&'a [u8]>,
    pub(crate) value: Option<&'a [u8]>,
    /// The record's encoded headers: alternating names and values, each with a four-byte length
    /// prefix, where -1 means null.
    headers: &'a [u8],
}

/// Appends headers in the encoding of [`Stored`], and returns their size.
fn push_headers<'a>(
    bytes: &mut Vec<u8>,
    headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>,
) -> u32 {
    let start = bytes.len();
    for part in headers.flat_map(|(name, value)| [Some(name), value]) {
        bytes.extend(part.map_or(-1, |part| part.len() as i32).to_ne_bytes());
        bytes.extend_from_slice(part.unwrap_or_default());
    }
    (bytes.len() - start) as u32
}

impl<'a> Stored<'a> {
    /// A record that a client has read. Its headers are put into the empty `space`.
    pub(crate) fn of(record: &'a ConsumerRecord, space: &'a mut Vec<u8>) -> Self {
        push_headers(
            space,
            record.headers.iter().map(|(name, it)| (name.as_bytes(), it.as_deref())),
        );
        Self { key: record.key.as_deref(), value: record.value.as_deref(), headers: space }
    }

    pub(crate) fn headers(&self) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> + use<'a> {
        let mut rest = self.headers;
        let mut next = move || {
            let (length, after) = rest.split_first_chunk()?;
            rest = after;
            Some(
                usize::try_from(i32::from_ne_bytes(*length))
                    .ok()
                    .and_then(|length| rest.split_off(..length)),
            )
        };
        std::iter::from_fn(move || Some((next()??, next()?)))
    }
}

/// Consecutive records of one partition, decompressed.
#[derive(Default)]
pub(crate) struct Chunk {
    pub(crate) entries: VecDeque<Entry>,
    bytes: Vec<u8>,
    /// The number of bytes removed from the front of the chunk's buffer.
    dropped: usize,
    /// The header of the last batch.
    pub(crate) batch: Option<BatchHeader>,
}

impl Chunk {
    /// The limit on the decompressed bytes taken from one Fetch response. Once it is reached, the
    /// remaining batches are left for the next fetch.
    const MAX_APPENDED: usize = 8 << 20;

    pub(crate) fn stored(&self, entry: &Entry) -> Stored<'_> {
        let mut rest = &self.bytes[entry.start - self.dropped..];
        let mut take =
            |length: u32| rest.split_off(..length as usize).expect("the entry is of this chunk");
        let key = entry.key.map(&mut take);
        let value = entry.value.map(&mut take);
        Stored { key, value, headers: take(entry.header_bytes) }
    }

    pub(crate) fn memory(&self) -> usize {
        self.bytes.len() + self.entries.len() * size_of::<Entry>()
    }

    /// Drops decoded records from the front or back of the chunk until it uses about `max_bytes`,
    /// keeping at least one. Returns whether any were dropped.
    pub(crate) fn trim(&mut self, max_bytes: usize, is_front: bool) -> bool {
        let mut memory = self.memory();
        let count = self.entries.len();
        while memory > max_bytes && self.entries.len() > 1 {
            let entry = if is_front { self.entries.pop_front() } else { self.entries.pop_back() };
            memory -= entry.map_or(0, |entry| entry.bytes() + size_of::<Entry>());
        }
        let kept =
            self.entries.front().zip(self.entries.back()).filter(|_| self.entries.len() < count);
        let Some((first, last)) = kept else { return false };
        self.bytes = self.bytes
            [first.start - self.dropped..last.start + last.bytes() - self.dropped]
            .to_vec();
        self.dropped = first.start;
        self.entries.shrink_to_fit();
        true
    }

    fn append(
        &mut self,
        data: &PartitionData,
        is_stable: bool,
        keep: &Range<i64>,
    ) -> Result<Option<Span>> {
        let region = data.records.bytes().unwrap_or_default();

        let mut aborted: Vec<_> = data.aborted_transactions.iter().flatten().collect();
        aborted.sort_by_key(|it| std::cmp::Reverse(it.first_offset));
        let mut aborting = HashSet::new();
        let mut span = None::<Span>;
        let mut scratch = Scratch::default();
        let mut space = Vec::new();
        let before = self.memory();
        self.bytes.reserve(region.len());

        for batch in batches(region) {
            let batch = match batch {
                Ok(batch) => batch,
                Err(BatchError::Truncated { .. }) => break,
                Err(error) => {
                    return Err(ApiError::internal(format!("A batch is damaged: {error}")));
                }
            };

            while let Some(next) = aborted.pop_if(|it| it.first_offset <= batch.last_offset().0) {
                aborting.insert(next.producer_id);
            }
            let transaction = batch.is_transactional().then(|| match is_stable {
                false => TransactionOutcome::Open,
                true if aborting.contains(&batch.producer_id.0) => TransactionOutcome::Aborted,
                true => TransactionOutcome::Committed,
            });

            let damaged = |error| {
                ApiError::internal(format!(
                    "The batch at offset {} is damaged: {error}",
                    batch.base_offset.0
                ))
            };
            if self
                .append_batch(&batch, transaction, keep, (&mut scratch, &mut space))
                .map_err(damaged)?
            {
                aborting.remove(&batch.producer_id.0);
            }

            let (start, bytes) =
                span.map_or((batch.base_offset.0, 0), |span| (span.offsets.start, span.bytes));
            span =
                Some(Span { offsets: start..batch.next_offset().0, bytes: bytes + batch.size() });
            if batch.next_offset().0 >= keep.end || self.memory() - before > Self::MAX_APPENDED {
                break;
            }
        }

        Ok(span)
    }

    /// Verifies a batch and appends its records within `keep` to the chunk. Returns whether the
    /// batch is an abort marker.
    fn append_batch(
        &mut self,
        batch: &BatchView<'_>,
        transaction: Option<TransactionOutcome>,
        keep: &Range<i64>,
        (scratch, space): (&mut Scratch, &mut Vec<u8>),
    ) -> std::result::Result<bool, DamagedBatch> {
        batch.verify_crc()?;
        self.batch = Some(*batch.header());

        let is_marker = batch.is_control();
        let mut is_abort = false;
        for record in batch.records(scratch, space, MAX_BATCH_BYTES)? {
            let record = record?;
            is_abort |=
                is_marker && record.key.and_then(ControlType::from_key) == Some(ControlType::Abort);
            if !keep.contains(&record.offset.0) {
                continue;
            }

            let start = self.dropped + self.bytes.len();
            let mut push = |bytes: &[u8]| {
                self.bytes.extend_from_slice(bytes);
                bytes.len() as u32
            };
            let key = record.key.map(&mut push);
            let value = record.value.map(&mut push);
            let headers = record.headers().map(|header| (header.key, header.value));
            let header_bytes = push_headers(&mut self.bytes, headers);

            let offset = record.offset.0;
            let timestamp = record.timestamp;
            self.entries.push_back(Entry {
                offset,
                timestamp,
                is_marker,
                transaction,
                start,
                key,
                value,
                header_bytes,
            });
        }

        Ok(is_abort)
    }
}
