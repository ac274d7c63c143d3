//! Exact arithmetic on JSON numbers. A `double` would round 64-bit integers, and find that 0.07 is
//! no multiple of 0.01.

use std::cmp::Ordering;
use std::fmt;

/// `digits` × 10^`exponent`. Equal numbers have equal fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decimal {
    pub is_negative: bool,
    /// The significant digits, without leading and trailing zeros; empty for zero.
    pub digits: String,
    pub exponent: i64,
}

impl Decimal {
    /// Parses a JSON number, or a form such as `+1`, `007`, `1.` and `.5`. An exponent beyond 32
    /// bits is clamped.
    pub fn parse(text: &str) -> Option<Self> {
        let unsigned = |text| str::strip_prefix(text, ['+', '-']).unwrap_or(text);
        let is_digits =
            |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let (mantissa, written_exponent) =
            unsigned(text).split_once(['e', 'E']).unwrap_or((unsigned(text), "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all_digits = [whole, fraction].concat();
        if !is_digits(&all_digits) || !is_digits(unsigned(written_exponent)) {
            return None;
        }
        let significant = all_digits.trim_start_matches('0');
        let digits = significant.trim_end_matches('0');
        if digits.is_empty() {
            return Some(Self { is_negative: false, digits: String::new(), exponent: 0 });
        }
        let clamped = if written_exponent.starts_with('-') { i32::MIN } else { i32::MAX };
        let exponent = i64::from(written_exponent.parse().unwrap_or(clamped))
            - fraction.len() as i64
            + (significant.len() - digits.len()) as i64;
        Some(Self { is_negative: text.starts_with('-'), digits: digits.to_owned(), exponent })
    }

    pub fn is_integer(&self) -> bool {
        self.exponent >= 0
    }

    /// The integer that `text` denotes in any notation, if it fits `T`.
    pub fn parse_integer<T: TryFrom<i128>>(text: &str) -> Option<T> {
        let in_other_notation = || {
            let number = Self::parse(text)?;
            let power = 10_i128.checked_pow(number.exponent.try_into().ok()?)?;
            let sign = if number.is_negative { '-' } else { '+' };
            format!("{sign}0{}", number.digits).parse::<i128>().ok()?.checked_mul(power)
        };
        text.parse().ok().or_else(in_other_notation)?.try_into().ok()
    }

    /// Whether this number is a multiple of `divisor`; `None` if the divisor is zero or has more
    /// than 37 significant digits.
    pub fn is_multiple_of(&self, divisor: &Self) -> Option<bool> {
        let modulus: u128 = divisor.digits.parse().ok().filter(|_| divisor.digits.len() <= 37)?;
        // `digits` has no trailing zeros, so a non-zero number with a smaller exponent than the
        // divisor is not a multiple.
        let Ok(zeros) = usize::try_from(self.exponent - divisor.exponent) else {
            return Some(self.digits.is_empty());
        };
        // Append at most 128 trailing zeros. More cannot affect divisibility: each adds only the
        // prime factors 2 and 5, and the modulus has fewer than 128 of each.
        let digits = self.digits.bytes().chain(std::iter::repeat_n(b'0', zeros.min(128)));
        Some(digits.fold(0, |rest, digit| (rest * 10 + u128::from(digit - b'0')) % modulus) == 0)
    }

    fn magnitude(&self) -> (bool, i64, &str) {
        (!self.digits.is_empty(), self.exponent + self.digits.len() as i64, &self.digits)
    }
}

impl Ord for Decimal {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self.is_negative, other.is_negative) {
            (false, false) => self.magnitude().cmp(&other.magnitude()),
            (true, true) => other.magnitude().cmp(&self.magnitude()),
            (ours, theirs) => theirs.cmp(&ours),
        }
    }
}

impl PartialOrd for Decimal {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Formats the number canonically, so that equal numbers give equal strings.
impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}0{}e{}", if self.is_negative { "-" } else { "" }, self.digits, self.exponent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(text: &str) -> Decimal {
        Decimal::parse(text).expect(text)
    }

    #[test]
    fn numbers_compare_exactly() {
        let ascending = [
            "-1e99999999999",
            "-10",
            "-9.5",
            "-0.0",
            "1e-400",
            "0.5",
            "9007199254740992",
            "9007199254740993",
        ];
        assert!(ascending.map(number).is_sorted_by(|a, b| a < b));
        assert_eq!(number("+01.500e2"), number("150"));
        assert!(
            ["", "-", ".", "1e", "1.2.3", "0x1", "1 ", "--1"]
                .iter()
                .all(|it| Decimal::parse(it).is_none())
        );
    }

    #[test]
    fn integers_and_multiples_are_exact() {
        assert_eq!(Decimal::parse_integer("-9.223372036854775808e18"), Some(i64::MIN));
        assert_eq!(["1.5", "1e19", "1e999"].map(Decimal::parse_integer::<i64>), [None; 3]);
        for (value, divisor, expected) in [
            ("0.07", "0.01", true),
            ("0.075", "0.01", false),
            ("0", "300", true),
            ("1e308", "0.123", false),
            ("1e308", "1024", true),
        ] {
            assert_eq!(
                number(value).is_multiple_of(&number(divisor)),
                Some(expected),
                "{value} {divisor}"
            );
        }
    }
}
