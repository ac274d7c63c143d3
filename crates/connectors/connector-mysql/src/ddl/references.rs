//! Finds the foreign keys and the statements that can change rows without row events.

use super::lexer::Lexer;
use super::parser::Parser;
use super::{Session, SqlMode};
use crate::schema::TableId;

/// The names of the foreign keys in the result of SHOW CREATE TABLE that change the table's rows.
/// MariaDB's `information_schema` hides their rules from a user who has only SELECT.
pub fn cascades(create: &str) -> Vec<String> {
    let tokens = Lexer::new(create, SqlMode::default());
    let mut parser = Parser::new(tokens.collect(), Session::default());

    let mut found = Vec::new();
    while let Some(token) = parser.take() {
        if token.is("CONSTRAINT") {
            found.extend(cascade(&mut parser));
        }
    }
    found
}

fn cascade(parser: &mut Parser<'_>) -> Option<String> {
    let name = parser.name().filter(|_| parser.eat("FOREIGN KEY"))?;
    while !parser.is_at_end_of_item() {
        if (parser.eat("ON DELETE") || parser.eat("ON UPDATE")) && parser.is_at_any("CASCADE SET") {
            return Some(name);
        }
        parser.skip();
    }
    None
}

/// The only table that an INSERT, REPLACE, UPDATE or DELETE names for writing. `None` if the
/// statement can have several.
pub fn written_table(sql: &str, session: Session<'_>) -> Option<TableId> {
    // The name is within the first tokens, and the rest can be very long.
    const MAX_TOKENS: usize = 16;
    let tokens = Lexer::new(sql, session.sql_mode).take(MAX_TOKENS);
    let mut parser = Parser::new(tokens.collect(), session);

    let verb = parser.take().filter(|verb| verb.is_any("INSERT REPLACE UPDATE DELETE"))?;
    while parser.eat_any("LOW_PRIORITY HIGH_PRIORITY DELAYED IGNORE INTO FROM") {}
    let table = parser.table_name()?;

    let is_only = verb.is_any("INSERT REPLACE") || parser.is_at_any("SET WHERE");
    is_only.then_some(table)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_foreign_keys_that_change_rows_cascade() {
        let create = "CREATE TABLE `c` (`constraint` int COMMENT 'CONSTRAINT x ON DELETE CASCADE',
            CONSTRAINT `a` FOREIGN KEY (`x`) REFERENCES `p` (`id`) ON DELETE NO ACTION,
            CONSTRAINT `b` FOREIGN KEY (`x`, `y`) REFERENCES `o`.`p` (`a`, `b`) ON DELETE SET NULL,
            CONSTRAINT `c` CHECK (`x` > 0),
            CONSTRAINT `d` FOREIGN KEY (`x`) REFERENCES `p` (`id`) ON DELETE RESTRICT ON UPDATE CASCADE)";

        assert_eq!(cascades(create), ["b", "d"]);
    }

    #[test]
    fn a_statement_that_can_write_several_tables_has_no_written_table() {
        let cases = [
            (
                "REPLACE INTO `percona`.`checksums` (a) SELECT 1 FROM db.t",
                Some("percona.checksums"),
            ),
            ("insert ignore t values (1)", Some("db.t")),
            ("UPDATE percona.checksums SET a = 1", Some("percona.checksums")),
            ("DELETE FROM percona.checksums WHERE a = 1", Some("percona.checksums")),
            ("UPDATE percona.checksums c JOIN t SET t.a = 1", None),
            ("UPDATE percona.checksums, t SET t.a = 1", None),
            ("DELETE percona.checksums, t FROM percona.checksums JOIN t", None),
            ("DELETE FROM c USING t AS c", None),
            ("SET STATEMENT a = 1 FOR INSERT INTO t VALUES (1)", None),
        ];

        for (sql, expected) in cases {
            let table = written_table(sql, Session { database: "db", ..Session::default() });
            assert_eq!(table.map(|it| it.to_string()).as_deref(), expected, "{sql}");
        }
    }
}
