//! Decides where an append runs, and queues those that need an I/O thread.
//!
//! In a healthy directory an append runs on the connection's thread. In a slow one it is queued.
//! While the queue is not empty, later appends join it, so arrival order is always preserved. An
//! append of a bulk request (see [`DeferredAppends`]) is also queued if it must open files first:
//! doing that for thousands of partitions would block all connections of the thread. So is a batch
//! whose key versions must be looked up (`keys/`).

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_runtime::Runtime;
use headwater_runtime::sync::{Reservation, lock, oneshot};

use super::append::{AppendOptions, MarkKind};
use super::{AppendResult, Partition, PendingAppend, Refused};

/// Maximum number of queued appends per partition.
const MAX_QUEUED: usize = 1_024;
/// How many batches a partition with key versions appends before it releases its I/O thread.
const KEY_CHECKS_PER_TURN: u64 = 32;

/// The partitions of a large Produce request that have queued appends and no I/O thread yet.
#[derive(Default)]
pub struct DeferredAppends(Vec<Arc<Partition>>);

impl DeferredAppends {
    /// Runs the queued appends on one I/O thread, so that a single request never occupies all
    /// threads.
    pub fn run(self, runtime: &Runtime) {
        let Some(first) = self.0.first() else { return };
        let io = first.directory().io.clone();
        let runtime = runtime.clone();
        io.submit_now(Box::new(move || {
            self.0.into_iter().for_each(|partition| partition.run_append_queue(&runtime))
        }));
    }
}

struct QueuedAppend {
    batch: Vec<u8>,
    /// Keeps `batch` within `queued.max.request.bytes`, so that a slow disk slows the producers.
    reservation: Option<Arc<Reservation>>,
    log_append_time_ms: i64,
    options: AppendOptions,
    done: oneshot::Sender<AppendResult>,
}

/// A partition's appends that wait for an I/O thread.
#[derive(Default)]
pub(super) struct AppendQueue {
    waiting: VecDeque<QueuedAppend>,
    /// Whether new appends must be queued: an I/O thread is processing the queue or is scheduled
    /// to, or appends are paused.
    pub(super) worker_running: bool,
}

impl Partition {
    /// Writes a validated batch at once, or queues it.
    pub(super) fn write_or_queue(
        self: &Arc<Self>,
        runtime: &Runtime,
        batch: &mut [u8],
        log_append_time_ms: i64,
        options: AppendOptions,
        deferred: Option<&mut DeferredAppends>,
        reservation: Option<&Arc<Reservation>>,
    ) -> PendingAppend {
        let opens_files = || options.bulk && !self.state().log.is_at_hand();
        let checks_keys = options.is_produced() && self.has_key_versions();
        let mut queue = lock(&self.queue);
        if !queue.worker_running && !checks_keys && !self.directory().is_slow() && !opens_files() {
            // Keep holding the queue's lock, so that no other append can overtake this one.
            let result = self.write(runtime, batch, log_append_time_ms, options, None);
            return PendingAppend::Made(result);
        }

        if queue.waiting.len() >= MAX_QUEUED {
            return PendingAppend::Made(Err(Refused::code(ErrorCode::RequestTimedOut)));
        }

        let (done, result) = oneshot::channel();
        queue.waiting.push_back(QueuedAppend {
            batch: batch.to_vec(),
            reservation: reservation.cloned(),
            log_append_time_ms,
            options,
            done,
        });

        if !std::mem::replace(&mut queue.worker_running, true) {
            match deferred {
                Some(deferred) => deferred.0.push(Arc::clone(self)),
                None => DeferredAppends(vec![Arc::clone(self)]).run(runtime),
            }
        }
        PendingAppend::Queued(result)
    }

    /// Executes the queued appends. Runs on an I/O thread.
    fn run_append_queue(self: Arc<Self>, runtime: &Runtime) {
        for count in 0_u64.. {
            // Here every append is queued, so busy producers would keep the thread from the syncs.
            if count >= KEY_CHECKS_PER_TURN && self.has_key_versions() {
                return self.resume_appends(runtime);
            }

            let next = {
                let mut queue = lock(&self.queue);
                let Some(next) = queue.waiting.pop_front() else {
                    queue.worker_running = false;
                    return;
                };
                next
            };

            let QueuedAppend { mut batch, reservation, log_append_time_ms, options, done } = next;
            let write = |batch: &mut [u8], check| {
                self.write(runtime, batch, log_append_time_ms, options, check)
            };
            let is_erasure = options.mark == Some(MarkKind::Erasure);
            let result = match options.is_produced() && self.has_key_versions() {
                true => self.check_keys_and_write(&mut batch, is_erasure, |batch, it| {
                    write(batch, Some(it))
                }),
                false => write(&mut batch, None),
            };
            drop((batch, reservation));

            // Ignore a send error: the producer's connection has closed, so the append's result is
            // not needed.
            let _ = done.send(result);
        }
    }

    /// Pauses appends until [`Partition::resume_appends`]. Returns false if they are already paused
    /// or the append queue is busy.
    #[must_use]
    pub fn pause_appends(&self) -> bool {
        let mut queue = lock(&self.queue);
        !std::mem::replace(&mut queue.worker_running, true)
    }

    /// Resumes appends, and runs the queued ones on an I/O thread.
    pub fn resume_appends(self: &Arc<Self>, runtime: &Runtime) {
        let partition = Arc::clone(self);
        let runtime = runtime.clone();
        self.directory().io.submit_now(Box::new(move || partition.run_append_queue(&runtime)));
    }
}
