//! MySQL DDL. Comments do not change a statement, a table's keys consist of its columns, and its
//! definition can be stored as JSON without a change.
//!
//! An input is a list of statements that are applied to one table, and the bytes of `sql_mode`.

use headwater_connector_mysql::{Definition, Migration, Session, SqlMode, Statement};

use super::{Target, join_input, split_input};
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "mysql-ddl", seeds, check, max_heap_bytes: 16 << 20, is_text: true };

const CHARSET: &str = "latin1";

fn seeds() -> Vec<Vec<u8>> {
    const CONNECTOR: &str = "crates/connectors/connector-mysql/src";
    // The table has the columns that the connector's tests alter most often.
    const TABLE: &str = "CREATE TABLE t (a int KEY, b text, n int, s char(9))";

    let mut statements =
        fixtures::string_literals(CONNECTOR, &["CREATE", "ALTER", "DROP", "RENAME", "SET", "/*"]);
    let clauses = fixtures::string_literals(CONNECTOR, &["ADD", "CHANGE", "MODIFY", "CONVERT"]);
    statements.extend(clauses.iter().map(|clause| format!("ALTER TABLE t {clause}")));
    for script in fixtures::texts("conformance/services/mysql/events", "schema.sql") {
        statements.extend(script.split(';').map(str::to_owned));
    }

    let with_table =
        |sql: String| if sql.contains("ALTER") { format!("{TABLE};{sql}") } else { sql };
    statements.into_iter().map(|sql| join_input(&with_table(sql), &[0; 3])).collect()
}

fn check(input: &[u8]) {
    let Some((script, mode)) = split_input(input) else { return };
    let sql_mode = SqlMode(mode.iter().fold(0, |bits, byte| (bits << 8) | u64::from(*byte)));
    let session = Session { database: "d", sql_mode, server_charset: CHARSET, folds_names: true };

    let empty = Definition { charset: CHARSET.to_owned(), ..Definition::default() };
    let mut table = empty.clone();
    for sql in script.split(';') {
        let statement = Statement::parse(sql, session);
        // A space within quotes or a comment is not a place for another comment.
        if !sql.contains(['\'', '"', '`', '*', '-', '#']) {
            let commented = Statement::parse(&sql.replace(' ', "/*,*/"), session);
            assert_eq!(format!("{commented:?}"), format!("{statement:?}"));
        }

        let (old, alterations) = match &statement {
            Statement::CreateTable { alterations, .. } => (&empty, alterations),
            Statement::AlterTable(_, alterations) => (&table, alterations),
            _ => continue,
        };
        let Some(new) = old.altered(alterations, CHARSET) else { continue };

        let migration = Migration { old, alterations, sql_mode, has_explicit_defaults: true };
        for column in &new.columns {
            let _ = migration.change_of(column);
        }
        for name in new.unique_indexes.iter().flat_map(|index| &index.columns).chain(&new.key) {
            assert!(new.position(name).is_some(), "the key column {name} is not in {new:?}");
        }
        table = new;
    }

    let json = serde_json::to_string(&table).expect("a definition is JSON");
    assert_eq!(serde_json::from_str(&json).ok(), Some(table));
}
