//! Queries PostgreSQL's system catalogs for tables, types, replication slots and transactions.

use std::collections::HashMap;
use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Context, Progress};

use crate::types::PgType;
use crate::wire::pgoutput::Relation;
use crate::wire::{Connection, Lsn, Row, identifier, literal};

/// A SQL expression for the highest WAL position that can be streamed. It works on both a primary
/// and a standby.
const END_OF_LOG: &str = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE \
    pg_current_wal_flush_lsn() END";
const VISIBILITY_ATTEMPTS: u32 = 100;
const VISIBILITY_PAUSE: Duration = Duration::from_millis(10);
/// How long the stream may wait for a table's definition before the task's status shows that.
const SILENT_WAIT: Duration = Duration::from_secs(1);

/// Displayed as Debezium names a table: `SCHEMA.TABLE`, without quotes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableId {
    pub schema: Arc<str>,
    pub name: Arc<str>,
    pub oid: u32,
}

impl TableId {
    pub fn quoted(&self) -> String {
        format!("{}.{}", identifier(&self.schema), identifier(&self.name))
    }
}

impl fmt::Display for TableId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.schema, self.name)
    }
}

/// A row of `pg_class`.
pub struct TableEntry {
    pub id: TableId,
    pub estimated_rows: u64,
    /// The table's `relfilenode`, which changes when the table is rewritten or truncated.
    pub file: u32,
    /// Whether a snapshot can identify the table's rows by `ctid`: all rows are in one heap, and
    /// the user may read that column.
    pub has_row_addresses: bool,
    pub is_logged: bool,
    pub is_partitioned: bool,
    /// The table's replica identity, as the SQL that follows REPLICA IDENTITY.
    pub replica_identity: String,
    /// Whether the table has a replica identity. Without one, PostgreSQL refuses to update or
    /// delete rows of a published table.
    pub has_identity: bool,
    pub has_primary_key: bool,
    /// The `attgenerated` of each generated column: `s` for stored, `v` for virtual.
    pub generated: String,
    /// Whether the primary key or the replica identity's index has a generated column.
    pub has_generated_key: bool,
    /// The ancestors of a table partition, from its parent to the root.
    pub ancestors: Vec<TableId>,
}

impl TableEntry {
    /// Iterates over this table's id, followed by the ids of its ancestor tables.
    pub fn lineage(&self) -> impl DoubleEndedIterator<Item = &TableId> {
        std::iter::once(&self.id).chain(&self.ancestors)
    }
}

#[derive(Clone)]
pub struct TableDefinition {
    pub id: TableId,
    pub columns: Vec<ColumnDefinition>,
    /// The columns that identify a row: those of the primary key, or else of the replica identity
    /// index, or else of the first unique index that is not partial.
    pub key: Vec<String>,
    pub has_primary_key: bool,
    /// Whether several rows can have one key until their transaction ends.
    pub has_deferrable_key: bool,
    pub is_partitioned: bool,
    /// Empty until the caller has [read](Relatives::read) them.
    pub relatives: Relatives,
    /// Empty until the caller has [read](crate::publication::unstreamed_columns) them.
    pub unstreamed: Vec<String>,
}

/// The tables that share rows with a table, by their qualified names.
#[derive(Clone, Default)]
pub struct Relatives {
    /// The table's ancestors, and the original of a shadow table.
    pub origins: Vec<String>,
    /// Those origins of which the table only appears to be a former or future partition.
    pub presumed: Vec<String>,
    pub descendants: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub struct ColumnDefinition {
    pub name: String,
    /// The `attnum` of the column that has this name in the catalog; 0 if there is none.
    pub number: usize,
    pub pg_type: PgType,
    pub is_required: bool,
    pub default: Option<String>,
    pub comment: Option<String>,
    /// The name of its collation, after `nondeterministic` if that applies. `None` for the
    /// database's default.
    pub collation: Option<String>,
}

impl ColumnDefinition {
    /// The column's type name, as the JDBC driver reports it.
    pub fn type_name(&self) -> &str {
        let is_serial = self.default.as_ref().is_some_and(|default| default.contains("nextval("));
        match self.pg_type.declared_name.as_str() {
            "int2" if is_serial => "smallserial",
            "int4" if is_serial => "serial",
            "int8" if is_serial => "bigserial",
            name => name,
        }
    }
}

/// A row of `pg_replication_slots`.
#[derive(Clone, Debug, Default)]
pub struct Slot {
    pub plugin: String,
    pub database: String,
    pub is_active: bool,
    /// Whether the server has removed WAL that the replication slot needs.
    pub is_lost: bool,
    pub confirmed: Lsn,
    pub retained_bytes: i64,
    pub lag_bytes: i64,
}

/// A connection for querying PostgreSQL's system catalogs, with a cache of column types by OID.
pub struct Catalog {
    pub connection: Connection,
    types: HashMap<u32, PgType>,
}

impl Catalog {
    pub fn new(connection: Connection) -> Self {
        Self { connection, types: HashMap::new() }
    }

    /// Queries the database's tables, excluding system tables, sorted by name.
    pub async fn tables(&mut self) -> Result<Vec<TableEntry>> {
        let sql = "SELECT c.oid, nspname, c.relname, greatest(c.reltuples, 0)::int8, c.relfilenode,
              c.relkind = 'r' AND NOT c.relhassubclass AND amname = 'heap' AND has_table_privilege(c.oid, 'SELECT'),
              c.relpersistence = 'p', c.relkind = 'p', c.relreplident,
              (SELECT i.relname FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = c.oid AND indimmediate
                 AND CASE c.relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END),
              EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate),
              (SELECT string_agg(attgenerated::text, '') FROM pg_attribute WHERE attrelid = c.oid AND NOT attisdropped),
              EXISTS (SELECT FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey)
                WHERE indrelid = c.oid AND (indisprimary OR indisreplident) AND attgenerated <> ''),
              (SELECT inhparent FROM pg_inherits WHERE inhrelid = c.oid AND c.relispartition)
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace LEFT JOIN pg_am am ON am.oid = c.relam
            WHERE c.relkind IN ('r', 'p') AND nspname !~ '^pg_' AND nspname <> 'information_schema'";

        let entry = |row: &Row| {
            Ok(TableEntry {
                id: TableId {
                    oid: row.parse(0)?,
                    schema: row.text(1).into(),
                    name: row.text(2).into(),
                },
                estimated_rows: row.parse(3)?,
                file: row.parse(4)?,
                has_row_addresses: row.flag(5),
                is_logged: row.flag(6),
                is_partitioned: row.flag(7),
                replica_identity: match row.text(8) {
                    "d" => "DEFAULT".to_owned(),
                    "f" => "FULL".to_owned(),
                    "i" => format!("USING INDEX {}", identifier(row.text(9))),
                    _ => "NOTHING".to_owned(),
                },
                has_identity: row.text(8) == "f" || row.optional(9).is_some(),
                has_primary_key: row.flag(10),
                generated: row.text(11).to_owned(),
                has_generated_key: row.flag(12),
                ancestors: Vec::new(),
            })
        };

        let rows = self.connection.query(sql).await?;
        let mut tables = rows.iter().map(entry).collect::<Result<Vec<_>>>()?;

        let parents: HashMap<u32, (TableId, Option<u32>)> = tables
            .iter()
            .zip(&rows)
            .map(|(table, row)| (table.id.oid, (table.id.clone(), row.parse(13).ok())))
            .collect();
        for table in &mut tables {
            let lineage = std::iter::successors(parents.get(&table.id.oid), |(_, parent)| {
                parents.get(&(*parent)?)
            });
            table.ancestors = lineage.skip(1).map(|(id, _)| id.clone()).collect();
        }

        tables.sort_by(|left, right| left.id.cmp(&right.id));
        Ok(tables)
    }

    /// Reads a table's definition from the system catalogs, as visible to this connection. A
    /// dropped table has no columns.
    pub async fn define(&mut self, id: TableId) -> Result<TableDefinition> {
        self.define_columns(id, "true").await
    }

    /// Like [`Self::define`], with only the columns that satisfy a condition on `pg_attribute`.
    async fn define_columns(&mut self, id: TableId, condition: &str) -> Result<TableDefinition> {
        // `pg_get_expr` locks the table that it is given. Only a generated column's expression needs
        // one, because a default cannot name a column.
        let oid = id.oid;
        let sql = format!(
            "SELECT attname, atttypid, atttypmod, attnotnull OR typnotnull,
                    pg_get_expr(adbin, CASE attgenerated WHEN '' THEN 0 ELSE adrelid END), col_description(attrelid, attnum),
                    (SELECT CASE to_jsonb(c)->>'collisdeterministic' WHEN 'false' THEN 'nondeterministic ' ELSE '' END || collname
                     FROM pg_collation c WHERE c.oid = attcollation AND collprovider <> 'd'), attnum
             FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
             WHERE attrelid = {oid} AND attnum > 0 AND NOT attisdropped AND {condition}
             ORDER BY attnum"
        );

        let mut columns = Vec::new();
        for row in self.connection.query(&sql).await? {
            columns.push(ColumnDefinition {
                name: row.text(0).to_owned(),
                number: row.parse(7)?,
                pg_type: self.pg_type(row.parse(1)?, row.parse(2)?).await?,
                is_required: row.flag(3),
                default: row.optional(4).map(str::to_owned),
                comment: row.optional(5).map(str::to_owned),
                collation: row.optional(6).map(str::to_owned),
            });
        }

        let sql = format!(
            "SELECT attname, indisprimary, NOT indimmediate FROM (SELECT indisprimary, indimmediate, indkey, indnkeyatts FROM pg_index JOIN pg_class c ON c.oid = indexrelid
                 WHERE indrelid = {oid} AND indisunique AND indexprs IS NULL AND indpred IS NULL AND (indisvalid OR indisprimary)
                 ORDER BY indisprimary DESC, indisreplident DESC, relname LIMIT 1) AS i,
               unnest(indkey) WITH ORDINALITY AS k(number, place), pg_attribute
             WHERE place <= indnkeyatts AND attrelid = {oid} AND attnum = number ORDER BY place"
        );
        let rows = self.connection.query(&sql).await?;
        let key = rows.iter().map(|row| row.text(0).to_owned()).collect();

        let sql =
            format!("SELECT EXISTS (SELECT FROM pg_partitioned_table WHERE partrelid = {oid})");
        Ok(TableDefinition {
            id,
            columns,
            key,
            has_primary_key: rows.iter().any(|row| row.flag(1)),
            has_deferrable_key: rows.iter().any(|row| row.flag(2)),
            is_partitioned: self.connection.query_one(&sql).await?.flag(0),
            relatives: Relatives::default(),
            unstreamed: Vec::new(),
        })
    }

    /// Builds a table definition from a Relation message. Columns, types and key come from the
    /// message, because the table may have changed since. NOT NULL, defaults and key order are not
    /// in the message, and come from the current catalog.
    pub async fn define_relation(
        &mut self,
        id: TableId,
        relation: &Relation<'_>,
    ) -> Result<TableDefinition> {
        let names = Vec::from_iter(relation.columns.iter().map(|column| literal(column.name)));
        let is_streamed = format!("attname = ANY(ARRAY[{}]::name[])", names.join(", "));
        let mut table = self.define_columns(id, &is_streamed).await?;

        let mut columns = Vec::new();
        for column in &relation.columns {
            let current = table.columns.iter().find(|current| current.name == column.name).cloned();
            let pg_type = self.pg_type(column.type_oid, column.type_modifier).await?;
            columns.push(ColumnDefinition {
                name: column.name.to_owned(),
                pg_type,
                ..current.unwrap_or_default()
            });
        }

        let identity = relation
            .columns
            .iter()
            .filter(|column| column.is_in_identity && relation.identity != b'f');
        let identity: Vec<String> = identity.map(|column| column.name.to_owned()).collect();
        let was_key = !identity.is_empty() && (relation.identity == b'd' || !table.has_primary_key);
        let is_key = identity.len() == table.key.len()
            && identity.iter().all(|name| table.key.contains(name));
        if (was_key && !is_key)
            || !table.key.iter().all(|name| columns.iter().any(|column| column.name == *name))
        {
            table.key = identity;
        }

        Ok(TableDefinition { columns, ..table })
    }

    async fn pg_type(&mut self, oid: u32, modifier: i32) -> Result<PgType> {
        let pg_type = match self.types.get(&oid) {
            // A cached enum type is looked up again, because labels may have been added.
            Some(known) if known.enum_labels.is_none() => known.clone(),
            _ => self.resolve_type(oid).await?,
        };
        self.types.insert(oid, pg_type.clone());
        Ok(PgType { modifier: if modifier < 0 { pg_type.modifier } else { modifier }, ..pg_type })
    }

    /// Looks up a PostgreSQL type by OID, resolving a domain to its base type and an array to its
    /// element type.
    async fn resolve_type(&mut self, mut oid: u32) -> Result<PgType> {
        let mut resolved = PgType { modifier: -1, ..PgType::default() };
        loop {
            let sql = format!(
                "SELECT typname, typtype, typbasetype, typtypmod, typinput = 'array_in'::regproc, \
                 typelem, typdelim FROM pg_type WHERE oid = {oid}"
            );

            // Fall back to `text` for a type that was dropped after the change was written to the
            // WAL.
            let Some(row) = self.connection.query(&sql).await?.pop() else {
                return Ok(PgType { name: "text".to_owned(), ..resolved });
            };
            if resolved.declared_name.is_empty() {
                row.text(0).clone_into(&mut resolved.declared_name);
            }

            match row.text(1) {
                "d" => {
                    (oid, resolved.modifier) = (row.parse(2)?, resolved.modifier.max(row.parse(3)?))
                }
                "b" if row.flag(4) && resolved.array_delimiter.is_none() => {
                    (oid, resolved.array_delimiter) = (row.parse(5)?, row.text(6).chars().next());
                }
                "e" => {
                    let sql = format!(
                        "SELECT enumlabel, oid FROM pg_enum WHERE enumtypid = {oid} ORDER BY \
                         enumsortorder"
                    );
                    let rows = self.connection.query(&sql).await?;
                    return Ok(PgType {
                        enum_labels: Some(rows.iter().map(|row| row.text(0).to_owned()).collect()),
                        enum_oids: rows.iter().map(|row| row.parse(1)).collect::<Result<_>>()?,
                        ..resolved
                    });
                }
                "b" if row.text(0) == "money" => {
                    let scale =
                        self.connection.query_one("SELECT scale(0::money::numeric)").await?;
                    let currency_digits = Some(scale.parse(0)?);
                    return Ok(PgType { name: "money".to_owned(), currency_digits, ..resolved });
                }
                "b" | "r" => return Ok(PgType { name: row.text(0).to_owned(), ..resolved }),
                _ => return Ok(resolved),
            }
        }
    }

    pub async fn slot(&mut self, name: &str) -> Result<Option<Slot>> {
        // Read `wal_status` through `to_jsonb`, because PostgreSQL 12 lacks that column.
        let sql = format!(
            "SELECT plugin, database, active, to_jsonb(s) ->> 'wal_status' = 'lost' OR restart_lsn IS NULL AND NOT active,
               coalesce(confirmed_flush_lsn, '0/0'), coalesce({END_OF_LOG} - restart_lsn, 0), coalesce({END_OF_LOG} - confirmed_flush_lsn, 0)
             FROM pg_replication_slots s WHERE slot_name = {}",
            literal(name)
        );
        let Some(row) = self.connection.query(&sql).await?.pop() else { return Ok(None) };
        Ok(Some(Slot {
            plugin: row.text(0).to_owned(),
            database: row.text(1).to_owned(),
            is_active: row.flag(2),
            is_lost: row.flag(3),
            confirmed: row.parse(4)?,
            retained_bytes: row.parse(5)?,
            lag_bytes: row.parse(6)?,
        }))
    }

    pub async fn drop_slot(&mut self, name: &str) -> Result<()> {
        self.connection
            .query(&format!("SELECT pg_drop_replication_slot({})", literal(name)))
            .await?;
        tracing::info!(slot = name, "dropped the replication slot");
        Ok(())
    }

    pub async fn end_of_log(&mut self) -> Result<Lsn> {
        self.connection.query_one(&format!("SELECT {END_OF_LOG}")).await?.parse(0)
    }

    /// The end of the log, which the WAL sender `pid` will reach; `None` if it has already sent all
    /// that it can. The server flushes whole pages, so the log can end within a record for a long
    /// time.
    pub async fn end_of_stream(&mut self, pid: u32) -> Result<Option<Lsn>> {
        let sql = format!(
            "SELECT lsn FROM (SELECT {END_OF_LOG} AS lsn) log WHERE CASE
               WHEN (lsn - '0/0') % current_setting('wal_block_size')::int <> 0 THEN true
               ELSE NOT EXISTS (SELECT FROM pg_stat_activity
                 WHERE pid = {pid} AND wait_event ILIKE 'WalSenderWaitForWal') END"
        );
        self.connection.query(&sql).await?.first().map(|row| row.parse(0)).transpose()
    }

    /// The position before which every visible commit is. Unlike [`Self::end_of_log`], it includes
    /// asynchronous commits that are not flushed yet.
    pub async fn end_of_inserts(&mut self) -> Result<Lsn> {
        let sql = "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE \
                   pg_current_wal_insert_lsn() END";
        self.connection.query_one(sql).await?.parse(0)
    }

    /// Waits up to about a second for these transactions to become visible to queries, and returns
    /// whether they all are. A commit is streamed once it is on disk, which is before it is
    /// visible, and long before if it waits for a synchronous standby.
    pub async fn await_visible(&mut self, xids: &[u32]) -> Result<bool> {
        for _ in 0..VISIBILITY_ATTEMPTS {
            if self.have_ended(xids).await? {
                return Ok(true);
            }
            tokio::time::sleep(VISIBILITY_PAUSE).await;
        }
        Ok(false)
    }

    /// Whether each of these transactions is visible to queries, or has aborted.
    pub async fn have_ended(&mut self, xids: &[u32]) -> Result<bool> {
        let snapshot = self.connection.query_one("SELECT txid_current_snapshot()").await?;
        sees_all(snapshot.text(0), xids)
            .ok_or_else(|| ConnectError::fatal("PostgreSQL sent a malformed snapshot."))
    }
}

/// Awaits a query that may need a table's lock, and shows a long wait in the task's status. A later
/// change cannot be sent before the one that needs the result.
pub async fn showing_wait<T>(query: impl Future<Output = T>, id: &TableId, context: &Context) -> T {
    let mut query = pin!(query);
    if let Ok(outcome) = tokio::time::timeout(SILENT_WAIT, &mut query).await {
        return outcome;
    }

    let description = format!("waiting for a lock on {id}, which delays the changes of all tables");
    context.set_progress(Some(Progress { description, done: 0, total: None }));
    let outcome = query.await;
    context.set_progress(None);
    outcome
}

/// Whether all transactions in `xids` are visible in a PostgreSQL snapshot of the form
/// `XMIN:XMAX:RUNNING,RUNNING`. The snapshot's ids have 64 bits; those from the WAL have 32 and
/// wrap around.
pub fn sees_all(snapshot: &str, xids: &[u32]) -> Option<bool> {
    let ids = snapshot.split([':', ',']).filter(|id| !id.is_empty());
    let ids: Vec<u32> =
        ids.map(|id| Some(id.parse::<u64>().ok()? as u32)).collect::<Option<_>>()?;
    let [_, xmax, running @ ..] = ids.as_slice() else { return None };
    Some(xids.iter().all(|xid| xid.wrapping_sub(*xmax).cast_signed() < 0 && !running.contains(xid)))
}

#[cfg(test)]
mod tests {
    use super::sees_all;

    #[test]
    fn visibility_holds_across_the_wraparound_of_transaction_ids() {
        // This snapshot spans the transaction id wraparound at 2^32 = 4294967296.
        let snapshot = "4294967290:4294967306:4294967290,4294967301";
        for (xid, is_seen) in
            [(4_294_967_289, true), (4_294_967_290, false), (4, true), (5, false), (10, false)]
        {
            assert_eq!(sees_all(snapshot, &[4, xid]), Some(is_seen), "{xid}");
        }
        assert_eq!(sees_all("7:7:", &[6]), Some(true));
    }
}
