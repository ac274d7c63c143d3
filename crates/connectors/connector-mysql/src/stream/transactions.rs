//! Tracks binlog transaction boundaries, and how much of a transaction was already emitted before a
//! restart. Does no I/O.

use std::mem;

use crate::gtid::Gtid;
use crate::offset::{Offset, Position, Progress};

pub struct Transactions {
    /// The binlog position at the start of the open transaction, or else at the end of the last
    /// one.
    position: Position,
    /// How far the open transaction has been processed. After a restart, holds the stored progress
    /// of the transaction at `position` until the binlog reader reaches it.
    progress: Progress,
    /// The number of binlog events read in the open transaction; `None` outside a transaction.
    events: Option<i64>,
    /// The GTID of the open transaction or the next statement.
    gtid: Option<Gtid>,
    /// The binlog position of the GTID event, which MySQL writes before BEGIN.
    gtid_offset: Option<u64>,
}

impl Transactions {
    pub fn new(offset: Offset) -> Self {
        Self {
            position: offset.position,
            progress: offset.progress,
            events: None,
            gtid: None,
            gtid_offset: None,
        }
    }

    pub fn offset(&self) -> Offset {
        Offset {
            position: self.position.clone(),
            progress: self.progress.clone(),
            ..Offset::default()
        }
    }

    pub fn position(&self) -> &Position {
        &self.position
    }

    pub fn is_open(&self) -> bool {
        self.events.is_some()
    }

    /// The transaction id for `provide.transaction.metadata`.
    pub fn id(&self) -> String {
        let Position { file, offset, .. } = &self.position;
        self.gtid.as_ref().map_or_else(|| format!("file={file},pos={offset}"), Gtid::to_string)
    }

    pub fn progress(&mut self) -> &mut Progress {
        &mut self.progress
    }

    pub fn set_gtid(&mut self, gtid: Option<Gtid>, offset: u64) {
        (self.gtid, self.gtid_offset) = (gtid, Some(offset));
    }

    pub fn rotate(&mut self, file: &str, offset: u64) {
        // Ignore a rotate event for the current file: a binlog request by GTID set streams from the
        // file's start, which can be before the stored position.
        if !self.is_open() && self.progress.events == 0 && self.position.file != file {
            self.move_to(file, offset);
        }
    }

    /// Handles the start of a binlog transaction. Returns false if some of its events were already
    /// emitted before a restart. After a switch to another server, whose binlog events differ, the
    /// whole transaction is emitted again.
    pub fn begin(&mut self, file: &str, offset: u64) -> bool {
        let start = self.gtid_offset.take().unwrap_or(offset);
        // Reset the count of already emitted events unless the stored offset points to this
        // transaction: either to its GTID event, or to its BEGIN, as in offsets that Debezium
        // wrote.
        if self.position.file != file || ![start, offset].contains(&self.position.offset) {
            self.progress = Progress::default();
        }
        self.move_to(file, start);
        self.events = Some(0);
        self.progress.events == 0
    }

    /// Returns how many rows of the current binlog event were already sent before the task
    /// restarted; `i64::MAX` if all of them were.
    pub fn sent_rows(&self) -> i64 {
        match self.events {
            Some(events) if events < self.progress.events => i64::MAX,
            Some(events) if events == self.progress.events => self.progress.rows,
            _ => 0,
        }
    }

    pub fn count_event(&mut self) {
        if let Some(events) = &mut self.events {
            *events += 1;
            if *events > self.progress.events {
                (self.progress.events, self.progress.rows) = (*events, 0);
            }
        }
    }

    /// Advances the binlog position to `offset`, where a transaction or a standalone statement
    /// ends, and adds its GTID to the processed set.
    pub fn end(&mut self, file: &str, offset: u64) -> Progress {
        if let (Some(gtids), Some(gtid)) = (&mut self.position.gtids, self.gtid.take()) {
            gtids.add(gtid);
        }
        self.move_to(file, offset);
        (self.events, self.gtid_offset) = (None, None);
        mem::take(&mut self.progress)
    }

    fn move_to(&mut self, file: &str, offset: u64) {
        file.clone_into(&mut self.position.file);
        self.position.offset = offset;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent_rows(file: &str) -> Vec<i64> {
        let position = Position { file: "a.1".to_owned(), offset: 100, gtids: None };
        let progress = Progress { events: 2, rows: 5, ..Progress::default() };
        let mut transactions =
            Transactions::new(Offset { position, progress, ..Offset::default() });
        transactions.rotate(file, 4);
        assert_eq!(
            transactions.offset().position.offset,
            100,
            "the offset stays until the transaction is found"
        );
        transactions.begin(file, 100);
        let next = |_| {
            let rows = transactions.sent_rows();
            transactions.count_event();
            rows
        };
        (0..4).map(next).collect()
    }

    #[test]
    fn a_transaction_continues_after_its_last_row_and_on_another_server_from_its_start() {
        assert_eq!(sent_rows("a.1"), [i64::MAX, i64::MAX, 5, 0]);
        assert_eq!(sent_rows("b.7"), [0; 4]);
    }
}
