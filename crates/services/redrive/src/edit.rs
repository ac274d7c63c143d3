//! Edits that are applied to a dead letter's record before it is resent. JSON keeps the order of
//! its members and the digits of its numbers.

use std::fmt;

use headwater_client::typed::{Headers, Part};
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

/// Limits the depth of a field path, because edits are applied recursively.
const MAX_PATH_DEPTH: usize = 32;

/// One edit of a record. Paths are written as in filters: `key`, `value`, `value.lines.0.count`,
/// `headers.source`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit(Change);

/// The kinds of edits. A replacement text of `None` removes the key, value, field or header.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Change {
    Whole(Part, Option<String>),
    Field(Part, Vec<String>, Option<String>),
    Header(String, Option<String>),
    Replace { old: String, new: String },
}

/// Why an edit cannot be parsed, or does not apply to a record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    #[error("expected PATH=TEXT, such as value.count=5")]
    NoAssignment,
    #[error("the text to replace is empty")]
    EmptySearchText,
    #[error("{path} is not a path: expected key, value, key.FIELD, value.FIELD or headers.NAME")]
    UnknownRoot { path: String },
    #[error("{path} is not a path: expected 1 to {MAX_PATH_DEPTH} names with dots between them")]
    InvalidFieldPath { path: String },
    #[error("it is neither text nor a record of a known schema")]
    NotText,
    #[error("its array has no element {name}")]
    NoElement { name: String },
    #[error("{name} is not in a JSON object or array")]
    NotInContainer { name: String },
}

impl Edit {
    /// Parses an edit of the form `PATH=TEXT`, such as `value.count=5`. If the path names a field
    /// and the text is not valid JSON, the text is used as a string.
    pub fn set(assignment: &str) -> Result<Self, EditError> {
        let (path, text) = assignment.split_once('=').ok_or(EditError::NoAssignment)?;
        Self::at(path, Some(text))
    }

    /// Removes a field or a header, or makes the key or the value null.
    pub fn unset(path: &str) -> Result<Self, EditError> {
        Self::at(path, None)
    }

    /// Replaces every occurrence of a text in the value, which need not be JSON.
    pub fn replace(old: &str, new: &str) -> Result<Self, EditError> {
        match old {
            "" => Err(EditError::EmptySearchText),
            _ => Ok(Self(Change::Replace { old: old.to_owned(), new: new.to_owned() })),
        }
    }

    fn at(path: &str, text: Option<&str>) -> Result<Self, EditError> {
        let (root, rest) = path
            .trim()
            .split_once('.')
            .map_or((path.trim(), None), |(root, rest)| (root, Some(rest)));
        let part = match (root, rest) {
            ("key", _) => Part::Key,
            ("value", _) => Part::Value,
            ("headers", Some(name)) if !name.is_empty() => {
                return Ok(Self(Change::Header(name.to_owned(), text.map(str::to_owned))));
            }
            _ => {
                return Err(EditError::UnknownRoot { path: path.to_owned() });
            }
        };
        let Some(rest) = rest else {
            return Ok(Self(Change::Whole(part, text.map(str::to_owned))));
        };
        let names: Vec<String> = rest.split('.').map(str::to_owned).collect();
        if names.len() > MAX_PATH_DEPTH || names.iter().any(String::is_empty) {
            return Err(EditError::InvalidFieldPath { path: path.to_owned() });
        }
        let json = |text: &str| {
            serde_json::from_str::<&RawValue>(text)
                .map_or_else(|_| quoted(text), |it| it.get().to_owned())
        };
        Ok(Self(Change::Field(part, names, text.map(json))))
    }

    /// Returns the part of the record, key or value, that this edit changes; `None` if it changes a
    /// header.
    pub(crate) fn part(&self) -> Option<Part> {
        match self.0 {
            Change::Whole(part, _) | Change::Field(part, ..) => Some(part),
            Change::Replace { .. } => Some(Part::Value),
            Change::Header(..) => None,
        }
    }

    /// Whether the edit replaces the record's whole key or value, rather than individual fields.
    pub(crate) fn replaces_all(&self) -> bool {
        matches!(self.0, Change::Whole(..))
    }

    /// Applies the edit to a record's key or value. Field edits and text replacements leave a null
    /// unchanged.
    pub(crate) fn apply(&self, bytes: Option<Vec<u8>>) -> Result<Option<Vec<u8>>, EditError> {
        let text = |bytes| {
            // Treat data with a 0 or 1 byte as binary: a schema id prefix starts with one, and the
            // record after it can be valid UTF-8 by chance.
            let text = String::from_utf8(bytes).ok().filter(|text| !text.contains(['\0', '\u{1}']));
            text.ok_or(EditError::NotText)
        };
        let edited = match (&self.0, bytes) {
            (Change::Whole(_, new), _) => new.clone(),
            (Change::Field(_, path, new), Some(bytes)) => {
                Some(set_field(&text(bytes)?, path, new.as_deref())?)
            }
            (Change::Replace { old, new }, Some(bytes)) => Some(text(bytes)?.replace(old, new)),
            (_, bytes) => return Ok(bytes),
        };
        Ok(edited.map(String::into_bytes))
    }

    pub(crate) fn apply_to_headers(&self, headers: &mut Headers) {
        if let Change::Header(name, new) = &self.0 {
            headers.retain(|(existing, _)| existing != name);
            headers.extend(new.iter().map(|text| (name.clone(), Some(text.clone().into_bytes()))));
        }
    }
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// The members of a JSON object, in order and unparsed.
struct Members<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Members<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Members(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members<'de> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(member) = map.next_entry()? {
            self.0.push(member);
        }
        Ok(self)
    }
}

/// Sets or removes the field at `path`, which is not empty. Missing objects on the way to a new
/// field are created.
fn set_field(json: &str, path: &[String], new: Option<&str>) -> Result<String, EditError> {
    let members = serde_json::from_str::<Members<'_>>(json).map(|members| members.0);

    // Try joining path segments to match an existing JSON member, because names such as that of a
    // union branch can contain dots.
    let exists = |parts: &usize| {
        let name = path[..*parts].join(".");
        members.iter().flatten().any(|(existing, _)| *existing == name)
    };
    let (name, rest) = path.split_at((1..=path.len()).find(exists).unwrap_or(1));
    let name = &name.join(".");

    let changed = |old: Option<&str>| match old.filter(|old| *old != "null") {
        _ if rest.is_empty() => Ok(new.map(str::to_owned)),
        None if new.is_none() => Ok(old.map(str::to_owned)),
        old => set_field(old.unwrap_or("{}"), rest, new).map(Some),
    };
    let mut pieces = Vec::new();
    if let Ok(items) = serde_json::from_str::<Vec<&RawValue>>(json) {
        let wanted = name.parse::<usize>().ok().filter(|index| *index < items.len());
        let wanted = wanted.ok_or_else(|| EditError::NoElement { name: name.clone() })?;
        for (index, item) in items.into_iter().enumerate() {
            pieces.extend(if index == wanted {
                changed(Some(item.get()))?
            } else {
                Some(item.get().to_owned())
            });
        }
        return Ok(format!("[{}]", pieces.join(",")));
    }

    let members = members.map_err(|_| EditError::NotInContainer { name: name.clone() })?;
    let missing = (!members.iter().any(|(existing, _)| existing == name)).then_some((name, None));
    for (member, old) in
        members.iter().map(|(member, value)| (member, Some(value.get()))).chain(missing)
    {
        let value = if member == name { changed(old)? } else { old.map(str::to_owned) };
        pieces.extend(value.map(|value| format!("{}:{value}", quoted(member))));
    }
    Ok(format!("{{{}}}", pieces.join(",")))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};
    use serde_json::Value;

    use super::*;

    fn edited(edit: &str, value: &str) -> Result<String, EditError> {
        let edit = if edit.contains('=') { Edit::set(edit) } else { Edit::unset(edit) }?;
        Ok(String::from_utf8_lossy(&edit.apply(Some(value.into()))?.unwrap_or_default())
            .into_owned())
    }

    #[test]
    fn a_field_changes_and_the_others_keep_their_order_and_digits() {
        let value = r#"{"z": 12345678901234567890123, "a": [{"n": 1.50}, 2], "m": null}"#;
        let cases = [
            ("value.a.0.n=7", r#"{"z":12345678901234567890123,"a":[{"n":7},2],"m":null}"#),
            ("value.z=01234", r#"{"z":"01234","a":[{"n": 1.50}, 2],"m":null}"#),
            (
                "value.m.x.y=a=\"b",
                r#"{"z":12345678901234567890123,"a":[{"n": 1.50}, 2],"m":{"x":{"y":"a=\"b"}}}"#,
            ),
            ("value.a.0", r#"{"z":12345678901234567890123,"a":[2],"m":null}"#),
            ("value.absent.x", r#"{"z":12345678901234567890123,"a":[{"n": 1.50}, 2],"m":null}"#),
            ("value=plain", "plain"),
        ];
        for (edit, expected) in cases {
            assert_eq!(edited(edit, value).as_deref(), Ok(expected), "{edit}");
        }
        assert_eq!(
            edited("value.a.B.id=2", r#"{"a.B":{"id":1}}"#).as_deref(),
            Ok(r#"{"a.B":{"id":2}}"#)
        );
    }

    #[test]
    fn what_does_not_apply_is_an_error() {
        for edit in ["count=5", "value..a=1", "headers.=1", "value.a.b=1", "value.list.1=1"] {
            assert!(edited(edit, r#"{"a":1,"list":[0]}"#).is_err(), "{edit}");
        }
        assert_eq!(
            edited("value.a=1", "not JSON"),
            Err(EditError::NotInContainer { name: "a".to_owned() })
        );
        let replace = Edit::replace("a", "b");
        assert!(
            replace.clone().and_then(|it| it.apply(Some(b"\0\0\0\0\x01\x02a".into()))).is_err()
        );
        assert_eq!(replace.and_then(|it| it.apply(None)), Ok(None));
    }

    #[test]
    fn a_field_that_was_set_is_found_in_valid_json() {
        const NAMES: [&str; 4] = ["a", "0", "\"", "é"];
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let mut json = r#"{"a":[{},[1]]}"#.to_owned();
            for number in 0..10 {
                let path: Vec<String> =
                    (0..=random.below(3)).map(|_| (*random.pick(&NAMES)).to_owned()).collect();
                let new = (!random.one_in(3)).then(|| number.to_string());
                json = match set_field(&json, &path, new.as_deref()) {
                    Ok(json) => json,
                    Err(_) => continue,
                };
                let parsed: Value = serde_json::from_str(&json).expect("valid JSON");
                let found = parsed.pointer(&format!("/{}", path.join("/")));
                assert!(new.is_none() || found == Some(&number.into()), "seed {seed}: {json}");
            }
        }
    }
}
