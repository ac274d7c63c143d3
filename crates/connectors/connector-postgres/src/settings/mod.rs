//! The connector's settings, checked and parsed.

mod definitions;

use headwater_change_events::time::TimeMode;
use headwater_change_events::values::{BinaryMode, DecimalMode};
use headwater_change_events::{CommonSettings, Filter, Patterns, UnavailableValue, filter, invalid};
use headwater_connect_data::{Config, ConnectError, Properties, Result, Secret};
use headwater_connector_api::{Context, FilePath, Problem};
use headwater_database::{Address, Password, ServerSettings, TlsSettings};

use definitions::ConnectionConfig;
pub use definitions::config_def;

use crate::catalog::TableId;
use crate::types::Modes;
use crate::wire::{Connection, identifier};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotMode {
    Initial,
    InitialOnly,
    Always,
    WhenNeeded,
    NoData,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PublicationMode {
    AllTables,
    Filtered,
    NoTables,
    Disabled,
}

/// Plain flags and numbers are read from `config` where they are used, outside the path of a row.
pub struct Settings {
    pub common: CommonSettings,
    pub server: ServerSettings,
    initial_statements: Option<String>,
    pub slot: String,
    pub publication: String,
    pub publication_mode: PublicationMode,
    /// Table patterns, each with the REPLICA IDENTITY to set.
    pub replica_identities: Vec<(Patterns, String)>,
    pub snapshot_mode: SnapshotMode,
    pub schemas: Filter,
    pub message_prefixes: Filter,
    pub modes: Modes,
    pub placeholder: UnavailableValue,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self> {
        Self::new(config_def().parse(properties)?, context)
            .map_err(|problem| ConnectError::config(problem.message))
    }

    /// Reads the settings, with the checks that `ConfigDef` cannot express.
    pub fn new(config: Config, context: &Context) -> Result<Self, Problem> {
        let common = CommonSettings::new(config)?;
        let config = &common.config;
        let connection = ConnectionConfig::declaration().read(config)?;
        Ok(Self {
            server: server(&connection, context)?,
            initial_statements: connection.initial_statements,
            slot: config.string("slot.name").to_owned(),
            // Debezium does not quote the name, so PostgreSQL folds it.
            publication: config.string("publication.name").to_ascii_lowercase(),
            publication_mode: match config.string("publication.autocreate.mode") {
                "filtered" => PublicationMode::Filtered,
                "no_tables" => PublicationMode::NoTables,
                "disabled" => PublicationMode::Disabled,
                _ => PublicationMode::AllTables,
            },
            replica_identities: replica_identities(config)?,
            snapshot_mode: match config.string("snapshot.mode") {
                "initial_only" => SnapshotMode::InitialOnly,
                "always" => SnapshotMode::Always,
                "when_needed" => SnapshotMode::WhenNeeded,
                "no_data" | "never" => SnapshotMode::NoData,
                _ => SnapshotMode::Initial,
            },
            schemas: filter(config, "schema")?,
            message_prefixes: filter(config, "message.prefix")?,
            modes: modes(config),
            placeholder: placeholder(config)?,
            common,
        })
    }

    pub async fn connect(&self, is_replication: bool) -> Result<Connection> {
        let mut connection = Connection::open(&self.server, is_replication).await?;
        if let Some(statements) = &self.initial_statements {
            let outcome = connection.query(&statements.replace(";;", ";")).await;
            outcome.map_err(|error| error.context("database.initial.statements failed"))?;
        }
        Ok(connection)
    }

    pub fn streams(&self) -> bool {
        self.snapshot_mode != SnapshotMode::InitialOnly
    }

    pub fn captures(&self, table: &TableId) -> bool {
        let is_builtin =
            &*table.name == "spatial_ref_sys" && self.common.config.boolean("table.ignore.builtin");
        let is_selected =
            self.schemas.accepts(&table.schema) && self.common.tables.accepts(&table.to_string());
        (is_selected && !is_builtin) || self.common.is_signal_table(table)
    }

    /// Whether `snapshot.include.collection.list` allows reading the table.
    pub fn snapshots(&self, table: &TableId) -> bool {
        self.common.snapshot_tables.is_empty() || self.common.snapshot_tables.matches(&table.to_string())
    }

    pub fn advances_slot(&self) -> bool {
        self.common.config.boolean("flush.lsn.source")
            && self.common.config.string("lsn.flush.mode") != "manual"
    }

    /// Whether the user expects the slot to move without the offset.
    pub fn trusts_slot(&self) -> bool {
        matches!(self.common.config.string("offset.mismatch.strategy"), "trust_slot" | "trust_greater_lsn")
    }
}

fn server(config: &ConnectionConfig, context: &Context) -> Result<ServerSettings, Problem> {
    let file = |file: &Option<FilePath>| file.as_ref().map(|file| file.resolve(context)).transpose();
    let password =
        |secret: &Secret| Some(secret.expose_verbatim()).filter(|text| !text.is_empty()).map(Password::new);
    Ok(ServerSettings {
        addresses: vec![Address { host: config.host.trim_matches(['[', ']']).to_owned(), port: config.port }],
        user: config.user.clone(),
        password: password(&config.password),
        database: config.database.clone(),
        tls: TlsSettings {
            mode: config.tls_mode.parse().map_err(|error| config.tls_mode.invalid(error))?,
            root_certificates: file(&config.ca_file)?,
            root_password: None,
            certificate: file(&config.certificate_file)?,
            key: file(&config.key_file)?,
            key_password: password(&config.key_password),
        },
        application_name: format!("headwater {}", context.connector_name()),
        ..ServerSettings::default()
    })
}

fn modes(config: &Config) -> Modes {
    Modes {
        decimal: DecimalMode::of(config),
        time: TimeMode::of(config),
        binary: BinaryMode::of(config),
        interval_as_string: config.string("interval.handling.mode") == "string",
        hstore_as_map: config.string("hstore.handling.mode") == "map",
        money_digits: config.int("money.fraction.digits"),
        includes_unknown: config.boolean("include.unknown.datatypes"),
    }
}

fn placeholder(config: &Config) -> Result<UnavailableValue, Problem> {
    const NAME: &str = "unavailable.value.placeholder";
    UnavailableValue::parse(config.string(NAME))
        .ok_or_else(|| invalid(NAME, "Pairs of hexadecimal digits must follow hex:"))
}

fn replica_identities(config: &Config) -> Result<Vec<(Patterns, String)>, Problem> {
    const NAME: &str = "replica.identity.autoset.values";
    let entry = |entry: &str| {
        let (tables, identity) = entry.rsplit_once(':').unwrap_or_default();
        let (keyword, index) = identity.trim().split_once(' ').unwrap_or((identity.trim(), ""));
        let identity = match (keyword.to_ascii_uppercase().as_str(), index.trim()) {
            (keyword @ ("DEFAULT" | "FULL" | "NOTHING"), "") => keyword.to_owned(),
            ("INDEX", index) if !index.is_empty() => {
                format!("USING INDEX {}", identifier(&index.to_ascii_lowercase()))
            }
            _ => {
                return Err(invalid(
                    NAME,
                    "Expected TABLE:DEFAULT, TABLE:FULL, TABLE:NOTHING or TABLE:INDEX NAME",
                ));
            }
        };
        Ok((Patterns::new([tables]).map_err(|reason| invalid(NAME, reason))?, identity))
    };
    config.list(NAME).into_iter().map(entry).collect()
}
