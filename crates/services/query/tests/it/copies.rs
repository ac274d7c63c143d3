//! The local copies of a source's tables: their rows, their indexes and their files.

use std::path::{Path, PathBuf};

use headwater_client::Record;
use headwater_testkit::Random;

use crate::bank::{Bank, record};
use crate::support::{Server, eventually, options};

const PATIENT: (&str, &str) = ("headwater.sql.query.state.wait.ms", "90000");
const WITHOUT_COPIES: (&str, &str) = ("headwater.sql.query.copies.max.bytes", "0");
const SUM: &str = "SELECT count(*), sum(balance) FROM savings";

fn run_files(directory: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|it| it.path());
    let is_run = |path: &PathBuf| path.extension().is_some_and(|it| it == "run");
    paths.flat_map(|path| if is_run(&path) { vec![path] } else { run_files(&path) }).collect()
}

#[test]
fn scans_lookups_and_indexes_of_a_copy_equal_a_scan_of_the_topic() {
    const QUERIES: [(&str, &str); 9] = [
        ("SELECT * FROM savings", "scan"),
        ("SELECT count(*) FROM savings", "scan"),
        ("SELECT owner, ROWOFFSET FROM savings WHERE balance % 3 = 1 LIMIT 20", "scan"),
        ("SELECT owner, sum(balance) FROM savings GROUP BY owner", "scan"),
        ("SELECT * FROM savings WHERE id IN (3, 1, 700, 5000)", "lookup of 4 keys"),
        ("SELECT * FROM savings WHERE balance BETWEEN 10 AND 13 ORDER BY id", "index BY_BALANCE"),
        ("SELECT * FROM savings ORDER BY balance DESC, id LIMIT 9", "index BY_BALANCE"),
        ("SELECT id FROM savings WHERE owner = 'owner 3' ORDER BY id LIMIT 5", "index BY_OWNER"),
        ("SELECT s.id, c.id FROM savings s JOIN checking c USING (balance) ORDER BY 1, 2", "scan"),
    ];
    let (bank, mut random) = (Bank::start(), Random::new(1));
    let (port, plain) = (bank.serve(&[PATIENT]), bank.serve(&[WITHOUT_COPIES]));
    let (connection, oracle, mut writer) = (port.connect(), plain.connect(), bank.writer());

    connection.rows("CREATE INDEX by_balance ON savings (balance)");
    connection.rows("CREATE UNIQUE INDEX by_owner ON savings (owner, id)");
    connection.refused("CREATE UNIQUE INDEX ON savings (owner)", "42000 Only its database");
    let server = Server::open(&options(&bank.broker));
    let export = server.client().send("GET", "/sql/definition", String::new()).text();
    assert!(export.to_uppercase().contains("CREATE INDEX BY_BALANCE ON"), "{export}");
    drop(server);

    for (query, access) in QUERIES {
        assert!(connection.rows(&format!("EXPLAIN {query}")).contains(access), "{query}");
    }

    // The second round reads the columns that the first has left, and the changes in memory.
    for count in [3_000, 200, 200] {
        let change = |index| {
            let table = if index % 100 == 0 { "checking" } else { "savings" };
            let balance = (!random.one_in(6)).then(|| random.below(200) as i64);
            (table, random.below(1_500) as i64, balance)
        };
        writer.commit((0..count).map(change));
        for (query, _) in QUERIES {
            eventually(|| oracle.rows(query) == connection.rows(query), true);
        }
    }
}

#[test]
fn an_unusable_record_fails_each_query_until_it_is_replaced() {
    let bank = Bank::start();
    let (port, mut writer) = (bank.serve(&[PATIENT]), bank.writer());
    let connection = port.connect();
    connection.rows("CREATE INDEX ON savings (balance)");
    let queries =
        [SUM, "SELECT id FROM savings WHERE balance = 5", "SELECT * FROM savings WHERE id = 2"];

    let row = || record(("savings", 2, Some(5)));
    let bad_key = || row().with_key("no JSON");
    let bad_value = Record { value: Some("no JSON".into()), ..row() };
    for (bad, good) in [(bad_value, row()), (bad_key(), Record { value: None, ..bad_key() })] {
        writer.write([bad], true);
        for query in queries.iter().chain(&queries) {
            assert!(connection.try_rows(query).unwrap_err().contains("To skip such records"));
        }

        writer.write([good], true);
        assert_eq!(connection.rows(&queries.join(";")), "1,5 2 2,5,owner 2");
    }
}

#[test]
fn a_copy_survives_a_restart_and_is_built_again_if_it_is_damaged() {
    let (bank, files) = (Bank::start(), |bank: &Bank| run_files(&bank.directory));
    let mut writer = bank.writer();
    writer.commit((0..100).map(|id| ("savings", id, Some(1))));
    assert_eq!(bank.serve(&[PATIENT]).connect().rows(SUM), "100,100");

    let stored = files(&bank);
    writer.commit([("savings", 0, None)]);
    let port = bank.serve(&[PATIENT]);
    assert_eq!(port.connect().rows(SUM), "99,99");
    assert!(!stored.is_empty() && stored.iter().all(|file| file.exists()));

    let damage = || files(&bank).iter().for_each(|file| std::fs::write(file, [0; 50]).unwrap());
    damage();
    let connection = port.connect();
    connection.refused(SUM, "58000 This server cannot read its copy of SAVINGS");
    eventually(|| connection.try_rows(SUM), Ok("99,99".to_owned()));

    drop((connection, port));
    damage();
    assert_eq!(bank.serve(&[PATIENT]).connect().rows(SUM), "99,99");
}

#[test]
fn a_table_without_room_for_its_copy_is_read_only_alone() {
    let bank = Bank::start();
    bank.writer().commit((0..100).map(|id| ("savings", id, Some(1))));

    for (setting, value) in [
        ("headwater.sql.query.copies.max.bytes", "1000"),
        ("headwater.sql.query.disk.reserve.bytes", "9000000000000000000"),
    ] {
        let port = bank.serve(&[(setting, value), ("headwater.sql.query.state.wait.ms", "0")]);
        let connection = port.connect();
        let refusal = || connection.try_rows("SELECT * FROM savings, checking").unwrap_err();

        eventually(|| refusal().contains(setting), true);
        assert_eq!(connection.rows(SUM), "100,100");
        assert_eq!(run_files(&bank.directory), Vec::<PathBuf>::new());
    }
}
