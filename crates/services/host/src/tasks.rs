//! Runs named background tasks, for work that continues after the request that started it.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The result of a service's background task.
pub type TaskResult = Result<(), Box<dyn std::error::Error + Send + Sync>>;

/// The state of all background tasks that share a name.
#[derive(Default)]
struct Record {
    running: usize,
    has_failed: bool,
}

/// The service host's named background tasks. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Tasks {
    runtime: Handle,
    tracker: TaskTracker,
    shutdown: CancellationToken,
    records: Arc<Mutex<BTreeMap<String, Record>>>,
}

impl Tasks {
    pub(crate) fn new(runtime: Handle) -> Self {
        Self {
            runtime,
            tracker: TaskTracker::new(),
            shutdown: CancellationToken::new(),
            records: Arc::default(),
        }
    }

    fn records(&self) -> MutexGuard<'_, BTreeMap<String, Record>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A token that is cancelled at the shutdown. Cancelling it affects no other token.
    pub(crate) fn token(&self) -> CancellationToken {
        self.shutdown.child_token()
    }

    pub(crate) fn spawn(
        &self,
        name: String,
        task: impl Future<Output = TaskResult> + Send + 'static,
    ) {
        self.spawn_boxed(name, Box::pin(task));
    }

    /// Spawns a named background task. It takes a boxed future, so that tokio's task code is
    /// compiled once instead of for each future type.
    fn spawn_boxed(&self, name: String, task: Pin<Box<dyn Future<Output = TaskResult> + Send>>) {
        {
            let mut records = self.records();
            let record = records.entry(name.clone()).or_default();
            (record.running, record.has_failed) = (record.running + 1, false);
        }
        let tasks = self.clone();
        let handle = self.runtime.spawn(task);
        let watch = async move {
            let outcome = match handle.await {
                // Do not report a cancelled task as failed: cancellation means that the runtime has
                // stopped.
                Err(error) if error.is_cancelled() => Ok(()),
                outcome => outcome.unwrap_or_else(|panic| Err(panic.into())),
            };
            if let Err(error) = &outcome {
                tracing::error!(task = name, error = format!("{error:#}"), "a task failed");
            }
            let mut records = tasks.records();
            let record = records.entry(name.clone()).or_default();
            (record.running, record.has_failed) =
                (record.running - 1, record.has_failed || outcome.is_err());
            if record.running == 0 && !record.has_failed {
                records.remove(&name);
            }
        };
        self.tracker.spawn_on(watch, &self.runtime);
    }

    pub(crate) fn running(&self) -> Vec<String> {
        self.names(|record| record.running > 0)
    }

    /// The tasks that failed and were not spawned again.
    pub(crate) fn failed(&self) -> Vec<String> {
        self.names(|record| record.has_failed)
    }

    fn names(&self, filter: impl Fn(&Record) -> bool) -> Vec<String> {
        self.records()
            .iter()
            .filter(|(_, record)| filter(record))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Signals all background tasks to stop, and waits until they have ended.
    pub(crate) async fn stop(&self) {
        self.shutdown.cancel();
        self.tracker.close();
        self.tracker.wait().await;
    }
}
