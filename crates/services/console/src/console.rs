//! The console's shared state, and the per-request context that its HTTP handlers receive.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use headwater_host::platform::Report;
use headwater_host::{Caller, Context};

use crate::api::{ApiError, ErrorKind};
use crate::connect::ExternalConnect;
use crate::dead_letters::LetterCounts;
use crate::error::Result;
use crate::history::History;
use crate::kafka::Kafka;
use crate::lag::NextRecords;
use crate::metrics::{Metrics, MetricsEndpoint};
use crate::records::{Budget, Timelines};
use crate::registry::{Registries, Registry};
use crate::remote_reports;
use crate::resets::Resets;

const MAX_EXAMINATIONS: usize = 2;

pub(crate) struct Console {
    pub(crate) context: Context,
    pub(crate) budget: Budget,
    pub(crate) registries: Registries,
    pub(crate) external_connect: Option<Arc<ExternalConnect>>,
    pub(crate) letter_counts: LetterCounts,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) history: Arc<History>,
    pub(crate) timelines: Timelines,
    pub(crate) next_records: Arc<NextRecords>,
    pub(crate) resets: Resets,
    /// The topic of each redrive that is running.
    pub(crate) redrives: tokio::sync::watch::Sender<Vec<String>>,
    /// Limits the number of concurrent `doctor` checks that sample records.
    pub(crate) examinations: tokio::sync::Semaphore,
    /// Held while the file of saved searches is read and rewritten.
    pub(crate) saved_searches: tokio::sync::Mutex<()>,
}

impl Console {
    pub(crate) fn new(
        context: Context,
        local_nodes: fn(&str) -> Vec<MetricsEndpoint>,
    ) -> Arc<Self> {
        let metrics = Arc::new(Metrics::new(&context, local_nodes));
        let next_records = Arc::default();
        let history = Arc::new(History::new(
            context.clone(),
            Arc::clone(&metrics),
            Arc::clone(&next_records),
        ));

        let console = Arc::new(Self {
            budget: Budget::new(context.settings()),
            registries: Registries::new(&context),
            external_connect: ExternalConnect::new(&context).map(Arc::new),
            letter_counts: LetterCounts::default(),
            metrics,
            history,
            timelines: Timelines::default(),
            next_records,
            resets: Resets::default(),
            redrives: tokio::sync::watch::Sender::default(),
            examinations: tokio::sync::Semaphore::new(MAX_EXAMINATIONS),
            saved_searches: tokio::sync::Mutex::default(),
            context,
        });

        let resumed = Arc::clone(&console);
        tokio::task::spawn_blocking(move || {
            resumed.context.has_state().then(|| resumed.history.start())
        });
        console
    }

    pub(crate) fn is_read_only(&self) -> bool {
        self.context.settings().boolean("read.only")
    }

    /// Refuses a change in read-only mode.
    pub(crate) fn require_writable(&self) -> Result<()> {
        match self.is_read_only() {
            true => Err(ApiError::new(
                ErrorKind::ReadOnly,
                "This console is read-only (headwater.console.read.only).",
            )),
            false => Ok(()),
        }
    }
}

/// An authenticated request; an axum extractor.
#[derive(Clone)]
pub(crate) struct Call {
    pub(crate) console: Arc<Console>,
    pub(crate) caller: Caller,
    /// The Kafka client that has the caller's permissions.
    pub(crate) kafka: Kafka,
    pub(crate) authorization: Option<HeaderValue>,
    /// Whether the request has `force=true`, which permits damage to a source, view or sink.
    pub(crate) is_forced: bool,
}

impl Call {
    pub(crate) async fn report(&self) -> Result<Report> {
        let context = &self.console.context;
        let mut report = context.report_for(&self.caller).await?;
        remote_reports::add_to(&mut report, context, self.authorization.as_ref()).await;
        remote_reports::add_unmonitored(&mut report, &self.kafka).await;
        Ok(report)
    }

    /// A schema registry client with the caller's credentials. Fails with `Unsupported` if no
    /// registry is configured.
    pub(crate) fn registry(&self) -> Result<Arc<Registry>> {
        self.console.registries.of(self.authorization.as_ref())
    }
}

impl FromRequestParts<Arc<Console>> for Call {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, console: &Arc<Console>) -> Result<Self> {
        let caller = Caller::from_request_parts(parts, console).await?;
        console.history.start();
        // Forward the `Authorization` header only if the host verified it; otherwise it may hold a
        // reverse proxy's credentials.
        let authorization =
            parts.headers.get(header::AUTHORIZATION).filter(|_| caller.is_authenticated()).cloned();
        let kafka = Kafka::new(caller.clients().admin()?, caller.name());
        let query = parts.uri.query().unwrap_or_default();
        let is_forced = query.split('&').any(|parameter| parameter == "force=true");
        Ok(Self { console: Arc::clone(console), caller, kafka, authorization, is_forced })
    }
}
