//! Operators on the updates of one table.

use super::{LATEST, RowFn};
use crate::dataflow::{BOTH, Context, NEW, Node, OLD, Operator, Provenance};
use crate::error::Result;
use crate::format::{Field, Formats, USUAL_FIELD_BYTES};
use crate::id::NodeId;
use crate::output::Route;
use crate::reader::put_varint_length;
use crate::record::{AnyRecord, Row, TopicId, Value};

/// The offset metadata entry with the time of the last change that [`Regroup`] has written.
const REGROUPED_TIME: &str = "headwater:regrouped";

/// Turns a stream into a table.
pub(crate) struct TableSource;

impl Operator for TableSource {
    fn process(&self, cx: &mut Context<'_>, node: &Node, mut record: AnyRecord) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_keyless(&record) };
        if node.store.is_some() && cx.needs_old(node) {
            record.old = cx.lookup(node.id, key, LATEST)?.map(|row| row.value);
        }
        cx.publish(node, record)
    }
}

/// Converts a stream to a table of the rows that satisfy a condition. A row that fails the
/// condition deletes its key's existing row, if any.
pub(crate) struct FilteredTableSource(pub RowFn<bool>);

impl Operator for FilteredTableSource {
    fn process(&self, cx: &mut Context<'_>, node: &Node, mut record: AnyRecord) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_keyless(&record) };
        record.value.take_if(|value| !(self.0)(key, value));
        if record.value.is_none() && cx.lookup(node.id, key, LATEST)?.is_none() {
            return Ok(());
        }
        TableSource.process(cx, node, record)
    }
}

/// Converts a stream to a table, as [`Graph::to_decided_table`](crate::graph::Graph::to_decided_table)
/// describes.
pub(crate) struct DecidedTableSource<F>(pub F);

impl<F> Operator for DecidedTableSource<F>
where
    F: Fn(Option<&Value>, Value) -> Option<Option<Value>> + Send + Sync,
{
    fn process(&self, cx: &mut Context<'_>, node: &Node, mut record: AnyRecord) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_keyless(&record) };
        let Some(value) = record.value.take() else { return cx.drop_record() };
        let stored = cx.lookup(node.id, key, LATEST)?.map(|row| row.value);

        match (self.0)(stored.as_ref(), value) {
            Some(value) if value.is_some() || stored.is_some() => {
                cx.publish(node, AnyRecord { value, old: stored, ..record })
            }
            _ => Ok(()),
        }
    }
}

pub(crate) struct ToStream;

impl Operator for ToStream {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        cx.forward(node, AnyRecord { old: None, latest: true, ..record })
    }
}

/// Maps or filters the rows of a table.
pub(crate) struct TableMap {
    pub parent: NodeId,
    pub map: RowFn<Option<Value>>,
    /// Whether the operator is a filter, which emits no tombstone for a row that it had already
    /// filtered out.
    pub is_filter: bool,
}

impl Operator for TableMap {
    fn process(&self, cx: &mut Context<'_>, node: &Node, mut record: AnyRecord) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_record() };
        record.value = record.value.and_then(|value| (self.map)(key, &value));
        record.old = match node.store {
            _ if !node.send_old => None,
            Some(_) => cx.lookup(node.id, key, LATEST)?.map(|row| row.value),
            None => record.old.and_then(|old| (self.map)(key, &old)),
        };
        // A filter drops the tombstone of a row that did not exist, except in a versioned table,
        // where the tombstone's timestamp still matters.
        let redundant = node.send_old && record.value.is_none() && record.old.is_none();
        if self.is_filter && redundant && !cx.plan.node(self.parent).versioned {
            return Ok(());
        }
        cx.publish(node, record)
    }

    fn lookup(
        &self,
        cx: &mut Context<'_>,
        _: &Node,
        key: &Value,
        as_of: i64,
    ) -> Result<Option<Row>> {
        let row = cx.lookup(self.parent, key, as_of)?;
        Ok(row.and_then(|row| {
            Some(Row { value: (self.map)(key, &row.value)?, timestamp: row.timestamp })
        }))
    }
}

/// The operator that re-keys the old and new row of each table update by their grouping keys, and
/// writes them to a repartition topic.
pub(crate) struct Regroup {
    pub parent: NodeId,
    pub select: RowFn<Option<(Value, Value)>>,
    pub topic: TopicId,
    pub formats: Formats,
    /// Whether each change is prefixed with its [`Provenance`].
    pub has_provenance: bool,
}

impl Regroup {
    /// The bytes that precede a change. Their time never decreases within a task, so ordering the
    /// changes by it cannot subtract a row before it was added.
    fn prefix(&self, cx: &mut Context<'_>, record: &AnyRecord) -> Vec<u8> {
        let mut prefix = Vec::with_capacity(USUAL_FIELD_BYTES);
        if !self.has_provenance {
            return prefix;
        }

        let Provenance { mut time, origin, .. } = cx.provenance(record);
        if let Some(last) = cx.task.metadata.get_mut(REGROUPED_TIME) {
            time = time.max(*last);
            *last = time;
        } else {
            cx.task.metadata.insert(REGROUPED_TIME.to_owned(), time);
        }

        Provenance { time, origin, original: None }.write(true, &mut prefix);
        prefix
    }
}

impl Operator for Regroup {
    fn process(&self, cx: &mut Context<'_>, _: &Node, record: AnyRecord) -> Result<()> {
        let Some(key) = &record.key else { return cx.drop_record() };
        if cx.plan.node(self.parent).versioned && !record.latest {
            return Ok(());
        }

        let topic = cx.plan.topic(self.topic);
        let serialize = |row: &Option<Value>| -> Result<Option<(Vec<u8>, Vec<u8>)>> {
            let Some((key, value)) = row.as_ref().and_then(|row| (self.select)(key, row)) else {
                return Ok(None);
            };
            let key = self.formats.key.to_vec(Field::key(topic), key.as_any())?;
            Ok(Some((key, self.formats.value.to_vec(Field::value(topic), value.as_any())?)))
        };
        let mut value = self.prefix(cx, &record);
        let prefix_len = value.len();
        let mut send = |key: &[u8], rows: Vec<u8>, flag| {
            value.truncate(prefix_len);
            value.extend_from_slice(&rows);
            value.push(flag);
            cx.send(self.topic, Route::Key { suffix: 0 }, Some(key), &value, &record);
        };

        match (serialize(&record.value)?, serialize(&record.old)?) {
            (Some((key, new)), Some((old_key, old))) if key == old_key => {
                let mut both = Vec::with_capacity(new.len() + old.len() + 6);
                put_varint_length(&mut both, new.len());
                both.extend_from_slice(&new);
                both.extend_from_slice(&old);
                send(&key, both, BOTH);
            }
            (new, old) => {
                for (row, flag) in [(old, OLD), (new, NEW)] {
                    if let Some((key, value)) = row {
                        send(&key, value, flag);
                    }
                }
            }
        }
        Ok(())
    }
}
