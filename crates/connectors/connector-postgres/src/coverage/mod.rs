//! Checks that PostgreSQL replicates the changes of each captured table. The `monitor` module runs
//! the check periodically; `history` and `partitions` detect missed changes.

mod history;
mod monitor;
mod partitions;

use std::collections::{BTreeMap, BTreeSet};

use headwater_change_events::list;
use headwater_connect_data::ConnectError;
use headwater_connector_api::Problem;

use crate::catalog::{TableEntry, TableId};
use crate::publication::Publication;
use crate::settings::{PublicationMode, Settings};
use crate::setup::{Setup, table_list};
use crate::wire::identifier;
pub use monitor::Monitor;

/// Why changes of a captured table do not reach its topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    Unlogged,
    Unpublished,
    /// The table's changes arrive under the names of its partitions, and none of those is captured.
    UnderUncapturedPartitions,
    UnderCapturedPartitions,
    UnderUncapturedRoot,
    MissingOperations,
}

impl Fault {
    /// Whether this reason for not capturing a table's changes counts as an error. A table outside
    /// the publication is not an error if there is no table include list, because the publication
    /// then defines what is captured.
    fn is_error(self, settings: &Settings) -> bool {
        match self {
            Self::Unlogged | Self::Unpublished => {
                !settings.common.tables.include.is_empty()
                    && settings.config.publication_mode != Some(PublicationMode::NoTables)
            }
            Self::UnderCapturedPartitions => false,
            Self::UnderUncapturedPartitions
            | Self::UnderUncapturedRoot
            | Self::MissingOperations => true,
        }
    }

    /// Whether the fault stops only its table, as it does in a source of SQL.
    fn is_isolated(self, settings: &Settings) -> bool {
        settings.common.isolates_tables && matches!(self, Self::Unlogged | Self::Unpublished)
    }

    fn message(
        self,
        tables: &[&TableEntry],
        publication: &Publication,
        settings: &Settings,
    ) -> String {
        let names = list(&tables.iter().map(|table| table.id.to_string()).collect::<Vec<_>>());
        let alter = format!("ALTER PUBLICATION {}", identifier(&settings.publication));

        match self {
            Self::Unlogged => format!(
                "No changes will arrive from unlogged tables: {names}. Exclude them, or for each \
                 run: ALTER TABLE {} SET LOGGED",
                tables[0].id.quoted()
            ),
            Self::Unpublished if publication.is_managed(settings) => format!(
                "No changes will arrive from tables that are not in the publication: {names}. Each \
                 is added when it has a primary key or another usable replica identity."
            ),
            Self::Unpublished => {
                let sql = table_list(tables.iter().copied()).filter(|_| self.is_error(settings));
                let advice = sql
                    .map(|tables| format!(" Exclude them, or run: {alter} ADD TABLE {tables}"))
                    .unwrap_or_default();
                format!(
                    "No changes will arrive from tables that are not in the publication: \
                     {names}.{advice}"
                )
            }
            Self::UnderUncapturedPartitions => format!(
                "Changes of {names} are published under the names of partitions that are not \
                 captured. Capture those, or run: {alter} SET (publish_via_partition_root = true)"
            ),
            Self::UnderCapturedPartitions => format!(
                "Changes of {names} go only to the topics of captured partitions, because the \
                 publication lacks publish_via_partition_root."
            ),
            Self::UnderUncapturedRoot => format!(
                "Changes of {names} are published under a root table that is not captured. Capture \
                 it, or run: {alter} SET (publish_via_partition_root = false)"
            ),
            Self::MissingOperations => format!(
                "The publication has only the operations '{}' of {names}. List the others in \
                 skipped.operations, choose another publication.name, or run: {alter} SET (publish \
                 = '{}')",
                publication.operations.join(","),
                publication.required_operations(settings).join(",")
            ),
        }
    }
}

/// Checks whether the publication delivers the changes of each captured table that has its own
/// topic. Returns [`Delivery::since`](crate::publication::Delivery::since) if it does, and
/// otherwise the reason why not.
fn assess<'a>(
    setup: &'a Setup<'_>,
    publication: &Publication,
) -> Vec<(&'a TableEntry, Result<u32, Fault>)> {
    let with_partitions: BTreeSet<_> =
        setup.tables.iter().flat_map(|table| &table.ancestors).collect();
    let with_captured_partitions: BTreeSet<_> =
        setup.captured().flat_map(|table| &table.ancestors).collect();
    let has_operations = publication.required_operations(setup.settings) == publication.operations;
    let status = |table: &TableEntry| {
        let delivery = publication.delivery(table);
        let is_split =
            with_partitions.contains(&table.id) && (!publication.is_via_root || delivery.is_none());
        match delivery {
            _ if is_split && with_captured_partitions.contains(&table.id) => {
                Err(Fault::UnderCapturedPartitions)
            }
            None if !table.is_logged => Err(Fault::Unlogged),
            None => Err(Fault::Unpublished),
            Some(_) if is_split => Err(Fault::UnderUncapturedPartitions),
            Some(delivery) if *delivery.table != table.id => Err(Fault::UnderUncapturedRoot),
            Some(_) if !has_operations => Err(Fault::MissingOperations),
            Some(delivery) => Ok(delivery.since),
        }
    };
    let tables =
        setup.captured().filter(|table| !publication.is_part_of_captured(table, setup.settings));
    tables.map(|table| (table, status(table))).collect()
}

/// The OIDs of the captured tables whose changes reach their own topic.
fn delivered(setup: &Setup<'_>) -> BTreeSet<u32> {
    let tables = setup.publication.iter().flat_map(|publication| assess(setup, publication));
    tables.filter(|(_, status)| status.is_ok()).map(|(table, _)| table.id.oid).collect()
}

/// The tables of a source of SQL whose changes do not arrive, each with the reason and its remedy.
fn stopped_tables<'a>(setup: &'a Setup<'_>) -> Vec<(&'a TableId, ConnectError)> {
    let reason = |table: &TableEntry, fault| match fault {
        Fault::Unlogged => format!(
            "It is unlogged. In the database, run: ALTER TABLE {} SET LOGGED",
            table.id.quoted()
        ),
        // PostgreSQL would refuse the updates of such a table once it is published.
        _ if !table.has_identity => "It is not published, and has no primary key or no replica \
                                     identity. Give it a key and REPLICA IDENTITY DEFAULT"
            .to_owned(),
        _ => format!(
            "It is not published. In the database, run: ALTER PUBLICATION {} ADD TABLE ONLY {}",
            identifier(&setup.settings.publication),
            table.id.quoted()
        ),
    };

    let tables = setup.publication.iter().flat_map(|publication| assess(setup, publication));
    let stopped = tables.filter_map(|(table, status)| {
        let fault = status.err().filter(|fault| fault.is_isolated(setup.settings))?;
        Some((&table.id, ConnectError::fatal(reason(table, fault))))
    });
    stopped.collect()
}

/// Warns of a publication for all tables that the connector is about to create.
pub fn creation_warning(setup: &Setup<'_>, planned: &Publication) -> Option<Problem> {
    let message = format!(
        "The new publication {} is for all tables, so PostgreSQL will refuse UPDATE and DELETE on \
         any table that is later created without a primary key. \
         publication.autocreate.mode=filtered avoids that.",
        setup.settings.publication
    );
    (setup.publication.is_none() && planned.has_all_tables)
        .then(|| Problem::warning("publication.autocreate.mode", message))
}

/// Returns errors and warnings for the captured tables whose changes `publication` does not
/// deliver. The caller passes either the existing publication or the one that the task will set up
/// when it starts.
pub fn problems(setup: &Setup<'_>, publication: &Publication) -> Vec<Problem> {
    const SETTING: &str = "publication.name";

    let mut faults: BTreeMap<Fault, Vec<&TableEntry>> = BTreeMap::new();
    for (table, status) in assess(setup, publication) {
        if let Err(fault) = status
            && !fault.is_isolated(setup.settings)
        {
            faults.entry(fault).or_default().push(table);
        }
    }

    let problem = |(fault, tables): (Fault, Vec<&TableEntry>)| {
        let message = fault.message(&tables, publication, setup.settings);
        let are_new = tables.iter().all(|table| setup.new_tables.contains(&table.id.oid));
        if fault.is_error(setup.settings) && !are_new {
            Problem::error(SETTING, message)
        } else {
            Problem::warning(SETTING, message)
        }
    };
    let mut problems: Vec<_> = faults.into_iter().map(problem).collect();

    let blocked: Vec<_> = setup
        .tables
        .iter()
        .filter(|table| setup.is_blocked(table))
        .map(|table| table.id.to_string())
        .collect();
    if !blocked.is_empty() {
        let message = format!(
            "PostgreSQL refuses UPDATE and DELETE on published tables without a usable replica \
             identity: {}.",
            list(&blocked)
        );
        problems.push(Problem::warning(SETTING, message));
    }

    problems
}
