//! Schema Registry: version 8 of Confluent's REST API, run by the service host.
//!
//! | File | Job |
//! | --- | --- |
//! | `rest/` | one file per resource: request, authorization, response |
//! | `instance.rs` | where a request is served: reads here, writes at the leader |
//! | `store.rs` | the state, following `_schemas`, and fenced writes to that topic |
//! | `election.rs` | membership in the group that elects the leader; `machine/` has its protocol |
//!
//! **Invariants.** A write is acknowledged only after its records were read back from the topic.
//! Safety does not depend on the election: each writer fences the previous one at the broker, and
//! then decides on the whole log. No connection, topic or group exists before the first request,
//! and neither topic nor group before the first write.
//!
//! The rules for subjects and schemas are in `headwater-subjects`. Brokers are accessed only
//! through the Kafka client.

mod election;
mod failure;
mod instance;
mod machine;
mod report;
mod rest;
mod settings;
mod store;

use std::sync::Arc;

use headwater_host::Service;

/// The definition of the schema registry service.
pub const REGISTRY: Service = Service {
    usual_port: Some(8081),
    url_variable: Some("SCHEMA_REGISTRY_URL"),
    settings: settings::ROWS,
    media_types: rest::REQUEST_TYPES,
    error_response: failure::host_error_response,
    // Also serve these paths without the `/registry` prefix, because other instances learn only the
    // leader's host and port from the election.
    root_paths: &["/subjects", "/config", "/mode", "/contexts"],
    ..Service::new("registry", "/registry", |context| {
        context.exempt_from_audit(rest::is_lookup);
        let instance = Arc::new(instance::Instance::new(context));
        instance.context.add_report("registry", &instance, report::collect);
        rest::router(instance)
    })
};
