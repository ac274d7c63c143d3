//! Appends producer batches to a partition.
//!
//! A batch is validated without the partition's lock (size, CRC, records), then written under it
//! (sequence, offsets, one write). `queue.rs` chooses the thread that writes it.

use std::cell::RefCell;
use std::sync::Arc;

use headwater_base::config::SubjectNameStrategy;
use headwater_base::error_code::ErrorCode;
use headwater_base::{Offset, planted};
use headwater_key_marks::Mark;
use headwater_log::producer::gaps::Gap;
use headwater_log::{Append, AppendContext, AppendError, LogError, Origin, ProducerError};
use headwater_records::BatchHeader;
use headwater_records::validate::{self, RecordError, Refusal};
use headwater_records::{Scratch, TimestampType, batches};
use headwater_runtime::sync::{Reservation, oneshot};
use headwater_runtime::{Runtime, Tick};

use super::keys::KeyCheck;
use super::leader::LeaderState;
use super::sequence_gaps::{Arrival, GapCheck};
use super::transactions::{TransactionalBatch, Verification};
use super::waiters::Waiter;
use super::{Committed, DeferredAppends, Partition, State, Wakes};
use crate::committer::Urgency;

/// When a producer gets its response (`acks`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acks {
    /// No response (acks=0).
    None,
    /// The producer gets its response once the leader has appended the batch to its log (acks=1).
    Leader,
    /// The append is acknowledged once the batch is committed (acks=−1).
    All,
}

/// How an append is checked, acknowledged and scheduled.
#[derive(Clone, Copy, Debug)]
pub(super) struct AppendOptions {
    acks: Acks,
    /// Whether the Produce request has batches for many partitions, which gives it a lower priority
    /// than small requests.
    pub(super) bulk: bool,
    origin: Origin,
    /// Whether the batches are for a `headwater.copy` topic, and so keep their original offsets.
    is_copied: bool,
    /// `None` unless the batch must be repeated if it leaves a gap in its sequence numbers.
    gap_check: Option<GapCheck>,
    waiter: Waiter,
    /// The `transaction.version` of a transaction marker; −1 for a data batch.
    transaction_version: i16,
    verification: Option<Verification>,
    pub(super) mark: Option<MarkKind>,
}

/// Which of its [marks](headwater_key_marks) the leader appends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MarkKind {
    /// It takes its key's next version, as a producer's record does.
    Erasure,
    /// It may use the disk's reserve, because retention waits for it.
    Versions,
}

impl AppendOptions {
    /// The options of a batch that is not validated as a producer's, and waits for its commit.
    fn committed(origin: Origin) -> Self {
        Self {
            acks: Acks::All,
            bulk: false,
            origin,
            is_copied: false,
            gap_check: None,
            waiter: Waiter::default(),
            transaction_version: -1,
            verification: None,
            mark: None,
        }
    }

    /// Whether the batch comes from a producer, and so is subject to key versions.
    pub(super) fn is_produced(self) -> bool {
        self.origin == Origin::Client && !self.is_copied
    }
}

/// The parameters of a produce append, other than its records.
#[derive(Default)]
pub struct ProduceOptions<'a> {
    /// The verification guard, if the batch's transaction was verified with the coordinator.
    pub verification: Option<Verification>,
    /// For a Produce request with many partitions: the list of partitions whose queued appends have
    /// yet to be submitted to an I/O thread.
    pub deferred: Option<&'a mut DeferredAppends>,
    /// The kind of caller that waits for the commit.
    pub waiter: Waiter,
    /// The request's reserved memory, which a queued append holds until it is written.
    pub reservation: Option<&'a Arc<Reservation>>,
    pub arrival: Arrival,
}

/// Where a batch was written.
#[derive(Debug)]
pub struct Appended {
    /// Offset of the batch's first record; for a duplicate, that of the original.
    pub base_offset: Offset,
    /// The broker's time if the topic stamps records at the append, else −1.
    pub log_append_time_ms: i64,
    /// First offset that the log still has.
    pub log_start_offset: Offset,
    /// Completes when the batch is committed. `None` if it already is, or if the producer does not
    /// wait for the commit.
    pub commit: Option<oneshot::Receiver<Committed>>,
}

/// Why a batch was not appended.
#[derive(Debug)]
pub struct Refused {
    /// The Kafka error code.
    pub code: ErrorCode,
    /// The error message, if Kafka has one for this case.
    pub message: Option<String>,
    /// The invalid records of the batch, each with its error.
    pub records: Vec<RecordError>,
    /// The log start offset if the error response includes it, otherwise −1.
    pub log_start_offset: Offset,
    /// Completes when the record is committed that the batch conflicts with. Until then a failover
    /// can make the refusal wrong.
    pub commit: Option<oneshot::Receiver<Committed>>,
}

impl Refused {
    /// Creates an append rejection that has only an error code, without a message or per-record
    /// errors.
    #[must_use]
    pub fn code(code: ErrorCode) -> Self {
        Self {
            code,
            message: None,
            records: Vec::new(),
            log_start_offset: Offset::NONE,
            commit: None,
        }
    }

    pub(super) fn with_message(code: ErrorCode, message: String) -> Self {
        Self { message: Some(message), ..Self::code(code) }
    }

    /// Adds the log start offset to an append error, except for the error codes with which Apache
    /// Kafka omits it.
    fn at(self, log_start_offset: Offset) -> Self {
        match self.code {
            ErrorCode::CorruptMessage
            | ErrorCode::MessageTooLarge
            | ErrorCode::RecordListTooLarge
            | ErrorCode::UnsupportedCompressionType
            | ErrorCode::KafkaStorageError
            | ErrorCode::NotLeaderOrFollower => self,
            _ => Self { log_start_offset, ..self },
        }
    }
}

/// The outcome of appending a batch to a partition: where it was written, or why it was rejected.
pub type AppendResult = Result<Appended, Refused>;

/// An append that has run, or is queued for an I/O thread.
pub enum PendingAppend {
    /// The append has run, with this result.
    Made(AppendResult),
    /// The append is queued; the receiver yields its result.
    Queued(oneshot::Receiver<AppendResult>),
}

impl PendingAppend {
    /// Whether the append has finished, successfully or not, and has no commit to wait for.
    #[must_use]
    pub fn is_over(&self) -> bool {
        match self {
            PendingAppend::Made(Ok(appended)) => appended.commit.is_none(),
            PendingAppend::Made(Err(refused)) => refused.commit.is_none(),
            PendingAppend::Queued(_) => false,
        }
    }

    /// Waits until the batch is in the log.
    ///
    /// # Errors
    /// The reason why the batch was rejected.
    pub async fn made(self) -> AppendResult {
        match self {
            PendingAppend::Made(result) => result,
            PendingAppend::Queued(result) => {
                result.await.unwrap_or_else(|_| Err(Refused::code(ErrorCode::NotLeaderOrFollower)))
            }
        }
    }

    /// Waits until the batch is appended to the log. If the producer requires it, also waits until
    /// the batch is committed, but not beyond `deadline`.
    ///
    /// # Errors
    /// The append or commit error; REQUEST_TIMED_OUT at the deadline.
    pub async fn committed(self, runtime: &Runtime, deadline: Tick) -> AppendResult {
        let mut result = self.made().await;
        let (Ok(Appended { commit, .. }) | Err(Refused { commit, .. })) = &mut result;
        let Some(commit) = commit.take() else { return result };
        match runtime.timeout_at(deadline, commit).await {
            Ok(Ok(Ok(()))) => result,
            Ok(Ok(Err(code))) => Err(Refused::code(code)),
            Ok(Err(_)) => Err(Refused::code(ErrorCode::NotLeaderOrFollower)),
            Err(_) => Err(Refused::code(ErrorCode::RequestTimedOut)),
        }
    }
}

thread_local! {
    /// Decompression buffers for batch validation.
    static SCRATCH: RefCell<Scratch> = RefCell::new(Scratch::new());
}

impl Partition {
    /// Appends one partition's records from a Produce request of `version`. Writes offsets, the
    /// leader epoch and any log append time into `request` in place. A bulk request must then call
    /// [`DeferredAppends::run`] for its queued appends.
    pub fn append(
        self: &Arc<Self>,
        runtime: &Runtime,
        request: &mut [u8],
        acks: Acks,
        version: i16,
        terms: ProduceOptions<'_>,
    ) -> PendingAppend {
        let settings = self.settings.load();
        let now_ms = runtime.wall_clock_ms();
        let rules = settings.rules(&self.name, version, now_ms);

        let checked = SCRATCH.with_borrow_mut(|scratch| {
            validate::record_size::check_record_sizes(
                request,
                settings.topic.max_decompressed_message_bytes,
                &rules,
                scratch,
            )?;
            validate::validate_in_place(request, &rules, scratch)
        });

        match checked {
            Ok(mut validated) => {
                let stamped = validated.header.timestamp_type() == TimestampType::LogAppendTime;
                let log_append_time_ms = if stamped { now_ms } else { -1 };

                let ProduceOptions { verification, deferred, waiter, reservation, arrival } = terms;
                let can_retry = validated.header.has_producer_id() && acks != Acks::None;
                let gap_check = (can_retry && settings.confirms_sequence_gaps)
                    .then_some(GapCheck { produce_version: version, arrival });
                let options = AppendOptions {
                    acks,
                    bulk: deferred.is_some(),
                    origin: Origin::Client,
                    is_copied: false,
                    gap_check,
                    waiter,
                    transaction_version: -1,
                    verification,
                    mark: None,
                };
                self.write_or_queue(
                    runtime,
                    validated.bytes_mut(request),
                    log_append_time_ms,
                    options,
                    deferred,
                    reservation,
                )
            }
            Err(refusal) => {
                self.count_refused(refusal.error, request.len() as u64);
                self.log_refused(refusal.error, &refusal.to_string());

                let asked = !refusal.of_request;
                let refused = Refused::from(refusal);
                PendingAppend::Made(Err(if asked {
                    refused.at(self.state().log.log_start_offset())
                } else {
                    refused
                }))
            }
        }
    }

    /// Appends consecutive batches with their original offsets to a `headwater.copy` topic. They
    /// must start at the log end offset. The result signals when they are committed.
    pub fn append_copied(
        self: &Arc<Self>,
        runtime: &Runtime,
        batches: &mut [u8],
        version: i16,
        reservation: Option<&Arc<Reservation>>,
    ) -> PendingAppend {
        let rules = self.settings.load().rules(&self.name, version, runtime.wall_clock_ms());
        if let Err(refusal) =
            SCRATCH.with_borrow_mut(|scratch| validate::validate_copied(batches, &rules, scratch))
        {
            let refused = Refused::with_message(refusal.error, refusal.message);
            return PendingAppend::Made(Err(self.refuse(refused, batches.len())));
        }
        let options = AppendOptions { is_copied: true, ..AppendOptions::committed(Origin::Client) };
        self.write_or_queue(runtime, batches, -1, options, None, reservation)
    }

    /// Checks that batches copied with their original offsets go only to a topic with
    /// `headwater.copy=true`, and that such a topic accepts no ordinary produced batches. The check
    /// runs at write time, because the setting can change while an append is queued.
    fn check_copy_mark(&self, options: AppendOptions) -> Result<(), Refused> {
        if options.origin != Origin::Client
            || options.is_copied == self.settings.load().topic.headwater_copy
        {
            return Ok(());
        }
        let topic = &self.name.topic;
        let message = if options.is_copied {
            format!("Topic {topic} is not marked as a copy, or has been promoted.")
        } else {
            format!(
                "Topic {topic} is a copy (headwater.copy=true). It accepts producers after its \
                 restore or switch-over."
            )
        };
        self.log_refused(ErrorCode::PolicyViolation, &message);
        Err(Refused::with_message(ErrorCode::PolicyViolation, message))
    }

    /// The subject name strategy, if the topic has schema validation enabled.
    #[must_use]
    pub fn schema_validation(&self) -> Option<SubjectNameStrategy> {
        self.settings.load().topic.headwater_schema_validation
    }

    /// Counts and logs a batch of `bytes` that the caller has rejected.
    #[must_use]
    pub fn refuse(&self, refused: Refused, bytes: usize) -> Refused {
        self.count_refused(refused.code, bytes as u64);
        self.log_refused(refused.code, refused.message.as_deref().unwrap_or_default());
        refused
    }

    /// Appends a batch on behalf of a coordinator on this node: its own records or a transaction
    /// marker. The caller can use the result to wait until the batch is committed.
    pub fn append_as_coordinator(
        self: &Arc<Self>,
        runtime: &Runtime,
        batch: &mut [u8],
        transaction_version: i16,
        verification: Option<Verification>,
    ) -> PendingAppend {
        if batch.len() > self.settings.load().topic.max_message_bytes as usize {
            return PendingAppend::Made(Err(Refused::code(ErrorCode::MessageTooLarge)));
        }
        let options = AppendOptions {
            waiter: Waiter::Patient,
            transaction_version,
            verification,
            ..AppendOptions::committed(Origin::Coordinator)
        };
        self.write_or_queue(runtime, batch, -1, options, None, None)
    }

    /// Appends a mark, which names `version` if there is one.
    pub(super) fn append_mark(
        self: &Arc<Self>,
        runtime: &Runtime,
        mark: &Mark,
        version: Option<u64>,
    ) -> PendingAppend {
        let (kind, origin) = match mark {
            Mark::Erasure(_) => (MarkKind::Erasure, Origin::Client),
            Mark::Versions(_) => (MarkKind::Versions, Origin::Coordinator),
        };
        let is_compacted = self.settings.load().topic.cleanup_compact;
        let mut batch = mark.batch(version, is_compacted, runtime.wall_clock_ms());
        let options = AppendOptions { mark: Some(kind), ..AppendOptions::committed(origin) };
        self.write_or_queue(runtime, &mut batch, -1, options, None, None)
    }

    /// Writes a checked batch to the log, if this node leads the partition at that moment.
    pub(super) fn write(
        self: &Arc<Self>,
        runtime: &Runtime,
        batch: &mut [u8],
        log_append_time_ms: i64,
        options: AppendOptions,
        keys: Option<KeyCheck>,
    ) -> AppendResult {
        let began = runtime.now();
        let (result, wakes) = {
            let mut state = self.state();
            match state.check_leads(self) {
                Ok((epoch, _)) => {
                    let context = AppendContext {
                        leader_epoch: epoch,
                        origin: options.origin,
                        transaction_version: options.transaction_version,
                        now_ms: runtime.wall_clock_ms(),
                    };
                    self.write_as_leader(
                        &mut state,
                        batch,
                        &context,
                        log_append_time_ms,
                        options,
                        keys,
                    )
                }
                Err(code) => (Err(Refused::code(code)), Wakes::default()),
            }
        };

        if let Err(refused) = &result {
            self.count_refused(refused.code, batch.len() as u64);
        }
        self.directory().append_took(runtime.now().since(began), batch.len());
        wakes.wake();
        self.note_key_growth(batch.len() as u64);
        result
    }

    fn write_as_leader(
        self: &Arc<Self>,
        state: &mut State,
        batch: &mut [u8],
        context: &AppendContext,
        log_append_time_ms: i64,
        options: AppendOptions,
        keys: Option<KeyCheck>,
    ) -> (AppendResult, Wakes) {
        let log_start_offset = state.log.log_start_offset();
        if let Err(refused) = self.check_copy_mark(options) {
            return (Err(refused), Wakes::default());
        }

        let header = BatchHeader::parse(batch).ok();
        let gap = match (options.gap_check, &header) {
            (Some(check), Some(header)) => check.run(state, header, context.now_ms),
            _ => Gap::None,
        };
        if gap == Gap::Suspected {
            return (Err(self.refuse_gap().at(log_start_offset)), Wakes::default());
        }

        let transaction = header.as_ref().and_then(TransactionalBatch::of_header);
        if let Some(transaction) = transaction
            && let Err(code) = state.check_transaction(transaction, options.verification)
        {
            return (Err(Refused::code(code).at(log_start_offset)), Wakes::default());
        }

        if options.acks == Acks::All
            && state.leading.as_ref().is_some_and(LeaderState::is_under_min_isr)
        {
            return (
                Err(Refused::code(ErrorCode::NotEnoughReplicas).at(log_start_offset)),
                Wakes::default(),
            );
        }
        if options.acks == Acks::Leader
            && (state.is_draining() || state.handover.is_draining(context.leader_epoch))
        {
            return (Err(Refused::code(ErrorCode::NotLeaderOrFollower)), Wakes::default());
        }
        if options.mark != Some(MarkKind::Versions) && !self.take_room(batch.len() as u64) {
            return (Err(Refused::code(ErrorCode::KafkaStorageError)), Wakes::default());
        }

        let appended = self.append_to_log(state, batch, context, options, keys);
        let (place, bytes, log_append_time_ms) = match appended {
            Ok(Append::Appended(place)) => (place, batch.len() as u64, log_append_time_ms),
            // For a duplicate batch, return the original's timestamp as the log append time, as
            // Kafka does even for CreateTime topics.
            Ok(Append::Duplicate(place)) => (place, 0, place.max_timestamp),
            Err(refused) => return (Err(refused.at(log_start_offset)), Wakes::default()),
        };

        if let Some(transaction) = transaction {
            state.verifications.written(transaction);
        }
        if let (Gap::Confirmed, Some(header)) = (gap, &header) {
            self.note_unknown_producer(state, header);
        }
        state.counts.produce_requests += 1;
        state.counts.bytes_in += batch.len() as u64;
        state.counts.messages_in += if options.is_copied {
            batches(batch).flatten().map(|it| u64::from(it.record_count.cast_unsigned())).sum()
        } else {
            u64::try_from(place.last_offset - place.base_offset).unwrap_or(0) + 1
        };
        if bytes > 0 {
            state.unflushed_since_ms.get_or_insert(context.now_ms);
        }
        if state.log.is_tiered() {
            self.directory().tiered_bytes.add_shared(bytes);
        }

        let (commit, wakes) = self.start_commit(state, place.last_offset + 1, bytes, options);
        let base_offset = place.base_offset;
        (Ok(Appended { base_offset, log_append_time_ms, log_start_offset, commit }), wakes)
    }

    fn append_to_log(
        self: &Arc<Self>,
        state: &mut State,
        batch: &mut [u8],
        context: &AppendContext,
        options: AppendOptions,
        keys: Option<KeyCheck>,
    ) -> Result<Append, Refused> {
        let bytes = batch.len();
        let failed = |error| self.append_failed(error, bytes);
        if options.is_copied {
            return state.log.append_copied(batch, context).map(Append::Appended).map_err(failed);
        }
        match options.is_produced().then(|| self.key_refusal(state, keys)).flatten() {
            // A retry conflicts with itself, and a batch that has overtaken another lacks its
            // versions. So the producer's sequence numbers decide first.
            Some(refused) => {
                state.log.find_duplicate(batch, context).map_err(failed)?.ok_or(refused)
            }
            None => state.log.append_as_leader(batch, context).map_err(failed),
        }
    }

    /// Schedules the disk sync for an append of `bytes` bytes that ends at offset `end`. The sync's
    /// priority depends on acks, topic settings and waiting fetches. Records that can be committed
    /// without a sync are committed at once. If the producer waits for the commit, returns a
    /// channel that reports it.
    fn start_commit(
        self: &Arc<Self>,
        state: &mut State,
        end: Offset,
        bytes: u64,
        options: AppendOptions,
    ) -> (Option<oneshot::Receiver<Committed>>, Wakes) {
        let AppendOptions { acks, waiter, .. } = options;
        let settings = self.settings.load();

        // The producer whose record reaches `flush.messages` waits until all records are synced,
        // even with acks=1.
        let unflushed = state.log.log_end_offset() - state.log.durable_offset();
        let flush = bytes > 0 && unflushed >= settings.topic.flush_messages;
        let on_disk = settings.acks_on_disk();

        if bytes > 0 && (on_disk || flush) {
            let urgency = match acks == Acks::All || flush || state.waiters.has_fetches() {
                true if options.bulk => Urgency::Bulk,
                true => Urgency::Urgent,
                false => Urgency::Lazy,
            };
            state.sync = self.directory().committer.appended(self, state.sync, bytes, urgency);
        } else if on_disk && (acks == Acks::All || state.waiters.has_fetches()) {
            self.expedite_sync(state);
        }

        let mut wakes =
            if on_disk { Wakes::default() } else { state.advance_to(state.log.log_end_offset()) };
        if bytes > 0 {
            state.waiters.appended(&mut wakes);
        }

        planted!(
            settings.planted,
            FlushForCommit,
            flush && acks == Acks::All,
            return (Some(state.waiters.wait_for_flush(end)), wakes)
        );
        let ticket = match acks {
            Acks::All if flush => Some(state.waiters.wait_for_flush_and_commit(end, waiter)),
            Acks::Leader if flush => Some(state.waiters.wait_for_flush(end)),
            Acks::All => (end > state.high_watermark).then(|| state.waiters.wait_for(end, waiter)),
            Acks::Leader | Acks::None => None,
        };
        (ticket, wakes)
    }

    fn refuse_gap(&self) -> Refused {
        // Kafka too uses this code where every client must retry.
        let code = ErrorCode::NotEnoughReplicas;
        let message = "The producer's previous batch is not known. Send the oldest batch again.";
        self.log_refused(code, message);
        Refused::with_message(code, message.to_owned())
    }

    fn append_failed(self: &Arc<Self>, error: AppendError, bytes: usize) -> Refused {
        let name = self.name.to_string();
        let (code, why) = match &error {
            AppendError::Producer(error) => (producer_code(error), error.message(&name)),
            AppendError::Malformed(_) => (ErrorCode::CorruptMessage, error.to_string()),
            AppendError::Invalid(_) => (ErrorCode::InvalidRecord, error.to_string()),
            AppendError::UnexpectedOffset { first, expected } => (
                ErrorCode::OffsetOutOfRange,
                format!("copied batches start at {first}, but the log ends at {expected}"),
            ),
            AppendError::TooLarge { .. } => (ErrorCode::RecordListTooLarge, error.to_string()),
            // Return the retriable KAFKA_STORAGE_ERROR, because a damaged log cannot check for a
            // duplicate batch. The producer retries while the damaged leader hands over its
            // leadership.
            AppendError::Log(LogError::Damaged(_) | LogError::Corrupt { .. }) => {
                (ErrorCode::KafkaStorageError, error.to_string())
            }
            AppendError::Log(failure) if failure.is_not_cached() => {
                self.batch_search_due.notify_one();
                (
                    ErrorCode::KafkaStorageError,
                    "searching remote storage for a duplicate".to_owned(),
                )
            }
            AppendError::Log(failure) => {
                if failure.is_no_space() {
                    self.note_no_space(bytes as u64);
                }
                if !failure.is_passing() {
                    self.directory().fail(&format!("{name}: an append failed: {failure}"));
                }
                (ErrorCode::KafkaStorageError, error.to_string())
            }
        };

        self.log_refused(code, &why);
        if let AppendError::Log(corrupt @ LogError::Corrupt { .. }) = error {
            let partition = Arc::clone(self);
            self.directory()
                .background
                .submit_now(Box::new(move || _ = partition.locate_damage(&corrupt)));
        }

        Refused::code(code)
    }

    /// Logs a rejected batch, subject to a rate limit.
    fn log_refused(&self, code: ErrorCode, why: &str) {
        if let Some(unlogged) = self.directory().admit_line() {
            tracing::info!(
                partition = %self.name, code = code.name(), why, unlogged, "records refused"
            );
        }
    }
}

fn producer_code(error: &ProducerError) -> ErrorCode {
    match error {
        ProducerError::InvalidProducerEpoch { .. } => ErrorCode::InvalidProducerEpoch,
        ProducerError::OutOfOrderSequence { .. } => ErrorCode::OutOfOrderSequenceNumber,
        ProducerError::InvalidTransactionState { .. } => ErrorCode::InvalidTxnState,
        ProducerError::CoordinatorFenced { .. } => ErrorCode::TransactionCoordinatorFenced,
        ProducerError::MalformedMarker { .. } => ErrorCode::InvalidRecord,
    }
}

impl From<Refusal> for Refused {
    fn from(refusal: Refusal) -> Self {
        let message = refusal.wire_message().map(str::to_owned);
        Self { message, records: refusal.record_errors, ..Refused::code(refusal.error) }
    }
}
