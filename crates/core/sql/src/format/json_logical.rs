//! Rewrites the values of logical types in a JSON record, so that the JSON reader needs no schema.
//!
//! Only the schema gives the unit of a time or the scale of a decimal. By default Kafka Connect
//! writes a decimal as the base64 text of its unscaled value, which can look like a number.

use std::borrow::Cow;
use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;

use super::correction::Correction;
use super::logical::Logical;
use super::path::ColumnPath;
use super::{JsonStyle, find_field, in_field, internal, write_json};
use crate::error::ValueError;
use crate::types::Type;
use crate::value::Value;

/// A part of a JSON Schema, or of the schema in Kafka Connect's JSON envelope.
pub(crate) trait JsonShape<'a>: Copy {
    fn logical(self) -> Option<Logical>;

    /// The members of an object; empty if the schema does not list them.
    fn fields(self) -> Vec<(&'a str, Self)>;

    /// The elements of an array.
    fn items(self) -> Option<Self>;

    /// The values of a map.
    fn values(self) -> Option<Self>;
}

/// The places in a JSON value that must be rewritten.
enum Rewrite {
    Scalar(Logical, Type),
    Fields(Vec<(String, Rewrite)>),
    Items(Box<Rewrite>),
    Values(Box<Rewrite>),
}

/// How to read the JSON records of one schema.
#[derive(Default)]
pub(crate) struct JsonResolution {
    rewrite: Option<Rewrite>,
    pub corrections: Vec<Correction>,
}

impl JsonResolution {
    /// Resolves a key's or value's type. `root` is the path of an unwrapped column, and `name`
    /// names the schema in warnings.
    pub fn new<'a>(
        shape: impl JsonShape<'a>,
        (root, ty): (&ColumnPath, &Type),
        name: &str,
    ) -> JsonResolution {
        let mut resolution = JsonResolution::default();
        resolution.rewrite = resolution.resolve(shape, ty, root, name);
        resolution
    }

    fn resolve<'a>(
        &mut self,
        shape: impl JsonShape<'a>,
        ty: &Type,
        path: &ColumnPath,
        name: &str,
    ) -> Option<Rewrite> {
        let columns = match ty {
            Type::Struct(columns) => columns,
            Type::Array(item) => {
                return Some(Rewrite::Items(
                    self.resolve(shape.items()?, item, path, name)?.into(),
                ));
            }
            Type::Map(_, value) => {
                let values = self.resolve(shape.values()?, value, path, name)?;
                return Some(Rewrite::Values(values.into()));
            }
            _ => {
                let logical = shape.logical()?;
                self.corrections.extend(Correction::number_as_text(logical, ty, path, name));
                self.corrections.extend(Correction::narrowing(logical, ty, path, name));
                return logical.changes(ty).then(|| Rewrite::Scalar(logical, ty.clone()));
            }
        };

        let fields = shape.fields();
        let mut is_missing = vec![!fields.is_empty(); columns.len()];
        let mut rewrites = Vec::new();
        for (position, (member, shape)) in fields.into_iter().enumerate() {
            let Some(index) = find_field(columns, member, position) else { continue };
            is_missing[index] = false;
            let column = &columns[index];
            let rewrite = self.resolve(shape, &column.ty, &path.child(index, &column.name), name);
            rewrites.extend(rewrite.map(|rewrite| (member.to_owned(), rewrite)));
        }

        for (index, column) in columns.iter().enumerate().filter(|(index, _)| is_missing[*index]) {
            self.corrections.push(Correction::missing(path.child(index, &column.name), name));
        }
        (!rewrites.is_empty()).then_some(Rewrite::Fields(rewrites))
    }

    /// Replaces each value of a logical type by the JSON of its column's type. Invalid JSON is left
    /// for the JSON reader to report.
    pub fn rewrite<'a>(&self, record: &'a str) -> Result<Cow<'a, str>, ValueError> {
        let Some(rewrite) = &self.rewrite else { return Ok(record.into()) };
        let mut replacements = Vec::new();
        rewrite.collect(record.trim(), &mut replacements)?;
        replacements.sort_by_key(|(old, _)| old.as_ptr());

        let mut rewritten = String::with_capacity(record.len());
        let mut copied = 0;
        for (old, new) in replacements {
            let start = old.as_ptr().addr() - record.as_ptr().addr();
            rewritten.extend([&record[copied..start], &new]);
            copied = start + old.len();
        }
        Ok((rewritten + &record[copied..]).into())
    }
}

impl Rewrite {
    /// Collects the slices of `json` that must be replaced, each with its replacement.
    fn collect<'a>(
        &self,
        json: &'a str,
        found: &mut Vec<(&'a str, String)>,
    ) -> Result<(), ValueError> {
        match self {
            Rewrite::Scalar(logical, ty) => {
                if let Some(stored) = stored_value(json, *logical) {
                    let mut text = Vec::new();
                    write_json(&logical.convert(&stored, ty)?, ty, JsonStyle::Record, &mut text);
                    found.push((json, String::from_utf8(text).expect("JSON is UTF-8")));
                }
            }
            Rewrite::Fields(fields) => {
                let members = members(json);
                for (name, rewrite) in fields {
                    if let Some(value) = members.get(name) {
                        rewrite.collect(value.get(), found).map_err(in_field(name))?;
                    }
                }
            }
            Rewrite::Items(rewrite) => {
                elements(json).iter().try_for_each(|item| rewrite.collect(item.get(), found))?;
            }
            Rewrite::Values(rewrite) => {
                // Kafka Connect writes a map as an array of entries unless its keys are required
                // strings.
                let entries = elements(json).into_iter();
                let listed = entries.filter_map(|entry| members(entry.get()).remove("value"));
                for value in members(json).into_values().chain(listed) {
                    rewrite.collect(value.get(), found)?;
                }
            }
        }
        Ok(())
    }
}

/// The integer or unscaled decimal that a JSON value stores; `None` if it has another form.
fn stored_value(json: &str, logical: Logical) -> Option<Value> {
    if !matches!(logical, Logical::Decimal { .. }) {
        return json.parse().ok().map(Value::BigInt);
    }
    let digits = STANDARD.decode(serde_json::from_str::<String>(json).ok()?).ok()?;
    internal::decimal(&digits, 0).ok().filter(|_| !digits.is_empty())
}

fn members(json: &str) -> BTreeMap<String, &RawValue> {
    serde_json::from_str(json).unwrap_or_default()
}

fn elements(json: &str) -> Vec<&RawValue> {
    serde_json::from_str(json).unwrap_or_default()
}
