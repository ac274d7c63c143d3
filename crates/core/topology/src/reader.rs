//! A reader for the big-endian fields of Kafka Streams' internal serialization formats.

/// Reads from the front of a slice. Each method returns `None` if the bytes are truncated or
/// invalid.
pub(crate) struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    pub fn bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    pub fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.bytes(N)?.try_into().ok()
    }

    pub fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_be_bytes)
    }

    pub fn i32(&mut self) -> Option<i32> {
        self.array().map(i32::from_be_bytes)
    }

    pub fn i64(&mut self) -> Option<i64> {
        self.array().map(i64::from_be_bytes)
    }

    /// Reads a non-null byte string with a 4-byte length prefix.
    pub fn sized(&mut self) -> Option<&'a [u8]> {
        self.nullable()?
    }

    /// Reads a byte string with a 4-byte length prefix. A length of −1 means null.
    pub fn nullable(&mut self) -> Option<Option<&'a [u8]>> {
        match self.i32()? {
            -1 => Some(None),
            length => self.bytes(usize::try_from(length).ok()?).map(Some),
        }
    }

    /// Reads a length encoded as a zigzag varint; `None` if it is negative or malformed.
    pub fn varint_length(&mut self) -> Option<usize> {
        let mut zigzag = 0;
        for shift in (0..35).step_by(7) {
            let byte = self.u8()?;
            zigzag |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return usize::try_from(zigzag >> 1).ok().filter(|_| zigzag & 1 == 0);
            }
        }
        None
    }
}

/// Writes a byte string with a 4-byte length prefix, which is −1 for null. The inverse of
/// [`Reader::nullable`].
pub(crate) fn put_nullable(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    out.extend_from_slice(&bytes.map_or(-1, |bytes| bytes.len() as i32).to_be_bytes());
    out.extend_from_slice(bytes.unwrap_or_default());
}

/// Writes a length as a zigzag varint. The inverse of [`Reader::varint_length`].
pub(crate) fn put_varint_length(out: &mut Vec<u8>, length: usize) {
    let mut zigzag = (length as u64) << 1;
    while zigzag >= 0x80 {
        out.push(zigzag as u8 | 0x80);
        zigzag >>= 7;
    }
    out.push(zigzag as u8);
}
