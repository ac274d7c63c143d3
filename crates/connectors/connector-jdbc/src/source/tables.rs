//! Which tables are polled, and by which task.

use std::fmt;

use headwater_connect_data::java::full_match_regex;
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::Fields;
use headwater_database::{self as database, Connection, Dialect, TableName};
use regex::Regex;

use super::settings::{Settings, TableType, TablesConfig};

/// The task setting that lists the task's tables: comma-separated quoted names, as Confluent's
/// connector writes them.
const TABLES: &str = "tables";

/// The table or custom query that the source polls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    Table(TableName),
    Query(String),
}

impl Subject {
    /// The source partition, as Confluent's connector names it.
    pub(super) fn partition(&self) -> Fields {
        match self {
            Self::Table(name) => {
                Fields::new().with("protocol", "1").with("table", name.to_string())
            }
            Self::Query(_) => Fields::new().with("query", "query"),
        }
    }

    /// The SQL of the polling query's FROM clause.
    pub(super) fn relation(&self, dialect: Dialect) -> String {
        match self {
            Self::Table(name) => dialect.quote_table(name),
            // Put the closing parenthesis on a new line, because the user's query may end in a SQL
            // line comment.
            Self::Query(query) => format!("({query}\n) AS polled"),
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Table(name) => write!(f, "the table {name}"),
            Self::Query(_) => f.write_str("the query"),
        }
    }
}

pub(super) async fn discover(
    connection: &mut Connection,
    settings: &Settings,
) -> database::Result<Vec<TableName>> {
    let config = &settings.tables;
    let dialect = connection.dialect();
    let mut names = Vec::new();
    if config.types.contains(&TableType::Table) {
        names.extend(connection.table_names(false).await?);
    }
    // The table type VIEW also selects materialized views.
    if config.types.contains(&TableType::View) {
        names.extend(connection.table_names(true).await?);
    } else if config.types.contains(&TableType::MaterializedView) && dialect == Dialect::Postgres {
        let rows =
            connection.query("SELECT schemaname, matviewname FROM pg_catalog.pg_matviews").await?;
        names.extend(rows.into_iter().filter_map(|mut row| {
            Some(TableName { name: row.pop()?.into_text()?, schema: row.pop()?.into_text() })
        }));
    }

    let mut names = selected(names, dialect, settings)?;
    names.sort_by(|left, right| left.name.cmp(&right.name));
    match names.windows(2).find(|pair| pair[0].name == pair[1].name) {
        Some(pair) => Err(database::Error::fatal(format!(
            "the tables {} and {} would share a topic: choose one with table.whitelist",
            pair[0], pair[1]
        ))),
        None => Ok(names),
    }
}

/// Keeps the tables that the connector's lists and patterns select.
pub(super) fn selected(
    mut names: Vec<TableName>,
    dialect: Dialect,
    settings: &Settings,
) -> database::Result<Vec<TableName>> {
    let config = &settings.tables;
    let compile = |pattern: &str| full_match_regex(pattern).map_err(database::Error::fatal_from);
    let like =
        if dialect == Dialect::MySql { &config.catalog_pattern } else { &config.schema_pattern };
    let schemas = like
        .as_ref()
        .map(|like| compile(&regex::escape(like).replace('%', ".*").replace('_', ".")))
        .transpose()?;

    let TablesConfig {
        whitelist,
        blacklist,
        included_tables: included,
        excluded_tables: excluded,
        ..
    } = config;
    names.retain(|table| {
        let is_named = |entry: &String| {
            let named = TableName::parse(entry, dialect);
            *entry == table.name
                || named.is_ok_and(|it| {
                    it.name == table.name && (it.schema.is_none() || it.schema == table.schema)
                })
        };
        let matches = |pattern: &Regex| pattern.is_match(&table.to_string());
        (whitelist.is_empty() || whitelist.iter().any(is_named))
            && (included.is_empty() || included.iter().any(matches))
            && !blacklist.iter().any(is_named)
            && !excluded.iter().any(matches)
            && schemas
                .as_ref()
                .zip(table.schema.as_ref())
                .is_none_or(|(pattern, schema)| pattern.is_match(schema))
    });

    Ok(names)
}

pub(super) fn distribute(names: &[TableName], max_tasks: usize) -> Vec<Properties> {
    let tasks = max_tasks.min(names.len());
    let of_task = |task: usize| {
        let quoted: Vec<String> = names
            .iter()
            .skip(task)
            .step_by(tasks)
            .map(|name| Dialect::Postgres.quote_table(name))
            .collect();
        Properties::from([(TABLES.to_owned(), quoted.join(","))])
    };
    (0..tasks).map(of_task).collect()
}

pub(super) fn assigned(properties: &Properties, dialect: Dialect) -> Result<Vec<Subject>> {
    let mut is_quoted = false;
    let list = properties.get(TABLES).map_or("", String::as_str).split(move |c| {
        is_quoted ^= c == '"';
        c == ',' && !is_quoted
    });
    let table = |name| {
        TableName::parse(name, dialect)
            .map(Subject::Table)
            .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))
    };
    list.filter(|name| !name.is_empty()).map(table).collect()
}
