//! The JSON output of `status`.

use std::io::{self, Write};

use serde::{Serialize, Serializer};
use serde_json::ser::{CharEscape, CompactFormatter, Formatter};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};

use super::health::{Health, Severity};
use super::rows::ROWS;

/// Formats the `headwater status` report as one multi-line JSON object. Unknown values are `null`.
pub fn text(health: &Health) -> String {
    let mut out = Object::default();
    out.field("healthy", value(health.is_healthy()));
    out.field("node_id", health.node_id.as_deref().map_or_else(null, integer_label));
    out.field("version", value(&health.version));
    out.field("cluster_id", value(&health.cluster_id));
    let roles = health.roles.split(',').filter(|role| !role.is_empty());
    out.field("roles", list(roles.map(value)));
    out.field("uptime_seconds", value(health.uptime_s));

    ROWS.iter().for_each(|row| (row.fields)(health, &mut out));

    let findings = |wanted: Severity| {
        let found = health.findings.iter().filter(move |(severity, _)| *severity == wanted);
        list(found.map(|(_, text)| value(text)))
    };
    out.field("unknown", list(health.unknown.iter().map(|it| value(it.to_string()))));
    out.field("problems", findings(Severity::Problem));
    out.field("warnings", findings(Severity::Warning));
    out.text()
}

/// A value of the report.
#[derive(Serialize)]
#[serde(untagged)]
pub enum Json {
    Value(Value),
    List(Vec<Json>),
    Object(Object),
    Compact(Box<RawValue>),
}

/// A JSON object that keeps the order of its fields, which `serde_json::Map` would sort.
#[derive(Default)]
pub struct Object {
    fields: Vec<(String, Json)>,
}

impl Object {
    pub fn field(&mut self, name: &str, value: Json) {
        self.fields.push((name.to_owned(), value));
    }

    fn text(&self) -> String {
        let mut serializer = serde_json::Serializer::with_formatter(Vec::new(), Layout::default());
        self.serialize(&mut serializer).expect("all keys are strings");
        String::from_utf8(serializer.into_inner()).expect("JSON is UTF-8")
    }
}

impl Serialize for Object {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.fields.iter().map(|(name, value)| (name, value)))
    }
}

pub fn value(value: impl Serialize) -> Json {
    Json::Value(json!(value))
}

pub fn null() -> Json {
    Json::Value(Value::Null)
}

/// A number that is rounded to three decimals, or `null` if it is not finite.
pub fn float(number: f64) -> Json {
    value((number * 1e3).round() / 1e3)
}

/// The integer in a metric's label, or `null` if the label has other text.
pub fn integer_label(label: &str) -> Json {
    value(label.parse::<i64>().ok())
}

pub fn object<'a>(fields: impl IntoIterator<Item = (&'a str, Json)>) -> Json {
    let fields = fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    Json::Object(Object { fields })
}

pub fn list(values: impl Iterator<Item = Json>) -> Json {
    Json::List(values.collect())
}

/// A value that is printed without spaces, and with sorted keys.
pub fn compact(value: impl Serialize) -> Json {
    Json::Compact(to_raw_value(&json!(value)).expect("all keys are strings"))
}

/// The layout that scripts rely on: a line for each top-level field, a space after each comma and
/// colon, whole numbers without a fraction, and control characters as `\u00XX`.
#[derive(Default)]
struct Layout {
    open_objects: usize,
}

impl Formatter for Layout {
    fn begin_object<W: Write + ?Sized>(&mut self, out: &mut W) -> io::Result<()> {
        self.open_objects += 1;
        out.write_all(b"{")
    }

    fn end_object<W: Write + ?Sized>(&mut self, out: &mut W) -> io::Result<()> {
        self.open_objects -= 1;
        out.write_all(if self.open_objects == 0 { b"\n}\n" } else { b"}" })
    }

    fn begin_object_key<W: Write + ?Sized>(&mut self, out: &mut W, first: bool) -> io::Result<()> {
        match self.open_objects {
            1 => out.write_all(if first { b"\n  " } else { b",\n  " }),
            _ => self.begin_array_value(out, first),
        }
    }

    fn begin_object_value<W: Write + ?Sized>(&mut self, out: &mut W) -> io::Result<()> {
        out.write_all(b": ")
    }

    fn begin_array_value<W: Write + ?Sized>(&mut self, out: &mut W, first: bool) -> io::Result<()> {
        if first { Ok(()) } else { out.write_all(b", ") }
    }

    fn write_f64<W: Write + ?Sized>(&mut self, out: &mut W, number: f64) -> io::Result<()> {
        write!(out, "{number}")
    }

    fn write_char_escape<W: Write + ?Sized>(
        &mut self,
        out: &mut W,
        escape: CharEscape,
    ) -> io::Result<()> {
        let control = match escape {
            CharEscape::Backspace => 0x08,
            CharEscape::Tab => b'\t',
            CharEscape::LineFeed => b'\n',
            CharEscape::FormFeed => 0x0c,
            CharEscape::CarriageReturn => b'\r',
            other => return CompactFormatter.write_char_escape(out, other),
        };
        CompactFormatter.write_char_escape(out, CharEscape::AsciiControl(control))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_top_level_field_has_one_line_and_fields_keep_their_order() {
        let numbers = [2.0, 0.12345, 1e17, f64::NAN].into_iter().map(float);
        let mut out = Object::default();
        out.field("z", object([("b", list(numbers)), ("a", object([]))]));
        out.field("y", compact(json!([{"a": 1.0, "b": "\t"}])));

        let expected = r#"{
  "z": {"b": [2, 0.123, 100000000000000000, null], "a": {}},
  "y": [{"a":1.0,"b":"\t"}]
}
"#;
        assert_eq!(out.text(), expected);
    }

    #[test]
    fn unknown_values_are_null() {
        let mut health = Health { cluster_id: "a\"b\n".to_owned(), ..Health::default() };
        health.problem("bad".to_owned());
        let text = text(&health);
        assert!(text.contains("\"healthy\": false,\n  \"node_id\": null,"), "{text}");
        assert!(text.contains("\"cluster_id\": \"a\\\"b\\u000a\""), "{text}");
        assert!(text.contains("\"problems\": [\"bad\"],\n  \"warnings\": []\n}\n"), "{text}");
    }
}
