//! Tests how a node responds to requests while it is starting, over the simulated network.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::header::{read_response_header, write_request_header};
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::describe_quorum_request::{
    DescribeQuorumRequest, PartitionData, TopicData,
};
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::{Message, Reader, Request, Writer};
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_runtime::{Runtime, Stream};

use crate::api::tests::node::{ROOT, config, config_with, format};

/// The simulated duration of each disk operation. Startup needs many, which leaves time to send
/// requests during it.
const JOB: Duration = Duration::from_millis(100);

async fn connect(runtime: &Runtime, port: u16) -> Stream {
    let address: SocketAddr = runtime.resolve("node", port).await.expect("an address")[0];
    loop {
        match runtime.connect(address).await {
            Ok(stream) => return stream,
            Err(_) => runtime.sleep(Duration::from_millis(1)).await,
        }
    }
}

async fn ask<R: Request>(stream: &Stream, version: i16, request: &R) -> R::Response {
    let mut writer = Writer::new();
    let frame = writer.begin_frame();
    write_request_header(&mut writer, R::API, version, 1, Some("test")).expect("a header");
    request.encode_message(&mut writer, version).expect("a body");
    writer.end_frame(frame);
    stream.write_all(&writer.into_bytes()).await.expect("sent");
    let mut length = [0; 4];
    stream.read_exact(&mut length).await.expect("an answer");
    let mut answer = vec![0; i32::from_be_bytes(length) as usize];
    stream.read_exact(&mut answer).await.expect("an answer");
    let mut reader = Reader::new(&answer);
    read_response_header(&mut reader, R::API, version).expect("a header");
    R::Response::decode_message(&mut reader, version).expect("a body")
}

fn describe_quorum() -> DescribeQuorumRequest {
    let partitions = vec![PartitionData { partition_index: 0 }];
    let topic_name = "__cluster_metadata".to_owned();
    DescribeQuorumRequest { topics: vec![TopicData { topic_name, partitions }] }
}

fn create_topic() -> CreateTopicsRequest {
    let topic = CreatableTopic {
        name: "t".to_owned(),
        num_partitions: 1,
        replication_factor: 1,
        ..CreatableTopic::default()
    };
    CreateTopicsRequest { topics: vec![topic], timeout_ms: 1_000, ..CreateTopicsRequest::default() }
}

#[test]
fn the_controller_answers_before_there_is_a_leader_and_the_broker_once_it_is_unfenced() {
    let sim = Sim::with_config(5, SimConfig { job_delay: (JOB, JOB), ..SimConfig::default() });
    let machine = sim.add_node("node", 1);
    format(&sim.disk(machine, ROOT));
    sim.start(machine, |runtime| async move {
        let _node = super::start(&runtime, config()).await.expect("the node starts");
        std::future::pending::<()>().await;
    });
    let client = sim.driver();
    sim.run_until(async move {
        let controller = connect(&client, 9093).await;
        let request = ApiVersionsRequest {
            client_software_name: "test".to_owned(),
            client_software_version: "1".to_owned(),
            ..ApiVersionsRequest::default()
        };
        let versions = ask(&controller, 3, &request).await;
        assert_eq!((versions.error_code, versions.finalized_features_epoch), (0, -1));
        let quorum = ask(&controller, 2, &describe_quorum()).await;
        assert_eq!(
            quorum.topics[0].partitions[0].error_code,
            ErrorCode::NotLeaderOrFollower.code()
        );
        let refused = ask(&controller, 7, &create_topic()).await;
        assert_eq!(refused.topics[0].error_code, ErrorCode::NotController.code());

        // A connection to the broker listener waits in the TCP backlog until the broker has
        // started.
        let broker = connect(&client, 9092).await;
        let all = MetadataRequest { topics: None, ..MetadataRequest::default() };
        let metadata = ask(&broker, 12, &all).await;
        assert_eq!(metadata.brokers.len(), 1, "brokers that are fenced are not listed");
        let quorum = ask(&controller, 2, &describe_quorum()).await;
        assert_eq!(quorum.topics[0].partitions[0].leader_id, 1);
        assert_eq!(ask(&controller, 7, &create_topic()).await.topics[0].error_code, 0);
    });
}

#[test]
fn a_broker_that_finds_no_controller_gives_up_in_time() {
    let sim = Sim::new(5);
    let machine = sim.add_node("node", 1);
    // Add the controller's host to the simulated network, but start no process on it, so that the
    // broker finds no controller.
    sim.add_node("controller", 1);
    format(&sim.disk(machine, ROOT));
    let config = config_with(&[
        ("node.id", "1"),
        ("process.roles", "broker"),
        ("listeners", "PLAINTEXT://node:9092"),
        ("controller.quorum.bootstrap.servers", "controller:9093"),
        ("initial.broker.registration.timeout.ms", "20000"),
    ]);
    let outcome = Rc::new(RefCell::new(None));
    let told = Rc::clone(&outcome);
    sim.start(machine, |runtime| async move {
        let failed = super::start(&runtime, config).await.err().expect("there is no controller");
        *told.borrow_mut() = Some(failed.to_string());
    });
    sim.run_for(Duration::from_secs(19));
    assert_eq!(*outcome.borrow(), None);
    sim.run_for(Duration::from_secs(2));
    let said = outcome.borrow().clone().expect("it has given up");
    assert!(said.contains("within 20000 ms"), "{said}");
}
