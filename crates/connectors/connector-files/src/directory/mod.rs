//! The directory source: each row of the CSV and JSON Lines files in a directory is a record.

mod csv;
mod cursor;
mod reader;
mod scanner;
mod text;

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::java::full_match_regex;
use headwater_connect_data::{Config, ConfigDef, Setting, Validator};
use headwater_connector_api::{
    ConnectError, Connector, Context, Problem, Properties, Result, SourceBatch, SourceConnector,
    SourceOffsets, SourceTask, async_trait,
};
use regex::Regex;

use crate::files::{self, Blocking, io_error};
use cursor::Cursor;
use scanner::Scanner;

/// The longest that a poll may wait.
const MAX_IDLE_WAIT: Duration = Duration::from_millis(500);

pub struct DirectorySource;

struct Settings {
    directory: String,
    pattern: Regex,
    topic: Arc<str>,
    /// None if the first line decides.
    is_json: Option<bool>,
    separator: Option<u8>,
    skipped_lines: u64,
    key_field: Option<String>,
    poll_interval: Duration,
    minimum_age: Duration,
    batch_size: usize,
    skips_bad_rows: bool,
}

fn separator(text: &str) -> Result<Option<u8>, String> {
    match text.as_bytes() {
        b"" => Ok(None),
        b"tab" | b"\\t" => Ok(Some(b'\t')),
        [separator] if *separator != b'"' => Ok(Some(*separator)),
        _ => Err("Expected one ASCII character other than a quote, or tab".to_owned()),
    }
}

impl Settings {
    fn new(config: &Config) -> Result<Self> {
        let duration = |name| Duration::from_millis(config.long(name).unsigned_abs());
        Ok(Self {
            directory: config.string("directory").to_owned(),
            pattern: full_match_regex(config.string("file.pattern")).map_err(ConnectError::config)?,
            topic: config.string("topic").into(),
            is_json: Some(config.string("format"))
                .filter(|format| *format != "auto")
                .map(|format| format == "jsonl"),
            separator: separator(config.string("csv.separator")).map_err(ConnectError::config)?,
            skipped_lines: config.long("skip.lines").unsigned_abs(),
            key_field: config.optional_string("key.field").map(str::to_owned),
            poll_interval: duration("poll.interval.ms"),
            minimum_age: duration("file.minimum.age.ms"),
            batch_size: config.int("batch.size").unsigned_abs() as usize,
            skips_bad_rows: config.string("errors.tolerance").eq_ignore_ascii_case("all"),
        })
    }
}

#[async_trait]
impl Connector for DirectorySource {
    fn class(&self) -> &'static str {
        "headwater.connect.DirectorySourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "headwater.connect.DirectorySourceTask"
    }

    fn config_def(&self) -> ConfigDef {
        let pattern = Setting::string("file.pattern")
            .default(r"(?i)[^.~].*\.(csv|tsv|jsonl|ndjson|json)")
            .validator(Validator::Regex);
        let separator =
            Setting::string("csv.separator").validator(Validator::Custom(|text| separator(text).map(drop)));
        ConfigDef::new()
            .group("Files")
            .define(Setting::string("directory").required().validator(Validator::NonEmpty).doc("The directory to read. Its files are not changed."))
            .define(Setting::string("topic").required().validator(Validator::NonEmpty).doc("The topic to write to."))
            .define(Setting::string("key.field").high().doc("The column or member whose text is the record's key."))
            .define(pattern.doc("A regular expression for the whole name of the files to read."))
            .define(Setting::string("format").default("auto").one_of(&["auto", "csv", "jsonl"]).doc("With auto, the name and the first line of each file decide."))
            .define(separator.doc("A character, or tab. Without it, the header row decides between comma, semicolon, tab and |."))
            .define(Setting::long("skip.lines").default(0).at_least(0).doc("The lines to skip at the start of each file, such as a title."))
            .define(Setting::long("poll.interval.ms").default(1000).at_least(1).low().doc("How often the directory is checked for changes."))
            .define(Setting::long("file.minimum.age.ms").default(2000).at_least(0).low().doc("How long a file must be unchanged before a last line without a line break is read."))
            .define(Setting::int("batch.size").default(2000).at_least(1).low().doc("The most rows that are read at once."))
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        files::problems(
            "directory",
            properties
                .get("directory")
                .map_or(Ok(()), |directory| context.allowed_path(directory.trim()).map(drop)),
        )
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let (name, context) =
            (properties.get("directory").map_or("", |name| name.trim()).to_owned(), context.clone());
        let listed = files::blocking(move || {
            context.allowed_path(&name)?.read_dir().map(drop).map_err(io_error("list", &name))
        });
        files::problems("directory", listed.await)
    }
}

#[async_trait]
impl SourceConnector for DirectorySource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let settings = Settings::new(&self.config_def().parse(properties)?)?;
        let idle_wait = settings.poll_interval.min(MAX_IDLE_WAIT);
        Ok(Box::new(Task {
            scanner: Blocking::new(Scanner::new(settings, offsets.clone(), context)),
            idle_wait,
        }))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }

    async fn alter_offsets(&self, _: &Properties, offsets: &SourceOffsets, _: &Context) -> Result<bool> {
        offsets
            .iter()
            .filter_map(|(_, offset)| offset)
            .try_for_each(|offset| Cursor::from_offset(offset).map(drop))?;
        Ok(true)
    }
}

struct Task {
    scanner: Blocking<Scanner>,
    idle_wait: Duration,
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let batch = self.scanner.run(Scanner::next_batch).await?;
        if batch.offsets.is_empty() {
            tokio::time::sleep(self.idle_wait).await;
        }
        Ok(batch)
    }
}
