//! Columns from a schema, or from a sample of records.

use std::sync::Arc;

use headwater_schema::Frame;
use headwater_topology::{self as topology, Part, RawRecord};

use super::rows::id_header;
use super::tree::Tree;
use super::{Format, FormatSpec, WriterSchema};
use crate::error::{Error, Result};
use crate::expr::scope::is_pseudo_column;
use crate::host::Host;
use crate::limits::MAX_TYPE_DEPTH;
use crate::types::{Field, Type};

/// An object with more distinct members in the sample is taken for a map with data as its keys, and kept as text.
const MAX_SAMPLED_FIELDS: usize = 500;

/// The column for a key or value that is not a record.
pub(crate) fn sole_name(part: Part) -> &'static str {
    if part == Part::Key { "ROWKEY" } else { "ROWVAL" }
}

/// The columns of a key or value of a type.
pub(crate) fn columns(ty: Type, unwrapped: bool, sole_name: &str) -> Result<Vec<Field>, String> {
    match ty {
        _ if unwrapped => Ok(vec![Field::new(sole_name, ty)]),
        Type::Struct(fields) => Ok(fields),
        _ => Err(format!("The schema is {ty}, not a record. Set WRAP_SINGLE_VALUE = FALSE.")),
    }
}

/// Converts a type's field names to upper case, so that they need no quotes. A name that would then collide keeps its case.
pub(crate) fn upper_case(ty: &Type) -> Type {
    match ty {
        Type::Array(item) => Type::array(upper_case(item)),
        Type::Map(key, value) => Type::map(upper_case(key), upper_case(value)),
        Type::Struct(fields) => {
            let upper: Vec<String> = fields.iter().map(|field| field.name.to_uppercase()).collect();
            let collides = |name: &String| {
                is_pseudo_column(name) || upper.iter().filter(|other| *other == name).count() > 1
            };
            let names = fields
                .iter()
                .zip(&upper)
                .map(|(field, name)| if collides(name) { &field.name } else { name });
            Type::Struct(
                names.zip(fields).map(|(name, field)| Field::new(name, upper_case(&field.ty))).collect(),
            )
        }
        _ => ty.clone(),
    }
}

/// Bytes that are text in UTF-8 without control characters other than white space.
pub(super) fn as_text(bytes: &[u8]) -> Option<&str> {
    std::str::from_utf8(bytes)
        .ok()
        .filter(|text| !text.contains(|it: char| it.is_control() && !it.is_whitespace()))
}

/// The format and the columns that most records of a sample have in one part; `None` if they are all null.
pub(crate) fn from_sample(
    topic: &str,
    records: &[RawRecord],
    part: Part,
    host: &Arc<dyn Host>,
) -> Result<Option<(FormatSpec, Vec<Field>)>> {
    let present = records.iter().filter_map(|record| {
        let bytes = if part == Part::Key { &record.key } else { &record.value };
        Some((topology::Field { topic, part, headers: &record.headers }, bytes.as_deref()?))
    });
    let present: Vec<_> = present.collect();
    if present.is_empty() {
        return Ok(None);
    }
    let is_most = |count: usize| 2 * count > present.len();
    let sole = |ty| vec![Field::new(sole_name(part), ty)];
    let frames = present
        .iter()
        .filter_map(|&(field, bytes)| Some((Frame::read(id_header(field), bytes).ok()?.id, field, bytes)));
    let frames: Vec<_> = frames.collect();
    // A BIGINT also begins with a zero, so the schema must exist and read the record.
    if let Some((id, field, bytes)) =
        frames.iter().max_by_key(|(id, ..)| *id).filter(|_| is_most(frames.len()))
        && *id != headwater_schema::SchemaId::Id(0)
        && let Some(schema) = host.schema(&super::subject(topic, part), *id).map_err(Error::unavailable)?
    {
        let (spec, columns) = from_schema(&schema, part).map_err(Error::new)?;
        if bytes.len() != 8
            || super::RowReader::new(&spec, columns.clone(), host)?.read(*field, bytes).is_ok()
        {
            return Ok(Some((spec, columns)));
        }
    }
    let texts: Vec<&str> = present.iter().filter_map(|(_, bytes)| as_text(bytes)).collect();
    let trees = texts
        .iter()
        .filter_map(|text| serde_json::from_str::<Tree>(text.trim_start_matches('\u{feff}')).ok());
    let objects: Vec<Tree> =
        trees.filter(|tree| part == Part::Value && matches!(tree, Tree::Object(_))).collect();
    let mut ty = Type::Null;
    objects.iter().for_each(|tree| _ = widen(&mut ty, tree, 0));
    if let Type::Struct(fields) = upper_case(&settle(ty))
        && is_most(objects.len())
    {
        return Ok(Some((FormatSpec { sampled: true, ..FormatSpec::new(Format::Json) }, fields)));
    }
    let ty = match [4, 8].map(|size| present.iter().all(|(_, bytes)| bytes.len() == size)) {
        _ if is_most(texts.len()) => Type::String,
        [true, _] => Type::Integer,
        [_, true] => Type::BigInt,
        _ => Type::Bytes,
    };
    Ok(Some((FormatSpec::new(Format::Kafka), sole(ty))))
}

/// Finds the few values of a topic from which the same columns are inferred as from all.
pub struct TypeSurvey(Type);

impl Default for TypeSurvey {
    fn default() -> TypeSurvey {
        TypeSurvey(Type::Null)
    }
}

impl TypeSurvey {
    /// Whether a value is a JSON object that needs wider types than those before it.
    pub fn widens(&mut self, value: &[u8]) -> bool {
        let tree = serde_json::from_slice(value.strip_prefix("\u{feff}".as_bytes()).unwrap_or(value));
        matches!(&tree, Ok(object @ Tree::Object(_)) if widen(&mut self.0, object, 0))
    }
}

/// Widens an inferred type to hold the JSON value `tree`, and returns whether it changed. STRING holds any JSON.
fn widen(ty: &mut Type, tree: &Tree, depth: usize) -> bool {
    // The parser has only a double for an integer above BIGINT, such as an unsigned 64-bit id.
    let is_long_integer = |number: f64| (i64::MAX as f64..1e38).contains(&number.abs());
    let wider = match (&mut *ty, tree) {
        (Type::String, _) | (_, Tree::Null) | (Type::Decimal { .. } | Type::Double, Tree::Integer(_)) => {
            return false;
        }
        _ if depth >= MAX_TYPE_DEPTH => Type::String,
        (Type::Null | Type::Boolean, Tree::Boolean(_)) => Type::Boolean,
        (Type::Null | Type::BigInt, Tree::Integer(_)) => Type::BigInt,
        (Type::Null | Type::BigInt | Type::Decimal { .. }, Tree::Double(number))
            if is_long_integer(*number) =>
        {
            Type::decimal(38, 0)
        }
        (Type::Null | Type::BigInt | Type::Decimal { .. } | Type::Double, Tree::Double(_)) => Type::Double,
        (Type::Null, Tree::Array(_) | Tree::Object(_)) => {
            *ty = if matches!(tree, Tree::Array(_)) {
                Type::array(Type::Null)
            } else {
                Type::Struct(Vec::new())
            };
            widen(ty, tree, depth);
            return true;
        }
        (Type::Array(item), Tree::Array(items)) => {
            return items.iter().filter(|it| widen(item, it, depth + 1)).count() > 0;
        }
        (Type::Struct(fields), Tree::Object(members)) => match widen_fields(fields, members, depth) {
            Some(has_changed) => return has_changed,
            None => Type::String,
        },
        _ => Type::String,
    };
    std::mem::replace(ty, wider) != *ty
}

/// Widens inferred struct fields to hold an object's members. Returns whether they changed; `None` if there are too many fields.
fn widen_fields(fields: &mut Vec<Field>, members: &[(String, Tree)], depth: usize) -> Option<bool> {
    let mut has_changed = false;
    for (name, member) in members.iter().filter(|(name, _)| !name.is_empty()) {
        let index = fields.iter().position(|field| field.name == *name).unwrap_or(fields.len());
        if index == MAX_SAMPLED_FIELDS {
            return None;
        } else if index == fields.len() {
            fields.push(Field::new(name, Type::Null));
            has_changed = true;
        }
        has_changed |= widen(&mut fields[index].ty, member, depth + 1);
    }
    Some(has_changed)
}

/// Replaces the types that could not be inferred from the sampled records with STRING.
fn settle(ty: Type) -> Type {
    match ty {
        Type::Array(item) => Type::array(settle(*item)),
        Type::Struct(fields) if !fields.is_empty() => {
            Type::Struct(fields.into_iter().map(|field| Field::new(field.name, settle(field.ty))).collect())
        }
        Type::Null | Type::Struct(_) => Type::String,
        _ => ty,
    }
}

/// As [`from_sample`] for values. The last schema of the topic's subject also serves a topic without records.
pub(crate) fn from_value_subject(
    topic: &str,
    records: &[RawRecord],
    host: &Arc<dyn Host>,
) -> Result<Option<(FormatSpec, Vec<Field>)>> {
    if let Some(sampled) = from_sample(topic, records, Part::Value, host)? {
        return Ok(Some(sampled));
    }
    let latest = host.latest_schema(&super::subject(topic, Part::Value)).map_err(Error::unavailable)?;
    latest
        .map(|(_, schema)| from_schema(&WriterSchema::new(&schema)?, Part::Value))
        .transpose()
        .map_err(Error::new)
}

fn from_schema(schema: &WriterSchema, part: Part) -> Result<(FormatSpec, Vec<Field>), String> {
    let ty = upper_case(&schema.to_type(None)?);
    let is_record =
        matches!(ty, Type::Struct(_)) && (part == Part::Value || schema.format() == Format::Protobuf);
    Ok((
        FormatSpec { unwrapped: !is_record, ..FormatSpec::new(schema.format()) },
        columns(ty, !is_record, sole_name(part))?,
    ))
}
