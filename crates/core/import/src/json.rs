//! Splits input lines into JSON values. A value may span lines, and a line may have several.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use crate::error::json_problem;
use crate::{Error, ErrorKind, MAX_ITEM_BYTES};

/// JSON values as text, each with the number of the line on which it starts.
type Numbered = Vec<(u64, String)>;

/// Collects lines until their brackets are closed.
#[derive(Default)]
pub(crate) struct Values {
    text: String,
    first_line: u64,
    depth: usize,
}

impl Values {
    /// Adds an input line, and returns the JSON values that it completes.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Numbered, Error> {
        // In JSON Lines, a line that lacks a closing brace is reported at the next one, and not only at the end of the input.
        let is_broken =
            self.depth > 0 && line.starts_with('{') && !self.text.trim_end().ends_with(['[', ',', ':']);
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
            // `12 345` or `1-2` is a mistake, and not two records.
            Ok(values) if values.len() > 1 && values.iter().any(|it| !it.get().starts_with(['{', '['])) => {
                Err(ErrorKind::InvalidJson("text follows the end of the value".to_owned()).at(first_line))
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

/// The member of an object with this name, or else with this name in another case.
pub(crate) fn member<'a>(object: &'a str, name: &str) -> Option<&'a RawValue> {
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(object).ok()?;
    let in_any_case =
        || members.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value);
    members.get(name).or_else(in_any_case).copied()
}

/// The content of a string, or else the JSON text. `None` for null.
pub(crate) fn text_of(json: &RawValue) -> Option<String> {
    serde_json::from_str(json.get()).unwrap_or_else(|_| Some(json.get().to_owned()))
}
