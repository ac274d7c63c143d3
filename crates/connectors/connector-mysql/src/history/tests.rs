use headwater_connector_api::{Fields, SourceOffsets};
use headwater_testkit::{Random, seeds};

use super::*;
use crate::ddl::{Session, SqlMode, Statement};
use crate::schema::Column;

const START: &str = "CREATE DATABASE d; CREATE TABLE t (a int PRIMARY KEY, b text)";

/// Test cases: DDL to run after the `START` statements, and the expected definition of table `d.t`
/// afterwards.
const CASES: [(&str, &str); 17] = [
    (
        "ALTER TABLE t ADD (c date, d time), ADD INDEX (c), ALGORITHM = INSTANT",
        "a INT!, b TEXT latin1, c DATE, d TIME; a",
    ),
    (
        "alter table `d`.`t` change a b bigint not null, change b a blob first",
        "a BLOB, b BIGINT!; b",
    ),
    (
        "ALTER TABLE t DROP PRIMARY KEY, DROP COLUMN a, ADD `a``b` serial AFTER B",
        "b TEXT latin1, a`b BIGINT UNSIGNED!; a`b",
    ),
    (
        "ALTER TABLE t RENAME COLUMN a TO z, RENAME INDEX i TO j, ALTER b SET DEFAULT 'it''s'",
        "z INT!, b TEXT latin1=it's; z",
    ),
    (
        "ALTER TABLE t ADD c char(1), DEFAULT CHARSET = utf8mb4",
        "a INT!, b TEXT latin1, c CHAR utf8mb4; a",
    ),
    (
        "ALTER TABLE t CONVERT TO CHARACTER SET cp1251 COLLATE cp1251_bin",
        "a INT!, b TEXT cp1251; a",
    ),
    (
        "/* gh-ost */ ALTER /*!50100 TABLE t */ ADD c int -- , DROP a\n DEFAULT -1.5e+1 # x",
        "a INT!, b TEXT latin1, c INT=-1.5e+1; a",
    ),
    (
        "ALTER TABLE t ADD c int NOT NULL REFERENCES o (id) ON DELETE SET DEFAULT CHECK (c IN (1, \
         2))",
        "a INT!, b TEXT latin1, c INT!; a",
    ),
    (
        "SET STATEMENT x=1 FOR ALTER ONLINE TABLE t WAIT 5 ADD IF NOT EXISTS a text, DROP IF \
         EXISTS x",
        "a INT!, b TEXT latin1; a",
    ),
    (
        "ALTER TABLE t DROP PARTITION p0, b; ALTER TABLE t PARTITION BY KEY (a) (PARTITION p, \
         PARTITION q)",
        "a INT!, b TEXT latin1; a",
    ),
    (
        "ALTER TABLE t DROP FOREIGN KEY b, DROP INDEX a, ADD CONSTRAINT c UNIQUE ((a + 1))",
        "a INT!, b TEXT latin1; a",
    ),
    (
        "CREATE TABLE IF NOT EXISTS t (x int); CREATE TEMPORARY TABLE t (y int); DROP TEMPORARY \
         TABLE t",
        "a INT!, b TEXT latin1; a",
    ),
    (
        "CREATE OR REPLACE TABLE t (n int NOT NULL, m char COLLATE koi8r_bin, UNIQUE (m), UNIQUE u \
         (n DESC))",
        "n INT!, m CHAR koi8r; n",
    ),
    (
        "CREATE TABLE u (LIKE t); ALTER TABLE u DROP b; DROP TABLE t; ALTER TABLE u RENAME TO t",
        "a INT!; a",
    ),
    ("ALTER TABLE t DROP no_such_column", "unknown"),
    ("RENAME TABLE t TO old, never_seen TO t", "unknown"),
    ("DROP DATABASE d", "unknown"),
];

fn run(schemas: &mut Schemas, statements: &str, sql_mode: u64) {
    let session = Session {
        database: "d",
        sql_mode: SqlMode(sql_mode),
        server_charset: "latin1",
        folds_names: false,
    };
    for sql in statements.split(';') {
        schemas.apply(&Statement::parse(sql, session));
    }
}

fn started() -> Schemas {
    let mut schemas = Schemas::default();
    run(&mut schemas, START, 0);
    schemas
}

fn describe(schemas: &Schemas) -> String {
    let Some(table) = schemas.get(&TableId::new("d", "t", false)) else {
        return "unknown".to_owned();
    };
    let column = |it: &Column| {
        let part = |before: &str, text: &Option<String>| {
            text.as_ref().map_or_else(String::new, |text| format!("{before}{text}"))
        };
        let required = if it.is_required { "!" } else { "" };
        format!(
            "{} {}{required}{}{}",
            it.name,
            it.type_name,
            part(" ", &it.charset),
            part("=", &it.default)
        )
    };
    format!(
        "{}; {}",
        table.columns.iter().map(column).collect::<Vec<_>>().join(", "),
        table.key.join(",")
    )
}

#[test]
fn statements_change_a_definition_as_the_server_does() {
    for (statements, expected) in CASES {
        let mut schemas = started();
        run(&mut schemas, statements, 0);
        assert_eq!(describe(&schemas), expected, "{statements}");
    }
}

#[test]
fn tables_that_lose_or_gain_rows_without_events_are_named() {
    let session = Session { database: "d", ..Session::default() };
    for (sql, expected) in [
        ("RENAME TABLE t TO old, ghost TO t", "d.t d.old d.ghost d.t"),
        ("ALTER TABLE ghost RENAME TO u", "d.ghost d.u"),
        ("DROP TABLE IF EXISTS t, missing", "d.t"),
        ("DROP DATABASE d", "d.t"),
        ("CREATE OR REPLACE TABLE t (a int)", "d.t"),
        ("CREATE TABLE IF NOT EXISTS t (a int)", ""),
        ("CREATE TABLE u LIKE t", ""),
        ("ALTER TABLE t ADD c int", ""),
    ] {
        let tables = started().replaced_by(&Statement::parse(sql, session));
        assert_eq!(
            Vec::from_iter(tables.iter().map(ToString::to_string)).join(" "),
            expected,
            "{sql}"
        );
    }
}

#[test]
fn the_sql_mode_changes_quotes_and_escapes() {
    let mut schemas = started();
    run(&mut schemas, r#"ALTER TABLE "t" ADD c text DEFAULT '\', DROP "b""#, 1 << 2 | 1 << 20);
    assert_eq!(describe(&schemas), r"a INT!, c TEXT latin1=\; a");
}

#[test]
fn no_statement_makes_the_parser_panic_or_loop() {
    let words: Vec<_> =
        CASES.iter().flat_map(|(sql, _)| sql.split_inclusive([' ', '(', '\''])).collect();
    for seed in seeds(2000) {
        let mut random = Random::new(seed);
        let mut sql: Vec<_> = random.pick(&CASES).0.split_inclusive([' ', '(', '\'']).collect();
        for _ in 0..=random.below(4) {
            let at = random.below(sql.len());
            sql[at] = if random.one_in(4) { "" } else { *random.pick(&words) };
        }
        sql.truncate(1 + random.below(2 * sql.len()));
        run(&mut started(), &sql.concat(), 0);
    }
}

#[test]
fn definitions_that_were_stored_without_their_position_do_not_count() {
    let mut schemas = started();
    let mut offsets = SourceOffsets::new();
    for statement in ["", "ALTER TABLE t DROP b"] {
        run(&mut schemas, statement, 0);
        offsets.merge(schemas.take_changes("p").expect("changes"));
    }
    let load = |offsets: &SourceOffsets, version| {
        Schemas::load(offsets, "p", version).expect("valid entries")
    };
    assert_eq!(
        [None, Some(1), Some(2)].map(|it| describe(&load(&offsets, it))),
        ["unknown", "a INT!, b TEXT latin1; a", "a INT!; a"]
    );

    // After the restart, a different DDL statement reuses schema version 2. The table definition
    // that was stored with this version before the restart must still be ignored.
    let mut restarted = load(&offsets, Some(1));
    run(&mut restarted, "CREATE TABLE u (x int)", 0);
    offsets.merge(restarted.take_changes("p").expect("changes"));
    assert_eq!(describe(&load(&offsets, Some(2))), "a INT!, b TEXT latin1; a");

    for statement in ["DROP TABLE t", "ALTER TABLE u ADD y int"] {
        run(&mut restarted, statement, 0);
        offsets.merge(restarted.take_changes("p").expect("changes"));
    }
    assert_eq!(
        offsets.iter().filter(|(_, entry)| entry.is_some()).count(),
        2,
        "a dropped table's entry is deleted"
    );
}

#[test]
fn the_stored_format_is_read() {
    let [partition, entry]: [serde_json::Value; 2] =
        serde_json::from_str(include_str!("../../testdata/stored-definition.json")).expect("JSON");
    let mut offsets = SourceOffsets::new();
    offsets.set(Fields::from_json(&partition).expect("an object"), Fields::from_json(&entry));
    let mut expected = started();
    run(
        &mut expected,
        "ALTER TABLE t ADD c enum('x') DEFAULT 'x' COMMENT 'y', ADD d decimal(5, 2) AUTO_INCREMENT \
         UNIQUE",
        0,
    );
    let id = TableId::new("d", "t", false);
    assert_eq!(
        Schemas::load(&offsets, "p", Some(3)).expect("a valid entry").get(&id),
        expected.get(&id)
    );
}

#[test]
fn stored_unique_indexes_are_read_and_provide_the_next_key() {
    let [partition, entry]: [serde_json::Value; 2] =
        serde_json::from_str(include_str!("../../testdata/stored-unique-indexes.json"))
            .expect("JSON");
    let mut offsets = SourceOffsets::new();
    offsets.set(Fields::from_json(&partition).expect("an object"), Fields::from_json(&entry));
    let mut loaded = Schemas::load(&offsets, "p", Some(3)).expect("a valid entry");
    let mut expected = started();
    run(
        &mut expected,
        "CREATE TABLE u (a int NOT NULL, b int NOT NULL, UNIQUE one (a), UNIQUE two (b, a))",
        0,
    );
    let id = TableId::new("d", "u", false);
    assert_eq!(loaded.get(&id), expected.get(&id));
    run(&mut loaded, "ALTER TABLE u DROP INDEX one", 0);
    assert_eq!(loaded.get(&id).expect("a definition").key, ["b", "a"]);
}

#[test]
fn the_names_of_dropped_columns_are_stored() {
    let mut schemas = started();
    run(&mut schemas, "ALTER TABLE t DROP b", 0);
    let stored = include_str!("../../testdata/stored-former-columns.json");
    let stored: Arc<Definition> = serde_json::from_str(stored).expect("a definition");
    assert_eq!(schemas.get(&TableId::new("d", "t", false)), Some(&stored));
}
