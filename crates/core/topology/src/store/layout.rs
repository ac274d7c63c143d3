//! The binary layout of the keys and values in a [`Store`](super::Store). It is an on-disk format,
//! and `testdata/stores.txt` guards it against changes.
//!
//! | Layout | Key |
//! | --- | --- |
//! | key-value | `00`, key |
//! | versioned | `00`, key length (4), key, timestamp (8) |
//! | window | `00`, segment (8), key length (4), key, start (8), sequence (4) |
//! | session | `00`, segment (8), key length (4), key, end (8), start (8) |
//! | time index | `01`, what follows the key in the rows above, key |
//!
//! A stored value is an 8-byte timestamp followed by the serialized value. Index entries and the
//! tombstones of versioned stores have an empty stored value.
//!
//! A store segment covers a span of time. Within a segment, the windows of a key are adjacent, and
//! an expired segment can be deleted as one key range. The bytes after the key length field equal
//! the window's or session's changelog key.

use crate::error::{Error, Result, StoreError};
use crate::reader::Reader;
use crate::window::Window;

pub(super) const DATA: u8 = 0;
pub(super) const INDEX: u8 = 1;
/// The minimum time span of a window store segment, as in Kafka Streams.
pub(super) const MIN_SEGMENT_MS: i64 = 60_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Layout {
    KeyValue,
    Versioned { history_ms: i64 },
    Segmented(Segmented),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Segmented {
    pub shape: Shape,
    pub retention_ms: i64,
    /// The retention that determines the segments, which are part of each stored key, and the
    /// settings of the changelog, which are part of the group's topology.
    pub original_retention_ms: i64,
    /// Whether a time index lists the windows of all keys, for emit-on-close.
    pub indexed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// Fixed-size windows, which are ordered and expired by their start.
    Window { size_ms: i64 },
    /// Session windows, which are ordered and expired by their end.
    Session,
}

impl Layout {
    /// The number of bytes before the serialized key.
    pub fn prefix_len(self) -> usize {
        match self {
            Layout::KeyValue => 1,
            Layout::Versioned { .. } => 5,
            Layout::Segmented(_) => 13,
        }
    }
}

impl Segmented {
    pub const fn new(shape: Shape, retention_ms: i64) -> Segmented {
        Segmented { shape, retention_ms, original_retention_ms: retention_ms, indexed: false }
    }

    pub fn segment_ms(self) -> i64 {
        (self.original_retention_ms / 2).max(MIN_SEGMENT_MS)
    }

    /// The length of the suffix that follows the serialized record key in a window or session store
    /// key, in bytes.
    pub fn tail_len(self) -> usize {
        if self.shape == Shape::Session { 16 } else { 12 }
    }

    /// Splits a store key into the serialized record key and its window suffix.
    pub fn split(self, stored: &[u8]) -> (&[u8], &[u8]) {
        stored[13..].split_at(stored.len() - 13 - self.tail_len())
    }

    /// Reads the timestamp by which a store key is ordered and expired: the start of its window, or
    /// the end of its session.
    pub fn time(self, stored: &[u8]) -> i64 {
        time_at(stored, stored.len() - self.tail_len())
    }

    pub fn window(self, stored: &[u8]) -> Window {
        match self.shape {
            Shape::Window { size_ms } => Window::sized(self.time(stored), size_ms),
            Shape::Session => {
                Window { start: time_at(stored, stored.len() - 8), end: self.time(stored) }
            }
        }
    }
}

pub(super) fn time_at(bytes: &[u8], position: usize) -> i64 {
    Reader(&bytes[position..]).i64().expect("this crate wrote a time there")
}

/// Splits a stored value into its timestamp and the serialized value.
pub(super) fn split_value(stored: &[u8]) -> Result<(i64, &[u8])> {
    let truncated = || Error::Store(StoreError("a stored value has no timestamp".to_owned()));
    let (timestamp, value) = stored.split_first_chunk().ok_or_else(truncated)?;
    Ok((i64::from_be_bytes(*timestamp), value))
}

/// The lowest store key of a time segment (`space` is `DATA`), or of a timestamp in the time index
/// (`INDEX`).
pub(super) fn bound(space: u8, time: i64) -> [u8; 9] {
    let mut bytes = [space; 9];
    bytes[1..].copy_from_slice(&time.to_be_bytes());
    bytes
}

/// The exclusive upper bound of all store keys with this prefix. It always exists, because store
/// keys start with the byte 0 or 1.
pub(crate) fn prefix_end(prefix: &[u8]) -> Vec<u8> {
    let last = prefix.iter().rposition(|byte| *byte < 0xff).expect("a key starts with 0 or 1");
    let mut end = prefix[..=last].to_vec();
    end[last] += 1;
    end
}

/// A reusable buffer for a store key. For a versioned store, it holds the key without its timestamp
/// suffix.
#[derive(Default)]
pub(crate) struct StoreKey {
    bytes: Vec<u8>,
    key_start: usize,
    key_end: usize,
}

impl StoreKey {
    /// Rebuilds this store key from the serialized record key that `write` appends. If the store is
    /// divided into time segments, call [`StoreKey::set_window`] afterwards.
    pub fn fill(
        &mut self,
        layout: Layout,
        write: impl FnOnce(&mut Vec<u8>) -> Result<()>,
    ) -> Result<()> {
        self.key_start = layout.prefix_len();
        self.bytes.clear();
        self.bytes.resize(self.key_start, DATA);
        write(&mut self.bytes)?;
        self.key_end = self.bytes.len();
        if layout != Layout::KeyValue {
            let length = (self.key_end - self.key_start) as u32;
            self.bytes[self.key_start - 4..self.key_start].copy_from_slice(&length.to_be_bytes());
        }
        Ok(())
    }

    /// Replaces the store key with the serialized key formed by concatenating `parts`.
    pub fn set(&mut self, layout: Layout, parts: &[&[u8]]) {
        let filled = self.fill(layout, |out| {
            parts.iter().for_each(|part| out.extend_from_slice(part));
            Ok(())
        });
        filled.expect("copying cannot fail");
    }

    pub fn of(layout: Layout, parts: &[&[u8]]) -> StoreKey {
        let mut key = StoreKey::default();
        key.bytes.reserve(layout.prefix_len() + parts.iter().map(|it| it.len()).sum::<usize>());
        key.set(layout, parts);
        key
    }

    pub fn set_window(&mut self, layout: Segmented, window: Window) {
        match layout.shape {
            Shape::Window { .. } => self.set_tail(layout, window.start, &[0; 4]),
            Shape::Session => self.set_tail(layout, window.end, &window.start.to_be_bytes()),
        }
    }

    /// Sets the segment and the window suffix of a store key.
    pub fn set_tail(&mut self, layout: Segmented, time: i64, rest: &[u8]) {
        self.bytes[1..9].copy_from_slice(&(time / layout.segment_ms()).to_be_bytes());
        self.bytes.truncate(self.key_end);
        self.bytes.extend_from_slice(&time.to_be_bytes());
        self.bytes.extend_from_slice(rest);
    }

    pub fn stored(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the serialized record key with its length prefix, so the result is never empty. Must
    /// not be called for stores with the plain key-value layout.
    pub fn with_length(&self) -> &[u8] {
        &self.bytes[self.key_start - 4..self.key_end]
    }

    /// The serialized record key, without the prefix and suffix that the store layout adds.
    pub fn serialized(&self) -> &[u8] {
        &self.bytes[self.key_start..self.key_end]
    }
}
