//! The SQL service, run by the service host: SQL on streams with ksqlDB's REST API, and its
//! [`shell`] client.
//!
//! | Path | Job |
//! | --- | --- |
//! | `rest.rs` | ksqlDB's resources, and those for the shell and the console |
//! | `ksql/` | the request and response bodies of ksqlDB's resources |
//! | `statements/` | one statement: authorization, its effects, and its result |
//! | `statements/managed/` | sources and sinks: their steps in the catalog and in Connect |
//! | `server/` | the state that all requests share, including the running queries |
//! | `catalog.rs` | streams, tables, types and plans, following the catalog topic |
//! | `ownership.rs` | the user who created each stream, table, type and query |
//! | `query_rights.rs`, `owner_acls.rs`, `owner_groups.rs` | pause or report a persistent query whose owner has lost a right |
//! | `persistent.rs`, `cleanup.rs` | one instance of the Streams library for each persistent query, and what a terminated one leaves |
//! | `views.rs`, `replacement/` | the checks of a materialized view, and the switch to its next query |
//! | `transient/` | push, pull and history queries, and PRINT; they end with their response |
//! | `scan.rs` | reads and samples ranges of topics |
//! | `engine.rs`, `schemas.rs`, `spill.rs`, `processing_log.rs` | what `headwater-sql` calls back: the registry, temporary files, the log of bad records |
//! | `unusable.rs` | the policy for records that a query cannot use |
//!
//! **Invariants.** A SQL command takes effect only on the catalog version against which it was
//! planned and authorized. A transient query reads with its caller's credentials, and no faster
//! than the client reads the response. Only persistent queries access users' topics as the
//! services' principal. No topic is created before the first command. When hosted with other
//! services, the SQL service starts no connection or thread before its first request.
//!
//! The SQL language is implemented in `headwater-sql`. Brokers are accessed only through the Kafka
//! client.

mod acknowledgement;
mod catalog;
mod cleanup;
mod engine;
mod failure;
mod keys;
mod ksql;
mod missed_keys;
mod mutex;
mod new_topics;
mod offsets;
mod owner_acls;
mod owner_groups;
mod ownership;
mod persistent;
mod processing_log;
mod properties;
mod query_rights;
mod replacement;
mod report;
mod rest;
mod scan;
mod schemas;
mod server;
mod session_timeout;
mod settings;
pub mod shell;
mod spill;
mod statements;
mod table_topics;
mod topic_settings;
mod transient;
mod unusable;
mod views;
mod warnings;

use std::sync::Arc;

use headwater_host::Service;
use headwater_host::platform::sql as api;

use catalog::CatalogLog;
use ksql::{DELIMITED, V1_JSON};
use server::Server;

/// The definition of the SQL service.
pub const SQL: Service = Service {
    usual_port: Some(8088),
    url_variable: Some("KSQL_URL"),
    settings: settings::ROWS,
    media_types: &["application/json", V1_JSON, "application/vnd.ksql+json", DELIMITED],
    error_response: failure::host_error_response,
    // Also serve these paths without the service prefix, because ksqlDB clients and the streams
    // group address a server only by host and port.
    root_paths: &[
        "/ksql",
        "/query",
        "/query-stream",
        "/close-query",
        "/inserts-stream",
        "/status",
        "/info",
        "/healthcheck",
    ],
    ..Service::new("sql", "/sql", |context| {
        // Exempt the HTTP requests from auditing, because each SQL statement in them is audited
        // separately.
        context.exempt_from_audit(|_, _| true);
        rest::router(Server::start(context, spawn_catalog_tasks))
    })
};

fn spawn_catalog_tasks(server: &Arc<Server>, log: &CatalogLog) {
    owner_groups::spawn(server);
    let states = query_rights::subscribe(server, log);
    server
        .context
        .spawn("queries", |stop| persistent::reconcile(Arc::clone(server), states.clone(), stop));
    server
        .context
        .spawn("replacements", |stop| replacement::run(Arc::clone(server), states.clone(), stop));
    server
        .context
        .spawn("offsets", |stop| persistent::offsets::keep(Arc::clone(server), states, stop));
    server.context.spawn("cleanup", |stop| cleanup::run(Arc::clone(server), log.subscribe(), stop));
}
