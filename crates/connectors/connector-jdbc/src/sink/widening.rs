//! Finds the values that a column is too narrow for, and the type that holds them. This module does
//! no I/O.
//!
//! Values decide, not schemas: a schema has no precision for a time and none for an integer part, so
//! it cannot tell a column that equals the source's from one that is narrower.

use headwater_connect_data::{BigDecimal, Schema, SchemaType};
use headwater_database::{Cell, ColumnType, Dialect};

use super::types::{LogicalType, sql_type};

/// The most digits of a second that PostgreSQL and MySQL store.
const MAX_FRACTION_DIGITS: usize = 6;
const MYSQL_MAX_PRECISION: u16 = 65;
const MYSQL_MAX_SCALE: i16 = 30;

/// What a column does with a value that it cannot hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Misfit {
    /// The database stores a nearby value without an error.
    Rounded,
    /// The database rejects the row.
    Rejected,
}

/// The type of the elements of a PostgreSQL array.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct ElementType {
    column_type: ColumnType,
    type_name: &'static str,
    fraction_digits: Option<usize>,
}

impl ElementType {
    /// Parses a result of `format_type`, such as `time(3) with time zone`. `None` unless it is a
    /// number, a date or a time.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (start, rest) = text.split_once('(').unwrap_or((text, ")"));
        let (arguments, end) = rest.split_once(')')?;
        let decimal = arguments
            .split_once(',')
            .and_then(|(precision, scale)| precision.parse().ok().zip(scale.parse().ok()));

        let (column_type, type_name) = match format!("{start}{end}").as_str() {
            "smallint" => (ColumnType::Integer(16), "int2"),
            "integer" => (ColumnType::Integer(32), "int4"),
            "bigint" => (ColumnType::Integer(64), "int8"),
            "real" => (ColumnType::Float(32), "float4"),
            "double precision" => (ColumnType::Float(64), "float8"),
            "numeric" => (ColumnType::Decimal(decimal), "numeric"),
            "date" => (ColumnType::Date, "date"),
            "time without time zone" => (ColumnType::Time, "time"),
            "time with time zone" => (ColumnType::Other, "timetz"),
            "timestamp without time zone" => (ColumnType::Timestamp, "timestamp"),
            "timestamp with time zone" => (ColumnType::Instant, "timestamptz"),
            _ => return None,
        };
        let fraction_digits =
            type_name.starts_with("time").then(|| arguments.parse().unwrap_or(MAX_FRACTION_DIGITS));
        Some(Self { column_type, type_name, fraction_digits })
    }

    fn capacity(self) -> Capacity<'static> {
        let Self { column_type, type_name, fraction_digits } = self;
        let dialect = Dialect::Postgres;
        Capacity { dialect, column_type, type_name, fraction_digits, element_type: None }
    }

    /// The worst misfit of the elements of an array literal.
    fn misfit(self, literal: &str) -> Option<Misfit> {
        let cell = |text: &str| match (self.column_type, text.parse()) {
            (ColumnType::Float(32), Ok(number)) => Cell::Float(number),
            _ => Cell::from(text),
        };

        // No number, date or time contains a character of the array's syntax.
        let elements = literal.split(['{', '}', ',', '"']).map(str::trim);
        let values = elements.filter(|text| !text.is_empty() && *text != "NULL");
        values.filter_map(|text| self.capacity().misfit(&cell(text))).max()
    }
}

/// The values that a column can hold.
#[derive(Clone, Copy)]
pub(super) struct Capacity<'a> {
    pub dialect: Dialect,
    pub column_type: ColumnType,
    pub type_name: &'a str,
    /// The digits of a second that the column keeps, if it has a time.
    pub fraction_digits: Option<usize>,
    pub element_type: Option<ElementType>,
}

impl Capacity<'_> {
    pub(super) fn misfit(self, cell: &Cell) -> Option<Misfit> {
        let rounded_if = |is_rounded: bool| is_rounded.then_some(Misfit::Rounded);
        match (self.column_type, cell) {
            // SQLite keeps any value in any column.
            _ if self.dialect == Dialect::Sqlite => None,
            (_, Cell::Null | Cell::Bytes(_)) | (ColumnType::Float(64), Cell::Float(_)) => None,
            (ColumnType::Integer(bits), Cell::Integer(number)) => {
                let is_in_range = bits >= 64 || matches!(number >> (bits - 1), 0 | -1);
                (!is_in_range).then_some(Misfit::Rejected)
            }
            (ColumnType::Integer(_), _) => self.misfit_of_integer(&cell.to_text()?),
            (ColumnType::Decimal(Some((precision, scale))), _) => {
                let (whole, fraction) = significant_digits(&cell.to_text()?)?;
                match whole > 0 && whole > i64::from(precision) - i64::from(scale) {
                    true => Some(Misfit::Rejected),
                    false => rounded_if(fraction > scale.into()),
                }
            }
            (ColumnType::Float(_), Cell::Float(number)) => rounded_if(!is_single(*number)),
            (ColumnType::Float(bits), _) => {
                let text = cell.to_text()?;
                let stored = match bits {
                    32 => text.parse::<f32>().ok()?.to_string(),
                    _ => text.parse::<f64>().ok()?.to_string(),
                };
                let [given, stored] = [&*text, &stored].map(|it| it.parse::<BigDecimal>().ok());
                rounded_if(given != stored)
            }
            // MariaDB's JSON is text, and has another type name.
            (_, Cell::Text(text)) if self.dialect == Dialect::MySql && self.type_name == "json" => {
                rounded_if(has_long_number(text))
            }
            (ColumnType::Date, Cell::Text(text)) => {
                let time = text.split(' ').nth(1).filter(|time| time.contains(':'))?;
                rounded_if(time.contains(|it: char| matches!(it, '1'..='9')))
            }
            (ColumnType::Array, _) => self.element_type?.misfit(&cell.to_text()?),
            (_, Cell::Text(text)) => {
                let kept = self.fraction_digits?;
                let fraction =
                    text.split_once('.')?.1.split(|it: char| !it.is_ascii_digit()).next()?;
                rounded_if(fraction.trim_end_matches('0').len() > kept.min(MAX_FRACTION_DIGITS))
            }
            _ => None,
        }
    }

    /// The misfit of a decimal or floating-point number in an integer column.
    fn misfit_of_integer(self, text: &str) -> Option<Misfit> {
        let (_, fraction) = significant_digits(text)?;
        match self.dialect {
            // PostgreSQL reads a parameter as an integer literal, which has no point.
            Dialect::Postgres if text.contains('.') => Some(Misfit::Rejected),
            _ if fraction > 0 => Some(Misfit::Rounded),
            // MySQL's BIGINT UNSIGNED has the same column type as BIGINT.
            Dialect::MySql if self.column_type == ColumnType::Integer(64) => {
                let whole = text.split('.').next()?;
                let is_in_range = whole.parse::<i64>().is_ok() || whole.parse::<u64>().is_ok();
                (!is_in_range).then_some(Misfit::Rejected)
            }
            _ => match text.split('.').next()?.parse() {
                Ok(number) => self.misfit(&Cell::Integer(number)),
                Err(_) => Some(Misfit::Rejected),
            },
        }
    }

    /// A SQL type that holds the column's present values and those of a field with this schema.
    pub(super) fn wider_type(self, schema: &Schema) -> Option<String> {
        if let Some(element_type) = self.element_type {
            // One PostgreSQL type holds arrays with any number of dimensions.
            let nested = std::iter::successors(schema.value_schema(), |it| it.value_schema());
            return Some(element_type.capacity().wider_type(nested.last()?)? + "[]");
        }

        let meaning = LogicalType::of(schema);
        let is_float = matches!(schema.schema_type(), SchemaType::Float32 | SchemaType::Float64);
        let is_integer = meaning == LogicalType::Plain
            && matches!(
                schema.schema_type(),
                SchemaType::Int16 | SchemaType::Int32 | SchemaType::Int64
            );
        let scale = match meaning {
            LogicalType::Decimal { scale } => Some(scale.clamp(0, MYSQL_MAX_SCALE.into()) as i16),
            LogicalType::VariableDecimal => Some(MYSQL_MAX_SCALE),
            _ if is_float => Some(MYSQL_MAX_SCALE),
            _ => is_integer.then_some(0),
        };

        match (self.column_type, meaning) {
            (ColumnType::Integer(..64), _) if is_integer => {
                Some(sql_type(schema, false, self.dialect))
            }
            (ColumnType::Integer(..64) | ColumnType::Float(32), _) if is_float => {
                Some(self.dialect.choose(["DOUBLE PRECISION", "DOUBLE", "REAL"]).to_owned())
            }
            (ColumnType::Integer(_) | ColumnType::Decimal(_) | ColumnType::Float(_), _) => {
                self.wider_decimal(scale?)
            }
            (
                ColumnType::Date,
                LogicalType::LocalTimestamp(_) | LogicalType::Instant | LogicalType::ZonedTimestamp,
            ) => Some(sql_type(schema, false, self.dialect)),
            _ => (self.fraction_digits? < MAX_FRACTION_DIGITS)
                .then(|| format!("{}({MAX_FRACTION_DIGITS})", self.type_name)),
        }
    }

    fn wider_decimal(self, scale: i16) -> Option<String> {
        let scale = match (self.dialect, self.column_type) {
            // PostgreSQL keeps only 6 or 15 digits when it converts a float, and MySQL has no
            // decimal type with its range.
            (_, ColumnType::Float(_)) => return None,
            (Dialect::Postgres, _) => return Some("DECIMAL".to_owned()),
            (_, ColumnType::Decimal(Some((MYSQL_MAX_PRECISION, kept)))) if kept >= scale => {
                return None;
            }
            (_, ColumnType::Decimal(Some((_, kept)))) => scale.max(kept),
            _ => scale,
        };
        Some(format!("DECIMAL({MYSQL_MAX_PRECISION},{scale})"))
    }
}

/// Whether a number is a 32-bit one, converted exactly or through its text.
fn is_single(number: f64) -> bool {
    let single = number as f32;
    number.is_nan() || f64::from(single) == number || single.to_string().parse() == Ok(number)
}

/// Whether a JSON text has a number that neither a 64-bit integer nor a double holds. Those are the
/// only numbers that MySQL parses.
fn has_long_number(json: &str) -> bool {
    let is_rounded = |number: &str| {
        let is_integer = number.parse::<i64>().is_ok() || number.parse::<u64>().is_ok();
        let as_double = || number.parse::<f64>().ok()?.to_string().parse::<BigDecimal>().ok();
        number.len() > f64::DIGITS as usize && !is_integer && number.parse().ok() != as_double()
    };

    let (mut is_in_string, mut is_escaped) = (false, false);
    let is_separator = |it: char| {
        is_in_string ^= it == '"' && !is_escaped;
        is_escaped = it == '\\' && !is_escaped;
        is_in_string || !matches!(it, '0'..='9' | '-' | '+' | '.' | 'e' | 'E')
    };
    json.split(is_separator).any(is_rounded)
}

/// The digits that a number needs before its point, and the least scale that keeps it, which is
/// negative for a multiple of ten. `None` for zero, and for text that is no plain number.
fn significant_digits(text: &str) -> Option<(i64, i64)> {
    let text = text.trim_start_matches('-');
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    if !whole.bytes().chain(fraction.bytes()).all(|it| it.is_ascii_digit()) {
        return None;
    }

    let whole = whole.trim_start_matches('0');
    let scale = match fraction.trim_end_matches('0').len() {
        0 if whole.is_empty() => return None,
        0 => whole.trim_end_matches('0').len() as i64 - whole.len() as i64,
        digits => digits as i64,
    };
    Some((whole.len() as i64, scale))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_json_number_is_long_if_a_double_changes_it() {
        let kept = r#"[18446744073709551615, 0.30000000000000004, 1.500000000000000000, "\"0.1234567890123456789"]"#;
        assert!(!has_long_number(kept));
        assert!(has_long_number(r#"{"a\\": 0.1234567890123456789}"#));
        assert!(has_long_number("123456789012345678901"));
    }

    #[test]
    fn only_a_value_that_a_column_changes_or_rejects_is_a_misfit() {
        use Misfit::{Rejected, Rounded};

        let cents = ColumnType::Decimal(Some((4, 2)));
        for (column_type, cell, expected) in [
            (cents, Cell::from("-12.3400"), None),
            (cents, "0.000".into(), None),
            (cents, "NaN".into(), None),
            (cents, "1.234".into(), Some(Rounded)),
            (cents, Cell::Float(0.125), Some(Rounded)),
            (cents, Cell::Integer(100), Some(Rejected)),
            (ColumnType::Decimal(Some((4, -2))), "1200".into(), None),
            (ColumnType::Decimal(Some((4, -2))), "1210".into(), Some(Rounded)),
            (ColumnType::Integer(16), Cell::Integer(-32_768), None),
            (ColumnType::Integer(16), Cell::Integer(32_768), Some(Rejected)),
            (ColumnType::Integer(32), "7.00".into(), None),
            (ColumnType::Integer(32), "7.5".into(), Some(Rounded)),
            (ColumnType::Integer(64), "18446744073709551615".into(), None),
            (ColumnType::Float(32), Cell::Float(0.1), None),
            (ColumnType::Float(32), Cell::Float(0.1_f32.into()), None),
            (ColumnType::Float(32), Cell::Float(0.123_456_789_012), Some(Rounded)),
            (ColumnType::Float(64), "0.10".into(), None),
            (ColumnType::Float(64), Cell::Integer((1 << 53) + 1), Some(Rounded)),
            (ColumnType::Date, "0044-03-15 BC".into(), None),
            (ColumnType::Date, "2024-02-29 00:00:00".into(), None),
            (ColumnType::Date, "2024-02-29 00:00:01".into(), Some(Rounded)),
            (ColumnType::Timestamp, "2024-02-29 00:00:01.123000".into(), None),
            (ColumnType::Timestamp, "2024-02-29 00:00:01.123400".into(), Some(Rounded)),
        ] {
            let fraction_digits = (column_type == ColumnType::Timestamp).then_some(3);
            let capacity = Capacity {
                dialect: Dialect::MySql,
                column_type,
                type_name: "",
                fraction_digits,
                element_type: None,
            };
            assert_eq!(capacity.misfit(&cell), expected, "{cell:?} in {column_type:?}");
        }
    }

    #[test]
    fn an_array_has_the_worst_misfit_of_its_elements() {
        use Misfit::{Rejected, Rounded};

        for (name, literal, expected) in [
            ("numeric(4,2)", r#"{"1.50",NULL}"#, None),
            ("numeric(4,2)", "{{1.5,2},{1.234,NULL}}", Some(Rounded)),
            ("numeric(4,2)", "{100,1.234}", Some(Rejected)),
            ("numeric", "{1.234}", None),
            ("real", "{0.1,0.10000000149011612,NaN}", None),
            ("smallint", "{}", None),
            ("time(3) with time zone", r#"{"10:00:00.123+02"}"#, None),
            ("timestamp(0) without time zone", r#"{"2024-02-29 10:00:00.5"}"#, Some(Rounded)),
            ("timestamp with time zone", r#"{"2024-02-29 10:00:00.123456"}"#, None),
        ] {
            let element_type = ElementType::parse(name).expect(name);
            assert_eq!(element_type.misfit(literal), expected, "{literal} in {name}");
        }
        assert_eq!(ElementType::parse("character varying(3)"), None);
    }
}
