//! The gaps that the change capture connectors report for a table, each with its kind of repair.
//! The caller adds the position in its database's log.

use std::fmt::{self, Display};

use headwater_connector_api::Fields;
pub use headwater_connector_api::gaps::kinds::LATE_TABLE;
use headwater_connector_api::gaps::kinds::MISSED_CHANGES;
use headwater_connector_api::gaps::{EXPLAINS_DELETES, Gap, GapSubject, Repair, kinds};
use headwater_connector_api::tables::{ALTERED, KEYS_MOVED, NEW_TOPIC, RENAMED, UNREAD_ROWS};

use crate::warnings::list;

const FORCE: &str = "If most of the table's rows are gone, its repair needs --force.";

/// Why the existing rows of a table may have a value that their records lack.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ColumnChange {
    /// The column is new, and existing rows have a value in it.
    Filled(String),
    /// The column is new, and earlier records have the values of another column under its name.
    Reused(String),
    Renamed {
        old: String,
        new: String,
    },
    /// The database has converted the values, or events represent them differently.
    Converted(String),
    /// The column has its first default, which a consumer assumes for the records from before the
    /// column was added. Their rows have NULL.
    Defaulted(String),
    /// A label of the column's enum type has another text.
    Relabeled(String),
    /// Some records were written while the column was missing or had another definition.
    Redefined(String),
}

impl Display for ColumnChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Filled(name) => write!(f, "{name} was added with values"),
            Self::Reused(name) => write!(f, "{name} has the name of an earlier column"),
            Self::Renamed { old, new } => write!(f, "{old} was renamed to {new}"),
            Self::Converted(name) => write!(f, "{name} was converted"),
            Self::Defaulted(name) => write!(f, "{name} has a default that older rows lack"),
            Self::Relabeled(name) => write!(f, "a label of {name} was renamed"),
            Self::Redefined(name) => write!(f, "{name} had another definition"),
        }
    }
}

fn gap(table: &impl Display, kind: &str, cause: String, repair: Repair) -> Gap {
    Gap::new(GapSubject::Table(table.to_string()), kind, cause).repaired_by(repair)
}

/// DDL has changed values without events. An incremental snapshot repairs that, unless the worker
/// can write updates instead.
pub fn altered(table: &impl Display, changes: &[ColumnChange]) -> Gap {
    let changes = list(&Vec::from_iter(changes.iter().map(ToString::to_string)));
    let cause = format!("Existing rows of {table} may have values that no event has: {changes}.");
    gap(table, ALTERED, cause, Repair::Task)
}

/// The schema of the table's key has changed.
pub fn keys_moved(table: &impl Display) -> Gap {
    let cause = format!(
        "The key of {table} has another definition, so a row's new records can be in another \
         partition than its earlier ones. A consumer with a backlog can apply them in the wrong \
         order. If the key has other columns or values, a copy also keeps each row under its former \
         key."
    );
    gap(table, KEYS_MOVED, cause, Repair::Verification)
        .with_remedy("Its repair waits until the sinks have passed the earlier records.")
}

/// The table had rows before it was captured. An incremental snapshot reads them. The topic may have
/// others from an earlier time in which the table was captured, so a verification follows.
pub fn unread(table: &impl Display) -> Gap {
    let cause = format!("The rows that {table} had before it was captured have no events.");
    gap(table, UNREAD_ROWS, cause, Repair::Task)
}

/// None of a new table's changes has arrived so far.
pub fn never_delivered(table: &impl Display) -> Gap {
    let cause = format!("The new table {table} is not published, so its rows have no events.");
    gap(table, LATE_TABLE, cause, Repair::Manual).with_remedy(
        "Exclude it, or let it be published as the task's warning describes. A snapshot then reads \
         it.",
    )
}

/// A new table's changes arrive now, but its first ones may not have.
pub fn late(table: &impl Display) -> Gap {
    let cause = format!("The rows that {table} had before it was published have no events yet.");
    gap(table, LATE_TABLE, cause, Repair::Task)
}

/// As [`late`], for a table whose first rows cannot be told from those that have events.
pub fn late_without_key(table: &impl Display) -> Gap {
    let cause = format!(
        "The rows that {table} had before it was published have no events, and it has no key by \
         which a snapshot could match the others."
    );
    gap(table, LATE_TABLE, cause, Repair::Manual).with_remedy(
        "Stop the connector, empty this table's copies, reset the offsets for a new snapshot of all \
         tables, and resume the connector.",
    )
}

/// An incremental snapshot has failed, so the rows that it was to read may have no events.
pub(crate) fn abandoned(table: &impl Display, cause: String) -> Gap {
    gap(table, kinds::ABANDONED_SNAPSHOT, cause, Repair::Verification)
}

pub fn truncated(table: &impl Display) -> Gap {
    let cause = format!("The table {table} was truncated, and no event says so.");
    gap(table, kinds::TRUNCATED, cause, Repair::Verification).with_remedy(format!(
        "{FORCE} With skipped.operations=none, TRUNCATE has an event. With skipped.operations=t, \
         the copies keep the rows without a gap."
    ))
}

/// Rows may have been added, changed or removed without events. All such causes have one kind, so
/// that the gap of a table that returns replaces that of its removal.
pub fn missed_changes(table: &impl Display, cause: String) -> Gap {
    gap(table, MISSED_CHANGES, cause, Repair::Verification).with_remedy(FORCE)
}

/// As [`missed_changes`], for a cause that can remove all rows, and that the connector has seen
/// itself. A wrong or empty database cannot be mistaken for it.
pub fn removed_rows(table: &impl Display, cause: String) -> Gap {
    gap(table, MISSED_CHANGES, cause, Repair::Verification)
        .with_details(Fields::new().with(EXPLAINS_DELETES, true))
        .with_remedy(
            "If the copy may be an archive and most of the table's rows are gone, its repair needs \
             --force.",
        )
}

/// The table's changes still do not arrive, so no repair can succeed yet.
pub fn undelivered(table: &impl Display, cause: String) -> Gap {
    gap(table, MISSED_CHANGES, cause, Repair::Manual)
}

/// Changes arrive without the values of these generated columns. The condition lasts, so the gap has
/// no position.
pub fn unstreamed_columns(table: &impl Display, columns: &[String]) -> Gap {
    let cause = format!(
        "The changes of {table} lack its generated columns, so a copy has NULL or a snapshot's \
         value in them: {}.",
        list(columns)
    );
    gap(table, kinds::GENERATED_COLUMNS, cause, Repair::Manual)
        .with_fingerprint(&columns.join(","))
        .with_remedy(
            "Add them to column.exclude.list, and let the destination generate them. PostgreSQL 18 \
         streams stored ones if the publication has publish_generated_columns.",
        )
}

pub fn removed(table: &impl Display) -> Gap {
    let cause = format!(
        "The table {table} was dropped or renamed. Its topic keeps its rows, and gets no more \
         changes."
    );
    undelivered(table, cause)
        .with_details(Fields::new().with(EXPLAINS_DELETES, true))
        .with_remedy("If it was renamed, make sure that the connector captures the new name.")
}

/// A table is captured under another name now. Each argument has a name with its topic.
pub fn renamed((old, old_topic): (&str, &str), (new, new_topic): (&str, &str)) -> Gap {
    let cause = format!(
        "The table {old} was renamed to {new}, so its changes go to the topic {new_topic}. The \
         topic {old_topic} and its copies keep their rows, and get no more changes."
    );
    Gap::new(GapSubject::Topic(old_topic.to_owned()), RENAMED, cause)
        .repaired_by(Repair::Verification)
        .with_details(Fields::new().with(NEW_TOPIC, new_topic))
        .with_remedy("Let its consumers read the new topic. Its repair checks that they do.")
}

/// Changes of any table may be missing.
pub fn of_all_tables(kind: &str, cause: String) -> Gap {
    Gap::new(GapSubject::Connector, kind, cause).repaired_by(Repair::Verification)
}
