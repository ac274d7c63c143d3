//! Tests of the console's consumer group API: lag, stuck groups, rebalances, offset resets and
//! history.

use std::time::Duration;

use headwater_client::consumer::GroupMetadata;
use headwater_client::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, Subtopology, Topology,
};
use headwater_client::shared::{SharedAdmin, SharedConsumer, SharedProducer, SharedShareConsumer};
use headwater_client::{Admin, PartitionIndex, Record, Target, TopicPartition};
use headwater_test_broker::TestBroker;
use headwater_testkit::wait_for;
use serde_json::{Value, json};

use crate::support::{World, block_on, encoded, now_ms, number};

pub const ID: &str = "../bill ing/ä";

pub fn commit(world: &World, offset: i64) {
    let admin = SharedAdmin::builder(world.broker.bootstrap_servers()).build().unwrap();
    let partition = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
    let work = async move |admin: &Admin| {
        admin.alter_group_offsets(ID, vec![(partition, offset.into())]).await
    };
    block_on(admin.run(work)).unwrap().unwrap().remove(0).1.unwrap();
}

fn group(world: &World) -> Value {
    world.get(&format!("/group?id={}", encoded(ID))).ok()
}

#[test]
fn lag_is_in_records_and_in_time_and_markers_are_no_lag() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    world.produce(
        [600_000, 300_000, 0].map(|age| Record::new("t", "a").with_timestamp(now_ms() - age)),
    );

    block_on(async {
        let mut producer = SharedProducer::builder(world.broker.bootstrap_servers())
            .build_transactional("tx")
            .await
            .unwrap();
        let transaction = producer.begin().await.unwrap();
        transaction.send(Record::new("t", "a")).await.unwrap();
        transaction.commit().await.unwrap();
    });
    wait_for("the marker is written", || {
        (world.get("/topics/t").ok()["stats"]["records"] == 5).then_some(())
    });

    commit(&world, 1);
    let summary = world.get("/groups").ok()[0].take();
    assert_eq!(
        (&summary["id"], &summary["lag"], &summary["pace"]["type"]),
        (&json!(ID), &json!(4), &json!("no_members"))
    );
    assert!((300_000..600_000).contains(&summary["lag_ms"].as_i64().unwrap()), "{summary}");
    assert_eq!(
        world.send("POST /topic-stats", json!({"names": ["t", "absent"]})).ok()[0]["readers"],
        json!([{"group": ID, "lag": 4}])
    );
    assert_eq!(world.scan("t", &format!("start=group:{}", encoded(ID))).offsets(), [1, 2, 3]);

    commit(&world, 4);
    assert_eq!(world.get("/topics/t/groups").ok()[0]["summary"]["lag"], 0);
    assert_eq!(group(&world)["rebalances"], Value::Null);

    world.send(&format!("DELETE /group?id={}", encoded(ID)), Value::Null).ok();
    world.get(&format!("/group?id={}", encoded(ID))).error(404, "no group");
}

#[test]
fn a_group_has_its_lag_while_a_transaction_commits_its_offsets() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    world.produce((0..5).map(|_| Record::new("t", "a")));
    commit(&world, 1);
    block_on(async {
        let builder = SharedProducer::builder(world.broker.bootstrap_servers());
        let mut producer = builder.build_transactional("tx").await.unwrap();
        let transaction = producer.begin().await.unwrap();
        let partition = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        transaction
            .send_offsets(&GroupMetadata::new(ID, "", -1), [(partition, 3.into())].into())
            .await
            .unwrap();
        let summary = world.get("/groups").ok()[0].take();
        assert_eq!((&summary["lag"], &summary["error"]), (&json!(4), &Value::Null));
        transaction.commit().await.unwrap();
    });
    wait_for("the commit is visible", || (group(&world)["summary"]["lag"] == 2).then_some(()));
}

#[test]
fn a_reset_has_a_preview_and_an_undo() {
    let world = World::new(TestBroker::builder().topic("t", 2), &[]);
    let base = now_ms();
    world
        .produce((0..10).map(|n| Record::new("t", "a").with_partition(0).with_timestamp(base + n)));
    commit(&world, 6);

    let preview = |request: Value| {
        world.send(&format!("POST /group/reset-preview?id={}", encoded(ID)), request).ok()
    };
    let apply = |changes: &Value| {
        world.send(
            &format!("PUT /group/offsets?id={}", encoded(ID)),
            json!({"changes": changes["changes"]}),
        )
    };
    let committed = || {
        group(&world)["partitions"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["committed"].clone())
            .collect::<Vec<_>>()
    };

    for (target, reads_again, skips) in [
        (json!({"type": "start"}), 6, 0),
        (json!({"type": "end"}), 0, 4),
        (json!({"type": "time", "time": base + 2}), 4, 0),
        (json!({"type": "shift", "by": "-1"}), 1, 0),
        (json!({"type": "shift", "by": "9223372036854775807"}), 0, 4),
        (json!({"type": "offset", "offset": "7"}), 0, 1),
    ] {
        let plan = preview(json!({"target": target}));
        assert_eq!(
            (&plan["reads_again"], &plan["skips"]),
            (&json!(reads_again), &json!(skips)),
            "{target}"
        );
    }
    assert_eq!(committed(), ["6"]);

    let plan = preview(json!({"target": {"type": "start"}, "topic": "t"}));
    let undo = apply(&plan).ok();
    assert_eq!(committed(), ["0", "0"]);

    apply(&plan).error(409, "changed meanwhile");
    apply(&undo).ok();
    assert_eq!(committed(), ["6"]);
}

/// Requests the console's group list, and returns the first group's type, member count, lag and
/// error as a JSON array.
fn listed(world: &World) -> Value {
    let summary = world.get("/groups").ok()[0].take();
    json!([summary["kind"], summary["members"], summary["lag"], summary["error"]])
}

/// Resets the group to the start of `t`, undoes that, and deletes the group.
fn reset_undo_and_delete(world: &World, kind: &str, records: i64, lag: i64) {
    let at = |route: &str| format!("{route}?id={}", encoded(ID));
    let wait_for_lag =
        |lag| wait_for("the lag", || (listed(world) == json!([kind, 0, lag, null])).then_some(()));
    wait_for_lag(lag);
    let plan =
        world.send(&at("POST /group/reset-preview"), json!({"target": {"type": "start"}})).ok();
    let undo = world.send(&at("PUT /group/offsets"), json!({"changes": plan["changes"]})).ok();
    wait_for_lag(records);
    world.send(&at("PUT /group/offsets"), undo).ok();
    // Undoing the reset restores a share group's start offset, but not its later acknowledgements,
    // so those records count as lag again.
    wait_for_lag(records - number(&plan["changes"][0]["old"]));
    world.send(&at("DELETE /group"), Value::Null).ok();
    assert_eq!(world.get("/groups").ok(), json!([]));
}

#[test]
fn a_share_group_has_members_and_lag_and_can_be_reset() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let mut consumer =
        SharedShareConsumer::builder(world.broker.bootstrap_servers(), ID).build().unwrap();
    block_on(consumer.subscribe(["t"])).unwrap();
    // Produce until the member has its assignment and a record arrives.
    let mut records = 0;
    while block_on(consumer.poll(Duration::from_millis(200))).unwrap().is_empty() {
        // Give this record an old timestamp, because the group's time lag may be measured from it:
        // as in Kafka, the stored share start offset does not yet reflect the last acknowledgement.
        world.produce([Record::new("t", "a").with_timestamp(now_ms() - 60_000)]);
        records += 1;
    }
    wait_for("all records are accepted", || {
        block_on(consumer.poll(Duration::from_millis(50))).unwrap();
        (listed(&world) == json!(["share", 1, 0, null])).then_some(())
    });
    let found = group(&world);
    assert!(found["members"][0]["id"].is_string(), "{found}");
    assert_eq!(found["partitions"][0]["member"], found["members"][0]["id"]);
    block_on(consumer.close()).unwrap();
    world.produce((0..3).map(|_| Record::new("t", "a").with_timestamp(now_ms() - 60_000)));
    wait_for("the lag in time", || {
        (group(&world)["summary"]["lag_ms"].as_i64() >= Some(60_000)).then_some(())
    });
    reset_undo_and_delete(&world, "share", records + 3, 3);
}

#[test]
fn a_streams_group_has_members_and_lag_and_can_be_reset() {
    let broker = TestBroker::builder()
        .topic("t", 1)
        .set("group.streams.initial.rebalance.delay.ms", "0")
        .set("group.streams.assignment.interval.ms", "0");
    let world = World::new(broker, &[]);
    world.produce((0..5).map(|_| Record::new("t", "a")));

    let admin = SharedAdmin::builder(world.broker.bootstrap_servers()).build().unwrap();
    let heartbeat = |member_epoch| {
        let source = Subtopology {
            subtopology_id: "0".to_owned(),
            source_topics: vec!["t".to_owned()],
            ..Default::default()
        };
        let no_tasks = (member_epoch == 0).then(Vec::new);
        let request = StreamsGroupHeartbeatRequest {
            group_id: ID.to_owned(),
            member_id: "m".to_owned(),
            member_epoch,
            rebalance_timeout_ms: 60_000,
            topology: (member_epoch == 0)
                .then(|| Topology { epoch: 0, subtopologies: vec![source] }),
            process_id: Some("p".to_owned()),
            active_tasks: no_tasks.clone(),
            standby_tasks: no_tasks.clone(),
            warmup_tasks: no_tasks,
            ..Default::default()
        };
        let work =
            async move |admin: &Admin| admin.call(&Target::Group(ID.to_owned()), &request).await;
        block_on(admin.run(work)).unwrap().unwrap()
    };

    let epoch = wait_for("the member has its task", || {
        let response = heartbeat(0);
        response
            .active_tasks
            .is_some_and(|tasks| !tasks.is_empty())
            .then_some(response.member_epoch)
    });

    let offsets =
        vec![(TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) }, 3.into())];
    let work =
        async move |admin: &Admin| admin.commit_member_offsets(ID, "m", epoch, offsets).await;
    block_on(admin.run(work)).unwrap().unwrap().remove(0).1.unwrap();
    assert_eq!(listed(&world), json!(["streams", 1, 2, null]));
    assert_eq!(group(&world)["partitions"][0]["member"], "m");

    heartbeat(-1);
    reset_undo_and_delete(&world, "streams", 5, 2);
}

#[test]
fn a_stuck_group_is_a_problem_with_its_record_its_history_and_its_rebalance() {
    let metrics = headwater_testkit::unused_address().to_string();
    let broker = TestBroker::builder()
        .topic("t", 1)
        .set("headwater.metrics.listener", &metrics)
        .set("headwater.metrics.token", "secret");
    let settings = [
        ("history.interval.ms", "100"),
        ("group.stuck.ms", "200"),
        ("metrics.urls", &metrics),
        ("metrics.token", "secret"),
    ];
    let mut world = World::new(broker, &settings);
    world.produce((0..5).map(|_| Record::new("t", "a")));
    commit(&world, 3);
    assert!(!world.directory.exists(), "nothing is sampled before the first use");
    let consumer = block_on(async {
        let mut consumer = SharedConsumer::builder(world.broker.bootstrap_servers())
            .group(ID)
            .commit_by_hand()
            .build()
            .unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        while consumer.poll(Duration::from_millis(200)).await.unwrap().is_empty() {}
        consumer
    });
    let problem = wait_for("the group is stuck", || {
        world.get("/overview").ok()["problems"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["link"]["id"] == ID)
            .cloned()
    });
    assert!(problem["cause"].as_str().unwrap().contains("offset 3 of t-0"), "{problem}");
    let found = group(&world);
    assert_eq!(
        (&found["summary"]["pace"]["offset"], &found["partitions"][0]["member"]),
        (&json!("3"), &found["members"][0]["id"])
    );
    let member = found["members"][0]["id"].as_str().unwrap();
    assert!(found["rebalances"][0]["reason"].as_str().unwrap().contains(member), "{found}");
    assert_ne!(world.get("/cluster").ok()["health"], "healthy");
    assert!(world.get("/brokers").ok()["brokers"][0]["bytes_in"].is_number());
    let change = json!({"changes": [{"topic": "t", "partition": 0, "old": "3", "new": "0"}]});
    world.send(&format!("PUT /group/offsets?id={}", encoded(ID)), change).error(409, "has members");
    block_on(consumer.close()).unwrap();

    // Look for the earlier lag in the chart. After a restart it can only come from the history
    // file.
    let has_old_lag = |world: &World| {
        let chart = world.get(&format!("/group/history?id={}", encoded(ID))).ok();
        chart["series"][0]["values"]
            .as_array()
            .unwrap()
            .iter()
            .any(|lag| lag.as_f64() > Some(0.0))
            .then_some(())
    };
    has_old_lag(&world).unwrap();
    commit(&world, 5);
    world.restart();
    wait_for("the history is read", || has_old_lag(&world));
}
