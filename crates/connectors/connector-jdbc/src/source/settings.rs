//! The source's settings.

use std::time::Duration;

use headwater_connect_data::java::full_match_regex;
use headwater_connect_data::{
    ConfigDef, ConnectError, FromSetting, Named, Properties, RawValue, choices, settings,
};
use headwater_connector_api::{Context, Problem};
use headwater_database::Database;
use jiff::tz::TimeZone;
use regex::Regex;

use crate::connection::{self, ConnectionConfig, Zone};
use crate::time::{MICROSECOND, MILLISECOND, Nanos};

pub(super) const WAIT_FOR_WRITERS: &str = "headwater.wait.for.writers";

/// Reads from the connector's settings how often to look for new tables; `None` if any setting is
/// invalid.
pub(super) fn table_poll_interval(properties: &Properties) -> Option<Duration> {
    Some(SourceConfig::declaration().parse(properties).ok()?.tables.poll_interval)
}

pub(super) fn config_def() -> ConfigDef {
    SourceConfig::declaration().config_def()
}

choices! {
    pub(super) enum TableType {
        Table = "TABLE" | "PARTITIONED TABLE",
        View = "VIEW",
        MaterializedView = "MATERIALIZED VIEW",
    }
}

settings! {
    pub(super) struct TablesConfig {
        /// The names of the tables to copy; by default all.
        whitelist: Named<Vec<String>> = list("table.whitelist").high();
        /// The names of tables to leave out.
        blacklist: Named<Vec<String>> = list("table.blacklist");
        /// Patterns for the tables to copy, as SCHEMA.TABLE.
        included_tables: Named<Vec<Regex>> = list("table.include.list");
        /// Patterns for tables to leave out.
        excluded_tables: Named<Vec<Regex>> = list("table.exclude.list");
        /// A LIKE pattern for PostgreSQL's schemas.
        schema_pattern: Option<String> = string("schema.pattern").low();
        /// A SQL LIKE pattern that selects the MySQL databases whose tables are read.
        catalog_pattern: Option<String> = string("catalog.pattern").low();
        /// Whether tables, views or both are copied.
        types: Vec<TableType> = list("table.types").default("TABLE").low();
        /// How often to look for new tables.
        poll_interval: Duration = long("table.poll.interval.ms").default(60_000).at_least(1).low();
    }
}

settings! {
    struct SourceConfig {
        .group("Database");
        connection: ConnectionConfig = ConnectionConfig::declaration("connection.user");
        /// The time zone of timestamp columns that have none.
        time_zone: Zone = string("db.timezone").default("UTC");
        .group("Tables");
        tables: TablesConfig = TablesConfig::declaration();
        /// A query to poll in place of tables.
        query: Option<String> = string("query");
        /// SQL appended to each query, such as LIMIT 1000.
        query_suffix: String = string("query.suffix").low();
        /// The prefix that is added to a table's name to form its topic name. With a custom query,
        /// it is the whole topic name.
        topic_prefix: String = string("topic.prefix").high();
        .group("Mode");
        /// How new and changed rows are found.
        mode: Mode = string("mode").required();
        /// A strictly increasing integer column; by default the primary key.
        incrementing_columns: Vec<String> = string("incrementing.column.name");
        /// Columns with the time of a row's last change. The first that is not null counts.
        timestamp_columns: Vec<String> = list("timestamp.column.name");
        /// The incrementing column by table, as PATTERN:COLUMN.
        incrementing_mapping: Named<Vec<String>> = list("incrementing.column.mapping").low();
        /// The timestamp columns by table, as PATTERN:[COLUMN|COLUMN].
        timestamp_mapping: Named<Vec<String>> = list("timestamp.columns.mapping").low();
        /// The timestamp from which the first query reads rows, in milliseconds since 1970; -1
        /// means the current time.
        initial_timestamp_ms: Option<i64> = long("timestamp.initial").at_least(-1).low();
        /// How old a row's timestamp must be before the row is read. With a negative delay, rows
        /// whose timestamps are in the future are read too.
        delay_ms: i64 = long("timestamp.delay.interval.ms").default(0);
        /// Whether a table's incrementing column, and at least one of its timestamp columns, must
        /// be declared NOT NULL if the mode uses them. Rows without an incrementing value or a
        /// timestamp would be skipped.
        requires_not_null: bool = boolean("validate.non.null").default(true).low();
        /// Whether to wait for open transactions, whose rows could otherwise be skipped, and for
        /// the end of a DATE's day. Unless this is given, the task fails on a replica that hides such
        /// transactions, and where it could also read a day at once.
        waits_for_writers: Named<bool> = boolean(WAIT_FOR_WRITERS).default(true).low();
        /// How often each table is polled.
        poll_interval: Duration = int("poll.interval.ms").default(5000).at_least(1).high();
        .group("Values");
        /// Which decimals become integers or doubles.
        numeric_mapping: Option<NumericMapping> = string("numeric.mapping");
        /// An older setting. Setting it to true is equivalent to numeric.mapping=precision_only.
        maps_by_precision: bool = boolean("numeric.precision.mapping").default(false).low();
        /// How timestamps are represented. Unless this is given, the task fails at a time with a
        /// fraction of a millisecond. Only micros_timestamp keeps both microseconds and a type that
        /// sinks write as a timestamp.
        granularity: Named<Granularity> = string("timestamp.granularity")
            .default("connect_logical")
            .low();
        /// Whether a time is cut to milliseconds where no granularity keeps it, as in a TIME column.
        accepts_changed_values: bool = boolean("headwater.accept.changed.values")
            .default(false)
            .low();
        /// The transaction isolation level. It has no effect: at every accepted level, each poll
        /// reads one snapshot of committed rows.
        _isolation: String = string("transaction.isolation.mode")
            .default("DEFAULT")
            .one_of(&["DEFAULT", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"])
            .low();
        .only("date.calendar.system", "PROLEPTIC_GREGORIAN", "dates are Gregorian");
        .refuse(&["query.masked"], "use query with a config provider");
        .ignore(&["batch.max.rows", "query.retry.attempts", "quote.sql.identifiers"]);
        .ignore(&["table.monitoring.startup.polling.limit.ms", "tables.fetched"]);
    }
}

choices! {
    pub(super) enum Mode {
        Bulk = "bulk",
        Incrementing = "incrementing",
        Timestamp = "timestamp",
        Both = "timestamp+incrementing",
    }
}

impl Mode {
    /// Parses the `mode` setting; an unknown name gives `Bulk`.
    pub(super) fn parse(text: &str) -> Self {
        FromSetting::parse(RawValue { name: "mode", text, original: None }).unwrap_or(Self::Bulk)
    }

    pub(super) fn has_incrementing(self) -> bool {
        matches!(self, Self::Incrementing | Self::Both)
    }

    pub(super) fn has_timestamp(self) -> bool {
        matches!(self, Self::Timestamp | Self::Both)
    }
}

choices! {
    pub(super) enum NumericMapping {
        None = "none",
        PrecisionOnly = "precision_only",
        BestFit = "best_fit",
        EagerDouble = "best_fit_eager_double",
    }
}

choices! {
    enum Granularity {
        Logical = "connect_logical",
        Micros = "micros_long",
        Nanos = "nanos_long",
        MicroTimestamp = "micros_timestamp",
    }
}

/// Selects columns for each table: a list of column names per table name pattern, and a default
/// list for all other tables.
pub(super) struct ColumnChoice {
    by_table: Vec<(Regex, Vec<String>)>,
    otherwise: Vec<String>,
}

impl ColumnChoice {
    fn parse(otherwise: Vec<String>, mapping: &Named<Vec<String>>) -> Result<Self, Problem> {
        let entry = |entry: &str| {
            let (pattern, columns) = entry
                .rsplit_once(':')
                .ok_or_else(|| ConnectError::config("an entry must be PATTERN:COLUMN"))?;
            let columns =
                columns.trim_matches(['[', ']', ' ']).split('|').map(|it| it.trim().to_owned());
            Ok((full_match_regex(pattern)?, columns.collect()))
        };
        let by_table: Result<_, ConnectError> =
            mapping.iter().map(String::as_str).map(entry).collect();
        Ok(Self { by_table: by_table.map_err(|why| mapping.invalid(why))?, otherwise })
    }

    pub(super) fn of(&self, table: &str) -> &[String] {
        self.by_table
            .iter()
            .find(|(pattern, _)| pattern.is_match(table))
            .map_or(&self.otherwise, |(_, columns)| columns)
    }
}

fn limit_start(suffix: &str) -> Option<usize> {
    let keyword = Regex::new(r"(?i)\b(LIMIT|FETCH)\b").expect("the pattern is valid");
    keyword.find(suffix).map(|found| found.start())
}

pub(super) struct Settings {
    pub tables: TablesConfig,
    pub database: Database,
    pub time_zone: TimeZone,
    pub query: Option<String>,
    pub query_suffix: String,
    /// Where the LIMIT or FETCH clause begins in `query_suffix`, if it has one.
    pub limit_start: Option<usize>,
    pub topic_prefix: String,
    pub mode: Mode,
    pub incrementing: ColumnChoice,
    pub timestamp: ColumnChoice,
    pub initial_timestamp_ms: Option<i64>,
    pub delay: Nanos,
    pub requires_not_null: bool,
    pub waits_for_writers: bool,
    pub has_chosen_waiting: bool,
    pub poll_interval: Duration,
    pub numeric_mapping: NumericMapping,
    /// If set, timestamps are produced as plain numbers in this time unit, instead of as Kafka
    /// Connect's Timestamp type.
    pub timestamp_unit: Option<Nanos>,
    /// Whether those numbers have the type of Debezium's MicroTimestamp, which sinks and SQL read as
    /// a timestamp. One without a time zone is then not shifted to UTC.
    pub has_micro_timestamps: bool,
    /// Whether the user has chosen milliseconds as the precision of times.
    pub cuts_times: bool,
}

impl Settings {
    pub(super) fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = SourceConfig::declaration().parse(properties)?;
        let settings = Self {
            database: connection::database(&config.connection, context)?,
            time_zone: config.time_zone.0,
            query: config.query.map(|query| query.trim_end_matches(';').to_owned()),
            limit_start: limit_start(&config.query_suffix),
            query_suffix: config.query_suffix,
            topic_prefix: config.topic_prefix,
            mode: config.mode,
            incrementing: ColumnChoice::parse(
                config.incrementing_columns,
                &config.incrementing_mapping,
            )?,
            timestamp: ColumnChoice::parse(config.timestamp_columns, &config.timestamp_mapping)?,
            initial_timestamp_ms: config.initial_timestamp_ms,
            delay: Nanos::from(config.delay_ms) * MILLISECOND,
            requires_not_null: config.requires_not_null,
            waits_for_writers: *config.waits_for_writers,
            has_chosen_waiting: config.waits_for_writers.is_set,
            poll_interval: config.poll_interval,
            numeric_mapping: match config.numeric_mapping {
                Some(mapping) => mapping,
                None if config.maps_by_precision => NumericMapping::PrecisionOnly,
                None => NumericMapping::None,
            },
            timestamp_unit: match config.granularity.value {
                Granularity::Logical => None,
                Granularity::Micros | Granularity::MicroTimestamp => Some(MICROSECOND),
                Granularity::Nanos => Some(1),
            },
            has_micro_timestamps: config.granularity.value == Granularity::MicroTimestamp,
            cuts_times: config.accepts_changed_values
                || (config.granularity.is_set && config.granularity.value == Granularity::Logical),
            tables: config.tables,
        };

        if settings.query.is_some() && settings.topic_prefix.is_empty() {
            return Err(Problem::error(
                "topic.prefix",
                "With a query, topic.prefix must name the topic.",
            ));
        }

        let TablesConfig { whitelist, blacklist, included_tables, excluded_tables, .. } =
            &settings.tables;
        let lists = [whitelist, blacklist].map(|it| (&it.name, it.len()));
        let patterns = [included_tables, excluded_tables].map(|it| (&it.name, it.len()));
        if settings.query.is_some()
            && let Some((name, _)) = lists.iter().chain(&patterns).find(|(_, count)| *count > 0)
        {
            return Err(Problem::error("query", format!("query cannot be combined with {name}.")));
        }

        if settings.mode.has_timestamp()
            && settings.timestamp.otherwise.is_empty()
            && settings.timestamp.by_table.is_empty()
        {
            return Err(Problem::error(
                "timestamp.column.name",
                "This mode needs timestamp.column.name.",
            ));
        }

        Ok(settings)
    }
}
