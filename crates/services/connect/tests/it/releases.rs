//! Tests of the gate for new stored formats, with workers of different releases.

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use headwater_client::shared::{GroupEvent, GroupMember};
use headwater_connect::CONNECT;
use headwater_host::platform::releases::Release;
use headwater_host::{Context, Host, Service};
use headwater_test_broker::TestBroker;
use serde_json::json;

use crate::connectors::PLUGINS;
use crate::support::{Worker, block_on, broker, eventually, options};

const COMMON: u32 = Release::CURRENT.common_level;
const NEXT: u32 = Release::CURRENT.format_level + 1;

/// A worker of the next release, whose resource `/gate/LEVEL` asks the gate.
static NEXT_CONNECT: Service = Service { start: start_next, ..CONNECT };

fn start_next(context: Context) -> Router {
    let context = context.with_release(Release { format_level: NEXT, ..Release::CURRENT });
    let router = headwater_connect::start(context.clone(), PLUGINS);
    let gate = async move |Path(level)| context.require_format_level(level, None).await;
    router.route("/gate/{level}", get(gate))
}

fn next_worker(broker: &TestBroker) -> Worker {
    Worker(Host::open(&[&NEXT_CONNECT], &options(broker)).unwrap())
}

fn gate(worker: &Worker, level: u32) -> (u16, String) {
    let (status, body) = worker.raw(&format!("GET /gate/{level}"), "", "");
    (status, body["message"].as_str().unwrap_or_default().to_owned())
}

/// The only member of the workers' group, with the client id of a worker that announces nothing.
fn silent_member(broker: &TestBroker, protocol_type: &str, metadata: &str) -> GroupMember {
    let builder =
        GroupMember::builder(broker.bootstrap_servers(), "headwater-connect", protocol_type);
    let builder = builder.client_id("headwater-connect").protocol("incremental", metadata);
    let mut member = builder.build().unwrap();
    let Ok(GroupEvent::Elected { generation, .. }) = block_on(member.next()) else {
        panic!("the only member leads")
    };
    member.assign(&generation, []);
    block_on(member.next()).unwrap();
    member
}

#[test]
fn the_gate_opens_when_the_last_worker_is_upgraded() {
    let broker = broker();
    let old = Worker::open(&options(&broker));
    old.put_source("gated", json!({}));

    let new = next_worker(&broker);
    let (status, message) = gate(&new, NEXT);
    let release = Release::CURRENT.name;
    let remedy = format!("Upgrade or stop the Connect worker {} (release {release}).", old.id());
    assert!(status == 409 && message.ends_with(&remedy), "{status} {message}");
    assert_eq!(gate(&new, COMMON).0, 200);

    drop(old);
    let upgraded = next_worker(&broker);
    eventually(|| new.ask("GET /provisioning/workers").as_array().unwrap().len(), 2);
    assert_eq!((gate(&new, NEXT).0, gate(&upgraded, NEXT).0), (200, 200));
    assert_eq!(gate(&new, NEXT + 1).0, 409);
}

#[test]
fn a_worker_that_announces_nothing_closes_the_gate_until_it_is_gone() {
    let broker = broker();
    let worker = next_worker(&broker);
    // This worker's root resource stands for that of the silent one.
    let metadata =
        json!({"identity": "host/old:8083", "url": format!("{}/connect", worker.0.url())});
    let silent = silent_member(&broker, "headwater-connect", &metadata.to_string());

    let release = Release::CURRENT.name;
    let (status, message) = gate(&worker, NEXT);
    assert!(
        status == 409 && message.contains(&format!("old:8083 (release {release})")),
        "{message}"
    );

    block_on(silent.leave()).unwrap();
    assert_eq!(gate(&worker, NEXT).0, 200);
}

#[test]
fn java_workers_never_close_the_gate() {
    let broker = broker();
    let _java = silent_member(&broker, "connect", "");
    assert_eq!(gate(&next_worker(&broker), NEXT).0, 200);
}

#[test]
fn without_brokers_only_the_common_level_passes() {
    let broker = broker();
    let worker = next_worker(&broker);
    drop(broker);

    assert_eq!(gate(&worker, COMMON).0, 200);
    let (status, message) = gate(&worker, NEXT);
    assert!(status == 503 && message.contains("workers cannot be listed"), "{status} {message}");
}
