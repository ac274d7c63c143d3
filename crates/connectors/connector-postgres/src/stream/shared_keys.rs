//! Follows the rows that share a deferrable key within a transaction.
//!
//! `UPDATE t SET id = id + 1` gives a row the key 2 while another still has it. The delete event
//! with which that other row leaves the key would remove the first one from every copy. So the
//! remaining row is sent again, as an update that changes nothing, which is also right for a
//! consumer that adds and subtracts. Such a table has REPLICA IDENTITY FULL, so old rows are whole.

use std::collections::HashMap;

use crate::table::Table;
use crate::wire::Cell;

/// The most memory for the rows of one transaction.
const MAX_BYTES: usize = 64 << 20;
/// The memory of a value beside its text.
const VALUE_BYTES: usize = 48;

/// The text of each column; `None` is NULL.
pub type Row = Vec<Option<String>>;

/// What a key has after one of its rows has left it.
pub enum Remainder {
    Nothing,
    Row(Row),
    /// It may still have a row, which only the table can show.
    Unknown,
}

/// The rows that the current transaction has written and not removed, by table and key.
#[derive(Default)]
pub struct SharedKeys {
    keys: HashMap<(u32, Row), Holders>,
    bytes: usize,
}

#[derive(Default)]
struct Holders {
    rows: Vec<Row>,
    /// Whether the transaction has met the row that had the key before it began. There was at most
    /// one.
    has_met_earlier_row: bool,
}

impl SharedKeys {
    pub fn truncate(&mut self, table_oid: u32) {
        self.keys.retain(|(oid, _), _| *oid != table_oid);
    }

    /// Notes a change, and returns what remains under the key that it takes from a row.
    pub fn apply(
        &mut self,
        table: &Table,
        old: Option<&[Cell<'_>]>,
        new: Option<&[Cell<'_>]>,
    ) -> Remainder {
        let text = |cell: &Cell<'_>| cell.text().map(str::to_owned);
        let old_row = old.map(|row| Row::from_iter(row.iter().map(text)));
        let new_row = new.map(|row| {
            Row::from_iter(row.iter().enumerate().map(|(index, cell)| match (cell, old) {
                (Cell::Unchanged, Some(old)) => text(&old[index]),
                _ => text(cell),
            }))
        });

        let key = |row: &Row| {
            (table.id.oid, Row::from_iter(table.key_columns().map(|index| row[index].clone())))
        };
        let new_key = new_row.as_ref().map(key);
        let left_key = old_row.as_ref().map(key).filter(|it| Some(it) != new_key.as_ref());
        if self.bytes > MAX_BYTES {
            self.keys = HashMap::new();
            return left_key.map_or(Remainder::Nothing, |_| Remainder::Unknown);
        }

        if let Some(row) = old_row {
            self.bytes += size(&key(&row).1) + VALUE_BYTES;
            let holders = self.keys.entry(key(&row)).or_default();
            match holders.rows.iter().position(|it| *it == row) {
                Some(index) => drop(holders.rows.remove(index)),
                None => holders.has_met_earlier_row = true,
            }
        }
        if let Some((key, row)) = new_key.zip(new_row) {
            self.bytes += size(&row) + size(&key.1);
            self.keys.entry(key).or_default().rows.push(row);
        }

        let Some(holders) = left_key.and_then(|key| self.keys.get(&key)) else {
            return Remainder::Nothing;
        };
        match holders.rows.last() {
            Some(row) => Remainder::Row(row.clone()),
            None if holders.has_met_earlier_row => Remainder::Nothing,
            None => Remainder::Unknown,
        }
    }
}

fn size(row: &Row) -> usize {
    row.iter().map(|text| VALUE_BYTES + text.as_ref().map_or(0, String::len)).sum()
}
