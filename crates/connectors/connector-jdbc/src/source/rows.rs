//! Converts the rows of a SQL query result to Connect structs.

use std::fmt::Display;

use headwater_change_events::values::named;
use headwater_connect_data::{
    BigDecimal, ConnectError, Result, Schema, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_connector_api::Context;
use headwater_database::{Cell, Column, ColumnType, Database, Dialect, Row};

use super::settings::{NumericMapping, Settings};
use crate::time::{self, DAY, MILLISECOND, Nanos};

pub(super) fn schema(
    name: Option<&str>,
    columns: &[Column],
    settings: &Settings,
) -> Result<Schema> {
    let named = name.iter().fold(SchemaBuilder::structure(), |builder, name| builder.name(*name));
    let add = |builder: SchemaBuilder, column: &Column| {
        builder.field(
            column.name.as_str(),
            field(column.column_type, settings).optional_if(column.is_nullable).build(),
        )
    };
    columns.iter().fold(named, add).try_build()
}

fn field(column: ColumnType, settings: &Settings) -> SchemaBuilder {
    SchemaBuilder::new(match (column, settings.numeric_mapping) {
        (ColumnType::Boolean, _) => SchemaType::Boolean,
        (ColumnType::Integer(8), _) => SchemaType::Int8,
        (ColumnType::Integer(16), _) => SchemaType::Int16,
        (ColumnType::Integer(32), _) => SchemaType::Int32,
        (ColumnType::Integer(_), _) => SchemaType::Int64,
        (ColumnType::Float(32), _) => SchemaType::Float32,
        (ColumnType::Decimal(Some((precision @ ..=18, 0))), mapping)
            if mapping != NumericMapping::None =>
        {
            match precision {
                ..=2 => SchemaType::Int8,
                3..=4 => SchemaType::Int16,
                5..=9 => SchemaType::Int32,
                _ => SchemaType::Int64,
            }
        }
        (ColumnType::Float(_), _)
        | (ColumnType::Decimal(Some((..=18, 1..))), NumericMapping::BestFit)
        | (ColumnType::Decimal(None | Some((_, 1..))), NumericMapping::EagerDouble) => {
            SchemaType::Float64
        }
        (ColumnType::Decimal(Some((_, scale))), _) => return SchemaBuilder::decimal(scale.into()),
        (ColumnType::Bytes, _) => SchemaType::Bytes,
        (ColumnType::Date, _) => return SchemaBuilder::date(),
        (ColumnType::Time, _) => return SchemaBuilder::time(),
        (ColumnType::Timestamp | ColumnType::Instant, _) if settings.has_micro_timestamps => {
            return named(SchemaType::Int64, "time.MicroTimestamp");
        }
        (ColumnType::Timestamp | ColumnType::Instant, _) if settings.timestamp_unit.is_some() => {
            SchemaType::Int64
        }
        (ColumnType::Timestamp | ColumnType::Instant, _) => return SchemaBuilder::timestamp(),
        // Map a decimal column without a declared scale to a string, because Connect's Decimal type
        // needs a fixed scale.
        (
            ColumnType::Decimal(None)
            | ColumnType::Text
            | ColumnType::Json
            | ColumnType::Array
            | ColumnType::Other,
            _,
        ) => SchemaType::String,
    })
}

/// The values that their Connect types cannot hold, and that are changed if a setting accepts that.
#[derive(Default)]
pub(super) struct ChangedValues {
    zero_dates: i64,
    truncated_times: i64,
}

impl ChangedValues {
    /// Fails if a value has been changed without the setting that accepts it.
    fn require_accepted(&self, column: &Column, settings: &Settings) -> Result<()> {
        let nulls_zero_dates =
            || matches!(&settings.database, Database::MySql(server) if server.nulls_zero_dates);
        let problem = if self.zero_dates > 0 && !nulls_zero_dates() {
            "is no valid date. Cast the column to text in a query. To accept null, or 1970-01-01 \
             in a NOT NULL column, add zeroDateTimeBehavior=convertToNull to connection.url"
        } else if self.truncated_times == 0 || settings.cuts_times {
            return Ok(());
        } else if column.column_type == ColumnType::Time {
            "has a fraction of a millisecond. Cast the column to text in a query. To accept times \
             that are cut, set headwater.accept.changed.values=true"
        } else {
            "has a fraction of a millisecond. Set timestamp.granularity=micros_timestamp, or \
             micros_long for a plain integer. To accept times that are cut, set it to connect_logical"
        };
        Err(ConnectError::fatal(format!("a value of the column {:?} {problem}", column.name)))
    }

    /// Adds the counts to the task's gauges, and starts again at zero.
    pub(super) fn report(&mut self, subject: &impl Display, context: &Context) {
        let Self { zero_dates, truncated_times } = std::mem::take(self);
        if zero_dates > 0 {
            context.add_to_gauge("zero_dates", zero_dates);
            context.warn(format!(
                "Zero dates of {subject} become null, or 1970-01-01 in a NOT NULL column. The gauge \
                 zero_dates counts them. To keep them, cast the column to text in a query."
            ));
        }

        if truncated_times > 0 {
            context.add_to_gauge("truncated_times", truncated_times);
            context.warn(format!(
                "Times of {subject} are cut to milliseconds. The gauge truncated_times counts them. \
                 Set timestamp.granularity=micros_timestamp for timestamps, or cast the column to \
                 text in a query."
            ));
        }
    }
}

pub(super) fn to_struct(
    row: Row,
    columns: &[Column],
    schema: &Schema,
    settings: &Settings,
    changed: &mut ChangedValues,
) -> Result<Struct> {
    if row.len() != columns.len() {
        return Err(ConnectError::retriable("the columns changed during the poll"));
    }
    let mut values = Vec::with_capacity(row.len());
    for ((cell, column), field) in row.into_iter().zip(columns).zip(schema.fields()) {
        let unfit = || {
            ConnectError::fatal(format!(
                "a value of the column {:?} does not fit {}; convert it in a query",
                column.name, field.schema
            ))
        };
        values.push(value(cell, column, &field.schema, settings, changed).ok_or_else(unfit)?);
        changed.require_accepted(column, settings)?;
    }
    Ok(Struct::from_values(schema.clone(), values))
}

fn value(
    cell: Cell,
    column: &Column,
    schema: &Schema,
    settings: &Settings,
    changed: &mut ChangedValues,
) -> Option<Value> {
    if cell == Cell::Null {
        return Some(Value::Null);
    }

    let dialect = settings.database.dialect();
    Some(match (column.column_type, schema.schema_type()) {
        (ColumnType::Date | ColumnType::Timestamp | ColumnType::Instant, _) => {
            return date_or_timestamp(&cell, column, settings, changed);
        }
        (ColumnType::Time, _) => {
            let nanos =
                time::parse_time(&cell.to_text()?).filter(|nanos| (0..=DAY).contains(nanos))?;
            changed.truncated_times += i64::from(nanos % MILLISECOND != 0);
            Value::Time((nanos / MILLISECOND) as i32)
        }
        (ColumnType::Decimal(Some((_, scale))), SchemaType::Bytes) => {
            // Reject a decimal that does not fit the declared scale instead of rounding it; SQLite
            // does not enforce the scale.
            let number: BigDecimal =
                cell.to_text().filter(|text| !text.contains(['e', 'E']))?.parse().ok()?;
            Some(number.with_scale(scale.into())).filter(|scaled| *scaled == number)?.into()
        }
        (_, SchemaType::Boolean) => cell.is_true().into(),
        (_, SchemaType::Int8) => i8::try_from(cell.to_integer()?).ok()?.into(),
        (_, SchemaType::Int16) => i16::try_from(cell.to_integer()?).ok()?.into(),
        (_, SchemaType::Int32) => i32::try_from(cell.to_integer()?).ok()?.into(),
        (_, SchemaType::Int64) => cell.to_integer()?.into(),
        (_, SchemaType::Float32) => cell.to_text()?.parse::<f32>().ok()?.into(),
        (_, SchemaType::Float64) => cell.to_text()?.parse::<f64>().ok()?.into(),
        (_, SchemaType::Bytes) => dialect.binary(cell)?.into(),
        _ => Value::from(&*cell.to_text()?),
    })
}

fn date_or_timestamp(
    cell: &Cell,
    column: &Column,
    settings: &Settings,
    changed: &mut ChangedValues,
) -> Option<Value> {
    let is_date = column.column_type == ColumnType::Date;
    let is_local = column.column_type == ColumnType::Timestamp && !settings.has_micro_timestamps;
    let nanos = match cell {
        // Read an integer timestamp as epoch milliseconds, which is how SQLite's JDBC driver stores
        // it.
        Cell::Integer(ms) => Nanos::from(*ms) * MILLISECOND,
        Cell::Text(text) => match time::parse_timestamp(text) {
            Some(local) if is_local => time::to_instant(local, &settings.time_zone),
            Some(nanos) => nanos,
            // MySQL's zero dates become null in a nullable column, and the epoch otherwise.
            None if settings.database.dialect() == Dialect::MySql => {
                changed.zero_dates += 1;
                if column.is_nullable {
                    return Some(Value::Null);
                }
                0
            }
            None if text == "infinity" => Nanos::MAX,
            None if text == "-infinity" => Nanos::MIN,
            None => return None,
        },
        _ => return None,
    };
    let count = |unit: Nanos| nanos.div_euclid(unit).clamp(i64::MIN.into(), i64::MAX.into()) as i64;
    let is_finite = !matches!(nanos, Nanos::MIN | Nanos::MAX);
    Some(match settings.timestamp_unit {
        _ if is_date => Value::Date(count(DAY).clamp(i32::MIN.into(), i32::MAX.into()) as i32),
        Some(unit) if is_finite => Value::Int64(nanos.div_euclid(unit).try_into().ok()?),
        Some(unit) => Value::Int64(count(unit)),
        None => {
            changed.truncated_times += i64::from(is_finite && nanos % MILLISECOND != 0);
            Value::Timestamp(count(MILLISECOND))
        }
    })
}
