//! The relay's settings. Those for columns and routing have the names and defaults of Debezium's event router.

use std::path::Path;
use std::time::Duration;

use headwater_connect_data::java::full_match_regex;
use headwater_connect_data::{Config, ConfigDef, ConnectError, Properties, Result, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use headwater_database::{Database, TableName};
use regex::Regex;

use crate::notification::Webhook;

pub(crate) const URL: &str = "connection.url";
pub(crate) const TABLE: &str = "table.name";
const PLACEMENT: &str = "table.fields.additional.placement";
const WEBHOOK: &str = "notification.url";

pub(crate) fn config_def() -> ConfigDef {
    failure_settings(record_settings(database_settings()))
}

fn database_settings() -> ConfigDef {
    ConfigDef::new()
        .group("Database")
        // The URL may contain a password.
        .define(
            Setting::password(URL)
                .required()
                .doc("The URL of a PostgreSQL, MySQL, MariaDB or SQLite database."),
        )
        .define(Setting::string("connection.user").high().doc("The database user."))
        .define(Setting::password("connection.password").high().doc("The user's password."))
        .define(
            Setting::string(TABLE)
                .default("outbox")
                .high()
                .doc("The outbox table, as TABLE or SCHEMA.TABLE."),
        )
        .define(
            Setting::string("sent.rows")
                .default("mark")
                .one_of(&["mark", "delete"])
                .high()
                .doc("Whether a sent row gets a time in sent_at, or is deleted."),
        )
        .define(
            Setting::int("poll.interval.ms")
                .default(50)
                .validator(Validator::Between(1, 3_600_000))
                .doc("The pause after a poll that found no row."),
        )
        .define(
            Setting::int("batch.max.rows")
                .default(2000)
                .validator(Validator::Between(1, 10_000))
                .low()
                .doc("The most rows of one Kafka transaction."),
        )
}

fn record_settings(definition: ConfigDef) -> ConfigDef {
    let column = |name: &str, default: &str, doc: &str| {
        Setting::string(name).default(default).validator(Validator::NonEmpty).low().doc(doc)
    };
    definition
        .group("Records")
        .define(column(
            "table.field.sequence",
            "seq",
            "The unique, increasing integer column that orders the rows.",
        ))
        .define(column("table.field.event.id", "id", "The column for the header id."))
        .define(column("table.field.event.key", "aggregateid", "The column for the key."))
        .define(column("table.field.event.payload", "payload", "The column for the value."))
        .define(column("route.by.field", "aggregatetype", "The column that chooses the topic."))
        .define(
            Setting::string("table.field.event.timestamp")
                .low()
                .doc("A timestamp column for the record's timestamp; by default the time of sending."),
        )
        .define(
            Setting::list(PLACEMENT)
                .doc("More columns, each as COLUMN:header, COLUMN:header:NAME or COLUMN:partition."),
        )
        .define(
            Setting::string("route.topic.regex")
                .default("(?<routedByValue>.*)")
                .validator(Validator::Regex)
                .low()
                .doc("A pattern for the value that chooses the topic."),
        )
        .define(
            Setting::string("route.topic.replacement")
                .default("outbox.event.${routedByValue}")
                .doc("The topic, with groups of the pattern."),
        )
        .define(
            Setting::boolean("route.tombstone.on.empty.payload")
                .default(false)
                .low()
                .doc("Whether an empty payload becomes a tombstone."),
        )
        .define(
            Setting::string("payload.type")
                .default("column")
                .one_of(&["column", "bytes"])
                .low()
                .doc("With bytes, text is sent as bytes too, for ByteArrayConverter."),
        )
        .define(
            Setting::string("table.expand.json.payload")
                .default(false)
                .refused("StringConverter writes a JSON payload unchanged"),
        )
        .refuse(&["table.field.event.schema.version"], "the payload has no schema")
}

fn failure_settings(definition: ConfigDef) -> ConfigDef {
    definition
        .group("Failures")
        .define(
            Setting::long("retry.backoff.ms")
                .default(1000)
                .validator(Validator::Between(1, 86_400_000))
                .doc("The wait after a row's first failure. It doubles with each further one."),
        )
        .define(
            Setting::long("retry.backoff.max.ms")
                .default(60_000)
                .validator(Validator::Between(1, 86_400_000))
                .low()
                .doc("The longest wait."),
        )
        .define(
            Setting::int("notification.failures")
                .default(5)
                .at_least(1)
                .doc("A notification is sent each time a row has failed this often."),
        )
        .define(Setting::string("notification.topic").doc("A topic for notifications."))
        .define(Setting::password(WEBHOOK).doc("An HTTP or HTTPS URL to which notifications are posted."))
}

/// Where an additional column goes.
pub(crate) enum Placement {
    Header(std::sync::Arc<str>),
    Partition,
}

pub(crate) struct Settings {
    /// For the names of columns.
    pub config: Config,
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
    pub webhook: Option<Webhook>,
}

impl Settings {
    pub(crate) fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = config_def().parse(properties).map_err(|error| Problem::error(URL, error.message()))?;
        let invalid = |setting: &'static str| {
            move |why: String| Problem::error(setting, format!("Invalid {setting}: {why}"))
        };
        let resolve = |path: &Path| context.allowed_path(path).map_err(|error| error.to_string());
        let database =
            Database::parse(config.string(URL), &resolve).map_err(|error| invalid(URL)(error.to_string()))?;
        let database = database.or_credentials(
            config.optional_string("connection.user"),
            config.optional_string("connection.password"),
        );
        Ok(Self {
            table: TableName::parse(config.string(TABLE), database.dialect()).map_err(invalid(TABLE))?,
            database,
            deletes_rows: config.string("sent.rows") == "delete",
            poll_interval: Duration::from_millis(config.long("poll.interval.ms").unsigned_abs()),
            batch_rows: config.int("batch.max.rows").unsigned_abs() as usize,
            additional: config
                .list(PLACEMENT)
                .into_iter()
                .map(placement)
                .collect::<Result<_, _>>()
                .map_err(invalid(PLACEMENT))?,
            topic_pattern: full_match_regex(config.string("route.topic.regex"))
                .map_err(invalid("route.topic.regex"))?,
            topic_replacement: numbered_groups_in_braces(config.string("route.topic.replacement")),
            sends_tombstones: config.boolean("route.tombstone.on.empty.payload"),
            sends_bytes: config.string("payload.type") == "bytes",
            notification_failures: config.long("notification.failures"),
            webhook: config
                .optional_string(WEBHOOK)
                .map(Webhook::parse)
                .transpose()
                .map_err(invalid(WEBHOOK))?,
            config,
        })
    }

    pub(crate) fn require(properties: &Properties, context: &Context) -> Result<Self> {
        Self::parse(properties, context).map_err(|problem| ConnectError::config(problem.message))
    }

    /// The wait after this number of failures.
    pub(crate) fn backoff_ms(&self, failures: i64) -> i64 {
        let doubled = self.config.long("retry.backoff.ms") << (failures - 1).clamp(0, 30);
        doubled.min(self.config.long("retry.backoff.max.ms"))
    }

    /// The table's name within its server, the same with and without its default schema.
    pub(crate) fn lock_name(&self) -> String {
        // PostgreSQL's locks belong to a database, and SQLite's to a file.
        let default_schema = match &self.database {
            Database::Postgres(server) => server.search_path.as_deref().unwrap_or("public"),
            Database::MySql(server) => &server.database,
            Database::Sqlite(_) => "main",
        };
        format!("outbox-{}.{}", self.table.schema.as_deref().unwrap_or(default_schema), self.table.name)
    }
}

fn placement(entry: &str) -> Result<(String, Placement), String> {
    match entry.split(':').collect::<Vec<_>>()[..] {
        [column, "header"] => Ok((column.to_owned(), Placement::Header(column.into()))),
        [column, "header", name] => Ok((column.to_owned(), Placement::Header(name.into()))),
        [column, "partition", ..] => Ok((column.to_owned(), Placement::Partition)),
        _ => Err(format!("{entry:?} is not COLUMN:header, COLUMN:header:NAME or COLUMN:partition")),
    }
}

/// Java reads `$1_x` as group 1 and text, the regex crate as a group named `1_x`.
fn numbered_groups_in_braces(replacement: &str) -> String {
    Regex::new(r"\$([0-9])").expect("the pattern is valid").replace_all(replacement, "$${$1}").into_owned()
}
