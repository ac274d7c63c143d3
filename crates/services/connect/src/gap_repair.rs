//! Repairs gaps by verification. For a source, each verification also writes the differences that
//! it finds. A gap ends only when a verification that began after its latest occurrence has
//! compared its table or topic and found no difference.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Weak};
use std::time::Duration;

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::Plugin;
use headwater_connector_api::gaps::{GapState, GapSubject, Repair, RepairOutcome, StoredGap};
use headwater_connector_api::tables::{CapturedTable, KEYS_MOVED, NEW_TOPIC, RENAMED};
use headwater_host::HttpError;
use headwater_host::platform::verification::{Counts, Report, State};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::sleep;
use tracing::Instrument as _;

use crate::config::ConnectorConfig;
use crate::former_topic::require_consumers_moved;
use crate::java::JavaWorker;
use crate::partial_keys::key_fields;
use crate::pipeline::Pipeline;
use crate::status::LiveStatus;
use crate::store::configs::Configs;
use crate::store::statuses::{RunState, Subject};
use crate::task::verification::{self, OldRecords, shares_prefix, unless_invalid};
use crate::worker::Worker;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
const SINK_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The most verifications of one repair. Each writes a limited number of bytes.
const MAX_ROUNDS: usize = 32;
/// How often a verification may end with an error, as it does if the task reconnects meanwhile,
/// before the repair has failed.
const MAX_ERRORS: usize = 3;
const ERROR_PAUSE: Duration = Duration::from_secs(1);
/// The most notes of a verification that the reason of a failed repair repeats.
const MAX_NOTES: usize = 5;

/// Runs the requested repairs of the connectors whose first task is on this worker.
pub(crate) async fn run(worker: &Arc<Worker>, java: Option<&JavaWorker>) -> ! {
    let mut jobs = JoinSet::new();
    let mut running = BTreeMap::<String, AbortHandle>::new();
    loop {
        sleep(CHECK_INTERVAL).await;
        while jobs.try_join_next().is_some() {}
        running.retain(|_, job| !job.is_finished());

        for (subject, task) in worker.local.all() {
            let Subject::Task(id) = subject else { continue };
            let is_due = id.task == 0
                && is_ready(&task)
                && task.context.open_gaps().iter().any(awaits_verification)
                && !running.contains_key(&id.connector);
            let config = |it: &Configs| Some(Arc::clone(&it.connectors.get(&id.connector)?.config));

            // The repair waits while the Java worker cannot list its connectors.
            if is_due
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
                running.insert(id.connector, jobs.spawn(job.run().instrument(span)));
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
    async fn run(self) {
        // The requests stay stored, so the repair begins again.
        if let Err(error) = self.repair().await {
            tracing::warn!(%error, "the repair of a gap was interrupted");
        }
    }

    async fn repair(&self) -> Result<()> {
        let mut errors = 0;
        let mut old_records = OldRecordsByGap::new();
        for round in 1..=MAX_ROUNDS {
            let passed = self.await_due_gap(&mut old_records).await?;
            // A verification that is already running may have begun before the gaps did.
            self.last_report().await;
            let (gaps, is_forced) =
                self.requested(|gap| !depends_on_consumers(gap) || passed.contains(&revision(gap)));
            let Some(connector) = self.connector().filter(|_| !gaps.is_empty()) else { break };

            let secrets = connector.secrets.clone();
            let verified = self.verify(connector, is_forced).await;
            if verified.is_err() {
                if !self.task.upgrade().is_some_and(|task| is_ready(&task)) {
                    break;
                }
                errors += 1;
                if errors < MAX_ERRORS {
                    sleep(ERROR_PAUSE).await;
                    continue;
                }
            }

            for gap in gaps {
                let new_topic = new_topic(&gap).map(|name| GapSubject::Topic(name.to_owned()));
                let subject = new_topic.as_ref().unwrap_or(&gap.gap.subject);
                let outcome = match &verified {
                    Ok(verified) if gap.gap.kind == KEYS_MOVED && !is_forced => {
                        verified.outcome_of_moved_keys(subject, round < MAX_ROUNDS)
                    }
                    Ok(verified) => verified.outcome(subject, round < MAX_ROUNDS),
                    Err(error) => Some(RepairOutcome::Failed(secrets.scrub(error.message()))),
                };
                if let Some(outcome) = outcome {
                    let revision = (gap.id.as_str(), gap.revision);
                    self.worker.gaps.finish_repair(&self.name, revision, &outcome).await?;
                }
            }
        }
        Ok(())
    }

    /// Waits while the only requested gaps are those of moved keys whose old records a sink has not
    /// passed. Returns the gaps that depend on consumers and can be verified now.
    async fn await_due_gap(&self, known: &mut OldRecordsByGap) -> Result<Vec<Revision>> {
        loop {
            let mut gaps = self.worker.gaps.of(&self.name).unwrap_or_default();
            gaps.retain(awaits_verification);
            let is_running = || self.task.upgrade().is_some_and(|task| is_ready(&task));
            let Some(source) = self.connector().filter(|_| is_running()) else {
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

    /// The gaps to repair next, and whether that repair is forced. Forced ones are repaired apart,
    /// so that their outcome does not depend on the guards.
    fn requested(&self, is_due: impl Fn(&StoredGap) -> bool) -> (Vec<StoredGap>, bool) {
        let stored = self.worker.gaps.of(&self.name).unwrap_or_default();
        let (forced, guarded): (Vec<_>, Vec<_>) = stored
            .into_iter()
            .filter(|gap| awaits_verification(gap) && is_due(gap))
            .partition(|gap| self.worker.gaps.is_forced(&self.name, &gap.id));
        if forced.is_empty() { (guarded, false) } else { (forced, true) }
    }

    /// The connector's settings, unless its tasks still run with earlier ones.
    fn connector(&self) -> Option<ConnectorConfig> {
        let stored = self.worker.configs.table.read(|it| it.connectors.get(&self.name).cloned())?;
        let config = Some(&stored.config).filter(|config| **config == stored.applied_config)?;
        ConnectorConfig::read(&self.worker.config, config).ok()
    }

    async fn verify(&self, connector: ConnectorConfig, is_forced: bool) -> Result<Verified> {
        let is_source = matches!(connector.plugin, Plugin::Source(_));
        if let Some(other) = self.other_writer.as_ref().filter(|_| is_source) {
            return Err(ConnectError::config(format!(
                "Connector {other} has the same topic.prefix, so a repair could delete or \
                 overwrite its keys."
            )));
        }

        let mut tables = None;
        if let Plugin::Source(source) = connector.plugin
            && let Some(source_tables) = source.tables()
        {
            let context = connector.context(&self.worker.config);
            tables = Some(source_tables.list(connector.properties(), &context).await?);
        }
        let partial_keys = self
            .tables_with_partial_keys(&connector, tables.as_deref().unwrap_or_default())
            .await?;

        let cancelled = || ConnectError::retriable("The verification was cancelled.");
        let task = self.task.upgrade().ok_or_else(cancelled)?;
        verification::start(Arc::clone(&self.worker), connector, &task, is_source, is_forced);
        drop(task);

        let report = self.last_report().await.ok_or_else(cancelled)?;
        match &report.error {
            Some(error) => Err(ConnectError::data(error.clone())),
            None => Ok(Verified { report, tables, partial_keys }),
        }
    }

    /// The tables whose records have fewer fields in their key after the transforms.
    async fn tables_with_partial_keys(
        &self,
        connector: &ConnectorConfig,
        tables: &[CapturedTable],
    ) -> Result<Vec<String>> {
        let mut pipeline = Pipeline::new(&self.worker.config, connector)?;
        let mut names = Vec::new();
        for table in tables.iter().filter(|table| key_fields(&table.blank) > 1) {
            let read = unless_invalid(pipeline.read_back(table.blank.clone()).await)?.flatten();
            if read.is_some_and(|it| key_fields(&it.sent) < key_fields(&table.blank)) {
                names.push(table.name.clone());
            }
        }
        Ok(names)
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

/// A completed verification.
struct Verified {
    report: Report,
    /// The tables of a source.
    tables: Option<Vec<CapturedTable>>,
    /// The tables whose key a transform shortens.
    partial_keys: Vec<String>,
}

impl Verified {
    /// Like [`Verified::outcome`], but an equal topic does not suffice if a transform shortens the
    /// key. Right after a column has joined a primary key, the former one is still unique.
    fn outcome_of_moved_keys(
        &self,
        subject: &GapSubject,
        may_repeat: bool,
    ) -> Option<RepairOutcome> {
        let outcome = self.outcome(subject, may_repeat)?;
        match subject {
            GapSubject::Table(name) if self.partial_keys.contains(name) => {
                Some(RepairOutcome::Failed(format!(
                    "A transform omits a column of the primary key of {name} from the records' \
                     key, so rows can replace each other. Change the transform, or force the repair \
                     if the shorter key stays unique."
                )))
            }
            _ => Some(outcome),
        }
    }

    /// What the verification means for a gap. `None` if it has written repairs, which another
    /// verification must confirm.
    fn outcome(&self, subject: &GapSubject, may_repeat: bool) -> Option<RepairOutcome> {
        let counts = self.counts_of(subject);
        let total = |count: fn(&Counts) -> u64| counts.iter().copied().map(count).sum::<u64>();
        let differences = total(|it| it.missing + it.extra + it.different);
        let is_compared = !counts.is_empty()
            && counts.iter().all(|it| it.not_compared == it.changing)
            && counts.iter().all(|it| it.equal > 0 || it.not_compared == 0);

        let verdict = match differences {
            0 if is_compared => return Some(RepairOutcome::Repaired),
            0 => "The verification could not compare the data.".to_owned(),
            _ if may_repeat && total(|it| it.repaired) > 0 => return None,
            _ => format!("Differences remain: {differences}."),
        };
        let notes = self.report.notes.iter().take(MAX_NOTES);
        Some(RepairOutcome::Failed(notes.fold(verdict, |text, note| format!("{text} {note}"))))
    }

    /// The counts of the destinations that hold a subject's data; none if it was not compared.
    fn counts_of(&self, subject: &GapSubject) -> Vec<&Counts> {
        let destinations = &self.report.destinations;
        let only = |name: &str| destinations.get(name).map(|counts| vec![counts]);
        let all = || Vec::from_iter(destinations.values());

        match (subject, &self.tables) {
            // The table's topic is missing from the report if a transform renames it.
            (GapSubject::Table(name), Some(tables)) => tables
                .iter()
                .find(|table| table.name == *name && table.obstacle.is_none())
                .map(|table| only(&table.blank.topic).unwrap_or_else(all))
                .unwrap_or_default(),
            (GapSubject::Topic(name), Some(_)) | (GapSubject::Table(name), None) => {
                only(name).unwrap_or_default()
            }
            (_, Some(tables)) if tables.iter().any(|it| it.obstacle.is_some()) => Vec::new(),
            _ => all(),
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::{Record, SchemaAndValue};

    use super::*;

    #[test]
    fn a_gap_ends_only_if_its_own_data_was_compared_and_is_equal() {
        let table = |name: &str, obstacle| CapturedTable {
            name: name.to_owned(),
            obstacle,
            blank: Record::new(name, SchemaAndValue::NULL, SchemaAndValue::NULL),
            placeholders: None,
            deletion: Vec::new(),
        };
        let mut report = Report::default();
        for (name, counts) in [
            ("equal", Counts { equal: 2, not_compared: 1, changing: 1, ..Counts::default() }),
            ("omitted", Counts { equal: 2, not_compared: 1, ..Counts::default() }),
            ("unread", Counts { not_compared: 1, ..Counts::default() }),
            ("written", Counts { extra: 1, repaired: 1, ..Counts::default() }),
            ("guarded", Counts { extra: 3, ..Counts::default() }),
        ] {
            report.destinations.insert(name.to_owned(), counts);
        }
        let mut tables = Vec::from_iter(report.destinations.keys().map(|name| table(name, None)));
        tables.push(table("keyless", Some("it has no key")));
        let verified =
            Verified { report, tables: Some(tables), partial_keys: vec!["equal".to_owned()] };

        let failed = |reason: &str| Some(RepairOutcome::Failed(reason.to_owned()));
        let uncompared = failed("The verification could not compare the data.");
        for (name, may_repeat, expected) in [
            ("equal", true, Some(RepairOutcome::Repaired)),
            ("written", true, None),
            ("written", false, failed("Differences remain: 1.")),
            ("guarded", true, failed("Differences remain: 3.")),
            ("unread", true, uncompared.clone()),
            ("omitted", true, uncompared.clone()),
            ("keyless", true, uncompared.clone()),
            ("dropped", true, uncompared.clone()),
        ] {
            let subject = GapSubject::Table(name.to_owned());
            assert_eq!(verified.outcome(&subject, may_repeat), expected, "{name}");
        }
        assert_eq!(verified.outcome(&GapSubject::Connector, true), uncompared);

        let moved =
            |name: &str| verified.outcome_of_moved_keys(&GapSubject::Table(name.into()), true);
        assert!(
            matches!(moved("equal"), Some(RepairOutcome::Failed(why)) if why.contains("omits"))
        );
        assert_eq!(moved("guarded"), failed("Differences remain: 3."));
    }
}
