//! What a user should know about a database before its changes are captured. Nothing here changes it.

use std::collections::{BTreeMap, BTreeSet};

use headwater_connect_data::Result;
use headwater_connector_api::Problem;

use crate::catalog::{Catalog, TableEntry};
use crate::publication;
use crate::settings::{PublicationMode, Settings};
use crate::wire::{Row, literal};

const MAX_LISTED: usize = 5;

/// The first few names.
pub fn list(names: &[String]) -> String {
    match names.split_at_checked(MAX_LISTED) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

/// The findings of a validation against the server.
pub async fn validate(settings: &Settings) -> Result<Vec<Problem>> {
    let mut catalog = Catalog::new(settings.connect(false).await?);
    let tables = catalog.tables().await?;
    let mut problems = warnings(&mut catalog, settings, &tables).await?;
    if settings.streams() {
        if catalog.connection.query_one("SHOW wal_level").await?.text(0) != "logical" {
            problems.push(Problem::error(
                "database.hostname",
                "The server needs wal_level=logical, and a restart after that change.",
            ));
        }
        match settings.connect(true).await {
            Ok(mut connection) => connection.close().await,
            Err(error) => problems.push(Problem::error(
                "database.user",
                format!("Cannot open a replication connection: {error}"),
            )),
        }
        if let Err(error) = publication::plan(&mut catalog, settings, &tables).await {
            problems.push(Problem::error("publication.autocreate.mode", error.message()));
        }
        if !settings.common.config.boolean("slot.drop.on.stop") {
            let slot = &settings.slot;
            let message = format!(
                "PostgreSQL keeps its log for the slot {slot} even after the connector is deleted. Then run SELECT pg_drop_replication_slot('{slot}')."
            );
            problems.push(Problem::warning("slot.name", message));
        }
    }
    catalog.connection.close().await;
    Ok(problems)
}

/// Where events will not be what a user expects. Validation and the task's status both show these.
pub async fn warnings(
    catalog: &mut Catalog,
    settings: &Settings,
    tables: &[TableEntry],
) -> Result<Vec<Problem>> {
    let captured: Vec<_> = tables.iter().filter(|table| settings.captures(&table.id)).collect();
    let mut problems = Vec::new();
    if captured.is_empty() {
        problems.push(Problem::warning(
            "table.include.list",
            "No existing table matches the include and exclude lists.",
        ));
    }
    let mut warn = |setting: &str, names: Vec<String>, message: &str| {
        problems.extend(
            (!names.is_empty()).then(|| Problem::warning(setting, format!("{message}: {}.", list(&names)))),
        );
    };
    let tables_where = |test: &dyn Fn(&TableEntry) -> bool| {
        captured.iter().filter(|table| test(table)).map(|table| table.id.to_string()).collect()
    };
    let sql = "SELECT attrelid, attname, attgenerated <> '' FROM pg_attribute JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
        WHERE attgenerated <> '' OR NOT attnotnull ORDER BY attrelid, attnum";
    let columns = catalog.connection.query(sql).await?;
    let ids: BTreeMap<_, _> = captured.iter().map(|table| (table.id.oid, &table.id)).collect();
    let column_name = |row: &Row| Some(format!("{}.{}", ids.get(&row.parse::<u32>(0).ok()?)?, row.text(1)));
    let columns_where = |is_generated: bool| {
        columns
            .iter()
            .filter(|row| row.flag(2) == is_generated)
            .filter_map(column_name)
            .filter(|name| settings.common.columns.accepts(name))
            .collect()
    };
    let replaces_null = settings.common.config.string("value.converter.replace.null.with.default");
    if !replaces_null.eq_ignore_ascii_case("false") {
        let message = "Unless the value converter has replace.null.with.default=false, it writes the default in place of NULL for";
        warn("value.converter", columns_where(false), message);
    }
    if !settings.streams() {
        return Ok(problems);
    }
    warn(
        "column.exclude.list",
        columns_where(true),
        "Generated columns are in snapshots, but by default PostgreSQL does not stream them",
    );
    let toasted = tables_where(&|table| table.has_toast_values && table.replica_identity != "FULL");
    let message =
        "Without REPLICA IDENTITY FULL, update events have a placeholder for large unchanged values of";
    warn("unavailable.value.placeholder", toasted, message);
    let is_updated = settings.publication_mode == PublicationMode::Filtered;
    let published = if is_updated || !publication::exists(catalog, settings).await? {
        None
    } else {
        Some(published(catalog, settings).await?)
    };
    let is_missing =
        |table: &TableEntry| published.as_ref().is_some_and(|oids| !oids.contains(&table.id.oid));
    let silent = tables_where(&|table| !table.is_partitioned && (!table.is_logged || is_missing(table)));
    warn(
        "publication.name",
        silent,
        "No changes will arrive from tables that are unlogged or not in the publication",
    );
    problems.extend(failover_warning(catalog, settings).await?);
    Ok(problems)
}

async fn failover_warning(catalog: &mut Catalog, settings: &Settings) -> Result<Option<Problem>> {
    let sql = "SELECT current_setting('server_version_num')::int >= 170000 AND NOT pg_is_in_recovery()";
    let has_no_effect =
        settings.common.config.boolean("slot.failover") && !catalog.connection.query_one(sql).await?.flag(0);
    let message = "slot.failover has no effect: it needs a primary with PostgreSQL 17 or later.";
    Ok(has_no_effect.then(|| Problem::warning("slot.failover", message)))
}

/// With the partitions of tables that are published under their root.
async fn published(catalog: &mut Catalog, settings: &Settings) -> Result<BTreeSet<u32>> {
    let sql = format!(
        "SELECT coalesce(relid::oid, c.oid) FROM pg_publication_tables JOIN pg_namespace n ON nspname = schemaname
           JOIN pg_class c ON relnamespace = n.oid AND relname = tablename LEFT JOIN pg_partition_tree(c.oid) ON true WHERE pubname = {}",
        literal(&settings.publication)
    );
    catalog.connection.query(&sql).await?.iter().map(|row| row.parse(0)).collect()
}
