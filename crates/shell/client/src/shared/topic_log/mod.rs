//! Stores a key-value table in a compacted topic, like Kafka Connect's `KafkaBasedLog`.
//!
//! | file | job |
//! | --- | --- |
//! | `builder.rs` | the settings, and opening |
//! | `topic.rs` | finds, creates and verifies the topic |
//! | `reader.rs` | follows the topic on the client thread, and waits for offsets |
//! | `writer.rs` | transactional writes |
//! | `exclusive.rs` | fenced writes without transactions |

mod builder;
mod exclusive;
mod reader;
mod topic;
mod writer;

use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

pub use builder::TopicLogBuilder;
pub use exclusive::ExclusiveWriter;
pub use writer::TopicLogWriter;

use headwater_macros::boxed;

use super::remote::Remote;
use super::settings::Options;
use crate::error::Result;
use crate::producer::{Record, RecordMetadata};
use reader::Reader;

/// A change of one key of a [`TopicLog`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEntry {
    /// The key. It also selects the partition.
    pub key: Vec<u8>,
    /// The value; `None` is a tombstone.
    pub value: Option<Vec<u8>>,
    /// The record's headers.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

impl LogEntry {
    /// Creates an entry that sets `key` to `value`.
    #[must_use]
    pub fn put(key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) -> LogEntry {
        LogEntry { key: key.into(), value: Some(value.into()), headers: Vec::new() }
    }

    /// Deletes a key with a tombstone.
    #[must_use]
    pub fn delete(key: impl Into<Vec<u8>>) -> LogEntry {
        LogEntry { key: key.into(), value: None, headers: Vec::new() }
    }

    /// The same entry with one more header.
    #[must_use]
    pub fn with_header(mut self, name: &str, value: impl Into<Vec<u8>>) -> LogEntry {
        self.headers.push((name.to_owned(), Some(value.into())));
        self
    }

    fn into_record(self, topic: &str) -> Record {
        let LogEntry { key, value, headers } = self;
        Record { topic: topic.to_owned(), key: Some(key), value, headers, ..Record::default() }
    }
}

/// A compacted topic that is read from its start and then followed. A callback applies each
/// committed record to the program's state, in the order of its partition. Cheap to clone; reading
/// stops when the last clone is dropped.
///
/// The program's state should change only in the record callback. A write returns after the
/// callback has applied it, so every instance of the program applies the same records, including
/// its own, in the same order.
///
/// ```no_run
/// use std::collections::BTreeMap;
/// use std::sync::{Arc, Mutex};
/// use headwater_client::shared::{LogEntry, TopicLog};
///
/// # async fn f() -> headwater_client::Result<()> {
/// let table = Arc::new(Mutex::new(BTreeMap::new()));
/// let state = Arc::clone(&table);
/// let log = TopicLog::builder("localhost:9092", "prices")
///     .open(move |record| match record.value {
///         Some(value) => drop(state.lock().unwrap().insert(record.key, value)),
///         None => drop(state.lock().unwrap().remove(&record.key)),
///     })
///     .await?;
/// log.write(LogEntry::put("tea", "3.50")).await?;
/// assert!(table.lock().unwrap().contains_key(&Some(b"tea".to_vec())));
/// # Ok(()) }
/// ```
///
/// Each step of a `TopicLog` call waits at most `default.api.timeout.ms`, and a write at most
/// `delivery.timeout.ms`. If the record callback panics or the topic is deleted and recreated,
/// every later call returns [`crate::ErrorKind::IllegalState`]. The state built by the callback is
/// then stale; open a new log with empty state.
#[derive(Clone)]
pub struct TopicLog {
    reader: Remote<Reader>,
    topic: Arc<str>,
    /// The options for creating transactional producers.
    producer: Arc<Options>,
}

impl fmt::Debug for TopicLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TopicLog").field(&self.topic).finish()
    }
}

impl TopicLog {
    /// A builder for a log in this topic, with these bootstrap servers (comma-separated
    /// `host:port`).
    pub fn builder(bootstrap_servers: &str, topic: &str) -> TopicLogBuilder {
        TopicLogBuilder::new(Options::new(bootstrap_servers), topic)
    }

    /// The topic's name.
    #[must_use]
    pub fn topic(&self) -> &str {
        &self.topic
    }

    /// Waits until the callback has seen every write that was acknowledged before this call, by any
    /// producer. That includes waiting for the end of open transactions. A topic that was never
    /// created counts as empty.
    ///
    /// # Errors
    /// A timeout, a missing permission, or a topic that does not have the required settings.
    #[boxed(Send)]
    pub async fn read_to_end(&self) -> Result<()> {
        self.reader
            .ask("read_to_end", async |reader: Rc<Reader>| reader.read_to_end().await)
            .await?
    }

    /// Writes an entry, and waits until it has been read back and passed to the log's callback.
    /// Creates the topic if it does not exist.
    ///
    /// # Errors
    /// Writing or reading back fails. [`crate::Error::may_have_been_written`] reports whether the
    /// entry may be in the log.
    pub async fn write(&self, entry: LogEntry) -> Result<RecordMetadata> {
        Ok(self.write_all([entry]).await?.remove(0))
    }

    /// As [`TopicLog::write`], for several entries in order. This is not atomic: after an error
    /// some may be in the log. [`TopicLogWriter::write_all`] is atomic.
    ///
    /// # Errors
    /// As [`TopicLog::write`].
    pub async fn write_all(
        &self,
        entries: impl IntoIterator<Item = LogEntry>,
    ) -> Result<Vec<RecordMetadata>> {
        let records: Vec<Record> =
            entries.into_iter().map(|entry| entry.into_record(&self.topic)).collect();
        self.reader
            .ask("write", async move |reader: Rc<Reader>| reader.write(records).await)
            .await?
    }

    /// Stops reading and closes the connections, for all clones. The callback is not called after
    /// this returns.
    #[boxed(Send)]
    pub async fn close(&self) {
        // Ignore an error: it means that the client thread has ended, which has already stopped the
        // reader.
        let _ = self.reader.ask("close", async |reader: Rc<Reader>| reader.close()).await;
    }
}
