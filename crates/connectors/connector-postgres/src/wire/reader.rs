//! Reads the fields of a message, with bounds checks.

use headwater_connect_data::{ConnectError, Result};

use super::{EPOCH_US, Lsn};

pub fn malformed() -> ConnectError {
    ConnectError::fatal("PostgreSQL sent a malformed or unexpected message.")
}

pub struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    pub fn new(body: &'a [u8]) -> Self {
        Self(body)
    }

    pub fn rest(self) -> &'a [u8] {
        self.0
    }

    pub fn bytes(&mut self, length: u32) -> Result<&'a [u8]> {
        self.0.split_off(..length as usize).ok_or_else(malformed)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let (first, rest) = self.0.split_first_chunk().ok_or_else(malformed)?;
        self.0 = rest;
        Ok(*first)
    }

    pub fn u8(&mut self) -> Result<u8> {
        self.array().map(u8::from_be_bytes)
    }

    pub fn u32(&mut self) -> Result<u32> {
        self.array().map(u32::from_be_bytes)
    }

    pub fn lsn(&mut self) -> Result<Lsn> {
        self.array().map(u64::from_be_bytes).map(Lsn)
    }

    /// Reads a PostgreSQL timestamp and converts it to microseconds since 1970-01-01.
    pub fn time_us(&mut self) -> Result<i64> {
        self.array().map(|bytes| i64::from_be_bytes(bytes).saturating_add(EPOCH_US))
    }

    pub fn text(&mut self, length: u32) -> Result<&'a str> {
        str::from_utf8(self.bytes(length)?).map_err(|_| {
            ConnectError::fatal(
                "PostgreSQL sent text that is not UTF-8. Check the encoding of the database.",
            )
        })
    }

    pub fn c_string(&mut self) -> Result<&'a str> {
        let length = self.0.iter().position(|byte| *byte == 0).ok_or_else(malformed)?;
        let text = self.text(length as u32)?;
        self.u8().map(|_| text)
    }

    /// Reads a 16-bit count, followed by that many items.
    pub fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let count = usize::from(self.array().map(u16::from_be_bytes)?);
        let mut items = Vec::with_capacity(count.min(self.0.len()));
        for _ in 0..count {
            items.push(item(self)?);
        }
        Ok(items)
    }
}
