//! Splits input lines into JSON values. A value may span lines, and a line may have several.

use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::error::json_problem;
use crate::{Error, ErrorKind, MAX_ITEM_BYTES};

/// A JSON string, which is borrowed unless it has escapes.
#[derive(serde::Deserialize)]
#[serde(transparent)]
pub(crate) struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

impl Deref for Text<'_> {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

/// JSON values as text, each with the number of the line on which it starts.
type Numbered = Vec<(u64, String)>;

/// Splits input lines into JSON values. A value that spans several lines is buffered until all its
/// brackets are closed.
#[derive(Default)]
pub(crate) struct Values {
    text: String,
    first_line: u64,
    depth: usize,
}

impl Values {
    /// Whether no value has begun on an earlier line.
    pub fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Adds an input line, and returns the JSON values that it completes.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Numbered, Error> {
        // Most input has one value in each line.
        if self.is_empty()
            && let Ok(value) = serde_json::from_str::<&RawValue>(line)
        {
            return Ok(vec![(number, value.get().to_owned())]);
        }

        // Detect a missing closing brace when the next line starts a new object, so that the error
        // is reported before the end of the input.
        let is_broken = self.depth > 0
            && line.starts_with('{')
            && !self.text.trim_end().ends_with(['[', ',', ':']);
        if is_broken {
            return self.finish();
        }
        if self.text.is_empty() {
            self.first_line = number;
        }
        self.text.push_str(line);
        if self.text.len() > MAX_ITEM_BYTES {
            return Err(ErrorKind::TooLong.at(self.first_line));
        }
        let mut is_in_string = false;
        let mut bytes = line.bytes();
        while let Some(byte) = bytes.next() {
            match (byte, is_in_string) {
                (b'"', _) => is_in_string = !is_in_string,
                (b'\\', true) => _ = bytes.next(),
                (b'{' | b'[', false) => self.depth += 1,
                (b'}' | b']', false) => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
        }
        if self.depth == 0 || is_in_string { self.finish() } else { Ok(Vec::new()) }
    }

    pub fn finish(&mut self) -> Result<Numbered, Error> {
        let Self { text, first_line, .. } = std::mem::take(self);
        let values: Result<Vec<&RawValue>, _> =
            serde_json::Deserializer::from_str(text.trim_end()).into_iter().collect();
        match values {
            // Reject adjacent scalars such as `12 345` or `1-2` instead of importing them as two
            // records.
            Ok(values)
                if values.len() > 1
                    && values.iter().any(|it| !it.get().starts_with(['{', '['])) =>
            {
                Err(ErrorKind::InvalidJson("text follows the end of the value".to_owned())
                    .at(first_line))
            }
            Ok(values) => Ok(numbered(first_line, &text, &values)),
            Err(error) => Err(ErrorKind::InvalidJson(json_problem(&error))
                .at(first_line + error.line().saturating_sub(1) as u64)),
        }
    }
}

/// Pairs each JSON value with its line number. `values` are slices of `text`, in order.
fn numbered(mut line: u64, text: &str, values: &[&RawValue]) -> Numbered {
    let mut counted = 0;
    let with_line = |value: &&RawValue| {
        let start = value.get().as_ptr().addr() - text.as_ptr().addr();
        line += text[std::mem::replace(&mut counted, start)..start].matches('\n').count() as u64;
        (line, value.get().to_owned())
    };
    values.iter().map(with_line).collect()
}

/// The elements of a JSON array with their line numbers; `None` if the text is not one array.
pub(crate) fn elements(line: u64, text: &str) -> Option<Numbered> {
    Some(numbered(line, text, &serde_json::from_str::<Vec<&RawValue>>(text).ok()?))
}

/// Valid JSON without the white space between its tokens. Numbers and members stay as they are.
#[must_use]
pub fn compact(json: &str) -> String {
    let (mut is_in_string, mut is_escaped) = (false, false);
    let is_kept = |it: &char| {
        is_in_string ^= *it == '"' && !is_escaped;
        is_escaped = *it == '\\' && !is_escaped;
        is_in_string || !it.is_ascii_whitespace()
    };
    json.chars().filter(is_kept).collect()
}

/// Converts a JSON value to text: a string is unquoted, and other values keep their JSON form.
/// Returns `None` for null.
pub(crate) fn text_of(json: &RawValue) -> Option<String> {
    let json = json.get();
    if !json.starts_with('"') {
        return (json != "null").then(|| json.to_owned());
    }
    let parsed = || serde_json::from_str(json).unwrap_or_else(|_| json.to_owned());
    Some(without_quoting(json).unwrap_or_else(parsed))
}

/// The text of a valid JSON string that escapes only quotes and backslashes, as one with JSON in it
/// does. A parser needs several times as long for so many escapes.
fn without_quoting(string: &str) -> Option<String> {
    let mut text = Vec::with_capacity(string.len());
    let mut bytes = string[1..string.len() - 1].bytes();
    while let Some(byte) = bytes.next() {
        text.push(match byte {
            b'\\' => bytes.next().filter(|it| matches!(it, b'"' | b'\\'))?,
            _ => byte,
        });
    }
    String::from_utf8(text).ok()
}

/// Appends `text` as a JSON string.
pub(crate) fn push_string(out: &mut Vec<u8>, text: &str) {
    serde_json::to_writer(out, text).expect("a vector takes all bytes");
}

/// Looks up the key field in a JSON object by exact name, falling back to a case-insensitive match.
pub(crate) fn key_member<'a>(object: &'a str, name: &str) -> Result<&'a RawValue, ErrorKind> {
    let mut candidates = members(object);
    let has_exact = candidates.iter().any(|(other, _)| other == name);
    candidates.retain(
        |(other, _)| if has_exact { other == name } else { other.eq_ignore_ascii_case(name) },
    );
    let (_, first) =
        candidates.first().ok_or_else(|| ErrorKind::MissingKeyField(name.to_owned()))?;
    match candidates.iter().find(|(_, other)| other.get() != first.get()) {
        Some((_, second)) => {
            Err(ErrorKind::AmbiguousKey { first: first.to_string(), second: second.to_string() })
        }
        None => Ok(first),
    }
}

/// The members of a JSON object in their order, with their exact text; none for any other value.
#[must_use]
pub fn members(json: &str) -> Vec<(String, &RawValue)> {
    let members =
        json.trim_start().starts_with('{').then(|| serde_json::from_str::<Members<'_>>(json).ok());
    members.flatten().map_or_else(Vec::new, |members| members.0)
}

struct Members<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Members<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members<'de> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(member) = map.next_entry()? {
            self.0.push(member);
        }
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn the_text_of_a_generated_string_is_what_a_parser_reads() {
        let pieces = [r#"\""#, r"\\", r"\n", r"\/", r"\u00e9", "é", "n", " ", "null"];
        for seed in seeds(1_000) {
            let mut random = Random::new(seed);
            let content = String::from_iter((0..random.below(5)).map(|_| *random.pick(&pieces)));
            let json = RawValue::from_string(format!("\"{content}\"")).expect("it is JSON");
            let parsed = serde_json::from_str::<String>(json.get()).ok();
            assert_eq!(text_of(&json), parsed, "seed {seed}");
        }
    }
}
