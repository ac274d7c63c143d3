//! What the passes of a gap's repair have written, and what they have left.

use std::collections::{BTreeMap, BTreeSet};

use headwater_connector_api::gaps::Gap;
use headwater_connector_api::gaps::kinds::{FORMER_KEYS, Losses};
use headwater_connector_api::tables::KEYS_MOVED;
use headwater_table_repair::{Limits, Tally};

/// The most topics that a summary names.
const MAX_TOPICS: usize = 10;

/// The result of a complete pass. The gap is repaired if it has no obstacle and no unsettled key.
#[derive(Default)]
pub(crate) struct Pass {
    /// Full sentences on what another pass would not change.
    pub obstacles: BTreeSet<String>,
    /// The number of keys that changed during the pass and may still differ.
    pub unsettled_keys: u64,
    /// Whether an obstacle has kept rows from being written, and not only deletes.
    pub has_unwritten_rows: bool,
    /// The comparison's notes, which explain some obstacles.
    pub notes: Vec<String>,
    /// The topics that were compared, and those with a table that could not be read.
    pub topics: Vec<String>,
    pub unread_topics: BTreeSet<String>,
    /// For a pass that only checks: a topic that needs the repair.
    pub affected_topic: Option<String>,
    /// For former keys: the time of the oldest record with a row that compaction keeps.
    pub oldest_retained_ms: Option<i64>,
}

impl Pass {
    /// Adds what the comparison of one topic leaves open.
    pub(super) fn add(&mut self, gap: &Gap, topic: &str, limits: &Limits, tally: &Tally) {
        let Tally { archived, unpublished, unwritable, .. } = tally;
        self.unsettled_keys += tally.stale;
        self.topics.push(topic.to_owned());
        self.oldest_retained_ms = tally.oldest_retained_ms;

        // The keys that the topic still has show whether DDL has kept the values of all keys.
        let mut losses = Losses::of(gap);
        if gap.kind == KEYS_MOVED {
            losses.inserts = losses.deletes && tally.vanished > 0;
            losses.deletes &= tally.vanished > 0 || tally.common == 0;
        }

        if let Some(id) = limits.archive.as_ref().filter(|_| *archived > 0) {
            self.obstacles.insert(format!(
                "{topic} keeps {archived} rows that its table lacks, because gap {id} was \
                 acknowledged. Acknowledge this gap to keep them. To delete them, use --force; if \
                 the acknowledged gap is a table's, with a gap of that table."
            ));
        }
        if *unpublished > 0 && (losses.inserts || (losses.updates && limits.has_lost_records)) {
            self.obstacles.insert(format!(
                "{topic} has no record of {unpublished} rows, which snapshot.mode or an \
                 acknowledgement leaves out. Acknowledge this gap, or publish them with --force."
            ));
        }
        if *unwritable > 0 {
            self.has_unwritten_rows = true;
            self.obstacles.insert(format!("{unwritable} rows of {topic} still differ."));
        }
        if losses.deletes && limits.has_lost_records && !limits.is_pruned && gap.kind != FORMER_KEYS
        {
            self.obstacles.insert(format!(
                "{topic} has lost records, so a destination may keep deleted rows for which no \
                 delete can be written. Run headwater connectors prune for each JDBC sink, and \
                 repeat the repair. If the topic has other consumers or none, correct their \
                 copies and acknowledge this gap. A compacted topic avoids this."
            ));
        }
    }
}

#[derive(Clone, Copy, Default)]
pub(super) struct EventCounts {
    pub reads: u64,
    pub updates: u64,
    pub deletes: u64,
    /// The events that repeat a row, or whose `before` is not the key's last row.
    pub inexact: u64,
    /// The keys that had an event before the repair could write them, which has added their row
    /// again or has subtracted another row.
    pub miscounted: u64,
}

#[derive(Default)]
pub(crate) struct Written {
    /// The events that Kafka has acknowledged, by topic.
    pub(super) topics: BTreeMap<String, EventCounts>,
    /// Whether a pass has left no row for a snapshot to write.
    pub has_all_rows: bool,
}

impl Written {
    pub(crate) fn summary(&self) -> String {
        if self.topics.is_empty() {
            return "The repair wrote no event.".to_owned();
        }

        let mut parts =
            Vec::from_iter(self.topics.iter().take(MAX_TOPICS).map(|(topic, counts)| {
                let EventCounts { reads, updates, deletes, .. } = counts;
                format!("{reads} reads, {updates} updates and {deletes} deletes to {topic}")
            }));
        if self.topics.len() > MAX_TOPICS {
            parts.push(format!("events to {} other topics", self.topics.len() - MAX_TOPICS));
        }
        format!("The repair wrote {}.", parts.join("; "))
    }

    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.topics
            .iter()
            .filter_map(|(topic, it)| inexact_warning(topic, it.inexact + it.miscounted))
    }
}

pub(super) fn inexact_warning(topic: &str, rows: u64) -> Option<String> {
    (rows > 0).then(|| {
        format!(
            "Events have updated, repeated or deleted {rows} rows of {topic} without their last \
             values as before, so a consumer that adds and subtracts may have wrong results. \
             Other consumers are not affected. In Flink, declare a primary key and set \
             table.exec.source.cdc-events-duplicate=true."
        )
    })
}
