//! Reads what the checks for migrations need from the catalog and from the tables.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use headwater_change_events::fingerprints::key_fingerprint;
use headwater_connect_data::Result;
use headwater_connector_api::gaps::GapSubject;

use super::state::{ColumnState, TableState};
use crate::catalog::{Catalog, TableId};
use crate::publication::published_part;
use crate::session::Session;
use crate::table::{Columns, Table};
use crate::wire::{NO_WAIT, Row, identifier};

/// The oldest running transaction.
const HORIZON: &str = "SELECT txid_snapshot_xmin(txid_current_snapshot())";
/// The maximum number of partitions of one table whose files are stored, at 14 bytes each.
const MAX_FILES: usize = 16_384;
/// How many rows of a new file are searched for one that is older than the file.
const SAMPLE_ROWS: usize = 1000;

/// A table's present name, and a hash that changes with each DDL statement that may concern it.
pub struct Version {
    pub id: TableId,
    pub hash: String,
}

pub struct Versions {
    pub tables: HashMap<u32, Version>,
    /// The oldest transaction that may be invisible in these versions, with its epoch.
    pub horizon: u64,
}

/// A common table expression with the tables `roots` and all their partitions. Unlike
/// `pg_partition_tree`, it takes no locks.
fn partition_tree(roots: &str) -> String {
    format!(
        "WITH RECURSIVE tree(root, oid) AS (SELECT oid, oid FROM pg_class WHERE oid = ANY('{{{roots}}}')
           UNION SELECT root, inhrelid FROM tree JOIN pg_inherits ON inhparent = tree.oid JOIN pg_class c ON c.oid = inhrelid WHERE relispartition)"
    )
}

/// Reads the versions of those of the tables that still exist.
pub async fn versions(catalog: &mut Catalog, oids: &BTreeSet<u32>) -> Result<Versions> {
    let horizon = catalog.connection.query_one(HORIZON).await?.parse(0)?;

    let rows_of = |relation: &str, condition: &str| {
        format!(
            "(SELECT sum(xmin::text::int8) || ' ' || count(*) FROM {relation} WHERE {condition})"
        )
    };
    let sql = format!(
        "SET LOCAL jit = off; {}
         SELECT c.oid, nspname, relname, md5(concat_ws(',', nspname, relname, relreplident, files, {}))
         FROM (SELECT root, sum(relfilenode::int8) AS files FROM tree JOIN pg_class USING (oid) GROUP BY root) f
           JOIN pg_class c ON c.oid = root JOIN pg_namespace n ON n.oid = relnamespace",
        partition_tree(&Vec::from_iter(oids.iter().map(u32::to_string)).join(",")),
        [
            rows_of("pg_attribute", "attrelid = c.oid"),
            rows_of(
                "pg_attribute",
                "attrelid IN (SELECT typrelid FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid WHERE a.attrelid = c.oid)",
            ),
            rows_of("pg_attrdef", "adrelid = c.oid"),
            rows_of("pg_index", "indrelid = c.oid"),
            rows_of("pg_description", "objoid = c.oid"),
            rows_of("pg_publication_rel", "prrelid = c.oid"),
            rows_of("pg_enum", "true"),
        ]
        .join(", ")
    );

    let version = |row: &Row| {
        let oid = row.parse(0)?;
        let id = TableId { oid, schema: row.text(1).into(), name: row.text(2).into() };
        Ok((oid, Version { id, hash: row.text(3).to_owned() }))
    };
    let rows = catalog.connection.query(&sql).await?;
    Ok(Versions { tables: rows.iter().map(version).collect::<Result<_>>()?, horizon })
}

/// Reads a table's state, without its history. Returns `None` if it was dropped, or if that fails,
/// as it does while a migration locks the table. The next check then tries again.
pub async fn state(session: &mut Session, id: &TableId) -> Result<Option<TableState>> {
    let begin = format!("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ; {NO_WAIT}");
    session.catalog.connection.query(&begin).await?;
    let outcome = read_state(session, id).await;
    session.catalog.connection.query("ROLLBACK").await?;

    if let Some(error) = outcome.as_ref().err().filter(|error| !error.is_retriable()) {
        match session.settings.common.isolates(error) {
            true => session.context.report_stopped_table(GapSubject::Table(id.to_string()), error),
            false => session.context.warn(format!("Cannot check {id} for migrations: {error}")),
        }
    }
    Ok(outcome.ok().filter(|state| state.last_number > 0))
}

async fn read_state(session: &mut Session, id: &TableId) -> Result<TableState> {
    let Session { settings, context, catalog, .. } = session;
    let oid = id.oid;

    let horizon = catalog.connection.query_one(HORIZON).await?.parse(0)?;
    let since = catalog.end_of_inserts().await?.0;

    let tree = partition_tree(&oid.to_string());
    let sql = format!(
        "{tree} SELECT oid, relfilenode FROM tree JOIN pg_class USING (oid) WHERE relkind = 'r' \
         ORDER BY oid LIMIT {MAX_FILES}"
    );
    let files = catalog.connection.query(&sql).await?;
    let files =
        files.iter().map(|row| Ok((row.parse(0)?, row.parse(1)?))).collect::<Result<_>>()?;

    // Only the leaves of a partitioned table have missing values.
    let sql = format!(
        "{tree} SELECT attnum, attname, atttypid, xmin, attgenerated <> '', attisdropped,
           attname IN (SELECT attname FROM pg_attribute JOIN tree ON attrelid = tree.oid WHERE atthasmissing),
           (SELECT string_agg(a.attnum::text, ',' ORDER BY a.attnum) FROM pg_type t JOIN pg_attribute a ON a.attrelid = typrelid
             WHERE t.oid = pg_attribute.atttypid AND a.attnum > 0 AND NOT a.attisdropped)
         FROM pg_attribute WHERE attrelid = {oid} AND attnum > 0 ORDER BY attnum"
    );
    let attributes = catalog.connection.query(&sql).await?;

    let (definition, _) = published_part(catalog, settings, id).await?;
    let table = Table::new(definition, Columns::All, settings, context)?;
    let column = |row: &Row| {
        let index = table.column(row.text(1));
        let pg_type = index.map(|index| &table.columns[index].pg_type);
        let labels = pg_type.map_or_else(BTreeMap::new, |it| {
            it.enum_oids.iter().copied().zip(it.enum_labels.iter().flatten().cloned()).collect()
        });
        // ALTER TYPE changes the text of a composite value without rewriting any row.
        let attributes = row.optional(7).map(|it| format!(" attributes={it}")).unwrap_or_default();
        let representation = index.and_then(|index| table.representation(index));
        Ok(ColumnState {
            number: row.parse(0)?,
            name: row.text(1).to_owned(),
            type_oid: row.parse(2)?,
            representation: representation.map(|it| it + &attributes),
            labels,
            xmin: row.parse(3)?,
            has_missing_value: row.flag(6),
            is_generated: row.flag(4),
            has_optional_default: index.is_some_and(|index| table.has_optional_default(index)),
            since,
        })
    };

    Ok(TableState {
        schema: id.schema.to_string(),
        name: id.name.to_string(),
        oid,
        key: key_fingerprint(table.key_schema()),
        columns: attributes.iter().filter(|row| !row.flag(5)).map(column).collect::<Result<_>>()?,
        last_number: attributes.len(),
        former_names: BTreeSet::new(),
        files,
        since,
        horizon,
    })
}

/// Whether the table is known to have no rows.
pub async fn is_empty(catalog: &mut Catalog, id: &TableId) -> Result<bool> {
    is_true(catalog, &format!("SELECT NOT EXISTS (SELECT FROM {})", id.quoted())).await
}

/// The open transactions that have written to a table or to one of its partitions.
pub async fn writers(catalog: &mut Catalog, id: &TableId) -> Result<Vec<u32>> {
    let sql = format!(
        "{}, locks AS (SELECT * FROM pg_locks WHERE granted)
         SELECT transactionid FROM locks WHERE locktype = 'transactionid' AND virtualtransaction IN (
           SELECT virtualtransaction FROM locks JOIN tree ON relation = tree.oid JOIN pg_database d ON database = d.oid
           WHERE datname = current_database() AND mode = 'RowExclusiveLock')",
        partition_tree(&id.oid.to_string())
    );
    catalog.connection.query(&sql).await?.iter().map(|row| row.parse(0)).collect()
}

/// Whether a column is known to have no NULL. The search is cut short, because it stalls the stream.
pub async fn has_no_null(catalog: &mut Catalog, id: &TableId, column: &str) -> Result<bool> {
    let sql = format!(
        "SET LOCAL statement_timeout = '1s'; SELECT NOT EXISTS (SELECT FROM {} WHERE {} IS NULL)",
        id.quoted(),
        identifier(column)
    );
    is_true(catalog, &sql).await
}

/// Whether a table is known to have a row that was written before the transaction `horizon`.
/// VACUUM FULL, CLUSTER and SET TABLESPACE keep the `xmin` of each row when they make a new file,
/// whereas no such row survives TRUNCATE or a rewrite that converts values.
pub async fn has_older_row(
    catalog: &mut Catalog,
    root: &TableId,
    oid: u32,
    horizon: u64,
) -> Result<bool> {
    let sql = format!("SELECT {oid}::regclass, has_table_privilege({oid}::oid, 'SELECT')");
    let table = catalog.connection.query_one(&sql).await?;
    let mut rows = format!("ONLY {}", table.text(0));

    // A privilege on the root does not apply to a partition's own name. The partition's bounds let
    // the server prune the others.
    if oid != root.oid && !table.flag(1) {
        let sql = format!("{NO_WAIT}; SELECT pg_get_partition_constraintdef({oid})");
        let bounds = catalog.connection.query_one(&sql).await.ok();
        let bounds = bounds.as_ref().and_then(|row| row.optional(0)).unwrap_or("true");
        rows = format!("{} WHERE tableoid = {oid} AND ({bounds})", root.quoted());
    }

    let sql = format!(
        "SET LOCAL statement_timeout = '5s'; SELECT txid_snapshot_xmax(txid_current_snapshot()) - {horizon} BETWEEN 0 AND 2 ^ 30
           AND EXISTS (SELECT FROM (SELECT xmin FROM {rows} LIMIT {SAMPLE_ROWS}) sample WHERE age(xmin) > age('{}'::xid))",
        horizon as u32
    );
    is_true(catalog, &sql).await
}

/// Evaluates a condition on a table's rows. It is false if the table is locked or not readable.
async fn is_true(catalog: &mut Catalog, sql: &str) -> Result<bool> {
    match catalog.connection.query(&format!("{NO_WAIT}; {sql}")).await {
        Ok(rows) => Ok(rows.iter().any(|row| row.flag(0))),
        // A lost connection fails this query too.
        Err(_) => catalog.connection.query("SELECT").await.map(|_| false),
    }
}
