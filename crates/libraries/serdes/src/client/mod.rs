//! The client of a schema registry's REST API.

mod bodies;
mod builder;
mod http;
mod json;
mod resolve;

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_client::config::Properties;
use headwater_schema::SchemaId;
use hyper::Method;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;

use crate::cache::Cache;
use crate::{Error, ResolvedSchema, Result, SchemaText};
use bodies::{CompatibilityBody, ConfigBody, SchemaBody, Usage, path_segment};
pub use builder::Builder;
use builder::CacheSettings;
use http::Http;
pub use json::JsonClient;
pub use resolve::topic_subject;

const MAX_CONCURRENT_REQUESTS: usize = 8;
/// The capacity of the cache that maps a subject and schema id to a registry context, as a multiple
/// of the schema cache's capacity.
const SUBJECTS_PER_SCHEMA: usize = 16;

/// A client of Headwater's schema registry, or of any other with Confluent's API. Clones share one
/// cache.
#[derive(Clone)]
pub struct RegistryClient(Arc<Shared>);

struct Shared {
    http: Arc<Http>,
    threads: Arc<Semaphore>,
    settings: CacheSettings,
    /// The schema context for each subject and schema id. Subjects in the same context share the
    /// parsed schema.
    contexts: Cache<(String, SchemaId), Arc<str>>,
    /// Cached schemas, by context and id. A parse failure is permanent, so it is cached too.
    schemas: Cache<(Arc<str>, SchemaId), Result<Arc<ResolvedSchema>>>,
    /// Cached lookups of missing schemas, by subject and id.
    missing: Cache<(String, SchemaId), (Instant, Error)>,
}

/// The identifiers by which records refer to a registered schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registration {
    /// The schema's id in this registry.
    pub id: i32,
    /// The schema's GUID; `None` for registries before version 8.
    pub guid: Option<[u8; 16]>,
}

/// Selects a version of a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// The newest version that is not deleted.
    Latest,
    /// A specific version number of the subject. The first version is 1.
    Number(i32),
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => f.write_str("latest"),
            Self::Number(number) => number.fmt(f),
        }
    }
}

/// A version of a subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubjectVersion {
    /// The subject under which the schema is registered.
    pub subject: String,
    /// The schema's version within the subject.
    pub version: i32,
    /// The schema's id and GUID.
    pub registration: Registration,
    /// The schema as the registry stores it.
    pub schema: SchemaText,
}

impl fmt::Debug for RegistryClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let urls: Vec<_> = self.0.http.endpoints.iter().map(|endpoint| &endpoint.url).collect();
        f.debug_tuple("RegistryClient").field(&urls).finish()
    }
}

impl RegistryClient {
    /// A client with default settings. `urls` are separated by commas; if one fails, the next is
    /// used.
    pub fn new(urls: &str) -> Result<Self> {
        Self::builder(urls).build()
    }

    /// Starts building a registry client with authentication, TLS or other settings.
    pub fn builder(urls: &str) -> Builder {
        Builder::new(urls)
    }

    /// A client for `schema.registry.url`, with the settings of [`Builder`].
    pub fn from_properties(properties: &Properties) -> Result<Self> {
        Self::builder(properties.get("schema.registry.url").map_or("", String::as_str))
            .properties(properties)
            .build()
    }

    fn with(http: Http, settings: CacheSettings) -> Self {
        Self(Arc::new(Shared {
            http: Arc::new(http),
            threads: Arc::new(Semaphore::new(MAX_CONCURRENT_REQUESTS)),
            contexts: Cache::new(settings.capacity.saturating_mul(SUBJECTS_PER_SCHEMA)),
            schemas: Cache::new(settings.capacity),
            missing: Cache::new(settings.capacity),
            settings,
        }))
    }

    /// How long a serializer uses the latest version of a subject before it asks again
    /// (`latest.cache.ttl.sec`).
    pub fn latest_ttl(&self) -> Duration {
        self.0.settings.latest_ttl
    }

    async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        path: String,
        body: String,
    ) -> Result<T> {
        let response = self.0.http.send(&self.0.threads, method, path, body).await?;
        serde_json::from_slice(&response).map_err(|error| {
            Error::Unavailable(format!(
                "The response is not that of a schema registry; check the URL ({error})."
            ))
        })
    }

    async fn get<T: DeserializeOwned>(&self, path: String) -> Result<T> {
        self.call(Method::GET, path, String::new()).await
    }

    /// The names of all subjects.
    pub async fn subjects(&self) -> Result<Vec<String>> {
        self.get("/subjects".to_owned()).await
    }

    /// The versions of a subject, in ascending order.
    pub async fn versions(&self, subject: &str) -> Result<Vec<i32>> {
        self.get(format!("/subjects/{}/versions", path_segment(subject))).await
    }

    /// Lists the subjects and versions that use the schema `id`. The id is looked up in the schema
    /// context of `subject`.
    pub async fn usages(&self, subject: &str, id: i32) -> Result<Vec<(String, i32)>> {
        let usages: Vec<Usage> =
            self.get_by_id(&format!("/schemas/ids/{id}/versions"), subject).await?;
        Ok(usages.into_iter().map(|it| (it.subject, it.version)).collect())
    }

    /// Lists the subjects that have the schema `id`, also as a soft-deleted version. The id is
    /// looked up in the schema context of `subject`.
    pub async fn subjects_of(&self, subject: &str, id: i32) -> Result<Vec<String>> {
        self.get_by_id(&format!("/schemas/ids/{id}/subjects?deleted=true"), subject).await
    }

    /// Like [`Self::lookup`] without normalization, but also finds a soft-deleted version.
    pub async fn lookup_with_deleted(
        &self,
        subject: &str,
        schema: &SchemaText,
    ) -> Result<SubjectVersion> {
        let path = format!("/subjects/{}?deleted=true", path_segment(subject));
        self.call::<SchemaBody>(Method::POST, path, bodies::request(schema))
            .await?
            .subject_version()
    }

    /// Deletes a subject and returns its versions. Its ids still resolve until it is deleted again
    /// with `permanent`.
    pub async fn delete_subject(&self, subject: &str, permanent: bool) -> Result<Vec<i32>> {
        let path = format!("/subjects/{}?permanent={permanent}", path_segment(subject));
        self.call(Method::DELETE, path, String::new()).await
    }

    /// One version of a subject.
    pub async fn version(&self, subject: &str, version: Version) -> Result<SubjectVersion> {
        let path = format!("/subjects/{}/versions/{version}", path_segment(subject));
        self.get::<SchemaBody>(path).await?.subject_version()
    }

    /// The latest version of every subject that starts with `prefix`.
    pub async fn latest_versions(&self, prefix: &str) -> Result<Vec<SubjectVersion>> {
        // Fetch in pages, because Confluent's registry limits a listing to 1,000 schemas.
        const PAGE: usize = 1000;

        let filter = if prefix.is_empty() {
            String::new()
        } else {
            format!("&subjectPrefix={}", path_segment(prefix))
        };
        let mut all: Vec<SubjectVersion> = Vec::new();
        loop {
            let path =
                format!("/schemas?latestOnly=true&offset={}&limit={PAGE}{filter}", all.len());
            let page = self
                .get::<Vec<SchemaBody>>(path)
                .await?
                .into_iter()
                .map(SchemaBody::subject_version);
            let page = page.collect::<Result<Vec<_>>>()?;

            // Stop if the first page is returned again, which means that the registry does not
            // support paging.
            if page.first() == all.first() {
                return Ok(all);
            }
            let is_last = page.len() != PAGE;
            all.extend(page);
            if is_last {
                return Ok(all);
            }
        }
    }

    /// Adds the schema to the subject, unless it is there already.
    pub async fn register(
        &self,
        subject: &str,
        schema: &SchemaText,
        normalize: bool,
    ) -> Result<Registration> {
        let path = format!("/subjects/{}/versions?normalize={normalize}", path_segment(subject));
        self.call::<SchemaBody>(Method::POST, path, bodies::request(schema)).await?.registration()
    }

    /// The version of the subject that has this schema.
    pub async fn lookup(
        &self,
        subject: &str,
        schema: &SchemaText,
        normalize: bool,
    ) -> Result<SubjectVersion> {
        let path = format!("/subjects/{}?normalize={normalize}", path_segment(subject));
        self.call::<SchemaBody>(Method::POST, path, bodies::request(schema))
            .await?
            .subject_version()
    }

    /// Checks a schema's compatibility with a subject without registering it. Returns the
    /// registry's incompatibility messages, or an empty list if it is compatible.
    pub async fn check(
        &self,
        subject: &str,
        schema: &SchemaText,
        normalize: bool,
    ) -> Result<Vec<String>> {
        let path = format!(
            "/compatibility/subjects/{}/versions?verbose=true&normalize={normalize}",
            path_segment(subject)
        );
        let verdict: CompatibilityBody =
            self.call(Method::POST, path, bodies::request(schema)).await?;
        let reasons = verdict.messages.filter(|messages| !messages.is_empty());
        Ok(if verdict.is_compatible {
            Vec::new()
        } else {
            reasons.unwrap_or_else(|| vec!["The registry gives no reason.".to_owned()])
        })
    }

    /// The compatibility level that applies to a subject, such as `BACKWARD`.
    pub async fn compatibility_level(&self, subject: &str) -> Result<Option<String>> {
        let config: ConfigBody =
            self.get(format!("/config/{}?defaultToGlobal=true", path_segment(subject))).await?;
        Ok(config.compatibility_level)
    }

    /// Sets the compatibility level of a subject, such as `NONE`.
    pub async fn set_compatibility_level(&self, subject: &str, level: &str) -> Result<()> {
        let path = format!("/config/{}", path_segment(subject));
        let body = serde_json::json!({ "compatibility": level }).to_string();
        self.call::<serde::de::IgnoredAny>(Method::PUT, path, body).await.map(drop)
    }
}
