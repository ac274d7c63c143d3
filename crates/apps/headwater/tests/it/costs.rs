//! Commands whose requests and bytes must not grow with what they do not need, and the order in
//! which `consume` merges partitions.

use std::net::SocketAddr;

use headwater_records::{BatchBuilder, BatchOptions};

use crate::client::{Client, now_ms};
use crate::everyday::run;
use crate::groups::member::Member;
use crate::metrics::scrape;
use crate::node::{Node, TestDir};

const HOUR_MS: i64 = 3_600_000;
/// 2020-01-01T00:00Z.
const START_MS: i64 = 1_577_836_800_000;

fn append(client: &mut Client, partition: i32, records: &[(i64, &str, String)]) {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for (timestamp, key, value) in records {
        builder.append(*timestamp, Some(key.as_bytes()), Some(value.as_bytes()), &[]);
    }
    assert_eq!(client.produce("t", 1, &[(partition, builder.build())])[0].error_code, 0);
}

fn output(node: &Node, line: &str) -> String {
    let (code, text) = run(&node.address.to_string(), line, "");
    assert_eq!(code, 0, "{line}: {text}");
    text
}

fn requests(metrics: SocketAddr) -> f64 {
    scrape(metrics).sum("kafka_network_requestmetrics_requests_total")
}

fn sent_bytes(metrics: SocketAddr) -> f64 {
    scrape(metrics).get("kafka_server_brokertopicmetrics_bytesout_total", &[("topic", "t")])
}

/// Writes 100 hours to two partitions. Each has 10 MB, and in its middle a record of the second hour.
fn write_hours(client: &mut Client) {
    client.create_topic("t", 2, &[("retention.ms", "-1"), ("segment.bytes", "4000000")]);

    let record = |hour: i64, name: &str| (START_MS + hour * HOUR_MS, "k", format!("{name:1000}"));
    for hour in 0..100 {
        let mut records = vec![record(hour, &hour.to_string()); 100];
        records.splice(50..50, (hour == 50).then(|| record(1, "late")));
        (0..2).for_each(|partition| append(client, partition, &records));
    }
}

#[test]
fn a_keys_history_is_in_order_across_partitions() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 3, &[]);

    // More records than a poll or a partition's queue holds precede each value of the key.
    let now = now_ms();
    for (time, partition, value) in [(-30, 1, "first"), (-20, 2, "second"), (-10, 0, "third")] {
        let other = vec![(now - 100, "other", "x".repeat(400)); 1_000];
        (0..4 - partition).for_each(|_| append(&mut client, partition, &other));
        append(&mut client, partition, &[(now + time, "k", value.to_owned())]);
    }

    let history = "first\nsecond\nthird\n";
    for selection in ["--filter key:k", "--key k", "--filter key=='k'", "--key k --tail 1"] {
        assert_eq!(output(&node, &format!("consume t {selection}")), history, "{selection}");
    }
    assert_eq!(output(&node, "consume t --key k --follow -n 3"), history);
    assert_eq!(output(&node, "consume t --key k -n 1"), "first\n");

    let all = output(&node, "consume t --group g");
    assert!(all.ends_with(history) && all.lines().count() == 9_003);
    assert_eq!(output(&node, "consume t --group g"), "");

    // Another key's wrong clock does not delay the key's next record in its partition.
    let wrong_clock = (now + HOUR_MS / 2, "other", "x".to_owned());
    append(&mut client, 1, &[wrong_clock, (now - 2, "k", "fourth".to_owned())]);
    append(&mut client, 2, &[(now - 1, "k", "fifth".to_owned())]);
    assert_eq!(output(&node, "consume t --key k"), format!("{history}fourth\nfifth\n"));
}

#[test]
fn a_time_range_fetches_little_else_and_finds_late_records() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let metrics = node.metrics(&folder);
    write_hours(&mut node.client());

    let range = "consume t --since 2020-01-01T01:00 --until 2020-01-01T02:00";
    let found = output(&node, range);
    let count = |name| found.lines().filter(|line| line.trim() == name).count();
    assert_eq!((count("1"), count("late"), found.lines().count()), (200, 2, 202));
    assert!(sent_bytes(metrics) < 5e6, "{}", sent_bytes(metrics));

    let last = output(&node, &format!("{range} --tail 1"));
    assert_eq!(Vec::from_iter(last.split_whitespace()), ["late", "late"]);
    assert_eq!(output(&node, "consume t --until 2020-01-01T01:00").lines().count(), 200);
    assert_eq!(output(&node, "consume t --until 2019-01-01T00:00"), "");
}

#[cfg(feature = "services")]
#[test]
fn the_console_and_sql_skip_other_times_too() {
    let (folder, services) = (TestDir::new(), headwater_testkit::unused_address().to_string());
    let mut command = crate::node::command(&folder, &[]);
    command.args(["--services", &services]);
    let node = Node::start_as(&folder, command);
    let metrics = node.metrics(&folder);
    write_hours(&mut node.client());

    let (from, to) = (START_MS + HOUR_MS, START_MS + 2 * HOUR_MS);
    for (options, rows) in [("start=oldest", 202), ("start=newest", 202), ("latest=true", 2)] {
        let url = format!("http://{services}/api/topics/t/records?from={from}&to={to}&limit=999");
        let before = sent_bytes(metrics);
        let body =
            headwater_testkit::http::request("GET", &format!("{url}&{options}"), &[], "").body;

        let count = |text| body.matches(text).count();
        assert_eq!((count(r#""type":"row""#), count(r#""text":"late"#)), (rows, 2), "{options}");
        assert!(sent_bytes(metrics) - before < 5e6, "{options}");
    }

    let script = folder.path().join("count.sql");
    let statements = format!(
        "CREATE STREAM s (v STRING) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='KAFKA');
         SELECT COUNT(*) FROM s WHERE ROWTIME >= {from} AND ROWTIME < {to};"
    );
    std::fs::write(&script, statements).unwrap();
    let before = sent_bytes(metrics);
    let line = format!("sql --url http://{services}/sql --format csv --file {}", script.display());
    assert!(output(&node, &line).lines().any(|line| line == "202"));
    assert!(sent_bytes(metrics) - before < 17e6, "{}", sent_bytes(metrics) - before);
}

#[test]
fn the_requests_of_groups_and_doctor_do_not_grow_with_the_groups() {
    const GROUPS: i64 = 150;

    let folder = TestDir::new();
    let node = Node::start(&folder);
    let (metrics, mut client) = (node.metrics(&folder), node.client());
    client.create_topic("t", 1, &[]);
    append(&mut client, 0, &vec![(now_ms(), "k", "v".to_owned()); GROUPS as usize]);
    for offset in 0..GROUPS {
        Member::new(&node, &format!("g{offset:03}")).commit(1, offset, "");
    }

    let before = requests(metrics);
    let listed = output(&node, "groups");
    let lags = listed.lines().skip(1).map(|line| line.split_whitespace().last().unwrap().parse());
    assert_eq!(Vec::from_iter(lags), Vec::from_iter((1..=GROUPS).rev().map(Ok)));
    let after_groups = requests(metrics);
    assert!(after_groups - before < 40.0, "{}", after_groups - before);

    run(&node.address.to_string(), "doctor --interval-s 0", "");
    let of_doctor = requests(metrics) - after_groups;
    assert!((20.0..100.0).contains(&of_doctor), "{of_doctor}");

    // Kafka's tool asks about each group, but lists the end offsets of all together.
    let before = requests(metrics);
    let line = format!("--describe --all-groups --bootstrap-server {}", node.address);
    let described = output(&node, &format!("kafka-consumer-groups {line}"));
    let rows = described.lines().filter(|line| line.starts_with('g'));
    let rows = rows.map(|row| Vec::from_iter(row.split_whitespace().take(6)).join(" "));
    let expected = (0..GROUPS).map(|it| format!("g{it:03} t 0 {it} {GROUPS} {}", GROUPS - it));
    assert_eq!(Vec::from_iter(rows), Vec::from_iter(expected));
    let of_tool = requests(metrics) - before;
    assert!(of_tool < 4.5 * GROUPS as f64, "{of_tool}");
}
