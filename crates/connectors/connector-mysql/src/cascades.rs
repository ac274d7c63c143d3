//! Foreign keys that cascade. The binlog lacks the rows that they change, so a new connector
//! refuses them, and one that has already run reports a gap.

use std::fmt::Display;

use headwater_change_events::gaps;
use headwater_connect_data::Result;
use headwater_connector_api::provisioning::OWNER;
use headwater_connector_api::{Problem, now_us};

use crate::ddl::cascades;
use crate::schema::TableId;
use crate::server::{Connection, Server};
use crate::session::Session;
use crate::settings::{ACCEPT_CASCADES, Settings};

pub const REMEDY: &str = "Create that key again without ON DELETE and ON UPDATE, and let the \
    application or a trigger change the rows.";

/// The errors of a new connector. A source of SQL has those of its statement instead.
pub async fn refusals(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    if settings.config.accepts_cascades || settings.config.properties.contains_key(OWNER) {
        return Ok(Vec::new());
    }

    let refusal = |id: &TableId| {
        let message = format!("{} {REMEDY} {}", cause(id), alternatives());
        Problem::error(ACCEPT_CASCADES, message)
    };
    Ok(cascading_tables(connection, settings, server).await?.iter().map(refusal).collect())
}

/// Each accepted table has its own warning, so that a new cascade changes the task's status.
pub async fn warnings(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<Problem>> {
    if !settings.config.accepts_cascades {
        return Ok(Vec::new());
    }

    let warning =
        |id: &TableId| Problem::warning(ACCEPT_CASCADES, format!("{} {REMEDY}", cause(id)));
    Ok(cascading_tables(connection, settings, server).await?.iter().map(warning).collect())
}

/// Reports the cascades that are not accepted, and makes the gaps of former ones repairable.
pub async fn report_gaps(connection: &mut Connection, session: &Session) -> Result<()> {
    let Session { settings, server, context, .. } = session;
    let position = format!("time {} µs", now_us());
    let tables = match settings.config.accepts_cascades {
        true => Vec::new(),
        false => cascading_tables(connection, settings, server).await?,
    };
    let tables = Vec::from_iter(tables.iter().map(TableId::to_string));

    let remedy = match settings.config.properties.contains_key(OWNER) {
        true => format!("{REMEDY} The source then reads the table again."),
        false => format!("{REMEDY} The gap can then be repaired. {}", alternatives()),
    };
    for table in &tables {
        let gap = gaps::undelivered(table, cause(table)).with_remedy(&remedy);
        context.report_gap(gap.at(&position));
    }

    // This report replaces that of the cascade, and can be repaired.
    for open in context.open_gaps() {
        let table = open.gap.subject.name().to_owned();
        if open.gap.cause == cause(&table) && !tables.contains(&table) {
            let cause = format!("A foreign key of {table} has changed rows without events.");
            context.report_gap(gaps::missed_changes(&table, cause).at(&position));
        }
    }
    Ok(())
}

/// Stored gaps are recognized by this sentence.
fn cause(table: &impl Display) -> String {
    format!("A foreign key of {table} cascades, and the rows that it changes have no events.")
}

fn alternatives() -> String {
    format!(
        "Otherwise exclude the table, or set {ACCEPT_CASCADES}=true if its consumers apply the \
         cascade themselves."
    )
}

/// The captured tables with a foreign key that changes their rows without events.
async fn cascading_tables(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
) -> Result<Vec<TableId>> {
    const CHILDREN: &str = "SELECT DISTINCT table_schema, table_name FROM \
                            information_schema.key_column_usage WHERE referenced_table_name IS NOT \
                            NULL ORDER BY 1, 2";

    if server.logs_cascades() || !settings.streams() {
        return Ok(Vec::new());
    }

    let mut tables = Vec::new();
    for [database, name] in connection.rows(CHILDREN).await? {
        let id = server.table_id(&database, &name);
        if !settings.captures(&id) {
            continue;
        }

        match connection.definition(&id).await {
            Ok((sql, _)) if !cascades(&sql).is_empty() => tables.push(id),
            Err(error) if error.is_retriable() => return Err(error),
            // The table may have been dropped meanwhile.
            _ => {}
        }
    }
    Ok(tables)
}
