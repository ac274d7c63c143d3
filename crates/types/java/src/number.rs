//! Numbers as Java prints and parses them.

use std::fmt;
use std::str::FromStr;

/// Prints an `f32` or `f64` as `Double.toString` does since Java 19: with the fewest digits that
/// identify it.
pub struct FloatText<T>(pub T);

impl<T: Copy + Into<f64> + fmt::Debug + fmt::UpperExp> fmt::Display for FloatText<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let wide: f64 = self.0.into();
        if wide.is_infinite() {
            return formatter.write_str(if wide > 0.0 { "Infinity" } else { "-Infinity" });
        }
        if wide.is_nan() || wide == 0.0 || (1e-3..1e7).contains(&wide.abs()) {
            return write!(formatter, "{:?}", self.0);
        }
        let text = format!("{:E}", self.0);
        formatter.write_str(&if text.contains('.') { text } else { text.replace('E', ".0E") })
    }
}

/// Parses a number like Java's `Double.parseDouble` and `Float.parseFloat`, but does not accept
/// hexadecimal notation.
#[must_use]
pub fn parse_float<T: FromStr>(text: &str) -> Option<T> {
    let text = text.trim();
    match text.trim_start_matches(['+', '-']) {
        "NaN" | "Infinity" => text.parse().ok(),
        digits if digits.starts_with(|first: char| first.is_ascii_digit() || first == '.') => {
            text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text).parse().ok()
        }
        _ => None,
    }
}

/// `BigDecimal.toString`, which uses an exponent for a negative scale and for very small numbers.
/// `digits` is the magnitude of the unscaled value, without leading zeros.
#[must_use]
pub fn big_decimal_text(is_negative: bool, digits: &str, scale: i64) -> String {
    let mut text = String::with_capacity(digits.len() + 8);
    text.extend(is_negative.then_some('-'));
    let exponent = digits.len() as i64 - 1 - scale;
    if (-6..0).contains(&exponent) {
        text.extend(["0.", &"00000"[..(-1 - exponent) as usize], digits]);
        return text;
    }
    let is_plain = scale >= 0 && exponent >= 0;
    let (whole, fraction) = digits.split_at(if is_plain { exponent as usize + 1 } else { 1 });
    text.extend([whole, if fraction.is_empty() { "" } else { "." }, fraction]);
    if is_plain { text } else { format!("{text}E{exponent:+}") }
}
