//! The commit log of a Kafka partition: one JSON object for each range of offsets that the sink has
//! written.
//!
//! A commit's key is `TOPICS_DIR/_commits/CONNECTOR/TOPIC+PARTITION/COMPLEMENT-START.json`.
//! `COMPLEMENT` is the nines' complement of the start offset, so a listing begins with the newest
//! commit.

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Partition;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::bucket::{Bucket, Upload};
use crate::format::Format;
use crate::key;

pub(crate) const VERSION: u32 = 1;
/// The directory of the sink's commit objects. Its name starts with an underscore, so that query
/// engines skip it.
const DIRECTORY: &str = "_commits";
const NINES: u64 = 9_999_999_999_999_999_999;
/// The number of keys in the first page of a commit listing. It is small, because most listings
/// need only the newest commits.
const FIRST_PAGE_KEYS: usize = 10;
const PAGE_KEYS: usize = 1000;

#[derive(Serialize, Deserialize)]
pub(crate) struct Commit {
    pub version: u32,
    pub topic_id: Option<String>,
    /// The first Kafka offset that this commit covers. It equals the end offset of the previous
    /// commit, if there is one.
    pub start_offset: i64,
    pub end_offset: i64,
    /// The largest record timestamp of this and earlier commits; -1 if no record had a timestamp.
    pub max_timestamp: i64,
    /// The records' schemas, in `JsonConverter`'s format.
    pub schemas: Vec<Box<RawValue>>,
    pub file_sets: Vec<FileSet>,
    /// The records' original order, run-length encoded as pairs of an index into `file_sets` and a
    /// record count.
    pub order: Vec<(usize, usize)>,
    /// For each record, the difference from the previous record's timestamp. A missing timestamp is
    /// -1.
    pub timestamp_deltas: Vec<i64>,
}

/// The files with the values, keys and headers of the same records, in the order of
/// [`crate::format::Part::ALL`].
pub(crate) type FileSet = [Option<File>; 3];

#[derive(Serialize, Deserialize)]
pub(crate) struct File {
    pub format: Format,
    /// The schema of this file's records, as an index into [`Commit::schemas`].
    pub schema: Option<usize>,
    pub upload: Upload,
}

impl Commit {
    /// The timestamps of the records that this commit covers, in order; -1 for a record without a
    /// timestamp.
    pub fn timestamps(&self) -> impl Iterator<Item = i64> {
        self.timestamp_deltas.iter().scan(0_i64, |timestamp, delta| {
            *timestamp = timestamp.wrapping_add(*delta);
            Some(*timestamp)
        })
    }

    pub fn uploads(&self) -> impl Iterator<Item = &Upload> {
        self.file_sets.iter().flatten().flatten().map(|file| &file.upload)
    }
}

#[derive(Clone)]
pub(crate) struct CommitLog {
    pub partition: Partition,
    directory: String,
}

impl CommitLog {
    pub fn new(topics_dir: &str, connector: &str, partition: Partition) -> Self {
        let name = format!("{}+{}", key::escape(&partition.topic), partition.index);
        Self {
            directory: key::join(&[topics_dir, DIRECTORY, &key::escape(connector), &name]),
            partition,
        }
    }

    /// Finds the commit logs of one sink connector, or of all connectors.
    pub async fn find(
        bucket: &Bucket,
        topics_dir: &str,
        connector: Option<&str>,
    ) -> Result<Vec<Self>> {
        let root = key::join(&[topics_dir, DIRECTORY]);
        let connectors = match connector {
            Some(name) => vec![key::join(&[&root, &key::escape(name)])],
            None => bucket.directories(&root).await?,
        };
        let mut logs = Vec::new();
        for connector in connectors {
            logs.extend(bucket.directories(&connector).await?.into_iter().filter_map(
                |directory| {
                    let (topic, index) = directory.rsplit_once('/')?.1.rsplit_once('+')?;
                    let partition = Partition { topic: topic.into(), index: index.parse().ok()? };
                    Some(Self { partition, directory })
                },
            ));
        }
        Ok(logs)
    }

    pub fn directory(&self) -> &str {
        &self.directory
    }

    pub fn key(&self, start_offset: i64) -> String {
        format!(
            "{}/{:019}-{start_offset}.json",
            self.directory,
            NINES - start_offset.unsigned_abs()
        )
    }

    /// Lists the start offsets of the S3 sink's commits that start at or after offset `from`,
    /// newest first, up to `limit` of them.
    pub async fn newest(&self, bucket: &Bucket, from: i64, limit: usize) -> Result<Vec<i64>> {
        let mut starts = self.list_until(bucket, from, limit).await?;
        starts.pop_if(|start| *start < from);
        Ok(starts)
    }

    /// Lists the start offsets of the sink's commits in the bucket, newest first. Stops after
    /// `limit` commits, or after the first one that starts below offset `bound`.
    pub async fn list_until(&self, bucket: &Bucket, bound: i64, limit: usize) -> Result<Vec<i64>> {
        let mut starts = Vec::new();
        let mut token = None;
        loop {
            let max_keys = if token.is_none() { FIRST_PAGE_KEYS } else { PAGE_KEYS };
            let (keys, next) = bucket.list(&self.directory, max_keys, token).await?;
            for start in keys.iter().filter_map(|key| self.start_of(key)) {
                starts.push(start);
                if start < bound || starts.len() == limit {
                    return Ok(starts);
                }
            }
            token = next;
            if token.is_none() {
                return Ok(starts);
            }
        }
    }

    fn start_of(&self, key: &str) -> Option<i64> {
        let start = key.strip_suffix(".json")?.rsplit_once('-')?.1.parse().ok()?;
        (self.key(start) == key).then_some(start)
    }

    /// Reads the commit at `start_offset`. Fails with a data error if the object is not a commit.
    pub async fn read(&self, bucket: &Bucket, start_offset: i64) -> Result<Option<Commit>> {
        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }
        let key = self.key(start_offset);
        let Some(bytes) = bucket.get(&key).await? else { return Ok(None) };
        let invalid = |error| {
            ConnectError::data(format!("The commit {key} is invalid: {error}")).with_source(error)
        };
        let Versioned { version } = serde_json::from_slice(&bytes).map_err(invalid)?;
        if version != VERSION {
            return Err(ConnectError::fatal(format!(
                "The commit {key} has version {version}, which needs a newer release of Headwater"
            )));
        }
        serde_json::from_slice(&bytes).map(Some).map_err(invalid)
    }
}
