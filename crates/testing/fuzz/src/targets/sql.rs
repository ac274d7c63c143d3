//! SQL statements. The script splitter and the parser agree on where a statement ends, an error
//! points into its statement, and a printed type is parsed as the same type.

use std::collections::BTreeMap;

use headwater_sql::ast::Statement;
use headwater_sql::{Catalog, parse, split, substitute};

use super::Target;
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "sql", seeds, check, max_heap_bytes: 32 << 20, is_text: true };

fn seeds() -> Vec<Vec<u8>> {
    let scripts: String = fixtures::texts("crates/core/sql/testdata", ".txt").collect();
    let statements = scripts.lines().filter(|line| line.ends_with(';')).map(Vec::from);
    let literals = fixtures::string_literals("crates/core/sql/tests", &["SELECT", "WITH"]);
    statements.chain(literals.into_iter().map(Vec::from)).collect()
}

fn check(input: &[u8]) {
    let Ok(text) = str::from_utf8(input) else { return };
    let catalog = &Catalog::default();
    if text.contains('$') {
        let _ = substitute(text, &BTreeMap::from([("a".to_owned(), "é".to_owned())]));
    }

    let statement = match parse(text, catalog) {
        Ok(statement) => statement,
        Err(error) => {
            let has_line = error.excerpt(&format!("{text} ")).is_some();
            assert_eq!(has_line, error.position.is_some(), "{error}");
            return;
        }
    };

    let [piece] = split(text)[..] else { panic!("one statement is split: {:?}", split(text)) };
    if piece != text {
        assert_eq!(parse(piece, catalog).ok().as_ref(), Some(&statement), "{piece}");
    }

    if let Statement::Create(create) = statement {
        for column in create.columns {
            let parsed = parse(&format!("CREATE TYPE t AS {}", column.ty), catalog);
            let is_same =
                matches!(&parsed, Ok(Statement::CreateType { ty, .. }) if *ty == column.ty);
            assert!(is_same, "{} is parsed as {parsed:?}", column.ty);
        }
    }
}
