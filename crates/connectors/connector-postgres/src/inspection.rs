//! Read-only checks of a PostgreSQL database that find tables and settings which would make change
//! capture fail or produce unexpected events.

use std::collections::BTreeMap;

use headwater_change_events::{list, unmatched_entries_warning};
use headwater_connect_data::Result;
use headwater_connector_api::Problem;
use headwater_connector_api::provisioning::OWNER;

use crate::catalog::Catalog;
use crate::coverage;
use crate::settings::Settings;
use crate::setup::{Setup, SetupPhase};
use crate::wire::Row;

/// The modifier of `char(n)` is n + 4.
const PADDED_COLUMNS: &str = "SELECT attrelid, attname FROM pg_attribute WHERE atttypid = \
                              'bpchar'::regtype AND atttypmod > 5";

/// Checks for tables that cannot be captured reliably. Each entry has the connector setting to
/// report, a query for the affected table OIDs and optionally column names, and the message that
/// precedes their list.
const CHECKS: [(&str, &str, &str); 2] = [
    (
        "database.user",
        "SELECT oid FROM pg_class WHERE relrowsecurity AND row_security_active(oid)",
        "Unless the user has BYPASSRLS, snapshots fail on tables with row-level security",
    ),
    (
        "column.exclude.list",
        PADDED_COLUMNS,
        "Events have the trailing spaces that PostgreSQL ignores in a shorter char(n) value, so a consumer \
 must trim them before it compares",
    ),
];

/// Validates the connector's settings against the PostgreSQL server, and returns the problems
/// found.
pub async fn validate(settings: &Settings) -> Result<Vec<Problem>> {
    let mut catalog = Catalog::new(settings.connect(false).await?);
    let setup = Setup::read(&mut catalog, settings).await?;
    let mut problems = warnings(&mut catalog, &setup).await?;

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

        match setup.plan(SetupPhase::Start) {
            Ok(plan) => {
                problems.extend(coverage::problems(&setup, &plan.publication));
                problems.extend(coverage::creation_warning(&setup, &plan.publication));
            }
            Err(error) => {
                problems.push(Problem::error("publication.autocreate.mode", error.message()))
            }
        }

        // DROP SOURCE removes the slot of a connector that has an owner.
        if !settings.config.drops_slot_on_stop && !settings.config.properties.contains_key(OWNER) {
            let slot = &settings.config.slot;
            let message = format!(
                "PostgreSQL keeps its log for the slot {slot} even after the connector is deleted. \
                 Then run SELECT pg_drop_replication_slot('{slot}')."
            );
            problems.push(Problem::warning("slot.name", message));
        }
    }

    catalog.connection.close().await;
    Ok(problems)
}

/// Warnings about tables and settings that would produce unexpected change events. Both
/// configuration validation and the task status show them.
pub async fn warnings(catalog: &mut Catalog, setup: &Setup<'_>) -> Result<Vec<Problem>> {
    let settings = setup.settings;
    let captured: BTreeMap<_, _> =
        setup.captured().map(|table| (table.id.oid, &table.id)).collect();
    let mut problems = Vec::new();
    if captured.is_empty() {
        problems.push(Problem::warning(
            "table.include.list",
            "No existing table matches the include and exclude lists.",
        ));
    } else {
        let names = Vec::from_iter(captured.values().map(ToString::to_string));
        let message = unmatched_entries_warning(&settings.common.tables.include, &names);
        problems.extend(message.map(|message| Problem::warning("table.include.list", message)));
    }

    let mut warn = |setting: &str, mut names: Vec<String>, message: &str| {
        names.sort();
        problems.extend(
            (!names.is_empty())
                .then(|| Problem::warning(setting, format!("{message}: {}.", list(&names)))),
        );
    };
    let name = |row: &Row| {
        let table = captured.get(&row.parse::<u32>(0).ok()?)?;
        let Some(column) = row.optional(1) else { return Some(table.to_string()) };
        Some(format!("{table}.{column}")).filter(|name| settings.common.columns.accepts(name))
    };

    let mut checks = Vec::from(CHECKS);
    if settings.config.properties.contains_key(OWNER) {
        // SQL knows a source's char(n) columns, and compares them as PostgreSQL does.
        checks.retain(|(_, sql, _)| *sql != PADDED_COLUMNS);
    }
    if settings.streams() {
        let sql = match setup
            .publication
            .as_ref()
            .map_or(setup.major_version >= 18, |it| it.has_generated_columns)
        {
            true => "SELECT attrelid, attname FROM pg_attribute WHERE attgenerated = 'v'",
            false => "SELECT attrelid, attname FROM pg_attribute WHERE attgenerated <> ''",
        };
        checks.push((
            "column.exclude.list",
            sql,
            match settings.stops_at_unstreamed_columns() {
                false => "Generated columns are in snapshots, but PostgreSQL does not stream them",
                true => {
                    "Generated columns stop their tables unless they are excluded, because \
                     PostgreSQL does not stream them"
                }
            },
        ));
    }

    for (setting, sql, message) in checks {
        warn(
            setting,
            catalog.connection.query(sql).await?.iter().filter_map(name).collect(),
            message,
        );
    }

    problems.extend(uncaptured_children(catalog, setup).await?);
    if settings.streams() {
        problems.extend(failover_warning(catalog, settings).await?);
    }

    Ok(problems)
}

/// Refuses a table without the tables that inherit from it, because a query of it has their rows
/// and its topic does not.
async fn uncaptured_children(catalog: &mut Catalog, setup: &Setup<'_>) -> Result<Option<Problem>> {
    let settings = setup.settings;
    if settings.config.accepts_uncaptured_children {
        return Ok(None);
    }

    let sql = "SELECT inhparent, inhrelid FROM pg_inherits JOIN pg_class c ON c.oid = inhparent \
               WHERE relkind = 'r'";
    let tables = BTreeMap::from_iter(setup.tables.iter().map(|table| (table.id.oid, &table.id)));
    let uncaptured_child = |row: &Row| {
        let table = |index| tables.get(&row.parse(index).ok()?);
        let (parent, child) = (table(0)?, table(1)?);
        (settings.captures(parent) && !settings.captures(child)).then(|| child.to_string())
    };
    let mut children =
        Vec::from_iter(catalog.connection.query(sql).await?.iter().filter_map(uncaptured_child));
    children.sort();
    if children.is_empty() {
        return Ok(None);
    }

    let message = format!(
        "These tables inherit from a captured table, whose topic lacks their rows: {}. Capture \
         them too",
        list(&children)
    );
    Ok(Some(match settings.common.is_owned {
        true => Problem::warning("table.include.list", format!("{message}.")),
        false => Problem::error(
            "table.include.list",
            format!("{message}, or set headwater.accept.uncaptured.children=true."),
        ),
    }))
}

async fn failover_warning(catalog: &mut Catalog, settings: &Settings) -> Result<Option<Problem>> {
    if !settings.config.slot_fails_over {
        return Ok(None);
    }
    let sql = "SELECT pg_is_in_recovery(), current_setting('synchronized_standby_slots', true)";
    let row = catalog.connection.query_one(sql).await?;
    let message = match row.optional(1).filter(|_| !row.flag(0)) {
        None => "slot.failover has no effect: it needs a primary with PostgreSQL 17 or later.",
        Some("") => {
            "The server has no synchronized_standby_slots, so the connector can be ahead of a \
             standby, and then fails after a failover."
        }
        Some(_) => return Ok(None),
    };
    Ok(Some(Problem::warning("slot.failover", message)))
}
