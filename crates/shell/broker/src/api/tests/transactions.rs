//! Requests to the transaction coordinator of a whole node.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, NodeId};
use headwater_protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use headwater_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use headwater_protocol::messages::end_txn_request::EndTxnRequest;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::list_transactions_request::ListTransactionsRequest;
use headwater_runtime::metrics::Distribution;
use headwater_storage::partition::{Partition, sample};

use super::node::{Client, config_with, with_node_of};
use super::requests::message;
use super::{GROUP, Scope, TOPIC, creation};
use crate::authorizer::Authorizer;
use crate::broker::Broker;
use crate::coordinator::TRANSACTIONS_TOPIC;

/// Runs a test on a node that has the topic and one transaction coordinator.
fn with_coordinator<F>(
    settings: &[(&str, &str)],
    test: impl FnOnce(Arc<Broker>, Client) -> F + 'static,
) where
    F: Future<Output = ()> + 'static,
{
    let one = [
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];
    with_node_of(config_with(&[&one, settings].concat()), |broker| async move {
        let client = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        assert_eq!(client.ask(7, &creation(TOPIC)).await.topics[0].error_code, 0);
        let find = message!(FindCoordinatorRequest { key: "any".to_owned(), key_type: 1 });
        assert_eq!(client.ask(3, &find).await.error_code, 0);
        test(broker, client).await;
    });
}

fn initialization(id: &str) -> InitProducerIdRequest {
    message!(InitProducerIdRequest {
        transactional_id: Some(id.to_owned()),
        transaction_timeout_ms: 60_000
    })
}

/// Initializes a producer and returns the AddPartitionsToTxn entry for the test partition.
async fn producer(client: &Client, id: &str) -> AddPartitionsToTxnTransaction {
    let initialized = client.ask(4, &initialization(id)).await;
    assert_eq!(initialized.error_code, 0);
    AddPartitionsToTxnTransaction {
        transactional_id: id.to_owned(),
        producer_id: initialized.producer_id,
        producer_epoch: initialized.producer_epoch,
        verify_only: false,
        topics: vec![AddPartitionsToTxnTopic { name: TOPIC.to_owned(), partitions: vec![0] }],
    }
}

async fn add(client: &Client, transactions: Vec<AddPartitionsToTxnTransaction>) -> Vec<ErrorCode> {
    let results = client
        .ask(4, &message!(AddPartitionsToTxnRequest { transactions }))
        .await
        .results_by_transaction;
    let codes =
        results.iter().map(|it| it.topic_results[0].results_by_partition[0].partition_error_code);
    codes.map(ErrorCode::from_code).collect()
}

#[test]
fn the_transactions_of_one_request_share_their_commits() {
    with_coordinator(&[], |broker, client| async move {
        let mut transactions = Vec::new();
        let began = broker.runtime.now();
        for number in 0..200 {
            transactions.push(producer(&client, &number.to_string()).await);
        }
        let one_after_another = broker.runtime.now().since(began);
        let began = broker.runtime.now();
        assert_eq!(add(&client, transactions).await, [ErrorCode::None; 200]);
        let together = broker.runtime.now().since(began);
        assert!(
            together * 5 < one_after_another,
            "{together:?}; 200 commits take {one_after_another:?}"
        );
    });
}

#[test]
fn idle_ids_expire_even_if_their_names_exceed_one_batch() {
    let settings = [
        ("transactional.id.expiration.ms", "1000"),
        ("transaction.remove.expired.transaction.cleanup.interval.ms", "30000"),
    ];
    with_coordinator(&settings, |broker, client| async move {
        for number in 0..40 {
            producer(&client, &format!("{number:030000}")).await;
        }
        let listed = async || {
            client.ask(0, &ListTransactionsRequest::default()).await.transaction_states.len()
        };
        assert_eq!(listed().await, 40);
        broker.runtime.sleep(Duration::from_secs(35)).await;
        assert_eq!(listed().await, 0);
    });
}

/// Commits the producer's transaction, and gives it its next epoch.
async fn commit(client: &Client, producer: &mut AddPartitionsToTxnTransaction) {
    let end = EndTxnRequest {
        transactional_id: producer.transactional_id.clone(),
        producer_id: producer.producer_id,
        producer_epoch: producer.producer_epoch,
        committed: true,
    };
    let ended = client.ask(5, &end).await;
    assert_eq!(ended.error_code, 0);
    producer.producer_epoch = ended.producer_epoch;
}

#[test]
fn consecutive_transactions_need_no_retry_and_share_a_sync() {
    with_coordinator(&[], |broker, client| async move {
        let mut producer = producer(&client, "id").await;
        assert_eq!(add(&client, vec![producer.clone()]).await, [ErrorCode::None]);

        let partition = broker.partition(TRANSACTIONS_TOPIC, 0).expect("led");
        let syncs = || {
            let mut syncs = Distribution::default();
            partition.directory().committer.syncs.add_to(&mut syncs);
            syncs.count()
        };

        let mut shared = 0;
        for _ in 0..20 {
            let before = syncs();
            commit(&client, &mut producer).await;

            // A few simulated syncs take longer than a request waits.
            let began = broker.runtime.now();
            while add(&client, vec![producer.clone()]).await != [ErrorCode::None] {
                let waited_ms = broker.runtime.now().as_millis() - began.as_millis();
                assert!((20..1_000).contains(&waited_ms), "refused after {waited_ms} ms");
                broker.runtime.sleep(Duration::from_millis(10)).await;
            }

            let high_watermark = partition.standing().expect("open").high_watermark;
            assert_eq!(high_watermark, partition.extent().1, "a response that could be lost");
            // PrepareCommit, the marker, and CompleteCommit together with Ongoing.
            shared += usize::from(syncs() - before == 3);
        }
        assert!(shared >= 15, "{shared} of 20");
    });
}

#[test]
fn a_transaction_completes_if_the_next_one_does_not_fit_into_its_batch() {
    with_coordinator(&[("message.max.bytes", "3000")], |broker, client| async move {
        let mut producer = producer(&client, &"x".repeat(2_000)).await;
        assert_eq!(add(&client, vec![producer.clone()]).await, [ErrorCode::None]);

        commit(&client, &mut producer).await;
        assert_eq!(add(&client, vec![producer.clone()]).await, [ErrorCode::ConcurrentTransactions]);

        broker.runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(add(&client, vec![producer]).await, [ErrorCode::None]);
    });
}

const FOLLOWER: NodeId = NodeId(2);

/// Sends a follower's Fetch at the log end offset, which tells the leader that the follower has
/// replicated the whole log.
async fn fetch_as_follower(client: &Client, partition: &Partition) {
    let partitions = vec![message!(FetchPartition { fetch_offset: partition.extent().1.0 })];
    let topics = vec![message!(FetchTopic { topic: TRANSACTIONS_TOPIC.to_owned(), partitions })];
    let fetched = client.ask(12, &message!(FetchRequest { replica_id: FOLLOWER.0, topics })).await;
    assert_eq!(fetched.responses[0].partitions[0].error_code, 0);
}

/// The errors that a producer gets from each API. `before_each` runs before every request.
async fn errors(
    client: &Client,
    producer: &AddPartitionsToTxnTransaction,
    before_each: impl AsyncFn(),
) -> Vec<ErrorCode> {
    let AddPartitionsToTxnTransaction { transactional_id: id, producer_id, producer_epoch, .. } =
        producer.clone();

    before_each().await;
    let end = EndTxnRequest {
        transactional_id: id.clone(),
        producer_id,
        producer_epoch,
        committed: true,
    };
    let mut codes = vec![client.ask(5, &end).await.error_code];

    before_each().await;
    codes.push(
        client
            .ask(4, &InitProducerIdRequest { producer_id, producer_epoch, ..initialization(&id) })
            .await
            .error_code,
    );

    before_each().await;
    let offsets = AddOffsetsToTxnRequest {
        transactional_id: id,
        producer_id,
        producer_epoch,
        group_id: GROUP.to_owned(),
    };
    codes.push(client.ask(3, &offsets).await.error_code);

    for verify_only in [false, true] {
        before_each().await;
        codes.push(
            add(client, vec![AddPartitionsToTxnTransaction { verify_only, ..producer.clone() }])
                .await[0]
                .code(),
        );
    }

    codes.into_iter().map(ErrorCode::from_code).collect()
}

#[test]
fn only_a_coordinator_that_can_still_commit_returns_a_fatal_error() {
    with_coordinator(&[], |broker, client| async move {
        // Use a producer epoch higher than the coordinator's, as if a newer coordinator had bumped
        // it.
        let ahead =
            AddPartitionsToTxnTransaction { producer_epoch: 5, ..producer(&client, "id").await };
        let partition = broker.partition(TRANSACTIONS_TOPIC, 0).expect("led");
        let end = partition.extent().1;
        assert_eq!(errors(&client, &ahead, async || {}).await, [ErrorCode::ProducerFenced; 5]);
        assert_eq!(partition.extent().1, end, "the only replica needs no proof");

        let mut registration = sample::registration(broker.node_id, partition.leader_epoch().0);
        registration.replicas = [broker.node_id, FOLLOWER].into();
        registration.isr = [broker.node_id, FOLLOWER].into();
        registration.partition_epoch = 100;
        partition.follow_registration(broker.node_id, &registration).wake();
        // Send a follower fetch just before each request. It does not prove that this broker is
        // still the leader, because it could have waited in the socket while the process was
        // paused, so expect NOT_COORDINATOR.
        let stale_fetch = async || fetch_as_follower(&client, &partition).await;
        assert_eq!(errors(&client, &ahead, stale_fetch).await, [ErrorCode::NotCoordinator; 5]);

        let follower = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        let runtime = broker.runtime.clone();
        let following = broker.runtime.spawn_local("follower", async move {
            loop {
                fetch_as_follower(&follower, &partition).await;
                runtime.sleep(Duration::from_millis(100)).await;
            }
        });
        assert_eq!(errors(&client, &ahead, async || {}).await, [ErrorCode::ProducerFenced; 5]);
        following.abort();
    });
}
