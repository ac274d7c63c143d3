//! The statuses of this worker's connectors and tasks.

pub(crate) mod barrier;
pub(crate) mod prune;
mod verification;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use headwater_connect_data::Result;
use headwater_connector_api::Context;
use headwater_host::platform::RecordLocation;
use headwater_host::platform::connect::{RunDetails, RunProgress, SKIPPED_RECORDS};
use tokio::sync::Notify;
use tokio::task::JoinError;

use crate::config::secrets::Secrets;
use crate::settings::VERSION;
use crate::store::statuses::{RunState, Status, Subject};
use verification::VerificationSlot;

const AWAITS_CONFIG: &str = "The task is paused until the connector has produced task \
    configurations from its changed settings. If this lasts, the connector's status has the cause.";

/// A source whose `complete_at_ms` advances by more than this in one step has ended a delay.
const CATCH_UP_STEP_MS: i64 = 5_000;

/// Whether other workers should learn of the later time at once, because their views may be BEHIND.
pub(crate) fn has_caught_up(earlier_ms: Option<i64>, later_ms: Option<i64>) -> bool {
    later_ms > earlier_ms.map(|it| it.saturating_add(CATCH_UP_STEP_MS))
}

#[derive(Default)]
struct LiveState {
    state: RunState,
    trace: Option<String>,
    retrying: Option<String>,
    failed_records: u64,
    skipped_records: u64,
    skipped_record: Option<RecordLocation>,
    failed_record: Option<RecordLocation>,
    secrets: Secrets,
    /// The topics that the task has used since the status publisher last collected them.
    topics: BTreeSet<Arc<str>>,
    awaits_config: bool,
    complete_at_ms: Option<i64>,
}

/// The number of records that a task could not process, and how many of them it skipped.
#[derive(Clone, Copy)]
pub(crate) struct RecordErrors {
    pub failed: u64,
    pub skipped: u64,
}

/// The status of a connector or task that runs on this worker.
pub(crate) struct LiveStatus {
    pub context: Context,
    pub verification: VerificationSlot,
    /// The version of the task configurations with which a task was started.
    pub tasks_version: OnceLock<u64>,
    /// Whether the repair of a stopped table, which may delete rows, is tried without a request.
    pub retries_stopped_tables: AtomicBool,
    subject: Subject,
    live: Mutex<LiveState>,
    changed: Arc<Notify>,
}

impl LiveStatus {
    pub(crate) fn set_secrets(&self, secrets: Secrets) {
        let of_gaps = secrets.clone();
        self.context.gap_ledger().scrub_with(move |text| of_gaps.scrub(text));
        self.lock().secrets = secrets;
    }

    pub(crate) fn is_retrying(&self) -> bool {
        self.lock().retrying.is_some()
    }

    pub(crate) fn state(&self) -> RunState {
        self.lock().state
    }

    pub(crate) fn set_state(&self, state: RunState) {
        if std::mem::replace(&mut self.lock().state, state) != state {
            self.changed.notify_one();
        }
    }

    pub(crate) fn set_retrying(&self, cause: Option<&str>) {
        let mut live = self.lock();
        let cause = cause.map(|cause| live.secrets.scrub(cause));
        match &cause {
            _ if cause == live.retrying => return,
            Some(cause) => {
                tracing::warn!(subject = %self.subject, cause, "retrying after an outage")
            }
            None => tracing::info!(subject = %self.subject, "the outage is over"),
        }
        live.retrying = cause;
        self.changed.notify_one();
    }

    pub(crate) fn set_awaits_config(&self, awaits_config: bool) {
        if std::mem::replace(&mut self.lock().awaits_config, awaits_config) != awaits_config {
            self.changed.notify_one();
        }
    }

    /// See [`RunDetails::complete_at_ms`]. The last proof counts even if its time is earlier,
    /// because the clock can be set back, or be that of another worker.
    pub(crate) fn note_complete_at(&self, time_ms: Option<i64>) {
        let Some(time_ms) = time_ms else { return };
        if has_caught_up(self.lock().complete_at_ms.replace(time_ms), Some(time_ms)) {
            self.changed.notify_one();
        }
    }

    pub(crate) fn record_errors(&self) -> RecordErrors {
        let live = self.lock();
        RecordErrors { failed: live.failed_records, skipped: live.skipped_records }
    }

    pub(crate) fn count_failed_record(&self) {
        self.lock().failed_records += 1;
    }

    pub(crate) fn count_skipped_record(&self) {
        self.lock().skipped_records += 1;
    }

    pub(crate) fn note_bad_record(&self, record: RecordLocation, is_tolerated: bool) {
        match is_tolerated {
            true => self.lock().skipped_record = Some(record),
            false => self.lock().failed_record = Some(record),
        }
    }

    pub(crate) fn note_topic(&self, topic: &Arc<str>) {
        self.lock().topics.insert(Arc::clone(topic));
    }

    /// Returns and clears the set of topics that the task has used since the previous call.
    pub(crate) fn take_topics(&self) -> BTreeSet<Arc<str>> {
        std::mem::take(&mut self.lock().topics)
    }

    /// Records an error or a panic as the state FAILED.
    pub(crate) fn finish(&self, outcome: std::result::Result<Result<()>, JoinError>) {
        let cause = match outcome {
            Ok(Err(error)) => error.to_string(),
            Err(error) if error.is_panic() => format!("The connector has a bug: {error}"),
            _ => return,
        };
        let mut live = self.lock();
        let cause = live.secrets.scrub(&cause);
        let _span = self.subject.span().entered();
        tracing::error!(
            subject = %self.subject, cause, "a connector or task has failed and needs a restart"
        );
        (live.state, live.trace, live.retrying) = (RunState::Failed, Some(cause), None);
        self.changed.notify_one();
    }

    pub(crate) fn snapshot(&self, worker_id: &str, generation: i32) -> Status {
        let mut report = self.context.report();
        let live = self.lock();

        let mut warnings: Vec<_> =
            report.warnings.iter().map(|warning| live.secrets.scrub(warning)).collect();
        for warning in self.context.take_unlogged_warnings() {
            let _span = self.subject.span().entered();
            tracing::warn!(subject = %self.subject, "{}", live.secrets.scrub(&warning));
        }
        if live.awaits_config && live.state == RunState::Paused {
            warnings.push(AWAITS_CONFIG.to_owned());
        }

        if live.skipped_records > 0 {
            report.gauges.insert(SKIPPED_RECORDS, live.skipped_records.cast_signed());
        }
        let details = RunDetails {
            retrying: live.retrying.clone(),
            progress: report.progress.map(|it| RunProgress {
                description: it.description,
                done: it.done,
                total: it.total,
            }),
            gauges: report
                .gauges
                .into_iter()
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
            warnings,
            gap_warnings: Some(report.gap_warnings).filter(|count| *count > 0),
            failed_record: live.failed_record.clone().filter(|_| live.state == RunState::Failed),
            skipped_record: live.skipped_record.clone(),
            complete_at_ms: live.complete_at_ms,
            ..RunDetails::default()
        };

        Status {
            state: live.state,
            trace: live.trace.clone(),
            worker_id: worker_id.to_owned(),
            generation,
            version: Some(VERSION.to_owned()),
            details,
        }
    }

    fn lock(&self) -> MutexGuard<'_, LiveState> {
        self.live.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The statuses of the connectors and tasks that run on this worker.
#[derive(Default)]
pub(crate) struct LocalStatuses {
    statuses: Mutex<BTreeMap<Subject, Arc<LiveStatus>>>,
    changed: Arc<Notify>,
}

impl LocalStatuses {
    /// Adds or replaces the status of a connector or task.
    pub(crate) fn insert(
        &self,
        subject: Subject,
        context: Context,
        state: RunState,
    ) -> Arc<LiveStatus> {
        let live = Mutex::new(LiveState { state, ..LiveState::default() });
        let status = Arc::new(LiveStatus {
            context,
            verification: VerificationSlot::default(),
            tasks_version: OnceLock::new(),
            retries_stopped_tables: AtomicBool::new(false),
            subject: subject.clone(),
            live,
            changed: Arc::clone(&self.changed),
        });
        self.lock().insert(subject, Arc::clone(&status));
        self.changed.notify_one();
        status
    }

    pub(crate) fn remove(&self, subject: &Subject) {
        self.lock().remove(subject);
        self.changed.notify_one();
    }

    pub(crate) fn get(&self, subject: &Subject) -> Option<Arc<LiveStatus>> {
        self.lock().get(subject).cloned()
    }

    pub(crate) fn all(&self) -> BTreeMap<Subject, Arc<LiveStatus>> {
        self.lock().clone()
    }

    pub(crate) async fn until_changed(&self) {
        self.changed.notified().await;
    }

    pub(crate) fn task_states(&self) -> Vec<RunState> {
        self.lock()
            .iter()
            .filter(|(subject, _)| matches!(subject, Subject::Task(_)))
            .map(|(_, status)| status.state())
            .collect()
    }

    pub(crate) fn has_tasks_of(&self, connector: &str) -> bool {
        self.lock()
            .keys()
            .any(|subject| matches!(subject, Subject::Task(id) if id.connector == connector))
    }

    /// The cause, if a connector or task has failed.
    pub(crate) fn first_failure(&self) -> Option<String> {
        self.lock().values().find_map(|status| status.lock().trace.clone())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Subject, Arc<LiveStatus>>> {
        self.statuses.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
