//! Reads ranges of partitions with the given clients, merged in the order of their timestamps.

mod newest;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_client::consumer::{
    Consumer, Discontinuity, DiscontinuityKind, RecordViews, ResetPolicy,
};
use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{PartitionIndex, TopicPartition};
use headwater_host::{AclOperation, Clients};
use headwater_schema::{KEY_ID_HEADER, VALUE_ID_HEADER};
use headwater_sql::{QueuedRecord, RecordBlock, RecordQueue};
use headwater_streams::topology::{Cause, RawRecord};
use tokio::time::Instant;

use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::Call;
use crate::topics::offsets::{self, Range};
pub(crate) use newest::{newest_record, newest_record_where};

const ID_HEADERS: [&str; 2] = [KEY_ID_HEADER, VALUE_ID_HEADER];
const POLL_RECORDS: usize = 4_000;
/// The timeout of each consumer poll. A range that ends in a transaction marker is detected as
/// complete only after this time.
const POLL_TIMEOUT: Duration = Duration::from_millis(50);
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of bytes that a scan buffers to merge its partitions in order. Above it,
/// records are returned without waiting for lagging partitions.
const MAX_BUFFERED_BYTES: usize = 16 << 20;
/// The maximum number of record bytes that one call of [`Scan::merge`] returns. The last record may
/// exceed the limit.
const MAX_MERGED_BYTES: usize = 1 << 20;
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// How many offsets a scan of tables may read beyond twice the length of a range.
const MAX_EXTENSION_OFFSETS: i64 = 10_000_000;
const SAMPLED_PARTITIONS: usize = 16;
/// How often a scan that follows its topics looks for new partitions.
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(3);

struct Part {
    range: Range,
    /// The next offset to fetch.
    position: i64,
    /// The partition's fetched records that await processing.
    queue: RecordQueue,
    is_paused: bool,
    /// Records before this offset can be merged without waiting for idle partitions.
    released_end: i64,
    /// This partition's end offset when the scan began waiting for idle partitions. If that wait
    /// times out, the records below this offset are returned without further waiting
    /// (`released_end`).
    waiting_end: i64,
    /// The number of records that were fetched within the range.
    record_count: i64,
    /// In a scan of tables, the offset up to which the range may be extended.
    max_end: Option<i64>,
}

impl Part {
    fn new(range: Range) -> Part {
        Part {
            position: range.start,
            released_end: range.end,
            waiting_end: range.end,
            range,
            queue: RecordQueue::default(),
            is_paused: false,
            record_count: 0,
            max_end: None,
        }
    }

    /// Extends the range to the end of the log, after a poll of `count` records, if an offset has
    /// had no record. Compaction may have removed it for a record beyond the range. A transaction
    /// marker looks the same.
    ///
    /// The scan therefore ends only at an offset that was the end of the log when it was fetched,
    /// so that no later record can have replaced one that the scan has missed.
    fn extend(&mut self, count: i64, Fetched { position, lag }: Fetched) -> Result<()> {
        let Some(max_end) = self.max_end.filter(|_| self.lags()) else { return Ok(()) };
        if self.record_count + count < position - self.range.start {
            self.range.end = self.range.end.max(position + lag);
        }

        if self.range.end > max_end {
            return Err(Failure::unavailable(format!(
                "The topic {} grows faster than the query reads it. Try again later.",
                self.range.partition.topic
            )));
        }
        Ok(())
    }

    fn lags(&self) -> bool {
        self.position < self.range.end
    }

    /// Whether the scan must wait for this partition, whose next record is not fetched yet and may
    /// be the earliest of all.
    fn blocks(&self) -> bool {
        self.lags() && self.queue.is_empty()
    }

    /// Whether the next record must still wait for idle partitions, which may receive an earlier
    /// record.
    fn is_unreleased(&self) -> bool {
        self.queue.front().is_some_and(|record| record.offset() >= self.released_end)
    }
}

/// The consumer's place in a partition after a poll.
#[derive(Clone, Copy)]
struct Fetched {
    position: i64,
    /// The distance to the last stable offset in the latest fetch response.
    lag: i64,
}

/// Copies of the records of one poll.
#[derive(Default)]
pub(crate) struct Polled {
    pub blocks: Vec<(TopicPartition, RecordBlock)>,
    /// Whether a record with a value keeps only the headers with the ids of its schemas.
    pub drops_headers: bool,
}

impl Polled {
    pub(crate) fn add(&mut self, topic: &str, index: i32, records: RecordViews<'_>) {
        let drops_headers = self.drops_headers;
        let mut block = self.open_block(topic, index);
        for record in records {
            if block.is_full() {
                block = self.open_block(topic, index);
            }

            block.push(record.offset(), record.timestamp(), record.key(), record.value());
            let keeps_all = !drops_headers || record.value().is_none();
            for (name, value) in record.headers() {
                if keeps_all || ID_HEADERS.iter().any(|id| id.as_bytes() == name) {
                    block.push_header(name, value);
                }
            }
        }
    }

    fn record_count(&self, partition: &TopicPartition) -> i64 {
        let blocks = self.blocks.iter().filter(|(own, _)| own == partition);
        blocks.map(|(_, block)| block.record_count() as i64).sum()
    }

    /// The last block if it can take a record of this partition, or else a new one.
    fn open_block(&mut self, topic: &str, index: i32) -> &mut RecordBlock {
        let is_open = self.blocks.last().is_some_and(|(last, block)| {
            last.partition.0 == index && last.topic == topic && !block.is_full()
        });
        if !is_open {
            // Otherwise a poll of many partitions would reserve a whole block for each.
            if let Some((_, block)) = self.blocks.last_mut() {
                block.shrink_to_fit();
            }
            let partition =
                TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
            self.blocks.push((partition, RecordBlock::new(topic, index)));
        }

        &mut self.blocks.last_mut().expect("a block is open").1
    }
}

pub(crate) struct Scan {
    consumer: SharedConsumer,
    admin: SharedAdmin,
    /// The topics whose new partitions are added to the scan.
    pub topics: BTreeSet<String>,
    discover_at: Instant,
    parts: BTreeMap<TopicPartition, Part>,
    /// Whether the scan continues with new records after the end offsets.
    follows: bool,
    /// Whether a scan that follows its topics continues in one that was truncated or recreated.
    pub accepts_new_logs: bool,
    buffered_bytes: usize,
    /// The time spent in polls since a position last moved.
    stalled: Duration,
    /// Set if the last fetch found that records were deleted before the scan could read them.
    gap: Option<Discontinuity>,
    /// When merging live records by timestamp, how long a record waits for idle partitions, which
    /// could still receive an earlier one.
    pub idle_timeout: Option<Duration>,
    /// Whether the last merge stopped at a record that must wait for idle partitions.
    is_waiting: bool,
    /// The time at which the scan stops waiting for idle partitions and releases the buffered
    /// records; `None` if it is not waiting.
    release_at: Option<Instant>,
}

impl Scan {
    pub(crate) async fn open(clients: &Clients, ranges: Vec<Range>, follows: bool) -> Result<Scan> {
        let ranges = ranges.into_iter().filter(|range| follows || range.start < range.end);
        let parts: BTreeMap<_, _> =
            ranges.map(|range| (range.partition.clone(), Part::new(range))).collect();

        let builder = clients.config()?.consumer().client_id("headwater-sql");
        let builder =
            builder.isolation(IsolationLevel::ReadCommitted).start_at(ResetPolicy::Earliest);
        let builder = builder.max_poll_records(POLL_RECORDS).set("allow.auto.create.topics", false);
        // Keep `fetch.max.wait.ms` short, because a fetch that waits for idle partitions delays
        // those that have just been resumed.
        let mut consumer = builder
            .set("fetch.max.bytes", 4 << 20)
            .set("fetch.max.wait.ms", if follows { 250 } else { 20 })
            .build()?;

        consumer.report_discontinuities().await?;
        consumer.assign(parts.keys().cloned().collect()).await?;
        for (partition, part) in &parts {
            consumer.seek(partition, part.position).await?;
        }

        Ok(Scan {
            consumer,
            admin: clients.admin()?,
            topics: parts.keys().map(|it| it.topic.clone()).collect(),
            discover_at: Instant::now() + DISCOVERY_INTERVAL,
            parts,
            follows,
            accepts_new_logs: true,
            buffered_bytes: 0,
            stalled: Duration::ZERO,
            gap: None,
            idle_timeout: None,
            is_waiting: false,
            release_at: None,
        })
    }

    /// Opens a scan that has a record of every row of some tables. It can end after `ranges`.
    pub(crate) async fn of_tables(clients: &Clients, ranges: Vec<Range>) -> Result<Scan> {
        let mut scan = Scan::open(clients, ranges, false).await?;
        for Part { range, max_end, .. } in scan.parts.values_mut() {
            *max_end = Some(range.end + (range.end - range.start) + MAX_EXTENSION_OFFSETS);
        }
        Ok(scan)
    }

    /// The ranges that are not empty, with their present ends.
    pub(crate) fn ranges(&self) -> Vec<Range> {
        self.parts.values().map(|part| part.range.clone()).collect()
    }

    pub(crate) fn record_count(&self) -> i64 {
        self.parts.values().map(|part| part.record_count).sum()
    }

    /// The number of offsets fetched within the scan's offset ranges, summed over its partitions.
    pub(crate) fn offsets_read(&self) -> u64 {
        self.parts
            .values()
            .map(|part| (part.position.min(part.range.end) - part.range.start) as u64)
            .sum()
    }

    /// Returns the scan's next records, merged by timestamp. The list may be empty; `None` means
    /// that the scan has ended.
    pub(crate) async fn next(&mut self) -> Result<Option<RecordQueue>> {
        Ok(self.fill().await?.then(|| self.merge(|it| it.timestamp())))
    }

    /// Whether the scan has consumed all records that existed when it started, and has no fetched
    /// records buffered.
    pub(crate) fn has_caught_up(&self) -> bool {
        self.buffered_bytes == 0 && !self.parts.values().any(Part::lags)
    }

    async fn discover(&mut self) -> Result<()> {
        self.discover_at = Instant::now() + DISCOVERY_INTERVAL;
        let before = self.parts.len();
        for topic in &self.topics {
            // Ignore a failed partition lookup, for example while the topic does not exist. The
            // next attempt finds any new partitions.
            for partition in offsets::partitions(&self.admin, topic).await.unwrap_or_default() {
                self.parts
                    .entry(partition.clone())
                    .or_insert_with(|| Part::new(Range { partition, start: 0, end: 0 }));
            }
        }
        if self.parts.len() > before {
            self.consumer.assign(self.parts.keys().cloned().collect()).await?;
        }
        Ok(())
    }

    /// Limits how long records are held back for idle partitions during the merge by timestamp. The
    /// first call starts a timeout for the records known so far. After it expires, a call releases
    /// them, to be merged with all records written until then.
    async fn advance_wait(&mut self, timeout: Duration) {
        let Some(release_at) = self.release_at else {
            self.release_at = Some(Instant::now() + timeout);
            for part in self.parts.values_mut() {
                part.waiting_end = part.position.max(part.range.end);
            }
            return;
        };
        if Instant::now() < release_at {
            return;
        }
        self.release_at = None;
        for topic in &self.topics {
            // Skip a topic whose offsets cannot be listed, for example because it was deleted, so
            // that it does not delay the others.
            for range in offsets::ranges(&self.admin, topic).await.unwrap_or_default() {
                if let Some(part) = self.parts.get_mut(&range.partition) {
                    part.range.end = range.end;
                }
            }
        }
        for part in self.parts.values_mut() {
            part.released_end = part.waiting_end;
        }
    }

    /// Resumes after a log discontinuity. A bounded scan fails if the topic was truncated or
    /// recreated, so that its result does not mix two logs.
    async fn resume_after(&mut self, discontinuity: &Discontinuity) -> Result<()> {
        if discontinuity.kind != DiscontinuityKind::RecordsDeleted {
            if !self.follows || !self.accepts_new_logs {
                return Err(Failure::unavailable(format!("{discontinuity}.")));
            }
            self.parts
                .entry(discontinuity.partition.clone())
                .and_modify(|part| part.range.end = part.range.start);
        } else if self.follows || self.parts.get(&discontinuity.partition).is_some_and(Part::lags) {
            self.gap = Some(discontinuity.clone());
        }
        Ok(self.consumer.resume_after(discontinuity).await?)
    }

    /// Applies the query's error policy to records that were deleted before the last fetch could
    /// read them.
    pub(crate) fn report_gap(&mut self, host: &QueryHost) -> Result<()> {
        let Some(gap) = self.gap.take() else { return Ok(()) };
        if lock(&host.diagnostics).policy.decide(Cause::Deleted).is_break() {
            let remedy = format!("To continue without them, {}", headwater_sql::SKIP_IN_SESSION);
            return Err(Failure::statement(format!("{gap}. {remedy}")));
        }
        host.report_deleted(&gap.partition.topic, format!("{gap}."));
        Ok(())
    }

    /// Fetches more records into the partition buffers that [`Scan::merge`] reads. Returns false
    /// when the scan has no records left.
    pub(crate) async fn fill(&mut self) -> Result<bool> {
        if self.follows && Instant::now() >= self.discover_at {
            self.discover().await?;
        }
        if self.is_waiting
            && let Some(timeout) = self.idle_timeout
        {
            self.advance_wait(timeout).await;
        }
        if self.buffered_bytes <= MAX_BUFFERED_BYTES {
            match (self.parts.values().any(Part::lags), self.follows) {
                (false, false) if self.buffered_bytes == 0 => return Ok(false),
                (false, true) if self.parts.is_empty() => tokio::time::sleep(FOLLOW_TIMEOUT).await,
                (false, true) if self.buffered_bytes == 0 => self.fetch(FOLLOW_TIMEOUT).await?,
                (true, _) if self.parts.values().any(Part::blocks) => {
                    self.fetch(POLL_TIMEOUT).await?
                }
                _ if self.is_waiting && self.release_at.is_some() => {
                    self.fetch(POLL_TIMEOUT).await?
                }
                _ => {}
            }
        }
        Ok(true)
    }

    async fn fetch(&mut self, timeout: Duration) -> Result<()> {
        let (mut paused, mut resumed) = (Vec::new(), Vec::new());
        for (partition, part) in &mut self.parts {
            let wanted =
                if self.buffered_bytes > MAX_BUFFERED_BYTES / 2 { 1 } else { POLL_RECORDS };
            let has_enough = part.queue.len() >= wanted || !part.lags() && !self.follows;
            if std::mem::replace(&mut part.is_paused, has_enough) != has_enough {
                if has_enough { &mut paused } else { &mut resumed }.push(partition.clone());
            }
        }

        // These steps are one call, because each call wakes the client's thread.
        let poll = async move |consumer: &Consumer| -> headwater_client::Result<_> {
            if !paused.is_empty() {
                consumer.pause(&paused)?;
            }
            if !resumed.is_empty() {
                consumer.resume(&resumed)?;
            }

            let mut polled = Polled::default();
            consumer
                .poll_in_place(timeout, |topic, index, records| polled.add(topic, index, records))
                .await?;
            let positions = consumer.positions().into_iter().map(|(partition, position)| {
                let lag = consumer.lag(&partition).unwrap_or(0);
                (partition, Fetched { position: position.offset, lag })
            });
            Ok((polled, Vec::from_iter(positions)))
        };

        let began = Instant::now();
        let read_before = self.offsets_read();
        let (polled, positions) = match self.consumer.run(poll).await? {
            Ok(polled) => polled,
            Err(error) => {
                let discontinuity = error.discontinuity().cloned().ok_or(error)?;
                return self.resume_after(&discontinuity).await;
            }
        };

        for (partition, fetched) in positions {
            if let Some(part) = self.parts.get_mut(&partition)
                && fetched.position > part.position
            {
                part.extend(polled.record_count(&partition), fetched)?;
                part.position = fetched.position;
            }
        }
        self.enqueue(polled);

        self.stalled = if self.follows || self.offsets_read() > read_before {
            Duration::ZERO
        } else {
            self.stalled + began.elapsed()
        };
        match self.stalled < STALL_TIMEOUT {
            true => Ok(()),
            false => Err(Failure::unavailable(
                "No broker has sent the query's remaining records for a minute.",
            )),
        }
    }

    /// Adds the polled records that are within the scan's ranges to their partitions' queues.
    fn enqueue(&mut self, polled: Polled) {
        for (partition, mut block) in polled.blocks {
            let part = self.parts.get_mut(&partition).expect("only parts are assigned");
            if !self.follows {
                block.truncate(part.range.end);
            }

            part.record_count += block.record_count() as i64;
            self.buffered_bytes -= part.queue.byte_size();
            part.queue.push(block);
            self.buffered_bytes += part.queue.byte_size();
        }
    }

    /// Merges the partitions' buffered records in the given `order` and returns the next ones.
    /// Unless the memory limit is reached, the merge stops as soon as a record that is not fetched
    /// yet could be next in that order.
    pub(crate) fn merge<T: Ord>(&mut self, order: impl Fn(QueuedRecord<'_>) -> T) -> RecordQueue {
        let mut parts: Vec<&mut Part> = self.parts.values_mut().collect();
        let head = |index: usize, part: &Part| {
            part.queue.front().map(|record| Reverse((order(record), index)))
        };
        let mut heads: BinaryHeap<_> =
            parts.iter().enumerate().filter_map(|(index, part)| head(index, part)).collect();

        let mut is_blocked = parts.iter().any(|part| part.blocks());
        let mut has_empty_part = parts.iter().any(|part| part.queue.is_empty());
        self.is_waiting = false;
        let mut records = RecordQueue::default();

        while let excess_bytes = self.buffered_bytes.saturating_sub(MAX_BUFFERED_BYTES)
            && (!is_blocked || excess_bytes > 0)
            && records.len() < POLL_RECORDS
            && records.byte_size() < MAX_MERGED_BYTES
            && let Some(Reverse((_, index))) = heads.pop()
        {
            let part = &mut *parts[index];
            let may_wait = has_empty_part && self.idle_timeout.is_some() && excess_bytes == 0;
            if may_wait && part.is_unreleased() {
                self.is_waiting = true;
                break;
            }

            // Take this partition's records until one of the conditions above can change, or
            // another partition has an earlier record.
            let end_offset = if may_wait { part.released_end } else { i64::MAX };
            let max_count = POLL_RECORDS - records.len();
            let room = MAX_MERGED_BYTES - records.byte_size();
            let max_bytes = if excess_bytes > 0 { room.min(excess_bytes) } else { room };
            let other_head = heads.peek();
            let mut own_head = None;
            self.buffered_bytes -= part.queue.byte_size();
            part.queue.move_run(&mut records, |record, count, bytes| {
                if count >= max_count || bytes >= max_bytes || record.offset() >= end_offset {
                    return false;
                }
                let position = (order(record), index);
                let is_next = other_head.is_none_or(|Reverse(other)| position < *other);
                if !is_next {
                    own_head = Some(Reverse(position));
                }
                is_next
            });
            self.buffered_bytes += part.queue.byte_size();

            is_blocked |= part.blocks();
            has_empty_part |= part.queue.is_empty();
            if let Some(own_head) = own_head.or_else(|| head(index, part)) {
                heads.push(own_head);
            }
        }

        records
    }
}

/// Reads a sample of up to `count` of a topic's newest records. Falls back to the oldest records if
/// the last offsets hold only tombstones and transaction markers. Remote storage is read only if
/// the local logs yield no record.
pub(crate) async fn sample(call: &Call, topic: &str, count: usize) -> Result<Vec<RawRecord>> {
    call.require(AclOperation::Read, topic).await?;
    let mut whole = offsets::ranges(&call.caller.clients().admin()?, topic).await?;
    whole.retain(|range| range.start < range.end);
    whole.truncate(SAMPLED_PARTITIONS);

    let each = count.div_ceil(whole.len().max(1)) as i64;
    let ends: Vec<_> = whole
        .iter()
        .map(|range| Range { start: range.start.max(range.end - each), ..range.clone() })
        .collect();

    let mut sampled = Vec::new();
    let local_ends = offsets::local_parts(&call.caller.clients().admin()?, &ends).await;
    for ranges in local_ends.into_iter().chain([ends, whole]) {
        let mut scan = Scan::open(call.caller.clients(), ranges, false).await?;
        let mut bytes = 0;
        while sampled.len() < count
            && bytes < MAX_BUFFERED_BYTES
            && let Some(records) = scan.next().await?
        {
            bytes += records.byte_size();
            for record in records.iter() {
                if record.value().is_some() && sampled.len() < count {
                    sampled.push(to_raw(record));
                }
            }
        }

        if !sampled.is_empty() {
            break;
        }
    }
    Ok(sampled)
}

/// The earliest timestamp among the first records of the ranges.
pub(crate) async fn first_timestamp(
    clients: &Clients,
    mut ranges: Vec<Range>,
) -> Result<Option<i64>> {
    // The first offsets can be those of transaction markers and aborted records.
    const SEARCHED_OFFSETS: i64 = 100;

    let mut earliest = None::<i64>;
    while earliest.is_none() && !ranges.is_empty() {
        let heads = ranges.iter_mut().map(|range| {
            let head =
                Range { end: range.end.min(range.start + SEARCHED_OFFSETS), ..range.clone() };
            range.start = head.end;
            head
        });
        let mut scan = Scan::open(clients, heads.collect(), false).await?;
        while let Some(records) = scan.next().await? {
            earliest = records.iter().map(|record| record.timestamp()).chain(earliest).min();
        }
        ranges.retain(|range| range.start < range.end);
    }
    Ok(earliest)
}

pub(crate) fn to_raw(record: QueuedRecord<'_>) -> RawRecord {
    RawRecord {
        key: record.key().map(<[u8]>::to_vec),
        value: record.value().map(<[u8]>::to_vec),
        timestamp: record.timestamp(),
        headers: record.headers(),
    }
}
