//! Tests of a Connect cluster with several workers, including incremental task rebalancing and
//! failover.

use headwater_client::shared::{GroupEvent, GroupMember};
use serde_json::json;

use crate::connectors::with;
use crate::support::{Worker, block_on, broker, committed_values, eventually, options};

#[test]
fn workers_share_tasks_incrementally_and_take_over() {
    let broker = broker();
    let first = Worker::open(&options(&broker));

    let share = |worker: &Worker| {
        worker
            .tasks("shared", "worker_id")
            .as_array()
            .unwrap()
            .iter()
            .filter(|id| *id == worker.id())
            .count()
    };
    let advance = |available, tasks| {
        with("shared", |system| system.available = available);
        let mut expected: Vec<_> = (0..tasks)
            .flat_map(|task| (0..available).map(move |number| format!("{task}:{number}")))
            .collect();
        expected.sort();
        let sorted = || {
            let mut values = committed_values(&broker, "shared");
            values.sort();
            values
        };
        eventually(sorted, expected);
    };

    first.put_source("shared", json!({"tasks.max": 4}));
    advance(15, 4);

    let second = Worker::open(&options(&broker));
    eventually(
        || (share(&first), share(&second), with("shared", |system| system.starts)),
        (2, 2, 6),
    );
    advance(30, 4);

    // Any worker can change a connector's configuration, and the other worker must see the change
    // immediately.
    second.put_source("shared", json!({"tasks.max": 5}));
    assert_eq!(first.ask("GET /connectors/shared/config")["tasks.max"], "5");
    advance(45, 5);

    drop(first);
    eventually(|| share(&second), 5);
    advance(60, 5);
    assert_eq!(second.ask("GET /connectors/shared/status")["connector"]["worker_id"], second.id());
}

#[test]
fn a_moved_task_is_no_problem_but_that_of_a_lost_worker_is() {
    let broker = broker();
    let options =
        options(&broker).set("headwater.connect.scheduled.rebalance.max.delay.ms", "600000");
    let first = Worker::open(&options);
    first.put_source("moved", json!({"tasks.max": 2}));
    first.await_states("moved", &["RUNNING", "RUNNING"]);

    with("moved", |system| system.holds_starts = true);
    let second = Worker::open(&options);
    first.await_states("moved", &["RUNNING", "UNASSIGNED"]);
    for worker in [&first, &second] {
        eventually(|| worker.report()["jobs"][0]["state"].clone(), json!("starting"));
        assert_eq!(worker.report()["problems"], json!([]));
    }

    with("moved", |system| system.holds_starts = false);
    first.await_states("moved", &["RUNNING", "RUNNING"]);
    drop(second);
    eventually(|| first.report()["problems"][0]["kind"].clone(), json!("connector-unassigned"));
}

#[test]
fn of_concurrent_creations_at_two_workers_one_succeeds() {
    let broker = broker();
    let workers = [(); 2].map(|()| Worker::open(&options(&broker)));
    for round in 0..5 {
        let body = json!({
            "name": format!("raced-{round}"),
            "initial_state": "STOPPED",
            "config": {"connector.class": "Numbers", "topic": "t"}
        });
        let mut codes = std::thread::scope(|scope| {
            workers
                .each_ref()
                .map(|worker| {
                    scope.spawn(|| worker.raw("POST /connectors", "", &body.to_string()).0)
                })
                .map(|it| it.join().unwrap())
        });
        codes.sort_unstable();
        assert_eq!(codes, [201, 409]);
    }
}

#[test]
fn a_worker_refuses_to_join_java_workers_and_writes_nothing() {
    let broker = broker();
    let builder = GroupMember::builder(broker.bootstrap_servers(), "headwater-connect", "connect");
    let mut java = builder.protocol("sessioned", "").build().unwrap();
    let Ok(GroupEvent::Elected { generation, .. }) = block_on(java.next()) else {
        panic!("the only member leads")
    };
    java.assign(&generation, []);
    let worker = Worker::open(&options(&broker));
    let (status, body) =
        worker.raw("PUT /connectors/a/config", "", r#"{"connector.class":"Numbers","topic":"t"}"#);
    assert_eq!(status, 409);
    assert!(body["message"].as_str().unwrap().contains("such as Java Connect workers"), "{body}");
    assert!(committed_values(&broker, "_headwater-connect-configs").is_empty());
}

#[test]
fn an_instance_that_never_had_a_request_takes_over_the_first_connector() {
    let broker = broker();
    let _standby = Worker::open(&options(&broker));
    let first = Worker::open(&options(&broker));
    with("inherited", |system| system.available = 1);
    first.put_source("inherited", json!({}));
    eventually(|| with("inherited", |system| system.committed), 1);

    drop(first);
    with("inherited", |system| system.available = 2);
    eventually(|| with("inherited", |system| system.committed), 2);
}
