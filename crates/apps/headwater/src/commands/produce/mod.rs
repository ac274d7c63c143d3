//! `headwater produce TOPIC`: each line of standard input is a record.

mod conventions;
mod import;
mod input;
mod keys;
pub mod marks;
mod mistakes;
mod schema;
mod writer;

use std::fs::File;
use std::io::{self, IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_client::Record;
use headwater_text::Charset;
use headwater_topic_profile::Partitioner;
use serde_json::json;

use super::arguments::TopicArgument;
use crate::failure::Failure;
use crate::remote::ownership::ForceOption;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::terminal::OutputFormat;
use conventions::Conventions;
use input::{InputLines, Stdin, about_input};
pub use keys::{KeyEncoding, PARTITIONERS, parse_partitioner};
use mistakes::Mistakes;
use schema::SchemaArguments;
pub use writer::Writer;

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
    /// The key of every record.
    #[arg(
        long,
        short,
        conflicts_with_all = ["key_separator", "key_column"],
        allow_negative_numbers = true
    )]
    pub key: Option<String>,
    /// How the keys are encoded. Default: text.
    #[arg(
        long,
        value_enum,
        ignore_case = true,
        conflicts_with = "key_schema",
        value_name = "FORMAT"
    )]
    pub key_format: Option<KeyEncoding>,
    /// A key or value with this text is null. A null value is a tombstone.
    #[arg(long, value_name = "TEXT")]
    pub null_marker: Option<String>,
    /// The charset of input without a byte order mark, such as windows-1252. It is converted to
    /// UTF-8.
    #[arg(long, value_name = "NAME", conflicts_with = "value_file")]
    pub charset: Option<Charset>,
    /// Send this file, or with `-` all input, unchanged as one record. Can be repeated.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["key_separator", "null_marker"])]
    #[arg(conflicts_with_all = ["key_column", "schema", "input_format", "infer_types"])]
    pub value_file: Vec<PathBuf>,
    /// Send records without a key to the partitions in turn, not in batches to one.
    #[arg(long, conflicts_with = "partition")]
    pub round_robin: bool,
    /// Place keys by murmur2, crc32 or fnv1a. Default: as in the topic's newest records.
    #[arg(long, conflicts_with = "partition", value_name = "NAME", value_parser = parse_partitioner)]
    pub partitioner: Option<Partitioner>,
    /// Add a header to each record. Can be repeated.
    #[arg(long = "header", short = 'H', value_name = "NAME=VALUE", value_parser = parse_header)]
    pub headers: Vec<Header>,
    /// Add a header without a value to each record. Can be repeated.
    #[arg(long = "null-header", value_name = "NAME")]
    pub null_headers: Vec<String>,
    /// Write to this partition, not to that of the key.
    #[arg(long, short, value_parser = clap::value_parser!(i32).range(0..))]
    pub partition: Option<i32>,
    #[command(flatten)]
    pub force: ForceOption,
    #[command(flatten)]
    pub registry: RegistryOption,
    /// The output format. JSON reports the number of records; text reports nothing.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    #[command(flatten)]
    pub schema: SchemaArguments,
}

type Header = (String, Option<Vec<u8>>);

fn parse_header(text: &str) -> Result<Header, &'static str> {
    let (name, value) =
        text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), Some(value.into())))
}

/// The default of the brokers' `socket.request.max.bytes`, which no record can exceed.
const MAX_FILE_BYTES: u64 = 100 << 20;

/// Runs the command. All lines read are produced before it waits for more input, so Ctrl-C loses no
/// line.
pub fn run(arguments: &ProduceArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, mut given| {
        registry::remove_settings(&mut given);
        let options = schema::import_options(arguments).await?;
        let mut writer = Writer::new(runtime, given, arguments.topic.name())?;
        let key = arguments.key.as_deref().map(|key| match &options {
            Some(options) => options.key_of(key).map_err(Failure::of),
            None => Ok(key.into()),
        });
        let mut conventions = Conventions::new(arguments, key.transpose()?);

        if io::stdin().is_terminal() && arguments.value_file.is_empty() {
            eprintln!("Each line is a record. Ctrl-D ends.");
        }
        match options {
            _ if !arguments.value_file.is_empty() => {
                writer = writer.of_records();
                for (number, path) in (1..).zip(&arguments.value_file) {
                    match read_value(path) {
                        Ok(value) => {
                            let record = Record::new(writer.topic, value);
                            conventions.send(&mut writer, number, record).await?;
                        }
                        Err(error) => writer.refuse(Failure::about(path.display(), error)).await?,
                    }
                }
            }
            Some(options) => import::run(arguments, options, conventions, &mut writer).await?,
            None => send_lines(arguments, conventions, &mut writer).await?,
        }

        writer.finish().await?;
        arguments.format.print("", &json!({ "topic": writer.topic, "records": writer.lines }))?;
        Ok(ExitCode::SUCCESS)
    })
}

fn read_value(path: &Path) -> io::Result<Vec<u8>> {
    let source: Box<dyn io::Read> =
        if path == Path::new("-") { Box::new(Stdin::open()) } else { Box::new(File::open(path)?) };

    let mut value = Vec::new();
    if input::buffered(source).take(MAX_FILE_BYTES + 1).read_to_end(&mut value)? as u64
        > MAX_FILE_BYTES
    {
        return Err(io::Error::other(format!("a record has at most {} MiB", MAX_FILE_BYTES >> 20)));
    }
    Ok(value)
}

async fn send_lines(
    arguments: &ProduceArguments,
    mut conventions: Conventions<'_>,
    writer: &mut Writer<'_>,
) -> Result<(), Failure> {
    let mut mistakes = Mistakes::new(arguments.key_separator.as_deref());
    let mut line = Vec::new();
    let mut number = 0;
    let mut input = InputLines::open(arguments.charset);

    loop {
        match input.read(&mut line) {
            Ok(true) => number += 1,
            Ok(false) => return writer.flush().await,
            Err(error) => return writer.refuse(about_input(error)).await,
        }

        let mut record = record(arguments, &line);
        if let Some(warning) = (number == 1).then(|| mistakes::of_first_line(&line)).flatten() {
            eprintln!("Warning: line 1 {warning}");
        }
        for warning in mistakes.check(&record) {
            eprintln!("Warning: line {number} {warning}");
        }

        if let Some(marker) = &arguments.null_marker {
            record.key.take_if(|it| it == marker.as_bytes());
            record.value.take_if(|it| it == marker.as_bytes());
        }
        conventions.send(writer, number, record).await?;

        if !input.has_line() {
            writer.flush().await?;
        }
    }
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
            key: None,
            key_format: None,
            null_marker: None,
            charset: None,
            value_file: Vec::new(),
            round_robin: false,
            partitioner: None,
            headers: Vec::new(),
            null_headers: Vec::new(),
            partition: None,
            force: ForceOption::default(),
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
}
