//! Transactions: every request in every state of a transactional id, with the current, an older and
//! a newer producer epoch, and with another producer id.
//!
//! Each case has its own transactional id, because the request may change the id's state.

use std::time::Duration;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages as m;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use headwater_protocol::{ApiKey, Message};
use m::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use m::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use m::describe_transactions_request::DescribeTransactionsRequest;
use m::describe_transactions_response::DescribeTransactionsResponse;
use m::end_txn_request::EndTxnRequest;
use m::end_txn_response::EndTxnResponse;
use m::init_producer_id_request::InitProducerIdRequest;
use m::init_producer_id_response::InitProducerIdResponse;
use m::list_transactions_request::ListTransactionsRequest;
use m::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest,
};

use super::consumer_groups;
use super::state::versions;
use super::target::{MAX_POLLS, Target, body};

/// The state of a transactional id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Unknown,
    Empty,
    Ongoing,
    /// The transaction was committed or aborted with an EndTxn request of this version.
    Ended {
        committed: bool,
        version: i16,
    },
}

const STATES: &[(&str, State)] = &[
    ("unknown", State::Unknown),
    ("empty", State::Empty),
    ("ongoing", State::Ongoing),
    ("committed", State::Ended { committed: true, version: 4 }),
    ("aborted", State::Ended { committed: false, version: 4 }),
    ("committed in the second protocol", State::Ended { committed: true, version: 5 }),
    ("aborted in the second protocol", State::Ended { committed: false, version: 5 }),
];

/// The producer identities to test: a label, the difference from the current producer epoch, and
/// whether the producer id belongs to the transactional id.
const PRODUCERS: &[(&str, i16, bool)] = &[
    ("its producer", 0, true),
    ("an older one", -1, true),
    ("a newer one", 1, true),
    ("another", 0, false),
];

/// A producer id that the coordinator has not assigned to any transactional id, for testing
/// mismatches.
const ANOTHER: i64 = 8_100;

#[derive(Clone, Debug)]
struct Producer {
    transactional_id: String,
    id: i64,
    epoch: i16,
}

impl Producer {
    /// Sends the requests that put a transactional id into the given transaction state. The
    /// producer epoch is at least 1, so that tests can also use an older epoch.
    fn prepare(target: &mut Target, name: &str, state: State) -> Producer {
        let mut producer = Producer { transactional_id: name.to_owned(), id: ANOTHER, epoch: 1 };
        if state == State::Unknown {
            return producer;
        }

        for _ in 0..2 {
            let request =
                InitProducerIdRequest { transaction_timeout_ms: 60_000, ..producer.init(false) };
            let mut answer: InitProducerIdResponse =
                target.call(ApiKey::InitProducerId, 4, &request);
            // Retry while Kafka's transaction coordinator is still loading its partition.
            while answer.error_code == ErrorCode::CoordinatorLoadInProgress.code() {
                std::thread::sleep(Duration::from_millis(10));
                answer = target.call(ApiKey::InitProducerId, 4, &request);
            }
            assert_eq!(answer.error_code, 0, "{name}");
            (producer.id, producer.epoch) = (answer.producer_id, answer.producer_epoch);
        }
        if state == State::Empty {
            return producer;
        }

        let request = producer.add_partitions(3, false);
        target.call::<m::add_partitions_to_txn_response::AddPartitionsToTxnResponse>(
            ApiKey::AddPartitionsToTxn,
            3,
            &request,
        );

        if let State::Ended { committed, version } = state {
            let answer: EndTxnResponse =
                target.call(ApiKey::EndTxn, version, &producer.end(committed));
            assert_eq!(answer.error_code, 0, "{name}");
            if version >= 5 {
                (producer.id, producer.epoch) = (answer.producer_id, answer.producer_epoch);
            }
            producer.settle(target);
        }
        producer
    }

    /// Waits until the markers are written.
    fn settle(&self, target: &mut Target) {
        let request = self.describe();
        for _ in 0..5 * MAX_POLLS {
            let answer: DescribeTransactionsResponse =
                target.call(ApiKey::DescribeTransactions, 0, &request);
            if answer.transaction_states[0].transaction_state.starts_with("Complete") {
                return;
            }
            std::thread::sleep(Duration::from_millis(2));
        }
        panic!("{} does not end", self.transactional_id);
    }

    fn describe(&self) -> DescribeTransactionsRequest {
        DescribeTransactionsRequest { transactional_ids: vec![self.transactional_id.clone()] }
    }

    /// An InitProducerId request, with the current producer id and epoch if `says` is true.
    fn init(&self, says: bool) -> InitProducerIdRequest {
        InitProducerIdRequest {
            transactional_id: Some(self.transactional_id.clone()),
            transaction_timeout_ms: 60_000,
            producer_id: if says { self.id } else { -1 },
            producer_epoch: if says { self.epoch } else { -1 },
            ..InitProducerIdRequest::default()
        }
    }

    /// Builds an AddPartitionsToTxn request for the test partition. With `verify_only`, which
    /// brokers use, the request only checks that the partition is in the transaction.
    fn add_partitions(&self, version: i16, verify_only: bool) -> AddPartitionsToTxnRequest {
        let topics =
            vec![AddPartitionsToTxnTopic { name: "plain".to_owned(), partitions: vec![0] }];
        if version < 4 {
            return AddPartitionsToTxnRequest {
                v3_and_below_transactional_id: self.transactional_id.clone(),
                v3_and_below_producer_id: self.id,
                v3_and_below_producer_epoch: self.epoch,
                v3_and_below_topics: topics,
                ..AddPartitionsToTxnRequest::default()
            };
        }
        let transaction = AddPartitionsToTxnTransaction {
            transactional_id: self.transactional_id.clone(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            verify_only,
            topics,
        };
        AddPartitionsToTxnRequest {
            transactions: vec![transaction],
            ..AddPartitionsToTxnRequest::default()
        }
    }

    fn add_offsets(&self) -> AddOffsetsToTxnRequest {
        AddOffsetsToTxnRequest {
            transactional_id: self.transactional_id.clone(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            group_id: "of transactions".to_owned(),
        }
    }

    fn end(&self, committed: bool) -> EndTxnRequest {
        EndTxnRequest {
            transactional_id: self.transactional_id.clone(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            committed,
        }
    }

    fn offsets(&self, topic_id: Uuid) -> TxnOffsetCommitRequest {
        let partition = |partition_index| TxnOffsetCommitRequestPartition {
            partition_index,
            committed_offset: 3,
            ..TxnOffsetCommitRequestPartition::default()
        };
        let partitions = vec![partition(0), partition(1_000)];
        TxnOffsetCommitRequest {
            transactional_id: self.transactional_id.clone(),
            group_id: "of transactions".to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: "plain".to_owned(),
                topic_id,
                partitions,
            }],
            ..TxnOffsetCommitRequest::default()
        }
    }
}

/// The name of the verify-only case, which only brokers send.
const VERIFY: &str = "verify partitions";

/// Sends each version of a request in every transaction state, with every tested combination of
/// producer id and epoch.
fn ask_all<M: Message>(
    target: &mut Target,
    what: &str,
    key: ApiKey,
    message: impl Fn(&Producer, i16) -> M,
) {
    for version in versions::<M>() {
        if what == VERIFY && version < 4 {
            continue;
        }
        for (state_name, state) in STATES {
            for (who, epoch, is_of_id) in PRODUCERS {
                let name = format!("{what}, {state_name}, {who}");
                let mut producer = Producer::prepare(target, &format!("{name} {version}"), *state);
                producer.epoch += epoch;
                producer.id = if *is_of_id { producer.id } else { ANOTHER };
                let message = message(&producer, version);
                target.ask_raw(&name, key, version, &body(&message, version));
            }
        }
    }
}

/// Tests the TxnOffsetCommit errors that differ between versions 5 and 6.
fn offsets_of_members(target: &mut Target) {
    const GROUP: &str = "transactional consumers";
    consumer_groups::beat(
        target,
        "a consumer joins",
        &consumer_groups::joining(GROUP, "c", &["plain"]),
    );

    let producer = Producer::prepare(target, "offsets of members", State::Empty);
    let known = target.topic_id("plain");

    for (name, group, epoch, topic_id) in [
        ("no such group", "no such group", 1, known),
        ("a stale epoch", GROUP, 0, known),
        ("the current epoch", GROUP, 2, known),
        ("a later epoch", GROUP, 9, known),
        ("an unknown topic id", GROUP, 2, Uuid::ZERO),
    ] {
        let request = TxnOffsetCommitRequest {
            group_id: group.to_owned(),
            member_id: "c".to_owned(),
            generation_id_or_member_epoch: epoch,
            ..producer.offsets(topic_id)
        };
        target.ask_each(
            &format!("offsets of a member: {name}"),
            ApiKey::TxnOffsetCommit,
            5..=6,
            |version| body(&request, version),
        );
    }
}

fn markers(target: &mut Target) {
    let marker = |topic: &str, producer_epoch, coordinator_epoch| WritableTxnMarker {
        producer_id: ANOTHER,
        producer_epoch,
        transaction_result: true,
        topics: vec![WritableTxnMarkerTopic {
            name: topic.to_owned(),
            partition_indexes: vec![0, 1_000],
        }],
        coordinator_epoch,
        ..WritableTxnMarker::default()
    };
    for version in versions::<WriteTxnMarkersRequest>() {
        for (what, marker) in [
            ("a marker", marker("plain", 5, 7)),
            ("a marker again", marker("plain", 5, 7)),
            ("a marker of an older producer", marker("plain", 4, 7)),
            ("a marker of an older coordinator", marker("plain", 5, 6)),
            ("a marker for nobody", marker("no-such-topic", 5, 7)),
        ] {
            let request = WriteTxnMarkersRequest { markers: vec![marker] };
            target.ask_raw(what, ApiKey::WriteTxnMarkers, version, &body(&request, version));
        }
    }
}

fn lists(target: &mut Target) {
    let producers: Vec<_> = STATES
        .iter()
        .map(|(name, state)| Producer::prepare(target, &format!("listed {name}"), *state))
        .collect();

    for producer in &producers {
        let name = format!("describe {}", producer.transactional_id);
        target.ask_raw(&name, ApiKey::DescribeTransactions, 0, &body(&producer.describe(), 0));
    }

    let ids: Vec<i64> = producers.iter().map(|producer| producer.id).collect();
    for version in versions::<ListTransactionsRequest>() {
        for (what, states) in [
            ("list", &[][..]),
            ("list ongoing", &["Ongoing"]),
            ("list some", &["CompleteCommit", "Empty", "Nonsense"]),
            ("list nonsense", &["Nonsense"]),
        ] {
            let request = ListTransactionsRequest {
                state_filters: states.iter().map(|state| (*state).to_owned()).collect(),
                producer_id_filters: ids.clone(),
                duration_filter: -1,
                ..ListTransactionsRequest::default()
            };
            target.ask_raw(what, ApiKey::ListTransactions, version, &body(&request, version));
        }
    }

    for (what, duration_filter, pattern) in [
        ("list old ones", 3_600_000, None),
        ("list by pattern", -1, Some("listed (empty|ongoing)")),
        ("list by part of a name", -1, Some("listed")),
        ("list by a broken pattern", -1, Some("listed (")),
    ] {
        let transactional_id_pattern = pattern.map(str::to_owned);
        let request = ListTransactionsRequest {
            duration_filter,
            transactional_id_pattern,
            ..Default::default()
        };
        target.ask_raw(what, ApiKey::ListTransactions, 2, &body(&request, 2));
    }
}

pub fn chapter(target: &mut Target) {
    ask_all(target, "add partitions", ApiKey::AddPartitionsToTxn, |it, version| {
        it.add_partitions(version, false)
    });
    ask_all(target, VERIFY, ApiKey::AddPartitionsToTxn, |it, version| {
        it.add_partitions(version, true)
    });
    ask_all(target, "add offsets", ApiKey::AddOffsetsToTxn, |producer, _| producer.add_offsets());
    offsets_of_members(target);
    let topic_id = target.topic_id("plain");
    ask_all(target, "write offsets", ApiKey::TxnOffsetCommit, |producer, _| {
        producer.offsets(topic_id)
    });
    ask_all(target, "commit", ApiKey::EndTxn, |producer, _| producer.end(true));
    ask_all(target, "abort", ApiKey::EndTxn, |producer, _| producer.end(false));
    ask_all(target, "begin", ApiKey::InitProducerId, |producer, version| {
        producer.init(version >= 3)
    });
    markers(target);
    lists(target);
}
