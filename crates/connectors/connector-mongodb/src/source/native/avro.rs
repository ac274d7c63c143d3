//! Converts the Avro schemas in `output.schema.key` and `output.schema.value` to Connect schemas.
//! Their field names may be dotted paths, which standard Avro parsers reject.

use std::collections::BTreeMap;

use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{ConnectError, ErrorKind, Result, Schema, SchemaBuilder, SchemaType};
use serde_json::Value as Json;

pub const DEFAULT_KEY: &str =
    r#"{"type": "record", "name": "keySchema", "fields": [{"name": "_id", "type": "string"}]}"#;

pub const DEFAULT_VALUE: &str = r#"{"type": "record", "name": "ChangeStream", "fields": [
    {"name": "_id", "type": "string"},
    {"name": "operationType", "type": ["string", "null"]},
    {"name": "fullDocumentBeforeChange", "type": ["string", "null"]},
    {"name": "fullDocument", "type": ["string", "null"]},
    {"name": "ns", "type": ["null", {"type": "record", "name": "ns", "fields": [
        {"name": "db", "type": "string"}, {"name": "coll", "type": ["string", "null"]}]}]},
    {"name": "to", "type": ["null", {"type": "record", "name": "to", "fields": [
        {"name": "db", "type": "string"}, {"name": "coll", "type": ["string", "null"]}]}]},
    {"name": "documentKey", "type": ["string", "null"]},
    {"name": "updateDescription", "type": ["null", {"type": "record", "name": "updateDescription", "fields": [
        {"name": "updatedFields", "type": ["string", "null"]},
        {"name": "removedFields", "type": ["null", {"type": "array", "items": "string"}]},
        {"name": "truncatedArrays", "type": ["null", {"type": "array", "items": {"type": "record", "name": "truncatedArray", "fields": [
            {"name": "field", "type": "string"}, {"name": "newSize", "type": "int"}]}}]},
        {"name": "disambiguatedPaths", "type": ["string", "null"]}]}]},
    {"name": "clusterTime", "type": ["string", "null"]},
    {"name": "txnNumber", "type": ["long", "null"]},
    {"name": "lsid", "type": ["null", {"type": "record", "name": "lsid", "fields": [
        {"name": "id", "type": "string"}, {"name": "uid", "type": "string"}]}]}]}"#;

pub fn parse(text: &str) -> Result<Schema> {
    let definition: Json = serde_json::from_str(text).map_err(|error| {
        ConnectError::config(format!("Invalid JSON: {error}")).with_source(error)
    })?;
    if definition["type"] != "record" {
        return Err(ConnectError::config("The schema must be a record"));
    }
    Records::default().schema(&definition, "")
}

/// The Avro record schemas that are fully parsed, by full name.
#[derive(Default)]
struct Records(BTreeMap<String, Schema>);

impl Records {
    fn schema(&mut self, definition: &Json, namespace: &str) -> Result<Schema> {
        if let Some(branches) = definition.as_array() {
            return match &branches[..] {
                [null, other] | [other, null] if *null == "null" => {
                    Ok(self.schema(other, namespace)?.to_builder().optional().build())
                }
                _ => Err(ConnectError::config("A union must consist of null and one other type")),
            };
        }

        let kind = definition
            .as_str()
            .or(definition["type"].as_str())
            .ok_or_else(|| ConnectError::config("A type is missing"))?;

        Ok(Schema::required(match kind {
            "string" => SchemaType::String,
            "bytes" => SchemaType::Bytes,
            "int" => SchemaType::Int32,
            "long" => SchemaType::Int64,
            "float" => SchemaType::Float32,
            "double" => SchemaType::Float64,
            "boolean" => SchemaType::Boolean,
            "array" => {
                return Ok(
                    SchemaBuilder::array(self.schema(&definition["items"], namespace)?).build()
                );
            }
            "map" => {
                return Ok(SchemaBuilder::map(
                    Schema::string(),
                    self.schema(&definition["values"], namespace)?,
                )
                .build());
            }
            "record" => return self.record(definition, namespace),
            name => {
                let known = self.0.get(&full_name(name, namespace)).cloned();
                return known.ok_or_else(|| {
                    ConnectError::config(format!(
                        "The type {name} is unknown, recursive or not supported"
                    ))
                });
            }
        }))
    }

    fn record(&mut self, definition: &Json, namespace: &str) -> Result<Schema> {
        let name = definition["name"]
            .as_str()
            .ok_or_else(|| ConnectError::config("A record has no name"))?;
        let name = full_name(name, definition["namespace"].as_str().unwrap_or(namespace));
        let namespace = name.rsplit_once('.').map_or("", |(namespace, _)| namespace);

        let mut builder = SchemaBuilder::structure().name(&name);
        for field in definition["fields"]
            .as_array()
            .ok_or_else(|| ConnectError::config("A record has no fields"))?
        {
            let field_name = field["name"]
                .as_str()
                .ok_or_else(|| ConnectError::config("A field has no name"))?;

            let in_field = |error: ConnectError| {
                error.with_kind(ErrorKind::Config).context(format_args!("Field {field_name}"))
            };
            let mut schema = self.schema(&field["type"], namespace).map_err(in_field)?;

            // Ignore the default of a nullable union field, as the Java connector does.
            if !schema.is_optional() && !field["default"].is_null() {
                let default =
                    json::read(&field["default"].to_string(), Some(&schema), Options::default());
                schema = schema.to_builder().default_value(default.map_err(in_field)?).build();
            }
            builder = builder.field(field_name, schema);
        }

        let schema = builder.try_build().map_err(|error| error.with_kind(ErrorKind::Config))?;
        self.0.insert(name, schema.clone());
        Ok(schema)
    }
}

fn full_name(name: &str, namespace: &str) -> String {
    if name.contains('.') || namespace.is_empty() {
        name.to_owned()
    } else {
        format!("{namespace}.{name}")
    }
}
