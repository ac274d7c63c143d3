//! Looks up event-time watermarks in the background, and passes them to a thread's tasks.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_client::Admin;
use headwater_runtime::sync::oneshot;
use headwater_topology::{WatermarkKind, WatermarkSpec};

use super::AbortOnDrop;
use super::active::ActiveTask;
use super::probe::Probe;
use crate::error::{Error, Result};
use crate::instance::Instance;
use crate::lookup::{self, LogRanges};
use crate::machine::route::Route;

/// A watermark timestamp, and the offset ranges of the input topics that contain all records
/// up to that timestamp.
type TimeAndRanges = (i64, LogRanges);

struct Round {
    result: oneshot::Receiver<Result<TimeAndRanges>>,
    _running: AbortOnDrop,
}

/// The background tasks that look up the next watermark of each [`WatermarkSpec`] for one stream
/// thread.
pub(super) struct Watermarks {
    instance: Arc<Instance>,
    admin: Admin,
    thread: usize,
    rounds: Vec<Option<Round>>,
}

impl Watermarks {
    pub(super) fn new(instance: &Arc<Instance>, thread: usize, admin: Admin) -> Watermarks {
        let rounds = instance.topology.watermarks().iter().map(|_| None).collect();
        Watermarks { instance: Arc::clone(instance), admin, thread, rounds }
    }

    /// Cancels the watermark computations in progress. Each continues from the previous watermark,
    /// which a newly assigned task may not have received.
    pub(super) fn restart(&mut self) {
        self.rounds.fill_with(|| None);
    }

    /// Passes the results of completed watermark lookups to the tasks, and starts the next lookups.
    /// Returns whether any lookup completed.
    pub(super) fn advance(&mut self, tasks: &mut VecDeque<ActiveTask>) -> Result<bool> {
        let mut has_found = false;
        for (index, spec) in self.instance.topology.watermarks().iter().enumerate() {
            let tasks = tasks.iter_mut().filter(|task| task.id.subtopology == spec.subtopology);
            let Some(running) = &mut self.rounds[index] else {
                let time = match spec.kind {
                    WatermarkKind::Windows => tasks.map(|it| it.task.last_watermark()).min(),
                    WatermarkKind::Alignment => {
                        tasks.filter_map(|it| it.task.awaited_alignment()).max()
                    }
                };
                self.rounds[index] = time.map(|time| self.spawn(spec, time));
                continue;
            };
            if let Some(result) = running.result.try_recv() {
                let (time, ranges) = result.map_err(|_| Error::stopped())??;
                tasks.for_each(|task| task.add_watermark(spec.kind, time, &ranges));
                self.rounds[index] = None;
                has_found = true;
            }
        }
        Ok(has_found)
    }

    /// Starts a background task that runs [`Probe::find`].
    fn spawn(&self, spec: &WatermarkSpec, time: i64) -> Round {
        let instance = Arc::clone(&self.instance);
        let admin = self.admin.clone();
        let thread = self.thread;
        let spec = spec.clone();

        let (sender, result) = oneshot::channel();
        let running = self.instance.runtime.spawn_local("streams-watermark", async move {
            let route = Route::new(&instance.topology, &spec, &instance.config.upstream);
            let probe = Probe { instance: &instance, admin: &admin, spec: &spec, route };
            let attempt = async || probe.find(time).await;
            let _ =
                sender.send(lookup::retry(&instance.runtime, "find a watermark", attempt).await);
            instance.threads[thread].wake_thread.notify_one();
        });
        Round { result, _running: AbortOnDrop(running) }
    }
}
