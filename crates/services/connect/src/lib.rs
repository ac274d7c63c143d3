//! The Kafka Connect worker: a service of the host, `connect-standalone`, `connect-distributed`, or
//! one connector inside a command.
//!
//! | File | Job |
//! | --- | --- |
//! | `rest/` | Kafka Connect's REST API; `instance.rs` starts the worker at its first use |
//! | `config/` | a connector's settings: variables, validation, secrets |
//! | `store/` | the config, status and offsets topics, and the offsets file; gaps are stored with the offsets |
//! | `group/` | membership, the incremental assignment of tasks, and the workers' releases |
//! | `worker.rs`, `lifecycle.rs` | the worker's shared state, and the order in which it starts and stops |
//! | `herder.rs` | starts and stops tasks until they match the configurations and the assignment |
//! | `leader.rs` | task configurations, and fencing earlier tasks |
//! | `task/` | a running source or sink: offsets, transactions, errors |
//! | `gap_repair/` | repairs the gaps that need a comparison, and checks for suspected ones; `consumers.rs` finds a topic's consumers |
//! | `pipeline.rs`, `converters.rs` | a task's transforms and converters; `losses.rs` turns what they report into gauges, warnings and gaps |
//! | `iceberg.rs` | the topic of the Iceberg catalog, which `rest/iceberg.rs` serves |
//! | `java/` | Kafka's own worker as a child process, for Java plugins |
//! | `status/`, `status_publisher.rs` | the statuses of local connectors and tasks, and their records in the status topic |
//!
//! **Invariants**
//! - An offset is stored only after the records before it are durable: in Kafka for a source, in
//!   the external system or the dead-letter queue for a sink.
//! - A gap is stored before the offsets that pass it, and the end of its repair after the repair's
//!   records.
//! - A task that moves has stopped before its new owner starts. With exactly-once support, its
//!   producer is also fenced.
//! - An outage is retried and never skips a record. Any other error, or a panic, fails only its
//!   task.
//! - Messages pass through a connector's secrets before they reach a log, a status or a response.
//! - The service has no connection, thread, topic or group before its first use, unless it has Java
//!   plugins.
//!
//! Connectors are accessed only through `headwater-connector-api`, and the broker only through the
//! Kafka client.

mod capture;
mod changed_input;
mod clients;
mod config;
mod connector_file;
mod consumers;
mod converters;
mod embedded;
mod encoded;
mod features;
mod gap_repair;
mod group;
mod herder;
mod iceberg;
mod instance;
mod java;
mod leader;
mod lifecycle;
mod local_registry;
mod loggers;
mod losses;
mod metrics;
mod peers;
mod pipeline;
mod provisioning;
mod rest;
mod retained_log;
mod retry;
mod settings;
mod status;
mod status_publisher;
mod store;
mod task;
mod worker;
mod worker_file;

use headwater_connector_api::Plugin;
use headwater_host::{Context, Service};

pub use config::secrets::redact_setting;
pub use connector_file::NewConnector;
pub use embedded::{EmbeddedWorker, run_connector, run_connectors};
pub use features::OPTIONAL_CONNECTORS;
pub use loggers::{LogControl, control_log};
pub use worker_file::{run_distributed, run_standalone};

/// The definition of the Connect service, with no connector plugins. To add plugins, the executable
/// overrides the `start` field with a function that passes them to [`start`].
pub static CONNECT: Service = Service {
    usual_port: Some(8083),
    url_variable: Some("KAFKA_CONNECT_URL"),
    settings: settings::ROWS,
    root_paths: &["/iceberg"],
    ..Service::new("connect", "/connect", |context| start(context, &[]))
};

/// Starts the Connect service with these connector plugins, and returns its HTTP routes.
pub fn start(context: Context, connectors: &'static [Plugin]) -> axum::Router {
    context.exempt_from_audit(|method, path| {
        let is_catch_up =
            method == "POST" && path.starts_with("/provisioning/") && path.ends_with("/catch-up");
        is_catch_up
            || path == "/provisioning/source/tables"
            || path.starts_with("/connector-plugins/")
    });
    let instance = instance::Instance::start(context, settings::Mode::Service, connectors);
    rest::router(instance.clone()).merge(rest::iceberg::router(instance))
}
