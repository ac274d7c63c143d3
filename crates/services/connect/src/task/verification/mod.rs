//! Compares a connector's database tables with its Kafka topics, key by key, while both are being
//! written. The comparison runs on the worker that has the connector's first task.
//!
//! | File | Job |
//! | --- | --- |
//! | `source.rs`, `sink.rs` | the order of the reads for each kind of connector |
//! | `events.rs` | finds the row in a change event after any transforms and converters |
//! | `keys.rs`, `digest.rs` | the forms in which keys and values are compared |
//! | `row_images.rs` | the rows that an event subtracts and adds |
//! | `topics.rs` | reads topics up to their end offsets |
//! | `commits.rs` | waits for the offset commits of sinks |
//! | `comparison.rs` | groups rows and records by key, with `sorter.rs` ordering them on disk |
//! | `results.rs` | the report, from each key's verdict in `headwater-table-repair` |
//! | `verify_repair.rs` | `verify --repair`: writes the differing rows through the task |
//! | `repair/` | the repair of one gap, with `spool.rs` keeping rows on disk |
//! | `prune/` | removes the rows of a sink's tables that the source database lacks |
//! | `stale_rows.rs` | removes the rows of a sink's own table that its topic lacks |
//! | `old_records.rs` | tells when the gap of moved keys can be verified |
//! | `writers.rs` | keeps a repair away from the keys of other writers |
//!
//! A record is *recent* if it may be newer than the scan of its table. A key with a recent record
//! is never reported or repaired. Anything else that is not compared is an *omission*, which keeps
//! the verification from succeeding.

mod commits;
mod comparison;
mod digest;
mod events;
mod keys;
mod old_records;
pub(crate) mod prune;
mod repair;
mod results;
mod row_images;
mod sink;
pub(super) mod sorter;
mod source;
mod spool;
mod stale_rows;
mod topics;
mod verify_repair;
mod writers;

use std::sync::{Arc, Weak};

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Plugin;
use headwater_connector_api::tables::UNREPRESENTABLE_VALUES;
use headwater_host::platform::verification::{Report, State};
use tokio::sync::{Semaphore, watch};
use tracing::Instrument as _;

use crate::config::ConnectorConfig;
use crate::status::LiveStatus;
use crate::status::barrier::Barrier;
use crate::worker::Worker;
pub(crate) use old_records::OldRecords;
pub(crate) use repair::{
    Pass, PassRequest, TruncateDeletes, Truncation, Written, archive_gap, run_pass,
};
pub(crate) use stale_rows::remove_stale_rows;
pub(crate) use topics::{Offsets, list_offsets, partitions_of};
pub(crate) use writers::shares_prefix;

/// Limits the number of concurrent verifications in the process, to bound their memory.
static CONCURRENT: Semaphore = Semaphore::const_new(2);

/// Starts a verification unless one is running, and returns the report of the running one.
pub(crate) fn start(
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: &Arc<LiveStatus>,
    repair: bool,
    is_forced: bool,
) -> Report {
    let first =
        Report { repair, step: "waiting for other verifications".to_owned(), ..Report::default() };
    let (report, receiver) = watch::channel(first.clone());
    if let Some(running) = task.verification.insert_unless_running(receiver) {
        return running;
    }
    let span = tracing::error_span!("verification", connector = connector.name());
    let job = Job { worker, connector, task: Arc::downgrade(task), report, is_forced };
    tokio::spawn(job.run(repair).instrument(span));
    first
}

/// Compares a sink's topics with its tables, and counts the keys whose last write a table lacks.
/// It also returns whether some data could not be compared. Without a `task`, it compares only what
/// the sink commits within a few seconds.
pub(crate) async fn count_lost_writes(
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: Option<Weak<LiveStatus>>,
) -> Result<(u64, bool)> {
    let Plugin::Sink(plugin) = connector.plugin else { return Err(unsupported()) };
    let _permit = CONCURRENT.acquire().await;
    let context = connector.context(&worker.config);
    let tables = plugin.tables(connector.properties(), &context).await?.ok_or_else(unsupported)?;

    // The sort stops when the receiver is dropped.
    let (report, _receiver) = watch::channel(Report::default());
    let awaits_sink = task.is_some();
    let job = Job { worker, connector, task: task.unwrap_or_default(), report, is_forced: false };
    let lost = sink::verify(&job, tables, awaits_sink, sink::LostWrites(0)).await?;
    Ok((lost.0, job.report.borrow().omissions > 0))
}

struct Job {
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: Weak<LiveStatus>,
    report: watch::Sender<Report>,
    /// Whether the events that correct the differences found by the verification are written even
    /// to topics that appear to contain another producer's records.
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
        // Use a separate context, so that the scan's progress does not appear in the task's status.
        let context = self.connector.context(&self.worker.config);
        match self.connector.plugin {
            Plugin::Source(source) => {
                source::verify_with_restarts(
                    self,
                    source.tables().ok_or_else(unsupported)?,
                    &context,
                    repair,
                )
                .await?
            }
            Plugin::Sink(sink) => {
                sink::verify(
                    self,
                    sink.tables(self.connector.properties(), &context)
                        .await?
                        .ok_or_else(unsupported)?,
                    true,
                    (),
                )
                .await?
            }
        }

        let scan = context.report();
        scan.warnings.iter().for_each(|warning| self.note(warning));
        if let Some(count) = scan.gauges.get(UNREPRESENTABLE_VALUES) {
            self.omit(&format!(
                "Values that were not compared because no event holds them: {count}."
            ));
        }
        Ok(())
    }

    async fn reach_barrier(&self) -> Result<Barrier> {
        self.begin("waiting for the task to catch up");
        Barrier::reach(&self.task).await
    }

    fn begin(&self, step: &'static str) {
        self.report.send_modify(|report| report.step = step.to_owned());
    }

    fn note(&self, text: &str) {
        // A sink's topics can be read twice.
        let text = self.connector.secrets.scrub(text);
        if !self.report.borrow().notes.contains(&text) {
            self.report.send_modify(|report| report.note(text));
        }
    }

    fn omit(&self, text: &str) {
        self.report.send_modify(|report| report.omit(self.connector.secrets.scrub(text)));
    }
}

fn unsupported() -> ConnectError {
    ConnectError::config(
        "Only change capture from PostgreSQL, MySQL and MariaDB, and the JDBC and Iceberg sinks, \
         can be verified.",
    )
}
