//! Gives a REST request access to Kafka and the schema registry with the caller's credentials.

use std::fmt::Write as _;
use std::sync::{Arc, OnceLock};

use axum::extract::{FromRequestParts, OriginalUri};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, header};
use headwater_client::shared::{EventStore, SharedAdmin, SharedDelivery, SharedProducer};
use headwater_client::{Record, RecordMetadata};
use headwater_host::{Caller, Context};
use headwater_serdes::RegistryClient;

use crate::encoded::Expansion;
use crate::error::{Error, ErrorKind, Result};
use crate::instances::Instances;
use crate::settings;
use crate::warnings::{QUOTED_DECIMAL, Warnings};

/// The most records in one produce request. It bounds the memory for their results.
pub(crate) const MAX_RECORDS: usize = 50_000;

/// The longest name that Kafka accepts for a topic.
const MAX_TOPIC_BYTES: usize = 249;

/// The characters that are percent-encoded in URLs: all except the unreserved characters of
/// RFC 3986.
const RESERVED: &percent_encoding::AsciiSet =
    &percent_encoding::NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// The state that all REST Proxy handlers share.
#[derive(Clone)]
pub(crate) struct Proxy {
    pub context: Context,
    pub instances: Arc<Instances>,
    pub expansion: Expansion,
    pub warnings: Arc<Warnings>,
}

pub(crate) struct Call {
    pub proxy: Proxy,
    pub caller: Caller,
    pub headers: HeaderMap,
    /// The service's path on the port that received the request, with the base path.
    prefix: String,
    warning: OnceLock<&'static str>,
}

impl FromRequestParts<Proxy> for Call {
    type Rejection = <Caller as FromRequestParts<Proxy>>::Rejection;

    async fn from_request_parts(
        parts: &mut Parts,
        proxy: &Proxy,
    ) -> std::result::Result<Call, Self::Rejection> {
        let caller = Caller::from_request_parts(parts, proxy).await?;
        let original = parts.extensions.get::<OriginalUri>();
        let prefix =
            original.and_then(|uri| uri.path().strip_suffix(parts.uri.path())).unwrap_or_default();
        Ok(Call {
            proxy: proxy.clone(),
            caller,
            headers: parts.headers.clone(),
            // A reverse proxy may have removed the base path. All ports accept it.
            prefix: format!("{}{prefix}", proxy.context.base_path()),
            warning: OnceLock::new(),
        })
    }
}

/// Wraps a Kafka client in a distinct type, so that the REST proxy gets its own entry in the
/// per-caller client cache that all services share.
#[derive(Clone)]
struct ProxyClient<T>(T);

impl Call {
    pub(crate) fn header(&self, name: HeaderName) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    pub(crate) fn warn_of_quoted_decimal(&self, topic: &str) {
        self.proxy.warnings.of_ambiguous_decimal(topic);
        self.warning.get_or_init(|| QUOTED_DECIMAL);
    }

    /// The `Warning` header of the response. Clients may reject an unknown field in its body.
    pub(crate) fn warning_header(&self) -> Option<[(HeaderName, String); 1]> {
        self.warning.get().map(|text| [(header::WARNING, format!("299 - \"{text}\""))])
    }

    /// The token with which the caller has authenticated, if any.
    pub(crate) fn bearer_token(&self) -> Option<&str> {
        let (scheme, token) = self.header(header::AUTHORIZATION)?.split_once(' ')?;
        let is_token = self.caller.is_authenticated() && scheme.eq_ignore_ascii_case("bearer");
        is_token.then(|| token.trim())
    }

    /// The absolute URL of a resource of this server.
    pub(crate) fn url(&self, segments: &[&str]) -> String {
        let context = &self.proxy.context;
        let mut url =
            match (context.settings().text("advertised.listeners"), self.header(header::HOST)) {
                (Some(url), _) => url.trim_end_matches('/').to_owned(),
                (None, Some(host)) => format!("{}://{host}{}", context.scheme(), self.prefix),
                (None, None) => context.advertised_url(),
            };
        for segment in segments {
            let _ = write!(url, "/{}", percent_encoding::utf8_percent_encode(segment, RESERVED));
        }
        url
    }

    pub(crate) fn admin(&self) -> Result<SharedAdmin> {
        Ok(self.caller.clients().admin()?)
    }

    pub(crate) fn registry(&self) -> Result<RegistryClient> {
        let context = &self.proxy.context;
        let settings = context.settings();

        let build = || {
            let url = settings
                .text("schema.registry.url")
                .map(str::to_owned)
                .or_else(|| context.url_of("registry"));
            let absent = || {
                ErrorKind::BadRequest
                    .with("There is no Schema Registry. Set headwater.rest.schema.registry.url.")
            };
            let mut builder = RegistryClient::builder(&url.ok_or_else(absent)?);
            let own_tls = settings.with_prefix("schema.registry.");
            for (name, value) in
                if own_tls.is_empty() { context.peers().trust_properties() } else { &own_tls }
            {
                builder = builder.set(&format!("schema.registry.{name}"), value);
            }

            // Forward the `Authorization` header only for authenticated callers, because anonymous
            // callers share one registry client.
            let authorization =
                self.header(header::AUTHORIZATION).filter(|_| self.caller.is_authenticated());
            builder = match (settings.text("schema.registry.basic.auth.user.info"), authorization) {
                (Some(user_info), _) => builder.set("basic.auth.user.info", user_info),
                (None, Some(authorization)) => builder.authorization(authorization),
                (None, None) => builder,
            };
            Ok::<_, Error>(ProxyClient(builder.build()?))
        };

        Ok(self.caller.clients().cached(build)?.0)
    }

    fn producer(&self) -> Result<SharedProducer> {
        let clients = self.caller.clients();
        let build = || {
            // Keep the producer's timeouts below the default HTTP request timeout of 30 s, so that
            // the caller gets a result for each record.
            let builder = clients
                .config()?
                .producer()
                .client_id("headwater-rest")
                .set("acks", "all")
                .set("linger.ms", 0);
            let builder = builder
                .set("max.block.ms", 5_000)
                .set("request.timeout.ms", 10_000)
                .set("delivery.timeout.ms", 20_000);
            let configured = settings::of_clients(self.proxy.context.settings(), "producer.");
            builder.set_all(&configured).build().map(ProxyClient)
        };
        Ok(clients.cached(build)?.0)
    }

    pub(crate) fn event_store(&self) -> Result<EventStore> {
        let clients = self.caller.clients();
        let build = || {
            // As for the producer, the timeouts are below that of an HTTP request.
            let builder = clients.config()?.event_store().client_id("headwater-rest");
            let builder = builder.set("request.timeout.ms", 10_000);
            builder.set("default.api.timeout.ms", 20_000).build().map(ProxyClient)
        };
        Ok(clients.cached(build)?.0)
    }

    /// Writes the valid records to `topic` in order, and returns a result for each element.
    pub(crate) async fn produce(
        &self,
        topic: &str,
        records: Vec<Result<Record>>,
    ) -> Result<Vec<Result<RecordMetadata>>> {
        let producer = self.producer()?;

        // Explicit partitions are checked first, because the producer would wait for a missing one.
        let partitions = match records
            .iter()
            .flatten()
            .any(|record| record.partition.is_some_and(|index| index != 0))
        {
            true => self.admin()?.describe_topic(topic).await?.partitions.len(),
            false => 1,
        };

        let mut results = Vec::with_capacity(records.len());
        let mut records = records.into_iter();
        // Send records one at a time until the topic is known to exist. If all were queued, each
        // would wait for a missing topic in turn, and could be written long after the HTTP
        // response.
        let mut topic_exists =
            records.len() > 1 && self.admin()?.describe_topic(topic).await.is_ok();
        while !topic_exists && let Some(record) = records.next() {
            let result = acknowledged(enqueue(&producer, partitions, record).await).await;
            topic_exists = result.is_ok();
            // After a retriable error, check that the topic exists, because the producer reports a
            // missing topic as a timeout.
            if result.as_ref().is_err_and(|error| error.kind == ErrorKind::Retriable) {
                self.admin()?.describe_topic(topic).await?;
                topic_exists = true;
            }
            results.push(result);
        }

        let mut deliveries = Vec::with_capacity(records.len());
        for record in records {
            deliveries.push(enqueue(&producer, partitions, record).await);
        }
        for delivery in deliveries {
            results.push(acknowledged(delivery).await);
        }
        Ok(results)
    }
}

async fn enqueue(
    producer: &SharedProducer,
    partitions: usize,
    record: Result<Record>,
) -> Result<SharedDelivery> {
    let record = record?;
    match record.partition {
        Some(index) if !usize::try_from(index).is_ok_and(|index| index < partitions) => {
            Err(no_partition(&record.topic, index))
        }
        _ => Ok(producer.enqueue(record).await?),
    }
}

async fn acknowledged(delivery: Result<SharedDelivery>) -> Result<RecordMetadata> {
    Ok(delivery?.await?)
}

pub(crate) fn no_partition(topic: &str, index: i32) -> Error {
    ErrorKind::PartitionNotFound.with(format!("Topic {topic} has no partition {index}."))
}

/// Checks the limits of a produce request before its records are converted.
pub(crate) fn check_request(topic: &str, count: usize) -> Result<()> {
    // Each record gets a copy of the name.
    if topic.len() > MAX_TOPIC_BYTES {
        return Err(ErrorKind::TopicNotFound
            .with(format!("A topic's name has at most {MAX_TOPIC_BYTES} characters.")));
    }

    match count {
        0 => Err(ErrorKind::InvalidBody.with("The request has no records.")),
        1..=MAX_RECORDS => Ok(()),
        _ => Err(ErrorKind::TooLarge
            .with(format!("A request may have at most {MAX_RECORDS} records. None was written."))),
    }
}
