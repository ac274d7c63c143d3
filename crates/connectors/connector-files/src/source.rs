//! Kafka's `FileStreamSourceConnector`: each line of a file is a record.

use std::fs::File;
use std::io::{self, BufReader, Seek, SeekFrom};
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConfigDef, Record, SchemaAndValue, Setting, Validator};
use headwater_connector_api::{
    ConnectError, Connector, Context, Fields, Problem, Properties, Result, SourceBatch, SourceConnector,
    SourceOffsets, SourceTask, async_trait,
};
use tokio::sync::mpsc;

use crate::checksum;
use crate::files::{self, BATCH_BYTES, Blocking, file_setting, io_error};
use crate::lines::{Lines, Units};

const IDLE_WAIT: Duration = Duration::from_millis(200);
const STANDARD_INPUT: &str = "/dev/stdin";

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
        ConfigDef::new()
            .define(
                Setting::string("file")
                    .high()
                    .doc("The file to read. Without it, the worker's standard input."),
            )
            .define(
                Setting::string("topic")
                    .required()
                    .validator(Validator::NonEmpty)
                    .doc("The topic to write to."),
            )
            .define(
                Setting::int("batch.size")
                    .default(2000)
                    .at_least(1)
                    .low()
                    .doc("The most lines that are read at once."),
            )
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        files::problems("file", files::check_file_setting(properties, context, STANDARD_INPUT))
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Some(name) = file_setting(properties).map(str::to_owned) else { return Vec::new() };
        let context = context.clone();
        match files::blocking(move || {
            let path = context.allowed_path(&name)?;
            Ok(files::open(&path).map_err(io_error("read", &name))?.is_none().then_some(path))
        })
        .await
        {
            // The whole path, because a relative one does not start at the user's working directory.
            Ok(Some(missing)) => vec![Problem::warning("file", waiting_for(&missing.to_string_lossy()))],
            outcome => files::problems("file", outcome.map(drop)),
        }
    }
}

fn waiting_for(name: &str) -> String {
    format!("The file {name} does not exist yet. It is read when it appears.")
}

fn partition(name: &str) -> Fields {
    Fields::new().with("filename", name)
}

fn position_of(offset: &Fields) -> Result<u64> {
    let position = offset.get("position").ok_or_else(|| {
        ConnectError::fatal("Offset objects should either be null or contain the key 'position'")
    })?;
    position.as_u64().ok_or_else(|| {
        ConnectError::fatal(
            "The value for the 'position' key in the offset should be a non-negative Long value",
        )
    })
}

#[async_trait]
impl SourceConnector for FileStreamSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        files::check_file_setting(properties, &context, STANDARD_INPUT)?;
        let config = self.config_def().parse(properties)?;
        let (topic, batch_size) =
            (Arc::from(config.string("topic")), config.int("batch.size").unsigned_abs() as usize);
        let Some(name) = file_setting(properties) else {
            return Ok(Box::new(StandardInput::start(topic, batch_size)));
        };
        let position = offsets.get(&partition(name)).map_or(Ok(0), position_of)?;
        Ok(Box::new(Blocking::new(Tail {
            name: name.to_owned(),
            topic,
            batch_size,
            position,
            last: None,
            context,
        })))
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
        for (partition, offset) in offsets.iter().filter_map(|(partition, offset)| Some((partition, offset?)))
        {
            position_of(offset)?;
            partition
                .get("filename")
                .ok_or_else(|| ConnectError::fatal("Partition objects should contain the key 'filename'"))?;
        }
        Ok(true)
    }
}

fn record(topic: &Arc<str>, line: &[u8]) -> Record {
    Record::new(
        Arc::clone(topic),
        SchemaAndValue::NULL,
        SchemaAndValue::string(String::from_utf8_lossy(line)),
    )
}

struct Tail {
    name: String,
    topic: Arc<str>,
    batch_size: usize,
    position: u64,
    /// The file that was last read, and its checksum before `position`.
    last: Option<(File, u32)>,
    context: Context,
}

impl Tail {
    /// The file is opened for each batch, so that a rotated file is followed by its name.
    fn read(&mut self, path: &std::path::Path) -> io::Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        let Some((file, _)) = files::open(path)? else { return Ok(batch) };
        let stored = self.position;
        if self.continues_in(&file)? {
            batch.records = self.read_lines(file, false)?;
        } else {
            // A renamed file may have received more lines before its rotation.
            if let Some((rotated, _)) = &self.last
                && self.continues_in(rotated)?
            {
                batch.records = self.read_lines(rotated.try_clone()?, true)?;
            }
            if batch.records.is_empty() {
                self.context.warn(format!(
                    "The file {} was rotated or replaced, and is read from its start.",
                    self.name
                ));
                self.position = 0;
                batch.records = self.read_lines(file, false)?;
            }
        }
        if self.position != stored || !batch.records.is_empty() {
            batch.offsets.set(partition(&self.name), Fields::new().with("position", self.position));
        }
        Ok(batch)
    }

    /// Whether the file has what was read. The inode would not tell: `copytruncate` keeps it, and an editor changes it.
    fn continues_in(&self, file: &File) -> io::Result<bool> {
        Ok(match &self.last {
            _ if file.metadata()?.len() < self.position => false,
            Some((_, expected)) => checksum::of_ends(file, self.position)? == *expected,
            None => true,
        })
    }

    fn read_lines(&mut self, mut file: File, is_complete: bool) -> io::Result<Vec<Record>> {
        file.seek(SeekFrom::Start(self.position))?;
        let mut lines =
            Lines::new(BufReader::with_capacity(1 << 16, &file), self.position, Units::Bytes, is_complete);
        let mut records = Vec::new();
        while records.len() < self.batch_size && lines.position < self.position + BATCH_BYTES {
            match lines.next() {
                Ok(Some(line)) => records.push(record(&self.topic, line)),
                Err(error) if records.is_empty() => return Err(error),
                _ => break,
            }
        }
        self.position = lines.position;
        // If the file was truncated meanwhile, the next read finds it shorter than the position.
        self.last = checksum::of_ends(&file, self.position).ok().map(|checksum| (file, checksum));
        Ok(records)
    }
}

#[async_trait]
impl SourceTask for Blocking<Tail> {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let batch = self
            .run(|tail| {
                tail.read(&tail.context.allowed_path(&tail.name)?).map_err(io_error("read", &tail.name))
            })
            .await?;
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

    /// A read cannot be interrupted, so the thread ends only at the next line after the task.
    fn start(topic: Arc<str>, batch_size: usize) -> Self {
        let (sender, records) = mpsc::channel(Self::QUEUED_LINES);
        std::thread::spawn(move || {
            let mut lines = Lines::new(io::stdin().lock(), 0, Units::Bytes, true);
            while let Some(line) = lines.next().transpose() {
                if sender.blocking_send(line.map(|line| record(&topic, line))).is_err() {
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
        if tokio::time::timeout(IDLE_WAIT, self.records.recv_many(&mut lines, self.batch_size)).await == Ok(0)
        {
            tokio::time::sleep(IDLE_WAIT).await;
        }
        let records =
            lines.into_iter().collect::<io::Result<_>>().map_err(io_error("read", "the standard input"))?;
        Ok(SourceBatch { records, ..SourceBatch::default() })
    }
}
