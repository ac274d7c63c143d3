//! A JSON value that keeps the order of members and the digits of numbers, and prints as Jackson
//! does.
//!
//! A schema's stored text, and thus its id and GUID, depends on all of that, and so does the output
//! of Kafka's tools. `serde_json::Value` keeps the order and the digits only with Cargo features
//! that would affect every crate in the binary. `serde_json` still reads the text.
//!
//! [`scanner`] serves the readers of records, which build no such value.

mod read;
pub mod scanner;

use std::fmt::{self, Write};

use headwater_java::FloatText;
use serde::ser::{Error as _, Serialize, Serializer};
use serde_json::value::RawValue;

pub use read::{MAX_DEPTH, ReadError, Rules};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    Null,
    Bool(bool),
    /// A number in JSON's grammar, as it was written.
    Number(String),
    String(String),
    Array(Vec<Value>),
    Object(Object),
}

impl Value {
    pub fn text(text: impl Into<String>) -> Self {
        Self::String(text.into())
    }

    pub fn integer(number: i64) -> Self {
        Self::Number(number.to_string())
    }

    /// A `double` as Jackson writes it: `Double.toString`, in quotes if it is not finite.
    pub fn double(number: f64) -> Self {
        let text = FloatText(number).to_string();
        if number.is_finite() { Self::Number(text) } else { Self::String(text) }
    }

    pub fn object<'a>(members: impl IntoIterator<Item = (&'a str, Value)>) -> Self {
        Self::Object(members.into_iter().collect())
    }

    /// The member with this name, if this is an object that has one.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.as_object()?.get(name)
    }

    pub fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    pub fn as_array(&self) -> Option<&[Value]> {
        if let Self::Array(items) = self { Some(items) } else { None }
    }

    pub fn as_object(&self) -> Option<&Object> {
        if let Self::Object(object) = self { Some(object) } else { None }
    }

    /// The name and the value, if this is an object with exactly one member.
    pub fn only_member(&self) -> Option<(&str, &Value)> {
        self.as_object().filter(|object| object.len() == 1)?.iter().next()
    }

    /// The number, if it is written without fraction and exponent and fits `T`.
    pub fn as_integer<T: std::str::FromStr>(&self) -> Option<T> {
        if let Self::Number(digits) = self { digits.parse().ok() } else { None }
    }

    /// The nesting depth of arrays and objects.
    pub fn depth(&self) -> usize {
        match self {
            Self::Array(items) => 1 + items.iter().map(Self::depth).max().unwrap_or(0),
            Self::Object(object) => {
                1 + object.iter().map(|(_, value)| value.depth()).max().unwrap_or(0)
            }
            _ => 0,
        }
    }

    /// Sorts the members of all objects by name.
    pub fn sort(&mut self) {
        match self {
            Self::Array(items) => items.iter_mut().for_each(Self::sort),
            Self::Object(object) => object.sort(),
            _ => {}
        }
    }

    /// Replaces every number in the JSON value with the result of `replace`.
    pub fn map_numbers(&mut self, replace: &impl Fn(&str) -> Value) {
        match self {
            Self::Number(digits) => *self = replace(digits),
            Self::Array(items) => items.iter_mut().for_each(|item| item.map_numbers(replace)),
            Self::Object(object) => {
                object.members.iter_mut().for_each(|(_, value)| value.map_numbers(replace))
            }
            _ => {}
        }
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::String(text.to_owned())
    }
}

/// A JSON object. It keeps its members in their original order, and looks them up by name in
/// logarithmic time.
#[derive(Clone, Debug, Default, Eq)]
pub struct Object {
    members: Vec<(String, Value)>,
    /// Positions in `members`, sorted by name.
    by_name: Vec<usize>,
}

impl Object {
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.position(name).map(|at| &self.members[at].1)
    }

    pub fn get_mut(&mut self, name: &str) -> Option<&mut Value> {
        self.position(name).map(|at| &mut self.members[at].1)
    }

    fn position(&self, name: &str) -> Option<usize> {
        let found =
            self.by_name.binary_search_by(|at| self.members[*at].0.as_str().cmp(name)).ok()?;
        Some(self.by_name[found])
    }

    /// Replaces or appends a member, or removes it if there is no value.
    pub fn set(&mut self, name: &str, value: Option<Value>) {
        let mut members = std::mem::take(&mut self.members);
        match value {
            Some(value) => members.push((name.to_owned(), value)),
            None => members.retain(|(other, _)| other != name),
        }
        *self = members.into_iter().collect();
    }

    pub fn insert(&mut self, name: &str, value: Value) {
        self.set(name, Some(value));
    }

    pub fn get_str(&self, name: &str) -> Option<&str> {
        self.get(name)?.as_str()
    }

    pub fn len(&self) -> usize {
        self.members.len()
    }

    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.members.iter().map(|(name, value)| (name.as_str(), value))
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&str, &mut Value)> {
        self.members.iter_mut().map(|(name, value)| (name.as_str(), value))
    }

    pub fn iter_sorted(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.by_name.iter().map(|at| (self.members[*at].0.as_str(), &self.members[*at].1))
    }

    fn sort(&mut self) {
        self.members.sort_by(|a, b| a.0.cmp(&b.0));
        self.members.iter_mut().for_each(|(_, value)| value.sort());
        self.by_name = (0..self.members.len()).collect();
    }
}

/// JSON objects are equal regardless of the order of their members.
impl PartialEq for Object {
    fn eq(&self, other: &Self) -> bool {
        self.iter_sorted().eq(other.iter_sorted())
    }
}

/// Builds a JSON object from name-value pairs. A repeated name keeps its first position and gets
/// its last value, as in Jackson.
impl<Name: Into<String>> FromIterator<(Name, Value)> for Object {
    fn from_iter<I: IntoIterator<Item = (Name, Value)>>(members: I) -> Self {
        let mut members: Vec<_> =
            members.into_iter().map(|(name, value)| (name.into(), value)).collect();
        let mut by_name: Vec<usize> = (0..members.len()).collect();
        by_name.sort_by(|a, b| members[*a].0.cmp(&members[*b].0));
        let mut repeated = Vec::new();
        for pair in by_name.windows(2).rev() {
            if members[pair[0]].0 == members[pair[1]].0 {
                members.swap(pair[0], pair[1]);
                repeated.push(pair[1]);
            }
        }
        if repeated.is_empty() {
            return Self { members, by_name };
        }
        repeated.sort_unstable();
        let kept =
            members.into_iter().enumerate().filter(|(at, _)| repeated.binary_search(at).is_err());
        kept.map(|(_, member)| member).collect::<Vec<(String, Value)>>().into_iter().collect()
    }
}

/// Lets `serde_json` write the value in its layouts, with the digits that the numbers have.
impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Null => serializer.serialize_unit(),
            Self::Bool(value) => serializer.serialize_bool(*value),
            Self::Number(digits) => serde_json::from_str::<&RawValue>(digits)
                .map_err(S::Error::custom)?
                .serialize(serializer),
            Self::String(text) => serializer.serialize_str(text),
            Self::Array(items) => serializer.collect_seq(items),
            Self::Object(object) => serializer.collect_map(object.iter()),
        }
    }
}

/// Formats the value as compact JSON, without white space.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Bool(value) => value.fmt(f),
            Self::Number(digits) => f.write_str(digits),
            Self::String(text) => JsonString(text).fmt(f),
            Self::Array(items) => {
                f.write_char('[')?;
                for (at, item) in items.iter().enumerate() {
                    f.write_str(if at > 0 { "," } else { "" })?;
                    item.fmt(f)?;
                }
                f.write_char(']')
            }
            Self::Object(object) => {
                f.write_char('{')?;
                for (at, (name, value)) in object.iter().enumerate() {
                    write!(f, "{}{}:", if at > 0 { "," } else { "" }, JsonString(name))?;
                    value.fmt(f)?;
                }
                f.write_char('}')
            }
        }
    }
}

/// Text as a JSON string, with the escapes that Jackson writes.
pub struct JsonString<'a>(pub &'a str);

impl fmt::Display for JsonString<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;
        let mut rest = self.0;
        while let Some(at) =
            rest.bytes().position(|byte| byte < b' ' || byte == b'"' || byte == b'\\')
        {
            f.write_str(&rest[..at])?;
            match rest.as_bytes()[at] {
                b'"' => f.write_str("\\\"")?,
                b'\\' => f.write_str("\\\\")?,
                b'\x08' => f.write_str("\\b")?,
                b'\t' => f.write_str("\\t")?,
                b'\n' => f.write_str("\\n")?,
                b'\x0c' => f.write_str("\\f")?,
                b'\r' => f.write_str("\\r")?,
                control => write!(f, "\\u{control:04X}")?,
            }
            rest = &rest[at + 1..];
        }
        f.write_str(rest)?;
        f.write_char('"')
    }
}
