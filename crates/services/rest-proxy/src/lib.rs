//! The REST Proxy: Confluent's HTTP API for producing, consuming and managing topics.
//!
//! | File | Job |
//! | --- | --- |
//! | `v2/`, `v3/` | the routes and their bodies |
//! | `call.rs` | the clients of a request's caller |
//! | `format.rs` | keys and values between JSON and bytes |
//! | `instances.rs` | consumer instances: ownership, limit and expiry |
//!
//! **Invariants**
//! - Every request to a broker has the caller's own credentials, so the ACLs are the only
//!   authorization.
//! - A record is reported as written only after `acks=all`.
//! - A consumer instance commits no record that was not part of a response.

mod call;
mod error;
mod format;
mod instances;
mod v2;
mod v3;

use std::sync::Arc;

use axum::Router;
use axum::http::{Method, Uri};
use headwater_host::definition::{Definition, NULL, int, is, password, text};
use headwater_host::{Context, Service};

use crate::error::{Error, ErrorKind};

#[rustfmt::skip]
const SETTINGS: &[Definition] = &[
    text("advertised.listeners", NULL).doc("The URL of this server in responses. By default the one that the request used."),
    text("schema.registry.url", NULL).doc("The Schema Registry. By default the one that runs beside this service."),
    password("schema.registry.basic.auth.user.info", NULL).doc("USER:PASSWORD for that registry. By default the caller's credentials."),
    text("schema.registry.ssl.*", NULL).doc("TLS settings for that registry. By default the services' trust store."),
    int("consumer.instance.timeout.ms", is("300000")).at_least(1.0).doc("How long a consumer instance may be idle before it is closed."),
    int("consumer.request.timeout.ms", is("1000")).between(0.0, 10_000.0).doc("How long a request waits for records, unless it sets a timeout."),
    int("consumer.request.max.bytes", is("8388608")).at_least(1.0).doc("The most bytes of keys and values in a response with several records."),
    int("max.consumer.instances", is("256")).at_least(0.0).doc("The most consumer instances on one server."),
];

/// The definition of the REST proxy service.
pub static REST_PROXY: Service = Service {
    usual_port: Some(8082),
    is_usual_port_optional: true,
    url_variable: Some("KAFKA_REST_URL"),
    settings: SETTINGS,
    media_types: &[
        "application/json",
        "application/vnd.kafka.v2+json",
        "application/vnd.kafka.binary.v2+json",
        "application/vnd.kafka.json.v2+json",
        "application/vnd.kafka.avro.v2+json",
        "application/vnd.kafka.jsonschema.v2+json",
        "application/vnd.kafka.protobuf.v2+json",
    ],
    ..Service::new("rest", "/rest", start)
};

fn start(context: Context) -> Router {
    // Only v3 admin requests are audited; all others produce or consume.
    context.exempt_from_audit(|method, path| {
        !path.starts_with("/v3/") || method == Method::POST && path.contains("/records")
    });
    let instances = Arc::new(instances::Instances::new(context.clone()));
    v2::routes()
        .merge(v3::routes())
        .fallback(not_implemented)
        .with_state(call::Proxy { context, instances })
}

async fn not_implemented(method: Method, uri: Uri) -> Error {
    let path = uri.path();
    ErrorKind::NotImplemented.with(format!(
        "{method} {path} is not implemented. docs/develop/rest-proxy.md lists the routes."
    ))
}
