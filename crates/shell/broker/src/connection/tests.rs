//! Tests of a connection and its client on the simulated runtime backend.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use headwater_protocol::header::{read_response_header, write_request_header};
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::create_topics_request::CreatableTopicConfig;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::produce_request::ProduceRequest;
use headwater_protocol::{ApiKey, Message, Reader, Request, Writer};
use headwater_runtime::{ListenOptions, Stream};

use super::core_balancer::CoreBalancer;
use super::responses::{Pending, Slot};
use super::{Connection, ConnectionHandoff, Ended, Peer, Response};
use crate::api::tests::creation;
use crate::api::tests::node::{Client, with_node};
use crate::api::tests::requests::production;
use crate::api::{ResponseEncoder, Scope, Server};
use crate::authorizer::Authorizer;
use crate::broker::Broker;
use crate::metrics::requests::RequestTimings;
use crate::tls::of_listener;

mod encryption;
mod logins;
mod quotas;

/// A connection that is not running yet, and the client's socket.
async fn connect(broker: &Arc<Broker>, name: &str) -> (Connection, Stream) {
    let runtime = &broker.runtime;
    let address = runtime.resolve("node", 7_000).await.expect("an address")[0];
    let listener = runtime.listen(address, ListenOptions::default()).await.expect("listens");
    let client = runtime.connect(address).await.expect("connects");
    let incoming = listener.accept().await.expect("accepts");
    let peer = Peer::accepted(
        incoming.peer_addr(),
        name.into(),
        Scope::Broker,
        broker.shared.authorizer.clone(),
    );
    let slot = CoreBalancer::new(1).first(runtime.now());
    let tls = of_listener(runtime, &broker.shared.config.current(), name)
        .expect("its certificate")
        .map(Arc::new);
    let handoff = ConnectionHandoff { tls, ..ConnectionHandoff::accepted(incoming, peer, slot) };
    let connection =
        Connection::new(Server::Broker(Arc::clone(broker)), Arc::new(AtomicU64::new(0)), handoff);
    (connection.expect("opens"), client)
}

fn frame<R: Request>(version: i16, request: &R) -> Vec<u8> {
    frame_of(None, version, request)
}

/// Encodes a request frame with an optional client id.
fn frame_of<R: Request>(client_id: Option<&str>, version: i16, request: &R) -> Vec<u8> {
    let mut writer = Writer::new();
    let at = writer.begin_frame();
    write_request_header(&mut writer, R::API, version, 7, client_id).expect("encodes");
    request.encode_message(&mut writer, version).expect("encodes");
    writer.end_frame(at);
    writer.into_bytes()
}

/// The next response, without its length prefix.
async fn body(client: &Stream) -> Vec<u8> {
    let mut length = [0; 4];
    client.read_exact(&mut length).await.expect("a length");
    let mut body = vec![0; u32::from_be_bytes(length) as usize];
    client.read_exact(&mut body).await.expect("a body");
    body
}

/// Reads the next response from the test client's socket and returns its correlation id.
async fn answer(client: &Stream) -> i32 {
    let body = body(client).await;
    i32::from_be_bytes([body[0], body[1], body[2], body[3]])
}

/// Decodes a response.
fn message<R: Request>(version: i16, body: &[u8]) -> R::Response {
    let mut reader = Reader::new(body);
    read_response_header(&mut reader, R::API, version).expect("a header");
    R::Response::decode_message(&mut reader, version).expect("an answer")
}

#[test]
fn a_delayed_response_delays_later_responses() {
    with_node(|broker| async move {
        let (mut connection, client) = connect(&broker, "PLAINTEXT").await;
        let now = broker.runtime.now();
        let delay = Duration::from_millis(700);
        let request = ResponseEncoder { key: ApiKey::ApiVersions, version: 0, correlation_id: 6 };
        let timings =
            RequestTimings { read: now, started: now, handled: now, ready: now, queued: now };
        let response = Response { delay, ..Response::bytes(vec![0, 0, 0, 4, 0, 0, 0, 6]) };
        connection.responses.push(Slot {
            request,
            timings,
            metered: None,
            answer: Pending::Ready(response),
        });
        broker.runtime.spawn_detached("connection", async move {
            connection.run().await;
        });
        client.write_all(&frame(0, &ApiVersionsRequest::default())).await.expect("sent");
        assert_eq!(answer(&client).await, 6);
        let waited = broker.runtime.now().since(now);
        assert!((delay..delay + Duration::from_millis(10)).contains(&waited), "{waited:?}");
        assert_eq!(answer(&client).await, 7);
        assert!(broker.runtime.now().since(now) < delay + Duration::from_millis(10));
    });
}

#[test]
fn a_fetch_sees_the_records_of_the_produce_before_it_and_delays_no_later_one() {
    with_node(|broker| async move {
        let admin = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        admin.ask(7, &creation("t")).await;
        let (mut connection, client) = connect(&broker, "PLAINTEXT").await;
        broker.runtime.spawn_detached("connection", async move {
            connection.run().await;
        });

        let fetch = |fetch_offset, max_wait_ms| {
            let partition =
                FetchPartition { fetch_offset, partition_max_bytes: 1_000, ..Default::default() };
            let partitions = vec![partition];
            let topics = vec![FetchTopic { topic: "t".into(), partitions, ..Default::default() }];
            frame(11, &FetchRequest { topics, max_wait_ms, min_bytes: 1, ..Default::default() })
        };
        let produce = frame(9, &production("t", "v"));
        let high_watermark = async || {
            body(&client).await;
            let fetched = message::<FetchRequest>(11, &body(&client).await);
            fetched.responses[0].partitions[0].high_watermark
        };

        client.write_all(&[produce.clone(), fetch(0, 0)].concat()).await.expect("sent");
        assert_eq!(high_watermark().await, 1);

        // Only the last Produce can end the wait of this Fetch.
        let began = broker.runtime.now();
        let requests = [produce.clone(), fetch(2, 30_000), produce].concat();
        client.write_all(&requests).await.expect("sent");
        assert_eq!(high_watermark().await, 3);
        assert!(broker.runtime.now().since(began) < Duration::from_secs(1));
        body(&client).await;

        // This Produce is answered before its sync, and the Fetch has earlier records to return.
        let unsynced = frame(9, &ProduceRequest { acks: 1, ..production("t", "v") });
        client.write_all(&[unsynced, fetch(0, 0)].concat()).await.expect("sent");
        assert_eq!(high_watermark().await, 4);
    });
}

#[test]
fn a_fetch_sees_each_record_without_acks_that_has_had_to_wait_for_its_segment() {
    with_node(|broker| async move {
        let admin = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        let mut topic = creation("t");
        let (name, value) = ("segment.bytes".into(), Some("1048576".into()));
        topic.topics[0].configs.push(CreatableTopicConfig { name, value });
        admin.ask(7, &topic).await;
        let (mut connection, client) = connect(&broker, "PLAINTEXT").await;
        broker.runtime.spawn_detached("connection", async move {
            connection.run().await;
        });

        let partitions = vec![FetchPartition { partition_max_bytes: 1_000, ..Default::default() }];
        let topics = vec![FetchTopic { topic: "t".into(), partitions, ..Default::default() }];
        let fetch = frame(11, &FetchRequest { topics, ..Default::default() });
        let produce =
            frame(9, &ProduceRequest { acks: 0, ..production("t", &"v".repeat(600_000)) });
        for count in 1..=3 {
            client.write_all(&[produce.clone(), fetch.clone()].concat()).await.expect("sent");
            let fetched = message::<FetchRequest>(11, &body(&client).await);
            assert_eq!(fetched.responses[0].partitions[0].high_watermark, count);
        }
    });
}
