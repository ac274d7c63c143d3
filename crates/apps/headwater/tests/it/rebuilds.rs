//! A follower returns after a tombstone has expired, and rebuilds its log.

use std::fs;
use std::path::PathBuf;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_records::{BatchBuilder, BatchOptions, batches};
use headwater_testkit::wait_until;

use crate::client::{Client, now_ms, values};
use crate::membership::User;

const LEADER: &str = "start --data one --listen HOST:9092 --background --services off --override \
                      log.cleaner.backoff.ms=50 --override \
                      log.flush.offset.checkpoint.interval.ms=50 --override \
                      log.initial.task.delay.ms=0";
const FOLLOWER: &str =
    "start --data two --listen HOST:9093 --join HOST:9092 --background --services off";
const TOPIC: &str = "kafka-topics --bootstrap-server HOST:9092 --topic t";
const FILLER: &str = "filler";
/// The leader's segment with the record `middle`.
const MIDDLE_SEGMENT: &str = "one/t-0/00000000000000000002.log";

struct Pair(User);

impl Pair {
    /// Leaves both nodes stopped. Only the follower still has the record `deleted`, and neither its
    /// timestamps nor the topic's settings show that the tombstone has expired.
    fn after_expiry() -> Self {
        let pair = Self(User::with_own_address());
        let user = &pair.0;
        user.ok(LEADER);
        user.ok(FOLLOWER);

        // Each batch fills a segment.
        user.ok(&format!(
            "{TOPIC} --create --replica-assignment 1:2 --config cleanup.policy=compact --config \
             internal.segment.bytes=120 --config min.cleanable.dirty.ratio=0 --config \
             delete.retention.ms=0 --config min.insync.replicas=1"
        ));
        let keys = ["first", "deleted", "middle", "last"];
        for key in keys {
            pair.write(key, Some(key));
        }
        pair.wait_for(&keys);

        // A clean shutdown stores the high watermark, below which the follower trusts its log.
        user.ok("stop --data two");
        user.until(&format!("{TOPIC} --describe"), "Isr: 1\t");

        // A restarted leader keeps no tombstones for a follower that was catching up.
        user.ok("stop");
        pair.start_leader();

        pair.write("deleted", None);
        wait_until("the tombstone expires", || {
            pair.write(FILLER, Some(FILLER));
            pair.served(9092).is_some_and(|it| it == ["first", "middle", "last"])
        });
        user.ok("topics config t delete.retention.ms=86400000 -b HOST:9092");
        user.ok("stop");

        let stored = fs::read_to_string(pair.path("one/t-0/headwater-expired")).unwrap();
        assert_eq!(stored, include_str!("../released/e175f6d/headwater-expired"));
        pair
    }

    fn start_leader(&self) {
        self.0.ok(LEADER);
        self.0.until(&format!("{TOPIC} --describe"), "Leader: 1");
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.folder.path().join(name)
    }

    fn client(&self, port: u16) -> Client {
        Client::connect(format!("{}:{port}", self.0.host).parse().unwrap())
    }

    fn write(&self, key: &str, value: Option<&str>) -> i64 {
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.append(now_ms(), Some(key.as_bytes()), value.map(str::as_bytes), &[]);

        let response = self.client(9092).produce_one("t", batch.build());
        assert_eq!(response.error_code, 0);
        response.base_offset
    }

    /// The offsets and values that a node serves, or `None` if a fetch fails.
    fn records(&self, port: u16) -> Option<Vec<(i64, Vec<u8>)>> {
        let mut client = self.client(port);
        let (mut found, mut next) = (Vec::new(), 0);
        loop {
            let fetched = Some(client.fetch("t", 0, next)).filter(|it| it.error_code == 0)?;
            for batch in batches(fetched.records.bytes().unwrap_or_default()).flatten() {
                found.extend(values(&batch));
                next = batch.next_offset().0;
            }
            if next >= fetched.high_watermark {
                return Some(found);
            }
        }
    }

    /// The expired offset in the leader's response to a fetch at offset 0.
    fn reported_expiry(&self, replica_id: i32, version: i16) -> i64 {
        let partitions = vec![FetchPartition { partition_max_bytes: 1_000, ..Default::default() }];
        let topics = vec![FetchTopic { topic: "t".to_owned(), partitions, ..Default::default() }];
        let request = FetchRequest { replica_id, topics, ..Default::default() };

        let response: FetchResponse = self.client(9092).call(ApiKey::Fetch, version, &request);
        let partition = &response.responses[0].partitions[0];
        assert_eq!(partition.error_code, 0);
        partition.snapshot_id.end_offset
    }

    fn served(&self, port: u16) -> Option<Vec<String>> {
        let texts = self.records(port)?.into_iter().map(|(_, it)| String::from_utf8(it).unwrap());
        Some(texts.filter(|text| text != FILLER).collect())
    }

    fn wait_for(&self, expected: &[&str]) {
        for port in [9093, 9092] {
            wait_until(&format!("port {port} serves {expected:?}"), || {
                self.served(port).is_some_and(|it| it == expected)
            });
        }
    }
}

#[test]
fn a_rebuild_drops_a_deleted_key_and_restores_a_segment_that_the_leader_has_lost() {
    let pair = Pair::after_expiry();
    fs::remove_file(pair.path(MIDDLE_SEGMENT)).unwrap();
    pair.start_leader();

    assert_eq!(pair.reported_expiry(2, 12), 5);
    assert_eq!(pair.reported_expiry(2, 11), -1, "this version has no tagged fields");
    assert_eq!(pair.reported_expiry(-1, 12), -1, "a consumer gets Kafka's response");

    pair.0.ok(FOLLOWER);
    pair.wait_for(&["first", "middle", "last"]);
}

#[test]
fn a_rebuild_sets_aside_the_records_whose_loss_was_accepted_without_it() {
    let pair = Pair::after_expiry();
    fs::remove_file(pair.path(MIDDLE_SEGMENT)).unwrap();
    pair.start_leader();
    pair.0.ok("cluster accept-loss t --without 2 --execute");

    let marker = pair.write(FILLER, Some(FILLER));
    wait_until("the leader compacts its log again", || {
        pair.write(FILLER, Some(FILLER));
        pair.records(9092).is_some_and(|all| all.iter().all(|(offset, _)| *offset != marker))
    });

    pair.0.ok(FOLLOWER);
    pair.wait_for(&["first", "last"]);

    let mut files = fs::read_dir(pair.path("two/t-0")).unwrap().map(|it| it.unwrap().path());
    let saved = files.find(|path| path.to_string_lossy().contains("headwater-truncated-"));
    let saved = fs::read(saved.expect("the records are set aside")).unwrap();
    let records = Vec::from_iter(batches(&saved).flat_map(|batch| values(&batch.unwrap())));
    assert_eq!(records, [(2, b"middle".to_vec())]);
}
