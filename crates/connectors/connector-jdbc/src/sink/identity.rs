//! Identifies a target database and its tables, whatever address leads to them.

use headwater_database::{Connection, Database, Dialect, Error, Result, TableName};

/// The server's history of writes. A promoted standby, or a restored backup, has another one.
pub(super) async fn of_server(database: &Database) -> Result<Option<String>> {
    let sql = match database.dialect() {
        // A WAL file's name begins with its timeline.
        Dialect::Postgres => {
            "SELECT system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8) \
             FROM pg_control_system()"
        }
        Dialect::MySql => "SHOW VARIABLES WHERE Variable_name IN ('server_id', 'server_uuid')",
        Dialect::Sqlite => return Ok(None),
    };
    all_cells(&mut Connection::open(database).await?, sql).await.map(Some)
}

pub(super) async fn of_table(
    connection: &mut Connection,
    database: &Database,
    table: &TableName,
) -> Result<String> {
    let dialect = connection.dialect();
    let literal = |text: &str| dialect.literal(&text.into());
    let name = literal(&table.name);

    let sql = match (database, dialect) {
        (Database::Sqlite(path), _) => {
            let path = path.canonicalize().map_err(Error::fatal_from)?;
            return Ok(format!("{}/{}", path.display(), table.name.to_lowercase()));
        }
        // A partition counts as the table that it belongs to.
        (_, Dialect::Postgres) => format!(
            "SELECT extract(epoch FROM pg_postmaster_start_time()), current_database(), \
             coalesce(pg_partition_root(it), it)::oid FROM to_regclass({}) it",
            literal(&dialect.quote_table(table))
        ),
        _ => format!(
            "SELECT @@hostname, @@port, LOWER({}), LOWER({name})",
            table.schema.as_deref().map_or("DATABASE()".to_owned(), literal)
        ),
    };
    all_cells(connection, &sql).await
}

async fn all_cells(connection: &mut Connection, sql: &str) -> Result<String> {
    let cells = connection.query(sql).await?.into_iter().flatten();
    Ok(Vec::from_iter(cells.filter_map(|cell| cell.into_text())).join("/"))
}
