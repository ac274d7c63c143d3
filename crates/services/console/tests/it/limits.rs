//! Tests the console's resource limits for topic scans, and the requests that it rejects.

use std::io::Read as _;

use headwater_client::Record;
use headwater_test_broker::TestBroker;
use headwater_testkit::wait_for;
use serde_json::json;

use crate::support::{World, encoded};

#[test]
fn a_search_pauses_at_its_budget_and_continues_from_its_cursor() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[("scan.max.bytes", "1000")]);
    world.produce(
        (0..100)
            .map(|n| Record::new("t", format!("{:>100}", if n == 5 { "needle" } else { "hay" }))),
    );
    let first = world.scan("t", "filter=needle");
    assert_eq!(
        (&first.end()["reason"], &first.end()["progress"]["cursor"]),
        (&json!("budget"), &json!("0:90"))
    );
    assert_eq!(world.scan_all("t", "newest", "filter=needle&direction=backward").offsets(), [5]);
    assert_eq!(
        world.scan_all("t", "newest", "latest=true&filter=needle&direction=backward").offsets(),
        [5]
    );
}

#[test]
fn permits_are_shared_and_return_when_a_connection_ends() {
    let mut world = World::new(
        TestBroker::builder().topic("t", 1),
        &[("max.tails", "1"), ("max.searches", "1")],
    );
    world.produce((0..40).map(|_| Record::new("t", vec![0xff; 500_000])));
    // Open a tail and a download without reading them, to use up both concurrency limits. The
    // download stays active because it is far larger than the socket buffers.
    let held = ["tail", "download?format=csv"]
        .map(|path| world.open(&format!("GET /api/topics/t/{path}"), "", b""));
    world.get("/topics/t/tail").error(429, "max.tails");
    world.get("/topics/t/records?filter=a").error(429, "max.searches");
    assert_eq!(world.scan("t", "limit=1").offsets(), [39]);
    drop(held);
    wait_for("a search runs", || {
        (world.get("/topics/t/records?filter=offset==39&limit=1").status == 200).then_some(())
    });
    let tail = wait_for("a tail runs", || {
        Some(world.open("GET /api/topics/t/tail", "", b"")).filter(|it| it.0.contains(" 200 "))
    });
    world.restart();
    tail.1.take(10_000).read_to_end(&mut Vec::new()).unwrap();
}

#[test]
fn invalid_requests_name_their_cause() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let costly = format!("{}size > 0{}", "[1,2,3,4,5,6,7,8,9].all(x, ".repeat(7), ")".repeat(7));
    for (query, cause) in [
        (format!("records?filter={}", "a".repeat(2_001)), "longer than 2000"),
        (format!("records?filter={}", encoded(&costly)), "too costly"),
        ("records?start=cursor:0".to_owned(), "none of newest"),
        ("records?partitions=1".to_owned(), "no partition 1"),
        ("records?limit=-1".to_owned(), "limit"),
        ("records?start=oldest&latest=true".to_owned(), "backward"),
        ("download?format=csv&limit=1000001".to_owned(), "1000000"),
    ] {
        assert_eq!(world.get(&format!("/topics/t/{query}")).error(400, cause)["kind"], "invalid");
    }

    world.produce([Record::new("t", "a")]);
    for extreme in [i64::MIN, i64::MAX] {
        world.scan("t", &format!("start=time:{extreme}&from={extreme}&to={extreme}"));
        world.scan("t", &format!("start=cursor:0:{extreme},7:1"));
        world.get(&format!("/topics/t/timeline?from={}&to={extreme}", !extreme)).ok();
        world.get(&format!("/history?range_ms={extreme}")).ok();
        world.get(&format!("/topics/t/records/0/{extreme}")).error(404, "no record");
    }

    let long = "x".repeat(40_000);
    for path in [
        format!("/topics/{long}/records"),
        format!("/group?id={long}"),
        "/topics/a%22b/download?format=csv".to_owned(),
    ] {
        world.get(&path).error(404, "not_found");
    }
}

#[test]
fn the_manual_has_every_setting() {
    for row in headwater_console::CONSOLE.settings {
        assert!(
            include_str!("../../../../../docs/reference/service-settings.md")
                .contains(&format!("`{}`", row.name)),
            "{}",
            row.name
        );
    }
}
