//! The routes and types of the console's HTTP API for schemas and the schema registry.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | any method, `/registry/{path}` | Confluent's REST API | the registry's status and body, also for errors (`error_code`, `message`) |
//! | `GET /schemas/{id}` | query [`SchemaQuery`] | [`SchemaOutline`] |
//! | `GET /topics/{topic}/schemas` | | [`TopicSchemas`] |
//!
//! The console forwards `/registry/…` to the registry beside it or to `schema.registry.url`, so
//! that a page needs no second origin. Without a registry the response is 501. Read-only mode
//! allows `GET` and `POST /registry/compatibility/…`.

use serde::{Deserialize, Serialize};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct SchemaQuery {
    /// A subject that selects the schema context in which the schema id is looked up. Without it,
    /// the default context is used.
    pub subject: Option<String>,
}

/// A schema as a table of fields.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SchemaOutline {
    pub id: i32,
    /// `AVRO`, `PROTOBUF` or `JSON`.
    pub schema_type: String,
    pub name: Option<String>,
    /// The schema's fields as a flat list, in which nested fields follow their parent.
    pub fields: Vec<SchemaField>,
    /// An example value for the schema, as JSON, which prefills the console's form for producing a
    /// record.
    pub example: String,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SchemaField {
    pub path: Vec<String>,
    /// The field's type, such as `string`, `null | long` or `array<Leg>`.
    pub field_type: String,
    /// The field's logical type, such as `timestamp-millis` or `decimal(9,2)`.
    pub logical_type: Option<String>,
    /// The field's default value, as JSON.
    pub default: Option<String>,
    pub doc: Option<String>,
}

/// The latest versions of the subjects `TOPIC-key` and `TOPIC-value`.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicSchemas {
    pub key: Option<SubjectVersion>,
    pub value: Option<SubjectVersion>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SubjectVersion {
    pub subject: String,
    pub version: i32,
    pub outline: SchemaOutline,
}
