//! Floating-point numbers as Java prints and parses them.

use std::fmt;
use std::str::FromStr;

/// Prints an `f32` or `f64` as `Double.toString` does since Java 19: with the fewest digits that identify it.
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

/// `Double.parseDouble` and `Float.parseFloat`, without hexadecimal numbers.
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
