//! A JSONB as a tree, for the functions that change a part of it or that order it.

use std::fmt;

use bigdecimal::BigDecimal;

use super::json::{MAX_DEPTH, elements, members, quoted, too_long};
use super::text::check_size;
use super::{JSONB, integer, string};
use crate::cast::{invalid, parse_decimal};
use crate::error::ValueError;
use crate::sortable::{self, ASCENDING};
use crate::types::Type;
use crate::value::{Outcome, Value};

#[derive(Clone)]
pub(super) enum Json {
    Null,
    String(String),
    Number(BigDecimal),
    Boolean(bool),
    Array(Vec<Json>),
    /// The members in the order of JSONB, in which shorter keys come first.
    Object(Vec<(String, Json)>),
}

fn key_order(key: &str) -> (usize, &str) {
    (key.len(), key)
}

impl Json {
    pub fn of(value: &Value) -> Result<Json, ValueError> {
        Json::parse(string(value), 0).ok_or_else(|| invalid(string(value), &JSONB))
    }

    fn parse(text: &str, depth: usize) -> Option<Json> {
        Some(match text.bytes().next().filter(|_| depth < MAX_DEPTH)? {
            b'{' => {
                let members = members(text)?.into_iter();
                let members =
                    members.map(|(key, it)| Some((key, Json::parse(it.get(), depth + 1)?)));
                let mut members = members.collect::<Option<Vec<_>>>()?;
                members.sort_by_key(|(key, _)| key.len());
                Json::Object(members)
            }
            b'[' => {
                let elements = elements(text)?.into_iter();
                Json::Array(
                    elements.map(|it| Json::parse(it.get(), depth + 1)).collect::<Option<_>>()?,
                )
            }
            b'"' => Json::String(serde_json::from_str(text).ok()?),
            b'n' => Json::Null,
            b't' | b'f' => Json::Boolean(text == "true"),
            _ => Json::Number(parse_decimal(text)?),
        })
    }

    pub fn to_value(&self) -> Outcome {
        let text = self.to_string();
        check_size(text.len()).map_err(|_| too_long())?;
        Ok(text.into())
    }

    pub fn member(&self, key: &str) -> Option<&Json> {
        let Json::Object(members) = self else { return None };
        let index = members.binary_search_by_key(&key_order(key), |(key, _)| key_order(key));
        Some(&members[index.ok()?].1)
    }

    /// The elements of an array, or the values of an object.
    pub fn children(&self) -> impl Iterator<Item = &Json> {
        let (elements, members) = match self {
            Json::Array(elements) => (&elements[..], &[][..]),
            Json::Object(members) => (&[][..], &members[..]),
            _ => (&[][..], &[][..]),
        };
        elements.iter().chain(members.iter().map(|(_, value)| value))
    }

    pub fn is_scalar(&self) -> bool {
        !matches!(self, Json::Array(_) | Json::Object(_))
    }

    /// The name of the kind, and its rank in the order of JSONB.
    pub fn kind(&self) -> (&'static str, u8) {
        match self {
            Json::Null => ("null", 0),
            Json::String(_) => ("string", 1),
            Json::Number(_) => ("number", 2),
            Json::Boolean(_) => ("boolean", 3),
            Json::Array(_) => ("array", 4),
            Json::Object(_) => ("object", 5),
        }
    }

    /// Bytes that sort as the value does. `text_key` gives those of a string.
    pub fn sort_key(&self, text_key: &dyn Fn(&str) -> Value) -> Vec<u8> {
        // PostgreSQL stores a scalar as an array of one element, and so sorts it after `[]`.
        let is_empty_array = matches!(self, Json::Array(elements) if elements.is_empty());
        let mut key = vec![u8::from(!is_empty_array)];
        self.write_key(text_key, &mut key);
        key
    }

    fn write_key(&self, text_key: &dyn Fn(&str) -> Value, out: &mut Vec<u8>) {
        out.push(self.kind().1);
        let own = match self {
            Json::Null => return,
            Json::String(text) => text_key(text),
            Json::Number(number) => number.clone().into(),
            Json::Boolean(value) => (*value).into(),
            Json::Array(_) | Json::Object(_) => Value::BigInt(self.children().count() as i64),
        };
        sortable::write(&own, ASCENDING, out);

        if let Json::Object(members) = self {
            for (key, value) in members {
                sortable::write(&text_key(key), ASCENDING, out);
                value.write_key(text_key, out);
            }
        } else {
            self.children().for_each(|element| element.write_key(text_key, out));
        }
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = |index: usize| if index > 0 { ", " } else { "" };
        match self {
            Json::Null => f.write_str("null"),
            Json::String(text) => f.write_str(&quoted(text)),
            Json::Number(number) => number.write_plain_string(f),
            Json::Boolean(value) => value.fmt(f),
            Json::Array(elements) => {
                f.write_str("[")?;
                for (index, element) in elements.iter().enumerate() {
                    write!(f, "{}{element}", separator(index))?;
                }
                f.write_str("]")
            }
            Json::Object(members) => {
                f.write_str("{")?;
                for (index, (key, value)) in members.iter().enumerate() {
                    write!(f, "{}{}: {value}", separator(index), quoted(key))?;
                }
                f.write_str("}")
            }
        }
    }
}

/// What happens at the end of a path.
enum Edit {
    Delete,
    Set { value: Json, creates: bool },
    Insert { value: Json, is_after: bool },
}

impl Edit {
    /// The value that is added where the path's last step finds none.
    fn added(self) -> Option<Json> {
        match self {
            Edit::Set { value, creates: true } | Edit::Insert { value, .. } => Some(value),
            Edit::Set { .. } | Edit::Delete => None,
        }
    }

    /// A path that leads nowhere before its last step changes nothing.
    fn apply(self, json: &mut Json, path: &[Value]) -> Result<(), ValueError> {
        let Some((step, rest)) = path.split_first() else { return Ok(()) };
        let step =
            step.as_str().ok_or_else(|| ValueError::argument("A step of a path is NULL."))?;

        match json {
            Json::Object(members) => {
                let place = members.binary_search_by_key(&key_order(step), |it| key_order(&it.0));
                match (place, self) {
                    (Ok(index), edit) if !rest.is_empty() => {
                        edit.apply(&mut members[index].1, rest)?
                    }
                    (Ok(index), Edit::Delete) => drop(members.remove(index)),
                    (Ok(index), Edit::Set { value, .. }) => members[index].1 = value,
                    (Ok(_), Edit::Insert { .. }) => {
                        return Err(ValueError::argument("The key exists already. Use JSONB_SET."));
                    }
                    (Err(index), edit) => {
                        let added = edit.added().filter(|_| rest.is_empty());
                        members.splice(index..index, added.map(|value| (step.to_owned(), value)));
                    }
                }
            }
            Json::Array(elements) => {
                let index = step.trim_ascii_start().parse::<i32>();
                let index = index.map_err(|_| invalid(step, &Type::Integer))?;
                match (position(index.into(), elements.len()), self) {
                    (Some(at), edit) if !rest.is_empty() => edit.apply(&mut elements[at], rest)?,
                    (Some(at), Edit::Delete) => drop(elements.remove(at)),
                    (Some(at), Edit::Set { value, .. }) => elements[at] = value,
                    (Some(at), Edit::Insert { value, is_after }) => {
                        elements.insert(at + usize::from(is_after), value);
                    }
                    (None, edit) => {
                        let end = if index < 0 { 0 } else { elements.len() };
                        elements.splice(end..end, edit.added().filter(|_| rest.is_empty()));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// The arguments begin with the JSON and the path.
    fn of_call(self, args: &[Value]) -> Outcome {
        let mut json = container(&args[0])?;
        let adds_nothing = matches!(self, Edit::Delete | Edit::Set { creates: false, .. });
        if !adds_nothing || json.children().next().is_some() {
            self.apply(&mut json, args[1].as_slice().unwrap_or_default())?;
        }
        json.to_value()
    }
}

/// A negative index counts from the end.
fn position(index: i64, length: usize) -> Option<usize> {
    let index = if index < 0 { index + length as i64 } else { index };
    usize::try_from(index).ok().filter(|index| *index < length)
}

fn container(value: &Value) -> Result<Json, ValueError> {
    let json = Json::of(value)?;
    if json.is_scalar() { Err(ValueError::argument("The JSON is a scalar.")) } else { Ok(json) }
}

pub(super) fn set(args: &[Value], _: &Type) -> Outcome {
    let creates = args.get(3) != Some(&false.into());
    Edit::Set { value: Json::of(&args[2])?, creates }.of_call(args)
}

pub(super) fn insert(args: &[Value], _: &Type) -> Outcome {
    let is_after = args.get(3) == Some(&true.into());
    Edit::Insert { value: Json::of(&args[2])?, is_after }.of_call(args)
}

pub(super) fn without_path(args: &[Value], _: &Type) -> Outcome {
    Edit::Delete.of_call(args)
}

/// Removes the element at an index, or the members and strings that an array of texts names.
pub(super) fn without_parts(args: &[Value], _: &Type) -> Outcome {
    let mut json = container(&args[0])?;
    let is_named = |keys: &[Value], key: &str| keys.iter().any(|it| it.as_str() == Some(key));

    match (&mut json, args[1].as_slice()) {
        (Json::Object(members), Some(keys)) => members.retain(|(key, _)| !is_named(keys, key)),
        (Json::Array(elements), Some(keys)) => {
            elements.retain(|it| !matches!(it, Json::String(text) if is_named(keys, text)));
        }
        (Json::Array(elements), None) => {
            if let Some(at) = position(integer(&args[1]), elements.len()) {
                elements.remove(at);
            }
        }
        _ => return Err(ValueError::argument("An object has no element at an index.")),
    }
    json.to_value()
}
