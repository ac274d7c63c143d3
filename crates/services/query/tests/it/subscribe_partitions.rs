//! SUBSCRIBE of streams, and of tables and views with several partitions.

use std::collections::BTreeMap;

use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_serdes::block_on;
use serde_json::{Value, json};

use crate::subscribe_events::{Events, post};
use crate::support::{Fixture, ORDERS, Server, admin, options, order, record};

const LOG: &str = "CREATE STREAM log (n INT, note STRING) WITH (kafka_topic='log', format='JSON');";
const STOCK: &str = "CREATE TABLE stock (item STRING PRIMARY KEY, count INT) WITH \
                     (kafka_topic='orders', value_format='JSON');";

fn open<'a>(server: &'a Server, sql: &str) -> Events<'a> {
    Events::of(post(&server.client(), "", &json!({"sql": sql})))
}

fn resume<'a>(server: &'a Server, query: &str, position: &str) -> Events<'a> {
    open(server, &format!("SUBSCRIBE ({query}) WITH (SNAPSHOT false) AS OF {position}"))
}

/// Applies events to `rows`, which count each row, until they have exactly the `expected` ones.
#[track_caller]
fn follow(events: &mut Events<'_>, rows: &mut BTreeMap<String, i64>, expected: &[String]) {
    let expected = BTreeMap::from_iter(expected.iter().map(|row| (row.clone(), 1)));
    while *rows != expected {
        let (before, event) = (events.last_id.clone(), events.next());
        assert!((events.last_id.len(), &events.last_id) > (before.len(), &before), "{event}");

        let (removed, added) =
            event.split_once("removed:").unwrap().1.split_once("added:").unwrap();
        for (list, diff) in [(removed, -1), (added, 1)] {
            for row in list.split('{').skip(1).map(|it| it.split('}').next().unwrap()) {
                let count = rows.entry(row.to_owned()).or_default();
                *count += diff;
                assert!([0, 1].contains(count), "{row:.50} is there {count} times");
            }
        }
        rows.retain(|_, count| *count != 0);
    }
}

/// Creates the view that a refusal proposes, and returns its first event.
#[track_caller]
fn follow_proposed_view(it: &Fixture, sql: &str) -> String {
    let mut events = post(&it.server.client(), "", &json!({"sql": sql}));
    let refusal = match events.status {
        200 => std::iter::from_fn(|| events.line()).find(|it| it.contains("message")).unwrap(),
        _ => events.text(),
    };
    let refusal: Value = serde_json::from_str(refusal.trim_start_matches("data: ")).unwrap();
    let (_, statement) = refusal["message"].as_str().unwrap().rsplit_once(": ").unwrap();
    it.run(&format!("{statement}; REFRESH MATERIALIZED VIEW name;"));
    open(&it.server, "SUBSCRIBE name").next()
}

fn entries(numbers: std::ops::Range<i64>, partitions: i64) -> impl Iterator<Item = Record> {
    numbers.map(move |n| record("log", n % partitions, json!({"n": n, "note": "x".repeat(999)})))
}

#[test]
fn a_stream_gives_each_record_once_on_any_server_until_retention_has_deleted_one() {
    let it = Fixture::start(&[("log", 3)]);
    let (other, admin) = (Server::open(&options(&it.broker)), admin(&it.broker));
    let query = "SELECT n, note FROM log WHERE n <> 1";
    let up_to = |end| {
        Vec::from_iter((0..end).filter(|n| *n != 1).map(|n| format!("n:{n},note:{:x<999}", "")))
    };
    it.run(LOG);
    it.produce(entries(0..5, 3));

    let (mut events, mut rows) =
        (open(&it.server, &format!("SUBSCRIBE ({query})")), BTreeMap::new());
    let mut seventh = open(&it.server, "SUBSCRIBE (SELECT n FROM log WHERE n = 7)");
    assert_eq!(seventh.next(), "snapshot {removed:[],added:[]}");
    follow(&mut events, &mut rows, &up_to(5));
    let first_position = events.last_id.clone();
    it.produce(entries(5..9, 3));
    follow(&mut events, &mut rows, &up_to(9));
    assert_eq!(seventh.next(), "changes {removed:[],added:[{n:7}]}");

    // These records fill a queue and several pages, and some are in a new partition.
    block_on(admin.create_partitions("log", 4)).unwrap();
    it.produce(entries(9..2_500, 4));
    let mut moved = resume(&other, query, &events.last_id);
    follow(&mut moved, &mut rows.clone(), &up_to(2_500));
    follow(&mut events, &mut rows, &up_to(2_500));
    it.produce(entries(2_500..2_502, 4));
    follow(&mut moved, &mut rows, &up_to(2_502));

    let mut again = open(&other, &format!("SUBSCRIBE ({query}) AS OF {first_position}"));
    follow(&mut again, &mut BTreeMap::new(), &up_to(5));
    resume(&other, "SELECT n FROM log", &first_position).fails_with("error_code:41000");

    // The first position is after one record of this partition.
    let delete_before = |offset| {
        let partition = TopicPartition { topic: "log".to_owned(), partition: PartitionIndex(2) };
        let delete = async move |it: &headwater_client::Admin| {
            it.delete_records(vec![(partition, offset)]).await
        };
        block_on(admin.run(delete)).unwrap().into_iter().for_each(|it| _ = it.1.unwrap());
    };
    delete_before(1);
    assert!(resume(&other, query, &first_position).next().starts_with("changes"));
    delete_before(2);
    resume(&other, query, &first_position).fails_with("error_code:41000");
    let mut first = open(&other, "SUBSCRIBE (SELECT n FROM log WHERE n IN (2, 5, 8))");
    assert_eq!(first.next(), "snapshot {removed:[],added:[{n:8}]}");
}

#[test]
fn a_stream_is_refused_or_ended_where_it_could_lack_a_record() {
    let it = Fixture::start(&[("log", 1), ("raw", 1)]);
    let (client, admin) = (it.server.client(), admin(&it.broker));
    let refusal = |name| post(&client, "", &json!({"sql": format!("SUBSCRIBE {name}")})).text();
    it.run(LOG);
    it.produce([record("log", 0, json!({"n": 1})), record("raw", 0, json!({"n": 1}))]);
    assert!(refusal("raw").contains("Declare them with CREATE STREAM"), "{}", refusal("raw"));

    let sql = "SUBSCRIBE (SELECT n FROM log)";
    let skips = json!({"sql": sql, "properties": {headwater_sql::ERROR_POLICY: "skip"}});
    let (mut strict, mut lenient) = (open(&it.server, sql), Events::of(post(&client, "", &skips)));
    assert_eq!([strict.next(), lenient.next()], ["snapshot {removed:[],added:[{n:1}]}"; 2]);
    let empty = Record { value: None, ..record("log", 0, Value::Null) };
    it.produce([empty, Record::new("log", "no JSON"), record("log", 0, json!({"n": 2}))]);
    strict.fails_with("offset 2 of log is unusable");
    assert_eq!(lenient.next(), "changes {removed:[],added:[{n:2}]}");

    block_on(admin.set_topic_config("log", &[("cleanup.policy", Some("compact"))])).unwrap();
    lenient.fails_with("compaction can remove records");
    assert!(refusal("log").contains("compaction can remove records"));
}

#[test]
fn a_compacted_stream_is_followed_through_the_view_that_its_refusal_proposes() {
    let it = Fixture::start(&[("orders", 4)]);
    let policy = [("cleanup.policy", Some("compact"))];
    block_on(admin(&it.broker).set_topic_config("orders", &policy)).unwrap();
    it.produce([order("tea", 1), Record { value: None, ..order("jam", 0) }]);
    it.run(&ORDERS.replace("STREAM orders", "STREAM `Odd-Name`"));

    let first = follow_proposed_view(&it, "SUBSCRIBE `Odd-Name`");
    assert_eq!(first, "snapshot {removed:[],added:[{item:tea,count:1}]}");
}

#[test]
fn each_window_of_a_table_is_a_row() {
    let it = Fixture::start(&[("orders", 4)]);
    let start_ms = jiff::Timestamp::now().as_second() / 60 * 60_000;
    let sell = |item, count, second: i64| {
        it.produce([Record { timestamp: Some(start_ms + second * 1_000), ..order(item, count) }]);
    };
    let create = |name: &str, window: &str| {
        format!(
            "CREATE TABLE {name} AS SELECT item, SUM(count) AS n FROM orders WINDOW {window} \
             GROUP BY item;"
        )
    };
    sell("tea", 1, 0);
    sell("jam", 2, 0);
    sell("tea", 3, 100);
    it.run(&format!(
        "{ORDERS} {} {} CREATE TABLE declared (item STRING PRIMARY KEY, n BIGINT) WITH \
         (kafka_topic='MINUTES_SOLD', value_format='JSON', window_type='TUMBLING', \
         window_size='1 MINUTE');",
        create("minutes_sold", "TUMBLING (SIZE 1 MINUTE)"),
        create("visits", "SESSION (1 MINUTE)")
    ));

    let rows_of = |windows: &[(i64, i64, i64)]| {
        Vec::from_iter(windows.iter().map(|(start, end, n)| {
            let [start, end] = [start, end].map(|second| start_ms + second * 1_000);
            format!("item:tea,windowstart:{start},windowend:{end},n:{n}")
        }))
    };
    let minutes = [&[(0, 60, 1), (60, 120, 3)][..], &[(0, 60, 5), (60, 120, 3)]];
    let sessions = [&[(0, 0, 1), (100, 100, 3)][..], &[(0, 100, 8)]];
    let tables = [("minutes_sold", minutes), ("declared", minutes), ("visits", sessions)];
    let clients = tables.map(|(table, [before, after])| {
        let query = format!("SELECT * FROM {table} WHERE item = 'tea'");
        let (mut events, mut rows) =
            (open(&it.server, &format!("SUBSCRIBE ({query})")), BTreeMap::new());
        follow(&mut events, &mut rows, &rows_of(before));
        (query, events, rows, after)
    });

    // This record joins the two sessions.
    sell("tea", 4, 50);
    let other = Server::open(&options(&it.broker));
    for (query, mut events, mut rows, after) in clients {
        follow(&mut resume(&other, &query, &events.last_id), &mut rows.clone(), &rows_of(after));
        follow(&mut events, &mut rows, &rows_of(after));
    }

    let total = json!({"sql": "SUBSCRIBE (SELECT sum(n) FROM visits)"});
    assert!(post(&it.server.client(), "", &total).text().contains("No view can read windows"));
}

#[test]
fn a_table_and_a_view_with_several_partitions_resume_on_any_server() {
    let it = Fixture::start(&[("orders", 4)]);
    let other = Server::open(&options(&it.broker));
    let stock = |items: std::ops::Range<i32>, count: Option<i32>| {
        it.produce(items.map(|item| {
            let record = order(&format!("i{item}"), count.unwrap_or(0));
            Record { value: count.and(record.value), ..record }
        }));
    };
    let rows_of = |items: std::ops::Range<i32>, count| {
        Vec::from_iter(items.map(|item| format!("item:i{item},count:{count}")))
    };
    stock(0..20, Some(1));
    it.run(&format!(
        "{STOCK} CREATE MATERIALIZED VIEW few WITH (PARTITIONS = 3) AS SELECT * FROM stock;"
    ));

    let queries = ["SELECT * FROM stock", "SELECT * FROM few WHERE count < 9"];
    let mut clients =
        queries.map(|query| (open(&it.server, &format!("SUBSCRIBE ({query})")), BTreeMap::new()));
    let mut one = open(&it.server, "SUBSCRIBE (SELECT count FROM stock WHERE item = 'i3')");
    assert_eq!(one.next(), "snapshot {removed:[],added:[{count:1}]}");
    clients.iter_mut().for_each(|(events, rows)| follow(events, rows, &rows_of(0..20, 1)));

    stock(0..10, None);
    stock(10..30, Some(2));
    assert_eq!(one.next(), "changes {removed:[{count:1}],added:[]}");
    for (query, (mut events, mut rows)) in queries.into_iter().zip(clients) {
        let mut moved = resume(&other, query, &events.last_id);
        follow(&mut moved, &mut rows.clone(), &rows_of(10..30, 2));
        follow(&mut events, &mut rows, &rows_of(10..30, 2));
    }
}

#[test]
fn a_table_is_refused_once_a_key_may_be_in_two_partitions() {
    let it = Fixture::start(&[("orders", 4)]);
    it.produce([order("tea", 1)]);
    it.run(&format!("{ORDERS} {STOCK}"));
    let mut events = open(&it.server, "SUBSCRIBE stock");
    assert_eq!(events.next(), "snapshot {removed:[],added:[{item:tea,count:1}]}");

    let own = it.rows("SELECT ROWPARTITION FROM orders;");
    let own: i32 = own.trim_matches(|it: char| !it.is_ascii_digit()).parse().unwrap();
    it.produce([Record { partition: Some((own + 1) % 4), ..order("tea", 2) }]);
    events.fails_with("a key may be in several partitions");
    assert!(follow_proposed_view(&it, "SUBSCRIBE stock").starts_with("snapshot"));
}

#[test]
fn a_subscription_and_its_positions_outlast_a_column_that_it_does_not_use() {
    let it = Fixture::start(&[("orders", 1)]);
    it.produce([order("tea", 1)]);
    it.run(STOCK);
    let query = "SELECT item, count + 1 AS next FROM stock WHERE item <> 'jam'";
    let [mut own, mut all] = [query, "SELECT * FROM stock"]
        .map(|query| open(&it.server, &format!("SUBSCRIBE ({query})")));
    assert!([own.next(), all.next()].iter().all(|event| event.starts_with("snapshot")));
    let position = own.last_id.clone();

    it.run(
        "ALTER TABLE stock ADD COLUMN shelf STRING; INSERT INTO stock VALUES ('tea', 2, 'top');",
    );
    let change = "changes {removed:[{item:tea,next:2}],added:[{item:tea,next:3}]}";
    assert_eq!([own.next(), resume(&it.server, query, &position).next()], [change; 2]);
    all.fails_with("error_code:41000");
}
