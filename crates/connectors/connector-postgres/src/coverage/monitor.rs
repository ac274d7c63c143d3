//! Monitors and repairs the PostgreSQL publication while a task runs. Changes that were missed
//! while a table was not published are backfilled or reported as gaps.

use std::collections::{BTreeMap, BTreeSet};

use headwater_change_events::{SnapshotRequest, Timer, gaps, list};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::{GapSubject, RepairOutcome};
use headwater_connector_api::routing::makes_events_of_rows;
use headwater_connector_api::tables::DEFERRED_SNAPSHOT;
use headwater_connector_api::{Context, Fields};

use super::history::{Gap, History, MAX_STORED_TABLES};
use super::partitions::{MAX_STORED_PARTITIONS, PartitionChanges, Partitions};
use super::{creation_warning, delivered, problems, stopped_tables};
use crate::catalog::TableId;
use crate::migrations::{Migrations, StreamedColumns, StreamedPartition, is_empty, writers};
use crate::origins::is_shadow_table;
use crate::session::Session;
use crate::settings::{Settings, SnapshotMode};
use crate::setup::{Setup, SetupPhase};
use crate::wire::Lsn;
use crate::{first_rows, incremental};

const HISTORY: &str = "headwater_tables";
const PARTITIONS: &str = "headwater_partitions";

/// The snapshots to start and the error to raise after a check found that the captured tables have
/// changed. The tables' new state and the snapshot requests must be stored in one source offset
/// before the task fails.
#[derive(Default)]
pub struct Outcome {
    pub snapshots: Vec<SnapshotRequest>,
    pub failure: Option<ConnectError>,
}

/// What a check knows about the tables that have a gap, by their OIDs.
struct Causes {
    /// The check itself has published them, so none of their changes has been streamed.
    just_published: BTreeSet<u32>,
    /// They have taken the name of another table.
    successors: BTreeSet<u32>,
}

pub struct Monitor {
    pub migrations: Migrations,
    history: History,
    partitions: Partitions,
    /// The OIDs of the partitions that the last check has found.
    checked_partitions: BTreeSet<u32>,
    /// The end of the WAL when this task last reported a detached partition, by its table's OID.
    last_detachments: BTreeMap<u32, Lsn>,
    /// The serialized history of the captured tables and the serialized list of their PostgreSQL
    /// partitions, each with the name of the source offset field that stores it.
    texts: [(&'static str, Option<String>); 2],
    timer: Timer,
    /// Whether rows of a table that has replaced another were streamed since the last check.
    is_check_due: bool,
    pending: Option<Outcome>,
}

impl Monitor {
    /// Creates the publication monitor. `continued` is the source offset from which the task
    /// resumes, if any.
    pub fn new(settings: &Settings, continued: Option<&Fields>, migrations: Migrations) -> Self {
        let text = |name| continued.and_then(|offset| offset.text(name));
        Self {
            migrations,
            history: text(HISTORY).and_then(History::parse).unwrap_or_default(),
            partitions: text(PARTITIONS).and_then(Partitions::parse).unwrap_or_default(),
            checked_partitions: BTreeSet::new(),
            last_detachments: BTreeMap::new(),
            texts: [HISTORY, PARTITIONS].map(|name| (name, text(name).map(str::to_owned))),
            timer: Timer::new(settings.config.status_interval),
            is_check_due: false,
            pending: None,
        }
    }

    pub fn add_to_offset(&self, offset: Fields) -> Fields {
        let texts = self.texts.iter().filter_map(|(name, text)| Some((name, text.as_deref()?)));
        texts.fold(offset, |offset, (name, text)| offset.with(name, text))
    }

    /// Sets up the PostgreSQL publication for a task that has no stream position to resume. Changes
    /// that the publication missed since an interrupted snapshot are handled when streaming starts.
    pub async fn prepare(&mut self, session: &mut Session) -> Result<()> {
        let settings = session.settings.clone();
        let Session { catalog, context, .. } = session;
        let mut setup = Setup::read(catalog, &settings).await?;
        let warning = creation_warning(&setup, &setup.plan(SetupPhase::Start)?.publication);
        setup.apply(catalog, SetupPhase::Start, context).await?;
        warning.into_iter().for_each(|warning| context.warn(warning.message));

        if self.history.is_empty() {
            self.history.observe(&setup);
            self.checked_partitions = self.partitions.observe(&setup, catalog).await?.present;
            self.store(context);
        }
        Self::report(&setup, context)?;
        self.migrations.check_all(&setup, &delivered(&setup), session).await
    }

    /// See [`Migrations::check_streamed`].
    pub async fn check_streamed(
        &mut self,
        streamed: Vec<StreamedColumns>,
        session: &mut Session,
    ) -> Result<()> {
        let known = self.migrations.successors.len();
        self.migrations.check_streamed(streamed, session).await?;
        self.is_check_due |= self.migrations.successors.len() > known;
        Ok(())
    }

    /// Whether the streamed rows have a gap that only the next [`Self::poll`] reports.
    pub fn is_check_due(&self) -> bool {
        self.is_check_due
    }

    /// Checks the PostgreSQL publication if that is due and no streamed transaction is open. Returns
    /// the pending result of a check, if any.
    pub async fn poll(
        &mut self,
        session: &mut Session,
        is_in_transaction: bool,
    ) -> Result<Option<Outcome>> {
        let may_check = self.pending.is_none() && !is_in_transaction;
        if may_check && (self.is_check_due || self.timer.fires()) {
            self.check(session, SetupPhase::Interval).await?;
            // The transaction before a due check needs a batch with which it ends.
            if std::mem::take(&mut self.is_check_due) {
                self.pending.get_or_insert_default();
            }
        }
        Ok(self.pending.take())
    }

    pub async fn check(&mut self, session: &mut Session, phase: SetupPhase) -> Result<()> {
        let settings = session.settings.clone();
        let before = self.history.clone();
        let mut setup = Setup::read(&mut session.catalog, &settings).await?;

        let mut observe = |setup: &mut Setup<'_>| -> Vec<_> {
            let gaps = self
                .history
                .observe(setup)
                .into_iter()
                .map(|(table, gap)| (table.id.clone(), gap))
                .collect();
            setup.new_tables = self.history.new_tables(setup, phase);
            gaps
        };

        let mut gaps = observe(&mut setup);
        let applied = setup.apply(&mut session.catalog, phase, &session.context).await;
        let added = observe(&mut setup);
        let just_published = BTreeSet::from_iter(added.iter().map(|(id, _): &(TableId, _)| id.oid));
        gaps.extend(added);
        let result = applied.and_then(|()| Self::report(&setup, &session.context));

        self.migrations.check_all(&setup, &delivered(&setup), session).await?;
        self.report_undelivered(&setup, &session.context);

        let partitions_before = self.partitions.clone();
        let mut changes = self.partitions.observe(&setup, &mut session.catalog).await?;
        self.checked_partitions = std::mem::take(&mut changes.present);
        if self.history == before && self.partitions == partitions_before && gaps.is_empty() {
            return result;
        }

        let end = session.catalog.end_of_inserts().await?;
        self.last_detachments.extend(changes.detached.iter().map(|id| (id.oid, end)));

        let position = format!("before LSN {end}");
        let successors = gaps.iter().map(|(id, _)| id.oid);
        let successors = successors.filter(|oid| self.migrations.successors.remove(oid)).collect();
        let causes = Causes { just_published, successors };
        let mut outcome = plan_gap_snapshots(gaps, &causes, &position, session).await?;
        plan_partition_snapshots(changes, &position, &mut outcome.snapshots, session).await?;
        self.store(&session.context);

        // If row changes were missed and the publication check also failed, report the missed
        // changes. They are detected only once, whereas a publication problem is found again after
        // a restart.
        self.pending = Some(Outcome { failure: outcome.failure.or(result.err()), ..outcome });
        Ok(())
    }

    /// Remembers the partitions that no check has found, in the offset of their first rows. Otherwise
    /// one that is created, filled and dropped between two checks would leave its rows in the topic.
    pub fn add_streamed_partitions(&mut self, streamed: Vec<StreamedPartition>, context: &Context) {
        for StreamedPartition { root, oid, lsn } in streamed {
            let is_reported = self.last_detachments.get(&root).is_some_and(|end| lsn < *end);
            if !is_reported && !self.checked_partitions.contains(&oid) {
                self.partitions.add_streamed(root, oid);
                self.store(context);
            }
        }
    }

    fn report_undelivered(&self, setup: &Setup<'_>, context: &Context) {
        let stopped = BTreeSet::from_iter(stopped_tables(setup).into_iter().map(|(id, _)| id));
        for (id, was_delivered) in self.history.undelivered(setup) {
            let cause = format!("The changes of {id} are not published, so they have no events.");
            match was_delivered {
                _ if is_shadow_table(id) || stopped.contains(id) => {}
                true => context.report_gap(gaps::undelivered(id, cause)),
                false => context.report_gap(gaps::never_delivered(id)),
            }
        }

        // A table that was dropped or excluded before it had any event leaves no difference.
        for late in context.open_gaps().iter().filter(|it| it.gap.kind == gaps::LATE_TABLE) {
            if setup.captured().all(|table| table.id.to_string() != late.gap.subject.name()) {
                context.finish_repair(&late.id, late.revision, RepairOutcome::Repaired);
            }
        }
    }

    fn report(setup: &Setup<'_>, context: &Context) -> Result<()> {
        for (id, reason) in stopped_tables(setup) {
            context.report_stopped_table(GapSubject::Table(id.to_string()), &reason);
        }

        let problems =
            setup.publication.iter().flat_map(|publication| problems(setup, publication));
        let (warnings, errors): (Vec<_>, Vec<_>) = problems.partition(|it| it.is_warning);
        context
            .replace_warnings("publication", warnings.into_iter().map(|it| it.message).collect());
        errors.into_iter().next().map_or(Ok(()), |error| Err(ConnectError::fatal(error.message)))
    }

    fn store(&mut self, context: &Context) {
        let history = self.history.to_text();
        if self.partitions.is_too_large() {
            context.warn(format!(
                "With more than {MAX_STORED_PARTITIONS} partitions, one that is attached or \
                 detached while the task is not running is not noticed."
            ));
        }
        if history.is_none() {
            context.warn(format!(
                "With more than {MAX_STORED_TABLES} captured tables, a table that is replaced or \
                 published again while the task is not running is not noticed."
            ));
        }
        self.texts = [(HISTORY, history), (PARTITIONS, self.partitions.to_text())];
    }
}

/// Whether the settings and the table's key allow an incremental snapshot.
async fn may_read(id: &TableId, session: &mut Session) -> Result<bool> {
    let is_allowed = session.settings.common.may_read_whole(&id.to_string());
    Ok(is_allowed && incremental::can_read(id, session).await?)
}

/// Whether a table that is published now is known to have no row from before that. The writers are
/// checked first, because one that commits in between would escape both checks.
async fn has_missed_nothing(id: &TableId, session: &mut Session) -> Result<bool> {
    // The rows of an outbox are deleted at once, so an empty table proves nothing.
    if makes_events_of_rows(&session.settings.config.properties) {
        return Ok(false);
    }

    let catalog = &mut session.catalog;
    Ok(writers(catalog, id).await?.is_empty() && is_empty(catalog, id).await?)
}

async fn plan_partition_snapshots(
    changes: PartitionChanges,
    position: &str,
    snapshots: &mut Vec<SnapshotRequest>,
    session: &mut Session,
) -> Result<()> {
    for id in &changes.detached {
        let cause = format!(
            "A partition of {id} was detached or dropped, and its rows have no delete events."
        );
        session.context.report_gap(gaps::missed_changes(id, cause).at(position));
    }

    for id in changes.rewritten.difference(&changes.detached) {
        let cause = format!(
            "A new partition of {id} was unlogged, truncated or rewritten, so its rows may differ \
             from their events."
        );
        session.context.report_gap(gaps::missed_changes(id, cause).at(position));
    }

    for (id, partition) in changes.attached {
        let table = id.to_string();
        if snapshots.iter().any(|request| request.table == table && request.condition.is_none()) {
            continue;
        }

        if session.settings.config.snapshot_mode == SnapshotMode::NoData
            || !may_read(&id, session).await?
        {
            let cause = format!(
                "A partition was attached to {id}, and its existing rows have no events. The table \
                 has no key, or the snapshot settings do not allow reading it."
            );
            session.context.report_gap(gaps::missed_changes(&id, cause).at(position));
            continue;
        }

        // Use the table partition's bounds as the snapshot condition, so that the server prunes the
        // other range or list partitions.
        let bounds = session
            .catalog
            .connection
            .query_one(&format!("SELECT pg_get_partition_constraintdef({partition})"))
            .await?;
        let condition = bounds.optional(0).map(str::to_owned);
        snapshots.push(SnapshotRequest { condition, ..SnapshotRequest::of_table(table) });
    }

    Ok(())
}

async fn plan_gap_snapshots(
    tables: Vec<(TableId, Gap)>,
    causes: &Causes,
    position: &str,
    session: &mut Session,
) -> Result<Outcome> {
    let missing = |names: &str| {
        format!(
            "Changes of {names} may be missing, because the table was replaced, was not published \
             for a time, or has another row filter or column list."
        )
    };

    let mut outcome = Outcome::default();
    let mut lost = Vec::new();
    for (id, kind) in tables {
        if session.settings.common.is_signal_table(&id) || is_shadow_table(&id) {
            continue;
        }

        let name = id.to_string();
        let gap = match kind {
            Gap::Added => gaps::unread(&id),
            Gap::Created => gaps::late(&id),
            _ if causes.successors.contains(&id.oid) => gaps::removed_rows(&id, missing(&name)),
            Gap::Replaced | Gap::Interrupted => gaps::missed_changes(&id, missing(&name)),
        };
        let gap_id = gap.id();
        let is_open = session.context.open_gaps().iter().any(|it| it.id == gap_id);
        if kind == Gap::Created && !is_open && has_missed_nothing(&id, session).await? {
            continue;
        }

        let is_wanted = kind == Gap::Created
            || (kind != Gap::Added
                && session.settings.config.snapshot_mode != SnapshotMode::NoData);
        let is_readable = is_wanted && may_read(&id, session).await?;
        if is_readable && kind != Gap::Created && session.context.repairs_with_updates() {
            let details = gap.details.clone().with(DEFERRED_SNAPSHOT, true);
            session.context.report_gap(gap.at(position).with_details(details));
            continue;
        }

        let lacks_only_key = kind == Gap::Created
            && !is_readable
            && session.settings.common.may_read_whole(&name)
            && !session.settings.common.isolates_tables;
        if lacks_only_key && !causes.just_published.contains(&id.oid) {
            session.context.report_gap(gaps::late_without_key(&id).at(position));
            continue;
        }

        session.context.report_gap(gap.at(position));
        if !is_readable && !lacks_only_key {
            lost.extend((kind == Gap::Interrupted).then_some(name));
            continue;
        }

        // A snapshot writes no deletes, so it ends only the gap of a table without earlier events.
        let mut reported = session.context.open_gaps().into_iter();
        outcome.snapshots.push(match reported.find(|it| it.id == gap_id && kind == Gap::Created) {
            Some(gap) if lacks_only_key => first_rows::request(&gap),
            Some(gap) => SnapshotRequest::repairing(&gap),
            None => SnapshotRequest::of_table(name),
        });
    }

    // In a source of SQL, the gap stays open until the table has a key again.
    if !lost.is_empty() && !session.settings.common.isolates_tables {
        let advice = " It has no key, or the snapshot settings do not allow reading it. Reset the \
                      offsets for a new snapshot, or restart the task to accept the gap.";
        outcome.failure = Some(ConnectError::fatal(missing(&list(&lost)) + advice));
    }

    Ok(outcome)
}
