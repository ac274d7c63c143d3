//! `headwater.schema.validation`: a topic refuses batches whose records do not fit their registered
//! schemas.
//!
//! The broker does not parse schemas itself: the program that starts the node supplies a
//! [`RecordValidator`], to which `schemas_follower` passes the records of the schemas topic. This
//! module runs the validator on dedicated threads, started on first use. `api/ordered_appends.rs`
//! keeps each connection's batches in order during validation.
//!
//! Before a batch is rejected for an unknown schema id, the validator reads all records that were
//! committed to the schemas topic when the batch arrived. While that topic cannot be read, such a
//! batch gets a retriable error.

use std::cell::RefCell;
use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use headwater_base::Offset;
use headwater_base::config::SubjectNameStrategy;
use headwater_base::error_code::ErrorCode;
use headwater_records::validate::decompressed_limit;
use headwater_records::{BatchView, Record, RecordError, Scratch, validate_in_place};
use headwater_runtime::sync::{Permit, Permits, mpsc, oneshot};
use headwater_runtime::{IoPool, Runtime, exempt};
use headwater_storage::partition::{Partition, Refused};

use crate::corrupt_batch::CorruptBatch;

/// The limit on the total size of batches that wait for schema validation. A single larger batch is
/// counted as exactly this size.
const MAX_WAITING_BYTES: u64 = 128 << 20;
/// The minimum size charged for a batch that awaits validation, which bounds the number of waiting
/// batches.
const MIN_BATCH_BYTES: u64 = 4 << 10;
const MAX_WAITING_BATCHES: usize = (MAX_WAITING_BYTES / MIN_BATCH_BYTES) as usize;
/// The time limit for validating one batch. The validator itself limits only the work per record.
const MAX_BATCH_TIME: Duration = Duration::from_secs(5);
/// The maximum number of record errors reported for one rejected batch.
const MAX_RECORD_ERRORS: usize = 100;
/// The size limit of a validation error message. It can quote names from a schema, and a string in
/// a Produce response has at most 32,767 bytes.
const MAX_MESSAGE_BYTES: usize = 1000;
/// The maximum size of the record decompression buffer that a thread keeps for reuse.
const MAX_KEPT_BUFFER_BYTES: usize = 4 << 20;

/// Validates records against the registered schemas. Its functions may run for a long time, and a
/// panic in them does not stop the node.
pub trait RecordValidator: Debug + Send + Sync {
    /// The name of the topic that stores the schemas, in partition 0.
    fn schemas_topic(&self) -> &str;

    /// Forgets all records of the schemas topic.
    fn reset(&self);

    /// Applies the next record of the schemas topic.
    fn apply(&self, record: &Record<'_>);

    /// Creates the check for one batch's records, against the currently known schemas.
    fn begin<'a>(
        &'a self,
        topic: &'a str,
        strategy: SubjectNameStrategy,
    ) -> Box<dyn BatchCheck + 'a>;
}

/// Validates the records of one batch against their schemas. Created by [`RecordValidator::begin`].
pub trait BatchCheck {
    /// Validates the next record.
    fn check(&mut self, record: &Record<'_>) -> Result<(), Violation>;
}

/// Why a record is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Violation {
    /// The record's schema is not registered, or not for this topic. A newer record of the schemas
    /// topic could change that.
    Unregistered(String),
    /// The record has no schema id, or does not match its schema.
    Invalid(String),
}

/// A broker's schema validation state. If no validator is installed, topics that enable validation
/// reject all batches.
#[derive(Default)]
pub(crate) struct SchemaValidation(OnceLock<Arc<Installed>>);

/// A request to read the schemas topic up to its current end offset. The channel receives the
/// result.
pub(crate) type CatchUp = oneshot::Sender<Result<(), CatchUpError>>;

/// A [`CatchUp`] request failed.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the topic {topic} cannot be read ({cause})")]
pub(crate) struct CatchUpError {
    pub(crate) topic: String,
    pub(crate) cause: ReadError,
}

/// Why the schemas topic cannot be read.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum ReadError {
    #[error(transparent)]
    Threads(#[from] NoThreads),
    #[error("{}", .0.name())]
    Fetch(ErrorCode),
    #[error("a batch after offset {from} is damaged: {cause}")]
    Corrupt { from: Offset, cause: CorruptBatch },
    #[error("the leader has no records at offset {0}")]
    NoRecords(Offset),
}

/// The thread pool for validation could not be started.
#[derive(Clone, Debug, thiserror::Error)]
#[error("its threads could not be started")]
pub(crate) struct NoThreads;

pub(crate) struct Installed {
    pub(crate) validator: Arc<dyn RecordValidator>,
    threads: OnceLock<Option<IoPool>>,
    waiting_bytes: Permits,
    /// The channel for asking the reader task of the schemas topic to catch up with the log end.
    catch_ups: mpsc::Sender<CatchUp>,
    /// Whether the schema validator has finished its initial read of the schemas topic.
    pub(crate) is_loaded: AtomicBool,
}

/// A batch's reservation in the size-limited queue for schema validation.
pub(crate) struct Admission {
    installed: Arc<Installed>,
    strategy: SubjectNameStrategy,
    _bytes: Permit,
}

enum Verdict {
    Valid,
    Refused(Refused),
    /// The record's schema is not in the broker's copy of the registered schemas. The record is
    /// rejected only if that copy is up to date; otherwise it is checked again.
    Unregistered(Refused),
}

thread_local! {
    static BUFFERS: RefCell<(Scratch, Vec<u8>)> = RefCell::new((Scratch::new(), Vec::new()));
}

fn refused(code: ErrorCode, message: String) -> Refused {
    Refused { message: Some(message), ..Refused::code(code) }
}

/// Rejects a batch with NOT_ENOUGH_REPLICAS: all producers retry it, and know that nothing was
/// written.
fn retry_later(cause: &str) -> Refused {
    refused(ErrorCode::NotEnoughReplicas, format!("The batch cannot be validated now: {cause}."))
}

impl SchemaValidation {
    /// Installs the validator. Also returns the queue of catch-up requests for the task that reads
    /// the schemas topic.
    pub(crate) fn install(
        &self,
        validator: Arc<dyn RecordValidator>,
    ) -> (Arc<Installed>, mpsc::Receiver<CatchUp>) {
        let (catch_ups, requests) = mpsc::channel(MAX_WAITING_BATCHES);
        let waiting_bytes = Permits::new(MAX_WAITING_BYTES);
        let is_loaded = AtomicBool::new(false);
        let installed =
            Installed { validator, threads: OnceLock::new(), waiting_bytes, catch_ups, is_loaded };
        (Arc::clone(self.0.get_or_init(|| Arc::new(installed))), requests)
    }

    /// Admits a batch to the validation queue; `None` if the batch needs no validation.
    pub(crate) fn admit(
        &self,
        partition: &Partition,
        bytes: usize,
    ) -> Result<Option<Admission>, Refused> {
        let Some(strategy) = partition.schema_validation() else { return Ok(None) };
        let Some(installed) = self.0.get() else {
            let message = "The topic has headwater.schema.validation=reject, but this build cannot \
                           validate records.";
            return Err(refused(ErrorCode::PolicyViolation, message.to_owned()));
        };
        // Never validate the schemas topic itself: its records have no schemas, and the registry
        // must be able to write them.
        if partition.name.topic == installed.validator.schemas_topic() {
            return Ok(None);
        }
        let place = installed
            .waiting_bytes
            .try_acquire((bytes as u64).clamp(MIN_BATCH_BYTES, MAX_WAITING_BYTES));
        let place = place.ok_or_else(|| retry_later("too many batches wait for validation"))?;
        Ok(Some(Admission { installed: Arc::clone(installed), strategy, _bytes: place }))
    }
}

impl Installed {
    pub(crate) fn threads(&self, runtime: &Runtime) -> Result<&IoPool, NoThreads> {
        let start =
            || runtime.io_pool("validation", runtime.cores().max(2), MAX_WAITING_BATCHES).ok();
        self.threads.get_or_init(start).as_ref().ok_or(NoThreads)
    }

    async fn catch_up(&self) -> Result<(), Refused> {
        let (reply, outcome) = oneshot::channel();
        // Ignore a failed send: if the schemas topic reader has ended, the closed reply channel
        // reports the error.
        let _ = self.catch_ups.send(reply).await;
        outcome
            .await
            .map_err(|_| retry_later("the broker is stopping"))?
            .map_err(|cause| retry_later(&cause.to_string()))
    }
}

impl Admission {
    /// Runs schema validation on a produced batch, and returns the batch if it may be appended.
    /// `version` is the Produce request's version.
    pub(crate) async fn validate(
        &self,
        runtime: &Runtime,
        partition: &Arc<Partition>,
        version: i16,
        mut batch: Vec<u8>,
    ) -> Result<Vec<u8>, Refused> {
        let threads =
            self.installed.threads(runtime).map_err(|cause| retry_later(&cause.to_string()))?;
        let mut is_up_to_date = !self.installed.is_loaded.load(Ordering::Acquire);
        loop {
            if is_up_to_date {
                self.installed.catch_up().await?;
            }

            let job = Job {
                runtime: runtime.clone(),
                validator: Arc::clone(&self.installed.validator),
                partition: Arc::clone(partition),
                strategy: self.strategy,
                version,
            };
            let verdict;
            (verdict, batch) = threads.run(move || (job.run(&mut batch), batch)).await;

            match verdict {
                Verdict::Valid => return Ok(batch),
                Verdict::Unregistered(_) if !is_up_to_date => is_up_to_date = true,
                Verdict::Unregistered(refused) | Verdict::Refused(refused) => return Err(refused),
            }
        }
    }
}

/// The validation of one batch, on a validation thread.
struct Job {
    runtime: Runtime,
    validator: Arc<dyn RecordValidator>,
    partition: Arc<Partition>,
    strategy: SubjectNameStrategy,
    version: i16,
}

impl Job {
    fn run(&self, batch: &mut [u8]) -> Verdict {
        BUFFERS.with_borrow_mut(|(scratch, space)| {
            let verdict = exempt(|| self.check(batch, scratch, space)).unwrap_or_else(|panic| {
                Some(Verdict::Refused(refused(
                    ErrorCode::UnknownServerError,
                    format!("Schema validation failed: {:.1000}", panic.message),
                )))
            });
            if space.capacity() > MAX_KEPT_BUFFER_BYTES {
                *space = Vec::new();
            }
            if let Some(Verdict::Valid) = verdict {
                return Verdict::Valid;
            }
            // Run the normal batch validation before reporting a schema error, so that a corrupt or
            // oversized batch gets the same error as in any other topic.
            let settings = self.partition.settings();
            let rules =
                settings.rules(&self.partition.name, self.version, self.runtime.wall_clock_ms());
            match (validate_in_place(batch, &rules, scratch), verdict) {
                (Err(refusal), _) => Verdict::Refused(refusal.into()),
                (Ok(_), Some(verdict)) => verdict,
                (Ok(_), None) => Verdict::Refused(Refused::code(ErrorCode::CorruptMessage)),
            }
        })
    }

    /// Validates a batch's records against their schemas; `None` if the records cannot be read.
    fn check(&self, batch: &[u8], scratch: &mut Scratch, space: &mut Vec<u8>) -> Option<Verdict> {
        let max_bytes = self.partition.settings().topic.max_message_bytes;
        let batch =
            BatchView::parse(batch).ok().filter(|it| it.bytes().len() <= max_bytes as usize)?;
        let records = batch.records(scratch, space, decompressed_limit(max_bytes)).ok()?;
        let deadline = self.runtime.now() + MAX_BATCH_TIME;
        let mut check = self.validator.begin(&self.partition.name.topic, self.strategy);
        let outcomes = records.map(|record| Some(check.check(&record.ok()?)));
        verdict(outcomes, || self.runtime.now() > deadline)
    }
}

/// Decides whether a batch passes schema validation, from the result for each record. `None` means
/// that a record cannot be decoded.
fn verdict(
    outcomes: impl Iterator<Item = Option<Result<(), Violation>>>,
    is_late: impl Fn() -> bool,
) -> Option<Verdict> {
    let mut errors = Vec::new();
    let mut has_unregistered = false;
    for (batch_index, outcome) in (0..).zip(outcomes) {
        if let Err(violation) = outcome? {
            has_unregistered |= matches!(violation, Violation::Unregistered(_));
            let (Violation::Invalid(mut message) | Violation::Unregistered(mut message)) =
                violation;
            message.truncate(message.floor_char_boundary(MAX_MESSAGE_BYTES));
            errors.push(RecordError { batch_index, message });
        }

        let must_stop = batch_index % 4 == 3 && is_late();
        if must_stop && errors.is_empty() {
            // Return a retriable error, because the time limit can also expire while the broker
            // process is paused or throttled.
            let cause =
                format!("it took more than {MAX_BATCH_TIME:?}. If this repeats, lower batch.size");
            return Some(Verdict::Refused(retry_later(&cause)));
        }
        if must_stop || errors.len() == MAX_RECORD_ERRORS {
            break;
        }
    }

    let Some(first) = errors.first() else { return Some(Verdict::Valid) };
    let message = format!(
        "Schema validation refused record {} of the batch. {}",
        first.batch_index, first.message
    );
    let refused = Refused { records: errors, ..refused(ErrorCode::InvalidRecord, message) };
    Some(if has_unregistered { Verdict::Unregistered(refused) } else { Verdict::Refused(refused) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_batch_can_be_retried_unless_a_record_is_invalid() {
        let refusal = |first| {
            let outcomes = std::iter::once(first).chain(std::iter::repeat_n(Ok(()), 100)).map(Some);
            let Some(Verdict::Refused(refused)) = verdict(outcomes, || true) else {
                panic!("not refused")
            };
            (refused.code, refused.records.len())
        };
        assert_eq!(refusal(Ok(())), (ErrorCode::NotEnoughReplicas, 0));
        assert_eq!(
            refusal(Err(Violation::Invalid("no id".to_owned()))),
            (ErrorCode::InvalidRecord, 1)
        );
    }
}
