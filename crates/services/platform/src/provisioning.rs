//! The bodies of the requests with which Connect checks a database, and generates the settings of a
//! connector for it. The types that can hold a password do not implement `Debug`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The resource of Connect that lists the workers of its group as [`Peer`](crate::releases::Peer)s.
pub const WORKERS_PATH: &str = "/provisioning/workers";

/// The connector setting with the token that marks what the connector creates in its database.
pub const OWNER: &str = "headwater.owner";
/// The connector setting with the id of the only Kafka cluster in which the connector runs.
pub const OWNER_CLUSTER: &str = "headwater.owner.cluster";
/// The connector setting that changes with each adoption of an Iceberg sink.
pub const ADOPTION: &str = "iceberg.adoption";
/// The connector setting with the topic of a source's cuts.
pub const CUT_TOPIC: &str = "headwater.cut.topic";
/// The connector setting with which SQL pauses a sink while a DENY applies to its owner.
pub const OWNER_DENIED: &str = "headwater.owner.denied";
/// The prefix of the connector setting with which a source stops a table if another one takes its
/// name. `SCHEMA.NAME` follows.
pub const TABLE_IDENTITY: &str = "headwater.table.identity.";
/// The words by which SQL recognizes that stop.
pub const REPLACED_TABLE: &str = "may be another table than the one that has grants";

/// The header, without a value, of a tombstone that removes a row's former key from a compacted topic.
/// The row has a record under its present key, so sinks and views skip that tombstone.
pub const FORMER_KEY_HEADER: &str = "__headwater.repair.former.key";

/// If a source or sink of SQL owns a connector, sentences that name it and its statements. `info`
/// is the response to `GET /connectors/NAME`.
pub fn explain_owner(info: &serde_json::Value) -> Option<String> {
    info["config"].get(OWNER)?;
    let name = info["name"].as_str()?;
    let (kind, keyword) =
        if info["type"] == "sink" { ("sink", "SINK") } else { ("source", "SOURCE") };

    Some(format!(
        "The connector {name} belongs to a {kind} of SQL. Change it with `ALTER {keyword} {name}`, \
         or remove it with `DROP {keyword} {name}`."
    ))
}

/// The body of `POST /provisioning/source`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct SourceRequest {
    pub connector: String,
    /// A random token of 8 to 32 lower-case letters and digits.
    pub owner: String,
    /// The database's URL, which can have variables. Without it, the connector must exist.
    pub url: Option<String>,
    pub topic_prefix: String,
    /// The tables to capture, in addition to those that an existing connector captures.
    pub tables: Vec<TableName>,
    /// What to capture of each of those tables; empty for all columns of all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<TableColumns>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TableColumns {
    /// The only columns to capture. If it is empty, the table keeps its present list, or has none.
    pub listed: Vec<String>,
    /// The SQL names of the columns that are declared so far, whose fields must keep their names.
    pub declared: Vec<String>,
    /// Whether the plan is to have the table's [`TABLE_IDENTITY`].
    pub pins_identity: bool,
}

/// The body of `POST /provisioning/connectors/NAME/exclusions`, which ends the capture of tables.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ExclusionRequest {
    pub owner: String,
    /// Each table as `SCHEMA.NAME`, in the database's spelling.
    pub tables: Vec<String>,
    pub topics: Vec<String>,
    /// Whether an earlier attempt may have left the connector stopped.
    pub is_repeated: bool,
}

/// The body of `POST /provisioning/sink`.
#[derive(Clone, Serialize, Deserialize)]
pub struct SinkRequest {
    pub connector: String,
    /// A random token of 8 to 32 lower-case letters and digits.
    pub owner: String,
    /// The database's URL, which can have variables. Without it, the connector must exist.
    pub url: Option<String>,
    /// The name and the token of another sink, whose URL and password take the place of `url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<(String, String)>,
    pub topic: String,
    pub table: TableName,
    pub rows: Rows,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableName {
    /// PostgreSQL's schema or MySQL's database; by default that of the connection.
    pub schema: Option<String>,
    pub name: String,
}

/// What the records of a sink's topic hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Rows {
    /// The rows of a table that a source connector captures. The sink follows its migrations.
    Captured { connector: String, table: TableName },
    /// The same records, each of which is a new row in the history of that table.
    History { connector: String, table: TableName },
    /// Rows with these columns. A missing field is NULL, and other fields are ignored.
    Declared(DeclaredRows),
    /// The records of a stream, each of which is a new row with these columns.
    Events(DeclaredRows),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclaredRows {
    pub columns: Vec<Column>,
    pub key_format: Format,
    pub value_format: Format,
    #[serde(default, skip_serializing_if = "Layout::is_plain")]
    pub layout: Layout,
}

impl DeclaredRows {
    /// What these rows have that only a sink into Iceberg reads, and only from format level 5 on.
    pub fn lake_feature(&self) -> Option<&'static str> {
        let of_format = |format| match format {
            Format::JsonSr => Some("the format JSON_SR"),
            Format::Protobuf => Some("the format PROTOBUF"),
            Format::Delimited => Some("the format DELIMITED"),
            Format::Avro | Format::Json | Format::Kafka | Format::RowId => None,
        };
        let is_day_or_time = |it: &Column| {
            it.is_key && matches!(it.column_type, ColumnType::Date | ColumnType::Time)
        };
        let has_binary_time =
            self.key_format == Format::Kafka && self.columns.iter().any(is_day_or_time);

        (of_format(self.key_format).or(of_format(self.value_format)))
            .or(has_binary_time.then_some("a DATE or TIME key in the format KAFKA"))
            .or((self.layout.value != Encoding::Fields).then_some("an unwrapped value"))
            .or((!self.layout.headers.is_empty()).then_some("a header column"))
    }
}

/// The places of the columns in a record. The Iceberg sink reads it from a setting.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    pub key: Encoding,
    pub value: Encoding,
    /// By field, the header that a column has; `None` for the list of all headers.
    pub headers: BTreeMap<String, Option<String>>,
}

impl Layout {
    pub fn is_plain(&self) -> bool {
        *self == Self::default()
    }
}

/// How a key or a value holds its columns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Encoding {
    /// Named fields. A key with one column can also be that column's value.
    #[default]
    Fields,
    /// The value of the only column, in JSON or Avro.
    Unwrapped,
    /// The same in [`Format::Kafka`], where a text is not JSON.
    Kafka,
    Delimited(char),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Format {
    Avro,
    /// JSON without a schema.
    Json,
    /// JSON with the id of its schema.
    JsonSr,
    Protobuf,
    /// A line of CSV, whose delimiter the [`Layout`] has.
    Delimited,
    /// One column, as Kafka's serializer for its type writes it.
    Kafka,
    /// The text key of a materialized view.
    RowId,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Column {
    /// The column's name in the database.
    pub name: String,
    /// The name of its field in the records.
    pub field: String,
    #[serde(rename = "type")]
    pub column_type: ColumnType,
    pub is_key: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ColumnType {
    Boolean,
    Integer,
    Bigint,
    Real,
    Double,
    /// A column without a scale has another one for each value.
    Decimal {
        precision: Option<u32>,
        scale: Option<i32>,
    },
    String,
    /// PostgreSQL's CHAR(n). Like the next six types, it is text in the records.
    Char,
    Citext,
    Uuid,
    /// A range, an address or another type whose operators are not those of its text.
    Opaque,
    Enum,
    /// MySQL's ENUM or SET.
    MysqlEnum,
    Json,
    Bytes,
    Date,
    Time,
    Timestamp,
    /// A timestamp with a time zone. Like an interval, it is text in the records.
    ZonedTimestamp,
    Interval,
    Array(Box<ColumnType>),
    /// A map from strings to values of this type.
    Map(Box<ColumnType>),
    Struct(Vec<(String, ColumnType)>),
}

/// The response to the request for a source or a sink. Neither creates anything.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Plan {
    /// The database's address, without credentials.
    pub database: String,
    /// All settings of a new connector, or those to change in an existing one.
    pub config: BTreeMap<String, String>,
    /// The requested tables of a source, in the request's order.
    pub tables: Vec<SourceTable>,
    /// The settings with which to create the topics of those tables, each with one partition.
    /// For a sink, the least value of each setting that its topic needs.
    pub topic_settings: BTreeMap<String, String>,
    /// Sentences for the user about columns that are left out.
    pub notes: Vec<String>,
    /// Whether an existing connector can continue at the requested URL.
    #[serde(default)]
    pub can_continue: bool,
    /// Why it cannot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_problem: Option<String>,
    /// The time zone that a session of a source's database has by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The locale by which that database sorts text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locale: Option<String>,
    /// The topic to which a sink writes the records that it skips.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dead_letter_topic: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceTable {
    pub schema: String,
    pub name: String,
    pub topic: String,
    /// The fields of the records' values, in the table's order. They include the key's columns.
    pub columns: Vec<Column>,
    /// The fields of the records' keys, in the key's order.
    pub key_fields: Vec<String>,
    /// By name, the enum columns and those with another collation than the database's.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub column_orders: BTreeMap<String, ColumnOrder>,
    /// By name, the columns whose schema in the records names a collation.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub collation_names: BTreeMap<String, String>,
    /// By name, what the database declares about the columns beyond their values' types.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub declarations: BTreeMap<String, Declaration>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Declaration {
    pub is_not_null: bool,
    pub is_varchar: bool,
    /// The length of a VARCHAR or CHAR that has one.
    pub length: Option<i32>,
    /// The schema and the name of an enum.
    pub enum_type: Option<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ColumnOrder {
    Collation {
        locale: String,
        is_deterministic: bool,
    },
    Labels(Vec<String>),
    /// The name of a type that is captured as text, but does not compare as text.
    Opaque(String),
}

/// The optional body of `POST /provisioning/connectors/NAME/catch-up`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CatchUpRequest {
    /// How long ago the caller began to wait. Later commits of the database are not awaited.
    pub waited_ms: u64,
    /// The tables whose snapshots and repairs are awaited, as `SCHEMA.NAME`, each with its topic.
    /// Without any, those of all tables are.
    pub tables: BTreeMap<String, String>,
}

/// The response of `POST /provisioning/connectors/NAME/catch-up`.
#[derive(Debug, Serialize, Deserialize)]
pub struct CatchUp {
    /// Whether the source's topics have everything that the database had committed before the
    /// request. If not, the request can be repeated.
    pub has_caught_up: bool,
}
