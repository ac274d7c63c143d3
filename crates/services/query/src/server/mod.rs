//! The state that all requests share, and what a handler knows of its request.

pub(crate) mod access;
mod contact;
pub(crate) mod copies;
mod instances;
pub(crate) mod peers;
pub(crate) mod placers;
pub(crate) mod recent;
pub(crate) mod snapshots;
pub(crate) mod topic_ends;
pub(crate) mod transient_queries;

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{Extensions, HeaderValue, Method, Request, StatusCode, header};
use headwater_client::shared::SharedProducer;
use headwater_host::metrics_text::{Kind, Text};
use headwater_host::platform::json::error_message;
use headwater_host::platform::releases::Role;
use headwater_host::{AclOperation, Caller, Context, Login, Resource};
use headwater_streams::Pool;
use serde_json::Value;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use crate::catalog::owners::acls::Denials;
use crate::catalog::owners::grants::GrantCache;
use crate::catalog::{CatalogLog, State};
use crate::diagnostics::processing_log::ProcessingLog;
use crate::failure::{Failure, Result};
use contact::Contact;
use copies::Copies;
use instances::Instances;
use placers::Placers;
use recent::RecentChecks;
use snapshots::Leases;
use transient_queries::TransientQueries;

/// The HTTP request header that makes the server reject statements that change anything. A
/// read-only console sends it.
const READ_ONLY: &str = "x-headwater-read-only";
const OPEN_BACKOFF: Duration = Duration::from_secs(2);
const MAX_DEFAULT_THREADS: usize = 12;

pub(crate) struct Server {
    pub context: Context,
    pub service_id: String,
    pub catalog: OnceCell<Arc<CatalogLog>>,
    /// A callback that runs when the SQL catalog is opened, and starts the background tasks that
    /// react to its changes.
    on_catalog_open: fn(&Arc<Server>, &Arc<CatalogLog>),
    pool: OnceCell<Pool>,
    pub persistent: Instances,
    /// By query id, why this server's last attempt to switch a view has failed.
    pub switch_errors: Mutex<BTreeMap<String, String>>,
    /// Held by the statement that changes a source or sink, for all its steps.
    pub connector_turn: tokio::sync::Mutex<()>,
    pub denials: Arc<Denials>,
    grants: GrantCache,
    /// By the name of a sink, why this server could not pause it or end its pause.
    pub sink_pause_errors: Mutex<BTreeMap<String, String>>,
    /// By the name of a source of all tables, why this server's last attempt has left some out.
    pub uncaptured_tables: Mutex<BTreeMap<String, Vec<String>>>,
    /// The same for the sink of a whole source, by its name.
    pub unwritten_tables: Mutex<BTreeMap<String, Vec<String>>>,
    pub transient: TransientQueries,
    /// By topic, the estimated rows of a large table, with the time of that estimate.
    pub row_estimates: Mutex<BTreeMap<String, (Instant, i64)>>,
    /// By the topic of a SOURCE table, until when its setting is known, and whether it has key
    /// versions.
    pub key_versions: Mutex<BTreeMap<String, (Instant, bool)>>,
    pub placers: Placers,
    pub processing_log: ProcessingLog,
    pub lookups: Lookups,
    pub leases: Leases,
    pub copies: Copies,
    pub contact: Contact,
    /// What `health` keeps between requests. Its type is private to that module.
    pub health: OnceLock<Box<dyn Any + Send + Sync>>,
    /// The same for `subscriptions`.
    pub subscriptions: OnceLock<Box<dyn Any + Send + Sync>>,
    /// The same for the columns that `postgres` has inferred for topics.
    pub topic_columns: OnceLock<Box<dyn Any + Send + Sync>>,
}

/// Counts key lookups by how they were served: locally, by forwarding to another instance, or by a
/// scan.
#[derive(Default)]
pub(crate) struct Lookups {
    pub local: AtomicU64,
    pub forwarded: AtomicU64,
    pub scanned: AtomicU64,
    /// The rows that queries have read from state through an index, and by a scan.
    pub indexed_rows: AtomicU64,
    pub scanned_rows: AtomicU64,
}

impl Server {
    pub(crate) fn start(
        context: Context,
        on_catalog_open: fn(&Arc<Server>, &Arc<CatalogLog>),
    ) -> Arc<Server> {
        let service_id = context.settings().text("service.id").unwrap_or_default().to_owned();
        let server = Arc::new(Server {
            catalog: OnceCell::new(),
            on_catalog_open,
            pool: OnceCell::new(),
            persistent: Instances::default(),
            switch_errors: Mutex::default(),
            connector_turn: tokio::sync::Mutex::default(),
            denials: Arc::default(),
            grants: GrantCache::default(),
            sink_pause_errors: Mutex::default(),
            uncaptured_tables: Mutex::default(),
            unwritten_tables: Mutex::default(),
            transient: TransientQueries::new(context.settings()),
            row_estimates: Mutex::default(),
            key_versions: Mutex::default(),
            placers: Placers::default(),
            processing_log: ProcessingLog::new(&context, &service_id),
            lookups: Lookups::default(),
            leases: Leases::default(),
            copies: Copies::new(context.settings()),
            contact: Contact::default(),
            health: OnceLock::new(),
            subscriptions: OnceLock::new(),
            topic_columns: OnceLock::new(),
            service_id,
            context,
        });

        let resumed = Arc::clone(&server);
        let measured = Arc::downgrade(&server);
        let resume = async move |stop: headwater_host::CancellationToken| {
            while let Some(Err(failure)) = stop.run_until_cancelled(resumed.catalog()).await {
                tracing::warn!(error = failure.message, "cannot read the SQL catalog; retrying");
                stop.run_until_cancelled(tokio::time::sleep(OPEN_BACKOFF)).await;
            }
            Ok(())
        };
        // A dedicated SQL server follows the catalog even before its topic exists, so that it
        // shares the work of queries created later on other servers.
        match server.context.advertised_url().ends_with(crate::SQL.prefix) {
            true => server.context.resume_if_topic_exists(&server.name("catalog"), resume),
            false => server.context.spawn("resume", resume),
        }

        server.context.add_peer_list(Role::SqlServer, &server, peers::list);
        server.context.add_metrics(move |text| {
            measured.upgrade().iter().for_each(|server| server.write_metrics(text))
        });
        let measured = Arc::downgrade(&server);
        server.context.add_restricted_metrics(move |text| {
            measured.upgrade().iter().for_each(|server| server.persistent.write_metrics(text));
        });
        server
    }

    /// The name of one of the SQL service's internal topics or groups:
    /// `_headwater-sql-SERVICE_ID-SUFFIX`.
    pub(crate) fn name(&self, suffix: &str) -> String {
        format!("_headwater-sql-{}-{suffix}", self.service_id)
    }

    /// Returns the catalog log. The first call reads the catalog topic and starts the persistent
    /// queries.
    pub(crate) async fn catalog(self: &Arc<Self>) -> Result<&CatalogLog> {
        let open = async {
            self.context.register_principal().await?;
            let log = Arc::new(CatalogLog::open(&self.context, &self.name("catalog")).await?);
            (self.on_catalog_open)(self, &log);
            Ok(log)
        };
        self.catalog.get_or_try_init(|| open).await.map(Arc::as_ref)
    }

    /// The threads and the state database of the persistent queries. The first call starts the
    /// threads.
    pub(crate) async fn pool(&self) -> Result<&Pool> {
        let start = async || {
            let threads = self
                .context
                .settings()
                .value("query.persistent.threads")
                .to_string()
                .parse()
                .unwrap_or_else(|_| cores().min(MAX_DEFAULT_THREADS));
            let directory = self
                .context
                .state_directory()
                .await
                .map_err(|error| Failure::unavailable(error.to_string()))?;
            Pool::start(&self.context.clients().config()?, &directory, threads)
                .await
                .map_err(|error| Failure::unavailable(error.to_string()))
        };
        self.pool.get_or_try_init(start).await
    }

    /// Why a persistent query does not run on this server, or does not replace that of its view.
    pub(crate) fn query_error(&self, application: &str, id: &str) -> Option<String> {
        let error = self.persistent.get(application).and_then(|instance| instance.error);
        error.or_else(|| crate::mutex::lock(&self.switch_errors).get(id).cloned())
    }

    pub(crate) fn connect_url(&self) -> Result<String> {
        let configured = self.context.settings().text("connect.url").filter(|url| !url.is_empty());
        let url = configured
            .map(|url| url.trim_end_matches('/').to_owned())
            .or_else(|| self.context.url_of("connect"));
        url.ok_or_else(|| {
            Failure::statement("There is no Kafka Connect. Set headwater.sql.connect.url.")
        })
    }

    /// The credentials with which this server asks about sources: those of the services, so that a
    /// reader of a view needs no right on the cluster, or else the caller's.
    pub(crate) fn connect_authorization(
        &self,
        caller: Option<&HeaderValue>,
    ) -> Option<HeaderValue> {
        self.context.own_authorization().or_else(|| caller.cloned())
    }

    /// Sends a request to Kafka Connect, and fails unless it succeeds.
    pub(crate) async fn ask_connect(
        &self,
        authorization: Option<&HeaderValue>,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<Value> {
        let url = format!("{}{path}", self.connect_url()?);
        let (status, body) = self.send_as(authorization, method, &url, body).await?;
        if status.is_success() {
            return Ok(body);
        }

        // The client would take Connect's 401 for a failed authentication at the SQL service.
        let status =
            if status == StatusCode::UNAUTHORIZED { StatusCode::FORBIDDEN } else { status };
        let message = error_message(&body).unwrap_or_else(|| status.as_str().to_owned());
        Err(Failure::http(status, format!("Kafka Connect: {message}")))
    }

    /// Sends an HTTP request to another service or query server.
    pub(crate) async fn send_as(
        &self,
        authorization: Option<&HeaderValue>,
        method: Method,
        url: &str,
        body: Option<Value>,
    ) -> Result<(StatusCode, Value)> {
        let mut request = Request::builder()
            .method(method)
            .uri(url)
            .header(header::CONTENT_TYPE, "application/json");
        if let Some(authorization) = authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        let request = request.body(body.map(|body| body.to_string().into()).unwrap_or_default());
        let request = request
            .map_err(|error| Failure::unavailable(format!("The URL {url} is invalid: {error}")))?;
        let response = self.context.peers().send(request).await?;
        Ok((response.status(), serde_json::from_slice(response.body()).unwrap_or_default()))
    }

    fn write_metrics(&self, text: &mut Text) {
        const LOOKUPS: &str = "headwater_sql_key_lookups_total";
        self.processing_log.write_metrics(text);
        text.single(
            "headwater_sql_transient_queries",
            Kind::Gauge,
            "Running push and history queries.",
            self.transient.count(),
        );
        text.single(
            "headwater_sql_snapshot_leases",
            Kind::Gauge,
            "Snapshots of local state that queries on other servers are reading.",
            self.leases.count(),
        );
        text.single(
            "headwater_sql_copy_bytes",
            Kind::Gauge,
            "Disk space of the local copies of tables and views.",
            self.copies.space.disk_bytes(),
        );
        text.family(LOOKUPS, Kind::Counter, "Keys of pull queries, by where they were read.");
        let Lookups { local, forwarded, scanned, indexed_rows, scanned_rows } = &self.lookups;
        for (route, count) in [("local", local), ("forwarded", forwarded), ("scanned", scanned)] {
            text.sample(LOOKUPS, &[("route", route)], count.load(Ordering::Relaxed));
        }

        const ROWS: &str = "headwater_sql_state_rows_read_total";
        text.family(
            ROWS,
            Kind::Counter,
            "Rows that SELECTs have read from state, by index or scan.",
        );
        for (access, count) in [("index", indexed_rows), ("scan", scanned_rows)] {
            text.sample(ROWS, &[("access", access)], count.load(Ordering::Relaxed));
        }
    }
}

/// An authenticated request; an axum extractor.
pub(crate) struct Call {
    pub server: Arc<Server>,
    pub caller: Caller,
    /// The caller's credentials, if the host has checked them.
    pub authorization: Option<HeaderValue>,
    pub received_at: Instant,
    /// What the connection keeps between its statements, by type.
    pub extensions: Extensions,
    pub used_grants: access::UsedGrants,
    is_read_only: bool,
    producer: OnceCell<SharedProducer>,
}

/// The catalog with the definitions of the transaction to which a [`Call`] belongs.
#[derive(Clone)]
pub(crate) struct Uncommitted(pub Arc<State>);

impl FromRequestParts<Arc<Server>> for Call {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, server: &Arc<Server>) -> Result<Call> {
        let caller = Caller::from_request_parts(parts, server).await?;
        Ok(Call {
            server: Arc::clone(server),
            authorization: parts
                .headers
                .get(header::AUTHORIZATION)
                .filter(|_| caller.is_authenticated())
                .cloned(),
            received_at: Instant::now(),
            extensions: Extensions::new(),
            used_grants: Default::default(),
            is_read_only: parts.headers.contains_key(READ_ONLY),
            producer: OnceCell::new(),
            caller,
        })
    }
}

impl Call {
    /// A statement of a connection whose user has logged in once.
    pub(crate) fn of_login(server: &Arc<Server>, login: &Login) -> Call {
        Call::new(server, login.caller.clone(), login.authorization.clone())
    }

    /// Background work that runs as the services' principal.
    pub(crate) fn of_services(server: &Arc<Server>) -> Call {
        Call::new(server, server.context.own_caller(), server.context.own_authorization())
    }

    /// A call of the same user that can outlive this one, without what its connection keeps.
    pub(crate) fn detached(&self) -> Call {
        Call::new(&self.server, self.caller.clone(), self.authorization.clone())
    }

    fn new(server: &Arc<Server>, caller: Caller, authorization: Option<HeaderValue>) -> Call {
        Call {
            server: Arc::clone(server),
            caller,
            authorization,
            received_at: Instant::now(),
            extensions: Extensions::new(),
            used_grants: Default::default(),
            is_read_only: false,
            producer: OnceCell::new(),
        }
    }

    /// The SQL catalog. If the brokers are reachable, it is first refreshed to include every
    /// command that any server has acknowledged.
    pub(crate) async fn state(&self) -> Result<Arc<State>> {
        if let Some(Uncommitted(state)) = self.extensions.get() {
            return Ok(self.server.denials.apply(Arc::clone(state)));
        }
        Ok(self.server.denials.apply(self.server.catalog().await?.refreshed().await))
    }

    /// A producer with the caller's credentials.
    pub(crate) async fn producer(&self) -> Result<&SharedProducer> {
        let timeout = Duration::from_secs(20);
        let builder = self
            .caller
            .clients()
            .config()?
            .producer()
            .client_id("headwater-sql")
            .linger(Duration::ZERO);
        let builder =
            builder.request_timeout(timeout).delivery_timeout(timeout).set("max.block.ms", 5_000);
        Ok(self.producer.get_or_try_init(|| std::future::ready(builder.build())).await?)
    }

    pub(crate) fn require_writable(&self) -> Result<()> {
        match self.is_read_only {
            true => Err(Failure::http(
                StatusCode::FORBIDDEN,
                "This console is read-only (headwater.console.read.only).",
            )),
            false => Ok(()),
        }
    }

    pub(crate) async fn require(&self, operation: AclOperation, topic: &str) -> Result<()> {
        let recent = self.extensions.get::<RecentChecks>();
        if !recent.is_some_and(|recent| recent.has_passed(operation, topic)) {
            self.caller.require(operation, Resource::Topic(topic)).await?;
            recent.inspect(|recent| recent.note_passed(operation, topic));
        }
        Ok(())
    }

    /// The caller's permissions on topics that decide what a listing shows. A refusal is no denial.
    pub(crate) async fn may_on_listed_topics(
        &self,
        operation: AclOperation,
        topics: &[&str],
    ) -> Result<Vec<bool>> {
        let own = self.server.context.clients();
        Ok(self.caller.may_on_listed_topics(operation, topics, own).await?)
    }

    /// The catalog's topics that the caller may describe. Listings omit the objects that use any
    /// other topic.
    pub(crate) async fn visible_topics(&self, state: &State) -> Result<BTreeSet<String>> {
        let mut topics: Vec<&str> =
            state.catalog.collections().map(|source| source.topic.as_str()).collect();
        topics.push(&self.server.processing_log.topic);
        let allowed = self.may_on_listed_topics(AclOperation::Describe, &topics).await?;
        Ok(topics
            .into_iter()
            .zip(allowed)
            .filter(|(_, is_allowed)| *is_allowed)
            .map(|(it, _)| it.to_owned())
            .collect())
    }

    /// Sends an HTTP request to another service or query server, with the caller's credentials.
    pub(crate) async fn send(
        &self,
        method: Method,
        url: &str,
        body: Option<Value>,
    ) -> Result<(StatusCode, Value)> {
        self.server.send_as(self.authorization.as_ref(), method, url, body).await
    }
}

pub(crate) fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The address of a SQL server, as in a URL.
pub(crate) fn address(host: &str, port: u16) -> String {
    match host.contains(':') && !host.starts_with('[') {
        true => format!("[{host}]:{port}"),
        false => format!("{host}:{port}"),
    }
}

/// Percent-encodes a name for use as one segment of a URL path.
pub(crate) fn path_segment(name: &str) -> String {
    headwater_service_client::percent_encode_name(name).to_string()
}
