//! Parses and formats floating-point numbers as Java's `Double` and `Float` do.

use headwater_java::{FloatText, parse_float};

/// Parses a number like Java's `Double.valueOf`, except that hexadecimal notation is unsupported.
pub fn parse_double(text: &str) -> Option<f64> {
    parse_float(text)
}

/// Formats an `f64` as Java's `Double.toString` does.
pub fn double_text(value: f64) -> String {
    FloatText(value).to_string()
}

/// Formats an `f32` as Java's `Float.toString` does.
pub fn float_text(value: f32) -> String {
    FloatText(value).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_formatted_and_parsed_as_in_java() {
        let cases = [
            (0.0, "0.0"),
            (1.0, "1.0"),
            (0.001, "0.001"),
            (0.0001, "1.0E-4"),
            (1e7, "1.0E7"),
            (123.456, "123.456"),
            (1.5e-5, "1.5E-5"),
            (-2.0, "-2.0"),
            (9_999_999.0, "9999999.0"),
        ];
        for (value, text) in cases {
            assert_eq!(double_text(value), text);
            assert_eq!(parse_double(text), Some(value));
        }
        assert_eq!(parse_double("1d"), Some(1.0));
        assert_eq!(parse_double("x"), None);
        assert_eq!(parse_double(""), None);
    }
}
