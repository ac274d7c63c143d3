//! Tests which time zone a SELECT and a view get. `clock` compares the functions with PostgreSQL.

use headwater_sql::postgres::TIME_ZONE;
use headwater_sql::{Capture, Change, Collection, Command, DatabaseRules, PostgresType};

use super::view::{View, record, select, world};
use crate::world::World;

/// 2 March in Tokyo, and 1 March in UTC.
const ROW: &str = r#"{"t":"2024-03-01T20:00:00Z"}"#;

/// Makes a table that of a database with this zone, in which its column `t` is a TIMESTAMPTZ.
pub fn capture(world: &mut World, name: &str, zone: &str) {
    let capture = Capture {
        source: name.to_owned(),
        declared_offset: 0,
        postgres_types: [("T".to_owned(), PostgresType::TimestampTz)].into(),
        rules: DatabaseRules::new(Some(zone.to_owned()), None),
    };
    let table = world.catalog.collection(name).expect("the table").clone();
    let source = Collection { capture: Some(capture), ..table }.into();
    let change = Change::Create { source, query: None, replace: true };
    world.catalog.apply(&Command::from(change)).expect("the columns are the same");
}

fn tables() -> World {
    let tables = ["a", "b", "own"].map(|name| format!("{name} (id INT PRIMARY KEY, t TIMESTAMP)"));
    let mut world = world(tables.iter().map(String::as_str), 1);
    for name in ["a", "b", "own"] {
        world.produce(name, record(0, Some(ROW))).expect("no query runs");
    }
    world
}

fn value(world: &World, expression: &str, table: &str) -> String {
    match select(world, &format!("(SELECT {expression} AS v FROM {table})"), usize::MAX) {
        Ok(rows) => rows.concat().replace(r#"{"V":"#, "").replace(['"', '}', '\\'], ""),
        Err(error) => error.message,
    }
}

fn zone_of_view(world: &World) -> String {
    let query = world.catalog.materializer("V").expect("the view");
    let plan = serde_json::to_value(&query.plan).expect("a plan is JSON");
    plan["pipeline_v2"]["steps"][0]["View"]["time_zone"].as_str().unwrap_or("UTC").to_owned()
}

#[test]
fn a_select_has_the_zone_of_its_session_or_else_that_of_all_sources() {
    let mut world = tables();
    capture(&mut world, "A", "Asia/Tokyo");
    assert_eq!(value(&world, "t::date", "a"), "2024-03-02");
    assert_eq!(value(&world, "to_jsonb(ARRAY[t])", "a"), "[2024-03-02T05:00:00+09:00]");
    assert_eq!(value(&world, "current_setting('TimeZone')", "a"), "Asia/Tokyo");

    // A declared timestamp has the time of UTC, as in the queries of streams.
    assert_eq!(value(&world, "t::date", "own"), "2024-03-01");
    assert_eq!(value(&world, "extract(hour FROM date_trunc('hour', t))", "own"), "20");
    assert_eq!(value(&world, "t::timestamptz::date", "own"), "2024-03-02");
    assert_eq!(value(&world, "a.t = own.t", "a, own"), "true");

    capture(&mut world, "B", "Etc/UTC");
    assert!(value(&world, "t::date", "a").contains("different ones: Asia/Tokyo, UTC. Use SET"));
    assert_eq!(value(&world, "t > now() AND t = '2024-03-01 20:00Z'", "a"), "true");
    for (zone, text) in [
        ("UTC", "2024-03-01 20:00:00+00"),
        ("america/los_angeles", "2024-03-01 12:00:00-08"),
        ("INTERVAL '+05:30'", "2024-03-02 01:30:00+05:30"),
        ("GMT-02:00", "2024-03-01 22:00:00+02"),
    ] {
        world.properties.insert(TIME_ZONE.to_owned(), zone.to_owned());
        assert_eq!(value(&world, "t::text", "a"), text);
    }
}

/// The views' planner is compared with PostgreSQL, and parentheses select it.
#[test]
fn the_queries_of_streams_compute_the_same_dates_as_views() {
    let mut world = tables();
    capture(&mut world, "A", "Europe/Berlin");
    // Summer time begins on 31 March at 01:00 UTC, and ends on 27 October.
    for (id, time) in (1..).zip(["03-30T23:30", "03-31T01:30", "10-26T22:30", "10-27T01:30"]) {
        world.produce("a", record(id, Some(&format!(r#"{{"t":"2024-{time}:00Z"}}"#)))).unwrap();
    }

    let expressions = [
        "a.t::date",
        "a.t::time::text",
        "a.t::text || '/' || a.t",
        "a.t::timestamp::text",
        "extract(hour FROM a.t)::int",
        "extract(epoch FROM a.t)::bigint",
        "date_trunc('day', a.t)::text || date_trunc('hour', a.t)::text",
        "(a.t + INTERVAL '1 day')::text || (a.t - INTERVAL '24 hours')::text",
        "(a.t - INTERVAL '1 month 2 hours')::date",
        "a.t >= '2024-03-31' AND a.t < DATE '2024-10-27'",
        "a.t BETWEEN '2024-03-31 01:00:00Z' AND TIMESTAMP '2024-10-27 00:30:00'",
        "coalesce(a.t, own.t)::date",
        "own.t::date",
        "own.t::timestamptz::date",
        "current_date",
    ];
    for zone in [None, Some("UTC"), Some("America/Los_Angeles"), Some("+05:30")] {
        world.properties = zone.iter().map(|it| (TIME_ZONE.to_owned(), (*it).to_owned())).collect();
        for expression in expressions {
            let query = format!("SELECT {expression} AS v FROM a, own ORDER BY a.id");
            // Only the planner of streams has UNIX_DATE.
            let of_streams = query.replace("ORDER", "WHERE UNIX_DATE() >= 0 ORDER");
            let [found, expected] = [of_streams, format!("({query})")]
                .map(|query| select(&world, &query, usize::MAX).expect(&query));
            assert_eq!(found, expected, "{expression} in {zone:?}");
        }
    }
}

#[test]
fn parentheses_around_a_select_change_no_value() {
    let mut world = world(["s (a TIMESTAMP, b TIMESTAMP, price DECIMAL(10, 2), n INT)"], 1);
    let row = r#"{"a":"2024-03-01T20:00:00Z","b":"2024-03-01T20:01:30Z","n":3}"#;
    world.produce("s", record(0, Some(row))).unwrap();

    for (expression, expected) in [
        ("(b - a)::text", "00:01:30"),
        ("(SELECT max(d / 3)::text FROM (SELECT b - a AS d FROM s) x)", "00:00:30"),
        ("(n / 10.0)::real::text", "0.3"),
        ("(n / 9.0)::real::text", "0.33333334"),
        ("coalesce(price, 0)::text", "0"),
        ("concat('n', n, n > 2)", "n3t"),
        ("count_distinct(n)", "1"),
    ] {
        let bare = select(&world, &format!("SELECT {expression} AS v FROM s"), usize::MAX);
        assert_eq!(bare.unwrap().concat().replace('"', ""), format!("{{V:{expected}}}"));
        assert_eq!(value(&world, expression, "s"), expected);
    }
}

#[test]
fn a_persistent_query_keeps_the_zone_on_which_it_depends() {
    let mut world = tables();
    capture(&mut world, "A", "Asia/Tokyo");
    let zone = |world: &mut World, name: &str, columns: &str| {
        let input = "(SELECT id, t AS at FROM a) x";
        world
            .execute(&format!("CREATE OR REPLACE TABLE {name} AS SELECT {columns} FROM {input}"))?;
        Ok(world.catalog.materializer(name).unwrap().properties.get(TIME_ZONE).cloned())
    };
    let tokyo = Some("Asia/Tokyo".to_owned());
    assert_eq!(zone(&mut world, "DAYS", "id, at::date AS day").unwrap(), tokyo);

    capture(&mut world, "B", "SYSTEM (CET)");
    assert_eq!(zone(&mut world, "DAYS", "id, at::date AS day, 1 AS n").unwrap(), tokyo);
    assert_eq!(zone(&mut world, "COPY", "id, at > NOW() AS later").unwrap(), None);
    let refusal: headwater_sql::Error = zone(&mut world, "OTHER", "id, at::date").unwrap_err();
    assert!(refusal.message.contains("SET TIME ZONE"), "{refusal}");
}

#[test]
fn a_plain_view_reads_its_constants_in_the_zone_of_its_creation() {
    let mut world = tables();
    capture(&mut world, "A", "UTC");
    let mut run_in = |zone: Option<&str>, statement: &str| {
        world.properties =
            zone.map(|it| (TIME_ZONE.to_owned(), it.to_owned())).into_iter().collect();
        world.execute(statement).expect(statement);
        world.properties.insert(TIME_ZONE.to_owned(), "America/Lima".to_owned());
        ["is_late", "is_listed", "start::text", "day"].map(|column| value(&world, column, "p"))
    };
    let view = "CREATE OR REPLACE VIEW p AS SELECT t >= '2024-03-02' AS is_late, \
                t = ANY ('{2024-03-02 05:00}') AS is_listed, '2024-03-02'::timestamptz AS start, \
                t::date AS day FROM a";

    // The date of an instant is that of the reader, as in PostgreSQL.
    let of_tokyo = ["true", "true", "2024-03-01 10:00:00-05", "2024-03-01"];
    assert_eq!(run_in(Some("Asia/Tokyo"), view), of_tokyo);
    assert_eq!(run_in(None, view), of_tokyo);
    assert_eq!(
        run_in(Some("UTC"), view),
        ["false", "false", "2024-03-01 19:00:00-05", "2024-03-01"]
    );

    run_in(
        Some("Asia/Tokyo"),
        "CREATE VIEW q AS SELECT is_late, t >= '2024-03-02' AS own FROM p, a",
    );
    assert_eq!(value(&world, "is_late::text || own", "q"), "falsetrue");
}

#[test]
fn a_zone_that_is_not_certain_must_be_named() {
    let refusal = |world: &World, query| View::create(world, query).err().expect(query).message;
    let mut world = tables();
    capture(&mut world, "A", "SYSTEM (CET)");
    assert_eq!(value(&world, "id", "a"), "0");
    assert!(value(&world, "t::date", "a").contains("known rules: SYSTEM (CET). Use SET"));
    assert!(refusal(&world, "SELECT t::date FROM a").contains("Add WITH (TIME_ZONE"));

    capture(&mut world, "A", "<+09:00>-09:00");
    assert_eq!(value(&world, "t::date", "a"), "2024-03-02");
    let declared = refusal(&world, "SELECT own.t::date FROM a JOIN own USING (id)");
    assert!(declared.contains("a declared TIMESTAMP"), "{declared}");

    world.properties.insert(TIME_ZONE.to_owned(), "Europe/Berlin".to_owned());
    assert!(View::create(&world, "SELECT t::date FROM own").is_ok());
    let of_session = refusal(&world, "SELECT t::timestamptz::date FROM own");
    assert!(of_session.contains("WITH (TIME_ZONE = 'Europe/Berlin')"), "{of_session}");
}

#[test]
fn a_new_view_takes_the_zone_of_its_database() {
    let mut world = tables();
    capture(&mut world, "A", "Asia/Tokyo");
    capture(&mut world, "B", "Europe/Berlin");
    world.execute("CREATE MATERIALIZED VIEW copy AS SELECT * FROM a").unwrap();

    // As a SELECT in these sessions, the query would have other dates.
    for zone in ["America/Lima", "UTC"] {
        world.properties.insert(TIME_ZONE.to_owned(), zone.to_owned());
        let refusal = View::create(&world, "SELECT t::date FROM a").err().unwrap().message;
        assert!(
            refusal.contains(&format!("'{zone}') or WITH (TIME_ZONE = 'Asia/Tokyo')")),
            "{refusal}"
        );
    }
    world.properties.insert(TIME_ZONE.to_owned(), "asia/tokyo".to_owned());
    assert!(View::create(&world, "SELECT t::date FROM a").is_ok());
    world.properties.remove(TIME_ZONE);

    let mut view = View::create(&world, "SELECT t::date AS day FROM a").unwrap();
    view.send("a", 0, Some(ROW));
    assert_eq!(view.read().0, [r#"{"DAY":19784}"#], "the days until 2 March");
    assert!(View::create(&world, "SELECT t::date FROM copy").unwrap().json.contains("Asia/Tokyo"));

    let joined = |columns| format!("SELECT {columns} FROM a JOIN b ON a.id = b.id");
    assert!(View::create(&world, &joined("a.t")).is_ok());
    let refusal = View::create(&world, &joined("a.t::date")).err().unwrap();
    assert!(refusal.message.contains("Add WITH (TIME_ZONE"), "{refusal}");
}

#[test]
fn a_replacement_keeps_the_zone_of_a_view_that_depends_on_it() {
    let replace = |world: &mut World, with: &str, columns: &str| {
        let text =
            format!("CREATE OR REPLACE MATERIALIZED VIEW v {with} AS SELECT {columns} FROM a");
        world.execute(&text).expect(&text);
        world.catalog.complete_replacements().unwrap();
        let outdated = world.catalog.queries().find_map(|query| world.catalog.outdated(query));
        (zone_of_view(world), outdated.is_some())
    };
    let in_zone = |zone: &str, is_outdated| (zone.to_owned(), is_outdated);

    let mut world = tables();
    capture(&mut world, "A", "Asia/Tokyo");
    assert_eq!(replace(&mut world, "", "id"), in_zone("UTC", false));
    assert_eq!(replace(&mut world, "", "id, t::date"), in_zone("Asia/Tokyo", false));
    assert_eq!(replace(&mut world, "WITH (time_zone='UTC')", "id, t::date"), in_zone("UTC", false));
    assert_eq!(replace(&mut world, "", "id, t::date, 1 AS n"), in_zone("UTC", true));
}
