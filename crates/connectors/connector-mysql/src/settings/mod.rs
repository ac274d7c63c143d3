//! The connector's settings, checked and parsed.

mod definitions;

use headwater_change_events::provisioning::URL;
use headwater_change_events::{CommonSettings, Filter};
use headwater_connect_data::{ConfigProblem, Properties, Result, Secret};
use headwater_connector_api::provisioning::OWNER;
use headwater_connector_api::routing::makes_events_of_rows;
use headwater_connector_api::{Context, FilePath, Problem};
use headwater_database::{Address, Dialect, Password, ServerSettings, TlsSettings};

pub use definitions::{ACCEPT_CASCADES, LockingMode, SnapshotMode, config_def};
use definitions::{BinlogConfig, ConnectionConfig, UnsignedMode};

use crate::class::BinlogConnector;
use crate::schema::TableId;
use crate::types::{Loss, Modes};

const SYSTEM_DATABASES: [&str; 4] = ["mysql", "information_schema", "performance_schema", "sys"];

/// The MySQL connector's parsed settings, and values derived from them.
pub struct Settings {
    pub class: BinlogConnector,
    pub config: BinlogConfig,
    pub common: CommonSettings,
    pub server: ServerSettings,
    /// The database that the URL names. Connections do not select it, which would need a privilege.
    pub url_database: Option<String>,
    pub modes: Modes,
    databases: Filter,
}

impl Settings {
    pub fn parse(
        class: BinlogConnector,
        properties: &Properties,
        context: &Context,
    ) -> Result<Self, Problem> {
        let config = BinlogConfig::declaration(class).parse(properties)?;
        let mut server = server(&config.connection, context)?;

        Ok(Self {
            class,
            url_database: Some(std::mem::take(&mut server.database)).filter(|it| !it.is_empty()),
            server,
            modes: Modes {
                decimal: config.decimal_mode,
                time: config.time_mode,
                binary: config.binary_mode,
                has_precise_unsigned: *config.unsigned_mode == UnsignedMode::Precise,
                adjusts_years: config.adjusts_years,
                has_integer_booleans: *config.has_integer_booleans,
            },
            databases: databases(&config)?,
            common: common(&config)?,
            config,
        })
    }

    pub fn streams(&self) -> bool {
        self.config.snapshot_mode != SnapshotMode::InitialOnly
    }

    pub fn reads_rows(&self) -> bool {
        !matches!(self.config.snapshot_mode, SnapshotMode::NoData | SnapshotMode::Recovery)
    }

    /// The losses whose setting the user has written.
    pub fn accepted_losses(&self) -> Vec<Loss> {
        let (config, accepts_failures) = (&self.config, self.common.accepts_failures());
        let losses = [
            (Loss::EarlyYear, config.adjusts_years),
            (Loss::Boolean, config.has_integer_booleans.is_set),
            (Loss::Unsigned, config.unsigned_mode.is_set),
            (Loss::ZeroDate, accepts_failures),
            (Loss::ImpossibleDate, accepts_failures),
            (Loss::Real, accepts_failures),
            (Loss::InvalidText, accepts_failures),
        ];
        losses.into_iter().filter_map(|(loss, is_accepted)| is_accepted.then_some(loss)).collect()
    }

    pub fn captures(&self, id: &TableId) -> bool {
        let is_selected = !self.is_system(id)
            && self.databases.accepts(&id.database)
            && (id.is_database() || self.common.tables.accepts(&id.to_string()));
        is_selected || self.common.is_signal_table(id)
    }

    /// The name of the include list that selects the captured tables, if one does.
    pub fn include_list(&self) -> Option<&str> {
        let lists = [&self.config.included_databases, &self.config.table_lists.included_tables];
        lists.into_iter().find(|patterns| !patterns.is_empty()).map(|list| &*list.name)
    }

    /// Whether a snapshot reads the table's definition. This can include uncaptured tables, which
    /// may be renamed to a captured name.
    pub fn tracks(&self, id: &TableId) -> bool {
        match (self.config.tracks_only_captured_tables, self.config.tracks_only_captured_databases)
        {
            (Some(true), _) => self.captures(id),
            (_, Some(true)) => self.captures(&TableId::of_database(&id.database)),
            _ => !self.is_system(id),
        }
    }

    /// Whether the DDL of a table or a database has schema change events. DDL can contain
    /// confidential defaults and comments, so only a setting extends them to uncaptured tables.
    pub fn publishes_ddl(&self, id: &TableId) -> bool {
        let config = &self.config;
        if config.tracks_only_captured_tables.or(config.tracks_only_captured_databases).is_some() {
            return self.tracks(id);
        }

        // A list of tables alone does not say which databases are meant.
        let is_unselected_database = id.is_database()
            && config.included_databases.is_empty()
            && !self.common.tables.include.is_empty();
        self.captures(id) && !is_unselected_database
    }

    fn is_system(&self, id: &TableId) -> bool {
        SYSTEM_DATABASES.contains(&&*id.database) && self.config.ignores_builtin
    }
}

fn common(config: &BinlogConfig) -> Result<CommonSettings, ConfigProblem> {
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
            && !matches!(
                config.snapshot_mode,
                SnapshotMode::InitialOnly | SnapshotMode::NoData | SnapshotMode::Recovery
            ),
    })
}

fn databases(config: &BinlogConfig) -> Result<Filter, Problem> {
    let mut databases = Filter::new(&config.included_databases, &config.excluded_databases)?;
    if databases.include.is_empty() {
        databases.include = config.database_whitelist.clone().unwrap_or_default();
    }
    Ok(databases)
}

fn server(config: &ConnectionConfig, context: &Context) -> Result<ServerSettings, Problem> {
    let file =
        |file: &Option<FilePath>| file.as_ref().map(|file| file.resolve(context)).transpose();
    let password = |secret: &Secret| {
        Some(secret.expose_verbatim()).filter(|text| !text.is_empty()).map(Password::new)
    };
    if let Some(url) = &config.url {
        let resolve = |path: &std::path::Path| context.allowed_path(path);
        return ServerSettings::parse(url, Dialect::MySql, password(&config.password), &resolve)
            .map_err(|error| Problem::error(URL, format!("Invalid URL: {error}")));
    }

    Ok(ServerSettings {
        addresses: vec![Address {
            host: config.host.trim_matches(['[', ']']).to_owned(),
            port: config.port,
        }],
        user: config.user.clone(),
        password: password(&config.password),
        tls: TlsSettings {
            mode: config.tls_mode.parse().map_err(|error| config.tls_mode.invalid(error))?,
            is_chosen: config.tls_mode.is_set,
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
