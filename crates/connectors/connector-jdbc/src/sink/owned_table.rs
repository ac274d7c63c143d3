//! The settings of a table that the sink owns, and the comment by which it recognizes that table.

use headwater_connect_data::{ConnectError, Result, settings};
use headwater_connector_api::Problem;
use headwater_connector_api::provisioning::{
    Column, FOLLOWS_MIGRATIONS, JSON_KEYS, OWNER, TABLE_COLUMNS,
};
use headwater_database::{Connection, Dialect, TableName};

settings! {
    pub(super) struct OwnedConfig {
        .group("Owned table");
        owner: Option<String> = external(OWNER);
        sink: Option<String> = external("name");
        /// The columns of a table that the sink creates and marks with headwater.owner, as JSON.
        /// CREATE SINK sets this.
        columns: Option<String> = string(TABLE_COLUMNS).low();
        /// Whether the owned table takes its columns, types and key from the records' schemas.
        follows_migrations: bool = boolean(FOLLOWS_MIGRATIONS).default(false).low();
        /// Whether a text key is JSON with the owned table's key columns. A text value always is.
        has_json_keys: bool = boolean(JSON_KEYS).default(false).low();
    }
}

pub(super) struct OwnedTable {
    pub name: TableName,
    pub columns: Vec<Column>,
    pub follows_migrations: bool,
    pub has_json_keys: bool,
    /// The table's comment. It is stored in the database, so it must not change.
    pub marker: String,
    /// The name of the sink, for messages.
    sink: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ownership {
    Missing,
    Own,
    Foreign,
}

impl OwnedTable {
    pub(super) fn parse(
        config: &OwnedConfig,
        name: &str,
        dialect: Dialect,
    ) -> Result<Option<Self>, Problem> {
        let Some(columns) = &config.columns else { return Ok(None) };
        let invalid = |reason: &dyn std::fmt::Display| {
            Problem::error(TABLE_COLUMNS, format!("The sink cannot create its table: {reason}."))
        };

        let owner = config.owner.as_ref().ok_or_else(|| invalid(&"headwater.owner is not set"))?;
        let columns = Column::parse_list(columns).map_err(|error| invalid(&error))?;
        if !columns.iter().any(|column| column.is_key) {
            return Err(invalid(&"it has no key"));
        }
        for (index, Column { name, .. }) in columns.iter().enumerate() {
            dialect.check_identifier(name).map_err(|error| invalid(&error))?;
            if columns[..index].iter().any(|other| dialect.is_same_column(&other.name, name)) {
                return Err(invalid(&format_args!("two columns have the name {name:?}")));
            }
        }

        Ok(Some(Self {
            name: TableName::parse(name, dialect).map_err(|error| invalid(&error))?,
            columns,
            follows_migrations: config.follows_migrations,
            has_json_keys: config.has_json_keys,
            marker: format!("Written by the Headwater sink {owner}."),
            sink: config.sink.clone().unwrap_or_else(|| "NAME".to_owned()),
        }))
    }

    pub(super) async fn ownership(&self, connection: &mut Connection) -> Result<Ownership> {
        let dialect = connection.dialect();
        let literal = |text: &str| dialect.literal(&text.into());
        let name = literal(&self.name.name);
        let sql = match dialect {
            Dialect::Postgres => format!(
                "SELECT coalesce(obj_description(c.oid, 'pg_class'), '') FROM pg_class c JOIN \
                 pg_namespace n ON n.oid = relnamespace WHERE nspname = {} AND relname = {name}",
                self.name.schema.as_deref().map_or("current_schema()".to_owned(), literal)
            ),
            Dialect::MySql => format!(
                "SELECT table_comment FROM information_schema.tables WHERE table_schema = {} AND \
                 table_name = {name}",
                self.name.schema.as_deref().map_or("DATABASE()".to_owned(), literal)
            ),
            Dialect::Sqlite => {
                format!("SELECT sql FROM sqlite_schema WHERE name = {name} COLLATE NOCASE")
            }
        };

        Ok(match connection.query_cell(&sql).await?.to_text() {
            None => Ownership::Missing,
            Some(comment) if comment.contains(&self.marker) => Ownership::Own,
            Some(_) => Ownership::Foreign,
        })
    }

    /// Whether the table has the rows of a materialized view, whose key is `ROWID`.
    pub(super) fn is_of_view(&self) -> bool {
        let mut key = self.columns.iter().filter(|column| column.is_key);
        !self.follows_migrations && key.all(|column| column.field == "ROWID")
    }

    /// Fails unless the table that the sink has created still exists.
    pub(super) async fn require(&self, connection: &mut Connection) -> Result<()> {
        let Self { name, marker, sink, .. } = self;
        let rewrite = format!("run: ALTER SINK {sink} REPAIR");
        Err(ConnectError::fatal(match self.ownership(connection).await? {
            Ownership::Own => return Ok(()),
            Ownership::Missing => format!(
                "The table {name} was dropped or renamed. To create it again with all rows, {rewrite}"
            ),
            Ownership::Foreign => format!(
                "The sink has not created the table {name}: its comment lacks \"{marker}\" Restore \
                 that comment; or rename the table, and {rewrite}"
            ),
        }))
    }
}
