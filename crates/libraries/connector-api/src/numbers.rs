//! Finds JSON numbers that would lose precision in a schemaless Connect value, which stores a
//! number as an `i64` or an `f64`.

/// The number of significant decimal digits that identifies every `f64`.
const MAX_FLOAT_DIGITS: usize = 17;

/// Finds the first number in valid JSON text that would lose precision if parsed as an `i64` or an
/// `f64`.
#[must_use]
pub fn first_inexact_number(json: &str) -> Option<&str> {
    let mut rest = json;
    loop {
        rest = &rest[rest.find(|it| matches!(it, '"' | '-' | '0'..='9'))?..];
        if let Some(string) = rest.strip_prefix('"') {
            rest = after_string(string)?;
            continue;
        }
        let length = rest.find(|it| !matches!(it, '0'..='9' | '-' | '+' | '.' | 'e' | 'E'));
        let (number, after) = rest.split_at(length.unwrap_or(rest.len()));
        if !is_exact(number) {
            return Some(number);
        }
        rest = after;
    }
}

fn after_string(mut rest: &str) -> Option<&str> {
    loop {
        rest = &rest[rest.find(['"', '\\'])?..];
        match rest.strip_prefix('"') {
            Some(after) => return Some(after),
            None => rest = rest.get(2..)?,
        }
    }
}

fn is_exact(number: &str) -> bool {
    let is_short = number.len() <= f64::DIGITS as usize && !number.contains(['e', 'E']);
    if is_short || number.parse::<i64>().is_ok() {
        return true;
    }
    let Ok(float) = number.parse::<f64>() else { return false };
    let digits = significant_digits(number);
    // Also accept a float that is printed with more digits than necessary, such as
    // 0.10000000000000001, as some programs do.
    digits == significant_digits(&format!("{float:e}"))
        || (1..=MAX_FLOAT_DIGITS).contains(&digits.len())
            && digits == significant_digits(&format!("{float:.*e}", digits.len() - 1))
}

fn significant_digits(number: &str) -> String {
    let mantissa = number.split(['e', 'E']).next().unwrap_or_default();
    mantissa.trim_matches(['-', '0', '.']).replace('.', "")
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn only_numbers_that_lose_digits_are_found() {
        let inexact =
            ["18446744073709551615", "-9223372036854775809", "12345678901234567.89", "1e-400"];
        for seed in seeds(500) {
            let mut random = Random::new(seed);
            let integer = random.next_u64().cast_signed();
            let float = f64::from_bits(random.next_u64() >> 2);
            let number = *random.pick(&inexact);
            let text: String =
                (0..5).map(|_| *random.pick(&["\\\"", "\\\\", "é", number])).collect();
            let exact = format!("{integer},{float:e},{float:.16e},\"{text}\",true,0.0,1.50");
            assert_eq!(first_inexact_number(&format!("[{exact}]")), None, "seed {seed}");
            assert_eq!(
                first_inexact_number(&format!("[{exact},{number}]")),
                Some(number),
                "seed {seed}"
            );
        }
    }
}
