//! Runs one consumer, either for the source topics or for the retry topics that share a retry
//! delay. It reads records, starts workers, commits offsets and handles partition revocations. It
//! keeps polling while workers retry, so that a long back-off does not get it removed from its
//! group.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_client::consumer::{
    ConsumerEvent, Discontinuity, DiscontinuityKind, LogPosition, Offsets, ResetPolicy,
};
use headwater_client::shared::SharedConsumer;
use headwater_client::{Batch, Error, ErrorKind, Result, TopicPartition, Uuid};
use tokio::sync::watch;
use tokio::task::{JoinError, JoinSet};
use tokio::time::MissedTickBehavior;

use crate::Guarantee;
use crate::commit::{self, Committer, Partitions};
use crate::handler::Handler;
use crate::partition::{Job, Partition};
use crate::pool::RecordPool;
use crate::worker::{self, Context};

/// The interval between commits, which is also the longest time that a handler's output waits to be
/// produced.
const COMMIT_INTERVAL: Duration = Duration::from_millis(100);
/// The interval at which an idle stage looks for markers and aborted records to commit past.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Stage<H> {
    context: Arc<Context<H>>,
    hop: usize,
    consumer: SharedConsumer,
    /// `None` unless the application has given `auto.offset.reset`.
    reset_policy: Option<ResetPolicy>,
    committer: Committer,
    /// The partitions that this member owns and has not begun to give up.
    assigned: BTreeSet<TopicPartition>,
    partitions: Partitions,
    workers: JoinSet<Job>,
    pool: RecordPool,
}

pub(crate) fn task_failed(error: &JoinError) -> Error {
    Error::new(ErrorKind::IllegalState, format!("a task of the listener failed: {error}"))
}

impl<H: Handler> Stage<H> {
    pub fn new(
        context: Arc<Context<H>>,
        hop: usize,
        consumer: SharedConsumer,
        reset_policy: Option<ResetPolicy>,
        committer: Committer,
    ) -> Self {
        Stage {
            context,
            hop,
            consumer,
            reset_policy,
            committer,
            assigned: BTreeSet::new(),
            partitions: Partitions::new(),
            workers: JoinSet::new(),
            pool: RecordPool::default(),
        }
    }

    /// Runs until `shutdown` is true. After an error nothing more is committed, and running
    /// handlers are cancelled.
    pub async fn run(mut self, mut shutdown: watch::Receiver<bool>) -> Result<()> {
        let mut commits = tokio::time::interval(COMMIT_INTERVAL);
        commits.set_missed_tick_behavior(MissedTickBehavior::Skip);
        while !*shutdown.borrow_and_update() {
            // An idle stage takes no ticks, because each one would cancel and repeat the poll.
            let is_idle = self.partitions.values().all(Partition::is_idle);
            tokio::select! {
                biased;
                changed = shutdown.changed() => if changed.is_err() { break },
                _ = commits.tick(), if !is_idle => self.commit().await?,
                Some(job) = self.workers.join_next() => {
                    self.end_job(job)?;
                    while let Some(job) = self.workers.try_join_next() {
                        self.end_job(job)?;
                    }
                }
                event = self.consumer.poll_event(IDLE_INTERVAL) => self.on_event(event).await?,
            }
            self.start_jobs().await?;
            self.apply_back_pressure().await?;
        }
        let all: Vec<TopicPartition> = self.partitions.keys().cloned().collect();
        self.give_up(&all, true).await?;
        self.consumer.close().await?;
        self.committer.close().await
    }

    async fn on_event(&mut self, event: Result<ConsumerEvent>) -> Result<()> {
        match event {
            Ok(ConsumerEvent::Records(batch)) if batch.is_empty() => self.pass_markers().await?,
            Ok(ConsumerEvent::Records(batch)) => {
                self.add_partitions(&batch).await?;
                self.enqueue(&batch);
            }
            Ok(ConsumerEvent::Assigned(names)) => self.assigned.extend(names),
            Ok(ConsumerEvent::Revoking(names)) => self.give_up(&names, true).await?,
            Ok(ConsumerEvent::Lost(names)) => self.give_up(&names, false).await?,
            Err(error) if error.retriable() => tracing::warn!(%error, "cannot poll; retrying"),
            Err(error) => match error.discontinuity() {
                Some(found) if self.continues_after(found) => self.continue_after(found).await?,
                Some(found) if self.reset_policy.is_none() => {
                    tracing::error!("{found}; to go on, set auto.offset.reset to earliest");
                    return Err(error);
                }
                _ => return Err(error),
            },
        }
        Ok(())
    }

    fn continues_after(&self, found: &Discontinuity) -> bool {
        let has_lost_records = found.kind == DiscontinuityKind::RecordsDeleted;
        self.reset_policy.map_or(!has_lost_records, |policy| policy != ResetPolicy::None)
    }

    async fn continue_after(&mut self, discontinuity: &Discontinuity) -> Result<()> {
        tracing::warn!("{discontinuity}");
        let name = discontinuity.partition.clone();
        if let Some(partition) = self.partitions.get_mut(&name) {
            partition.is_draining |= discontinuity.kind != DiscontinuityKind::RecordsDeleted;
        }
        match discontinuity.kind {
            DiscontinuityKind::RecordsDeleted | DiscontinuityKind::BeyondEnd
                if self.reset_policy.is_some_and(|policy| policy != ResetPolicy::Earliest) =>
            {
                self.consumer.run(async move |consumer| consumer.reset_position(&name)).await
            }
            _ => self.consumer.resume_after(discontinuity).await,
        }
    }

    async fn commit(&mut self) -> Result<()> {
        self.pass_markers().await?;
        self.committer.commit(&self.consumer, &mut self.partitions).await
    }

    /// Lets the next commit include the offsets that the consumer has passed without a record.
    async fn pass_markers(&mut self) -> Result<()> {
        for (name, position) in self.consumer.positions().await? {
            if self.assigned.contains(&name) {
                let position = LogPosition::from(&position);
                let unread = || Partition::starting_at(position.topic_id, 0);
                self.partitions.entry(name).or_insert_with(unread).pass_to(position);
            }
        }
        Ok(())
    }

    /// Starts tracking each partition of which this polled batch has the first records.
    async fn add_partitions(&mut self, batch: &Batch) -> Result<()> {
        let mut previous = None;
        let mut new = BTreeMap::new();
        for record in batch.records() {
            let name = (record.partition, record.topic);
            if previous.replace(name) != Some(name)
                && self.partitions.get(&record.place()).is_none_or(|it| !it.has_read)
            {
                new.entry(record.place()).or_insert(record.offset());
            }
        }
        if !new.is_empty() {
            let positions = self.consumer.positions().await?;
            for (name, offset) in new {
                let topic_id =
                    positions.get(&name).map_or(Uuid::ZERO, |it| LogPosition::from(it).topic_id);
                if self.partitions.get(&name).is_none_or(|it| !it.is_draining) {
                    self.partitions.insert(name, Partition::starting_at(topic_id, offset));
                }
            }
        }
        Ok(())
    }

    fn enqueue(&mut self, batch: &Batch) {
        let mut records = batch.records().peekable();
        let by_key = self.context.policy.parallel_keys.is_some();
        while let Some(first) = records.peek() {
            let topic = Arc::from(first.topic);
            let index = first.partition;
            let partition =
                self.partitions.get_mut(&first.place()).expect("add_partitions has added it");
            let next = || records.next_if(|it| it.partition == index && *it.topic == *topic);
            partition.extend(
                std::iter::from_fn(next).fuse().map(|record| self.pool.copy(&record, &topic)),
                by_key,
            );
        }
    }

    async fn start_jobs(&mut self) -> Result<()> {
        if self.context.policy.guarantee == Guarantee::AtMostOnce {
            let read = commit::advanced(&self.partitions, |partition| partition.end);
            if !commit::commit_offsets(&self.consumer, &mut self.partitions, read).await? {
                return Ok(());
            }
        }
        for partition in self.partitions.values_mut() {
            while let Some(job) = partition.next_job() {
                self.workers.spawn(worker::run(Arc::clone(&self.context), self.hop, job));
            }
        }
        Ok(())
    }

    fn end_job(&mut self, job: std::result::Result<Job, JoinError>) -> Result<()> {
        let job = job.map_err(|error| task_failed(&error))?;
        if let Some(partition) = self.partitions.get_mut(&job.records[0].topic_partition()) {
            partition.end_job(&job);
        }
        self.pool.recycle(job.records);
        Ok(())
    }

    async fn apply_back_pressure(&mut self) -> Result<()> {
        for (name, partition) in &mut self.partitions {
            let must_pause =
                partition.is_full() || (partition.is_draining && !partition.is_drained());
            let names = std::slice::from_ref(name);
            match (std::mem::replace(&mut partition.is_paused, must_pause), must_pause) {
                (false, true) => self.consumer.pause(names).await?,
                (true, false) => self.consumer.resume(names).await?,
                _ => {}
            }
        }
        self.partitions.retain(|_, partition| !partition.is_drained());
        Ok(())
    }

    /// Releases partitions: stops dispatching their records, waits for running handler calls, and
    /// commits offsets if `can_commit` is set.
    async fn give_up(&mut self, names: &[TopicPartition], can_commit: bool) -> Result<()> {
        for partition in names.iter().filter_map(|name| self.partitions.get(name)) {
            partition.shared.is_stopping.send_replace(true);
        }
        while names.iter().any(|name| self.partitions.get(name).is_some_and(Partition::has_jobs))
            && let Some(job) = self.workers.join_next().await
        {
            self.end_job(job)?;
        }
        if can_commit {
            self.commit().await?;
            if self.context.policy.guarantee == Guarantee::AtMostOnce {
                self.return_unstarted(names).await?;
            }
        }
        self.assigned.retain(|name| !names.contains(name));
        self.partitions.retain(|name, _| !names.contains(name));
        Ok(())
    }

    /// Rewinds each partition's committed offset to the first record that was never passed to the
    /// handler, if it was committed ahead of processing. The partition's next owner then receives
    /// those records.
    async fn return_unstarted(&mut self, names: &[TopicPartition]) -> Result<()> {
        let mut offsets = Offsets::new();
        for (name, partition) in self.partitions.iter().filter(|(name, _)| names.contains(name)) {
            let started_to = partition.shared.started_to.load(Ordering::Relaxed);
            if started_to < partition.committed {
                offsets.insert(name.clone(), partition.to_commit(started_to));
            }
        }
        commit::commit_offsets(&self.consumer, &mut self.partitions, offsets).await.map(drop)
    }
}
