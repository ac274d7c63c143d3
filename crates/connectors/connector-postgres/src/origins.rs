//! Finds the tables whose rows a table holds, so that their column lists and masks also apply to
//! it.

use headwater_connect_data::Result;
use headwater_connector_api::Context;

use crate::catalog::{Catalog, Relatives, TableDefinition, TableId};
use crate::settings::Settings;
use crate::wire::literal;

/// How the names of pg-osc's shadow, audit and old tables begin. The original's name follows.
const PG_OSC_PREFIXES: [&str; 3] = ["pgosc_st_", "pgosc_at_", "pgosc_op_table_"];
/// The schema in which pg_repack creates `table_OID` and `log_OID`.
const REPACK_SCHEMA: &str = "repack";

/// Whether a tool has created the table for the time of an online schema change or a repack.
pub fn is_shadow_table(id: &TableId) -> bool {
    PG_OSC_PREFIXES.iter().any(|prefix| id.name.starts_with(prefix))
        || (&*id.schema == REPACK_SCHEMA
            && ["table_", "log_"].iter().any(|prefix| id.name.starts_with(prefix)))
}

/// Whether this is the column of pg_repack's log table that has a whole row as one value.
pub fn holds_whole_rows(id: &TableId, column: &str) -> bool {
    &*id.schema == REPACK_SCHEMA && id.name.starts_with("log_") && column == "row"
}

impl Relatives {
    /// Reads the relatives of a table, unless no setting restricts a column.
    ///
    /// A partition has rows before it is attached and after it is detached, and the stream can
    /// reach them after it was dropped. So a partitioned table is also an origin of every dropped
    /// table, and of a table that has its columns and whose name begins with its name.
    pub async fn read(catalog: &mut Catalog, settings: &Settings, id: &TableId) -> Result<Self> {
        let mut relatives = Self::default();
        if !settings.common.restricts_columns() {
            return Ok(relatives);
        }

        let columns = |table| {
            format!(
                "ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = {table}.oid AND attnum > \
                 0 AND NOT attisdropped)"
            )
        };
        // PostgreSQL cuts a name after 63 bytes, as the cast to `name` does.
        let sql = format!(
            "WITH RECURSIVE ancestors(oid, is_presumed) AS (
                 SELECT c.oid, false FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p') AND (c.oid = {oid}
                   OR {schema} = '{REPACK_SCHEMA}' AND {name} IN ('table_' || c.oid, 'log_' || c.oid)
                   OR nspname = {schema} AND EXISTS (SELECT FROM unnest('{{{prefixes}}}'::text[]) prefix
                     WHERE starts_with({name} || '_', (prefix || lower(relname) || '_')::name::text)))
               UNION SELECT c.oid, t.oid IS NOT NULL FROM pg_class c LEFT JOIN pg_class t ON t.oid = {oid} WHERE c.relkind = 'p' AND (t.oid IS NULL
                   OR t.relkind = 'r' AND NOT t.relispartition AND starts_with(t.relname::text, c.relname::text) AND ({own} <@ {theirs} OR {own} @> {theirs}))
               UNION SELECT inhparent, is_presumed FROM pg_inherits JOIN ancestors ON inhrelid = ancestors.oid
             ), descendants(oid) AS (
               SELECT {oid}::oid UNION SELECT inhrelid FROM pg_inherits JOIN descendants ON inhparent = descendants.oid
             )
             SELECT nspname || '.' || relname, is_presumed FROM (TABLE ancestors UNION SELECT oid, NULL FROM descendants) r
               JOIN pg_class c ON c.oid = r.oid JOIN pg_namespace n ON n.oid = relnamespace WHERE r.oid <> {oid} ORDER BY 1",
            oid = id.oid,
            schema = literal(&id.schema),
            name = literal(&id.name),
            prefixes = PG_OSC_PREFIXES.join(","),
            own = columns("t"),
            theirs = columns("c"),
        );

        for row in catalog.connection.query(&sql).await? {
            let name = row.text(0).to_owned();
            if row.optional(1).is_none() {
                relatives.descendants.push(name);
            } else {
                relatives.presumed.extend(row.flag(1).then(|| name.clone()));
                relatives.origins.push(name);
            }
        }
        Ok(relatives)
    }
}

/// Warns where the rules of a table's relatives may not have the effect that the user expects.
pub fn warn_of_relatives(table: &TableDefinition, settings: &Settings, context: &Context) {
    let TableDefinition { id, columns, relatives, .. } = table;
    let common = &settings.common;
    for column in columns.iter().map(|column| &column.name) {
        if common.hides(id, column) {
            continue;
        }

        let hiding = |tables: &[String]| tables.iter().find(|it| common.hides(it, column)).cloned();
        if let Some(origin) = hiding(&relatives.presumed) {
            context.warn(format!(
                "The column {id}.{column} is excluded or masked like {origin}.{column}, because \
                 its table appears to be a detached partition."
            ));
        }
        if let Some(child) = hiding(&relatives.descendants)
            && table.is_partitioned
            && hiding(&relatives.origins).is_none()
        {
            context.warn(format!(
                "The column {child}.{column} is excluded or masked, but the topic of {id} has its \
                 values in clear. Add {id}.{column} to the setting."
            ));
        }
    }
}
