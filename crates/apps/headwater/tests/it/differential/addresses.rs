//! Compares FindCoordinator and transactional batches with Apache Kafka. These cases run late,
//! because they make Kafka create internal topics.

use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_protocol::{ApiKey, Records};
use headwater_records::BatchOptions;

use super::state::{T0, batch_with, versions};
use super::target::{MAX_POLLS, Target, body};

/// Repeats FindCoordinator until the group and transaction coordinators are available. Kafka
/// creates their internal topics on the first such request.
fn warm_up(target: &mut Target) {
    for key_type in [0, 1] {
        let request = FindCoordinatorRequest {
            key_type,
            coordinator_keys: vec!["k".into()],
            ..Default::default()
        };
        for _ in 0..MAX_POLLS {
            let answer: FindCoordinatorResponse = target.call(ApiKey::FindCoordinator, 4, &request);
            if answer.coordinators[0].error_code != ErrorCode::CoordinatorNotAvailable.code() {
                break;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

/// Builds a Produce request with one transactional batch for partition 0 of each topic.
fn of_transaction(
    target: &Target,
    version: i16,
    id: Option<&str>,
    topics: &[&str],
) -> ProduceRequest {
    let options = BatchOptions {
        transactional: true,
        producer_id: ProducerId(8000),
        producer_epoch: ProducerEpoch(0),
        base_sequence: 0,
        ..BatchOptions::default()
    };
    let records = Records::Bytes(batch_with(options, T0, &["v"]));

    let of_topic = |name: &&str| {
        let partition_data = vec![PartitionProduceData { index: 0, records: records.clone() }];
        let topic = TopicProduceData { partition_data, ..TopicProduceData::default() };
        if version >= 13 {
            TopicProduceData { topic_id: target.topic_id(name), ..topic }
        } else {
            TopicProduceData { name: (*name).to_owned(), ..topic }
        }
    };

    let topic_data = topics.iter().map(of_topic).collect();
    ProduceRequest {
        transactional_id: id.map(str::to_owned),
        acks: -1,
        timeout_ms: 10_000,
        topic_data,
    }
}

/// Produces transactional batches without an ongoing transaction.
fn transactions(target: &mut Target) {
    let request = of_transaction(target, 9, Some("t"), &["plain"]);
    for _ in 0..MAX_POLLS {
        // Retry while Kafka's transaction coordinator is still loading its partition.
        let answer: ProduceResponse = target.call(ApiKey::Produce, 9, &request);
        if answer.responses[0].partition_responses[0].error_code
            != ErrorCode::NotEnoughReplicas.code()
        {
            break;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    for version in 3..=13 {
        for (what, id) in [
            ("a batch of a transaction", Some("t")),
            ("a batch of a transaction with an empty id", Some("")),
            ("a batch of a transaction without an id", None),
        ] {
            let request = of_transaction(target, version, id, &["plain"]);
            target.ask_raw(what, ApiKey::Produce, version, &body(&request, version));
        }
    }
    let request = ProduceRequest {
        acks: 2,
        ..of_transaction(target, 9, Some("t"), &["plain", "nowhere", "data"])
    };
    target.ask_raw("batches of a transaction, acks=2", ApiKey::Produce, 9, &body(&request, 9));
}

pub fn chapter(target: &mut Target) {
    warm_up(target);
    transactions(target);
    for version in versions::<FindCoordinatorRequest>() {
        for (what, key_type, keys) in [
            ("an unknown type", 3, vec!["k"]),
            ("a type below zero", -1, vec!["k"]),
            ("no keys", 0, vec![]),
            ("a share key that is none", 2, vec!["k"]),
            ("a group", 0, vec!["g"]),
            ("a transaction", 1, vec!["t"]),
        ] {
            if (version < 1 && key_type != 0) || (version < 4 && keys.is_empty()) {
                continue;
            }
            let mut request =
                FindCoordinatorRequest { key_type, ..FindCoordinatorRequest::default() };
            if version < 4 {
                request.key = keys[0].to_owned();
            } else {
                request.coordinator_keys = keys.iter().map(|key| (*key).to_owned()).collect();
            }
            target.ask_raw(what, ApiKey::FindCoordinator, version, &body(&request, version));
        }
    }
}
