//! Turns the updates that a push query computes into the rows for its client: first the current
//! rows of a table, and then changes, of which each deletion identifies its row.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_topology::Window;

use super::ResultRow;
use super::history::LatestRows;
use crate::error::Result;
use crate::format::internal::{read_row, write_list};
use crate::host::Host;
use crate::planner::{KeyPart, Select};
use crate::sortable;
use crate::value::{Row, Value, row_bytes};

/// The estimated memory of an entry of [`PushResults::last_rows`], beside its key and its row.
const ENTRY_BYTES: usize = 100;

/// What a push query does with the rows that its result has at its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InitialRows {
    Returned,
    /// They serve only to identify the rows of later deletions.
    Hidden,
}

/// An update in the form that [`PushResults::add`] takes: whether it is a tombstone, the identity
/// of a table's row, and the result columns. `None` for a stream's record without a value.
pub(super) fn update(
    key_parts: Option<&[Option<KeyPart>]>,
    (key, window): (&[Value], Option<Window>),
    row: Option<&[Value]>,
) -> Option<Row> {
    let identity = key_parts.map(|_| {
        let bounds = window.iter().flat_map(|it| [it.start, it.end]).map(Value::from);
        sortable::prefix(&Row::from_iter(key.iter().cloned().chain(bounds)))
    });
    let from_key = |part: &Option<KeyPart>| match part {
        Some(KeyPart::Column(index)) => key.get(*index).cloned(),
        Some(KeyPart::WindowStart) => window.map(|window| window.start.into()),
        Some(KeyPart::WindowEnd) => window.map(|window| window.end.into()),
        None => None,
    };

    let mut update: Row = vec![row.is_none().into(), identity.into()];
    match row {
        Some(row) => update.extend_from_slice(row),
        None => update.extend(key_parts?.iter().map(|part| from_key(part).unwrap_or_default())),
    }
    Some(update)
}

pub(super) struct PushResults {
    /// The result so far, while the query reads the records that existed at its start.
    initial: Option<(LatestRows, InitialRows)>,
    /// The serialized row of each identity, if the result lacks its key.
    last_rows: Option<BTreeMap<Vec<u8>, Vec<u8>>>,
    pub last_row_bytes: usize,
    pub rows: Vec<ResultRow>,
    pub row_bytes: usize,
}

impl PushResults {
    pub fn new(select: &Select) -> PushResults {
        PushResults {
            initial: None,
            last_rows: select.lacks_key.then(BTreeMap::new),
            last_row_bytes: 0,
            rows: Vec::new(),
            row_bytes: 0,
        }
    }

    pub fn hold(&mut self, initial: InitialRows, max_bytes: usize, host: &Arc<dyn Host>) {
        self.initial = Some((LatestRows::new(max_bytes, host), initial));
    }

    /// Adds the result of [`update`].
    pub fn add(&mut self, mut update: Row) -> Result<()> {
        let is_tombstone = update.remove(0) == Value::Boolean(true);
        match &mut self.initial {
            Some((rows, _)) => rows.update(&update[..1], (!is_tombstone).then_some(&update[..])),
            None => self.emit(update, is_tombstone),
        }
    }

    /// Emits the next of the held rows. Returns false if none was left.
    pub fn release(&mut self) -> Result<bool> {
        let Some((held, initial)) = &mut self.initial else { return Ok(false) };
        let (rows, initial) = (held.take_batch()?, *initial);
        if rows.is_empty() {
            self.initial = None;
            return Ok(false);
        }

        for row in rows {
            match initial {
                InitialRows::Returned => self.emit(row, false)?,
                InitialRows::Hidden => _ = self.replace_last_row(&row[0], Some(&row[1..])),
            }
        }
        Ok(true)
    }

    /// `values` begin with the row's identity.
    fn emit(&mut self, mut values: Row, tombstone: bool) -> Result<()> {
        let identity = values.remove(0);
        let last_row = self.replace_last_row(&identity, (!tombstone).then_some(&values[..]));

        if tombstone && self.last_rows.is_some() {
            // The result has no row with this identity, so nothing leaves it.
            let Some(last_row) = last_row else { return Ok(()) };
            values = read_row(&last_row)?;
        }
        self.row_bytes += row_bytes(&values);
        self.rows.push(ResultRow { values, tombstone });
        Ok(())
    }

    fn replace_last_row(&mut self, identity: &Value, row: Option<&[Value]>) -> Option<Vec<u8>> {
        let (last_rows, identity) = (self.last_rows.as_mut()?, identity.as_bytes()?);
        let entry_bytes = |row: &Vec<u8>| ENTRY_BYTES + identity.len() + row.capacity();

        let replaced = match row {
            Some(row) => {
                let mut bytes = Vec::new();
                write_list(row, &mut bytes);
                bytes.shrink_to_fit();
                self.last_row_bytes += entry_bytes(&bytes);
                last_rows.insert(identity.to_vec(), bytes)
            }
            None => last_rows.remove(identity),
        };
        self.last_row_bytes -= replaced.as_ref().map_or(0, entry_bytes);
        replaced
    }

    pub fn take_rows(&mut self) -> Vec<ResultRow> {
        self.row_bytes = 0;
        std::mem::take(&mut self.rows)
    }
}
