//! Reads the rows that a table without a key had before the connector published it.
//!
//! No key can match such a row with its later changes, so the table is read in one database snapshot,
//! and the stream leaves out the changes that this snapshot has. Those are all of them until the
//! snapshot is taken. The stream waits while the rows are sent, so that they precede the others.

use headwater_change_events::{Batch, SnapshotQueue, SnapshotRequest};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::StoredGap;

use crate::catalog::{sees_all, showing_wait};
use crate::session::Session;
use crate::table_scan::{TableScan, send_rows};
use crate::wire::Lsn;

/// Takes the place of a surrogate key in the stored request. No column can have this name.
const MARK: &str = "ctid";
const CURSOR: &str = "headwater_first_rows";

/// The request that ends the gap of a table, none of whose changes has been streamed.
pub fn request(gap: &StoredGap) -> SnapshotRequest {
    SnapshotRequest { surrogate_key: Some(MARK.to_owned()), ..SnapshotRequest::repairing(gap) }
}

pub fn is_requested(request: &SnapshotRequest) -> bool {
    request.gap.is_some() && request.surrogate_key.as_deref() == Some(MARK)
}

pub struct FirstRows {
    pub request: SnapshotRequest,
    scan: TableScan,
    /// The transactions whose changes the rows have, in the form of `txid_current_snapshot`.
    snapshot: String,
    /// The position before which all those transactions have committed.
    end: Lsn,
    has_sent_all: bool,
}

impl FirstRows {
    /// Takes the snapshot. The streamed transactions and the scan's writers must be visible.
    pub async fn open(
        request: SnapshotRequest,
        scan: TableScan,
        session: &mut Session,
    ) -> Result<Self> {
        // The server keeps a copy of the result, so no transaction or lock outlasts this request.
        let table = &scan.table;
        let sql = format!(
            "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY; CLOSE ALL;
             LOCK {} IN ACCESS SHARE MODE;
             DECLARE {CURSOR} NO SCROLL CURSOR WITH HOLD FOR SELECT {} FROM {} WHERE {};
             SELECT txid_current_snapshot()",
            table.id.quoted(),
            table.quoted_columns(0..table.columns.len()),
            table.rows_sql,
            scan.row_filter
        );
        let query = session.catalog.connection.query_one(&sql);
        let snapshot = showing_wait(query, &table.id, &session.context).await?.text(0).to_owned();

        let end = session.catalog.end_of_inserts().await?;
        Ok(Self { request, scan, snapshot, end, has_sent_all: false })
    }

    pub fn is_sending(&self) -> bool {
        !self.has_sent_all
    }

    /// Whether the rows have the changes of this transaction.
    pub fn includes(&self, xid: u32) -> bool {
        sees_all(&self.snapshot, &[xid]) == Some(true)
    }

    /// Whether the stream has passed every transaction that the rows include.
    pub fn is_complete(&self, streamed: Lsn) -> bool {
        self.has_sent_all && self.end <= streamed
    }

    /// Adds the next rows to the batch. The queue notes that, because a later run of the task could
    /// not continue in the same snapshot.
    pub async fn send(
        &mut self,
        queue: &mut SnapshotQueue,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        let size = session.settings.common.incremental.chunk_rows;
        let connection = &mut session.catalog.connection;
        let rows = connection.query(&format!("FETCH {size} FROM {CURSOR}")).await?;
        if rows.len() < size {
            connection.query(&format!("CLOSE {CURSOR}")).await?;
            self.has_sent_all = true;
        }

        queue.advance(Some(Vec::new()), &session.context);
        send_rows(&mut self.scan, rows.iter(), session, batch)
    }
}

/// Why a request cannot go on after a restart of the task.
pub fn interrupted() -> ConnectError {
    ConnectError::data("It has no key, and the task was restarted while it read the table")
}
