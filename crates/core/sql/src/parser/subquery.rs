//! Parses WITH, UNION and subqueries in FROM. Each becomes a relation that contains the nested
//! queries.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use crate::ast::{Name, Query, Relation, SelectItem};
use crate::error::{Error, Position, Result};
use crate::limits::{MAX_RELATIONS, MAX_SUBQUERY_DEPTH};

/// The WITH definitions and nesting depth that a subquery inherits from the enclosing queries.
#[derive(Clone, Default)]
pub(super) struct Enclosing {
    /// The common table expressions (WITH queries) in scope. A later one shadows an earlier one
    /// with the same name.
    pub named: Vec<Relation>,
    depth: usize,
}

pub(super) fn relation(text: &str, position: Position, queries: Vec<Query>) -> Relation {
    Relation {
        name: Name { text: text.to_owned(), position },
        spelling: text.to_owned(),
        subquery: Some(queries.into()),
        alias: None,
    }
}

fn depth(query: &Query) -> usize {
    let own = [&query.from].into_iter().chain(query.joins.iter().map(|join| &join.relation));
    own.filter_map(|it| it.subquery.as_deref())
        .flatten()
        .map(|inner| 1 + depth(inner))
        .max()
        .unwrap_or(0)
}

fn union(branches: Vec<Query>, distinct: bool, position: Position) -> Query {
    Query {
        distinct,
        items: vec![SelectItem::All(None)],
        from: relation("UNION", position, branches),
        joins: Vec::new(),
        window: None,
        filter: None,
        group_by: Vec::new(),
        partition_by: Vec::new(),
        having: None,
        emit: None,
        order_by: Vec::new(),
        limit: None,
        offset: 0,
    }
}

impl Cursor<'_, '_> {
    pub(super) fn query(&mut self) -> Result<Box<Query>> {
        self.query_in(Enclosing::default()).map(Box::new)
    }

    /// A query in parentheses.
    pub(super) fn subquery(&mut self, enclosing: &Enclosing) -> Result<Query> {
        if enclosing.depth >= MAX_SUBQUERY_DEPTH {
            return Err(self.too_large());
        }
        self.expect_token(&Token::LParen)?;
        let query = self.query_in(Enclosing { depth: enclosing.depth + 1, ..enclosing.clone() })?;
        self.expect_token(&Token::RParen).map(|()| query)
    }

    fn too_large(&self) -> Error {
        let message = format!(
            "A statement can have at most {MAX_RELATIONS} sources and subqueries, nested \
             {MAX_SUBQUERY_DEPTH} levels deep."
        );
        self.above_limit(message)
    }

    fn query_in(&mut self, mut enclosing: Enclosing) -> Result<Query> {
        if self.is("WITH RECURSIVE") {
            return Err(Error::at(self.position(), "WITH RECURSIVE is not supported."));
        }

        let mut has_next = self.take("WITH");
        while has_next {
            if enclosing.named.len() >= MAX_RELATIONS {
                return Err(self.too_large());
            }
            let name = self.name()?;
            self.expect("AS")?;
            enclosing.named.push(relation(
                &name.text,
                name.position,
                vec![self.subquery(&enclosing)?],
            ));
            has_next = self.take_token(&Token::Comma);
        }

        let position = self.position();
        let mut branches = vec![self.select(&enclosing)?];
        // Count the leading branches to deduplicate: a UNION without ALL removes duplicates across
        // all branches up to its right operand.
        let mut distinct_count = 0;
        while self.take("UNION") {
            if !self.take("ALL") {
                distinct_count = branches.len() + 1;
            }
            branches.push(if *self.peek(0) == Token::LParen {
                self.subquery(&enclosing)?
            } else {
                self.select(&enclosing)?
            });
            if branches.len() > MAX_RELATIONS {
                return Err(self.too_large());
            }
        }

        if distinct_count > 0 {
            let distinct = union(branches.drain(..distinct_count).collect(), true, position);
            branches.insert(0, distinct);
        }
        let mut query =
            if branches.len() == 1 { branches.remove(0) } else { union(branches, false, position) };
        self.order_and_limit(&mut query)?;

        // Enforce the size limits after each query: every reference to a WITH query expands it
        // again, so the statement could double in size with each definition.
        if query.relations().len() > MAX_RELATIONS || depth(&query) > MAX_SUBQUERY_DEPTH {
            return Err(self.too_large());
        }
        Ok(query)
    }
}
