//! The connector's settings, checked and parsed.

mod definitions;

use headwater_change_events::provisioning::URL;
use headwater_change_events::{CommonSettings, Filter};
use headwater_connect_data::{ConfigProblem, Properties, Result, Secret};
use headwater_connector_api::provisioning::OWNER;
use headwater_connector_api::routing::makes_events_of_rows;
use headwater_connector_api::{Context, FilePath, Problem};
use headwater_database::{Address, Dialect, Password, ServerSettings, TlsSettings};

use definitions::{
    ConnectionConfig, FlushMode, HstoreMode, IntervalMode, OffsetMismatch, PostgresConfig,
};
pub use definitions::{LockingMode, PublicationMode, ReplicaIdentity, SnapshotMode, config_def};

use crate::catalog::TableId;
use crate::types::{Loss, Modes};
use crate::wire::Connection;

/// The declared settings, and the values that are derived from them.
pub struct Settings {
    pub config: PostgresConfig,
    pub common: CommonSettings,
    pub server: ServerSettings,
    pub publication: String,
    pub schemas: Filter,
    pub message_prefixes: Filter,
    pub modes: Modes,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = PostgresConfig::declaration().parse(properties)?;
        Ok(Self {
            common: common(&config)?,
            server: server(&config.connection, context)?,
            // Lower-case the publication name: Debezium does not quote it, so PostgreSQL folds it
            // to lower case.
            publication: config.publication.to_ascii_lowercase(),
            schemas: Filter::new(&config.included_schemas, &config.excluded_schemas)?,
            message_prefixes: Filter::new(&config.included_messages, &config.excluded_messages)?,
            modes: modes(&config),
            config,
        })
    }

    pub async fn connect(&self, is_replication: bool) -> Result<Connection> {
        let mut connection = Connection::open(&self.server, is_replication).await?;
        if let Some(statements) = &self.config.connection.initial_statements {
            let outcome = connection.query(&statements.replace(";;", ";")).await;
            outcome.map_err(|error| error.context("database.initial.statements failed"))?;
        }
        Ok(connection)
    }

    pub fn topic(&self, table: &TableId) -> String {
        self.common.topic(&[&self.common.prefix, &table.schema, &table.name])
    }

    pub fn streams(&self) -> bool {
        self.config.snapshot_mode != SnapshotMode::InitialOnly
    }

    pub fn captures(&self, table: &TableId) -> bool {
        let is_builtin = &*table.name == "spatial_ref_sys" && self.config.ignores_builtin;
        let is_selected =
            self.schemas.accepts(&table.schema) && self.common.tables.accepts(&table.to_string());
        (is_selected && !is_builtin) || self.common.is_signal_table(table)
    }

    /// Whether `snapshot.include.collection.list` allows reading the table.
    pub fn snapshots(&self, table: &TableId) -> bool {
        self.common.snapshot_tables.is_empty()
            || self.common.snapshot_tables.matches(&table.to_string())
    }

    /// Whether the user has written the setting that accepts this loss.
    pub fn accepts(&self, loss: Loss) -> bool {
        match loss {
            Loss::Months => self.config.interval_mode.is_set,
            Loss::Money(_) => self.config.money_digits.is_set,
            _ => self.common.accepts_failures(),
        }
    }

    /// Whether the user has asked to leave out the columns for whose types events have no field.
    /// CREATE SOURCE names these columns, and its tables lack them.
    pub fn omits_unknown(&self) -> bool {
        let setting = &self.config.includes_unknown;
        self.common.is_owned || (setting.is_set && !setting.value)
    }

    /// Whether a generated column that the stream lacks stops its table. A source of SQL leaves
    /// such a column out instead.
    pub fn stops_at_unstreamed_columns(&self) -> bool {
        self.streams() && !self.common.is_owned && !self.accepts(Loss::Unstreamed)
    }

    /// Whether every unchanged TOAST value is read from its table.
    pub fn reselects_unchanged(&self) -> bool {
        self.config.reselects_unchanged.unwrap_or(!self.config.placeholder.is_set)
    }

    pub fn advances_slot(&self) -> bool {
        self.config.flushes_lsn && self.config.flush_mode != FlushMode::Manual
    }

    /// Whether the offset mismatch strategy accepts a replication slot that has advanced beyond the
    /// stored source offset.
    pub fn trusts_slot(&self) -> bool {
        matches!(
            self.config.offset_mismatch,
            OffsetMismatch::TrustSlot | OffsetMismatch::TrustGreaterLsn
        )
    }
}

fn server(config: &ConnectionConfig, context: &Context) -> Result<ServerSettings, Problem> {
    let file =
        |file: &Option<FilePath>| file.as_ref().map(|file| file.resolve(context)).transpose();
    let password = |secret: &Secret| {
        Some(secret.expose_verbatim()).filter(|text| !text.is_empty()).map(Password::new)
    };
    let application_name = format!("headwater {}", context.connector_name());

    if let Some(url) = &config.url {
        let resolve = |path: &std::path::Path| context.allowed_path(path);
        let mut server =
            ServerSettings::parse(url, Dialect::Postgres, password(&config.password), &resolve)
                .map_err(|error| Problem::error(URL, format!("Invalid URL: {error}")))?;
        if server.database.is_empty() {
            server.database.clone_from(&server.user);
        }
        return Ok(ServerSettings { application_name, ..server });
    }

    Ok(ServerSettings {
        addresses: vec![Address {
            host: config.host.trim_matches(['[', ']']).to_owned(),
            port: config.port,
        }],
        user: config.user.clone(),
        password: password(&config.password),
        database: config.database.clone(),
        tls: TlsSettings {
            mode: config.tls_mode.parse().map_err(|error| config.tls_mode.invalid(error))?,
            is_chosen: config.tls_mode.is_set,
            root_certificates: file(&config.ca_file)?,
            root_password: None,
            certificate: file(&config.certificate_file)?,
            key: file(&config.key_file)?,
            key_password: password(&config.key_password),
        },
        application_name,
        ..ServerSettings::default()
    })
}

fn modes(config: &PostgresConfig) -> Modes {
    Modes {
        decimal: config.decimal_mode,
        time: config.time_mode,
        binary: config.binary_mode,
        interval_as_string: config.interval_mode.value == IntervalMode::String,
        hstore_as_map: config.hstore_mode == HstoreMode::Map,
        money_digits: config.money_digits.value,
        includes_unknown: config.includes_unknown.value,
        unknown_as_text: config.properties.contains_key(OWNER),
    }
}

fn common(config: &PostgresConfig) -> Result<CommonSettings, ConfigProblem> {
    let lists = &config.table_lists;
    Ok(CommonSettings {
        prefix: config.connection.prefix.0.clone(),
        snapshot_tables: config.snapshot.tables.clone(),
        snapshot_queries: config.snapshot.queries()?,
        tables: Filter::new(&lists.included_tables, &lists.excluded_tables)?,
        columns: Filter::new(&lists.included_columns, &lists.excluded_columns)?,
        skips_unchanged: config.skips_unchanged,
        mappers: config.mappers.clone(),
        skipped_operations: config.skipped_operations.clone(),
        events: config.events.clone(),
        incremental: config.incremental.clone(),
        kafka_signals: config.kafka_signals.clone(),
        captured_columns: lists.captured_columns.clone(),
        identities: lists.identities.clone(),
        isolates_tables: config.properties.contains_key(OWNER),
        is_owned: config.properties.contains_key(OWNER),
        conversion_failures: config.conversion_failures,
        skips_rows: !makes_events_of_rows(&config.properties)
            && !matches!(config.snapshot_mode, SnapshotMode::InitialOnly | SnapshotMode::NoData),
    })
}
