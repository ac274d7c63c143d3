//! A transactional producer. It retries each request until it gets a response, and reinitializes
//! when it loses its transaction.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::messages::end_txn_response::EndTxnResponse;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_protocol::{Message, messages::end_txn_request::EndTxnRequest};
use headwater_runtime::{Random, Tick};

use super::super::codes::is_passing;
use super::super::{Stage, Switch, Topic};
use super::requests::{GROUP, TRANSACTION, find, group, transactional_id};
use crate::client::{Client, Connection};
use crate::history::transactions::{Outcome, Producer as ProducerIdAndEpoch};

mod write;

const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// The number of transactions after which a producer stops.
const MAX_TRANSACTIONS: u64 = 60;

/// The parameters of a transactional producer.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    /// The index of the producer's transactional id.
    id: u32,
    /// The producer uses transaction protocol version 2 (KIP-890).
    second: bool,
    /// The API versions of the producer's requests.
    versions: Versions,
    /// `transaction.timeout.ms`.
    timeout_ms: i32,
    /// Longest pause between two steps.
    think: Duration,
    /// The maximum pause before the producer reinitializes its transactional id.
    rest: Duration,
    /// Whether requests sent on an abandoned connection may arrive much later; see [`super::Plan`].
    late_requests: bool,
    /// Whether the wall clock may jump, which affects transaction timeouts; see [`super::Plan`].
    clock_jumps: bool,
}

#[derive(Clone, Copy, Debug)]
struct Versions {
    initialize: i16,
    produce: i16,
    add: i16,
    commit_offsets: i16,
    end: i16,
}

impl Plan {
    /// Chooses random producer parameters.
    pub(super) fn roll(random: &mut Random, id: u32, plan: &super::Plan) -> Self {
        let second = plan.level >= 2 && random.chance(2);
        let versions = match second {
            true => Versions {
                initialize: 5,
                produce: random.between(12, 13) as i16,
                add: -1,
                commit_offsets: 5,
                end: 5,
            },
            false => Versions {
                initialize: random.below(5) as i16,
                produce: random.between(3, 11) as i16,
                add: random.below(4) as i16,
                commit_offsets: random.below(5) as i16,
                end: random.below(5) as i16,
            },
        };
        Self {
            id,
            second,
            versions,
            timeout_ms: 30 + random.below(400) as i32,
            think: Duration::from_micros(random.below(4_000)),
            rest: Duration::from_millis(if plan.producers > 1 { 250 } else { 30 }),
            late_requests: plan.late_requests,
            clock_jumps: plan.clock_jumps,
        }
    }
}

/// Why a producer abandons its transaction.
pub(super) enum Ended {
    /// The producer lost the transaction, or its state is unknown. The producer must reinitialize.
    Gone,
    /// The producer stops because the simulation scenario has ended.
    Over,
}

/// What an error code means to a producer.
enum Verdict {
    Done,
    /// The request must be retried.
    Again,
    Gone,
}

pub(super) struct Producer {
    client: Client,
    plan: Plan,
    switch: Switch,
    random: Random,
    topic: Topic,
    connection: Option<Connection>,
    identity: ProducerIdAndEpoch,
    /// The next sequence of each partition.
    sequences: Vec<i32>,
    /// The number of InitProducerId requests for the transactional id when this producer
    /// initialized; `None` if another such request overlapped its own.
    initializations: Option<u64>,
    /// The start time of the producer's current transaction.
    began: Tick,
}

impl Producer {
    pub(super) fn new(client: Client, plan: Plan, switch: Switch, topic: Topic) -> Self {
        let random = Random::new(client.runtime.random_u64());
        let sequences = vec![0; topic.partitions as usize];
        let began = client.runtime.now();
        Self {
            client,
            plan,
            switch,
            random,
            topic,
            connection: None,
            identity: (-1, -1),
            sequences,
            initializations: None,
            began,
        }
    }

    /// Runs transactions until the workload is stopped or `MAX_TRANSACTIONS` is reached. The last
    /// transaction may stay open; no other producer will end it.
    pub(super) async fn run(mut self) {
        let mut made = 0;
        while self.switch.stage() == Stage::Running && made < MAX_TRANSACTIONS {
            if self.initialize().await.is_err() {
                return;
            }
            for _ in 0..1 + self.random.below(10) {
                made += 1;
                if self.switch.stage() != Stage::Running || self.transaction().await.is_err() {
                    break;
                }
            }
            // Pause before reinitializing, so that another producer can take over the transactional
            // id.
            self.client.pause(self.plan.rest).await;
        }
    }

    /// Runs one transaction until it ends or this producer abandons it.
    async fn transaction(&mut self) -> Result<(), Ended> {
        self.began = self.client.runtime.now();
        let number = self.client.history.borrow_mut().transactions.begin(self.plan.id);

        let writes = 1 + self.random.below(2);
        let with_offsets = !self.random.chance(3);
        let offsets_before = self.random.below(writes + 1);
        for write in 0..=writes {
            if with_offsets && write == offsets_before {
                self.commit_offsets(number).await?;
            }
            if write < writes {
                self.write(number).await?;
            }
            self.client.pause(self.plan.think).await;
        }

        match self.random.below(14) {
            0 => return Err(Ended::Gone),
            1 => {
                // Stall until the coordinator aborts the transaction, then continue as if it were
                // still open.
                let timeout = Duration::from_millis(self.plan.timeout_ms.unsigned_abs().into());
                self.client
                    .runtime
                    .sleep(timeout + Duration::from_millis(self.random.below(60)))
                    .await;
                self.write(number).await?;
            }
            2..4 => return self.end(number, false).await,
            _ => {}
        }
        self.end(number, true).await
    }

    /// Sends a request once. A failed connection is replaced at the next request.
    async fn try_ask<Q: Message + 'static, A: Message>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Option<A> {
        let connected = match self.connection.take() {
            Some(connection) => Ok(connection),
            None => self.client.connect().await,
        };
        if let Ok(mut connection) = connected
            && let Ok(answer) = connection.ask(version, request).await
        {
            self.connection = Some(connection);
            return Some(answer);
        }
        self.client.pause(RETRY_PAUSE).await;
        None
    }

    /// Retries a request until there is a response.
    async fn ask<Q: Message + 'static, A: Message>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Result<A, Ended> {
        while self.switch.stage() != Stage::Over {
            if let Some(answer) = self.try_ask(version, request).await {
                return Ok(answer);
            }
        }
        Err(Ended::Over)
    }

    /// Acquires the transactional id with InitProducerId.
    async fn initialize(&mut self) -> Result<(), Ended> {
        let id = self.plan.id;
        let request = InitProducerIdRequest {
            transactional_id: Some(transactional_id(id)),
            transaction_timeout_ms: self.plan.timeout_ms,
            producer_id: -1,
            producer_epoch: -1,
            ..InitProducerIdRequest::default()
        };

        while self.switch.stage() == Stage::Running {
            if !self.finds_coordinators().await {
                self.client.pause(RETRY_PAUSE).await;
                continue;
            }

            // Record whether this is the only pending InitProducerId request for the transactional
            // id, because the coordinator may handle concurrent ones in any order.
            let (number, asks_alone) = {
                let mut history = self.client.history.borrow_mut();
                let counts = history.transactions.initializations.entry(id).or_default();
                counts.0 += 1;
                (counts.0, counts.0 == counts.1 + 1)
            };

            let answer =
                self.try_ask::<_, InitProducerIdResponse>(self.plan.versions.initialize, &request);
            let Some(answer) = answer.await else { continue };
            let (asked, answered) = {
                let mut history = self.client.history.borrow_mut();
                let counts = history.transactions.initializations.entry(id).or_default();
                counts.1 += 1;
                *counts
            };

            match self.verdict("InitProducerId", answer.error_code) {
                Verdict::Done => {
                    self.initializations =
                        (asks_alone && number == asked && asked == answered).then_some(asked);
                    self.becomes((answer.producer_id, answer.producer_epoch));
                    return Ok(());
                }
                Verdict::Again | Verdict::Gone => self.client.pause(RETRY_PAUSE).await,
            }
        }

        Err(Ended::Over)
    }

    async fn finds_coordinators(&mut self) -> bool {
        let Ok(mut connection) = self.client.connect().await else { return false };
        let keys = [(TRANSACTION, transactional_id(self.plan.id)), (GROUP, group(self.plan.id))];
        for (key_type, key) in keys {
            if !matches!(find(&mut connection, key_type, key).await, Ok(true)) {
                return false;
            }
        }
        true
    }

    fn becomes(&mut self, identity: ProducerIdAndEpoch) {
        if self.identity != identity {
            self.identity = identity;
            self.sequences.fill(0);
        }
        self.client.history.borrow_mut().transactions.initialized(self.plan.id, identity);
    }

    /// Whether the history shows that a newer producer has taken over the transactional id.
    fn is_fenced(&self) -> bool {
        let history = self.client.history.borrow();
        history.transactions.newest.get(&self.plan.id).is_some_and(|newest| *newest > self.identity)
    }

    /// Records a violation if the accepted request came from a fenced producer.
    fn note_taken(&self, what: &str, was_fenced: bool) {
        if was_fenced {
            let mut history = self.client.history.borrow_mut();
            let newest = history.transactions.newest.get(&self.plan.id).copied();
            let what = format!(
                "{what} of {:?} was accepted in {} after {newest:?} had started",
                self.identity, self.plan.id
            );
            history.transactions.after_fence.push(what);
        }
    }

    fn verdict(&self, api: &str, code: i16) -> Verdict {
        let code = ErrorCode::from_code(code);
        if code == ErrorCode::None {
            return Verdict::Done;
        }
        self.client.tell(format_args!(
            "{api} of {} {:?}: {}",
            self.plan.id,
            self.identity,
            code.name()
        ));
        // Retry transient errors, including CONCURRENT_TRANSACTIONS, which means that the previous
        // transaction's markers are still being written.
        if code == ErrorCode::ConcurrentTransactions || is_passing(code) {
            return Verdict::Again;
        }
        let is_known = matches!(
            code,
            ErrorCode::ProducerFenced
                | ErrorCode::InvalidProducerEpoch
                | ErrorCode::InvalidTxnState
                | ErrorCode::TransactionAbortable
        );
        if !is_known || !self.may_be_gone() {
            let what = format!("{api} of a transactional producer returned {}", code.name());
            self.client.history.borrow_mut().unexplained.push(what);
        }
        Verdict::Gone
    }

    /// Whether another producer or a timeout may have ended this producer's transaction.
    fn may_be_gone(&self) -> bool {
        let now = self.client.runtime.now();
        let timeout = Duration::from_millis(self.plan.timeout_ms.unsigned_abs().into());
        let history = self.client.history.borrow();
        let asked =
            history.transactions.initializations.get(&self.plan.id).map(|(asked, _)| *asked);
        self.plan.clock_jumps
            || self.plan.late_requests
            || now.since(self.began) >= timeout
            || self.initializations.is_none()
            || self.initializations != asked
    }

    /// Sends EndTxn to commit or abort transaction `number`.
    async fn end(&mut self, number: u32, mut committed: bool) -> Result<(), Ended> {
        if committed {
            self.set_outcome(number, Outcome::Unknown);
        }

        // `may_be_over` is set after a lost EndTxn response, because that request may have ended
        // the transaction.
        let (mut may_be_over, mut changed) = (false, false);
        while self.switch.stage() != Stage::Over {
            let was_fenced = self.is_fenced();
            let request = EndTxnRequest {
                transactional_id: transactional_id(self.plan.id),
                producer_id: self.identity.0,
                producer_epoch: self.identity.1,
                committed,
            };

            let Some(answer) =
                self.try_ask::<_, EndTxnResponse>(self.plan.versions.end, &request).await
            else {
                may_be_over = true;
                if self.plan.late_requests && !self.plan.second {
                    // Reinitialize the producer instead of retrying: before KIP-890, the delayed
                    // EndTxn request could end the next transaction.
                    return Err(Ended::Gone);
                }
                if committed && self.random.chance(4) {
                    (committed, changed) = (false, true);
                }
                continue;
            };

            if changed && answer.error_code == ErrorCode::InvalidTxnState.code() {
                // The abort was rejected because the earlier commit, whose response was lost, had
                // succeeded. Reinitialize the producer.
                return Err(Ended::Gone);
            }

            match self.verdict("EndTxn", answer.error_code) {
                Verdict::Done => {
                    self.note_taken("EndTxn", was_fenced);
                    self.set_outcome(
                        number,
                        if committed { Outcome::Committed } else { Outcome::Aborted },
                    );
                    if self.plan.second {
                        self.becomes((answer.producer_id, answer.producer_epoch));
                    }
                    return Ok(());
                }
                Verdict::Again => {
                    may_be_over = true;
                    self.client.pause(RETRY_PAUSE).await;
                }
                Verdict::Gone => {
                    if !may_be_over {
                        self.set_outcome(number, Outcome::Aborted);
                    }
                    return Err(Ended::Gone);
                }
            }
        }

        Err(Ended::Over)
    }

    fn set_outcome(&self, number: u32, outcome: Outcome) {
        let mut history = self.client.history.borrow_mut();
        history.counts.transactions += u64::from(outcome == Outcome::Committed);
        if let Some(transaction) = history.transactions.transactions.get_mut(&number) {
            transaction.outcome = outcome;
        }
    }

    fn partitions(&mut self) -> BTreeSet<i32> {
        let count = self.topic.partitions as u64;
        (0..1 + self.random.below(3)).map(|_| self.random.below(count) as i32).collect()
    }
}
