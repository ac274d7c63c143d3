//! Converts between the text of a decimal and its unscaled integer, which Avro stores in big-endian
//! two's complement. Both directions take quadratic time, so the length of a value is limited.

use crate::value::decimal::Decimal;

/// The most digits in a value, and the largest scale. It is the highest precision that PostgreSQL
/// and Headwater's SQL can declare.
pub const MAX_DIGITS: usize = 1_000;
/// The most bytes in a value. [`MAX_DIGITS`] need 416, and a fixed type can have padding.
const MAX_BYTES: usize = 512;
/// The digits that one step converts. A byte times this power of ten fits 64 bits.
const STEP_DIGITS: usize = 16;
const STEP: u64 = 10_u64.pow(STEP_DIGITS as u32);

/// The JSON number for an unscaled integer. `None` if it has more than `precision` digits.
pub fn print(bytes: &[u8], scale: i64, precision: usize) -> Option<String> {
    let is_negative = *bytes.first().filter(|_| bytes.len() <= MAX_BYTES)? >= 0x80;
    let places = usize::try_from(scale.unsigned_abs()).ok().filter(|it| *it <= MAX_DIGITS)?;

    let mut magnitude = bytes.to_vec();
    if is_negative {
        negate(&mut magnitude);
    }

    let mut reversed = reversed_digits(&mut magnitude);
    if reversed.len() > precision.min(MAX_DIGITS) {
        return None;
    }

    if scale > 0 {
        reversed.resize(reversed.len().max(places + 1), b'0');
        reversed.insert(places, b'.');
    } else {
        let zeros = if reversed.is_empty() { 1 } else { places };
        reversed.splice(..0, std::iter::repeat_n(b'0', zeros));
    }
    reversed.extend(is_negative.then_some(b'-'));
    Some(reversed.into_iter().rev().map(char::from).collect())
}

/// The decimal digits of an unsigned integer, from the last to the first; none for zero.
fn reversed_digits(mut magnitude: &mut [u8]) -> Vec<u8> {
    let mut reversed = Vec::new();

    while let Some(start) = magnitude.iter().position(|byte| *byte != 0) {
        magnitude = &mut magnitude[start..];
        let mut remainder = 0;
        for byte in magnitude.iter_mut() {
            let current = remainder << 8 | u64::from(*byte);
            (*byte, remainder) = ((current / STEP) as u8, current % STEP);
        }

        for _ in 0..STEP_DIGITS {
            reversed.push(b'0' + (remainder % 10) as u8);
            remainder /= 10;
        }
    }

    while reversed.pop_if(|digit| *digit == b'0').is_some() {}
    reversed
}

/// The inverse of [`print`], in `size` bytes or else as few as possible. Returns `None` instead of
/// rounding.
pub fn parse(text: &str, scale: i64, precision: usize, size: Option<usize>) -> Option<Vec<u8>> {
    let number = Decimal::parse(text)?;
    let zeros =
        if number.digits.is_empty() { 0 } else { usize::try_from(number.exponent + scale).ok()? };
    let length = number.digits.len() + zeros;
    if length > precision.min(MAX_DIGITS) || size > Some(MAX_BYTES) {
        return None;
    }

    let mut digits = number.digits.into_bytes();
    digits.resize(length, b'0');
    let mut bytes = vec![0; size.unwrap_or(0).max(length / 2 + 2)];
    for step in digits.chunks(STEP_DIGITS) {
        let factor = 10_u64.pow(step.len() as u32);
        let mut carry = step.iter().fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0'));
        for byte in bytes.iter_mut().rev() {
            carry += u64::from(*byte) * factor;
            (*byte, carry) = (carry as u8, carry >> 8);
        }
    }
    if number.is_negative {
        negate(&mut bytes);
    }

    let is_padding = |pair: &&[u8]| matches!(pair, [0, 0..=0x7f] | [0xff, 0x80..=0xff]);
    let needed = bytes.len() - bytes.windows(2).take_while(is_padding).count();
    let size = Some(size.unwrap_or(needed)).filter(|size| *size >= needed)?;
    Some(bytes.split_off(bytes.len() - size))
}

/// Like [`print`], for a value that has its own scale. A negative scale becomes an exponent, so that
/// [`parse_with_scale`] restores it.
pub fn print_with_scale(bytes: &[u8], scale: i64) -> Option<String> {
    if scale >= 0 {
        return print(bytes, scale, MAX_DIGITS);
    }

    let digits = print(bytes, 0, MAX_DIGITS).filter(|_| -scale <= MAX_DIGITS as i64)?;
    Some(format!("{digits}e{}", -scale))
}

/// The unscaled integer of a number, and the scale with which it is written.
pub fn parse_with_scale(text: &str) -> Option<(Vec<u8>, i64)> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let places = mantissa.split_once('.').map_or(0, |(_, fraction)| fraction.len());
    let scale = places as i64 - i64::from(exponent.parse::<i32>().ok()?);

    let is_within_limit = scale.unsigned_abs() <= MAX_DIGITS as u64;
    Some((parse(text, scale, MAX_DIGITS, None).filter(|_| is_within_limit)?, scale))
}

fn negate(bytes: &mut [u8]) {
    let mut carry = true;
    for byte in bytes.iter_mut().rev() {
        (*byte, carry) = (!*byte).overflowing_add(carry.into());
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn integers_have_the_digits_that_rust_prints() {
        for seed in seeds(2_000) {
            let mut random = Random::new(seed);
            let bytes: [u8; 16] = std::array::from_fn(|_| random.below(256) as u8);
            let number = i128::from_be_bytes(bytes) >> random.below(128);

            let text = number.to_string();
            assert_eq!(print(&number.to_be_bytes(), 0, 39).as_ref(), Some(&text), "seed {seed}");
            assert_eq!(parse(&text, 0, 39, Some(16)), Some(number.to_be_bytes().into()));
        }
    }

    #[test]
    fn a_value_of_any_length_keeps_its_bytes_and_its_scale() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let mut bytes =
                Vec::from_iter((0..=random.below(415)).map(|_| random.below(256) as u8));
            // The first byte must not be padding.
            bytes[0] = bytes[0].clamp(1, 0xfe);
            let scale = random.below(2_001) as i64 - 1_000;

            let text = print(&bytes, scale, MAX_DIGITS).expect("it is within the limits");
            assert_eq!(parse(&text, scale, MAX_DIGITS, None).as_ref(), Some(&bytes), "seed {seed}");
            let text = print_with_scale(&bytes, scale).expect("it is within the limits");
            assert_eq!(parse_with_scale(&text), Some((bytes, scale)), "seed {seed}");
        }
    }
}
