//! The relay's settings. Those for columns and routing have the names and defaults of Debezium's
//! event router.

use std::error::Error;
use std::path::Path;
use std::time::Duration;

use headwater_base::backoff::Backoff;
use headwater_connect_data::java::brace_group_numbers;
use headwater_connect_data::{
    ConfigDef, ConnectError, Named, Properties, Result, Secret, Setting, choices, settings,
};
use headwater_connector_api::{Context, Problem};
use headwater_database::{Database, TableName};
use regex::Regex;

use crate::notification::Webhook;

pub(crate) const URL: &str = "connection.url";
pub(crate) const TABLE: &str = "table.name";
const PLACEMENT: &str = "table.fields.additional.placement";
const WEBHOOK: &str = "notification.url";

pub(crate) fn config_def() -> ConfigDef {
    RelayConfig::declaration().config_def()
}

choices! {
    enum SentRows {
        Mark = "mark",
        Delete = "delete",
    }
}

choices! {
    enum PayloadType {
        Column = "column",
        Bytes = "bytes",
    }
}

fn column(name: &str, default: &str) -> Setting {
    Setting::string(name).default(default).non_empty().low()
}

settings! {
    pub(crate) struct ColumnNames {
        /// The unique, increasing integer column that orders the rows.
        sequence: Named<String> = column("table.field.sequence", "seq");
        /// The column that contains the event id, which is sent in the record header named id.
        id: Named<String> = column("table.field.event.id", "id");
        /// The outbox table column that supplies the Kafka record's key.
        key: Named<String> = column("table.field.event.key", "aggregateid");
        /// The outbox table column that holds the Kafka record's value.
        payload: Named<String> = column("table.field.event.payload", "payload");
        /// The outbox table column whose value determines the destination topic.
        route: Named<String> = column("route.by.field", "aggregatetype");
        /// A timestamp column for the record's timestamp; by default the time of sending.
        timestamp: Named<String> = string("table.field.event.timestamp").low();
    }
}

settings! {
    struct RelayConfig {
        .group("Database");
        // The database URL is declared as a secret, because it may contain a password.
        /// The URL of a PostgreSQL, MySQL, MariaDB or SQLite database.
        url: Secret = password(URL).required();
        /// The database user.
        user: Option<String> = string("connection.user").high();
        /// The user's password.
        password: Option<Secret> = password("connection.password").high();
        /// The outbox table, as TABLE or SCHEMA.TABLE.
        table: String = string(TABLE).default("outbox").high();
        /// Whether a sent row gets a time in sent_at, or is deleted.
        sent_rows: SentRows = string("sent.rows").default("mark").high();
        /// The pause after a poll that found no row.
        poll_interval: Duration = int("poll.interval.ms").default(50).between(1, 3_600_000);
        /// The maximum number of outbox rows sent in one Kafka transaction.
        batch_rows: usize = int("batch.max.rows").default(2000).between(1, 10_000).low();
        .group("Records");
        columns: ColumnNames = ColumnNames::declaration();
        /// Additional outbox columns to use for each record. COLUMN:header adds the column's value
        /// as a header of the same name, COLUMN:header:NAME adds it as the header NAME, and
        /// COLUMN:partition uses it as the record's partition.
        placements: Vec<String> = list(PLACEMENT);
        /// A regular expression that is matched against an outbox row's routing value. Its groups
        /// can be used in route.topic.replacement to form the topic name.
        topic_pattern: Regex = string("route.topic.regex").default("(?<routedByValue>.*)").low();
        /// The name of the destination topic, which can refer to capture groups of
        /// route.topic.regex.
        topic_replacement: String = string("route.topic.replacement")
            .default("outbox.event.${routedByValue}");
        /// Whether an empty payload becomes a tombstone.
        sends_tombstones: bool = boolean("route.tombstone.on.empty.payload").default(false).low();
        /// The type of the record value. The default, column, follows the payload column's type.
        /// With bytes, a text payload is also sent as bytes, for use with ByteArrayConverter.
        payload_type: PayloadType = string("payload.type").default("column").low();
        .only(
            "table.expand.json.payload", "false", "StringConverter writes a JSON payload unchanged"
        );
        .refuse(&["table.field.event.schema.version"], "the payload has no schema");
        .group("Failures");
        /// The wait after a row's first failure. It doubles with each further one.
        first_backoff_ms: u64 = long("retry.backoff.ms").default(1000).between(1, 86_400_000);
        /// The maximum back-off before a failed outbox row is retried, in milliseconds.
        max_backoff_ms: u64 = long("retry.backoff.max.ms").default(60_000).between(1, 86_400_000).low();
        /// The number of failed attempts to publish an outbox row after which a notification is
        /// sent. It is repeated at every multiple of this number.
        notification_failures: i64 = int("notification.failures").default(5).at_least(1);
        /// The Kafka topic for notifications about outbox rows that repeatedly fail to be
        /// published.
        notification_topic: Option<String> = string("notification.topic");
        /// An HTTP or HTTPS URL to which notifications are posted.
        webhook: Option<Secret> = password(WEBHOOK);
    }
}

/// Whether an additional outbox column sets a record header or the partition.
pub(crate) enum Placement {
    Header(std::sync::Arc<str>),
    Partition,
}

pub(crate) struct Settings {
    pub columns: ColumnNames,
    pub database: Database,
    pub table: TableName,
    pub deletes_rows: bool,
    pub poll_interval: Duration,
    pub batch_rows: usize,
    pub additional: Vec<(String, Placement)>,
    pub topic_pattern: Regex,
    pub topic_replacement: String,
    pub sends_tombstones: bool,
    pub sends_bytes: bool,
    pub notification_failures: i64,
    pub notification_topic: Option<String>,
    backoff: Backoff,
    pub webhook: Option<Webhook>,
}

impl Settings {
    pub(crate) fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = RelayConfig::declaration().parse(properties)?;
        let invalid = |setting: &str, error: &dyn Error| {
            Problem::error(setting, format!("Invalid {setting}: {error}"))
        };

        let resolve = |path: &Path| context.allowed_path(path);
        let database =
            Database::parse(config.url.expose(), &resolve).map_err(|error| invalid(URL, &error))?;
        let database = database
            .or_credentials(config.user.as_deref(), config.password.as_ref().map(Secret::expose));

        Ok(Self {
            table: TableName::parse(&config.table, database.dialect())
                .map_err(|error| invalid(TABLE, &error))?,
            database,
            deletes_rows: config.sent_rows == SentRows::Delete,
            poll_interval: config.poll_interval,
            batch_rows: config.batch_rows,
            additional: config
                .placements
                .iter()
                .map(|entry| placement(entry))
                .collect::<Result<_, _>>()
                .map_err(|error| invalid(PLACEMENT, &error))?,
            topic_pattern: config.topic_pattern,
            topic_replacement: brace_group_numbers(&config.topic_replacement),
            sends_tombstones: config.sends_tombstones,
            sends_bytes: config.payload_type == PayloadType::Bytes,
            notification_failures: config.notification_failures,
            webhook: config
                .webhook
                .map(|url| Webhook::parse(url.expose()))
                .transpose()
                .map_err(|error| invalid(WEBHOOK, &error))?,
            columns: config.columns,
            notification_topic: config.notification_topic,
            backoff: Backoff::new(config.first_backoff_ms, config.max_backoff_ms),
        })
    }

    pub(crate) fn require(properties: &Properties, context: &Context) -> Result<Self> {
        Self::parse(properties, context).map_err(|problem| ConnectError::config(problem.message))
    }

    /// Returns the retry delay, in milliseconds, for an outbox row that has failed `failures`
    /// times.
    pub(crate) fn backoff_ms(&self, failures: i64) -> i64 {
        self.backoff.without_jitter(failures.clamp(1, u32::MAX.into()) as u32).cast_signed()
    }

    /// Returns the name of the relay's lock on the outbox table. It is the same whether or not the
    /// configured table name includes the default schema.
    pub(crate) fn lock_name(&self) -> String {
        // The lock name needs the database only on MySQL: PostgreSQL's advisory locks are scoped to
        // a database, and SQLite's lock to a file.
        let default_schema = match &self.database {
            Database::Postgres(server) => server.search_path.as_deref().unwrap_or("public"),
            Database::MySql(server) => &server.database,
            Database::Sqlite(_) => "main",
        };
        format!(
            "outbox-{}.{}",
            self.table.schema.as_deref().unwrap_or(default_schema),
            self.table.name
        )
    }
}

fn placement(entry: &str) -> Result<(String, Placement)> {
    match entry.split(':').collect::<Vec<_>>()[..] {
        [column, "header"] => Ok((column.to_owned(), Placement::Header(column.into()))),
        [column, "header", name] => Ok((column.to_owned(), Placement::Header(name.into()))),
        [column, "partition", ..] => Ok((column.to_owned(), Placement::Partition)),
        _ => Err(ConnectError::config(format!(
            "{entry:?} is not COLUMN:header, COLUMN:header:NAME or COLUMN:partition"
        ))),
    }
}
