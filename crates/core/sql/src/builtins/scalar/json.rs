//! SQL functions that operate on JSON strings. They preserve the digits of numbers and the order of
//! object members.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::{Compiled, check_size, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::types::Type;
use crate::value::{Outcome, Value};

/// The maximum number of segments in a JSON path. Each segment parses its part of the document
/// again.
const MAX_PATH_STEPS: usize = 64;

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("EXTRACTJSONFIELD", &["(json STRING, path STRING) STRING"],
        "The value at a path such as $.items[0] or $[\"a b\"]: a string without its quotes, anything else as JSON, or NULL if there is none.",
        ("EXTRACTJSONFIELD('{\"a\": [1, {\"b\": 2.50}]}', '$.a[1].b')", "2.50"), Prepared(|call| Ok(Compiled::new(call, 1, path)?.bind(|path, args| extract(path, args))))),
    Function::new("IS_JSON_STRING", &["(text STRING) BOOLEAN"], "Whether a text is JSON; false for NULL.",
        ("IS_JSON_STRING('{a}')", "false"), Plain(|args| Ok(matches!(parse(text(args, 0)), Ok(Some(_))).into()))).taking_nulls(),
    Function::new("JSON_ARRAY_CONTAINS", &["(json STRING, value ANY) BOOLEAN"], "Whether a JSON array has a number, string, boolean or NULL.",
        ("JSON_ARRAY_CONTAINS('[1, \"2\"]', 2)", "false"), Plain(contains)).taking_nulls(),
    Function::new("JSON_ARRAY_LENGTH", &["(json STRING) INT"], "The number of elements of a JSON array; NULL for other JSON.",
        ("JSON_ARRAY_LENGTH('[1, [2, 3]]')", "2"), Plain(|args| Ok(parse(text(args, 0))?.and_then(elements).map(|it| it.len() as i32).into()))),
    Function::new("JSON_CONCAT", &["(first STRING, others STRING...) STRING"],
        "Merges JSON objects; of equal names the last counts. If one argument is not an object, the result is an array of all elements.",
        ("JSON_CONCAT('{\"b\": 1, \"a\": 2}', '{\"b\": 3}')", "{\"b\":3,\"a\":2}"), Plain(concat)),
    Function::new("JSON_ITEMS", &["(json STRING) ARRAY<STRING>"], "The elements of a JSON array, each as JSON.",
        ("JSON_ITEMS('[{\"a\": 1}, \"b\"]')", "[{\"a\":1}, \"b\"]"),
        Plain(|args| Ok(parse(text(args, 0))?.and_then(elements).map(|it| Value::array(it.into_iter().map(|item| compact(item).into()))).into()))),
    Function::new("JSON_KEYS", &["(json STRING) ARRAY<STRING>"], "The names of a JSON object; NULL for other JSON.",
        ("JSON_KEYS('{\"b\": 1, \"a\": 2}')", "[b, a]"),
        Plain(|args| Ok(parse(text(args, 0))?.and_then(members).map(|it| Value::array(merged(it).into_iter().map(|(name, _)| name.into()))).into()))),
    Function::new("JSON_RECORDS", &["(json STRING) MAP<STRING, STRING>"], "The members of a JSON object: strings without their quotes, other values as JSON.",
        ("JSON_RECORDS('{\"a\": \"x\", \"b\": [1]}')", "{a=x, b=[1]}"),
        Plain(|args| Ok(parse(text(args, 0))?.and_then(members).map(|it| Value::map(it.into_iter().map(|(name, value)| (name.into(), unquoted(value))))).into()))),
    Function::new("TO_JSON_STRING", &["(value ANY) STRING"], "A value as JSON, with the names of objects sorted. NULL gives the text null.",
        ("TO_JSON_STRING(STRUCT(b := 1.50, a := ARRAY['x']))", "{\"A\":[\"x\"],\"B\":1.50}"), Prepared(to_json_string)).taking_nulls(),
];

/// Parses a JSON string; `None` if it is blank.
fn parse(json: &str) -> Result<Option<&RawValue>, ValueError> {
    let parsed = (!json.trim().is_empty()).then(|| serde_json::from_str(json));
    parsed.transpose().map_err(|error| {
        ValueError::malformed(format!("The text is not JSON: {error}.")).with_source(error)
    })
}

fn elements(json: &RawValue) -> Option<Vec<&RawValue>> {
    json.get().starts_with('[').then(|| serde_json::from_str(json.get()).ok())?
}

type Members<'a> = Vec<(String, &'a RawValue)>;

fn members(json: &RawValue) -> Option<Members<'_>> {
    struct InOrder;
    impl<'a> Visitor<'a> for InOrder {
        type Value = Members<'a>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Members<'a>, A::Error> {
            std::iter::from_fn(|| map.next_entry().transpose()).collect()
        }
    }
    json.get()
        .starts_with('{')
        .then(|| serde_json::Deserializer::from_str(json.get()).deserialize_map(InOrder).ok())?
}

/// Removes duplicate members of a JSON object: a repeated name keeps its first position and gets
/// its last value.
fn merged(members: Members<'_>) -> Members<'_> {
    let mut places = BTreeMap::new();
    let mut result = Members::new();
    for (name, value) in members {
        let place = *places.entry(name.clone()).or_insert(result.len());
        match result.get_mut(place) {
            Some(earlier) => earlier.1 = value,
            None => result.push((name, value)),
        }
    }
    result
}

/// The JSON text without white space between its tokens.
fn compact(json: &RawValue) -> String {
    let (mut is_in_string, mut is_escaped) = (false, false);
    let is_kept = |letter: &char| {
        is_in_string ^= *letter == '"' && !is_escaped;
        is_escaped = *letter == '\\' && !is_escaped;
        is_in_string || !letter.is_ascii_whitespace()
    };
    json.get().chars().filter(is_kept).collect()
}

fn string(json: &RawValue) -> Option<String> {
    json.get().starts_with('"').then(|| serde_json::from_str(json.get()).ok())?
}

fn unquoted(json: &RawValue) -> Value {
    string(json).unwrap_or_else(|| compact(json)).into()
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Splits a JSON path into member names and array indexes.
fn path(path: &str) -> Result<Vec<String>, ValueError> {
    let step = |rest: &mut &str| {
        let (name, after) = if let Some(quoted) =
            rest.strip_prefix('[').filter(|it| it.starts_with('"'))
        {
            let mut strings = serde_json::Deserializer::from_str(quoted).into_iter::<String>();
            (strings.next()?.ok()?, quoted[strings.byte_offset()..].strip_prefix(']')?)
        } else {
            let word = rest.strip_prefix(['.', '['])?;
            let after =
                word.trim_start_matches(|it: char| it.is_alphanumeric() || "_:@-".contains(it));
            let name = Some(&word[..word.len() - after.len()]).filter(|name| !name.is_empty())?;
            (name.to_owned(), if rest.starts_with('[') { after.strip_prefix(']')? } else { after })
        };
        *rest = after;
        Some(name)
    };
    let invalid =
        || ValueError::argument(format!("'{path}' is not a JSON path, such as '$.items[0].name'."));
    let mut rest = path.strip_prefix('$').ok_or_else(invalid)?;
    let steps = std::iter::from_fn(|| step(&mut rest)).take(MAX_PATH_STEPS).collect();
    if rest.is_empty() { Ok(steps) } else { Err(invalid()) }
}

fn extract(path: &[String], args: &[Value]) -> Outcome {
    let found = parse(text(args, 0))?.and_then(|document| {
        path.iter().try_fold(document, |json, step| match elements(json) {
            Some(elements) => elements.get(step.parse::<usize>().ok()?).copied(),
            None => {
                members(json)?.into_iter().rfind(|(name, _)| name == step).map(|(_, value)| value)
            }
        })
    });
    Ok(found.map(unquoted).into())
}

fn contains(args: &[Value]) -> Outcome {
    let is_value = |json: &&RawValue| match &args[1] {
        Value::String(wanted) => string(json).is_some_and(|text| text == **wanted),
        Value::Integer(_) | Value::BigInt(_) => json.get().parse().ok() == args[1].as_i64(),
        Value::Double(_) | Value::Decimal(_) => {
            json.get().contains(['.', 'e', 'E']) && json.get().parse().ok() == args[1].as_f64()
        }
        Value::Boolean(wanted) => json.get().parse() == Ok(*wanted),
        other => other.is_null() && json.get() == "null",
    };
    Ok(parse(text(args, 0))
        .ok()
        .flatten()
        .and_then(elements)
        .is_some_and(|items| items.iter().any(is_value))
        .into())
}

fn concat(args: &[Value]) -> Outcome {
    check_size((0..args.len()).map(|index| text(args, index).len()).sum())?;
    let documents = (0..args.len())
        .map(|index| parse(text(args, index)))
        .collect::<Result<Option<Vec<_>>, _>>()?;
    let Some(documents) = documents else { return Ok(Value::Null) };
    let objects: Option<Vec<Members<'_>>> = documents.iter().copied().map(members).collect();
    Ok(match (objects, &documents[..]) {
        (Some(objects), _) => {
            let members = merged(objects.concat())
                .into_iter()
                .map(|(name, value)| format!("{}:{}", quoted(&name), compact(value)));
            format!("{{{}}}", members.collect::<Vec<_>>().join(","))
        }
        (None, [only]) => compact(only),
        (None, _) => {
            let items = documents
                .into_iter()
                .flat_map(|json| elements(json).unwrap_or_else(|| vec![json]))
                .map(compact);
            format!("[{}]", items.collect::<Vec<_>>().join(","))
        }
    }
    .into())
}

fn to_json_string(call: &Call<'_>) -> Result<Bound, ValueError> {
    let ty = call.types.first().cloned().unwrap_or(Type::Null);
    Ok(Box::new(move |args| Ok(json_of(&args[0], &ty)?.into())))
}

fn json_of(value: &Value, ty: &Type) -> Result<String, ValueError> {
    let object = |members: BTreeMap<String, (&Value, &Type)>| {
        let members = members
            .iter()
            .map(|(name, (value, ty))| Ok(format!("{}:{}", quoted(name), json_of(value, ty)?)));
        Ok::<_, ValueError>(format!(
            "{{{}}}",
            members.collect::<Result<Vec<_>, ValueError>>()?.join(",")
        ))
    };

    let json = match (value, ty) {
        (Value::Array(items), Type::Array(ty)) => {
            format!(
                "[{}]",
                items
                    .iter()
                    .map(|item| json_of(item, ty))
                    .collect::<Result<Vec<_>, _>>()?
                    .join(",")
            )
        }
        (Value::Map(entries), Type::Map(key_type, ty)) => object(
            entries
                .iter()
                .map(|(key, value)| (key.display(key_type).to_string(), (value, &**ty)))
                .collect(),
        )?,
        (Value::Struct(values), Type::Struct(fields)) => object(
            fields
                .iter()
                .zip(values.iter())
                .map(|(field, value)| (field.name.clone(), (value, &field.ty)))
                .collect(),
        )?,
        (Value::Double(number), _) if !number.is_finite() => quoted(&value.display(ty).to_string()),
        (Value::Null | Value::Boolean(_), _) => value.display(ty).to_string(),
        _ if ty.is_numeric() => value.display(ty).to_string(),
        _ => quoted(&value.display(ty).to_string()),
    };
    check_size(json.len()).map(|()| json)
}
