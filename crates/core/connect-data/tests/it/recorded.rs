//! Compares converters, transforms and predicates with the recorded output of the Java classes for
//! the same input (`conformance/oracles/connect-data`).
//!
//! | Command | Effect |
//! | --- | --- |
//! | `let NAME TEXT` | `@NAME@` stands for the text |
//! | `converter`, `transform`, `predicate` with `CLASS name=value; …` | creates the plugin |
//! | `write DATA`, `read BYTES` | calls the converter; `%XX` is a byte |
//! | `apply`, `test` with `topic=…; timestamp=…; key=DATA; value=DATA; header.NAME=DATA` | calls the transform or predicate |
//!
//! In the recorded commands, `DATA` is a JSON value, prefixed with `SCHEMA => ` if it has a schema.

use std::path::Path;

use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{
    Converter, Defaults, Header, Predicate, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaType, Transform, Value, Written, converters, predicates, transforms,
};
use headwater_testkit::script::{self, Format};

#[derive(Default)]
pub struct Interpreter {
    macros: Vec<(String, String)>,
    /// The settings that a converter or a transform has unless its command names them.
    presets: Properties,
    converter: Option<Box<dyn Converter>>,
    transform: Option<Box<dyn Transform>>,
    predicate: Option<Box<dyn Predicate>>,
}

fn split<'a>(text: &'a str, separator: &str) -> (&'a str, &'a str) {
    text.split_once(separator).unwrap_or((text, ""))
}

pub fn settings(text: &str) -> Properties {
    text.split("; ")
        .filter(|setting| !setting.is_empty())
        .map(|setting| split(setting, "="))
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

fn data(text: &str) -> SchemaAndValue {
    let options = Options { defaults: Defaults::Never, ..Options::default() };
    let (schema, payload) = text.split_once(" => ").unwrap_or(("null", text));
    let schema = json::read_schema(schema, options).expect(text);
    SchemaAndValue { value: json::read(payload, schema.as_ref(), options).expect(text), schema }
}

pub fn record(text: &str) -> Record {
    let parts = settings(text);
    let part = |name| parts.get(name).map_or(SchemaAndValue::NULL, |text| data(text));
    let header = |(name, text): (&String, &String)| {
        Some(Header::new(name.strip_prefix("header.")?, data(text)))
    };
    Record {
        partition: Some(2),
        offset: Some(42),
        timestamp_ms: parts.get("timestamp").map(|ms| ms.parse().unwrap()),
        headers: parts.iter().filter_map(header).collect(),
        ..Record::new(parts.get("topic").map_or("t", String::as_str), part("key"), part("value"))
    }
}

impl Interpreter {
    pub fn run(&mut self, line: &str) -> Result<Vec<String>> {
        let line =
            self.macros.iter().fold(line.to_owned(), |line, (name, text)| line.replace(name, text));
        let (command, argument) = split(&line, " ");
        let (name, rest) = split(argument, " ");
        let configured =
            Properties::from_iter(self.presets.clone().into_iter().chain(settings(rest)));

        match command {
            "let" => self.macros.push((format!("@{name}@"), rest.to_owned())),
            "converter" => {
                self.converter = Some(
                    converters::find_header(name)
                        .or(converters::find(name))
                        .expect(name)
                        .create(&configured)?,
                )
            }
            "transform" => {
                self.transform = Some(transforms::find(name).expect(name).create(&configured)?)
            }
            "predicate" => {
                self.predicate = Some(predicates::find(name).expect(name).create(&configured)?)
            }
            "write" => {
                let mut bytes = Vec::new();
                let written =
                    self.converter.as_mut().unwrap().serialize(&data(argument), &mut bytes)?;
                return Ok(vec![if written == Written::Null {
                    "<null>".to_owned()
                } else {
                    escape(&bytes)
                }]);
            }
            "read" => {
                return Ok(vec![describe(
                    &self.converter.as_mut().unwrap().deserialize(unescape(argument).as_deref())?,
                )]);
            }
            "apply" => {
                return Ok(describe_record(
                    self.transform.as_mut().unwrap().apply(record(argument))?,
                ));
            }
            "test" => {
                return Ok(vec![
                    self.predicate.as_ref().unwrap().test(&record(argument))?.to_string(),
                ]);
            }
            _ => panic!("unknown command {line}"),
        }

        Ok(Vec::new())
    }
}

fn describe_record(record: Option<Record>) -> Vec<String> {
    let Some(record) = record else { return vec!["dropped".to_owned()] };
    let metadata = format!(
        "record {} {} {}",
        record.topic,
        record.partition.unwrap_or(-1),
        record.timestamp_ms.unwrap_or(-1)
    );
    let mut lines = Vec::from_iter(Some(metadata).filter(|metadata| metadata != "record t 2 -1"));
    lines.extend(
        (record.key != SchemaAndValue::NULL).then(|| format!("key {}", describe(&record.key))),
    );
    lines.push(format!("value {}", describe(&record.value)));
    lines.extend(
        record
            .headers
            .iter()
            .map(|header| format!("header {} {}", header.key, describe(&header.value))),
    );
    lines
}

fn describe(data: &SchemaAndValue) -> String {
    let schema =
        data.schema.as_ref().map(|schema| format!("{} => ", describe_schema(Some(schema))));
    schema.unwrap_or_default() + &describe_value(&data.value)
}

fn join(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(", ")
}

fn describe_schema(schema: Option<&Schema>) -> String {
    let Some(schema) = schema else { return "none".to_owned() };

    let mut text =
        schema.schema_type().name().to_lowercase() + if schema.is_optional() { "?" } else { "" };
    text.extend(
        schema
            .name()
            .map(|name| format!("<{}>", name.replace("org.apache.kafka.connect.data.", ""))),
    );
    text.extend(schema.version().map(|version| format!("v{version}")));
    text.extend(schema.doc().map(|doc| format!("'{doc}'")));
    text.extend(schema.parameters().iter().map(|(key, value)| format!("+{key}={value}")));

    let fields = schema
        .fields()
        .iter()
        .map(|field| format!("{}: {}", field.name, describe_schema(Some(&field.schema))));
    text += &match schema.schema_type() {
        SchemaType::Array => format!("[{}]", describe_schema(schema.value_schema())),
        SchemaType::Map => {
            format!(
                "[{}, {}]",
                describe_schema(schema.key_schema()),
                describe_schema(schema.value_schema())
            )
        }
        SchemaType::Struct => format!("{{{}}}", join(fields)),
        _ => String::new(),
    };
    text.extend(schema.default_value().map(|default| format!("={}", describe_value(default))));
    text
}

fn describe_value(value: &Value) -> String {
    match value {
        Value::Null | Value::Boolean(_) => value.to_string(),
        Value::String(text) => format!("\"{}\"", escape(text.as_bytes())),
        Value::Bytes(bytes) => format!("b\"{}\"", escape(bytes)),
        Value::Date(_) | Value::Time(_) | Value::Timestamp(_) => {
            format!("{}ms", value.epoch_ms().unwrap())
        }
        Value::Decimal(_) => format!("{value}dec"),
        Value::Array(items) => format!("[{}]", join(items.iter().map(describe_value))),
        Value::Struct(fields) => format!("({})", join(fields.values().iter().map(describe_value))),
        Value::Map(entries) => {
            let mut entries: Vec<_> = entries
                .iter()
                .map(|(key, value)| format!("{}: {}", describe_value(key), describe_value(value)))
                .collect();
            entries.sort();
            format!("{{{}}}", entries.join(", "))
        }
        number => {
            format!("{number}{}", number.type_name().replace("INT", "i").replace("FLOAT", "f"))
        }
    }
}

fn escape(bytes: &[u8]) -> String {
    let is_plain = |byte: u8| (b' '..127).contains(&byte) && byte != b'%';
    bytes
        .iter()
        .map(
            |byte| {
                if is_plain(*byte) { char::from(*byte).to_string() } else { format!("%{byte:02X}") }
            },
        )
        .collect()
}

fn unescape(text: &str) -> Option<Vec<u8>> {
    let mut pieces = Some(text).filter(|text| *text != "<null>")?.split('%');
    let first = pieces.next()?.bytes();
    Some(
        first
            .chain(pieces.flat_map(|piece| {
                u8::from_str_radix(&piece[..2], 16).into_iter().chain(piece[2..].bytes())
            }))
            .collect(),
    )
}

fn replay(name: &str) {
    // This is Java's default, with which the output was recorded.
    let presets = settings("replace.null.with.default=true");
    let mut interpreter = Interpreter { presets, ..Interpreter::default() };
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name);
    script::check_recording(&path, Format::Prompt, |line| {
        interpreter.run(line).unwrap_or_else(|_| vec!["error".to_owned()])
    });
}

#[test]
fn json_converter() {
    replay("json.txt");
}

#[test]
fn other_converters() {
    replay("converters.txt");
}

#[test]
fn kafka_transforms_and_predicates() {
    replay("transforms.txt");
}

#[test]
fn debezium_transforms() {
    replay("debezium.txt");
    replay("debezium-routing.txt");
    replay("debezium-formats.txt");
}
