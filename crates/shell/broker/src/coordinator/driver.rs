//! The task of one coordinator partition: it runs each operation on the state machine, appends and
//! applies the resulting records, and sends the reply once they are committed.
//!
//! The records of one coordinator operation form one batch, unless there are many independent ones.
//! Its replies and side effects are released once those records and all earlier ones of the same
//! key are committed ([`super::pending`]), so they never depend on state that could still be lost.
//! The task ends when the broker stops leading the partition.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::Poll;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{Offset, planted};
use headwater_coordinator::{Machine, Reply, TransactionalWrite, append_error};
use headwater_protocol::EncodeError;
use headwater_records::{BatchBuilder, BatchOptions, Codec, Compression};
use headwater_runtime::sync::{Closed, Either, Either3, mpsc, oneshot, select2, select3};
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick, exempt};
use headwater_storage::partition::{
    Acks, Committed, Partition, PendingAppend, ProduceOptions, Verification, Waiter,
};

use super::load::LoadError;
use super::pending::{Pending, Scope};
use super::relocation::{Loading, Relocations};
use super::runtime::{CoordinatorMetrics, SharedImage};
use super::shard::{Message, ReplySender, Request, Status};
use super::{
    APPEND_VERSION, BoxedOperation, Context, CoordinatorService, Decision, EffectContext, Outcome,
    TransactionEnd,
};

/// The retry delay after the records from an expired state machine timer could not be appended.
const RETRY_MS: i64 = 1_000;
/// The delay before the coordinator retries a failed append of the records that follow a side
/// effect, such as completing a transaction after its markers are written.
const OUTCOME_RETRY: Duration = Duration::from_millis(100);
const _: () = assert!(OUTCOME_RETRY.as_millis() > headwater_transaction::MARKER_WAIT_MS as u128);
/// How often a coordinator that failed to load checks whether its partition is still damaged.
const DAMAGE_POLL: Duration = Duration::from_secs(1);

/// The batch size at which a coordinator splits records that need not be written atomically. It is
/// a quarter of the default `max.message.bytes`.
const BATCH_BYTES: usize = 256 * 1024;

/// The dependencies of a coordinator task.
pub(super) struct Start<S: CoordinatorService> {
    pub(super) service: Arc<S>,
    pub(super) image: SharedImage,
    pub(super) partition: Arc<Partition>,
    pub(super) metrics: Arc<CoordinatorMetrics>,
    pub(super) status: Arc<Status>,
    pub(super) relocations: Arc<Relocations>,
}

/// Why a coordinator operation was not applied: it was rejected, or this node no longer leads the
/// partition.
enum Failure {
    /// The operation was rejected without changing the coordinator's state. Its request fails with
    /// this error.
    Refused(ErrorCode),
    /// This node no longer leads the coordinator's partition, so the coordinator stops with this
    /// error.
    Ended(ErrorCode),
}

/// A response or side effect that the coordinator holds back until the records it depends on are
/// committed.
enum Release<M: Machine> {
    Reply(ReplySender, Reply),
    Ended(oneshot::Sender<Result<(), ErrorCode>>),
    Effect(M::Effect),
}

/// The operation that records the result of a side effect.
struct FollowUp<M: Machine> {
    outcome: Outcome<M>,
    /// Whether an attempt has failed with an error that is not temporary.
    was_rejected: bool,
}

struct Driver<S: CoordinatorService> {
    runtime: Runtime,
    start: Start<S>,
    machine: S::Machine,
    next_ticket: u64,
    /// The reply channels of pending requests, by the sequence number (ticket) of their operation.
    waiting: BTreeMap<u64, ReplySender>,
    pending: Pending<Release<S::Machine>>,
    /// The side effects of committed operations, in commit order. Only the first
    /// [`CoordinatorService::EFFECTS_AT_ONCE`] are running.
    effects: Vec<LocalBoxFuture<'static, FollowUp<S::Machine>>>,
    lines: LineLimit,
}

/// Loads the coordinator's state from its partition. If log corruption prevents that, tries again
/// after an operator has accepted the data loss.
async fn load<S: CoordinatorService>(
    runtime: &Runtime,
    start: &Start<S>,
    messages: &mut mpsc::Receiver<Message<S::Machine>>,
) -> Option<S::Machine> {
    let Start { service, partition, status, relocations, .. } = start;
    loop {
        let loading = Loading { runtime, service: &**service, partition, status, messages };
        let error = match relocations.load(loading).await {
            Ok(machine) => return Some(machine),
            Err(error) => error,
        };

        status.set_failed();
        let LoadError::Failed(error) = error else {
            tracing::debug!(partition = %partition.name, "not led any more before it was loaded");
            return None;
        };
        tracing::error!(
            partition = %partition.name, error = error.to_string(), "cannot load {}", S::CONTENT
        );

        let damage = partition.damage();
        if damage.is_empty() {
            return None;
        }
        while partition.damage() == damage {
            // Drop queued requests while the partition is damaged, which fails them with
            // NOT_COORDINATOR. Stop when the queue closes at the end of the leadership.
            if let Ok(message) = runtime.timeout(DAMAGE_POLL, messages.recv()).await {
                drop(message?);
                status.queued.fetch_sub(1, Ordering::Relaxed);
            }
        }
    }
}

/// Loads the partition, then serves requests until the queue closes or the leadership is lost.
pub(super) async fn run<S: CoordinatorService>(
    runtime: Runtime,
    start: Start<S>,
    mut messages: mpsc::Receiver<Message<S::Machine>>,
) {
    let partition = Arc::clone(&start.partition);
    let status = Arc::clone(&start.status);

    let began = runtime.now();
    let Some(machine) = load(&runtime, &start, &mut messages).await else { return };
    let took = runtime.now().since(began);
    status.load_ms.store(took.as_millis() as u64, Ordering::Relaxed);
    start.service.loaded(&partition, &machine, took);

    let mut driver = Driver {
        runtime,
        start,
        machine,
        next_ticket: 0,
        waiting: BTreeMap::new(),
        pending: Pending::default(),
        effects: Vec::new(),
        lines: LineLimit::new(),
    };
    if let Some(committed) = partition.wait_for_end() {
        // Make responses for all groups and transactional ids wait until the previous leader's
        // uncommitted records are committed, because the loaded state already includes them.
        driver.pending.appended(committed, Scope::All);
    }

    driver.with_context(|machine, context| machine.loaded(context));
    status.set_loaded();

    if let Err(error) = driver.serve(messages).await {
        tracing::info!(partition = %partition.name, code = error.name(), "{} ends", S::NAME);
    }
}

impl<S: CoordinatorService> Driver<S> {
    fn now_ms(&self) -> i64 {
        i64::try_from(self.runtime.now().0 / 1_000_000).unwrap_or(i64::MAX)
    }

    fn with_context<T>(
        &mut self,
        work: impl FnOnce(&mut S::Machine, &Context<'_, S::Machine>) -> T,
    ) -> T {
        let config = self.start.service.config();
        let image = self.start.image.get();
        let random =
            (u128::from(self.runtime.random_u64()) << 64) | u128::from(self.runtime.random_u64());
        let (now_ms, wall_ms) = (self.now_ms(), self.runtime.wall_clock_ms());
        let context =
            Context::<S::Machine> { now_ms, wall_ms, random, config: &config, image: &image };
        work(&mut self.machine, &context)
    }

    /// Handles the coordinator's queued requests and timers until the queue closes. Returns an
    /// error if leadership of its partition ends first.
    async fn serve(
        &mut self,
        mut messages: mpsc::Receiver<Message<S::Machine>>,
    ) -> Result<(), ErrorCode> {
        loop {
            if let Some(changed) = self.start.status.take_changed_topics() {
                self.with_context(|machine, context| machine.topics_changed(context, &changed));
            }
            self.expire().await?;

            let deadline_ms = self.machine.next_deadline_ms();
            let runtime = self.runtime.clone();
            let deadline = async {
                match deadline_ms.and_then(|at_ms| u64::try_from(at_ms).ok()) {
                    Some(at_ms) => runtime.sleep_until(Tick(at_ms.saturating_mul(1_000_000))).await,
                    None => std::future::pending().await,
                }
            };
            let committed = first(self.pending.first_committed());
            let effect = any(&mut self.effects, S::EFFECTS_AT_ONCE);

            match select3(committed, messages.recv(), select2(deadline, effect)).await {
                Either3::First(outcome) => self.committed(outcome)?,
                Either3::Second(Some(message)) => {
                    self.start.status.queued.fetch_sub(1, Ordering::Relaxed);
                    self.take(message).await?;
                }
                Either3::Second(None) => return Ok(()),
                Either3::Third(Either::First(())) => {}
                Either3::Third(Either::Second(next)) => self.follow_up(next).await?,
            }
        }
    }

    /// Handles the outcome of the oldest pending batch, and releases its waiters if it committed.
    fn committed(&mut self, outcome: Result<Committed, Closed>) -> Result<(), ErrorCode> {
        outcome.unwrap_or(Err(ErrorCode::NotLeaderOrFollower))?;
        let released = self.pending.release();
        released.into_iter().for_each(|released| self.release(released));
        Ok(())
    }

    fn release(&mut self, released: Release<S::Machine>) {
        match released {
            // Ignore a failure to send the reply, which only means that the client's connection has
            // closed.
            Release::Reply(sender, reply) => drop(sender.send(Ok(reply))),
            Release::Ended(sender) => drop(sender.send(Ok(()))),
            Release::Effect(effect) => {
                let surroundings = EffectContext {
                    runtime: self.runtime.clone(),
                    partition: Arc::clone(&self.start.partition),
                    image: self.start.image.clone(),
                };
                let running = self.start.service.carry_out(effect, surroundings);
                self.effects.push(Box::pin(async {
                    FollowUp { outcome: running.await, was_rejected: false }
                }));
            }
        }
    }

    /// Handles all expired timers of the state machine.
    async fn expire(&mut self) -> Result<(), ErrorCode> {
        let now_ms = self.now_ms();
        while self.machine.next_deadline_ms().is_some_and(|deadline| deadline <= now_ms) {
            match self.decide(None, None, |machine, context| machine.expire(context)).await {
                Ok(()) => {}
                Err(Failure::Refused(_)) => self.machine.postpone(now_ms.saturating_add(RETRY_MS)),
                Err(Failure::Ended(error)) => return Err(error),
            }
        }
        Ok(())
    }

    async fn take(&mut self, message: Message<S::Machine>) -> Result<(), ErrorCode> {
        match message {
            Message::Request(Request { operation, sender, sent, verification }) => {
                let began = self.runtime.now();
                let metrics = Arc::clone(&self.start.metrics);
                metrics.queue_time.record_shared(began.since(sent));
                self.operate(operation, Some(sender), verification).await?;
                metrics.processing_time.record_shared(self.runtime.now().since(began));
            }
            Message::EndTransaction(end, sender) => match self.end_transaction(end).await {
                // Hold the reply until all pending batches are committed, because a transaction
                // marker may affect any key.
                Ok(()) => {
                    if let Some(released) = self.pending.hold(Scope::All, Release::Ended(sender)) {
                        self.release(released);
                    }
                }
                Err(Failure::Refused(error)) => drop(sender.send(Err(error))),
                Err(Failure::Ended(error)) => return Err(error),
            },
            Message::Inspect(look) => look(&self.machine),
            // `TopicsChanged` only wakes the loop, which checks for changed topics before the next
            // message.
            Message::TopicsChanged => {}
        }
        Ok(())
    }

    /// Runs the coordinator operation that records the result of a completed side effect. Retries
    /// after temporary errors such as too few replicas or a full disk.
    ///
    /// Any other error gets one retry: the batch may have been too large only because of the
    /// requests that waited for the side effect, and their wait has ended by then.
    async fn follow_up(&mut self, mut next: FollowUp<S::Machine>) -> Result<(), ErrorCode> {
        match self.operate((next.outcome)(), None, None).await? {
            None => return Ok(()),
            Some(ErrorCode::UnknownServerError) if next.was_rejected => return Ok(()),
            Some(ErrorCode::UnknownServerError) => next.was_rejected = true,
            Some(_) => {}
        }

        let runtime = self.runtime.clone();
        let later = async move {
            runtime.sleep(OUTCOME_RETRY).await;
            next
        };
        self.effects.insert(0, Box::pin(later));
        Ok(())
    }

    /// Runs a coordinator operation, and returns its error code if it was rejected. `sender`
    /// receives the response; it is `None` for internal follow-up operations.
    async fn operate(
        &mut self,
        operation: BoxedOperation<S::Machine>,
        sender: Option<ReplySender>,
        verification: Option<Verification>,
    ) -> Result<Option<ErrorCode>, ErrorCode> {
        self.next_ticket += 1;
        let ticket = self.next_ticket;
        if let Some(sender) = sender {
            self.waiting.insert(ticket, sender);
        }
        let key = operation.key().map(str::to_owned);
        let decide = move |machine: &S::Machine, context: &Context<'_, S::Machine>| {
            operation.decide(machine, context, ticket)
        };
        match self.decide(key.as_deref(), verification, decide).await {
            Ok(()) => Ok(None),
            Err(Failure::Refused(error)) => {
                if let Some(sender) = self.waiting.remove(&ticket) {
                    // Ignore a failure to send the error, which only means that the client's
                    // connection has closed.
                    let _ = sender.send(Err(error));
                }
                Ok(Some(error))
            }
            Err(Failure::Ended(error)) => Err(error),
        }
    }

    /// Runs a coordinator operation, appends its records to the log and applies them to the state.
    /// Its responses and side effects wait until the records for `key`, such as a group id, are
    /// committed. With `None`, they wait for all records.
    async fn decide(
        &mut self,
        key: Option<&str>,
        verification: Option<Verification>,
        decide: impl FnOnce(&S::Machine, &Context<'_, S::Machine>) -> Decision<S::Machine>,
    ) -> Result<(), Failure> {
        let decided = self.with_context(|machine, context| exempt(|| decide(machine, context)));
        let Decision { records, independent, transaction, replies, soft, events, effects } =
            decided.map_err(|panicked| {
                tracing::error!(why = panicked.message, "an operation of the {} failed", S::NAME);
                Failure::Refused(ErrorCode::UnknownServerError)
            })?;

        let scope = match &records[..] {
            [record] if S::Machine::is_no_op(record) => Scope::NoOp,
            _ => Scope::from(key),
        };
        for (mut batch, records) in self.encode(&records, independent, transaction)? {
            let partition = &self.start.partition;
            let runtime = &self.runtime;
            let append = match transaction {
                None => {
                    let terms =
                        ProduceOptions { waiter: Waiter::Patient, ..ProduceOptions::default() };
                    partition.append(runtime, &mut batch, Acks::All, APPEND_VERSION, terms)
                }
                Some(_) => partition.append_as_coordinator(runtime, &mut batch, -1, verification),
            };
            let base_offset = self.appended(scope, append).await?;

            let producer = transaction.map(|transaction| transaction.producer_id);
            for (offset, record) in (base_offset.0..).map(Offset).zip(records) {
                planted!(self.runtime.planted(), OffsetsAtOnce, {
                    self.machine.apply(offset, None, record);
                    continue;
                });
                self.machine.apply(offset, producer, record);
            }
        }

        soft.into_iter().for_each(|soft| self.machine.apply_soft(soft));
        let now = self.runtime.now();
        for event in events {
            self.start.service.happened(&self.machine, event, &self.lines, now);
        }

        let replies = replies
            .into_iter()
            .filter_map(|reply| Some(Release::Reply(self.waiting.remove(&reply.ticket)?, reply)));
        let released: Vec<_> = replies.chain(effects.into_iter().map(Release::Effect)).collect();
        for waits in released {
            planted!(
                self.runtime.planted(),
                MarkersBeforeDecision,
                matches!(waits, Release::Effect(_)),
                {
                    self.release(waits);
                    continue;
                }
            );
            planted!(
                self.runtime.planted(),
                AnswersBeforeDecision,
                matches!(waits, Release::Reply(..)),
                {
                    self.release(waits);
                    continue;
                }
            );

            if let Some(released) = self.pending.hold(scope, waits) {
                self.release(released);
            }
        }

        Ok(())
    }

    /// Appends a transaction marker and applies it.
    async fn end_transaction(&mut self, end: TransactionEnd) -> Result<(), Failure> {
        let mut marker = end.batch(self.runtime.wall_clock_ms());
        let version = end.transaction_version;
        let append =
            self.start.partition.append_as_coordinator(&self.runtime, &mut marker, version, None);
        self.appended(Scope::All, append).await?;
        self.machine.apply_transaction_end(end.producer_id, end.committed);
        Ok(())
    }

    /// Encodes coordinator records into record batches.
    fn encode<'r>(
        &self,
        records: &'r [<S::Machine as Machine>::Record],
        independent: usize,
        transaction: Option<TransactionalWrite>,
    ) -> Result<Vec<Batch<'r, S::Machine>>, Failure> {
        let (codec, wall_ms) = (self.start.service.codec(), self.runtime.wall_clock_ms());
        let batch = encode::<S::Machine>(records, independent, wall_ms, codec, transaction);
        batch.map_err(|error| {
            tracing::error!(
                error = error.to_string(),
                "records of the {} cannot be written",
                S::NAME
            );
            Failure::Refused(ErrorCode::UnknownServerError)
        })
    }

    /// Waits until a batch is appended, and returns its base offset.
    async fn appended(
        &mut self,
        scope: Scope<'_>,
        append: PendingAppend,
    ) -> Result<Offset, Failure> {
        let appended = append.made().await.map_err(|refused| match refused.code {
            ErrorCode::NotLeaderOrFollower => Failure::Ended(refused.code),
            code => Failure::Refused(append_error(code)),
        })?;
        if let Some(committed) = appended.commit {
            self.pending.appended(committed, scope);
        }
        Ok(appended.base_offset)
    }
}

/// Awaits the future, or never resolves if there is none.
async fn first<F: Future + Unpin>(first: Option<F>) -> F::Output {
    match first {
        Some(first) => first.await,
        None => std::future::pending().await,
    }
}

/// Waits until one of the first `count` futures completes, removes it from the list and returns its
/// output. Never completes if there are none.
async fn any<T>(futures: &mut Vec<LocalBoxFuture<'static, T>>, count: usize) -> T {
    std::future::poll_fn(|cx| {
        for index in 0..futures.len().min(count) {
            if let Poll::Ready(value) = futures[index].as_mut().poll(cx) {
                drop(futures.remove(index));
                return Poll::Ready(value);
            }
        }
        Poll::Pending
    })
    .await
}

/// The bytes of a batch, and the records in it.
type Batch<'r, M> = (Vec<u8>, &'r [<M as Machine>::Record]);

/// Encodes coordinator records into batches. The first `independent` records may be split across
/// batches. All remaining records go into one batch, so that they are written atomically.
fn encode<M: Machine>(
    records: &[M::Record],
    independent: usize,
    wall_ms: i64,
    codec: Codec,
    transaction: Option<TransactionalWrite>,
) -> Result<Vec<Batch<'_, M>>, EncodeError> {
    let mut options =
        BatchOptions { compression: Compression::of(codec), ..BatchOptions::default() };
    if let Some(TransactionalWrite { producer_id, producer_epoch }) = transaction {
        options = BatchOptions { producer_id, producer_epoch, transactional: true, ..options };
    }

    let mut batches = Vec::new();
    let mut start = 0;
    while start < records.len() {
        let mut builder = BatchBuilder::new(options.clone());
        let mut end = start;
        for record in &records[start..] {
            let (key, value) = M::encode(record)?;
            builder.append(wall_ms, Some(&key), value.as_deref(), &[]);
            end += 1;
            if end <= independent && builder.size() >= BATCH_BYTES {
                break;
            }
        }

        batches.push((builder.build(), &records[start..end]));
        start = end;
    }

    Ok(batches)
}
