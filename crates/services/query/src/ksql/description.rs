//! The JSON descriptions of types, streams, tables and queries in ksqlDB REST responses.
//! `typeText`, `lag`, `skippedRecords`, `guarantee`, `freshness` and `createdBy` are Headwater additions.

use std::collections::BTreeMap;

use headwater_sql::{Column, ColumnRole, Field, Type};
use serde::Serialize;

use super::EmptyList;
use crate::api::{Freshness, QueryState};

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SchemaInfo {
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub fields: Option<Vec<FieldInfo>>,
    pub member_schema: Option<Box<SchemaInfo>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parameters: Option<DecimalParameters>,
}

#[derive(Serialize)]
pub(crate) struct DecimalParameters {
    pub precision: u32,
    pub scale: u32,
}

impl From<&Type> for SchemaInfo {
    fn from(ty: &Type) -> Self {
        let mut info = Self { kind: ty.base_name(), ..Self::default() };
        match ty {
            Type::Array(member) | Type::Map(_, member) => {
                info.member_schema = Some(Box::new(member.as_ref().into()))
            }
            Type::Struct(fields) => {
                info.fields = Some(fields.iter().map(FieldInfo::from).collect())
            }
            &Type::Decimal { precision, scale } => {
                info.parameters = Some(DecimalParameters { precision, scale })
            }
            _ => {}
        }
        info
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FieldInfo {
    pub name: String,
    pub schema: SchemaInfo,
    pub type_text: String,
    /// The part of the record that holds the column: `KEY` or `HEADER`. Absent for a value column.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "type")]
    pub kind: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub header_key: Option<String>,
}

impl From<&Field> for FieldInfo {
    fn from(Field { name, ty, .. }: &Field) -> Self {
        Self {
            name: name.clone(),
            schema: ty.into(),
            type_text: ty.to_string(),
            kind: None,
            header_key: None,
        }
    }
}

impl From<&Column> for FieldInfo {
    fn from(column: &Column) -> Self {
        let (kind, header_key) = match &column.role {
            ColumnRole::Value => (None, None),
            ColumnRole::Key => (Some("KEY"), None),
            ColumnRole::Headers => (Some("HEADER"), None),
            ColumnRole::Header(key) => (Some("HEADER"), Some(key.clone())),
        };
        Self { kind, header_key, ..Self::from(&Field::new(&column.name, column.ty.clone())) }
    }
}

/// The description of a custom type that was defined with CREATE TYPE.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CustomType {
    #[serde(flatten)]
    pub schema: SchemaInfo,
    pub type_text: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SourceSummary {
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub name: String,
    /// The name of a renamed view, whose `name` is its key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shown_name: Option<String>,
    pub topic: String,
    pub key_format: &'static str,
    pub value_format: &'static str,
    pub is_windowed: bool,
    /// Set for a materialized view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub freshness: Option<Freshness>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SourceDescription {
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub name: String,
    pub topic: String,
    pub statement: String,
    pub extended: bool,
    pub fields: Vec<FieldInfo>,
    pub window_type: Option<&'static str>,
    pub key_format: &'static str,
    pub value_format: &'static str,
    /// The name of the timestamp column, or empty.
    pub timestamp: String,
    pub read_queries: Vec<QuerySummary>,
    pub write_queries: Vec<QuerySummary>,
    pub partitions: usize,
    pub replication: usize,
    pub statistics: &'static str,
    pub error_stats: &'static str,
    pub query_offset_summaries: EmptyList,
    pub source_constraints: EmptyList,
    pub cluster_statistics: EmptyList,
    pub cluster_error_stats: EmptyList,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub indexes: Vec<IndexSummary>,
}

#[derive(Serialize)]
pub(crate) struct IndexSummary {
    pub name: String,
    pub view: String,
    /// Each column with its direction, as in CREATE INDEX.
    pub columns: Vec<String>,
    /// Only in SHOW INDEXES, for a caller who may read the view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<IndexState>,
}

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum IndexState {
    Ready,
    Building,
    /// The view's query does not run, or its state is being restored.
    Unavailable,
}

impl From<&headwater_sql::Index> for IndexSummary {
    fn from(index: &headwater_sql::Index) -> IndexSummary {
        IndexSummary {
            name: index.name.clone(),
            view: index.view.clone(),
            columns: index.columns.iter().map(ToString::to_string).collect(),
            state: None,
        }
    }
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct QuerySummary {
    pub id: String,
    pub query_string: String,
    pub query_type: &'static str,
    pub state: QueryState,
    pub status_count: BTreeMap<QueryState, u32>,
    pub sinks: Vec<String>,
    pub sink_kafka_topics: Vec<String>,
    pub skipped_records: Option<u64>,
    /// The query's consumer lag. The JSON field is omitted for a transient query, and is null if
    /// the lag is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lag: Option<Option<i64>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created_by: Option<String>,
    /// Set for a materialized view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub freshness: Option<Freshness>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct QueryDescription {
    pub id: String,
    pub statement_text: String,
    pub query_type: &'static str,
    pub execution_plan: String,
    /// The query's window type. The JSON field is omitted for a transient query, and is null for a
    /// persistent query without a window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub window_type: Option<Option<&'static str>>,
    pub fields: Vec<FieldInfo>,
    pub sources: Vec<String>,
    pub sinks: Vec<String>,
    pub overridden_properties: BTreeMap<String, String>,
    pub topology: &'static str,
    pub ksql_host_query_status: BTreeMap<String, QueryState>,
    pub query_errors: Vec<QueryError>,
    pub tasks_metadata: EmptyList,
    /// The query's runtime status; absent when EXPLAIN describes a statement that is not running.
    #[serde(flatten)]
    pub status: Option<QueryStatus>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct QueryStatus {
    pub state: QueryState,
    pub consumer_group_id: String,
    /// For EXPLAIN, the records that an inner join with a table has dropped, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unmatched_records: Option<u64>,
    pub skipped_records: Option<u64>,
    pub guarantee: &'static str,
    pub lag: Option<i64>,
    /// Set for a materialized view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub freshness: Option<Freshness>,
    pub created_by: String,
    /// The issue time of the newest stored token of the owner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner_groups_confirmed_ms: Option<i64>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct QueryError {
    #[serde(rename = "type")]
    pub kind: &'static str,
    pub timestamp: i64,
    pub error_message: String,
}
