//! The web console: its JSON API and its embedded pages, run by the service host. The pages'
//! sources are in `web/`.
//!
//! | Path | Job |
//! | --- | --- |
//! | `api/` | the JSON types, and in each header the routes |
//! | `routes/` | the handlers, one file per area |
//! | `records/` | scans, formats, downloads and imports |
//! | `history/` | the sampler, its store, and the pace of groups |
//! | `report/` | the problems of groups and dead-letter topics, for `/platform` |
//! | `resets.rs` | the offset resets that can be undone |
//! | `connect.rs` | requests to an existing Connect cluster |
//! | `kafka.rs`, `lag.rs` | requests to brokers with a caller's rights |
//! | `registry.rs`, `metrics.rs` | requests to the Schema Registry and to the nodes' metrics endpoints |
//!
//! **Invariants.** A console request reaches brokers only with its user's credentials. Data that
//! the background sampler collected with the services' credentials is returned only for resources
//! that the user may describe. Every topic scan holds a permit from a shared budget, ends when its
//! HTTP connection does, and is limited in bytes and time, except that a dead-letter redrive has no
//! limit and its preview only a time limit. Until the console is first used, it stores nothing and
//! samples only when a report is requested.
//!
//! The console accesses brokers only through the Kafka client and the metrics endpoint, so it also
//! works with Apache Kafka.

pub mod api;
mod assets;
mod clock;
mod connect;
mod console;
mod dead_letters;
mod error;
mod files;
mod history;
mod kafka;
mod lag;
mod log_bounds;
mod metrics;
mod records;
mod registry;
mod remote_reports;
mod report;
mod resets;
mod routes;
mod settings;
mod stream;

use axum::Router;
use headwater_host::{Context, Service};

pub use metrics::MetricsEndpoint;

/// The definition of the console service.
pub const CONSOLE: Service = Service {
    settings: settings::ROWS,
    media_types: &[
        "application/json",
        "application/vnd.schemaregistry.v1+json",
        "application/octet-stream",
    ],
    is_upload: routes::is_import,
    error_response: error::host_error_response,
    open_paths: Some(|path| routes::is_session(path) || !path.starts_with("/api/")),
    ..Service::new("console", "", |context| start(context, |_| Vec::new()))
};

/// Builds the router. `local_nodes` finds the metrics endpoints of a cluster's nodes on this
/// machine, by cluster id; it may block.
pub fn start(context: Context, local_nodes: fn(&str) -> Vec<MetricsEndpoint>) -> Router {
    context.exempt_from_audit(routes::is_exempt_from_audit);
    let console = console::Console::new(context, local_nodes);
    console.context.add_report(CONSOLE.name, &console, report::collect);
    if let Some(connect) = &console.external_connect {
        console.context.add_report(connect::SERVICE, connect, connect::ExternalConnect::report);
    }
    routes::router(console)
}
