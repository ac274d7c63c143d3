//! The connector's settings, checked and parsed.

mod definitions;

use headwater_change_events::time::TimeMode;
use headwater_change_events::values::{BinaryMode, DecimalMode};
use headwater_change_events::{CommonSettings, Filter, filter, patterns};
use headwater_connect_data::{Config, ConnectError, Properties, Result, Secret};
use headwater_connector_api::{Context, FilePath, Problem};
use headwater_database::{Address, Password, ServerSettings, TlsSettings};

use definitions::ConnectionConfig;
pub use definitions::config_def;

use crate::connector::BinlogConnector;
use crate::schema::TableId;
use crate::types::Modes;

const SYSTEM_DATABASES: [&str; 4] = ["mysql", "information_schema", "performance_schema", "sys"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotMode {
    Initial,
    InitialOnly,
    Always,
    WhenNeeded,
    NoData,
    /// Trusts the catalog, as Debezium does.
    Recovery,
}

/// Plain flags and numbers are read from `common.config` where they are used, outside the path of a row.
pub struct Settings {
    pub class: BinlogConnector,
    pub common: CommonSettings,
    pub server: ServerSettings,
    pub server_id: u32,
    pub snapshot_mode: SnapshotMode,
    pub modes: Modes,
    databases: Filter,
}

impl Settings {
    pub fn parse(class: BinlogConnector, properties: &Properties, context: &Context) -> Result<Self> {
        Self::new(class, config_def(class).parse(properties)?, context)
            .map_err(|problem| ConnectError::config(problem.message))
    }

    /// Reads the settings, with the checks that `ConfigDef` cannot express.
    pub fn new(class: BinlogConnector, config: Config, context: &Context) -> Result<Self, Problem> {
        let connection = ConnectionConfig::declaration(class).read(&config)?;
        Ok(Self {
            class,
            server: server(&connection, context)?,
            server_id: connection.server_id,
            snapshot_mode: match config.string("snapshot.mode") {
                "initial_only" => SnapshotMode::InitialOnly,
                "always" => SnapshotMode::Always,
                "when_needed" => SnapshotMode::WhenNeeded,
                "no_data" | "schema_only" => SnapshotMode::NoData,
                "recovery" | "schema_only_recovery" => SnapshotMode::Recovery,
                _ => SnapshotMode::Initial,
            },
            modes: Modes {
                decimal: DecimalMode::of(&config),
                time: TimeMode::of(&config),
                binary: BinaryMode::of(&config),
                has_precise_unsigned: config.string("bigint.unsigned.handling.mode") == "precise",
                adjusts_years: config.boolean("enable.time.adjuster"),
            },
            databases: databases(&config)?,
            common: CommonSettings::new(config)?,
        })
    }

    pub fn streams(&self) -> bool {
        self.snapshot_mode != SnapshotMode::InitialOnly
    }

    pub fn reads_rows(&self) -> bool {
        !matches!(self.snapshot_mode, SnapshotMode::NoData | SnapshotMode::Recovery)
    }

    pub fn captures(&self, id: &TableId) -> bool {
        let is_selected = !self.is_system(id)
            && self.databases.accepts(&id.database)
            && (id.is_database() || self.common.tables.accepts(&id.to_string()));
        is_selected || self.common.is_signal_table(id)
    }

    /// Whether a snapshot reads the definition, and schema changes have events. A table that is not captured can be renamed into one that is.
    pub fn tracks(&self, id: &TableId) -> bool {
        let only = |what: &str| {
            self.common.config.boolean(&format!("schema.history.internal.store.only.captured.{what}.ddl"))
        };
        match (only("tables"), only("databases")) {
            (true, _) => self.captures(id),
            (_, true) => self.captures(&TableId::of_database(&id.database)),
            _ => !self.is_system(id),
        }
    }

    fn is_system(&self, id: &TableId) -> bool {
        SYSTEM_DATABASES.contains(&&*id.database) && self.common.config.boolean("table.ignore.builtin")
    }
}

fn databases(config: &Config) -> Result<Filter, Problem> {
    let mut databases = filter(config, "database")?;
    if databases.include.is_empty() {
        databases.include = patterns(config, "database.whitelist")?;
    }
    Ok(databases)
}

fn server(config: &ConnectionConfig, context: &Context) -> Result<ServerSettings, Problem> {
    let file = |file: &Option<FilePath>| file.as_ref().map(|file| file.resolve(context)).transpose();
    let password =
        |secret: &Secret| Some(secret.expose_verbatim()).filter(|text| !text.is_empty()).map(Password::new);
    Ok(ServerSettings {
        addresses: vec![Address { host: config.host.trim_matches(['[', ']']).to_owned(), port: config.port }],
        user: config.user.clone(),
        password: password(&config.password),
        tls: TlsSettings {
            mode: config.tls_mode.parse().map_err(|error| config.tls_mode.invalid(error))?,
            root_certificates: file(&config.trust_store)?,
            root_password: password(&config.trust_store_password),
            certificate: file(&config.key_store)?,
            key: None,
            key_password: password(&config.key_store_password),
        },
        connect_timeout: config.connect_timeout,
        ..ServerSettings::default()
    })
}
