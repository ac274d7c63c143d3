//! The effect of quotas on a client that ignores throttling, and on other clients, in virtual time.

use std::cell::Cell;
use std::rc::Rc;

use headwater_protocol::messages::alter_client_quotas_request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_runtime::Runtime;

use super::*;
use crate::api::tests::creation;
use crate::api::tests::node::{Client as Admin, config_with, with_node_of};
use crate::api::tests::requests::production;

/// The quota, in bytes per second.
const LIMIT: f64 = 100_000.0;
/// The time to use up the initial burst; measuring starts afterwards.
const BURST: Duration = Duration::from_secs(12);
const MEASURED: Duration = Duration::from_secs(40);
/// The approximate bytes that one request writes or reads.
const RECORD_BYTES: usize = 10_000;

/// Creates these topics.
async fn create(broker: &Arc<Broker>, names: &[&str]) -> Admin {
    let admin = Admin::new(broker, Scope::Broker, broker.shared.authorizer.clone());
    for name in names {
        assert_eq!(admin.ask(7, &creation(name)).await.topics[0].error_code, 0);
    }
    admin
}

/// Sets one client quota with AlterClientQuotas. A `name` of `None` selects the default entity of
/// that type.
async fn set(admin: &Admin, kind: &str, name: Option<&str>, key: &str, value: f64) {
    let part = EntityData { entity_type: kind.to_owned(), entity_name: name.map(str::to_owned) };
    let ops = vec![OpData { key: key.to_owned(), value, remove: false }];
    let entries = vec![EntryData { entity: vec![part], ops }];
    let answer = admin.ask(1, &AlterClientQuotasRequest { entries, validate_only: false }).await;
    assert_eq!(answer.entries[0].error_code, 0, "{:?}", answer.entries[0].error_message);
}

/// A client that ignores `throttle_time_ms` and sends its next request immediately.
struct Client {
    name: &'static str,
    runtime: Runtime,
    stream: Stream,
}

/// A client's measured throughput and throttling.
#[derive(Debug, Default)]
struct Throughput {
    per_second: f64,
    longest_throttle_ms: i32,
}

impl Client {
    async fn connect(runtime: &Runtime, name: &'static str) -> Self {
        let address = runtime.resolve("node", 9_092).await.expect("an address")[0];
        let stream = runtime.connect(address).await.expect("connects");
        Self { name, runtime: runtime.clone(), stream }
    }

    /// Sends a request and returns the response and its length.
    async fn ask<R: Request>(&self, version: i16, request: &R) -> (R::Response, usize) {
        self.stream.write_all(&frame_of(Some(self.name), version, request)).await.expect("sent");
        let body = body(&self.stream).await;
        (message::<R>(version, &body), body.len())
    }

    /// Produces a record. Returns its size and the throttle time.
    async fn write(&self, topic: &str, bytes: usize) -> (usize, i32) {
        let (answer, _) = self.ask(9, &production(topic, &"x".repeat(bytes))).await;
        assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
        (bytes, answer.throttle_time_ms)
    }

    /// Fetches the first record of a topic. Returns the response size and the throttle time.
    async fn read(&self, topic: &str) -> (usize, i32) {
        let partitions =
            vec![FetchPartition { partition_max_bytes: 1 << 20, ..FetchPartition::default() }];
        let topic = FetchTopic { topic: topic.to_owned(), partitions, ..FetchTopic::default() };
        let request =
            FetchRequest { max_bytes: 1 << 20, topics: vec![topic], ..FetchRequest::default() };
        let (answer, bytes) = self.ask(12, &request).await;
        assert!(
            bytes > RECORD_BYTES,
            "the answer has the records, although the client has to wait"
        );
        (bytes, answer.throttle_time_ms)
    }

    /// Repeats `work` and measures its rate after the initial burst.
    async fn measure(&self, mut work: impl AsyncFnMut() -> (usize, i32)) -> Throughput {
        let begun = self.runtime.now();
        let mut got = Throughput::default();
        let mut sum = 0;
        while self.runtime.now() < begun + BURST {
            work().await;
        }
        let measured = self.runtime.now();
        while self.runtime.now() < measured + MEASURED {
            let (bytes, throttle_ms) = work().await;
            sum += bytes;
            got.longest_throttle_ms = got.longest_throttle_ms.max(throttle_ms);
        }
        got.per_second = sum as f64 / self.runtime.now().since(measured).as_secs_f64();
        got
    }
}

#[test]
fn e2_a_client_gets_its_quota_and_its_neighbour_notices_nothing() {
    // Disable retention, because the test's records have very old timestamps.
    with_node_of(config_with(&[("log.retention.ms", "-1")]), |broker| async move {
        let runtime = &broker.runtime;
        let admin = create(&broker, &["written", "read", "free"]).await;
        Client::connect(runtime, "filler").await.write("read", RECORD_BYTES).await;
        set(&admin, "client-id", Some("writer"), "producer_byte_rate", LIMIT).await;
        set(&admin, "client-id", Some("reader"), "consumer_byte_rate", LIMIT).await;

        let writer = Client::connect(runtime, "writer").await;
        let reader = Client::connect(runtime, "reader").await;

        let is_over = Rc::new(Cell::new(false));
        let neighbour = Client::connect(runtime, "neighbour").await;
        let done = Rc::clone(&is_over);
        let longest = runtime.spawn_local("neighbour", async move {
            let mut longest = Duration::ZERO;
            while !done.get() {
                let asked = neighbour.runtime.now();
                assert_eq!(neighbour.write("free", 100).await.1, 0, "it is told to wait");
                longest = longest.max(neighbour.runtime.now().since(asked));
                neighbour.runtime.sleep(Duration::from_millis(50)).await;
            }
            longest
        });

        let wrote = runtime.spawn_local("writer", async move {
            writer.measure(async || writer.write("written", RECORD_BYTES).await).await
        });
        let was_read = reader.measure(async || reader.read("read").await).await;
        let wrote = wrote.await.expect("a result");
        is_over.set(true);

        for got in [wrote, was_read] {
            let share = got.per_second / LIMIT;
            assert!((0.9..=1.1).contains(&share), "{share} of the quota: {got:?}");
            assert!(got.longest_throttle_ms > 0, "the answers tell of it");
        }
        let longest = longest.await.expect("a result");
        assert!(
            longest < Duration::from_millis(100),
            "a neighbour without a quota waited {longest:?}"
        );
    });
}

#[test]
fn e1_an_address_that_connects_too_often_is_held_and_closed() {
    with_node(|broker| async move {
        let runtime = &broker.runtime;
        let admin = create(&broker, &[]).await;
        set(&admin, "ip", None, "connection_creation_rate", 2.0).await;
        // Use up the quota's initial burst, which allows ten seconds' worth of connections.
        let mut clients = Vec::new();
        for _ in 0..20 {
            let client = Client::connect(runtime, "any").await;
            client.ask(0, &ApiVersionsRequest::default()).await;
            clients.push(client);
        }
        let begun = runtime.now();
        let closed = Client::connect(runtime, "any").await.stream.read_exact(&mut [0]).await;
        let held = runtime.now().since(begun);
        assert!(closed.is_err(), "it is served");
        assert!((450..=500).contains(&held.as_millis()), "{held:?}");
        for client in [Client::connect(runtime, "any").await, clients.remove(0)] {
            client.ask(0, &ApiVersionsRequest::default()).await;
        }
    });
}
