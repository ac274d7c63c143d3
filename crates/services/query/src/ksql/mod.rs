//! The request and response bodies of ksqlDB's REST API. JSON keys are written in sorted order: the
//! structs here declare their fields in that order, and statement results are sorted by
//! `to_sorted`.

pub(crate) mod description;
pub(crate) mod entity;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(crate) const V1_JSON: &str = "application/vnd.ksql.v1+json";
pub(crate) const DELIMITED: &str = "application/vnd.ksqlapi.delimited.v1";
/// The status reported for every stored command, because failed commands are never stored.
pub(crate) const SUCCESS: &str = "SUCCESS";

/// A list that ksqlDB's clients expect, and that is always empty here.
pub(crate) type EmptyList = [(); 0];

#[derive(Serialize)]
#[serde(tag = "@type")]
pub(crate) enum ErrorBody<'a> {
    #[serde(rename = "generic_error")]
    Generic { error_code: u32, message: &'a str },
    #[serde(rename = "statement_error")]
    Statement {
        /// The JSON results of the request's statements that ran before the failed one.
        entities: Vec<Value>,
        error_code: u32,
        message: &'a str,
        #[serde(rename = "statementText")]
        statement_text: &'a str,
    },
}

/// An item of the response of `/query`, other than a row or the final message.
#[derive(Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub(crate) enum QueryItem<'a> {
    Header {
        query_id: &'a str,
        schema: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        dialect: Option<&'static str>,
    },
    ErrorMessage(ErrorBody<'a>),
}

/// The first item of the response of `/query-stream`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StreamHeader<'a> {
    pub column_names: Vec<String>,
    pub column_types: Vec<String>,
    pub query_id: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dialect: Option<&'static str>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The last item of a query that has succeeded.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FinalMessage<'a> {
    pub final_message: &'a str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The response body of `GET /info`.
#[derive(Serialize)]
pub(crate) struct InfoResponse {
    #[serde(rename = "KsqlServerInfo")]
    pub info: ServerInfo,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ServerInfo {
    pub kafka_cluster_id: String,
    pub ksql_service_id: String,
    pub server_status: &'static str,
    pub version: &'static str,
}

/// The response body of the ksqlDB-compatible `GET /healthcheck` endpoint.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Health {
    pub details: HealthDetails,
    pub is_healthy: bool,
    pub server_state: &'static str,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct HealthDetails {
    pub command_runner: HealthCheck,
    pub kafka: HealthCheck,
    pub metastore: HealthCheck,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct HealthCheck {
    pub is_healthy: bool,
}

/// The response body of ksqlDB's `GET /status`: the status of each submitted statement, by command
/// id.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CommandStatuses {
    pub command_statuses: BTreeMap<String, &'static str>,
}

/// The execution status of a SQL statement, as `GET /status/ID` returns it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CommandStatus {
    pub message: String,
    /// The id of the command's query. The field appears only in a statement's response, and is null
    /// there if the command has no query.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub query_id: Option<Option<String>>,
    pub status: &'static str,
}

/// The request of `/close-query`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CloseQuery {
    pub query_id: String,
}

/// The first JSON object in an `/inserts-stream` request body, which names the target of the
/// inserts.
#[derive(Deserialize)]
pub(crate) struct InsertArguments {
    pub target: String,
}

/// The response of `/inserts-stream` for one row.
#[derive(Serialize)]
pub(crate) struct InsertAck {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_code: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    pub seq: usize,
    /// Whether `/inserts-stream` inserted the row: `ok` or `error`.
    pub status: &'static str,
}
