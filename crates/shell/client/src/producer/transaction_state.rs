//! A producer's transaction state and its requests to the transaction coordinator.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_macros::boxed;
use headwater_protocol::Request;
use headwater_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic,
};
use headwater_protocol::messages::end_txn_request::EndTxnRequest;
use headwater_protocol::messages::end_txn_response::EndTxnResponse;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_runtime::Tick;
use headwater_runtime::sync::Notify;

use super::Core;
use super::transaction_protocol::TransactionProtocol;
use crate::error::{Error, ErrorKind, Result, check};
use crate::machine::producer::{Identity, Ready};
use crate::net::routing::Target;

/// The highest AddPartitionsToTxn version for clients. Later versions are for brokers only.
const ADD_PARTITIONS: i16 = 3;

/// The retry delay after CONCURRENT_TRANSACTIONS, while the previous transaction is still
/// completing.
const CONCURRENT_PAUSE: Duration = Duration::from_millis(10);

/// The state of a transactional producer and its current transaction.
pub(super) struct TransactionState {
    pub(super) id: String,
    timeout_ms: i32,
    protocol: Cell<TransactionProtocol>,
    identity: Cell<Identity>,
    /// The partitions that have been added to the transaction.
    added: RefCell<BTreeSet<(String, i32)>>,
    is_adding: Cell<bool>,
    /// Whether the transaction may have started at the coordinator.
    pub(super) has_begun: Cell<bool>,
    /// The error after which the transaction can only be aborted.
    failure: RefCell<Option<Error>>,
    /// Whether the next transaction needs a new epoch, because the outcome of the last one or of
    /// its writes is unknown.
    needs_epoch: Cell<bool>,
    /// Whether the producer is aborting a transaction that the application dropped without ending
    /// it.
    pub(super) is_ending: Cell<bool>,
    /// Wakes waiting tasks when adding partitions (`is_adding`) or aborting a dropped transaction
    /// (`is_ending`) has finished.
    pub(super) changed: Notify,
}

impl TransactionState {
    pub(super) fn new(id: String, timeout_ms: i32) -> TransactionState {
        TransactionState {
            id,
            timeout_ms,
            protocol: Cell::default(),
            identity: Cell::new(Identity { id: -1, epoch: -1 }),
            added: RefCell::default(),
            is_adding: Cell::new(false),
            has_begun: Cell::new(false),
            failure: RefCell::default(),
            needs_epoch: Cell::new(false),
            is_ending: Cell::new(false),
            changed: Notify::new(),
        }
    }

    pub(super) fn identity(&self) -> Identity {
        self.identity.get()
    }

    pub(super) fn protocol(&self) -> TransactionProtocol {
        self.protocol.get()
    }

    /// Converts the error of a rejected batch or offset commit. With KIP-890, a stale producer
    /// epoch becomes an abortable error, because only the transaction coordinator knows whether the
    /// producer is also fenced.
    pub(super) fn refused(&self, error: Error) -> Error {
        if self.protocol() == TransactionProtocol::Second { abortable(error) } else { error }
    }

    /// Whether the transaction may still be committed.
    pub(super) fn check(&self) -> Result<()> {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    /// Marks the transaction as failed. The first error is kept.
    pub(super) fn fail(&self, error: &Error) {
        self.failure.borrow_mut().get_or_insert_with(|| error.clone());
    }

    fn reset(&self) {
        self.added.borrow_mut().clear();
        self.has_begun.set(false);
        self.failure.borrow_mut().take();
        self.needs_epoch.set(false);
    }
}

/// Converts fencing errors and INVALID_TXN_STATE to TRANSACTION_ABORTABLE: the transaction has
/// failed, but the producer may continue.
pub(super) fn abortable(error: Error) -> Error {
    if !error.is_fenced() && !error.is(ErrorCode::InvalidTxnState) {
        return error;
    }
    let written = error.may_have_been_written();
    Error::api(ErrorCode::TransactionAbortable, None).caused_by(&error).with_written(written)
}

impl Core {
    pub(super) fn transaction(&self) -> Result<&TransactionState> {
        self.transaction.as_ref().ok_or_else(|| {
            Error::new(ErrorKind::IllegalState, "the producer has no transactional.id")
        })
    }

    /// Sends a request to a coordinator, with retries until it succeeds, fails permanently or the
    /// deadline passes.
    pub(super) async fn ask_coordinator<R: Request>(
        &self,
        target: &Target,
        request: &R,
        versions: RangeInclusive<i16>,
        deadline: Tick,
        verdict: impl Fn(&R::Response) -> Result<()>,
    ) -> Result<R::Response> {
        let ask = async || {
            let link = self.cluster.route(target, deadline).await?;
            let version = link.ready().await?.pick(R::API, *versions.start(), *versions.end())?;
            let answer = self.cluster.exchange(&link, version, request, deadline).await?;
            verdict(&answer).map(|()| answer)
        };

        let attempt = async || {
            loop {
                match ask().await {
                    Err(error)
                        if error.is(ErrorCode::ConcurrentTransactions)
                            && self.cluster.now() < deadline =>
                    {
                        self.cluster.runtime().sleep(CONCURRENT_PAUSE).await;
                    }
                    Err(error) => {
                        if error.retriable() {
                            self.cluster.lost(target);
                        }
                        return Err(error);
                    }
                    answer => return answer,
                }
            }
        };

        self.cluster.attempts(R::API.row().name, deadline, attempt).await
    }

    /// Gets a new epoch with InitProducerId. Fails if `before` is given and is not the current
    /// producer id and epoch.
    #[boxed]
    pub(super) async fn initialize(&self, before: Option<Identity>) -> Result<()> {
        let state = self.transaction()?;
        let before = before.unwrap_or(Identity { id: -1, epoch: -1 });
        let request = InitProducerIdRequest {
            transactional_id: Some(state.id.clone()),
            transaction_timeout_ms: state.timeout_ms,
            producer_id: before.id,
            producer_epoch: before.epoch,
            ..InitProducerIdRequest::default()
        };
        let target = Target::Transaction(state.id.clone());
        let deadline = self.cluster.after_ms(self.config.max_block_ms);
        let answer = self
            .ask_coordinator(&target, &request, 0..=i16::MAX, deadline, |answer| {
                check(answer.error_code)
            })
            .await?;
        let identity = Identity { id: answer.producer_id, epoch: answer.producer_epoch };
        state.reset();
        self.take_identity(state, identity);
        state.protocol.set(TransactionProtocol::of(&self.cluster));
        Ok(())
    }

    fn take_identity(&self, state: &TransactionState, identity: Identity) {
        state.identity.set(identity);
        self.machine.borrow_mut().set_identity(identity);
    }

    /// Prepares the next transaction: finishes a pending abort, and selects the version of the
    /// transaction protocol.
    #[boxed]
    pub(super) async fn prepare(&self) -> Result<()> {
        let state = self.transaction()?;
        loop {
            let changed = state.changed.notified();
            if !state.is_ending.get() {
                break;
            }
            changed.await;
        }
        if state.needs_epoch.get() {
            self.abort_at_coordinator().await?;
        }
        let protocol = TransactionProtocol::of(&self.cluster);
        if state.protocol() == TransactionProtocol::First && protocol == TransactionProtocol::Second
        {
            self.initialize(Some(state.identity())).await
        } else {
            state.protocol.set(protocol);
            Ok(())
        }
    }

    /// Sends EndTxn. In transaction protocol v2 the response has the next producer id and epoch.
    async fn send_end(&self, committed: bool) -> Result<Option<Identity>> {
        let state = self.transaction()?;
        let identity = state.identity();
        let request = EndTxnRequest {
            transactional_id: state.id.clone(),
            producer_id: identity.id,
            producer_epoch: identity.epoch,
            committed,
        };
        let target = Target::Transaction(state.id.clone());
        let deadline = self.cluster.after_ms(self.config.max_block_ms);
        let verdict = |answer: &EndTxnResponse| check(answer.error_code);
        let ask =
            || self.ask_coordinator(&target, &request, state.protocol().end(), deadline, verdict);
        let answer = match ask().await {
            // An Apache Kafka coordinator that has lost leadership can wrongly report fencing from
            // its stale producer epoch, so look up the coordinator again and retry once.
            Err(error) if error.is_fenced() => {
                self.cluster.lost(&target);
                ask().await
            }
            answer => answer,
        }?;
        Ok((answer.producer_id >= 0)
            .then_some(Identity { id: answer.producer_id, epoch: answer.producer_epoch }))
    }

    fn ended(&self, state: &TransactionState, next: Option<Identity>) {
        state.reset();
        if let Some(identity) = next {
            self.take_identity(state, identity);
        }
    }

    /// Commits the transaction with EndTxn. Does nothing if the transaction never began at the
    /// coordinator.
    #[boxed]
    pub(super) async fn commit_transaction(&self) -> Result<()> {
        let state = self.transaction()?;
        if !state.has_begun.get() {
            return Ok(());
        }
        // Set `needs_epoch` before sending EndTxn, so that the producer gets a new epoch if the
        // commit fails or its future is dropped.
        state.needs_epoch.set(true);
        let next = self.send_end(true).await.map_err(|error| match error.code() {
            // INVALID_TXN_STATE on a commit means that the coordinator has aborted the transaction
            // after its timeout.
            Some(ErrorCode::InvalidTxnState) => state.refused(error),
            // Report the commit's outcome as unknown, because any EndTxn attempt may have
            // succeeded, whatever the last one returned.
            _ if error.retriable() || error.kind() == ErrorKind::Timeout => {
                error.with_written(true)
            }
            _ => error,
        })?;
        self.ended(state, next);
        Ok(())
    }

    /// Fails the batches that are not acknowledged, and aborts the transaction.
    #[boxed]
    pub(super) async fn abort_transaction(&self) -> Result<()> {
        let state = self.transaction()?;
        let error = Error::new(ErrorKind::Closed, "Failing batch since transaction was aborted");
        let given_up = self.machine.borrow_mut().fail_all(&error);
        // Require a new producer epoch after failed batches, because the sequence numbers are then
        // uncertain.
        if !given_up.is_empty() || state.check().is_err() {
            state.needs_epoch.set(true);
        }
        given_up.into_iter().for_each(|settled| self.tell(settled));
        loop {
            let changed = state.changed.notified();
            if !state.is_adding.get() {
                break;
            }
            changed.await;
        }
        if state.has_begun.get() || state.needs_epoch.get() {
            self.abort_at_coordinator().await
        } else {
            Ok(())
        }
    }

    /// Aborts any transaction that this producer has open at the coordinator, and gets a new
    /// producer epoch if needed. Safe to retry after any failure.
    ///
    /// Prefers EndTxn, whose retries the coordinator recognizes from its log. InitProducerId is the
    /// last resort, because it can fence this producer: the coordinator aborts an open transaction
    /// in a new epoch, and forgets the previous epoch when it restarts or moves.
    async fn abort_at_coordinator(&self) -> Result<()> {
        let state = self.transaction()?;

        let needed_epoch = state.needs_epoch.replace(true);
        let is_first = state.protocol() == TransactionProtocol::First;
        let aborted = match is_first && !state.has_begun.get() {
            true => Ok(None),
            false => self.send_end(false).await,
        };

        let outcome = match aborted {
            // If the abort gets INVALID_TXN_STATE, an earlier commit took effect but its response
            // was lost. Repeat that commit, which only returns the next epoch.
            Err(error) if error.is(ErrorCode::InvalidTxnState) && !is_first => {
                self.send_end(true).await
            }
            outcome => outcome,
        };

        match outcome {
            Ok(next) if next.is_some() || !needed_epoch => {
                self.ended(state, next);
                return Ok(());
            }
            Ok(_) => {}
            // The transactional id has expired, so continue with InitProducerId.
            Err(error) if error.is(ErrorCode::InvalidProducerIdMapping) => {}
            // No transaction is open in this epoch. Continue with InitProducerId, which shows
            // whether the producer is fenced.
            Err(error)
                if is_first && (error.is(ErrorCode::InvalidTxnState) || error.is_fenced()) => {}
            Err(error) => return Err(error),
        }

        self.initialize(Some(state.identity())).await
    }

    /// Filters the partitions with batches ready to send, keeping those that the transaction may
    /// already write to. Starts an AddPartitionsToTxn request for the others.
    pub(super) fn added(self: &Rc<Self>, ready: Vec<Ready>) -> Vec<Ready> {
        let Some(state) = &self.transaction else { return ready };
        if state.protocol() == TransactionProtocol::Second {
            state.has_begun.set(state.has_begun.get() || !ready.is_empty());
            return ready;
        }

        let is_added =
            |it: &Ready| state.added.borrow().contains(&(it.topic.clone(), it.partition));
        let (added, new): (Vec<Ready>, Vec<Ready>) = ready.into_iter().partition(is_added);

        if !new.is_empty() && !state.is_adding.replace(true) {
            // Mark the transaction as begun before sending AddPartitionsToTxn, which may take
            // effect even if no response arrives.
            state.has_begun.set(true);

            let core = Rc::clone(self);
            self.cluster.runtime().spawn_detached("producer-partitions", async move {
                let outcome = core.add(&new).await;
                let Some(state) = &core.transaction else { return };
                match outcome {
                    Ok(()) => {
                        state
                            .added
                            .borrow_mut()
                            .extend(new.into_iter().map(|it| (it.topic, it.partition)));
                    }
                    Err(error) => state.fail(&error),
                }

                state.is_adding.set(false);
                state.changed.notify_waiters();
                core.wake.notify_one();
            });
        }

        added
    }

    async fn add(&self, new: &[Ready]) -> Result<()> {
        let state = self.transaction()?;

        let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
        for it in new {
            topics.entry(&it.topic).or_default().push(it.partition);
        }

        let topic = |(name, partitions): (&str, Vec<i32>)| AddPartitionsToTxnTopic {
            name: name.to_owned(),
            partitions,
        };
        let identity = state.identity();
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: state.id.clone(),
            v3_and_below_producer_id: identity.id,
            v3_and_below_producer_epoch: identity.epoch,
            v3_and_below_topics: topics.into_iter().map(topic).collect(),
            ..AddPartitionsToTxnRequest::default()
        };

        let target = Target::Transaction(state.id.clone());
        let deadline = self.cluster.after_ms(self.config.limits.delivery_timeout_ms);
        self.ask_coordinator(&target, &request, 0..=ADD_PARTITIONS, deadline, |answer| {
            let results =
                answer.results_by_topic_v3_and_below.iter().flat_map(|it| &it.results_by_partition);
            // Skip OPERATION_NOT_ATTEMPTED to find the real error; it only means that another
            // partition failed.
            let codes = results.map(|it| it.partition_error_code);
            codes
                .filter(|code| *code != ErrorCode::OperationNotAttempted.code())
                .try_for_each(check)
        })
        .await
        .map(drop)
    }

    /// Fails all pending batches if the transaction can only be aborted.
    pub(super) fn give_up_failed(&self) {
        let Some(Err(error)) = self.transaction.as_ref().map(TransactionState::check) else {
            return;
        };
        let given_up = self.machine.borrow_mut().fail_all(&error);
        given_up.into_iter().for_each(|settled| self.tell(settled));
    }
}
