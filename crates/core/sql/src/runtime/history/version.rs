//! The encoding of a version of a table's row, which is the same in memory and in a spill file.
//!
//! A version has the lengths of its key and its row (four bytes each), and then both. A row is a
//! timestamp and the used columns, and is empty for a deletion. Keys sort as their values do, and
//! no key of a table starts with another.

use headwater_topology::Window;

use crate::error::Result;
use crate::format::internal::{Input, write_value};
use crate::sortable;
use crate::value::Value;

const HEADER_BYTES: usize = 8;

#[derive(Clone, Copy)]
pub(super) struct Version<'a>(pub &'a [u8]);

pub(super) enum TableKey<'a> {
    Columns(&'a [Value], Option<Window>),
    /// A key with one STRING column.
    Text(&'a str),
}

#[inline(always)]
fn lengths(bytes: &[u8]) -> (usize, usize) {
    let header = u64::from_le_bytes(*bytes.first_chunk().expect("a version has a header"));
    (header as u32 as usize, (header >> 32) as usize)
}

impl<'a> Version<'a> {
    /// The version with which `bytes` start.
    #[inline(always)]
    pub fn first_of(bytes: &'a [u8]) -> Version<'a> {
        let (key_len, row_len) = lengths(bytes);
        Version(&bytes[..HEADER_BYTES + key_len + row_len])
    }

    #[inline(always)]
    pub fn key(self) -> &'a [u8] {
        &self.0[HEADER_BYTES..HEADER_BYTES + lengths(self.0).0]
    }

    #[inline(always)]
    pub fn is_deletion(self) -> bool {
        lengths(self.0).1 == 0
    }

    /// Appends the row's values to `values`, and returns its timestamp.
    pub fn read_row(self, values: &mut Vec<Value>) -> Result<i64> {
        let row = &self.0[HEADER_BYTES + lengths(self.0).0..];
        let (timestamp, columns) = row.split_first_chunk().expect("a row has a timestamp");
        let mut input = Input(columns);
        while !input.0.is_empty() {
            values.push(input.value(1)?);
        }
        Ok(i64::from_le_bytes(*timestamp))
    }
}

/// Appends a version with some columns of a row, or a deletion.
pub(super) fn write_version(
    key: TableKey<'_>,
    row: Option<(&[Value], i64)>,
    columns: &[usize],
    out: &mut Vec<u8>,
) {
    out.extend_from_slice(&[0; HEADER_BYTES]);
    let key_start = out.len();
    match key {
        TableKey::Text(text) => sortable::write_text(text, out),
        TableKey::Columns(values, window) => {
            values.iter().for_each(|value| sortable::write_with_nulls_first(value, out));
            for time in window.iter().flat_map(|window| [window.start, window.end]) {
                sortable::write_with_nulls_first(&time.into(), out);
            }
        }
    }

    let row_start = out.len();
    if let Some((row, timestamp)) = row {
        out.extend_from_slice(&timestamp.to_le_bytes());
        columns.iter().for_each(|index| write_value(&row[*index], out));
    }

    let header = (row_start - key_start) as u64 | (((out.len() - row_start) as u64) << 32);
    out[key_start - HEADER_BYTES..key_start].copy_from_slice(&header.to_le_bytes());
}
