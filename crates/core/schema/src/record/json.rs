//! The options and the output buffer for printing records as JSON.

use std::fmt::{self, Write};

use super::{Walked, above_limit};
use crate::limits::MAX_RECORD_BYTES;
use crate::value::JsonString;

/// How records appear in JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JsonOptions {
    pub avro_style: AvroStyle,
    /// Print the names of Protobuf fields as declared (`user_id`), not their JSON names (`userId`).
    /// Both are read.
    pub protobuf_declared_names: bool,
    /// Print the Protobuf fields that are absent because they have their default value, as
    /// Confluent's tools do.
    pub protobuf_defaults: bool,
    /// The longest JSON that [`RecordCodec::to_json`](crate::RecordCodec::to_json) writes for one
    /// record.
    pub max_bytes: usize,
}

impl Default for JsonOptions {
    fn default() -> Self {
        Self {
            avro_style: AvroStyle::Plain,
            protobuf_declared_names: false,
            protobuf_defaults: true,
            max_bytes: MAX_RECORD_BYTES,
        }
    }
}

/// The JSON form in which Avro records are printed. Both forms are accepted as input; the style
/// decides how JSON that is valid in both is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AvroStyle {
    /// Avro's JSON encoding: a union is `{"string":"a"}`, and logical types appear as their
    /// underlying types.
    Standard,
    /// Plain JSON: a union value has no type wrapper unless it would be read as another branch,
    /// decimals are numbers, and dates and times follow RFC 3339. On input, a string for a decimal
    /// is parsed as a number unless it contains a control character.
    Plain,
}

/// Appends the JSON of one record to a text, up to a limit.
pub(crate) struct JsonWriter<'a> {
    text: &'a mut String,
    start: usize,
    max_bytes: usize,
}

impl<'a> JsonWriter<'a> {
    pub fn new(text: &'a mut String, max_bytes: usize) -> Self {
        Self { start: text.len(), text, max_bytes }
    }

    pub fn put(&mut self, piece: impl fmt::Display) -> Walked {
        write!(self, "{piece}").map_err(|_| {
            above_limit(format_args!("its JSON is longer than {} bytes", self.max_bytes))
        })
    }

    /// Returns the JSON text that has been written so far for the current record.
    pub fn written(&self) -> &str {
        &self.text[self.start..]
    }

    /// Wraps the JSON value that starts at `position` in [`Self::written`] in an object, as its
    /// only member `name`.
    pub fn wrap(&mut self, position: usize, name: &str) -> Walked {
        self.text.insert_str(self.start + position, &format!("{{{}:", JsonString(name)));
        self.put('}')
    }

    /// Writes the comma before a member or item, unless it is the first.
    pub fn separate(&mut self) -> Walked {
        if self.text.ends_with(['{', '[']) { Ok(()) } else { self.put(',') }
    }
}

impl Write for JsonWriter<'_> {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        if self.text.len() - self.start + piece.len() > self.max_bytes {
            return Err(fmt::Error);
        }
        self.text.write_str(piece)
    }
}
