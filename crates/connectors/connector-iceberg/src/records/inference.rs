//! Chooses the columns for records without a schema, with the types that Apache's sink chooses.
//!
//! A null, an empty array and an empty object say nothing of their type, and get no column yet.

use headwater_connect_data::{Result, Value};
use headwater_iceberg::schema::{Field, Type};

use super::names::{Names, Sources};
use super::types::type_of;
use super::values::{Input, Member};

/// An object whose names are data, such as ids, must not add columns without end.
pub(super) const MAX_FIELDS: usize = 1000;
/// JSON text has no limit of its own.
pub(super) const MAX_DEPTH: usize = 32;

/// The id of a field that the table does not have yet.
const NEW: i32 = 0;

/// Adds the members that `fields` lack. A new field becomes a double once it has a fraction.
pub(super) fn extend(fields: &mut Vec<Field>, members: &[Member<'_>], names: &Names, depth: usize) {
    for (name, input) in members {
        if let Some(at) = names.nested(fields, name) {
            widen(&mut fields[at], *input, names, depth);
        } else if fields.len() < MAX_FIELDS && !name.is_empty() {
            fields.extend(infer(*input, names, depth).map(|ty| Field::new(&**name, ty)));
        }
    }
}

fn widen(field: &mut Field, input: Input<'_>, names: &Names, depth: usize) {
    let members = || input.members().unwrap_or_default();
    match &mut field.ty {
        Type::Struct(fields) => extend(fields, &members(), names, depth + 1),
        Type::List(item) => {
            input.items().into_iter().flatten().for_each(|it| widen(item, it, names, depth + 1))
        }
        Type::Map(entry) => {
            members().iter().for_each(|(_, it)| widen(&mut entry[1], *it, names, depth + 1))
        }
        Type::Long if field.id == NEW && scalar(input) == Some(Type::Double) => {
            field.ty = Type::Double
        }
        _ => {}
    }
}

fn infer(input: Input<'_>, names: &Names, depth: usize) -> Option<Type> {
    if let Input::Value(_, Some(schema)) = input {
        return Some(type_of(schema));
    } else if depth >= MAX_DEPTH {
        return None;
    }

    let ty = match input.items() {
        Some(items) => Type::list(items.iter().find_map(|it| infer(*it, names, depth + 1))?),
        None if input.members().is_some() => Type::Struct(Vec::new()),
        None => return scalar(input),
    };
    let mut field = Field::new("", ty);
    widen(&mut field, input, names, depth);
    Some(field.ty).filter(|ty| !ty.children().is_empty())
}

fn scalar(input: Input<'_>) -> Option<Type> {
    Some(match input {
        Input::Json(text, _) => match text.as_bytes().first()? {
            b'n' | b'[' | b'{' => return None,
            b't' | b'f' => Type::Boolean,
            b'"' => Type::String,
            _ if text.contains(['.', 'e', 'E']) => Type::Double,
            _ => Type::Long,
        },
        Input::Value(value, _) => match value {
            Value::Null | Value::Array(_) | Value::Map(_) | Value::Struct(_) => return None,
            Value::Boolean(_) => Type::Boolean,
            Value::Int8(_) | Value::Int16(_) | Value::Int32(_) | Value::Int64(_) => Type::Long,
            Value::Float32(_) | Value::Float64(_) | Value::Decimal(_) => Type::Double,
            Value::String(_) => Type::String,
            Value::Bytes(_) => Type::Binary,
            Value::Date(_) => Type::Date,
            Value::Time(_) => Type::Time,
            Value::Timestamp(_) => Type::TimestampTz,
        },
    })
}

/// Whether a value has anything but nulls.
pub(super) fn has_data(input: Input<'_>, depth: usize) -> bool {
    let parts = || input.items().or_else(|| Some(input.members()?.iter().map(|it| it.1).collect()));
    !input.is_null()
        && (depth >= MAX_DEPTH
            || parts().is_none_or(|parts| parts.iter().any(|it| has_data(*it, depth + 1))))
}

/// Whether a value has data in a nested field that its column lacks. It fails if two of its fields
/// would share a nested column.
pub(super) fn has_unknown_member(input: Input<'_>, ty: &Type, names: &Names) -> Result<bool> {
    let members = || input.members().unwrap_or_default();
    let mut is_found = false;
    match ty {
        Type::List(item) => {
            for it in input.items().into_iter().flatten() {
                is_found |= has_unknown_member(it, &item.ty, names)?;
            }
        }
        Type::Map(entry) => {
            for (_, it) in members() {
                is_found |= has_unknown_member(it, &entry[1].ty, names)?;
            }
        }
        Type::Struct(fields) => {
            let mut sources = Sources::new(fields);
            for (name, it) in &members() {
                is_found |= match names.nested(fields, name) {
                    Some(at) => {
                        sources.note(at, name)?;
                        has_unknown_member(*it, &fields[at].ty, names)?
                    }
                    None => has_data(*it, 0),
                };
            }
        }
        _ => {}
    }
    Ok(is_found)
}
