//! Sources, sinks and operators without state.

use crate::dataflow::{
    COUNTER_PREFIX, Carrier, Context, Node, Operator, Provenance, RecordFn, SourcePosition,
};
use crate::error::Result;
use crate::format::{AnyFormat, Field, Formats};
use crate::output::{Destination, Pending, Route};
use crate::record::{AnyRecord, TopicId, Value};
use crate::unusable::Cause;

pub(crate) enum SinkTopic {
    Fixed(TopicId),
    Dynamic(RecordFn<String>),
}

pub(crate) struct Sink {
    pub topic: SinkTopic,
    pub formats: Formats,
    pub partitioner: Option<RecordFn<u32>>,
    /// The number of trailing key bytes that are ignored when choosing the partition.
    pub key_suffix: usize,
    /// Whether to drop records with a null key, which only a repartition may do.
    pub drop_null_keys: bool,
    pub carrier: Carrier,
}

impl Operator for Sink {
    fn process(&self, cx: &mut Context<'_>, _: &Node, record: AnyRecord) -> Result<()> {
        if self.drop_null_keys && record.key.is_none() {
            return Ok(());
        }

        let destination = match &self.topic {
            SinkTopic::Fixed(topic) => cx.destination(*topic),
            SinkTopic::Dynamic(choose) => Destination::Named(choose(&record)),
        };
        let topic = match &destination {
            Destination::Written(id) => &cx.plan.written_topics[*id],
            Destination::Named(name) => name,
        };

        let provenance = (self.carrier != Carrier::None).then(|| cx.provenance(&record));
        let output = &mut cx.task.output;
        let mut write = |format: &AnyFormat, field, part: &Option<Value>| {
            part.as_ref()
                .map(|part| output.write(|out| format.write(field, part.as_any(), out)))
                .transpose()
        };
        let key = write(&self.formats.key, Field::key(topic), &record.key)?;
        let value = match provenance.as_ref().filter(|_| self.carrier == Carrier::Prefix) {
            None => write(&self.formats.value, Field::value(topic), &record.value)?,
            Some(provenance) => Some(output.write(|out| {
                provenance.write(record.value.is_some(), out);
                record.value.iter().try_for_each(|it| {
                    self.formats.value.write(Field::value(topic), it.as_any(), out)
                })
            })?),
        };

        let route = match &self.partitioner {
            Some(choose) => Route::Modulo(choose(&record)),
            None => Route::Key { suffix: self.key_suffix },
        };
        let headers = match provenance.filter(|_| self.carrier == Carrier::Header) {
            Some(provenance) => provenance.append_to(record.headers),
            None => record.headers,
        };
        output.push(Pending {
            destination,
            route,
            key,
            value,
            timestamp: record.timestamp,
            headers,
        });
        Ok(())
    }
}

/// An operator that forwards records unchanged: a source, a merge, a branch, or the table of an
/// aggregation.
pub(crate) struct PassThrough;

impl Operator for PassThrough {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        cx.forward(node, record)
    }
}

/// Forwards a stateless operator's output records downstream.
pub struct Emitter<'a, 'b> {
    cx: &'a mut Context<'b>,
    node: &'a Node,
}

impl Emitter<'_, '_> {
    /// Forwards a record to the downstream operators. The caller must propagate any error to the
    /// stream task.
    pub fn emit(&mut self, record: AnyRecord) -> Result<()> {
        if record.timestamp < 0 {
            let timestamp = record.timestamp;
            return Err(crate::Error::Processor(format!(
                "A record was given the negative timestamp {timestamp}."
            )));
        }
        self.cx.forward(self.node, record)
    }

    /// The position of the source record from which `record` derives. After a repartition it is
    /// known only if the topology [uses watermarks](crate::graph::Graph::use_watermarks).
    pub fn source_position(&self, record: &AnyRecord) -> SourcePosition {
        let Provenance { time, origin, .. } = self.cx.provenance(record);
        SourcePosition { time, partition: origin.partition, offset: origin.offset }
    }

    /// Changes a counter that the task commits with its offsets. It does not fall below zero.
    #[doc(hidden)]
    pub fn add_to_counter(&mut self, name: &str, change: i64) {
        let task = &mut *self.cx.task;
        let entry = format!("{COUNTER_PREFIX}{name}:{}", task.partition);
        match task.metadata.get(&entry).unwrap_or(&0) + change {
            count @ 1.. => task.metadata.insert(entry, count),
            _ => task.metadata.remove(&entry),
        };
        task.metadata_changed = true;
    }

    /// Drops a record and reports it as an [`UnusableRecord`](crate::UnusableRecord).
    pub fn refuse(&mut self, record: &AnyRecord, cause: Cause, reason: String) -> Result<()> {
        self.cx.report(record, cause, || reason);
        self.cx.drop_record()
    }
}

impl<'a, 'b> Emitter<'a, 'b> {
    pub(crate) fn new(cx: &'a mut Context<'b>, node: &'a Node) -> Self {
        Emitter { cx, node }
    }
}

/// A flat-map operator: it converts each input record to zero or more output records.
pub(crate) struct Transform<F>(pub F);

impl<F: Fn(AnyRecord, &mut Emitter<'_, '_>) -> Result<()> + Send + Sync> Operator for Transform<F> {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        self.0(record, &mut Emitter::new(cx, node))
    }
}

/// Routes each record to the downstream node whose index the branch function returns. The record is
/// dropped if there is no such node.
pub(crate) struct Branch(pub RecordFn<usize>);

impl Operator for Branch {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        node.children.get(self.0(&record)).map_or(Ok(()), |child| cx.process(*child, record))
    }
}
