//! Runs the stored checks. A new snapshot or a switch-over of a database is usually harmless, so it
//! becomes a gap only if a comparison finds a loss or cannot exclude one.

use std::sync::{Arc, Weak};
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::kinds::{DESTINATION_REPLACED, FORMER_KEYS, LOST_LOG};
use headwater_connector_api::gaps::{Gap, GapState, GapSubject, StoredGap};
use headwater_connector_api::now_us;
use headwater_host::platform::verification::Report;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::{CHECK_INTERVAL, Job, back_off};
use crate::capture::may_be_summed;
use crate::config::ConnectorConfig;
use crate::store::checks::{Check, CheckKind};
use crate::task::table_topics::{repairable_gap, tombstone_retention_ms, topic_settings};
use crate::task::verification::{PassRequest, count_lost_writes, run_pass};

/// The least pause between two rounds of checks, unless a new one is requested.
const MIN_PAUSE: Duration = Duration::from_secs(10);
/// The pause is also this many times as long as the round, which bounds the load on the database.
const PAUSE_FACTOR: u32 = 10;
const FIRST_INTERVAL_MS: i64 = 60_000;
/// The longest time for which a deleted row stays in a topic under its former key.
const MAX_INTERVAL_MS: i64 = 24 * 3_600_000;

#[derive(Default)]
struct Finding {
    /// The evidence of the gap, as a full sentence.
    evidence: Option<String>,
    is_repeated: bool,
    /// Whether some data could not be compared, such as a table without a key.
    is_incomplete: bool,
}

impl Job {
    pub(super) async fn run_checks(&self) {
        let began = tokio::time::Instant::now();
        let checks = self.worker.offsets.checks(&self.name);
        for check in &checks {
            // The request stays stored, so the check begins again.
            if let Err(error) = self.run_check(check).await {
                tracing::info!(%error, "a check for a gap was interrupted");
            }
        }

        // A load balancer can lead to another server each time, so that check keeps its pause.
        let is_known = |new: &Check| {
            new.kind == CheckKind::Destination
                || checks.iter().any(|it| (&it.kind, it.since_ms) == (&new.kind, new.since_ms))
        };
        let until_changed = async {
            while self.task.strong_count() > 0
                && self.worker.offsets.checks(&self.name).iter().all(is_known)
            {
                sleep(CHECK_INTERVAL).await;
            }
        };
        let _ = timeout(MIN_PAUSE.max(began.elapsed() * PAUSE_FACTOR), until_changed).await;
    }

    async fn run_check(&self, check: &Check) -> Result<()> {
        let (store, mut gap) = (&self.worker.offsets, suspected_gap(&check.kind, &self.name));
        let began_ms = now_us() / 1000;
        let connector = self.connector().ok_or_else(not_ready)?;
        if let CheckKind::FormerKeys(topic) = &check.kind {
            let earlier = self
                .worker
                .gaps
                .of(&self.name)
                .unwrap_or_default()
                .into_iter()
                .find(|it| it.id == gap.id() && it.revision >= check.since_ms);
            let admin = self.worker.connector_admin(&connector)?;
            let settings = topic_settings(&admin, topic).await?;

            // Each tombstone is seen before it expires.
            match (earlier.map(|it| it.state), tombstone_retention_ms(&settings)) {
                (Some(GapState::Acknowledged), _) | (_, None) => {
                    return store.finish_check(&self.name, check, None).await;
                }
                (None | Some(GapState::Repaired), Some(ms))
                    if began_ms - check.checked_ms >= interval_ms(check, ms, &connector) => {}
                _ => return Ok(()),
            }
        }

        let mut errors = 0;
        let finding = loop {
            match self.compare(check, &gap).await {
                Ok(finding) => break finding,
                Err(_) if self.connector().is_none() => return Err(not_ready()),
                Err(error) if back_off(&error, &mut errors).await => {}
                Err(error) => {
                    let evidence = format!(
                        "A comparison has failed: {}",
                        connector.secrets.scrub(error.message())
                    );
                    let is_repeated = matches!(check.kind, CheckKind::FormerKeys(_));
                    break Finding { evidence: Some(evidence), is_repeated, is_incomplete: true };
                }
            }
        };

        tracing::info!(kind = gap.kind, evidence = finding.evidence, "a check has ended");
        if let Some(evidence) = finding.evidence {
            gap.cause = format!("{} {evidence}", gap.cause);
            self.store_gap(gap).await?;
        } else if finding.is_incomplete
            && let Some(task) = self.task.upgrade()
        {
            task.context.warn(format!(
                "{} Not all data could be checked for a loss. For the details, run: headwater \
                 connectors verify {}",
                gap.cause, self.name
            ));
        }
        store.finish_check(&self.name, check, finding.is_repeated.then_some(began_ms)).await
    }

    async fn compare(&self, check: &Check, gap: &Gap) -> Result<Finding> {
        let connector = self.connector().ok_or_else(not_ready)?;
        let (worker, task) = (Arc::clone(&self.worker), Weak::clone(&self.task));
        if matches!(check.kind, CheckKind::Destination | CheckKind::Replay) {
            let (count, is_incomplete) = count_lost_writes(worker, connector, Some(task)).await?;
            let evidence = (count > 0).then(|| format!("{count} rows differ from their records."));
            return Ok(Finding { evidence, is_repeated: false, is_incomplete });
        }
        // The other connector's keys would count as deleted rows.
        if self.other_writer.is_some() {
            return Ok(Finding::default());
        }

        let (report, progress) = watch::channel(Report::default());
        let gap = &StoredGap::new(gap.clone(), 0, check.since_ms);
        let request =
            PassRequest { gap, is_forced: false, skips_unreadable: false, report, written: None };
        let pass = run_pass(worker, connector, task, request).await?;

        Ok(Finding {
            evidence: pass.affected_topic.map(|topic| {
                format!("The consumers of {topic} may keep rows that its table no longer has.")
            }),
            is_repeated: pass.oldest_retained_ms.is_some_and(|ms| ms <= check.since_ms),
            is_incomplete: progress.borrow().omissions > 0,
        })
    }

    /// Reports a gap through the task, and waits until it is stored.
    async fn store_gap(&self, gap: Gap) -> Result<()> {
        let context =
            || Ok::<_, ConnectError>(self.task.upgrade().ok_or_else(not_ready)?.context.clone());
        let id = gap.id();
        context()?.report_gap(gap);

        while context()?.gap_ledger().unstored().iter().any(|it| it.id == id) {
            sleep(CHECK_INTERVAL).await;
        }
        Ok(())
    }
}

/// The time between two checks for former keys. The repair of a source of SQL leaves only the rows
/// that changed meanwhile, so its checks begin soon and usually end after the first.
fn interval_ms(check: &Check, tombstone_retention_ms: i64, connector: &ConnectorConfig) -> i64 {
    let interval_ms = match may_be_summed(connector) {
        true => MAX_INTERVAL_MS,
        false => (check.checked_ms - check.since_ms).clamp(FIRST_INTERVAL_MS, MAX_INTERVAL_MS),
    };
    interval_ms.min(tombstone_retention_ms / 2)
}

fn suspected_gap(kind: &CheckKind, connector: &str) -> Gap {
    match kind {
        CheckKind::EarlierRecords => {
            let cause = "The connector has started without an offset, but its topics had records.";
            repairable_gap(GapSubject::Connector, LOST_LOG, cause.to_owned())
        }
        CheckKind::Destination => {
            let cause =
                "The sink's database has another identity, as after a failover or a restore.";
            repairable_gap(GapSubject::Connector, DESTINATION_REPLACED, cause.to_owned())
                .with_remedy(format!(
                    "To write the rows again, stop the connector and reset its offsets. To list \
                     them, run: headwater connectors verify {connector}"
                ))
        }
        CheckKind::Replay => {
            let cause = "The sink has read a topic whose keys have moved to other partitions, so it \
                         can have applied their earlier records last.";
            repairable_gap(GapSubject::Connector, FORMER_KEYS, cause.to_owned()).with_remedy(
                format!(
                    "Take an incremental snapshot of the source's table, run headwater connectors \
                     prune {connector}, and then repair this gap."
                ),
            )
        }
        CheckKind::FormerKeys(topic) => {
            let cause = format!(
                "The keys of {topic} have moved, so a tombstone does not remove their earlier records."
            );
            repairable_gap(GapSubject::Topic(topic.clone()), FORMER_KEYS, cause)
                .with_remedy("Its repair writes tombstones for the former keys of deleted rows.")
        }
    }
}

fn not_ready() -> ConnectError {
    ConnectError::retriable("The task does not run.")
}
