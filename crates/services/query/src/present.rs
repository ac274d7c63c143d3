//! Renders a statement's result (a ksqlDB entity) as messages and tables, so that the SQL shell and
//! the console need to display only those.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::api::{ColumnInfo, ScriptEvent};
use crate::ksql::description::{
    FieldInfo, IndexSummary, QueryDescription, QuerySummary, SourceDescription, SourceSummary,
};
use crate::ksql::entity::{ConnectorDescription, Entity, ManagedStatus, StatementResult};

/// Receives the messages and tables of a result.
pub(crate) trait Presenter {
    fn event(&mut self, event: &ScriptEvent);

    /// Takes a row of the table whose header was the last event.
    fn listed_row(&mut self, cells: &[Value]);
}

type Output = dyn Presenter;

fn message(output: &mut Output, message: String) {
    output.event(&ScriptEvent::Message(message));
}

fn table(output: &mut Output, titles: &[&str], rows: Vec<Vec<Value>>) {
    let column = |(index, title): (usize, &&str)| {
        let is_number = rows.iter().any(|row| row[index].is_number());
        ColumnInfo {
            name: (*title).to_owned(),
            sql_type: if is_number { "BIGINT" } else { "STRING" }.to_owned(),
        }
    };
    output.event(&ScriptEvent::Header {
        columns: titles.iter().enumerate().map(column).collect(),
        live: false,
    });
    rows.iter().for_each(|row| output.listed_row(row));
    output.event(&ScriptEvent::End(String::new()));
}

/// The name that a state has in JSON.
fn name_of(state: impl serde::Serialize) -> String {
    serde_json::json!(state).as_str().unwrap_or_default().to_owned()
}

/// Converts a value to a single-line table cell. An absent value becomes an empty string.
fn cell(value: &(impl Clone + Into<Value>)) -> Value {
    match value.clone().into() {
        Value::Null => "".into(),
        Value::String(text) if text.contains('\n') => {
            text.split_whitespace().collect::<Vec<_>>().join(" ").into()
        }
        value => value,
    }
}

fn list<T, const N: usize>(
    output: &mut Output,
    items: &[T],
    titles: [&str; N],
    row: fn(&T) -> [Value; N],
) {
    table(output, &titles, items.iter().map(|item| row(item).into()).collect());
}

/// Outputs one `label: value` line for each entry, skipping entries with an empty value.
fn facts(output: &mut Output, facts: &[(&str, String)]) {
    let lines = facts
        .iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(label, value)| format!("{label}: {value}"));
    message(output, lines.collect::<Vec<_>>().join("\n"));
}

fn or_empty(value: Option<impl ToString>) -> String {
    value.map(|it| it.to_string()).unwrap_or_default()
}

fn fields(output: &mut Output, fields: &[FieldInfo]) {
    list(output, fields, ["COLUMN", "TYPE", "ROLE"], |it| {
        [cell(&it.name), cell(&it.type_text), cell(&it.kind)]
    });
}

fn sources(output: &mut Output, sources: &[SourceSummary]) {
    list(output, sources, ["NAME", "TOPIC", "KEY_FORMAT", "VALUE_FORMAT", "WINDOWED"], |it| {
        [
            cell(it.shown_name.as_ref().unwrap_or(&it.name)),
            cell(&it.topic),
            cell(&it.key_format),
            cell(&it.value_format),
            cell(&it.is_windowed),
        ]
    });
}

fn views(output: &mut Output, views: &[SourceSummary], plain_views: &[String]) {
    let titles =
        ["NAME", "TOPIC", "KEY_FORMAT", "VALUE_FORMAT", "WINDOWED", "STATE", "CAUSE", "AGE_MS"];
    let row = |view: &SourceSummary| {
        let freshness = view.freshness.as_ref();
        vec![
            cell(view.shown_name.as_ref().unwrap_or(&view.name)),
            cell(&view.topic),
            cell(&view.key_format),
            cell(&view.value_format),
            cell(&view.is_windowed),
            cell(&freshness.map(|freshness| freshness.state.name())),
            cell(&freshness.and_then(|freshness| freshness.cause.clone())),
            cell(&freshness.and_then(|freshness| freshness.age_ms)),
        ]
    };

    // A plain view has no topic and no state of its own.
    let plain = |name| [vec![cell(name)], vec![Value::Null; titles.len() - 1]].concat();
    table(output, &titles, views.iter().map(row).chain(plain_views.iter().map(plain)).collect());
}

fn indexes(output: &mut Output, indexes: &[IndexSummary]) {
    list(output, indexes, ["NAME", "VIEW", "COLUMNS", "STATE"], |index| {
        [
            cell(&index.name),
            cell(&index.view),
            cell(&index.columns.join(", ")),
            cell(&serde_json::json!(index.state)),
        ]
    });
}

fn source(output: &mut Output, source: &SourceDescription) {
    let SourceDescription { kind, name, topic, key_format, value_format, .. } = source;
    message(
        output,
        format!(
            "{kind} {name} in the topic {topic}, with {key_format} keys and {value_format} values"
        ),
    );
    fields(output, &source.fields);
    for index in &source.indexes {
        message(output, format!("Index {} ({})", index.name, index.columns.join(", ")));
    }
    if source.extended {
        let ids =
            |queries: &[QuerySummary]| Vec::from_iter(queries.iter().map(|it| &*it.id)).join(", ");
        let all = [
            ("Partitions", source.partitions.to_string()),
            ("Replicas", source.replication.to_string()),
            ("Window", or_empty(source.window_type)),
            ("Timestamp column", source.timestamp.clone()),
            ("Written by", ids(&source.write_queries)),
            ("Read by", ids(&source.read_queries)),
            ("Statement", source.statement.clone()),
        ];
        facts(output, &all);
    }
}

fn queries(output: &mut Output, queries: &[QuerySummary]) {
    list(output, queries, ["ID", "TYPE", "STATE", "LAG", "SINK", "STATEMENT", "SKIPPED"], |it| {
        [
            cell(&it.id),
            cell(&it.query_type),
            cell(&name_of(it.state)),
            cell(&it.lag),
            cell(&it.sinks.first().cloned()),
            cell(&it.query_string),
            cell(&it.skipped_records),
        ]
    });
}

fn query(output: &mut Output, query: &QueryDescription) {
    if let Some(status) = &query.status {
        let all = [
            ("Query", query.id.clone()),
            ("State", name_of(status.state)),
            (
                "Error",
                Vec::from_iter(query.query_errors.iter().map(|it| &*it.error_message)).join(", "),
            ),
            ("View", or_empty(status.freshness.as_ref())),
            ("Lag", or_empty(status.lag)),
            ("Skipped records", or_empty(status.skipped_records)),
            ("Unmatched records", or_empty(status.unmatched_records)),
            ("Guarantee", status.guarantee.to_owned()),
            ("Created by", status.created_by.clone()),
            ("Group", status.consumer_group_id.clone()),
            ("Statement", query.statement_text.clone()),
        ];
        facts(output, &all);
    }
    fields(output, &query.fields);
    message(output, query.execution_plan.clone());
}

fn connector(output: &mut Output, description: &ConnectorDescription) {
    let status = &description.parsed_status;
    let all = [
        ("Class", description.connector_class.clone()),
        ("State", status.connector.state.clone()),
        ("Error", or_empty(status.connector.trace.as_ref())),
        ("Topics", description.topics.join(", ")),
    ];
    facts(output, &all);
    list(output, &status.tasks, ["TASK", "STATE", "ERROR"], |it| {
        [cell(&it.id), cell(&it.state), cell(&it.trace)]
    });
}

fn snapshot_progress(source: &ManagedStatus) -> String {
    or_empty(source.snapshot.as_ref().map(|progress| {
        let total = or_empty(progress.total.map(|total| format!(" of {total}")));
        format!("{}: {}{total}", progress.description, progress.done)
    }))
}

fn managed_sources(output: &mut Output, sources: &[ManagedStatus]) {
    let titles =
        ["NAME", "DATABASE", "TABLES", "STATE", "SNAPSHOT", "DELAY_MS", "GAPS", "RETAINED_BYTES"];
    list(output, sources, titles, |it| {
        let tables = Vec::from_iter(it.tables.iter().map(|table| &*table.name)).join(", ");
        [
            cell(&it.name),
            cell(&it.database),
            cell(&tables),
            cell(&name_of(it.state)),
            cell(&snapshot_progress(it)),
            cell(&it.delay_ms),
            cell(&it.gaps.len()),
            cell(&it.retained_bytes),
        ]
    });
    sources.iter().for_each(|source| managed_problems(output, source));
}

fn managed_sinks(output: &mut Output, sinks: &[ManagedStatus]) {
    let titles = ["NAME", "FROM", "DATABASE", "TABLE", "STATE", "LAG", "GAPS", "CREATED_BY"];
    list(output, sinks, titles, |it| {
        [
            cell(&it.name),
            cell(&it.tables[0].name),
            cell(&it.database),
            cell(&it.tables[0].database_table),
            cell(&name_of(it.state)),
            cell(&it.lag),
            cell(&it.gaps.len()),
            cell(&it.created_by),
        ]
    });
    sinks.iter().for_each(|sink| managed_problems(output, sink));
}

fn managed_problems(output: &mut Output, status: &ManagedStatus) {
    let gaps = status.gaps.iter().map(|it| {
        let failure =
            or_empty(it.repair_error.as_ref().map(|it| format!(" Its repair has failed: {it}")));
        let subject = if it.subject.is_empty() { "all tables" } else { &it.subject };
        format!("Gap in {subject}: {}{failure} {}", it.cause, it.remedy)
    });
    for problem in status.problems.iter().cloned().chain(gaps) {
        message(output, format!("{}: {problem}", status.name));
    }
}

fn managed(
    output: &mut Output,
    status: &ManagedStatus,
    settings: Option<&BTreeMap<String, String>>,
) {
    let all = [
        ("Connector", status.connector.clone()),
        ("Database", status.database.clone()),
        ("State", name_of(status.state)),
        ("Snapshot", snapshot_progress(status)),
        ("Delay", or_empty(status.delay_ms.map(|ms| format!("{ms} ms")))),
        ("Lag", or_empty(status.lag)),
        ("Gaps", status.gaps.len().to_string()),
        ("Retained log", or_empty(status.retained_bytes.map(|bytes| format!("{bytes} bytes")))),
        ("Created by", or_empty(status.created_by.as_ref())),
    ];
    facts(output, &all);
    managed_problems(output, status);

    list(output, &status.tables, ["NAME", "DATABASE_TABLE", "TOPIC"], |it| {
        [&it.name, &it.database_table, &it.topic].map(cell)
    });
    if let Some(settings) = settings {
        list(output, &Vec::from_iter(settings), ["SETTING", "VALUE"], |it| [it.0, it.1].map(cell));
    }
}

pub(crate) fn present(result: &StatementResult, output: &mut Output) {
    result.warnings.iter().for_each(|warning| message(output, warning.message.clone()));

    match &result.entity {
        Entity::Streams { streams: all } | Entity::Tables { tables: all } => sources(output, all),
        Entity::Views { tables, plain_views } => views(output, tables, plain_views),
        Entity::Indexes { indexes: all } => indexes(output, all),
        Entity::SourceDescription { source_description } => source(output, source_description),
        Entity::SourceDescriptions { source_descriptions: all } => {
            all.iter().for_each(|it| source(output, it))
        }
        Entity::Queries { queries: all } => queries(output, all),
        Entity::QueryDescription { query_description } => query(output, query_description),
        Entity::QueryDescriptions { query_descriptions: all } => {
            all.iter().for_each(|it| query(output, it))
        }
        Entity::KafkaTopics { topics } => {
            list(output, topics, ["NAME", "PARTITIONS", "REPLICAS"], |it| {
                [
                    cell(&it.name),
                    it.replica_info.len().into(),
                    it.replica_info.first().copied().into(),
                ]
            })
        }
        Entity::Properties { properties, .. } => {
            list(output, properties, ["NAME", "VALUE"], |it| [cell(&it.name), cell(&it.value)])
        }
        Entity::Variables { variables } => {
            list(output, variables, ["NAME", "VALUE"], |it| [cell(&it.name), cell(&it.value)])
        }
        Entity::TypeList { types } => {
            let rows = types
                .iter()
                .map(|(name, it)| vec![name.as_str().into(), it.type_text.as_str().into()]);
            table(output, &["NAME", "TYPE"], rows.collect());
        }
        Entity::FunctionNames { functions } => {
            list(output, functions, ["NAME", "FAMILY"], |it| [cell(&it.name), cell(&it.category)])
        }
        Entity::DescribeFunction(function) => {
            let signatures: String =
                function.functions.iter().map(|it| it.description.clone() + "\n").collect();
            message(output, signatures + &function.description);
        }
        Entity::ConnectorList { connectors } => {
            list(output, connectors, ["NAME", "TYPE", "CLASS", "STATE"], |it| {
                [&it.name, &it.kind, &it.class_name, &it.state].map(cell)
            })
        }
        Entity::ConnectorPluginsList { connectors_plugins } => {
            list(output, connectors_plugins, ["CLASS", "TYPE", "VERSION"], |it| {
                [cell(&it.class_name), cell(&it.kind), cell(&it.version)]
            })
        }
        Entity::ConnectorDescription(description) => connector(output, description),
        Entity::Sources { sources } => managed_sources(output, sources),
        Entity::Sinks { sinks } => managed_sinks(output, sinks),
        Entity::ManagedDescription { status, settings } => {
            managed(output, status, settings.as_ref())
        }
        Entity::ConnectorInfo { name, .. } => {
            message(output, format!("Created the connector {name}."))
        }
        Entity::DropConnector { connector_name } => {
            message(output, format!("Dropped the connector {connector_name}."))
        }
        Entity::CurrentStatus { command_status, .. } => {
            message(output, command_status.message.clone())
        }
        Entity::TerminateQuery { query_id, .. } => {
            message(output, format!("Terminated {query_id}."))
        }
        Entity::AssertTopic { .. } | Entity::AssertSchema { .. } => {
            message(output, "The assertion holds.".to_owned())
        }
        Entity::Warning { message: text } => message(output, text.clone()),
    }
}
