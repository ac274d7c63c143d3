//! The sink's settings, under Confluent's names and under Debezium's.

use headwater_change_events::{UnavailableValue, null_default_warning};
use headwater_connect_data::{Config, ConfigDef, Properties, Setting};
use headwater_connector_api::{Context, Problem};
use headwater_database::{Database, Dialect};
use jiff::tz::TimeZone;

use crate::connection::{self, URL};

const UNAVAILABLE: &str = "__debezium_unavailable_value";

/// Whose class name the connector has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flavor {
    Confluent,
    Debezium,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InsertMode {
    Insert,
    Upsert,
    Update,
}

/// Where a row's primary key comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyMode {
    None,
    Kafka,
    RecordKey,
    RecordValue,
}

impl Flavor {
    /// The name of a setting that Confluent and Debezium call differently.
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
        let common = connection::config_def(self.name("connection.user", "connection.username"))
            .define(connection::time_zone_setting(self.name("db.timezone", "use.time.zone")))
            .group("Writes")
            .define(
                Setting::string("insert.mode")
                    .default("insert")
                    .one_of(&["insert", "upsert", "update"])
                    .high()
                    .doc("How a record is written. Only upsert and update tolerate repeated records."),
            )
            .define(
                Setting::string(self.key_mode())
                    .default("none")
                    .one_of(&["none", "kafka", "record_key", "record_value"])
                    .high()
                    .doc("Where the primary key comes from."),
            )
            .define(
                Setting::list(self.key_fields())
                    .doc("The fields of the primary key; by default all fields of the key or value."),
            )
            .define(
                Setting::boolean("delete.enabled")
                    .default(false)
                    .doc("Whether tombstones and delete events delete rows."),
            )
            .define(
                Setting::boolean("truncate.enabled")
                    .default(false)
                    .doc("Whether truncate events empty tables."),
            )
            .define(
                Setting::string("unavailable.value.placeholder")
                    .default(UNAVAILABLE)
                    .low()
                    .doc("A field with this value leaves its column unchanged."),
            )
            .ignore(&["batch.size"])
            .group("Tables")
            .define(
                Setting::string(self.table_format())
                    .default("${topic}")
                    .high()
                    .doc("The table's name, with ${topic} or fields such as ${source.table}."),
            )
            .define(
                Setting::list(self.included_fields())
                    .doc("The value's fields to write, each as FIELD or TOPIC:FIELD; by default all."),
            );
        match self {
            Self::Confluent => confluent_settings(common),
            Self::Debezium => debezium_settings(common),
        }
    }
}

fn confluent_settings(common: ConfigDef) -> ConfigDef {
    common
        .define(
            Setting::boolean("auto.create").default(false).high().doc("Whether missing tables are created."),
        )
        .define(
            Setting::boolean("auto.evolve").default(false).high().doc("Whether missing columns are added."),
        )
        .define(
            Setting::string("quote.sql.identifiers")
                .default("always")
                .one_of(&["always", "never"])
                .low()
                .doc("With never, names are in lower case on PostgreSQL."),
        )
        .define(
            Setting::boolean("replace.null.with.default")
                .default(true)
                .low()
                .doc("Whether null is written as the default of the field's schema."),
        )
        .define(Setting::string("date.timezone").default("UTC").refused("dates are never shifted"))
        .define(
            Setting::string("date.calendar.system")
                .default("PROLEPTIC_GREGORIAN")
                .refused("dates are Gregorian"),
        )
        .refuse(&["timestamp.fields.list"], "convert the fields with the TimestampConverter transform")
        .ignore(&[
            "max.retries",
            "retry.backoff.ms",
            "table.types",
            "trim.sensitive.log",
            "timestamp.precision.mode",
            "mssql.*",
        ])
}

fn debezium_settings(common: ConfigDef) -> ConfigDef {
    let strategy =
        |name: &str, default: &str| Setting::string(name).default(default).refused("it names a Java class");
    common
        .define(
            Setting::list("field.exclude.list")
                .doc("The value's fields to leave out, each as FIELD or TOPIC:FIELD."),
        )
        .define(
            Setting::string("schema.evolution")
                .default("none")
                .one_of(&["none", "basic", "validate-only"])
                .high()
                .doc("With basic, missing tables and columns are created."),
        )
        .define(
            Setting::boolean("quote.identifiers")
                .default(false)
                .low()
                .doc("Without it, names are in lower case on PostgreSQL."),
        )
        .define(Setting::string("table.name.format").low().doc("The former name of collection.name.format."))
        .define(
            connection::time_zone_setting("database.time_zone")
                .low()
                .doc("The former name of use.time.zone."),
        )
        .define(strategy(
            "collection.naming.strategy",
            "io.debezium.sink.naming.DefaultCollectionNamingStrategy",
        ))
        .define(strategy(
            "table.naming.strategy",
            "io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy",
        ))
        .define(strategy(
            "column.naming.strategy",
            "io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy",
        ))
        .define(
            Setting::string("collection.table.format")
                .default("${table}")
                .refused("use collection.name.format"),
        )
        .define(
            Setting::string("keyed.message.batch.mode")
                .default("deduplication")
                .refused("a batch may write only the last record of each key"),
        )
        .define(
            Setting::string("cloud.events.schema.name.pattern")
                .default(r".*CloudEvents\.Envelope$")
                .refused("CloudEvents are not read"),
        )
        .refuse(&["collection.naming.*", "column.naming.*"], "naming strategies are Java classes")
        .ignore(&["use.reduction.buffer", "flush.*", "dialect.*", "hibernate.*"])
}

pub(super) struct Settings {
    pub flavor: Flavor,
    pub database: Database,
    pub time_zone: TimeZone,
    pub insert_mode: InsertMode,
    pub key_mode: KeyMode,
    pub key_fields: Vec<String>,
    pub deletes: bool,
    pub truncates: bool,
    pub unavailable_value: UnavailableValue,
    pub table_format: String,
    pub creates_tables: bool,
    pub adds_columns: bool,
    pub replaces_null: bool,
    /// The text before a list of nullable fields with defaults, unless NULL is known to be kept.
    pub null_warning: Option<String>,
    /// Names are always quoted. This gives them the case that PostgreSQL would give them without quotes.
    folds_names: bool,
    included_fields: Vec<String>,
    excluded_fields: Vec<String>,
}

impl Settings {
    pub(super) fn parse(flavor: Flavor, properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config =
            flavor.config_def().parse(properties).map_err(|error| Problem::error(URL, error.message()))?;
        let settings = Self::new(flavor, &config, connection::database(&config, context)?);
        let (key_mode, key_fields) = (flavor.key_mode(), flavor.key_fields());
        if settings.insert_mode != InsertMode::Insert && settings.key_mode == KeyMode::None {
            let mode = config.string("insert.mode");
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
                "With {key_mode}=kafka, {key_fields} names three columns: topic, partition and offset."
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

    fn new(flavor: Flavor, config: &Config, database: Database) -> Self {
        let is_debezium = flavor == Flavor::Debezium;
        let list = |name: &str| config.list(name).into_iter().map(str::to_owned).collect::<Vec<_>>();
        let or_former = |name: &'static str, former: &'static str| {
            if is_debezium && !config.is_set(name) && config.is_set(former) { former } else { name }
        };
        let evolves = |name: &str| {
            if is_debezium { config.string("schema.evolution") == "basic" } else { config.boolean(name) }
        };
        let quotes = if is_debezium {
            config.boolean("quote.identifiers")
        } else {
            config.string("quote.sql.identifiers") == "always"
        };
        let marker = config.optional_string("unavailable.value.placeholder").unwrap_or(UNAVAILABLE);
        let replaces_null = !is_debezium && config.boolean("replace.null.with.default");
        Self {
            flavor,
            time_zone: connection::time_zone(
                config,
                or_former(flavor.name("db.timezone", "use.time.zone"), "database.time_zone"),
            ),
            insert_mode: match config.string("insert.mode") {
                "upsert" => InsertMode::Upsert,
                "update" => InsertMode::Update,
                _ => InsertMode::Insert,
            },
            key_mode: match config.string(flavor.key_mode()) {
                "kafka" => KeyMode::Kafka,
                "record_key" => KeyMode::RecordKey,
                "record_value" => KeyMode::RecordValue,
                _ => KeyMode::None,
            },
            key_fields: list(flavor.key_fields()),
            deletes: config.boolean("delete.enabled"),
            truncates: config.boolean("truncate.enabled"),
            unavailable_value: UnavailableValue::parse(marker).unwrap_or_else(|| UnavailableValue::new(marker.into())),
            table_format: config.string(or_former(flavor.table_format(), "table.name.format")).to_owned(),
            creates_tables: evolves("auto.create"),
            adds_columns: evolves("auto.evolve"),
            replaces_null,
null_warning: match replaces_null {
true => Some("Unless replace.null.with.default=false, the sink writes the default in place of NULL for".to_owned()),
false => null_default_warning(config),
},
            folds_names: !quotes && database.dialect() == Dialect::Postgres,
            included_fields: list(flavor.included_fields()),
            excluded_fields: if is_debezium { list("field.exclude.list") } else { Vec::new() },
            database,
        }
    }

    pub(super) fn dialect(&self) -> Dialect {
        self.database.dialect()
    }

    /// The identifier for a name from a record.
    pub(super) fn identifier(&self, name: &str) -> String {
        if self.folds_names { name.to_ascii_lowercase() } else { name.to_owned() }
    }

    /// Whether a field of a value in this topic is written. The primary key always is.
    pub(super) fn includes(&self, topic: &str, field: &str) -> bool {
        let of_topic = |entries: &[String]| -> Vec<bool> {
            let entries = entries.iter().map(|entry| entry.split_once(':').unwrap_or((topic, entry)));
            entries.filter(|(scope, _)| *scope == topic).map(|(_, name)| name == field).collect()
        };
        let included = of_topic(&self.included_fields);
        (included.is_empty() || included.contains(&true)) && !of_topic(&self.excluded_fields).contains(&true)
    }
}
