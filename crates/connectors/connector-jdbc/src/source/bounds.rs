//! Positions in a table, and the conditions that select the rows between two of them.

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;
use headwater_database::{Cell, Column, ColumnType, Dialect, Table};
use jiff::tz::TimeZone;

use super::settings::{Settings, WAIT_FOR_WRITERS};
use super::tables::Subject;
use crate::time::{self, DAY, MILLISECOND, Nanos, SECOND};

/// Where a table's first poll begins. MySQL's zero dates and `-infinity` are before it, because no
/// offset can hold them.
const EARLIEST: &str = "'0001-01-01 00:00:00'";

/// A row's values in the timestamp column and the incrementing column. Each is `None` if the
/// connector's `mode` does not use that column.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    pub instant: Option<Nanos>,
    pub id: Option<i64>,
}

impl Position {
    /// Parses a source offset in the format of Confluent's JDBC connector. Its `timestamp_nanos`
    /// field is the entire fractional second, including the milliseconds.
    pub(super) fn from_offset(offset: &Fields) -> Self {
        let instant =
            offset.integer("timestamp").map(|ms| match offset.integer("timestamp_nanos") {
                Some(nanos) if nanos > 0 => {
                    Nanos::from(ms.div_euclid(1000)) * SECOND + Nanos::from(nanos)
                }
                _ => Nanos::from(ms) * MILLISECOND,
            });
        Self { instant, id: offset.integer("incrementing") }
    }

    pub(super) fn to_offset(self) -> Fields {
        let fields = [
            ("timestamp_nanos", self.instant.map(|instant| instant.rem_euclid(SECOND) as i64)),
            ("incrementing", self.id),
            ("timestamp", self.instant.map(|instant| instant.div_euclid(MILLISECOND) as i64)),
        ];
        fields.into_iter().fold(Fields::new(), |offset, (name, value)| match value {
            Some(value) => offset.with(name, value),
            None => offset,
        })
    }
}

/// The SQL expressions by which rows are ordered. In bulk mode there are none.
pub(super) struct Order {
    dialect: Dialect,
    pub timestamp: Option<String>,
    pub incrementing: Option<String>,
    /// The time zone in which the values of the timestamp column are interpreted.
    zone: TimeZone,
    /// Whether the timestamp column is a DATE.
    has_days: bool,
    waits_for_writers: bool,
}

impl Order {
    /// Resolves the timestamp and incrementing columns that order the polled rows. For a custom
    /// query, `table` has the result's columns and `is_table` is false.
    pub(super) fn new(table: &Table, is_table: bool, settings: &Settings) -> Result<Self> {
        let dialect = settings.database.dialect();
        let name = table.name.to_string();
        let mut order = Self {
            dialect,
            timestamp: None,
            incrementing: None,
            zone: settings.time_zone.clone(),
            has_days: false,
            waits_for_writers: settings.waits_for_writers,
        };

        let check_not_null = |columns: &[&Column]| match columns
            .iter()
            .all(|column| column.is_nullable)
        {
            true if is_table && settings.requires_not_null => Err(ConnectError::config(format!(
                "the column {:?} may be null, and such rows would be skipped; make it NOT NULL, or \
                 set validate.non.null=false",
                columns[0].name
            ))),
            _ => Ok(()),
        };

        if settings.mode.has_incrementing() {
            let names = Some(settings.incrementing.of(&name)).filter(|names| !names.is_empty());
            let [name] = names.unwrap_or(&table.primary_key) else {
                return Err(ConnectError::config("incrementing.column.name must name one column"));
            };

            let is_integer = |kind| {
                matches!(
                    kind,
                    ColumnType::Integer(_)
                        | ColumnType::Decimal(None | Some((_, 0)))
                        | ColumnType::Other
                )
            };
            let column = find(table, name, "an integer", is_integer)?;
            check_not_null(&[column])?;
            order.incrementing = Some(dialect.quote(&column.name));
        }

        if settings.mode.has_timestamp() {
            let is_time = |kind| {
                dialect == Dialect::Sqlite
                    || matches!(
                        kind,
                        ColumnType::Timestamp | ColumnType::Instant | ColumnType::Date
                    )
            };
            let columns = settings
                .timestamp
                .of(&name)
                .iter()
                .map(|name| find(table, name, "a timestamp", is_time));
            let columns: Vec<&Column> = columns.collect::<Result<_>>()?;
            if columns.is_empty() {
                return Err(ConnectError::config("timestamp.columns.mapping has no entry for it"));
            }

            check_not_null(&columns)?;
            if columns[0].column_type == ColumnType::Instant {
                order.zone = TimeZone::UTC;
            }
            order.has_days = columns.iter().all(|column| column.column_type == ColumnType::Date);
            order.timestamp = Some(timestamp_expression(&columns, dialect));
        }

        Ok(order)
    }

    /// The SQL expressions that order the polled rows: the timestamp, then the incrementing column.
    pub(super) fn expressions(&self) -> Vec<&str> {
        self.timestamp.iter().chain(&self.incrementing).map(String::as_str).collect()
    }

    /// Parses a row's position from the values of [`Self::expressions`].
    pub(super) fn position(&self, cells: &[Cell]) -> Result<Position> {
        let mut position = Position::default();
        let invalid =
            |what: &str| ConnectError::fatal(format!("a row's {what} is null or invalid"));
        if self.timestamp.is_some() {
            let local = cells.first().and_then(|cell| time::parse_timestamp(&cell.to_text()?));
            position.instant =
                Some(time::to_instant(local.ok_or_else(|| invalid("timestamp"))?, &self.zone));
        }
        if self.incrementing.is_some() {
            position.id = Some(
                cells
                    .last()
                    .and_then(Cell::to_integer)
                    .ok_or_else(|| invalid("incrementing value"))?,
            );
        }
        Ok(position)
    }

    /// Builds the SQL condition that selects the rows after position `last` and before the
    /// timestamp of `end`. Without a timestamp column, it selects rows up to and including the
    /// incrementing id of `end`.
    pub(super) fn condition(&self, last: Position, end: Position) -> String {
        let after =
            |id: &str| last.id.map_or(format!("{id} IS NOT NULL"), |last| format!("{id} > {last}"));
        let Some(time) = &self.timestamp else {
            let (Some(id), Some(end)) = (&self.incrementing, end.id) else {
                return "1 = 0".to_owned();
            };
            return format!("{} AND {id} <= {end}", after(id));
        };

        let mut end = time::to_local(end.instant.unwrap_or(0), &self.zone);
        if self.waits_for_whole_days() {
            end -= end.rem_euclid(DAY);
        }
        let end = self.local_literal(end);
        let Some(start) = last.instant.map(|instant| self.literal(instant)) else {
            let has_id = self.incrementing.iter().map(|id| format!(" AND {id} IS NOT NULL"));
            return format!("{time} >= {EARLIEST} AND {time} < {end}{}", String::from_iter(has_id));
        };

        match &self.incrementing {
            Some(id) => format!(
                "{time} >= {start} AND {time} < {end} AND ({time} > {start} AND {id} IS NOT NULL \
                 OR {})",
                after(id)
            ),
            None => format!("{time} > {start} AND {time} < {end}"),
        }
    }

    /// The SQL condition that selects the rows up to position `last`; `None` if none was read.
    pub(super) fn up_to(&self, last: Position) -> Option<String> {
        let id =
            self.incrementing.as_ref().zip(last.id).map(|(id, last)| format!("{id} <= {last}"));
        let Some(time) = &self.timestamp else { return id };

        let start = self.literal(last.instant?);
        Some(match id {
            Some(id) => format!("{time} <= {start} AND ({time} < {start} OR {id})"),
            None => format!("{time} <= {start}"),
        })
    }

    /// Whether a poll has the rows of the present day unless it waits for its end. PostgreSQL
    /// compares a DATE so that it never has them, and a DATE of SQLite can hold a time.
    fn can_read_partial_days(&self) -> bool {
        self.has_days
            && match self.dialect {
                Dialect::Postgres => false,
                Dialect::MySql => self.incrementing.is_some(),
                Dialect::Sqlite => true,
            }
    }

    /// Whether a day is read only when it is over, since the next poll begins after it.
    fn waits_for_whole_days(&self) -> bool {
        self.has_days && (self.waits_for_writers || !self.can_read_partial_days())
    }

    /// Fails unless the user has chosen between missed changes and the delay of a day.
    pub(super) fn require_choice_for_dates(
        &self,
        subject: &Subject,
        settings: &Settings,
    ) -> Result<()> {
        if self.can_read_partial_days() && !settings.has_chosen_waiting {
            return Err(ConnectError::config(format!(
                "The timestamp column of {subject} is a DATE, so a poll can miss a row that changes \
                 after another one of the same day was read. Use a column with a time, or set \
                 {WAIT_FOR_WRITERS} to true to read each day when it is over, or to false to read \
                 it at once."
            )));
        }
        Ok(())
    }

    fn literal(&self, instant: Nanos) -> String {
        self.local_literal(time::to_local(instant, &self.zone))
    }

    fn local_literal(&self, local: Nanos) -> String {
        let text = |nanos| {
            let text = time::timestamp_text(nanos).filter(|it| it.find('-') == Some("YYYY".len()));
            text.unwrap_or_else(|| "9999-12-31 23:59:59".to_owned())
        };
        match self.dialect {
            Dialect::Sqlite => format!(
                "'{}.{:03}'",
                text(local - local.rem_euclid(SECOND)),
                local.rem_euclid(SECOND) / MILLISECOND
            ),
            Dialect::Postgres | Dialect::MySql => format!("'{}'", text(local)),
        }
    }
}

fn find<'a>(
    table: &'a Table,
    name: &str,
    kind: &str,
    has_kind: impl Fn(ColumnType) -> bool,
) -> Result<&'a Column> {
    // Also accept a qualified column name such as `orders.id`, which Confluent's connector needs
    // for a custom query.
    match table.column(name).or_else(|| table.column(name.rsplit('.').next()?)) {
        Some(column) if has_kind(column.column_type) => Ok(column),
        Some(_) => Err(ConnectError::config(format!("the column {name:?} is not {kind}"))),
        None => Err(ConnectError::config(format!("there is no column {name:?}"))),
    }
}

fn timestamp_expression(columns: &[&Column], dialect: Dialect) -> String {
    let names: Vec<String> = columns.iter().map(|column| dialect.quote(&column.name)).collect();
    let first = if let [name] = &names[..] {
        name.clone()
    } else {
        format!("COALESCE({})", names.join(", "))
    };
    if dialect != Dialect::Sqlite {
        return first;
    }
    // Normalize timestamps to one text format, because SQLite compares them as text.
    let format = "'%Y-%m-%d %H:%M:%f'";
    format!(
        "iif(typeof({first}) = 'integer', strftime({format}, {first} / 1000.0, 'unixepoch'), \
         strftime({format}, {first}))"
    )
}
