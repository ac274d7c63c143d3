//! Fixed threads for work that may block, with a bounded queue.

use crate::real::io_pool::RealIoPool;
use crate::simulated::clock::SimSleep;
use crate::simulated::io_pool::{SimIoPool, completion_delay};
use crate::sync::{Permits, oneshot};
use crate::types::Job;

/// A fixed-size thread pool that runs blocking jobs in FIFO order. Clones share the threads, which
/// exit when the last clone is dropped and the queue is empty. In the simulation, jobs run as
/// events, each after its own delay.
#[derive(Clone)]
pub struct IoPool {
    pub(crate) inner: PoolInner,
    /// Queue slots. A job's slot is released when a thread takes the job.
    pub(crate) places: Permits,
}

#[derive(Clone)]
pub(crate) enum PoolInner {
    Real(RealIoPool),
    Sim(SimIoPool),
}

impl IoPool {
    /// Queues a job without waiting for it.
    ///
    /// # Errors
    /// Gives the job back when the queue is full.
    pub fn try_submit(&self, job: Job) -> Result<(), Job> {
        match self.places.try_acquire(1) {
            Some(place) => {
                self.push(Box::new(move || {
                    drop(place);
                    job();
                }));
                Ok(())
            }
            None => Err(job),
        }
    }

    /// Queues a job immediately, ignoring the queue limit. Only for callers that bound their own
    /// queued jobs, such as a single worker.
    pub fn submit_now(&self, job: Job) {
        self.push(job);
    }

    /// Waits for a free queue slot, in FIFO order, and queues the job without waiting for it to
    /// run.
    pub async fn submit(&self, job: Job) {
        let place = self.places.acquire(1).await;
        self.push(Box::new(move || {
            drop(place);
            job();
        }));
    }

    /// Runs `work` on one of the threads and gives its result. When this future is dropped, queued
    /// work still runs.
    pub async fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> T {
        let (sender, receiver) = oneshot::channel();
        let place = self.places.acquire(1).await;
        self.push(Box::new(move || {
            drop(place);
            // Ignore a send error: the caller may have stopped waiting for the job's result.
            let _ = sender.send(work());
        }));
        // Wait forever if the job was dropped without running. That happens only when a simulated
        // node crashes, which also ends this task.
        let Ok(value) = receiver.await else { return std::future::pending().await };
        if let PoolInner::Sim(pool) = &self.inner {
            // Delay the completion, so that the node can crash between the job's effect and its
            // notification.
            let mut news = SimSleep::new(
                pool.node().clone(),
                pool.node().now() + completion_delay(pool.node()),
            );
            std::future::poll_fn(|context| news.poll(context)).await;
        }
        value
    }

    /// Jobs that wait for a thread.
    pub fn queued(&self) -> u64 {
        self.places.capacity() - self.places.available()
    }

    fn push(&self, job: Job) {
        match &self.inner {
            PoolInner::Real(pool) => pool.push(job),
            PoolInner::Sim(pool) => pool.push(job),
        }
    }
}
