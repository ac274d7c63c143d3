//! The Protobuf wire format, as far as descriptors use it.

use crate::binary::{self, Strictness, write_varint};

/// The bytes are not a Protobuf message.
#[derive(Debug)]
pub struct Malformed;

/// The fields of one message, in the order of the bytes. Fields of a fixed width are skipped.
#[derive(Default)]
pub struct Fields<'a> {
    varints: Vec<(u64, u64)>,
    slices: Vec<(u64, &'a [u8])>,
}

fn read_varint(bytes: &mut &[u8]) -> Result<u64, Malformed> {
    binary::read_varint(bytes, Strictness::Lenient).map_err(|_| Malformed)
}

fn read_bytes<'a>(bytes: &mut &'a [u8], length: u64) -> Result<&'a [u8], Malformed> {
    bytes.split_off(..usize::try_from(length).map_err(|_| Malformed)?).ok_or(Malformed)
}

impl<'a> Fields<'a> {
    pub fn read(mut bytes: &'a [u8]) -> Result<Self, Malformed> {
        let mut fields = Self::default();
        while !bytes.is_empty() {
            let key = read_varint(&mut bytes)?;
            match (key >> 3, key & 7) {
                (number @ 1.., 0) => fields.varints.push((number, read_varint(&mut bytes)?)),
                (number @ 1.., 2) => {
                    let length = read_varint(&mut bytes)?;
                    fields.slices.push((number, read_bytes(&mut bytes, length)?));
                }
                (1.., 1) => _ = read_bytes(&mut bytes, 8)?,
                (1.., 5) => _ = read_bytes(&mut bytes, 4)?,
                _ => return Err(Malformed),
            }
        }
        Ok(fields)
    }

    fn slices(&self, number: u64) -> impl DoubleEndedIterator<Item = &'a [u8]> {
        self.slices.iter().filter(move |(it, _)| *it == number).map(|(_, bytes)| *bytes)
    }

    pub fn varint(&self, number: u64) -> Option<u64> {
        self.varints.iter().rev().find(|(it, _)| *it == number).map(|(_, value)| *value)
    }

    /// Reads the values of a repeated varint field, whether packed or unpacked.
    pub fn varints(&self, number: u64) -> Result<Vec<u64>, Malformed> {
        let mut values: Vec<u64> =
            self.varints.iter().filter(|(it, _)| *it == number).map(|(_, value)| *value).collect();
        for mut packed in self.slices(number) {
            while !packed.is_empty() {
                values.push(read_varint(&mut packed)?);
            }
        }
        Ok(values)
    }

    pub fn int32(&self, number: u64) -> i32 {
        self.varint(number).unwrap_or(0) as i32
    }

    pub fn flag(&self, number: u64) -> bool {
        self.varint(number).is_some_and(|value| value != 0)
    }

    pub fn strings(&self, number: u64) -> impl DoubleEndedIterator<Item = String> {
        self.slices(number).map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    pub fn string(&self, number: u64) -> Option<String> {
        self.strings(number).next_back()
    }

    /// Reads a nested message. An absent message is read as one without fields.
    pub fn message(&self, number: u64) -> Result<Self, Malformed> {
        Self::read(self.slices(number).next_back().unwrap_or_default())
    }

    pub fn messages<T, E: From<Malformed>>(
        &self,
        number: u64,
        mut convert: impl FnMut(&Self) -> Result<T, E>,
    ) -> Result<Vec<T>, E> {
        // Use a loop instead of `collect`, which takes kilobytes of stack per nested message in a
        // debug build.
        let mut converted = Vec::new();
        for bytes in self.slices(number) {
            converted.push(convert(&Self::read(bytes)?)?);
        }
        Ok(converted)
    }
}

/// A message that is being written. Its fields come out in the order of their numbers, as from a
/// generated class.
#[derive(Default)]
pub struct Writer(Vec<(u64, Vec<u8>)>);

impl Writer {
    /// Starts encoding a Protobuf descriptor message by writing `name` as field 1, which is the
    /// name in every kind of descriptor.
    pub fn named(name: &str) -> Self {
        let mut writer = Self::default();
        writer.string(1, name);
        writer
    }

    fn field(&mut self, number: u64, wire_type: u64, varint: u64, payload: &[u8]) {
        let mut bytes = Vec::new();
        write_varint(&mut bytes, number << 3 | wire_type);
        write_varint(&mut bytes, varint);
        bytes.extend_from_slice(payload);
        self.0.push((number, bytes));
    }

    pub fn varint(&mut self, number: u64, value: u64) {
        self.field(number, 0, value, &[]);
    }

    pub fn int32(&mut self, number: u64, value: i32) {
        self.varint(number, i64::from(value) as u64);
    }

    pub fn string(&mut self, number: u64, text: &str) {
        self.field(number, 2, text.len() as u64, text.as_bytes());
    }

    /// Writes a nested message, unless it has no fields.
    pub fn message(&mut self, number: u64, message: Self) {
        if !message.0.is_empty() {
            let bytes = message.finish();
            self.field(number, 2, bytes.len() as u64, &bytes);
        }
    }

    pub fn finish(mut self) -> Vec<u8> {
        self.0.sort_by_key(|(number, _)| *number);
        self.0.into_iter().map(|(_, bytes)| bytes).collect::<Vec<_>>().concat()
    }
}
