//! Keeps the later row of a key that is in two partitions of a table's topic.
//!
//! The records of those partitions arrive in any order. Buffering them until a watermark would write
//! each to a store twice, so a row is stored with its source position instead, and no earlier record
//! replaces it. A deletion leaves no position behind. It is therefore applied at once, and again when
//! all earlier records have arrived.

use std::sync::Arc;

use headwater_topology::Materialized;
use headwater_topology::graph::{self, Flow};

use super::{Builder, Rows, with_formats};
use crate::plan::{Pipeline, Step};
use crate::value::{Row, Value};

/// A position is the time that the record's partition had reached, that partition, the offset, and
/// whether the record is repeated.
const POSITION_VALUES: usize = 4;

/// The row without its position; `None` for a deletion.
pub(super) fn without_position(update: &[Value]) -> Option<&[Value]> {
    Some(&update[..update.len() - POSITION_VALUES]).filter(|row| !row.is_empty())
}

pub(super) fn remove_position(row: &mut Row) {
    row.truncate(row.len() - POSITION_VALUES);
}

/// Whether a stored row is later than an update of its key.
pub(super) fn is_later(stored: &[Value], update: &[Value]) -> bool {
    let [stored, update] = [stored, update].map(|row| row.last_chunk().expect("it has a position"));
    let [time, partition, offset, is_repeated]: &[Value; POSITION_VALUES] = update;
    if stored[1] != *partition {
        return (&stored[0], &stored[1]) > (time, partition);
    }

    // Offsets fall after a truncation, and times after a reset of the offsets.
    is_repeated.as_bool() == Some(true) && stored[2] > *offset && stored[0] >= *time
}

impl Builder {
    /// Appends its position to each repartitioned row, which must have a column. A deletion becomes a
    /// row with only a position.
    pub(super) fn position_rows(&mut self, rows: &Flow) -> Flow {
        let deletions = self.graph.transform(rows, false, |record, out| match record.value {
            None => out.emit(record),
            Some(_) => Ok(()),
        });
        let store = Materialized::new(format!("deletions-{}", self.names));
        let repeated = self.graph.restore_order(&with_formats(deletions, None), true, store);

        let [first, repeated] = [(rows, false), (&repeated, true)].map(|(flow, is_repeated)| {
            self.graph.transform(flow, false, move |mut record, out| {
                let source = out.source_position(&record);
                let position: [Value; POSITION_VALUES] = [
                    source.time.into(),
                    source.partition.into(),
                    source.offset.into(),
                    is_repeated.into(),
                ];
                let row = record.value.get_or_insert_with(|| graph::Value::new(Row::new()));
                row.get_mut::<Row>().extend(position);
                out.emit(record)
            })
        });
        with_formats(self.graph.merge(&first, &repeated), None)
    }

    /// Whether `steps` begin with the table of a source that [`Builder::positioned_table`] stores. The
    /// groups that follow it do not show in which order its rows have changed.
    pub(super) fn stores_positions(&self, pipeline: &Pipeline, steps: &[Step]) -> bool {
        let [Step::Repartition { keys: None, .. }, Step::ToTable, later @ ..] = steps else {
            return false;
        };
        let ignores_order =
            match later.iter().find(|it| !matches!(it, Step::Filter(_) | Step::Project(_))) {
                Some(Step::Aggregate(aggregate)) => !aggregate.lists_by_arrival(),
                next => matches!(next, Some(Step::Rank(_))),
            };

        // The stores of a format before standard values have no positions.
        ignores_order
            && self.plan.has_standard_values
            && self.interleaves_tables
            && pipeline.source.window.is_none()
            && !self.plan.followed_topics.contains(&pipeline.source.topic)
    }

    /// Like [`Builder::table`], for the repartitioned records of a source in any order.
    pub(super) fn positioned_table(&mut self, rows: &Rows) -> Rows {
        let input = self.storable(&rows.flow, false);
        let input = self.graph.interleave(&input, self.tuning.keeps_versions, self.order_store());
        let updates = self.position_rows(&input);
        let name = self.name("table");
        let decide = |stored: Option<&graph::Value>, update: graph::Value| {
            let row = update.get::<Row>();
            let is_stale = stored.is_some_and(|stored| is_later(stored.get::<Row>(), row));
            let is_deletion = without_position(row).is_none();
            (!is_stale).then(|| (!is_deletion).then_some(update))
        };
        let table = self.graph.to_decided_table(&updates, self.options(&name), decide);

        let plain = |_: &graph::Value, row: &graph::Value| {
            without_position(row.get::<Row>()).map(|row| graph::Value::new(row.to_vec()))
        };
        let flow = self.graph.map_table(&table, Arc::new(plain));
        Rows { is_table: true, ..Rows::stream(flow, false) }
    }
}
