//! The PostgreSQL connector's source offsets, in Debezium's format. Fields that start with
//! `headwater_` are Headwater extensions, which Debezium ignores.

use std::collections::BTreeMap;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;
use serde::{Deserialize, Serialize};

use crate::wire::Lsn;

const COUNT_PREFIX: &str = "transaction_data_collection_order_";
const SNAPSHOT_CURSOR: &str = "headwater_snapshot_cursor";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Offset {
    /// The first snapshot is incomplete. The stream will start at `lsn`.
    Snapshot {
        lsn: Lsn,
        cursor: Option<SnapshotCursor>,
    },
    Stream(Position),
}

/// Where an interrupted snapshot continues.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotCursor {
    /// A hash of the list of tables in the snapshot. If the list changes, the snapshot cannot
    /// resume from this position.
    pub tables: String,
    /// The index of the first table that the snapshot has not finished reading.
    pub table: usize,
    /// The table's `relfilenode`, and the `ctid` of its last row that was sent.
    pub row: Option<(u32, RowAddress)>,
    /// The oldest transaction that was running when the snapshot first started.
    pub xmin: u32,
}

/// A row's `ctid`: the page number and the item number in that page.
pub type RowAddress = (u32, u16);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Position {
    /// The LSN before which every committed transaction has been sent.
    pub complete: Lsn,
    /// Whether this position (the LSN in the field `complete`) is the end of a snapshot, with no
    /// transaction commit streamed since.
    pub is_snapshot_end: bool,
    /// The progress within a transaction whose change events have only partly been sent; `None`
    /// between transactions.
    pub transaction: Option<Transaction>,
}

/// The progress within a partly sent transaction. Concurrent transactions interleave in the WAL, so
/// an LSN orders changes only within one transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    pub xid: u32,
    /// The transaction's last replication message that was emitted to Kafka, with Debezium's name
    /// for its message type.
    pub last: Step,
    pub message_type: &'static str,
    /// The number of change events so far in this transaction, by table. Used for
    /// `provide.transaction.metadata`.
    pub counts: BTreeMap<String, i64>,
}

/// A position within a transaction: an LSN and a row count, because rows inserted by COPY share an
/// LSN. A logical decoding message has the count 0, because its LSN is the end of its WAL record,
/// where the next row can start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    pub lsn: Lsn,
    pub rows: i64,
}

impl Step {
    pub fn next_row(self, lsn: Lsn) -> Self {
        Self { lsn, rows: if lsn == self.lsn { self.rows + 1 } else { 1 } }
    }
}

impl Transaction {
    pub fn begin(xid: u32, lsn: Lsn) -> Self {
        Self { xid, last: Step { lsn, rows: 0 }, message_type: "BEGIN", counts: BTreeMap::new() }
    }

    /// Advances the position within the current database transaction to `step`. Returns false if
    /// the replication message at `step` was already produced to Kafka before a restart.
    pub fn advance(&mut self, step: Step, message_type: &'static str) -> bool {
        // Treat any message after BEGIN as new, because the LSN of BEGIN can be higher than those
        // of its subtransactions' changes.
        let is_new = self.message_type == "BEGIN" || step > self.last;
        if is_new {
            (self.last, self.message_type) = (step, message_type);
        }
        is_new
    }

    pub fn id(&self, lsn: Lsn) -> String {
        format!("{}:{}", self.xid, lsn.signed())
    }

    pub fn event_count(&self) -> i64 {
        self.counts.values().sum()
    }
}

impl Position {
    pub fn after_snapshot(lsn: Lsn) -> Self {
        Self { complete: lsn, is_snapshot_end: true, transaction: None }
    }

    /// The LSN before which every committed transaction has been sent.
    pub fn end(&self) -> Lsn {
        self.transaction
            .iter()
            .fold(self.complete, |end, transaction| end.max(transaction.last.lsn))
    }

    pub fn to_fields(&self, time_us: i64) -> Fields {
        let fields =
            Fields::new().with("ts_usec", time_us).with("lsn_commit", self.complete.signed());
        let at = |fields: Fields, lsn: Lsn| {
            fields.with("lsn", lsn.signed()).with("lsn_proc", lsn.signed())
        };
        // Store the last commit's position if the open transaction has no LSN yet, as after the
        // BEGIN of a transaction with a replication origin.
        let Some(transaction) = self.transaction.as_ref().filter(|it| it.last.lsn != Lsn(0)) else {
            return at(fields, self.complete).with("messageType", "COMMIT");
        };
        let mut fields = at(fields, transaction.last.lsn)
            .with("messageType", transaction.message_type)
            .with("txId", transaction.xid)
            .with("lsn_events_processed", transaction.last.rows);
        if !transaction.counts.is_empty() {
            fields = fields.with("transaction_id", transaction.xid.to_string());
        }
        transaction.counts.iter().fold(fields, |fields, (table, count)| {
            fields.with(&format!("{COUNT_PREFIX}{table}"), *count)
        })
    }
}

/// Builds the source offset for the initial snapshot. `cursor` is the position to resume from;
/// `None` marks the snapshot as completed.
pub fn snapshot_fields(lsn: Lsn, time_us: i64, cursor: Option<&SnapshotCursor>) -> Fields {
    let fields = Fields::new()
        .with("lsn", lsn.signed())
        .with("ts_usec", time_us)
        .with("snapshot", "INITIAL")
        .with("snapshot_completed", cursor.is_none())
        .with("last_snapshot_record", cursor.is_none());
    match cursor {
        Some(cursor) => fields.with(SNAPSHOT_CURSOR, serde_json::json!(cursor).to_string()),
        None => fields,
    }
}

impl Offset {
    pub fn lsn(&self) -> Lsn {
        match self {
            Self::Snapshot { lsn, .. } => *lsn,
            Self::Stream(position) => position.end(),
        }
    }

    pub fn parse(fields: &Fields) -> Result<Self> {
        let lsn_of = |name| fields.integer(name).map(|lsn| Lsn(lsn.cast_unsigned()));
        let is_true = |name| fields.get(name).is_some_and(|value| *value == true);
        let Some(lsn) = lsn_of("lsn").or(lsn_of("lsn_proc")) else {
            return Err(ConnectError::fatal(format!(
                "The offset {fields} has no number in the field lsn."
            )));
        };

        // Accept a boolean in the offset's `snapshot` field too, as Debezium wrote it before
        // version 3.
        let is_initial_snapshot = is_true("snapshot") || fields.text("snapshot") == Some("INITIAL");
        if is_initial_snapshot && !is_true("snapshot_completed") && !is_true("last_snapshot_record")
        {
            let cursor =
                fields.text(SNAPSHOT_CURSOR).and_then(|text| serde_json::from_str(text).ok());
            return Ok(Self::Snapshot { lsn, cursor });
        }
        if is_initial_snapshot {
            return Ok(Self::Stream(Position::after_snapshot(lsn)));
        }

        let message_types = ["BEGIN", "INSERT", "UPDATE", "DELETE", "TRUNCATE", "MESSAGE"];
        let message_type =
            message_types.into_iter().find(|name| fields.text("messageType") == Some(name));
        let transaction = message_type.zip(fields.integer("txId")).map(|(message_type, xid)| {
            let rows = if message_type == "MESSAGE" {
                0
            } else {
                fields.integer("lsn_events_processed").unwrap_or(1)
            };
            let counts = fields.iter().filter_map(|(name, count)| {
                Some((name.strip_prefix(COUNT_PREFIX)?.to_owned(), count.as_i64()?))
            });
            Transaction {
                xid: xid as u32,
                last: Step { lsn, rows },
                message_type,
                counts: counts.collect(),
            }
        });

        // If the stored offset has no transaction id, the transaction that contains `lsn` is resent
        // from its start.
        let complete = lsn_of("lsn_commit")
            .map_or(lsn, |commit| if transaction.is_some() { commit } else { commit.max(lsn) });
        Ok(Self::Stream(Position { complete, is_snapshot_end: false, transaction }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(json: &str) -> Result<Offset> {
        Offset::parse(
            &Fields::from_json(&serde_json::from_str(json).expect("JSON")).expect("an object"),
        )
    }

    fn position(json: &str) -> Position {
        match parse(json) {
            Ok(Offset::Stream(position)) => position,
            other => panic!("{json}: {other:?}"),
        }
    }

    #[test]
    fn snapshot_offsets_of_debezium_are_understood() {
        let running = Ok(Offset::Snapshot { lsn: Lsn(480), cursor: None });
        assert_eq!(
            parse(
                r#"{"last_snapshot_record":false,"lsn":480,"txId":859,"snapshot":"INITIAL","snapshot_completed":false}"#
            ),
            running
        );
        assert_eq!(parse(r#"{"last_snapshot_record":false,"lsn":480,"snapshot":true}"#), running);
        let complete = r#"{"last_snapshot_record":true,"lsn":480,"txId":859,"snapshot":"INITIAL","snapshot_completed":true}"#;
        assert_eq!(position(complete), Position::after_snapshot(Lsn(480)));
        assert!(parse(r#"{"lsn":"0/1E0"}"#).is_err());
    }

    #[test]
    fn a_transaction_continues_after_its_last_row_even_if_that_precedes_the_last_commit() {
        let stored = position(
            r#"{"transaction_id":"877","lsn_proc":50,"lsn_events_processed":2,"transaction_data_collection_order_public.a":3,
                "messageType":"INSERT","lsn_commit":90,"lsn":50,"txId":877,"ts_usec":1}"#,
        );
        assert_eq!(Offset::parse(&stored.to_fields(1)), Ok(Offset::Stream(stored.clone())));
        assert_eq!(stored.end(), Lsn(90));
        let mut transaction = stored.transaction.expect("a transaction");
        let mut step = Step::default();
        let is_sent = [40, 50, 50, 50, 60].map(|lsn| {
            step = step.next_row(Lsn(lsn));
            transaction.advance(step, "INSERT")
        });
        assert_eq!((is_sent, transaction.event_count()), ([false, false, false, true, true], 3));
    }

    #[test]
    fn a_row_at_the_lsn_of_a_message_or_before_that_of_begin_is_not_skipped() {
        for json in [
            r#"{"lsn":50,"lsn_events_processed":1,"messageType":"MESSAGE","txId":7}"#,
            r#"{"lsn":70,"lsn_events_processed":1,"messageType":"BEGIN","txId":7}"#,
        ] {
            let mut transaction = position(json).transaction.expect("a transaction");
            assert!(transaction.advance(Step::default().next_row(Lsn(50)), "INSERT"), "{json}");
        }
    }
}
