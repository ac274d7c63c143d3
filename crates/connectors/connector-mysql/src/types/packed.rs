//! Decodes MySQL's packed binary formats for decimals, dates and times, which occur both in binlog
//! rows and in binary JSON documents.

use std::fmt::Write as _;

use headwater_change_events::time::SECOND_US;

use super::DateTime;
use crate::reader::Reader;

pub const TIMESTAMP: u8 = 7;
pub const DATE: u8 = 10;
pub const TIME: u8 = 11;
pub const DATETIME: u8 = 12;
pub const DECIMAL: u8 = 246;

/// The number of bytes in which MySQL's packed DECIMAL format stores a group of 0 to 9 digits,
/// indexed by digit count.
const GROUP_BYTES: [usize; 10] = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4];

/// Decodes a packed DECIMAL: groups of nine digits, counted from the decimal point. The first bit
/// is the inverted sign, and a negative number has all bits inverted.
pub fn decimal(precision: u8, scale: u8, reader: &mut Reader<'_>) -> Option<String> {
    let whole = usize::from(precision.checked_sub(scale)?);
    let scale = usize::from(scale);
    let is_negative = reader.rest().first()? & 0x80 == 0;
    let mut text = String::with_capacity(usize::from(precision) + 3);
    text.push_str(if is_negative { "-0" } else { "0" });
    let units = text.len() - 1;
    let mut sign_bit = 0x80;
    let mut group = |digits: usize, text: &mut String| {
        let mut number = 0u32;
        for byte in reader.take(GROUP_BYTES[digits])? {
            number = number << 8
                | u32::from(
                    if is_negative { !byte } else { *byte } ^ std::mem::take(&mut sign_bit),
                );
        }
        if digits == 0 { Some(()) } else { write!(text, "{number:0digits$}").ok() }
    };
    [whole % 9]
        .into_iter()
        .chain((0..whole / 9).map(|_| 9))
        .try_for_each(|digits| group(digits, &mut text))?;
    let zeros = text[units..text.len() - 1].bytes().take_while(|digit| *digit == b'0').count();
    text.drain(units..units + zeros);
    text.extend((scale > 0).then_some('.'));
    (0..scale / 9).map(|_| 9).chain([scale % 9]).try_for_each(|digits| group(digits, &mut text))?;
    Some(text)
}

/// Decodes a packed TIME to microseconds. It has the hours, six bits each of minutes and seconds,
/// and 24 bits of microseconds.
pub fn time_us(packed: i64) -> i64 {
    let bits = (packed.unsigned_abs() & ((1 << 46) - 1)).cast_signed();
    let seconds = (bits >> 36) * 3600 + (bits >> 30 & 63) * 60 + (bits >> 24 & 63);
    packed.signum() * (seconds * SECOND_US + (bits & 0xff_ffff))
}

/// Decodes a packed DATETIME: `year * 13 + month`, five bits each for the day and the hour, and the
/// rest as in [`time_us`].
pub fn date_time(packed: u64) -> DateTime {
    let months = packed >> 46 & 0x1_ffff;
    let us = time_us((packed & ((1 << 41) - 1)).cast_signed());
    DateTime {
        year: (months / 13) as u16,
        month: (months % 13) as u8,
        day: (packed >> 41 & 31) as u8,
        us,
    }
}
