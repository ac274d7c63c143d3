//! The SQL service, run by the service host: SQL on streams with ksqlDB's REST API.
//!
//! Each module imports only those that are listed below it.
//!
//! | Path | Job |
//! | --- | --- |
//! | `http/` | the HTTP entrance: ksqlDB's resources, and those for the shell and the console |
//! | `postgres/` | the PostgreSQL entrance: connections, transactions, prepared statements and cursors |
//! | `present.rs` | a statement's result as messages and tables |
//! | `subscriptions/` | SUBSCRIBE: one reader for each relation, its subscribers, and their positions |
//! | `statements/` | one statement: authorization, its effects, and its result |
//! | `statements/managed/` | sources and sinks: their steps in the catalog and in Connect, and the conversion of stored ones |
//! | `statements/definition/` | compares the scripts of `headwater apply` with the catalog, and exports it |
//! | `transient/` | push, pull and history queries, and PRINT; they write to an entrance's `RowSink` |
//! | `health/` | what keeps a pipeline from being current and exact: facts, findings, and their words at each entrance |
//! | `copies/` | keeps the local copies of a source's tables and views, and reads their cuts |
//! | `sink_denials.rs` | pauses a sink while a DENY applies to its owner |
//! | `persistent/` | the life cycle of persistent queries and views: their checks, instances of the Streams library, builds, indexes, replacement and cleanup |
//! | `topics/` | creates topics, inspects their settings and offsets, and reads and samples ranges |
//! | `engine/` | what `headwater-sql` calls back: the registry, temporary files, the log of bad records |
//! | `server/` | the state that all requests share, including the running queries; `peers.rs` announces this server and finds the others |
//! | `catalog/` | streams, tables, types and plans, following the catalog topic |
//! | `catalog/owners/` | the user who created each of them; their rights and grants, and the queries that a DENY pauses |
//! | `diagnostics/` | the policy for records that a query cannot use, their log, and the counted and stored warnings |
//! | `properties.rs`, `settings.rs`, `failure.rs` | a query's properties, the service's settings, and errors |
//! | `ksql/` | the results of statements, and the other bodies of ksqlDB's resources |
//!
//! **Invariants.** A SQL command takes effect only on the catalog version against which it was
//! planned and authorized, and is written only if all running servers and Connect workers read its
//! version. A transient query reads with its caller's credentials, unless a GRANT opens one of its
//! inputs, and no faster than the client reads the response. Only such a query, persistent ones and
//! local copies access users' topics as the services' principal. No topic or group is created before
//! the first command. When hosted with other
//! services, the SQL service starts no connection or thread before its first request.
//!
//! The SQL language is implemented in `headwater-sql`. Brokers are accessed only through the Kafka
//! client.

mod catalog;
mod copies;
mod diagnostics;
mod engine;
mod failure;
mod health;
mod http;
mod ksql;
mod mutex;
mod persistent;
mod postgres;
mod present;
mod properties;
mod server;
mod settings;
mod sink_denials;
mod statements;
mod subscriptions;
mod topics;
mod transient;

use std::sync::Arc;

use headwater_host::Service;
use headwater_host::platform::sql as api;

use catalog::{CatalogLog, owners};
use ksql::{DELIMITED, V1_JSON};
use persistent::{builds, cleanup, replacement};
use server::{Server, peers};
use statements::{all_tables, conversion, identities, new_members};

/// The definition of the SQL service.
pub const SQL: Service = Service {
    usual_port: Some(8088),
    url_variable: Some("KSQL_URL"),
    settings: settings::ROWS,
    media_types: &["application/json", V1_JSON, "application/vnd.ksql+json", DELIMITED],
    error_response: failure::host_error_response,
    token_path: Some(http::EVENTS_PATH),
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
        let server = Server::start(context, spawn_catalog_tasks);
        postgres::listen(&server);
        http::router(server)
    })
};

fn spawn_catalog_tasks(server: &Arc<Server>, log: &Arc<CatalogLog>) {
    owners::groups::spawn(&server.context, log);
    server.context.spawn("grants", |stop| {
        owners::grants::delete_ended(server.context.clone(), log.subscribe(), stop)
    });
    let states = owners::rights::subscribe(&server.context, &server.denials, log);
    server
        .context
        .spawn("queries", |stop| persistent::reconcile(Arc::clone(server), states.clone(), stop));
    server
        .context
        .spawn("replacements", |stop| replacement::run(Arc::clone(server), states.clone(), stop));
    server
        .context
        .spawn("sink-denials", |stop| sink_denials::run(Arc::clone(server), states.clone(), stop));
    server
        .context
        .spawn("offsets", |stop| persistent::offsets::keep(Arc::clone(server), states, stop));
    server.context.spawn("peers", |stop| peers::run(Arc::clone(server), Arc::clone(log), stop));
    server
        .context
        .spawn("conversion", |stop| conversion::run(Arc::clone(server), log.subscribe(), stop));
    server.context.spawn("stored-copies", |_| copies::resume(Arc::clone(server)));
    server
        .context
        .spawn("all-tables", |stop| all_tables::run(Arc::clone(server), log.subscribe(), stop));
    server
        .context
        .spawn("identities", |stop| identities::run(Arc::clone(server), log.subscribe(), stop));
    server
        .context
        .spawn("members", |stop| new_members::run(Arc::clone(server), log.subscribe(), stop));
    server.context.spawn("builds", |stop| builds::run(Arc::clone(server), log.subscribe(), stop));
    server.context.spawn("cleanup", |stop| cleanup::run(Arc::clone(server), log.subscribe(), stop));
}
