//! Reads a PostgreSQL publication from the system catalog, and determines whether and how it
//! publishes each table's changes.
//!
//! This module avoids the view `pg_publication_tables`, which locks the tables, so that a long
//! schema migration cannot stall change streaming.

use std::collections::BTreeMap;

use headwater_connect_data::Result;

use crate::catalog::{Catalog, Relatives, TableDefinition, TableEntry, TableId};
use crate::settings::{PublicationMode, Settings};
use crate::wire::literal;

/// The comment on a publication that a connector has created.
pub const CREATED_BY_CONNECTOR: &str = "Managed by Headwater Connect";

/// Maps each operation code of Debezium's `skipped.operations` to its name in the `publish` option
/// of a PostgreSQL publication.
pub const OPERATIONS: [(char, &str); 4] =
    [('c', "insert"), ('u', "update"), ('d', "delete"), ('t', "truncate")];

#[derive(Clone, Default)]
pub struct Publication {
    pub oid: u32,
    pub has_all_tables: bool,
    pub is_via_root: bool,
    pub has_generated_columns: bool,
    pub operations: Vec<&'static str>,
    pub is_created_by_connector: bool,
    /// The database has another logical slot, whose consumer may use this publication.
    pub may_be_shared: bool,
    /// The tables that were added to the publication by name, keyed by OID.
    pub tables: BTreeMap<u32, Member>,
    /// The published schemas, each with the OID of its row in `pg_publication_namespace`.
    pub schemas: BTreeMap<String, u32>,
}

/// A row of `pg_publication_rel`.
#[derive(Clone, Copy, Default)]
pub struct Member {
    pub oid: u32,
    pub has_column_list: bool,
    pub has_row_filter: bool,
}

pub struct Delivery<'a> {
    /// The table that replication messages name: the table itself, or its topmost published
    /// ancestor with `publish_via_partition_root`.
    pub table: &'a TableId,
    /// The OID of the oldest catalog row that publishes the table's changes. It changes if the
    /// table is removed from the publication and added again.
    pub since: u32,
}

impl Publication {
    pub async fn find(catalog: &mut Catalog, settings: &Settings) -> Result<Option<Self>> {
        // Read newer `pg_publication` columns through `to_jsonb`, so that the query also works on
        // PostgreSQL versions that lack them.
        let sql = format!(
            "SELECT pubinsert, pubupdate, pubdelete, pubtruncate, oid, puballtables, to_jsonb(p) ->> 'pubviaroot' = 'true',
               to_jsonb(p) ->> 'pubgencols' = 's', obj_description(oid, 'pg_publication'),
               EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database() AND slot_name <> {})
             FROM pg_publication p WHERE pubname = {}",
            literal(&settings.config.slot),
            literal(&settings.publication)
        );
        let Some(row) = catalog.connection.query(&sql).await?.pop() else { return Ok(None) };

        let oid = row.parse(4)?;
        let mut publication = Self {
            operations: (0..OPERATIONS.len())
                .filter(|index| row.flag(*index))
                .map(|index| OPERATIONS[index].1)
                .collect(),
            oid,
            has_all_tables: row.flag(5),
            is_via_root: row.flag(6),
            has_generated_columns: row.flag(7),
            is_created_by_connector: row.text(8) == CREATED_BY_CONNECTOR,
            may_be_shared: row.flag(9),
            ..Self::default()
        };

        let sql = format!(
            "SELECT prrelid, oid, to_jsonb(r) ->> 'prattrs' IS NOT NULL, to_jsonb(r) ->> 'prqual' IS NOT NULL
             FROM pg_publication_rel r WHERE prpubid = {oid}"
        );
        for row in catalog.connection.query(&sql).await? {
            publication.tables.insert(
                row.parse(0)?,
                Member {
                    oid: row.parse(1)?,
                    has_column_list: row.flag(2),
                    has_row_filter: row.flag(3),
                },
            );
        }

        if catalog.connection.major_version() >= 15 {
            let sql = format!(
                "SELECT nspname, p.oid FROM pg_publication_namespace p JOIN pg_namespace n ON \
                 n.oid = pnnspid WHERE pnpubid = {oid}"
            );
            for row in catalog.connection.query(&sql).await? {
                publication.schemas.insert(row.text(0).to_owned(), row.parse(1)?);
            }
        }

        Ok(Some(publication))
    }

    /// How the publication delivers a table's changes; `None` if the table is not published.
    pub fn delivery<'a>(&self, table: &'a TableEntry) -> Option<Delivery<'a>> {
        let since = |id: &TableId| {
            let by_name = self.tables.get(&id.oid).map(|member| member.oid);
            let by_schema = self.schemas.get(&*id.schema).copied();
            [self.has_all_tables.then_some(self.oid), by_name, by_schema]
                .into_iter()
                .flatten()
                .min()
        };
        let topmost =
            table.lineage().rfind(|id| since(id).is_some()).filter(|_| table.is_logged)?;
        Some(Delivery {
            table: if self.is_via_root { topmost } else { &table.id },
            since: table.lineage().filter_map(since).min()?,
        })
    }

    /// Whether this table is a partition whose changes are published as those of a captured parent
    /// table, and so go to the parent's topic.
    pub fn is_part_of_captured(&self, table: &TableEntry, settings: &Settings) -> bool {
        self.delivery(table).is_some_and(|it| *it.table != table.id && settings.captures(it.table))
    }

    /// Whether PostgreSQL ignores the table's row filter in this publication, which it does if the
    /// publication also includes the table's whole schema.
    pub fn lifts_row_filter(&self, id: &TableId) -> bool {
        self.schemas.contains_key(&*id.schema)
            && self.tables.get(&id.oid).is_some_and(|member| member.has_row_filter)
    }

    /// Whether the connector adds its captured tables to this PostgreSQL publication itself.
    pub fn is_managed(&self, settings: &Settings) -> bool {
        let mode = settings.config.publication_mode;
        !self.has_all_tables
            && mode.map_or(self.is_created_by_connector, |it| it == PublicationMode::Filtered)
    }

    /// The operations that the publication must publish: its current ones, and those that the
    /// connector does not skip.
    pub fn required_operations(&self, settings: &Settings) -> Vec<&'static str> {
        let is_required = |(code, name): &(char, &str)| {
            self.operations.contains(name) || !settings.common.skips(*code)
        };
        OPERATIONS.into_iter().filter(is_required).map(|(_, name)| name).collect()
    }

    /// Whether this publication makes PostgreSQL reject updates and deletes on the table if its
    /// replica identity is `identity`, such as `NOTHING` or `FULL`.
    pub fn blocks_writes(&self, table: &TableEntry, identity: &str, major_version: u32) -> bool {
        let needs_identity = self.operations.iter().any(|name| ["update", "delete"].contains(name));
        let Some(delivery) =
            self.delivery(table).filter(|_| needs_identity && !table.is_partitioned)
        else {
            return false;
        };
        let has_column_list =
            self.tables.get(&delivery.table.oid).is_some_and(|member| member.has_column_list);
        let omits_stored = major_version >= 18 && !self.has_generated_columns && !has_column_list;
        match identity {
            "NOTHING" => true,
            "FULL" => {
                has_column_list
                    || table.generated.contains('v')
                    || (omits_stored && table.generated.contains('s'))
            }
            "DEFAULT" if !table.has_primary_key => true,
            _ => {
                (identity == table.replica_identity && !table.has_identity)
                    || (omits_stored && table.has_generated_key)
            }
        }
    }
}

/// The generated columns that stop a table unless they are excluded, because its snapshots would
/// have them and its changes would not. A publication's column list applies to both.
pub async fn unstreamed_columns(
    catalog: &mut Catalog,
    settings: &Settings,
    id: &TableId,
) -> Result<Vec<String>> {
    if !settings.stops_at_unstreamed_columns() {
        return Ok(Vec::new());
    }

    // Older servers lack the columns that are read through `to_jsonb`.
    let sql = format!(
        "SELECT attname FROM pg_attribute LEFT JOIN pg_publication p ON pubname = {}
         WHERE attrelid = {} AND NOT attisdropped
           AND (attgenerated = 'v' OR attgenerated = 's' AND to_jsonb(p) ->> 'pubgencols' IS DISTINCT FROM 's')
           AND NOT EXISTS (SELECT FROM pg_publication_rel r
             WHERE prpubid = p.oid AND prrelid = attrelid AND to_jsonb(r) ->> 'prattrs' IS NOT NULL)",
        literal(&settings.publication),
        id.oid
    );
    let rows = catalog.connection.query(&sql).await?;
    Ok(rows.iter().map(|row| row.text(0).to_owned()).collect())
}

/// Reads a table's definition, without the columns that the PostgreSQL publication omits. Also
/// returns the publication's row filter as a SQL condition.
pub async fn published_part(
    catalog: &mut Catalog,
    settings: &Settings,
    id: &TableId,
) -> Result<(TableDefinition, String)> {
    let mut definition = catalog.define(id.clone()).await?;
    definition.relatives = Relatives::read(catalog, settings, id).await?;
    definition.unstreamed = unstreamed_columns(catalog, settings, id).await?;

    let mut rows = Vec::new();
    if settings.streams() && catalog.connection.major_version() >= 15 {
        // Query the publication's row filter and omitted columns for this table. Ignore them if the
        // publication also includes the table's whole schema, because the filter then does not
        // apply.
        let sql = format!(
            "SELECT pg_get_expr(prqual, prrelid), attname
             FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid JOIN pg_class c ON c.oid = prrelid
               LEFT JOIN pg_attribute ON attrelid = prrelid AND attnum <> ALL(prattrs)
             WHERE pubname = {} AND prrelid = {}
               AND NOT EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = prpubid AND pnnspid = relnamespace)",
            literal(&settings.publication),
            id.oid
        );
        rows = catalog.connection.query(&sql).await?;
    }
    let is_left_out = |name: &str| rows.iter().any(|row| row.text(1) == name);
    definition.columns.retain(|column| !is_left_out(&column.name));
    if definition.key.iter().any(|name| is_left_out(name)) {
        definition.key.clear();
    }
    Ok((definition, rows.first().and_then(|row| row.optional(0)).unwrap_or("true").to_owned()))
}
