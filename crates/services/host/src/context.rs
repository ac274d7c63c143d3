//! The context through which a service uses the service host.

use std::collections::BTreeMap;
use std::io;
use std::net::TcpListener;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};

use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use headwater_base::AclOperation;
use headwater_base::config::host_port::HostPort;
use headwater_client::config::Properties;
use headwater_macros::boxed;
use headwater_platform::releases::Release;
use headwater_platform::{Report, ServiceReport, has_connector_errors};
use headwater_runtime::metrics::text::Text;
use tokio::sync::{OnceCell, broadcast};
use tokio_util::sync::CancellationToken;

use crate::audit::{AuditLog, Exemption};
use crate::authentication::Authenticator;
use crate::caller::{Caller, Resource};
use crate::clients::Clients;
use crate::error::HttpError;
use crate::metrics::Metrics;
use crate::peer_lists::PeerLists;
use crate::peers::Peers;
use crate::reports::{self, Reporters};
use crate::sessions::{SessionCredentials, Sessions};
use crate::settings::Settings;
use crate::sign_on::{RelyingParty, SignOn};
use crate::state_directory;
use crate::tasks::{TaskResult, Tasks};
use crate::tls::ServerTls;

/// A service's background task that is started only if the topic with the service's stored state
/// exists.
pub(crate) struct StoredWork {
    pub(crate) topic: String,
    pub(crate) task_name: String,
    pub(crate) task: Pin<Box<dyn Future<Output = TaskResult> + Send>>,
}

/// The state shared by all services in one host process, such as background tasks, authentication,
/// sessions and metrics.
pub(crate) struct Common {
    pub(crate) tasks: Tasks,
    /// Cancelled when the shutdown begins.
    pub(crate) stopping: CancellationToken,
    pub(crate) peers: Peers,
    /// The authenticator; `None` if callers need not authenticate.
    pub(crate) authenticator: Option<Authenticator>,
    pub(crate) tls: Option<Arc<ServerTls>>,
    /// The sockets for other protocols than HTTP that no service has taken yet, by their setting.
    pub(crate) ports: Mutex<BTreeMap<String, TcpListener>>,
    pub(crate) sessions: Sessions,
    pub(crate) relying_party: Option<RelyingParty>,
    pub(crate) audit: Option<Arc<AuditLog>>,
    pub(crate) own_authorization: Option<HeaderValue>,
    pub(crate) client_properties: Properties,
    /// The name and URL path prefix of each running service.
    pub(crate) prefixes: Vec<(&'static str, &'static str)>,
    pub(crate) metrics: Metrics,
    pub(crate) reporters: Reporters,
    pub(crate) peer_lists: PeerLists,
    pub(crate) base_path: String,
    pub(crate) scheme: &'static str,
    pub(crate) advertised: HostPort,
    pub(crate) directory: Option<PathBuf>,
    /// The services' state directory for this cluster, initialized on first use.
    pub(crate) state: OnceCell<PathBuf>,
    /// Set after the first attempt to register the services' principal.
    pub(crate) registration: OnceCell<()>,
    /// The background tasks that services register during startup, to be run if they have stored
    /// state to resume. `None` once all services have started.
    pub(crate) stored_work: Mutex<Option<Vec<StoredWork>>>,
}

impl Common {
    pub(crate) async fn report(&self) -> Report {
        let mut report = Report {
            instance: self.advertised.to_string(),
            services: self.reporters.collect(None).await,
            is_partial: false,
        };
        let failed_tasks = self.tasks.failed();
        let services = self
            .prefixes
            .iter()
            .map(|(name, _)| reports::of_host(name, &report.instance, &failed_tasks))
            .collect();
        report.merge(Report { services, ..Report::default() });
        report
    }
}

/// A service's access to the host; cheap to clone.
#[derive(Clone)]
pub struct Context {
    pub(crate) name: &'static str,
    pub(crate) prefix: &'static str,
    pub(crate) settings: Arc<Settings>,
    pub(crate) clients: Clients,
    pub(crate) release: Release,
    pub(crate) common: Arc<Common>,
}

impl Context {
    /// The values of the service's settings.
    #[must_use]
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The Kafka clients that authenticate as the services' own principal. They run on a thread of
    /// this service.
    #[must_use]
    pub fn clients(&self) -> &Clients {
        &self.clients
    }

    /// The Kafka client properties of the services' own principal, including credentials, for use
    /// by a child process.
    #[must_use]
    pub fn client_properties(&self) -> &Properties {
        &self.common.client_properties
    }

    /// The URL scheme of the host's listeners: `http` or `https`.
    #[must_use]
    pub fn scheme(&self) -> &'static str {
        self.common.scheme
    }

    /// The address at which other instances reach this one.
    #[must_use]
    pub fn advertised_address(&self) -> &HostPort {
        &self.common.advertised
    }

    /// The URL of this service for other instances, with its prefix and without a slash at the end.
    #[must_use]
    pub fn advertised_url(&self) -> String {
        format!("{}://{}{}", self.common.scheme, self.common.advertised, self.prefix)
    }

    /// The path under which a reverse proxy serves this host, such as `/kafka`, or an empty string.
    /// Routers do not see it.
    #[must_use]
    pub fn base_path(&self) -> &str {
        &self.common.base_path
    }

    /// The URL of another service, if this host runs it.
    #[must_use]
    pub fn url_of(&self, service: &str) -> Option<String> {
        let (_, prefix) = self.common.prefixes.iter().find(|(name, _)| *name == service)?;
        Some(format!("{}://{}{prefix}", self.common.scheme, self.common.advertised))
    }

    /// Whether callers have to authenticate.
    #[must_use]
    pub fn authenticates(&self) -> bool {
        self.common.authenticator.is_some()
    }

    /// The callers who authenticate from now on, at any service of this host, with a token that has
    /// groups. A token in use is repeated every `authentication.cache.ms`.
    #[must_use]
    pub fn token_logins(&self) -> Option<broadcast::Receiver<Caller>> {
        self.common.authenticator.as_ref().map(|it| it.token_logins.subscribe())
    }

    /// Checks the value of an `Authorization` header and starts a session. Returns the caller and
    /// the value of `Set-Cookie`.
    ///
    /// # Errors
    /// 401 for wrong credentials, 400 if callers need not authenticate, 503 if no broker responds.
    #[boxed(Send)]
    pub async fn sign_in(
        &self,
        authorization: HeaderValue,
    ) -> Result<(Caller, HeaderValue), HttpError> {
        let needless = || HttpError::new(StatusCode::BAD_REQUEST, "This cluster needs no sign-in.");
        let authenticator = self.common.authenticator.as_ref().ok_or_else(needless)?;
        // A password that was replaced a moment ago may still be cached.
        authenticator.forget(&authorization);
        let caller = authenticator.authenticate(Some(&authorization)).await?;
        let cookie =
            self.common.sessions.start(caller.name(), SessionCredentials::Header(authorization));
        Ok((caller, cookie))
    }

    /// The single sign-on API; `None` unless `headwater.services.oidc.*` is set.
    #[must_use]
    pub fn sign_on(&self) -> Option<SignOn<'_>> {
        let common = &self.common;
        Some(SignOn::new(
            common.relying_party.as_ref()?,
            common.authenticator.as_ref()?,
            &common.sessions,
        ))
    }

    /// Ends the session of a request with these headers. Returns the value of `Set-Cookie`.
    #[must_use]
    pub fn sign_out(&self, headers: &HeaderMap) -> HeaderValue {
        self.common.sessions.end(headers)
    }

    /// Excludes requests from being audited as changes although their HTTP method suggests one:
    /// lookups, data traffic, and requests that the service [audits itself](Caller::audit). Denied
    /// requests are still audited.
    pub fn exempt_from_audit(&self, exemption: Exemption) {
        if let Some(audit) = &self.common.audit {
            audit.exempt(self.name, exemption);
        }
    }

    /// The `Authorization` header with which background work calls another service of this host as
    /// the services' principal. `None` unless that principal has a user name and a password.
    #[must_use]
    pub fn own_authorization(&self) -> Option<HeaderValue> {
        self.common.own_authorization.clone()
    }

    /// The caller as which background work runs code that is written for requests. It may do
    /// everything, and has the service's own clients.
    #[must_use]
    pub fn own_caller(&self) -> Caller {
        Caller::anonymous(self.clients.clone())
    }

    /// The HTTP client for requests to other instances.
    #[must_use]
    pub fn peers(&self) -> &Peers {
        &self.common.peers
    }

    /// Creates and returns the service's directory for local state. It holds no state of another
    /// cluster, and `headwater reset` deletes it.
    ///
    /// # Errors
    /// No broker responds with the cluster id, `headwater.services.dir` is not set, or the file
    /// system fails.
    #[boxed(Send)]
    pub async fn state_directory(&self) -> io::Result<PathBuf> {
        let open = async || {
            let unset = || io::Error::other("headwater.services.dir is not set");
            let directory = self.common.directory.clone().ok_or_else(unset)?;
            let cluster = async { self.clients.admin()?.describe_cluster().await }
                .await
                .map_err(io::Error::other)?;
            tokio::task::spawn_blocking(move || state_directory::open(&directory, &cluster.id))
                .await?
        };
        let directory = self.common.state.get_or_try_init(open).await?.join(self.name);
        state_directory::create(&directory)?;
        Ok(directory)
    }

    /// The directory set by `headwater.services.dir`. Everything in it except the services' state
    /// directories belongs to the user.
    #[must_use]
    pub fn directory(&self) -> Option<&std::path::Path> {
        self.common.directory.as_deref()
    }

    /// Whether an earlier run of this service left a [state directory](Self::state_directory). This
    /// does blocking file I/O, but sends no request to a broker.
    #[must_use]
    pub fn has_state(&self) -> bool {
        self.common
            .directory
            .as_ref()
            .is_some_and(|directory| state_directory::exists(directory, self.name))
    }

    /// Whether the service host is shutting down. Shutdown waits for open responses, so streaming
    /// responses must end once this is true.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.common.stopping.is_cancelled()
    }

    /// Completes when the shutdown begins.
    pub async fn until_stopping(&self) {
        self.common.stopping.cancelled().await;
    }

    /// Runs a named task. Its token is cancelled at the shutdown, after the last request; the host
    /// then waits for the task up to `shutdown.timeout.ms`. An error or a panic is logged, and
    /// `/health` is 503 until a task of that name is spawned again.
    pub fn spawn<F>(&self, name: &str, task: impl FnOnce(CancellationToken) -> F)
    where
        F: Future<Output = TaskResult> + Send + 'static,
    {
        self.common.tasks.spawn(format!("{}/{name}", self.name), task(self.common.tasks.token()));
    }

    /// Starts `task` in the background, under the name `SERVICE/resume`, if `topic` exists. One
    /// metadata request checks the topics of all services; with `resume.interval.ms` it is repeated
    /// until the topic exists.
    ///
    /// # Panics
    /// When called after the service's `start` has returned.
    pub fn resume_if_topic_exists<F>(
        &self,
        topic: &str,
        task: impl FnOnce(CancellationToken) -> F + Send + 'static,
    ) where
        F: Future<Output = TaskResult> + Send + 'static,
    {
        let token = self.common.tasks.token();
        let task = Box::pin(async move { task(token).await });
        let work = StoredWork {
            topic: topic.to_owned(),
            task_name: format!("{}/resume", self.name),
            task,
        };
        let mut stored_work =
            self.common.stored_work.lock().unwrap_or_else(PoisonError::into_inner);
        stored_work.as_mut().expect("stored work is declared in the service's start").push(work);
    }

    /// Registers `collect`, which supplies a service's status for the `/platform` HTTP endpoint. It
    /// is called on demand, one call at a time, until `state` is dropped.
    pub fn add_report<S, F>(&self, name: &'static str, state: &Arc<S>, collect: fn(Arc<S>) -> F)
    where
        S: Send + Sync + 'static,
        F: Future<Output = ServiceReport> + Send + 'static,
    {
        let state = Arc::downgrade(state);
        self.common
            .reporters
            .add(name, Box::new(move || Some(Box::pin(collect(state.upgrade()?)))));
    }

    /// Collects the status reports of all other services, without filtering by permissions, so that
    /// this service can use them in its own report.
    #[boxed(Send)]
    pub async fn other_reports(&self) -> Report {
        Report {
            services: self.common.reporters.collect(Some(self.name)).await,
            ..Report::default()
        }
    }

    /// The state of all services, as far as the caller may see it.
    ///
    /// # Errors
    /// No broker responds with the caller's permissions.
    #[boxed(Send)]
    pub async fn report_for(&self, caller: &Caller) -> Result<Report, HttpError> {
        reports::restrict(self.common.report().await, caller, &self.clients).await
    }

    /// Withholds from a response of Kafka Connect the errors that can quote records which the caller
    /// may not read. `body` has the status of `connector` or of one of its tasks, or without a name
    /// a listing of connectors.
    ///
    /// # Errors
    /// No broker responds with the caller's permissions.
    #[boxed(Send)]
    pub async fn restrict_connector_statuses(
        &self,
        caller: &Caller,
        connector: Option<&str>,
        body: Bytes,
    ) -> Result<Bytes, HttpError> {
        let Ok(mut json) = serde_json::from_slice(&body) else { return Ok(body) };
        if !has_connector_errors(connector, &mut json)
            || caller.may(AclOperation::Alter, Resource::Cluster).await?
        {
            return Ok(body);
        }

        let report = self.common.report().await;
        reports::visibility(&report, caller, &self.clients)
            .await?
            .restrict_statuses(&report, connector, &mut json);
        Ok(json.to_string().into())
    }

    /// Adds metrics to `/metrics`: `collect` writes them at each scrape. Name them
    /// `headwater_SERVICE_…`.
    pub fn add_metrics(&self, collect: impl Fn(&mut Text) + Send + Sync + 'static) {
        self.common.metrics.add_collector(Box::new(collect));
    }

    /// As [`Self::add_metrics`], for metrics whose labels name users' objects. A caller needs
    /// DESCRIBE on the cluster to see them.
    pub fn add_restricted_metrics(&self, collect: impl Fn(&mut Text) + Send + Sync + 'static) {
        self.common.metrics.add_restricted_collector(Box::new(collect));
    }
}
