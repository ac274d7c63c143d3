//! Converts the base64 decimals in a JSON_SR record to JSON numbers.
//!
//! By default Kafka Connect writes a decimal as the base64 text of its unscaled value. Only the
//! record's schema has the scale, and shows whether a string such as `"1234"` is base64 or a
//! number.

use std::borrow::Cow;
use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use headwater_schema::JsonValue;
use serde_json::value::RawValue;

use super::json_schema::{decimal_scale, member, resolve};
use super::{find_field, internal};
use crate::types::Type;
use crate::value::Value;

pub(crate) fn has_decimal(ty: &Type) -> bool {
    match ty {
        Type::Decimal { .. } => true,
        Type::Array(item) | Type::Map(_, item) => has_decimal(item),
        Type::Struct(fields) => fields.iter().any(|field| has_decimal(&field.ty)),
        _ => false,
    }
}

/// Replaces each base64 decimal that `ty` reads as a DECIMAL. Invalid input is left for the JSON
/// reader to report.
pub(crate) fn to_numbers<'a>(record: &'a [u8], schema: &JsonValue, ty: &Type) -> Cow<'a, [u8]> {
    let Ok(text) = std::str::from_utf8(record) else { return record.into() };
    let mut search = Search { root: schema, record: text, numbers: BTreeMap::new() };
    search.visit(text, schema, ty);
    if search.numbers.is_empty() {
        return record.into();
    }
    let mut converted = String::with_capacity(text.len());
    let mut copied = 0;
    for (start, (end, number)) in search.numbers {
        converted.extend([&text[copied..start], &number]);
        copied = end;
    }
    (converted + &text[copied..]).into_bytes().into()
}

struct Search<'a> {
    root: &'a JsonValue,
    record: &'a str,
    /// The end position and numeric text of each base64 decimal, by its start position in the
    /// record.
    numbers: BTreeMap<usize, (usize, String)>,
}

impl<'a> Search<'a> {
    /// Collects the base64 decimals in `json`, which is a slice of the record.
    fn visit(&mut self, json: &'a str, schema: &'a JsonValue, ty: &Type) {
        if !has_decimal(ty) {
            return;
        }

        let schema = resolve(self.root, schema);
        match ty {
            Type::Struct(fields) => {
                for (name, value) in members(json) {
                    if let Some(index) = find_field(fields, &name, 0) {
                        self.visit(value.get(), property(schema, &name), &fields[index].ty);
                    }
                }
            }
            Type::Array(item) => {
                for value in elements(json) {
                    self.visit(value.get(), member(schema, "items"), item);
                }
            }
            Type::Map(_, item) => {
                for value in members(json).into_values() {
                    self.visit(value.get(), member(schema, "additionalProperties"), item);
                }
                // Kafka Connect writes a map as an array of entries unless its keys are required
                // strings.
                for value in
                    elements(json).iter().filter_map(|entry| members(entry.get()).remove("value"))
                {
                    self.visit(value.get(), property(member(schema, "items"), "value"), item);
                }
            }
            _ => {
                let start = json.as_ptr().addr() - self.record.as_ptr().addr();
                self.numbers.extend(
                    decode(json, schema).map(|number| (start, (start + json.len(), number))),
                );
            }
        }
    }
}

fn decode(json: &str, schema: &JsonValue) -> Option<String> {
    let scale = decimal_scale(schema).filter(|_| json.starts_with('"'))?;
    let digits = STANDARD.decode(serde_json::from_str::<String>(json).ok()?).ok()?;
    match internal::decimal(&digits, scale) {
        Ok(Value::Decimal(number)) if !digits.is_empty() => Some(number.to_plain_string()),
        _ => None,
    }
}

fn property<'a>(schema: &'a JsonValue, name: &str) -> &'a JsonValue {
    member(member(schema, "properties"), name)
}

fn members(json: &str) -> BTreeMap<String, &RawValue> {
    serde_json::from_str(json).unwrap_or_default()
}

fn elements(json: &str) -> Vec<&RawValue> {
    serde_json::from_str(json).unwrap_or_default()
}
