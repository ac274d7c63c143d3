//! The output formats: Kafka's, JSON (`--format json`, an extension), or a table on a terminal.

use std::io::IsTerminal as _;

use crate::console::{Console, Thrown};
use crate::json::Json;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// The output format that matches Apache Kafka's tool byte for byte.
    Kafka,
    /// One JSON value.
    Json,
    /// Aligned columns, coloured.
    Table,
}

/// Removes `--format` from a tool's arguments and parses it. On a terminal, the default is a table.
pub fn take(arguments: &[String]) -> Result<(Format, Vec<String>), Thrown> {
    let mut rest = Vec::new();
    let mut asked = None;
    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        let value = match word.strip_prefix("--format=") {
            Some(value) => Some(value),
            None if word == "--format" => Some(words.next().map_or("", String::as_str)),
            None => None,
        };
        match value {
            Some("json") => asked = Some(Format::Json),
            Some("kafka") => asked = Some(Format::Kafka),
            Some("table") => asked = Some(Format::Table),
            Some(other) => {
                let message = format!("--format is json, table or kafka, not '{other}'");
                return Err(Thrown::illegal_argument(message));
            }
            None => rest.push(word.clone()),
        }
    }
    let default = if std::io::stdout().is_terminal() { Format::Table } else { Format::Kafka };
    Ok((asked.unwrap_or(default), rest))
}

impl Format {
    /// Prints one name per line, or a JSON array.
    pub fn names(self, _what: &str, names: &[String], console: &mut Console) {
        match self {
            Format::Json => {
                console.line(Json::Array(names.iter().map(Json::text).collect()).to_string())
            }
            Format::Kafka | Format::Table => console.line(names.join("\n")),
        }
    }
}
