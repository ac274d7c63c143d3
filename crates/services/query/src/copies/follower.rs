//! Keeps one copy equal to its topic. Each partition has its own files and its own offsets.

use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::{Collection, RowKeys, write_copied};
use headwater_table_copy::{Changes, Error, Merged, Relation, TableCopy};
use jiff::Timestamp;
use tokio::task::{JoinHandle, block_in_place, spawn_blocking};
use tokio::time::{Instant, sleep};

use super::erasures::{Erasures, erased_by};
use super::history::{RecentEnds, compaction_lag_ms, first_recent_offsets, uncompacted_from};
use super::placement::Placement;
use super::tail::{Fetched, Tail, partition_of};
use super::{IDLE_TIMEOUT, Origin, directory, evict_one, name_of};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::Failure;
use crate::mutex::lock;
use crate::server::Server;
use crate::server::copies::{LocalCopy, Status};
use crate::topics::offsets;
use crate::topics::topic_settings::TopicSettings;

const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// How often the topic's id and first offset are checked, which a fetch does not report.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const FLUSH_INTERVAL: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The pause after a lack of space, since each attempt reads much of the topic.
const SPACE_RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// Kafka's default of `delete.retention.ms`, for a topic whose settings cannot be read.
const DEFAULT_TOMBSTONE_RETENTION_MS: i64 = 86_400_000;

/// Why a copy has stopped following its topic.
enum Interruption {
    /// The copy may differ from the topic, for this reason.
    Outdated(&'static str),
    Partitioned,
    Storage(Error),
    Other(Failure),
}

impl From<Error> for Interruption {
    fn from(error: Error) -> Interruption {
        match error {
            Error::Damaged => Interruption::Outdated("a file is damaged"),
            error => Interruption::Storage(error),
        }
    }
}

impl From<Failure> for Interruption {
    fn from(failure: Failure) -> Interruption {
        Interruption::Other(failure)
    }
}

type Result<T> = std::result::Result<T, Interruption>;

pub(super) async fn run(
    server: Arc<Server>,
    name: String,
    local: Arc<LocalCopy>,
    stop: CancellationToken,
) -> TaskResult {
    let has_ended = tokio::select! {
        () = keep_following(&server, &name, &local) => true,
        () = until_unneeded(&server, &name, &local) => true,
        () = local.evict.cancelled() => true,
        () = stop.cancelled() => false,
    };

    publish(&local, Status::Failed("it has been deleted. Try again".to_owned()));
    if has_ended && let Some((instance, _)) = server.copies.directory.get() {
        delete(instance, &name);
    }
    lock(&server.copies.tables).remove(&name);
    Ok(())
}

fn publish(local: &LocalCopy, status: Status) {
    *lock(&local.status) = status;
    local.cuts.changed.notify_waiters();
}

fn delete(instance: &Path, name: &str) {
    let directories = (0..).map(|index| directory::of_partition(instance, name, index));
    let mut stored = directories.take_while(|it| it.exists());
    if let Err(error) = block_in_place(|| stored.try_for_each(|it| TableCopy::delete(&it))) {
        tracing::warn!(%error, "cannot delete an unused copy of a table");
    }
}

/// The present definition of the copy's relation, unless it has been dropped or has other keys.
fn definition<'a>(
    server: &Server,
    state: &'a State,
    name: &str,
    local: &LocalCopy,
) -> Option<(&'a Collection, Option<Origin<'a>>)> {
    let table = state.catalog.collections().find(|table| {
        table.topic == local.table.topic && {
            let origin = Origin::of(server, state, table);
            name_of(table, origin.map_or("", |it| &it.source.token)) == name
        }
    })?;
    Some((table, Origin::of(server, state, table)))
}

async fn until_unneeded(server: &Arc<Server>, name: &str, local: &LocalCopy) {
    let Ok(mut states) = server.catalog().await.map(|log| log.subscribe()) else { return };
    loop {
        let state = Arc::clone(&states.borrow_and_update());
        let idle_time = lock(&local.read_at).elapsed();
        if idle_time >= IDLE_TIMEOUT || definition(server, &state, name, local).is_none() {
            return;
        }

        // The catalog closes only at the shutdown, after which the copy is needed again.
        if let Ok(Err(_)) = tokio::time::timeout(IDLE_TIMEOUT - idle_time, states.changed()).await {
            std::future::pending::<()>().await;
        }
    }
}

async fn keep_following(server: &Arc<Server>, name: &str, local: &LocalCopy) {
    let table = &local.table.name;
    loop {
        let instance = match directory::open(server).await {
            Ok(instance) => instance,
            Err(error) => {
                publish(local, Status::Failed(error.to_string()));
                sleep(RETRY_INTERVAL).await;
                continue;
            }
        };

        let Err(interruption) = follow(server, name, local, instance).await;
        let (status, pause) = match interruption {
            Interruption::Outdated(reason) => {
                tracing::info!(table, reason, "building the local copy of a table again");
                delete(instance, name);
                (Status::Building, RETRY_INTERVAL / 10)
            }
            Interruption::Partitioned => {
                delete(instance, name);
                (Status::Partitioned, SPACE_RETRY_INTERVAL)
            }
            Interruption::Storage(Error::OverLimit(_) | Error::DiskFull(_))
                if evict_one(server) =>
            {
                (Status::Building, RETRY_INTERVAL)
            }
            Interruption::Storage(error) => {
                tracing::warn!(table, %error, "cannot keep a local copy of a table");
                delete(instance, name);
                (Status::Failed(explain(&error)), SPACE_RETRY_INTERVAL)
            }
            Interruption::Other(failure) => {
                tracing::debug!(table, error = failure.message, "cannot follow a table's topic");
                (Status::Failed(failure.message), RETRY_INTERVAL)
            }
        };
        publish(local, status);
        sleep(pause).await;
    }
}

/// The text of an error, with the setting that has caused it.
pub(crate) fn explain(error: &Error) -> String {
    match error {
        Error::OverLimit(_) => format!("{error} (headwater.sql.query.copies.max.bytes)"),
        Error::DiskFull(_) => format!("{error} (headwater.sql.query.disk.reserve.bytes)"),
        _ => error.to_string(),
    }
}

/// A topic's id and its offsets.
struct Log {
    id: [u8; 16],
    partitions: Vec<Extent>,
    /// A time before the offsets were listed.
    listed_at_ms: i64,
    compaction_lag_ms: i64,
}

/// The offsets of one partition.
struct Extent {
    first_offset: i64,
    /// The offset after the results of earlier queries.
    start: i64,
    stable_end: i64,
    /// Set if the relation has subscribers.
    first_recent_offset: Option<i64>,
}

async fn describe(server: &Arc<Server>, local: &LocalCopy) -> Result<Log> {
    let (admin, table) = (server.context.clients().admin().map_err(Failure::from)?, &local.table);
    let listed_at_ms = Timestamp::now().as_millisecond();
    let state = server.catalog().await?.current();
    let whole = offsets::ranges(&admin, &table.topic).await?;
    if whole.len() != 1 && !local.cuts.token.is_empty() {
        return Err(Interruption::Partitioned);
    }
    let mut ranges = whole.clone();
    offsets::skip_earlier_results(&admin, &state, table, &mut ranges).await?;

    let id = admin.describe_topic(&table.topic).await.map_err(Failure::from)?.id.to_bytes();
    let settings = TopicSettings::read(server, &table.topic).await?.unwrap_or_default();
    let lag_ms = compaction_lag_ms(&settings);
    let recent = first_recent_offsets(server, local, &ranges, (lag_ms, listed_at_ms)).await?;
    let partitions = ranges.iter().enumerate().map(|(index, range)| Extent {
        first_offset: whole[index].start,
        start: range.start,
        stable_end: range.end,
        first_recent_offset: recent.as_ref().map(|offsets| offsets[index]),
    });
    Ok(Log { id, partitions: partitions.collect(), listed_at_ms, compaction_lag_ms: lag_ms })
}

fn changes(
    (keys, placement): (&RowKeys, &mut Option<Placement>),
    (local, log, part): (&LocalCopy, &Log, &mut Part),
    it: &Fetched,
) -> Result<Changes> {
    let erasures = Erasures::of(it, part.erased_before);
    // A deletion would show only from the next cut on, which a quiet table never gets.
    if !erasures.is_empty() && !local.cuts.token.is_empty() {
        return Err(Interruption::Outdated("a key of its topic has been erased"));
    }
    let erased_rows = erasures.rows_in(&mut part.copy)?;
    let (safe_offset, safe_ms) =
        uncompacted_from(local, log.compaction_lag_ms, Timestamp::now().as_millisecond());

    let (mut changes, mut key, mut copied) = (Changes::default(), Vec::new(), Vec::new());
    for record in it.records.iter().map(|record| record.to_input()) {
        if record.is_mark() || erasures.cover(&record) {
            match erased_rows.get(&record.offset) {
                Some(row) => changes.push(record.offset, row, None),
                // As a record, it could be a later version of those in the gaps that it has left.
                None if record.offset < part.erased_before && erased_by(&record).is_some() => {}
                None => changes.skip(record.offset),
            }
            continue;
        }
        if let Some((placement, key)) = placement.as_mut().zip(record.key)
            && !placement.add(it.partition, key)
        {
            return Err(Interruption::Partitioned);
        }
        if !keys.write(&record, &mut key).map_err(Failure::from)? {
            changes.skip(record.offset);
            continue;
        }

        if record.offset >= safe_offset && record.timestamp >= safe_ms {
            changes.note_uncompacted(record.offset);
        }
        copied.clear();
        write_copied(&record, &mut copied);
        changes.push(record.offset, &key, record.value.map(|_| &copied[..]));
    }
    Ok(changes)
}

struct Follower<'a> {
    server: &'a Arc<Server>,
    name: &'a str,
    local: &'a LocalCopy,
    parts: Vec<Part>,
    /// The topic as it was at the last check that the copy has not caught up with, or at the last.
    log: Log,
    tombstone_retention_ms: i64,
    is_ready: bool,
    /// The cut topic of a view, and the version of the catalog that has named it.
    cut_topic: (Option<String>, Option<u64>),
    checked_at: Instant,
    flushed_at: Instant,
}

/// The copy of one partition.
struct Part {
    copy: TableCopy,
    /// The erasures before this offset precede the build, so their records were never read.
    erased_before: i64,
    recent_ends: RecentEnds,
    merge: Option<RunningMerge>,
}

type RunningMerge = JoinHandle<std::result::Result<Merged, Error>>;

impl Part {
    /// A new copy also completes its merges, which would discard the columns of the first query.
    async fn end_build(&mut self) -> Result<()> {
        block_in_place(|| self.copy.end_build())?;
        self.advance_merge().await?;
        while let Some(merge) = self.merge.take_if(|_| self.erased_before > 0) {
            self.complete(merge).await?;
            self.advance_merge().await?;
        }
        Ok(())
    }

    async fn complete(&mut self, merge: RunningMerge) -> Result<()> {
        let merged = merge.await.map_err(|_| Error::Closed)??;
        Ok(block_in_place(|| self.copy.complete(merged, Timestamp::now().as_millisecond()))?)
    }

    async fn advance_merge(&mut self) -> Result<()> {
        let now_ms = Timestamp::now().as_millisecond();
        if let Some(merge) = self.merge.take_if(|merge| merge.is_finished()) {
            self.complete(merge).await?;
        }
        if self.merge.is_none() {
            self.merge = self.copy.next_merge(now_ms).map(|it| spawn_blocking(|| it.run()));
        }
        Ok(())
    }
}

async fn follow(
    server: &Arc<Server>,
    name: &str,
    local: &LocalCopy,
    instance: &Path,
) -> Result<Infallible> {
    let table = &local.table;
    let log = describe(server, local).await?;
    let tombstone_retention_ms = match TopicSettings::read(server, &table.topic).await? {
        Some(settings) => settings.tombstone_retention_ms().unwrap_or(i64::MAX),
        None => DEFAULT_TOMBSTONE_RETENTION_MS,
    };
    let mut placement =
        Placement::of(&server.catalog().await?.current(), table, log.partitions.len());
    publish(local, Status::Building);

    // A stored copy could have missed a deletion whose tombstone has been removed since. It also
    // does not say how its keys were placed.
    let min_current_ms = log.listed_at_ms - tombstone_retention_ms / 2;
    let times = (if placement.is_some() { i64::MAX } else { min_current_ms }, log.listed_at_ms);
    let (mut parts, mut starts) = (Vec::new(), Vec::new());
    for (index, &Extent { start, stable_end, .. }) in log.partitions.iter().enumerate() {
        let identity = format!("{:x?} {start} {}", log.id, RowKeys::identity(table));
        let (path, space) = (directory::of_partition(instance, name, index), &server.copies.space);
        let mut copy = block_in_place(|| TableCopy::open(&path, space, (&identity, start), times))?;
        copy.begin_build();

        let mut recent_ends = RecentEnds::default();
        recent_ends.add(server, log.listed_at_ms, stable_end);
        starts.push((partition_of(&table.topic, index), copy.position()));
        let erased_before = if copy.position() == start { stable_end } else { 0 };
        parts.push(Part { copy, erased_before, recent_ends, merge: None });
    }

    let host = QueryHost::new(server, "copy", server.context.own_authorization()).as_host();
    let keys = block_in_place(|| RowKeys::new(table, &host)).map_err(Failure::from)?;
    let mut tail = Tail::open(server, &starts).await?;
    // No column has the headers of such a relation, and a source's are as large as its rows.
    tail.drops_headers = table.is_view || table.capture.is_some();
    let mut follower = Follower {
        server,
        name,
        local,
        parts,
        log,
        tombstone_retention_ms,
        is_ready: false,
        cut_topic: (None, None),
        checked_at: Instant::now(),
        flushed_at: Instant::now(),
    };

    loop {
        follower.maintain().await?;
        let polled =
            tail.poll(POLL_TIMEOUT).await.map_err(|error| match error.discontinuity() {
                Some(_) => Interruption::Outdated("its topic has been truncated or recreated"),
                None => Interruption::Other(error.into()),
            })?;

        for fetched in polled {
            let copy = &follower.parts[fetched.partition].copy;
            if fetched.position > copy.position() {
                follower.require_tombstones(copy)?;
                *lock(&local.advanced_at) = Instant::now();
                block_in_place(|| -> Result<()> {
                    let part = &mut follower.parts[fetched.partition];
                    let changes = changes(
                        (&keys, &mut placement),
                        (local, &follower.log, &mut *part),
                        &fetched,
                    )?;
                    Ok(part.copy.append(changes, fetched.position, fetched.stable_end)?)
                })?;
            }
        }
    }
}

impl Follower<'_> {
    /// Fails if the copy has been behind for so long that it may have missed a deletion.
    fn require_tombstones(&self, copy: &TableCopy) -> Result<()> {
        let limit_ms = self.tombstone_retention_ms.max(3 * CHECK_INTERVAL.as_millis() as i64);
        match self.is_ready && Timestamp::now().as_millisecond() - copy.current_at_ms() > limit_ms {
            true => Err(Interruption::Outdated("it has lagged for longer than tombstones stay")),
            false => Ok(()),
        }
    }

    /// Publishes the copy, and does what is due between two polls.
    async fn maintain(&mut self) -> Result<()> {
        let mut has_caught_up = true;
        for (Part { copy, .. }, extent) in self.parts.iter_mut().zip(&self.log.partitions) {
            if copy.is_damaged() {
                return Err(Error::Damaged.into());
            }
            match copy.position() >= extent.stable_end {
                true => copy.note_current(self.log.listed_at_ms),
                false => has_caught_up = false,
            }
        }
        self.release_old_states().await?;

        // A build is stored at once, because only blocks on disk keep their columns.
        if has_caught_up && !self.is_ready {
            for part in &mut self.parts {
                part.end_build().await?;
            }
            (self.is_ready, self.flushed_at) = (true, Instant::now());
        } else if self.is_ready && self.flushed_at.elapsed() > FLUSH_INTERVAL {
            block_in_place(|| self.parts.iter_mut().try_for_each(|part| part.copy.flush()))?;
            self.flushed_at = Instant::now();
        }
        for part in &mut self.parts {
            part.advance_merge().await?;
        }

        if self.is_ready {
            let versions = self.parts.iter().map(|part| part.copy.version()).collect();
            publish(self.local, Status::Ready { topic_id: self.log.id, versions });
        }
        if has_caught_up && self.checked_at.elapsed() > CHECK_INTERVAL {
            self.check_topic().await?;
        }
        Ok(())
    }

    async fn check_topic(&mut self) -> Result<()> {
        let log = describe(self.server, self.local).await?;
        if log.partitions.len() != self.parts.len() {
            return Err(Interruption::Outdated("its topic has other partitions"));
        }
        // The next query of a view deletes or replaces all earlier results, so its copy continues.
        let has_other_rows = |(new, old): (&Extent, &Extent)| {
            new.first_offset != old.first_offset
                || new.start != old.start && !self.local.table.is_view
        };
        if log.id != self.log.id
            || log.partitions.iter().zip(&self.log.partitions).any(has_other_rows)
        {
            return Err(Interruption::Outdated("its topic has lost records or been recreated"));
        }

        let state = self.server.catalog().await?.current();
        let mut indexes = lock(&self.local.indexes);
        indexes.retain(|id, _| state.catalog.indexes().any(|index| index.id == *id));
        for (part, extent) in self.parts.iter_mut().zip(&log.partitions) {
            part.recent_ends.add(self.server, log.listed_at_ms, extent.stable_end);
            part.copy.retain_indexes(|id| indexes.values().any(|(_, index)| index.id == id));
        }
        (self.log, self.checked_at) = (log, Instant::now());
        Ok(())
    }

    /// Lets merges remove the versions that no state of the timeline has, and no subscriber can need.
    async fn release_old_states(&mut self) -> Result<()> {
        let state = self.server.catalog().await?.current();
        if self.cut_topic.1 != Some(state.sequence()) {
            let found = definition(self.server, &state, self.name, self.local);
            let cut_topic = found.and_then(|(_, origin)| origin?.cut_topic);
            self.cut_topic = (cut_topic, Some(state.sequence()));
        }

        let relation = Relation { topic_id: self.log.id, cut_topic: self.cut_topic.0.as_deref() };
        let oldest = lock(&self.local.cuts.timeline).as_ref().map(|it| it.ends(relation).next());
        // The first cuts may be about to arrive, and have an earlier end than the copy.
        let without_cuts = if self.local.began.elapsed() > FLUSH_INTERVAL { i64::MAX } else { 0 };
        let oldest = oldest.flatten().unwrap_or(without_cuts);

        for (part, extent) in self.parts.iter_mut().zip(&self.log.partitions) {
            let resumable = extent.first_recent_offset.map(|it| it.min(part.recent_ends.oldest()));
            part.copy.keep_from(oldest.min(resumable.unwrap_or(i64::MAX)));
        }
        Ok(())
    }
}
