//! The context through which a connector and its tasks access allowed files, and report progress,
//! gauges, warnings and gaps to the worker.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};

use crate::catalog::Catalog;
use crate::files::FileAccess;
use crate::gaps::{self, Gap, GapLedger, GapState, GapSubject, RepairOutcome, StoredGap};
use crate::sink_record::SinkRecord;
use crate::warnings::{Kind, MAX_SHOWN, Warnings};

/// How far a long job, such as a snapshot, has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The work in progress, such as `snapshot of public.orders`.
    pub description: String,
    /// The number of rows or records that a long-running job, such as a snapshot, has processed so
    /// far.
    pub done: u64,
    /// The estimated total number of rows or records.
    pub total: Option<u64>,
}

/// What a task has reported for its status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The snapshot progress set by [`Context::set_progress`].
    pub progress: Option<Progress>,
    /// The gauge values set by [`Context::set_gauge`], by name.
    pub gauges: BTreeMap<&'static str, i64>,
    /// The messages of the task's latest open gaps, and then those added by [`Context::warn`].
    pub warnings: Vec<String>,
    /// How many of the `warnings` are those of gaps.
    pub gap_warnings: usize,
}

/// Orders the runs of one task across workers, so that a run can end the sessions that its
/// predecessors have left in the external system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskEpoch {
    /// A hash that distinguishes the task from those of all other connectors and clusters.
    pub task: u64,
    /// It is higher after each restart of the task, and after each move to another worker.
    pub number: u64,
}

impl TaskEpoch {
    /// The epoch of the task that these `names` identify. All releases compute the same hash.
    #[must_use]
    pub fn new(names: &[&str], number: u64) -> Self {
        let task = u64::from_str_radix(&gaps::digest(names), 16).expect("a digest has 48 bits");
        Self { task, number }
    }
}

/// A connector's or task's access to the worker; cheap to clone.
#[derive(Clone, Debug)]
pub struct Context {
    connector: Arc<str>,
    task: u32,
    files: Arc<FileAccess>,
    path_refusal: Arc<OnceLock<String>>,
    report: Arc<Mutex<Report>>,
    warnings: Arc<Mutex<Warnings>>,
    retrying: Arc<Mutex<Option<ConnectError>>>,
    min_retry_delay: Arc<Mutex<Duration>>,
    gaps: GapLedger,
    expects_added_tables: Arc<AtomicBool>,
    catalog: Option<Arc<dyn Catalog>>,
    epoch: Option<TaskEpoch>,
}

impl Context {
    /// A context for this connector's task; for the worker and for tests.
    #[must_use]
    pub fn new(connector: &str, task: u32, files: FileAccess) -> Self {
        Self {
            connector: connector.into(),
            task,
            files: Arc::new(files),
            path_refusal: Arc::default(),
            report: Arc::default(),
            warnings: Arc::default(),
            retrying: Arc::default(),
            min_retry_delay: Arc::default(),
            gaps: GapLedger::default(),
            expects_added_tables: Arc::default(),
            catalog: None,
            epoch: None,
        }
    }

    /// Attaches the worker's catalog; for the worker and for tests.
    #[must_use]
    pub fn with_catalog(self, catalog: Option<Arc<dyn Catalog>>) -> Self {
        Self { catalog, ..self }
    }

    /// The worker's catalog of Iceberg tables; `None` while the worker is not running.
    #[must_use]
    pub fn catalog(&self) -> Option<Arc<dyn Catalog>> {
        self.catalog.clone()
    }

    /// Attaches the epoch of the run that is about to start; for the worker and for tests.
    #[must_use]
    pub fn with_epoch(self, epoch: TaskEpoch) -> Self {
        Self { epoch: Some(epoch), ..self }
    }

    /// The epoch of this run of the task; `None` outside a task.
    #[must_use]
    pub fn epoch(&self) -> Option<TaskEpoch> {
        self.epoch
    }

    /// The connector's name.
    #[must_use]
    pub fn connector_name(&self) -> &str {
        &self.connector
    }

    /// The task's number; 0 outside a task.
    #[must_use]
    pub fn task_id(&self) -> u32 {
        self.task
    }

    /// Checks a path and returns the one to open. Call it in `validate`, and again before opening
    /// any file that a setting names or that was found in a directory.
    ///
    /// # Errors
    /// An error that names the allowed directories.
    pub fn allowed_path(&self, path: impl AsRef<Path>) -> Result<PathBuf> {
        self.files.resolve(path.as_ref()).inspect_err(|error| {
            self.path_refusal.get_or_init(|| error.message().to_owned());
        })
    }

    /// Whether the worker confines connectors to certain directories.
    #[must_use]
    pub fn restricts_files(&self) -> bool {
        *self.files != FileAccess::Unrestricted
    }

    /// The first error that [`Self::allowed_path`] returned, which lets the worker distinguish a
    /// forbidden file path from other validation problems.
    #[must_use]
    pub fn path_refusal(&self) -> Option<&str> {
        self.path_refusal.get().map(String::as_str)
    }

    /// Shows the progress of a snapshot in the task's status; `None` when it is complete.
    pub fn set_progress(&self, progress: Option<Progress>) {
        self.lock().progress = progress;
    }

    /// Shows a number in the task's status, such as `retained_bytes` of a replication slot.
    pub fn set_gauge(&self, name: &'static str, value: i64) {
        self.lock().gauges.insert(name, value);
    }

    /// Removes a number from the status.
    pub fn remove_gauge(&self, name: &str) {
        self.lock().gauges.remove(name);
    }

    /// Adds `amount` to one of the task's gauge metrics. A gauge starts at zero, and keeps its
    /// value when the task is retried after an outage.
    pub fn add_to_gauge(&self, name: &'static str, amount: i64) {
        *self.lock().gauges.entry(name).or_default() += amount;
    }

    /// Reports a warning, which the worker logs once and shows in the task's status.
    pub fn warn(&self, message: impl Into<String>) {
        self.warnings().add(Kind::Other, message.into());
    }

    /// Removes a warning from the task's status, because its cause is gone. It is shown and logged
    /// again if it is reported again.
    pub fn withdraw_warning(&self, message: &str) {
        self.warnings().withdraw(message);
    }

    /// Reports the warnings of a check that the task repeats, and withdraws those of that check's
    /// previous result that it lacks.
    pub fn replace_warnings(&self, check: &'static str, messages: Vec<String>) {
        self.warnings().replace(check, messages);
    }

    /// Reports that data may be missing from the destination, as a gap of the whole connector that
    /// only an acknowledgement ends. [`Self::report_gap`] can name a table, a position and a repair.
    pub fn warn_of_gap(&self, message: impl Into<String>) {
        let message = message.into();
        let kind = format!("warning-{}", gaps::digest(&[&message]));
        let gap = Gap::new(GapSubject::Connector, &kind, message);

        // Only the time distinguishes this loss from an acknowledged one with the same message.
        if !self.gaps.is_open(&gap.id()) {
            self.report_gap(gap.at(format_args!("time {} µs", crate::now_us())));
        }
    }

    /// Reports that changes of a table, or of its topic, are skipped because of `reason`. The worker
    /// tries the gap's repair periodically, until the cause is gone. Call it for each skipped change.
    pub fn report_stopped_table(&self, subject: GapSubject, reason: &ConnectError) {
        let cause = format!(
            "Changes of {} are skipped, while the other tables continue. {}.",
            subject.name(),
            reason.message().trim_end_matches('.')
        );
        let gap = Gap::new(subject, gaps::kinds::STOPPED_TABLE, cause);

        // The repair of an open gap has yet to begin, so it will include this change.
        if self.gaps.state(&gap.id()) != Some(GapState::Open) {
            let gap = gap.repaired_by(gaps::Repair::Verification);
            self.report_gap(gap.at(format_args!("time {} µs", crate::now_us())));
        }
    }

    /// Reports a [gap](crate::gaps). The worker stores it before the offsets of the current call to
    /// the task, also if that call fails.
    pub fn report_gap(&self, gap: Gap) {
        let message = gap.message();
        let is_expected =
            gap.is_of_added_table() && self.expects_added_tables.load(Ordering::Relaxed);
        if self.gaps.report(gap, self.task) && !is_expected {
            self.warnings().log_gap(message);
        }
    }

    /// Whether a crash would lose a reported gap. A sink that keeps its offsets in its destination
    /// does not pass the same records again, so it must not commit until the gap is stored. That is
    /// done by [`confirm_assignment`](crate::PutContext::confirm_assignment), and after each flush.
    #[must_use]
    pub fn has_unstored_gaps(&self) -> bool {
        !self.gaps.unstored().is_empty()
    }

    /// Says whether the worker reads each added table by itself, so that a gap which
    /// [awaits that snapshot](StoredGap::awaits_first_snapshot) is no warning; for the worker.
    pub fn set_expects_added_tables(&self, expects: bool) {
        self.expects_added_tables.store(expects, Ordering::Relaxed);
    }

    /// The connector's gaps in every state, oldest first. A source task has the stored ones when it
    /// starts, and a sink task unless Kafka is slow. The worker forgets the oldest of those that have ended.
    #[must_use]
    pub fn gaps(&self) -> Vec<StoredGap> {
        self.gaps.gaps(|_| true)
    }

    /// The connector's gaps that are neither repaired nor acknowledged, oldest first.
    #[must_use]
    pub fn open_gaps(&self) -> Vec<StoredGap> {
        self.gaps.gaps(GapState::is_open)
    }

    /// The gaps with [`Repair::Task`](gaps::Repair::Task) whose repair this task should begin; call
    /// it in each poll. A request is returned once after each start of the task, until the task
    /// has called [`Self::finish_repair`] and the worker has stored the outcome.
    #[must_use]
    pub fn take_repair_requests(&self) -> Vec<StoredGap> {
        self.gaps.take_requests(self.task)
    }

    /// Reports the outcome of a repair, requested or not, that began when the gap had `revision`.
    /// It has no effect if the gap has occurred again since. Call it no earlier than in the `poll`
    /// that returns the repair's last records: the worker stores it when that batch is committed.
    pub fn finish_repair(&self, id: &str, revision: i64, outcome: RepairOutcome) {
        self.gaps.finish(id, revision, outcome);
    }

    /// Whether the worker repairs a captured table's gap without a request, and writes its changed
    /// rows as updates. A snapshot would then only repeat rows.
    #[must_use]
    pub fn repairs_with_updates(&self) -> bool {
        self.gaps.repairs_with_updates()
    }

    /// Whether the worker replaces each truncate event with deletes for the table's rows. The task
    /// then returns those events, although `skipped.operations` skips them by default.
    #[must_use]
    pub fn replaces_truncates(&self) -> bool {
        self.gaps.replaces_truncates()
    }

    /// The worker's side of the gaps; for the worker and for tests.
    #[must_use]
    pub fn gap_ledger(&self) -> &GapLedger {
        &self.gaps
    }

    /// Warns that a sink has skipped `record`, and names its topic, partition and offset. These
    /// warnings never displace other ones.
    pub fn warn_of_skipped_record(&self, record: &SinkRecord, reason: &str) {
        let offset = record.offset;
        let topic = &record.partition.topic;
        let partition = record.partition.index;
        let message =
            format!("The record at offset {offset} of {topic}-{partition} was skipped. {reason}");
        self.warnings().add(Kind::SkippedRecord, message);
    }

    /// Takes the connector's warnings since the last call, for the worker to log. Includes warnings
    /// that did not fit into the status.
    #[must_use]
    pub fn take_unlogged_warnings(&self) -> Vec<String> {
        self.warnings().take_unlogged()
    }

    /// Reports an outage that the task retries by itself; `None` after the failed step has
    /// succeeded. The worker shows it in the status and applies `errors.retry.timeout`.
    pub fn set_retrying(&self, cause: Option<ConnectError>) {
        *self.retrying.lock().unwrap_or_else(PoisonError::into_inner) = cause;
    }

    /// The error that the task is currently retrying, as set by [`Self::set_retrying`].
    #[must_use]
    pub fn retrying(&self) -> Option<ConnectError> {
        self.retrying.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Makes the worker wait at least `delay` before it retries the call that is about to fail, because
    /// each attempt disturbs the external system.
    pub fn postpone_retry(&self, delay: Duration) {
        *self.min_retry_delay.lock().unwrap_or_else(PoisonError::into_inner) = delay;
    }

    /// Takes the delay that [`Self::postpone_retry`] has set, or zero; for the worker.
    #[must_use]
    pub fn take_min_retry_delay(&self) -> Duration {
        std::mem::take(&mut self.min_retry_delay.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The progress, gauges and warnings that the task has reported so far.
    #[must_use]
    pub fn report(&self) -> Report {
        let mut gaps = self.open_gaps();
        gaps.retain(|gap| gap.task == self.task);
        if self.expects_added_tables.load(Ordering::Relaxed) {
            gaps.retain(|gap| !gap.awaits_first_snapshot());
        }

        let hidden = gaps.len().saturating_sub(MAX_SHOWN);
        let mut warnings = Vec::from_iter(gaps[hidden..].iter().map(|it| it.gap.message()));
        warnings.extend(self.warnings().shown(hidden as u64));
        Report { warnings, gap_warnings: gaps.len() - hidden, ..self.lock().clone() }
    }

    fn warnings(&self) -> MutexGuard<'_, Warnings> {
        self.warnings.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn lock(&self) -> MutexGuard<'_, Report> {
        self.report.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
