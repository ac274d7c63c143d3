//! The sink's settings. Those that Apache's sink also has keep their names and defaults, except the
//! commit interval, and those with which a value would be lost.

use std::time::Duration;

use headwater_connect_data::{
    Converter, Defaults, Plugin, Properties, Secret, choices, converters, java, settings,
};
use headwater_connector_api::catalog::ADOPTION;
use headwater_connector_api::provisioning::{
    self, APPENDS, Column, FOLLOWS_MIGRATIONS, JSON_KEYS, LAYOUT, OWNER, TABLE_COLUMNS,
};
use headwater_connector_api::{Context, Problem};
use headwater_http_client::{Tls, TlsConfig, check_url};
use regex::Regex;

use crate::layout::{Encoding, Layout};
use crate::location::check_location;
use crate::url::{self, CATALOG_PREFIX, DEAD_LETTER_TOPIC, PASSWORD, URL};

pub(crate) const TABLES: &str = "iceberg.tables";
const ISOLATION_LEVEL: &str = "consumer.override.isolation.level";
pub(crate) const RECORD_COLUMNS: &str = "iceberg.tables.record-columns-enabled";
pub(crate) const EVOLVES: &str = "iceberg.tables.evolve-schema-enabled";
pub(crate) const IGNORES_CASE: &str = "iceberg.tables.schema-case-insensitive";
pub(crate) const UPSERTS: &str = "iceberg.tables.upsert-mode-enabled";
pub(crate) const ID_COLUMNS: &str = "iceberg.tables.default-id-columns";
pub(crate) const CDC_FIELD: &str = "iceberg.tables.cdc-field";
pub(crate) const ON_NULL: &str = "behavior.on.null.values";
pub(crate) const LOCATION: &str = "iceberg.tables.auto-create-location";
pub(crate) const ROUNDS_DECIMALS: &str = "iceberg.tables.round-decimals";
pub(crate) const ROUNDS_NUMBERS: &str = "headwater.round.numbers";
const OMITTED_FIELDS: &str = "headwater.table.omitted.fields";
const HEADER_CONVERTER: &str = "header.converter";
const BUFFER_BYTES: &str = "iceberg.buffer-bytes";
const TYPE: &str = "iceberg.catalog.type";
const URI: &str = "iceberg.catalog.uri";
const WAREHOUSE: &str = "iceberg.catalog.warehouse";
const ROUTE_FIELD: &str = "iceberg.tables.route-field";
const REST_CLASS: &str = "org.apache.iceberg.rest.RESTCatalog";

choices! {
    pub(crate) enum CatalogType {
        Rest = "rest",
        Headwater = "headwater",
    }
}

choices! {
    pub(crate) enum WriteMode {
        MergeOnRead = "merge-on-read",
        CopyOnWrite = "copy-on-write",
    }
}

choices! {
    pub(crate) enum OnNull {
        Ignore = "ignore",
        Fail = "fail",
    }
}

choices! {
    pub(crate) enum Maintained {
        Owned = "owned",
        All = "all",
        None = "none",
    }
}

choices! {
    pub(crate) enum SigningName {
        ExecuteApi = "execute-api",
        Glue = "glue",
        S3 = "s3",
        S3Tables = "s3tables",
    }
}

choices! {
    pub(crate) enum Authentication {
        None = "none",
        Oauth = "oauth2",
        SigV4 = "sigv4",
    }
}

settings! {
    /// The settings for Google's and Azure's storage.
    #[derive(Clone)]
    pub(crate) struct CloudConfig {
        .group("Storage");
        /// The endpoint of Google Cloud Storage, if it is not the public one.
        gcs_host: Option<String> =
            string("iceberg.catalog.gcs.service.host").checked_by(check_url).low();
        /// The JSON key of a Google service account. Without it or a token, the catalog's or else
        /// the worker's credentials are used.
        gcs_key: Option<Secret> = password("iceberg.catalog.gcs.credentials-json").low();
        /// The OAuth access token for Google Cloud Storage.
        gcs_token: Option<Secret> = password("iceberg.catalog.gcs.oauth2.token").low();
        /// The URL of the Blob service of Azure's storage account, if it is not the public one.
        azure_endpoint: Option<String> =
            string("iceberg.catalog.adls.endpoint").checked_by(check_url).low();
        /// The storage account of the shared key; by default that of each location.
        azure_account: Option<String> =
            string("iceberg.catalog.adls.auth.shared-key.account.name").low();
        /// The shared key of Azure's storage account. Without it or a SAS token, the catalog's or
        /// else the worker's credentials are used.
        azure_key: Option<Secret> =
            password("iceberg.catalog.adls.auth.shared-key.account.key").low();
        /// The SAS token for the storage account with this name or host.
        sas_tokens: Properties = password("iceberg.catalog.adls.sas-token.*").low();
        .refuse(&["iceberg.catalog.adls.connection-string.*"], "set iceberg.catalog.adls.endpoint instead");
        .refuse(
            &["iceberg.catalog.gcs.encryption-key", "iceberg.catalog.gcs.kms-key-name"],
            "set the bucket's default encryption instead"
        );
    }
}

settings! {
    pub(crate) struct CatalogConfig {
        .group("Catalog");
        /// The kind of catalog. With headwater, the worker is the catalog.
        kind: CatalogType = string(TYPE).default("rest").high();
        .only("iceberg.catalog.catalog-impl", REST_CLASS, "only REST catalogs are built in");
        /// The URL of the REST catalog.
        uri: Option<String> = string(URI).checked_by(check_url).high();
        /// The REST catalog's warehouse. For the type headwater, a directory, or an s3://, gs:// or
        /// abfss:// URL.
        warehouse: Option<String> = string(WAREHOUSE).high();
        /// The prefix of the REST catalog's routes, unless the catalog sets one.
        prefix: Option<String> = string("iceberg.catalog.prefix").low();
        /// The bearer token for the REST catalog.
        token: Option<Secret> = password("iceberg.catalog.token");
        /// The OAuth client of the REST catalog, as ID:SECRET.
        credential: Option<Secret> = password("iceberg.catalog.credential");
        /// The OAuth token endpoint; by default that of the REST catalog.
        token_uri: Option<String> =
            string("iceberg.catalog.oauth2-server-uri").checked_by(check_url).low();
        /// The scope of the OAuth token.
        scope: String = string("iceberg.catalog.scope").default("catalog").low();
        /// A header of each request to the REST catalog.
        headers: Properties = password("iceberg.catalog.header.*").low();
        /// Whether requests to the REST catalog are signed with the worker's AWS credentials.
        signs_requests: bool = boolean("iceberg.catalog.rest.sigv4-enabled").default(false).low();
        /// The kind of authentication at the REST catalog; sigv4 also turns the signatures on.
        authentication: Option<Authentication> = string("iceberg.catalog.rest.auth.type").low();
        /// The access key for those signatures; by default that of the bucket.
        signing_key_id: Option<String> = string("iceberg.catalog.rest.access-key-id").low();
        /// The secret of that access key.
        signing_secret: Option<Secret> = password("iceberg.catalog.rest.secret-access-key").low();
        /// The token of that access key, if it is temporary.
        signing_token: Option<Secret> = password("iceberg.catalog.rest.session-token").low();
        .ignore(&[
            "iceberg.catalog.token-refresh-enabled",
            "iceberg.catalog.rest-metrics-reporting-enabled",
        ]);
        /// The AWS service for which requests are signed.
        signing_name: SigningName =
            string("iceberg.catalog.rest.signing-name").default("execute-api").low();
        /// The AWS region for which requests are signed.
        signing_region: Option<String> = string("iceberg.catalog.rest.signing-region").low();
        .group("Storage");
        /// The AWS region of the bucket; by default the worker's.
        region: Option<String> = string("iceberg.catalog.client.region");
        /// The S3 endpoint, if it is not AWS's public one for the region.
        endpoint: Option<String> = string("iceberg.catalog.s3.endpoint").checked_by(check_url);
        /// Whether the bucket's name is in the path of a request; by default only with an endpoint.
        path_style: Option<String> =
            string("iceberg.catalog.s3.path-style-access").one_of(&["true", "false"]).low();
        /// The access key. Without it, the catalog's or else the worker's credentials are used.
        key_id: Option<String> = string("iceberg.catalog.s3.access-key-id");
        /// The secret of the access key.
        secret_key: Option<Secret> = password("iceberg.catalog.s3.secret-access-key");
        /// The token of a temporary access key.
        session_token: Option<Secret> = password("iceberg.catalog.s3.session-token").low();
        .refuse(&["iceberg.catalog.s3.sse.*"], "set the bucket's default encryption instead");
        .refuse(
            &["iceberg.catalog.client.assume-role.*", "iceberg.catalog.client.credentials-provider"],
            "give the worker the role instead"
        );
        .ignore(&["iceberg.catalog", "iceberg.catalog.io-impl", "iceberg.hadoop*"]);
        clouds: CloudConfig = CloudConfig::declaration();
        tls: TlsConfig = TlsConfig::declaration().prefixed(CATALOG_PREFIX);
    }
}

settings! {
    pub(crate) struct Config {
        .group("Tables");
        /// The tables, each as NAMESPACE.NAME.
        tables: Vec<String> = list(TABLES).high();
        /// The field whose value selects a record's tables.
        route_field: Option<String> = string(ROUTE_FIELD);
        /// Whether the value of the route field is the name of the table.
        is_dynamic: bool = boolean("iceberg.tables.dynamic-enabled").default(false);
        /// Whether a missing table is created from its first records.
        creates_tables: bool = boolean("iceberg.tables.auto-create-enabled").default(false);
        /// The directory or URL below which a REST catalog creates NAMESPACE/NAME. By default
        /// the catalog chooses, or else the table is below the location of its namespace.
        location: Option<String> = string(LOCATION).low();
        /// A property of new tables.
        table_properties: Properties = string("iceberg.tables.auto-create-props.*").low();
        /// The partitioning of new tables, such as day(created), bucket(id, 16).
        partition_by: String = string("iceberg.tables.default-partition-by");
        /// Whether columns are added and widened to follow the records, or values without a column
        /// are left out. If it is not set, the task stops at the first such value.
        evolves: Option<bool> = boolean(EVOLVES);
        /// Whether a field without a column of exactly its name matches one that differs in case.
        /// If it is not set, it does.
        ignores_case: Option<bool> = boolean(IGNORES_CASE).low();
        /// Whether a null is replaced with the default value of its field. If it is not set, that
        /// happens only in a required field.
        defaults: Defaults = boolean("iceberg.tables.replace-null-with-default").low();
        /// Whether a number with more digits after the point than its decimal column is rounded half
        /// up, instead of being a bad record.
        rounds_decimals: bool = boolean(ROUNDS_DECIMALS).default(false).low();
        /// Whether the sink adds the columns _topic, _partition, _offset and _timestamp.
        has_record_columns: bool = boolean(RECORD_COLUMNS).default(false);
        /// Whether a record replaces the row with its key, and a tombstone deletes that row.
        upserts: bool = boolean(UPSERTS).default(false);
        /// The field that says whether a record inserts, updates or deletes its row, such as
        /// _cdc.op. It turns on upsert mode.
        cdc_field: Option<String> = string(CDC_FIELD);
        /// Whether a tombstone is skipped or is a bad record. If it is not set, a tombstone deletes
        /// its row in upsert mode without a route field, and otherwise stops the task.
        on_null: Option<OnNull> = string(ON_NULL);
        /// The key's columns in upsert mode; by default the fields of the record's key.
        id_columns: Vec<String> = list(ID_COLUMNS);
        /// Whether replaced rows are listed in position delete files, or their files are rewritten.
        write_mode: WriteMode = string("iceberg.tables.write-mode").default("merge-on-read");
        /// For one table, NAME.id-columns, NAME.partition-by or NAME.route-regex.
        of_tables: Properties = string("iceberg.table.*").low();
        .only("iceberg.tables.default-commit-branch", "main", "the sink commits to main");
        .refuse(&["iceberg.tables.write-props.*"], "set the properties of the table instead");
        .ignore(&["iceberg.tables.schema-force-optional"]);
        .group("Commits");
        /// The least time between two commits, unless the buffer is full.
        commit_interval: Duration =
            long("iceberg.control.commit.interval-ms").default(60_000).at_least(0);
        .ignore(&["iceberg.control.*", "iceberg.coordinator.*", "iceberg.kafka.*"]);
        /// The memory for buffered rows, in bytes. The tasks of a worker that do not set it also
        /// share 512 MiB.
        buffer_bytes: usize = long(BUFFER_BYTES).default(128 << 20).at_least(1).low();
        /// The memory for the keys of data files in upsert mode. A row takes 16 bytes.
        key_cache_bytes: usize = long("iceberg.key-cache-bytes").default(256 << 20).at_least(0).low();
        /// The tables whose files the sink merges and whose snapshots it expires. It owns those that
        /// it has created. By default owned, and none in S3 Tables, which maintains its tables.
        maintained: Option<Maintained> = string("iceberg.maintenance");
        /// The age at which the sink deletes a file of its own that no snapshot reaches. It commits
        /// no file after a third of this time.
        orphan_age: Duration =
            long("iceberg.maintenance.orphan-age-ms").default(259_200_000).at_least(3000).low();
        /// A new text makes a restored or copied connector take over its tables.
        adoption: Option<String> = string(ADOPTION).low();
        catalog: CatalogConfig = CatalogConfig::declaration();
        .group("Sink of SQL");
        /// The URL of CREATE SINK, which stands for the settings of the catalog.
        _url: Option<String> = string(URL).low();
        /// The password of that URL.
        _password: Option<Secret> = password(PASSWORD).low();
        owner: Option<String> = external(OWNER);
        topics: Vec<String> = external("topics");
        key_converter: Option<String> = external("key.converter");
        value_converter: Option<String> = external("value.converter");
        header_converter: Option<String> = external(HEADER_CONVERTER);
        rounds_numbers: bool = external(ROUNDS_NUMBERS).map(is_true);
        /// The columns of the table, as JSON. CREATE SINK sets this.
        columns: Option<String> = string(TABLE_COLUMNS).low();
        /// Whether the table also loses the columns that the records no longer have.
        follows_migrations: bool = boolean(FOLLOWS_MIGRATIONS).default(false).low();
        /// Whether a text key is JSON with the table's key columns. A text value always is.
        has_json_keys: bool = boolean(JSON_KEYS).default(false).low();
        /// The places of the columns in a record, as JSON, unless all are named fields.
        layout: Option<String> = string(LAYOUT).low();
        /// Whether the input is a stream, each of whose records is a new row.
        appends: bool = boolean(APPENDS).default(false).low();
        /// If it is set, the table is the history of a captured table, and the topic is not compacted
        /// for this time.
        history_lag: Option<Duration> = long("headwater.table.history.lag.ms").at_least(0).low();
        /// The fields of a stream's schemas that it does not declare, as JSON. Other fields are new,
        /// and get columns.
        omitted_fields: Option<String> = string(OMITTED_FIELDS).low();
    }
}

impl Config {
    pub(crate) fn keeps_history(&self) -> bool {
        self.history_lag.is_some()
    }

    /// Whether the input is a stream, whose sink can have a dead-letter topic.
    pub(crate) fn reads_stream(&self) -> bool {
        self.appends && !self.keeps_history()
    }

    /// Whether a text value is an Avro string, and not JSON.
    pub(crate) fn has_avro_values(&self) -> bool {
        is_class(self.value_converter.as_ref(), "AvroConverter")
    }

    /// Whether a key is a number in the format KAFKA, which also stands for a date or a time.
    pub(crate) fn has_binary_keys(&self) -> bool {
        let names = ["IntegerConverter", "LongConverter"];
        names.iter().any(|name| is_class(self.key_converter.as_ref(), name))
    }

    /// Whether a migration also drops and replaces columns.
    pub(crate) fn replaces_columns(&self) -> bool {
        self.follows_migrations && !self.keeps_history()
    }
}

pub(crate) struct Settings {
    pub config: Config,
    /// Whether the buffer is also bounded by the memory that all tasks share.
    pub shares_memory: bool,
    /// The name under which tables hold the sink's offsets and its claim.
    pub writer: String,
    pub tables: Vec<String>,
    /// For each of `tables`, the values of the route field that select it.
    pub routes: Vec<Option<Regex>>,
    /// The columns that CREATE SINK has declared.
    pub declared: Option<Vec<Column>>,
    /// The paths of the fields that a stream leaves out on purpose, if CREATE SINK could tell.
    pub omitted_fields: Option<Vec<String>>,
    pub layout: Layout,
    /// The converter of the keys, if the sink can read its records from their bytes.
    pub raw_key_converter: Option<&'static Plugin<dyn Converter>>,
    pub tls: Tls,
    /// The settings `iceberg.catalog.ssl.*`, under the names that an AWS client reads.
    pub aws_tls: Properties,
}

impl Settings {
    pub(crate) fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let properties = url::expand(properties, &CatalogConfig::declaration().config_def())?;
        let mut config = Config::declaration().parse(&properties)?;
        let level = properties.get(ISOLATION_LEVEL);
        if level.is_some_and(|it| !it.trim().eq_ignore_ascii_case("read_committed")) {
            return Err(refusal(ISOLATION_LEVEL, "must be read_committed"));
        }

        let declared = config.columns.as_deref().map(Column::parse_list).transpose();
        let declared = declared.map_err(|error| Problem::error(TABLE_COLUMNS, error.message()))?;
        config.upserts |= config.cdc_field.is_some();
        config.catalog.signs_requests |=
            config.catalog.authentication == Some(Authentication::SigV4);
        if declared.is_some() {
            config.upserts = !config.appends;
            config.has_record_columns = config.appends;
        }
        if config.keeps_history() && properties.contains_key(DEAD_LETTER_TOPIC) {
            return Err(Problem::error(
                URL,
                "Only the sink of a stream can have a dead-letter topic. A history would lack the \
                 change of a skipped record.",
            ));
        } else if declared.is_some() && config.upserts && properties.contains_key(DEAD_LETTER_TOPIC)
        {
            return Err(Problem::error(
                URL,
                "Only the sink of a stream can have a dead-letter topic. That of a table or a view \
                 would keep the former row of a skipped record.",
            ));
        }
        let omitted_fields = config.omitted_fields.as_deref().map(serde_json::from_str).transpose();
        let omitted_fields =
            omitted_fields.map_err(|_| refusal(OMITTED_FIELDS, "must be a JSON array of texts"))?;
        let tls = Tls::load(&config.catalog.tls, context)?;
        check_catalog(&config.catalog, context)?;
        check_routing(&config)?;
        if config.table_properties.get("format-version").is_some_and(|it| it.trim() != "2") {
            let setting = "iceberg.tables.auto-create-props.format-version";
            return Err(refusal(setting, "must be 2, which is the version that the sink writes"));
        }
        if config.location.is_some() && config.catalog.kind == CatalogType::Headwater {
            return Err(refusal(LOCATION, "is only for a REST catalog"));
        }

        let route = |table: &String| {
            let setting = format!("{table}.route-regex");
            let regex = config.of_tables.get(&setting).map(|it| java::full_match_regex(it.trim()));
            regex.transpose().map_err(|it| refusal(&format!("iceberg.table.{setting}"), it))
        };
        let aws_tls = properties.iter().filter_map(|(name, value)| {
            Some((format!("aws.ssl.{}", name.strip_prefix("iceberg.catalog.ssl.")?), value.clone()))
        });
        let layout = parse_layout(&config)?;
        let is_json_stream = declared.is_some()
            && config.appends
            && !config.follows_migrations
            && config.route_field.is_none()
            && layout == Layout::default()
            && is_class(config.value_converter.as_ref(), "StringConverter")
            && !properties.keys().any(|name| name.contains(".converter."));
        let raw_key_converter = config.key_converter.as_deref().filter(|_| is_json_stream);
        let settings = Self {
            layout,
            raw_key_converter: raw_key_converter.and_then(converters::find),
            writer: match &config.owner {
                Some(token) => token.clone(),
                None => format!("connector-{}", context.connector_name()),
            },
            shares_memory: !properties.contains_key(BUFFER_BYTES),
            tables: config.tables.clone(),
            routes: config.tables.iter().map(route).collect::<Result<_, _>>()?,
            declared,
            omitted_fields,
            tls,
            aws_tls: aws_tls.collect(),
            config,
        };

        for table in &settings.tables {
            settings.check_name(table).map_err(|it| Problem::error(TABLES, it.message))?;
        }
        Ok(settings)
    }

    /// CREATE SINK can tell which fields a stream leaves out on purpose only from Avro's schemas.
    pub(crate) fn adds_fields_of_stream(&self) -> bool {
        self.config.appends
            && self.layout.value == Encoding::Fields
            && !is_class(self.config.value_converter.as_ref(), "ProtobufConverter")
    }

    /// In the worker's catalog, a table's name is also its directory.
    pub(crate) fn check_name(&self, table: &str) -> Result<(), Problem> {
        let parts = Vec::from_iter(table.split('.'));
        let is_plain = |it: &&str| it.chars().all(|it| it.is_alphanumeric() || "_-".contains(it));
        let rule = match self.config.catalog.kind {
            _ if parts.len() < 2 || parts.contains(&"") => "it must have the form NAMESPACE.NAME",
            CatalogType::Headwater if parts.len() > 2 || !parts.iter().all(is_plain) => {
                "its namespace and its name can have only letters, digits, _ and -"
            }
            _ if table.len() > 255 => "it has more than 255 bytes",
            _ => return Ok(()),
        };
        Err(Problem::error(TABLES, format!("{table:.255} cannot be the name of a table: {rule}.")))
    }

    pub(crate) fn maintained(&self) -> Maintained {
        // The warehouse is the ARN of a table bucket, or that bucket's catalog in Glue.
        let warehouse = self.config.catalog.warehouse.as_deref().unwrap_or_default();
        let is_table_bucket =
            [":s3tables:", ":s3tablescatalog/"].iter().any(|it| warehouse.contains(it));
        let default = if is_table_bucket { Maintained::None } else { Maintained::Owned };
        self.config.maintained.unwrap_or(default)
    }

    pub(crate) fn partition_by(&self, table: &str) -> &str {
        let own = self.config.of_tables.get(&format!("{table}.partition-by"));
        own.unwrap_or(&self.config.partition_by)
    }

    pub(crate) fn id_columns(&self, table: &str) -> Vec<String> {
        match self.config.of_tables.get(&format!("{table}.id-columns")) {
            Some(list) => list.split(',').map(|name| name.trim().to_owned()).collect(),
            None => self.config.id_columns.clone(),
        }
    }
}

/// The worker's settings that the sink relies on, or that its URL stands for.
pub(crate) fn implied(properties: &Properties) -> Properties {
    let mut implied = Properties::from([(ISOLATION_LEVEL.to_owned(), "read_committed".to_owned())]);
    for converter in ["key.converter", "value.converter"] {
        let class = properties.get(converter).map_or("", |it| it.trim());
        if class.trim_start_matches("io.confluent.connect.avro.") == "AvroConverter" {
            implied.insert(format!("{converter}.headwater.keep.logical.types"), "true".to_owned());
        }
    }

    let url = Properties::from_iter(properties.get(URL).map(|url| (URL.to_owned(), url.clone())));
    let of_url = url::expand(&url, &CatalogConfig::declaration().config_def()).unwrap_or_default();
    if let Some(topic) = of_url.get(DEAD_LETTER_TOPIC).filter(|it| !it.trim().is_empty()) {
        implied.extend(provisioning::properties([
            (DEAD_LETTER_TOPIC, topic.as_str()),
            ("errors.tolerance", "all"),
            ("errors.deadletterqueue.context.headers.enable", "true"),
        ]));
    }
    implied
}

fn is_true(text: String) -> bool {
    text.trim().eq_ignore_ascii_case("true")
}

fn is_class(converter: Option<&String>, name: &str) -> bool {
    converter.is_some_and(|class| class.ends_with(name))
}

fn parse_layout(config: &Config) -> Result<Layout, Problem> {
    let layout = config.layout.as_deref().map(serde_json::from_str::<Layout>).transpose();
    let layout = layout.map_err(|_| refusal(LAYOUT, "is not a layout"))?.unwrap_or_default();
    let keeps_bytes = is_class(config.header_converter.as_ref(), "ByteArrayConverter");
    match layout.headers.is_empty() || keeps_bytes {
        true => Ok(layout),
        false => Err(refusal(HEADER_CONVERTER, "must be ByteArrayConverter for a header column")),
    }
}

fn refusal(setting: &str, rule: impl std::fmt::Display) -> Problem {
    Problem::error(setting, format!("Check {setting}: it {rule}."))
}

fn check_catalog(catalog: &CatalogConfig, context: &Context) -> Result<(), Problem> {
    match (catalog.kind, &catalog.uri, &catalog.warehouse) {
        (CatalogType::Rest, None, _) => Err(refusal(URI, "is needed for a REST catalog")),
        (CatalogType::Rest, ..) => Ok(()),
        (CatalogType::Headwater, _, None) => Err(refusal(WAREHOUSE, "must name a directory")),
        (CatalogType::Headwater, _, Some(warehouse)) => match check_location(warehouse, context) {
            Ok(_) => Ok(()),
            Err(error) => Err(Problem::error(WAREHOUSE, error.message())),
        },
    }
}

fn check_routing(config: &Config) -> Result<(), Problem> {
    let is_known = |name: &&String| {
        [".id-columns", ".partition-by", ".route-regex"].iter().any(|end| name.ends_with(end))
            || name.ends_with(".commit-branch") && config.of_tables[*name].trim() == "main"
    };
    if let Some(name) = config.of_tables.keys().find(|name| !is_known(name)) {
        return Err(refusal(&format!("iceberg.table.{name}"), "is not supported"));
    }

    let is_routed = config.route_field.is_some();
    match (config.is_dynamic, config.tables.is_empty()) {
        (false, true) => Err(refusal(TABLES, "must name a table")),
        (true, false) => Err(refusal(TABLES, "must be empty if tables are dynamic")),
        (true, true) if !is_routed => Err(refusal(ROUTE_FIELD, "is needed for dynamic tables")),
        _ if is_routed && config.upserts && config.cdc_field.is_none() => Err(refusal(
            ROUTE_FIELD,
            format_args!("needs {CDC_FIELD} in upsert mode, because a tombstone has no fields"),
        )),
        _ => Ok(()),
    }
}
