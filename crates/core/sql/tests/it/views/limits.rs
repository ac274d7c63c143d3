//! Tests the sizes that a view can reach, and what it stores.

use std::path::Path;
use std::time::Duration;

use headwater_testkit::script;

use super::view::{View, record, select, world};
use crate::upgrade::assert_written_as_stored;

const INPUTS: [&str; 2] =
    ["a (id INT PRIMARY KEY, k INT, s VARCHAR)", "b (id INT PRIMARY KEY, k INT, s VARCHAR)"];

fn view(query: &str) -> View {
    View::create(&world(INPUTS, 1), query).expect(query)
}

fn with_text(bytes: usize) -> String {
    format!(r#"{{"k":1,"s":"{}"}}"#, "x".repeat(bytes))
}

#[test]
fn a_join_reaches_more_rows_than_a_page_or_a_batch_has() {
    let mut view = view("SELECT count(b.s), sum(a.id) FROM a LEFT JOIN b USING (k)");
    (1..=200).for_each(|id| view.send("a", id, Some(r#"{"k":1}"#)));

    view.send("b", 1, Some(&with_text(4_000)));
    assert_eq!(view.read().0, [r#"{"COUNT":200,"SUM":20100}"#]);
    view.send("b", 1, None);
    assert_eq!(view.read().0, [r#"{"COUNT":0,"SUM":20100}"#]);
}

#[test]
fn a_fan_out_beyond_the_limit_stops_the_view() {
    let mut view = view("SELECT count(*) FROM a JOIN b ON a.k = b.k AND (a.id > 0 OR b.s = '')");
    (1..=300).for_each(|id| view.send("a", id, Some(r#"{"k":1}"#)));

    let error = view.driver.send_raw("b", record(1, Some(&with_text(1_000_000)))).unwrap_err();
    assert!(error.to_string().contains("One input record changes more than"), "{error}");
}

#[test]
fn the_changes_of_a_group_share_repartition_records_of_a_bounded_size() {
    let query = "SELECT k, count(s) AS n, max(id) AS last FROM a GROUP BY k";
    let mut view = View::with_rare_commits(&world(INPUTS, 3), query).unwrap();
    let record_sizes = |view: &mut View| {
        let topics = view.driver.produced_topics();
        let topic = topics.iter().find(|it| it.contains("aggregate") && it.contains("repartition"));
        let records = view.driver.read_raw(topic.unwrap());
        Vec::from_iter(records.into_iter().map(|it| it.value.unwrap().len()))
    };

    (1..=100).for_each(|id| view.send("a", id, Some(&format!(r#"{{"k":{},"s":""}}"#, id % 3))));
    (1..=100).filter(|id| id % 3 == 0).for_each(|id| view.send("a", id, None));
    let mut rows = view.read().0;
    rows.sort();
    assert_eq!(rows, [r#"{"K":1,"N":34,"LAST":100}"#, r#"{"K":2,"N":33,"LAST":98}"#]);
    assert_eq!(record_sizes(&mut view).len(), 2);

    (101..=200).for_each(|id| view.send("a", id, Some(&with_text(50_000))));
    assert!(view.read().0.contains(&r#"{"K":1,"N":134,"LAST":200}"#.to_owned()));
    let sizes = record_sizes(&mut view);
    assert!(sizes.len() < 50 && sizes.iter().all(|size| *size <= 256 << 10), "{sizes:?}");
}

#[test]
fn a_row_that_is_too_large_is_reported_until_it_changes() {
    for (query, bytes) in [
        ("SELECT s, s AS second, s AS third FROM a", 12 << 20),
        ("SELECT DISTINCT s FROM a", 70_000),
        ("SELECT max(s) FROM a", 70_000),
        ("SELECT id FROM a ORDER BY s LIMIT 1", 70_000),
    ] {
        let mut view = view(query);
        view.send("a", 1, Some(&with_text(bytes)));
        assert_eq!(view.read().1, 1, "{query}");

        view.send("a", 1, Some(&with_text(1)));
        let (rows, failures) = view.read();
        assert_eq!((rows.len(), failures), (1, 0), "{query}");
    }
}

#[test]
fn a_view_stores_only_what_it_computes_from_a_large_row() {
    let mut view = view("SELECT max(length(s)) AS longest FROM a WHERE k = 1");
    view.send("a", 1, Some(&with_text(9_000_000)));
    view.send("a", 2, Some(&with_text(1_200_000)));
    view.send("a", 3, Some(r#"{"k":2,"s":"x"}"#));
    assert_eq!(view.read(), (vec![r#"{"LONGEST":9000000}"#.to_owned()], 0));

    let topics = view.driver.produced_topics();
    let input = view.driver.read_raw(topics.iter().find(|it| it.contains("input-0")).unwrap());
    assert_eq!(input.len(), 2);
    assert!(input.into_iter().all(|record| record.value.unwrap().len() < 100));

    view.driver.restart().unwrap();
    view.send("a", 1, None);
    assert_eq!(view.read(), (vec![r#"{"LONGEST":1200000}"#.to_owned()], 0));
}

#[test]
fn a_stored_view_without_large_rows_retracts_the_failure_that_it_has_counted() {
    let world = world(INPUTS, 1);
    let json = View::create(&world, "SELECT length(s) AS n FROM a").unwrap().json;
    let mut view = View::load(&world, json.replace(r#","has_large_rows":true"#, ""));

    view.send("a", 1, Some(&with_text(1_200_000)));
    assert_eq!(view.read(), (vec![], 1));
    view.send("a", 1, Some(&with_text(2)));
    assert_eq!(view.read(), (vec![r#"{"N":2}"#.to_owned()], 0));
}

#[test]
fn sorted_lists_take_elements_that_are_too_large_for_a_key() {
    let mut view = view(
        "SELECT length(string_agg(s, '' ORDER BY k)), array_agg(id ORDER BY k), \
         cardinality(ARRAY(SELECT s FROM a ORDER BY k)) FROM a",
    );
    view.send("a", 1, Some(&with_text(70_000)));

    let row = r#"{"LENGTH":70000,"ARRAY_AGG":[1],"CARDINALITY":1}"#;
    assert_eq!(view.read(), (vec![row.to_owned()], 0));
}

#[test]
fn a_window_leaves_a_large_backlog_to_later_punctuations() {
    let mut view = view("SELECT count(s) FROM (SELECT max(s) OVER (PARTITION BY k) AS s FROM a) x");
    for id in 0..400 {
        let text = if id < 4 { "x".repeat(500_000) } else { String::new() };
        view.send("a", id, Some(&format!(r#"{{"k":{},"s":"{text}"}}"#, id % 4)));
    }

    assert_eq!(view.read().0, [r#"{"COUNT":200}"#]);
    view.driver.restart().unwrap();
    assert_eq!(view.read().0, [r#"{"COUNT":400}"#]);
}

#[test]
fn only_a_failure_that_lasts_is_logged() {
    let world = world(INPUTS, 1);
    let mut view = View::create(&world, "SELECT id, 1 / k AS q FROM a").unwrap();
    (1..=2).for_each(|id| view.send("a", id, Some(r#"{"k":0}"#)));
    assert_eq!(view.read().1, 2);

    view.send("a", 1, None);
    (0..3).for_each(|_| assert_eq!(view.read().1, 1));
    assert_eq!(
        *world.registry.log.lock().unwrap(),
        ["Processing: The view cannot compute (1 / A.K): Division by zero. The row has (0, \
             null, 2)."]
    );
}

#[test]
fn eight_joined_tables_with_one_partition_need_twenty_topics() {
    let tables = Vec::from_iter((0..8).map(|it| format!("t{it} (id INT PRIMARY KEY, k INT)")));
    let joins =
        String::from_iter((1..8).map(|it| format!(" JOIN t{it} ON t{}.k = t{it}.id", it - 1)));
    let query = format!("SELECT t7.k, 1 / (count(*) - 1) AS q FROM t0{joins} GROUP BY 1");
    let mut view = View::create(&world(tables.iter().map(String::as_str), 1), &query).unwrap();

    for id in 1..=2 {
        (0..8).for_each(|table| view.send(&format!("t{table}"), id, Some(r#"{"k":1}"#)));
    }
    assert_eq!(view.read(), (vec![r#"{"K":1,"Q":1}"#.to_owned()], 0));
    assert_eq!(view.driver.produced_topics().len(), 20);
}

/// A test's thread has a stack of 2 MiB.
#[test]
fn the_deepest_accepted_queries_run() {
    let mut world = world(INPUTS, 1);
    world.produce("a", record(1, Some(r#"{"k":1}"#))).unwrap();
    for (frame, step, innermost) in [
        ("SELECT @ AS k FROM a", "abs(@)", "k"),
        ("SELECT @ AS k FROM a", "coalesce(@, 1)", "k"),
        ("SELECT @ AS k FROM a", "@ + 1", "k"),
        ("SELECT k FROM @", "(SELECT rank() OVER (ORDER BY k) AS k FROM @) x", "a"),
        ("SELECT k FROM @", "a y, LATERAL (SELECT count(*) FROM @) x", "a"),
        (
            "SELECT k FROM @",
            "a y, unnest(ARRAY[k]) u CROSS JOIN LATERAL (SELECT count(*) FROM @) x",
            "a",
        ),
        ("SELECT @ AS k FROM a", "(SELECT max(@) FROM a)", "k"),
        ("SELECT k FROM @", "(SELECT max(k + 1) AS k FROM @) x", "a"),
        ("SELECT k FROM @", "(SELECT k FROM a JOIN @ USING (k)) x", "a x"),
        ("@", "WITH w AS (@) SELECT k FROM w UNION SELECT k FROM w", "SELECT k FROM a"),
    ] {
        let nested =
            std::iter::successors(Some(innermost.to_owned()), |it| Some(step.replace('@', it)));
        let queries: Vec<_> = nested.take(200).map(|it| frame.replace('@', &it)).collect();
        let accepted = queries.partition_point(|query| View::create(&world, query).is_ok());
        assert!((4..200).contains(&accepted), "{step}: {accepted}");

        let mut view = View::create(&world, &queries[accepted - 1]).unwrap();
        view.send("a", 1, Some(r#"{"k":1}"#));
        assert_eq!(view.read().0.len(), 1, "{step}");

        let planned = queries.partition_point(|query| world.plan(&format!("({query})")).is_ok());
        let mut selects = queries[..planned].iter().rev();
        let rows = selects.find_map(|it| select(&world, &format!("({it})"), 1 << 20).ok());
        assert_eq!(rows.unwrap().len(), 1, "{step}");
    }
}

/// A later release must run the stored command, and write the same bytes to the same topics.
#[test]
fn a_stored_view_keeps_its_topics_and_their_formats() {
    replay_stored(
        include_str!("../../../testdata/views/stored-command.json"),
        "stored-records.txt",
    );
    replay_stored(
        include_str!("../../../testdata/views/stored-window-command.json"),
        "stored-window-records.txt",
    );
    replay_stored(
        include_str!("../../../testdata/views/stored-clock-command.json"),
        "stored-clock-records.txt",
    );
    replay_stored(
        include_str!("../../../testdata/views/stored-large-rows-command.json"),
        "stored-large-rows-records.txt",
    );
}

#[test]
fn a_stored_function_and_stored_collations_are_read_and_written() {
    let mut catalog = headwater_sql::Catalog::default();
    for line in include_str!("../../../testdata/views/stored-function-and-rules.jsonl").lines() {
        let command: headwater_sql::Command = serde_json::from_str(line).expect(line);
        catalog.apply(&command).expect(line);
        assert_written_as_stored(line);
    }
}

#[test]
fn a_stored_view_of_times_is_read_and_written() {
    let line = include_str!("../../../testdata/views/stored-times-command.json").trim_end();
    assert_written_as_stored(line);
}

fn replay_stored(command: &str, recording: &str) {
    let mut view = View::load(&world([], 1), command.to_owned());
    for (topic, id, k) in [("a", 1, 1), ("b", 1, 1), ("b", 2, 0)] {
        view.send(topic, id, Some(&format!(r#"{{"k":{k},"s":"x"}}"#)));
    }
    for _ in 0..2 {
        view.driver.advance_clock(Duration::from_secs(1)).expect("punctuations succeed");
    }
    compare_records(view, recording);
}

/// The second change is held back in the changelog of the failures, beside the failed row's error.
#[test]
fn a_stored_view_keeps_the_format_of_its_held_changes() {
    let world = world([], 1);
    world.registry.is_strict.store(true, std::sync::atomic::Ordering::Relaxed);
    let command = include_str!("../../../testdata/views/stored-large-rows-command.json");
    let mut view = View::load_holding(&world, command.to_owned());

    for (topic, value) in [("b", r#"{"k":0,"s":"x"}"#), ("a", r#"{"k":1,"s":"y"}"#)] {
        view.send(topic, 1, Some(value));
    }
    compare_records(view, "stored-held-records.txt");
}

/// The holds are in the repartition topics, and their sum is in the changelog of the held changes.
#[test]
fn a_stored_partitioned_view_keeps_the_format_of_its_holds() {
    let world = world([], 1);
    world.registry.is_strict.store(true, std::sync::atomic::Ordering::Relaxed);
    let command = include_str!("../../../testdata/views/stored-holds-command.json");
    assert_written_as_stored(command.trim_end());
    let mut view = View::load_holding(&world, command.to_owned());

    view.send("a", 1, Some(r#"{"k":0}"#));
    view.send("a", 2, Some(r#"{"k":2}"#));
    compare_records(view, "stored-holds-records.txt");
}

fn compare_records(mut view: View, recording: &str) {
    view.driver.commit().expect("a commit succeeds");

    let mut records = String::new();
    for topic in view.driver.produced_topics() {
        for record in view.driver.read_raw(&topic) {
            let [key, value] = [record.key, record.value].map(Option::unwrap_or_default);
            records += &format!("{topic} [{}] [{}]\n", key.escape_ascii(), value.escape_ascii());
        }
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/views").join(recording);
    script::compare(&path, &records);
}

#[test]
fn a_history_query_spills_a_table_and_bounds_the_rest() {
    let mut world = world(INPUTS, 1);
    (0..1_000).for_each(|id| world.produce("a", record(id, Some(&with_text(1_000)))).unwrap());
    let select = |query| select(&world, query, 200_000);

    let count = select("SELECT count(*) FROM a WHERE s = (SELECT max(s) FROM a)");
    assert_eq!(count.unwrap(), [r#"{"COUNT":1000}"#]);
    let error = select("SELECT lag(s) OVER (ORDER BY id) FROM a LIMIT 1").unwrap_err();
    assert!(error.message.contains("more than its 200000 bytes"), "{error}");
}

#[test]
fn a_join_without_an_equality_stops_when_both_sides_are_large() {
    let world = world(["l (id INT PRIMARY KEY)", "r (id INT PRIMARY KEY)"], 1);
    let json =
        View::create(&world, "SELECT count(*) AS n FROM l JOIN r ON l.id < r.id").unwrap().json;
    let mut view = View::load(&world, json.replace(r#""max_rows":10000"#, r#""max_rows":3"#));

    // One side can have any size, and a deleted row no longer counts.
    (0..10).for_each(|id| view.send("l", id, Some("{}")));
    (1..4).for_each(|id| view.send("r", id, Some("{}")));
    view.send("r", 1, None);
    view.send("r", 4, Some("{}"));
    view.driver.restart().unwrap();
    assert_eq!(view.read().0, [r#"{"N":9}"#]);

    let error = view.driver.send_raw("r", super::view::record(5, Some("{}"))).unwrap_err();
    assert!(error.to_string().contains("have more than 3 rows"), "{error}");

    let listed =
        View::create(&world, "SELECT r.id FROM l JOIN r ON l.id IN (r.id, -r.id)").unwrap();
    assert!(!listed.json.contains("max_rows"), "a list gives the join a key");
}

#[test]
fn a_view_keeps_its_last_complete_state_while_a_row_fails() {
    for (query, before, after) in [
        (
            "SELECT id, 6 / k AS q FROM a",
            &[r#"{"ID":1,"Q":6}"#, r#"{"ID":2,"Q":3}"#][..],
            &[r#"{"ID":1,"Q":2}"#, r#"{"ID":2,"Q":1}"#][..],
        ),
        (
            "SELECT sum(k) AS s, sum(6 / k) AS q FROM a",
            &[r#"{"S":3,"Q":9}"#],
            &[r#"{"S":9,"Q":3}"#],
        ),
        (
            "SELECT sum(q) AS s FROM (SELECT k, 6 / min(k) AS q FROM a GROUP BY k) x",
            &[r#"{"S":9}"#],
            &[r#"{"S":3}"#],
        ),
    ] {
        for partitions in [1, 3] {
            fail_and_recover(query, partitions, [before, after]);
        }
    }
}

fn fail_and_recover(query: &str, partitions: u64, [before, after]: [&[&str]; 2]) {
    let world = world(INPUTS, partitions);
    world.registry.is_strict.store(true, std::sync::atomic::Ordering::Relaxed);
    let mut view = View::with_rare_commits(&world, query).expect(query);
    let set = |view: &mut View, id, k: i32| view.send("a", id, Some(&format!(r#"{{"k":{k}}}"#)));
    let assert_state = |view: &mut View, rows: &[&str], failures| {
        let (found, count) = view.read();
        assert_eq!((found.join(" "), count), (rows.join(" "), failures), "{query}, {partitions}");
    };

    [1, 2].into_iter().for_each(|id| set(&mut view, id, id));
    assert_state(&mut view, before, 0);

    // The earlier change of the same transaction is held back too.
    set(&mut view, 1, 3);
    set(&mut view, 2, 0);
    assert_state(&mut view, before, 1);

    set(&mut view, 3, 1);
    assert_state(&mut view, before, 1);
    view.driver.restart().expect("a restart");
    view.send("a", 3, None);
    assert_state(&mut view, before, 1);

    // Not even for a moment does the topic have a state without the corrected row.
    set(&mut view, 2, 6);
    view.driver.commit().expect("a commit");
    let written = view.driver.read_raw("V").into_iter().map(|it| it.value.unwrap_or_default());
    let mut written = Vec::from_iter(written.map(|it| String::from_utf8(it).expect("JSON")));
    written.sort();
    assert_eq!((written.join(" "), view.read().1), (after.join(" "), 0), "{query}, {partitions}");
}

#[test]
fn a_sum_of_doubles_fails_while_it_overflows() {
    let world = world(["d (id INT PRIMARY KEY, x DOUBLE)"], 1);
    let mut view = View::create(&world, "SELECT sum(x) > 0 AS s FROM d").unwrap();
    let positive = (vec![r#"{"S":true}"#.to_owned()], 0);

    (1..=2).for_each(|id| view.send("d", id, Some(r#"{"x":1e308}"#)));
    assert_eq!(view.read().1, 1);
    view.send("d", 2, Some(r#"{"x":1}"#));
    assert_eq!(view.read(), positive);
    view.send("d", 2, Some(r#"{"x":"Infinity"}"#));
    assert_eq!(view.read(), positive);
}
