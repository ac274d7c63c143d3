//! Numbers as Java prints them.

use super::Value;

/// A `double` as Jackson writes it: `Double.toString`, in quotes if it is not finite.
pub fn java_double(number: f64) -> Value {
    if number.is_nan() {
        return "NaN".into();
    } else if number.is_infinite() {
        return if number > 0.0 { "Infinity" } else { "-Infinity" }.into();
    }
    let is_plain = number == 0.0 || (1e-3..1e7).contains(&number.abs());
    let mut text = if is_plain { format!("{number}") } else { format!("{number:E}") };
    if !text.contains('.') {
        text.insert_str(text.find('E').unwrap_or(text.len()), ".0");
    }
    Value::Number(text)
}

/// A JSON number after Jackson has read it as an integer or a `double` and written it again.
pub fn through_double(digits: &str) -> Value {
    match digits.parse() {
        Ok(number) if digits.contains(['.', 'e', 'E']) => java_double(number),
        _ if digits == "-0" => Value::Number("0".to_owned()),
        _ => Value::Number(digits.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
