//! PostgreSQL's JSONB. A value is the text that PostgreSQL would print, with sorted keys.

use std::collections::BTreeMap;

use bigdecimal::BigDecimal;
use serde_json::value::RawValue;

use super::arrays::bounded;
use super::text::check_size;
use super::{JSONB, cast, integer, numbers, string};
use crate::cast::{invalid, parse_decimal};
use crate::error::ValueError;
use crate::limits::MAX_VALUE_BYTES;
use crate::types::{PostgresType, Type};
use crate::value::{Outcome, Value};

pub(super) const MAX_DEPTH: usize = 64;

pub(super) fn members(json: &str) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(json).ok()
}

pub(super) fn elements(json: &str) -> Option<Vec<&RawValue>> {
    serde_json::from_str(json).ok()
}

pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Joins the parts of an array or object; `None` if one is invalid, or if they are too long.
fn enclosed(
    [open, close]: [char; 2],
    parts: impl Iterator<Item = Option<String>>,
) -> Option<String> {
    let mut text = String::from(open);
    for (index, part) in parts.enumerate() {
        text.extend([if index > 0 { ", " } else { "" }, &part?]);
        check_size(text.len()).ok()?;
    }
    text.push(close);
    Some(text)
}

/// Shorter keys come first, and the last value of a key counts.
fn object<'a>(
    members: impl Iterator<Item = (&'a str, &'a str)>,
    write: impl Fn(&str) -> Option<String>,
) -> Option<String> {
    let sorted: BTreeMap<_, _> = members.map(|(key, value)| ((key.len(), key), value)).collect();
    let member = |((_, key), value)| Some(format!("{}: {}", quoted(key), write(value)?));
    enclosed(['{', '}'], sorted.into_iter().map(member))
}

fn normalized(json: &str, depth: usize, number: fn(&BigDecimal) -> String) -> Option<String> {
    let inner = |json: &str| normalized(json, depth + 1, number);
    match json.bytes().next().filter(|_| depth < MAX_DEPTH)? {
        b'{' => object(members(json)?.iter().map(|(key, it)| (key.as_str(), it.get())), inner),
        b'[' => enclosed(['[', ']'], elements(json)?.iter().map(|it| inner(it.get()))),
        b'"' => Some(quoted(&serde_json::from_str::<String>(json).ok()?)),
        b't' | b'f' | b'n' => Some(json.to_owned()),
        _ => Some(number(&parse_decimal(json)?)),
    }
}

pub(super) fn parse(text: &str) -> Option<Value> {
    let json = serde_json::from_str::<&RawValue>(text).ok()?.get();
    normalized(json, 0, BigDecimal::to_plain_string).map(Value::from)
}

/// The text by which values are compared, in which 1.0 is 1.
pub(super) fn without_zeros(args: &[Value], _: &Type) -> Outcome {
    let json = string(&args[0]);
    let text = normalized(json, 0, |number| number.normalized().to_plain_string());
    text.map(Value::from).ok_or_else(|| invalid(json, &JSONB))
}

pub(super) fn type_name(args: &[Value], _: &Type) -> Outcome {
    let name = match string(&args[0]).bytes().next() {
        Some(b'{') => "object",
        Some(b'[') => "array",
        Some(b'"') => "string",
        Some(b't' | b'f') => "boolean",
        Some(b'n') => "null",
        _ => "number",
    };
    Ok(name.into())
}

pub(super) fn too_long() -> ValueError {
    ValueError::limit(format!("The JSON would be longer than {MAX_VALUE_BYTES} bytes."))
}

/// The JSON of an SQL value.
pub(super) fn encode(value: &Value, ty: &Type) -> Result<String, ValueError> {
    Ok(match (value, ty) {
        (Value::Null, _) => "null".to_owned(),
        (Value::Array(items), Type::Array(item)) => {
            let items = items.iter().map(|it| encode(it, item)).collect::<Result<Vec<_>, _>>()?;
            enclosed(['[', ']'], items.into_iter().map(Some)).ok_or_else(too_long)?
        }
        (Value::Timestamp(_), _) => {
            quoted(&cast::to_text(value, ty)?.replace(' ', "T").replace("+00", "+00:00"))
        }
        (Value::Decimal(number), _) => numbers::without_padding(&number.big()).to_plain_string(),
        (Value::Double(number), _) if number.is_finite() => {
            let text = cast::to_text(value, ty)?;
            normalized(&text, 0, BigDecimal::to_plain_string)
                .ok_or_else(|| invalid(&text, &JSONB))?
        }
        (_, Type::Boolean | Type::Integer | Type::BigInt | Type::Postgres(PostgresType::Jsonb)) => {
            cast::to_text(value, ty)?
        }
        _ => quoted(&cast::to_text(value, ty)?),
    })
}

/// Builds an object from an array of pairs, each of a text and a JSONB.
pub(super) fn from_pairs(args: &[Value], _: &Type) -> Outcome {
    let pairs = args[0].as_slice().unwrap_or_default().iter().filter_map(Value::as_slice);
    if pairs.clone().any(|pair| pair[0].is_null()) {
        return Err(ValueError::argument("The key of a JSON object must not be NULL."));
    }

    let members = pairs.map(|pair| (string(&pair[0]), pair[1].as_str().unwrap_or("null")));
    object(members, |json| Some(json.to_owned())).map(Value::from).ok_or_else(too_long)
}

fn element(json: &str, index: i64) -> Option<&str> {
    let elements = elements(json)?;
    let index = if index < 0 { index + elements.len() as i64 } else { index };
    Some(elements.get(usize::try_from(index).ok()?)?.get())
}

fn member<'a>(json: &'a str, key: &str) -> Option<&'a str> {
    Some(members(json)?.get(key)?.get())
}

/// The part at a key, an index or a path.
pub(super) fn part(args: &[Value], _: &Type) -> Outcome {
    let json = string(&args[0]);
    let found = match &args[1] {
        Value::String(key) => member(json, key),
        Value::Array(path) => path.iter().try_fold(json, |json, step| {
            member(json, step.as_str()?).or_else(|| element(json, string(step).parse().ok()?))
        }),
        // PostgreSQL stores a scalar as an array of one element.
        Value::Integer(0 | -1) if !json.starts_with(['[', '{']) => Some(json),
        index => element(json, integer(index)),
    };
    Ok(found.into())
}

/// The text that `->>` gives for a part.
pub(super) fn unquoted(args: &[Value], _: &Type) -> Outcome {
    let text = serde_json::from_str::<Option<String>>(string(&args[0]));
    Ok(text.map_or_else(|_| args[0].clone(), Value::from))
}

pub(super) fn to_array(args: &[Value], _: &Type) -> Outcome {
    let elements = elements(string(&args[0]));
    let elements = elements.ok_or_else(|| ValueError::argument("The JSON is no array."))?;
    Ok(Value::array(elements.iter().map(|it| it.get().into())))
}

pub(super) fn to_texts(args: &[Value], ty: &Type) -> Outcome {
    let elements = to_array(args, ty)?;
    let texts = elements.as_slice().unwrap_or_default().chunks(1).map(|it| unquoted(it, ty));
    texts.collect::<Result<Vec<_>, _>>().map(Value::from)
}

/// An array with one item for each key and value of an object, in the order of JSONB.
pub(super) fn each(args: &[Value], item: impl Fn(Value, Value) -> Outcome) -> Outcome {
    let members = members(string(&args[0]));
    let members = members.ok_or_else(|| ValueError::argument("The JSON is no object."))?;

    let mut members = Vec::from_iter(members);
    members.sort_by_key(|(key, _)| key.len());
    bounded(members.into_iter().map(|(key, value)| item(key.into(), value.get().into())))
}

fn from_members(members: &BTreeMap<String, &RawValue>) -> Outcome {
    let members = members.iter().map(|(key, value)| (key.as_str(), value.get()));
    object(members, |json| Some(json.to_owned())).map(Value::from).ok_or_else(too_long)
}

fn from_elements<'a>(elements: impl Iterator<Item = &'a str>) -> Outcome {
    let elements = elements.map(|json| Some(json.to_owned()));
    enclosed(['[', ']'], elements).map(Value::from).ok_or_else(too_long)
}

/// Merges two objects. Otherwise a value that is no array counts as one with one element.
pub(super) fn concatenate(args: &[Value], _: &Type) -> Outcome {
    if let Some((mut merged, later)) = members(string(&args[0])).zip(members(string(&args[1]))) {
        merged.extend(later);
        return from_members(&merged);
    }

    from_elements(args.iter().map(string).flat_map(|json| {
        elements(json).map_or(vec![json], |all| all.into_iter().map(RawValue::get).collect())
    }))
}

/// Removes a key from an object, or a string from an array.
pub(super) fn without_key(args: &[Value], _: &Type) -> Outcome {
    let (json, key) = (string(&args[0]), string(&args[1]));
    if let Some(mut members) = members(json) {
        members.remove(key);
        return from_members(&members);
    }

    let elements = elements(json).ok_or_else(|| ValueError::argument("The JSON is a scalar."))?;
    let removed = quoted(key);
    from_elements(elements.into_iter().map(RawValue::get).filter(|it| *it != removed))
}

fn without_nulls(json: &str, depth: usize) -> Option<String> {
    let inner = |json: &str| without_nulls(json, depth + 1);
    match json.bytes().next().filter(|_| depth < MAX_DEPTH)? {
        b'{' => {
            let members = members(json)?;
            let members = members.iter().map(|(key, value)| (key.as_str(), value.get()));
            object(members.filter(|(_, value)| *value != "null"), inner)
        }
        b'[' => enclosed(['[', ']'], elements(json)?.iter().map(|it| inner(it.get()))),
        _ => Some(json.to_owned()),
    }
}

pub(super) fn strip_nulls(args: &[Value], _: &Type) -> Outcome {
    let json = string(&args[0]);
    without_nulls(json, 0).map(Value::from).ok_or_else(|| invalid(json, &JSONB))
}

fn includes(whole: &str, part: &str, depth: usize) -> bool {
    let inner =
        |a: &RawValue, b: &RawValue| depth < MAX_DEPTH && includes(a.get(), b.get(), depth + 1);
    if let Some((whole, part)) = members(whole).zip(members(part)) {
        return part.iter().all(|(key, value)| whole.get(key).is_some_and(|own| inner(own, value)));
    } else if let Some((whole, part)) = elements(whole).zip(elements(part)) {
        return part.iter().all(|value| whole.iter().any(|own| inner(own, value)));
    }
    whole == part || parse_decimal(whole).is_some_and(|it| Some(it) == parse_decimal(part))
}

/// At the top level, an array also contains each of its scalars.
pub(super) fn contains(args: &[Value], _: &Type) -> Outcome {
    let (whole, part) = (string(&args[0]), string(&args[1]));
    let is_element = || !part.starts_with(['[', '{']) && includes(whole, &format!("[{part}]"), 0);
    Ok((includes(whole, part, 0) || is_element()).into())
}

pub(super) fn has_key(args: &[Value], ty: &Type) -> Outcome {
    match members(string(&args[0])) {
        Some(members) => Ok(members.contains_key(string(&args[1])).into()),
        None => contains(&[args[0].clone(), quoted(string(&args[1])).into()], ty),
    }
}

/// `?&` if `needs_all`, and otherwise `?|`. Both ignore a key that is NULL.
pub(super) fn has_keys(args: &[Value], needs_all: bool) -> Outcome {
    for key in super::not_null(args[1].as_slice().unwrap_or_default()) {
        let is_found = has_key(&[args[0].clone(), key.clone()], &Type::Boolean)? == true.into();
        if is_found != needs_all {
            return Ok(is_found.into());
        }
    }
    Ok(needs_all.into())
}
