//! Runs one Connect task from start to stop: retries it with back-off after an outage, handles its
//! failure, and reports its status.
//!
//! | File | Job |
//! | --- | --- |
//! | `source.rs` | polls a source and stores its offsets; `writer.rs` produces on a client thread, in transactions or not |
//! | `sink/` | consumes for a sink, commits what is durable, and writes dead letters |
//! | `cuts.rs` | the offsets at which a source's topics hold whole transactions, for views |
//! | `epoch.rs` | the number by which a run ends the database sessions of earlier ones |
//! | `gaps.rs` | stores the task's gaps and the outcomes of their repairs |
//! | `recreated_topics.rs` | reports a gap if a topic of the task gets a new id |
//! | `table_topics.rs` | the gaps that the topics of captured tables cause by their earlier records or their compaction |
//! | `stopped_tables.rs` | skips the changes of a captured table that cannot become records |
//! | `expiry.rs` | refuses restored records that the retention would delete at once |
//! | `truncation.rs` | the tombstones that replace a truncate event |
//! | `ownership.rs` | pauses a connector of another cluster, and has a sink create its own table |
//! | `signals.rs` | reads a source's signal topic |
//! | `verification/` | compares a connector's tables with its topics, and repairs a source's topics |
//! | `slow_writes.rs` | the warning of a producer that waits for the brokers |
//! | `topic_creation.rs` | `topic.creation.*` |
//! | `row_topics.rs` | creates compacted topics for captured tables with a key |

mod bulk;
mod cuts;
mod deleted_rows;
mod epoch;
mod expiry;
mod foreign_records;
mod gaps;
mod ownership;
mod recreated_topics;
mod row_topics;
mod signals;
mod sink;
mod slow_writes;
mod source;
mod stopped_tables;
pub(crate) mod table_topics;
mod topic_creation;
mod topic_ends;
mod truncation;
pub(crate) mod verification;
mod writer;

use std::sync::Arc;
use std::time::Duration;

use headwater_client::shared::SharedAdmin;
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{ConnectError, ErrorTolerance, Properties, Result};
use headwater_connector_api::{Context, Plugin};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::Instrument as _;

use crate::capture::expects_added_tables;
use crate::clients::{ClientSettings, connect_error};
use crate::config::ConnectorConfig;
use crate::pipeline::StageError;
use crate::retry::Backoff;
use crate::status::LiveStatus;
use crate::store::TaskId;
use crate::store::statuses::RunState;
use crate::worker::Worker;

/// How long a connector's `stop` may take.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a restarted task that receives no records must poll without errors before it counts as
/// recovered. One successful poll is not enough, because the first polls may not yet reach the step
/// that failed.
const IDLE_RECOVERY: Duration = Duration::from_secs(3);

/// The herder's command to a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Command {
    Run,
    Pause,
    Stop,
}

pub(crate) struct Task {
    pub worker: Arc<Worker>,
    pub id: TaskId,
    /// The version (`tasks_version`) of the connector's task configurations that this task runs
    /// with.
    pub version: u64,
    /// The generation of the workers' group in which the task was started.
    pub generation: i32,
    pub connector_config: Arc<Properties>,
    pub task_config: Properties,
    pub command: watch::Receiver<Command>,
    pub status: Arc<LiveStatus>,
}

impl Task {
    /// Runs a connector task until it has stopped or failed. A panic counts as a failure. A task
    /// that does not stop within `task.shutdown.graceful.timeout.ms` is cancelled.
    pub(crate) async fn supervise(self) {
        let id = self.id.clone();
        let status = Arc::clone(&self.status);
        let mut command = self.command.clone();
        let grace = self.worker.config.settings.millis("task.shutdown.graceful.timeout.ms");
        // Give the tracing span the ERROR level, so that the task's log lines name the connector
        // and task at any log level.
        let span = tracing::error_span!("task", connector = %id.connector, task = id.task);
        let mut running = tokio::spawn(self.run().instrument(span));
        let overdue = async {
            stop_requested(&mut command).await;
            sleep(grace).await;
        };
        tokio::select! {
            outcome = &mut running => status.finish(outcome),
            () = overdue => {
                tracing::warn!(
                    task = %id,
                    "the task did not stop within task.shutdown.graceful.timeout.ms; dropping it"
                );
                running.abort();
            }
        }
    }

    async fn run(self) -> Result<()> {
        let mut backoff = Backoff::default();
        let mut throttle = sink::PutThrottle::new();

        while self.command() != Command::Stop {
            // Resolve the configuration's variables again for each attempt to run the task, so that
            // a changed password takes effect.
            let connector = ConnectorConfig::read(&self.worker.config, &self.connector_config)?;
            self.status.set_secrets(connector.secrets.clone());
            self.status
                .context
                .set_expects_added_tables(expects_added_tables(connector.properties()));
            self.status.context.set_progress(None);
            self.status.context.set_retrying(None);
            self.status.context.gap_ledger().restart();
            self.worker.load_gaps(&self.id, self.status.context.gap_ledger());

            // A stored connector is not submitted again, so its user sees these warnings only here.
            for warning in TransformChain::warnings(connector.properties()) {
                self.status.context.warn(warning.message);
            }

            let properties = connector.task_properties(&self.worker.config, &self.task_config)?;
            let mut attempt = Attempt {
                task: &self,
                connector: &connector,
                properties,
                backoff: &mut backoff,
                has_started: false,
                idle_since: None,
                is_connector_retrying: false,
            };
            let Some(prepared) = self.unless_stopped(ownership::prepare(&attempt)).await else {
                break;
            };
            let outcome = match connector.plugin {
                _ if prepared.is_err() => prepared,
                Plugin::Source(source) => source::run(&mut attempt, source).await,
                Plugin::Sink(sink) => sink::run(&mut attempt, sink, &mut throttle).await,
            };

            // A connector may report a gap in the call that fails.
            let stored = attempt.store_gaps().await;
            if let Err(error) = outcome.and(stored) {
                // The leader fences a stopped task's producer without waiting for it. That is no outage.
                if error.is_retriable() && self.is_replaced() {
                    stop_requested(&mut self.command.clone()).await;
                    break;
                }

                backoff.has_failed_after_start |= attempt.has_started;
                let delay = backoff.after(&connector, error, &self.status, Instant::now())?;
                self.status.set_state(if self.command() == Command::Pause {
                    RunState::Paused
                } else {
                    RunState::Running
                });
                self.unless_stopped(sleep(delay)).await;
            }
        }

        tracing::info!("the task has stopped");
        Ok(())
    }

    /// Whether the connector has other tasks by now, or none. The herder then stops this one.
    fn is_replaced(&self) -> bool {
        let version = self
            .worker
            .configs
            .table
            .read(|it| Some(it.connectors.get(&self.id.connector)?.tasks_version));
        version != Some(self.version)
    }

    /// The context for a new run of the connector's task.
    async fn next_context(&self) -> Result<Context> {
        Ok(self.status.context.clone().with_epoch(epoch::next(self).await?))
    }

    fn command(&self) -> Command {
        // A closed channel means that the herder has ended, so the task must stop.
        self.command.has_changed().map_or(Command::Stop, |_| *self.command.borrow())
    }

    /// Awaits `work`; returns `None` if the task is told to stop first.
    async fn unless_stopped<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut command = self.command.clone();
        tokio::select! {
            output = work => Some(output),
            () = stop_requested(&mut command) => None,
        }
    }
}

async fn stop_requested(command: &mut watch::Receiver<Command>) {
    let _ = command.wait_for(|command| *command == Command::Stop).await;
}

/// One run of a task, from connecting to its external system until it stops or fails. Ending with
/// `Ok` means a stop or an immediate restart.
struct Attempt<'a> {
    task: &'a Task,
    connector: &'a ConnectorConfig,
    properties: Properties,
    backoff: &'a mut Backoff,
    has_started: bool,
    idle_since: Option<Instant>,
    /// The connector has reported an outage that it retries by itself.
    is_connector_retrying: bool,
}

impl Attempt<'_> {
    /// Records that the connector task has started, and resets its retry backoff. The backoff is
    /// kept if, in the current series of failures, the task has already started once and then
    /// failed again.
    fn note_start(&mut self) {
        tracing::info!("the task has started");
        self.has_started = true;
        if !self.backoff.has_failed_after_start {
            self.note_progress();
        }
    }

    /// Resets the retry backoff, because records have reached their destination.
    fn note_progress(&mut self) {
        self.backoff.reset(&self.task.status);
    }

    /// Records a successful poll without records. An outage counts as over after such polls have
    /// continued for `IDLE_RECOVERY`.
    fn note_idle(&mut self) {
        if self.idle_since.get_or_insert_with(Instant::now).elapsed() >= IDLE_RECOVERY
            && !self.is_connector_retrying
        {
            self.note_progress();
        }
    }

    /// Reports in the task's status an outage that the connector is retrying internally. Fails once
    /// the outage exceeds `errors.retry.timeout`.
    fn observe_connector(&mut self) -> Result<()> {
        let cause = self.task.status.context.retrying();
        let was_retrying = std::mem::replace(&mut self.is_connector_retrying, cause.is_some());
        match cause {
            // Count the outage only while the task runs, because a paused task does not retry.
            Some(cause) if self.task.command() == Command::Run => self.backoff.note_outage(
                self.connector,
                &cause,
                &self.task.status,
                Instant::now(),
            )?,
            _ if was_retrying => self.note_progress(),
            _ => {}
        }
        Ok(())
    }

    /// Sets the task's status to RUNNING or PAUSED as the worker currently requests, and returns
    /// that request: run, pause or stop.
    fn apply_command(&self) -> Command {
        let command = self.task.command();
        match (self.task.status.state() == RunState::Paused, command) {
            (false, Command::Pause) => tracing::info!("pausing the task"),
            (true, Command::Run) => tracing::info!("resuming the task"),
            _ => {}
        }
        match command {
            Command::Run => self.task.status.set_state(RunState::Running),
            Command::Pause => self.task.status.set_state(RunState::Paused),
            Command::Stop => {}
        }
        command
    }

    /// An admin client with the brokers and credentials by which the task reaches its topics.
    fn topic_admin(&self) -> Result<SharedAdmin> {
        let worker = &self.task.worker;
        let is_source = matches!(self.connector.plugin, Plugin::Source(_));
        let role = if is_source { "producer" } else { "consumer" };
        let ClientSettings { base, overrides } =
            ClientSettings::new(&worker.base, &worker.config, self.connector, role)?
                .connection_only();

        base.admin()
            .thread(&worker.task_thread)
            .client_id(&format!("connector-topics-{}", self.task.id))
            .set_all(&overrides)
            .build()
            .map_err(connect_error)
    }

    fn is_tolerant(&self) -> bool {
        self.connector.common.tolerance == ErrorTolerance::All
    }

    /// Applies the connector's error handling to a failed record. Logs it if error logging is
    /// enabled, then skips it if errors are tolerated, and otherwise returns an error that fails
    /// the task.
    fn tolerate(&self, failure: &StageError, record: &str) -> Result<()> {
        let StageError { stage, class, error } = failure;
        self.task.status.count_failed_record();
        if self.connector.common.logs_errors {
            let record = self.connector.common.logs_record_locations.then_some(record);
            let error = self.connector.secrets.scrub(error.message());
            tracing::error!(
                task = %self.task.id, stage, class, record, error, "a record was not accepted"
            );
        }
        if self.is_tolerant() {
            self.task.status.count_skipped_record();
            self.report_skipped_change();
            return Ok(());
        }
        Err(ConnectError::fatal(format!(
            "Tolerance exceeded in error handler: {record} failed in stage {stage} ({class}): \
             {error}"
        ))
        .with_source(error.clone()))
    }
}

async fn stop_in_time(stop: impl Future<Output = ()>) {
    // Ignore a timeout of `stop`: the connector's task is dropped next, which closes its
    // connections.
    let _ = timeout(STOP_TIMEOUT, stop).await;
}
