//! Converts JSON records to Connect values according to their JSON Schema.

use std::collections::BTreeMap;

use headwater_connect_data::json::{self, Members};
use headwater_connect_data::{
    BigDecimal, ConnectError, Result, Schema, SchemaAndValue, SchemaType, Struct, Value,
};
use serde_json::value::RawValue;

use super::read_schema::{Located, Mapper};
use super::{JSON_TEXT, ONE_OF};
use crate::document::{self, Expansion};
use crate::losses::{ReadLoss, ReadLosses};
use crate::settings::Options;
use crate::wire::in_field;

/// Reads the records of one schema.
pub(crate) struct Reader {
    schema: Schema,
    options: json::Options,
    is_slow: bool,
}

impl Reader {
    pub fn new(
        text: &str,
        references: &BTreeMap<String, String>,
        options: &Options,
    ) -> Result<Self> {
        let texts = references
            .iter()
            .map(|(name, text)| (name.trim_start_matches("./"), text.as_str()))
            .chain([("", text)]);
        let documents = texts
            .map(|(name, text)| Ok((name.to_owned(), document::parse(text)?)))
            .collect::<Result<BTreeMap<_, _>>>()?;
        let mut mapper = Mapper {
            documents: &documents,
            options,
            expansion: Expansion::default(),
            needs_slow_reader: false,
        };
        let schema = mapper.schema(Located { json: &documents[""], document: "" }, false)?;
        Ok(Self { schema, options: options.json, is_slow: mapper.needs_slow_reader })
    }

    pub fn read(&self, record: &[u8]) -> Result<SchemaAndValue> {
        let text = utf8(record)?;
        let value = if self.is_slow {
            read_slowly(text.trim(), &self.schema, self.options)
        } else {
            json::read(text, Some(&self.schema), self.options)
        };
        Ok(SchemaAndValue::new(self.schema.clone(), value?))
    }

    /// Adds what [`Self::read`] has lost of a record.
    pub fn find_losses(&self, record: &[u8], losses: &mut ReadLosses) {
        find_losses(str::from_utf8(record).unwrap_or_default().trim(), &self.schema, losses);
    }
}

fn utf8(record: &[u8]) -> Result<&str> {
    str::from_utf8(record)
        .map_err(|error| ConnectError::data(format!("Invalid JSON: {error}")).with_source(error))
}

/// The Connect schema of a JSON Schema that gives a number a unit or a scale. Any other is not
/// needed to read the JSON, and so may also be recursive.
pub(crate) fn logical_types(
    text: &str,
    references: &BTreeMap<String, String>,
    options: &Options,
) -> Result<Option<Schema>> {
    let has_logical_type = |text: &str| {
        ["org.apache.kafka.connect.data.", "io.debezium."].iter().any(|it| text.contains(it))
    };
    if !has_logical_type(text) && !references.values().any(|it| has_logical_type(it)) {
        return Ok(None);
    }
    Ok(Some(Reader::new(text, references, options)?.schema))
}

/// A record's text for a sink of SQL, which parses it itself. `schema` describes the JSON in it.
pub(crate) fn as_text(record: &[u8], schema: Option<Schema>) -> Result<SchemaAndValue> {
    Ok(SchemaAndValue { schema, value: utf8(record)?.into() })
}

fn find_losses(text: &str, schema: &Schema, losses: &mut ReadLosses) {
    match (schema.schema_type(), schema.value_schema()) {
        (SchemaType::Float64, _) => losses.add_if(is_rounded(text), ReadLoss::Number),
        // Which branch was read is not known here.
        _ if schema.name() == Some(ONE_OF) => {}
        (SchemaType::Array, Some(item)) => {
            for json in serde_json::from_str::<Vec<&RawValue>>(text).unwrap_or_default() {
                find_losses(json.get(), item, losses);
            }
        }
        (SchemaType::Struct | SchemaType::Map, of_values) => {
            for (name, json) in Members::parse(text).ok().flatten().iter().flat_map(Members::iter) {
                match of_values.or_else(|| schema.field(name).map(|it| &it.schema)) {
                    Some(schema) => find_losses(json, schema, losses),
                    None => losses.add_if(json != "null", ReadLoss::Property),
                }
            }
        }
        _ => {}
    }
}

/// Whether a number is neither the shortest text of a 64-bit float, nor that float with 17 digits.
fn is_rounded(text: &str) -> bool {
    let is_short = text.len() <= f64::DIGITS as usize && !text.contains(['e', 'E']);
    let Some(float) = text.parse::<f64>().ok().filter(|_| !is_short) else { return false };
    let number = |text: &str| text.parse::<BigDecimal>().ok();
    [format!("{float:e}"), format!("{float:.16e}")].iter().all(|it| number(it) != number(text))
}

/// The slow JSON reader, which also supports `oneOf`, embedded JSON text, and maps encoded as
/// arrays of entries. It reparses the text at each nesting level.
pub(super) fn read_slowly(text: &str, schema: &Schema, options: json::Options) -> Result<Value> {
    let invalid = |error: serde_json::Error| {
        ConnectError::data(format!("Invalid JSON: {error}")).with_source(error)
    };

    let member = |members: &Members<'_>, name: &str, schema| {
        let of_absent = json::Options { defaults: options.defaults.or_always(), ..options };
        let (text, options) = members.get(name).map_or(("null", of_absent), |it| (it, options));
        read_slowly(text, schema, options).map_err(in_field(name))
    };
    let object = |text| {
        Members::parse(text)?.ok_or_else(|| {
            ConnectError::data("The JSON does not fit its schema: expected an object")
        })
    };
    let items = || serde_json::from_str::<Vec<&RawValue>>(text).map_err(invalid);

    match (schema.schema_type(), schema.key_schema(), schema.value_schema(), text.bytes().next()) {
        _ if text == "null" => json::read(text, Some(schema), options),
        _ if schema.name() == Some(JSON_TEXT) && schema.version().is_none() => {
            serde_json::from_str::<&RawValue>(text).map(|_| text.into()).map_err(invalid)
        }
        _ if schema.name() == Some(ONE_OF) => one_of(text, schema, options),
        (SchemaType::Struct, ..) => {
            let members = object(text)?;
            let values = schema.fields().iter().map(|it| member(&members, &it.name, &it.schema));
            Ok(Struct::from_values(schema.clone(), values.collect::<Result<_>>()?).into())
        }
        (SchemaType::Array, _, Some(item), Some(b'[')) => items()?
            .iter()
            .map(|json| read_slowly(json.get(), item, options))
            .collect::<Result<_>>()
            .map(Value::Array),
        (_, Some(keys), Some(values), Some(b'[')) => {
            let entries = items()?.into_iter().map(|json| {
                object(json.get()).and_then(|entry| {
                    Ok((member(&entry, "key", keys)?, member(&entry, "value", values)?))
                })
            });
            entries.collect::<Result<_>>().map(Value::map)
        }
        (_, Some(keys), Some(values), Some(b'{')) if keys.schema_type() == SchemaType::String => {
            object(text)?
                .iter()
                .map(|(key, json)| Ok((key.into(), read_slowly(json, values, options)?)))
                .collect::<Result<_>>()
                .map(Value::map)
        }
        _ => json::read(text, Some(schema), options),
    }
}

/// Reads a `oneOf` value with the first alternative that accepts it. For an object, alternatives
/// that declare more of its members are tried first.
fn one_of(text: &str, schema: &Schema, options: json::Options) -> Result<Value> {
    let members = Members::parse(text)?;
    let known = |branch: &Schema| {
        members
            .iter()
            .flat_map(Members::iter)
            .filter(|(name, _)| branch.field(name).is_some())
            .count()
    };
    let mut branches: Vec<_> =
        schema.fields().iter().map(|field| &field.schema).enumerate().collect();
    // Try string branches first for a quoted value, because the JSON reader would also accept it as
    // a number.
    branches.sort_by_cached_key(|(_, branch)| {
        (
            std::cmp::Reverse(known(branch)),
            text.starts_with('"') && branch.schema_type() != SchemaType::String,
        )
    });
    let found = branches
        .into_iter()
        .find_map(|(index, branch)| Some((index, read_slowly(text, branch, options).ok()?)));
    let (index, value) =
        found.ok_or_else(|| ConnectError::data("The JSON fits no branch of its oneOf"))?;
    let mut result = Struct::new(schema.clone());
    result.values_mut()[index] = value;
    Ok(result.into())
}
