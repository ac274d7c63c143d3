//! Compares views with PostgreSQL while their inputs change and a simulated clock advances.

use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_testkit::Random;

use super::generator::{self, Grammar, INPUTS};
use super::lines;
use super::oracle::{FAILED, Oracle, sorted};
use super::queries::{TABLES, rounds};
use super::time_zones::capture;
use super::view::{View, record, select, world};
use crate::world::World;

/// Times at and around the rows' own: midnight, the ends of months, at which a month ago goes back,
/// and both changes of daylight saving time in Berlin.
const TIMES: [&str; 16] = [
    "2024-01-31T23:59:59Z",
    "2024-02-01T00:00:00Z",
    "2024-02-01T01:00:00Z",
    "2024-02-02T00:00:00Z",
    "2024-02-29T23:00:00Z",
    "2024-03-01T12:00:00Z",
    "2024-03-30T13:00:00Z",
    "2024-03-30T23:00:00Z",
    "2024-03-31T00:30:00Z",
    "2024-03-31T01:00:00Z",
    "2024-03-31T22:00:00Z",
    "2024-04-01T00:00:00Z",
    "2024-10-27T00:45:00Z",
    "2024-10-27T01:15:00Z",
    "2024-10-28T01:00:00Z",
    "2025-03-31T00:00:00Z",
];
const ZONES: [&str; 3] = ["UTC", "Europe/Berlin", "Asia/Kathmandu"];

const FUNCTIONS: [&str; 2] = [
    "CREATE FUNCTION pg_temp.capped(n numeric, most numeric DEFAULT 2) RETURNS numeric STRICT \
     RETURN least(n, most)",
    "CREATE FUNCTION pg_temp.is_recent(timestamptz) RETURNS boolean LANGUAGE sql \
     AS $$ SELECT $1 > now() - interval '1 day' $$",
];

fn epoch_ms(time: &str) -> u64 {
    time.parse::<jiff::Timestamp>().expect("a time").as_millisecond() as u64
}

/// A view with the time of its driver.
struct Timed {
    view: View,
    now_ms: u64,
}

impl Timed {
    fn create(world: &World, zone: &str, query: &str) -> Result<Timed, headwater_sql::Error> {
        let statement = format!("CREATE MATERIALIZED VIEW v WITH (time_zone='{zone}') AS {query}");
        View::of_statement(world, &statement).map(|view| Timed { view, now_ms: 0 })
    }

    fn pass(&mut self, ms: u64) {
        self.now_ms += ms;
        self.view.driver.advance_clock(Duration::from_millis(ms)).expect("punctuations succeed");
    }

    /// The rows for a tick at exactly this time. Deferred work ends before the next tick.
    fn rows_at(&mut self, time_ms: u64) -> (Vec<String>, i64) {
        self.pass(time_ms - self.now_ms);
        for _ in 0..9 {
            self.view.driver.commit().expect("a commit succeeds");
            self.pass(55);
        }

        let rows = self.view.read_committed();
        self.pass(5);
        rows
    }
}

fn oracle() -> Oracle {
    let mut oracle = Oracle::default();
    lines(TABLES).for_each(|table| oracle.create_table(&table.replace("TIMESTAMP", "TIMESTAMPTZ")));
    for function in FUNCTIONS {
        oracle.execute(&with_stored_time(function));
    }
    oracle
}

/// PostgreSQL's clock cannot be set, so its queries read a setting instead.
fn with_stored_time(sql: &str) -> String {
    const NOW: &str = "current_setting('test.now')::timestamptz";
    sql.replace("now()", NOW)
        .replace("('now'::text)", NOW)
        .replace("current_date", &format!("{NOW}::date"))
        .replace("localtimestamp", &format!("{NOW}::timestamp"))
}

fn world_with_functions(partitions: u64) -> World {
    let mut world = world(lines(TABLES), partitions);
    FUNCTIONS.iter().for_each(|function| drop(world.execute(function).expect(function)));
    world
}

fn compare(oracle: &mut Oracle, group: &str, (zone, query): (&str, &str), random: &mut Random) {
    let mut world = world_with_functions(*random.pick(&[1, 3]));
    if zone != "UTC" {
        INPUTS.iter().for_each(|input| capture(&mut world, &input.to_uppercase(), zone));
    }
    let mut timed = Timed::create(&world, zone, query).unwrap_or_else(|it| panic!("{query}: {it}"));
    oracle.execute("TRUNCATE a, b, c, e");

    let times = Vec::from_iter(TIMES.into_iter().filter(|_| random.one_in(2)));
    for (round, time) in times.into_iter().enumerate() {
        if random.one_in(4) {
            timed.view.driver.restart().expect("the changelogs are valid");
        }

        // In some rounds only the time changes.
        oracle.execute("SET timezone = 'UTC'");
        for _ in 0..if round == 0 { 25 } else { 4 * random.below(2) } {
            let (input, id, row) = Grammar::of_applications().change(random);
            timed.view.send(input, id, row.as_deref());
            world.produce(input, record(id, row.as_deref())).expect("no query runs");
            oracle.change(input, id, row.as_deref());
        }

        let (rows, failures) = timed.rows_at(epoch_ms(time));
        let rows = if failures == 0 { rows } else { vec![FAILED.to_owned()] };
        let columns = &timed.view.columns;
        oracle.execute(&format!("SET timezone = '{zone}'; SET test.now = '{time}'"));
        oracle.expect(group, &with_stored_time(query), &["true".to_owned()], columns, &rows);

        if round % 3 == 0 {
            let later_ms = epoch_ms(time) as i64 - world.host.now_ms();
            world.registry.later_ms.fetch_add(later_ms, Ordering::Relaxed);
            let selected = select(&world, &format!("({query})"), usize::MAX);
            let [selected, rows] = [selected.unwrap_or(vec![FAILED.to_owned()]), rows]
                .map(|it| sorted(it.iter().map(String::as_str), columns));
            assert_eq!(selected, rows, "{group}, {time}: {query}");
        }
    }
    assert!(world.registry.warnings.lock().expect("not poisoned").is_empty(), "{query}");
}

#[test]
fn listed_queries_with_the_clock_equal_postgresql() {
    let mut oracle = oracle();
    for seed in rounds(1) {
        let mut random = Random::new(seed);
        for (query, number) in lines(include_str!("../../../testdata/views/clock.sql")).zip(1..) {
            // In UTC, a declared TIMESTAMP has to be told its kind.
            let query = format!(
                "WITH a AS (SELECT id, k, n, d, t::timestamptz FROM a) SELECT * FROM ({query}) q"
            );
            for zone in ZONES {
                let group = format!("seed {seed}, query {number}");
                compare(&mut oracle, &group, (zone, &query), &mut random);
            }
        }
    }
    oracle.check("clock.digests");
}

#[test]
fn generated_queries_of_applications_equal_postgresql() {
    let mut oracle = oracle();
    let world = world_with_functions(1);
    for seed in rounds(40) {
        let mut random = Random::new(seed);
        let zone = *random.pick(&ZONES);
        let mut query = generator::application_query(&mut random);
        while Timed::create(&world, zone, &query).is_err_and(|it| generator::is_too_large(&it)) {
            query = generator::application_query(&mut random);
        }
        compare(&mut oracle, &format!("seed {seed}"), (zone, &query), &mut random);
    }
    oracle.check("applications.digests");
}

const DAY_MS: u64 = 86_400_000;

fn row_of_day(id: usize, day: u8) -> String {
    format!(r#"{{"id":{id},"d":"1970-01-{day:02}"}}"#)
}

#[test]
fn rows_can_change_while_midnight_sweeps_many() {
    let query = "SELECT count(id) AS n FROM a WHERE d >= current_date";
    let mut timed = Timed::create(&world(lines(TABLES), 1), "UTC", query).unwrap();
    (0..1_500).for_each(|id| timed.view.send("a", id, Some(&row_of_day(id, 1))));
    assert_eq!(timed.rows_at(1_000).0, [r#"{"N":1500}"#]);

    // One step is bounded. The retractions then meet rows on both sides of the sweep's position.
    timed.pass(DAY_MS - timed.now_ms);
    assert_eq!(timed.view.read_committed().0, [r#"{"N":988}"#]);
    timed.view.driver.restart().unwrap();
    (0..100).for_each(|id| timed.view.send("a", id, Some(&row_of_day(id, 2))));
    (100..200).for_each(|id| timed.view.send("a", id, None));

    assert_eq!(timed.rows_at(DAY_MS + 1_000), (vec![r#"{"N":100}"#.to_owned()], 0));
    assert_eq!(timed.rows_at(2 * DAY_MS).0, [r#"{"N":0}"#]);
}

#[test]
fn a_tick_writes_only_for_the_rows_that_change() {
    let query = "SELECT id FROM a WHERE d > now() - interval '1 day'";
    let mut timed = Timed::create(&world(lines(TABLES), 1), "UTC", query).unwrap();
    (0..600).for_each(|id| timed.view.send("a", id, Some(&row_of_day(id, 2 + u8::from(id > 0)))));
    let mut written_until = |time_ms| {
        let rows = timed.rows_at(time_ms).0.len();
        let topics = timed.view.driver.produced_topics();
        (rows, topics.iter().map(|topic| timed.view.driver.read_raw(topic).len()).sum::<usize>())
    };

    written_until(1_000);
    assert_eq!(written_until(2 * DAY_MS - 1_000), (600, 0));
    let (rows, records) = written_until(2 * DAY_MS);
    assert!(rows == 599 && records < 10, "{rows} rows, {records} records");
}

#[test]
fn the_clock_does_not_go_back_on_a_server_whose_time_is_earlier() {
    let world = world(lines(TABLES), 1);
    let query = "SELECT id FROM a WHERE d < current_date AND d < now()";
    let mut timed = Timed::create(&world, "UTC", query).unwrap();
    timed.view.send("a", 1, Some(&row_of_day(1, 2)));
    assert_eq!(timed.rows_at(3 * DAY_MS).0.len(), 1);

    timed.view.driver.set_clock_back(Duration::from_millis(3 * DAY_MS));
    timed.now_ms -= 3 * DAY_MS;
    timed.view.driver.restart().unwrap();
    timed.view.send("a", 2, Some(&row_of_day(2, 3)));
    timed.view.send("a", 3, Some(&row_of_day(3, 4)));

    assert_eq!(timed.rows_at(10_000).0.len(), 2);
    assert!(world.registry.notices.lock().unwrap()[0].contains("never goes back"));
    assert_eq!(timed.rows_at(4 * DAY_MS).0.len(), 3);
}

#[test]
fn a_result_that_changes_continuously_is_refused() {
    let world = world(lines(TABLES), 1);
    for query in [
        "SELECT now() - t FROM a",
        "SELECT id, now() AS refreshed FROM a",
        "SELECT avg(waited) FROM (SELECT now() - t AS waited FROM a) w",
        "SELECT id FROM a WHERE age(now(), t) > interval '1 month'",
        "SELECT id FROM a WHERE t > now() - k * interval '1 month'",
        "SELECT id FROM a WHERE extract(hour FROM now() - t) > 2",
        "SELECT a.id FROM a LEFT JOIN b ON a.k = b.k AND greatest(a.t, b.t) < now()",
    ] {
        let error = View::create(&world, query).err().expect(query);
        assert!(error.message.contains("changes continuously"), "{query}: {error}");
    }

    let error = Timed::create(&world, "CEST", "SELECT id FROM a").err().unwrap();
    assert!(error.message.contains("TIME_ZONE must be"), "{error}");
}

#[test]
fn a_comparison_that_overflows_far_from_the_time_of_its_row_is_followed() {
    const START_S: u64 = 1_700_000_000;
    for condition in [
        "(extract(epoch FROM now())::int - k) * 1000 < 3600000",
        "(extract(epoch FROM now()) * 1000 - n)::int < 3600000",
    ] {
        let query = format!("SELECT id FROM a WHERE {condition}");
        let mut timed = Timed::create(&world(lines(TABLES), 1), "UTC", &query).unwrap();
        timed.view.send("a", 1, Some(&format!(r#"{{"id":1,"k":{START_S},"n":{START_S}000}}"#)));

        assert_eq!(timed.rows_at((START_S + 3_598) * 1_000), (vec![r#"{"ID":1}"#.to_owned()], 0));
        assert_eq!(timed.rows_at((START_S + 3_600) * 1_000), (Vec::new(), 0));
    }
}

#[test]
fn the_interval_of_a_row_is_followed_only_if_the_sum_never_goes_back() {
    let world = world(lines(TABLES), 1);
    for (zone, interval, is_followed) in [
        ("UTC", "k * interval '1 day'", true),
        ("UTC", "k * interval '1-2 3 days'", false),
        ("Europe/Berlin", "k * interval '1 hour'", true),
        ("Europe/Berlin", "make_interval(0, 0, 0, 0, 0, k)", true),
        ("Europe/Berlin", "make_interval(0, 0, 0, k)", false),
        ("Europe/Berlin", "k * interval '1 day'", false),
    ] {
        let query = format!("SELECT id FROM a WHERE t::timestamptz > now() - {interval}");
        let refusal = Timed::create(&world, zone, &query).err().map(|error| error.message);
        assert_eq!(refusal.is_none(), is_followed, "{zone}: {query}: {refusal:?}");
    }

    let query = "SELECT id FROM a WHERE t::timestamptz > now() - k * interval '1 day'";
    let error = Timed::create(&world, "Europe/Berlin", query).err().unwrap();
    assert!(error.message.contains("to the row's time instead"), "{error}");
}
