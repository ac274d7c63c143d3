//! Infers a topic's SQL columns from a schema, or from a sample of its records.

use std::sync::Arc;

use headwater_schema::Frame;
use headwater_topology::{self as topology, Part, RawRecord};

use super::row_reader::id_header;
use crate::error::{Error, Result};
use crate::expr::scope::is_pseudo_column;
use crate::format::json_envelope::Envelope;
use crate::format::{Format, FormatSpec, TypeSurvey, WriterSchema, find_field, subject};
use crate::host::Host;
use crate::types::{Field, Type};

/// The name of the single column for a key or value that has no fields: ROWKEY or ROWVAL.
pub(crate) fn sole_name(part: Part) -> &'static str {
    if part == Part::Key { "ROWKEY" } else { "ROWVAL" }
}

/// The SQL columns for a record key or value of type `ty`: the struct's fields, or with `unwrapped`
/// a single column named `sole_name`.
pub(crate) fn columns(ty: Type, unwrapped: bool, sole_name: &str) -> Result<Vec<Field>> {
    match ty {
        _ if unwrapped => Ok(vec![Field::new(sole_name, ty)]),
        Type::Struct(fields) => Ok(fields),
        _ => Err(Error::new(format!(
            "The schema is {ty}, not a record. Set WRAP_SINGLE_VALUE = FALSE."
        ))),
    }
}

/// Converts a type's field names to upper case, so that they need no quotes. A name that would then
/// collide keeps its case.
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
                names
                    .zip(fields)
                    .map(|(name, field)| Field::new(name, upper_case(&field.ty)))
                    .collect(),
            )
        }
        _ => ty.clone(),
    }
}

/// Returns the bytes as text if they are valid UTF-8 and contain no control characters other than
/// whitespace.
pub(super) fn as_text(bytes: &[u8]) -> Option<&str> {
    std::str::from_utf8(bytes)
        .ok()
        .filter(|text| !text.contains(|it: char| it.is_control() && !it.is_whitespace()))
}

/// Infers the format and columns of the key or value from the majority of the sampled records;
/// `None` if all are null. `with_payloads` adds the fields inside Kafka Connect's JSON envelope.
pub(crate) fn from_sample(
    topic: &str,
    records: &[RawRecord],
    part: Part,
    with_payloads: bool,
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

    let frames = present.iter().filter_map(|&(field, bytes)| {
        Some((Frame::read(id_header(field), bytes).ok()?.id, field, bytes))
    });
    let frames: Vec<_> = frames.collect();
    // A serialized BIGINT can also start with the magic byte 0, so check that the schema exists and
    // can decode the record.
    if let Some((id, field, bytes)) =
        frames.iter().max_by_key(|(id, ..)| *id).filter(|_| is_most(frames.len()))
        && *id != headwater_schema::SchemaId::Id(0)
        && let Some(schema) = host.schema(&subject(topic, part), *id)?
    {
        let (spec, columns) = from_schema(&schema, part)?;
        if bytes.len() != 8
            || super::RowReader::new(&spec, columns.clone(), host)?.read(*field, bytes).is_ok()
        {
            if let Some(warning) = schema.recursion_warning(None, topic) {
                host.warn(warning);
            }
            return Ok(Some((spec, columns)));
        }
    }

    let texts: Vec<&str> = present.iter().filter_map(|(_, bytes)| as_text(bytes)).collect();
    let mut survey = TypeSurvey::default();
    let objects = texts
        .iter()
        .filter(|_| part == Part::Value)
        .filter_map(|text| survey.add(text.trim_start_matches('\u{feff}').as_bytes()))
        .count();
    if let Type::Struct(mut fields) = upper_case(&survey.into_type())
        && is_most(objects)
    {
        let payload = payload_columns(&texts);
        if with_payloads
            && payload.iter().all(|column| find_field(&fields, &column.name, 0).is_none())
        {
            fields.extend(payload);
        }

        warn_of_similar_names(topic, &fields, &**host);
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

/// Warns of fields that an unquoted name misses, because another field has the name in upper case.
/// The records do not tell whether the two are spellings of one field.
fn warn_of_similar_names(topic: &str, fields: &[Field], host: &dyn Host) {
    for Field { name, ty } in fields {
        let upper = name.to_uppercase();
        if upper != *name && fields.iter().any(|field| field.name == upper) {
            host.warn(format!(
                "The topic {topic} has the fields `{name}` and `{upper}`, and a name without quotes \
                 selects only `{upper}`. To read both as one, CREATE a STREAM that lists only one."
            ));
        }

        let mut ty = ty;
        while let Type::Array(item) = ty {
            ty = item;
        }
        if let Type::Struct(fields) = ty {
            warn_of_similar_names(topic, fields, host);
        }
    }
}

/// The columns of the payloads of those records that are in Kafka Connect's JSON envelope.
fn payload_columns(records: &[&str]) -> Vec<Field> {
    let schemas = records.iter().filter_map(|text| Envelope::parse(text)?.connect_schema());
    let mut columns = Vec::<Field>::new();
    for schema in schemas {
        let Type::Struct(fields) = schema.to_type() else { continue };
        for (position, field) in fields.into_iter().enumerate() {
            match find_field(&columns, &field.name, position) {
                Some(index) => {
                    let ty = &mut columns[index].ty;
                    *ty = ty.common(&field.ty).unwrap_or(Type::String);
                }
                None => columns.push(field),
            }
        }
    }

    match upper_case(&Type::Struct(columns)) {
        ty if ty.check_size().is_err() => Vec::new(),
        Type::Struct(columns) => columns,
        _ => unreachable!("a struct stays one"),
    }
}

/// As [`from_sample`] for values. For a topic without records, falls back to the latest schema of
/// its value subject.
pub(crate) fn from_value_subject(
    topic: &str,
    records: &[RawRecord],
    with_payloads: bool,
    host: &Arc<dyn Host>,
) -> Result<Option<(FormatSpec, Vec<Field>)>> {
    if let Some(sampled) = from_sample(topic, records, Part::Value, with_payloads, host)? {
        return Ok(Some(sampled));
    }
    let latest = host.latest_schema(&subject(topic, Part::Value))?;
    latest.map(|(_, schema)| from_schema(&WriterSchema::new(&schema)?, Part::Value)).transpose()
}

fn from_schema(schema: &WriterSchema, part: Part) -> Result<(FormatSpec, Vec<Field>)> {
    let ty = upper_case(&schema.to_type(None)?);
    let is_record = matches!(ty, Type::Struct(_))
        && (part == Part::Value || schema.format() == Format::Protobuf);
    Ok((
        FormatSpec { unwrapped: !is_record, ..FormatSpec::new(schema.format()) },
        columns(ty, !is_record, sole_name(part))?,
    ))
}
