//! Keeps what a join of tables looks up consistent with the updates that it receives.
//!
//! A join computes its previous result from one side's old row and a lookup of the other side. That
//! is right only if the lookup shows no change that has yet to reach the join. Two rules ensure it:
//!
//! - A join looks up the row that a cache last forwarded ([`FORWARDED`]), not the newest one.
//! - If both sides can change at once, as in a self-join, the join's row is computed before the
//!   change. That [`EmittedRow`] follows the join's output until the change has been forwarded.

use super::{Context, Node};
use crate::error::Result;
use crate::id::NodeId;
use crate::planted::KafkaStreamsBug;
use crate::record::{AnyRecord, Row, Value};

/// The `as_of` timestamp with which a lookup returns the row that a table last forwarded.
pub(crate) const FORWARDED: i64 = i64::MAX - 1;

/// How a table takes part in joins of tables. A *base table* is one with a store or a suppression
/// buffer; the rows of all others change only when a base table forwards an update.
#[derive(Default)]
pub(crate) struct JoinLinks {
    /// The base tables that a lookup in this table reads. The first one has a store.
    pub bases: Vec<NodeId>,
    /// Whether a join of tables reads this base table.
    pub is_joined: bool,
    /// The joins by key that read this base table, and the suppressions through which they do.
    pub readers: Vec<NodeId>,
    /// The `readers` that must track their row during every update of this base table, because a
    /// join's sides have an input in common.
    pub shared_readers: Vec<NodeId>,
    /// The other base tables of the `readers`.
    pub partners: Vec<NodeId>,
}

/// The row that a join or a suppression last emitted for a key whose update is being forwarded.
pub(crate) struct EmittedRow {
    table: NodeId,
    key: Vec<u8>,
    row: Option<Row>,
}

impl Context<'_> {
    /// Runs `change`, which changes a row of a base table and forwards the update.
    pub fn change_row(
        &mut self,
        table: &Node,
        key: &Value,
        change: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<()> {
        if self.plan.has_planted(KafkaStreamsBug::SharedInput) {
            return change(self);
        }
        self.track_rows(&table.joins.shared_readers, key, change)
    }

    fn track_rows(
        &mut self,
        readers: &[NodeId],
        key: &Value,
        change: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<()> {
        let outer = self.task.emitted_rows.len();
        let tracked = readers.iter().try_for_each(|reader| {
            let table = self.plan.node(*reader);
            if self.emitted_row(table, key)?.is_none() {
                let row = table.operator.lookup(self, table, key, FORWARDED)?;
                let key = self.serialize_key(table, key)?;
                self.task.emitted_rows.push(EmittedRow { table: table.id, key, row });
            }
            Ok(())
        });

        let result = tracked.and_then(|()| change(self));
        self.task.emitted_rows.truncate(outer);
        result
    }

    /// Returns the row that a table last emitted for a key, if that row is being tracked.
    pub fn emitted_row(&mut self, table: &Node, key: &Value) -> Result<Option<&mut Option<Row>>> {
        if !self.task.emitted_rows.iter().any(|it| it.table == table.id) {
            return Ok(None);
        }
        let key = self.serialize_key(table, key)?;
        let mut rows = self.task.emitted_rows.iter_mut();
        Ok(rows.find(|it| it.table == table.id && it.key == key).map(|it| &mut it.row))
    }

    /// Notes that a table is about to emit an update, if the row is being tracked.
    pub fn note_emitted(&mut self, table: &Node, update: &AnyRecord) -> Result<()> {
        if let Some(key) = &update.key
            && let Some(row) = self.emitted_row(table, key)?
        {
            *row = update.value.clone().map(|value| Row { value, timestamp: update.timestamp });
        }
        Ok(())
    }

    fn serialize_key(&mut self, table: &Node, key: &Value) -> Result<Vec<u8>> {
        let store = self.plan.node(table.joins.bases[0]).table_store();
        self.with_buffer(|cx, buffer| {
            cx.store(store).spec.fill_table_key(key, buffer)?;
            Ok(buffer.stored().to_vec())
        })
    }

    /// Forwards the cached changes of one row of a table. No update of a table may be in progress.
    pub fn flush_row(&mut self, table: NodeId, key: &Value) -> Result<()> {
        for base in self.plan.node(table).joins.bases.iter().map(|base| self.plan.node(*base)) {
            if let Some(slot) = self.dirty_slot(base, key)? {
                self.flush_joined_entry(base, slot)?;
            }
        }
        Ok(())
    }

    /// Flushes a cache entry together with the entries of the same key that it is joined with.
    /// Flushing them in turn would make an outer join emit a row without the match that it has.
    pub(super) fn flush_joined_entry(&mut self, table: &Node, slot: usize) -> Result<()> {
        // A table that is only joined by a foreign key has no row to track.
        if table.joins.partners.is_empty() && table.joins.shared_readers.is_empty() {
            let (state, output) = self.store_and_output(table.table_store());
            let Some(mut update) = state.write_back(output, slot, true)? else { return Ok(()) };
            update.old.take_if(|_| !table.send_old);
            return self.forward(table, update);
        }

        let key = self.store(table.table_store()).cached_key(slot)?;
        let mut entries = vec![(table, slot)];
        for partner in table.joins.partners.iter().map(|partner| self.plan.node(*partner)) {
            entries.extend(self.dirty_slot(partner, &key)?.map(|slot| (partner, slot)));
        }

        let flush = |cx: &mut Self| {
            let mut updates = Vec::new();
            for (table, slot) in &entries {
                let (state, output) = cx.store_and_output(table.table_store());
                updates.extend(state.write_back(output, *slot, true)?.map(|it| (*table, it)));
            }
            updates.into_iter().try_for_each(|(table, mut update)| {
                update.old.take_if(|_| !table.send_old);
                cx.forward(table, update)
            })
        };

        if entries.len() == 1 {
            return self.change_row(table, &key, flush);
        }
        let readers = entries.iter().flat_map(|(table, _)| &table.joins.readers);
        self.track_rows(&readers.copied().collect::<Vec<_>>(), &key, flush)
    }

    /// Returns the cache slot of a base table's row, if it has a change to forward.
    fn dirty_slot(&mut self, table: &Node, key: &Value) -> Result<Option<usize>> {
        let Some(store) = table.store else { return Ok(None) };
        if self.plan.has_planted(KafkaStreamsBug::UnforwardedLookup)
            || !self.store(store).is_dirty()
        {
            return Ok(None);
        }
        self.with_buffer(|cx, buffer| {
            let state = cx.store(store);
            state.spec.fill_table_key(key, buffer)?;
            Ok(state.unforwarded_slot(buffer))
        })
    }
}
