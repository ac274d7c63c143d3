//! Converts record values to JSON documents, and Connect schemas to the matching search index
//! mappings.

use headwater_connect_data::java::{date_of, decimal_text};
use headwater_connect_data::json::{self, Members, write_string};
use headwater_connect_data::{ConnectError, Logical, Result, Schema, SchemaType, Value};
use serde_json::json;

/// Appends a record's value as a JSON object on one line. Text and bytes must be such an object
/// already.
pub(crate) fn write_document(out: &mut Vec<u8>, value: &Value, compacts_maps: bool) -> Result<()> {
    let text = match value {
        Value::Struct(_) => return write(out, value, compacts_maps),
        Value::Map(entries) if has_text_keys(entries) => {
            return write_object(out, entries, compacts_maps);
        }
        Value::String(text) => Some(&**text),
        Value::Bytes(bytes) => std::str::from_utf8(bytes).ok(),
        _ => None,
    };
    let text =
        text.filter(|text| matches!(Members::parse(text), Ok(Some(_)))).ok_or_else(|| {
            ConnectError::data(format!(
                "The value ({}) is not a struct or a JSON object",
                value.type_name()
            ))
        })?;
    // Replace line breaks with spaces: in valid JSON they are only white space, but in a bulk
    // request they would start another action.
    out.extend(text.bytes().map(|byte| if matches!(byte, b'\n' | b'\r') { b' ' } else { byte }));
    Ok(())
}

fn has_text_keys(entries: &[(Value, Value)]) -> bool {
    entries.iter().all(|(key, _)| key.as_str().is_some())
}

pub(crate) fn write(out: &mut Vec<u8>, value: &Value, compacts_maps: bool) -> Result<()> {
    match value {
        Value::Decimal(decimal) => out.extend_from_slice(decimal_text(decimal).as_bytes()),
        // Write a date as `YYYY-MM-DD`, because a number of days would be indexed as epoch
        // milliseconds.
        Value::Date(days) => {
            let (year, month, day) = date_of((*days).into());
            write_string(out, &format!("{year:04}-{month:02}-{day:02}"));
        }
        Value::Time(millis) => write(out, &Value::Int32(*millis), compacts_maps)?,
        Value::Timestamp(millis) => write(out, &Value::Int64(*millis), compacts_maps)?,
        Value::Array(items) => {
            write_list(out, b"[]", items, |out, item| write(out, item, compacts_maps))?
        }
        Value::Struct(fields) => {
            write_members(
                out,
                fields.iter().map(|(field, value)| (&*field.name, value)),
                compacts_maps,
            )?;
        }
        Value::Map(entries) if compacts_maps && has_text_keys(entries) => {
            write_object(out, entries, compacts_maps)?
        }
        Value::Map(entries) => write_list(out, b"[]", entries, |out, (key, value)| {
            write_members(out, [("key", key), ("value", value)], compacts_maps)
        })?,
        _ => json::write(out, None, value, json::Options::default())?,
    }

    Ok(())
}

fn write_object(out: &mut Vec<u8>, entries: &[(Value, Value)], compacts_maps: bool) -> Result<()> {
    write_members(
        out,
        entries.iter().map(|(key, value)| (key.as_str().unwrap_or_default(), value)),
        compacts_maps,
    )
}

fn write_members<'a>(
    out: &mut Vec<u8>,
    members: impl IntoIterator<Item = (&'a str, &'a Value)>,
    compacts_maps: bool,
) -> Result<()> {
    write_list(out, b"{}", members, |out, (name, value)| {
        write_string(out, name);
        out.push(b':');
        write(out, value, compacts_maps)
    })
}

fn write_list<T>(
    out: &mut Vec<u8>,
    [open, close]: &[u8; 2],
    items: impl IntoIterator<Item = T>,
    mut write_item: impl FnMut(&mut Vec<u8>, T) -> Result<()>,
) -> Result<()> {
    out.push(*open);
    for (index, item) in items.into_iter().enumerate() {
        if index > 0 {
            out.push(b',');
        }
        write_item(out, item)?;
    }
    out.push(*close);
    Ok(())
}

/// Derives the Elasticsearch or OpenSearch field mapping for a Connect schema. Map entries are left
/// to the server's dynamic mapping.
pub(crate) fn mapping(schema: &Schema) -> serde_json::Value {
    let field_type = match (schema.logical(), schema.schema_type()) {
        (Some(Logical::Date | Logical::Timestamp), _) => "date",
        (Some(Logical::Decimal { .. }), _) | (_, SchemaType::Float64) => "double",
        (_, SchemaType::Float32) => "float",
        (_, SchemaType::Int8) => "byte",
        (_, SchemaType::Int16) => "short",
        (_, SchemaType::Int32) => "integer",
        (_, SchemaType::Int64) => "long",
        (_, SchemaType::Boolean) => "boolean",
        (_, SchemaType::Bytes) => "binary",
        (_, SchemaType::Map) => "object",
        (_, SchemaType::Array) => return schema.value_schema().map_or_else(|| json!({}), mapping),
        (_, SchemaType::String) => {
            return json!({
                "type": "text",
                "fields": {"keyword": {"type": "keyword", "ignore_above": 256}}
            });
        }
        (_, SchemaType::Struct) => {
            let fields = schema
                .fields()
                .iter()
                .map(|field| (field.name.to_string(), mapping(&field.schema)));
            return json!({"properties": serde_json::Map::from_iter(fields)});
        }
    };
    json!({"type": field_type})
}
