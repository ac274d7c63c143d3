//! Reads Kafka's primitive types from a slice.
//!
//! The reader records its first error. After that, reads return zero values and the input counts as
//! exhausted, so that decoding loops end. Each length is checked against the remaining bytes before
//! allocating, and allocations count against a memory budget.

use std::ops::Range;

use headwater_base::Uuid;

use crate::{DecodeError, Records};

/// The bytes of memory that a decoded message may allocate per input byte, in addition to
/// [`FREE_BYTES`].
const BYTES_PER_BYTE: usize = 15;
/// The bytes of memory that any decoded message may allocate, however small its input is.
const FREE_BYTES: usize = 1 << 20;
/// The longest string of the protocol.
const MAX_STRING: usize = i16::MAX as usize;

/// A cursor over one message.
#[derive(Debug)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    at: usize,
    end: usize,
    budget: usize,
    error: Option<DecodeError>,
    in_place: bool,
}

impl<'a> Reader<'a> {
    /// Reads `bytes` with the default budget: fifteen bytes of memory for each byte of input, and 1
    /// MiB.
    #[must_use]
    pub fn new(bytes: &'a [u8]) -> Self {
        Self::with_budget(
            bytes,
            bytes.len().saturating_mul(BYTES_PER_BYTE).saturating_add(FREE_BYTES),
        )
    }

    /// Reads `bytes`; what is decoded may allocate at most `budget` bytes.
    #[must_use]
    pub fn with_budget(bytes: &'a [u8], budget: usize) -> Self {
        Self { bytes, at: 0, end: bytes.len(), budget, error: None, in_place: false }
    }

    /// Makes the reader decode records fields as [`Records::InPlace`] instead of copying them, so
    /// that a follower can write fetched batches to its log directly from the response buffer.
    #[must_use]
    pub fn records_in_place(mut self) -> Self {
        self.in_place = true;
        self
    }

    /// The first decoding error, if any.
    #[must_use]
    pub fn error(&self) -> Option<DecodeError> {
        self.error
    }

    /// How many bytes were read so far: the position of the next one.
    #[must_use]
    pub fn position(&self) -> usize {
        self.at
    }

    /// How many bytes are left.
    #[must_use]
    pub fn remaining(&self) -> usize {
        self.end - self.at
    }

    /// The remaining allocation budget, in bytes.
    #[must_use]
    pub fn budget(&self) -> usize {
        self.budget
    }

    /// Records a decoding error, unless there is an earlier one, and skips the remaining input.
    #[cold]
    pub(crate) fn fail(&mut self, error: DecodeError) {
        self.error.get_or_insert(error);
        self.at = self.end;
    }

    /// Charges `bytes` to the allocation budget. If the budget is too small, records an error and
    /// returns false.
    fn charge(&mut self, bytes: usize) -> bool {
        match self.budget.checked_sub(bytes) {
            Some(left) => {
                self.budget = left;
                true
            }
            None => {
                self.fail(DecodeError::OverBudget);
                false
            }
        }
    }

    fn fixed<const N: usize>(&mut self) -> [u8; N] {
        match self.bytes[self.at..self.end].first_chunk::<N>() {
            Some(bytes) => {
                self.at += N;
                *bytes
            }
            None => {
                self.fail(DecodeError::Truncated);
                [0; N]
            }
        }
    }

    /// The next `len` bytes, borrowed.
    pub(crate) fn take(&mut self, len: usize) -> &'a [u8] {
        match self.bytes[self.at..self.end].get(..len) {
            Some(bytes) => {
                self.at += len;
                bytes
            }
            None => {
                self.fail(DecodeError::Truncated);
                &[]
            }
        }
    }

    /// Returns the next two INT16 values without consuming them.
    pub(crate) fn peek_two_shorts(&self) -> Result<(i16, i16), DecodeError> {
        match self.bytes[self.at..self.end] {
            [a, b, c, d, ..] => Ok((i16::from_be_bytes([a, b]), i16::from_be_bytes([c, d]))),
            _ => Err(DecodeError::Truncated),
        }
    }

    /// Reads a BOOLEAN: one byte, which is true unless it is zero.
    pub fn bool(&mut self) -> bool {
        self.i8() != 0
    }

    /// Reads an INT8.
    pub fn i8(&mut self) -> i8 {
        i8::from_be_bytes(self.fixed())
    }

    /// Reads an INT16.
    pub fn i16(&mut self) -> i16 {
        i16::from_be_bytes(self.fixed())
    }

    /// Reads a UINT16.
    pub fn u16(&mut self) -> u16 {
        u16::from_be_bytes(self.fixed())
    }

    /// Reads an INT32.
    pub fn i32(&mut self) -> i32 {
        i32::from_be_bytes(self.fixed())
    }

    /// Reads a UINT32.
    pub fn u32(&mut self) -> u32 {
        u32::from_be_bytes(self.fixed())
    }

    /// Reads an INT64.
    pub fn i64(&mut self) -> i64 {
        i64::from_be_bytes(self.fixed())
    }

    /// Reads a FLOAT64.
    pub fn f64(&mut self) -> f64 {
        f64::from_be_bytes(self.fixed())
    }

    /// Reads a UUID.
    pub fn uuid(&mut self) -> Uuid {
        Uuid::from_bytes(self.fixed())
    }

    /// Reads an unsigned varint of one to five bytes (`ByteUtils.readUnsignedVarint`). Bits beyond
    /// the 32nd are dropped, and a sixth byte is an error.
    #[inline]
    pub fn unsigned_varint(&mut self) -> u32 {
        match self.bytes[self.at..self.end].first() {
            Some(byte) if *byte < 0x80 => {
                self.at += 1;
                u32::from(*byte)
            }
            _ => self.long_varint(),
        }
    }

    #[inline(never)]
    fn long_varint(&mut self) -> u32 {
        let mut value = 0u32;
        for shift in (0..35).step_by(7) {
            let [byte] = self.fixed();
            value |= u32::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return value;
            }
        }
        self.fail(DecodeError::Varint);
        0
    }

    /// Reads a length prefix. `None` is null, which is an error unless `nullable`. As in Kafka,
    /// every negative length means null.
    fn length(&mut self, compact: bool, nullable: bool) -> Option<usize> {
        let length = if compact {
            // A compact length is the length plus one. Above 2^31 it wraps to a negative number, as
            // in Kafka.
            self.unsigned_varint().wrapping_sub(1).cast_signed()
        } else {
            self.i32()
        };
        self.checked_length(length, nullable)
    }

    fn checked_length(&mut self, length: i32, nullable: bool) -> Option<usize> {
        match usize::try_from(length) {
            Ok(length) => Some(length),
            Err(_) => {
                if !nullable {
                    self.fail(DecodeError::Null);
                }
                None
            }
        }
    }

    fn string_or_null(&mut self, compact: bool, nullable: bool) -> Option<String> {
        let length = if compact {
            self.length(true, nullable)?
        } else {
            let length = i32::from(self.i16());
            self.checked_length(length, nullable)?
        };
        if length > MAX_STRING {
            self.fail(DecodeError::StringTooLong);
            return None;
        }
        let bytes = self.take(length);
        match std::str::from_utf8(bytes) {
            Ok(text) => self.charge(bytes.len()).then(|| text.to_string()),
            // Count three times the length against the allocation budget, because each invalid
            // UTF-8 byte may become a three-byte replacement character.
            Err(_) => self.charge(bytes.len() * 3).then(|| replace_invalid(bytes)),
        }
    }

    /// Reads a non-nullable string.
    pub fn string(&mut self, compact: bool) -> String {
        self.string_or_null(compact, false).unwrap_or_default()
    }

    /// Reads a string or null; null is an error unless `nullable`.
    pub fn nullable_string(&mut self, compact: bool, nullable: bool) -> Option<String> {
        self.string_or_null(compact, nullable)
    }

    /// Reads a non-nullable byte array.
    pub fn bytes(&mut self, compact: bool) -> Vec<u8> {
        self.nullable_bytes(compact, false).unwrap_or_default()
    }

    /// Reads a byte array or null; null is an error unless `nullable`.
    pub fn nullable_bytes(&mut self, compact: bool, nullable: bool) -> Option<Vec<u8>> {
        let length = self.length(compact, nullable)?;
        let bytes = self.take(length);
        self.charge(bytes.len()).then(|| bytes.to_vec())
    }

    /// Skips a records field and returns its range in the input.
    pub(crate) fn records_range(&mut self, compact: bool) -> Option<Range<usize>> {
        let length = self.length(compact, true)?;
        let taken = self.take(length).len();
        Some(self.at - taken..self.at)
    }

    /// Reads an array, decoding each element with a closure; see [`Reader::array`].
    pub(crate) fn view_array<T>(
        &mut self,
        compact: bool,
        smallest: usize,
        mut element: impl FnMut(&mut Self) -> T,
    ) -> Vec<T> {
        let Some((length, mut elements)) = self.elements(compact, false, smallest) else {
            return Vec::new();
        };
        while elements.len() < length && self.error.is_none() {
            elements.push(element(self));
        }
        elements
    }

    /// Reads a records field. The batches are copied, unless [`Reader::records_in_place`] was
    /// called.
    pub fn records(&mut self, compact: bool, nullable: bool) -> Records {
        if self.in_place {
            let Some(length) = self.length(compact, nullable) else { return Records::Null };
            let start = self.at;
            return Records::InPlace { start, len: self.take(length).len() };
        }
        self.nullable_bytes(compact, nullable).map_or(Records::Null, Records::Bytes)
    }

    /// Reads a non-nullable array. `smallest` is the minimum encoded size of an element.
    pub(crate) fn array<T>(
        &mut self,
        compact: bool,
        smallest: usize,
        version: i16,
        element: fn(&mut Reader<'a>, i16) -> T,
    ) -> Vec<T> {
        self.nullable_array(compact, false, smallest, version, element).unwrap_or_default()
    }

    /// Reads an array or null; null is an error unless `nullable`.
    pub(crate) fn nullable_array<T>(
        &mut self,
        compact: bool,
        nullable: bool,
        smallest: usize,
        version: i16,
        element: fn(&mut Reader<'a>, i16) -> T,
    ) -> Option<Vec<T>> {
        let (length, mut elements) = self.elements(compact, nullable, smallest)?;
        while elements.len() < length && self.error.is_none() {
            elements.push(element(self, version));
        }
        Some(elements)
    }

    /// Reads an array's length and allocates its vector, counting the allocation against the
    /// message's memory limit.
    fn elements<T>(
        &mut self,
        compact: bool,
        nullable: bool,
        smallest: usize,
    ) -> Option<(usize, Vec<T>)> {
        let length = self.length(compact, nullable)?;
        if length > self.remaining() / smallest {
            self.fail(DecodeError::ArrayTooLong);
            return None;
        }
        self.charge(length.saturating_mul(size_of::<T>()))
            .then(|| (length, Vec::with_capacity(length)))
    }

    /// Reads a nullable struct, which is preceded by a presence byte.
    pub(crate) fn nullable<T>(
        &mut self,
        nullable: bool,
        version: i16,
        structure: fn(&mut Reader<'a>, i16) -> T,
    ) -> Option<T> {
        if self.i8() >= 0 {
            return Some(structure(self, version));
        }
        if !nullable {
            self.fail(DecodeError::Null);
        }
        None
    }

    /// Reads a nullable struct in a tagged field. It is preceded by a varint, which is zero for
    /// null.
    pub(crate) fn nullable_tagged<T>(
        &mut self,
        version: i16,
        structure: fn(&mut Reader<'a>, i16) -> T,
    ) -> Option<T> {
        let marker = self.unsigned_varint().cast_signed();
        (marker > 0).then(|| structure(self, version))
    }

    /// Begins a section of tagged fields.
    pub(crate) fn tags(&mut self) -> Tags {
        let left = self.unsigned_varint();
        // Reject a tagged field count that the remaining input cannot hold: each field needs at
        // least two bytes, for its tag and length.
        if left as usize > self.remaining() / 2 {
            self.fail(DecodeError::ArrayTooLong);
        }
        Tags { left, outer_end: self.end }
    }

    /// Skips a section of tagged fields of which none is known.
    pub(crate) fn skip_tags(&mut self) {
        let mut tags = self.tags();
        while tags.next(self).is_some() {
            tags.skip(self);
        }
    }

    /// Fails decoding because a known tagged field does not exist in this version.
    #[cold]
    pub(crate) fn refuse_tag(&mut self) {
        self.fail(DecodeError::Tag);
    }
}

/// The state of reading a section of tagged fields. The reader's input is limited to the current
/// field.
pub(crate) struct Tags {
    left: u32,
    outer_end: usize,
}

impl Tags {
    /// Advances to the next tagged field and returns its tag.
    pub(crate) fn next(&mut self, r: &mut Reader<'_>) -> Option<u32> {
        if r.at != r.end && r.end != self.outer_end {
            r.fail(DecodeError::Tag);
        }
        r.end = self.outer_end;
        if r.error.is_some() {
            r.at = r.end;
            return None;
        }
        self.left = self.left.checked_sub(1)?;
        let tag = r.unsigned_varint();
        let length = r.unsigned_varint() as usize;
        if length > r.remaining() {
            r.fail(DecodeError::Truncated);
            return None;
        }
        r.end = r.at + length;
        Some(tag)
    }

    /// Skips the current tagged field.
    pub(crate) fn skip(&self, r: &mut Reader<'_>) {
        r.at = r.end;
    }
}

/// Decodes UTF-8, replacing each invalid sequence with U+FFFD.
#[cold]
fn replace_invalid(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() * 3);
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        if !chunk.invalid().is_empty() {
            text.push(char::REPLACEMENT_CHARACTER);
        }
    }
    text
}
