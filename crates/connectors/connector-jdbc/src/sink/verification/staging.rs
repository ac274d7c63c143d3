//! Passes row changes through temporary tables that have the column types of their target tables.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_connect_data::Result;
use headwater_database::{Cell, Connection, Dialect, ErrorKind, Row, TableName};

use crate::sink::mapping::{Change, Layout};
use crate::sink::settings::Settings;
use crate::sink::statement;
use crate::sink::writer::statement_rows;

/// The name prefix of the temporary tables, and the name of their column that holds a record's index.
const STAGING: &str = "headwater_verification";
const MAX_TABLES: usize = 64;

/// A change as the database would store it.
pub(super) struct Staged {
    pub cells: Row,
    /// The key of the target table's row that the change applies to. A collation can treat it as
    /// equal to a key that is spelled differently.
    pub stored_key: Option<Row>,
}

#[derive(Default)]
pub(super) struct Staging {
    /// The target table and columns for which each temporary table was created.
    layouts: Vec<Arc<Layout>>,
}

impl Staging {
    /// Stores the columns of `layout` for each change, and reads them back by the changes' indexes.
    /// Changes that the database rejects are left out. `key` has the columns of the stored keys.
    pub(super) async fn pass(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
        layout: &Arc<Layout>,
        changes: &[&Change],
        key: &[String],
    ) -> Result<HashMap<usize, Staged>> {
        let staging = self.empty_table(connection, settings, layout).await?;
        insert(connection, &staging, changes).await?;
        read_back(connection, &staging, layout, key).await
    }

    /// Prepares an empty temporary table with the target table's columns and a last column for the
    /// record's index.
    pub(super) async fn empty_table(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
        layout: &Arc<Layout>,
    ) -> Result<Layout> {
        let dialect = connection.dialect();
        let known = self.layouts.iter().position(|staged| staged == layout);
        if known.is_none() && self.layouts.len() == MAX_TABLES {
            // Reconnect to drop all staging tables, which are temporary and end with their session.
            *connection = Connection::open(&settings.database).await?;
            self.layouts.clear();
        }

        let schema = dialect
            .choose([Some("pg_temp"), layout.table.schema.as_deref(), Some("temp")])
            .map(str::to_owned);
        let table = TableName {
            schema,
            name: format!("{STAGING}_{}", known.unwrap_or(self.layouts.len())),
        };
        let name = dialect.quote_table(&table);

        let columns = Vec::from_iter(layout.columns.iter().map(|name| dialect.quote(name)));
        let create = format!(
            "CREATE TEMPORARY TABLE {name} AS SELECT {}, 0 AS {STAGING} FROM {} LIMIT 0",
            columns.join(", "),
            dialect.quote_table(&layout.table)
        );
        let statements = match (known, dialect) {
            (Some(_), Dialect::Postgres) => vec![format!("TRUNCATE {name}")],
            (Some(_), _) => vec![format!("DELETE FROM {name}")],
            // MySQL copies the columns' defaults, and its strict mode refuses a zero date as one.
            (None, Dialect::MySql) => vec![
                "SET @headwater_sql_mode = @@sql_mode, sql_mode = ''".to_owned(),
                create,
                "SET sql_mode = @headwater_sql_mode".to_owned(),
            ],
            (None, _) => vec![create],
        };
        for sql in statements {
            let outcome = connection.run(&sql).await;
            outcome.map_err(|error| error.context("A verification needs a temporary table"))?;
        }

        self.layouts.extend(known.is_none().then(|| Arc::clone(layout)));
        Ok(Layout::new(table, [&layout.columns[..], &[STAGING.to_owned()]].concat(), 0))
    }
}

/// Inserts the changes into a staging table, skipping the rows that the database rejects.
pub(super) async fn insert(
    connection: &mut Connection,
    staging: &Layout,
    changes: &[&Change],
) -> Result<()> {
    let width = staging.columns.len() - 1;
    let mut pending = vec![changes];
    while let Some(part) = pending.pop() {
        // Half of the sink's rows leave room for the parameters of the indexes.
        let (rows, rest) = part.split_at(statement_rows(part).div_ceil(2));
        pending.extend(Some(rest).filter(|rest| !rest.is_empty()));

        let indexes = Vec::from_iter(rows.iter().map(|change| Cell::Integer(change.index as i64)));
        let cells = rows.iter().zip(&indexes);
        let parameters: Vec<&Cell> =
            cells.flat_map(|(change, index)| change.cells[..width].iter().chain([index])).collect();

        let sql = statement::insert(staging, rows.len(), connection.dialect());
        match connection.execute(&sql, &parameters).await {
            Err(error) if error.kind() != ErrorKind::BadRow => return Err(error.into()),
            Err(_) if rows.len() > 1 => pending.extend(rows.chunks(rows.len() / 2)),
            _ => {}
        }
    }
    Ok(())
}

async fn read_back(
    connection: &mut Connection,
    staging: &Layout,
    layout: &Layout,
    key: &[String],
) -> Result<HashMap<usize, Staged>> {
    let dialect = connection.dialect();
    let staged = staging.columns.iter().map(|name| format!("s.{}", dialect.quote(name)));
    let stored = key.iter().map(|name| format!("t.{}", dialect.quote(name)));
    let equalities = layout.columns[..layout.key_count]
        .iter()
        .map(|it| format!("t.{0} = s.{0}", dialect.quote(it)));
    let sql = format!(
        "SELECT {} FROM {} s LEFT JOIN {} t ON {}",
        Vec::from_iter(staged.chain(stored)).join(", "),
        dialect.quote_table(&staging.table),
        dialect.quote_table(&layout.table),
        Vec::from_iter(equalities).join(" AND "),
    );

    let mut rows = HashMap::new();
    let mut cursor = connection.cursor(&sql).await?;
    while let Some(mut cells) = cursor.next().await? {
        let stored_key = Some(cells.split_off(staging.columns.len()));
        let stored_key = stored_key.filter(|key| !key.contains(&Cell::Null));
        let index = cells.pop().and_then(|index| usize::try_from(index.to_integer()?).ok());

        // A former key can match several rows. Prefer the one that has the change's own values.
        let is_own = key.iter().zip(stored_key.iter().flatten()).all(|(name, stored)| {
            layout.columns.iter().zip(&cells).any(|(column, cell)| column == name && cell == stored)
        });
        if let Some(index) = index.filter(|index| is_own || !rows.contains_key(index)) {
            rows.insert(index, Staged { cells, stored_key });
        }
    }
    Ok(rows)
}
