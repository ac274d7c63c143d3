//! PostgreSQL's protocol: simple queries with text results, streaming replication, and the messages
//! of `pgoutput`.

mod connection;
pub mod pgoutput;
mod reader;
mod replication;

use std::fmt;
use std::str::FromStr;

use headwater_connect_data::Result;

pub use connection::{Connection, Frame, Row};
pub use postgres_protocol::escape::{escape_identifier as identifier, escape_literal as literal};
use reader::Reader;
pub use reader::malformed;
pub use replication::{Replication, ReplicationMessage};

/// Keeps a transaction from waiting for the lock of a migration. The timeout is far below the default
/// `deadlock_timeout`, so the migration is not aborted as the victim of a deadlock.
pub const NO_WAIT: &str = "SET LOCAL lock_timeout = '100ms'";

/// PostgreSQL's timestamp epoch, 2000-01-01, in microseconds since 1970.
const EPOCH_US: i64 = 946_684_800_000_000;

/// A position in the write-ahead log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Lsn(pub u64);

impl Lsn {
    /// The LSN as a signed integer, as source offsets and change events store it.
    pub fn signed(self) -> i64 {
        self.0.cast_signed()
    }
}

impl fmt::Display for Lsn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:X}/{:X}", self.0 >> 32, self.0 as u32)
    }
}

impl FromStr for Lsn {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (high, low) = text.split_once('/').unwrap_or_default();
        let half = |digits| u32::from_str_radix(digits, 16).map(u64::from);
        Ok(Self(half(high)? << 32 | half(low)?))
    }
}

/// One column of one row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cell<'a> {
    Null,
    /// A TOAST value that an update did not change. The log does not contain it.
    Unchanged,
    Text(&'a str),
}

impl<'a> Cell<'a> {
    pub fn text(self) -> Option<&'a str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }
}

/// Parses the column values of a DataRow message.
pub fn data_row(body: &[u8]) -> Result<Vec<Cell<'_>>> {
    Reader::new(body).list(|reader| match reader.u32()? {
        u32::MAX => Ok(Cell::Null),
        length => reader.text(length).map(Cell::Text),
    })
}

/// The column names of a RowDescription message.
pub fn column_names(body: &[u8]) -> Result<Vec<&str>> {
    const BYTES_AFTER_NAME: u32 = 18;
    Reader::new(body).list(|reader| {
        let name = reader.c_string()?;
        reader.bytes(BYTES_AFTER_NAME).map(|_| name)
    })
}
