//! Writes the statuses of this worker's connectors and tasks to the status topic.
//!
//! The publisher periodically compares this worker's connector and task states with the status
//! topic, and writes those that differ. This repairs a status that was lost, or overwritten by a
//! task's previous worker.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::shared::LogEntry;
use headwater_host::platform::connect::RunDetails;
use jiff::Timestamp;
use tokio::time::{Instant, timeout};

use crate::status::{LiveStatus, has_caught_up};
use crate::store::TaskId;
use crate::store::statuses::{RunState, Status, Subject, status_entry, topic_entry};
use crate::worker::Worker;

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// How often a status is written if only its progress or gauges have changed.
const DETAILS_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) struct Publisher<'a> {
    worker: &'a Worker,
    /// The connectors and tasks that have run on this worker, with the time of their last status
    /// write.
    published: BTreeMap<Subject, Instant>,
    /// For each stored status whose connector or task no longer exists, the time at which this was
    /// first noticed. Used only on the leader.
    obsolete_since: BTreeMap<Subject, Instant>,
}

impl<'a> Publisher<'a> {
    pub(crate) fn new(worker: &'a Worker) -> Self {
        Self { worker, published: BTreeMap::new(), obsolete_since: BTreeMap::new() }
    }

    pub(crate) async fn run(&mut self) -> ! {
        loop {
            let _ = timeout(ROUND_INTERVAL, self.worker.local.until_changed()).await;
            self.round().await;
        }
    }

    pub(crate) async fn round(&mut self) {
        let local = self.worker.local.all();
        let mut entries = self.released(&local);
        for (subject, live) in &local {
            entries.extend(self.changed(subject, self.worker.snapshot(live)));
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
        let main_fields = |it: &Status| {
            (it.state, it.trace.clone(), it.worker_id.clone(), it.details.retrying.clone())
        };
        let is_due = self.worker.statuses.read(|stored| match stored.statuses.get(subject) {
            Some(stored) if main_fields(stored) == main_fields(&status) => {
                has_caught_up(stored.details.complete_at_ms, status.details.complete_at_ms)
                    || stored.details != status.details && written.elapsed() >= DETAILS_INTERVAL
            }
            _ => true,
        });
        is_due.then(|| {
            *written = Instant::now();
            status_entry(subject, &status)
        })
    }

    /// Status records for connectors and tasks that left this worker and have no new owner yet:
    /// UNASSIGNED, or a tombstone if deleted.
    fn released(&self, local: &BTreeMap<Subject, Arc<LiveStatus>>) -> Vec<LogEntry> {
        let gone = self.published.keys().filter(|subject| !local.contains_key(subject));
        let unassigned = |subject: &Subject| {
            let stored =
                self.worker.statuses.read(|stored| stored.statuses.get(subject).cloned())?;
            let complete_at_ms = stored.details.complete_at_ms;
            let status = Status {
                state: RunState::Unassigned,
                trace: None,
                details: RunDetails { complete_at_ms, ..RunDetails::default() },
                ..stored
            };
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
        let mut used = live.take_topics();
        let is_tracked = self.worker.config.settings.boolean("topic.tracking.enable");
        self.worker.statuses.read(|stored| {
            let known = stored.topics.get(&id.connector);
            used.retain(|topic| is_tracked && !known.is_some_and(|known| known.contains(&**topic)));
        });
        used.iter()
            .map(|topic| topic_entry(id, topic, Timestamp::now().as_millisecond().cast_unsigned()))
            .collect()
    }

    /// Builds status topic tombstones for connectors and tasks that no longer exist. A status is
    /// deleted only after a grace period, so that the worker that ran the task can first stop it
    /// and publish its final status.
    fn obsolete(&mut self) -> Vec<LogEntry> {
        let (subjects, connectors): (Vec<_>, Vec<_>) = self.worker.statuses.read(|stored| {
            (stored.statuses.keys().cloned().collect(), stored.topics.keys().cloned().collect())
        });
        let since = |subject: &Subject| {
            self.obsolete_since.get(subject).copied().unwrap_or_else(Instant::now)
        };
        let gone = subjects.iter().filter(|subject| !self.worker.exists(subject));
        self.obsolete_since = gone.map(|subject| (subject.clone(), since(subject))).collect();
        let grace = self.worker.config.settings.millis("task.shutdown.graceful.timeout.ms")
            + ROUND_INTERVAL;
        let overdue = self.obsolete_since.iter().filter(|(_, since)| since.elapsed() >= grace);
        let mut entries: Vec<_> =
            overdue.map(|(subject, _)| LogEntry::delete(subject.key())).collect();
        for name in connectors
            .into_iter()
            .filter(|name| !self.worker.exists(&Subject::Connector(name.clone())))
        {
            entries.extend(self.worker.statuses.read(|stored| stored.topic_deletions(&name)));
        }
        entries
    }
}
