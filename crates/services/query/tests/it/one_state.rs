//! A SELECT and a transaction read one state of a source's tables and of the views over them.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use headwater_serdes::block_on;

use crate::bank::{Bank, Change, Connection, record};
use crate::support::{admin, eventually};

const TABLES: &str =
    "SELECT (SELECT sum(balance) FROM checking), (SELECT sum(balance) FROM savings)";
const VIEWS: &str = "SELECT c.total, s.total FROM in_checking c, in_savings s";
const MIXED: &str = "SELECT total, balance FROM in_checking, savings WHERE id = 1";
const ROUNDS: usize = 3;
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ";
const IMPATIENT: (&str, &str) = ("headwater.sql.query.state.wait.ms", "0");
/// No test depends on the speed of the machine.
const PATIENT: (&str, &str) = ("headwater.sql.query.state.wait.ms", "90000");

/// The accounts after `amount` of 1,000,000 has been moved.
fn transfer(amount: i64) -> [Change; 2] {
    [("checking", 1, Some(1_000_000 - amount)), ("savings", 1, Some(amount))]
}

/// Runs `work` during transfers, of which every other one is committed in two parts.
fn while_transferring(bank: &Bank, work: impl FnOnce()) {
    let mut writer = bank.writer();
    let (is_working, until_done) = mpsc::channel::<()>();
    let pause = move || until_done.recv_timeout(Duration::from_millis(10));
    writer.commit(transfer(0));

    std::thread::scope(|scope| {
        scope.spawn(move || {
            for amount in (1..).take_while(|_| pause() == Err(RecvTimeoutError::Timeout)) {
                let changes = transfer(amount);
                let (first, rest) = changes.split_at(amount as usize % 2);
                writer.commit_part(first.to_vec());
                writer.commit(rest.to_vec());
            }
        });

        // The sender is also dropped if `work` panics.
        let _is_working = is_working;
        work();
    });
}

/// The amount that has been moved, from the balances of both accounts.
#[track_caller]
fn moved(rows: &str) -> i64 {
    let balances = Vec::from_iter(rows.split([',', ' ']).map(|it| it.parse::<i64>().unwrap()));
    assert_eq!(balances[0] + balances[1], 1_000_000, "{rows}");
    balances[1]
}

/// Repeats a transaction whose state a relation does not have, as an application would.
fn transaction(connection: &Connection<'_>, statements: &str) -> String {
    let mut attempts = (0..50).filter_map(|_| {
        let outcome = connection.try_rows(&format!("{BEGIN}; {statements}"));
        connection.rows("ROLLBACK");
        outcome.map_err(|error| assert!(error.starts_with("40001"), "{error}")).ok()
    });
    attempts.next().expect(statements)
}

#[test]
fn transfers_never_change_the_total_and_a_connection_never_goes_back() {
    let bank = Bank::start();
    let (port, other) = (bank.serve(&[PATIENT]), bank.serve(&[PATIENT]));

    while_transferring(&bank, || {
        port.create_views();
        for connection in [port.connect(), other.connect()] {
            let mut amounts = Vec::new();
            for _ in 0..ROUNDS {
                amounts.extend([TABLES, VIEWS, MIXED].map(|it| moved(&connection.rows(it))));
                for statements in [
                    "SELECT balance FROM checking; SELECT balance FROM savings WHERE id = 1",
                    "SELECT total FROM in_checking; SELECT total FROM in_savings",
                    "SELECT balance FROM checking; SELECT total FROM in_savings",
                ] {
                    amounts.push(moved(&transaction(&connection, statements)));
                }

                let number = |query| connection.rows(query).parse::<i64>().unwrap();
                amounts.push(number("SELECT balance FROM savings"));
                amounts.push(1_000_000 - number("SELECT total FROM in_checking"));
                amounts.push(number("SELECT total FROM in_savings"));
            }
            assert!(amounts.is_sorted(), "{amounts:?}");
            eventually(|| moved(&connection.rows(VIEWS)) > amounts[0], true);
        }
    });
}

#[test]
fn a_transaction_keeps_its_state_for_relations_that_it_reads_later() {
    let (bank, count) = (Bank::start(), "SELECT count(*) FROM savings");
    let (port, mut writer) = (bank.serve(&[PATIENT]), bank.writer());
    writer.commit(transfer(1));
    port.create_views();

    let (early, late) = (port.connect(), port.connect());
    assert_eq!(early.rows(&format!("{BEGIN}; SELECT balance FROM checking")), "999999");
    writer.commit(transfer(2).into_iter().chain([("savings", 2, Some(0))]));
    assert_eq!(late.rows(&format!("{TABLES}; {VIEWS}; {count}")), "999998,2 999998,2 2");

    assert_eq!(early.rows(&format!("{TABLES}; {VIEWS}; {count}")), "999999,1 999999,1 1");
    assert_eq!(early.rows(&format!("COMMIT; {MIXED}")), "999998,2");
}

#[test]
fn a_copy_that_is_built_during_a_transaction_has_its_state() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[PATIENT]), bank.writer());
    let settings = [("segment.ms", Some("50")), ("min.cleanable.dirty.ratio", Some("0"))];
    block_on(admin(&bank.broker).set_topic_config("savings", &settings)).unwrap();
    // No cut explains the marker of this part.
    writer.commit_part(transfer(0));
    writer.commit(transfer(1));

    let connection = port.connect();
    assert_eq!(connection.rows(&format!("{BEGIN}; SELECT balance FROM checking")), "999999");
    for amount in 2..8 {
        writer.commit(transfer(amount));
        std::thread::sleep(Duration::from_millis(100));
    }
    assert_eq!(connection.rows("SELECT balance FROM savings"), "1");
    assert_eq!(connection.rows(&format!("COMMIT; {TABLES}")), "999993,7");
}

#[test]
fn a_transaction_delays_compaction_only_where_no_lag_is_set() {
    const LAG: &str = "min.compaction.lag.ms";
    let bank = Bank::start();
    let (port, mut writer, admin) = (bank.serve(&[PATIENT]), bank.writer(), admin(&bank.broker));
    let lag_of = |topic| {
        let settings = block_on(admin.topic_config(topic)).unwrap();
        settings.into_iter().find(|it| it.name == LAG).unwrap().value.unwrap()
    };
    block_on(admin.set_topic_config("savings", &[(LAG, Some("0"))])).unwrap();
    writer.commit(transfer(1));

    let (connection, read) = (port.connect(), format!("{BEGIN}; SELECT * FROM checking; COMMIT"));
    connection.rows(&read);
    eventually(|| lag_of("checking"), "300000".to_owned());
    assert_eq!(lag_of("savings"), "0");

    // As a topic that has been created again.
    block_on(admin.set_topic_config("checking", &[(LAG, None)])).unwrap();
    eventually(|| lag_of("checking"), "0".to_owned());
    connection.rows("CREATE MATERIALIZED VIEW twice AS SELECT id, 2 * balance AS n FROM savings");
    connection.rows(&read);
    eventually(|| lag_of("checking"), "300000".to_owned());
}

#[test]
fn a_prepared_lookup_sees_each_earlier_commit_and_never_goes_back() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[PATIENT]), bank.writer());
    writer.commit(transfer(0));
    let (connection, of_view) = (port.connect(), port.connect());
    connection.rows("CREATE MATERIALIZED VIEW twice AS SELECT id, 2 * balance AS n FROM savings");

    let in_table = connection.prepare("SELECT 100 / balance FROM savings WHERE id = $1 LIMIT 1");
    let in_view = "SELECT n FROM twice WHERE id = $1 AND n <> 8";
    let (in_view, in_store) = (connection.prepare(in_view), of_view.prepare(in_view));
    for amount in [1, 2, 4, 0, 5, 10] {
        writer.commit(transfer(amount).into_iter().chain([("savings", 2, Some(50))]));
        match amount {
            0 => assert!(in_table(1).unwrap_err().to_lowercase().contains("by zero")),
            _ => assert_eq!(in_table(1), Ok(vec![100 / amount])),
        }
        assert_eq!([2, 3].map(&in_table), [Ok(vec![2]), Ok(vec![])]);

        let expected = Ok(Vec::from_iter((amount != 4).then_some(2 * amount)));
        connection.rows("SELECT * FROM savings");
        assert_eq!(in_view(1), expected);
        eventually(|| in_store(1), expected);
        assert_eq!([2, 3].map(&in_store), [Ok(vec![100]), Ok(vec![])]);
    }

    writer.commit([("savings", 1, None)]);
    assert_eq!(in_table(1), Ok(vec![]));
    writer.write([record(("savings", 1, Some(1))).with_key("no JSON")], true);
    assert!(in_table(2).unwrap_err().contains("To skip such records"));
}

#[test]
fn a_state_that_compaction_has_spoiled_fails_the_transaction() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[PATIENT]), bank.writer());
    let settings = [("segment.ms", Some("50")), ("min.cleanable.dirty.ratio", Some("0"))];
    block_on(admin(&bank.broker).set_topic_config("savings", &settings)).unwrap();
    writer.commit(transfer(1));

    let (early, late) = (port.connect(), port.connect());
    assert_eq!(early.rows(&format!("{BEGIN}; SELECT balance FROM checking")), "999999");
    let without_lag = [("min.compaction.lag.ms", Some("0"))];
    block_on(admin(&bank.broker).set_topic_config("savings", &without_lag)).unwrap();
    late.rows(
        "CREATE STREAM log (balance INT) WITH (KAFKA_TOPIC = 'savings', VALUE_FORMAT = 'JSON')",
    );
    let mut count_first_versions = || {
        writer.commit(transfer(2));
        late.rows("SELECT count(*) FROM log WHERE balance = 1")
    };
    eventually(&mut count_first_versions, "0");

    early.refused("SELECT balance FROM savings", "40001 SAVINGS cannot be read at the state");
    assert_eq!(early.rows(&format!("ROLLBACK; {TABLES}")), "999998,2");
}

#[test]
fn without_a_common_state_only_one_relation_is_read() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[IMPATIENT]), bank.writer());
    let connection = port.connect();
    let assert_rows =
        |query, rows: &str| eventually(|| connection.try_rows(query), Ok(rows.into()));

    // A snapshot has no cut.
    writer.commit_part(transfer(1));
    assert_eq!(connection.rows("SELECT balance FROM savings"), "1");
    let refusal = || connection.try_rows(TABLES).unwrap_err();
    let is_named = |it: String| it.contains("has no state in common with the other relations");
    assert!(is_named(refusal()));
    eventually(|| refusal().contains("within a snapshot"), true);
    connection.rows(&format!("{BEGIN}; SELECT * FROM checking"));
    connection.refused("SELECT * FROM savings", "40001 CHECKING was read at no state");
    connection.rows("ROLLBACK");

    // Within a large transaction, the state before it is read.
    writer.commit([]);
    assert_rows(TABLES, "999999,1");
    port.create_views();
    writer.commit_part([("savings", 1, Some(2))]);
    assert_rows(TABLES, "999999,1");
    assert_rows("SELECT balance FROM savings", "1");

    // A paused view delays only the queries that read it.
    let queries = connection.rows("SHOW QUERIES");
    let id = queries.split([',', ' ']).find(|it| it.contains("IN_CHECKING_")).unwrap();
    connection.rows(&format!("PAUSE {id}"));
    eventually(|| connection.rows("SHOW QUERIES").contains("PAUSED"), true);
    let mut amount = 2;
    let mut is_behind = || {
        amount += 1;
        writer.commit(transfer(amount));
        let refusal = connection.try_rows(MIXED).err().unwrap_or_default();
        refusal.contains("IN_CHECKING has no state") && refusal.contains("The view is behind")
    };
    eventually(&mut is_behind, true);

    writer.commit(transfer(500));
    assert_rows("SELECT balance, total FROM checking, in_savings", "999500,500");
    assert_ne!(connection.rows("SELECT total FROM in_checking"), "999500");
    connection.rows(&format!("RESUME {id}"));
    assert_rows(VIEWS, "999500,500");
}
