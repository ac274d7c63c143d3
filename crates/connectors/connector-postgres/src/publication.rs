//! Creates or updates the publication, and sets replica identities, without breaking the application's own statements.

use std::collections::BTreeSet;

use headwater_connect_data::{ConnectError, Result};

use crate::catalog::{Catalog, TableEntry};
use crate::inspection::list;
use crate::settings::{PublicationMode, Settings};
use crate::wire::{identifier, literal};

struct Publication {
    has_all_tables: bool,
    /// Those that were added by name.
    tables: BTreeSet<u32>,
}

async fn find(catalog: &mut Catalog, name: &str) -> Result<Option<Publication>> {
    let sql = format!(
        "SELECT puballtables, prrelid FROM pg_publication p LEFT JOIN pg_publication_rel ON prpubid = p.oid WHERE pubname = {}",
        literal(name)
    );
    let rows = catalog.connection.query(&sql).await?;
    let tables = rows.iter().filter_map(|row| row.parse(1).ok()).collect();
    Ok(rows.first().map(|row| Publication { has_all_tables: row.flag(0), tables }))
}

pub async fn exists(catalog: &mut Catalog, settings: &Settings) -> Result<bool> {
    Ok(find(catalog, &settings.publication).await?.is_some())
}

/// The statements that a start would run. It changes nothing, so validation uses it too.
pub async fn plan(catalog: &mut Catalog, settings: &Settings, tables: &[TableEntry]) -> Result<Vec<String>> {
    let (name, quoted) = (&settings.publication, identifier(&settings.publication));
    let captured = || tables.iter().filter(|table| table.is_logged && settings.captures(&table.id));
    let names =
        || captured().map(|table| format!("ONLY {}", table.id.quoted())).collect::<Vec<_>>().join(", ");
    let mut statements: Vec<String> = captured()
        .filter_map(|table| {
            let identity =
                wanted_identity(settings, table).filter(|identity| *identity != table.replica_identity)?;
            Some(format!("ALTER TABLE {} REPLICA IDENTITY {identity}", table.id.quoted()))
        })
        .collect();
    let create = |tables: &str| format!("CREATE PUBLICATION {quoted} {tables} WITH ({})", options(settings));
    match (settings.publication_mode, find(catalog, name).await?) {
        (PublicationMode::Disabled, None) => {
            return Err(ConnectError::fatal(format!(
                "The publication {name} does not exist, and publication.autocreate.mode is disabled."
            )));
        }
        (PublicationMode::NoTables, None) => statements.push(create("")),
        (PublicationMode::AllTables, None) => {
            require_identities(settings, tables.iter().filter(|table| table.is_logged))?;
            statements.push(create("FOR ALL TABLES"));
        }
        (PublicationMode::Filtered, Some(Publication { has_all_tables: true, .. })) => {
            return Err(ConnectError::fatal(format!(
                "The publication {name} is for all tables, so publication.autocreate.mode=filtered cannot change it. Choose another publication.name."
            )));
        }
        (PublicationMode::Filtered, None) if captured().next().is_none() => {
            return Err(ConnectError::fatal(format!(
                "No table matches the include lists, so the publication {name} cannot be created."
            )));
        }
        (PublicationMode::Filtered, None) => {
            require_identities(settings, captured())?;
            statements.push(create(&format!("FOR TABLE {}", names())));
        }
        (PublicationMode::Filtered, Some(existing)) => {
            let wanted: BTreeSet<u32> = captured().map(|table| table.id.oid).collect();
            if !wanted.is_empty() && wanted != existing.tables {
                require_identities(
                    settings,
                    captured().filter(|table| !existing.tables.contains(&table.id.oid)),
                )?;
                statements.push(format!("ALTER PUBLICATION {quoted} SET TABLE {}", names()));
            }
        }
        (_, Some(_)) => {}
    }
    Ok(statements)
}

pub async fn prepare(catalog: &mut Catalog, settings: &Settings, tables: &[TableEntry]) -> Result<()> {
    let statements = plan(catalog, settings, tables).await?;
    if statements.is_empty() {
        return Ok(());
    }
    // One transaction. While it waits for a lock, the application's statements would queue behind it.
    let outcome =
        catalog.connection.query(&format!("SET LOCAL lock_timeout = '10s'; {}", statements.join("; "))).await;
    match outcome {
        // Another connector may have done the same at the same time.
        Err(error) if error.is_retriable() || plan(catalog, settings, tables).await? == statements => {
            Err(error.context(format_args!("Cannot prepare the publication {}", settings.publication)))
        }
        Err(error) => Err(ConnectError::retriable(error.message())),
        Ok(_) => Ok(()),
    }
}

fn wanted_identity<'a>(settings: &'a Settings, table: &TableEntry) -> Option<&'a str> {
    let matching = settings.replica_identities.iter().find(|(names, _)| names.matches(&table.id.to_string()));
    matching.filter(|_| settings.captures(&table.id)).map(|(_, identity)| identity.as_str())
}

fn options(settings: &Settings) -> String {
    // By default TRUNCATE is published but skipped, as in Debezium.
    let is_published = |(code, _): &(char, &str)| {
        !settings.common.config.is_set("skipped.operations") || !settings.common.skips(*code)
    };
    let operations = [('c', "insert"), ('u', "update"), ('d', "delete"), ('t', "truncate")];
    let names: Vec<_> = operations.into_iter().filter(is_published).map(|(_, name)| name).collect();
    let via_root = settings
        .common
        .config
        .boolean("publish.via.partition.root")
        .then_some(", publish_via_partition_root = true");
    format!("publish = '{}'{}", names.join(","), via_root.unwrap_or_default())
}

fn require_identities<'a>(
    settings: &Settings,
    published: impl Iterator<Item = &'a TableEntry>,
) -> Result<()> {
    let lacks_identity = |table: &&TableEntry| match wanted_identity(settings, table) {
        Some("NOTHING") => true,
        Some("DEFAULT") | None => !table.has_identity,
        Some(_) => false,
    };
    let lacking: Vec<_> = published
        .filter(|table| !table.is_partitioned)
        .filter(lacks_identity)
        .map(|table| table.id.to_string())
        .collect();
    if lacking.is_empty() || (settings.common.skips('u') && settings.common.skips('d')) {
        return Ok(());
    }
    Err(ConnectError::fatal(format!(
        "The publication {} would make UPDATE and DELETE fail on tables without a primary key or replica identity: {}. Give them one \
         (replica.identity.autoset.values), leave them out with publication.autocreate.mode=filtered, or create the publication yourself.",
        settings.publication,
        list(&lacking)
    )))
}
