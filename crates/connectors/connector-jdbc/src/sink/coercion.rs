//! Finds the values of change events that a column of another kind of type accepts, and stores as
//! something else. That happens after the source has changed a column's type, since schema evolution
//! only widens types. This module does no I/O.

use headwater_connect_data::{Schema, SchemaType};
use headwater_database::{Cell, ColumnType, Dialect};

use super::types::LogicalType;

/// The texts that PostgreSQL reads as a boolean, beside `true` and `false`.
const BOOLEAN_WORDS: [&str; 10] = ["t", "f", "y", "n", "yes", "no", "on", "off", "1", "0"];

/// Whether the column would silently store `cell`, of a field with this schema, as another value.
pub(super) fn is_coerced(
    cell: &Cell,
    (schema, meaning): (&Schema, LogicalType),
    column: ColumnType,
    dialect: Dialect,
) -> bool {
    use LogicalType::{Date, Instant, LocalTimestamp, Plain, Time, ZonedTimestamp};

    let is_temporal = has_date(column) || column == ColumnType::Time;
    match (meaning, cell) {
        (_, Cell::Null) => false,
        // SQLite keeps any value in any column, except for text that looks like a number.
        _ if dialect == Dialect::Sqlite && !is_number(column) => false,
        (Plain, Cell::Text(text)) if schema.schema_type() == SchemaType::String => {
            is_coerced_text(text, column, dialect)
        }
        (Plain, Cell::Integer(_)) => is_temporal,
        (Plain, Cell::Bytes(_)) => column == ColumnType::Text && dialect == Dialect::Postgres,
        (Date | LocalTimestamp(_) | Instant | ZonedTimestamp, _) => {
            column == ColumnType::Time || matches!(cell, Cell::Integer(_))
        }
        (Time(_), _) => has_date(column) || matches!(cell, Cell::Integer(_)),
        _ => false,
    }
}

/// Text in the column's own notation is no coercion, because settings such as
/// `decimal.handling.mode=string` write numbers and times that way.
pub(super) fn is_coerced_text(text: &str, column: ColumnType, dialect: Dialect) -> bool {
    let has_digit = text.contains(|it: char| it.is_ascii_digit());
    match column {
        _ if is_number(column) => {
            has_digit && !is_plain_number(text) && text.trim().parse::<f64>().is_ok()
        }
        ColumnType::Boolean => BOOLEAN_WORDS.iter().any(|it| it.eq_ignore_ascii_case(text.trim())),
        _ if has_date(column) => {
            !text.ends_with("infinity") && !has_form(text.trim_start_matches(['+', '-']), "0000-")
        }
        ColumnType::Time => !has_form(text, "00:00:"),
        // PostgreSQL reads a backslash as the start of an escape.
        ColumnType::Bytes => dialect == Dialect::Postgres && text.contains('\\'),
        _ => false,
    }
}

fn is_number(column: ColumnType) -> bool {
    matches!(column, ColumnType::Integer(_) | ColumnType::Decimal(_) | ColumnType::Float(_))
}

fn has_date(column: ColumnType) -> bool {
    matches!(column, ColumnType::Date | ColumnType::Timestamp | ColumnType::Instant)
}

/// Whether a number has no padding, plus sign or exponent.
fn is_plain_number(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, "0"));
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|it| it.is_ascii_digit());
    is_digits(whole) && is_digits(fraction) && (whole == "0" || !whole.starts_with('0'))
}

/// Whether `text` begins like `form`, in which `0` stands for any digit.
fn has_form(text: &str, form: &str) -> bool {
    let matches = |(found, wanted): (u8, u8)| match wanted {
        b'0' => found.is_ascii_digit(),
        _ => found == wanted,
    };
    text.len() >= form.len() && text.bytes().zip(form.bytes()).all(matches)
}

/// Whether a column of UUIDs accepts the text.
pub(super) fn is_uuid_text(text: &str) -> bool {
    let mut digits = text.bytes().filter(|byte| !b"{-}".contains(byte));
    digits.clone().count() == 32 && digits.all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_coerced_unless_it_has_the_notation_of_its_column() {
        let cases: [(_, &[&str], &[&str]); 6] = [
            (ColumnType::Integer(32), &["0", "-12", "x"], &["00501", "+49", " 7", "1e3"]),
            (ColumnType::Decimal(None), &["0.50", "NAN", "-Infinity"], &["01.5", ".5", "5."]),
            (ColumnType::Boolean, &["true", "maybe"], &["yes", "N", "1"]),
            (ColumnType::Date, &["2024-02-29Z", "-infinity"], &["03/04/2024", "today"]),
            (ColumnType::Time, &["10:11:12Z"], &["1011", "10:11 PM"]),
            (ColumnType::Bytes, &["abc"], &["\\x41"]),
        ];
        for (column, kept, coerced) in cases {
            let is_coerced = |text: &&str| is_coerced_text(text, column, Dialect::Postgres);
            assert!(!kept.iter().any(is_coerced), "{kept:?}");
            assert!(coerced.iter().all(is_coerced), "{coerced:?}");
        }
    }
}
