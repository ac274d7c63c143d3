//! Writes Kafka's primitive types to a buffer.
//!
//! The writer records its first error, after which its buffer is invalid. The lengths of tagged
//! fields and frames are filled in once their end is known. Record batches may be omitted from the
//! buffer and inserted when it is sent; see [`Gap`].

use headwater_base::Uuid;

use crate::{EncodeError, Records};

/// The longest string of the protocol.
const MAX_STRING: usize = i16::MAX as usize;

/// A position in an encoded message at which the sender must insert record batches that are not in
/// the buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The index in the write buffer at which the separately sent bytes belong.
    pub at: usize,
    /// The number of bytes to insert when the message is sent.
    pub len: u32,
    /// Identifies the record batches to insert at this position when the message is sent: the token
    /// of [`Records::External`].
    pub token: u64,
}

/// The buffer that messages are encoded into.
#[derive(Debug, Default)]
pub struct Writer {
    bytes: Vec<u8>,
    gaps: Vec<Gap>,
    throttle_time_at: Option<usize>,
    error: Option<EncodeError>,
}

impl Writer {
    /// An empty writer.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// An empty writer with room for `bytes`.
    #[must_use]
    pub fn with_capacity(bytes: usize) -> Self {
        Self { bytes: Vec::with_capacity(bytes), ..Self::default() }
    }

    /// A writer that appends to `bytes`, so that a buffer can be used again.
    #[must_use]
    pub fn append_to(bytes: Vec<u8>) -> Self {
        Self { bytes, ..Self::default() }
    }

    /// The first encoding error, if any.
    #[must_use]
    pub fn error(&self) -> Option<EncodeError> {
        self.error
    }

    /// The number of bytes in the buffer, excluding external record batches.
    #[must_use]
    pub fn len(&self) -> usize {
        self.bytes.len()
    }

    /// True while nothing was written.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty() && self.gaps.is_empty()
    }

    /// The bytes encoded so far, excluding external record batches.
    #[must_use]
    pub fn as_slice(&self) -> &[u8] {
        &self.bytes
    }

    /// The positions in the encoded message at which separately sent bytes, such as record batches,
    /// are to be inserted, in ascending order.
    #[must_use]
    pub fn gaps(&self) -> &[Gap] {
        &self.gaps
    }

    /// The buffer position of the last encoded `throttle_time_ms` field.
    #[must_use]
    pub fn throttle_time_at(&self) -> Option<usize> {
        self.throttle_time_at
    }

    /// The total size of the external record batches, which are not in the buffer.
    #[must_use]
    pub fn external_len(&self) -> u64 {
        self.gaps.iter().map(|gap| u64::from(gap.len)).sum()
    }

    /// Returns the encoded bytes of a message that has no external record batches.
    ///
    /// # Panics
    /// If the message has gaps: use [`Writer::into_parts`].
    #[must_use]
    pub fn into_bytes(self) -> Vec<u8> {
        assert!(self.gaps.is_empty(), "a message with gaps is not its bytes");
        self.bytes
    }

    /// Returns the encoded bytes, and the positions at which external record batches must be
    /// inserted.
    #[must_use]
    pub fn into_parts(self) -> (Vec<u8>, Vec<Gap>) {
        (self.bytes, self.gaps)
    }

    /// Begins a frame: four bytes for the length of what follows. Gives the position for
    /// [`Writer::end_frame`].
    pub fn begin_frame(&mut self) -> usize {
        let at = self.bytes.len();
        self.i32(0);
        at
    }

    /// Writes the length prefix of the frame that began at `at`. The length includes external
    /// record batches.
    pub fn end_frame(&mut self, at: usize) {
        let external: u64 =
            self.gaps.iter().filter(|gap| gap.at > at).map(|gap| u64::from(gap.len)).sum();
        let length = (self.bytes.len() - at - 4) as u64 + external;
        match i32::try_from(length) {
            Ok(length) => self.bytes[at..at + 4].copy_from_slice(&length.to_be_bytes()),
            Err(_) => self.fail(EncodeError::TooLong),
        }
    }

    /// Records an encoding error, unless there is an earlier one.
    #[cold]
    pub(crate) fn fail(&mut self, error: EncodeError) {
        self.error.get_or_insert(error);
    }

    /// If `holds` is false, records an encoding error saying that this message version does not
    /// support `field`.
    pub(crate) fn require(&mut self, holds: bool, field: &'static str) {
        if !holds {
            self.fail(EncodeError::NotInVersion(field));
        }
    }

    /// Writes bytes without a length prefix.
    pub fn raw(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Records that `len` bytes belong at the current position, without writing them. The sender
    /// inserts them later, and identifies them by `token`.
    pub fn external(&mut self, len: u32, token: u64) {
        self.gaps.push(Gap { at: self.bytes.len(), len, token });
    }

    /// Writes a BOOLEAN.
    pub fn bool(&mut self, value: bool) {
        self.bytes.push(u8::from(value));
    }

    /// Writes an INT8.
    pub fn i8(&mut self, value: i8) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes an INT16.
    pub fn i16(&mut self, value: i16) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes a UINT16.
    pub fn u16(&mut self, value: u16) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes an INT32.
    pub fn i32(&mut self, value: i32) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes `throttle_time_ms` and records its position, so that it can be overwritten later; see
    /// [`Writer::throttle_time_at`].
    pub(crate) fn throttle_time(&mut self, value: i32) {
        self.throttle_time_at = Some(self.bytes.len());
        self.i32(value);
    }

    /// Writes a UINT32.
    pub fn u32(&mut self, value: u32) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes an INT64.
    pub fn i64(&mut self, value: i64) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes a FLOAT64.
    pub fn f64(&mut self, value: f64) {
        self.raw(&value.to_be_bytes());
    }

    /// Writes a UUID.
    pub fn uuid(&mut self, value: Uuid) {
        self.raw(&value.to_bytes());
    }

    /// Writes an unsigned varint: one to five bytes with seven bits each, lowest first.
    pub fn unsigned_varint(&mut self, value: u32) {
        if value < 0x80 {
            return self.bytes.push(value as u8);
        }
        let (bytes, len) = varint(value);
        self.raw(&bytes[..len]);
    }

    /// Writes the length prefix of bytes or an array.
    fn length(&mut self, compact: bool, length: usize) {
        match i32::try_from(length) {
            Ok(length) if length < i32::MAX && compact => {
                self.unsigned_varint(length.cast_unsigned() + 1)
            }
            Ok(length) if length < i32::MAX => self.i32(length),
            _ => self.fail(EncodeError::TooLong),
        }
    }

    /// Writes the length prefix of null bytes or a null array; an error unless `nullable`.
    fn null(&mut self, compact: bool, nullable: bool) {
        match (nullable, compact) {
            (false, _) => self.fail(EncodeError::Null),
            (_, true) => self.raw(&[0]),
            (_, false) => self.i32(-1),
        }
    }

    /// Writes a length-prefixed string.
    pub fn string(&mut self, compact: bool, text: &str) {
        match i16::try_from(text.len()) {
            Ok(length) if !compact => self.i16(length),
            Ok(length) => self.unsigned_varint(u32::from(length.cast_unsigned()) + 1),
            Err(_) => return self.fail(EncodeError::StringTooLong),
        }
        debug_assert!(text.len() <= MAX_STRING);
        self.raw(text.as_bytes());
    }

    /// Writes a string or null; null is an error unless `nullable`.
    pub fn nullable_string(&mut self, compact: bool, nullable: bool, text: Option<&str>) {
        match text {
            Some(text) => self.string(compact, text),
            None if compact || !nullable => self.null(compact, nullable),
            None => self.i16(-1),
        }
    }

    /// Writes length-prefixed bytes.
    pub fn bytes(&mut self, compact: bool, bytes: &[u8]) {
        self.length(compact, bytes.len());
        self.raw(bytes);
    }

    /// Writes a byte array or null; null is an error unless `nullable`.
    pub fn nullable_bytes(&mut self, compact: bool, nullable: bool, bytes: Option<&[u8]>) {
        match bytes {
            Some(bytes) => self.bytes(compact, bytes),
            None => self.null(compact, nullable),
        }
    }

    /// Writes a records field. For external batches, records the position at which they must be
    /// inserted.
    pub fn records(&mut self, compact: bool, nullable: bool, records: &Records) {
        match records {
            Records::Null => self.null(compact, nullable),
            Records::Bytes(bytes) => self.bytes(compact, bytes),
            Records::External { len, token } => {
                self.length(compact, *len as usize);
                self.external(*len, *token);
            }
            Records::InPlace { .. } => self.fail(EncodeError::RecordsElsewhere),
        }
    }

    pub(crate) fn array<T>(
        &mut self,
        compact: bool,
        elements: &[T],
        version: i16,
        put: fn(&T, &mut Writer, i16),
    ) {
        self.length(compact, elements.len());
        for element in elements {
            put(element, self, version);
        }
    }

    /// Writes an array or null; null is an error unless `nullable`.
    pub(crate) fn nullable_array<T>(
        &mut self,
        compact: bool,
        nullable: bool,
        elements: Option<&[T]>,
        version: i16,
        put: fn(&T, &mut Writer, i16),
    ) {
        match elements {
            Some(elements) => self.array(compact, elements, version, put),
            None => self.null(compact, nullable),
        }
    }

    /// Writes a nullable struct, preceded by a presence byte.
    pub(crate) fn nullable<T>(
        &mut self,
        nullable: bool,
        structure: Option<&T>,
        version: i16,
        put: fn(&T, &mut Writer, i16),
    ) {
        match structure {
            Some(structure) => {
                self.i8(1);
                put(structure, self, version);
            }
            None if nullable => self.i8(-1),
            None => self.fail(EncodeError::Null),
        }
    }

    /// Writes a nullable struct in a tagged field. It is preceded by a varint, which is zero for
    /// null.
    pub(crate) fn nullable_tagged<T>(
        &mut self,
        structure: Option<&T>,
        version: i16,
        put: fn(&T, &mut Writer, i16),
    ) {
        match structure {
            Some(structure) => {
                self.i8(1);
                put(structure, self, version);
            }
            None => self.i8(0),
        }
    }

    /// Writes an empty tagged fields section.
    pub(crate) fn no_tags(&mut self) {
        self.raw(&[0]);
    }

    /// Begins a section of tagged fields.
    pub(crate) fn tags(&mut self) -> TagsOut {
        let at = self.bytes.len();
        self.raw(&[0]);
        TagsOut { at, count: 0, content: 0 }
    }
}

/// A section of tagged fields that is being written. Fields must come in the order of tags.
pub(crate) struct TagsOut {
    at: usize,
    count: u8,
    content: usize,
}

impl TagsOut {
    /// Begins a tagged field.
    pub(crate) fn open(&mut self, w: &mut Writer, tag: u32) {
        self.count += 1;
        w.unsigned_varint(tag);
        w.raw(&[0]);
        self.content = w.bytes.len();
    }

    /// Ends a tagged field: writes its length into the reserved byte, and inserts more bytes if the
    /// varint needs them.
    pub(crate) fn close(&mut self, w: &mut Writer) {
        let length = w.bytes.len() - self.content;
        let Ok(length) = u32::try_from(length) else { return w.fail(EncodeError::TooLong) };
        let (bytes, len) = varint(length);
        w.bytes[self.content - 1] = bytes[0];
        if len > 1 {
            w.bytes.splice(self.content..self.content, bytes[1..len].iter().copied());
            debug_assert!(
                w.gaps.last().is_none_or(|gap| gap.at < self.content),
                "no tagged field has records"
            );
        }
    }

    /// Ends the tagged fields section by writing its field count. The one reserved byte suffices,
    /// because every message has fewer than 128 tagged fields.
    pub(crate) fn finish(self, w: &mut Writer) {
        w.bytes[self.at] = self.count;
    }
}

/// Encodes a varint; returns the buffer and the encoded length.
fn varint(mut value: u32) -> ([u8; 5], usize) {
    let mut bytes = [0; 5];
    let mut len = 0;
    while value >= 0x80 {
        bytes[len] = (value & 0x7f) as u8 | 0x80;
        value >>= 7;
        len += 1;
    }
    bytes[len] = value as u8;
    (bytes, len + 1)
}
