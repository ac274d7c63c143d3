//! The Connect worker that serves the REST API. It is started by the first request that changes
//! something, or as soon as its config topic exists.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::http::StatusCode;
use headwater_client::ErrorCode;
use headwater_connect_data::ConnectError;
use headwater_connector_api::{FileAccess, Plugin};
use headwater_host::metrics_text::Text;
use headwater_host::platform::connect::Listing;
use headwater_host::{CancellationToken, Context, HttpError, TaskResult};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::clients::connect_error;
use crate::connector_file::NewConnector;
use crate::java::{self, JavaWorker};
use crate::lifecycle;
use crate::local_registry::LocalRegistry;
use crate::metrics::WorkerSample;
use crate::settings::{Mode, WorkerConfig, sets_partitioner};
use crate::worker::Worker;

/// How long a request waits for the worker to start or join its group. It is shorter than the HTTP
/// request timeout, so that the error response can name the cause.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a REST read waits to catch up with other workers' writes before it uses this worker's
/// cached state.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// The default directory for connectors' files, relative to the services' directory.
const DEFAULT_FILES_DIRECTORY: &str = "connect-files";

/// Why the worker cannot serve requests.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum Unavailable {
    #[error("It is reading its topics.")]
    Starting,
    /// The last attempt to open the worker failed. It is retried.
    #[error(transparent)]
    CannotOpen(ConnectError),
    #[error("It has failed: {0:#}")]
    Failed(headwater_client::Error),
    #[error("It has stopped.")]
    Stopped,
}

pub(crate) struct Instance {
    pub context: Context,
    pub config: Arc<WorkerConfig>,
    /// The Java worker; `None` without Java plugins.
    pub java: Option<JavaWorker>,
    /// The Java worker's connectors as of the last health report, which each scrape refreshes.
    pub java_connectors: watch::Sender<Listing>,
    is_started: AtomicBool,
    /// The worker, or why it is not open yet.
    worker: watch::Sender<Result<Arc<Worker>, Unavailable>>,
}

impl Instance {
    pub(crate) fn start(context: Context, mode: Mode, plugins: &'static [Plugin]) -> Arc<Self> {
        let parent = context.settings().text("files.parent").map(Path::new).or(context.directory());
        let files = parent.map(|directory| directory.join(DEFAULT_FILES_DIRECTORY));
        let config = Arc::new(WorkerConfig {
            registry: LocalRegistry::find(&context),
            has_client_partitioner: sets_partitioner(context.client_properties()),
            ..WorkerConfig::new(mode, context.settings().clone(), plugins, files)
        });

        let worker = watch::Sender::new(Err(Unavailable::Starting));
        let java = config.has_java_worker().then(|| JavaWorker::new(context.clone()));
        if java.is_none() && !config.settings.list("plugin.path").is_empty() {
            tracing::warn!("plugin.path has no effect without headwater.connect.kafka.libs");
        }

        let instance = Arc::new(Self {
            context,
            config,
            java,
            java_connectors: watch::Sender::new(Listing::new()),
            is_started: AtomicBool::new(false),
            worker,
        });
        instance.context.add_metrics(instance.collector(WorkerSample::write_totals));
        instance.context.add_restricted_metrics(instance.collector(WorkerSample::write_details));

        if mode == Mode::Service && instance.java.is_none() {
            let resumed = Arc::clone(&instance);
            instance.context.resume_if_topic_exists(
                instance.config.text("config.storage.topic"),
                async move |_| {
                    resumed.launch();
                    Ok(())
                },
            );
        } else {
            instance.launch();
        }

        instance
    }

    /// A metrics collector that calls `write` while the worker is open.
    fn collector(
        self: &Arc<Self>,
        write: fn(&WorkerSample, &mut Text),
    ) -> impl Fn(&mut Text) + use<> {
        let weak = Arc::downgrade(self);
        move |text: &mut Text| {
            if let Some(instance) = weak.upgrade()
                && let Ok(worker) = instance.current()
            {
                write(&WorkerSample::take(&worker, &instance.java_connectors.borrow()), text);
            }
        }
    }

    pub(crate) fn is_started(&self) -> bool {
        self.is_started.load(Ordering::Acquire)
    }

    pub(crate) fn current(&self) -> Result<Arc<Worker>, Unavailable> {
        self.worker.borrow().clone()
    }

    /// Returns the worker after refreshing its configurations from the config topic; `None` if
    /// Connect was never used in this cluster.
    pub(crate) async fn for_reading(self: &Arc<Self>) -> Result<Option<Arc<Worker>>, HttpError> {
        if !self.is_started() {
            match self
                .context
                .clients()
                .admin()?
                .describe_topic(self.config.text("config.storage.topic"))
                .await
            {
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => return Ok(None),
                outcome => drop(outcome?),
            }
        }
        let worker = self.opened().await?;
        // Ignore a failed refresh, so that REST reads use the cached connector configurations while
        // the brokers are unreachable.
        let _ = timeout(REFRESH_TIMEOUT, worker.configs.table.refresh()).await;
        Ok(Some(worker))
    }

    /// Waits until the worker has joined its group, and returns it for a write operation. Requiring
    /// membership keeps it from writing to internal topics that a running Java Connect cluster
    /// uses.
    pub(crate) async fn for_writing(self: &Arc<Self>) -> Result<Arc<Worker>, HttpError> {
        let worker = self.opened().await?;
        let mut assignment = worker.assignment.subscribe();
        let joined = async {
            assignment
                .wait_for(|it| it.is_member || it.refusal.is_some())
                .await
                .map(|it| it.refusal.clone())
        };
        let message = match timeout(START_TIMEOUT, joined).await {
            Ok(Ok(None)) => return Ok(worker),
            Ok(Ok(Some(refusal))) => refusal,
            _ => "Cannot complete request because the worker has not joined its group yet."
                .to_owned(),
        };
        Err(HttpError::new(StatusCode::CONFLICT, message))
    }

    pub(crate) async fn opened(self: &Arc<Self>) -> Result<Arc<Worker>, HttpError> {
        self.launch();
        let mut worker = self.worker.subscribe();
        let _ =
            timeout(START_TIMEOUT, async { worker.wait_for(Result::is_ok).await.is_ok() }).await;
        self.current().map_err(|cause| {
            HttpError::new(
                StatusCode::SERVICE_UNAVAILABLE,
                format!("Worker is still starting up. {cause}"),
            )
        })
    }

    /// Creates the default directory for connectors' files, so that it exists when a path error
    /// refers the user to it.
    pub(crate) fn prepare_files_directory(&self) {
        if let FileAccess::Restricted { allowed, .. } = &self.config.files
            && let Some(directory) =
                allowed.first().filter(|_| self.config.settings.is_null("allowed.paths"))
            && let Err(error) = DirBuilder::new().recursive(true).mode(0o770).create(directory)
        {
            tracing::warn!(
                directory = %directory.display(), %error, "cannot create the connectors' directory"
            );
        }
    }

    fn launch(self: &Arc<Self>) {
        if !self.is_started.swap(true, Ordering::AcqRel) {
            let instance = Arc::clone(self);
            self.context.spawn("worker", move |stop| instance.run(stop));
        }
    }

    async fn run(self: Arc<Self>, stop: CancellationToken) -> TaskResult {
        let Some(worker) = stop.run_until_cancelled(self.open()).await else { return Ok(()) };
        self.prepare_files_directory();

        let initial: Vec<NewConnector> =
            serde_json::from_str(self.config.settings.text("initial.connectors").unwrap_or("[]"))?;
        let is_foreign = |it: &NewConnector| {
            self.java.is_some() && java::foreign_class(&self.config, &it.config).is_some()
        };
        let (foreign, native): (Vec<_>, Vec<_>) = initial.into_iter().partition(is_foreign);
        for connector in native {
            worker.configs.table.write(connector.entries()).await?;
        }
        self.worker.send_modify(|slot| *slot = Ok(Arc::clone(&worker)));
        let java_stop = stop.child_token();
        let run = async {
            let _stop_java = java_stop.drop_guard_ref();
            lifecycle::run(Arc::clone(&worker), self.java.as_ref(), stop).await
        };
        let run_java = async {
            if let Some(java) = &self.java {
                java.supervise(&worker, &foreign, &java_stop).await;
            }
        };
        let (outcome, ()) = tokio::join!(run, run_java);
        let cause = outcome.clone().err().map_or(Unavailable::Stopped, Unavailable::Failed);
        self.worker.send_modify(|slot| *slot = Err(cause));
        Ok(outcome?)
    }

    async fn open(&self) -> Arc<Worker> {
        loop {
            let id = self.context.advertised_address().to_string();
            let open = async {
                if self.config.mode == Mode::Service {
                    self.context.register_principal().await.map_err(connect_error)?;
                }
                Worker::open(
                    Arc::clone(&self.config),
                    self.context.clients().config().map_err(connect_error)?,
                    id,
                )
                .await
            };
            match open.await {
                Ok(mut worker) => {
                    worker.url = self.context.advertised_url();
                    worker.release = self.context.release();
                    return Arc::new(worker);
                }
                Err(error)
                    if matches!(
                        self.current(), Err(Unavailable::CannotOpen(last)) if last == error
                    ) => {}
                Err(error) => {
                    tracing::warn!(%error, "the Connect worker cannot start; retrying");
                    self.worker.send_modify(|slot| *slot = Err(Unavailable::CannotOpen(error)));
                }
            }
            sleep(RETRY_INTERVAL).await;
        }
    }
}
