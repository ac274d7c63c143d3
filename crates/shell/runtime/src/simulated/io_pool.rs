//! I/O pools simulated with events. Each job has its own delay, so jobs can complete out of order.

use super::trace::Kind;
use super::world::{Effect, Event, SimNode, World};
use crate::types::Job;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

/// The state of a simulated pool.
pub(crate) struct Pool {
    pub(crate) node: u32,
    threads: usize,
    busy: usize,
    queue: VecDeque<Job>,
}

#[derive(Clone)]
pub(crate) struct SimIoPool {
    owner: Arc<Owner>,
}

struct Owner {
    node: SimNode,
    pool: u64,
}

impl SimIoPool {
    pub(crate) fn start(node: &SimNode, threads: usize) -> SimIoPool {
        let mut world = node.shared.world();
        world.next_pool += 1;
        let pool = world.next_pool;
        let state =
            Pool { node: node.node, threads: threads.max(1), busy: 0, queue: VecDeque::new() };
        world.pools.insert(pool, state);
        drop(world);
        SimIoPool { owner: Arc::new(Owner { node: node.clone(), pool }) }
    }

    pub(crate) fn push(&self, job: Job) {
        // If the node has crashed, drop the job, but only after the lock on the simulation state is
        // released.
        let unwanted = match self.owner.node.alive() {
            Some(mut world) => world.queue_job(self.owner.pool, job),
            None => Some(job),
        };
        drop(unwanted);
    }

    /// The node that owns the pool.
    pub(crate) fn node(&self) -> &SimNode {
        &self.owner.node
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        // Remove the pool only if it is idle, because queued jobs must still run, as on the real
        // backend.
        let mut world = self.node.shared.world();
        let idle = world.pools.get(&self.pool).is_some_and(|pool| pool.busy == 0);
        let pool = if idle { world.pools.remove(&self.pool) } else { None };
        drop(world);
        drop(pool);
    }
}

impl World {
    fn queue_job(&mut self, id: u64, job: Job) -> Option<Job> {
        let Some(pool) = self.pools.get_mut(&id) else { return Some(job) };
        let node = pool.node;
        if pool.busy < pool.threads {
            pool.busy += 1;
            self.start_job(id, job);
        } else {
            pool.queue.push_back(job);
        }
        self.record(node, Kind::JobQueued, id, 0, 0);
        None
    }

    fn start_job(&mut self, pool: u64, job: Job) {
        let config = &self.config;
        let usual = config.job_delay;
        let slow = config.slow_job_delay;
        let one_in = config.slow_job_one_in;
        let slow_now = one_in > 0 && self.random.chance(one_in);
        let range = if slow_now { (usual.0, slow.max(usual.0)) } else { usual };
        let longer = self
            .pools
            .get(&pool)
            .map_or(Duration::ZERO, |it| self.nodes[it.node as usize].job_delay);
        let delay = self.delay((range.0, range.1 + longer));
        let time_left = if self.has_steps() { self.random.between(0, delay) } else { 0 };
        self.schedule(self.now + delay - time_left, Event::Job { pool, job, time_left });
    }

    pub(crate) fn finish_job(&mut self, id: u64, job: Job) -> Effect {
        if let Some(node) = self.free_thread(id) {
            self.record(node, Kind::JobRun, id, 0, 0);
        }
        Effect { job: Some(job), ..Effect::default() }
    }

    /// Starts the next job on a pool thread, or marks the thread idle. Returns the pool's node, if
    /// the pool still exists.
    pub(super) fn free_thread(&mut self, id: u64) -> Option<u32> {
        let pool = self.pools.get_mut(&id)?;
        let node = pool.node;
        match pool.queue.pop_front() {
            Some(next) => self.start_job(id, next),
            None => pool.busy -= 1,
        }
        Some(node)
    }

    /// Removes all jobs of a crashed node. The caller drops them after releasing the lock.
    pub(crate) fn take_jobs(&mut self, node: u32) -> Vec<Job> {
        let ids: Vec<u64> =
            self.pools.iter().filter(|(_, pool)| pool.node == node).map(|(id, _)| *id).collect();
        let mut jobs = Vec::new();
        for id in &ids {
            jobs.extend(self.pools.remove(id).into_iter().flat_map(|pool| pool.queue));
        }
        let running =
            |event: &Event| matches!(event, Event::Job { pool, .. } if ids.contains(pool));
        let keys: Vec<_> =
            self.events.iter().filter(|(_, event)| running(event)).map(|(key, _)| *key).collect();
        for key in keys {
            if let Some(Event::Job { job, .. }) = self.events.remove(&key) {
                jobs.push(job);
            }
        }
        jobs
    }
}

/// The delay between a job's effect and the notification of its waiter.
pub(crate) fn completion_delay(node: &SimNode) -> Duration {
    let mut world = node.shared.world();
    let usual = world.config.job_delay;
    Duration::from_nanos(world.delay((Duration::ZERO, usual.1 / 4)))
}
