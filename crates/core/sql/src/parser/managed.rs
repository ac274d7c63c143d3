//! Parses the statements about sources and sinks.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use super::names::require_collection_name;
use crate::ast::{
    AllTables, ConnectorKind, DatabaseUrl, Manage, ManageAction, Name, Statement, TableMapping,
    database_name, default_sql_name,
};
use crate::catalog::qualify_tables;
use crate::error::{Error, Result};

/// A source's name precedes those of a schema and a table in a topic's name, which has 249 bytes.
const MAX_NAME_BYTES: usize = 100;

impl Cursor<'_, '_> {
    /// Consumes SOURCE or SINK, unless the word belongs to one of ksqlDB's statements.
    pub(super) fn connector_kind(&mut self) -> Option<ConnectorKind> {
        let others = ["STREAM", "TABLE", "CONNECTOR", "EXTENDED"];
        if self.word(1).is_some_and(|word| others.iter().any(|it| it.eq_ignore_ascii_case(word))) {
            return None;
        }
        [ConnectorKind::Source, ConnectorKind::Sink].into_iter().find(|it| self.take(it.keyword()))
    }

    pub(super) fn create_managed(&mut self, kind: ConnectorKind) -> Result<Statement> {
        let if_not_exists = self.take("IF NOT EXISTS");
        let name = self.managed_name()?;
        self.expect("FROM")?;

        let action = if kind == ConnectorKind::Source {
            let url = DatabaseUrl(self.string()?);
            self.expect("FOR")?;
            let all_tables = self.clause("ALL TABLES", Self::all_tables)?;
            let tables = if all_tables.is_some() { Vec::new() } else { self.source_tables()? };
            ManageAction::CreateSource { if_not_exists, url, tables, all_tables }
        } else if self.is_whole_source() {
            self.expect("SOURCE")?;
            let (source, tables) = (self.managed_name()?, self.all_tables()?);
            self.expect("INTO")?;
            let url = DatabaseUrl(self.string()?);
            let schema = self.clause("SCHEMA", |it| it.name_in_database("the name of a schema"))?;
            let keeps_history = self.take("WITH HISTORY");
            ManageAction::CreateSinkGroup {
                if_not_exists,
                url,
                source,
                tables,
                schema,
                keeps_history,
            }
        } else {
            let input = self.dotted_name(Self::name)?;
            let sql_name = self.relation_key(&input).text;
            self.expect("INTO")?;
            let url = DatabaseUrl(self.string()?);
            let named =
                self.clause("TABLE", |it| Ok((it.database_schema()?, it.database_identifier()?)))?;
            let keeps_history = self.take("WITH HISTORY");
            let suffix = if keeps_history { "_history" } else { "" };
            let (schema, table) =
                named.unwrap_or_else(|| (None, database_name(&input.last().in_ksqldb()) + suffix));
            ManageAction::CreateSink {
                if_not_exists,
                url,
                table: TableMapping { schema, table, sql_name, columns: Vec::new() },
                keeps_history,
            }
        };
        Ok(Statement::Manage(Manage { kind, name, action }))
    }

    /// A table or a schema can have the name SOURCE too.
    fn is_whole_source(&self) -> bool {
        self.is("SOURCE") && matches!(self.peek(1), Token::Word(_)) && !self.is("SOURCE INTO")
    }

    pub(super) fn alter_managed(&mut self, kind: ConnectorKind) -> Result<Statement> {
        type Rule = fn(&mut Cursor<'_, '_>) -> Result<ManageAction>;
        const OF_SOURCES: [(&str, Rule); 4] = [
            ("ADD", |it| it.source_tables().map(ManageAction::AddTables)),
            ("DROP", |it| it.drop_tables()),
            ("REFRESH", |_| Ok(ManageAction::Refresh)),
            ("REPAIR", |it| it.repair_source()),
        ];
        const OF_SINKS: [(&str, Rule); 3] = [
            ("ADD", |it| it.source_tables().map(ManageAction::AddTables)),
            ("REFRESH", |_| Ok(ManageAction::Refresh)),
            ("REPAIR", |_| Ok(ManageAction::Repair { gap: None, is_forced: false })),
        ];
        const OF_BOTH: [(&str, Rule); 5] = [
            ("SET URL", |it| it.string().map(DatabaseUrl).map(ManageAction::SetUrl)),
            ("PAUSE", |_| Ok(ManageAction::SetPaused(true))),
            ("RESUME", |_| Ok(ManageAction::SetPaused(false))),
            ("ADOPT", |_| Ok(ManageAction::Adopt)),
            ("ACKNOWLEDGE GAP", |it| it.string().map(ManageAction::Acknowledge)),
        ];

        let name = self.managed_name()?;
        let own = if kind == ConnectorKind::Source { &OF_SOURCES[..] } else { &OF_SINKS };
        let rule = self.choose(&[own, &OF_BOTH].concat())?;
        Ok(Statement::Manage(Manage { kind, name, action: rule(self)? }))
    }

    pub(super) fn drop_managed(&mut self, kind: ConnectorKind) -> Result<Statement> {
        let if_exists = self.take("IF EXISTS");
        let name = self.managed_name()?;

        let deletes_rows = self.take("DELETE");
        match kind {
            _ if !deletes_rows => {}
            ConnectorKind::Source => self.choose(&[("TOPICS", ()), ("TOPIC", ())])?,
            ConnectorKind::Sink => self.choose(&[("TABLE", ()), ("TABLES", ())])?,
        }
        let keeps_slot = kind == ConnectorKind::Source && self.take("KEEP SLOT");

        let action = ManageAction::Drop { if_exists, deletes_rows, keeps_slot };
        Ok(Statement::Manage(Manage { kind, name, action }))
    }

    /// Parses the name of a source or sink. Its case never matters, because its connector has it in
    /// lower case.
    pub(super) fn managed_name(&mut self) -> Result<Name> {
        let Name { text, position } = self.name()?;
        if text.len() > MAX_NAME_BYTES
            || !text.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
        {
            return Err(Error::at(
                position,
                format!(
                    "The name of a source or sink has at most {MAX_NAME_BYTES} ASCII letters, digits \
                 and '_'."
                ),
            ));
        }
        Ok(Name { text: text.to_uppercase(), position })
    }

    fn drop_tables(&mut self) -> Result<ManageAction> {
        let tables = self.table_list(Self::captured_table)?;
        let deletes_topics = self.take("DELETE");
        if deletes_topics {
            self.choose(&[("TOPICS", ()), ("TOPIC", ())])?;
        }
        Ok(ManageAction::DropTables { tables, deletes_topics })
    }

    /// Parses the name of a source's table. A connector's remedies have it as `"schema.table"`,
    /// which stays in that form.
    fn captured_table(&mut self) -> Result<Name> {
        let name = self.dotted_name(Self::name)?;
        let key = self.relation_key(&name);
        let parts = Vec::from_iter(name.parts.iter().map(|part| part.in_postgres()));
        let in_database = parts.join(".");

        let is_key = self.dialect.resolver.has_key(&key.text) || !in_database.contains('.');
        Ok(if is_key { key } else { Name { text: in_database, ..key } })
    }

    fn table_list<T>(&mut self, table: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        self.choose(&[("TABLES", ()), ("TABLE", ())])?;
        let is_enclosed = self.take_token(&Token::LParen);
        let tables = self.list(table)?;
        if is_enclosed {
            self.expect_token(&Token::RParen)?;
        }
        Ok(tables)
    }

    fn all_tables(&mut self) -> Result<AllTables> {
        let table = |it: &mut Self| Ok((it.database_schema()?, it.database_identifier()?));
        let excluded = self.clause("EXCEPT", |it| it.parenthesized(table))?;
        Ok(AllTables { excluded: excluded.into_iter().flatten().collect() })
    }

    fn source_tables(&mut self) -> Result<Vec<TableMapping>> {
        let mut tables = self.table_list(Self::source_table)?;
        qualify_tables(&self.dialect.resolver, &mut tables);
        Ok(tables)
    }

    fn source_table(&mut self) -> Result<TableMapping> {
        let schema = self.database_schema()?;
        let position = self.position();
        let table = self.database_identifier()?;
        let columns = self.column_list()?;
        if self.take("AS") {
            return Ok(TableMapping {
                schema,
                table,
                sql_name: require_collection_name(self.name()?)?.text,
                columns,
            });
        }

        let sql_name = default_sql_name(&table);
        if !sql_name.chars().all(|it| it.is_ascii_alphanumeric() || "_-".contains(it)) {
            let message = "SQL does not allow this name. Give the table another one with AS.";
            return Err(Error::at(position, message));
        }
        Ok(TableMapping { schema, table, sql_name, columns })
    }

    fn column_list(&mut self) -> Result<Vec<String>> {
        if !self.take_token(&Token::LParen) {
            return Ok(Vec::new());
        }

        let columns = self.list(|it| it.name_in_database("the name of a column"))?;
        self.expect_token(&Token::RParen)?;
        Ok(columns)
    }

    fn repair_source(&mut self) -> Result<ManageAction> {
        let gap = if self.take("GAP") { Some(self.string()?) } else { None };
        Ok(ManageAction::Repair { gap, is_forced: self.take("FORCE") })
    }

    fn database_schema(&mut self) -> Result<Option<String>> {
        if *self.peek(1) != Token::Period {
            return Ok(None);
        }
        let schema = self.database_identifier()?;
        self.advance();
        Ok(Some(schema))
    }

    fn database_identifier(&mut self) -> Result<String> {
        self.name_in_database("the name of a table")
    }

    /// Parses a name by PostgreSQL's rule: without quotes, it is in lower case.
    fn name_in_database(&mut self, expected: &str) -> Result<String> {
        let name = match self.peek(0) {
            Token::Word(word) if word.quote_style.is_none() => word.value.to_lowercase(),
            Token::Word(word) if !word.value.is_empty() => word.value.clone(),
            _ => return Err(self.expected_among(expected, &[])),
        };
        self.advance();
        Ok(name)
    }
}
