//! Reads the files that the S3 sink committed together, and merges their records back into the
//! original partition order.

use std::vec;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use headwater_connect_data::{ConnectError, Record, Result, SchemaAndValue, json};
use headwater_connector_api::Partition;

use crate::bucket::Bucket;
use crate::commit::Commit;
use crate::format::{self, Decoder, Part};
use crate::headers;

const MAX_CONCURRENT_DOWNLOADS: usize = 8;

struct OpenFile {
    key: String,
    decoder: Decoder,
}

/// Reads back the records that the S3 sink wrote in one commit. All of the commit's files are held
/// in memory; the sink's memory limit bounded their size. Every failure is reported as a data
/// error.
pub(super) struct Records {
    partition: Partition,
    file_sets: Vec<[Option<OpenFile>; 3]>,
    runs: vec::IntoIter<(usize, usize)>,
    /// The index of the file set that is being read, and the number of consecutive records still to
    /// take from it.
    run: (usize, usize),
    timestamp_deltas: vec::IntoIter<i64>,
    timestamp: i64,
}

#[derive(Debug, thiserror::Error)]
#[error("The object {key} is missing or was replaced")]
pub(super) struct MissingObject {
    pub key: String,
}

/// Downloads the files of a sink commit, in upload order. The inner error is for a file that is
/// missing or has an unexpected size.
pub(super) async fn download(
    bucket: &Bucket,
    commit: &Commit,
) -> Result<Result<Vec<Bytes>, MissingObject>> {
    let requests: Vec<_> = commit.uploads().map(|upload| bucket.get(&upload.key)).collect();
    let found: Vec<_> =
        stream::iter(requests).buffered(MAX_CONCURRENT_DOWNLOADS).try_collect().await?;
    let files = found.into_iter().zip(commit.uploads()).map(|(file, upload)| {
        file.filter(|file| file.len() as u64 == upload.size)
            .ok_or_else(|| MissingObject { key: upload.key.clone() })
    });
    Ok(files.collect())
}

impl Records {
    pub fn new(partition: Partition, commit: Commit, files: Vec<Bytes>) -> Result<Self> {
        let schemas = commit
            .schemas
            .iter()
            .map(|text| json::read_schema(text.get(), json::Options::default()));
        let schemas = schemas.collect::<Result<Vec<_>>>()?;

        let mut files = files.into_iter();
        let mut file_sets = Vec::new();
        for set in commit.file_sets {
            let mut open = [None, None, None];
            for ((file, part), slot) in set.into_iter().zip(Part::ALL).zip(&mut open) {
                let Some(file) = file else { continue };
                let schema = file
                    .schema
                    .map(|index| schemas.get(index).ok_or_else(inconsistent))
                    .transpose()?;
                let bytes = files.next().ok_or_else(inconsistent)?;
                let key = file.upload.key;
                let decoder = format::decoder(file.format, part, schema.cloned().flatten(), bytes);
                *slot =
                    Some(OpenFile { decoder: decoder.map_err(|error| error.context(&key))?, key });
            }
            file_sets.push(open);
        }

        Ok(Self {
            partition,
            file_sets,
            runs: commit.order.into_iter(),
            run: (0, 0),
            timestamp_deltas: commit.timestamp_deltas.into_iter(),
            timestamp: 0,
        })
    }

    pub fn next(&mut self) -> Result<Option<Record>> {
        let Some(delta) = self.timestamp_deltas.next() else { return Ok(None) };
        self.timestamp = self.timestamp.wrapping_add(delta);
        while self.run.1 == 0 {
            self.run = self.runs.next().ok_or_else(inconsistent)?;
        }
        self.run.1 -= 1;
        let files = self.file_sets.get_mut(self.run.0).ok_or_else(inconsistent)?;
        let [value, key, headers] =
            files.each_mut().map(|file| file.as_mut().map(OpenFile::next).transpose());
        let mut record = Record::new(
            self.partition.topic.clone(),
            key?.unwrap_or_default(),
            value?.unwrap_or_default(),
        );
        record.partition = Some(self.partition.index);
        record.timestamp_ms = Some(self.timestamp).filter(|timestamp| *timestamp >= 0);
        record.headers =
            headers?.map_or(Ok(Vec::new()), |headers| headers::from_value(&headers.value))?;
        Ok(Some(record))
    }

    pub fn is_finished(&self) -> bool {
        self.timestamp_deltas.len() == 0
    }
}

impl OpenFile {
    fn next(&mut self) -> Result<SchemaAndValue> {
        let next = self.decoder.next();
        let next = next.unwrap_or_else(|| {
            Err(ConnectError::data("The file has fewer records than its commit"))
        });
        next.map_err(|error| error.context(&self.key))
    }
}

fn inconsistent() -> ConnectError {
    ConnectError::data("The commit contradicts itself")
}
