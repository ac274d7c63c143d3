//! The Schema Registry, reached with a caller's credentials.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::body::Bytes;
use axum::http::{HeaderValue, Method, Request, Response, header};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_host::Context;
use headwater_runtime::sync::lock;
use headwater_schema::{JsonOptions, RecordCodec, SchemaId};
use headwater_serdes::RegistryClient;

use crate::api::{ApiError, ErrorKind};
use crate::error::Result;

/// How long the console reuses a schema registry client. Clients cache schemas, so a user who loses
/// a permission can still see them for this long.
const CLIENT_LIFETIME: Duration = Duration::from_secs(60);
const MAX_CLIENTS: usize = 32;
const TIMEOUT_MS: &str = "5000";

/// The console's schema registry clients, one for each set of credentials.
pub(crate) struct Registries {
    context: Context,
    url: Option<String>,
    /// The console's own `Authorization` header for the schema registry. If set, it is sent instead
    /// of the user's.
    own_authorization: Option<HeaderValue>,
    clients: Mutex<HashMap<Option<HeaderValue>, Arc<Registry>>>,
}

impl Registries {
    pub(crate) fn new(context: &Context) -> Self {
        let setting = |name| context.settings().text(name).filter(|text| !text.is_empty());
        let url = setting("schema.registry.url").map(|url| url.trim_end_matches('/').to_owned());
        let basic = |user_info| {
            HeaderValue::try_from(format!("Basic {}", BASE64_STANDARD.encode(user_info))).ok()
        };
        Self {
            context: context.clone(),
            url: url.or_else(|| context.url_of("registry")),
            own_authorization: setting("schema.registry.basic.auth.user.info").and_then(basic),
            clients: Mutex::default(),
        }
    }

    pub(crate) fn exists(&self) -> bool {
        self.url.is_some()
    }

    /// Whether the console uses its own credentials for all schema registry requests, so that the
    /// registry cannot distinguish users.
    pub(crate) fn shares_credentials(&self) -> bool {
        self.own_authorization.is_some()
    }

    pub(crate) fn of(&self, caller: Option<&HeaderValue>) -> Result<Arc<Registry>> {
        let absent = || {
            ApiError::new(
                ErrorKind::Unsupported,
                "There is no Schema Registry. Set headwater.console.schema.registry.url.",
            )
        };
        let url = self.url.clone().ok_or_else(absent)?;
        let authorization = self.own_authorization.as_ref().or(caller).cloned();

        let mut clients = lock(&self.clients);
        clients.retain(|_, registry| registry.created.elapsed() < CLIENT_LIFETIME);
        if let Some(registry) = clients.get(&authorization) {
            return Ok(Arc::clone(registry));
        }

        let mut builder = RegistryClient::builder(&url)
            .set("max.retries", "0")
            .set("missing.id.cache.ttl.sec", "5")
            .set("http.connect.timeout.ms", TIMEOUT_MS)
            .set("http.read.timeout.ms", TIMEOUT_MS);
        for (name, value) in self.context.peers().trust_properties() {
            builder = builder.set(&format!("schema.registry.{name}"), value);
        }
        if let Some(header) = authorization.as_ref().and_then(|header| header.to_str().ok()) {
            builder = builder.authorization(header);
        }
        let client = builder.build()?;

        let context = self.context.clone();
        let registry = Arc::new(Registry {
            client,
            context,
            url,
            authorization: authorization.clone(),
            created: Instant::now(),
        });
        if clients.len() < MAX_CLIENTS {
            clients.insert(authorization, Arc::clone(&registry));
        }
        Ok(registry)
    }
}

pub(crate) struct Registry {
    pub(crate) client: RegistryClient,
    context: Context,
    url: String,
    authorization: Option<HeaderValue>,
    created: Instant,
}

impl Registry {
    /// Forwards a REST request to the schema registry, and returns the response unchanged.
    pub(crate) async fn send(
        &self,
        method: Method,
        path_and_query: &str,
        body: Bytes,
    ) -> Result<Response<Bytes>> {
        let mut request =
            Request::builder().method(method).uri(format!("{}{path_and_query}", self.url));
        request = request.header(header::CONTENT_TYPE, "application/vnd.schemaregistry.v1+json");
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        let request = request.body(body).map_err(|error| {
            ApiError::invalid(format!("The registry's URL is invalid: {error}"))
        })?;
        Ok(self.context.peers().send(request).await?)
    }

    /// The codec for a schema id. Its JSON uses the declared Protobuf field names, which the
    /// schema's page also shows.
    pub(crate) async fn codec(&self, subject: &str, id: SchemaId) -> Result<RecordCodec> {
        let options = JsonOptions { protobuf_declared_names: true, ..JsonOptions::default() };
        Ok(self.client.schema_in(subject, id).await?.codec()?.clone().with_options(options))
    }
}
