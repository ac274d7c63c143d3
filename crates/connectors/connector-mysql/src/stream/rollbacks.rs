//! Finds the tables whose events a rollback undoes. The binlog has the rows of an XA transaction
//! from its PREPARE on, and its outcome later. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use headwater_change_events::gaps;
use headwater_connector_api::gaps::{Gap, kinds};

use crate::schema::TableId;

/// The most prepared transactions that are remembered. Further ones count as unknown.
const MAX_PREPARED: usize = 10_000;

#[derive(Default)]
pub struct Rollbacks {
    /// The captured tables that the open transaction has changed.
    tables: BTreeSet<TableId>,
    /// The open transaction's XA id, in the server's spelling.
    xid: Option<Vec<u8>>,
    /// The transactions that were prepared since the task started and have no outcome yet.
    prepared: BTreeMap<Vec<u8>, BTreeSet<TableId>>,
    /// Whether the stream began at the position of the first snapshot, so that nothing before it
    /// has events.
    follows_snapshot: bool,
}

impl Rollbacks {
    pub fn new(follows_snapshot: bool) -> Self {
        Self { follows_snapshot, ..Self::default() }
    }

    pub fn note_change(&mut self, id: &TableId) {
        if !self.tables.contains(id) {
            self.tables.insert(id.clone());
        }
    }

    /// Whether there are events whose rows no query can see yet. A table that is read now would
    /// undo them.
    pub fn has_undecided_events(&self) -> bool {
        self.prepared.values().any(|tables| !tables.is_empty())
    }

    pub fn prepare(&mut self) {
        match self.xid.take().filter(|_| self.prepared.len() < MAX_PREPARED) {
            Some(xid) => drop(self.prepared.insert(xid, mem::take(&mut self.tables))),
            // An unknown transaction may have events from now on.
            None => self.follows_snapshot = false,
        }
    }

    pub fn end_transaction(&mut self) {
        self.tables.clear();
        self.xid = None;
    }

    /// The gaps that a statement of the binlog causes.
    pub fn statement(&mut self, sql: &[u8]) -> Vec<Gap> {
        if let Some(xid) = sql.strip_prefix(b"XA END ") {
            self.xid = Some(xid.to_vec());
        } else if let Some(xid) = sql.strip_prefix(b"XA ROLLBACK ") {
            return match self.prepared.remove(xid) {
                Some(tables) => undone(&tables),
                None if self.follows_snapshot => Vec::new(),
                None => of_any_table("was rolled back. It may have events."),
            };
        } else if let Some(xid) = sql.strip_prefix(b"XA COMMIT ") {
            if self.prepared.remove(xid).is_none() && self.follows_snapshot {
                return of_any_table("was committed. The snapshot may lack its changes.");
            }
        } else if sql.starts_with(b"ROLLBACK") {
            // The server logs rows that it rolls back if it cannot undo all of their transaction.
            return undone(&self.tables);
        }
        Vec::new()
    }
}

fn undone(tables: &BTreeSet<TableId>) -> Vec<Gap> {
    let gap = |id: &TableId| {
        let cause = format!("Changes of {id} that have events were rolled back.");
        gaps::removed_rows(id, cause)
    };
    tables.iter().map(gap).collect()
}

fn of_any_table(outcome: &str) -> Vec<Gap> {
    let cause = format!("An XA transaction that was prepared before the task started {outcome}");
    vec![gaps::of_all_tables(kinds::MISSED_CHANGES, cause)]
}
