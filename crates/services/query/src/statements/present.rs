//! An entity as messages and tables, which is all that the shell and the console have to show.

use serde_json::Value;

use crate::api::{ColumnInfo, ScriptEvent};
use crate::transient::Output;

/// The title of each column, and the JSON pointer to its value in a row.
type Columns = &'static [(&'static str, &'static str)];

const SOURCES: Columns = &[
    ("NAME", "/name"),
    ("TOPIC", "/topic"),
    ("KEY_FORMAT", "/keyFormat"),
    ("VALUE_FORMAT", "/valueFormat"),
    ("WINDOWED", "/isWindowed"),
];
const FIELDS: Columns = &[("COLUMN", "/name"), ("TYPE", "/typeText"), ("ROLE", "/type")];

/// Entities that are one list: their type, the list's field, and its columns.
#[rustfmt::skip]
const LISTS: &[(&str, &str, Columns)] = &[
    ("streams", "streams", SOURCES),
    ("tables", "tables", SOURCES),
    ("queries", "queries", &[("ID", "/id"), ("TYPE", "/queryType"), ("STATE", "/state"), ("LAG", "/lag"), ("SINK", "/sinks/0"), ("STATEMENT", "/queryString"), ("SKIPPED", "/skippedRecords")]),
    ("properties", "properties", &[("NAME", "/name"), ("VALUE", "/value")]),
    ("variables", "variables", &[("NAME", "/name"), ("VALUE", "/value")]),
    ("function_names", "functions", &[("NAME", "/name"), ("FAMILY", "/category")]),
    ("connector_list", "connectors", &[("NAME", "/name"), ("TYPE", "/type"), ("CLASS", "/className"), ("STATE", "/state")]),
    ("connector_plugins_list", "connectorsPlugins", &[("CLASS", "/className"), ("TYPE", "/type"), ("VERSION", "/version")]),
];

fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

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

fn list(output: &mut Output, columns: Columns, list: &Value) {
    let cell = |row: &Value, pointer: &str| match row.pointer(pointer) {
        None | Some(Value::Null) => "".into(),
        Some(Value::String(text)) if text.contains('\n') => {
            text.split_whitespace().collect::<Vec<_>>().join(" ").into()
        }
        Some(value) => value.clone(),
    };
    let rows = items(list)
        .iter()
        .map(|row| columns.iter().map(|(_, pointer)| cell(row, pointer)).collect())
        .collect();
    table(output, &columns.iter().map(|(title, _)| *title).collect::<Vec<_>>(), rows);
}

/// Lines of `label: value`, without those that have no value.
fn facts(output: &mut Output, facts: &[(&str, String)]) {
    let lines =
        facts.iter().filter(|(_, value)| !value.is_empty()).map(|(label, value)| format!("{label}: {value}"));
    message(output, lines.collect::<Vec<_>>().join("\n"));
}

fn joined(list: &Value, field: &str) -> String {
    items(list).iter().map(|item| text(&item[field])).collect::<Vec<_>>().join(", ")
}

fn source(output: &mut Output, source: &Value) {
    let of = |field: &str| text(&source[field]);
    message(
        output,
        format!(
            "{} {} in the topic {}, with {} keys and {} values",
            of("type"),
            of("name"),
            of("topic"),
            of("keyFormat"),
            of("valueFormat")
        ),
    );
    list(output, FIELDS, &source["fields"]);
    if source["extended"] == true {
        let (writers, readers) =
            (joined(&source["writeQueries"], "id"), joined(&source["readQueries"], "id"));
        let all = [
            ("Partitions", of("partitions")),
            ("Replicas", of("replication")),
            ("Window", of("windowType")),
            ("Timestamp column", of("timestamp")),
            ("Written by", writers),
            ("Read by", readers),
            ("Statement", of("statement")),
        ];
        facts(output, &all);
    }
}

fn query(output: &mut Output, query: &Value) {
    let of = |field: &str| text(&query[field]);
    let is_persistent = query.get("state").is_some();
    if is_persistent {
        let all = [
            ("Query", of("id")),
            ("State", of("state")),
            ("Error", joined(&query["queryErrors"], "errorMessage")),
            ("Lag", of("lag")),
            ("Skipped records", of("skippedRecords")),
            ("Guarantee", of("guarantee")),
            ("Created by", of("createdBy")),
            ("Group", of("consumerGroupId")),
            ("Statement", of("statementText")),
        ];
        facts(output, &all);
    }
    list(output, FIELDS, &query["fields"]);
    message(output, of("executionPlan"));
}

pub(crate) fn present(entity: &Value, output: &mut Output) {
    items(&entity["warnings"]).iter().for_each(|warning| message(output, text(&warning["message"])));
    let kind = entity["@type"].as_str().unwrap_or_default();
    if let Some((_, field, columns)) = LISTS.iter().find(|(known, ..)| *known == kind) {
        return list(output, columns, &entity[field]);
    }
    let at = |pointer: &str| entity.pointer(pointer).map(text).unwrap_or_default();
    match kind {
        "kafka_topics" => {
            let row = |topic: &Value| {
                vec![
                    topic["name"].clone(),
                    items(&topic["replicaInfo"]).len().into(),
                    topic["replicaInfo"][0].clone(),
                ]
            };
            table(
                output,
                &["NAME", "PARTITIONS", "REPLICAS"],
                items(&entity["topics"]).iter().map(row).collect(),
            );
        }
        "type_list" => {
            let types = entity["types"].as_object().into_iter().flatten();
            table(
                output,
                &["NAME", "TYPE"],
                types.map(|(name, ty)| vec![name.as_str().into(), ty["typeText"].clone()]).collect(),
            );
        }
        "sourceDescription" => source(output, &entity[kind]),
        "source_descriptions" => {
            items(&entity["sourceDescriptions"]).iter().for_each(|it| source(output, it))
        }
        "queryDescription" => query(output, &entity[kind]),
        "query_descriptions" => items(&entity["queryDescriptions"]).iter().for_each(|it| query(output, it)),
        "describe_function" => {
            let signatures: String =
                items(&entity["functions"]).iter().map(|it| text(&it["description"]) + "\n").collect();
            message(output, signatures + &at("/description"));
        }
        "connector_description" => {
            let topics = items(&entity["topics"]).iter().map(text).collect::<Vec<_>>().join(", ");
            let all = [
                ("Class", at("/connectorClass")),
                ("State", at("/status/connector/state")),
                ("Error", at("/status/connector/trace")),
                ("Topics", topics),
            ];
            facts(output, &all);
            list(
                output,
                &[("TASK", "/id"), ("STATE", "/state"), ("ERROR", "/trace")],
                &entity["status"]["tasks"],
            );
        }
        "currentStatus" => message(output, at("/commandStatus/message")),
        "connector_info" => message(output, format!("Created the connector {}.", at("/info/name"))),
        "drop_connector" => message(output, format!("Dropped the connector {}.", at("/connectorName"))),
        "terminate_query" => message(output, format!("Terminated {}.", at("/queryId"))),
        "assert_topic" | "assert_schema" => message(output, "The assertion holds.".to_owned()),
        _ => message(output, at("/message")),
    }
}
