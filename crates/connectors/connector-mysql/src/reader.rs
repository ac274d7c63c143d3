//! Reads the fields of a binlog event or a binary JSON document. Each method returns None at the
//! end of the bytes.

#[derive(Clone, Copy, Debug)]
pub struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    pub fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    pub fn rest(self) -> &'a [u8] {
        self.0
    }

    pub fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    pub fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    pub fn little_endian(&mut self, bytes: usize) -> Option<u64> {
        Some(self.take(bytes)?.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    pub fn big_endian(&mut self, bytes: usize) -> Option<u64> {
        Some(self.take(bytes)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    /// The protocol's length-encoded integer.
    pub fn length(&mut self) -> Option<usize> {
        let length = match self.byte()? {
            0xfc => self.little_endian(2)?,
            0xfd => self.little_endian(3)?,
            0xfe => self.little_endian(8)?,
            small => small.into(),
        };
        length.try_into().ok()
    }

    /// Reads a byte string whose length prefix is a length-encoded integer.
    pub fn string(&mut self) -> Option<&'a [u8]> {
        self.length().and_then(|length| self.take(length))
    }

    /// Reads a byte string with a length prefix of `width` bytes.
    pub fn prefixed(&mut self, width: usize) -> Option<&'a [u8]> {
        self.little_endian(width).and_then(|length| self.take(length as usize))
    }
}
