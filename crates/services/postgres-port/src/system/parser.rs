//! Parses a SELECT, and decides from what it names whether it is a query of the system catalogs.

mod expr;

use std::ops::{Deref, DerefMut};

use super::ast::{Alias, Body, Direction, Item, Join, NamedQuery, Query, Select, SortKey, Source};
use super::catalog::{SYSTEM_SCHEMAS, find_table};
use super::functions::is_about_session;
use crate::error::{Error, Result, state};
use crate::limits::{MAX_NESTING, MAX_RELATIONS};
use crate::tokens::{Token, Tokens};

/// The words that need quotes as the name of a column or relation.
const RESERVED: &str = "all and any array as asc between case cast collate cross desc distinct \
    else end except false fetch for from full group having ilike in inner intersect into is isnull \
    join lateral left like limit natural not notnull null offset on or order outer right select \
    similar some then true union using when where window with";

struct Parser<'t, 'a> {
    tokens: &'t mut Tokens<'a>,
    depth: usize,
    relation_count: usize,
    /// The names of all queries of WITH so far.
    named: Vec<String>,
    has_system_relation: bool,
    has_user_relation: bool,
    has_session_function: bool,
}

impl<'a> Deref for Parser<'_, 'a> {
    type Target = Tokens<'a>;

    fn deref(&self) -> &Tokens<'a> {
        self.tokens
    }
}

impl DerefMut for Parser<'_, '_> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.tokens
    }
}

/// Returns `None` for a query that is for the SQL engine.
pub(super) fn parse(tokens: &mut Tokens<'_>) -> Result<Option<Query>> {
    let mut parser = Parser {
        tokens,
        depth: 0,
        relation_count: 0,
        named: Vec::new(),
        has_system_relation: false,
        has_user_relation: false,
        has_session_function: false,
    };

    match parser.query().and_then(|query| parser.expect_end().map(|()| query)) {
        Ok(_) if parser.has_system_relation && parser.has_user_relation => {
            Err(Error::unsupported("reading the system catalogs and other relations in one query"))
        }
        Ok(query) if parser.has_system_relation => Ok(Some(query)),
        Ok(query) if parser.has_session_function && !parser.has_user_relation => Ok(Some(query)),
        Err(error) if parser.has_system_relation || parser.names_system_table() => {
            Err(match error.state {
                // This grammar is a part of PostgreSQL's, so the query may well be valid.
                state::SYNTAX_ERROR => Error::new(
                    state::FEATURE_NOT_SUPPORTED,
                    format!("The system catalogs cannot answer this query. {error}"),
                ),
                _ => error,
            })
        }
        _ => Ok(None),
    }
}

fn too_complex() -> Error {
    Error::new(state::STATEMENT_TOO_COMPLEX, "The query is too large or too deeply nested.")
}

fn unsorted(body: Body) -> Query {
    Query { with: Vec::new(), body, order: Vec::new(), limit: None, offset: None }
}

impl Parser<'_, '_> {
    /// Whether a query that has failed to parse has the name of a system relation anywhere.
    fn names_system_table(&self) -> bool {
        self.all.iter().any(|(token, _)| match token {
            Token::Word(word) => word == SYSTEM_SCHEMAS[1] || find_table(None, word).is_some(),
            _ => false,
        })
    }

    /// Runs a rule that can call itself.
    fn nested<T>(&mut self, rule: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth >= MAX_NESTING {
            return Err(too_complex());
        }

        self.depth += 1;
        let parsed = rule(self);
        self.depth -= 1;
        parsed
    }

    fn count_relation(&mut self) -> Result<()> {
        self.relation_count += 1;
        if self.relation_count > MAX_RELATIONS { Err(too_complex()) } else { Ok(()) }
    }

    fn separated<T>(&mut self, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.take(",") {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// The items after `phrase`, or none if that is not next.
    fn listed<T>(&mut self, phrase: &str, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        if self.take(phrase) { self.separated(item) } else { Ok(Vec::new()) }
    }

    fn clause<T>(&mut self, phrase: &str, rule: fn(&mut Self) -> Result<T>) -> Result<Option<T>> {
        self.take(phrase).then(|| rule(self)).transpose()
    }

    fn enclosed<T>(&mut self, rule: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.expect("(")?;
        let parsed = self.nested(rule)?;
        self.expect(")").map(|()| parsed)
    }

    fn is_identifier(&self) -> bool {
        match self.peek() {
            Token::Word(word) => !RESERVED.split(' ').any(|reserved| reserved == word),
            token => matches!(token, Token::Quoted(_)),
        }
    }

    fn is_subquery(&self) -> bool {
        ["( select", "( with", "( values"].iter().any(|start| self.is(start))
    }

    fn query(&mut self) -> Result<Query> {
        let is_recursive = self.is("with recursive");
        let mut with = Vec::new();
        if self.take_any(&["with recursive", "with"]).is_some() {
            with = self.separated(Self::named_query)?;
            with.iter_mut().for_each(|named| named.is_recursive = is_recursive);
        }

        let mut query = self.simple_query()?;
        while self.take("union") {
            let is_all = self.take_any(&["all", "distinct"]) == Some("all");
            query =
                unsorted(Body::Union { branches: Box::new([query, self.simple_query()?]), is_all });
        }

        let order = self.listed("order by", Self::sort_key)?;
        self.take("limit all");
        let mut limit = self.clause("limit", Self::expr)?;
        let offset = self.clause("offset", Self::expr)?;
        if limit.is_none() {
            limit = self.clause("limit", Self::expr)?;
        }

        if with.is_empty() && order.is_empty() && limit.is_none() && offset.is_none() {
            return Ok(query);
        } else if query.limit.is_some() || query.offset.is_some() || !query.with.is_empty() {
            return Err(Error::unsupported("clauses both inside and after parentheses"));
        }
        let order = if order.is_empty() { query.order } else { order };
        Ok(Query { with, body: query.body, order, limit, offset })
    }

    fn named_query(&mut self) -> Result<NamedQuery> {
        let alias = Alias { name: self.name()?, columns: self.column_names()? };
        self.named.push(alias.name.clone());
        self.expect("as")?;
        self.take_any(&["materialized", "not materialized"]);
        Ok(NamedQuery { alias, query: self.enclosed(Self::query)?, is_recursive: false })
    }

    fn column_names(&mut self) -> Result<Vec<String>> {
        if self.is("(") { self.enclosed(|it| it.separated(|it| it.name())) } else { Ok(Vec::new()) }
    }

    fn simple_query(&mut self) -> Result<Query> {
        self.count_relation()?;
        if self.is("(") {
            return self.enclosed(Self::query);
        } else if self.take("values") {
            let rows = self.separated(|it| it.enclosed(|it| it.separated(Self::expr)))?;
            return Ok(unsorted(Body::Values(rows)));
        }

        self.expect("select")?;
        let is_distinct = self.take_any(&["all", "distinct"]) == Some("distinct");
        let items = if self.is("from") { Vec::new() } else { self.separated(Self::item)? };
        Ok(unsorted(Body::Select(Box::new(Select {
            is_distinct,
            items,
            from: self.listed("from", Self::joins)?.into_iter().flatten().collect(),
            filter: self.clause("where", Self::expr)?,
            group_by: self.listed("group by", Self::expr)?,
            having: self.clause("having", Self::expr)?,
        }))))
    }

    fn sort_key(&mut self) -> Result<SortKey> {
        let expr = self.expr()?;
        let is_descending = self.take_any(&["asc", "desc"]) == Some("desc");
        let nulls = self.take_any(&["nulls first", "nulls last"]);
        let has_nulls_first = nulls.map_or(is_descending, |it| it == "nulls first");
        Ok(SortKey { expr, direction: Direction { is_descending, has_nulls_first } })
    }

    fn alias(&mut self) -> Result<Option<String>> {
        (self.take("as") || self.is_identifier()).then(|| self.name()).transpose()
    }

    fn item(&mut self) -> Result<Item> {
        if self.take("*") {
            return Ok(Item::All(None));
        } else if [self.ahead(1), self.ahead(2)] == [&Token::Symbol("."), &Token::Symbol("*")] {
            let relation = self.name()?;
            return self.expect(". *").map(|()| Item::All(Some(relation)));
        }
        Ok(Item::Expr(self.expr()?, self.alias()?))
    }

    fn joins(&mut self) -> Result<Vec<Join>> {
        let kinds = ["join", "inner join", "left join", "left outer join", "cross join"];
        let mut joins = vec![self.relation()?];
        while let Some(kind) = self.take_any(&kinds) {
            let mut join = Join { is_left: kind.starts_with("left"), ..self.relation()? };
            if kind != "cross join" && self.take("using") {
                join.using = self.enclosed(|it| it.separated(|it| it.name()))?;
            } else if kind != "cross join" {
                self.expect("on")?;
                join.on = Some(self.expr()?);
            }
            joins.push(join);
        }
        Ok(joins)
    }

    fn relation(&mut self) -> Result<Join> {
        self.count_relation()?;
        self.take_any(&["lateral", "only"]);

        let (source, own_name) = if self.is_subquery() || self.is("( ( select") {
            (Source::Query(Box::new(self.enclosed(Self::query)?)), String::new())
        } else if self.is("(") {
            let source = Source::Joins(self.enclosed(Self::joins)?);
            return Ok(Join {
                source,
                alias: Alias::default(),
                is_left: false,
                on: None,
                using: Vec::new(),
            });
        } else {
            self.named_source()?
        };

        let alias =
            Alias { name: self.alias()?.unwrap_or(own_name), columns: self.column_names()? };
        Ok(Join { source, alias, is_left: false, on: None, using: Vec::new() })
    }

    /// Parses a name that a database and a schema may precede.
    fn qualified_name(&mut self) -> Result<(Option<String>, String)> {
        let (mut schema, mut name) = (None, self.name()?);
        while self.take(".") {
            schema = Some(std::mem::replace(&mut name, self.name()?));
        }
        Ok((schema, name))
    }

    fn named_source(&mut self) -> Result<(Source, String)> {
        let (schema, name) = self.qualified_name()?;
        if self.is("(") {
            self.has_session_function |= is_about_session(&name);
            let args = self.enclosed(Self::arguments)?;
            let has_ordinality = self.take("with ordinality");
            return Ok((Source::Function { name: name.clone(), args, has_ordinality }, name));
        }

        match schema.as_deref() {
            None if self.named.contains(&name) => {}
            None if find_table(None, &name).is_some() => self.has_system_relation = true,
            Some(schema) if SYSTEM_SCHEMAS.contains(&schema) => self.has_system_relation = true,
            _ => self.has_user_relation = true,
        }
        Ok((Source::Table { schema, name: name.clone() }, name))
    }
}
