//! `headwater produce TOPIC`: each line of standard input is a record.

mod import;
mod mistakes;
mod schema;
mod writer;

use std::io::{self, BufRead as _, BufReader, IsTerminal as _, StdinLock};
use std::process::ExitCode;

use headwater_client::Record;
use headwater_serdes::{Frame, Part, id_header};
use serde_json::json;

use super::arguments::TopicArgument;
use crate::failure::Failure;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::terminal::OutputFormat;
use mistakes::Mistakes;
use schema::SchemaArguments;
use writer::Writer;

/// Arguments of `produce`.
#[derive(Debug, clap::Args)]
pub struct ProduceArguments {
    #[command(flatten)]
    pub server: ServerOption,
    #[command(flatten)]
    pub topic: TopicArgument,
    /// The separator between the key and the value of a line.
    #[arg(long, value_name = "TEXT")]
    pub key_separator: Option<String>,
    /// Add a header to each record. Can be repeated.
    #[arg(long = "header", short = 'H', value_name = "NAME=VALUE", value_parser = parse_header)]
    pub headers: Vec<Header>,
    /// Write to this partition, not to that of the key.
    #[arg(long, short, value_parser = clap::value_parser!(i32).range(0..))]
    pub partition: Option<i32>,
    #[command(flatten)]
    pub registry: RegistryOption,
    /// The output format. JSON reports the number of records; text reports nothing.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    #[command(flatten)]
    pub schema: SchemaArguments,
}

type Header = (String, Option<Vec<u8>>);
type Input = BufReader<StdinLock<'static>>;

fn parse_header(text: &str) -> Result<Header, &'static str> {
    let (name, value) =
        text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), Some(value.into())))
}

/// The size of the input buffer. The lines of one read are produced together.
const BUFFER_BYTES: usize = 1 << 20;

/// Runs the command. All lines read are produced before it waits for more input, so Ctrl-C loses no
/// line.
pub fn run(arguments: &ProduceArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, mut given| {
        registry::remove_settings(&mut given);
        let options = schema::import_options(arguments)?;
        let mut writer = Writer::new(runtime, given, arguments.topic.name())?;
        if io::stdin().is_terminal() {
            eprintln!("Each line is a record. Ctrl-D ends.");
        }
        let input = BufReader::with_capacity(BUFFER_BYTES, io::stdin().lock());
        match options {
            Some(options) => import::run(arguments, input, options, &mut writer).await?,
            None => send_lines(arguments, input, &mut writer).await?,
        }
        writer.close().await;
        arguments.format.print("", &json!({ "topic": writer.topic, "records": writer.lines }))?;
        Ok(ExitCode::SUCCESS)
    })
}

async fn send_lines(
    arguments: &ProduceArguments,
    mut input: Input,
    writer: &mut Writer<'_>,
) -> Result<(), Failure> {
    let mut mistakes = Mistakes::new(arguments.key_separator.as_deref());
    let mut line = Vec::new();
    let mut number = 0;
    let mut may_need_schema = false;

    while input
        .read_until(b'\n', &mut line)
        .map_err(|error| Failure::about("standard input", error))?
        > 0
    {
        number += 1;
        let record =
            record(arguments, if number == 1 { strip_byte_order_mark(&line)? } else { &line });
        if number == 1 {
            may_need_schema = Frame::read(
                id_header(Part::Value, &arguments.headers),
                record.value.as_deref().unwrap_or_default(),
            )
            .is_err();
            if str::from_utf8(&line).is_ok_and(headwater_import::is_export) {
                eprintln!(
                    "Warning: line 1 is an exported record, but is written as text. --input-format \
                     export restores it."
                );
            }
        }

        for warning in mistakes.check(&record) {
            eprintln!("Warning: line {number} {warning}");
        }
        writer
            .send(
                number,
                Record {
                    partition: arguments.partition,
                    headers: arguments.headers.clone(),
                    ..record
                },
            )
            .await?;

        line.clear();
        if !input.buffer().contains(&b'\n') {
            writer.flush().await?;
            if std::mem::take(&mut may_need_schema) {
                schema::warn_if_registered(arguments);
            }
        }
    }

    writer.flush().await
}

/// Builds a record from an input line, splitting off the key if a key separator is set. The bytes
/// are not converted.
fn record(arguments: &ProduceArguments, line: &[u8]) -> Record {
    let line = line.strip_suffix(b"\n").unwrap_or(line);
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    let separator = arguments.key_separator.as_deref().unwrap_or_default().as_bytes();
    let at = match separator {
        [] => None,
        separator => line.windows(separator.len()).position(|window| window == separator),
    };
    match at {
        Some(at) => {
            Record::new(arguments.topic.name(), &line[at + separator.len()..]).with_key(&line[..at])
        }
        None => Record::new(arguments.topic.name(), line),
    }
}

/// Strips the byte order mark that editors and spreadsheets write, and rejects UTF-16.
fn strip_byte_order_mark(line: &[u8]) -> Result<&[u8], Failure> {
    match line {
        [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..] => Err(Failure(
            "standard input is UTF-16, and lines are read as UTF-8: `iconv -f UTF-16 -t UTF-8` \
             converts them"
                .to_owned(),
        )),
        _ => Ok(line.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(line)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_split_into_key_and_value() {
        let arguments = |separator: Option<&str>| ProduceArguments {
            server: ServerOption { server: None, command_config: None },
            topic: TopicArgument::default(),
            format: OutputFormat::Text,
            key_separator: separator.map(str::to_owned),
            headers: Vec::new(),
            partition: None,
            schema: SchemaArguments::default(),
            registry: RegistryOption::default(),
        };
        let parts = |separator, line: &[u8]| {
            let record = record(&arguments(separator), line);
            (record.key, record.value.expect("a value"))
        };
        assert_eq!(parts(None, b"caf\xe9=1\r\n"), (None, b"caf\xe9=1".to_vec()));
        assert_eq!(parts(Some("=>"), b"a=>b=>c\n"), (Some(b"a".to_vec()), b"b=>c".to_vec()));
        assert_eq!(parts(Some("=>"), b"a"), (None, b"a".to_vec()));
        assert_eq!(parts(Some(""), b"\n"), (None, Vec::new()));
    }

    #[test]
    fn a_byte_order_mark_is_stripped() {
        assert_eq!(strip_byte_order_mark(b"\xEF\xBB\xBFid\n").expect("UTF-8"), b"id\n");
        assert_eq!(strip_byte_order_mark(b"id\n").expect("UTF-8"), b"id\n");
        assert!(strip_byte_order_mark(b"\xFF\xFEi\0").expect_err("UTF-16").0.contains("iconv"));
    }
}
