//! The interfaces that the SQL engine needs from the program that runs it. Calls may block.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;

pub use headwater_columns::SpillFile;
use headwater_schema::{Schema, SchemaId};
use headwater_topology::{Cause, RawRecord, UnusableRecord};

use crate::error::Result;
use crate::format::WriterSchema;
use crate::warning::WarningCode;

/// The topics of the cluster, as the planner sees them. An error's kind is
/// [`Forbidden`](crate::ErrorKind::Forbidden) or [`Unavailable`](crate::ErrorKind::Unavailable),
/// and the planner preserves it.
pub trait Topics {
    /// A topic's partition and replica counts; `None` if it does not exist.
    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>>;

    /// The id of a topic, which differs from that of an earlier one with its name; `None` if it is
    /// unknown.
    fn id(&self, _topic: &str) -> Option<String> {
        None
    }

    /// About the number of rows of the table in a topic, if that is known without a request.
    fn row_count(&self, _topic: &str) -> Option<u64> {
        None
    }

    /// Whether a grant lets the user read the plain view with this key, but perhaps not its inputs.
    fn is_granted_view(&self, _key: &str) -> bool {
        false
    }

    /// The names of the topics that the user may see.
    fn names(&self) -> Result<Vec<String>>;

    /// At most `count` records of a topic, from which its format and columns are inferred.
    fn sample(&self, topic: &str, count: usize) -> Result<Vec<RawRecord>>;

    /// Samples a topic's records to determine how their keys are partitioned.
    fn key_placement(&self, topic: &str) -> Result<KeyPlacement>;

    /// The topic of the stream `KSQL_PROCESSING_LOG`. It need not exist.
    fn processing_log(&self) -> &str;
}

/// Whether a topic's records are partitioned by the murmur2 hash of their keys, as joins and state
/// stores assume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyPlacement {
    /// The sampled keys are in the partitions that Kafka's default partitioner chooses.
    Murmur2,
    /// Some keys are not in their murmur2 partition, as with librdkafka's default partitioner or
    /// after partitions were added.
    Other,
    /// The sample has too few keys to identify the partitioner.
    Unknown,
}

/// The partition count and replication factor of a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TopicInfo {
    pub partitions: i32,
    pub replicas: i16,
}

/// The SQL engine's access to the schema registry, the clock, random numbers and the processing
/// log. An error's kind is [`Unavailable`](crate::ErrorKind::Unavailable), or
/// [`Forbidden`](crate::ErrorKind::Forbidden) if the registry denies access to a subject.
pub trait Host: Send + Sync {
    /// Looks up a schema by id; `None` if the registry lacks it. This is called for each record
    /// with a schema id, so the host caches the result. After an error the record is retried. The
    /// subject determines the registry context of the id.
    fn schema(&self, subject: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>>;

    /// The last version of a subject with its id; `None` if there is no such subject.
    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>>;

    /// The versions of a subject, the latest first; none if there is no such subject. This is
    /// called once for each schema that lacks a column. After an error the record is retried.
    fn versions(&self, _subject: &str) -> Result<Vec<Arc<WriterSchema>>> {
        Ok(Vec::new())
    }

    /// Registers a schema, unless the subject has it already, and returns its id.
    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32>;

    /// The current time in milliseconds since 1970.
    fn now_ms(&self) -> i64;

    /// 64 random bits.
    fn random(&self) -> u64;

    /// Reports a problem with one record, after which the query goes on.
    fn log(&self, error: ProcessingError);

    /// Reports a record that a push or history query cannot use. `Continue` skips it, and `Break`
    /// fails the query.
    fn unusable(&self, _record: &UnusableRecord) -> ControlFlow<()> {
        ControlFlow::Break(())
    }

    /// Whether the policy is [`Skip`](crate::ErrorPolicy::Skip), under which a failed expression is
    /// NULL. This is called only after a failure.
    fn skips_errors(&self) -> bool {
        false
    }

    /// Creates temporary storage for the rows that do not fit into the memory of a history query.
    fn spill_file(&self) -> io::Result<Box<dyn SpillFile>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Adds a warning to the response of the statement.
    fn warn(&self, _message: String) {}

    /// Counts one occurrence of a problem that distorts a result without costing its record, such
    /// as an integer that wraps around. The message quotes no data, so a query has few distinct
    /// ones.
    fn count_warning(&self, _code: WarningCode, message: &str) {
        self.warn(message.to_owned());
    }

    /// Like [`Host::count_warning`], for a problem of which not every occurrence is detected.
    fn note_warning(&self, _code: WarningCode, message: &str) {
        self.warn(message.to_owned());
    }

    /// Remembers that a record has found no row for `key` in a table. The host may forget it.
    fn note_missed_key(&self, _table: &str, _key: &[u8]) {}

    /// Forgets a key of [`Host::note_missed_key`], and returns whether it was known.
    fn take_missed_key(&self, _table: &str, _key: &[u8]) -> bool {
        false
    }

    /// Whether to warn when an expression's result differs from standard SQL because of how NULL or
    /// the fraction in a CAST is handled.
    fn warns_of_nonstandard_results(&self) -> bool {
        false
    }
}

/// An entry of the processing log. It does not contain the record, though the message may quote a
/// value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessingError {
    pub kind: ProcessingErrorKind,
    pub message: String,
    /// The topic that was read or written.
    pub topic: Option<String>,
}

impl From<&UnusableRecord> for ProcessingError {
    fn from(unusable: &UnusableRecord) -> ProcessingError {
        let kind = match unusable.cause {
            Cause::Unreadable => ProcessingErrorKind::Deserialization,
            Cause::Unwritable => ProcessingErrorKind::Serialization,
            _ => ProcessingErrorKind::Processing,
        };
        ProcessingError {
            kind,
            message: unusable.to_string(),
            topic: Some(unusable.record.topic.clone()),
        }
    }
}

/// The step in which a record failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessingErrorKind {
    /// A record cannot be deserialized and is skipped.
    Deserialization,
    /// A record arrived late, a sum overflowed, or an expression failed.
    Processing,
    /// A result does not fit the format of its topic and is skipped.
    Serialization,
}
