//! The state of each persistent query on this server.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use headwater_host::metrics_text::{Kind, Text};
use headwater_host::platform::RecordLocation;
use headwater_sql::TableStore;
use headwater_streams::Running;
use headwater_streams::topology::{Cause, UnusableRecord};

use crate::mutex::lock;

/// How long a query's skipped records are reported as a problem after their committed count last
/// grew. The count never decreases, so the warning would otherwise never clear.
const SKIP_WARNING_TIME: Duration = Duration::from_secs(3_600);

/// The last bad record that a query failed on and the last one that it skipped, and whether it is
/// still skipping records.
#[derive(Clone, Default)]
pub(crate) struct BadRecordHistory {
    pub failed: Option<RecordLocation>,
    pub cause_of_failure: Option<Cause>,
    pub skipped: Option<RecordLocation>,
    /// The committed total of bad records that the query has skipped on all servers, and when this
    /// server first observed that total.
    committed: Option<(u64, Instant)>,
}

/// The runtime state of one persistent query on this server: its streams application, table store,
/// last error and bad record counts.
#[derive(Clone, Default)]
pub(crate) struct Instance {
    pub running: Option<Arc<Running>>,
    pub table: Option<TableStore>,
    /// The query's last error, kept until it runs again.
    pub error: Option<String>,
    /// Whether the query stays stopped until a user acts.
    pub is_error_permanent: bool,
    /// Whether the instance has joined its group and started its tasks at least once.
    pub has_started: bool,
    /// Whether a SELECT has waited for the query's backlog since it was started, altered or resumed.
    pub is_past_backlog: bool,
    unusable_records: BTreeMap<Cause, u64>,
    pub bad_records: BadRecordHistory,
    /// The warnings since the query's last start.
    pub warning_counts: Arc<crate::diagnostics::warnings::WarningCounts>,
    pub written_schema_check: crate::diagnostics::warnings::SchemaCheck,
    pub registered_schema_check: crate::diagnostics::warnings::SchemaCheck,
}

/// The Streams instances of this server's persistent queries, by application id. An entry exists
/// from before the instance starts until it has stopped.
#[derive(Default)]
pub(crate) struct Instances(Mutex<BTreeMap<String, Instance>>);

impl Instances {
    pub(crate) fn get(&self, application: &str) -> Option<Instance> {
        lock(&self.0).get(application).cloned()
    }

    pub(crate) fn update(&self, application: &str, change: impl FnOnce(&mut Instance)) {
        change(lock(&self.0).entry(application.to_owned()).or_default());
    }

    pub(crate) fn remove(&self, application: &str) {
        lock(&self.0).remove(application);
    }

    pub(crate) fn is_past_backlog(&self, application: &str) -> bool {
        lock(&self.0).get(application).is_some_and(|it| it.is_past_backlog)
    }

    pub(crate) fn note_past_backlog(&self, application: &str) {
        if let Some(instance) = lock(&self.0).get_mut(application) {
            instance.is_past_backlog = true;
        }
    }

    pub(crate) fn count_unusable(&self, application: &str, cause: Cause) {
        if let Some(instance) = lock(&self.0).get_mut(application) {
            *instance.unusable_records.entry(cause).or_default() += 1;
        }
    }

    pub(crate) fn write_metrics(&self, text: &mut Text) {
        const SKIPPED: &str = "headwater_sql_query_skipped_records_total";
        const PROCESSED: &str = "headwater_sql_query_processed_records_total";
        const WARNINGS: &str = "headwater_sql_query_warnings_total";
        const FAILED: &str = "headwater_sql_query_failed";

        let instances = lock(&self.0).clone();
        text.family(
            PROCESSED,
            Kind::Counter,
            "Records that a persistent query has read on this server since its start.",
        );
        for (query, running) in
            instances.iter().filter_map(|(query, it)| Some((query, it.running.as_ref()?)))
        {
            text.sample(PROCESSED, &[("query", query)], running.metrics().processed_records);
        }

        text.family(
            SKIPPED,
            Kind::Counter,
            "Records that a persistent query could not use on this server.",
        );
        for (query, instance) in &instances {
            for (cause, count) in &instance.unusable_records {
                text.sample(SKIPPED, &[("query", query), ("cause", cause.name())], *count);
            }
        }

        text.family(
            WARNINGS,
            Kind::Counter,
            "Values that a persistent query could not read, compute or write exactly on this server.",
        );
        for (query, instance) in &instances {
            text.sample(WARNINGS, &[("query", query)], instance.warning_counts.total());
        }

        text.family(
            FAILED,
            Kind::Gauge,
            "1 for a persistent query that has failed and does not run again yet.",
        );
        for (query, instance) in &instances {
            text.sample(FAILED, &[("query", query)], instance.error.is_some());
        }
    }

    pub(crate) fn note_bad_record(
        &self,
        application: &str,
        unusable: &UnusableRecord,
        decision: ControlFlow<()>,
    ) {
        let record = &unusable.record;
        // Omit the location if there is no source record, as for the result of a closed window.
        let location = (!record.topic.is_empty())
            .then(|| RecordLocation::new(&record.topic, record.partition, record.offset));
        if let Some(instance) = lock(&self.0).get_mut(application) {
            match decision {
                ControlFlow::Break(()) => {
                    instance.bad_records.failed = location;
                    instance.bad_records.cause_of_failure = Some(unusable.cause);
                }
                ControlFlow::Continue(()) => instance.bad_records.skipped = location,
            }
        }
    }

    /// Stores a query's committed total of skipped bad records, and returns whether that total has
    /// grown recently.
    pub(crate) fn observe_skipped(&self, application: &str, count: u64) -> bool {
        let mut instances = lock(&self.0);
        let Some(instance) = instances.get_mut(application) else { return false };
        let committed = &mut instance.bad_records.committed;
        committed.take_if(|(known, _)| *known != count);
        let (_, since) = committed.get_or_insert((count, Instant::now()));
        count > 0 && since.elapsed() < SKIP_WARNING_TIME
    }
}
