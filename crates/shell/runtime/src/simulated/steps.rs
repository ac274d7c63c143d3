//! Runs simulated I/O jobs step by step. A job pauses whenever it modifies or syncs the disk, so
//! that the rest of the simulation can run in between.
//!
//! A stepped job has its own thread, but never runs concurrently: the thread that resumes it waits
//! until it pauses again. All events therefore have a total order, which the seed determines.
//!
//! A paused job may hold locks. Code that finds a lock held yields ([`give_way`]): a job pauses
//! until another step has run; a task cannot pause, so it runs jobs, without advancing time, until
//! the lock is free. Locks must therefore be taken with [`crate::sync::lock`] or
//! [`Disk::give_way`](crate::Disk::give_way): any other mutex that is held across a disk call hangs
//! the simulation.

use super::trace::Kind;
use super::world::{Event, Shared, SimNode, World};
use crate::sync::ON_CONTENTION;
use crate::types::Job;
use std::cell::{OnceCell, RefCell};
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

/// Counts how often simulated I/O jobs overlapped or were interrupted, across all nodes and
/// restarts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InterleavingCounts {
    /// The number of simulated I/O job steps that ran while another job on the same node was
    /// paused.
    pub jobs_met: u64,
    /// Writes to a file while a sync of it was under way.
    pub writes_in_syncs: u64,
    /// The number of syncs that began while another sync of the same file was running. In that case
    /// only one of them may report a write failure.
    pub syncs_in_syncs: u64,
    /// Jobs interrupted by a crash of their node.
    pub cut_off: u64,
    /// Attempts to take a lock that a paused job held.
    pub locks_met: u64,
}

/// Why a simulated I/O job has stopped running: it reached a disk call, blocked on a lock, or
/// ended.
enum Stop {
    /// Paused at a disk call.
    AtDisk { sync: bool },
    /// The simulated I/O job is blocked on a lock. `again` means that it only retried the lock and
    /// made no other progress.
    AtLock { again: bool },
    /// The job has completed or panicked.
    Over(std::thread::Result<()>),
}

enum WorkerCommand {
    Begin(Job),
    Resume,
}

/// A thread that runs one pausable I/O job at a time.
pub(crate) struct Worker {
    orders: Sender<WorkerCommand>,
    stops: Receiver<Stop>,
}

/// A pausable I/O job that has started or is about to start, with its worker thread.
pub(crate) struct Running {
    node: u32,
    pool: u64,
    worker: Worker,
    job: Option<Job>,
    /// The remaining simulated duration of the I/O job. It elapses when the job first syncs a file.
    time_left: u64,
}

/// A worker thread's channels to the simulation thread: it receives commands, and reports when its
/// job pauses or ends.
struct WorkerChannels {
    orders: Receiver<WorkerCommand>,
    stops: Sender<Stop>,
}

thread_local! {
    /// The channels to the simulation thread; set only on I/O job threads.
    static TURNS: OnceCell<WorkerChannels> = const { OnceCell::new() };
    /// The shared simulation state; set only on the thread that runs the simulation.
    static WORLD: RefCell<Option<Arc<Shared>>> = const { RefCell::new(None) };
}

/// Sets or clears this thread's simulation, and returns the previous one.
pub(super) fn enter(world: Option<Arc<Shared>>) -> Option<Arc<Shared>> {
    WORLD.replace(world)
}

/// Called when a lock is contended: lets paused simulated I/O jobs run, because one of them may
/// hold it. `again` is true on a retry. Returns false if no job is paused, in which case the caller
/// can safely block.
pub(crate) fn give_way(again: bool) -> bool {
    let stopped = TURNS.with(|turns| turns.get().map(|turns| turns.stop(Stop::AtLock { again })));
    if stopped.is_some() {
        return true;
    }
    let world = WORLD.with_borrow(Clone::clone);
    world.is_some_and(|world| world.run_next_job_step())
}

impl WorkerChannels {
    fn stop(&self, why: Stop) {
        let goes_on = self.stops.send(why).is_ok() && self.orders.recv().is_ok();
        if !goes_on && !std::thread::panicking() {
            // Abort the job by unwinding, because the simulation was dropped and the result is no
            // longer needed.
            resume_unwind(Box::new("the world is gone"));
        }
    }
}

impl Worker {
    fn start() -> Worker {
        ON_CONTENTION.get_or_init(|| give_way);
        let (orders, of_worker) = channel();
        let (to_world, stops) = channel();
        let work = move || {
            let turns = WorkerChannels { orders: of_worker, stops: to_world };
            TURNS.with(|place| {
                let turns = place.get_or_init(|| turns);
                while let Ok(WorkerCommand::Begin(job)) = turns.orders.recv() {
                    let ended = catch_unwind(AssertUnwindSafe(job));
                    if turns.stops.send(Stop::Over(ended)).is_err() {
                        return;
                    }
                }
            });
        };
        let started = std::thread::Builder::new().name("sim-job".to_owned()).spawn(work);
        started.expect("the machine has threads for the simulation");
        Worker { orders, stops }
    }
}

impl Running {
    /// Runs the I/O job until it pauses or completes.
    fn resume(&mut self) -> Stop {
        let order = self.job.take().map_or(WorkerCommand::Resume, WorkerCommand::Begin);
        self.worker.orders.send(order).expect("a worker lives as long as its handle");
        self.worker.stops.recv().expect("a worker tells of every stop")
    }
}

impl World {
    /// Whether jobs can be paused midway.
    pub(super) fn has_steps(&self) -> bool {
        self.config.step_one_in > 0
    }

    pub(super) fn begin_job(&mut self, pool: u64, job: Job, time_left: u64) -> Running {
        let node = self.pools.get(&pool).expect("a pool stays while it is busy").node;
        let worker = self.workers.pop().unwrap_or_else(Worker::start);
        Running { node, pool, worker, job: Some(job), time_left }
    }

    fn stopped_jobs(&self) -> impl Iterator<Item = &Running> {
        let at_disks = self.events.values().filter_map(|event| match event {
            Event::Step(running) => Some(running),
            _ => None,
        });
        at_disks.chain(&self.at_locks)
    }

    /// Removes the paused jobs of a node.
    pub(crate) fn take_stopped(&mut self, node: u32) -> Vec<Running> {
        let of_node = |event: &Event| matches!(event, Event::Step(running) if running.node == node);
        let keys: Vec<_> =
            self.events.iter().filter(|(_, event)| of_node(event)).map(|(key, _)| *key).collect();
        let mut stopped = Vec::new();
        for key in keys {
            if let Some(Event::Step(running)) = self.events.remove(&key) {
                stopped.push(running);
            }
        }
        stopped.extend(self.at_locks.extract_if(.., |running| running.node == node));
        self.meetings.cut_off += stopped.len() as u64;
        stopped
    }

    /// Schedules a retry for each job that is blocked on a lock.
    fn retry_blocked_jobs(&mut self) {
        for running in std::mem::take(&mut self.at_locks) {
            let delay = self.delay((Duration::ZERO, STEP));
            self.schedule(self.now + delay, Event::Step(running));
        }
    }
}

/// The maximum virtual time that one step of a simulated I/O job takes, unless that step is an
/// fsync.
const STEP: Duration = Duration::from_micros(60);

impl Shared {
    /// Runs an I/O job until its next pause, and schedules its next step.
    pub(crate) fn step(&self, mut running: Running) {
        let met = {
            let mut world = self.world();
            world.record(running.node, Kind::JobStep, running.pool, 0, 0);
            world.stopped_jobs().any(|other| other.node == running.node)
        };

        let stop = running.resume();
        let mut world = self.world();
        world.meetings.jobs_met += u64::from(met);
        if !matches!(stop, Stop::AtLock { again: true }) {
            world.retry_blocked_jobs();
        }

        match stop {
            Stop::AtDisk { sync } => {
                let rest = if sync { std::mem::take(&mut running.time_left) } else { 0 };
                let delay = world.delay((Duration::ZERO, STEP)) + rest;
                let time = world.now + delay;
                world.schedule(time, Event::Step(running));
            }
            Stop::AtLock { again } => {
                world.meetings.locks_met += u64::from(!again);
                world.at_locks.push(running);
            }
            Stop::Over(ended) => {
                world.free_thread(running.pool);
                world.workers.push(running.worker);
                drop(world);
                if let Err(panic) = ended {
                    resume_unwind(panic);
                }
            }
        }
    }

    /// Runs the next job step now, because a task needs a lock that a job holds. Returns false if
    /// no job is paused.
    fn run_next_job_step(&self) -> bool {
        let mut world = self.world();
        let next = world
            .events
            .iter()
            .find(|(_, event)| matches!(event, Event::Step(_)))
            .map(|(key, _)| *key);
        let Some(Event::Step(running)) = next.and_then(|key| world.events.remove(&key)) else {
            assert!(
                world.at_locks.is_empty(),
                "deadlock: a task and an I/O job wait for each other's locks"
            );
            return false;
        };
        world.meetings.locks_met += 1;
        world.hurried = true;
        drop(world);
        self.step(running);
        true
    }

    /// Called after a task is polled. If the task ran I/O job steps, retries the blocked jobs,
    /// because the task has now released its locks.
    pub(crate) fn polled(&self) {
        let mut world = self.world();
        if std::mem::take(&mut world.hurried) {
            world.retry_blocked_jobs();
        }
    }

    /// Runs a crashed node's jobs to completion. Their remaining operations have no effect.
    pub(crate) fn finish_jobs(&self, stopped: Vec<Running>) {
        let mut left = VecDeque::from(stopped);
        let mut in_vain = 0;
        while let Some(mut running) = left.pop_front() {
            match running.resume() {
                Stop::Over(Ok(())) => {
                    in_vain = 0;
                    self.world().workers.push(running.worker);
                }
                Stop::Over(Err(panic)) => resume_unwind(panic),
                stop => {
                    in_vain =
                        if matches!(stop, Stop::AtLock { again: true }) { in_vain + 1 } else { 0 };
                    left.push_back(running);
                    assert!(
                        in_vain <= left.len(),
                        "deadlock: I/O jobs wait for each other's locks"
                    );
                }
            }
        }
    }
}

impl SimNode {
    /// If called from a simulated I/O job that is modifying the disk, pauses the job at random so
    /// that other work can interleave.
    pub(super) fn pause_at_change(&self) {
        if is_job() && self.chance_of_stop() {
            stop_at_disk(false);
        }
    }

    /// Pauses a job before or after a sync, so that concurrent writes may or may not be covered by
    /// it.
    pub(super) fn pause_at_sync<T>(&self, sync: impl FnOnce() -> T) -> T {
        if !is_job() || !self.has_steps() {
            return sync();
        }
        let takes_all = self.shared.world().random.chance(2);
        if takes_all {
            stop_at_disk(true);
            sync()
        } else {
            let synced = sync();
            stop_at_disk(true);
            synced
        }
    }

    /// Records the start of a sync of the file with this hash, and counts it if it overlaps
    /// another.
    pub(super) fn sync_begins(&self, file: u64) {
        let mut world = self.shared.world();
        let meets = world.syncing.contains(&file);
        world.meetings.syncs_in_syncs += u64::from(meets);
        world.syncing.push(file);
    }

    pub(super) fn sync_ends(&self, file: u64) {
        let mut world = self.shared.world();
        let index = world.syncing.iter().position(|it| *it == file).expect("it began");
        world.syncing.swap_remove(index);
    }

    /// Updates the simulation's count of writes that happen while the same file is being synced.
    pub(super) fn write_meets_syncs(&self, file: u64) {
        let mut world = self.shared.world();
        let meets = world.syncing.contains(&file);
        world.meetings.writes_in_syncs += u64::from(meets);
    }

    fn has_steps(&self) -> bool {
        self.alive().is_some_and(|world| world.has_steps())
    }

    fn chance_of_stop(&self) -> bool {
        self.alive().is_some_and(|mut world| {
            let one_in = world.config.step_one_in;
            one_in > 0 && world.random.chance(one_in)
        })
    }
}

fn is_job() -> bool {
    TURNS.with(|turns| turns.get().is_some())
}

fn stop_at_disk(sync: bool) {
    TURNS.with(|turns| turns.get().map(|turns| turns.stop(Stop::AtDisk { sync })));
}
