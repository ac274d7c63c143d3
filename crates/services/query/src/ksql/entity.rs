//! Entities: the results of statements other than queries, as `/ksql` returns them.

use std::collections::{BTreeMap, BTreeSet};

use headwater_host::platform::connect::{BasicRunStatus, ConnectorStatus, RunProgress};
use headwater_host::platform::gaps::ConnectorGap;
use headwater_sql::{Severity, WarningCode};
use serde::Serialize;
use serde_json::Value;

use super::description::{
    CustomType, IndexSummary, QueryDescription, QuerySummary, SourceDescription, SourceSummary,
};
use super::{CommandStatus, EmptyList};

/// The result of one statement in a ksqlDB REST response: its entity, statement text and warnings.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StatementResult {
    #[serde(flatten)]
    pub entity: Entity,
    pub statement_text: String,
    pub warnings: Vec<Warning>,
}

#[derive(Serialize)]
pub(crate) struct Warning {
    pub message: String,
    #[serde(flatten)]
    pub about: Option<WarningSubject>,
}

/// Headwater's additions to a warning about a persistent query.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct WarningSubject {
    pub query_id: String,
    pub code: WarningCode,
    pub severity: Severity,
    pub acknowledged: bool,
}

impl From<String> for Warning {
    fn from(message: String) -> Warning {
        Warning { message, about: None }
    }
}

#[derive(Serialize)]
#[serde(tag = "@type", rename_all = "snake_case", rename_all_fields = "camelCase")]
pub(crate) enum Entity {
    #[serde(rename = "warning_entity")]
    Warning {
        message: String,
    },
    #[serde(rename = "currentStatus")]
    CurrentStatus {
        command_id: String,
        command_status: CommandStatus,
        command_sequence_number: u64,
    },
    TerminateQuery {
        query_id: String,
        was_terminated: bool,
    },
    AssertTopic {
        topic_name: String,
        exists: bool,
    },
    AssertSchema {
        subject: Option<String>,
        id: Option<i32>,
        exists: bool,
    },
    Streams {
        streams: Vec<SourceSummary>,
    },
    Tables {
        tables: Vec<SourceSummary>,
    },
    #[serde(rename = "tables")]
    Views {
        tables: Vec<SourceSummary>,
        #[serde(rename = "plainViews", skip_serializing_if = "Vec::is_empty")]
        plain_views: Vec<String>,
    },
    Indexes {
        indexes: Vec<IndexSummary>,
    },
    #[serde(rename = "sourceDescription")]
    SourceDescription {
        source_description: Box<SourceDescription>,
    },
    SourceDescriptions {
        source_descriptions: Vec<SourceDescription>,
    },
    Queries {
        queries: Vec<QuerySummary>,
    },
    #[serde(rename = "queryDescription")]
    QueryDescription {
        query_description: Box<QueryDescription>,
    },
    QueryDescriptions {
        query_descriptions: Vec<QueryDescription>,
    },
    KafkaTopics {
        topics: Vec<TopicSummary>,
    },
    Properties {
        properties: Vec<Property>,
        overwritten_properties: Vec<String>,
        default_properties: EmptyList,
    },
    Variables {
        variables: Vec<Variable>,
    },
    TypeList {
        types: BTreeMap<String, CustomType>,
    },
    FunctionNames {
        functions: Vec<FunctionSummary>,
    },
    DescribeFunction(FunctionDescription),
    ConnectorInfo {
        /// Connect's response, unchanged.
        info: Value,
        #[serde(skip)]
        name: String,
    },
    DropConnector {
        connector_name: String,
    },
    ConnectorList {
        connectors: Vec<ConnectorSummary>,
    },
    ConnectorPluginsList {
        connectors_plugins: Vec<PluginSummary>,
    },
    ConnectorDescription(Box<ConnectorDescription>),
    Sources {
        sources: Vec<ManagedStatus>,
    },
    Sinks {
        sinks: Vec<ManagedStatus>,
    },
    ManagedDescription {
        status: Box<ManagedStatus>,
        /// The connector's settings without passwords, if the caller may read them.
        settings: Option<BTreeMap<String, String>>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum ManagedState {
    /// Its last statement has not completed.
    Incomplete,
    /// Connect does not have its connector.
    Missing,
    Failed,
    Paused,
    Stopped,
    Retrying,
    Running,
    Starting,
}

/// The state of a source or sink.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ManagedStatus {
    pub name: String,
    pub connector: String,
    pub database: String,
    pub tables: Vec<ManagedTable>,
    pub state: ManagedState,
    /// The progress of a running snapshot.
    pub snapshot: Option<RunProgress>,
    /// The time from the last change's commit in the database until the source read it.
    pub delay_ms: Option<i64>,
    /// The log that the database keeps for a source's replication slot.
    pub retained_bytes: Option<i64>,
    /// The offsets that a sink has not committed.
    pub lag: Option<i64>,
    pub gaps: Vec<ConnectorGap>,
    pub problems: Vec<String>,
    /// The codes of its own problems, for programs.
    pub codes: BTreeSet<&'static str>,
    /// The user who has created or last adopted it.
    pub created_by: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ManagedTable {
    pub name: String,
    pub database_table: String,
    pub topic: String,
    /// The only columns that a source captures; empty for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TopicSummary {
    pub name: String,
    /// The number of replicas of each partition.
    pub replica_info: Vec<usize>,
}

#[derive(Serialize)]
pub(crate) struct Property {
    pub name: String,
    pub value: Option<String>,
    pub scope: &'static str,
    pub level: &'static str,
    pub editable: bool,
}

#[derive(Serialize)]
pub(crate) struct Variable {
    pub name: String,
    pub value: String,
}

#[derive(Serialize)]
pub(crate) struct FunctionSummary {
    pub name: String,
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub category: &'static str,
    /// The dialects that have a function of this name.
    pub dialects: Vec<&'static str>,
}

#[derive(Serialize)]
pub(crate) struct FunctionDescription {
    pub name: String,
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub author: &'static str,
    pub version: &'static str,
    pub path: &'static str,
    pub description: String,
    pub functions: Vec<Overload>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Overload {
    pub arguments: Vec<Argument>,
    pub return_type: &'static str,
    pub description: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Argument {
    pub name: &'static str,
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub description: &'static str,
    pub is_variadic: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ConnectorSummary {
    pub name: String,
    #[serde(rename = "type")]
    pub kind: String,
    pub class_name: String,
    pub state: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PluginSummary {
    pub class_name: String,
    #[serde(rename = "type")]
    pub kind: String,
    pub version: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ConnectorDescription {
    pub connector_class: String,
    /// The connector's status, exactly as Kafka Connect returned it.
    pub status: Value,
    #[serde(skip)]
    pub parsed_status: ConnectorStatus<BasicRunStatus>,
    pub sources: EmptyList,
    pub topics: Vec<String>,
}
