//! The JSON request and response bodies, and the URL paths, of the schema registry's REST API.

use headwater_schema::SchemaType;
use serde::{Deserialize, Serialize};

use super::{Registration, SubjectVersion};
use crate::{Error, Reference, Result, SchemaText};

/// A registry response that describes a schema. Which fields are present depends on the request and
/// on the registry's version.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SchemaBody {
    pub subject: Option<String>,
    version: Option<i32>,
    id: Option<i32>,
    guid: Option<String>,
    schema_type: Option<String>,
    references: Option<Vec<Reference>>,
    schema: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Usage {
    pub subject: String,
    pub version: i32,
}

#[derive(Deserialize)]
pub(super) struct CompatibilityBody {
    pub is_compatible: bool,
    pub messages: Option<Vec<String>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ConfigBody {
    pub compatibility_level: Option<String>,
}

fn missing(member: &str) -> Error {
    Error::Unavailable(format!("The response of the schema registry has no '{member}'."))
}

impl SchemaBody {
    pub fn registration(&self) -> Result<Registration> {
        let guid = self
            .guid
            .as_ref()
            .and_then(|guid| u128::from_str_radix(&guid.replace('-', ""), 16).ok());
        Ok(Registration {
            id: self.id.ok_or_else(|| missing("id"))?,
            guid: guid.map(u128::to_be_bytes),
        })
    }

    pub fn text(self) -> Result<SchemaText> {
        let name = self.schema_type.as_deref().unwrap_or("AVRO");
        let unknown = || Error::Schema(format!("The schema has the unknown type {name}."));
        Ok(SchemaText {
            format: SchemaType::from_name(name).ok_or_else(unknown)?,
            text: self.schema.ok_or_else(|| missing("schema"))?,
            references: self.references.unwrap_or_default(),
        })
    }

    pub fn subject_version(mut self) -> Result<SubjectVersion> {
        Ok(SubjectVersion {
            subject: self.subject.take().ok_or_else(|| missing("subject"))?,
            version: self.version.ok_or_else(|| missing("version"))?,
            registration: self.registration()?,
            schema: self.text()?,
        })
    }
}

/// Serializes a schema as a request body. Fields with default values are omitted, because old
/// registries reject unknown fields.
pub(super) fn request(schema: &SchemaText) -> String {
    #[derive(Serialize)]
    #[serde(rename_all = "camelCase")]
    struct Request<'a> {
        schema: &'a str,
        #[serde(skip_serializing_if = "Option::is_none")]
        schema_type: Option<&'a str>,
        #[serde(skip_serializing_if = "<[_]>::is_empty")]
        references: &'a [Reference],
    }
    let schema_type = (schema.format != SchemaType::Avro).then(|| schema.format.as_str());
    let request = Request { schema: &schema.text, schema_type, references: &schema.references };
    serde_json::to_string(&request).expect("the request has only strings and integers")
}

pub(super) fn path_segment(text: &str) -> String {
    headwater_service_client::percent_encode(text).to_string()
}
