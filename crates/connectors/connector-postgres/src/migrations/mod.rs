//! Reports a gap when DDL changes what existing rows read as, moves keys to other partitions, or
//! renames or removes a table. PostgreSQL streams no DDL, so each captured table's definition in the catalog is
//! compared with its `state` at the previous check.
//!
//! Each state is the source offset of a partition of its own, and is written only when it changes.
//! The worker stores a gap before the offsets of the same poll, so a crash cannot lose one.

mod queries;
mod renames;
mod state;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem;

use headwater_change_events::ColumnRules;
use headwater_change_events::gaps::{self, ColumnChange};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::Gap;
use headwater_connector_api::{Fields, SourceOffsets};

use crate::catalog::{Relatives, TableId};
use crate::origins::is_shadow_table;
use crate::session::Session;
use crate::setup::Setup;
use queries::Version;
pub use queries::{is_empty, versions, writers};
use renames::{report_absence, report_reused_topic};
use state::TableState;
pub use state::{StreamedColumns, StreamedPartition};

/// The only field of a table's source offset: its [`TableState`] as JSON.
pub const STATE: &str = "headwater_table_state";
const PREFIX: &str = "topic_prefix";

/// The last check of a table by this task.
struct Check {
    version: String,
    horizon: u64,
}

#[derive(Default)]
pub struct Migrations {
    prefix: String,
    /// The state of each table whose changes go to its own topic, by its qualified name.
    states: BTreeMap<String, TableState>,
    checks: HashMap<u32, Check>,
    /// The streamed columns of the tables that could not be checked, as while they are locked.
    postponed: HashMap<u32, StreamedColumns>,
    unstored: SourceOffsets,
    /// The OIDs of the tables that were altered since [`Self::take_altered`].
    altered: BTreeSet<u32>,
    /// The OIDs of the tables that have taken another's name, until their gaps are reported.
    pub successors: BTreeSet<u32>,
}

impl Migrations {
    /// Loads the stored states. A table without one, as in an offset of Debezium, gets it at its
    /// first check.
    pub fn load(offsets: &SourceOffsets, prefix: &str) -> Result<Self> {
        let mut migrations = Self { prefix: prefix.to_owned(), ..Self::default() };
        for (partition, offset) in offsets.iter().filter(|(it, _)| it.text(PREFIX) == Some(prefix))
        {
            let Some(json) = offset.and_then(|offset| offset.text(STATE)) else { continue };
            let state: TableState = serde_json::from_str(json).map_err(|error| {
                ConnectError::fatal(format!("The offset of {partition} is not valid: {error}"))
                    .with_source(error)
            })?;
            migrations.states.insert(state.id().to_string(), state);
        }
        Ok(migrations)
    }

    pub fn has_unstored(&self) -> bool {
        !self.unstored.is_empty()
    }

    pub fn take_unstored(&mut self) -> SourceOffsets {
        mem::take(&mut self.unstored)
    }

    pub fn take_altered(&mut self) -> BTreeSet<u32> {
        mem::take(&mut self.altered)
    }

    /// Checks the tables in `delivered`, and those that were delivered before.
    pub async fn check_all(
        &mut self,
        setup: &Setup<'_>,
        delivered: &BTreeSet<u32>,
        session: &mut Session,
    ) -> Result<()> {
        let versions = queries::versions(&mut session.catalog, delivered).await?;
        for version in versions.tables.values() {
            self.check(version, versions.horizon, session).await?;
        }

        let names: BTreeSet<_> = setup.tables.iter().map(|table| table.id.to_string()).collect();
        for id in Vec::from_iter(self.states.values().map(TableState::id)) {
            let name = id.to_string();
            let is_captured = session.settings.captures(&id);
            // A table that was renamed after `setup` was read has its state from the present name.
            let exists = names.contains(&name)
                || versions.tables.get(&id.oid).is_some_and(|version| version.id == id);
            if is_captured && exists {
                continue;
            }

            if is_captured {
                let present = versions.tables.get(&id.oid).map(|version| &version.id);
                report_absence(&id, present, session).await?;
            }
            self.checks.remove(&id.oid);
            self.store(name, None);
        }

        let postponed = mem::take(&mut self.postponed).into_values().collect();
        self.check_streamed(postponed, session).await
    }

    /// Checks the tables whose rows the stream has delivered with a new Relation message, which
    /// follows each DDL statement. So their gaps are stored before the offset of those rows.
    pub async fn check_streamed(
        &mut self,
        streamed: Vec<StreamedColumns>,
        session: &mut Session,
    ) -> Result<()> {
        if streamed.is_empty() {
            return Ok(());
        }

        let oids = streamed.iter().map(|rows| rows.id.oid).collect();
        let versions = queries::versions(&mut session.catalog, &oids).await?;
        for rows in streamed {
            let Some(version) = versions.tables.get(&rows.id.oid).filter(|it| it.id == rows.id)
            else {
                continue;
            };
            if !self.check(version, versions.horizon, session).await? {
                self.postponed.entry(rows.id.oid).or_insert(rows);
                continue;
            }

            let Some(state) = self.states.get(&rows.id.to_string()) else { continue };
            if rows.after < state.since && rows.key != state.key {
                report(gaps::keys_moved(&rows.id), session).await?;
            }
            let unstreamed = state.unstreamed(&rows);
            if !unstreamed.is_empty() && !session.settings.stops_at_unstreamed_columns() {
                session.context.report_gap(gaps::unstreamed_columns(&rows.id, &unstreamed));
            }
            report_changes(&rows.id, &state.changes_around(&rows), session).await?;
        }
        Ok(())
    }

    /// Compares a table with its state, and returns whether that state is now current.
    async fn check(
        &mut self,
        Version { id, hash }: &Version,
        horizon: u64,
        session: &mut Session,
    ) -> Result<bool> {
        if is_shadow_table(id) || !session.settings.captures(id) {
            return Ok(false);
        }

        let previous = self.checks.get(&id.oid);
        if previous.is_none_or(|check| check.version != *hash) {
            let Some(mut state) = queries::state(session, id).await? else { return Ok(false) };
            let name = id.to_string();

            // A source of SQL excludes only generated columns, which are not confidential.
            let common = &session.settings.common;
            if common.restricts_columns() && !common.isolates_tables {
                for old in self.states.values().filter(|old| old.oid == id.oid) {
                    require_hidden_after_renames(old, &state, session).await?;
                }
            }

            let old = self.states.get(&name);
            if old.is_some_and(|old| old.key != state.key) {
                report(gaps::keys_moved(id), session).await?;
            }
            if old.is_none() {
                report_reused_topic(id, session).await?;
            }

            // The publication's check reports a table that has replaced another.
            self.successors.extend(old.is_some_and(|old| old.oid != id.oid).then_some(id.oid));
            if let Some(old) = old.filter(|old| old.oid == id.oid) {
                let old_horizon = previous.map_or(old.horizon, |check| check.horizon);
                compare(old, &state, old_horizon, session).await?;
                state.continue_from(old);
            }

            let is_same =
                |old: &TableState| TableState { horizon: old.horizon, ..state.clone() } == *old;
            if !old.is_some_and(is_same) {
                self.altered.insert(id.oid);
                self.store(name, Some(state));
            } else if previous.is_some() {
                self.altered.insert(id.oid);
            }
        }

        self.checks.insert(id.oid, Check { version: hash.clone(), horizon });
        Ok(true)
    }

    fn store(&mut self, name: String, state: Option<TableState>) {
        let partition = Fields::new().with("table", name.as_str()).with(PREFIX, &*self.prefix);
        let offset = |state| Fields::new().with(STATE, to_json(state));
        self.unstored.set(partition, state.as_ref().map(offset));
        match state {
            Some(state) => self.states.insert(name, state),
            None => self.states.remove(&name),
        };
    }
}

fn to_json(state: &TableState) -> String {
    serde_json::to_string(state).expect("the keys of a state's maps are numbers")
}

/// Reports what has happened to a table's rows between two states. `horizon` is that of the last
/// check that found `old`.
async fn compare(
    old: &TableState,
    new: &TableState,
    horizon: u64,
    session: &mut Session,
) -> Result<()> {
    let id = new.id();
    let mut refilled = None;
    for oid in new.new_files(old) {
        if !queries::has_older_row(&mut session.catalog, &id, oid, horizon).await? {
            refilled = Some(oid);
            break;
        }
    }

    let mut changes = new.changes_since(old, refilled.is_some());
    for name in new.newly_defaulted(old) {
        // The repair of another change also reads this column.
        if changes.is_empty() && !queries::has_no_null(&mut session.catalog, &id, name).await? {
            changes.push(ColumnChange::Defaulted(name.to_owned()));
        }
    }
    report_changes(&id, &changes, session).await?;

    // PostgreSQL publishes no TRUNCATE of a partition whose changes are those of its root. A
    // conversion, in contrast, gives every partition a new file.
    let is_converted = new.new_files(old).len() == old.files.len()
        && new.columns.iter().any(|it| old.column(it.number).is_none_or(|old| old.xmin != it.xmin));
    let common = &session.settings.common;
    let is_accepted = common.skips('t') && common.skipped_operations.is_set;
    if refilled.is_some_and(|oid| oid != id.oid) && !is_converted && !is_accepted {
        let cause = format!("A partition of {id} was truncated, and no event says so.");
        report(gaps::missed_changes(&id, cause), session).await?;
    }
    Ok(())
}

async fn report_changes(
    id: &TableId,
    changes: &[ColumnChange],
    session: &mut Session,
) -> Result<()> {
    // Each row that an empty table once had has a delete event, or a gap of its own.
    if changes.is_empty() || queries::is_empty(&mut session.catalog, id).await? {
        return Ok(());
    }
    report(gaps::altered(id, changes), session).await
}

async fn report(gap: Gap, session: &mut Session) -> Result<()> {
    let end = session.catalog.end_of_inserts().await?;
    session.context.report_gap(gap.at(format_args!("before LSN {end}")));
    Ok(())
}

/// Fails if the rename of a table or of a column has taken a column out of its mask or exclusion.
async fn require_hidden_after_renames(
    old: &TableState,
    new: &TableState,
    session: &mut Session,
) -> Result<()> {
    let Session { settings, catalog, .. } = session;
    let id = new.id();
    let origins = Relatives::read(catalog, settings, &id).await?.origins;
    let names = Vec::from_iter(new.columns.iter().map(|column| column.name.as_str()));
    let [former, present] =
        [old.id(), id].map(|id| ColumnRules::new(&settings.common, &id, &origins, &names));

    for column in &new.columns {
        if let Some(before) = old.column(column.number) {
            present.require_hidden_after_rename(&column.name, &former, &before.name)?;
        }
    }
    Ok(())
}
