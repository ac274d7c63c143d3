//! Builds the statements that change a column of a target table.

use headwater_connect_data::{ConnectError, Result};
use headwater_database::{Cell, Connection, Dialect, TableName};

#[derive(Clone, Copy)]
pub(super) enum Alteration<'a> {
    DropNotNull,
    SetType(&'a str),
    /// Removes this text from the column's definition on MySQL.
    DropAttribute(&'a str),
}

impl Alteration<'_> {
    pub(super) async fn statement(
        self,
        connection: &mut Connection,
        table: &TableName,
        column: &str,
    ) -> Result<String> {
        let dialect = connection.dialect();
        let name = dialect.quote_table(table);
        let quoted = dialect.quote(column);
        let clause = match self {
            Self::DropNotNull => "DROP NOT NULL".to_owned(),
            Self::SetType(sql_type) => format!("TYPE {sql_type}"),
            Self::DropAttribute(text) => format!("DROP{text}"),
        };
        if dialect != Dialect::MySql {
            return Ok(format!("ALTER TABLE {name} ALTER COLUMN {quoted} {clause}"));
        }

        // MySQL can only replace a column's whole definition, so start from the present one.
        let rows = connection.query(&format!("SHOW CREATE TABLE {name}")).await?;
        let create = rows.first().and_then(|row| row.get(1)).and_then(Cell::to_text);
        match create.and_then(|create| self.definition(&create, column)) {
            Some(definition) => {
                Ok(format!("ALTER TABLE {name} MODIFY COLUMN {quoted} {definition}"))
            }
            None => Err(ConnectError::fatal(format!(
                "The column {column:?} of {table} needs the change {clause}, and its definition \
                 cannot be read. Alter the column."
            ))),
        }
    }

    /// A column's type and attributes in the output of SHOW CREATE TABLE, after this alteration.
    fn definition(self, create: &str, column: &str) -> Option<String> {
        // Names are in double quotes if `sql_mode` has ANSI_QUOTES.
        let starts =
            [Dialect::MySql, Dialect::Postgres].map(|it| format!("  {} ", it.quote(column)));
        let line =
            create.lines().find_map(|line| starts.iter().find_map(|it| line.strip_prefix(it)))?;
        let definition = line.trim_end_matches(',');

        match self {
            Self::DropNotNull => without_not_null(definition),
            Self::DropAttribute(text) => Some(definition.replace(text, "")),
            Self::SetType(sql_type) => {
                // Only numbers and times get another type, and theirs have no spaces.
                let attributes = &definition[definition.find(' ').unwrap_or(definition.len())..];
                let signed =
                    attributes.trim_start_matches(" unsigned").trim_start_matches(" zerofill");
                Some(format!("{sql_type}{signed}"))
            }
        }
    }
}

fn without_not_null(definition: &str) -> Option<String> {
    const NOT_NULL: &str = " NOT NULL";

    // Skip occurrences within a string, such as a value of an ENUM.
    let is_outside_strings = |at: &usize| definition[..*at].matches('\'').count().is_multiple_of(2);
    let at = definition.match_indices(NOT_NULL).map(|(at, _)| at).find(is_outside_strings)?;
    Some(format!("{} NULL{}", &definition[..at], &definition[at + NOT_NULL.len()..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_constraint_of_the_named_column_is_removed() {
        let create = "CREATE TABLE `t` (\n  `a b` int NOT NULL,\n  `a` enum('it''s NOT NULL') \
                      COLLATE latin1_bin NOT NULL COMMENT 'is NOT NULL',\n  \"c\" int NOT NULL\n)";
        assert_eq!(
            Alteration::DropNotNull.definition(create, "a").as_deref(),
            Some("enum('it''s NOT NULL') COLLATE latin1_bin NULL COMMENT 'is NOT NULL'")
        );
        assert_eq!(Alteration::DropNotNull.definition(create, "c").as_deref(), Some("int NULL"));
        assert_eq!(Alteration::DropNotNull.definition(create, "d"), None);
    }

    #[test]
    fn a_new_type_keeps_the_other_attributes() {
        let create = "CREATE TABLE `t` (\n  `a` int(10) unsigned NOT NULL DEFAULT 1,\n  `b` int\n)";
        let widened = ["a", "b"].map(|it| Alteration::SetType("BIGINT").definition(create, it));
        assert_eq!(widened, ["BIGINT NOT NULL DEFAULT 1", "BIGINT"].map(|it| Some(it.to_owned())));
    }
}
