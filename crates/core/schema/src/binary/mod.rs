//! The binary encodings of Avro and Protobuf, for programs that have their own data model.
//! [`RecordCodec`](crate::RecordCodec) uses the same readers and writers.

pub mod avro;
pub mod protobuf;

pub use crate::record::Stop as DecodeError;
use crate::record::stop;

/// How a decoder handles bytes that no correct encoder produces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strictness {
    Strict,
    /// Accepts malformed input that can still be decoded: excess bits in a number, a boolean above
    /// 1, a string that is not UTF-8, a wrong block size, and an invalid field number. It also
    /// raises the limit on how many zero-length values a short record may contain.
    Lenient,
}

/// Appends a number in groups of seven bits, the lowest first.
#[inline]
pub fn write_varint(out: &mut Vec<u8>, mut bits: u64) {
    while bits >= 0x80 {
        out.push(bits as u8 | 0x80);
        bits >>= 7;
    }
    out.push(bits as u8);
}

#[inline]
pub fn read_varint(rest: &mut &[u8], strictness: Strictness) -> Result<u64, DecodeError> {
    let mut bits = 0;
    for shift in (0..64).step_by(7) {
        let byte = *rest.split_off_first().ok_or_else(|| stop("it ends in or before a number"))?;
        if shift == 63 && byte > 1 && strictness == Strictness::Strict {
            break;
        }
        bits |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(bits);
        }
    }
    Err(stop("a number has more than 64 bits"))
}

#[inline]
pub fn to_zigzag(number: i64) -> u64 {
    (number << 1 ^ number >> 63) as u64
}

#[inline]
pub fn from_zigzag(bits: u64) -> i64 {
    (bits >> 1) as i64 ^ -((bits & 1) as i64)
}

fn take<'a>(rest: &mut &'a [u8], length: usize) -> Result<&'a [u8], DecodeError> {
    let available = rest.len();
    rest.split_off(..length)
        .ok_or_else(|| stop(format_args!("it ends {} bytes too early", length - available)))
}
