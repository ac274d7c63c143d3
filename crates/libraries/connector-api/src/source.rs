//! The API for source connectors, which copy data from an external system into Kafka topics.

use std::sync::Arc;

use async_trait::async_trait;
use headwater_connect_data::{Properties, Record, Result};

use crate::connector::Connector;
use crate::context::Context;
use crate::offsets::{Fields, SourceOffsets};
use crate::signals::{Signal, SignalTopic};
use crate::tables::SourceTables;

/// A source connector plugin: it starts tasks that read from an external system and return records
/// for Kafka.
#[async_trait]
pub trait SourceConnector: Connector {
    /// Connects and returns a task that continues after `offsets`: all stored offsets of this
    /// connector. The worker calls it again after an outage.
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>>;

    /// Whether a task that restarts from the source offsets of any batch neither repeats nor skips
    /// records. This must be true for `exactly.once.support=required`.
    fn supports_exactly_once(&self, _properties: &Properties) -> bool {
        false
    }

    /// Access to the source's tables, to compare them with their topics. `None` if the connector
    /// does not support that.
    fn tables(&self) -> Option<&dyn SourceTables> {
        None
    }

    /// Whether the source's batches use [`Boundary::Continue`], as `transaction.boundary=connector`
    /// requires.
    fn defines_transactions(&self, _properties: &Properties) -> bool {
        false
    }

    /// Whether each change event with a key has the whole state of its row or document, so that its
    /// topic can be compacted.
    fn writes_whole_rows(&self, _properties: &Properties) -> bool {
        self.tables().is_some()
    }

    /// Whether the connector restores records with their original timestamps, so that the worker
    /// must fail the task before one that its topic's retention would delete at once.
    fn refuses_expired_records(&self, _properties: &Properties) -> bool {
        false
    }

    /// Whether the external system keeps its log until this connector has read it, also while no
    /// task runs. The worker then calls [`Self::retained_bytes`] whenever there is no active task.
    fn retains_log(&self, _properties: &Properties) -> bool {
        false
    }

    /// Asks the external system how much log it keeps for this connector, and changes nothing. A
    /// running task reports that as its gauge `retained_bytes`.
    async fn retained_bytes(&self, _properties: &Properties, _context: &Context) -> Result<i64> {
        Ok(0)
    }

    /// Fields that are stored in offsets but omitted by the REST API, whose response must equal
    /// that of the Java connector.
    fn hidden_offset_fields(&self) -> &'static [&'static str] {
        &[]
    }

    /// Validates source offsets that a user wants to set while the connector is stopped; `None`
    /// resets a source partition. Returns true if the connector has validated them and updated any
    /// offsets that the external system keeps.
    async fn alter_offsets(
        &self,
        _properties: &Properties,
        _offsets: &SourceOffsets,
        _context: &Context,
    ) -> Result<bool> {
        Ok(false)
    }
}

/// A running source. The worker calls one method at a time. After an error it calls only
/// `is_interrupted` and `stop`.
#[async_trait]
pub trait SourceTask: Send {
    /// The next records: at most a few thousand, and about a megabyte. If there are none, it waits
    /// for up to half a second and returns an empty batch. The future is dropped only when the task
    /// is about to be stopped.
    async fn poll(&mut self) -> Result<SourceBatch>;

    /// Notifies the task that these source offsets and all records before them are durable in
    /// Kafka, so the external system may discard that data. The worker commits about once a second,
    /// and after every batch that has [`SourceBatch::confirm`].
    async fn committed(&mut self, _offsets: &SourceOffsets) -> Result<()> {
        Ok(())
    }

    /// Called when some records of the last batch, which set [`SourceBatch::confirm`], could not be
    /// transformed, converted or written. The batch's offsets were discarded and its transaction
    /// aborted; without transactions, its other records may have been written. The next poll should
    /// return the records that still need to be sent.
    async fn rejected(&mut self, _failures: &[RecordFailure]) -> Result<()> {
        Ok(())
    }

    /// Called about once a second while the worker does not poll, because the connector is paused
    /// or Kafka is slow.
    async fn keep_alive(&mut self) -> Result<()> {
        Ok(())
    }

    /// Called about once a second while the connector is paused. The task ends the transactions and
    /// releases the locks that it holds in the external system.
    async fn pause(&mut self) -> Result<()> {
        Ok(())
    }

    /// Whether the last poll failed only because the task has given up its read on purpose, as in
    /// [`Self::pause`]. The worker then starts a new task at once, and reports no outage.
    fn is_interrupted(&self) -> bool {
        false
    }

    /// Returns the current end of the source database's change log, together with the server's
    /// identity. Every change that is visible to queries precedes this position. If the task cannot
    /// determine it, it reports a warning and returns `None`.
    async fn end_position(&mut self) -> Result<Option<Fields>> {
        Ok(None)
    }

    /// Whether the task has caught up with an [end position](Self::end_position): polls have
    /// returned all earlier changes, every returned change is visible to database queries, and no
    /// snapshot or transaction is only partly returned.
    async fn has_reached(&mut self, _position: &Fields) -> Result<bool> {
        Ok(false)
    }

    /// The latest time, by [`now_ms`](crate::now_ms), for which the task has proof that polls have
    /// returned everything that the source had committed by then. It must also advance while
    /// nothing changes, because the worker derives the task's `lag_ms` from it.
    fn complete_at_ms(&self) -> Option<i64> {
        None
    }

    /// Whether the task has finished its initial snapshot, and reads the change log.
    fn is_streaming(&self) -> bool {
        false
    }

    /// Like [`Self::has_reached`], but an incremental snapshot may still be running.
    async fn has_streamed(&mut self, position: &Fields) -> Result<bool> {
        self.has_reached(position).await
    }

    /// Whether the task has started at the end of the source database's change log, and so never
    /// reads earlier deletes. The worker then checks whether its tables' topics keep deleted rows.
    fn has_started_at_end_of_log(&self) -> bool {
        false
    }

    /// A text that distinguishes the source database from others with the same names.
    fn database_identity(&self) -> Option<String> {
        None
    }

    /// The task's signal topic, once the task can accept signals. The worker calls this before each
    /// poll until it returns `Some`.
    fn signal_topic(&self) -> Option<SignalTopic> {
        None
    }

    /// Handles the next record from the connector's signal topic.
    async fn signal(&mut self, _signal: Signal) -> Result<()> {
        Ok(())
    }

    /// Closes connections in an orderly way. A task can also be dropped without this call.
    async fn stop(&mut self) {}

    /// Returns an observer that is told the Kafka offsets of the task's written records, if the
    /// task needs them. The worker calls this once, before the first poll.
    fn write_observer(&mut self) -> Option<Box<dyn WriteObserver>> {
        None
    }
}

/// Receives the Kafka offsets at which a source task's records were written. It runs concurrently
/// with the task, on the producer's thread instead of the tokio runtime.
#[async_trait]
pub trait WriteObserver: Send {
    /// Kafka has acknowledged these records; those of one partition are in order. The worker
    /// commits their transaction and their source offsets only after this call has succeeded, so
    /// after a crash the same records may be reported again at other offsets.
    ///
    /// The observer is told only about written records that have a source [`Record::offset`] and
    /// whose topic and partition no transform has changed.
    async fn written(&mut self, runs: &[WrittenRun]) -> Result<()>;
}

/// Records of one partition with consecutive offsets, both in the source and in Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenRun {
    /// The Kafka topic to which the records were written.
    pub topic: Arc<str>,
    /// The partition in Kafka.
    pub partition: i32,
    /// The offset in the source system ([`Record::offset`]) of the first written record.
    pub source_offset: i64,
    /// The Kafka offset of the first record.
    pub offset: i64,
    /// The number of records in this run of consecutive offsets.
    pub count: i64,
}

/// The result of one poll.
#[derive(Debug, Default)]
pub struct SourceBatch {
    /// The polled records, in the order in which they are to be produced.
    pub records: Vec<Record>,
    /// The source offsets after this batch, for the source partitions whose position has changed.
    /// They are stored only after all records of this and earlier batches are written. A batch may
    /// have offsets without records, or records without offsets.
    pub offsets: SourceOffsets,
    /// Whether a Kafka transaction may end after this batch.
    pub boundary: Boundary,
    /// Requests a synchronous commit: before the next poll, the worker either commits this batch
    /// and calls `committed` (even without offsets), or calls `rejected`. Polling therefore does
    /// not overlap with producing. `errors.tolerance` does not apply to the batch.
    pub confirm: bool,
}

/// Whether the transaction ends after a batch, for a worker with exactly-once support and
/// `transaction.boundary=connector`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Boundary {
    /// The source task asks the worker to commit the current Kafka transaction.
    #[default]
    Commit,
    /// The next batch belongs to the same transaction.
    Continue,
}

/// A record that cannot be written, for a reason other than an outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordFailure {
    /// The failed record's index in [`SourceBatch::records`].
    pub index: usize,
    /// The error message that explains why the record failed.
    pub message: String,
}
