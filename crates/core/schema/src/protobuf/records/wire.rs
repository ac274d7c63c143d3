//! The wire format: a message is a sequence of tags, each with a field number and a wire type, and their values.

use super::{Encoding, Integer, Kind, deeper};
use crate::protobuf::ast::MAX_FIELD_NUMBER;
use crate::record::{Walked, from_zigzag, read_varint, stop, take, to_zigzag, write_varint};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WireType {
    Varint = 0,
    Fixed64 = 1,
    Delimited = 2,
    StartGroup = 3,
    EndGroup = 4,
    Fixed32 = 5,
}

/// A value on the wire: `bits` for a number, `bytes` otherwise. The default is the default value of every type.
#[derive(Clone, Copy, Debug, Default)]
pub struct Raw<'a> {
    pub bits: u64,
    pub bytes: &'a [u8],
}

impl WireType {
    pub fn describe(self) -> &'static str {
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

impl Kind {
    pub fn wire_type(&self) -> WireType {
        match self {
            Self::Float | Self::Integer(Integer { encoding: Encoding::Fixed, is_64_bits: false, .. }) => {
                WireType::Fixed32
            }
            Self::Double | Self::Integer(Integer { encoding: Encoding::Fixed, .. }) => WireType::Fixed64,
            Self::Integer(_) | Self::Bool | Self::Enum(_) => WireType::Varint,
            Self::String { .. } | Self::Bytes | Self::Message(_) | Self::Undefined(_) => WireType::Delimited,
            Self::Group(_) => WireType::StartGroup,
        }
    }

    pub fn is_packable(&self) -> bool {
        !matches!(self.wire_type(), WireType::Delimited | WireType::StartGroup)
    }
}

impl Integer {
    /// As in Google's parsers, a varint that is too long for 32 bits is truncated.
    pub fn decode(self, bits: u64) -> i128 {
        let bits = if self.is_64_bits { bits } else { bits & u64::from(u32::MAX) };
        match (self.encoding, self.is_signed, self.is_64_bits) {
            (Encoding::Zigzag, ..) => from_zigzag(bits).into(),
            (_, true, true) => (bits as i64).into(),
            (_, true, false) => (bits as i32).into(),
            (_, false, _) => bits.into(),
        }
    }

    /// `None` if the number is outside the type.
    pub fn encode(self, number: i128) -> Option<u64> {
        let bits = if self.encoding == Encoding::Zigzag { to_zigzag(number as i64) } else { number as u64 };
        (self.decode(bits) == number).then_some(bits)
    }
}

pub fn read_tag(rest: &mut &[u8]) -> Walked<(u64, WireType)> {
    let tag = read_varint(rest)?;
    let wire_type = match tag & 7 {
        0 => WireType::Varint,
        1 => WireType::Fixed64,
        2 => WireType::Delimited,
        3 => WireType::StartGroup,
        4 => WireType::EndGroup,
        5 => WireType::Fixed32,
        other => return Err(stop(format_args!("a tag has the unknown wire type {other}"))),
    };
    match tag >> 3 {
        number if (1..=MAX_FIELD_NUMBER as u64).contains(&number) => Ok((number, wire_type)),
        number => Err(stop(format_args!("a tag has the invalid field number {number}"))),
    }
}

/// The value after a tag. That of a group is the bytes up to its end tag. `depth` is that of the message around it.
pub fn read_value<'a>(
    rest: &mut &'a [u8],
    number: u64,
    wire_type: WireType,
    depth: usize,
) -> Walked<Raw<'a>> {
    let little_endian = |bytes: &[u8]| bytes.iter().rev().fold(0, |bits, byte| bits << 8 | u64::from(*byte));
    let (bits, bytes): (u64, &[u8]) = match wire_type {
        WireType::Varint => (read_varint(rest)?, &[]),
        WireType::Fixed64 => (little_endian(take(rest, 8)?), &[]),
        WireType::Fixed32 => (little_endian(take(rest, 4)?), &[]),
        WireType::Delimited => {
            let length = usize::try_from(read_varint(rest)?).unwrap_or(usize::MAX);
            (0, take(rest, length)?)
        }
        WireType::StartGroup => (0, read_group(rest, number, deeper(depth)?)?),
        WireType::EndGroup => {
            return Err(stop(format_args!("the group {number} ends without having started")));
        }
    };
    Ok(Raw { bits, bytes })
}

fn read_group<'a>(rest: &mut &'a [u8], group: u64, depth: usize) -> Walked<&'a [u8]> {
    let all = *rest;
    loop {
        let content = &all[..all.len() - rest.len()];
        match read_tag(rest)? {
            (number, WireType::EndGroup) if number == group => return Ok(content),
            (number, wire_type) => read_value(rest, number, wire_type, depth)?,
        };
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
pub fn write_delimited(out: &mut Vec<u8>, number: u64, write: impl FnOnce(&mut Vec<u8>) -> Walked) -> Walked {
    write_tag(out, number, WireType::Delimited);
    let start = out.len();
    write(out)?;
    let length = out.len() - start;
    write_varint(out, length as u64);
    out[start..].rotate_left(length);
    Ok(())
}
