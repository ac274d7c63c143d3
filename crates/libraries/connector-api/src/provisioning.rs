//! Lets the worker configure a connector from a database's URL, and remove what it has created.
//!
//! Such a connector has a random token in its setting [`OWNER`]. Everything that it creates in the
//! database has that token in its name or comment, so nothing is adopted or removed by mistake.

use std::collections::BTreeMap;

use async_trait::async_trait;
use headwater_connect_data::json::{self, Members, Options};
use headwater_connect_data::{ConnectError, Properties, Result, Schema};

use crate::context::Context;
use crate::offsets::SourceOffsets;

/// The setting with the connector's token.
pub const OWNER: &str = "headwater.owner";
/// The sink's setting with the [`Column`]s of the table that it owns.
pub const TABLE_COLUMNS: &str = "headwater.table.columns";
/// The sink's setting that lets its table follow the schemas of the records.
pub const FOLLOWS_MIGRATIONS: &str = "headwater.table.follows.migrations";
/// The sink's setting that says whether a text key is JSON.
pub const JSON_KEYS: &str = "headwater.table.json.keys";
/// The sink's setting with the places of its columns in a record, unless all are named fields.
pub const LAYOUT: &str = "headwater.table.layout";
/// The sink's setting that says that each record is a new row, whatever its key is.
pub const APPENDS: &str = "headwater.table.appends";
/// The parameter of a field's schema in which a change event has the name of the column.
pub const COLUMN_NAME: &str = "__debezium.source.column.name";
/// The words by which SQL recognizes the refusal of a table that another sink may have created.
pub const FOREIGN_TABLE: &str = "exists, and this sink has not created it";

/// The database work of a connector that the worker configures.
#[async_trait]
pub trait Provisioner: Sync {
    /// The schemes of the URLs that the connector accepts, without `jdbc:`.
    fn schemes(&self) -> &'static [&'static str];

    /// The names of the settings for the URL and for the password.
    fn connection_settings(&self) -> [&'static str; 2];

    /// Whether the connector writes the tables of a data lake. It then also accepts streams, whose
    /// records it [appends](APPENDS), and gets the precision of each declared decimal.
    fn writes_lake_tables(&self) -> bool {
        false
    }

    /// The connector's other settings, as far as they do not depend on the database's state.
    fn settings(&self, owner: &str) -> Properties;

    /// Checks whether the connector can read or write these tables. It changes nothing.
    async fn inspect(
        &self,
        properties: &Properties,
        tables: &[TableName],
        context: &Context,
    ) -> Result<Inspection>;

    /// Like [`Self::inspect`] for a source, with a request for the columns of each table.
    async fn inspect_columns(
        &self,
        properties: &Properties,
        tables: &[TableName],
        columns: &[ColumnRequest],
        context: &Context,
    ) -> Result<Inspection> {
        if columns.iter().any(|request| !request.listed.is_empty()) {
            return Err(ConnectError::config("This connector cannot leave out columns."));
        }
        self.inspect(properties, tables, context).await
    }

    /// Lists the tables of a source's database, without partitions. The flag of each says whether it
    /// has a key, so that capturing it blocks none of its updates. It changes nothing.
    async fn list_tables(
        &self,
        _properties: &Properties,
        _context: &Context,
    ) -> Result<Vec<(TableName, bool)>> {
        Err(ConnectError::config("This connector cannot list its database's tables."))
    }

    /// Checks that a connector with the `former` settings can continue at the address in `properties`
    /// without losing a change. A sink has no `offsets`. It changes nothing.
    async fn check_address(
        &self,
        _former: &Properties,
        properties: &Properties,
        _offsets: &SourceOffsets,
        context: &Context,
    ) -> Result<()> {
        self.require_table(properties, context).await
    }

    /// Fails unless the destination has the table that this sink has created. That is all that a
    /// sink needs at a new address, because the worker then compares the table with the topic.
    async fn require_table(&self, _properties: &Properties, _context: &Context) -> Result<()> {
        Err(ConnectError::config("This connector cannot recognize its database."))
    }

    /// The settings to change so that a source no longer captures these tables, each of which is
    /// given as `SCHEMA.NAME` and need not exist.
    ///
    /// # Errors
    /// The connector would be left without a table.
    fn without_tables(&self, _properties: &Properties, _tables: &[String]) -> Result<Properties> {
        Err(ConnectError::config("This connector captures no tables."))
    }

    /// Called before each start of a sink's task. `has_offsets` says that the task will skip
    /// records, because it has written them before.
    async fn prepare(
        &self,
        _properties: &Properties,
        _has_offsets: bool,
        _context: &Context,
    ) -> Result<()> {
        Ok(())
    }

    /// Whether a sink's table has any row. A sink without offsets must then remove the stale ones.
    async fn has_rows(&self, _properties: &Properties, _context: &Context) -> Result<bool> {
        Ok(false)
    }

    /// Deletes all rows of the table of a sink that is about to write it from the start of its topic.
    /// A sink may also keep them until it can replace them in one commit.
    async fn delete_rows(&self, _properties: &Properties, _context: &Context) -> Result<()> {
        Err(ConnectError::config("This connector has no table."))
    }

    /// Removes what the stopped connector has created in the database, if it still exists.
    async fn remove(&self, _properties: &Properties, _context: &Context) -> Result<()> {
        Ok(())
    }
}

/// The name of a table, without quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableName {
    /// PostgreSQL's schema or MySQL's database; `None` for that of the connection.
    pub schema: Option<String>,
    /// The name within the schema.
    pub name: String,
}

impl TableName {
    /// The table of a sink.
    ///
    /// # Errors
    /// There is not exactly one.
    pub fn of_sink(tables: &[Self]) -> Result<&Self> {
        match tables {
            [table] => Ok(table),
            _ => Err(ConnectError::config("A sink writes one table.")),
        }
    }
}

/// What a source is to capture of one table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ColumnRequest {
    /// The only columns to capture. If it is empty, the table keeps its present list, or has none.
    pub listed: Vec<String>,
    /// The columns that already have readers, whose fields must keep their names. SQL may have put
    /// a name in upper case.
    pub declared: Vec<String>,
    /// Whether the source is to stop the table if another one takes its name. The inspection then
    /// adds the table's present identity to the settings.
    pub pins_identity: bool,
}

impl ColumnRequest {
    /// A request with these [listed](Self::listed) and [declared](Self::declared) columns.
    #[must_use]
    pub fn new(listed: Vec<String>, declared: Vec<String>) -> Self {
        Self { listed, declared, pins_identity: false }
    }
}

/// The result of [`Provisioner::inspect`].
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Inspection {
    /// The settings to add or replace.
    pub settings: Properties,
    /// The schema and the name of each requested table of a source, as the database spells them.
    pub tables: Vec<(String, String)>,
    /// Sentences on what keeps the connector from working.
    pub refusals: Vec<String>,
    /// The statements with which an administrator can remove causes of refusals.
    pub statements: Vec<String>,
    /// Sentences on what the connector leaves out.
    pub notes: Vec<String>,
    /// The time zone that a session of a source's database has by default.
    pub time_zone: Option<String>,
    /// The locale by which that database sorts text; `C` for the order of the bytes.
    pub locale: Option<String>,
    /// For each of [`Self::tables`], by name, the columns that have an order of their own.
    pub column_orders: Vec<BTreeMap<String, ColumnOrder>>,
    /// For each of [`Self::tables`], by column, the schema and the name of an enum.
    pub enum_types: Vec<BTreeMap<String, (String, String)>>,
    /// For each of [`Self::tables`], the columns that are NOT NULL.
    pub not_null_columns: Vec<Vec<String>>,
}

/// How a database sorts the values of a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ColumnOrder {
    /// The order of a text.
    Collation {
        /// A POSIX locale such as `de_DE.UTF-8`, or an ICU locale with hyphens such as `de-DE`.
        locale: String,
        /// Whether only texts with the same bytes are equal.
        is_deterministic: bool,
    },
    /// The labels of an enum, in their order.
    Labels(Vec<String>),
}

impl Inspection {
    /// Adds or replaces a setting.
    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.settings.insert(name.to_owned(), value.into());
    }

    /// Adds a refusal with the statement that removes its cause.
    pub fn require(&mut self, refusal: impl Into<String>, statement: impl Into<String>) {
        let statement = statement.into();
        self.refusals.push(refusal.into());
        if !self.statements.contains(&statement) {
            self.statements.push(statement);
        }
    }
}

/// A column of a table, with the field that has its values.
#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    /// The name in the database.
    pub name: String,
    /// The name in the records.
    pub field: String,
    /// The type of its values.
    pub schema: Schema,
    /// Whether it is part of the primary key.
    pub is_key: bool,
}

impl Column {
    /// Formats the value of [`TABLE_COLUMNS`].
    ///
    /// # Errors
    /// A schema has an invalid default.
    pub fn format_list(columns: &[Self]) -> Result<String> {
        let mut entries = Vec::new();
        for Self { name, field, schema, is_key } in columns {
            let mut text = Vec::new();
            json::write_schema(&mut text, Some(schema), Options::default())?;

            let schema = String::from_utf8_lossy(&text);
            let [name, field] = [name, field].map(|it| serde_json::Value::from(it.as_str()));
            entries.push(format!(
                r#"{{"name":{name},"field":{field},"key":{is_key},"schema":{schema}}}"#
            ));
        }
        Ok(format!("[{}]", entries.join(",")))
    }

    /// Parses the value of [`TABLE_COLUMNS`].
    ///
    /// # Errors
    /// The text is not such a list.
    pub fn parse_list(text: &str) -> Result<Vec<Self>> {
        let column = |entry: &Members<'_>| {
            Some(Self {
                name: entry.typed("name")?,
                field: entry.typed("field")?,
                schema: json::read_schema(entry.get("schema")?, Options::default()).ok()??,
                is_key: entry.typed("key")?,
            })
        };

        let entries: Option<Vec<Members<'_>>> = serde_json::from_str(text).ok();
        entries.and_then(|entries| entries.iter().map(column).collect()).ok_or_else(|| {
            ConnectError::config(
                "Expected a JSON array of objects with name, field, key and schema",
            )
        })
    }
}

/// Builds settings from pairs of names and values.
pub fn properties<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Properties {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}
