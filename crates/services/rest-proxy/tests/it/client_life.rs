//! Clients that disconnect, crash or store their own positions, and the settings that affect what
//! they receive.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use headwater_client::consumer::LogPosition;
use headwater_client::shared::SharedAdmin;
use headwater_client::{Consumer, Error, PartitionIndex, TopicPartition};
use headwater_testkit::{wait_for, wait_until};
use serde_json::Value::Null;
use serde_json::{Value, json};

use crate::Proxy;

impl Proxy {
    pub(crate) fn produce(&self, values: impl IntoIterator<Item = i32>) {
        let records = Vec::from_iter(values.into_iter().map(|value| json!({"value": value})));
        self.send("POST /topics/t", "json", json!({"records": records}), 200);
    }

    /// The values of the next response that has records.
    pub(crate) fn next_values(&self, instance: &str) -> Value {
        wait_for("records", || {
            Some(self.fetch(instance, "timeout=500", "value")).filter(|it| *it != json!([]))
        })
    }

    /// The committed position of a group in the partition `t-0`.
    fn committed(&self, group: &str) -> Option<LogPosition> {
        let properties = headwater_client::config::properties([
            ("bootstrap.servers", self._broker.bootstrap_servers()),
            ("group.id", group),
        ]);
        headwater_client::run(async |runtime| {
            let partition = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
            let consumer = Consumer::from_properties(&runtime, &properties)?;
            let (_, committed) = consumer.committed(&[partition]).await?.remove(0);
            Ok::<_, Error>(committed?.as_ref().map(LogPosition::from))
        })
        .unwrap()
    }
}

fn at(offset: i64) -> Value {
    json!({"offsets": [{"topic": "t", "partition": 0, "offset": offset}]})
}

#[test]
fn a_new_group_gets_the_records_from_before_its_first_request() {
    let proxy = Proxy::start(&[]);
    proxy.produce([0]);
    let instance = proxy.subscribe("g", "json");
    proxy.produce([1]);
    assert_eq!(proxy.next_values(&instance), json!([0, 1]));
}

#[test]
fn an_abandoned_poll_takes_no_records() {
    let proxy = Proxy::start(&[]);
    let first = proxy.subscribe("g", "json");
    proxy.produce([0]);
    assert_eq!(proxy.next_values(&first), json!([0]));

    let abandon_poll = || {
        let mut stream =
            TcpStream::connect(proxy.host.url().trim_start_matches("http://")).unwrap();
        write!(stream, "GET /rest{first}/records HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
        // Give the request time to reach its handler. The test also passes if it does not.
        std::thread::sleep(std::time::Duration::from_millis(300));
        // The server closes its side when it has noticed the disconnect.
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        assert_eq!(std::io::read_to_string(stream).unwrap(), "");
    };
    abandon_poll();
    proxy.produce([1, 2]);

    // The proxy's producer does not linger, so a waiting fetch can get the first record alone.
    let mut values = Vec::new();
    while values.len() < 2 {
        values.extend_from_slice(proxy.next_values(&first).as_array().unwrap());
    }
    assert_eq!(values, [1, 2]);

    abandon_poll();
    proxy.produce([3]);
    proxy.send(&format!("DELETE {first}"), "", Null, 204);
    assert_eq!(proxy.next_values(&proxy.subscribe("g", "json")), json!([3]));
}

#[test]
fn only_the_next_request_for_records_commits_a_response() {
    let proxy = Proxy::start(&[]);
    let committed = || proxy.committed("g").map(|position| position.offset);
    let instance = proxy.subscribe("g", "json");
    for value in [0, 1] {
        proxy.produce([value]);
        assert_eq!(proxy.next_values(&instance), json!([value]));
        assert_eq!(committed(), Some(value.into()));
    }

    proxy.send(&format!("DELETE {instance}/subscription"), "", Null, 204);
    proxy.send(&format!("POST {instance}/subscription"), "", json!({"topics": ["t"]}), 204);
    assert_eq!(proxy.next_values(&instance), json!([1]));
    proxy.send(&format!("DELETE {instance}"), "", Null, 204);

    let next = proxy.subscribe("g", "json");
    assert_eq!(proxy.next_values(&next), json!([1]));
    assert_eq!(proxy.fetch(&next, "timeout=0", "value"), json!([]));
    assert_eq!(committed(), Some(2));
}

#[test]
fn the_replacement_of_a_crashed_client_gets_its_last_response() {
    // The first instance leaves a rebalance, or expires before that.
    for (timeout, value) in [("rebalance.timeout.ms", "500"), ("timeout.ms", "5000")] {
        let proxy = Proxy::start(&[
            (&format!("consumer.instance.{timeout}"), value),
            ("consumer.heartbeat.interval.ms", "100"),
        ]);
        let crashed = proxy.subscribe("g", "json");
        for value in [0, 1] {
            proxy.produce([value]);
            assert_eq!(proxy.next_values(&crashed), json!([value]));
        }

        assert_eq!(proxy.next_values(&proxy.subscribe("g", "json")), json!([1]), "{timeout}");
    }
}

#[test]
fn the_next_request_of_an_evicted_client_commits_its_last_response() {
    let proxy = Proxy::start(&[
        ("consumer.instance.rebalance.timeout.ms", "500"),
        ("consumer.heartbeat.interval.ms", "100"),
    ]);
    proxy.produce([0]);
    let [slow, other] = [(); 2].map(|()| {
        let instance = proxy.subscribe("g", "json");
        assert_eq!(proxy.next_values(&instance), json!([0]));
        instance
    });
    proxy.send(&format!("DELETE {other}"), "", Null, 204);

    proxy.produce([1]);
    assert_eq!(proxy.next_values(&slow), json!([1]));
}

#[test]
fn a_response_that_was_written_in_part_is_returned_again() {
    let proxy = Proxy::start(&[]);
    let admin = SharedAdmin::builder(proxy._broker.bootstrap_servers()).build().unwrap();
    let limit = [("max.message.bytes", Some("8000000"))];
    headwater_client::run(async |_| admin.set_topic_config("t", &limit).await).unwrap();

    // In Base64, this record is larger than the buffers of a connection.
    let large = json!({"records": [{"value": "x".repeat(7_500_000)}]});
    wait_until("the record to be accepted", || {
        proxy.send("POST /topics/t", "json", large.clone(), 200)["offsets"][0]["offset"] == 0
    });

    let instance = proxy.subscribe("g", "binary");
    let mut stream = TcpStream::connect(proxy.host.url().trim_start_matches("http://")).unwrap();
    write!(stream, "GET /rest{instance}/records HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
    stream.read_exact(&mut [0; 1_000]).unwrap();
    drop(stream);

    assert_eq!(proxy.fetch(&instance, "", "offset"), json!([0]));
    assert_eq!(proxy.committed("g").unwrap().offset, 0);
}

#[test]
fn a_rebalance_continues_without_a_crashed_client() {
    let proxy = Proxy::start(&[
        ("consumer.instance.rebalance.timeout.ms", "500"),
        ("consumer.heartbeat.interval.ms", "100"),
        ("consumer.enable.auto.commit", "false"),
    ]);
    proxy.produce([0]);
    let crashed = proxy.subscribe("g", "json");
    assert_eq!(proxy.next_values(&crashed), json!([0]));

    let replacement = proxy.subscribe("g", "json");
    assert_eq!(proxy.next_values(&replacement), json!([0]));
    proxy.produce([1]);
    assert_eq!(proxy.next_values(&replacement), json!([1]));
    proxy.send(&format!("POST {replacement}/offsets"), "", Null, 200);
    proxy.send(&format!("DELETE {replacement}"), "", Null, 204);

    // The commit of a client that was only slow does not move the group back.
    for body in [Null, at(0)] {
        proxy.send(&format!("POST {crashed}/offsets"), "", body, 200);
        assert_eq!(proxy.committed("g").unwrap().offset, 2);
    }
    proxy.produce([2]);
    assert_eq!(proxy.next_values(&crashed), json!([2]));
}

/// Joins the group `g` with `auto.offset.reset=latest`, without a poll.
fn subscribe_at_latest(proxy: &Proxy, name: &str) -> String {
    let settings = json!({"name": name, "format": "json", "auto.offset.reset": "latest"});
    proxy.send("POST /consumers/g", "", settings, 200);
    let instance = format!("/consumers/g/instances/{name}");
    proxy.send(&format!("POST {instance}/subscription"), "", json!({"topics": ["t"]}), 204);
    instance
}

/// Writes records until the instance gets one, and returns its offset.
fn first_offset(proxy: &Proxy, instance: &str) -> i64 {
    wait_for("a record", || {
        proxy.produce([0]);
        proxy.fetch(instance, "timeout=100&max_bytes=0", "offset")[0].as_i64()
    })
}

#[test]
fn a_slow_client_at_latest_loses_no_record_and_its_late_commit_counts() {
    let proxy = Proxy::start(&[
        ("consumer.instance.rebalance.timeout.ms", "500"),
        ("consumer.heartbeat.interval.ms", "100"),
        ("consumer.enable.auto.commit", "false"),
    ]);
    let slow = subscribe_at_latest(&proxy, "slow");
    let start = first_offset(&proxy, &slow);
    proxy.produce(1..9);

    let second = subscribe_at_latest(&proxy, "second");
    assert_eq!(first_offset(&proxy, &second), start);

    proxy.send(&format!("POST {slow}/offsets"), "", Null, 200);
    assert_eq!(proxy.committed("g").unwrap().offset, start + 1);
    assert_eq!(first_offset(&proxy, &slow), start + 1);
    assert_eq!(proxy.counter("lost_positions"), 0);
}

#[test]
fn the_start_at_latest_is_committed_before_the_first_response() {
    let proxy = Proxy::start(&[]);
    proxy.produce([0]);
    let first = subscribe_at_latest(&proxy, "first");
    let start = first_offset(&proxy, &first);
    proxy.send(&format!("DELETE {first}"), "", Null, 204);

    assert_eq!(first_offset(&proxy, &subscribe_at_latest(&proxy, "second")), start);
    assert_eq!(proxy.counter("lost_positions"), 0);
}

#[test]
fn giving_up_a_partition_at_latest_without_a_commit_is_counted() {
    let proxy = Proxy::start(&[("consumer.enable.auto.commit", "false")]);
    for commits in [false, true] {
        let instance = subscribe_at_latest(&proxy, "i");
        first_offset(&proxy, &instance);
        if commits {
            proxy.send(&format!("POST {instance}/offsets"), "", Null, 200);
        }

        proxy.send(&format!("DELETE {instance}"), "", Null, 204);
        assert_eq!(proxy.counter("lost_positions"), 1);
    }
}

#[test]
fn a_fast_client_needs_few_requests_and_gets_each_record_once() {
    const RECORDS: usize = 12_000;

    for (settings, is_paced) in [(&[][..], true), (&[("consumer.max.poll.records", "500")], false)]
    {
        let proxy = Proxy::start(settings);
        let records = Vec::from_iter((0..RECORDS).map(|value| json!({"value": value})));
        proxy.send("POST /topics/t", "json", json!({"records": records}), 200);
        let instance = proxy.subscribe("g", "json");

        // The client is fast because it parses the responses later.
        let mut responses = Vec::<String>::new();
        let last = format!(r#""offset":{}}}]"#, RECORDS - 1);
        while responses.last().is_none_or(|body| !body.ends_with(&last)) {
            assert!(responses.len() < RECORDS / 100);
            responses.push(proxy.raw(&format!("GET {instance}/records"), "json", "").body);
        }

        let parse = |body: &String| serde_json::from_str::<Vec<serde_json::Value>>(body).unwrap();
        let values = responses.iter().flat_map(parse).map(|it| it["value"].clone());
        assert!(values.eq((0..RECORDS).map(|value| json!(value))));
        assert_eq!(responses.len() < RECORDS / 500, is_paced, "{}", responses.len());

        let committed = RECORDS - parse(&responses[responses.len() - 1]).len();
        assert_eq!(proxy.committed("g").map(|it| it.offset), Some(committed as i64));
    }
}

#[test]
fn the_servers_consumer_settings_are_defaults() {
    let proxy = Proxy::start(&[
        ("consumer.enable.auto.commit", "false"),
        ("consumer.max.poll.records", "2"),
        ("consumer.request.timeout.ms", "30000"),
    ]);
    proxy.produce([0, 1, 2]);

    for (settings, committed) in [(json!(null), None), (json!("true"), Some(2))] {
        let body = json!({"name": "i", "format": "json", "auto.commit.enable": settings});
        proxy.send("POST /consumers/g", "", body, 200);
        let instance = "/consumers/g/instances/i";
        proxy.send(&format!("POST {instance}/subscription"), "", json!({"topics": ["t"]}), 204);
        assert_eq!(proxy.next_values(instance), json!([0, 1]));
        proxy.send(&format!("DELETE {instance}"), "", Null, 204);
        assert_eq!(proxy.committed("g").map(|position| position.offset), committed);
    }
}

#[test]
fn an_explicit_commit_has_the_identity_of_its_log() {
    let proxy = Proxy::start(&[("consumer.enable.auto.commit", "false")]);
    proxy.produce([0, 1, 2]);
    let instance = proxy.subscribe("g", "json");
    assert_eq!(proxy.fetch(&instance, "leader_epochs=true", "leader_epoch"), json!([0, 0, 0]));
    let commit = |body| {
        proxy.send(&format!("POST {instance}/offsets"), "", body, 200);
        let position = proxy.committed("g").unwrap();
        (position.offset, position.leader_epoch, !position.topic_id.is_zero())
    };

    assert_eq!(commit(at(1)), (2, 0, true));
    assert_eq!(proxy.get(&format!("{instance}/offsets"))["offsets"][0]["metadata"], "");

    // The instance knows nothing about records that it has not read.
    let mut unread = at(7);
    assert_eq!(commit(unread.clone()), (8, -1, false));
    unread["offsets"][0]["leader_epoch"] = json!(0);
    assert_eq!(commit(unread), (8, 0, false));
}

#[test]
fn positions_can_be_times() {
    let proxy = Proxy::start(&[]);
    let cluster = proxy.get("/v3/clusters")["data"][0]["cluster_id"].as_str().unwrap().to_owned();
    for year in [2020, 2022] {
        let time = format!("{year}-01-01T00:00:00Z");
        let record = json!({"value": {"type": "JSON", "data": year}, "timestamp": time});
        proxy.send(&format!("POST /v3/clusters/{cluster}/topics/t/records"), "", record, 200);
    }
    let instance = proxy.subscribe("g", "json");
    proxy.next_values(&instance);
    let seek = |time: &str| {
        let body = json!({"timestamps": [{"topic": "t", "partition": 0, "timestamp": time}]});
        proxy.send(&format!("POST {instance}/positions"), "", body, 204);
    };

    seek("2021-06-01T00:00:00Z");
    assert_eq!(proxy.next_values(&instance), json!([2022]));
    proxy.send(&format!("POST {instance}/positions"), "", at(0), 204);
    seek("2023-01-01T00:00:00+02:00");
    proxy.produce([1]);
    assert_eq!(proxy.next_values(&instance), json!([1]));
}

#[test]
fn an_added_partition_is_read_soon_and_from_its_beginning() {
    let proxy = Proxy::start(&[("consumer.auto.offset.reset", "latest")]);
    proxy.produce([0]);

    let subscriptions = [("a", json!({"topics": ["t"]})), ("b", json!({"topic_pattern": "t"}))];
    let instances = subscriptions.map(|(group, subscription)| {
        let path = format!("/consumers/{group}/instances/i");
        let settings = json!({"name": "i", "format": "json"});
        proxy.send(&format!("POST /consumers/{group}"), "", settings, 200);
        proxy.send(&format!("POST {path}/subscription"), "", subscription, 204);
        assert_eq!(proxy.fetch(&path, "timeout=100", "value"), json!([]));
        path
    });

    let admin = SharedAdmin::builder(proxy._broker.bootstrap_servers()).build().unwrap();
    headwater_client::run(async |_| admin.create_partitions("t", 2).await).unwrap();
    wait_for("the partition", || proxy.get("/topics/t/partitions").get(1).cloned());
    proxy.send("POST /topics/t/partitions/1", "json", json!({"records": [{"value": 1}]}), 200);

    for instance in instances {
        assert_eq!(proxy.next_values(&instance), json!([1]));
    }
}
