//! The REST Proxy: Confluent's HTTP API for producing, consuming and managing topics.
//!
//! | File | Job |
//! | --- | --- |
//! | `v2/`, `v3/` | the routes and their bodies |
//! | `call.rs` | the clients of a request's caller |
//! | `conditions.rs` | conditional appends with `If-Match` |
//! | `format.rs`, `conversion.rs` | keys and values between JSON and bytes |
//! | `schema_ids.rs` | which schema ids a topic accepts |
//! | `encoded.rs` | the limits on the size of converted records |
//! | `instance.rs` | one consumer instance: delivery, group membership and credentials |
//! | `instance/auto_commit.rs` | the default commits, which only a request for records makes |
//! | `instance/eviction.rs` | an idle instance that leaves its group, and its late commits |
//! | `instances.rs` | all consumer instances: ownership, limits and expiry |
//! | `settings.rs` | the settings, and those that are passed to Kafka clients |
//! | `warnings.rs` | the counted warnings |
//!
//! **Invariants**
//! - Everything that a caller reads or changes uses the caller's own credentials, so the ACLs are
//!   the only authorization.
//! - A record is reported as written only after `acks=all`.
//! - A consumer instance skips and commits no record until a connection has written a whole
//!   response with it. By default, the client must also have asked for further records.

mod added_partitions;
mod call;
mod conditions;
mod conversion;
mod encoded;
mod error;
mod format;
mod instance;
mod instances;
mod schema_ids;
mod settings;
mod v2;
mod v3;
mod warnings;

use std::sync::Arc;

use axum::Router;
use axum::http::{Method, Uri};
use headwater_host::{Context, Service};

use crate::error::{Error, ErrorKind};

/// The definition of the REST proxy service.
pub const REST_PROXY: Service = Service {
    usual_port: Some(8082),
    is_usual_port_optional: true,
    url_variable: Some("KAFKA_REST_URL"),
    settings: settings::SETTINGS,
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
    settings::warn_of_limits(context.settings());

    let warnings = Arc::new(warnings::Warnings::default());
    let counted = Arc::clone(&warnings);
    context.add_metrics(move |text| counted.write_metrics(text));

    let instances = Arc::new(instances::Instances::new(context.clone()));
    let expansion = encoded::Expansion::default();
    let proxy = call::Proxy { context, instances, expansion, warnings };
    v2::routes().merge(v3::routes()).fallback(not_implemented).with_state(proxy)
}

async fn not_implemented(method: Method, uri: Uri) -> Error {
    let path = uri.path();
    ErrorKind::NotImplemented.with(format!(
        "{method} {path} is not implemented. docs/develop/rest-proxy.md lists the routes."
    ))
}
