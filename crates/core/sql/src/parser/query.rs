//! Parses SELECT statements.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use super::names::DottedName;
use super::subquery::{self, Enclosing};
use crate::ast::{
    Direction, Emit, Expr, Join, JoinCondition, JoinKind, Name, Query, Relation, SelectItem,
    Window, WindowShape, Within,
};
use crate::error::{Error, Result};
use crate::identifier::{Identifier, TOPICS_SCHEMA};
use crate::limits::{MAX_SOURCES, MAX_WINDOWS_PER_RECORD};

pub(super) const JOINS: [(&str, JoinKind); 8] = [
    ("JOIN", JoinKind::Inner),
    ("INNER JOIN", JoinKind::Inner),
    ("LEFT JOIN", JoinKind::Left),
    ("LEFT OUTER JOIN", JoinKind::Left),
    ("RIGHT JOIN", JoinKind::Right),
    ("RIGHT OUTER JOIN", JoinKind::Right),
    ("FULL JOIN", JoinKind::Full),
    ("FULL OUTER JOIN", JoinKind::Full),
];

const CLAUSES: [&str; 8] =
    ["WINDOW", "WHERE", "GROUP BY", "PARTITION BY", "HAVING", "EMIT", "ORDER BY", "LIMIT"];

impl Cursor<'_, '_> {
    /// Parses a SELECT statement up to its ORDER BY clause.
    pub(super) fn select(&mut self, enclosing: &Enclosing) -> Result<Query> {
        self.expect("SELECT")?;
        let distinct = self.take("DISTINCT");
        let items = self.list(Self::select_item)?;

        let ends = matches!(self.peek(0), Token::EOF | Token::SemiColon | Token::RParen)
            || ["UNION", "WHERE", "ORDER BY", "LIMIT"].iter().any(|it| self.is(it));
        let from = if ends && !items.iter().any(|item| matches!(item, SelectItem::All(_))) {
            subquery::relation("SUBQUERY", self.position(), Vec::new())
        } else {
            self.expect("FROM")?;
            self.relation(enclosing)?
        };

        let mut joins = Vec::new();
        loop {
            let has_condition = !(self.take_token(&Token::Comma) || self.take("CROSS JOIN"));
            let kind = match JOINS.iter().find(|(words, _)| has_condition && self.take(words)) {
                Some((_, kind)) => *kind,
                None if has_condition => break,
                None => JoinKind::Inner,
            };
            if joins.len() + 1 >= MAX_SOURCES {
                return Err(
                    self.above_limit(format!("A query can read at most {MAX_SOURCES} sources."))
                );
            }
            let relation = self.relation(enclosing)?;
            let within = self.clause("WITHIN", Self::within)?;
            let condition = if !has_condition {
                JoinCondition::None
            } else if self.take("USING") {
                JoinCondition::Using(self.parenthesized(Self::name)?)
            } else {
                self.expect("ON")?;
                JoinCondition::On(self.expr()?)
            };
            joins.push(Join { kind, relation, within, condition });
        }

        if self.is("NATURAL JOIN") {
            return Err(Error::at(self.position(), "A join needs JOIN … ON or JOIN … USING."));
        }

        Ok(Query {
            distinct,
            items,
            from,
            joins,
            window: self.clause("WINDOW", Self::window)?,
            filter: self.clause("WHERE", Self::expr)?,
            group_by: self.clause("GROUP BY", Self::keys)?.unwrap_or_default(),
            partition_by: self.clause("PARTITION BY", Self::keys)?.unwrap_or_default(),
            having: self.clause("HAVING", Self::expr)?,
            emit: self.clause("EMIT", |it| {
                it.choose(&[("CHANGES", Emit::Changes), ("FINAL", Emit::Final)])
            })?,
            order_by: Vec::new(),
            limit: None,
            offset: 0,
        })
    }

    pub(super) fn order_and_limit(&mut self, query: &mut Query) -> Result<()> {
        if let Some(operator) = ["INTERSECT", "EXCEPT"].iter().find(|it| self.is(it)) {
            return Err(self.unsupported(operator));
        }
        query.order_by = self.clause("ORDER BY", |it| it.list(Self::sort_key))?.unwrap_or_default();
        query.limit = self.clause("LIMIT", Self::number)?;
        query.offset = self.clause("OFFSET", Self::number)?.unwrap_or(0);
        if let Some(clause) = CLAUSES.iter().find(|clause| self.is(clause)) {
            let message = format!("{clause} is out of place. The order is {}.", CLAUSES.join(", "));
            return Err(Error::at(self.position(), message));
        }
        Ok(())
    }

    pub(super) fn clause<T>(
        &mut self,
        words: &str,
        body: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<Option<T>> {
        self.take(words).then(|| body(self)).transpose()
    }

    fn select_item(&mut self) -> Result<SelectItem> {
        if self.take_token(&Token::Mul) {
            return Ok(SelectItem::All(None));
        }
        if [self.peek(1), self.peek(2)] == [&Token::Period, &Token::Mul] {
            let source = self.name()?;
            (0..2).for_each(|_| self.advance());
            return Ok(SelectItem::All(Some(source)));
        }
        let expr = self.expr()?;
        if self.take_token(&Token::Arrow) {
            return self.expect_token(&Token::Mul).map(|()| SelectItem::Fields(expr));
        }
        Ok(SelectItem::Expr(expr, self.alias()?))
    }

    fn alias(&mut self) -> Result<Option<Name>> {
        // Words such as ORDER and UNION are not reserved, so the next word determines whether they
        // are an alias or start a clause.
        const PHRASES: [&str; 8] = [
            "PARTITION BY",
            "ORDER BY",
            "UNION ALL",
            "UNION SELECT",
            "INTERSECT SELECT",
            "EXCEPT SELECT",
            "CROSS JOIN",
            "NATURAL JOIN",
        ];
        let is_clause = self.is_reserved()
            || match self.peek(1) {
                Token::LParen => self.is("USING") || self.is("UNION"),
                Token::Number(..) => self.is("OFFSET"),
                _ => PHRASES.iter().any(|phrase| self.is(phrase)),
            };
        (self.take("AS") || matches!(self.peek(0), Token::Word(_)) && !is_clause)
            .then(|| self.name())
            .transpose()
    }

    fn relation(&mut self, enclosing: &Enclosing) -> Result<Relation> {
        if *self.peek(0) == Token::LParen {
            let relation =
                subquery::relation("SUBQUERY", self.position(), vec![self.subquery(enclosing)?]);
            return Ok(Relation { alias: self.alias()?, ..relation });
        }
        if self.is_reserved() {
            self.name()?;
        }
        let mut position = self.position();
        let name = self.input_parts()?;
        let spelling = name.spelling();
        position.length = position.length.max(spelling.chars().count() as u32);

        let own = Name { text: name.last().in_ksqldb(), position };
        let is_named = |it: &&Relation| name.schema().is_none() && it.name.text == own.text;
        if let Some(Relation { subquery, .. }) = enclosing.named.iter().rfind(is_named) {
            let subquery = subquery.clone();
            return Ok(Relation { name: own, spelling, subquery, alias: self.alias()? });
        }

        let mut key = self.input_key(&name, false).text;
        // Backquotes are exact, so `orders` in them is the topic of a stream ORDERS.
        if matches!(name.parts[..], [Identifier { quote: Some('`'), .. }])
            && !self.dialect.resolver.is_written(&key)
        {
            key.clone_from(&spelling);
        }

        // A topic with dots is known by its whole name.
        let has_schema = self.dialect.resolver.has_key(&key)
            || name.schema().is_none_or(|it| it.in_postgres() == TOPICS_SCHEMA);
        let own = if has_schema { own } else { Name { text: spelling.to_uppercase(), position } };
        let alias = self.alias()?.or_else(|| (own.text != key).then_some(own));
        Ok(Relation { name: Name { text: key, position }, spelling, subquery: None, alias })
    }

    /// Parses a name in FROM. That of a topic needs no quotes for its dashes and digits.
    fn input_parts(&mut self) -> Result<DottedName> {
        let is_quoted =
            |token: &Token| matches!(token, Token::Word(it) if it.quote_style.is_some());
        let dots = (0..2).take_while(|it| *self.peek(2 * it + 1) == Token::Period).count();
        if (0..=dots).any(|part| is_quoted(self.peek(2 * part))) {
            return self.dotted_name(Self::any_name);
        }

        let (position, is_bare) = (self.position(), self.word(0).is_some());
        let spelling = self.spelling("the name of a stream, a table or a topic")?;
        let parts = match is_bare {
            true => Vec::from_iter(
                spelling.split('.').map(|it| Identifier { written: it.to_owned(), quote: None }),
            ),
            false => vec![Identifier { written: spelling, quote: Some('`') }],
        };
        Ok(DottedName { parts, position })
    }

    fn within(&mut self) -> Result<Within> {
        let has_both = self.take_token(&Token::LParen);
        let before_ms = self.duration()?;
        let mut after_ms = before_ms;
        if has_both {
            self.expect_token(&Token::Comma)?;
            after_ms = self.duration()?;
            self.expect_token(&Token::RParen)?;
        }
        Ok(Within { before_ms, after_ms, grace_ms: self.clause("GRACE PERIOD", Self::duration)? })
    }

    fn window(&mut self) -> Result<Window> {
        // Skip the optional window name, which is never used.
        if self.word(0).is_some() && self.word(1).is_some() && *self.peek(2) == Token::LParen {
            self.advance();
        }

        let position = self.position();
        let kind = self.choose(&["TUMBLING", "HOPPING", "SESSION"].map(|kind| (kind, kind)))?;
        self.expect_token(&Token::LParen)?;
        if kind != "SESSION" {
            self.expect("SIZE")?;
        }
        let size_ms = self.duration()?;
        let (shape, advance_ms) = match kind {
            "TUMBLING" => (WindowShape::Tumbling { size_ms }, size_ms),
            "SESSION" => (WindowShape::Session { gap_ms: size_ms }, size_ms),
            _ => {
                self.expect_token(&Token::Comma)?;
                self.expect("ADVANCE BY")?;
                let advance_ms = self.duration()?;
                (WindowShape::Hopping { size_ms, advance_ms }, advance_ms)
            }
        };

        if !(1..=size_ms).contains(&advance_ms) {
            return Err(Error::at(
                position,
                "A window must be longer than zero, and advance by at most its size.",
            ));
        } else if size_ms / advance_ms > MAX_WINDOWS_PER_RECORD {
            let message = format!(
                "Each record would be in more than {MAX_WINDOWS_PER_RECORD} windows. Advance by \
                 more."
            );
            return Err(Error::at(position, message));
        }

        let mut window = Window { shape, retention_ms: None, grace_ms: None };
        while self.take_token(&Token::Comma) {
            let is_grace = self.choose(&[("GRACE PERIOD", true), ("RETENTION", false)])?;
            *(if is_grace { &mut window.grace_ms } else { &mut window.retention_ms }) =
                Some(self.duration()?);
        }
        self.expect_token(&Token::RParen).map(|()| window)
    }

    /// Parses the expressions after GROUP BY or PARTITION BY. The whole list may be in parentheses.
    fn keys(&mut self) -> Result<Vec<Expr>> {
        if self.is("GROUPING SETS") {
            return Err(self.unsupported("GROUPING SETS"));
        }
        let start = self.parser.index();
        let mut depth = 0;
        let is_tuple =
            (start..).map(|index| &self.parser.token_at(index).token).find_map(|token| {
                match token {
                    Token::LParen | Token::LBracket => depth += 1,
                    Token::RParen | Token::RBracket => depth -= 1,
                    _ => {}
                }
                (depth <= 0 || *token == Token::EOF)
                    .then_some(false)
                    .or((depth == 1 && *token == Token::Comma).then_some(true))
            });
        if is_tuple == Some(true) { self.parenthesized(Self::expr) } else { self.list(Self::expr) }
    }

    fn sort_key(&mut self) -> Result<(Expr, Direction)> {
        Ok((self.expr()?, self.direction()?))
    }

    /// Parses the end of an ORDER BY item. By default NULL sorts as the largest value, as in
    /// PostgreSQL.
    pub(super) fn direction(&mut self) -> Result<Direction> {
        let descending = !self.take("ASC") && self.take("DESC");
        let nulls_first =
            self.clause("NULLS", |it| it.choose(&[("FIRST", true), ("LAST", false)]))?;
        Ok(Direction { descending, nulls_first: nulls_first.unwrap_or(descending) })
    }
}
