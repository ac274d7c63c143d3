//! Sinks: from topics into an external system.

use async_trait::async_trait;
use headwater_connect_data::{Properties, Record, Result};

use crate::choice::Choice;
use crate::connector::Connector;
use crate::context::Context;
use crate::destination::Destination;
use crate::put::PutContext;
use crate::sink_record::{Durable, Partition, RawRecord, SinkRecord, TopicInfo};
use crate::tables::SinkTables;

/// A sink connector plugin. A connector that can run several tasks returns `max_tasks`
/// configurations from [`Connector::task_configs`]; the tasks share the partitions as a consumer
/// group.
#[async_trait]
pub trait SinkConnector: Connector {
    /// Connects to the external system and returns a sink task. After an outage the worker calls
    /// this again, and redelivers the records that were not yet stored durably.
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>>;

    /// Connects to the sink's database so that its tables can be verified against the topics.
    /// `None` if the connector does not support verification.
    async fn tables(
        &self,
        _properties: &Properties,
        _context: &Context,
    ) -> Result<Option<Box<dyn SinkTables>>> {
        Ok(None)
    }

    /// Access to the database of a sink that has [tables](Self::tables).
    fn destination(&self) -> Option<&dyn Destination> {
        None
    }
}

/// A running sink. The worker calls one method at a time. After an error it calls only `stop`.
#[async_trait]
pub trait SinkTask: Send {
    /// Whether the sink needs the worker to pass it topic metadata through `set_topic`. Each such
    /// call costs a Metadata request.
    fn needs_topics(&self) -> bool {
        false
    }

    /// Gives the sink a topic's id and partition count. Called before a partition's first records
    /// after a rebalance, and when the partition's offsets move backwards.
    fn set_topic(&mut self, _topic: TopicInfo) {}

    /// Whether the worker calls `set_topic_origins`, which costs a DescribeConfigs request.
    fn needs_topic_origins(&self) -> bool {
        false
    }

    /// Follows `set_topic` with the topic's setting `headwater.copy.origin`, which has the ids and
    /// end offsets of the topics from which it was restored or mirrored.
    fn set_topic_origins(&mut self, _topic: &str, _origins: String) {}

    /// Whether the destination gets the records' keys. The worker then stops before a key that its
    /// converter would change, as it does for a value.
    fn writes_keys(&self) -> bool {
        false
    }

    /// The same for headers, which then also keep their exact text.
    fn writes_headers(&self) -> bool {
        false
    }

    /// The setting that the user must give before this record is written. The worker passes the
    /// earlier records to `put`, commits them, and fails the task whatever `errors.tolerance` says.
    /// `is_update` says that the record is, or was before a transform, the change event of an update.
    fn required_choice(&self, _record: &Record, _is_update: bool) -> Option<Choice> {
        None
    }

    /// Writes or buffers records, which are in order within each partition. A record that can never
    /// be written is reported through the `PutContext` and skipped; all others must be written or
    /// [deferred](PutContext::defer).
    ///
    /// A sink that sends several requests [acknowledges](PutContext::acknowledge) its progress
    /// after each, and checks [`PutContext::should_yield`] before the next.
    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable>;

    /// Whether the worker offers records to [`Self::put_raw`] before it converts them. It does so
    /// only for a connector without transforms.
    fn reads_raw_records(&self) -> bool {
        false
    }

    /// Buffers the first of these records exactly as the converters and `put` would, and returns
    /// their number. It ends before a record that is unusual or bad, which the worker converts and
    /// passes to `put` with those that follow it. The task then has
    /// [postponed writes](Self::has_postponed_writes) until its next `put`.
    fn put_raw(&mut self, _partition: &Partition, _records: &[RawRecord<'_>]) -> usize {
        0
    }

    /// Whether the task keeps records that it will try to write in a later `put`. The worker then
    /// calls `put` regularly, without records if there are none.
    fn has_postponed_writes(&self) -> bool {
        false
    }

    /// Whether the task writes the records of one Kafka transaction in one transaction of its own.
    /// The worker then sets [`PutContext::is_within_transaction`]. It asks after `set_topic`.
    fn keeps_transactions(&self) -> bool {
        false
    }

    /// Whether a transaction of the task holds no locks and can have any size. If the task
    /// [keeps transactions](Self::keeps_transactions) when it starts, its first one then lasts until
    /// it has caught up in every partition, and the worker ends none because of its duration.
    fn stages_transactions(&self) -> bool {
        false
    }

    /// Flushes buffered records before offsets are committed; not called if all records are already
    /// durable. With [`Flush::Final`], the task must discard the records that it does not report as
    /// durable, because they will be redelivered to this or another task.
    async fn flush(&mut self, _flush: Flush) -> Result<Durable> {
        Ok(Durable::All)
    }

    /// Closes connections in an orderly way. A task can also be dropped without this call.
    async fn stop(&mut self) {}
}

/// Why a task is flushed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flush {
    /// A regular flush, about once a second. A task that writes large files may keep its buffers.
    Periodic,
    /// The last flush before partitions are revoked or the task stops.
    Final,
}
