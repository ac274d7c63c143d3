//! Builds the join of a stream with a table, and accounts for the records that find no row.
//!
//! A miss can be intended, as when the table is a filter. It is suspect if the row arrives later: a
//! snapshot gives rows the time of their capture, and compaction removes their earlier versions.

use std::sync::Arc;

use headwater_topology::Materialized;
use headwater_topology::graph::{self, Flow, Joiner};

use super::Builder;
use crate::ast::JoinKind;
use crate::plan::Join;
use crate::runtime::counts::UNMATCHED;
use crate::runtime::source::split_key;
use crate::sortable;
use crate::temporal::DAY_MS;
use crate::warning::WarningCode;

/// The time of a looked-up table's record in a query that was created at `created_ms` with a
/// backfill. Earlier records move before 1980, and so before those of the stream. They keep their
/// order, which decides between two partitions that have the same key.
pub(super) fn backfill_time(time_ms: i64, created_ms: i64) -> i64 {
    const TEN_YEARS_MS: i64 = 3_650 * DAY_MS;

    match created_ms - time_ms {
        age_ms @ 0.. if time_ms >= 0 => (TEN_YEARS_MS - age_ms).clamp(0, time_ms),
        _ => time_ms,
    }
}

impl Builder {
    pub(super) fn lookup(
        &mut self,
        [stream, table]: [&Flow; 2],
        join: &Join,
        name: &str,
        joiner: Joiner,
    ) -> Flow {
        let is_inner = join.kind == JoinKind::Inner;
        let note_miss = self.watch_late_rows(table, join);
        let joiner: Joiner = Arc::new(move |key, record, row| {
            if let (Some(key), None) = (key, &row) {
                note_miss(key);
            }
            if is_inner && row.is_none() { None } else { joiner(key, record, row) }
        });

        // Only a left join passes its misses on, so an inner one drops them in a step of its own.
        let kind = graph::JoinKind::Left;
        let joined = if self.keeps_history(join) {
            let history = Materialized::new(format!("{name}-history"));
            self.graph.join_delayed_stream_table([stream, table], kind, history, joiner)
        } else {
            self.graph.join_stream_table(stream, table, kind, None, joiner)
        };

        let counter = format!("{UNMATCHED}{name}");
        self.graph.transform(&joined, false, move |record, out| {
            if record.value.is_some() {
                return out.emit(record);
            }
            out.add_to_counter(&counter, 1);
            Ok(())
        })
    }

    /// Counts a warning when the table gets a row that a lookup has missed. Returns the function
    /// that takes the key of a miss.
    fn watch_late_rows(&mut self, table: &Flow, join: &Join) -> impl Fn(&graph::Value) + use<> {
        let source = &join.right.source;
        let warning = format!(
            "A record has found no row of {}, which got one for its key only later, as after a \
             snapshot or compaction. To join earlier records with the current rows, run the \
             query after SET 'ksql.source.table.backfill' = 'true'.",
            source.name
        );
        let is_windowed = source.window.is_some();
        let bytes = move |key: &graph::Value| sortable::prefix(split_key(Some(key), is_windowed).0);

        let name = source.name.clone();
        let host = self.host.clone();
        let updates = self.graph.to_stream(table);
        self.graph.transform(&updates, false, move |record, _| {
            if let (Some(key), Some(_)) = (&record.key, &record.value)
                && host.take_missed_key(&name, &bytes(key))
            {
                host.count_warning(WarningCode::LateTableRow, &warning);
            }
            Ok(())
        });

        let name = source.name.clone();
        let host = self.host.clone();
        move |key: &graph::Value| host.note_missed_key(&name, &bytes(key))
    }
}
