//! What a server of PostgreSQL's wire protocol needs: parameters, the types of a result, the text
//! of values, and the conditions that have an SQLSTATE of their own.

use headwater_java::calendar::days_from_civil;
use headwater_schema::with_usual_year;

use crate::ast::Statement;
use crate::ast::view::CatalogQuery;
use crate::catalog::Namespace;
use crate::error::{Error, ValueError};
use crate::expr::postgres::{TIMESTAMPTZ, cast, session_zone, zoned};
use crate::planner::Select;
use crate::temporal::{DAY_MS, civil};
use crate::types::{Field, Type};
use crate::value::Value;

pub use crate::ast::view::Parameter;
pub use crate::error::Condition;
pub use crate::expr::postgres::interval::{ISO_INTERVALS, iso_text as iso_interval_text};
pub use crate::expr::postgres::session_zone::{TIME_ZONE, name_of as time_zone_name};
pub use crate::identifier::SYSTEM_SCHEMAS;
pub use crate::planner::{Description, GenericPlan, LookupCondition};

const DAY_MICROS: i64 = DAY_MS * 1_000;

/// Parses a SELECT, which EXPLAIN may precede, with PostgreSQL's grammar whatever it reads.
pub fn parse<'a>(
    text: &str,
    catalog: impl Into<Namespace<'a>>,
    parameters: &[Parameter],
) -> Result<Statement, Error> {
    crate::parser::parse_postgres(text, &catalog.into(), parameters)
}

/// Parses a SELECT with the same grammar, and with what only queries of the system catalogs have.
pub fn parse_catalog_query(text: &str) -> Result<CatalogQuery, Error> {
    crate::parser::parse_catalog_query(text)
}

/// Parses PostgreSQL's text of a value. Times are in microseconds, and an INTERVAL is a struct of
/// its length, months, days and microseconds.
pub fn from_text(text: &str, ty: &Type) -> Result<Value, ValueError> {
    // A source's rows can have this time, although a cast refuses it.
    if (text, ty) == ("24:00:00", &Type::Time) {
        return Ok(Value::BigInt(DAY_MICROS));
    }
    cast::convert(&text.into(), &Type::String, ty)
        .or_else(|error| parse_distant_timestamp(text, ty).ok_or(error))
}

/// The inverse of [`from_text`], for a value that is neither NULL nor nested.
pub fn to_text(value: &Value, ty: &Type) -> Result<String, ValueError> {
    cast::to_text(value, ty).or_else(|error| distant_text(value, ty).ok_or(error))
}

/// The text of a TIMESTAMPTZ in a zone of [`time_zone_name`]. One outside the years 1 to 9999 has the
/// offset of UTC.
pub fn instant_to_text(instant: &Value, zone: &str) -> Result<String, ValueError> {
    let in_zone =
        || zoned::to_text(&[session_zone::argument(zone).into(), instant.clone()], &Type::String);
    match (zone != "UTC").then(in_zone) {
        Some(Ok(Value::String(text))) => Ok(text.to_string()),
        _ => to_text(instant, &TIMESTAMPTZ),
    }
}

/// Parses a result's timestamp outside the years 1 to 9999, which functions do not accept.
fn parse_distant_timestamp(text: &str, ty: &Type) -> Option<Value> {
    let (usual, days) = with_usual_year(text).filter(|_| text.contains('T'))?;
    let Value::Timestamp(micros) = cast::convert(&usual.into(), &Type::String, ty).ok()? else {
        return None;
    };
    (days * i128::from(DAY_MICROS) + i128::from(micros)).try_into().ok().map(Value::Timestamp)
}

/// PostgreSQL's text of a date or timestamp outside those years.
fn distant_text(value: &Value, ty: &Type) -> Option<String> {
    // The calendar repeats after 400 years.
    let cycle_days = days_from_civil(400, 1, 1) - days_from_civil(0, 1, 1);
    let (days, usual) = match *value {
        Value::Date(days) => (days.into(), Value::Date(days.rem_euclid(cycle_days as i32))),
        Value::Timestamp(micros) => {
            let usual = micros.rem_euclid(cycle_days * DAY_MICROS);
            (micros.div_euclid(DAY_MICROS), Value::Timestamp(usual))
        }
        _ => return None,
    };

    let usual = cast::to_text(&usual, ty).ok()?;
    let (year, rest) = (civil(days).0, usual.get(4..)?);
    Some(if year > 0 { format!("{year}{rest}") } else { format!("{:04}{rest} BC", 1 - year) })
}

impl Select {
    /// The columns in PostgreSQL's spelling, and with the types of their expressions, such as
    /// INTERVAL where [`Select::columns`] has STRING.
    pub fn postgres_columns(&self) -> Vec<Field> {
        let types = self.pipeline.view().map_or(&[][..], |view| &view.column_types);
        let typed = |(index, column): (usize, &Field)| {
            let name = self.spellings.get(index).unwrap_or(&column.name);
            Field::new(name, types.get(index).unwrap_or(&column.ty).clone())
        };
        self.columns.iter().enumerate().map(typed).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::expr::postgres::LOCAL_TIMESTAMP;

    #[test]
    fn temporal_values_that_only_a_source_has_get_postgresqls_text() {
        for (result, ty, text) in [
            ("-0043-03-15T01:02:03.456789", TIMESTAMPTZ, "0044-03-15 01:02:03.456789+00 BC"),
            ("12345-01-01T00:00:00.000001", LOCAL_TIMESTAMP, "12345-01-01 00:00:00.000001"),
            ("0000-02-29T00:00:00.000001", LOCAL_TIMESTAMP, "0001-02-29 00:00:00.000001 BC"),
            ("24:00:00", Type::Time, "24:00:00"),
        ] {
            let value = from_text(result, &ty).expect(result);
            assert_eq!(to_text(&value, &ty).expect(result), text);
        }
        assert_eq!(to_text(&Value::Date(-735_160), &Type::Date).expect("a date"), "0044-03-15 BC");
    }
}
