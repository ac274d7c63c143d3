//! The [kinds](super::Gap::kind) of the gaps that the worker and its own connectors report. A gap's
//! stored id depends on its kind, so no name may change. Other connectors can use other names.

use super::{Gap, GapSubject};

/// The changes that a gap may have lost, which limit what its repair writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Losses {
    /// Whether rows may be missing.
    pub inserts: bool,
    /// Whether rows may have other values.
    pub updates: bool,
    /// Whether deleted rows may remain.
    pub deletes: bool,
}

const ALL: Losses = Losses { inserts: true, updates: true, deletes: true };
const WRITES: Losses = Losses { deletes: false, ..ALL };
const UPDATES: Losses = Losses { inserts: false, ..WRITES };
const DELETES: Losses = Losses { inserts: false, updates: false, ..ALL };

#[derive(PartialEq)]
enum Nature {
    Event,
    /// A report without a position describes a state, which each start of the task finds again.
    Condition,
}

macro_rules! kinds {
    ($($(#[$doc:meta])* $constant:ident = $name:literal, $losses:ident, $nature:ident;)*) => {
        $($(#[$doc])* pub const $constant: &str = $name;)*

        fn row(kind: &str) -> (Losses, Nature) {
            match kind {
                $($constant => ($losses, Nature::$nature),)*
                _ => (ALL, Nature::Event),
            }
        }
    };
}

kinds! {
    /// Existing rows of a table have other values after DDL.
    ALTERED = "altered", UPDATES, Event;
    /// A key's new records can be in another partition than its earlier ones.
    KEYS_MOVED = "keys-moved", DELETES, Event;
    /// A compacted topic keeps deleted rows under the key bytes or in the partitions from before a
    /// move.
    FORMER_KEYS = "former-keys", DELETES, Event;
    /// A renamed table's former topic gets no more changes.
    RENAMED = "renamed", WRITES, Event;
    /// A table had rows before it was captured.
    UNREAD_ROWS = "unread-rows", ALL, Event;
    /// A new table's changes did not arrive from its creation on.
    LATE_TABLE = "late-table", WRITES, Condition;
    /// An incremental snapshot has failed.
    ABANDONED_SNAPSHOT = "abandoned-snapshot", WRITES, Event;
    /// Rows of a table may have come or gone without events.
    MISSED_CHANGES = "missed-changes", ALL, Condition;
    /// A source of SQL skips changes of one table, for a cause that has to be removed first.
    STOPPED_TABLE = "stopped-table", ALL, Event;
    /// A connector has skipped a part of its database's log.
    LOST_LOG = "lost-log", ALL, Event;
    /// The binary log has a statement in place of its rows.
    LOGGED_STATEMENT = "logged-statement", ALL, Event;
    /// A table was truncated, and no event arrives.
    TRUNCATED = "truncated", DELETES, Event;
    /// Deletes take the place of a truncate event, by default or because its topic is compacted.
    UNSENT_TRUNCATE = "unsent-truncate", DELETES, Event;
    /// Events lack a table's generated columns.
    GENERATED_COLUMNS = "generated-columns", UPDATES, Condition;
    /// No event can hold some values of a column.
    UNREPRESENTABLE_VALUES = "unrepresentable-values", UPDATES, Condition;
    /// A column has MySQL's zero dates.
    ZERO_DATES = "zero-dates", UPDATES, Condition;
    /// A source has read its data again, and could not see the deletes.
    MISSED_DELETES = "missed-deletes", DELETES, Event;
    /// A MongoDB document has no event.
    SKIPPED_DOCUMENT = "skipped-document", WRITES, Event;
    /// New rows of a polled table have ids that the connector has passed.
    REUSED_IDS = "reused-ids", WRITES, Event;
    /// A polled table was dropped or renamed.
    REMOVED = "removed", ALL, Event;
    /// A source has skipped records of an object.
    RECORDS_SKIPPED = "records-skipped", WRITES, Event;
    /// A rotated file was not found.
    PREVIOUS_FILE_MISSING = "previous-file-missing", WRITES, Event;
    /// Rotated files were not read.
    FILES_NOT_READ = "files-not-read", WRITES, Event;
    /// A file got lines after it was rotated.
    LATE_LINES = "late-lines", WRITES, Event;
    /// A file may have been rotated since its offset was stored.
    POSITION_UNVERIFIED = "position-unverified", WRITES, Event;
    /// Mirrored records return to their topic.
    MIRROR_LOOP = "mirror-loop", UPDATES, Condition;
    /// A topic was deleted and created again.
    TOPIC_RECREATED = "topic-recreated", WRITES, Event;
    /// Records were deleted from the topic of a table that a source of SQL captures.
    ROWS_DELETED = "rows-deleted", WRITES, Event;
    /// Another producer has written to the topic of a table that a source of SQL captures.
    FOREIGN_RECORDS = "foreign-records", ALL, Event;
    /// A sink reads a restored or mirrored copy of its topic.
    TOPIC_RESTORED = "topic-restored", ALL, Event;
    /// Records were deleted before a sink or a mirror read them.
    RECORDS_DELETED = "records-deleted", ALL, Event;
    /// A sink's offset is after the end of its partition.
    OFFSET_BEYOND_END = "offset-beyond-end", ALL, Event;
    /// A partition has lost records that a sink has read.
    LOG_TRUNCATED = "log-truncated", ALL, Event;
    /// Compaction may have removed tombstones before a sink read them.
    EXPIRED_TOMBSTONES = "expired-tombstones", DELETES, Event;
    /// `errors.tolerance` has skipped change events.
    SKIPPED_EVENTS = "skipped-events", ALL, Event;
    /// A transform or a converter of release 0.5.0 or earlier has replaced nulls with defaults.
    REPLACED_NULLS = "replaced-nulls", UPDATES, Condition;
    /// A key lacks a column of its table's primary key.
    PARTIAL_KEY = "partial-key", WRITES, Condition;
    /// A transform has dropped the only record of a delete.
    DROPPED_TOMBSTONE = "dropped-tombstone", DELETES, Event;
    /// A sink's database has lost writes in a failover or a restore.
    DESTINATION_REPLACED = "destination-replaced", ALL, Event;
    /// A truncate event is not ordered with the records of other partitions.
    UNORDERED_TRUNCATE = "unordered-truncate", ALL, Event;
    /// A sink cannot find the table of a tombstone.
    UNRESOLVED_TOMBSTONE = "unresolved-tombstone", DELETES, Event;
    /// A sink has only the marker of a value that it needs.
    UNAVAILABLE_VALUE = "unavailable-value", UPDATES, Event;
    /// A sink has replaced a value with its marker.
    OVERWRITTEN_VALUE = "overwritten-value", UPDATES, Condition;
    /// A sink has filled a new column with the wrong default.
    CHANGED_DEFAULT = "changed-default", UPDATES, Event;
    /// A sink's table was dropped or renamed.
    TABLE_DROPPED = "table-dropped", WRITES, Event;
    /// A sink's column rounds its values.
    ROUNDED_VALUES = "rounded-values", UPDATES, Condition;
    /// A sink's column converts its values.
    COERCED_VALUES = "coerced-values", UPDATES, Condition;
    /// A sink has a document for each form of a key.
    CHANGED_KEY = "changed-key", ALL, Condition;
    /// Records of several partitions write one document.
    SHARED_IDS = "shared-ids", UPDATES, Condition;
    /// A connector has more gaps than it can store.
    TOO_MANY_GAPS = "too-many-gaps", ALL, Event;
}

impl Losses {
    /// What this gap may have lost.
    #[must_use]
    pub fn of(gap: &Gap) -> Self {
        let (mut losses, _) = row(&gap.kind);
        // DDL can also give a table's keys other values, whereas a topic only moves them.
        losses.deletes &= gap.kind != KEYS_MOVED || matches!(gap.subject, GapSubject::Table(_));
        losses
    }
}

pub(super) fn is_condition(gap: &Gap) -> bool {
    gap.position.is_empty() && row(&gap.kind).1 == Nature::Condition
}
