//! The statuses of this worker's connectors and tasks, and their way into the status topic.
//!
//! The publisher compares what runs here with what the topic says, and writes the difference. So a write that was lost, or that
//! an earlier owner of a task overwrote, is repaired in the next round.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_client::shared::LogEntry;
use headwater_connect_data::Result;
use headwater_connector_api::Context;
use headwater_host::platform::RecordLocation;
use headwater_host::platform::connect::{RunDetails, RunProgress, SKIPPED_RECORDS};
use tokio::sync::Notify;
use tokio::task::JoinError;
use tokio::time::{Instant, timeout};

use crate::config::secrets::Secrets;
use crate::store::TaskId;
use crate::store::statuses::{RunState, Status, Subject, status_entry, topic_entry};
use crate::task::verification;
use crate::worker::{VERSION, Worker, now_ms};

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// How often a status is written if only its progress or gauges have changed.
const DETAILS_INTERVAL: Duration = Duration::from_secs(3);

const AWAITS_CONFIG: &str = "The task is paused until the connector has produced task configurations from its changed settings. \
    If this lasts, the connector's status has the cause.";

#[derive(Default)]
struct Live {
    state: RunState,
    trace: Option<String>,
    retrying: Option<String>,
    skipped_records: u64,
    skipped_record: Option<RecordLocation>,
    failed_record: Option<RecordLocation>,
    secrets: Secrets,
    /// The topics that were used since the last round.
    topics: BTreeSet<Arc<str>>,
    awaits_config: bool,
}

/// The status of a connector or task that runs here.
pub(crate) struct LiveStatus {
    pub context: Context,
    pub verification: verification::Slot,
    subject: Subject,
    live: Mutex<Live>,
    changed: Arc<Notify>,
}

impl LiveStatus {
    pub(crate) fn set_secrets(&self, secrets: Secrets) {
        self.lock().secrets = secrets;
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
            Some(cause) => tracing::warn!(subject = %self.subject, cause, "retrying after an outage"),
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

    /// Records an error or a panic as the state FAILED.
    pub(crate) fn finish(&self, outcome: std::result::Result<Result<()>, JoinError>) {
        let cause = match outcome {
            Ok(Err(error)) => error.to_string(),
            Err(error) if error.is_panic() => format!("The connector has a bug: {error}"),
            _ => return,
        };
        let mut live = self.lock();
        let cause = live.secrets.scrub(&cause);
        tracing::error!(subject = %self.subject, cause, "failed; it stays so until it is restarted");
        (live.state, live.trace, live.retrying) = (RunState::Failed, Some(cause), None);
        self.changed.notify_one();
    }

    pub(crate) fn snapshot(&self, worker: &Worker) -> Status {
        let mut report = self.context.report();
        let live = self.lock();
        let mut warnings: Vec<_> =
            report.warnings.iter().map(|warning| live.secrets.scrub(warning)).collect();
        for warning in self.context.take_unlogged_warnings() {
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
            gauges: report.gauges.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
            warnings,
            failed_record: live.failed_record.clone().filter(|_| live.state == RunState::Failed),
            skipped_record: live.skipped_record.clone(),
            ..RunDetails::default()
        };
        Status {
            state: live.state,
            trace: live.trace.clone(),
            worker_id: worker.id.clone(),
            generation: worker.assignment.borrow().generation,
            version: Some(VERSION.to_owned()),
            details,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Live> {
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
    pub(crate) fn insert(&self, subject: Subject, context: Context, state: RunState) -> Arc<LiveStatus> {
        let live = Mutex::new(Live { state, ..Live::default() });
        let status = Arc::new(LiveStatus {
            context,
            verification: verification::Slot::default(),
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

    pub(crate) fn task_states(&self) -> Vec<RunState> {
        self.lock()
            .iter()
            .filter(|(subject, _)| matches!(subject, Subject::Task(_)))
            .map(|(_, status)| status.state())
            .collect()
    }

    pub(crate) fn has_tasks_of(&self, connector: &str) -> bool {
        self.lock().keys().any(|subject| matches!(subject, Subject::Task(id) if id.connector == connector))
    }

    /// The cause, if a connector or task has failed.
    pub(crate) fn first_failure(&self) -> Option<String> {
        self.lock().values().find_map(|status| status.lock().trace.clone())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Subject, Arc<LiveStatus>>> {
        self.statuses.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) struct Publisher<'a> {
    worker: &'a Worker,
    /// The connectors and tasks that have run on this worker, with the time of their last status write.
    published: BTreeMap<Subject, Instant>,
    /// On the leader: the stored statuses whose connector or task no longer exists.
    obsolete_since: BTreeMap<Subject, Instant>,
}

impl<'a> Publisher<'a> {
    pub(crate) fn new(worker: &'a Worker) -> Self {
        Self { worker, published: BTreeMap::new(), obsolete_since: BTreeMap::new() }
    }

    pub(crate) async fn run(&mut self) -> ! {
        loop {
            let _ = timeout(ROUND_INTERVAL, self.worker.local.changed.notified()).await;
            self.round().await;
        }
    }

    pub(crate) async fn round(&mut self) {
        let local = self.worker.local.lock().clone();
        let mut entries = self.released(&local);
        for (subject, live) in &local {
            entries.extend(self.changed(subject, live.snapshot(self.worker)));
            if let Subject::Task(id) = subject {
                entries.extend(self.new_topics(id, live));
            }
        }
        if self.worker.is_leader() {
            entries.extend(self.obsolete());
        }
        match self.worker.statuses.write(entries).await {
            Ok(()) => self.published.retain(|subject, _| local.contains_key(subject)),
            Err(error) => {
                tracing::warn!(error = format!("{error:#}"), "cannot write to the status topic");
                tokio::time::sleep(ROUND_INTERVAL).await;
            }
        }
    }

    fn changed(&mut self, subject: &Subject, status: Status) -> Option<LogEntry> {
        let written = self.published.entry(subject.clone()).or_insert_with(Instant::now);
        let essence =
            |it: &Status| (it.state, it.trace.clone(), it.worker_id.clone(), it.details.retrying.clone());
        let is_due = self.worker.statuses.read(|stored| match stored.statuses.get(subject) {
            Some(stored) if essence(stored) == essence(&status) => {
                stored.details != status.details && written.elapsed() >= DETAILS_INTERVAL
            }
            _ => true,
        });
        is_due.then(|| {
            *written = Instant::now();
            status_entry(subject, &status)
        })
    }

    /// Status records for connectors and tasks that left this worker and have no new owner yet: UNASSIGNED, or a tombstone if deleted.
    fn released(&self, local: &BTreeMap<Subject, Arc<LiveStatus>>) -> Vec<LogEntry> {
        let gone = self.published.keys().filter(|subject| !local.contains_key(subject));
        let unassigned = |subject: &Subject| {
            let stored = self.worker.statuses.read(|stored| stored.statuses.get(subject).cloned())?;
            let status =
                Status { state: RunState::Unassigned, trace: None, details: RunDetails::default(), ..stored };
            let entry = if self.worker.exists(subject) {
                status_entry(subject, &status)
            } else {
                LogEntry::delete(subject.key())
            };
            (status.worker_id == self.worker.id).then_some(entry)
        };
        gone.filter_map(unassigned).collect()
    }

    fn new_topics(&self, id: &TaskId, live: &LiveStatus) -> Vec<LogEntry> {
        let mut used = std::mem::take(&mut live.lock().topics);
        let is_tracked = self.worker.config.settings.boolean("topic.tracking.enable");
        self.worker.statuses.read(|stored| {
            let known = stored.topics.get(&id.connector);
            used.retain(|topic| is_tracked && !known.is_some_and(|known| known.contains(&**topic)));
        });
        used.iter().map(|topic| topic_entry(id, topic, now_ms())).collect()
    }

    /// Tombstones for connectors and tasks that no longer exist. A task's owner first gets the time to stop it and report that.
    fn obsolete(&mut self) -> Vec<LogEntry> {
        let (subjects, connectors): (Vec<_>, Vec<_>) = self.worker.statuses.read(|stored| {
            (stored.statuses.keys().cloned().collect(), stored.topics.keys().cloned().collect())
        });
        let since =
            |subject: &Subject| self.obsolete_since.get(subject).copied().unwrap_or_else(Instant::now);
        let gone = subjects.iter().filter(|subject| !self.worker.exists(subject));
        self.obsolete_since = gone.map(|subject| (subject.clone(), since(subject))).collect();
        let grace = self.worker.config.settings.millis("task.shutdown.graceful.timeout.ms") + ROUND_INTERVAL;
        let overdue = self.obsolete_since.iter().filter(|(_, since)| since.elapsed() >= grace);
        let mut entries: Vec<_> = overdue.map(|(subject, _)| LogEntry::delete(subject.key())).collect();
        for name in
            connectors.into_iter().filter(|name| !self.worker.exists(&Subject::Connector(name.clone())))
        {
            entries.extend(self.worker.statuses.read(|stored| stored.topic_deletions(&name)));
        }
        entries
    }
}
