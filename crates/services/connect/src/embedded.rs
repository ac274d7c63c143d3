//! Runs connectors inside the process of a command-line tool, without Connect's REST API.

use std::sync::Arc;
use std::time::Duration;

use headwater_client::shared::BaseConfig;
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::{Plugin, SourceOffsets};
use headwater_host::{CancellationToken, Settings};
use tokio::signal::unix::{SignalKind, signal};

use crate::clients::connect_error;
use crate::config::ConnectorConfig;
use crate::lifecycle;
use crate::settings::{Mode, ROWS, WorkerConfig};
use crate::store::configs::connector_entry;
use crate::worker::Worker;
use crate::worker_file::is_client_setting;

const FAILURE_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Runs one connector of `plugins` until SIGINT or SIGTERM, or until it fails. It blocks, and has a
/// runtime of its own.
///
/// `worker` has the settings of a worker file, of which only `bootstrap.servers` is required. A
/// source is exactly once, with its offsets in `offset.storage.topic`. Processes with the same
/// connector name form a group (`headwater-connector-NAME`, or `group.id`) and share its tasks, so
/// a second process for a connector with one task is a standby.
///
/// # Errors
/// An invalid setting, or the connector's failure. An outage is retried.
pub fn run_connector(
    plugins: &'static [Plugin],
    worker: Properties,
    connector: &Properties,
) -> Result<()> {
    run_connectors(plugins, worker, std::slice::from_ref(connector), async |_| {
        std::future::pending().await
    })
}

/// A handle to the in-process Connect worker that [`run_connectors`] starts.
pub struct EmbeddedWorker(Arc<Worker>);

impl EmbeddedWorker {
    /// Reads the committed source offsets of a connector that this embedded worker runs.
    ///
    /// # Errors
    /// The offsets topic cannot be read.
    pub async fn offsets(&self, connector: &Properties) -> Result<SourceOffsets> {
        let connector = ConnectorConfig::read(&self.0.config, connector)?;
        self.0.connector_offsets(&connector)?.read().await
    }
}

/// Runs several connectors like [`run_connector`]. The group is named after the first connector.
/// `monitor` runs concurrently, and the connectors stop when it returns.
///
/// # Errors
/// As [`run_connector`], and the error of `monitor`.
pub fn run_connectors(
    plugins: &'static [Plugin],
    mut worker: Properties,
    connectors: &[Properties],
    monitor: impl AsyncFnOnce(EmbeddedWorker) -> Result<()>,
) -> Result<()> {
    let name = connectors.first().map_or("", name_of);
    worker.entry("group.id".to_owned()).or_insert_with(|| format!("headwater-connector-{name}"));

    let client = worker.extract_if(.., |key, _| is_client_setting(key)).collect();
    let base = BaseConfig::from_properties(&client)
        .map_err(|error| connect_error(error).with_kind(ErrorKind::Config))?;
    let settings = Settings::parse(ROWS, "", &worker)
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
    let config = Arc::new(WorkerConfig::new(Mode::Embedded, settings, plugins, None));

    for connector in connectors {
        ConnectorConfig::read(&config, connector)?;
    }

    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| ConnectError::from_source(ErrorKind::Fatal, error))?;
    runtime.block_on(async {
        let stop = stop_at_signal().map_err(|error| {
            ConnectError::from_source(ErrorKind::Fatal, error).context("signals")
        })?;

        let open = Worker::open(config, base, format!("pid-{}", std::process::id()));
        let Some(worker) = stop.run_until_cancelled(open).await else { return Ok(()) };
        let worker = Arc::new(worker?);

        worker
            .configs
            .table
            .write(connectors.iter().map(|it| connector_entry(name_of(it), it)).collect())
            .await
            .map_err(|error| ConnectError::from_source(ErrorKind::Fatal, error))?;

        let watch = async {
            let failure = tokio::select! {
                () = stop.cancelled() => None,
                failure = first_failure(&worker) => Some(failure),
                outcome = monitor(EmbeddedWorker(Arc::clone(&worker))) => outcome.err(),
            };
            stop.cancel();
            failure
        };
        let run = async {
            let _stop_watching = stop.drop_guard_ref();
            lifecycle::run(Arc::clone(&worker), None, stop.clone()).await
        };

        let (outcome, failure) = tokio::join!(run, watch);
        failure.map_or(outcome.map_err(connect_error), Err)
    })
}

fn name_of(connector: &Properties) -> &str {
    connector.get("name").map_or("", |name| name.trim())
}

async fn first_failure(worker: &Worker) -> ConnectError {
    loop {
        let refusal = worker.assignment.borrow().refusal.clone();
        if let Some(cause) = refusal.or_else(|| worker.local.first_failure()) {
            return ConnectError::fatal(cause);
        }
        tokio::time::sleep(FAILURE_CHECK_INTERVAL).await;
    }
}

fn stop_at_signal() -> std::io::Result<CancellationToken> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let stop = CancellationToken::new();
    let guard = stop.clone().drop_guard();
    tokio::spawn(async move {
        let _guard = guard;
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    });
    Ok(stop)
}
