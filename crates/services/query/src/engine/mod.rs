//! The blocking callbacks that the service provides to the planner and the queries of
//! `headwater-sql`.

mod missed_keys;
mod schemas;
mod spill;

use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use axum::http::HeaderValue;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_schema::{Schema, SchemaId};
use headwater_serdes::{RegistryClient, SchemaText, Version, block_on};
use headwater_sql::{
    Error, ErrorKind, ErrorPolicy, Host, ProcessingError, ProcessingErrorKind, SpillFile,
    WarningCode, WriterSchema,
};
use headwater_streams::topology::UnusableRecord;
use jiff::Timestamp;
use tokio::runtime::Handle;

use crate::diagnostics::unusable::Diagnostics;
use crate::diagnostics::warnings::{WarningCounts, with_count};
use crate::engine::missed_keys::MissedKeys;
use crate::engine::schemas::{Schemas, registry_error};
use crate::engine::spill::TemporaryFile;
use crate::failure::Failure;
use crate::mutex::lock;
use crate::server::access::UsedGrants;
use crate::server::{Call, Server};

pub(crate) fn random() -> u64 {
    RandomState::new().hash_one(())
}

/// Returns the Schema Registry URL and the `Authorization` header for it. Configured credentials
/// take precedence; the caller's `authorization` is used only for the registry in this process.
pub(crate) fn registry_access(
    server: &Server,
    authorization: Option<HeaderValue>,
) -> Option<(String, Option<HeaderValue>)> {
    let setting = |name| server.context.settings().text(name).filter(|text| !text.is_empty());
    let basic = |user_info| {
        HeaderValue::try_from(format!("Basic {}", BASE64_STANDARD.encode(user_info))).ok()
    };
    let configured = setting("schema.registry.basic.auth.user.info").and_then(basic);
    match setting("schema.registry.url") {
        Some(url) => Some((url.to_owned(), configured)),
        None => Some((server.context.url_of("registry")?, configured.or(authorization))),
    }
}

/// A connection to the registry and its schemas, which several statements of one user share.
#[derive(Clone, Default)]
pub(crate) struct SharedSchemas {
    registry: Arc<OnceLock<Result<RegistryClient, Error>>>,
    schemas: Arc<Schemas>,
}

/// The environment that the SQL engine uses for one statement or query.
pub(crate) struct QueryHost {
    server: Arc<Server>,
    pub diagnostics: Arc<Mutex<Diagnostics>>,
    pub query_id: String,
    authorization: Option<HeaderValue>,
    registry: Arc<OnceLock<Result<RegistryClient, Error>>>,
    /// The schemas of these topics are read through `own_registry`, as the services' principal.
    used_grants: UsedGrants,
    own_registry: OnceLock<Result<RegistryClient, Error>>,
    schemas: Arc<Schemas>,
    /// The registry's first refusal to send a record's schema.
    denial: OnceLock<Error>,
    /// The runtime that fetches schemas in the background. Until it is set, schema lookups block.
    background: OnceLock<Handle>,
    /// The source topics that a push or persistent query reads continuously.
    pub followed_topics: OnceLock<Vec<String>>,
    pub error_count: AtomicU64,
    pub first_error: OnceLock<String>,
    pub skipped_records: Arc<AtomicU64>,
    pub warning_counts: Arc<WarningCounts>,
    missed_keys: Mutex<MissedKeys>,
}

impl QueryHost {
    pub(crate) fn new(
        server: &Arc<Server>,
        query_id: &str,
        authorization: Option<HeaderValue>,
    ) -> Arc<QueryHost> {
        Arc::new(QueryHost {
            server: Arc::clone(server),
            diagnostics: Arc::default(),
            query_id: query_id.to_owned(),
            authorization,
            registry: Arc::default(),
            used_grants: UsedGrants::default(),
            own_registry: OnceLock::new(),
            schemas: Arc::default(),
            denial: OnceLock::new(),
            background: OnceLock::new(),
            followed_topics: OnceLock::new(),
            error_count: AtomicU64::new(0),
            first_error: OnceLock::new(),
            skipped_records: Arc::default(),
            warning_counts: Arc::default(),
            missed_keys: Mutex::default(),
        })
    }

    /// The host of a statement, with the call's [`SharedSchemas`] if it has any.
    pub(crate) fn of_call(call: &Call, query_id: &str) -> Arc<QueryHost> {
        let mut host = QueryHost::new(&call.server, query_id, call.authorization.clone());
        let own = Arc::get_mut(&mut host).expect("the host is new");
        own.used_grants = call.used_grants.clone();
        if let Some(SharedSchemas { registry, schemas }) = call.extensions.get::<SharedSchemas>() {
            (own.registry, own.schemas) = (Arc::clone(registry), Arc::clone(schemas));
        }
        host
    }

    /// Reports records that were deleted before the query could read them. They count as one
    /// skipped record.
    pub(crate) fn report_deleted(&self, topic: &str, message: String) {
        self.skipped_records.fetch_add(1, Ordering::Relaxed);
        self.warn(message.clone());
        let error = ProcessingError {
            kind: ProcessingErrorKind::Processing,
            message,
            topic: Some(topic.to_owned()),
        };
        self.server.processing_log.write(&self.query_id, &error);
    }

    /// Whether the query reads the processing log, directly or through other queries. It then
    /// writes no errors there, because each entry could cause another.
    fn follows_processing_log(&self) -> bool {
        self.followed_topics
            .get()
            .into_iter()
            .flatten()
            .any(|topic| self.server.processing_log.reaches(topic))
    }

    /// The warnings of a query that is still running. Counted ones are reported again at its end.
    pub(crate) fn warnings_so_far(&self) -> Vec<String> {
        let mut warnings = std::mem::take(&mut lock(&self.diagnostics).warnings);
        warnings.extend(self.warning_counts.messages());
        warnings
    }

    /// Returns and clears the query's warnings, including a summary of any record errors.
    pub(crate) fn take_warnings(&self) -> Vec<String> {
        let mut warnings = std::mem::take(&mut lock(&self.diagnostics).warnings);
        warnings.extend(self.warning_counts.take());
        if let (count @ 1.., Some(first)) =
            (self.error_count.swap(0, Ordering::Relaxed), self.first_error.get())
        {
            let log = match self.follows_processing_log() {
                true => "server's log".to_owned(),
                false => format!("topic {}", self.server.processing_log.topic),
            };
            warnings.push(format!("Errors in records: {count}; see the {log}. The first: {first}"));
        }
        warnings
    }

    /// Moves schema lookups to the background. Persistent queries share threads, so a query must
    /// retry its record later instead of blocking on a slow registry.
    pub(crate) fn look_up_schemas_in_background(&self) {
        self.background.get_or_init(Handle::current);
    }

    /// Returns the registry's denial if that has caused a query's failure. A format reports every
    /// failed lookup as unavailable, so that no record is skipped for it.
    pub(crate) fn explain(&self, failure: Failure) -> Failure {
        match self.denial.get() {
            Some(denial) if failure.message.contains(&denial.message) => denial.clone().into(),
            _ => failure,
        }
    }

    pub(crate) fn as_host(self: &Arc<Self>) -> Arc<dyn Host> {
        self.clone()
    }

    fn registry(&self) -> Result<&RegistryClient, Error> {
        self.registry_in(&self.registry, || self.authorization.clone())
    }

    /// The registry from which the schemas of a subject's records are read.
    fn registry_of(&self, subject: &str) -> Result<&RegistryClient, Error> {
        match subject.rsplit_once('-').is_some_and(|(topic, _)| self.used_grants.has(topic)) {
            true => {
                self.registry_in(&self.own_registry, || self.server.context.own_authorization())
            }
            false => self.registry(),
        }
    }

    fn registry_in<'a>(
        &self,
        cell: &'a OnceLock<Result<RegistryClient, Error>>,
        authorization: impl FnOnce() -> Option<HeaderValue>,
    ) -> Result<&'a RegistryClient, Error> {
        let connect = || {
            let (url, authorization) =
                registry_access(&self.server, authorization()).ok_or_else(|| {
                    Error::unavailable(
                        "This format needs a Schema Registry. Set \
                         headwater.sql.schema.registry.url.",
                    )
                })?;
            let mut builder = RegistryClient::builder(&url)
                .set("max.retries", "1")
                .set("missing.id.cache.ttl.sec", "10");
            builder =
                builder.set("http.connect.timeout.ms", "5000").set("http.read.timeout.ms", "25000");
            for (name, value) in self.server.context.peers().trust_properties() {
                builder = builder.set(&format!("schema.registry.{name}"), value);
            }
            if let Some(header) = authorization.as_ref().and_then(|header| header.to_str().ok()) {
                builder = builder.authorization(header);
            }
            builder.build().map_err(|error| Error::from_cause(ErrorKind::Unavailable, error))
        };
        cell.get_or_init(connect).as_ref().map_err(Clone::clone)
    }

    /// The texts of a subject's schemas, oldest first. There are none if one has been deleted.
    pub(crate) fn schema_history(&self, subject: &str) -> Result<Vec<String>, Error> {
        let registry = self.registry()?;
        let numbers = found(subject, block_on(registry.versions(subject)))?.unwrap_or_default();

        let mut texts = Vec::new();
        for number in 1..=numbers.into_iter().max().unwrap_or_default() {
            let version = block_on(registry.version(subject, Version::Number(number)));
            let Some(version) = found(subject, version)? else { return Ok(Vec::new()) };
            let id = SchemaId::Id(version.registration.id);
            let schema = block_on(registry.schema_in(&version.subject, id));
            let schema = schema.map_err(|error| registry_error(subject, error))?;
            texts.push(schema.parsed().canonical().to_string());
        }
        Ok(texts)
    }
}

fn found<T>(subject: &str, outcome: headwater_serdes::Result<T>) -> Result<Option<T>, Error> {
    match outcome {
        Err(error) if error.is_not_found() => Ok(None),
        outcome => outcome.map(Some).map_err(|error| registry_error(subject, error)),
    }
}

impl Host for QueryHost {
    /// Looks up a record's writer schema. Returns `None` if no registry is configured, so that
    /// bytes that only resemble a schema id do not stall a query.
    fn schema(&self, subject: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>, Error> {
        let Ok(registry) = self.registry_of(subject) else { return Ok(None) };
        self.schemas.get(registry, subject, id, self.background.get()).inspect_err(|error| {
            if error.kind == ErrorKind::Forbidden {
                self.denial.get_or_init(|| error.clone());
            }
        })
    }

    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>, Error> {
        let Ok(registry) = self.registry_of(subject) else { return Ok(None) };
        let Some(version) = found(subject, block_on(registry.version(subject, Version::Latest)))?
        else {
            return Ok(None);
        };
        let id = version.registration.id;
        Ok(found(subject, block_on(registry.schema_in(&version.subject, SchemaId::Id(id))))?
            .map(|schema| (id, schema.parsed().clone())))
    }

    fn versions(&self, subject: &str) -> Result<Vec<Arc<WriterSchema>>, Error> {
        let Ok(registry) = self.registry_of(subject) else { return Ok(Vec::new()) };
        self.schemas.versions(registry, subject, self.background.get())
    }

    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32, Error> {
        let text = SchemaText::new(schema.kind(), schema.canonical());
        let registered = block_on(self.registry()?.register(subject, &text, false));
        registered.map(|it| it.id).map_err(|error| {
            let error = registry_error(subject, error);
            Error { message: format!("Cannot register a schema in {subject}: {error}"), ..error }
        })
    }

    fn now_ms(&self) -> i64 {
        Timestamp::now().as_millisecond()
    }

    fn random(&self) -> u64 {
        random()
    }

    fn log(&self, error: ProcessingError) {
        let count = self.error_count.fetch_add(1, Ordering::Relaxed) + 1;
        self.first_error.get_or_init(|| error.message.clone());
        // Only a failed expression has no topic. Its record is used, so it is not counted as
        // skipped. A query that ends reports its errors in its response.
        if error.topic.is_none() && self.followed_topics.get().is_some() {
            self.warning_counts.add(
                WarningCode::ExpressionFailed,
                "An expression has failed, so its value is NULL or its condition is false. The \
                 processing log has the reasons.",
            );
        }

        if !self.follows_processing_log() {
            return self.server.processing_log.write(&self.query_id, &error);
        }
        self.server.processing_log.count_error();
        if count.is_power_of_two() {
            tracing::warn!(
                query = self.query_id,
                count,
                error = error.message,
                "a query downstream of the processing log cannot process a record"
            );
        }
    }

    fn unusable(&self, record: &UnusableRecord) -> ControlFlow<()> {
        let policy = lock(&self.diagnostics).policy;
        policy.decide(record.cause)?;
        self.skipped_records.fetch_add(1, Ordering::Relaxed);
        self.log(record.into());
        ControlFlow::Continue(())
    }

    fn skips_errors(&self) -> bool {
        lock(&self.diagnostics).policy == ErrorPolicy::Skip
    }

    fn spill_file(&self) -> io::Result<Box<dyn SpillFile>> {
        let context = &self.server.context;
        let directory = Handle::current().block_on(context.state_directory())?;
        let path = directory.join(format!("spill-{:016x}", random()));
        Ok(Box::new(TemporaryFile::create(
            &path,
            context.settings().size("query.max.spill.bytes"),
            self.server.copies.limits,
        )?))
    }

    fn warn(&self, message: String) {
        const MAX_WARNINGS: usize = 20;
        let warnings = &mut lock(&self.diagnostics).warnings;
        if warnings.len() < MAX_WARNINGS && !warnings.contains(&message) {
            warnings.push(message);
        }
    }

    /// Counts a warning. A continuous query may have no client that sees it, so the processing log
    /// gets the first occurrence, the tenth, the hundredth and so on.
    fn count_warning(&self, code: WarningCode, message: &str) {
        let count = self.warning_counts.add(code, message);
        let is_logged = count == 10_u64.pow(count.ilog10())
            && self.followed_topics.get().is_some()
            && !self.follows_processing_log();
        if is_logged {
            let kind = ProcessingErrorKind::Processing;
            let entry = ProcessingError { kind, message: with_count(message, count), topic: None };
            self.server.processing_log.write(&self.query_id, &entry);
        }
    }

    fn note_warning(&self, code: WarningCode, message: &str) {
        self.warning_counts.note(code, message);
        self.warn(message.to_owned());
    }

    fn note_missed_key(&self, table: &str, key: &[u8]) {
        lock(&self.missed_keys).insert(table, key);
    }

    fn take_missed_key(&self, table: &str, key: &[u8]) -> bool {
        lock(&self.missed_keys).remove(table, key)
    }

    fn warns_of_nonstandard_results(&self) -> bool {
        lock(&self.diagnostics).warns_of_nonstandard_results
    }
}
