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
use crate::error::{Condition, Error, ValueError};
use crate::format::internal::read_row;
use crate::host::{Host, ProcessingError, ProcessingErrorKind};
use crate::value::{Row, Value};

pub(super) const STORE_NAME: &str = "failures";

const SUMMARY_KEY: [u8; 1] = [0];
const FAILURES_PREFIX: [u8; 1] = [1];
pub(super) const HELD_PREFIX: [u8; 1] = [2];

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

/// Whether a view's topic has the result of all the input that the view has committed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Completeness {
    #[default]
    Complete,
    Failed(ViewFailures),
    /// The failures have ended, and the topic has only some of the changes since they began.
    Recovering,
}

impl ViewFailures {
    /// The key in [`ViewFailures::topic`] whose last value has the error of the example.
    pub const ERROR_KEY: [u8; 2] = [0, 1];

    /// The topic whose last value describes the failures of the view with this application id.
    pub fn topic(application_id: &str) -> String {
        format!("{application_id}-{STORE_NAME}-changelog")
    }

    /// Reads a value of [`ViewFailures::ERROR_KEY`]. It quotes the row.
    pub fn decode_error(value: &[u8]) -> Option<Error> {
        let error = Error::new(read_row(value).ok()?.first()?.as_str()?);

        // A retraction repeats the text of its failure, so that never changes, and has no kind.
        let division = ValueError::division_by_zero();
        Some(match error.message.starts_with(&division.to_string()) {
            true => error.with_cause(division),
            false => error.with_cause(Condition::UnusableRecord),
        })
    }
}

impl Completeness {
    /// Reads the last value of [`ViewFailures::topic`].
    pub fn decode(value: &[u8]) -> Result<Completeness, ValueError> {
        match &read_row(value)?[..] {
            [Value::BigInt(0), Value::Boolean(true)] => Ok(Completeness::Recovering),
            [Value::BigInt(0), _] => Ok(Completeness::Complete),
            [Value::BigInt(count), Value::String(example)] => {
                Ok(Completeness::Failed(ViewFailures {
                    count: *count,
                    example: example.to_string(),
                }))
            }
            _ => Err(ValueError::malformed("It is no summary of a view's failures.")),
        }
    }
}

pub(super) fn count(cx: &mut Context<'_, '_>, store: Store) -> Outcome<i64> {
    let summary = store.get(cx, &SUMMARY_KEY.into())?;
    Ok(summary.and_then(|row| row.first()?.as_i64()).unwrap_or(0))
}

pub(super) fn has_held(cx: &mut Context<'_, '_>, store: Store) -> Outcome<bool> {
    Ok(multiset::Scan::new(store, &HELD_PREFIX, 1).next(cx)?.is_some())
}

/// The subject and the error of the failure that serves as the example; empty without failures.
fn first_failure(cx: &mut Context<'_, '_>, store: Store) -> Outcome<Row> {
    Ok(multiset::first_rows(cx, store, &FAILURES_PREFIX, 1)?.concat())
}

/// Writes the summary, with `added` further failures. It must follow every other write to the
/// store.
pub(super) fn summarize(cx: &mut Context<'_, '_>, store: Store, added: i64) -> Outcome {
    let total = sum(count(cx, store)?, added)?;
    let example = match first_failure(cx, store)?.into_iter().next() {
        Some(subject) => subject,
        None => has_held(cx, store)?.then_some(true).into(),
    };
    store.put(cx, &SUMMARY_KEY.into(), vec![total.into(), example])
}

#[derive(Clone)]
pub(super) struct FailureLog {
    store: Store,
    /// The view's topic. A log entry without one would count as a warning that never ends.
    topic: Option<String>,
    host: Arc<dyn Host>,
    /// The failures at the last punctuation, and whether each has been logged.
    seen: BTreeMap<Row, bool>,
    /// Whether [`ViewFailures::ERROR_KEY`] is written, which an earlier release would not update.
    pub stores_error: bool,
}

impl FailureLog {
    pub fn new(store: Store, topic: Option<String>, host: &Arc<dyn Host>) -> FailureLog {
        FailureLog { store, topic, host: host.clone(), seen: BTreeMap::new(), stores_error: false }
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
        let mut added = 0;
        for (failure, count) in record.value.unwrap_or_default().failures {
            multiset::add(cx, self.store, &FAILURES_PREFIX, &failure, count)?;
            added = sum(added, count)?;
        }

        if self.stores_error {
            let key = ViewFailures::ERROR_KEY.into();
            match first_failure(cx, self.store)?.pop() {
                Some(error) => self.store.put(cx, &key, vec![error])?,
                None => self.store.delete(cx, &key)?,
            }
        }
        summarize(cx, self.store, added)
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
