//! The directory source: each row of the CSV and JSON Lines files in a directory is a record.

mod content;
mod csv;
mod cursor;
mod reader;
mod row_error;
mod scanner;
mod text;
mod upload;

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{
    ConfigDef, ConfigProblem, ConnectError, ErrorKind, ErrorTolerance, FromSetting, Named,
    RawValue, Validator, choices, settings,
};
use headwater_connector_api::{
    Connector, Context, FilePath, Problem, Properties, Result, SourceBatch, SourceConnector,
    SourceOffsets, SourceTask, async_trait,
};
use headwater_text::Charset;
use regex::Regex;

use crate::files::{self, BlockingState, io_error};
use cursor::Cursor;
use scanner::Scanner;

/// The longest that a poll may wait.
const MAX_IDLE_WAIT: Duration = Duration::from_millis(500);

pub struct DirectorySource;

choices! {
    enum FileFormat {
        Auto = "auto",
        Csv = "csv",
        JsonLines = "jsonl",
    }
}

settings! {
    struct Settings {
        .group("Files");
        /// The directory to read. Its files are not changed.
        directory: FilePath = string("directory").required().non_empty();
        /// The topic to write to.
        topic: Arc<str> = string("topic").required().non_empty();
        /// The column or JSON field whose value is used as the record key, as text.
        key_field: Option<String> = string("key.field").high();
        /// A regular expression for the whole name of the files to read.
        pattern: Regex = string("file.pattern").default(
            r"(?i)[^.~].*\.(csv|tsv|jsonl|ndjson|json)"
        );
        /// The format of the files. With auto, it is detected from each file's name and first line.
        format: FileFormat = string("format").default("auto");
        /// The charset of files without a byte order mark, such as windows-1252.
        charset: CharsetName = string("charset").default("UTF-8");
        /// The CSV field separator: a single character, or the word tab. If it is not set, it is
        /// detected from the header row as a comma, semicolon, tab or vertical bar.
        separator: Option<Separator> = string("csv.separator");
        /// The lines to skip at the start of each file, such as a title.
        skipped_lines: u64 = long("skip.lines").default(0).at_least(0);
        /// How often the directory is checked for changes.
        poll_interval: Duration = long("poll.interval.ms").default(1000).at_least(1).low();
        /// How long a file must be unchanged before a last line without a line break is read.
        minimum_age: Named<Duration> = long("file.minimum.age.ms").default(2000).at_least(0).low();
        /// How long a file must be unchanged before a last line without a line break is read, if a
        /// stalled upload may have cut that line short. If only file.minimum.age.ms is set, its
        /// value is used. If neither is set, the line waits for its line break.
        upload_timeout: Option<Duration> = long("file.upload.timeout.ms").at_least(0).low();
        /// The most rows that are read at once.
        batch_size: usize = int("batch.size").default(2000).at_least(1).low();
        tolerance: ErrorTolerance = ErrorTolerance::declaration();
    }
}

#[derive(Clone, Copy)]
struct Separator(u8);

impl Separator {
    fn new(text: &str) -> Result<Self> {
        match text.as_bytes() {
            b"tab" | b"\\t" => Ok(Self(b'\t')),
            [separator] if *separator != b'"' => Ok(Self(*separator)),
            _ => {
                Err(ConnectError::config("Expected one ASCII character other than a quote, or tab"))
            }
        }
    }
}

impl FromSetting for Separator {
    const VALIDATOR: Option<Validator> =
        Some(Validator::Custom(
            |text| if text.is_empty() { Ok(()) } else { Self::new(text).map(drop) },
        ));

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Self::new(value.text).map_err(|reason| value.invalid(reason))
    }
}

#[derive(Clone, Copy)]
struct CharsetName(Charset);

impl CharsetName {
    fn new(text: &str) -> Result<Self> {
        text.parse().map(Self).map_err(|error| ConnectError::from_source(ErrorKind::Config, error))
    }
}

impl FromSetting for CharsetName {
    const VALIDATOR: Option<Validator> = Some(Validator::Custom(|text| Self::new(text).map(drop)));

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Self::new(value.text).map_err(|reason| value.invalid(reason))
    }
}

impl Settings {
    fn skips_bad_rows(&self) -> bool {
        self.tolerance == ErrorTolerance::All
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
        Settings::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let resolved =
            Settings::declaration().parse(properties).and_then(|it| it.directory.resolve(context));
        Vec::from_iter(resolved.err().map(Problem::from))
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let settings = Settings::declaration().parse(properties);
        let context = context.clone();
        let listed = files::blocking(move || {
            let directory = settings?.directory;
            directory.resolve(&context)?.read_dir().map(drop).map_err(io_error("list", &directory))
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
        let settings = Settings::declaration().parse(properties)?;
        let idle_wait = settings.poll_interval.min(MAX_IDLE_WAIT);
        Ok(Box::new(Task {
            scanner: BlockingState::new(Scanner::new(settings, offsets.clone(), context)),
            idle_wait,
        }))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }

    async fn alter_offsets(
        &self,
        _: &Properties,
        offsets: &SourceOffsets,
        _: &Context,
    ) -> Result<bool> {
        offsets
            .iter()
            .filter_map(|(_, offset)| offset)
            .try_for_each(|offset| Cursor::from_offset(offset).map(drop))?;
        Ok(true)
    }
}

struct Task {
    scanner: BlockingState<Scanner>,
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
