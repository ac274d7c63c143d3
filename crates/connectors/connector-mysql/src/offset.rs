//! The MySQL connector's source offset: Debezium's fields, plus Headwater's for the schema history
//! version and snapshot progress.

use std::collections::BTreeMap;

use headwater_change_events::SnapshotQueue;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;

use crate::gtid::GtidSet;

const SERVER: &str = "headwater_server";
const COUNT_PREFIX: &str = "transaction_data_collection_order_";

/// A binlog position between two transactions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Position {
    pub file: String,
    pub offset: u64,
    /// The GTID set at this position; `None` if the server has no GTIDs, or had none at the
    /// snapshot.
    pub gtids: Option<GtidSet>,
}

impl Position {
    /// Whether this position is at or before `file` and `offset` in the same server's binlog. Names
    /// are compared by length first, because the file number can gain digits.
    pub fn is_reached_at(&self, file: &str, offset: u64) -> bool {
        (self.file.len(), &*self.file, self.offset) <= (file.len(), file, offset)
    }
}

/// How much has been sent of the transaction that starts at the stored binlog position.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of binlog events sent completely, counted from BEGIN.
    pub events: i64,
    /// The number of rows of the next binlog event that have already been sent.
    pub rows: i64,
    /// The transaction's number of change events for each table, if `provide.transaction.metadata`
    /// is enabled.
    pub counts: BTreeMap<String, i64>,
}

/// The last row that an incomplete snapshot has sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// The index and the name of the table that the snapshot is reading.
    pub index: usize,
    pub table: String,
    /// The key of the last row that the snapshot has sent; set only if the table's key is a single
    /// integer column.
    pub key: Option<i128>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Offset {
    pub position: Position,
    pub progress: Progress,
    pub snapshot: Option<Cursor>,
    /// The version of the stored table definitions; `None` in Debezium's offsets.
    pub schema_version: Option<i64>,
    /// The identity of the MySQL server whose binlog file the position refers to. `None` in offsets
    /// written by Debezium.
    pub server: Option<String>,
    pub incremental: SnapshotQueue,
}

impl Offset {
    pub fn parse(fields: &Fields) -> Result<Self> {
        let invalid =
            |what: &str| ConnectError::fatal(format!("The offset {fields} needs {what}."));
        // Accept numbers as strings too, as users write them when they alter offsets through the
        // REST API.
        let number = |name: &str| fields.integer(name).or_else(|| fields.text(name)?.parse().ok());
        let is_true =
            |name: &str| fields.get(name).is_some_and(|value| value == true || value == "true");

        let gtids = fields
            .text("gtids")
            .map(|text| GtidSet::parse(text).ok_or_else(|| invalid("a valid set in gtids")));
        let position = Position {
            file: fields
                .text("file")
                .ok_or_else(|| invalid("the name of a binary log in file"))?
                .to_owned(),
            offset: number("pos")
                .and_then(|it| it.try_into().ok())
                .ok_or_else(|| invalid("a position in pos"))?,
            gtids: gtids.transpose()?,
        };

        let counts = fields.iter().filter_map(|(name, count)| {
            Some((name.strip_prefix(COUNT_PREFIX)?.to_owned(), count.as_i64()?))
        });
        let progress = Progress {
            events: number("event").unwrap_or(0),
            rows: number("row").unwrap_or(0),
            counts: counts.collect(),
        };

        let is_in_snapshot = (is_true("snapshot") || fields.text("snapshot") == Some("INITIAL"))
            && !is_true("snapshot_completed");
        let snapshot = is_in_snapshot.then(|| Cursor {
            index: number("snapshot_index").unwrap_or(0) as usize,
            table: fields.text("snapshot_table").unwrap_or_default().to_owned(),
            key: fields.text("snapshot_key").and_then(|key| key.parse().ok()),
        });

        Ok(Self {
            position,
            progress,
            snapshot,
            schema_version: number("schema_version"),
            server: fields.text(SERVER).map(str::to_owned),
            incremental: SnapshotQueue::from_offset(fields),
        })
    }

    pub fn to_fields(&self) -> Fields {
        let Self { position, progress, snapshot, schema_version, server, incremental } = self;
        let mut fields =
            Fields::new().with("file", position.file.as_str()).with("pos", position.offset);
        if let Some(gtids) = &position.gtids {
            fields = fields.with("gtids", gtids.to_string());
        }
        if progress.events > 0 {
            fields = fields.with("event", progress.events).with("row", progress.rows);
        }
        for (table, count) in &progress.counts {
            fields = fields.with(&format!("{COUNT_PREFIX}{table}"), *count);
        }
        if let Some(Cursor { index, table, key }) = snapshot {
            fields = fields
                .with("snapshot", "INITIAL")
                .with("snapshot_completed", false)
                .with("snapshot_index", *index);
            fields = fields
                .with("snapshot_table", table.as_str())
                .with("snapshot_key", key.map(|key| key.to_string()));
        }
        incremental.add_to_offset(
            fields.with("schema_version", *schema_version).with(SERVER, server.as_deref()),
        )
    }
}
