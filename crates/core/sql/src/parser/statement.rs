//! Parses all SQL statements other than SELECT.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use crate::ast::{ColumnDefinition, ConnectorKind, Create, Listing, Name, Properties, Statement};
use crate::collection::{CollectionKind, ColumnRole};
use crate::error::{Error, Result};
use crate::expr::postgres::session_zone::TIME_ZONE;

type Rule = fn(&mut Cursor<'_, '_>) -> Result<Statement>;

/// The keyword that starts each kind of statement, with the function that parses the rest of it.
const STATEMENTS: &[(&str, Rule)] = &[
    ("CREATE", |it| it.create()),
    ("INSERT", |it| it.insert()),
    ("DROP", |it| it.drop_statement()),
    ("ALTER", |it| it.alter()),
    ("COMMENT", |it| it.comment()),
    ("SHOW", |it| it.show()),
    ("LIST", |it| it.show()),
    ("DESCRIBE", |it| it.describe()),
    ("EXPLAIN", |it| it.explain()),
    ("PRINT", |it| it.print_statement()),
    ("TERMINATE", |it| it.query_id().map(Statement::Terminate)),
    ("PAUSE", |it| it.query_id().map(Statement::Pause)),
    ("RESUME", |it| it.query_id().map(Statement::Resume)),
    ("ACKNOWLEDGE", |it| it.spelling("the id of a query").map(Statement::Acknowledge)),
    ("REFRESH", |it| it.refresh_view()),
    ("DEFINE", |it| Ok(Statement::Define { name: it.spelling("a name")?, value: it.assigned()? })),
    ("UNDEFINE", |it| it.spelling("a name").map(Statement::Undefine)),
    ("SET", |it| it.set()),
    ("UNSET", |it| it.string().map(Statement::Unset)),
    ("RUN", |it| it.expect("SCRIPT").and_then(|()| it.string()).map(Statement::RunScript)),
    ("ASSERT", |it| it.assertion()),
    ("GRANT", |it| it.grant(false)),
    ("REVOKE", |it| it.grant(true)),
];

const KINDS: [(&str, CollectionKind); 2] =
    [("STREAM", CollectionKind::Stream), ("TABLE", CollectionKind::Table)];

const LISTINGS: [(&str, Listing); 18] = [
    ("STREAMS", Listing::Streams),
    ("TABLES", Listing::Tables),
    ("VIEWS", Listing::Views),
    ("MATERIALIZED VIEWS", Listing::MaterializedViews),
    ("INDEXES", Listing::Indexes),
    ("SOURCES", Listing::Managed(ConnectorKind::Source)),
    ("SINKS", Listing::Managed(ConnectorKind::Sink)),
    ("TOPICS", Listing::Topics),
    ("ALL TOPICS", Listing::AllTopics),
    ("QUERIES", Listing::Queries),
    ("PROPERTIES", Listing::Properties),
    ("FUNCTIONS", Listing::Functions),
    ("TYPES", Listing::Types),
    ("VARIABLES", Listing::Variables),
    ("CONNECTORS", Listing::Connectors),
    ("SOURCE CONNECTORS", Listing::SourceConnectors),
    ("SINK CONNECTORS", Listing::SinkConnectors),
    ("CONNECTOR PLUGINS", Listing::ConnectorPlugins),
];

impl Cursor<'_, '_> {
    pub(super) fn statement(&mut self) -> Result<Statement> {
        if self.is("SELECT") || self.is("WITH") {
            return self.query().map(Statement::Select);
        }
        match STATEMENTS.iter().find(|(word, _)| self.take(word)) {
            Some((_, rule)) => rule(self),
            None => {
                let words: Vec<&str> =
                    STATEMENTS.iter().map(|(word, _)| *word).chain(["SELECT"]).collect();
                Err(self.expected_among("a statement such as SELECT, CREATE or SHOW", &words))
            }
        }
    }

    fn assigned(&mut self) -> Result<String> {
        self.expect_token(&Token::Eq)?;
        self.string()
    }

    fn set(&mut self) -> Result<Statement> {
        if self.take("TIME ZONE") {
            let value = if self.take("UTC") { "UTC".to_owned() } else { self.string()? };
            return Ok(Statement::Set { name: TIME_ZONE.to_owned(), value });
        }
        Ok(Statement::Set { name: self.string()?, value: self.assigned()? })
    }

    fn create(&mut self) -> Result<Statement> {
        if self.take("MATERIALIZED VIEW") {
            return self.create_view(false);
        } else if self.take("OR REPLACE MATERIALIZED VIEW") {
            return self.create_view(true);
        } else if self.take("FUNCTION") {
            return self.create_function(false);
        } else if self.take("OR REPLACE FUNCTION") {
            return self.create_function(true);
        } else if self.take("INDEX") {
            return self.create_index(false);
        } else if self.take("UNIQUE INDEX") {
            return self.create_index(true);
        } else if self.take("VIEW") {
            return self.create_plain_view(false);
        } else if self.take("OR REPLACE VIEW") {
            return self.create_plain_view(true);
        } else if self.take("SCHEMA") {
            return self.create_schema();
        }

        if let Some(kind) = self.connector_kind() {
            return self.create_managed(kind);
        }

        if self.take("TYPE") {
            let if_not_exists = self.take("IF NOT EXISTS");
            let name = self.name()?;
            self.expect("AS")?;
            return Ok(Statement::CreateType { name, ty: self.data_type()?, if_not_exists });
        }

        let is_source = self.is("SOURCE CONNECTOR");
        if self.take("SOURCE CONNECTOR") || self.take("SINK CONNECTOR") {
            let if_not_exists = self.take("IF NOT EXISTS");
            let name = self.name()?;
            self.expect("WITH")?;
            let config = self.parenthesized(|it| {
                let name = it.spelling("the name of a setting")?;
                it.expect_token(&Token::Eq)?;
                Ok((name, it.literal()?.text()))
            })?;
            return Ok(Statement::CreateConnector { name, is_source, if_not_exists, config });
        }

        let or_replace = self.take("OR REPLACE");
        let read_only = self.take("SOURCE");
        let kind = self.choose(&KINDS)?;
        let if_not_exists = self.take("IF NOT EXISTS");
        let name = self.new_collection_name()?;
        let columns = if *self.peek(0) == Token::LParen {
            self.parenthesized(|it| it.column(kind))?
        } else {
            Vec::new()
        };
        let properties = self.properties()?;

        if self.is("AS") && (read_only || !columns.is_empty()) {
            return Err(Error::at(
                self.position(),
                "AS SELECT cannot follow SOURCE or a list of columns.",
            ));
        }
        let query = self.clause("AS", Self::query)?;
        Ok(Statement::Create(Create {
            kind,
            name,
            or_replace,
            if_not_exists,
            read_only,
            columns,
            properties,
            query,
            view: None,
        }))
    }

    fn column(&mut self, kind: CollectionKind) -> Result<ColumnDefinition> {
        let name = self.name()?;
        let ty = self.data_type()?;
        let position = self.position();
        let is_primary = self.take("PRIMARY KEY");
        let role = if is_primary || self.take("KEY") {
            match (kind, is_primary) {
                (CollectionKind::Stream, true) => {
                    return Err(Error::at(position, "Write KEY: only a table has a PRIMARY KEY."));
                }
                (CollectionKind::Table, false) => {
                    return Err(Error::at(position, "Write PRIMARY KEY for the key of a table."));
                }
                _ => ColumnRole::Key,
            }
        } else if self.take("HEADERS") {
            ColumnRole::Headers
        } else if self.take("HEADER") {
            self.expect_token(&Token::LParen)?;
            let header = self.string()?;
            self.expect_token(&Token::RParen).map(|()| ColumnRole::Header(header))?
        } else {
            ColumnRole::Value
        };
        Ok(ColumnDefinition { name, ty, role })
    }

    pub(super) fn properties(&mut self) -> Result<Properties> {
        let property = |it: &mut Self| {
            let position = it.position();
            let text = it.spelling("the name of a property")?.to_uppercase();
            it.expect_token(&Token::Eq)?;
            Ok((Name { text, position }, it.literal()?))
        };
        Ok(self.clause("WITH", |it| it.parenthesized(property))?.unwrap_or_default())
    }

    fn insert(&mut self) -> Result<Statement> {
        self.expect("INTO")?;
        let target = self.ksqldb_name()?;
        let properties = self.properties()?;
        if self.is("SELECT") || !properties.is_empty() {
            return Ok(Statement::InsertSelect { target, properties, query: self.query()? });
        }
        let columns = if *self.peek(0) == Token::LParen {
            self.parenthesized(Self::name)?
        } else {
            Vec::new()
        };
        self.expect("VALUES")?;
        let rows = self.list(|parser| parser.parenthesized(Self::expr))?;
        Ok(Statement::InsertValues { target, columns, rows })
    }

    fn drop_statement(&mut self) -> Result<Statement> {
        let is_materialized = self.take("MATERIALIZED VIEW");
        if is_materialized || self.take("VIEW") {
            return self.drop_views(is_materialized);
        } else if self.take("SCHEMA") {
            return self.drop_schemas();
        } else if self.take("INDEX") {
            return self.drop_index();
        } else if self.take("FUNCTION") {
            return self.drop_function();
        } else if let Some(kind) = self.connector_kind() {
            return self.drop_managed(kind);
        }

        let what =
            self.choose(&["STREAM", "TABLE", "TYPE", "CONNECTOR"].map(|word| (word, word)))?;
        let if_exists = self.take("IF EXISTS");
        let kind = KINDS.iter().find(|(word, _)| *word == what);
        let name = if kind.is_some() { self.ksqldb_name()? } else { self.name()? };
        Ok(match kind {
            Some(&(_, kind)) => {
                let delete_topic = self.take("DELETE TOPIC");
                Statement::Drop {
                    kind,
                    name,
                    if_exists,
                    delete_topic,
                    is_view: false,
                    cascades: false,
                }
            }
            None if what == "TYPE" => Statement::DropType { name, if_exists },
            None => Statement::DropConnector { name, if_exists },
        })
    }

    fn alter(&mut self) -> Result<Statement> {
        if let Some(kind) = self.connector_kind() {
            return self.alter_managed(kind);
        }
        if self.take("QUERY") {
            let id = self.spelling("the id of a query")?;
            self.expect("SET")?;
            return Ok(Statement::AlterQuery { id, name: self.string()?, value: self.assigned()? });
        }
        if let Some(statement) = self.alter_view()? {
            return Ok(statement);
        }

        let kind = self.choose(&KINDS)?;
        let name = self.ksqldb_name()?;
        let added = self.list(|it| {
            it.expect("ADD")?;
            it.take("COLUMN");
            Ok(ColumnDefinition { name: it.name()?, ty: it.data_type()?, role: ColumnRole::Value })
        })?;
        Ok(Statement::Alter { kind, name, added })
    }

    fn show(&mut self) -> Result<Statement> {
        Ok(Statement::Show { what: self.choose(&LISTINGS)?, extended: self.take("EXTENDED") })
    }

    fn describe(&mut self) -> Result<Statement> {
        let has_name = matches!(self.peek(1), Token::Word(_));
        if has_name && self.take("FUNCTION") {
            return self.any_name().map(Statement::DescribeFunction);
        } else if has_name && self.take("CONNECTOR") {
            return self.name().map(Statement::DescribeConnector);
        } else if has_name && let Some(kind) = self.connector_kind() {
            let name = self.managed_name()?;
            self.take("EXTENDED");
            return Ok(Statement::DescribeManaged(kind, name));
        }
        for (word, kind) in [("STREAMS", CollectionKind::Stream), ("TABLES", CollectionKind::Table)]
        {
            if self.take(word) {
                return Ok(Statement::DescribeAll { kind, extended: self.take("EXTENDED") });
            }
        }
        let extended = has_name && self.take("EXTENDED");
        let name = self.relation_name()?;
        Ok(Statement::Describe { name, extended: extended || self.take("EXTENDED") })
    }

    fn explain(&mut self) -> Result<Statement> {
        if ["SELECT", "WITH", "CREATE", "INSERT"].iter().any(|word| self.is(word)) {
            return Ok(Statement::Explain(Box::new(self.statement()?)));
        }
        self.spelling("a statement or the id of a query").map(Statement::ExplainQuery)
    }

    fn print_statement(&mut self) -> Result<Statement> {
        let topic = self.spelling("the name of a topic")?;
        let from_beginning = self.take("FROM BEGINNING");
        let position = self.position();
        let interval =
            if self.take("INTERVAL") || self.take("SAMPLE") { Some(self.number()?) } else { None };
        if interval == Some(0) {
            return Err(Error::at(position, "The interval must be at least 1."));
        }
        Ok(Statement::Print {
            topic,
            from_beginning,
            interval,
            limit: self.clause("LIMIT", Self::number)?,
        })
    }

    fn query_id(&mut self) -> Result<Option<String>> {
        (!self.take("ALL")).then(|| self.spelling("ALL or the id of a query")).transpose()
    }

    fn assertion(&mut self) -> Result<Statement> {
        let exists = !self.take("NOT EXISTS");
        if self.choose(&[("TOPIC", false), ("SCHEMA", true)])? {
            let subject = self.clause("SUBJECT", |it| it.spelling("a subject"))?;
            let id = self.clause("ID", Self::number)?;
            if subject.is_none() && id.is_none() {
                return Err(self.expected_among("SUBJECT or ID", &["SUBJECT"]));
            }
            return Ok(Statement::AssertSchema {
                subject,
                id,
                exists,
                timeout_ms: self.clause("TIMEOUT", Self::duration)?,
            });
        }

        let topic = self.spelling("the name of a topic")?;
        let mut partitions = None;
        let mut replicas = None;
        for (name, value) in self.properties()? {
            let invalid = || {
                Error::at(name.position, "ASSERT TOPIC takes the numbers PARTITIONS and REPLICAS.")
            };
            match name.text.as_str() {
                "PARTITIONS" => partitions = Some(value.text().parse().map_err(|_| invalid())?),
                "REPLICAS" => replicas = Some(value.text().parse().map_err(|_| invalid())?),
                _ => return Err(invalid()),
            }
        }

        Ok(Statement::AssertTopic {
            topic,
            exists,
            partitions,
            replicas,
            timeout_ms: self.clause("TIMEOUT", Self::duration)?,
        })
    }
}
