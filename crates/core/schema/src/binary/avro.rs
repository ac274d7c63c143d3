//! Avro's binary encoding. The caller follows the schema, and reads or writes one value after the
//! other.

use std::borrow::Cow;

use super::{DecodeError, Strictness, from_zigzag, read_varint, take, to_zigzag, write_varint};
use crate::limits::{Budget, Exhausted, MAX_DEPTH, RECORD_BASE_VALUES, RECORD_VALUES_PER_BYTE};
use crate::record::{above_limit, stop};

/// The maximum number of decoded values per byte of a record in lenient mode. It is lower than in
/// strict mode, because callers that use lenient mode keep the values in memory.
const LENIENT_VALUES_PER_BYTE: usize = 4;
const LENIENT_BASE_VALUES: usize = 1 << 20;

/// Reads one record. Its depth and its number of values are bounded if the caller calls
/// [`Reader::enter`] for each value.
pub struct Reader<'a> {
    rest: &'a [u8],
    strictness: Strictness,
    pub(crate) budget: Budget,
}

/// A position among the blocks of an array or a map. The default is before the first item.
#[derive(Default)]
pub struct Blocks {
    items_left: u64,
    /// The declared byte size of the current Avro array or map block, and the number of unread
    /// record bytes when the block began.
    size: Option<(usize, usize)>,
}

impl<'a> Reader<'a> {
    pub fn new(record: &'a [u8], strictness: Strictness) -> Self {
        let (base, per_byte) = match strictness {
            Strictness::Strict => (RECORD_BASE_VALUES, RECORD_VALUES_PER_BYTE),
            Strictness::Lenient => (LENIENT_BASE_VALUES, LENIENT_VALUES_PER_BYTE),
        };
        Self {
            rest: record,
            strictness,
            budget: Budget::new(base.saturating_add(record.len().saturating_mul(per_byte))),
        }
    }

    /// The bytes that have not been read.
    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    fn is_strict(&self) -> bool {
        self.strictness == Strictness::Strict
    }

    /// Counts a value against the limits on nesting depth and value count. Call [`Reader::leave`]
    /// after reading the value.
    #[inline]
    pub fn enter(&mut self) -> Result<(), DecodeError> {
        self.budget.descend().map_err(|Exhausted| {
            above_limit(format_args!(
                "it is nested more than {MAX_DEPTH} levels deep, or has too many values for its \
                 size"
            ))
        })
    }

    #[inline]
    pub fn leave(&mut self) {
        self.budget.ascend();
    }

    pub fn boolean(&mut self) -> Result<bool, DecodeError> {
        match self.array()? {
            [byte @ 2..=255] if self.is_strict() => {
                Err(stop(format_args!("{byte} is not a boolean")))
            }
            [byte] => Ok(byte != 0),
        }
    }

    pub fn int(&mut self) -> Result<i32, DecodeError> {
        let number = self.long()?;
        number.try_into().map_err(|_| stop(format_args!("{number} does not fit an int")))
    }

    #[inline]
    pub fn long(&mut self) -> Result<i64, DecodeError> {
        read_varint(&mut self.rest, self.strictness).map(from_zigzag)
    }

    pub fn float(&mut self) -> Result<f32, DecodeError> {
        self.array().map(f32::from_le_bytes)
    }

    pub fn double(&mut self) -> Result<f64, DecodeError> {
        self.array().map(f64::from_le_bytes)
    }

    pub fn fixed(&mut self, size: usize) -> Result<&'a [u8], DecodeError> {
        take(&mut self.rest, size)
    }

    pub fn bytes(&mut self) -> Result<&'a [u8], DecodeError> {
        let length = self.length()?;
        self.fixed(length)
    }

    /// Reads an Avro string. In lenient mode, invalid UTF-8 is replaced with U+FFFD, as in Java.
    pub fn string(&mut self) -> Result<Cow<'a, str>, DecodeError> {
        let bytes = self.bytes()?;
        match str::from_utf8(bytes) {
            Ok(text) => Ok(text.into()),
            Err(_) if self.is_strict() => Err(stop("a string is not UTF-8")),
            Err(_) => Ok(String::from_utf8_lossy(bytes)),
        }
    }

    pub fn symbol<'c, T>(&mut self, symbols: &'c [T]) -> Result<&'c T, DecodeError> {
        self.choice(symbols, "symbols of the enum")
    }

    pub fn branch<'c, T>(&mut self, branches: &'c [T]) -> Result<&'c T, DecodeError> {
        self.choice(branches, "branches of the union")
    }

    /// Whether the array or map has another item, which the caller then reads.
    pub fn next_item(&mut self, blocks: &mut Blocks) -> Result<bool, DecodeError> {
        if blocks.items_left == 0 {
            if blocks.size.take().is_some_and(|(size, before)| size != before - self.rest.len()) {
                return Err(stop("the size of a block differs from that of its items"));
            }
            let count = self.long()?;
            // In an Avro array or map, a negative item count is followed by the block's size in
            // bytes.
            match count {
                0 => return Ok(false),
                ..0 if self.is_strict() => blocks.size = Some((self.length()?, self.rest.len())),
                ..0 => _ = self.long()?,
                _ => {}
            }
            blocks.items_left = count.unsigned_abs();
        }
        blocks.items_left -= 1;
        Ok(true)
    }

    fn choice<'c, T>(&mut self, choices: &'c [T], what: &str) -> Result<&'c T, DecodeError> {
        let index = self.long()?;
        let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
        choice.ok_or_else(|| {
            stop(format_args!("the index {index} is outside the {} {what}", choices.len()))
        })
    }

    fn length(&mut self) -> Result<usize, DecodeError> {
        let length = self.long()?;
        usize::try_from(length).map_err(|_| stop(format_args!("the length {length} is negative")))
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        Ok(self.fixed(N)?.try_into().expect("the slice has N bytes"))
    }
}

/// Appends an int, a long, or the index of a symbol or branch.
#[inline]
pub fn write_long(out: &mut Vec<u8>, number: i64) {
    write_varint(out, to_zigzag(number));
}

/// Appends bytes or a string.
pub fn write_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    write_long(out, bytes.len() as i64);
    out.extend_from_slice(bytes);
}

/// Appends an array or a map as one block.
pub fn write_block<T, E>(
    out: &mut Vec<u8>,
    items: impl IntoIterator<Item = T, IntoIter: ExactSizeIterator>,
    mut write_item: impl FnMut(&mut Vec<u8>, T) -> Result<(), E>,
) -> Result<(), E> {
    let mut items = items.into_iter();
    if items.len() > 0 {
        write_long(out, items.len() as i64);
    }
    items.try_for_each(|item| write_item(out, item))?;
    write_long(out, 0);
    Ok(())
}
