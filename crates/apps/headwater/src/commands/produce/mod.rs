//! `headwater produce TOPIC`: each line of standard input is a record.

mod contexts;
mod mistakes;
mod schema;

use std::cell::RefCell;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, StdinLock};
use std::process::ExitCode;
use std::rc::Rc;

use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::config::Properties;
use headwater_client::{Admin, Error, ErrorKind, Producer, Record, Runtime};
use headwater_import::{Importer, retention_warning};
use headwater_serdes::{Frame, Part, id_header};
use headwater_tools::diagnosis::Topics;
use serde_json::json;

use super::arguments::TopicArgument;
use crate::failure::Failure;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::watch::Watch;
use crate::terminal::OutputFormat;
use contexts::ContextCheck;
use mistakes::Mistakes;
use schema::SchemaArguments;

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

/// The default of `max.request.size`.
const DEFAULT_REQUEST_BYTES: usize = 1 << 20;
/// The default of `buffer.memory`, which must hold the largest record.
const DEFAULT_BUFFER_MEMORY: usize = 32 << 20;
/// An upper bound of the bytes that a batch adds to the key and the value of its only record.
const BATCH_OVERHEAD_BYTES: usize = 128;
const REQUEST_SIZE_KEY: &str = "max.request.size";

/// Runs the command. All lines read are produced before it waits for more input, so Ctrl-C loses no
/// line.
pub fn run(arguments: &ProduceArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, mut given| {
        registry::remove_settings(&mut given);
        let importer = schema::importer(arguments)?;
        let mut writer = Writer::new(runtime, given, arguments.topic.name())?;
        if io::stdin().is_terminal() {
            eprintln!("Each line is a record. Ctrl-D ends.");
        }
        let input = BufReader::with_capacity(BUFFER_BYTES, io::stdin().lock());
        match importer {
            Some(importer) => import(arguments, input, importer, &mut writer).await?,
            None => send_lines(arguments, input, &mut writer).await?,
        }
        writer.producer.close().await;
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

/// Parses records from the input and produces them. Stops at the first record that cannot be parsed
/// or does not match its schema.
async fn import(
    arguments: &ProduceArguments,
    mut input: Input,
    mut importer: Importer,
    writer: &mut Writer<'_>,
) -> Result<(), Failure> {
    let mut has_ended = false;
    let mut oldest_ms: Option<i64> = None;
    let mut contexts = ContextCheck::new(arguments);

    loop {
        let next = importer.next_record();
        for (line, warning) in importer.take_warnings() {
            eprintln!("Warning: line {line} {warning}");
        }

        match next {
            Ok(Some(imported)) => {
                oldest_ms = oldest_ms.into_iter().chain(imported.timestamp).min();
                contexts.check(arguments.topic.name(), &imported);
                writer.send(imported.line, imported_record(arguments, imported)).await?;
            }
            Err(error) if matches!(error.kind, headwater_import::ErrorKind::Header(_)) => {
                return writer.refuse(format!(
                    "{error}\nThe header row must be the first line. --skip-column NAME leaves a \
                     column out."
                )).await;
            }
            Err(error) => return writer.refuse(error).await,
            Ok(None) if has_ended => {
                writer.flush().await?;
                return match oldest_ms.filter(|_| !arguments.schema.new_timestamps) {
                    Some(oldest_ms) => writer.check_retention(oldest_ms).await,
                    None => Ok(()),
                };
            }
            Ok(None) => {
                writer.flush().await?;
                let bytes =
                    input.fill_buf().map_err(|error| Failure::about("standard input", error))?;
                has_ended = bytes.is_empty();
                if has_ended {
                    importer.end()
                } else {
                    importer.push(bytes)
                }
                input.consume(input.buffer().len());
            }
        }
    }
}

fn imported_record(arguments: &ProduceArguments, mut imported: headwater_import::Record) -> Record {
    imported.headers.extend_from_slice(&arguments.headers);
    Record {
        topic: arguments.topic.name().to_owned(),
        partition: arguments
            .partition
            .or(imported.partition.filter(|_| !arguments.schema.repartition)),
        timestamp: imported.timestamp.filter(|_| !arguments.schema.new_timestamps),
        key: imported.key,
        value: imported.value,
        headers: imported.headers,
    }
}

/// A producer that fails fast if records cannot be written, and accepts records as large as the
/// topic allows.
struct Writer<'a> {
    runtime: Runtime,
    given: Properties,
    topic: &'a str,
    producer: Producer,
    watch: Watch,
    failures: Rc<RefCell<Vec<Error>>>,
    /// The number of records that were passed to [`Self::send`].
    lines: u64,
    /// 0 until a record names its partition.
    partition_count: i32,
}

impl<'a> Writer<'a> {
    fn new(runtime: Runtime, given: Properties, topic: &'a str) -> Result<Self, Failure> {
        let producer = Producer::from_properties(&runtime, &given)?;
        let watch = Watch::new(&runtime, &given, Topics::Named(vec![topic.to_owned()]))?
            .of_producer(&producer);
        Ok(Self {
            runtime,
            given,
            topic,
            producer,
            watch,
            failures: Rc::default(),
            lines: 0,
            partition_count: 0,
        })
    }

    /// Fails the command because of invalid input, after flushing the records from the preceding
    /// input lines.
    async fn refuse(&self, problem: impl std::fmt::Display) -> Result<(), Failure> {
        self.flush().await?;
        let written = if self.lines == 0 {
            "Nothing was written."
        } else {
            "The lines before it were written."
        };
        Err(Failure(format!("{problem}\n{written}")))
    }

    /// Fails if the partition does not exist, because the producer would wait for it.
    async fn require_partition(&mut self, line: u64, partition: i32) -> Result<(), Failure> {
        if partition >= self.partition_count {
            let topic = self
                .watch
                .run(async { Ok(self.producer.partitions_for(self.topic).await?) })
                .await?;
            self.partition_count = topic.partitions.len() as i32;
        }
        if (0..self.partition_count).contains(&partition) {
            return Ok(());
        }
        let topic = self.topic;
        self.refuse(format!(
            "line {line}: the topic {topic} has no partition {partition}. For an export, \
             --repartition chooses partitions by key."
        ))
        .await
    }

    async fn send(&mut self, line: u64, record: Record) -> Result<(), Failure> {
        if let Some(partition) = record.partition {
            self.require_partition(line, partition).await?;
        }
        let bytes = [&record.key, &record.value].into_iter().flatten().map(Vec::len).sum::<usize>();
        if bytes + BATCH_OVERHEAD_BYTES > DEFAULT_REQUEST_BYTES
            && !self.given.contains_key(REQUEST_SIZE_KEY)
        {
            self.adopt_topic_limit().await?;
        }
        let kept = self.failures.clone();
        let settled = move |outcome: Result<_, Error>| kept.borrow_mut().extend(outcome.err());
        let sent =
            self.watch.run(async { Ok(self.producer.send_with(record, settled).await) }).await?;
        match sent {
            Err(error) if error.kind() == ErrorKind::RecordTooLarge => {
                self.flush().await?;
                Err(Failure(format!(
                    "line {line}: {error}\nThe lines before it were written. Unless \
                     --command-config sets {REQUEST_SIZE_KEY}, the limit is the topic's \
                     max.message.bytes."
                )))
            }
            sent => {
                self.lines += 1;
                Ok(sent?)
            }
        }
    }

    async fn flush(&self) -> Result<(), Failure> {
        let flushed = async {
            self.producer.flush().await;
            Ok(())
        };
        self.watch.run(flushed).await?;
        check(&self.failures.borrow(), self.lines)
    }

    async fn check_retention(&self, oldest_ms: i64) -> Result<(), Failure> {
        let admin = Admin::from_properties(&self.runtime, &self.given)?;
        let wanted = vec![(ConfigResource::new(ResourceType::Topic, self.topic), None)];
        let mut described = admin.describe_configs(wanted, false, false).await;
        admin.close();
        let settings = described.pop().and_then(|(_, settings)| settings.ok()).unwrap_or_default();
        let age_ms = self.runtime.wall_clock_ms() - oldest_ms;
        let warning = retention_warning(age_ms, |name| {
            settings.iter().find(|it| it.name == name)?.value.as_deref()
        });
        if let Some(warning) = warning {
            eprintln!("Warning: {warning} Raise it, or use --new-timestamps.");
        }
        Ok(())
    }

    /// Replaces the producer by one whose `max.request.size` is the topic's `max.message.bytes`,
    /// where that is larger.
    async fn adopt_topic_limit(&mut self) -> Result<(), Failure> {
        self.flush().await?;
        let admin = Admin::from_properties(&self.runtime, &self.given)?;
        let asked = (
            ConfigResource::new(ResourceType::Topic, self.topic),
            Some(vec!["max.message.bytes".to_owned()]),
        );
        let mut described = self
            .watch
            .run(async { Ok(admin.describe_configs(vec![asked], false, false).await) })
            .await?;
        admin.close();
        // Use the default request size if the topic does not exist yet or the user may not describe
        // it.
        let limit =
            described.pop().and_then(|(_, settings)| settings.ok()?.pop()?.value?.parse().ok());
        let limit: usize = limit.unwrap_or(0).max(DEFAULT_REQUEST_BYTES);
        let mut given = self.given.clone();
        given.insert(REQUEST_SIZE_KEY.to_owned(), limit.to_string());
        given
            .entry("buffer.memory".to_owned())
            .or_insert_with(|| limit.max(DEFAULT_BUFFER_MEMORY).to_string());
        self.producer.close().await;
        *self = Self { lines: self.lines, ..Self::new(self.runtime.clone(), given, self.topic)? };
        Ok(())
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

/// Fails if any record could not be produced. The message has the first error and the number of
/// failed records.
fn check(failures: &[Error], lines: u64) -> Result<(), Failure> {
    match failures {
        [] => Ok(()),
        [first, ..] => Err(Failure(format!(
            "{first:#}\n{} of {lines} lines were not written.",
            failures.len()
        ))),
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
