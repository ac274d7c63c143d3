//! The wire types of compiled fields, and strict reading of tags and values.

use super::{Encoding, Integer, Kind};
use crate::binary::protobuf::Reader;
pub use crate::binary::protobuf::{
    Raw, WireType, write_bits, write_delimited, write_group, write_tag,
};
use crate::binary::{Strictness, from_zigzag, to_zigzag};
use crate::record::Walked;

impl Kind {
    pub fn wire_type(&self) -> WireType {
        match self {
            Self::Float
            | Self::Integer(Integer { encoding: Encoding::Fixed, is_64_bits: false, .. }) => {
                WireType::Fixed32
            }
            Self::Double | Self::Integer(Integer { encoding: Encoding::Fixed, .. }) => {
                WireType::Fixed64
            }
            Self::Integer(_) | Self::Bool | Self::Enum(_) => WireType::Varint,
            Self::String { .. } | Self::Bytes | Self::Message(_) | Self::Undefined(_) => {
                WireType::Delimited
            }
            Self::Group(_) => WireType::StartGroup,
        }
    }

    pub fn is_packable(&self) -> bool {
        !matches!(self.wire_type(), WireType::Delimited | WireType::StartGroup)
    }
}

impl Integer {
    /// Decodes an integer from its wire value. As in Google's parsers, a varint that overflows a
    /// 32-bit type is truncated.
    pub fn decode(self, bits: u64) -> i128 {
        let bits = if self.is_64_bits { bits } else { bits & u64::from(u32::MAX) };
        match (self.encoding, self.is_signed, self.is_64_bits) {
            (Encoding::Zigzag, ..) => from_zigzag(bits).into(),
            (_, true, true) => (bits as i64).into(),
            (_, true, false) => (bits as i32).into(),
            (_, false, _) => bits.into(),
        }
    }

    /// Encodes an integer for the wire; `None` if it is outside the type's range.
    pub fn encode(self, number: i128) -> Option<u64> {
        let bits = if self.encoding == Encoding::Zigzag {
            to_zigzag(number as i64)
        } else {
            number as u64
        };
        (self.decode(bits) == number).then_some(bits)
    }
}

pub fn read_tag(rest: &mut &[u8]) -> Walked<(u64, WireType)> {
    let mut reader = Reader::new(rest, Strictness::Strict);
    let tag = reader.tag()?;
    *rest = reader.rest;
    Ok(tag)
}

/// Reads the value that follows a field tag. `depth` is the nesting depth of the enclosing message.
pub fn read_value<'a>(
    rest: &mut &'a [u8],
    number: u64,
    wire_type: WireType,
    depth: usize,
) -> Walked<Raw<'a>> {
    let mut reader = Reader::new(rest, Strictness::Strict);
    reader.depth = depth;
    let value = reader.value(number, wire_type)?;
    *rest = reader.rest;
    Ok(value)
}
