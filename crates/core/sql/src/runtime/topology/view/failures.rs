//! Keeps the rows that a view cannot compute now.
//!
//! The store has one partition, and each change ends by writing a summary. So the last record of
//! its changelog tells every server whether the view is complete, also while the query does not
//! run.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_topology::{Processor, Record, Schedule, millis};

use super::changes::{Changes, Context, Outcome, sum};
use super::multiset::{self, Store};
use crate::error::ValueError;
use crate::format::internal::read_row;
use crate::host::{Host, ProcessingError, ProcessingErrorKind};
use crate::value::{Row, Value};

pub(super) const STORE_NAME: &str = "failures";

const SUMMARY_KEY: [u8; 1] = [0];
const FAILURES_PREFIX: [u8; 1] = [1];

/// A failure is logged once it has lasted this long, because it may belong to a state that exists
/// only between two changes.
const LOG_INTERVAL_MS: u64 = 2_000;
const MAX_LOGGED_FAILURES: usize = 20;

/// The rows that a materialized view cannot compute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViewFailures {
    pub count: i64,
    /// What fails for one of the rows, such as an expression. It quotes no data.
    pub example: String,
}

impl ViewFailures {
    /// The topic whose last value describes the failures of the view with this application id.
    pub fn topic(application_id: &str) -> String {
        format!("{application_id}-{STORE_NAME}-changelog")
    }

    /// Reads the last value of [`ViewFailures::topic`]; `None` if the view has no failures.
    pub fn decode(value: &[u8]) -> Result<Option<ViewFailures>, ValueError> {
        match &read_row(value)?[..] {
            [Value::BigInt(0), _] => Ok(None),
            [Value::BigInt(count), Value::String(example)] => {
                Ok(Some(ViewFailures { count: *count, example: example.to_string() }))
            }
            _ => Err(ValueError::malformed("It is no summary of a view's failures.")),
        }
    }
}

#[derive(Clone)]
pub(super) struct FailureLog {
    store: Store,
    /// The view's topic. A log entry without one would count as a warning that never ends.
    topic: Option<String>,
    host: Arc<dyn Host>,
    /// The failures at the last punctuation, and whether each has been logged.
    seen: BTreeMap<Row, bool>,
}

impl FailureLog {
    pub fn new(store: Store, topic: Option<String>, host: &Arc<dyn Host>) -> FailureLog {
        FailureLog { store, topic, host: host.clone(), seen: BTreeMap::new() }
    }
}

impl Processor<Vec<u8>, Changes> for FailureLog {
    type Key = Vec<u8>;
    type Value = Changes;

    fn init(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        cx.schedule_maintenance(millis(LOG_INTERVAL_MS));
        Ok(())
    }

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let summary = self.store.get(cx, &SUMMARY_KEY.into())?;
        let mut total = summary.and_then(|row| row.first()?.as_i64()).unwrap_or(0);
        for (failure, count) in record.value.unwrap_or_default().failures {
            multiset::add(cx, self.store, &FAILURES_PREFIX, &failure, count)?;
            total = sum(total, count)?;
        }

        let first = multiset::first_rows(cx, self.store, &FAILURES_PREFIX, 1)?.concat();
        self.store.put(cx, &SUMMARY_KEY.into(), vec![total.into(), first.first().cloned().into()])
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, _: Schedule) -> Outcome {
        let mut current =
            multiset::first_rows(cx, self.store, &FAILURES_PREFIX, MAX_LOGGED_FAILURES)?;
        current.dedup();

        let earlier = std::mem::take(&mut self.seen);
        for failure in current {
            let is_logged = earlier.get(&failure);
            if let (Some(false), [Value::String(subject), Value::String(details)]) =
                (is_logged, &failure[..])
            {
                self.host.log(ProcessingError {
                    kind: ProcessingErrorKind::Processing,
                    message: format!("The view cannot compute {subject}: {details}"),
                    topic: self.topic.clone(),
                });
            }
            self.seen.insert(failure, is_logged.is_some());
        }
        Ok(())
    }
}
