//! Numbers as Java prints and parses them.

use std::str::FromStr;

use bigdecimal::BigDecimal;
use headwater_java::big_decimal_text;
pub use headwater_java::{FloatText, parse_float};

use crate::schema::MAX_SCALE;

/// The maximum length of a decimal, as in Jackson. Parsing takes quadratic time.
const MAX_DECIMAL_LENGTH: usize = 1000;

/// Parses a decimal like Java's `new BigDecimal(text)`, with limits on its length and exponent.
pub fn parse_decimal(text: &str) -> Option<BigDecimal> {
    let is_number = text.len() <= MAX_DECIMAL_LENGTH
        && text.bytes().all(|byte| byte.is_ascii_digit() || b"+-.eE".contains(&byte))
        && text.parse::<f64>().is_ok();
    let decimal = BigDecimal::from_str(Some(text).filter(|_| is_number)?).ok()?;
    (decimal.fractional_digit_count().unsigned_abs() <= u64::from(MAX_SCALE)).then_some(decimal)
}

/// Formats a decimal like Java's `BigDecimal.toString`, which uses an exponent for a negative scale
/// and for very small numbers.
pub fn decimal_text(decimal: &BigDecimal) -> String {
    let (unscaled, scale) = decimal.as_bigint_and_scale();
    let is_negative = unscaled.sign() == bigdecimal::num_bigint::Sign::Minus;
    big_decimal_text(is_negative, &unscaled.magnitude().to_string(), scale)
}

/// `BigDecimal.longValue`: the low 64 bits of the integer part.
pub(crate) fn truncate_decimal(decimal: &BigDecimal) -> i64 {
    let integer = decimal.with_scale(0).into_bigint_and_scale().0;
    let low = integer.iter_u64_digits().next().unwrap_or(0) as i64;
    if integer.sign() == bigdecimal::num_bigint::Sign::Minus { low.wrapping_neg() } else { low }
}
