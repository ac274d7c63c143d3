//! Generates the settings of a source or a sink from a database's URL, after checking the database.
//!
//! The connector's [`Provisioner`] does the database's part. This module chooses the records' format,
//! so that a source's topics suit SQL and the sink: flat rows in Avro, with tombstones as deletes.

mod columns;
pub(crate) mod fixed_settings;
pub(crate) mod remedies;
mod url;

use std::collections::BTreeMap;

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::provisioning::{
    self as api, APPENDS, ColumnRequest, FOLLOWS_MIGRATIONS, JSON_KEYS, LAYOUT, OWNER, Provisioner,
    TABLE_COLUMNS, properties,
};
use headwater_connector_api::tables::{CapturedTable, Listing};
use headwater_connector_api::{Fields, Plugin, SourceOffsets};
use headwater_host::platform::provisioning::{
    Column, ColumnType, DeclaredRows, Format, OWNER_CLUSTER, Plan, Rows, SinkRequest,
    SourceRequest, TableColumns, TableName,
};

use crate::capture::TOMBSTONE_RETENTION_MS;
use crate::config::common::TRUNCATE_AS_TOMBSTONES;
use crate::config::{ConnectorConfig, variables};
use crate::worker::Worker;

const AVRO: &str = "io.confluent.connect.avro.AvroConverter";
const JSON_SR: &str = "io.confluent.connect.json.JsonSchemaConverter";
const PROTOBUF: &str = "io.confluent.connect.protobuf.ProtobufConverter";
const TEXT: &str = "org.apache.kafka.connect.storage.StringConverter";
const BYTES: &str = "ByteArrayConverter";
const MAX_RECORD_BYTES: &str = "33554432";
/// How long the sink of a history may be behind before compaction can remove an unread change.
const HISTORY_LAG_MS: &str = "604800000";

const TOPIC_SETTINGS: [(&str, &str); 3] = [
    ("cleanup.policy", "compact"),
    ("delete.retention.ms", TOMBSTONE_RETENTION_MS),
    ("max.message.bytes", MAX_RECORD_BYTES),
];

/// The settings that make a converter read a record as SQL does.
const CONVERTER_OPTIONS: [(&str, &str); 5] = [
    (PROTOBUF, "flatten.unions"),
    (PROTOBUF, "wrapper.for.nullables"),
    (PROTOBUF, "headwater.micro.timestamps"),
    (PROTOBUF, "headwater.unsigned.decimals"),
    (JSON_SR, "headwater.keep.json.text"),
];

const SOURCE_SETTINGS: &[(&str, &str)] = &[
    ("transforms", "row"),
    ("transforms.row.type", "io.debezium.transforms.ExtractNewRecordState"),
    ("transforms.row.delete.tombstone.handling.mode", "tombstone"),
    ("transforms.row.replace.null.with.default", "false"),
    (TRUNCATE_AS_TOMBSTONES, "true"),
    ("key.converter", AVRO),
    ("key.converter.allow.incompatible.schemas", "true"),
    ("key.converter.headwater.mark.source.rows", "true"),
    ("value.converter", AVRO),
    ("value.converter.headwater.mark.source.rows", "true"),
    ("value.converter.allow.incompatible.schemas", "true"),
    ("value.converter.ignore.default.for.nullables", "true"),
    ("producer.override.max.request.size", MAX_RECORD_BYTES),
    ("producer.override.buffer.memory", "67108864"),
    // A migration can change a key's bytes. Only one partition then keeps its records in order.
    ("topic.creation.default.partitions", "1"),
    ("topic.creation.default.replication.factor", "-1"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Source,
    Sink,
}

/// The settings of a connector while they are generated.
pub(crate) struct Draft<'a> {
    worker: &'a Worker,
    is_new: bool,
    /// The stored settings that the plan does not repeat, because they include the password.
    unchanged: Properties,
    /// The stored settings of a connector that gets a URL.
    former: Option<Properties>,
    plan: Plan,
}

impl<'a> Draft<'a> {
    pub(crate) fn of_stored(worker: &'a Worker, stored: Properties) -> Self {
        Self { worker, is_new: false, unchanged: stored, former: None, plan: Plan::default() }
    }

    /// An existing connector keeps all its `stored` settings but the URL and the password.
    pub(crate) async fn of_url(
        worker: &'a Worker,
        direction: Direction,
        (name, owner): (&str, &str),
        url: &str,
        stored: Option<Properties>,
    ) -> Result<Self> {
        let (url, password) = url::split_password(url.trim())?;
        let (resolved, problems) =
            variables::resolve(&worker.config, &properties([("url", &*url)]));
        if let Some(problem) = problems.into_iter().next() {
            return Err(problem.into());
        }

        let (class, provisioner) =
            find_provisioner(worker, direction, &url::scheme(&resolved["url"]))?;
        let is_new = stored.is_none();
        let former = stored.clone();
        let mut config = stored.unwrap_or_else(|| provisioner.settings(owner));
        if is_new {
            let cluster = worker.cluster_id().await?;
            config.extend(properties([
                ("name", name),
                ("connector.class", class),
                ("headwater.worker", "native"),
                // A worker of 0.5.0 repairs nothing by default, and no worker repairs a sink.
                ("gaps.auto.repair", "true"),
                (OWNER, owner),
                (OWNER_CLUSTER, &cluster),
            ]));
        }

        let database = url::without_credentials(&url);
        let [url_setting, password_setting] = provisioner.connection_settings().map(str::to_owned);
        config.remove(&password_setting);
        config.extend(password.map(|password| (password_setting, password)));
        config.insert(url_setting, url);

        let plan = Plan { database, config, ..Plan::default() };
        Ok(Self { worker, is_new, unchanged: Properties::new(), former, plan })
    }

    /// The same for a sink with the URL and the password that the settings of `model` have.
    pub(crate) async fn of_model(
        worker: &'a Worker,
        identity: (&str, &str),
        model: &Properties,
        stored: Option<Properties>,
    ) -> Result<Self> {
        let settings = ConnectorConfig::read(&worker.config, model)?;
        let [url, password] = provisioner(&settings)?.connection_settings();
        let url = model.get(url).map_or("", String::as_str);

        let mut draft = Self::of_url(worker, Direction::Sink, identity, url, stored).await?;
        draft.plan.config.extend(model.get(password).map(|it| (password.to_owned(), it.clone())));
        Ok(draft)
    }

    /// Whether the plan has the settings of an existing connector, which can include passwords.
    pub(crate) fn repeats_stored_settings(&self) -> bool {
        !self.is_new && self.unchanged.is_empty()
    }

    /// Whether an existing connector gets another address.
    pub(crate) fn is_moved(&self) -> bool {
        let url = |config: &Properties| {
            let provisioner = provisioner(&self.connector().ok()?).ok()?;
            config
                .get(provisioner.connection_settings()[0])
                .map(|url| url::without_credentials(url))
        };
        self.former.as_ref().is_some_and(|former| url(former).as_ref() != Some(&self.plan.database))
    }

    /// The tables of a source's database, each with whether it has a key.
    pub(crate) async fn into_tables(
        mut self,
        request: &SourceRequest,
    ) -> Result<Vec<(TableName, bool)>> {
        self.complete_source(request);
        let connector = self.connector()?;
        let context = connector.context(&self.worker.config);

        let listed = provisioner(&connector)?.list_tables(connector.properties(), &context).await;
        let listed = listed.map_err(|error| scrubbed(&connector, &error))?.into_iter();
        Ok(listed
            .map(|(it, has_key)| (TableName { schema: it.schema, name: it.name }, has_key))
            .collect())
    }

    /// Adds the settings that every new source has.
    fn complete_source(&mut self, request: &SourceRequest) {
        if self.is_new {
            self.set(SOURCE_SETTINGS);
            self.set(&[("topic.prefix", &request.topic_prefix)]);
            for (name, value) in TOPIC_SETTINGS {
                self.set(&[(&format!("topic.creation.default.{name}"), value)]);
            }
        }
    }

    pub(crate) async fn into_source(mut self, request: &SourceRequest) -> Result<Plan> {
        if self.is_new && request.tables.is_empty() {
            return Err(ConnectError::config("A source needs at least one table."));
        }
        self.complete_source(request);

        let columns = request.columns.iter().map(|it: &TableColumns| {
            let mut request = ColumnRequest::new(it.listed.clone(), it.declared.clone());
            request.pins_identity = it.pins_identity;
            request
        });
        let found = self.inspect(&request.tables, &Vec::from_iter(columns)).await?;
        self.check_address().await?;
        let listing = list(self.worker, &self.connector()?).await?;
        require_own_topics(&listing)?;

        (self.plan.time_zone, self.plan.locale) = (found.time_zone, found.locale);
        let mut orders = found.column_orders.into_iter();
        let mut enum_types = found.enum_types.into_iter();
        let mut not_null = found.not_null_columns.into_iter();
        for (schema, name) in found.tables {
            let table = find_table(&listing, &format!("{schema}.{name}"))?;
            let omitted =
                listing.omissions.iter().filter(|it| it.starts_with(&format!("{}.", table.name)));
            let omitted = omitted.filter_map(|it| Some(it.split_once(" was not compared")?.0));
            self.plan.notes.extend(omitted.map(|it| {
                format!("The column {it} is left out, because its type is not supported.")
            }));
            self.plan.tables.push(columns::describe(
                (schema, name),
                table,
                orders.next().unwrap_or_default(),
                enum_types.next().unwrap_or_default(),
                &not_null.next().unwrap_or_default(),
            ));
        }
        Ok(Plan { topic_settings: properties(TOPIC_SETTINGS), ..self.plan })
    }

    pub(crate) async fn into_sink(mut self, request: &SinkRequest) -> Result<Plan> {
        let columns = match &request.rows {
            Rows::Captured { connector, table } | Rows::History { connector, table } => {
                if matches!(request.rows, Rows::History { .. }) {
                    self.keep_history()?;
                }
                self.set(&[
                    (FOLLOWS_MIGRATIONS, "true"),
                    ("key.converter", AVRO),
                    ("value.converter", AVRO),
                ]);

                // A sink's new address or password must not depend on the source's database.
                let stored = self.former.as_ref().and_then(|former| former.get(TABLE_COLUMNS));
                match (self.captured_columns(connector, table).await, stored) {
                    (Err(_), Some(stored)) => stored.clone(),
                    (columns, _) => api::Column::format_list(&columns?)?,
                }
            }
            Rows::Declared(rows) | Rows::Events(rows) => {
                let is_lake = self.writes_lake_tables();
                if matches!(request.rows, Rows::Events { .. }) {
                    if !is_lake {
                        return Err(ConnectError::config(
                            "Only a sink into Iceberg reads a stream.",
                        ));
                    }
                    self.set(&[(APPENDS, "true")]);
                }

                if let Some(feature) = rows.lake_feature().filter(|_| !is_lake) {
                    return Err(ConnectError::config(format!(
                        "Only a sink into Iceberg reads {feature}. Create the sink from a \
                         materialized view."
                    )));
                }

                self.set_formats(rows)?;
                let columns = rows.columns.iter().map(|it| columns::declared(it, is_lake));
                api::Column::format_list(&Vec::from_iter(columns))?
            }
        };

        self.set(&[
            ("topics", &request.topic),
            ("consumer.override.isolation.level", "read_committed"),
            // The brokers would create a missing topic without compaction.
            ("consumer.override.allow.auto.create.topics", "false"),
            (TABLE_COLUMNS, &columns),
        ]);
        self.inspect(std::slice::from_ref(&request.table), &[]).await?;
        self.check_address().await?;
        self.plan.dead_letter_topic = self.connector()?.sink.dead_letter_topic.clone();
        Ok(self.plan)
    }

    fn set_formats(&mut self, rows: &DeclaredRows) -> Result<()> {
        let is_value = |it: &&Column| !it.is_key && !rows.layout.headers.contains_key(&it.field);
        let key = converter(rows.key_format, rows.columns.iter().filter(|it| it.is_key))?;
        let value = converter(rows.value_format, rows.columns.iter().filter(is_value))?;
        for (name, class) in [("key.converter", key), ("value.converter", value)] {
            self.set(&[(name, class)]);
            for (_, option) in CONVERTER_OPTIONS.iter().filter(|(of, _)| *of == class) {
                self.set(&[(&format!("{name}.{option}"), "true")]);
            }
        }

        let has_json_keys = matches!(rows.key_format, Format::Json | Format::JsonSr);
        self.set(&[(JSON_KEYS, &has_json_keys.to_string())]);
        if !rows.layout.is_plain() {
            self.set(&[(LAYOUT, &serde_json::json!(rows.layout).to_string())]);
        }
        if !rows.layout.headers.is_empty() {
            self.set(&[("header.converter", BYTES)]);
        }
        Ok(())
    }

    fn keep_history(&mut self) -> Result<()> {
        if !self.writes_lake_tables() {
            return Err(ConnectError::config("Only a sink into Iceberg keeps a history."));
        }
        self.set(&[(APPENDS, "true"), ("headwater.table.history.lag.ms", HISTORY_LAG_MS)]);
        self.plan.topic_settings = properties([("min.compaction.lag.ms", HISTORY_LAG_MS)]);
        Ok(())
    }

    fn writes_lake_tables(&self) -> bool {
        let class = [&self.plan.config, &self.unchanged].map(|it| it.get("connector.class"));
        let plugin = class.into_iter().flatten().find_map(|it| self.worker.config.plugin(it).ok());
        plugin.and_then(|it| it.connector().provisioner()).is_some_and(|it| it.writes_lake_tables())
    }

    fn set(&mut self, settings: &[(&str, &str)]) {
        self.plan.config.extend(properties(settings.iter().copied()));
    }

    fn connector(&self) -> Result<ConnectorConfig> {
        let all = self.unchanged.clone().into_iter().chain(self.plan.config.clone()).collect();
        ConnectorConfig::read(&self.worker.config, &all)
    }

    /// Checks the database, and returns what it has found about a source's tables.
    async fn inspect(
        &mut self,
        tables: &[TableName],
        columns: &[ColumnRequest],
    ) -> Result<api::Inspection> {
        let connector = self.connector()?;
        let context = connector.context(&self.worker.config);
        let tables = Vec::from_iter(
            tables
                .iter()
                .cloned()
                .map(|TableName { schema, name }| api::TableName { schema, name }),
        );
        let outcome = provisioner(&connector)?
            .inspect_columns(connector.properties(), &tables, columns, &context)
            .await;
        let mut found = outcome.map_err(|error| scrubbed(&connector, &error))?;

        // These texts have names from the catalog, and no secret. Hiding a name that equals the
        // password would break the statements, and reveal that password.
        if !found.refusals.is_empty() {
            let mut lines = found.refusals;
            lines.extend(
                (!found.statements.is_empty()).then(|| "An administrator must run:".to_owned()),
            );
            lines.extend(found.statements.iter().map(|statement| format!("  {statement};")));
            return Err(ConnectError::config(lines.join("\n")));
        }

        self.plan.config.append(&mut found.settings);
        self.plan.notes.append(&mut found.notes);
        Ok(found)
    }

    /// Notes in the plan whether an existing connector can continue at its new URL.
    async fn check_address(&mut self) -> Result<()> {
        let Some(former) = &self.former else { return Ok(()) };
        let connector = self.connector()?;
        let provisioner = provisioner(&connector)?;

        if !self.is_moved() {
            self.plan.can_continue = true;
            return Ok(());
        }

        let offsets = match connector.plugin {
            Plugin::Source(_) => self.worker.connector_offsets(&connector)?.read().await?,
            Plugin::Sink(_) => SourceOffsets::new(),
        };
        // The former URL may refer to a variable that no longer exists.
        let former = ConnectorConfig::read(&self.worker.config, former);
        let former = former.map(|former| former.properties().clone()).unwrap_or_default();
        let context = connector.context(&self.worker.config);
        match provisioner.check_address(&former, connector.properties(), &offsets, &context).await {
            Ok(()) => self.plan.can_continue = true,
            Err(error) => {
                self.plan.address_problem = Some(connector.secrets.scrub(error.message()))
            }
        }
        Ok(())
    }

    async fn captured_columns(&self, source: &str, table: &TableName) -> Result<Vec<api::Column>> {
        let stored = self.worker.configs.table.read(|it| it.connectors.get(source).cloned());
        let stored =
            stored.ok_or_else(|| ConnectError::config(format!("Connector {source} not found")))?;

        let listing =
            list(self.worker, &ConnectorConfig::read(&self.worker.config, &stored.config)?).await?;
        let name = format!("{}.{}", table.schema.as_deref().unwrap_or_default(), table.name);
        find_table(&listing, &name).map(columns::captured)
    }
}

pub(crate) fn provisioner(connector: &ConnectorConfig) -> Result<&'static dyn Provisioner> {
    let provisioner = connector.plugin.connector().provisioner();
    provisioner.ok_or_else(|| ConnectError::config(format!("This connector cannot have {OWNER}.")))
}

/// The address of the database of a connector that the worker has configured.
pub(crate) fn address(connector: &ConnectorConfig) -> Option<String> {
    let properties = connector.properties();
    let [url_setting, _] = provisioner(connector).ok()?.connection_settings();
    let url = properties.get(url_setting).filter(|_| properties.contains_key(OWNER))?;
    Some(connector.secrets.scrub(&url::without_credentials(url)))
}

pub(crate) fn scrubbed(connector: &ConnectorConfig, error: &ConnectError) -> ConnectError {
    ConnectError::new(error.kind(), connector.secrets.scrub(error.message()))
}

fn find_provisioner(
    worker: &Worker,
    direction: Direction,
    scheme: &str,
) -> Result<(&'static str, &'static dyn Provisioner)> {
    let plugins = worker.config.plugins.iter();
    let plugins =
        plugins.filter(|it| matches!(it, Plugin::Source(_)) == (direction == Direction::Source));
    let all = Vec::from_iter(
        plugins.filter_map(|it| Some((it.connector().class(), it.connector().provisioner()?))),
    );

    all.iter().copied().find(|(_, it)| it.schemes().contains(&scheme)).ok_or_else(|| {
        let schemes = Vec::from_iter(all.iter().flat_map(|(_, it)| it.schemes()).copied());
        let is_iceberg = direction == Direction::Sink && scheme.starts_with("iceberg");
        if is_iceberg && let Err(error) = worker.config.plugin("IcebergSink") {
            return error;
        }
        ConnectError::config(match schemes.is_empty() {
            true => "This build has no connector for databases.".to_owned(),
            false => format!("The URL must have one of these schemes: {}.", schemes.join(", ")),
        })
    })
}

async fn list(worker: &Worker, connector: &ConnectorConfig) -> Result<Listing> {
    let tables = match connector.plugin {
        Plugin::Source(source) => source.tables(),
        Plugin::Sink(_) => None,
    };
    let tables = tables.ok_or_else(|| {
        ConnectError::config(format!("Connector {} captures no tables.", connector.name()))
    })?;

    let context = connector.context(&worker.config);
    let listing = tables.list_at(connector.properties(), &context, &Fields::new()).await;
    listing.map_err(|error| scrubbed(connector, &error))
}

fn find_table<'a>(listing: &'a Listing, name: &str) -> Result<&'a CapturedTable> {
    let table = listing.tables.iter().find(|table| table.name == name);
    table.ok_or_else(|| {
        let prefix = format!("{name} was not compared: ");
        let reason = listing.omissions.iter().find_map(|omission| omission.strip_prefix(&prefix));
        ConnectError::config(
            reason.map_or(format!("The source has no table {name}."), str::to_owned),
        )
    })
}

/// A topic's name has an underscore for each character that it cannot have.
fn require_own_topics(listing: &Listing) -> Result<()> {
    let mut tables = BTreeMap::new();
    for CapturedTable { name, blank, .. } in &listing.tables {
        if let Some(other) = tables.insert(blank.topic.replace('.', "_"), name) {
            return Err(ConnectError::config(format!(
                "The tables {other} and {name} would share the topic {}. Use a source for each.",
                blank.topic
            )));
        }
    }
    Ok(())
}

/// The converter of a key or a value with these columns. The sink parses JSON itself, because a
/// converter would round decimals.
fn converter<'a>(
    format: Format,
    columns: impl Iterator<Item = &'a Column>,
) -> Result<&'static str> {
    use ColumnType::{Bigint, Bytes, Date, Double, Integer, Time, Timestamp};

    Ok(match (format, &Vec::from_iter(columns.map(|it| &it.column_type))[..]) {
        (Format::Avro, _) => AVRO,
        (Format::Protobuf, _) => PROTOBUF,
        (Format::JsonSr, _) => JSON_SR,
        (Format::Json | Format::Delimited, _) | (_, [ColumnType::String]) => TEXT,
        (_, [] | [Bytes]) => BYTES,
        (_, [Integer | Date | Time]) => "IntegerConverter",
        (_, [Bigint | Timestamp]) => "LongConverter",
        (_, [Double]) => "DoubleConverter",
        _ => return Err(ConnectError::config("The format KAFKA cannot hold these columns.")),
    })
}
