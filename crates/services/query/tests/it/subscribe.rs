//! SUBSCRIBE on the PostgreSQL port.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use headwater_client::Record;
use headwater_serdes::block_on;
use headwater_testkit::Random;

use crate::bank::{Bank, Connection, Port, record};
use crate::support::{Server, admin, eventually, options};

const PATIENCE: Duration = Duration::from_secs(90);
const BALANCES: &str = "SELECT id, balance FROM savings";

/// A client that keeps a copy of a result.
struct Client<'a> {
    connection: Connection<'a>,
    /// How often the result has each row.
    rows: BTreeMap<String, i64>,
    position: String,
    /// A subscription that fails at once can report that at DECLARE, instead of the first FETCH.
    declared: Result<String, String>,
}

impl<'a> Client<'a> {
    fn open(port: &Port<'a>, query: &str) -> Client<'a> {
        Client::declare(port, &format!("({query}) WITH (PROGRESS)"))
    }

    fn resume(port: &Port<'a>, query: &str, position: &str) -> Client<'a> {
        let rest = format!("({query}) WITH (PROGRESS, SNAPSHOT = false) AS OF {position} - 1");
        Client::declare(port, &rest)
    }

    fn declare(port: &Port<'a>, rest: &str) -> Client<'a> {
        let connection = port.connect();
        let declared =
            connection.try_rows(&format!("BEGIN; DECLARE c CURSOR FOR SUBSCRIBE {rest}"));
        Client { connection, rows: BTreeMap::new(), position: String::new(), declared }
    }

    /// Reads up to the next mark, and returns the changes before it.
    fn commit(&mut self) -> Result<String, String> {
        self.declared.clone()?;
        let mut changes = Vec::<String>::new();
        loop {
            let row = self.connection.try_rows("FETCH 1 c WITH (timeout = '90s')")?;
            let [position, is_mark, diff, row] = Vec::from_iter(row.splitn(4, ','))[..] else {
                panic!("no row after {changes:?}")
            };
            assert!(position.parse::<u128>().unwrap() >= self.position.parse().unwrap_or(0));
            if is_mark == "t" {
                self.position = position.to_owned();
                self.rows.retain(|_, count| *count != 0);
                return Ok(changes.join(" "));
            }

            assert!(diff == "1" || changes.last().is_none_or(|it| it.starts_with('-')));
            *self.rows.entry(row.to_owned()).or_default() += diff.parse::<i64>().unwrap();
            changes.push(format!("{}{row}", if diff == "1" { '+' } else { '-' }));
        }
    }

    /// The next commit that has changes, or the error.
    fn next(&mut self) -> String {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            match self.commit() {
                Ok(changes) if changes.is_empty() => {}
                Ok(text) | Err(text) => return text,
            }
        }
        panic!("nothing has changed")
    }

    #[track_caller]
    fn fails_with(&mut self, start: &str) {
        let outcome = self.next();
        assert!(outcome.starts_with(start), "{outcome}");
    }
}

#[test]
fn a_subscriber_gets_the_rows_and_then_each_transaction_with_its_old_values() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[]), bank.writer());
    writer.commit([("savings", 1, Some(5)), ("savings", 2, Some(20)), ("savings", 3, Some(30))]);
    writer.commit([("savings", 3, None)]);

    let mut rich = Client::open(&port, "SELECT id, balance / 10 FROM savings WHERE balance >= 10");
    let mut one = Client::open(&port, "SELECT balance FROM savings WHERE id = 1");
    let mut later = Client::declare(&port, "TO public.savings WITH (SNAPSHOT false, PROGRESS)");
    let first = [&mut rich, &mut one, &mut later].map(|it| it.commit().unwrap());
    assert_eq!(first, ["+2,2", "+5", ""]);

    // Neither a part of a transaction nor a change that the projection hides is sent.
    writer.commit([("savings", 2, Some(21))]);
    writer.commit_part([("savings", 1, Some(99)), ("savings", 4, Some(40))]);
    assert_eq!(later.next(), "-2,20,owner 2 +2,21,owner 2");
    assert_eq!(rich.commit().unwrap() + &rich.commit().unwrap(), "");

    writer.commit([("savings", 1, Some(10)), ("savings", 2, Some(0)), ("savings", 4, None)]);
    assert_eq!([rich.next(), one.next()], ["-2,2 +1,1", "-5 +10"]);
    writer.commit([("savings", 1, None)]);
    assert_eq!([rich.next(), one.next()], ["-1,1", "-10"]);

    // Without PROGRESS there are no marks, and a FETCH without a timeout waits for its first row.
    let plain = Client::declare(&port, "savings").connection;
    assert!(plain.rows("FETCH ALL c").ends_with("0,1,2,0,owner 2"));
    assert_eq!(plain.rows("FETCH ALL c WITH (timeout '20ms')"), "");
    plain.rows("SET statement_timeout = 50");
    plain.refused("FETCH ALL c", "57014");

    let mut dividing = Client::open(&port, "SELECT 1 / balance FROM savings");
    dividing.fails_with("22012");
    writer
        .write([Record { value: Some("no JSON".into()), ..record(("savings", 7, Some(7))) }], true);
    rich.fails_with("22000 The record at offset");
    writer.commit([("savings", 1, Some(11))]);
    assert_eq!(one.next(), "+11");
}

#[test]
fn each_mark_has_a_state_of_the_source_although_queues_overflow_and_clients_move() {
    type Result = fn(i64, i64) -> Option<String>;
    const QUERIES: [(&str, Result); 4] = [
        ("SELECT balance / 50 FROM savings WHERE id % 20 = 0", |id, balance| {
            (id % 20 == 0).then(|| (balance / 50).to_string())
        }),
        ("SELECT id FROM savings WHERE balance IN (3, 4) AND owner <> ''", |id, balance| {
            [3, 4].contains(&balance).then(|| id.to_string())
        }),
        ("SELECT balance FROM savings WHERE id IN (1, 2, 3)", |id, balance| {
            (1..4).contains(&id).then(|| balance.to_string())
        }),
        ("SELECT id FROM rich WHERE balance = 99", |id, balance| {
            (balance == 99).then(|| id.to_string())
        }),
    ];
    let (bank, mut random) = (Bank::start(), Random::new(1));
    let (ports, mut writer) = ([bank.serve(&[]), bank.serve(&[])], bank.writer());
    writer.commit([]);
    ports[0].connect().rows("CREATE INDEX ON savings (balance)");
    ports[0]
        .connect()
        .rows("CREATE MATERIALIZED VIEW rich AS SELECT * FROM savings WHERE balance > 90");

    let (mut states, mut clients) = (vec![BTreeMap::<i64, i64>::new()], Vec::new());
    for (round, count) in [500, 10, 4_000, 30, 300, 1].into_iter().enumerate() {
        for _ in 0..3 {
            let change = |_| {
                let balance = (!random.one_in(5)).then(|| random.below(100) as i64);
                ("savings", random.below(count.max(6)) as i64, balance)
            };
            let (changes, mut state) =
                (Vec::from_iter((0..count).map(change)), states.last().unwrap().clone());
            for (_, id, balance) in &changes {
                _ = balance.map(|it| state.insert(*id, it)).unwrap_or_else(|| state.remove(id));
            }
            writer.commit(changes);
            states.push(state);
        }

        for (index, (query, result)) in QUERIES.into_iter().enumerate() {
            if round == 0 {
                clients.push(Client::open(&ports[0], query));
            } else if round % 2 == 1 {
                let Client { rows, position, .. } = clients.remove(index);
                let moved = Client::resume(&ports[(round / 2 + 1) % 2], query, &position);
                clients.insert(index, Client { rows, ..moved });
            }

            let results = Vec::from_iter(states.iter().map(|state| {
                let mut rows = BTreeMap::new();
                let selected = state.iter().filter_map(|(id, balance)| result(*id, *balance));
                selected.for_each(|row| *rows.entry(row).or_default() += 1);
                rows
            }));
            let client = &mut clients[index];
            let is_current = || {
                client.commit().unwrap();
                assert!(
                    results.contains(&client.rows),
                    "{query} in round {round}: {:?}",
                    client.rows
                );
                results.last() == Some(&client.rows)
            };
            eventually(is_current, true);
        }
    }
}

#[test]
fn a_position_outlasts_compaction_for_its_time_and_is_then_refused() {
    let bank = Bank::start();
    let (port, mut writer, admin) = (bank.serve(&[]), bank.writer(), admin(&bank.broker));
    let configure = |settings: &[_]| block_on(admin.set_topic_config("savings", settings)).unwrap();
    let server = Server::open(&options(&bank.broker));
    let first_record =
        || server.client().post("/query", "PRINT savings FROM BEGINNING LIMIT 1;").text();

    writer.commit([("savings", 1, Some(111)), ("savings", 2, Some(222))]);
    let mut client = Client::open(&port, BALANCES);
    assert_eq!(client.next(), "+1,111 +2,222");
    let position = client.position.clone();

    configure(&[("segment.ms", Some("100")), ("min.cleanable.dirty.ratio", Some("0"))]);
    for balance in 0..10 {
        writer.commit([("savings", 1, Some(balance)), ("savings", 2, None)]);
        std::thread::sleep(Duration::from_millis(100));
    }
    let second = bank.serve(&[]);
    assert_eq!(Client::resume(&second, BALANCES, &position).next(), "-1,111 -2,222 +1,9");
    let mut again =
        Client::declare(&second, &format!("({BALANCES}) WITH (PROGRESS) AS OF {position}"));
    assert_eq!([again.next(), again.next()], ["+1,111 +2,222", "-1,111 -2,222 +1,9"]);

    let other = (position.parse::<u128>().unwrap() + 10).to_string();
    Client::resume(&second, BALANCES, &other).fails_with("72000");
    Client::resume(&second, BALANCES, &format!("9{position}")).fails_with("72000");
    Client::resume(&second, &format!("{BALANCES} WHERE id = 1"), &position).fails_with("72000");

    configure(&[("min.compaction.lag.ms", Some("0"))]);
    let is_compacted = || {
        writer.commit([("savings", 1, Some(9))]);
        !first_record().contains(":111")
    };
    eventually(is_compacted, true);
    Client::resume(&bank.serve(&[]), BALANCES, &position).fails_with("72000");
    assert_eq!(Client::resume(&port, BALANCES, &position).next(), "-1,111 -2,222 +1,9");
}

#[test]
fn no_mark_has_a_cut_with_a_gap_although_connect_does_not_answer() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[]), bank.writer());
    writer.commit([("savings", 1, Some(10)), ("savings", 2, Some(20)), ("checking", 1, Some(1))]);
    port.create_views();
    let queries = [BALANCES, "SELECT * FROM in_savings", "SELECT * FROM in_checking"];
    let [mut table, mut view, mut unrelated] = queries.map(|query| Client::open(&port, query));
    assert_eq!([table.next(), view.next(), unrelated.next()], ["+1,10 +2,20", "+30", "+1"]);

    // Another table has taken the name, and has only the account 3.
    writer.gap = Some("table:public.savings");
    writer.commit([("savings", 3, Some(5)), ("checking", 1, Some(2))]);
    assert_eq!(unrelated.next(), "-1 +2");
    eventually(|| port.connect().rows("SELECT * FROM in_savings"), "35");
    let second = bank.serve(&[]);
    let mut late = Client::resume(&second, BALANCES, &table.position);
    for _ in 0..2 {
        assert_eq!([table.commit().unwrap(), view.commit().unwrap()], ["", ""]);
    }

    writer.commit([("savings", 1, None), ("savings", 2, None)]);
    writer.gap = None;
    writer.commit([]);
    assert_eq!([table.next(), late.next()], ["-1,10 -2,20 +3,5"; 2]);
    assert_eq!(view.next(), "-30 +5");
}

#[test]
fn a_subscription_follows_a_replaced_view_only_if_that_keeps_its_columns() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[]), bank.writer());
    writer.commit([("savings", 1, Some(10)), ("savings", 2, Some(20))]);
    let define = |query: &str| port.connect().rows(&format!("CREATE OR REPLACE {query}"));
    define("MATERIALIZED VIEW total AS SELECT sum(balance) AS amount FROM savings");
    define("VIEW own AS SELECT balance FROM savings WHERE id = 1");

    let [mut total, mut own] =
        ["total", "own"].map(|it| Client::declare(&port, &format!("{it} WITH (PROGRESS)")));
    assert_eq!([total.next(), own.next()], ["+30", "+10"]);
    let first_position = total.position.clone();
    define("MATERIALIZED VIEW total AS SELECT sum(balance) AS amount FROM savings WHERE id = 1");
    assert_eq!(total.next(), "-30 +10");
    writer.commit([("savings", 1, Some(11))]);
    assert_eq!([total.next(), own.next()], ["-10 +11", "-10 +11"]);

    let position = total.position.clone();
    writer.commit([("savings", 1, Some(12))]);
    assert_eq!([total.next(), own.next()], ["-11 +12", "-11 +12"]);
    assert_eq!(
        Client::resume(&bank.serve(&[]), "SELECT * FROM total", &position).next(),
        "-11 +12"
    );

    // The copy notices the replacement at its next check of the topic.
    std::thread::sleep(Duration::from_secs(6));
    assert_eq!(Client::resume(&port, "SELECT * FROM total", &first_position).next(), "-30 +12");

    define("VIEW own AS SELECT balance FROM savings WHERE id = 2");
    own.fails_with("72000 The definition");
    let mut amount = Client::open(&port, "SELECT amount + 1 FROM total");
    assert_eq!(amount.next(), "+13");
    define("MATERIALIZED VIEW total AS SELECT sum(balance) AS amount, count(*) FROM savings");
    total.fails_with("72000 The definition");
    assert_eq!(amount.next(), "-13 +33");
    Client::resume(&port, "SELECT * FROM total", &total.position).fails_with("72000");

    let mut total = Client::open(&port, "SELECT * FROM total");
    assert_eq!(total.next(), "+32,2");
    port.connect().rows("DROP MATERIALIZED VIEW total");
    total.fails_with("42P01");

    // A view that holds its results back must not look quiet.
    define("MATERIALIZED VIEW shares AS SELECT 120 / balance AS part FROM savings WHERE id = 1");
    let mut shares = Client::open(&port, "SELECT * FROM shares");
    assert_eq!(shares.next(), "+10");
    writer.commit([("savings", 1, Some(0))]);
    let error = shares.next();
    assert!(error.contains("SHARES") && !error.starts_with(['-', '+']), "{error}");
}

#[test]
fn other_queries_are_refused_and_a_client_that_does_not_read_is_ended() {
    let bank = Bank::start();
    let limits = [
        ("headwater.sql.max.subscriptions", "2"),
        ("headwater.sql.query.subscribe.max.idle.ms", "100"),
    ];
    let (port, mut writer) = (bank.serve(&limits), bank.writer());
    let connection = port.connect();
    for query in [
        "SELECT sum(balance) FROM savings",
        "SELECT DISTINCT owner FROM savings",
        "SELECT s.id FROM savings s JOIN checking USING (id)",
        "SELECT id FROM savings ORDER BY id LIMIT 1",
        "SELECT now() FROM savings",
        "SELECT 1",
    ] {
        let error = connection.try_rows(&format!("SUBSCRIBE ({query})")).unwrap_err();
        assert!(
            error.starts_with("0A000") && error.ends_with(&format!("VIEW name AS {query}")),
            "{error}"
        );
    }
    connection.refused("SUBSCRIBE (SELECT id FROM savings ORDER BY id)", "0A000 The changes");
    connection.refused("SUBSCRIBE savings AS OF 'yesterday'", "55000");

    writer.commit([("savings", 1, Some(0))]);
    let mut idle = [(); 2].map(|()| Client::open(&port, BALANCES));
    assert_eq!(idle[0].next(), "+1,0");
    connection.refused("SUBSCRIBE savings", "53400 This server already runs 2 subscriptions");

    let mut balance = 0;
    let has_room = || {
        balance += 1;
        writer.commit([("savings", 1, Some(balance))]);
        let declare =
            "BEGIN; DECLARE a CURSOR FOR SUBSCRIBE savings; DECLARE b CURSOR FOR SUBSCRIBE savings";
        port.connect().try_rows(declare).is_ok()
    };
    eventually(has_room, true);
    let error = std::iter::repeat_with(|| idle[0].next()).find(|it| !it.starts_with('-')).unwrap();
    assert!(error.starts_with("53400 The client has not read"), "{error}");

    let other = bank.serve(&[]);
    let Client { rows, position, .. } = &idle[0];
    let mut resumed = Client { rows: rows.clone(), ..Client::resume(&other, BALANCES, position) };
    resumed.commit().unwrap();
    assert_eq!(resumed.rows, BTreeMap::from([(format!("1,{balance}"), 1)]));
}
