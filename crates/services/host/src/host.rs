//! The host's start and its orderly shutdown.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use headwater_client::shared::BaseConfig;
use headwater_client::{ErrorCode, Target};
use headwater_platform::releases::Release;
use tokio::runtime::Runtime;
use tokio::sync::OnceCell;

use crate::audit::AuditLog;
use crate::authentication::{Authenticator, basic_authorization};
use crate::base_path;
use crate::clients::{Clients, metadata_request};
use crate::config::{Config, Options};
use crate::context::{Common, Context, StoredWork};
use crate::error::StartError;
use crate::http::builtin;
use crate::http::connections::Server;
use crate::http::request::Handler;
use crate::http::routes::{Mount, Routes};
use crate::listener::{Listeners, usual_ports};
use crate::metrics::Metrics;
use crate::peer_lists::PeerLists;
use crate::peers::Peers;
use crate::reports::Reporters;
use crate::service::Service;
use crate::sessions::Sessions;
use crate::settings::Settings;
use crate::sign_on::RelyingParty;
use crate::tasks::Tasks;
use crate::tls::ServerTls;

/// The number of runtime threads: at least two, so that a CPU-bound handler does not stall all
/// others, and few, because the broker needs the cores.
const WORKERS: std::ops::RangeInclusive<usize> = 2..=4;
/// The stack size of service threads. It is large because services parse nested input recursively;
/// only touched pages use memory.
const STACK_BYTES: usize = 8 << 20;
/// The delay before retrying a failed request that checks whether services have stored work to
/// resume.
const RESUME_BACKOFF: Duration = Duration::from_secs(5);

/// Running services on a runtime of their own. Dropping the value stops them, and blocks until they
/// have stopped.
pub struct Host {
    /// The tokio runtime; `None` only while the host is being dropped.
    runtime: Option<Runtime>,
    server: Arc<Server>,
    tasks: Tasks,
    shutdown_timeout: Duration,
    url: String,
}

/// The parts of the service host's configuration that require reading files: the Kafka client, TLS,
/// peer and OIDC setup.
struct LoadedFiles {
    base: BaseConfig,
    tls: Option<Arc<ServerTls>>,
    peers: Peers,
    relying_party: Option<RelyingParty>,
}

impl LoadedFiles {
    fn load(config: &Config, port: u16) -> Result<Self, StartError> {
        let base = BaseConfig::from_properties(&config.options.client);
        let base = base.map_err(StartError::Client)?;
        Ok(Self {
            base,
            tls: ServerTls::load(&config.host)?.map(Arc::new),
            peers: Peers::new(&config.host, &config.options.client, config.encrypts())?,
            relying_party: config
                .oidc_registration()?
                .map(|it| RelyingParty::new(it, port))
                .transpose()?,
        })
    }
}

impl Config {
    /// Checks that the key store and the Kafka client's files can be loaded. A node thus reports a
    /// bad file at startup, instead of starting service processes that all fail.
    ///
    /// # Errors
    /// A configured file cannot be used; the error says which and why.
    pub fn check_files(&self) -> Result<(), StartError> {
        LoadedFiles::load(self, 0).map(drop)
    }
}

impl Host {
    /// Validates the options, binds the listeners and starts the services.
    ///
    /// # Errors
    /// Those of [`Config::read`], [`Listeners::bind`] and [`Host::start`].
    pub fn open(table: &[&'static Service], options: &Options) -> Result<Self, StartError> {
        let config = Config::read(table, options)?;
        Self::start(&config, Listeners::bind(&config)?)
    }

    /// Starts the services on bound listeners. It does not wait for a broker.
    ///
    /// # Errors
    /// Invalid client properties, an unusable key store, or the system refuses threads.
    pub fn start(config: &Config, mut listeners: Listeners) -> Result<Self, StartError> {
        let LoadedFiles { base, tls, peers, relying_party } =
            LoadedFiles::load(config, listeners.port())?;
        let uses_https =
            config.encrypts() || relying_party.as_ref().is_some_and(RelyingParty::is_encrypted);

        let runtime =
            new_runtime().map_err(|error| StartError::io("the services' threads", error))?;
        let handle = runtime.handle().clone();
        let _entered = handle.enter();

        let common = Arc::new(Common {
            tasks: Tasks::new(handle.clone()),
            registration: tokio::sync::OnceCell::new(),
            stopping: tokio_util::sync::CancellationToken::new(),
            peers,
            authenticator: config
                .authenticates()
                .then(|| Authenticator::new(Clients::new(&base, "callers"), &config.host)),
            tls: tls.clone(),
            ports: Mutex::new(listeners.take_ports(config)),
            own_authorization: basic_authorization(&config.options.client),
            client_properties: config.options.client.clone(),
            sessions: Sessions::new(listeners.port(), uses_https),
            relying_party,
            audit: AuditLog::new(&config.host, listeners.advertised(config).to_string()),
            prefixes: config
                .services
                .iter()
                .map(|(service, _)| (service.name, config.prefix(service)))
                .collect(),
            metrics: Metrics::default(),
            reporters: Reporters::default(),
            peer_lists: PeerLists::default(),
            base_path: base_path::normalize(&config.host),
            scheme: config.scheme(),
            advertised: listeners.advertised(config),
            directory: config.host.text("dir").map(PathBuf::from),
            state: OnceCell::new(),
            stored_work: Mutex::new(Some(Vec::new())),
        });
        if let Some(audit) = common.audit.clone() {
            audit.start(&common.metrics, &common.tasks, Clients::new(&base, "audit"));
        }

        let server = Server::new(&config.host, Handler::new(config, Arc::clone(&common)), tls);
        common.metrics.add_collector(Box::new(server.collector()));
        let host = Self {
            runtime: Some(runtime),
            server,
            tasks: common.tasks.clone(),
            shutdown_timeout: config.host.millis("shutdown.timeout.ms"),
            url: listeners.url(config),
        };

        for (socket, routes) in
            listeners.sockets.into_iter().zip(start_services(config, &base, &common))
        {
            host.server.listen(socket, routes).map_err(|error| StartError::io(&host.url, error))?;
        }

        let stored_work = common.stored_work.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(stored_work) = stored_work.filter(|work| !work.is_empty()) {
            let token = host.tasks.token();
            let resume = resume(
                base,
                host.tasks.clone(),
                stored_work,
                config.host.millis("resume.interval.ms"),
            );
            host.tasks.spawn("host/resume".to_owned(), async move {
                token.run_until_cancelled(resume).await;
                Ok(())
            });
        }

        Ok(host)
    }

    /// The URL of the main listener for clients on this machine, without a slash at the end.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }
}

impl Drop for Host {
    /// Drains requests before stopping the background tasks, which they may need. Requests get half
    /// of the shutdown timeout.
    fn drop(&mut self) {
        let server = Arc::clone(&self.server);
        let tasks = self.tasks.clone();
        let limit = self.shutdown_timeout;
        let (stopped, wait) = std::sync::mpsc::channel();
        let Some(runtime) = self.runtime.take() else { return };
        runtime.spawn(async move {
            if tokio::time::timeout(limit / 2, server.stop()).await.is_err() {
                tracing::warn!("shutting down while requests are still in progress");
            }
            tasks.stop().await;
            let _ = stopped.send(());
        });
        // Wait on a channel instead of `block_on`: the timeout must apply even if all runtime
        // workers are stuck, and tests drop a host inside their own runtime.
        if wait.recv_timeout(limit).is_err() {
            tracing::warn!(
                tasks = self.tasks.running().join(","),
                "tasks did not stop within the shutdown timeout"
            );
        }
        runtime.shutdown_background();
    }
}

fn new_runtime() -> std::io::Result<Runtime> {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(cores.clamp(*WORKERS.start(), *WORKERS.end()))
        .thread_name("services")
        .thread_stack_size(STACK_BYTES)
        .enable_all()
        .build()
}

/// Calls each service's `start`, and returns the routes of each listener.
fn start_services(config: &Config, base: &BaseConfig, common: &Arc<Common>) -> Vec<Routes> {
    let context = |service: &Service, settings: &Settings| Context {
        name: service.name,
        prefix: config.prefix(service),
        settings: Arc::new(settings.clone()),
        clients: Clients::new(base, service.name),
        release: Release::CURRENT,
        common: Arc::clone(common),
    };
    let host = builtin::mount(config, context(&builtin::HOST, &config.host));
    let mut services = Vec::new();
    for (service, settings) in &config.services {
        let context = context(service, settings);
        let prefix = context.prefix;
        let clients = context.clients.clone();
        services.push((prefix, Mount::new(service, (service.start)(context), clients)));
    }
    let usual: Vec<_> =
        usual_ports(config).map(|(index, _)| vec![("", Arc::clone(&services[index].1))]).collect();
    std::iter::once(services)
        .chain(usual)
        .map(|services| Routes { services, host: Arc::clone(&host) })
        .collect()
}

/// Resumes the work, such as connectors and queries, of each service whose state topic exists.
/// Checks again for the missing topics every `interval`, unless it is zero. The admin client and
/// its thread are dropped on return.
async fn resume(
    base: BaseConfig,
    tasks: Tasks,
    mut stored_work: Vec<StoredWork>,
    interval: Duration,
) {
    let clients = Clients::new(&base, "host");
    loop {
        stored_work = resume_existing(&clients, &tasks, stored_work).await;
        if stored_work.is_empty() || interval.is_zero() {
            return;
        }
        tokio::time::sleep(interval).await;
    }
}

/// Resumes each service's stored work if its state topic exists. Returns the work whose topic does
/// not exist.
async fn resume_existing(
    clients: &Clients,
    tasks: &Tasks,
    stored_work: Vec<StoredWork>,
) -> Vec<StoredWork> {
    let request = metadata_request(stored_work.iter().map(|work| work.topic.as_str()));
    let topics = loop {
        let request = request.clone();
        let response = async {
            clients
                .admin()?
                .run(async move |admin| admin.call(&Target::Any, &request).await)
                .await?
        };
        match response.await {
            Ok(response) => break response.topics,
            Err(error) => tracing::warn!(
                error = format!("{error:#}"),
                "cannot check whether the services' state topics exist; retrying"
            ),
        }
        tokio::time::sleep(RESUME_BACKOFF).await;
    };

    let mut remaining = Vec::new();
    for work in stored_work {
        let topic = topics.iter().find(|topic| topic.name.as_ref() == Some(&work.topic));
        match topic.map(|topic| topic.error_code) {
            Some(code) if code == ErrorCode::TopicAuthorizationFailed.code() => {
                tracing::warn!(
                    topic = work.topic,
                    "cannot resume a service: its principal lacks DESCRIBE on its state topic"
                );
            }
            Some(code) if code != ErrorCode::UnknownTopicOrPartition.code() => {
                tasks.spawn(work.task_name, work.task)
            }
            _ => remaining.push(work),
        }
    }
    remaining
}
