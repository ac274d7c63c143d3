//! Extracts a record's event time from the column that a stream's or table's TIMESTAMP property
//! names.

use headwater_java::date_time_formatter::DateTimeFormatter;
use headwater_topology::Part;

use crate::collection::{Collection, TimestampColumn};
use crate::error::{Error, Result, ValueError, suggestion};
use crate::types::Type;
use crate::value::Value;
use crate::zone::Zone;

/// Extracts a record's timestamp from one of its columns.
pub(crate) struct TimestampReader {
    part: Part,
    index: usize,
    name: String,
    pattern: Option<(DateTimeFormatter, Zone)>,
}

impl TimestampReader {
    pub fn new(source: &Collection) -> Result<Option<TimestampReader>> {
        let Some(TimestampColumn { column: name, pattern }) = &source.timestamp else {
            return Ok(None);
        };

        let found = [Part::Value, Part::Key].into_iter().find_map(|part| {
            source
                .fields(part)
                .into_iter()
                .enumerate()
                .find(|(_, field)| field.name == *name)
                .map(|(index, field)| (part, index, field.ty))
        });
        let (part, index, ty) = found.ok_or_else(|| {
            let hint = suggestion(name, source.columns.iter().map(|column| column.name.as_str()));
            Error::new(format!("TIMESTAMP names the column {name}, which does not exist.{hint}"))
        })?;

        let pattern = match (ty, pattern) {
            (Type::BigInt | Type::Timestamp, None) => None,
            (Type::String, Some(pattern)) => {
                Some((DateTimeFormatter::compile(pattern).map_err(ValueError::from)?, Zone::utc()))
            }
            _ => {
                return Err(Error::new(format!(
                    "The TIMESTAMP column {name} must be BIGINT or TIMESTAMP, or STRING with a \
                     TIMESTAMP_FORMAT."
                )));
            }
        };
        Ok(Some(TimestampReader { part, index, name: name.clone(), pattern }))
    }

    /// Reads a record's event time from the TIMESTAMP column. A tombstone keeps its record
    /// timestamp, unless the column is in the key.
    pub fn read(
        &self,
        key: &[Value],
        value: Option<&[Value]>,
        timestamp: i64,
    ) -> Result<i64, ValueError> {
        let Some(row) = (if self.part == Part::Key { Some(key) } else { value }) else {
            return Ok(timestamp);
        };
        let time = match (row.get(self.index), &self.pattern) {
            (Some(Value::String(text)), Some((pattern, zone))) => {
                pattern.parse_timestamp(text, zone).map(|(ms, _)| ms).map_err(ValueError::from)
            }
            (value, _) => {
                value.and_then(Value::as_i64).ok_or_else(|| ValueError::mismatch("It is NULL."))
            }
        };
        let time = time.and_then(|ms| {
            if ms < 0 { Err(ValueError::out_of_range("It is before 1970.")) } else { Ok(ms) }
        });
        time.map_err(|error| {
            error.with_prefix(format_args!("The TIMESTAMP column {} is invalid.", self.name))
        })
    }
}
