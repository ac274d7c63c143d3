//! The buffered records of one Kafka partition: a set of files for each directory and combination
//! of schemas.

use std::collections::HashMap;

use headwater_connect_data::{ConnectError, Result, Schema, Value};
use headwater_connector_api::SinkRecord;

use super::settings::{OnNull, Settings};
use crate::format::{Encoder, Format, Part};
use crate::{headers, key};

/// The memory overhead of a buffered file: its object key, and its entry in the commit.
const FILE_BYTES: usize = 512;
/// The memory overhead of a buffered record: its timestamp, and its entry in the record order.
const RECORD_BYTES: usize = size_of::<i64>() + size_of::<(usize, usize)>();

/// The schema and data of each [`Part`] of a record (value, key and headers); `None` for a part
/// that is not written to S3.
type Parts<'a> = [Option<(Option<&'a Schema>, &'a Value)>; 3];

pub(super) struct OpenFile {
    pub key: String,
    pub format: Format,
    pub schema: Option<Schema>,
    pub encoder: Box<dyn Encoder>,
}

pub(super) struct OpenFileSet {
    pub files: [Option<OpenFile>; 3],
    pub first_offset: i64,
    pub last_offset: i64,
    pub records: usize,
}

#[derive(Default)]
pub(super) struct Batch {
    pub file_sets: Vec<OpenFileSet>,
    /// The original order of the buffered records, which are spread over several sets of output
    /// files. It is run-length encoded as (file set index, record count) pairs, as in the commit
    /// object on S3.
    pub order: Vec<(usize, usize)>,
    pub timestamps: Vec<i64>,
    /// Maps each S3 output directory to the indexes of its entries in `file_sets`.
    by_directory: HashMap<String, Vec<usize>>,
    bytes: usize,
}

impl Batch {
    pub fn records(&self) -> usize {
        self.timestamps.len()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn first_offset(&self) -> Option<i64> {
        self.file_sets.first().map(|set| set.first_offset)
    }

    /// Adds a record, unless it is an ignored tombstone. An error is a data error and leaves the
    /// batch unchanged.
    pub fn add(
        &mut self,
        settings: &Settings,
        sink_record: &SinkRecord,
        now_ms: i64,
    ) -> Result<()> {
        let record = &sink_record.record;
        let directory = match (&settings.on_null, record.is_tombstone()) {
            (_, false) => settings.partitioner.directory(sink_record, now_ms)?,
            (OnNull::Write(directory), true) => directory.clone(),
            (OnNull::Ignore, true) => return Ok(()),
            (OnNull::Fail, true) => {
                return Err(ConnectError::data(
                    "The value is null. Set behavior.on.null.values to ignore or write",
                ));
            }
        };
        let directory = key::join(&[&settings.topics_dir, &key::escape(&record.topic), &directory]);

        let headers = settings.encodings[2].map(|_| headers::to_value(&record.headers));
        let key_schema = record.key.schema.as_ref();
        let key = &record.key.value;
        let has_key = settings.encodings[1].is_some()
            && (!key.is_null() || key_schema.is_some_and(Schema::is_optional));
        let parts: Parts<'_> = [
            (!record.is_tombstone()).then_some((record.value.schema.as_ref(), &record.value.value)),
            has_key.then_some((key_schema, key)),
            headers.as_ref().map(|headers| (Some(&*headers::SCHEMA), headers)),
        ];

        let mut candidates = self.by_directory.get(&directory).into_iter().flatten().copied();
        let index = match candidates.rfind(|index| self.file_sets[*index].has_schemas_of(&parts)) {
            Some(index) => {
                let set = &mut self.file_sets[index];
                let before = set.bytes();
                set.append(&parts, sink_record.offset)?;
                self.bytes += set.bytes() - before;
                index
            }
            None => {
                let mut set = OpenFileSet::new(settings, &directory, sink_record, &parts)?;
                set.append(&parts, sink_record.offset)?;
                self.bytes += set.bytes();
                self.by_directory.entry(directory).or_default().push(self.file_sets.len());
                self.file_sets.push(set);
                self.file_sets.len() - 1
            }
        };

        match self.order.last_mut() {
            Some((last, count)) if *last == index => *count += 1,
            _ => self.order.push((index, 1)),
        }
        self.timestamps.push(record.timestamp_ms.unwrap_or(-1));
        self.bytes += RECORD_BYTES;
        Ok(())
    }
}

impl OpenFileSet {
    /// Starts the S3 files for the records that have the same directory and schemas as `first`. The
    /// file names contain the original topic name, so they stay unique when a transform routes
    /// several topics to one.
    fn new(
        settings: &Settings,
        directory: &str,
        first: &SinkRecord,
        parts: &Parts<'_>,
    ) -> Result<Self> {
        let Settings { file_delimiter: delimiter, offset_width: width, .. } = settings;
        let topic = key::escape(&first.partition.topic);
        let index = first.partition.index;
        let offset = first.offset;
        let stem = format!("{directory}/{topic}{delimiter}{index}{delimiter}{offset:0width$}");
        let mut files = [None, None, None];
        for (index, part) in Part::ALL.into_iter().enumerate() {
            if let Some((encoding, (schema, _))) = settings.encodings[index].zip(parts[index]) {
                files[index] = Some(OpenFile {
                    key: key::parse(&format!("{stem}{}", encoding.extension(part)))?.into(),
                    format: encoding.format,
                    schema: schema.cloned(),
                    encoder: encoding.encoder(part, schema)?,
                });
            }
        }
        Ok(Self { files, first_offset: offset, last_offset: offset, records: 0 })
    }

    fn has_schemas_of(&self, parts: &Parts<'_>) -> bool {
        let schemas = self.files.iter().map(|file| file.as_ref().map(|file| file.schema.as_ref()));
        schemas.eq(parts.iter().map(|part| part.map(|(schema, _)| schema)))
    }

    fn bytes(&self) -> usize {
        FILE_BYTES
            + self
                .files
                .iter()
                .flatten()
                .map(|file| FILE_BYTES + file.encoder.buffered_bytes())
                .sum::<usize>()
    }

    /// Appends a record's value, key and headers to their files: to all of them or to none.
    fn append(&mut self, parts: &Parts<'_>, offset: i64) -> Result<()> {
        let mut attempted = 0;
        let mut pairs = self.files.iter_mut().flatten().zip(parts.iter().flatten());
        let appended = pairs.try_for_each(|(file, (_, value))| {
            attempted += 1;
            file.encoder.append(value)
        });
        if appended.is_err() {
            self.files.iter_mut().flatten().take(attempted).for_each(|file| file.encoder.undo());
            return appended;
        }
        self.last_offset = offset;
        self.records += 1;
        Ok(())
    }
}
