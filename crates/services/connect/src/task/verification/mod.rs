//! Compares a connector's tables with its topics by key, while both change. It runs on the worker that has the connector's first task.
//!
//! | File | Job |
//! | --- | --- |
//! | `source.rs`, `sink.rs` | the order of the reads for each kind of connector |
//! | `events.rs` | finds the row in a change event after any transforms and converters |
//! | `topics.rs` | reads topics up to their end offsets |
//! | `comparison.rs` | the verdict for each key, from the entries that `sorter.rs` orders on disk |
//! | `repair.rs` | writes the differing rows through the task |
//! | `writers.rs` | keeps a repair out of topics that have other writers |
//! | `barrier.rs` | stops a source task for a moment after it has caught up |
//!
//! A record is *recent* if it may be newer than the scan of its table. A key with a recent record is never reported or repaired.

mod barrier;
mod comparison;
mod events;
mod repair;
mod report;
mod sink;
mod sorter;
mod source;
mod topics;
mod writers;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Plugin;
use tokio::sync::{Semaphore, watch};
use tracing::Instrument as _;

use crate::config::ConnectorConfig;
use crate::status::LiveStatus;
use crate::worker::Worker;
pub(super) use barrier::Request as BarrierRequest;
pub(crate) use report::{Report, State};
pub(crate) use writers::shares_prefix;

/// Bounds the memory of all verifications in the process.
static CONCURRENT: Semaphore = Semaphore::const_new(2);

/// A task's last verification. Dropping it cancels a running one.
#[derive(Default)]
pub(crate) struct Slot {
    report: Mutex<Option<watch::Receiver<Report>>>,
    barrier: Mutex<Option<BarrierRequest>>,
}

impl Slot {
    pub(crate) fn report(&self) -> Option<Report> {
        lock(&self.report).as_ref().map(current)
    }

    pub(crate) fn cancel(&self) {
        *lock(&self.report) = None;
    }

    pub(super) fn take_barrier_request(&self) -> Option<BarrierRequest> {
        lock(&self.barrier).take()
    }
}

fn current(receiver: &watch::Receiver<Report>) -> Report {
    let has_ended = receiver.has_changed().is_err();
    let mut report = receiver.borrow().clone();
    if has_ended && report.state == State::Running {
        report.fail("The verification has a bug. See the worker's log.".to_owned());
    }
    report
}

/// Starts a verification unless one is running, and returns the report of the running one.
pub(crate) fn start(
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: &Arc<LiveStatus>,
    repair: bool,
    is_forced: bool,
) -> Report {
    let mut slot = lock(&task.verification.report);
    if let Some(running) = slot.as_ref().map(current).filter(|report| report.state == State::Running) {
        return running;
    }
    let first = Report { repair, step: "waiting for other verifications", ..Report::default() };
    let (report, receiver) = watch::channel(first.clone());
    *slot = Some(receiver);
    let span = tracing::error_span!("verification", connector = connector.name());
    let job = Job { worker, connector, task: Arc::downgrade(task), report, is_forced };
    tokio::spawn(job.run(repair).instrument(span));
    first
}

struct Job {
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: Weak<LiveStatus>,
    report: watch::Sender<Report>,
    /// Whether a repair includes topics that seem to have other writers.
    is_forced: bool,
}

impl Job {
    async fn run(self, repair: bool) {
        tracing::info!(repair, "starting a verification");
        let outcome = tokio::select! {
            outcome = self.verify(repair) => outcome,
            () = self.report.closed() => return tracing::info!("the verification was cancelled"),
        };
        self.report.send_modify(|report| match outcome {
            Ok(()) => report.state = State::Completed,
            Err(error) => report.fail(self.connector.secrets.scrub(error.message())),
        });
        tracing::info!(error = self.report.borrow().error, "the verification has ended");
    }

    async fn verify(&self, repair: bool) -> Result<()> {
        let _permit = CONCURRENT.acquire().await;
        let unsupported = || {
            ConnectError::config(
                "Only change capture from PostgreSQL, MySQL and MariaDB, and the JDBC sink, can be verified.",
            )
        };
        // Not the task's context, whose status must not show the scan.
        let context = self.connector.context(&self.worker.config);
        match self.connector.plugin {
            Plugin::Source(source) => {
                source::verify(self, source.tables().ok_or_else(unsupported)?, &context, repair).await?
            }
            Plugin::Sink(sink) => {
                sink::verify(
                    self,
                    sink.tables(self.connector.properties(), &context).await?.ok_or_else(unsupported)?,
                )
                .await?
            }
        }
        context.report().warnings.iter().for_each(|warning| self.note(warning));
        Ok(())
    }

    fn begin(&self, step: &'static str) {
        self.report.send_modify(|report| report.step = step);
    }

    fn note(&self, text: &str) {
        self.report.send_modify(|report| report.note(self.connector.secrets.scrub(text)));
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
