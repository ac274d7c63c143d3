//! Upgrade tests: the SQL joins of each release continue with their state after SIGKILL.
//!
//! An archive's `joins.sql` has the statements. Each join selects the labels of its two sides, and
//! the tests compare its topic with the same join over the whole input.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_client::config::properties;
use headwater_client::{Producer, Record};
use serde_json::{Value, json};

use crate::membership::User;
use crate::released::KEEP_OFFSETS;
use crate::released_input::{committed_input, read_topic, user_with};
use crate::released_platform::CATCH_UP_TIMEOUT;

const ARCHIVES: [&str; 2] = ["e435415/joins", "4c6a4b3/joins"];
const PARTITIONS: i32 = 2;
const WINDOW_MS: i64 = 3_600_000;
const GRACE_MS: i64 = 600_000;
/// A task that has its local state restores only the last commit markers. Without that state, each
/// task with stores restores at least 28 offsets.
pub const MAX_CATCH_UP_OFFSETS: u64 = 10;
/// Postpones the first retention check beyond the test. The changelogs of windows have their own
/// retention time, which the archived records have exceeded.
const NO_RETENTION: &str = "log.initial.task.delay.ms=86400000";

/// A record of a source or of a result. The value of a tombstone is null.
struct Row {
    key: String,
    value: Value,
    time_ms: i64,
}

impl Row {
    fn of(record: &Record) -> Self {
        Self {
            key: String::from_utf8(record.key.clone().unwrap()).unwrap(),
            value: serde_json::from_slice(record.value.as_deref().unwrap_or(b"null")).unwrap(),
            time_ms: record.timestamp.unwrap(),
        }
    }

    fn customer(&self) -> &str {
        self.value["ref"].as_str().unwrap()
    }
}

/// The rows that a table has at a time, by key.
fn table_at(changes: &[Row], time_ms: i64) -> BTreeMap<&str, &Row> {
    let earlier = changes.iter().filter(|row| row.time_ms <= time_ms);
    let mut table: BTreeMap<_, _> = earlier.map(|row| (row.key.as_str(), row)).collect();
    table.retain(|_, row| !row.value.is_null());
    table
}

/// Computes the result rows of all joins, as sorted lines of topic, key and the two labels.
fn expected_results(input: &[Record], now_ms: i64) -> Vec<String> {
    let [orders, payments, customers, profiles, accounts] =
        ["orders", "payments", "customers", "profiles", "accounts"]
            .map(|topic| Vec::from_iter(input.iter().filter(|it| it.topic == topic).map(Row::of)));

    let mut lines = Vec::new();
    let mut emit = |topic: &str, key: &str, left: &Row, right: Option<&Row>| {
        let right = right.map_or(&Value::Null, |row| &row.value["label"]);
        lines.push(format!("{topic} {key} {} {right}", left.value["label"]));
    };

    for order in &orders {
        let matches =
            |it: &&Row| it.key == order.key && (it.time_ms - order.time_ms).abs() <= WINDOW_MS;
        let matching: Vec<_> = payments.iter().filter(matches).collect();
        if matching.is_empty() && order.time_ms + WINDOW_MS + GRACE_MS < now_ms {
            emit("stream_stream_left", &order.key, order, None);
        }
        for payment in matching {
            emit("stream_stream", &order.key, order, Some(payment));
            emit("stream_stream_left", &order.key, order, Some(payment));
        }

        let customer = table_at(&customers, order.time_ms).remove(order.customer());
        emit("stream_table", order.customer(), order, customer);
    }

    let customers = table_at(&customers, now_ms);
    for (key, profile) in table_at(&profiles, now_ms) {
        if let Some(customer) = customers.get(key) {
            emit("table_table", key, profile, Some(customer));
        }
    }
    for (key, account) in table_at(&accounts, now_ms) {
        if let Some(customer) = customers.get(account.customer()) {
            emit("foreign_key", key, account, Some(customer));
        }
    }

    lines.sort();
    lines
}

/// The running joins, with all input that they have been given.
struct Joins<'a> {
    user: &'a User,
    address: String,
    input: Vec<Record>,
    /// The timestamp of the latest input record.
    now_ms: i64,
}

impl<'a> Joins<'a> {
    fn start(user: &'a User) -> Self {
        user.ok(&format!(
            "start --background --data node --listen HOST:9092 --services HOST:9021 --override \
             {KEEP_OFFSETS} --override {NO_RETENTION}"
        ));

        let input: Vec<_> = committed_input(user).into_iter().map(|(_, record)| record).collect();
        let now_ms = input.last().unwrap().timestamp.unwrap();
        Self { user, address: format!("{}:9092", user.host), input, now_ms }
    }

    /// Writes rows that have a new label, and another customer than in the archived input.
    fn write(&mut self, topic: &str, ids: Range<i32>) {
        self.send(topic, ids, |id| {
            Some(json!({"ref": ((id + 3) % 25).to_string(), "label": format!("new {topic} {id}")}))
        });
    }

    fn delete(&mut self, topic: &str, ids: Range<i32>) {
        self.send(topic, ids, |_| None);
    }

    fn send(&mut self, topic: &str, ids: Range<i32>, value_of: impl Fn(i32) -> Option<Value>) {
        let settings = properties([("bootstrap.servers", self.address.as_str())]);
        let send = async |runtime| {
            let producer = Producer::from_properties(&runtime, &settings)?;
            for id in ids {
                self.now_ms += 1;
                let mut record =
                    Record::new(topic, "").with_key(id.to_string()).with_timestamp(self.now_ms);
                record.value = value_of(id).map(|value| value.to_string().into_bytes());
                producer.enqueue(record.clone()).await?.await?;
                self.input.push(record);
            }
            Ok::<_, headwater_client::Error>(())
        };
        headwater_client::run(send).unwrap();
    }

    /// Reads all records of the result streams, so that a duplicate shows, and the current rows of
    /// the result tables.
    fn results(&self) -> Vec<String> {
        let read = |topic| {
            Vec::from_iter(
                read_topic(&self.address, topic, PARTITIONS).iter().map(|it| Row::of(&it.1)),
            )
        };
        let line =
            |topic, row: &Row| format!("{topic} {} {} {}", row.key, row.value["A"], row.value["B"]);

        let mut lines = Vec::new();
        for topic in ["stream_stream", "stream_stream_left", "stream_table"] {
            lines.extend(read(topic).iter().map(|row| line(topic, row)));
        }
        for topic in ["table_table", "foreign_key"] {
            lines.extend(table_at(&read(topic), i64::MAX).values().map(|row| line(topic, row)));
        }

        lines.sort();
        lines
    }

    #[track_caller]
    fn wait_for_results(&self) {
        let expected = expected_results(&self.input, self.now_ms);
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        loop {
            let found = self.results();
            if found == expected {
                return;
            }

            assert!(
                Instant::now() < deadline,
                "{} rows instead of {}\nmissing: {:#?}\nunexpected: {:#?}\n{}",
                found.len(),
                expected.len(),
                Vec::from_iter(expected.iter().filter(|line| !found.contains(line))),
                Vec::from_iter(found.iter().filter(|line| !expected.contains(line))),
                self.user.ok("sql -e SHOW\tQUERIES"),
            );
            std::thread::sleep(Duration::from_millis(500));
        }
    }

    /// Adds input that needs the stored rows of each side of each join. A step changes only one
    /// side of a table's join, so that its results do not depend on the order of processing.
    fn continue_with_new_input(&mut self) {
        self.wait_for_results();

        // New left rows find the stored right rows, but not the deleted customers 18 and 19.
        self.write("orders", 30..45);
        self.write("profiles", 5..12);
        self.write("accounts", 40..55);
        self.delete("profiles", 12..13);
        self.delete("accounts", 0..2);
        self.wait_for_results();

        // New right rows find the stored left rows and foreign-key subscriptions.
        self.write("payments", 5..17);
        self.write("customers", 15..23);
        self.delete("customers", 13..15);
        self.wait_for_results();

        // Later records in every partition close the windows. The left join then emits the unpaid
        // orders, of which the release has stored 0 to 4.
        self.now_ms += 3 * WINDOW_MS;
        self.write("orders", 100..125);
        self.write("payments", 100..125);
        self.wait_for_results();
    }
}

/// The largest number of changelog offsets that a task had to restore, by the node's log.
pub fn longest_restore(user: &User) -> u64 {
    let log = std::fs::read_to_string(user.folder.path().join("node/headwater.log")).unwrap();
    let counts = log.split_whitespace().filter_map(|it| it.strip_prefix("offsets_to_restore="));
    counts.map(|count| count.parse().unwrap()).max().expect("the log names the opened tasks")
}

#[test]
fn joins_continue_from_the_local_state_of_a_release() {
    for archive in ARCHIVES {
        let user = user_with(archive);
        Joins::start(&user).continue_with_new_input();

        assert!(
            longest_restore(&user) <= MAX_CATCH_UP_OFFSETS,
            "{archive}: the local state was discarded"
        );
    }
}

#[test]
fn joins_continue_from_the_changelogs_of_a_release() {
    for archive in ARCHIVES {
        let user = user_with(archive);
        std::fs::remove_dir_all(user.folder.path().join("node.services/headwater-state")).unwrap();
        Joins::start(&user).continue_with_new_input();

        assert!(
            longest_restore(&user) > MAX_CATCH_UP_OFFSETS,
            "{archive}: the changelogs were not read"
        );
    }
}
