//! A transactional producer that runs one step at a time, with the original transaction protocol
//! (KIP-98) or that of KIP-890.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use headwater_base::{ErrorCode, ProducerEpoch, ProducerId};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use headwater_protocol::messages::add_offsets_to_txn_response::AddOffsetsToTxnResponse;
use headwater_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic,
};
use headwater_protocol::messages::add_partitions_to_txn_response::AddPartitionsToTxnResponse;
use headwater_protocol::messages::end_txn_request::EndTxnRequest;
use headwater_protocol::messages::end_txn_response::EndTxnResponse;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_protocol::messages::produce_request::ProduceRequest;
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use headwater_protocol::messages::txn_offset_commit_response::TxnOffsetCommitResponse;
use headwater_records::{BatchOptions, batches};

use crate::client::{Client, batch_of, produce_request, values};

/// Topic, group and transactional id of all tests here.
pub const NAME: &str = "t";

/// The FindCoordinator `key_type` values for group and transaction coordinators.
const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    First,
    Second,
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    AddPartition,
    Write,
    AddOffsets,
    WriteOffsets,
    Commit,
}

impl Protocol {
    /// The sequence of requests that a producer sends for one committed transaction in this version
    /// of the transaction protocol.
    pub fn steps(self) -> &'static [Step] {
        match self {
            Protocol::First => &[
                Step::AddPartition,
                Step::Write,
                Step::AddOffsets,
                Step::WriteOffsets,
                Step::Commit,
            ],
            Protocol::Second => &[Step::Write, Step::WriteOffsets, Step::Commit],
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Producer {
    pub protocol: Protocol,
    pub id: i64,
    pub epoch: i16,
    sequence: i32,
}

fn code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code)
}

/// Retries a request while the coordinator is loading or the previous transaction is completing.
fn retry_transient(mut ask: impl FnMut() -> ErrorCode) -> ErrorCode {
    let begun = Instant::now();
    loop {
        match ask() {
            ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
            | ErrorCode::NotEnoughReplicas
            | ErrorCode::ConcurrentTransactions => {
                assert!(begun.elapsed() < Duration::from_secs(60), "no broker responds");
                std::thread::sleep(Duration::from_millis(10));
            }
            answer => return answer,
        }
    }
}

impl Producer {
    /// Initializes a producer with the next epoch of the transactional id.
    pub fn new(client: &mut Client, protocol: Protocol, timeout_ms: i32) -> Producer {
        for key_type in [GROUP, TRANSACTION] {
            retry_transient(|| {
                let coordinator_keys = vec![NAME.to_owned()];
                let request = FindCoordinatorRequest {
                    key_type,
                    coordinator_keys,
                    ..FindCoordinatorRequest::default()
                };
                let answer: FindCoordinatorResponse =
                    client.call(ApiKey::FindCoordinator, 6, &request);
                code(answer.coordinators[0].error_code)
            });
        }
        let mut found = InitProducerIdResponse::default();
        let error = retry_transient(|| {
            let request = InitProducerIdRequest {
                transactional_id: Some(NAME.to_owned()),
                transaction_timeout_ms: timeout_ms,
                ..InitProducerIdRequest::default()
            };
            found = client.call(ApiKey::InitProducerId, 4, &request);
            code(found.error_code)
        });
        assert_eq!(error, ErrorCode::None);
        Producer { protocol, id: found.producer_id, epoch: found.producer_epoch, sequence: 0 }
    }

    /// Performs one step of a test transaction, which produces `number` as a record value and
    /// commits it as the group's offset.
    pub fn make(&mut self, client: &mut Client, step: Step, number: i64) -> ErrorCode {
        match step {
            Step::AddPartition => retry_transient(|| self.add_partition(client)),
            Step::Write => retry_transient(|| self.write(client, number)),
            Step::AddOffsets => retry_transient(|| self.add_offsets(client)),
            Step::WriteOffsets => retry_transient(|| self.write_offsets(client, number)),
            Step::Commit => self.end(client, true),
        }
    }

    /// Sends all requests of one transaction, and asserts that each succeeds.
    pub fn transaction(&mut self, client: &mut Client, number: i64) {
        for step in self.protocol.steps() {
            assert_eq!(self.make(client, *step, number), ErrorCode::None, "{step:?}");
        }
    }

    fn add_partition(self, client: &mut Client) -> ErrorCode {
        let topic = AddPartitionsToTxnTopic { name: NAME.to_owned(), partitions: vec![0] };
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: NAME.to_owned(),
            v3_and_below_producer_id: self.id,
            v3_and_below_producer_epoch: self.epoch,
            v3_and_below_topics: vec![topic],
            ..AddPartitionsToTxnRequest::default()
        };
        let answer: AddPartitionsToTxnResponse =
            client.call(ApiKey::AddPartitionsToTxn, 3, &request);
        code(answer.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code)
    }

    /// A Produce request with one record.
    pub fn production(&self, number: i64) -> ProduceRequest {
        let options = BatchOptions {
            producer_id: ProducerId(self.id),
            producer_epoch: ProducerEpoch(self.epoch),
            base_sequence: self.sequence,
            transactional: true,
            ..BatchOptions::default()
        };
        let mut request =
            produce_request(NAME, -1, &[(0, batch_of(options, &[&number.to_string()]))]);
        request.transactional_id = Some(NAME.to_owned());
        request
    }

    pub fn write(&self, client: &mut Client, number: i64) -> ErrorCode {
        let version = if self.protocol == Protocol::First { 11 } else { 12 };
        let answer: ProduceResponse =
            client.call(ApiKey::Produce, version, &self.production(number));
        code(answer.responses[0].partition_responses[0].error_code)
    }

    fn add_offsets(self, client: &mut Client) -> ErrorCode {
        let request = AddOffsetsToTxnRequest {
            transactional_id: NAME.to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            group_id: NAME.to_owned(),
        };
        let answer: AddOffsetsToTxnResponse = client.call(ApiKey::AddOffsetsToTxn, 3, &request);
        code(answer.error_code)
    }

    fn write_offsets(self, client: &mut Client, number: i64) -> ErrorCode {
        let partition = TxnOffsetCommitRequestPartition {
            committed_offset: number,
            ..TxnOffsetCommitRequestPartition::default()
        };
        let topic = TxnOffsetCommitRequestTopic {
            name: NAME.to_owned(),
            partitions: vec![partition],
            ..Default::default()
        };
        let request = TxnOffsetCommitRequest {
            transactional_id: NAME.to_owned(),
            group_id: NAME.to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            topics: vec![topic],
            ..TxnOffsetCommitRequest::default()
        };
        let version = if self.protocol == Protocol::First { 4 } else { 5 };
        let answer: TxnOffsetCommitResponse =
            client.call(ApiKey::TxnOffsetCommit, version, &request);
        code(answer.topics[0].partitions[0].error_code)
    }

    pub fn end_request(&self, committed: bool) -> EndTxnRequest {
        EndTxnRequest {
            transactional_id: NAME.to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            committed,
        }
    }

    /// Returns the EndTxn version for this producer's transaction protocol.
    pub fn end_version(&self) -> i16 {
        if self.protocol == Protocol::First { 4 } else { 5 }
    }

    /// Sends EndTxn. With KIP-890 the response has the epoch of the next transaction.
    pub fn end(&mut self, client: &mut Client, committed: bool) -> ErrorCode {
        let request = self.end_request(committed);
        let version = self.end_version();
        let mut answer = EndTxnResponse::default();
        let error = retry_transient(|| {
            answer = client.call(ApiKey::EndTxn, version, &request);
            code(answer.error_code)
        });
        if error == ErrorCode::None {
            self.sequence += 1;
            if self.protocol == Protocol::Second {
                (self.id, self.epoch, self.sequence) =
                    (answer.producer_id, answer.producer_epoch, 0);
            }
        }
        error
    }
}

/// The values that a `read_committed` consumer sees once no transaction is open.
pub fn committed(client: &mut Client) -> Vec<i64> {
    let begun = Instant::now();
    let part = loop {
        let part = client.fetch_committed(NAME, 0, 0);
        assert_eq!(part.error_code, 0);
        if part.last_stable_offset == part.high_watermark {
            break part;
        }
        assert!(begun.elapsed() < Duration::from_secs(60), "a transaction stays open");
        std::thread::sleep(Duration::from_millis(10));
    };

    let aborted = part.aborted_transactions.clone().unwrap_or_default();
    let mut found = Vec::new();
    let mut hidden = BTreeSet::new();
    for batch in batches(part.records.bytes().unwrap_or_default()) {
        let batch = batch.unwrap();
        let header = batch.header();

        let begins = |it: &&_| -> bool {
            let it: &headwater_protocol::messages::fetch_response::AbortedTransaction = it;
            (it.producer_id, it.first_offset) == (header.producer_id.0, header.base_offset.0)
        };
        if aborted.iter().find(begins).is_some() {
            hidden.insert(header.producer_id);
        }

        if header.is_control() {
            hidden.remove(&header.producer_id);
        } else if !hidden.contains(&header.producer_id) {
            let numbers =
                values(&batch).into_iter().map(|(_, value)| String::from_utf8(value).unwrap());
            found.extend(numbers.map(|number| number.parse::<i64>().unwrap()));
        }
    }

    found
}
