//! What keeps the connector from working on a server, and what would surprise its user.

use headwater_connect_data::Result;
use headwater_connector_api::Problem;

use crate::server::{Connection, Server};
use crate::settings::Settings;

pub async fn validate(settings: &Settings) -> Result<Vec<Problem>> {
    let mut connection = Connection::open(settings).await?;
    let server = Server::inspect(&mut connection).await?;
    problems(&mut connection, settings, &server).await
}

pub async fn problems(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    let mut problems = server_problems(settings, server);
    if problems.iter().any(|problem| !problem.is_warning) {
        return Ok(problems);
    }
    match connection.position(server).await {
        Err(error) if !error.is_retriable() => {
            problems.push(Problem::error("database.user", error.message()))
        }
        other => drop(other?),
    }
    problems.extend(table_warnings(connection, settings, server).await?);
    Ok(problems)
}

fn server_problems(settings: &Settings, server: &Server) -> Vec<Problem> {
    let required = [
        ("log_bin", "ON"),
        ("binlog_format", "ROW"),
        ("binlog_row_image", "FULL"),
        ("binlog_row_value_options", ""),
        ("log_bin_compress", "OFF"),
    ];
    let mut problems = Vec::new();
    // A snapshot alone needs only a position.
    for (name, expected) in &required[..if settings.streams() { required.len() } else { 1 }] {
        let found = server.variable(name);
        if !found.is_empty() && found != *expected {
            let message =
                format!("The server has {name}={found}, and change capture needs {name}='{expected}'.");
            problems.push(Problem::error("database.hostname", message));
        }
    }
    if server.variable("server_id") == settings.server_id.to_string() {
        problems.push(Problem::error(
            "database.server.id",
            "database.server.id must differ from the server's own server_id.",
        ));
    }
    if server.is_mariadb && settings.common.config.boolean("include.query") {
        problems.push(Problem::error("include.query", "include.query is not supported with MariaDB."));
    }
    if !server.has_gtids {
        let message = "The server does not have gtid_mode=ON, so the connector cannot continue on another server after a failover.";
        problems.push(Problem::warning("database.hostname", message));
    }
    if server.variable("binlog_transaction_compression") == "ON" {
        let message =
            "With binlog_transaction_compression=ON each transaction must fit into the worker's memory.";
        problems.push(Problem::warning("database.hostname", message));
    }
    problems
}

async fn table_warnings(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    const CASCADES: &str = "SELECT constraint_schema, table_name FROM information_schema.referential_constraints \
        WHERE delete_rule IN ('CASCADE', 'SET NULL') OR update_rule IN ('CASCADE', 'SET NULL')";
    const UNSIGNED: &str = "SELECT table_schema, table_name FROM information_schema.columns WHERE column_type LIKE 'bigint%unsigned%'";
    let mut warnings = Vec::new();
    let first_captured = |rows: Vec<[String; 2]>| {
        rows.iter().map(|[database, name]| server.table_id(database, name)).find(|id| settings.captures(id))
    };
    if let Some(id) = first_captured(connection.rows(CASCADES).await?) {
        let message = format!(
            "A foreign key of {id} cascades. The binary log may lack the rows that a cascade changes, and they then have no events."
        );
        warnings.push(Problem::warning("table.include.list", message));
    }
    if !settings.modes.has_precise_unsigned
        && let Some(id) = first_captured(connection.rows(UNSIGNED).await?)
    {
        let message = format!(
            "{id} has a BIGINT UNSIGNED, whose values from 2^63 on become negative. bigint.unsigned.handling.mode=precise avoids that."
        );
        warnings.push(Problem::warning("bigint.unsigned.handling.mode", message));
    }
    Ok(warnings)
}
