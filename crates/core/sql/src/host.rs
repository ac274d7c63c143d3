//! What the engine needs from the program that runs it. Calls may block.

use std::sync::Arc;

use headwater_schema::{Schema, SchemaId};
use headwater_topology::RawRecord;

use crate::format::WriterSchema;

/// The topics of the cluster, as the planner sees them. An error is a sentence for the user.
pub trait Topics {
    /// `None` if the topic does not exist.
    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>, String>;

    /// The names of the topics that the user may see.
    fn names(&self) -> Result<Vec<String>, String>;

    /// At most `count` records of a topic, from which its format and columns are inferred.
    fn sample(&self, topic: &str, count: usize) -> Result<Vec<RawRecord>, String>;
}

/// The size of a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TopicInfo {
    pub partitions: i32,
    pub replicas: i16,
}

/// The schema registry, the clock, random numbers and the processing log. An error is a sentence for the user.
pub trait Host: Send + Sync {
    /// `None` if the registry has no such schema. This is called for each record that names a schema, so the host caches the
    /// result. After an error the record is tried again. The subject decides in which context of the registry an id is.
    fn schema(&self, subject: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>, String>;

    /// The last version of a subject with its id; `None` if there is no such subject.
    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>, String>;

    /// Registers a schema, unless the subject has it already, and returns its id.
    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32, String>;

    /// Milliseconds since 1970.
    fn now_ms(&self) -> i64;

    /// 64 random bits.
    fn random(&self) -> u64;

    /// Reports a problem with one record, after which the query goes on.
    fn log(&self, error: ProcessingError);
}

/// An entry of the processing log. It does not contain the record, though the message may quote a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessingError {
    pub kind: ProcessingErrorKind,
    pub message: String,
    /// The topic that was read or written.
    pub topic: Option<String>,
}

/// The step in which a record failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessingErrorKind {
    /// The record is skipped.
    Deserialization,
    /// An expression failed: its column is NULL, or its condition is false.
    Processing,
    /// A result does not fit the format of its topic and is skipped.
    Serialization,
}
