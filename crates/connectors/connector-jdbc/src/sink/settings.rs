//! The sink's settings, under Confluent's names and under Debezium's.

use headwater_change_events::UnavailableValue;
use headwater_connect_data::{ConfigDef, Defaults, Named, Properties, choices, settings};
use headwater_connector_api::{Context, Problem};
use headwater_database::{Database, Dialect};
use jiff::tz::TimeZone;

use super::owned_table::{OwnedConfig, OwnedTable};
use crate::connection::{self, ConnectionConfig, Zone};

const JAVA_CLASS: &str = "it names a Java class";
const UNAVAILABLE: &str = "__debezium_unavailable_value";

/// Whether the connector is configured with Confluent's or Debezium's class name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flavor {
    Confluent,
    Debezium,
}

choices! {
    pub(super) enum InsertMode {
        Insert = "insert",
        Upsert = "upsert",
        Update = "update",
    }
}

choices! {
    pub(super) enum KeyMode {
        None = "none",
        Kafka = "kafka",
        RecordKey = "record_key",
        RecordValue = "record_value",
    }
}

choices! {
    enum Quoting {
        Always = "always",
        Never = "never",
    }
}

choices! {
    enum Evolution {
        None = "none" | "validate-only",
        Basic = "basic",
    }
}

impl Flavor {
    /// Selects Confluent's or Debezium's name for a setting, according to the connector class in
    /// use.
    fn name(self, confluent: &'static str, debezium: &'static str) -> &'static str {
        if self == Self::Confluent { confluent } else { debezium }
    }

    pub(super) fn key_mode(self) -> &'static str {
        self.name("pk.mode", "primary.key.mode")
    }

    pub(super) fn key_fields(self) -> &'static str {
        self.name("pk.fields", "primary.key.fields")
    }

    pub(super) fn create_setting(self) -> &'static str {
        self.name("auto.create=true", "schema.evolution=basic")
    }

    pub(super) fn evolve_setting(self) -> &'static str {
        self.name("auto.evolve=true", "schema.evolution=basic")
    }

    fn table_format(self) -> &'static str {
        self.name("table.name.format", "collection.name.format")
    }

    fn included_fields(self) -> &'static str {
        self.name("fields.whitelist", "field.include.list")
    }

    pub(super) fn config_def(self) -> ConfigDef {
        SinkConfig::declaration(self).config_def()
    }
}

settings! {
    struct SinkConfig(flavor: Flavor) {
        .group("Database");
        connection: ConnectionConfig = ConnectionConfig::declaration(
            flavor.name("connection.user", "connection.username")
        );
        /// The time zone that is assumed for timestamp columns that do not store one.
        time_zone: Named<Zone> = string(flavor.name("db.timezone", "use.time.zone")).default("UTC");
        .group("Writes");
        /// The kind of SQL statement used to write each record. Only upsert and update are
        /// idempotent if a record is delivered again. If it is not set, the task stops at the first
        /// change event of an update.
        insert_mode: Named<InsertMode> = string("insert.mode").default("insert").high();
        /// Where the primary key comes from.
        key_mode: KeyMode = string(flavor.key_mode()).default("none").high();
        /// The fields of the primary key; by default all fields of the key or value.
        key_fields: Vec<String> = list(flavor.key_fields());
        /// Whether tombstones and delete events delete rows. If it is not set, the task stops at the
        /// first one.
        deletes: Named<bool> = boolean("delete.enabled").default(false);
        /// Whether truncate events empty tables. If it is not set, the task stops at the first one.
        truncates: Named<bool> = boolean("truncate.enabled").default(false);
        /// Whether a value is written although its column rounds it, or stores it as another kind
        /// of value. Otherwise its record is refused.
        accepts_changed_values: bool = boolean("headwater.accept.changed.values")
            .default(false)
            .low();
        /// The marker that a change event carries in place of an unavailable value. A field with
        /// this value leaves its column unchanged.
        placeholder: Option<String> = string("unavailable.value.placeholder").default(UNAVAILABLE).low();
        .ignore(&["batch.size"]);
        .group("Tables");
        /// The table's name, with ${topic} or fields such as ${source.table}.
        table_format: Named<String> = string(flavor.table_format()).default("${topic}").high();
        /// The value's fields to write, each as FIELD or TOPIC:FIELD; by default all.
        included_fields: Vec<String> = list(flavor.included_fields());
        confluent: Option<ConfluentConfig> = ConfluentConfig::declaration().only_if(flavor == Flavor::Confluent);
        debezium: Option<DebeziumConfig> = DebeziumConfig::declaration().only_if(flavor == Flavor::Debezium);
    }
}

settings! {
    struct ConfluentConfig {
        /// Whether missing tables are created.
        creates_tables: bool = boolean("auto.create").default(false).high();
        /// Whether missing columns are added.
        adds_columns: bool = boolean("auto.evolve").default(false).high();
        /// Whether table and column names keep their case, like quoted identifiers. With never,
        /// they are converted to lower case on PostgreSQL.
        quoting: Quoting = string("quote.sql.identifiers").default("always").low();
        defaults: Defaults = Defaults::setting().low();
        .only("date.timezone", "UTC", "dates are never shifted");
        .only("date.calendar.system", "PROLEPTIC_GREGORIAN", "dates are Gregorian");
        .refuse(
            &["timestamp.fields.list"], "convert the fields with the TimestampConverter transform"
        );
        .ignore(&["max.retries", "retry.backoff.ms", "table.types", "trim.sensitive.log"]);
        .ignore(&["timestamp.precision.mode", "mssql.*"]);
        owned: OwnedConfig = OwnedConfig::declaration();
    }
}

settings! {
    struct DebeziumConfig {
        /// The value's fields to leave out, each as FIELD or TOPIC:FIELD.
        excluded_fields: Vec<String> = list("field.exclude.list");
        /// The schema evolution mode. If it is set to basic, the connector creates missing tables
        /// and columns.
        evolution: Evolution = string("schema.evolution").default("none").high();
        /// Whether table and column names keep their case, like quoted identifiers. If false, they
        /// are converted to lower case on PostgreSQL.
        quotes: bool = boolean("quote.identifiers").default(false).low();
        /// The former name of collection.name.format.
        former_table_format: Named<String> = string("table.name.format").low();
        /// The former name of use.time.zone.
        former_time_zone: Named<Zone> = string("database.time_zone").default("UTC").low();
        .only(
            "collection.naming.strategy",
            "io.debezium.sink.naming.DefaultCollectionNamingStrategy",
            JAVA_CLASS
        );
        .only(
            "table.naming.strategy",
            "io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy",
            JAVA_CLASS
        );
        .only(
            "column.naming.strategy",
            "io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy",
            JAVA_CLASS
        );
        .only("collection.table.format", "${table}", "use collection.name.format");
        .only(
            "keyed.message.batch.mode",
            "deduplication",
            "a batch may write only the last record of each key"
        );
        .only(
            "cloud.events.schema.name.pattern",
            r".*CloudEvents\.Envelope$",
            "CloudEvents are not read"
        );
        .refuse(&["collection.naming.*", "column.naming.*"], "naming strategies are Java classes");
        .ignore(&["use.reduction.buffer", "flush.*", "dialect.*", "hibernate.*"]);
    }
}

pub(super) struct Settings {
    pub flavor: Flavor,
    pub database: Database,
    pub time_zone: TimeZone,
    pub insert_mode: InsertMode,
    pub has_chosen_insert_mode: bool,
    pub accepts_changed_values: bool,
    pub key_mode: KeyMode,
    pub key_fields: Vec<String>,
    pub deletes: bool,
    pub truncates: bool,
    /// Whether `delete.enabled` is false by the user's choice, and not by default.
    pub keeps_deleted_rows: bool,
    /// Whether `truncate.enabled` is false by the user's choice, and not by default.
    pub keeps_truncated_rows: bool,
    pub unavailable_value: UnavailableValue,
    pub table_format: String,
    pub owned: Option<OwnedTable>,
    pub creates_tables: bool,
    pub adds_columns: bool,
    pub defaults: Defaults,
    /// Whether table and column names are converted to the letter case that PostgreSQL gives to
    /// unquoted names. The generated SQL always quotes names.
    folds_names: bool,
    included_fields: Vec<String>,
    excluded_fields: Vec<String>,
}

impl Settings {
    pub(super) fn parse(
        flavor: Flavor,
        properties: &Properties,
        context: &Context,
    ) -> Result<Self, Problem> {
        let config = SinkConfig::declaration(flavor).parse(properties)?;
        let mut settings =
            Self::new(flavor, &config, connection::database(&config.connection, context)?);
        if let Some(ConfluentConfig { owned, .. }) = &config.confluent {
            settings.owned = OwnedTable::parse(owned, &settings.table_format, settings.dialect())?;
        }

        let key_mode = flavor.key_mode();
        let key_fields = flavor.key_fields();
        if settings.insert_mode != InsertMode::Insert && settings.key_mode == KeyMode::None {
            let mode = settings.insert_mode;
            return Err(Problem::error(
                key_mode,
                format!("insert.mode={mode} needs a primary key: set {key_mode}."),
            ));
        }

        if settings.deletes && settings.key_mode != KeyMode::RecordKey {
            return Err(Problem::error(
                key_mode,
                format!("delete.enabled=true needs {key_mode}=record_key."),
            ));
        }

        if settings.key_mode == KeyMode::Kafka && ![0, 3].contains(&settings.key_fields.len()) {
            let message = format!(
                "With {key_mode}=kafka, {key_fields} names three columns: topic, partition and \
                 offset."
            );
            return Err(Problem::error(key_fields, message));
        }

        if settings.table_format.is_empty() {
            return Err(Problem::error(
                flavor.table_format(),
                format!("{} must not be empty.", flavor.table_format()),
            ));
        }

        Ok(settings)
    }

    fn new(flavor: Flavor, config: &SinkConfig, database: Database) -> Self {
        let confluent = config.confluent.as_ref();
        let debezium = config.debezium.as_ref();
        let evolves = debezium.is_some_and(|it| it.evolution == Evolution::Basic);
        let quotes = debezium.is_some_and(|it| it.quotes)
            || confluent.is_some_and(|it| it.quoting == Quoting::Always);

        let time_zone = debezium
            .map_or(&config.time_zone, |it| config.time_zone.or_alias(&it.former_time_zone));
        let table_format = debezium.map_or(&config.table_format, |it| {
            config.table_format.or_alias(&it.former_table_format)
        });
        let marker = config.placeholder.as_deref().unwrap_or(UNAVAILABLE);

        Self {
            flavor,
            time_zone: time_zone.0.clone(),
            insert_mode: *config.insert_mode,
            has_chosen_insert_mode: config.insert_mode.is_set,
            accepts_changed_values: config.accepts_changed_values,
            key_mode: config.key_mode,
            key_fields: config.key_fields.clone(),
            deletes: *config.deletes,
            truncates: *config.truncates,
            keeps_deleted_rows: config.deletes.is_set && !*config.deletes,
            keeps_truncated_rows: config.truncates.is_set && !*config.truncates,
            unavailable_value: UnavailableValue::parse(marker)
                .unwrap_or_else(|| UnavailableValue::new(marker.into())),
            table_format: table_format.value.clone(),
            owned: None,
            creates_tables: evolves || confluent.is_some_and(|it| it.creates_tables),
            adds_columns: evolves || confluent.is_some_and(|it| it.adds_columns),
            defaults: confluent.map_or(Defaults::Never, |it| it.defaults),
            folds_names: !quotes && database.dialect() == Dialect::Postgres,
            included_fields: config.included_fields.clone(),
            excluded_fields: debezium.map(|it| it.excluded_fields.clone()).unwrap_or_default(),
            database,
        }
    }

    pub(super) fn dialect(&self) -> Dialect {
        self.database.dialect()
    }

    /// Converts a name from a record to a SQL identifier, lowercasing it if the settings require
    /// that.
    pub(super) fn identifier(&self, name: &str) -> String {
        if self.folds_names { name.to_ascii_lowercase() } else { name.to_owned() }
    }

    /// Whether the include and exclude lists allow this value field of `topic` to be written to the
    /// table. Primary key fields are written regardless.
    pub(super) fn includes(&self, topic: &str, field: &str) -> bool {
        let of_topic = |entries: &[String]| -> Vec<bool> {
            let entries =
                entries.iter().map(|entry| entry.split_once(':').unwrap_or((topic, entry)));
            entries.filter(|(scope, _)| *scope == topic).map(|(_, name)| name == field).collect()
        };
        let included = of_topic(&self.included_fields);
        (included.is_empty() || included.contains(&true))
            && !of_topic(&self.excluded_fields).contains(&true)
    }
}
