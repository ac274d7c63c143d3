//! Converts record field values to SQL statement parameters.

use base64::Engine as _;
use headwater_change_events::values::to_hex;
use headwater_connect_data::{BigDecimal, Schema, Value, decimal_from_bytes};
use headwater_database::{Cell, ColumnType, Dialect};
use jiff::tz::TimeZone;
use serde_json::Value as Json;

use super::geometry;
use super::types::LogicalType;
use crate::time::{self, DAY, MILLISECOND, Nanos};

/// The largest decimal scale that PostgreSQL supports. The limit also bounds the length of a
/// decimal's text form.
const MAX_SCALE: u64 = 16_383;

/// Debezium encodes PostgreSQL's `infinity` and `-infinity` timestamps as numbers of at least this
/// magnitude.
const INFINITY: u64 = 9_223_372_036_825_200_000;

/// The number of days from 1970 to the latest date that PostgreSQL supports. Debezium encodes
/// infinite dates as day counts beyond this limit.
const MAX_DAYS: u64 = 2_145_042_905;

/// Why a value cannot be written. It never quotes the value.
pub(super) type Refusal = &'static str;

#[derive(Clone, Copy)]
pub(super) struct Encoder<'a> {
    pub dialect: Dialect,
    pub time_zone: &'a TimeZone,
    /// The database's name for the type of the column, or of its elements.
    pub type_name: &'a str,
}

/// Whether JSON has an escape for which there is no character in PostgreSQL's text.
fn has_invalid_escape(json: &str) -> bool {
    let mut units = Vec::new();
    let mut rest = json;
    while let Some((before, escape)) = rest.split_once('\\') {
        let unit =
            escape.strip_prefix('u').and_then(|it| u16::from_str_radix(it.get(..4)?, 16).ok());
        // A space stands for the text between two escapes, which separates a pair.
        units.extend((!before.is_empty()).then_some(u16::from(b' ')));
        units.push(unit.unwrap_or(b' '.into()));
        rest = escape.get(if unit.is_some() { 5 } else { 1 }..).unwrap_or_default();
    }
    char::decode_utf16(units).any(|it| it.is_err() || it == Ok('\0'))
}

impl Encoder<'_> {
    pub(super) fn cell(
        self,
        value: &Value,
        schema: &Schema,
        meaning: LogicalType,
        column: ColumnType,
    ) -> Result<Cell, Refusal> {
        let cell = match (value, meaning) {
            (Value::Null, _) => Cell::Null,
            (Value::Struct(_), _) if geometry::is_geometric(self.type_name) => {
                geometry::cell(value, self.type_name, self.dialect)
                    .ok_or("the value is not a shape of the column's type")?
            }
            (Value::Map(_) | Value::String(_), _) if self.type_name == "hstore" => {
                self.hstore(value, schema)?
            }
            (Value::Array(items), _)
                if self.type_name == "vector" && self.dialect == Dialect::MySql =>
            {
                mysql_vector(items)?
            }
            (
                _,
                LogicalType::Plain | LogicalType::Json | LogicalType::Uuid | LogicalType::Interval,
            ) => self.plain(value, schema, column)?,
            _ => self.logical(value, meaning, column)?,
        };

        // Match the value's type to the column's: MySQL compares text with a number numerically, so
        // a key of the wrong type could match another row.
        match (cell, column) {
            (Cell::Integer(number), ColumnType::Text) => Ok(Cell::Text(number.to_string())),
            (Cell::Text(text), ColumnType::Integer(_)) if self.dialect == Dialect::MySql => {
                if text.parse::<f64>().is_ok() {
                    Ok(Cell::Text(text))
                } else {
                    Err("the column needs a number")
                }
            }
            (cell, _) => Ok(cell),
        }
    }

    /// Refuses a value that [`Self::cell`] passes on, but that no column of its kind can hold.
    pub(super) fn check_range(
        self,
        cell: Cell,
        meaning: LogicalType,
        column: ColumnType,
    ) -> Result<Cell, Refusal> {
        use LogicalType::{Date, Instant, LocalTimestamp, ZonedTimestamp};

        let Cell::Text(text) = &cell else { return Ok(cell) };
        let digits_before =
            |end| text.trim_start_matches('-').split(end).next().map_or(0, str::len);
        match (self.dialect, meaning, column) {
            (_, _, ColumnType::Text) => Ok(cell),
            (Dialect::MySql, Date | Instant | LocalTimestamp(_) | ZonedTimestamp, _)
                if text.find('-') != Some("YYYY".len()) || text.ends_with(" BC") =>
            {
                Err("the date is outside the years 1 to 9999")
            }
            (Dialect::MySql, _, ColumnType::Decimal(Some((precision @ 65, scale))))
                if digits_before('.') as i64 > i64::from(precision) - i64::from(scale) =>
            {
                Err("the number has more digits than MySQL's DECIMAL")
            }
            (Dialect::Postgres, LogicalType::Time(_), ColumnType::Time)
                if text.starts_with('-')
                    || digits_before(':') > 2
                    || text.as_str() > "24:00:00" =>
            {
                Err("the time is not a time of day")
            }
            _ => Ok(cell),
        }
    }

    fn plain(self, value: &Value, schema: &Schema, column: ColumnType) -> Result<Cell, Refusal> {
        Ok(match value {
            Value::String(text) if self.dialect == Dialect::Postgres && text.contains('\0') => {
                return Err(
                    "PostgreSQL cannot store the NUL character in text, such as the key of a \
                     windowed table has",
                );
            }
            Value::String(text) if self.type_name == "jsonb" && has_invalid_escape(text) => {
                return Err("PostgreSQL's jsonb cannot store NUL or half of a surrogate pair");
            }
            Value::String(text) => Cell::from(&**text),
            Value::Boolean(flag) if column == ColumnType::Text => Cell::Text(flag.to_string()),
            Value::Boolean(flag) => Cell::Integer((*flag).into()),
            Value::Float32(number) if column == ColumnType::Float(32) => {
                self.float((*number).into())?
            }
            // Convert the `f32` through its decimal text, because widening it directly would turn
            // 0.1 into 0.10000000149.
            Value::Float32(number) => self.float(number.to_string().parse().unwrap_or(f64::NAN))?,
            Value::Float64(number) => self.float(*number)?,
            Value::Bytes(bytes) => Cell::Bytes(bytes.clone()),
            Value::Array(items) if column == ColumnType::Array => {
                Cell::Text(self.array(items, schema)?)
            }
            Value::Array(_) | Value::Map(_) | Value::Struct(_) => {
                Cell::Text(self.json(value, Some(schema))?.to_string())
            }
            other => Cell::Integer(other.as_i64().ok_or(MISMATCH)?),
        })
    }

    /// Converts a map or a JSON object to `hstore`. Any other text is assumed to be in PostgreSQL's
    /// notation.
    fn hstore(self, value: &Value, schema: &Schema) -> Result<Cell, Refusal> {
        let json = match value {
            Value::String(text) => serde_json::from_str(text).unwrap_or_default(),
            map => self.json(map, Some(schema))?,
        };
        let Json::Object(members) = json else {
            return self.plain(value, schema, ColumnType::Other);
        };
        let pair = |(key, value): (&String, &Json)| match value {
            Json::Null => format!("{}=>NULL", quoted(key)),
            Json::String(text) => format!("{}=>{}", quoted(key), quoted(text)),
            other => format!("{}=>{}", quoted(key), quoted(&other.to_string())),
        };
        Ok(Cell::Text(members.iter().map(pair).collect::<Vec<_>>().join(",")))
    }

    fn float(self, number: f64) -> Result<Cell, Refusal> {
        match self.dialect {
            Dialect::MySql if !number.is_finite() => Err("MySQL cannot store NaN or infinity"),
            Dialect::Sqlite if number.is_nan() => Err("SQLite cannot store NaN"),
            _ => Ok(Cell::Float(number)),
        }
    }

    fn logical(
        self,
        value: &Value,
        meaning: LogicalType,
        column: ColumnType,
    ) -> Result<Cell, Refusal> {
        let count = match *value {
            Value::Date(count) | Value::Time(count) => Some(count.into()),
            Value::Timestamp(count) => Some(count),
            _ => value.as_i64(),
        };

        let is_postgres = self.dialect == Dialect::Postgres;
        let in_zone = |instant: Nanos| {
            if column == ColumnType::Instant {
                instant
            } else {
                time::to_local(instant, self.time_zone)
            }
        };

        let text = match (meaning, value, count) {
            (_, _, Some(count)) if matches!(column, ColumnType::Integer(_)) => {
                return Ok(Cell::Integer(count));
            }
            (LogicalType::Date, _, Some(days)) if is_postgres && days.unsigned_abs() > MAX_DAYS => {
                Some(infinity(days))
            }
            (LogicalType::Date, _, Some(days)) => time::date_text(Nanos::from(days) * DAY),
            (LogicalType::Time(unit), _, Some(count)) => {
                Some(time::time_text(Nanos::from(count) * unit))
            }
            (LogicalType::LocalTimestamp(_) | LogicalType::Instant, _, Some(count))
                if is_postgres && count.unsigned_abs() >= INFINITY =>
            {
                Some(infinity(count))
            }
            (LogicalType::LocalTimestamp(unit), _, Some(count)) => {
                time::timestamp_text(Nanos::from(count) * unit)
            }
            (LogicalType::Instant, _, Some(count)) => {
                time::timestamp_text(in_zone(Nanos::from(count) * MILLISECOND))
            }
            (LogicalType::Duration, _, Some(micros))
                if column == ColumnType::Other && is_postgres =>
            {
                Some(format!("{micros} microseconds"))
            }
            (LogicalType::Duration, _, Some(micros)) => return Ok(Cell::Integer(micros)),
            (LogicalType::ZonedTimestamp, Value::String(text), _) => {
                match time::parse_timestamp(text) {
                    Some(instant) if column != ColumnType::Text => {
                        time::timestamp_text(in_zone(instant))
                    }
                    // Pass the string on unchanged if the column is text or the string does not
                    // parse, such as `infinity`. The database validates it.
                    None if is_postgres && column != ColumnType::Text => {
                        Some(text.trim_start_matches('+').to_owned())
                    }
                    _ => Some(text.to_string()),
                }
            }
            (LogicalType::ZonedTime, Value::String(text), _) if column == ColumnType::Time => {
                Some(text.trim_end_matches('Z').to_owned())
            }
            (LogicalType::ZonedTime, Value::String(text), _) => Some(text.to_string()),
            (LogicalType::Bits(length), Value::Bytes(bytes), _) if is_postgres => {
                Some(bit_string(bytes, length))
            }
            (LogicalType::Bits(_), Value::Bytes(bytes), _) => {
                return Ok(Cell::Bytes(bytes.iter().rev().copied().collect()));
            }
            (_, Value::Decimal(number), _) => Some(decimal_text(number)?),
            (LogicalType::VariableDecimal, _, _) => {
                match (value.get("value"), value.get("scale")) {
                    (Some(Value::Bytes(bytes)), Some(Value::Int32(scale))) => {
                        Some(decimal_text(&decimal_from_bytes(bytes, *scale))?)
                    }
                    _ => return Err(MISMATCH),
                }
            }
            _ => return Err(MISMATCH),
        };

        // Only PostgreSQL has later years, whose text begins with more digits.
        let is_date = count.is_some() && !matches!(meaning, LogicalType::Time(_));
        let fits = |text: &String| is_postgres || !is_date || text.find('-') <= Some("YYYY".len());
        text.filter(fits).map(Cell::Text).ok_or("the date is infinite, or beyond the year 9999")
    }

    /// Formats a Connect array as a PostgreSQL array literal.
    fn array(self, items: &[Value], schema: &Schema) -> Result<String, Refusal> {
        let schema = schema.value_schema().ok_or(MISMATCH)?;
        let meaning = LogicalType::of(schema);
        let column = if meaning == LogicalType::ZonedTimestamp {
            ColumnType::Instant
        } else {
            ColumnType::Other
        };
        let item = |item: &Value| {
            if let Value::Array(items) = item {
                return self.array(items, schema);
            }
            let text = match self.cell(item, schema, meaning, column)? {
                Cell::Bytes(bytes) => {
                    format!("\\x{}", to_hex(&bytes))
                }
                Cell::Null => return Ok("NULL".to_owned()),
                other => other.into_text().unwrap_or_default(),
            };
            Ok(quoted(&text))
        };
        Ok(format!("{{{}}}", items.iter().map(item).collect::<Result<Vec<_>, _>>()?.join(",")))
    }

    /// Converts a Connect value to JSON. Decimals, dates and times become strings, and bytes become
    /// Base64.
    fn json(self, value: &Value, schema: Option<&Schema>) -> Result<Json, Refusal> {
        let inner = schema.and_then(Schema::value_schema);
        let meaning = schema.map_or(LogicalType::Plain, LogicalType::of);

        Ok(match value {
            Value::Null => Json::Null,
            Value::String(text) => Json::from(&**text),
            Value::Bytes(bytes) => base64::engine::general_purpose::STANDARD.encode(bytes).into(),
            _ if meaning != LogicalType::Plain => {
                self.logical(value, meaning, ColumnType::Instant)?.into_text().into()
            }
            Value::Boolean(flag) => (*flag).into(),
            Value::Float32(number) if !number.is_finite() => non_finite((*number).into()),
            Value::Float64(number) if !number.is_finite() => non_finite(*number),
            Value::Float32(number) => (*number).into(),
            Value::Float64(number) => (*number).into(),
            Value::Array(items) => Json::Array(
                items.iter().map(|item| self.json(item, inner)).collect::<Result<_, _>>()?,
            ),
            Value::Map(entries) => {
                let entry = |(key, value): &(Value, Value)| {
                    let key = self.json(key, schema.and_then(Schema::key_schema))?;
                    Ok((
                        key.as_str().map_or_else(|| key.to_string(), str::to_owned),
                        self.json(value, inner)?,
                    ))
                };
                Json::Object(entries.iter().map(entry).collect::<Result<_, Refusal>>()?)
            }
            Value::Struct(fields) => {
                let fields = fields.iter().map(|(field, value)| {
                    Ok((field.name.to_string(), self.json(value, Some(&field.schema))?))
                });
                Json::Object(fields.collect::<Result<_, Refusal>>()?)
            }
            other => other.as_i64().ok_or(MISMATCH)?.into(),
        })
    }
}

const MISMATCH: Refusal = "the value does not match its schema";

fn decimal_text(number: &BigDecimal) -> Result<String, Refusal> {
    if number.fractional_digit_count().unsigned_abs() > MAX_SCALE {
        return Err("the decimal's scale is too large");
    }
    Ok(number.to_plain_string())
}

/// Formats a Debezium bit string as binary digits, zero-padded to `length` because Debezium drops
/// leading zero bytes. A variable-length type, which Debezium gives the maximum length, is not
/// padded.
fn bit_string(bytes: &[u8], length: usize) -> String {
    let bits: String = bytes.iter().rev().map(|byte| format!("{byte:08b}")).collect();
    let length = if length > usize::from(u16::MAX) { 0 } else { length };
    format!("{:0>length$}", bits.trim_start_matches('0'))
}

/// JSON has no such number, so it becomes a string, as in PostgreSQL's `to_json`.
fn non_finite(number: f64) -> Json {
    match number {
        f64::INFINITY => "Infinity",
        f64::NEG_INFINITY => "-Infinity",
        _ => "NaN",
    }
    .into()
}

fn infinity(sign: i64) -> String {
    if sign > 0 { "infinity" } else { "-infinity" }.to_owned()
}

/// Quotes and escapes an element of a PostgreSQL array or `hstore` literal.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

fn mysql_vector(items: &[Value]) -> Result<Cell, Refusal> {
    let bytes = |item: &Value| match *item {
        Value::Float32(number) => Ok(number.to_le_bytes()),
        Value::Float64(number) => Ok((number as f32).to_le_bytes()),
        _ => Err("a vector needs floating-point numbers"),
    };
    Ok(Cell::Bytes(items.iter().map(bytes).collect::<Result<Vec<_>, _>>()?.concat()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jsonb_lacks_only_nul_and_halves_of_surrogate_pairs() {
        for (json, is_invalid) in [
            (r#""\u0000""#, true),
            (r#""\ud83d \ude00""#, true),
            (r#""\\\u0000""#, true),
            (r#""\\u0000""#, false),
            (r#""\ud83d\ude00\né\u00e9""#, false),
        ] {
            assert_eq!(has_invalid_escape(json), is_invalid, "{json}");
        }
    }

    #[test]
    fn a_time_or_number_outside_its_column_is_refused() {
        let time = (Dialect::Postgres, LogicalType::Time(1), ColumnType::Time);
        let number =
            (Dialect::MySql, LogicalType::VariableDecimal, ColumnType::Decimal(Some((65, 30))));
        for ((dialect, meaning, column), text, fits) in [
            (time, "24:00:00".to_owned(), true),
            (time, "24:00:00.000001".to_owned(), false),
            (time, "100:00:00".to_owned(), false),
            (time, "-00:00:01".to_owned(), false),
            (number, format!("-{}.5", "9".repeat(35)), true),
            (number, "9".repeat(36), false),
        ] {
            let encoder = Encoder { dialect, time_zone: &TimeZone::UTC, type_name: "" };
            let checked = encoder.check_range(Cell::Text(text.clone()), meaning, column);
            assert_eq!(checked.is_ok(), fits, "{text}");
        }
    }
}
