//! The source's settings.

use std::time::Duration;

use headwater_connect_data::java::full_match_regex;
use headwater_connect_data::{Config, ConfigDef, Properties, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use headwater_database::Database;
use jiff::tz::TimeZone;
use regex::Regex;

use crate::connection::{self, URL};
use crate::time::{MICROSECOND, MILLISECOND, Nanos};

pub(super) const WAIT_FOR_WRITERS: &str = "headwater.wait.for.writers";

pub(super) fn config_def() -> ConfigDef {
    let database =
        connection::config_def("connection.user").define(connection::time_zone_setting("db.timezone"));
    value_settings(mode_settings(table_settings(database)))
}

fn table_settings(definition: ConfigDef) -> ConfigDef {
    definition
        .group("Tables")
        .define(
            Setting::list("table.whitelist").high().doc("The names of the tables to copy; by default all."),
        )
        .define(Setting::list("table.blacklist").doc("The names of tables to leave out."))
        .define(
            Setting::list("table.include.list")
                .validator(Validator::Regex)
                .doc("Patterns for the tables to copy, as SCHEMA.TABLE."),
        )
        .define(
            Setting::list("table.exclude.list")
                .validator(Validator::Regex)
                .doc("Patterns for tables to leave out."),
        )
        .define(Setting::string("schema.pattern").low().doc("A LIKE pattern for PostgreSQL's schemas."))
        .define(Setting::string("catalog.pattern").low().doc("A LIKE pattern for MySQL's databases."))
        .define(
            Setting::list("table.types")
                .default("TABLE")
                .one_of(&["TABLE", "PARTITIONED TABLE", "VIEW", "MATERIALIZED VIEW"])
                .low()
                .doc("Whether tables, views or both are copied."),
        )
        .define(
            Setting::long("table.poll.interval.ms")
                .default(60_000)
                .at_least(1)
                .low()
                .doc("How often to look for new tables."),
        )
        .define(Setting::string("query").doc("A query to poll in place of tables."))
        .define(Setting::string("query.suffix").low().doc("SQL appended to each query, such as LIMIT 1000."))
        .define(
            Setting::string("topic.prefix")
                .high()
                .doc("Precedes a table's name in its topic's. With a query, the whole name."),
        )
}

fn mode_settings(definition: ConfigDef) -> ConfigDef {
    definition
        .group("Mode")
        .define(
            Setting::string("mode")
                .required()
                .one_of(&["bulk", "incrementing", "timestamp", "timestamp+incrementing"])
                .doc("How new and changed rows are found."),
        )
        .define(
            Setting::string("incrementing.column.name")
                .doc("A strictly increasing integer column; by default the primary key."),
        )
        .define(
            Setting::list("timestamp.column.name")
                .doc("Columns with the time of a row's last change. The first that is not null counts."),
        )
        .define(
            Setting::list("incrementing.column.mapping")
                .low()
                .doc("The incrementing column by table, as PATTERN:COLUMN."),
        )
        .define(
            Setting::list("timestamp.columns.mapping")
                .low()
                .doc("The timestamp columns by table, as PATTERN:[COLUMN|COLUMN]."),
        )
        .define(
            Setting::long("timestamp.initial")
                .at_least(-1)
                .low()
                .doc("Where to start, in milliseconds since 1970; -1 is the current time."),
        )
        .define(
            Setting::long("timestamp.delay.interval.ms")
                .default(0)
                .doc("How old a row's timestamp must be before the row is read. A negative delay reads rows of the future."),
        )
        .define(
            Setting::boolean("validate.non.null")
                .default(true)
                .low()
                .doc("Whether the mode's columns must be NOT NULL."),
        )
        .define(
            Setting::boolean(WAIT_FOR_WRITERS)
                .default(true)
                .low()
                .doc("Whether to wait for open transactions, whose rows could otherwise be skipped."),
        )
        .define(
            Setting::int("poll.interval.ms")
                .default(5000)
                .at_least(1)
                .high()
                .doc("How often each table is polled."),
        )
}

fn value_settings(definition: ConfigDef) -> ConfigDef {
    definition
        .group("Values")
        .define(
            Setting::string("numeric.mapping")
                .one_of(&["none", "precision_only", "best_fit", "best_fit_eager_double"])
                .doc("Which decimals become integers or doubles."),
        )
        .define(
            Setting::boolean("numeric.precision.mapping")
                .default(false)
                .low()
                .doc("The former way to say numeric.mapping=precision_only."),
        )
        .define(
            Setting::string("timestamp.granularity")
                .default("connect_logical")
                .one_of(&["connect_logical", "micros_long", "nanos_long"])
                .low()
                .doc("How timestamps are represented."),
        )
        .define(
            Setting::string("transaction.isolation.mode")
                .default("DEFAULT")
                .one_of(&["DEFAULT", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"])
                .low()
                .doc("Each poll reads one snapshot of committed rows at all of these levels."),
        )
        .define(
            Setting::string("date.calendar.system")
                .default("PROLEPTIC_GREGORIAN")
                .refused("dates are Gregorian"),
        )
        .refuse(&["query.masked"], "use query with a config provider")
        .ignore(&[
            "batch.max.rows",
            "query.retry.attempts",
            "quote.sql.identifiers",
            "table.monitoring.startup.polling.limit.ms",
            "tables.fetched",
        ])
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    Bulk,
    Incrementing,
    Timestamp,
    Both,
}

impl Mode {
    pub(super) fn parse(name: &str) -> Self {
        match name {
            "incrementing" => Self::Incrementing,
            "timestamp" => Self::Timestamp,
            "timestamp+incrementing" => Self::Both,
            _ => Self::Bulk,
        }
    }

    pub(super) fn has_incrementing(self) -> bool {
        matches!(self, Self::Incrementing | Self::Both)
    }

    pub(super) fn has_timestamp(self) -> bool {
        matches!(self, Self::Timestamp | Self::Both)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NumericMapping {
    None,
    PrecisionOnly,
    BestFit,
    EagerDouble,
}

/// Names of columns, for all tables or by a pattern of the table's name.
pub(super) struct ColumnChoice {
    by_table: Vec<(Regex, Vec<String>)>,
    otherwise: Vec<String>,
}

impl ColumnChoice {
    fn parse(config: &Config, plain: &str, mapping: &str) -> Result<Self, Problem> {
        let entry = |entry: &str| {
            let (pattern, columns) = entry.rsplit_once(':').ok_or("an entry must be PATTERN:COLUMN")?;
            let columns = columns.trim_matches(['[', ']', ' ']).split('|').map(|it| it.trim().to_owned());
            Ok((full_match_regex(pattern)?, columns.collect()))
        };
        let by_table: Result<_, String> = config.list(mapping).into_iter().map(entry).collect();
        Ok(Self {
            by_table: by_table.map_err(|why| Problem::error(mapping, format!("Invalid {mapping}: {why}")))?,
            otherwise: config.list(plain).into_iter().map(str::to_owned).collect(),
        })
    }

    pub(super) fn of(&self, table: &str) -> &[String] {
        self.by_table
            .iter()
            .find(|(pattern, _)| pattern.is_match(table))
            .map_or(&self.otherwise, |(_, columns)| columns)
    }
}

pub(super) struct Settings {
    /// For the filters of tables.
    pub config: Config,
    pub database: Database,
    pub time_zone: TimeZone,
    pub query: Option<String>,
    pub query_suffix: String,
    pub topic_prefix: String,
    pub mode: Mode,
    pub incrementing: ColumnChoice,
    pub timestamp: ColumnChoice,
    pub initial_timestamp_ms: Option<i64>,
    pub delay: Nanos,
    pub requires_not_null: bool,
    pub waits_for_writers: bool,
    pub poll_interval: Duration,
    pub numeric_mapping: NumericMapping,
    /// Timestamps are plain counts of this unit, not Kafka's Timestamp.
    pub timestamp_unit: Option<Nanos>,
}

impl Settings {
    pub(super) fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = config_def().parse(properties).map_err(|error| Problem::error(URL, error.message()))?;
        let settings = Self {
            database: connection::database(&config, context)?,
            time_zone: connection::time_zone(&config, "db.timezone"),
            query: config.optional_string("query").map(|query| query.trim_end_matches(';').to_owned()),
            query_suffix: config.string("query.suffix").to_owned(),
            topic_prefix: config.string("topic.prefix").to_owned(),
            mode: Mode::parse(config.string("mode")),
            incrementing: ColumnChoice::parse(
                &config,
                "incrementing.column.name",
                "incrementing.column.mapping",
            )?,
            timestamp: ColumnChoice::parse(&config, "timestamp.column.name", "timestamp.columns.mapping")?,
            initial_timestamp_ms: config.optional_long("timestamp.initial"),
            delay: Nanos::from(config.long("timestamp.delay.interval.ms")) * MILLISECOND,
            requires_not_null: config.boolean("validate.non.null"),
            waits_for_writers: config.boolean(WAIT_FOR_WRITERS),
            poll_interval: Duration::from_millis(config.long("poll.interval.ms").unsigned_abs()),
            numeric_mapping: match config.string("numeric.mapping") {
                "best_fit" => NumericMapping::BestFit,
                "best_fit_eager_double" => NumericMapping::EagerDouble,
                "precision_only" => NumericMapping::PrecisionOnly,
                "" if config.boolean("numeric.precision.mapping") => NumericMapping::PrecisionOnly,
                _ => NumericMapping::None,
            },
            timestamp_unit: match config.string("timestamp.granularity") {
                "micros_long" => Some(MICROSECOND),
                "nanos_long" => Some(1),
                _ => None,
            },
            config,
        };
        if settings.query.is_some() && settings.topic_prefix.is_empty() {
            return Err(Problem::error("topic.prefix", "With a query, topic.prefix must name the topic."));
        }
        let filters = ["table.whitelist", "table.blacklist", "table.include.list", "table.exclude.list"];
        if let Some(filter) = filters
            .iter()
            .find(|it| settings.query.is_some() && settings.config.optional_string(it).is_some())
        {
            return Err(Problem::error("query", format!("query cannot be combined with {filter}.")));
        }
        if settings.mode.has_timestamp()
            && settings.timestamp.otherwise.is_empty()
            && settings.timestamp.by_table.is_empty()
        {
            return Err(Problem::error("timestamp.column.name", "This mode needs timestamp.column.name."));
        }
        Ok(settings)
    }
}
