//! The declarations of the settings that Debezium's connectors share.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_connect_data::transforms::Adjustment;
use headwater_connect_data::{
    ConfigDef, ConfigProblem, ConnectError, FromSetting, Named, Properties, RawValue, Setting,
    Validator, choices, settings,
};

use crate::captured_columns::{CAPTURED_COLUMNS, CapturedColumns};
use crate::patterns::Patterns;

pub fn topic_part(name: &str) -> Setting {
    let check =
        |part: &str| match part.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c)) {
            true => Ok(()),
            false => Err(ConnectError::config(
                "Only letters, digits, hyphens, dots and underscores are allowed",
            )),
        };
    Setting::string(name).validator(Validator::Custom(check))
}

/// A `topic.prefix`, which is not empty.
pub struct TopicPrefix(pub String);

impl FromSetting for TopicPrefix {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        match value.text {
            "" => Err(value.invalid("It must not be empty")),
            text => Ok(Self(text.to_owned())),
        }
    }
}

/// The operations that get no events.
#[derive(Clone, Default)]
pub struct SkippedOperations {
    /// The codes of the skipped operations, as they appear in the op field of a change event.
    pub(crate) codes: String,
    /// Whether the user configured the skipped operations explicitly.
    pub is_set: bool,
}

impl FromSetting for SkippedOperations {
    const VALIDATOR: Option<Validator> =
        Some(Validator::OneOfIgnoreCase(&["c", "u", "d", "t", "none"]));

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Ok(Self {
            codes: value.text.to_ascii_lowercase().replace("none", ""),
            is_set: value.original.is_some(),
        })
    }
}

/// The parsed `message.key.columns` setting: one `TABLE.COLUMN` pattern for each listed column, in
/// the listed order.
#[derive(Clone, Default)]
pub struct KeyColumns(pub(crate) Vec<Patterns>);

impl FromSetting for KeyColumns {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        let mut patterns = Vec::new();
        for entry in value.text.split(';').filter(|entry| !entry.trim().is_empty()) {
            let (table, columns) = entry
                .split_once(':')
                .ok_or_else(|| value.invalid("Expected TABLE:COLUMN,COLUMN"))?;
            for column in columns.split(',') {
                let pattern = Patterns::new([format!("{}.{}", table.trim(), column.trim())]);
                patterns.push(pattern.map_err(|reason| value.invalid(reason))?);
            }
        }
        Ok(Self(patterns))
    }
}

choices! {
    /// What a task does with a value or a row that it cannot convert.
    pub enum FailureMode {
        Warn = "warn",
        Fail = "fail",
        Skip = "skip",
    }
}

choices! {
    pub enum SignalChannel {
        Source = "source",
        Kafka = "kafka",
    }
}

settings! {
    pub struct HeartbeatConfig {
        /// How often a heartbeat record is written; 0 for never.
        interval: Duration = int("heartbeat.interval.ms").default(0).at_least(0);
        /// SQL to run with each heartbeat.
        query: Option<String> = string("heartbeat.action.query").low();
    }
}

settings! {
    /// The include and exclude lists for captured tables and columns. `namespace` is the word that
    /// qualifies a table name in their documentation: `SCHEMA` or `DATABASE`.
    pub struct TableLists(namespace: &str) {
        included_tables: Named<Patterns> = list("table.include.list").high()
            .doc(format!("Regular expressions for the {namespace}.TABLE names to capture."));
        excluded_tables: Named<Patterns> = list("table.exclude.list")
            .doc(format!("Regular expressions for the {namespace}.TABLE names to leave out."));
        included_columns: Named<Patterns> = list("column.include.list")
            .doc(format!("Regular expressions for the {namespace}.TABLE.COLUMN names in values."));
        excluded_columns: Named<Patterns> = list("column.exclude.list")
            .doc(
                format!("Regular expressions for the {namespace}.TABLE.COLUMN names to leave out \
                         of values.")
            );
        /// The column lists and the escaped field names of a source's tables, as JSON. CREATE SOURCE
        /// and ALTER SOURCE set this.
        captured_columns: CapturedColumns = string(CAPTURED_COLUMNS).default("").low();
        /// The identity of a source's table that has grants in SQL. The table stops if another one
        /// takes its name. GRANT sets this.
        identities: Properties = string("headwater.table.identity.*").low();
    }
}

settings! {
    /// The snapshot settings of a change data capture connector. `namespace` is the term for what
    /// qualifies a table name: `SCHEMA` or `DATABASE`.
    pub struct SnapshotConfig(namespace: &str) {
        /// Regular expressions for the captured tables that the snapshot reads.
        tables: Patterns = list("snapshot.include.collection.list");
        overridden_tables: Named<Vec<String>> = list("snapshot.select.statement.overrides").low()
            .doc(format!("The {namespace}.TABLE names that have a query of their own."));
        /// A SELECT statement that replaces the default snapshot query for one table.
        overrides: Properties = string("snapshot.select.statement.overrides.*").low();
    }
}

impl SnapshotConfig {
    /// Returns the custom queries that the user configured for the snapshot, by table name. Each
    /// replaces the default query for its table.
    pub fn queries(&self) -> Result<BTreeMap<String, String>, ConfigProblem> {
        let tables = &self.overridden_tables;
        let query = |table: &String| match self.overrides.get(table).map(|query| query.trim()) {
            Some(query) if !query.is_empty() => Ok((table.replace('"', ""), query.to_owned())),
            _ => {
                Err(tables.invalid(format_args!("The setting {}.{table} is missing", tables.name)))
            }
        };
        tables.iter().map(query).collect()
    }
}

settings! {
    /// The settings for incremental snapshots. `namespace` is the word that qualifies a table name
    /// in their documentation: `SCHEMA` or `DATABASE`.
    #[derive(Clone, Default)]
    pub struct IncrementalConfig(namespace: &str) {
        signal_tables: Vec<String> = list("signal.data.collection")
            .doc(
                format!("The {namespace}.TABLE whose inserted rows start and stop incremental \
                         snapshots.")
            );
        /// The channels from which the connector reads signals, such as requests for an incremental
        /// snapshot.
        channels: Vec<SignalChannel> = list("signal.enabled.channels").default("source").low();
        /// The maximum number of rows that an incremental snapshot reads in one chunk.
        chunk_rows: usize = int("incremental.snapshot.chunk.size").default(1024).at_least(1).low();
    }
}

settings! {
    #[derive(Clone, Default)]
    pub struct KafkaSignalConfig {
        .group("Signals");
        /// The Kafka topic from which signals are read if the kafka signal channel is enabled. The
        /// default is the topic prefix followed by -signal.
        topic: Option<String> = string("signal.kafka.topic").low();
        /// The consumer group whose committed offsets determine where the connector starts reading
        /// the signal topic, if it has not read a signal yet.
        group: String = string("signal.kafka.groupId").default("kafka-signal").low();
        /// Whether signals from Kafka may have SQL conditions, which run as the database user.
        allows_sql: Named<bool> = boolean("headwater.signal.kafka.conditions").default(false).low();
        .ignore(
            &["signal.kafka.bootstrap.servers", "signal.kafka.poll.timeout.ms", "signal.consumer.*"]
        );
    }
}

settings! {
    #[derive(Clone, Default)]
    pub struct EventsConfig {
        .group("Events");
        /// Whether a tombstone follows each delete event.
        has_tombstones: bool = boolean("tombstones.on.delete").default(true);
        /// Whether BEGIN and END events are written, and events name their transaction.
        has_transaction_metadata: bool = boolean("provide.transaction.metadata").default(false);
        /// The columns to use as the record key instead of a table's primary key, in the form
        /// TABLE_REGEX:COLUMN,COLUMN. Entries are separated by semicolons.
        key_columns: KeyColumns = string("message.key.columns");
        /// How schema names are made valid for Avro.
        schema_names: Adjustment = string("schema.name.adjustment.mode").default("none");
        /// How field names are made valid for Avro.
        field_names: Adjustment = string("field.name.adjustment.mode").default("none");
        /// Whether events have the __debezium.context headers.
        has_context_headers: bool = boolean("extended.headers.enabled").default(true).low();
        /// Whether a column's comment becomes its field's documentation.
        has_comments: bool = boolean("include.schema.comments").default(false).low();
        /// Whether schemas leave out the columns' defaults, so that no consumer can put one in place
        /// of NULL.
        omits_defaults: bool = boolean("headwater.omit.column.defaults").default(false).low();
        /// Whether the fields outside the key are optional also for columns with NOT NULL, so that a
        /// value which no field can hold becomes null instead of failing the task.
        has_optional_values: bool = boolean("headwater.optional.value.fields").default(false).low();
        /// Whether a column name without a Latin letter is adjusted as by avro_unicode, because
        /// avro gives all such names of one length the same field.
        escapes_names: bool = boolean("headwater.escape.nonlatin.names").default(false).low();
        /// What separates the parts of a topic name.
        topic_delimiter: String = topic_part("topic.delimiter").default(".").low();
        /// The last part of the transaction topic's name.
        transaction_topic: String = topic_part("topic.transaction").default("transaction").low();
        /// The first part of the heartbeat topic's name.
        heartbeat_prefix: String = topic_part("topic.heartbeat.prefix").default("__debezium-heartbeat").low();
        /// The whole name of the heartbeat topic.
        heartbeat_topic: Option<String> = topic_part("topic.heartbeat.name").low();
    }
}

/// Defines the Debezium settings that are unsupported, and are rejected unless left at their
/// defaults. `source_maker` is the default class for `sourceinfo.struct.maker`.
pub fn refused(source_maker: &str) -> ConfigDef {
    const JAVA: &str = "it names a Java class.";
    ConfigDef::new()
        .refuse(&["converters", "post.processors"], JAVA)
        .only("topic.naming.strategy", "io.debezium.schema.SchemaTopicNamingStrategy", JAVA)
        .only("sourceinfo.struct.maker", source_maker, JAVA)
        .only(
            "transaction.metadata.factory",
            "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory",
            JAVA,
        )
        .only("snapshot.query.mode", "select_all", "use snapshot.select.statement.overrides.")
        .only("guardrail.collections.limit.action", "warn", "the number of tables is not limited.")
        .only(
            "notification.enabled.channels",
            "log",
            "a snapshot's progress is in the task's status.",
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_without_its_snapshot_query_is_an_error() {
        let given = Properties::from([(
            "snapshot.select.statement.overrides".to_owned(),
            "a.b".to_owned(),
        )]);
        let config =
            SnapshotConfig::declaration("SCHEMA").parse(&given).expect("each setting is valid");
        let problem = config.queries().expect_err("the table has no query");
        assert!(problem.message.contains("overrides.a.b is missing"), "{}", problem.message);
    }
}
