//! The processing loop of a stream thread, which runs until the instance stops or an error forces a
//! rollback to the last commit.

use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::consumer::{GroupMetadata, Offsets};
use headwater_client::{Admin, Consumer};
use headwater_runtime::Tick;
use headwater_runtime::sync::select3;
use headwater_topology::{Environment, ReadStore};

use super::active::{ActiveTask, TURN_TIME};
use super::cuts::{Cuts, Turn};
use super::drain::Drain;
use super::opening::{Opening, RestoredTask};
use super::output::Output;
use super::watermarks::Watermarks;
use crate::config::with_client_id;
use crate::error::{Error, ErrorKind, Result};
use crate::global;
use crate::instance::{Instance, ThreadLink};
use crate::machine::assignment::{Role, TaskId};
use crate::machine::transaction_timeout::TransactionTimeout;
use crate::metrics::{TaskState, TaskStatus};
use crate::state::{CommittedStore, StoreStatus};

/// The longest wait of an idle thread, and the interval at which it publishes its tasks' lag.
const TICK: Duration = Duration::from_millis(250);
/// The thread's wake-up interval while a task holds buffered records and waits for
/// `max.task.idle.ms` to expire.
const IDLING_TICK: Duration = Duration::from_millis(10);
/// How long the thread tries to abort its transaction. After that, the next producer or the
/// transaction timeout aborts it.
const ABORT_TIMEOUT: Duration = Duration::from_secs(5);
/// How often idle tasks commit their offsets again to keep them from expiring. Once the group is
/// empty, offset retention counts from the last commit, and it can be as short as one minute.
const RECOMMIT_INTERVAL: Duration = Duration::from_secs(20);
/// The idle time after which a pooled stream thread becomes dormant: its fetches use this as their
/// maximum wait, and it no longer wakes every [`TICK`].
const DORMANT_AFTER: Duration = Duration::from_secs(3);
/// How long a thread that has to pause tries to reach the next cut. It then rolls back.
const CUT_GRACE: Duration = Duration::from_secs(3);
/// Between two cuts, the stores are spilled at this multiple of the uncommitted bytes at which
/// other tasks commit. A rollback after that has to restore them.
const SPILL_FACTOR: usize = 8;

pub(super) struct Worker {
    instance: Arc<Instance>,
    index: usize,
    admin: Rc<Admin>,
    consumer: Rc<Consumer>,
    opening: Opening,
    watermarks: Watermarks,
    recommit_at: Tick,
    drain: Drain<TaskId>,
    last_work_at: Tick,
    /// When the tasks last had nothing to commit. The current transaction is not older.
    pub(super) clean_at: Tick,
    /// The active tasks, in the order in which they run next.
    active: VecDeque<ActiveTask>,
    /// The global stores; empty until all global tables are loaded.
    globals: Vec<Arc<CommittedStore>>,
    is_running: bool,
    publish_at: Tick,
}

impl Drop for Worker {
    fn drop(&mut self) {
        if Rc::strong_count(&self.admin) == 1 {
            self.admin.close();
        }
    }
}

fn fenced() -> Error {
    Error::new(ErrorKind::Unavailable, "the thread is no longer a member of the group")
}

fn as_read_stores(stores: &[Arc<CommittedStore>]) -> Vec<&dyn ReadStore> {
    stores.iter().map(|store| &**store as &dyn ReadStore).collect()
}

impl Worker {
    pub(super) fn new(instance: &Arc<Instance>, index: usize) -> Result<Worker> {
        let clients = &instance.config.clients;
        let name = format!("StreamThread-{}", index + 1);
        let consumer = |overrides, role: &str| {
            let overrides =
                with_client_id(overrides, instance.client_id(&format!("{name}-{role}")));
            clients.base.local_consumer(&instance.runtime, &overrides)
        };

        let admin = instance.shared_admin(&format!("{name}-admin"))?;
        let restore_consumer = consumer(&clients.restore_consumer, "restore-consumer")?;
        let consumer = consumer(&clients.consumer, "consumer")?;
        consumer.report_discontinuities();

        Ok(Worker {
            instance: Arc::clone(instance),
            index,
            consumer: Rc::new(consumer),
            watermarks: Watermarks::new(instance, index, Admin::clone(&admin)),
            recommit_at: instance.runtime.now() + RECOMMIT_INTERVAL,
            drain: Drain::new(),
            opening: Opening::new(
                Arc::clone(instance),
                index,
                Admin::clone(&admin),
                restore_consumer,
            ),
            admin,
            active: VecDeque::new(),
            last_work_at: instance.runtime.now(),
            clean_at: instance.runtime.now(),
            globals: Vec::new(),
            is_running: false,
            publish_at: Tick::default(),
        })
    }

    fn link(&self) -> &ThreadLink {
        &self.instance.threads[self.index]
    }

    /// Adopts a new assignment. All work must have been committed.
    pub(super) fn reconcile(&mut self) {
        let mut member = self.link().member();
        if !member.has_new_assignment() {
            return;
        }
        let assignment = member.take_assignment();
        drop(member);
        tracing::info!(thread = self.index + 1, tasks = assignment.len(), "new assignment");
        let mut others = assignment.clone();
        self.active.retain(|task| others.remove(&(task.id, Role::Active)));
        self.on_active_tasks_changed();
        self.opening.assign(others);
        self.link().update_member(|member| member.reconciled(&assignment));
    }

    fn on_active_tasks_changed(&mut self) {
        self.watermarks.restart();
        self.update_dormancy(true);
        let cut_topics = self.active.iter().flat_map(|task| &task.cuts).flat_map(Cuts::partitions);
        let inputs = self.active.iter().flat_map(ActiveTask::partitions);
        self.consumer.assign(inputs.chain(cut_topics).collect());
        self.publish_at = Tick::default();
        let config = &self.instance.config;
        let stateful = self.active.iter().filter(|task| task.has_stores()).count();
        if config.cache_bytes > 0 {
            let share = (config.cache_bytes / config.threads / stateful.max(1)).max(1);
            self.active.iter_mut().for_each(|task| task.set_cache_bytes(share));
        }
    }

    /// Processes input records until a commit is due, then commits their output and offsets. Aborts
    /// if processing fails.
    pub(super) async fn run_until_commit(
        &mut self,
        mut output: Output<'_>,
        timeout: TransactionTimeout,
    ) -> Result<()> {
        let prepared = match self.process(&mut output, timeout).await {
            Ok(()) => self.prepare_commit(&mut output).await,
            Err(error) => Err(error),
        };
        match prepared {
            Ok(Some((member, offsets))) => {
                output
                    .commit(&self.admin, &member, offsets)
                    .await
                    .map_err(|error| error.context("cannot commit"))?;
                self.complete_commit()
            }
            nothing_or_error => {
                let _ = self.instance.runtime.timeout(ABORT_TIMEOUT, output.abort()).await;
                nothing_or_error.map(drop)
            }
        }
    }

    /// The transaction timeout that a task needs to reach its next cut.
    pub(super) fn wanted_timeout(&self) -> Duration {
        let wanted = self.active.iter().filter_map(|task| task.cuts.as_ref()?.wanted_timeout);
        wanted.max().unwrap_or_default()
    }

    async fn process(
        &mut self,
        output: &mut Output<'_>,
        timeout: TransactionTimeout,
    ) -> Result<()> {
        let instance = Arc::clone(&self.instance);
        let runtime = &instance.runtime;
        let link = &instance.threads[self.index];
        let consumer = Rc::clone(&self.consumer);
        let restore_consumer = Rc::clone(&self.opening.consumer);
        let began = runtime.now();
        self.clean_at = began;

        let mut pause_at = None;
        while !self.may_pause(&mut pause_at)? {
            let fetched = consumer.next_fetch();
            let restore_fetched = restore_consumer.next_fetch();

            let held =
                self.active.iter().filter_map(|task| Some((task.id, task.task.held_times()?)));
            let is_draining = self.drain.advance(|| link.take_drain_requests(), held);
            let turn = Turn { is_draining, timeout };
            let has_progressed = self.restore()?
                | self.run_turns(output, self.commit_at(began), turn).await?
                | self.watermarks.advance(&mut self.active)?;
            if runtime.now() >= self.recommit_at {
                self.recommit_at = runtime.now() + RECOMMIT_INTERVAL;
                self.active.iter_mut().for_each(|task| task.must_recommit = true);
            }
            self.publish()?;

            let may_commit = !self.forbids_commit();
            let has_deferred_work = self.active.iter().any(|task| task.task.has_deferred_work());
            if is_draining && may_commit && !has_deferred_work {
                // The flush before a commit can defer more work, so the drain ends only after it.
                if self.active.iter_mut().any(ActiveTask::is_dirty) {
                    break;
                }
                let drained = self.active.iter().filter(|task| task.has_run);
                self.drain.complete(&Vec::from_iter(drained.flat_map(ActiveTask::partitions)));
                // Buffered records do not wake the thread.
                link.wake_thread.notify_one();
            }

            let is_dormant = self.update_dormancy(has_progressed);
            let needs_commit = self.active.iter().any(ActiveTask::needs_commit);
            let commit_at = self.commit_at(began);
            if !may_commit {
                self.spill_if_large()?;
            } else if self.must_commit_early() || (needs_commit && runtime.now() >= commit_at) {
                break;
            }

            if has_progressed && let Some(placement) = &instance.config.placement {
                placement.yield_turn(self.index).await;
            } else if has_progressed {
                // Use Tokio's `yield_now`: unlike the Headwater runtime's yield, it also lets the
                // sockets be polled.
                tokio::task::yield_now().await;
            } else {
                let until = self.next_timer(is_dormant).min(if needs_commit && may_commit {
                    commit_at
                } else {
                    Tick::NEVER
                });
                let _ = runtime
                    .timeout_at(
                        until,
                        select3(fetched, restore_fetched, link.wake_thread.notified()),
                    )
                    .await;
            }
            if !needs_commit {
                self.clean_at = runtime.now();
            }
        }

        Ok(())
    }

    /// When the work since `began` is due to be committed.
    fn commit_at(&self, began: Tick) -> Tick {
        let intervals = self.active.iter().map(ActiveTask::backlog_interval);
        began + intervals.fold(self.instance.config.commit_interval, Duration::max)
    }

    /// Whether the thread has to commit because it stops or has a new assignment.
    fn must_pause(&self) -> Result<bool> {
        let mut member = self.link().member();
        member.polled(self.instance.runtime.now().as_millis());
        if member.is_lost() {
            return Err(fenced());
        }
        Ok(member.has_new_assignment() || self.instance.is_stopping())
    }

    /// Whether the thread has to commit and can do so. Between two cuts it goes on until the time
    /// `pause_at`, which this sets, and then fails.
    fn may_pause(&self, pause_at: &mut Option<Tick>) -> Result<bool> {
        let must_pause = self.must_pause()?;
        if !must_pause || !self.forbids_commit() {
            return Ok(must_pause);
        }

        let now = self.instance.runtime.now();
        if now >= *pause_at.get_or_insert(now + CUT_GRACE) {
            let message = "the thread has to pause within a transaction of its source";
            return Err(Error::new(ErrorKind::Unavailable, message));
        }
        Ok(false)
    }

    fn forbids_commit(&self) -> bool {
        self.active.iter().any(ActiveTask::forbids_commit)
    }

    /// Whether the uncommitted changes of the stores exceed `factor` times the thread's limit.
    fn exceeds_uncommitted_bytes(&mut self, factor: usize) -> bool {
        let uncommitted: usize = self.active.iter_mut().map(ActiveTask::uncommitted_bytes).sum();
        uncommitted / factor > self.instance.config.uncommitted_bytes / self.instance.config.threads
    }

    fn spill_if_large(&mut self) -> Result<()> {
        if self.exceeds_uncommitted_bytes(SPILL_FACTOR) {
            self.active.iter_mut().try_for_each(ActiveTask::spill)?;
        }
        Ok(())
    }

    fn must_commit_early(&mut self) -> bool {
        self.exceeds_uncommitted_bytes(1)
            || self.active.iter().any(ActiveTask::requests_commit)
            || !self.wanted_timeout().is_zero()
    }

    /// Lengthens the consumers' fetch wait once the stream thread has had no work for
    /// `DORMANT_AFTER`, and restores it otherwise. Returns whether the thread is idle in this
    /// sense.
    fn update_dormancy(&mut self, has_progressed: bool) -> bool {
        if self.instance.config.placement.is_none() {
            return false;
        }
        let now = self.instance.runtime.now();
        if has_progressed
            || !self.is_running
            || self.active.iter().any(ActiveTask::has_fetched_records)
        {
            self.last_work_at = now;
        }
        let wait = (now - self.last_work_at >= DORMANT_AFTER).then_some(DORMANT_AFTER);
        self.consumer.set_idle_fetch_wait(wait);
        self.opening.consumer.set_idle_fetch_wait(wait);
        wait.is_some()
    }

    fn next_timer(&self, is_dormant: bool) -> Tick {
        let runtime = &self.instance.runtime;
        let is_idling = self.instance.config.max_idle_ms > 0
            && self.active.iter().any(ActiveTask::has_buffered_records);
        let punctuation = self.active.iter().filter_map(ActiveTask::next_punctuation_ms).min();
        let until_punctuation = punctuation.map(|at_ms| {
            Duration::from_millis(
                at_ms.saturating_sub(runtime.wall_clock_ms()).max(1).unsigned_abs(),
            )
        });
        // A dormant thread's timer can be long, because fetch responses and group membership
        // changes wake the thread earlier.
        let dormant_tick = RECOMMIT_INTERVAL.min(
            Duration::from_millis(self.instance.config.max_poll_interval_ms.unsigned_abs().into())
                / 4,
        );
        let tick = match (is_idling, is_dormant) {
            (true, _) => IDLING_TICK,
            (_, true) => dormant_tick,
            _ => TICK,
        };
        runtime.now() + until_punctuation.unwrap_or(tick).min(tick)
    }

    /// Advances state restoration and starts the tasks that are fully restored. Returns whether any
    /// record was restored or any task started.
    fn restore(&mut self) -> Result<bool> {
        let (count, ready) = self.opening.advance()?;
        if count > 0 {
            self.instance.metrics().restored_records += count as u64;
        }
        if ready.is_empty() {
            return Ok(count > 0);
        }
        let first_new = self.active.len();
        for task in ready {
            task.check_offsets(&self.instance)?;
            let RestoredTask { id, stores, inputs } = task;
            self.active.push_back(ActiveTask::new(&self.instance, id, stores, inputs)?);
            tracing::info!(task = %id, "task is running");
        }
        self.on_active_tasks_changed();
        self.active.range(first_new..).try_for_each(|task| task.seek(&self.consumer))?;
        Ok(true)
    }

    fn global_tables_are_loaded(&mut self) -> bool {
        let specs = self.instance.topology.global_stores();
        let loaded = |spec| {
            self.instance
                .state
                .read(&global::store_id(spec))
                .filter(|it| it.1 == StoreStatus::Active)
        };
        let Some(stores) = specs.iter().map(|spec| Some(loaded(spec)?.0)).collect() else {
            return false;
        };
        self.globals = stores;
        true
    }

    /// Lets each active task process records once, round-robin, stopping early if a commit becomes
    /// due. Returns whether there may be more work.
    async fn run_turns(
        &mut self,
        output: &mut Output<'_>,
        commit_at: Tick,
        turn: Turn,
    ) -> Result<bool> {
        if !self.global_tables_are_loaded() {
            return Ok(false);
        }

        let runtime = &self.instance.runtime;
        let global_stores = &as_read_stores(&self.globals)[..];
        let mut has_consumed = false;
        let mut turn_began = runtime.now();

        for _ in 0..self.active.len() {
            if let Some(placement) = &self.instance.config.placement
                && runtime.now() - turn_began >= TURN_TIME
            {
                placement.yield_turn(self.index).await;
                turn_began = runtime.now();
            }

            let cuts = self.active[0].cuts.as_mut();
            let discontinuity = match cuts.map_or(Ok(false), |cuts| cuts.read_cuts(&self.consumer))
            {
                Err(error) if error.discontinuity().is_some() => error.discontinuity().cloned(),
                has_read => {
                    has_consumed |= has_read?;
                    self.active[0].fill(&self.consumer, &self.instance)?
                }
            };
            if let Some(discontinuity) = discontinuity {
                for task in &mut self.active {
                    task.resume_after(&self.consumer, &discontinuity, runtime.now().as_millis());
                    if let Some(cuts) = &task.cuts {
                        cuts.rewind(&self.consumer, &discontinuity.partition)?;
                    }
                }
                return Ok(true);
            }

            let environment = Environment { now_ms: runtime.wall_clock_ms(), global_stores };
            has_consumed |= self.active[0]
                .run_turn(&self.instance, &self.consumer, environment, output, turn)
                .await?;
            self.active.rotate_left(1);
            if has_consumed && runtime.now() >= commit_at {
                break;
            }
        }

        Ok(has_consumed)
    }

    fn publish(&mut self) -> Result<()> {
        let is_restoring = self.opening.tasks().any(|(_, state, _)| state == TaskState::Restoring);
        let has_globals = self.globals.len() == self.instance.topology.global_stores().len();
        let is_running = !is_restoring && has_globals && self.link().member().is_settled();
        let now = self.instance.runtime.now();
        if is_running == self.is_running && now < self.publish_at {
            return Ok(());
        }
        (self.is_running, self.publish_at) = (is_running, now + TICK);
        let active = self.active.iter().map(|task| (task.id, TaskState::Running, task.lag()));
        let status = |(id, state, lag)| TaskStatus { id, thread: self.index, state, lag };
        self.instance.publish_thread(
            self.index,
            is_running,
            active.chain(self.opening.tasks()).map(status).collect(),
        );
        match self.active.iter().find(|task| task.has_new_input(&self.instance)) {
            Some(task) => Err(Error::new(
                ErrorKind::Unavailable,
                format!("task {} has a new input partition", task.id),
            )),
            None => Ok(()),
        }
    }

    /// Flushes the stream tasks. Returns this member's group metadata and the offsets to commit, or
    /// `None` if there is nothing to commit.
    async fn prepare_commit(
        &mut self,
        output: &mut Output<'_>,
    ) -> Result<Option<(GroupMetadata, Offsets)>> {
        if !self.active.iter_mut().any(ActiveTask::is_dirty) {
            return Ok(None);
        }
        let mut offsets = Offsets::new();
        let global_stores = &as_read_stores(&self.globals)[..];
        for task in &mut self.active {
            if task.is_dirty() {
                let environment =
                    Environment { now_ms: self.instance.runtime.wall_clock_ms(), global_stores };
                offsets.extend(
                    task.prepare_commit(&self.instance, &self.admin, environment, output).await?,
                );
            }
        }
        output.flush().await;
        self.active.iter_mut().try_for_each(ActiveTask::check_deliveries)?;
        let member = self.link().member();
        let epoch = member.epoch().ok_or_else(fenced)?;
        Ok(Some((
            GroupMetadata::new(self.instance.topology.application_id(), member.id(), epoch),
            offsets,
        )))
    }

    fn complete_commit(&mut self) -> Result<()> {
        self.active.iter_mut().try_for_each(|task| task.complete_commit(&self.instance))?;
        self.instance.metrics().commits += 1;
        match self.active.iter_mut().find_map(|task| task.failed_at.take()) {
            Some(record) => Err(headwater_topology::Error::BadRecord(record).into()),
            None => Ok(()),
        }
    }
}
