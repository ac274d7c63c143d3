//! Interprets the search server's response to a bulk request: the outcome of the request as a
//! whole, and of each document operation in it.

use headwater_connect_data::ConnectError;
use headwater_http_client::{Response, StatusCode, is_retriable};
use serde_json::Value;

use crate::action::{Action, Operation};
use crate::cluster::json;

/// The error types with which the server refuses a document or its action.
const MALFORMED_TYPES: [&str; 12] = [
    "action_request_validation_exception",
    "document_parsing_exception",
    "illegal_argument_exception",
    "invalid_index_name_exception",
    "json_parse_exception",
    "mapper_exception",
    "mapper_parsing_exception",
    "parse_exception",
    "routing_missing_exception",
    "script_exception",
    "strict_dynamic_mapping_exception",
    "x_content_parse_exception",
];
/// The message prefixes of an `illegal_argument_exception` that affects every document sent to an
/// index, rather than one invalid document. The server has no separate error types for them.
const INDEX_REASONS: [&str; 3] =
    ["no write index is defined", "pipeline with id", "only write ops with an op_type of create"];

/// The result of one document operation in an Elasticsearch or OpenSearch bulk request.
pub(crate) enum Outcome {
    Done {
        is_created: bool,
    },
    /// The search server rejected the write with a version conflict: the document already exists,
    /// or has the same or a later version.
    Conflict {
        why: String,
        stored_version: Option<i64>,
    },
    Malformed(String),
    Failed(ConnectError),
}

/// Whether the server rejected a whole bulk request because it is too large or contains a malformed
/// action.
pub(crate) fn is_refused(response: &Response) -> bool {
    match response.status {
        StatusCode::PAYLOAD_TOO_LARGE => true,
        StatusCode::BAD_REQUEST => json(response).is_ok_and(|body| is_malformed(&body["error"])),
        _ => false,
    }
}

fn is_malformed(error: &Value) -> bool {
    let reason = error["reason"].as_str().unwrap_or_default();
    MALFORMED_TYPES.iter().any(|kind| error["type"] == *kind)
        && !INDEX_REASONS.iter().any(|start| reason.starts_with(start))
}

/// Parses the stored version from a conflict error. The reason is searched from its end, because it
/// starts with the document id, which can be any text.
fn stored_version(error: &Value) -> Option<i64> {
    error["reason"].as_str()?.rsplit_once("current version [")?.1.split_once(']')?.0.parse().ok()
}

pub(crate) fn outcome(action: &Action, item: &Value) -> Outcome {
    let item = item.as_object().and_then(|item| item.values().next()).unwrap_or(&Value::Null);
    let status =
        item["status"].as_u64().and_then(|status| u16::try_from(status).ok()).unwrap_or_default();
    if matches!((status, action.operation), (200..300, _) | (404, Operation::Delete)) {
        return Outcome::Done { is_created: status == 201 };
    }

    let error = &item["error"];
    let index = &action.index;
    let kind = error["type"].as_str().unwrap_or_default();
    let reasons = Vec::from_iter(
        [error, &error["caused_by"]].into_iter().filter_map(|it| it["reason"].as_str()),
    );
    let why = format!("The index {index} responded {status} {kind}: {}", reasons.join(": "));

    // Treat a read-only, closed or deleted index as a retriable error, regardless of the HTTP
    // status.
    let is_unavailable = matches!(
        kind,
        "cluster_block_exception" | "index_closed_exception" | "index_not_found_exception"
    );
    match status {
        _ if is_unavailable || is_retriable(status) => {
            Outcome::Failed(ConnectError::retriable(why))
        }
        // Retry an update that conflicted with a concurrent writer, because it has not been
        // applied.
        409 if action.operation == Operation::Update => {
            Outcome::Failed(ConnectError::retriable(why))
        }
        409 => Outcome::Conflict { why, stored_version: stored_version(error) },
        400 if is_malformed(error) => Outcome::Malformed(why),
        // Retry other errors with status 400, which can be temporary, such as when the cluster is
        // at its shard limit.
        400 => Outcome::Failed(ConnectError::retriable(why)),
        _ => Outcome::Failed(ConnectError::fatal(why)),
    }
}
