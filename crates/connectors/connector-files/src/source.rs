//! Kafka's `FileStreamSourceConnector`: each line of a file is a record.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::declare::external;
use headwater_connect_data::{ConfigDef, Record, settings};
use headwater_connector_api::{
    ConnectError, Connector, Context, FilePath, Problem, Properties, Result, SourceBatch,
    SourceConnector, SourceOffsets, SourceTask, async_trait,
};
use tokio::sync::mpsc;

use crate::files::{self, BlockingState, io_error};
use crate::lines::{Lines, Units};
use crate::tail::{CHECKSUM, INODE, LineFormat, Tail, position_of};

const FILE: &str = "file";
const IDLE_WAIT: Duration = Duration::from_millis(200);
const STANDARD_INPUT: &str = "/dev/stdin";

settings! {
    struct Settings {
        /// The file to read. Required, unless the worker runs from a worker file and offers
        /// its standard input.
        file: Option<FilePath> = string(FILE).high();
        /// The topic to write to.
        topic: Arc<str> = string("topic").required().non_empty();
        /// The maximum number of lines to read in one batch.
        batch_size: usize = int("batch.size").default(2000).at_least(1).low();
        /// Whether bytes that are not UTF-8 become U+FFFD, instead of failing the task.
        replaces_invalid_bytes: bool = boolean("headwater.replace.invalid.bytes")
            .default(false)
            .low();
    }
}

/// Parses only the file path setting. The path must be checked even if other settings are invalid
/// here, because a Java worker may accept them and run the connector.
fn file_setting(properties: &Properties) -> Option<FilePath> {
    external(FILE).parse(properties).ok().flatten()
}

pub struct FileStreamSource;

#[async_trait]
impl Connector for FileStreamSource {
    fn class(&self) -> &'static str {
        "org.apache.kafka.connect.file.FileStreamSourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "org.apache.kafka.connect.file.FileStreamSourceTask"
    }

    fn config_def(&self) -> ConfigDef {
        Settings::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        files::problems(
            FILE,
            files::check_file_setting(file_setting(properties).as_ref(), context, STANDARD_INPUT),
        )
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Some(name) = file_setting(properties) else { return Vec::new() };
        let context = context.clone();
        match files::blocking(move || {
            let path = name.resolve(&context)?;
            Ok(files::open(&path).map_err(io_error("read", &name))?.is_none().then_some(path))
        })
        .await
        {
            // Show the missing file's absolute path in the warning, because a relative path is not
            // resolved against the user's working directory.
            Ok(Some(missing)) => {
                vec![Problem::warning(FILE, waiting_for(&missing.to_string_lossy()))]
            }
            outcome => files::problems(FILE, outcome.map(drop)),
        }
    }
}

fn waiting_for(name: &str) -> String {
    format!("The file {name} does not exist yet. It is read when it appears.")
}

#[async_trait]
impl SourceConnector for FileStreamSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let Settings { file, topic, batch_size, replaces_invalid_bytes } =
            Settings::declaration().parse(properties)?;
        let format = LineFormat { topic, replaces_invalid_bytes };
        files::check_file_setting(file.as_ref(), &context, STANDARD_INPUT)?;
        Ok(match file {
            Some(file) => {
                Box::new(BlockingState::new(Tail::new(file, format, batch_size, offsets, context)?))
            }
            None => Box::new(StandardInput::start(format, batch_size)),
        })
    }

    fn hidden_offset_fields(&self) -> &'static [&'static str] {
        &[CHECKSUM, INODE]
    }

    fn supports_exactly_once(&self, properties: &Properties) -> bool {
        file_setting(properties).is_some()
    }

    async fn alter_offsets(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        _: &Context,
    ) -> Result<bool> {
        if file_setting(properties).is_none() {
            return Err(ConnectError::fatal(
                "Offsets cannot be modified if the 'file' configuration is unspecified.",
            ));
        }
        for (partition, offset) in
            offsets.iter().filter_map(|(partition, offset)| Some((partition, offset?)))
        {
            position_of(offset)?;
            partition.get("filename").ok_or_else(|| {
                ConnectError::fatal("Partition objects should contain the key 'filename'")
            })?;
        }
        Ok(true)
    }
}

#[async_trait]
impl SourceTask for BlockingState<Tail> {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let batch = self.run(Tail::next_batch).await?;
        if batch.offsets.is_empty() {
            tokio::time::sleep(IDLE_WAIT).await;
        }
        Ok(batch)
    }
}

struct StandardInput {
    records: mpsc::Receiver<io::Result<Record>>,
    batch_size: usize,
}

impl StandardInput {
    const QUEUED_LINES: usize = 1000;

    /// Starts a thread that reads lines from standard input. A blocking read cannot be interrupted,
    /// so after the task stops, the thread exits only when the next line arrives.
    fn start(format: LineFormat, batch_size: usize) -> Self {
        let (sender, records) = mpsc::channel(Self::QUEUED_LINES);
        std::thread::spawn(move || {
            let mut lines = Lines::new(io::stdin().lock(), 0, Units::Bytes, true);
            while let Some(line) = lines.next().transpose() {
                if sender.blocking_send(line.and_then(|line| format.record(line))).is_err() {
                    return;
                }
            }
        });
        Self { records, batch_size }
    }
}

#[async_trait]
impl SourceTask for StandardInput {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let mut lines = Vec::new();
        if tokio::time::timeout(IDLE_WAIT, self.records.recv_many(&mut lines, self.batch_size))
            .await
            == Ok(0)
        {
            tokio::time::sleep(IDLE_WAIT).await;
        }
        let records = lines
            .into_iter()
            .collect::<io::Result<_>>()
            .map_err(io_error("read", "the standard input"))?;
        Ok(SourceBatch { records, ..SourceBatch::default() })
    }
}
