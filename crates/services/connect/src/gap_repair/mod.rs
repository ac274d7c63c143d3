//! Schedules the repairs of gaps that need a comparison. A source's gap ends when a pass that began
//! after its latest occurrence has written all differences. A sink's gap ends when such a
//! verification has compared its table and found none.

mod checks;
mod stopped_tables;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Weak};
use std::time::Duration;

use headwater_base::backoff::Backoff;
use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::gaps::kinds::{FORMER_KEYS, STOPPED_TABLE, UNSENT_TRUNCATE};
use headwater_connector_api::gaps::{GapState, GapSubject, Repair, RepairOutcome, StoredGap};
use headwater_connector_api::tables::{KEYS_MOVED, NEW_TOPIC, RENAMED, UNREAD_ROWS};
use headwater_connector_api::{Plugin, now_us};
use headwater_host::HttpError;
use headwater_host::platform::verification::{Counts, Report, State};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::sleep;
use tracing::Instrument as _;

use crate::capture::{Capture, may_be_summed};
use crate::config::ConnectorConfig;
use crate::consumers::require_consumers_moved;
use crate::java::JavaWorker;
use crate::status::LiveStatus;
use crate::store::checks::CheckKind;
use crate::store::configs::Configs;
use crate::store::statuses::{RunState, Subject};
use crate::task::verification::{
    self, OldRecords, Pass, PassRequest, Written, run_pass, shares_prefix,
};
use crate::worker::Worker;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
const SINK_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The most complete passes of one repair. Only keys that change during a pass need another one.
const MAX_PASSES: usize = 3;
/// How often a pass or a verification may be interrupted, as by DDL or by a reconnecting task, before
/// the repair has failed.
const MAX_ERRORS: u32 = 8;
/// The same for an error that is not known to be temporary. A table that is dropped or swapped can
/// cause one.
const MAX_OTHER_ERRORS: u32 = 3;
/// The pause after the first error, which doubles with each further one.
const FIRST_PAUSE_MS: u64 = 500;
const MAX_PAUSE_MS: u64 = 32_000;
const CANCELLED: &str = "The repair was cancelled.";
/// The most notes of a verification that the reason of a failed repair repeats.
const MAX_NOTES: usize = 5;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Work {
    Repairs,
    Checks,
}

/// Runs the requested repairs and checks of the connectors whose first task is on this worker.
pub(crate) async fn run(worker: &Arc<Worker>, java: Option<&JavaWorker>) -> ! {
    let mut jobs = JoinSet::new();
    let mut running = BTreeMap::<(String, Work), AbortHandle>::new();
    let mut schedule = stopped_tables::Schedule::default();
    loop {
        sleep(CHECK_INTERVAL).await;
        while jobs.try_join_next().is_some() {}
        running.retain(|_, job| !job.is_finished());

        for (subject, task) in worker.local.all() {
            let Subject::Task(id) = subject else { continue };
            if id.task != 0 || !is_ready(&task) {
                continue;
            }

            schedule.advance(worker, &id.connector, &task, CHECK_INTERVAL).await;

            let is_due = |work: &Work| {
                !running.contains_key(&(id.connector.clone(), *work))
                    && match work {
                        Work::Repairs => task.context.open_gaps().iter().any(awaits_verification),
                        Work::Checks => !worker.offsets.checks(&id.connector).is_empty(),
                    }
            };
            let work = [Work::Repairs, Work::Checks].into_iter().find(is_due);
            let config = |it: &Configs| Some(Arc::clone(&it.connectors.get(&id.connector)?.config));

            // The repair waits while the Java worker cannot list its connectors.
            if let Some(work) = work
                && let Some(config) = worker.configs.table.read(config)
                && let Ok(other_writer) = same_prefix(worker, java, &id.connector, &config).await
            {
                let span = tracing::error_span!("repair", connector = id.connector);
                let job = Job {
                    worker: Arc::clone(worker),
                    name: id.connector.clone(),
                    task: Arc::downgrade(&task),
                    other_writer,
                };
                running.insert((id.connector, work), jobs.spawn(job.run(work).instrument(span)));
            }
        }
    }
}

/// Finds another connector, native or on the Java worker, that has the same `topic.prefix` as this
/// one.
pub(crate) async fn same_prefix(
    worker: &Worker,
    java: Option<&JavaWorker>,
    name: &str,
    config: &Properties,
) -> std::result::Result<Option<String>, HttpError> {
    if let Some(java) = java {
        for other in java.names(worker).await? {
            if java.config(&other).is_some_and(|it| shares_prefix(config, &it)) {
                return Ok(Some(other));
            }
        }
    }
    Ok(worker.configs.table.read(|configs| {
        configs
            .connectors
            .iter()
            .find(|(other, stored)| other.as_str() != name && shares_prefix(config, &stored.config))
            .map(|(other, _)| other.clone())
    }))
}

fn awaits_verification(gap: &StoredGap) -> bool {
    gap.state == GapState::Repairing && gap.gap.repair == Repair::Verification
}

/// The topic that a renamed table has now, if the gap is that of its former topic.
fn new_topic(gap: &StoredGap) -> Option<&str> {
    gap.gap.details.text(NEW_TOPIC).filter(|_| gap.gap.kind == RENAMED)
}

/// Whether an equal topic alone does not end the gap.
fn depends_on_consumers(gap: &StoredGap) -> bool {
    gap.gap.kind == KEYS_MOVED || new_topic(gap).is_some()
}

/// A gap's id with one of its revisions.
type Revision = (String, i64);
type OldRecordsByGap = BTreeMap<Revision, OldRecords>;

fn revision(gap: &StoredGap) -> Revision {
    (gap.id.clone(), gap.revision)
}

fn is_ready(task: &LiveStatus) -> bool {
    task.state() == RunState::Running && !task.is_retrying()
}

struct Job {
    worker: Arc<Worker>,
    name: String,
    task: Weak<LiveStatus>,
    /// A connector that may write to the same topics.
    other_writer: Option<String>,
}

impl Job {
    async fn run(self, work: Work) {
        if work == Work::Checks {
            return self.run_checks().await;
        }

        // The requests stay stored, so the repair begins again.
        if let Err(error) = self.repair().await {
            tracing::warn!(%error, "the repair of a gap was interrupted");
        }
    }

    async fn repair(&self) -> Result<()> {
        let mut old_records = OldRecordsByGap::new();
        loop {
            let passed = self.await_due_gap(&mut old_records).await?;
            let mut gaps = self.requested();
            gaps.retain(|gap| !depends_on_consumers(gap) || passed.contains(&revision(gap)));
            let Some(connector) = self.connector().filter(|_| !gaps.is_empty()) else {
                return Ok(());
            };

            if matches!(connector.plugin, Plugin::Sink(_)) {
                return self.verify_sink(&gaps).await;
            }

            // A new table's snapshot comes first, or it would repeat the rows of another gap's pass.
            // A truncation follows, because only its repair may delete most of a table's rows.
            gaps.sort_by_key(|it| (it.gap.kind != UNREAD_ROWS, it.gap.kind != UNSENT_TRUNCATE));
            for gap in &gaps {
                self.repair_source(gap, &connector).await?;
            }
        }
    }

    async fn repair_source(&self, gap: &StoredGap, connector: &ConnectorConfig) -> Result<()> {
        if !self.requested().iter().any(|it| revision(it) == revision(gap)) {
            return Ok(());
        }

        let is_forced = self.worker.gaps.details(&self.name, &gap.id).is_forced;
        let began_ms = now_us() / 1000;
        let mut written = Written::default();
        let Some(report) = self.task.upgrade().map(|it| it.verification.begin_repair()) else {
            return Ok(());
        };
        let outcome = tokio::select! {
            biased;
            () = report.closed() => None,
            outcome = self.run_passes(gap, is_forced, &report, &mut written) => outcome,
            () = self.until_obsolete(gap, is_forced) => None,
        };

        let is_cancelled = report.is_closed() && self.task.strong_count() > 0;
        report.send_modify(|report| {
            if report.state == State::Running {
                let reason = match &outcome {
                    Some(RepairOutcome::Failed(reason)) => reason,
                    _ => "The repair was interrupted.",
                };
                report.fail(connector.secrets.scrub(reason));
            }
        });

        // The summary is stored, whereas the task's warnings end with the task.
        let mut summary = written.summary();
        if may_be_summed(connector) {
            summary.extend(written.warnings().take(MAX_NOTES).map(|it| format!(" {it}")));
        }
        tracing::info!(gap = gap.id, summary, "the passes of a repair have ended");
        if let Some(task) = self.task.upgrade() {
            task.verification.end_repair();
            if may_be_summed(connector) {
                written.warnings().for_each(|warning| task.context.warn(warning));
            }
        }
        if is_cancelled {
            return self.cancel_requests().await;
        }

        let Some(mut outcome) = outcome else { return Ok(()) };
        if let RepairOutcome::Failed(reason) = &mut outcome {
            *reason = connector.secrets.scrub(reason);
        }

        let stored =
            self.worker.gaps.update(&self.name, (&gap.id, gap.revision), |gap, details| {
                (details.summary, details.began_ms) = (Some(summary), Some(began_ms));
                match &outcome {
                    // An operator has requested another kind of repair meanwhile.
                    RepairOutcome::Failed(_) if details.is_forced != is_forced => {}
                    RepairOutcome::Failed(reason)
                        if details.may_snapshot && !written.has_all_rows =>
                    {
                        tracing::info!(gap = gap.id, reason, "a snapshot continues the repair");
                        (gap.gap.repair, details.may_snapshot) = (Repair::Task, false);
                    }
                    outcome => gap.finish_repair(outcome),
                }
            });
        stored.await?;

        let has_removed_obstacle = outcome == RepairOutcome::Repaired
            && [KEYS_MOVED, FORMER_KEYS, STOPPED_TABLE].contains(&&*gap.gap.kind)
            && !may_be_summed(connector);
        if has_removed_obstacle {
            self.repeat_failed_repairs().await?;
        }
        Ok(())
    }

    /// Other repairs may have failed because a table was stopped, or because its former keys counted
    /// as extra rows.
    async fn repeat_failed_repairs(&self) -> Result<()> {
        let mut gaps = self.worker.gaps.of(&self.name).unwrap_or_default();
        gaps.retain(|it| {
            it.state == GapState::Open
                && it.gap.kind != STOPPED_TABLE
                && it.repair_error.as_ref().is_some_and(|reason| reason != CANCELLED)
        });

        for gap in gaps {
            self.worker.gaps.request_repair(&self.name, gap, Capture::default(), false).await?;
        }
        Ok(())
    }

    /// Opens the gaps whose repair is requested again. They then wait for an operator.
    async fn cancel_requests(&self) -> Result<()> {
        let outcome = RepairOutcome::Failed(CANCELLED.to_owned());
        for gap in self.requested() {
            self.worker.gaps.finish_repair(&self.name, (&gap.id, gap.revision), &outcome).await?;
        }
        Ok(())
    }

    /// A row that is deleted after its key has moved leaves its earlier records in a compacted topic.
    async fn watch_former_keys(&self, gap: &StoredGap, pass: Result<Pass>) -> Result<Pass> {
        let pass = pass?;
        if gap.gap.kind == KEYS_MOVED {
            for topic in &pass.topics {
                self.worker
                    .offsets
                    .request_check(&self.name, CheckKind::FormerKeys(topic.clone()))
                    .await?;
            }
        }
        Ok(pass)
    }

    /// Returns `None` if the task is not ready any more.
    async fn run_passes(
        &self,
        gap: &StoredGap,
        is_forced: bool,
        report: &watch::Sender<Report>,
        written: &mut Written,
    ) -> Option<RepairOutcome> {
        if let Some(other) = &self.other_writer {
            return Some(RepairOutcome::Failed(format!(
                "Connector {other} has the same topic.prefix, so a repair could delete or \
                 overwrite its keys."
            )));
        }

        let (mut passes, mut errors) = (1, 0);
        let mut skips_unreadable = false;
        loop {
            let (worker, task) = (Arc::clone(&self.worker), Weak::clone(&self.task));
            let request = PassRequest {
                gap,
                is_forced,
                skips_unreadable,
                report: report.clone(),
                written: Some(written),
            };
            let pass = run_pass(worker, self.connector()?, task, request).await;

            match self.watch_former_keys(gap, pass).await {
                Ok(pass) if pass.unsettled_keys > 0 && passes < MAX_PASSES => passes += 1,
                Ok(pass) => {
                    report.send_modify(|report| report.state = State::Completed);
                    return Some(outcome_of_pass(pass));
                }
                Err(error) if !back_off(&error, &mut errors).await => {
                    return self
                        .connector()
                        .map(|_| RepairOutcome::Failed(error.message().to_owned()));
                }
                Err(error) => skips_unreadable |= !error.is_retriable(),
            }
        }
    }

    /// Returns when the task has ended, or when the gap's repair is no longer requested in this form.
    /// So a forced repair does not delete the rows of a later occurrence.
    async fn until_obsolete(&self, gap: &StoredGap, is_forced: bool) {
        while self.task.strong_count() > 0
            && self.requested().iter().any(|it| it.id == gap.id)
            && self.worker.gaps.details(&self.name, &gap.id).is_forced == is_forced
        {
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn verify_sink(&self, gaps: &[StoredGap]) -> Result<()> {
        let mut errors = 0;
        let verified = loop {
            // A verification that is already running may have begun before the gaps did.
            self.last_report().await;
            let Some(connector) = self.connector() else { return Ok(()) };

            match self.verify(connector).await {
                Err(_) if self.connector().is_none() => return Ok(()),
                Err(error) if back_off(&error, &mut errors).await => {}
                verified => break verified,
            }
        };

        for gap in gaps {
            let outcome = match &verified {
                Ok(report) => outcome_of_sink(report, &gap.gap.subject),
                Err(error) => RepairOutcome::Failed(error.message().to_owned()),
            };
            self.worker.gaps.finish_repair(&self.name, (&gap.id, gap.revision), &outcome).await?;
        }
        Ok(())
    }

    /// Waits while the only requested gaps are those of moved keys whose old records a sink has not
    /// passed. Returns the gaps that depend on consumers and can be verified now.
    async fn await_due_gap(&self, known: &mut OldRecordsByGap) -> Result<Vec<Revision>> {
        loop {
            let gaps = self.requested();
            let is_running = || self.task.upgrade().is_some_and(|task| is_ready(&task));
            let Some(source) = self.connector() else {
                return Ok(Vec::new());
            };

            let mut passed = Vec::new();
            for gap in gaps.iter().filter(|gap| depends_on_consumers(gap)) {
                match self.are_consumers_ready(gap, &source, known).await {
                    Ok(has_passed) => passed.extend(has_passed.then(|| revision(gap))),
                    Err(error) if error.is_retriable() || !is_running() => return Err(error),
                    Err(error) => {
                        let outcome = RepairOutcome::Failed(source.secrets.scrub(error.message()));
                        let revision = (gap.id.as_str(), gap.revision);
                        self.worker.gaps.finish_repair(&self.name, revision, &outcome).await?;
                    }
                }
            }

            if gaps.is_empty() || !passed.is_empty() || !gaps.iter().all(depends_on_consumers) {
                return Ok(passed);
            }
            sleep(SINK_CHECK_INTERVAL).await;
        }
    }

    async fn are_consumers_ready(
        &self,
        gap: &StoredGap,
        source: &ConnectorConfig,
        known: &mut OldRecordsByGap,
    ) -> Result<bool> {
        if let Some(topic) = new_topic(gap) {
            require_consumers_moved(&self.worker, source, gap.gap.subject.name(), topic).await?;
            return Ok(true);
        }

        let records = match known.entry(revision(gap)) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let table = gap.gap.subject.name();
                entry.insert(OldRecords::find(&self.worker, source, &self.task, table).await?)
            }
        };
        records.are_consumed(&self.worker).await
    }

    fn requested(&self) -> Vec<StoredGap> {
        let mut gaps = self.worker.gaps.of(&self.name).unwrap_or_default();
        gaps.retain(awaits_verification);
        gaps
    }

    /// The connector's settings, if its task is ready and runs with them.
    fn connector(&self) -> Option<ConnectorConfig> {
        self.task.upgrade().filter(|task| is_ready(task))?;
        let stored = self.worker.configs.table.read(|it| it.connectors.get(&self.name).cloned())?;
        let config = Some(&stored.config).filter(|config| **config == stored.applied_config)?;
        ConnectorConfig::read(&self.worker.config, config).ok()
    }

    async fn verify(&self, sink: ConnectorConfig) -> Result<Report> {
        let cancelled = || ConnectError::data("The verification was cancelled.");
        let task = self.task.upgrade().ok_or_else(cancelled)?;
        verification::start(Arc::clone(&self.worker), sink, &task, false, false);
        drop(task);

        let report = self.last_report().await.ok_or_else(cancelled)?;
        match &report.error {
            Some(error) => Err(ConnectError::data(error.clone())),
            None => Ok(report),
        }
    }

    /// Waits until the task has no running verification, and returns the report of its last one.
    async fn last_report(&self) -> Option<Report> {
        loop {
            let report = self.task.upgrade()?.verification.report()?;
            if report.state != State::Running {
                return Some(report);
            }
            sleep(CHECK_INTERVAL).await;
        }
    }
}

/// Counts an error, and pauses before the next attempt. Returns false if there is to be none.
async fn back_off(error: &ConnectError, errors: &mut u32) -> bool {
    *errors += 1;
    let may_retry = *errors < if error.is_retriable() { MAX_ERRORS } else { MAX_OTHER_ERRORS };
    if may_retry {
        let pause_ms = Backoff::new(FIRST_PAUSE_MS, MAX_PAUSE_MS).without_jitter(*errors);
        sleep(Duration::from_millis(pause_ms)).await;
    }
    may_retry
}

fn outcome_of_pass(pass: Pass) -> RepairOutcome {
    let mut reasons = Vec::from_iter(pass.obstacles.into_iter().take(MAX_NOTES));
    if pass.unsettled_keys > 0 {
        reasons.push(format!(
            "{} keys have changed during the last of {MAX_PASSES} passes and may still differ, as \
             in a large value that their events lack. Take an incremental snapshot, and repeat the \
             repair.",
            pass.unsettled_keys
        ));
    }
    if reasons.is_empty() {
        RepairOutcome::Repaired
    } else {
        failure(reasons.join(" "), &pass.notes)
    }
}

fn outcome_of_sink(report: &Report, subject: &GapSubject) -> RepairOutcome {
    let counts: Vec<&Counts> = match subject {
        GapSubject::Table(name) => Vec::from_iter(report.destinations.get(name)),
        _ => Vec::from_iter(report.destinations.values()),
    };
    let is_compared = !counts.is_empty()
        && counts.iter().all(|it| it.not_compared == it.changing)
        && counts.iter().all(|it| it.equal > 0 || it.not_compared == 0);

    let verdict = match counts.iter().map(|it| it.missing + it.extra + it.different).sum::<u64>() {
        0 if is_compared => return RepairOutcome::Repaired,
        0 => "The verification could not compare the data.".to_owned(),
        differences => format!("Differences remain: {differences}."),
    };
    failure(verdict, &report.notes)
}

fn failure(verdict: String, notes: &[String]) -> RepairOutcome {
    let notes = notes.iter().take(MAX_NOTES);
    RepairOutcome::Failed(notes.fold(verdict, |text, note| format!("{text} {note}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sinks_gap_ends_only_if_its_own_data_was_compared_and_is_equal() {
        let mut report = Report::default();
        for (name, counts) in [
            ("equal", Counts { equal: 2, not_compared: 1, changing: 1, ..Counts::default() }),
            ("omitted", Counts { equal: 2, not_compared: 1, ..Counts::default() }),
            ("unread", Counts { not_compared: 1, ..Counts::default() }),
            ("extra", Counts { extra: 3, ..Counts::default() }),
        ] {
            report.destinations.insert(name.to_owned(), counts);
        }

        let failed = |reason: &str| RepairOutcome::Failed(reason.to_owned());
        let uncompared = failed("The verification could not compare the data.");
        for (name, expected) in [
            ("equal", RepairOutcome::Repaired),
            ("extra", failed("Differences remain: 3.")),
            ("unread", uncompared.clone()),
            ("omitted", uncompared.clone()),
            ("dropped", uncompared),
        ] {
            let subject = GapSubject::Table(name.to_owned());
            assert_eq!(outcome_of_sink(&report, &subject), expected, "{name}");
        }
    }
}
