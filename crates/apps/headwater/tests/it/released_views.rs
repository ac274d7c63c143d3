//! Upgrade tests: the materialized views of each release continue with their state after SIGKILL.
//!
//! An archive's `views.sql` has the statements. The tests compare each view's topic with the same
//! query over the whole input.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use headwater_client::config::properties;
use headwater_client::{Producer, Record};
use serde_json::{Value, json};

use crate::membership::User;
use crate::released::KEEP_OFFSETS;
use crate::released_input::{committed_input, read_topic, user_with};
use crate::released_joins::{MAX_CATCH_UP_OFFSETS, longest_restore};
use crate::released_platform::CATCH_UP_TIMEOUT;

const ARCHIVE: &str = "0454f16/views";
const PARTITIONS: i32 = 2;

/// The rows that a topic's records leave, by key.
fn table(records: &[Record], topic: &str) -> BTreeMap<String, Value> {
    let mut rows = BTreeMap::new();
    for record in records.iter().filter(|record| record.topic == topic) {
        let key = String::from_utf8(record.key.clone().unwrap()).unwrap();
        match &record.value {
            Some(value) => rows.insert(key, serde_json::from_slice(value).unwrap()),
            None => rows.remove(&key),
        };
    }
    rows
}

fn sorted_lines(rows: impl Iterator<Item = Value>) -> Vec<String> {
    let mut lines: Vec<String> = rows.map(|row| row.to_string()).collect();
    lines.sort();
    lines
}

/// Computes the rows of both views.
fn expected_rows(input: &[Record]) -> Vec<String> {
    let players = table(input, "players");
    let points = |player: &Value| player["points"].as_i64().unwrap();

    let mut cities: BTreeMap<String, Vec<i64>> = BTreeMap::new();
    for (id, team) in table(input, "teams") {
        let members = players.values().filter(|player| player["team"] == id);
        let city = team["city"].as_str().unwrap().to_owned();
        cities.entry(city).or_default().extend(members.map(points));
    }
    let cities = cities.into_iter().map(|(city, points)| {
        let (total, most) = (points.iter().copied().reduce(|a, b| a + b), points.iter().max());
        json!({"CITY": city, "PLAYERS": points.len(), "TOTAL": total, "MOST": most})
    });

    let mut best = Vec::from_iter(&players);
    best.sort_by_key(|(_, player)| -points(player));
    let best = best[..3].iter().map(|(id, player)| json!({"ID": id, "POINTS": points(player)}));
    sorted_lines(cities.chain(best))
}

fn wait_for_rows(user: &User, address: &str, input: &[Record]) {
    let rows_of = |topic| {
        let records = read_topic(address, topic, PARTITIONS).into_iter().map(|(_, record)| record);
        table(&Vec::from_iter(records), topic).into_values()
    };

    let expected = expected_rows(input);
    let deadline = Instant::now() + CATCH_UP_TIMEOUT;
    loop {
        let found = sorted_lines(rows_of("cities").chain(rows_of("best")));
        if found == expected {
            return;
        }

        assert!(
            Instant::now() < deadline,
            "{found:#?} instead of {expected:#?}\n{}",
            user.ok("sql -e SHOW\tQUERIES")
        );
        std::thread::sleep(Duration::from_millis(500));
    }
}

/// Changes that need the stored rows of both sides of the join, and those below each maximum.
fn changes() -> Vec<Record> {
    let change = |topic, key: &str, row: Option<Value>| Record {
        value: row.map(|row| row.to_string().into_bytes()),
        ..Record::new(topic, "").with_key(key)
    };
    vec![
        change("players", "37", None),
        change("players", "36", Some(json!({"team": "2", "points": -1}))),
        change("players", "40", Some(json!({"team": "3", "points": 20}))),
        change("teams", "1", Some(json!({"city": "city 0"}))),
        change("teams", "6", None),
        change("teams", "7", Some(json!({"city": "city 3"}))),
        change("teams", "8", Some(json!({"city": "city 4"}))),
    ]
}

fn continue_with_new_input(user: &User) {
    user.ok(&format!(
        "start --background --data node --listen HOST:9092 --services HOST:9021 --override \
         {KEEP_OFFSETS} --override log.retention.ms=-1"
    ));
    let address = format!("{}:9092", user.host);
    let mut input: Vec<_> = committed_input(user).into_iter().map(|(_, record)| record).collect();
    wait_for_rows(user, &address, &input);

    let settings = properties([("bootstrap.servers", address.as_str())]);
    let send = async |runtime| {
        let producer = Producer::from_properties(&runtime, &settings)?;
        for record in changes() {
            producer.send(record).await?;
        }
        Ok::<_, headwater_client::Error>(())
    };
    headwater_client::run(send).unwrap();

    input.extend(changes());
    wait_for_rows(user, &address, &input);
}

#[test]
fn views_continue_from_the_local_state_of_a_release() {
    let user = user_with(ARCHIVE);
    continue_with_new_input(&user);
    assert!(longest_restore(&user) <= MAX_CATCH_UP_OFFSETS, "the local state was discarded");

    // This release plans the same statements differently, which is no reason to replace the views.
    let plan = user.ok("apply views.sql --check --server HOST:9092");
    assert!(plan.contains("The cluster matches the files."), "{plan}");
}

#[test]
fn views_continue_from_the_changelogs_of_a_release() {
    let user = user_with(ARCHIVE);
    std::fs::remove_dir_all(user.folder.path().join("node.services/headwater-state")).unwrap();
    continue_with_new_input(&user);
    assert!(longest_restore(&user) > MAX_CATCH_UP_OFFSETS, "the changelogs were not read");
}
