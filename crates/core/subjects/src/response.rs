//! Response bodies of the REST API.

#[cfg(test)]
mod tests;

use serde::Serialize;

use crate::{Definition, Entry, Guid, Mode, Subject};

/// One version of a subject in a REST response. Fields that the request itself specified, such as
/// the subject or the id, may be omitted.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct SchemaVersion<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(as = "Option<String>"))]
    pub subject: Option<&'a Subject>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<i32>,
    #[cfg_attr(test, ts(type = "string"))]
    pub guid: Guid,
    #[serde(flatten)]
    pub definition: &'a Definition,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_id: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ts: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted: Option<bool>,
}

impl<'a> From<&'a Entry> for SchemaVersion<'a> {
    fn from(entry: &'a Entry) -> Self {
        Self {
            subject: Some(&entry.subject),
            version: Some(entry.version),
            id: Some(entry.id),
            guid: entry.guid(),
            definition: &entry.definition,
            max_id: None,
            ts: entry.timestamp_ms,
            deleted: entry.timestamp_ms.map(|_| entry.deleted),
        }
    }
}

/// The response body of `POST /compatibility/subjects/SUBJECT/versions`.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct CompatibilityResult {
    pub is_compatible: bool,
    /// Present only with `verbose=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub messages: Option<Vec<String>>,
}

/// An item of `GET /schemas/ids/ID/versions`.
#[derive(Debug, Serialize)]
pub struct SubjectVersion<'a> {
    pub subject: &'a Subject,
    pub version: i32,
}

/// An item of `GET /schemas/guids/GUID/ids`.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct ContextId<'a> {
    pub context: &'a str,
    pub id: i32,
}

/// The response of every method of `/mode`.
#[derive(Debug, Serialize)]
pub struct ModeResponse {
    pub mode: Mode,
}
