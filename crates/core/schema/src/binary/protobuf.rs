//! Protobuf's wire format: a message is a sequence of tags, each with a field number and a wire
//! type, and their values.

use super::{DecodeError, Strictness, read_varint, take, write_varint};
use crate::limits::{MAX_FIELD_NUMBER, MAX_MESSAGE_DEPTH};
use crate::record::{above_limit, stop};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WireType {
    Varint = 0,
    Fixed64 = 1,
    Delimited = 2,
    StartGroup = 3,
    EndGroup = 4,
    Fixed32 = 5,
}

/// An undecoded Protobuf field value: `bits` holds a number, and `bytes` any other value.
/// `Raw::default()` decodes to the default value of every Protobuf type.
#[derive(Clone, Copy, Debug, Default)]
pub struct Raw<'a> {
    pub bits: u64,
    pub bytes: &'a [u8],
}

impl WireType {
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::Varint => "a varint",
            Self::Fixed64 => "a fixed 64-bit value",
            Self::Delimited => "a length-delimited value",
            Self::StartGroup => "a group",
            Self::EndGroup => "the end of a group",
            Self::Fixed32 => "a fixed 32-bit value",
        }
    }
}

/// One occurrence of a field in a message.
#[derive(Clone, Copy, Debug)]
pub struct Occurrence<'a> {
    pub number: u64,
    pub wire_type: WireType,
    pub value: Raw<'a>,
}

/// Reads the fields of one message, or the values of a packed field.
pub struct Reader<'a> {
    pub(crate) rest: &'a [u8],
    /// The message's nesting depth, which limits the nesting of groups inside it.
    pub(crate) depth: usize,
    strictness: Strictness,
}

impl<'a> Reader<'a> {
    pub fn new(bytes: &'a [u8], strictness: Strictness) -> Self {
        Self { rest: bytes, depth: 0, strictness }
    }

    /// Reads the next field; `None` at the end of the message.
    pub fn next_field(&mut self) -> Result<Option<Occurrence<'a>>, DecodeError> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        let (number, wire_type) = self.tag()?;
        Ok(Some(Occurrence { number, wire_type, value: self.value(number, wire_type)? }))
    }

    /// Reads the next value of a packed field; `None` at its end.
    pub fn next_packed(&mut self, wire_type: WireType) -> Result<Option<Raw<'a>>, DecodeError> {
        (!self.rest.is_empty()).then(|| self.value(0, wire_type)).transpose()
    }

    fn varint(&mut self) -> Result<u64, DecodeError> {
        read_varint(&mut self.rest, self.strictness)
    }

    pub(crate) fn tag(&mut self) -> Result<(u64, WireType), DecodeError> {
        let tag = self.varint()?;
        let wire_type = match tag & 7 {
            0 => WireType::Varint,
            1 => WireType::Fixed64,
            2 => WireType::Delimited,
            3 => WireType::StartGroup,
            4 => WireType::EndGroup,
            5 => WireType::Fixed32,
            other => return Err(stop(format_args!("a tag has the unknown wire type {other}"))),
        };
        let number = tag >> 3;
        if self.strictness == Strictness::Strict && !(1..=MAX_FIELD_NUMBER as u64).contains(&number)
        {
            return Err(stop(format_args!("a tag has the invalid field number {number}")));
        }
        Ok((number, wire_type))
    }

    /// Reads the value after a field tag. A group's value is the bytes up to its end tag.
    pub(crate) fn value(
        &mut self,
        number: u64,
        wire_type: WireType,
    ) -> Result<Raw<'a>, DecodeError> {
        let little_endian =
            |bytes: &[u8]| bytes.iter().rev().fold(0, |bits, byte| bits << 8 | u64::from(*byte));
        let (bits, bytes): (u64, &[u8]) = match wire_type {
            WireType::Varint => (self.varint()?, &[]),
            WireType::Fixed64 => (little_endian(take(&mut self.rest, 8)?), &[]),
            WireType::Fixed32 => (little_endian(take(&mut self.rest, 4)?), &[]),
            WireType::Delimited => {
                let length = usize::try_from(self.varint()?).unwrap_or(usize::MAX);
                (0, take(&mut self.rest, length)?)
            }
            WireType::StartGroup => (0, self.group(number)?),
            WireType::EndGroup => {
                return Err(stop(format_args!("the group {number} ends without having started")));
            }
        };
        Ok(Raw { bits, bytes })
    }

    fn group(&mut self, group: u64) -> Result<&'a [u8], DecodeError> {
        let mut inner = Self { depth: deeper(self.depth)?, ..*self };
        loop {
            let content = &self.rest[..self.rest.len() - inner.rest.len()];
            match inner.tag()? {
                (number, WireType::EndGroup) if number == group => {
                    self.rest = inner.rest;
                    return Ok(content);
                }
                (number, wire_type) => inner.value(number, wire_type)?,
            };
        }
    }
}

pub fn write_tag(out: &mut Vec<u8>, number: u64, wire_type: WireType) {
    write_varint(out, number << 3 | wire_type as u64);
}

pub fn write_bits(out: &mut Vec<u8>, wire_type: WireType, bits: u64) {
    match wire_type {
        WireType::Fixed32 => out.extend((bits as u32).to_le_bytes()),
        WireType::Fixed64 => out.extend(bits.to_le_bytes()),
        _ => write_varint(out, bits),
    }
}

/// Writes a length-delimited field, whose content `write` appends.
pub fn write_delimited<E>(
    out: &mut Vec<u8>,
    number: u64,
    write: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<(), E> {
    write_tag(out, number, WireType::Delimited);
    let start = out.len();
    write(out)?;
    let length = out.len() - start;
    write_varint(out, length as u64);
    out[start..].rotate_left(length);
    Ok(())
}

/// Writes a group, whose fields `write` appends.
pub fn write_group<E>(
    out: &mut Vec<u8>,
    number: u64,
    write: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<(), E> {
    write_tag(out, number, WireType::StartGroup);
    write(out)?;
    write_tag(out, number, WireType::EndGroup);
    Ok(())
}

/// Writes a field with a string or bytes.
pub fn write_bytes(out: &mut Vec<u8>, number: u64, bytes: &[u8]) {
    write_tag(out, number, WireType::Delimited);
    write_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

/// Returns the nesting depth `depth + 1`, or an error if that exceeds the limit for nested Protobuf
/// messages.
pub(crate) fn deeper(depth: usize) -> Result<usize, DecodeError> {
    if depth >= MAX_MESSAGE_DEPTH {
        return Err(above_limit(format_args!(
            "its messages are nested more than {MAX_MESSAGE_DEPTH} levels deep"
        )));
    }
    Ok(depth + 1)
}
