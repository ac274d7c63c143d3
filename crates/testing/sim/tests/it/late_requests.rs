//! Tests of delayed transaction requests in the protocol before KIP-890: they reach the broker on a
//! connection that the producer has already abandoned.

use std::time::Duration;

use headwater_base::ErrorCode;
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
use headwater_protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest,
};
use headwater_protocol::messages::write_txn_markers_response::WriteTxnMarkersResponse;
use headwater_sim::client::{Client, Connection};

use crate::support::SingleNode;
use crate::three::{TOPIC, ThreeNodes};

const ID: &str = "id";
/// How long the test sleeps to let the transaction coordinator load its state or write its markers.
const REST: Duration = Duration::from_millis(500);

async fn initialize(client: &Client) -> i64 {
    let find = FindCoordinatorRequest {
        coordinator_keys: vec![ID.to_owned()],
        key_type: 1,
        ..Default::default()
    };
    let _: FindCoordinatorResponse = client.ask(6, &find).await.unwrap();
    client.runtime.sleep(REST).await;
    let request = InitProducerIdRequest {
        transactional_id: Some(ID.to_owned()),
        transaction_timeout_ms: 60_000,
        producer_id: -1,
        producer_epoch: -1,
        ..Default::default()
    };
    let answer: InitProducerIdResponse = client.ask(4, &request).await.unwrap();
    assert_eq!((answer.error_code, answer.producer_epoch), (0, 0));
    answer.producer_id
}

async fn begin(client: &Client, connection: &mut Connection, producer_id: i64) {
    client.runtime.sleep(REST).await;
    let request = AddPartitionsToTxnRequest {
        v3_and_below_transactional_id: ID.to_owned(),
        v3_and_below_producer_id: producer_id,
        v3_and_below_topics: vec![AddPartitionsToTxnTopic {
            name: TOPIC.to_owned(),
            partitions: vec![0],
        }],
        ..Default::default()
    };
    let answer: AddPartitionsToTxnResponse = connection.ask(3, &request).await.unwrap();
    assert_eq!(
        answer.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code,
        0
    );
}

async fn end(connection: &mut Connection, producer_id: i64, committed: bool) -> ErrorCode {
    let request = EndTxnRequest {
        transactional_id: ID.to_owned(),
        producer_id,
        producer_epoch: 0,
        committed,
    };
    let answer: EndTxnResponse = connection.ask(3, &request).await.unwrap();
    ErrorCode::from_code(answer.error_code)
}

#[test]
fn a_late_commit_does_not_end_the_next_transaction() {
    let alone = [
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];
    let bench = SingleNode::new(1, &alone);
    bench.sim.clone().run_until(async move {
        bench.start().await;
        bench.topic(TOPIC).await;
        let client = &bench.client;
        let mut old = client.connect().await.unwrap();
        let producer = initialize(client).await;
        begin(client, &mut old, producer).await;
        let mut new = client.connect().await.unwrap();
        assert_eq!(end(&mut new, producer, true).await, ErrorCode::None);
        begin(client, &mut new, producer).await;
        assert_eq!(end(&mut old, producer, true).await, ErrorCode::ConcurrentTransactions);
        assert_eq!(end(&mut new, producer, false).await, ErrorCode::None);

        // A producer may really use an older and a newer connection at once. Its EndTxn on the
        // older one is first rejected as possibly stale, but must succeed when retried.
        begin(client, &mut new, producer).await;
        assert_eq!(end(&mut old, producer, true).await, ErrorCode::ConcurrentTransactions);
        assert_eq!(end(&mut old, producer, true).await, ErrorCode::None);
    });
}

#[test]
fn a_marker_after_a_long_silence_has_to_be_sent_again() {
    let three = ThreeNodes::new(1, &[]);
    three.create_topic();

    let image = three.image().unwrap();
    let leader = image.topics.by_name(TOPIC).unwrap().partitions().next().unwrap().1.leader;
    let address = three.nodes.iter().find(|node| node.id() == leader).unwrap().address();
    let client = Client {
        runtime: three.clients.clone(),
        address,
        routes: None,
        history: Default::default(),
    };

    three.sim.run_until(async move {
        let mut connection = client.connect().await.unwrap();
        let refused = ErrorCode::NotLeaderOrFollower;

        // Each case: the seconds idle before sending WriteTxnMarkers, the marker's
        // `transaction.version`, and the expected error.
        let cases = [
            (10, 0, ErrorCode::None),
            (30, 0, refused),
            (0, 0, ErrorCode::None),
            (30, 2, ErrorCode::None),
        ];
        for (producer_epoch, (silence_s, transaction_version, expected)) in (0..).zip(cases) {
            client.runtime.sleep(Duration::from_secs(silence_s)).await;
            let topics =
                vec![WritableTxnMarkerTopic { name: TOPIC.to_owned(), partition_indexes: vec![0] }];
            let marker = WritableTxnMarker {
                topics,
                producer_epoch,
                transaction_version,
                ..Default::default()
            };
            let request = WriteTxnMarkersRequest { markers: vec![marker] };

            let answer: WriteTxnMarkersResponse = connection.ask(2, &request).await.unwrap();
            let code = ErrorCode::from_code(answer.markers[0].topics[0].partitions[0].error_code);
            assert_eq!(code, expected, "case {producer_epoch}");
        }
    });
}
