//! Measures the broker's load and backlog, and delays uploads by the rule of
//! [`headwater_tier::pacing`].

use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_runtime::Tick;
use headwater_runtime::sync::lock;
use headwater_storage::Storage;
use headwater_tier::pacing::{Backlog, DirectoryLoad, TransferSchedule, copy_rate};

/// The shortest time over which append rates are measured. Only uploads take samples, so the first
/// one after a pause has the average of that pause.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// Each byte of a copy is uploaded and read back.
const TRANSFERS_PER_COPY: f64 = 2.0;

pub(crate) struct Pacer {
    storage: Arc<Storage>,
    state: Mutex<State>,
}

struct State {
    backlog: Backlog,
    schedule: TransferSchedule,
    sampled: Tick,
    /// The appended and the tiered bytes of each log directory at the last sample.
    counts: Vec<[u64; 2]>,
    loads: Vec<DirectoryLoad>,
}

/// Keeps a partition's share in the broker's backlog until it is dropped.
pub(crate) struct BacklogGuard<'a> {
    pacer: &'a Pacer,
    share: Backlog,
}

impl Pacer {
    pub(crate) fn new(storage: Arc<Storage>) -> Self {
        let state = State {
            backlog: Backlog::default(),
            schedule: TransferSchedule::default(),
            sampled: storage.runtime.now(),
            counts: vec![[0; 2]; storage.data.all().count()],
            loads: Vec::new(),
        };
        Self { storage, state: Mutex::new(state) }
    }

    pub(crate) fn add_backlog(&self, share: Backlog) -> BacklogGuard<'_> {
        let backlog = &mut lock(&self.state).backlog;
        backlog.bytes += share.bytes;
        backlog.urgent_copies += share.urgent_copies;
        BacklogGuard { pacer: self, share }
    }

    /// Waits until `bytes` may be uploaded or read back.
    pub(crate) async fn wait(&self, bytes: u64) {
        if let Some(delay) = self.delay(bytes) {
            self.storage.runtime.sleep(delay).await;
        }
    }

    fn delay(&self, bytes: u64) -> Option<Duration> {
        let now = self.storage.runtime.now();
        let mut state = lock(&self.state);
        if now.since(state.sampled) >= SAMPLE_INTERVAL {
            state.sample(&self.storage, now);
        }

        let rate = copy_rate(state.backlog, &state.loads).map(|rate| rate * TRANSFERS_PER_COPY);
        state.schedule.delay(now.since(Tick::default()), bytes, rate)
    }
}

impl State {
    fn sample(&mut self, storage: &Storage, now: Tick) {
        let seconds = now.since(self.sampled).as_secs_f64();
        self.sampled = now;

        self.loads.clear();
        for (directory, counts) in storage.data.all().zip(&mut self.counts) {
            let (appended, tiered) = (directory.appended_bytes.get(), directory.tiered_bytes.get());
            let [appended_before, tiered_before] = std::mem::replace(counts, [appended, tiered]);
            self.loads.push(DirectoryLoad {
                append_rate: (appended - appended_before) as f64 / seconds,
                tiered_rate: (tiered - tiered_before) as f64 / seconds,
                space: directory.space_for_records(),
            });
        }
    }
}

impl Drop for BacklogGuard<'_> {
    fn drop(&mut self) {
        let backlog = &mut lock(&self.pacer.state).backlog;
        backlog.bytes -= self.share.bytes;
        backlog.urgent_copies -= self.share.urgent_copies;
    }
}
