//! Checks a MySQL server for problems: errors that prevent change capture, and warnings about
//! unexpected behaviour.

use headwater_change_events::{list, unmatched_entries_warning};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Context, Problem};

use crate::cascades;
use crate::log_filter::LogFilter;
use crate::rds::{self, KEEP_LOG, LOG_NOT_KEPT, Retention};
use crate::server::{Connection, Server};
use crate::settings::Settings;

const AFTER_A_GAP: &str = "A connector that has already run then needs a repair for the changes \
    that it has missed.";

pub async fn validate(settings: &Settings) -> Result<Vec<Problem>> {
    let mut connection = Connection::open(settings).await?;
    let server = Server::inspect(&mut connection).await?;
    let mut problems = problems(&mut connection, settings, &server).await?;
    problems.extend(cascades::refusals(&mut connection, settings, &server).await?);
    Ok(problems)
}

/// As [`report`], for the result of [`problems`]. The warnings that it no longer has end, such as
/// that of a missing table which has been created again.
pub fn report_all(problems: Vec<Problem>, context: &Context) -> Result<()> {
    let (warnings, errors): (Vec<_>, Vec<_>) = problems.into_iter().partition(|it| it.is_warning);
    context.replace_warnings("server", warnings.into_iter().map(|it| it.message).collect());
    report(errors, context)
}

/// Reports the problems found on the MySQL server: adds warnings to the task's status, and fails at
/// the first error.
pub fn report(problems: Vec<Problem>, context: &Context) -> Result<()> {
    for problem in problems {
        if !problem.is_warning {
            return Err(ConnectError::fatal(problem.message));
        }
        context.warn(problem.message);
    }
    Ok(())
}

pub async fn problems(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    let mut problems = log_problems(connection, settings, server).await?;
    if problems.iter().all(|problem| problem.is_warning) {
        problems.extend(table_warnings(connection, settings, server).await?);
        problems.extend(column_warnings(connection, settings, server).await?);
    }
    if settings.streams() && rds::retention(connection, server).await? == Retention::NotSet {
        let message = format!("{LOG_NOT_KEPT} Run: {KEEP_LOG};");
        problems.push(Problem::warning("database.hostname", message));
    }
    Ok(problems)
}

/// Finds the server settings that would keep changes of captured tables out of the binlog. A
/// running task repeats this check.
pub async fn log_problems(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    let mut problems = server_problems(settings, server);
    if problems.iter().any(|problem| !problem.is_warning) {
        return Ok(problems);
    }

    let filter = match LogFilter::read(connection, server).await {
        Err(error) if !error.is_retriable() => {
            return Ok(vec![Problem::error("database.user", error.message())]);
        }
        other => other?,
    };
    if !settings.streams() {
        return Ok(problems);
    }

    if let Some(name) = ["log_replica_updates", "log_slave_updates"]
        .into_iter()
        .find(|name| server.variable(name) == "OFF")
        && connection.is_replicating(server).await?
    {
        let message = format!(
            "The server is a replica, and its binary log lacks the replicated changes. Restart it \
             with {name}=ON. {AFTER_A_GAP}"
        );
        problems.push(Problem::error("database.hostname", message));
    }

    if !filter.is_empty() {
        let tables = connection.tables(server).await?.into_iter().map(|(id, _)| id);
        let names: Vec<_> = tables
            .filter(|id| settings.captures(id) && filter.hides(&id.database, server))
            .map(|id| id.to_string())
            .collect();
        problems.extend((!names.is_empty()).then(|| filtered_tables(&names, settings)));
    }

    Ok(problems)
}

/// Reports tables that the server's binlog filter excludes. Without an include list, that filter
/// selects the captured tables.
fn filtered_tables(names: &[String], settings: &Settings) -> Problem {
    let message = format!(
        "binlog-do-db or binlog-ignore-db keeps the changes of {} out of the binary log. Exclude \
         them, or restart the server without that filter. {AFTER_A_GAP}",
        list(names)
    );
    match settings.include_list() {
        Some(setting) => Problem::error(setting, message),
        None => Problem::warning("database.include.list", message),
    }
}

async fn column_warnings(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    if server.variable("binlog_row_metadata") == "FULL" {
        return Ok(Vec::new());
    }

    let sql = "SELECT table_schema, table_name, column_name FROM information_schema.columns WHERE \
               column_type LIKE '%?%'";
    let name = |[database, table, column]: [String; 3]| {
        let id = server.table_id(&database, &table);
        Some(format!("{id}.{column}"))
            .filter(|name| settings.captures(&id) && settings.common.columns.accepts(name))
    };
    let names: Vec<_> = connection.rows(sql).await?.into_iter().filter_map(name).collect();

    let message = format!(
        "The catalog shows ? for emoji in labels. Without binlog_row_metadata=FULL the stream does \
         too, for: {}.",
        list(&names)
    );
    Ok(Vec::from_iter((!names.is_empty()).then(|| Problem::warning("database.hostname", message))))
}

/// The server's variables that prevent change capture, each with the value that it needs.
pub fn wrong_variables(server: &Server) -> Vec<(&'static str, &'static str)> {
    let mut required = vec![
        ("log_bin", "ON"),
        ("binlog_format", "ROW"),
        ("binlog_row_image", "FULL"),
        ("binlog_row_value_options", ""),
        ("log_bin_compress", "OFF"),
    ];
    required.retain(|(name, expected)| !["", expected].contains(&server.variable(name)));
    required
}

fn server_problems(settings: &Settings, server: &Server) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (name, expected) in wrong_variables(server) {
        // A snapshot without streaming needs only a binlog position.
        if settings.streams() || name == "log_bin" {
            let found = server.variable(name);
            let message = format!(
                "The server has {name}={found}, and change capture needs {name}='{expected}'."
            );
            problems.push(Problem::error("database.hostname", message));
        }
    }

    if server.variable("server_id") == settings.config.connection.server_id.to_string() {
        problems.push(Problem::error(
            "database.server.id",
            "database.server.id must differ from the server's own server_id.",
        ));
    }
    if server.is_mariadb && settings.config.includes_queries {
        problems
            .push(Problem::error("include.query", "include.query is not supported with MariaDB."));
    }

    if settings.config.database_whitelist.is_some() {
        let message = "database.whitelist selects the databases unless database.include.list is \
                       set, but Debezium 2.0 and later ignore it. Rename or remove it.";
        problems.push(Problem::warning("database.whitelist", message));
    }
    if !server.has_gtids {
        let message = "The server does not have gtid_mode=ON, so the connector cannot continue on \
                       another server after a failover.";
        problems.push(Problem::warning("database.hostname", message));
    }
    if server.variable("binlog_transaction_compression") == "ON" {
        let message = "With binlog_transaction_compression=ON each transaction must fit into the \
                       worker's memory.";
        problems.push(Problem::warning("database.hostname", message));
    }

    problems
}

async fn table_warnings(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    let mut warnings = Vec::new();
    let include = &settings.common.tables.include;
    if !include.is_empty() {
        let tables = connection.tables(server).await?.into_iter().map(|(id, _)| id);
        let names =
            Vec::from_iter(tables.filter(|id| settings.captures(id)).map(|id| id.to_string()));
        let message = unmatched_entries_warning(include, &names);
        warnings.extend(message.map(|message| Problem::warning("table.include.list", message)));
    }

    warnings.extend(cascades::warnings(connection, settings, server).await?);

    Ok(warnings)
}
