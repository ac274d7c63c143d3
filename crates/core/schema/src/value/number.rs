//! Numbers as Java prints them.

use std::str::FromStr;

use headwater_java::big_decimal_text;

use super::Value;

/// Converts a `float` to JSON using its shortest decimal form, so that 0.1 does not become
/// 0.10000000149011612.
pub fn java_float(number: f32) -> Value {
    Value::double(number.to_string().parse().unwrap_or(f64::NAN))
}

/// The inverse of [`Value::double`] and [`java_float`]. `None` also for a number that is too large
/// for `T`.
pub fn as_float<T: FromStr + Copy + Into<f64>>(value: &Value) -> Option<T> {
    match value {
        Value::Number(digits) => {
            digits.parse().ok().filter(|number: &T| (*number).into().is_finite())
        }
        Value::String(text) if matches!(text.as_str(), "NaN" | "Infinity" | "-Infinity") => {
            text.parse().ok()
        }
        _ => None,
    }
}

/// Reformats a JSON number as Jackson would, by parsing it as an integer or a `double` and printing
/// it again.
pub fn through_double(digits: &str) -> Value {
    match digits.parse() {
        Ok(number) if digits.contains(['.', 'e', 'E']) => Value::double(number),
        _ if digits == "-0" => Value::Number("0".to_owned()),
        _ => Value::Number(digits.to_owned()),
    }
}

/// Reformats a JSON number as Java's `BigDecimal.toString` would print it. The digits are
/// preserved, but it may switch between plain and scientific notation.
pub fn through_big_decimal(written: &str) -> Value {
    let (mantissa, exponent) = written.split_once(['e', 'E']).unwrap_or((written, "0"));
    let Ok(exponent) = exponent.parse::<i32>() else { return Value::Number(written.to_owned()) };
    let unsigned = mantissa.trim_start_matches('-');
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let all_digits = format!("{whole}{fraction}");
    let scale = fraction.len() as i64 - i64::from(exponent);
    Value::Number(match all_digits.trim_start_matches('0') {
        "" => big_decimal_text(false, "0", scale),
        digits => big_decimal_text(mantissa.starts_with('-'), digits, scale),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_print_as_in_java() {
        for (written, printed) in [
            ("1.50", "1.50"),
            ("-120", "-120"),
            ("-0.0", "0.0"),
            ("1e3", "1E+3"),
            ("12.5e1", "125"),
            ("12.5e2", "1.25E+3"),
            ("1.5e-6", "0.0000015"),
            ("0.00000010", "1.0E-7"),
        ] {
            assert_eq!(through_big_decimal(written).to_string(), printed);
        }
    }

    #[test]
    fn doubles_print_as_in_java() {
        for (written, printed) in [
            ("1.50", "1.5"),
            ("1e2", "100.0"),
            ("9999999.0", "9999999.0"),
            ("1e7", "1.0E7"),
            ("0.001", "0.001"),
            ("-0.00012", "-1.2E-4"),
            ("-0.0", "-0.0"),
            ("1e999", "\"Infinity\""),
            ("123456789012345678901234567890", "123456789012345678901234567890"),
        ] {
            assert_eq!(through_double(written).to_string(), printed);
        }
    }
}
