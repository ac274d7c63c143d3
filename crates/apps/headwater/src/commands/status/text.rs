//! Human-readable number formats.

pub use headwater_health::words::{duration, number, size};

/// Formats a rate, with one decimal place below 10.
pub fn rate(value: f64) -> String {
    if value > 0.0 && value < 10.0 { format!("{value:.1}") } else { number(value) }
}

/// Formats a duration in milliseconds with two decimals below 10, one decimal below 100, and none
/// from 100 on.
pub fn millis(value: f64) -> String {
    match value {
        value if value < 10.0 => format!("{value:.2}"),
        value if value < 100.0 => format!("{value:.1}"),
        value => number(value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_human_readable() {
        assert_eq!(
            (number(-1.0), number(999.0), number(1_234_567.0)),
            ("-1".into(), "999".into(), "1,234,567".into())
        );
        assert_eq!(
            (size(0.0), size(1_023.0), size(1_536.0)),
            ("0 B".into(), "1023 B".into(), "1.5 KiB".into())
        );
        assert_eq!(
            (duration(59.0), duration(3_700.0)),
            ("59 s".to_owned(), "1 h 1 min".to_owned())
        );
    }
}
