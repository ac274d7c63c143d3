//! Parses CREATE MATERIALIZED VIEW, whose query has PostgreSQL's grammar, operator precedence and
//! reserved words. Syntax that has no rule here is refused. A query of the system catalogs has the
//! same grammar, with the additions of `catalogs`.

mod catalogs;
mod expr;
mod function;
mod grouping;
mod index;
mod operand;
mod parameter;
mod plain;
mod window;

use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use super::names::DottedName;
use super::query::JOINS;
use crate::ast::view::{
    Alias, Body, CastTarget, ColumnAlias, Expr, ExprKind, FromItem, InputName, Mention, NamedQuery,
    Parameter, Qualifier, Query, Select, SelectItem, SetOperator, SortKey, TableFunction,
    UsedNames, ViewDefinition,
};
use crate::ast::{Create, JoinKind, Name, Properties, Statement};
use crate::collection::CollectionKind;
use crate::error::{Condition, Error, Result};
use crate::expr::postgres::refusal;
use crate::identifier::{Identifier, folded_name, presented_name};
use crate::limits::{MAX_RELATIONS, MAX_VIEW_NESTING};
use crate::reserved::IN_POSTGRES;

struct ViewParser<'c, 'p, 'd> {
    cursor: &'c mut Cursor<'p, 'd>,
    /// The queries of the enclosing WITH clauses, each with its `level`. A recursive one has no
    /// tree while it is being parsed.
    named: Vec<(Alias, Option<Arc<Query>>, usize)>,
    /// The number of enclosing queries whose columns are visible.
    level: usize,
    inputs: Vec<Name>,
    mentions: Vec<Mention>,
    relation_count: usize,
    nesting: usize,
    parameters: &'c [Parameter],
    count_parameters: Vec<usize>,
    value_parameters: Vec<usize>,
    /// The size of the constants into which parameters have been turned.
    parameter_bytes: usize,
    /// Whether the text is a SELECT that runs once, and so can read topics.
    reads_topics: bool,
    /// Whether `$1` is a parameter of the function that is being defined.
    is_in_function: bool,
    /// The functions of the catalog that have been called.
    calls: BTreeSet<String>,
    /// What a query of the catalogs has named.
    used: UsedNames,
}

impl<'p, 'd> Deref for ViewParser<'_, 'p, 'd> {
    type Target = Cursor<'p, 'd>;

    fn deref(&self) -> &Self::Target {
        self.cursor
    }
}

impl DerefMut for ViewParser<'_, '_, '_> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.cursor
    }
}

impl Cursor<'_, '_> {
    /// Parses what follows CREATE MATERIALIZED VIEW.
    pub(super) fn create_view(&mut self, or_replace: bool) -> Result<Statement> {
        let if_not_exists = !or_replace && self.take("IF NOT EXISTS");
        let start = self.parser.index();
        let name = self.new_view_name()?;
        let own = self.mention(start, &name, true);

        let mut parser = ViewParser { mentions: vec![own], ..ViewParser::new(self) };
        let columns = parser.column_names()?;
        let (properties, query) = parser.view_query()?;

        Ok(Statement::Create(Create {
            kind: CollectionKind::Table,
            name,
            or_replace,
            if_not_exists,
            read_only: false,
            columns: Vec::new(),
            properties,
            query: None,
            view: Some(Box::new(parser.definition(columns, query))),
        }))
    }

    /// Parses what follows REFRESH. PostgreSQL's options change nothing, because a refresh never
    /// blocks readers.
    pub(super) fn refresh_view(&mut self) -> Result<Statement> {
        self.expect("MATERIALIZED VIEW")?;
        self.take("CONCURRENTLY");
        let name = self.relation_name()?;
        self.take("WITH DATA");
        Ok(Statement::RefreshView(name))
    }

    /// Parses a SELECT, which EXPLAIN may precede.
    pub(super) fn postgres_select(&mut self, parameters: &[Parameter]) -> Result<Statement> {
        let is_explained = self.take("EXPLAIN");
        let mut parser = ViewParser { parameters, reads_topics: true, ..ViewParser::new(self) };
        let query = parser.query()?;

        let definition = parser.definition(Vec::new(), query);
        let select = Statement::PostgresSelect(Box::new(definition));
        Ok(if is_explained { Statement::Explain(Box::new(select)) } else { select })
    }

    /// Parses a name with `rule`. As in PostgreSQL, `"total"` is `total`.
    fn folded(&mut self, rule: fn(&mut Self) -> Result<Name>) -> Result<Name> {
        let has_double_quotes =
            matches!(self.peek(0), Token::Word(it) if it.quote_style == Some('"'));

        let mut name = rule(self)?;
        if has_double_quotes {
            name.text = folded_name(&name.text);
        }
        Ok(name)
    }

    /// Skips the schema that pg_dump writes before each name, and returns it.
    fn skip_schema(&mut self) -> Result<Option<String>> {
        if *self.peek(1) != Token::Period {
            return Ok(None);
        }
        let schema = self.any_name()?;
        self.expect_token(&Token::Period).map(|()| Some(schema.text.to_uppercase()))
    }
}

impl<'c, 'p, 'd> ViewParser<'c, 'p, 'd> {
    fn new(cursor: &'c mut Cursor<'p, 'd>) -> Self {
        ViewParser {
            cursor,
            named: Vec::new(),
            level: 0,
            inputs: Vec::new(),
            mentions: Vec::new(),
            relation_count: 0,
            nesting: 0,
            parameters: &[],
            count_parameters: Vec::new(),
            value_parameters: Vec::new(),
            parameter_bytes: 0,
            reads_topics: false,
            is_in_function: false,
            calls: BTreeSet::new(),
            used: UsedNames::default(),
        }
    }

    fn definition(self, columns: Vec<ColumnAlias>, query: Query) -> ViewDefinition {
        let ViewParser { inputs, count_parameters, value_parameters, mentions, calls, .. } = self;
        ViewDefinition {
            columns,
            query,
            inputs,
            count_parameters,
            value_parameters,
            mentions,
            calls,
        }
    }

    /// Parses what follows the columns in CREATE MATERIALIZED VIEW.
    fn view_query(&mut self) -> Result<(Properties, Query)> {
        let properties = self.properties()?;
        // pgAdmin and DBeaver write the default tablespace.
        self.take("TABLESPACE PG_DEFAULT");
        self.expect("AS")?;
        let query = self.query()?;
        self.refuse_any(&["EMIT"])?;
        // pg_dump writes WITH NO DATA, and a REFRESH that a view here does not need.
        let _ = self.take("WITH DATA") || self.take("WITH NO DATA");
        Ok((properties, query))
    }

    fn refusal(&self, what: &str) -> Error {
        Error::at(self.position(), refusal(what)).with_cause(Condition::Unsupported)
    }

    fn count_relation(&mut self) -> Result<()> {
        self.relation_count += 1;
        if self.relation_count > MAX_RELATIONS {
            return Err(self
                .refusal(&format!("more than {MAX_RELATIONS} relations"))
                .with_cause(Condition::TooComplex));
        }
        Ok(())
    }

    fn refuse_any(&self, phrases: &[&str]) -> Result<()> {
        phrases.iter().find(|it| self.is(it)).map_or(Ok(()), |found| Err(self.refusal(found)))
    }

    /// Runs a rule that can call itself.
    fn nested<T>(&mut self, rule: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.nesting >= MAX_VIEW_NESTING {
            return Err(self
                .refusal(&format!("more than {MAX_VIEW_NESTING} levels of nesting"))
                .with_cause(Condition::TooComplex));
        }

        self.nesting += 1;
        let parsed = rule(self);
        self.nesting -= 1;
        parsed
    }

    fn separated<T>(&mut self, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.take_token(&Token::Comma) {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// The items after `words`, or none if the words are not next.
    fn listed<T>(&mut self, words: &str, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        if self.take(words) { self.separated(item) } else { Ok(Vec::new()) }
    }

    fn enclosed<T>(&mut self, rule: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.expect_token(&Token::LParen)?;
        let parsed = rule(self)?;
        self.expect_token(&Token::RParen).map(|()| parsed)
    }

    fn is_identifier(&self) -> bool {
        let is_reserved =
            |word: &str| IN_POSTGRES.split(' ').any(|it| it.eq_ignore_ascii_case(word));
        matches!(self.peek(0), Token::Word(_))
            && !self.word(0).is_some_and(is_reserved)
            && !self.is("EMIT CHANGES")
    }

    /// Parses a name, which may be a reserved word.
    fn label(&mut self) -> Result<Name> {
        match self.dialect.is_for_catalogs {
            true => self.catalog_name(),
            false => self.folded(Cursor::any_name),
        }
    }

    fn identifier(&mut self) -> Result<Name> {
        if self.is_identifier() { self.label() } else { Err(self.expected("a name")) }
    }

    fn alias(&mut self) -> Result<Option<Name>> {
        (self.take("AS") || self.is_identifier()).then(|| self.label()).transpose()
    }

    fn column_alias(&mut self, rule: fn(&mut Self) -> Result<Name>) -> Result<ColumnAlias> {
        let word = if let Token::Word(it) = self.peek(0) { Some(Identifier::of(it)) } else { None };
        let Name { text, position } = rule(self)?;
        let spelling = word.map_or_else(|| presented_name(&text), |word| word.in_postgres());
        Ok(ColumnAlias { text, spelling, position })
    }

    /// Parses a name in PostgreSQL's spelling and in ksqlDB's.
    fn spelled_label(&mut self) -> Result<ColumnAlias> {
        self.column_alias(Self::label)
    }

    /// Parses the `count` names before a column or a `*`, each with its period. A database is ignored.
    fn qualifier(&mut self, count: usize) -> Result<Qualifier> {
        let mut names = Vec::new();
        for _ in 0..count {
            names.push(self.spelled_label()?.spelling);
            self.expect_token(&Token::Period)?;
        }
        Ok(Qualifier { name: names.pop().unwrap_or_default(), schema: names.pop() })
    }

    fn column_names(&mut self) -> Result<Vec<ColumnAlias>> {
        match self.peek(0) {
            Token::LParen => {
                self.enclosed(|it| it.separated(|it| it.column_alias(Self::identifier)))
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Whether the next tokens are a query in parentheses, and no expression or join that only
    /// begins with one.
    fn is_subquery(&self) -> bool {
        let token = |ahead: usize| &self.parser.token_at(self.parser.index() + ahead).token;
        let is_among = |ahead: usize, words: &[&str]| {
            self.word(ahead).is_some_and(|it| words.contains(&it.to_uppercase().as_str()))
        };
        let opened = (0..MAX_VIEW_NESTING).take_while(|it| *token(*it) == Token::LParen).count();
        if opened == 0 || !is_among(opened, &["SELECT", "WITH", "VALUES"]) {
            return false;
        }

        let (mut ahead, mut depth, mut lowest) = (opened, opened, opened);
        while lowest > 1 && *token(ahead) != Token::EOF {
            depth += usize::from(*token(ahead) == Token::LParen);
            depth -= usize::from(*token(ahead) == Token::RParen);
            ahead += 1;
            if depth < lowest
                && *token(ahead) != Token::RParen
                && !is_among(ahead, &["UNION", "INTERSECT", "EXCEPT", "ORDER", "LIMIT", "OFFSET"])
            {
                return false;
            }
            lowest = lowest.min(depth);
        }
        true
    }

    fn subquery(&mut self) -> Result<Query> {
        self.enclosed(|it| it.nested(Self::query))
    }

    /// Parses a subquery that can use the columns of the current query.
    fn correlated_subquery(&mut self) -> Result<Box<Query>> {
        self.level += 1;
        let query = self.subquery();
        self.level -= 1;
        query.map(Box::new)
    }

    fn query(&mut self) -> Result<Query> {
        let outer_names = self.named.len();
        let with = self.with_clause()?;

        let weaker = [("UNION", SetOperator::Union), ("EXCEPT", SetOperator::Except)];
        let mut query = self.set_operations(&weaker, |it| {
            it.set_operations(&[("INTERSECT", SetOperator::Intersect)], Self::simple_query)
        })?;
        if ["ORDER BY", "LIMIT", "OFFSET", "FETCH"].iter().any(|it| self.is(it)) {
            self.order_and_limit(&mut query)?;
        }

        if self.dialect.is_for_catalogs && !with.is_empty() {
            query.unresolved.get_or_insert_default().with.splice(..0, with);
        }
        self.named.truncate(outer_names);
        Ok(query)
    }

    fn set_operations(
        &mut self,
        operators: &[(&str, SetOperator)],
        operand: fn(&mut Self) -> Result<Query>,
    ) -> Result<Query> {
        let mut query = operand(self)?;
        while let Some(&(_, operator)) = operators.iter().find(|(word, _)| self.take(word)) {
            let is_all = !self.take("DISTINCT") && self.take("ALL");
            let branches = Box::new([query, operand(self)?]);
            query = unsorted(Body::SetOperation { operator, branches, is_all });
        }
        Ok(query)
    }

    fn with_clause(&mut self) -> Result<Vec<NamedQuery>> {
        if !self.dialect.is_for_catalogs {
            self.refuse_any(&["WITH RECURSIVE"])?;
        }
        let is_recursive = self.take("WITH RECURSIVE");
        match is_recursive || self.take("WITH") {
            true => self.separated(|it| it.named_query(is_recursive)),
            false => Ok(Vec::new()),
        }
    }

    fn named_query(&mut self, is_recursive: bool) -> Result<NamedQuery> {
        let name = self.column_alias(Self::identifier)?;
        let alias = Alias { columns: self.column_names()?, ..alias_of(name) };
        self.expect("AS")?;
        let _ = self.take("MATERIALIZED") || self.take("NOT MATERIALIZED");

        if is_recursive {
            self.named.push((alias.clone(), None, self.level));
        }
        let query = Arc::new(self.subquery()?);
        self.named.push((alias.clone(), Some(Arc::clone(&query)), self.level));
        Ok(NamedQuery { alias, query, is_recursive })
    }

    fn order_and_limit(&mut self, query: &mut Query) -> Result<()> {
        let has_count =
            query.unresolved.as_ref().is_some_and(|it| it.limit.is_some() || it.offset.is_some());
        let is_sorted_twice = !query.order_by.is_empty() && self.is("ORDER BY");
        if is_sorted_twice || query.limit.is_some() || query.offset > 0 || has_count {
            return Err(self.refusal("ORDER BY or LIMIT both inside and after parentheses"));
        }

        query.order_by.extend(self.listed("ORDER BY", Self::sort_key)?);
        let (mut limit, mut offset) = (None, None);
        let has_limit = !self.take("LIMIT ALL") && self.take("LIMIT");
        if has_limit {
            query.limit = self.count(&mut limit)?;
        }
        if self.take("OFFSET") {
            query.offset = self.count(&mut offset)?.unwrap_or(0);
            let _ = self.take("ROWS") || self.take("ROW");
        }
        if !has_limit && (self.take("FETCH FIRST") || self.take("FETCH NEXT")) {
            query.limit = if self.word(0).is_some() { Some(1) } else { self.count(&mut limit)? };
            self.choose(&[("ROWS", ()), ("ROW", ())])?;
            query.has_ties = self.choose(&[("ONLY", false), ("WITH TIES", true)])?;
            if query.has_ties && query.order_by.is_empty() {
                return Err(Error::at(self.position(), "WITH TIES needs ORDER BY."));
            }
        } else if !has_limit && self.take("LIMIT") {
            query.limit = self.count(&mut limit)?;
        }

        if limit.is_some() || offset.is_some() {
            let clauses = query.unresolved.get_or_insert_default();
            (clauses.limit, clauses.offset) = (limit, offset);
        }
        Ok(())
    }

    /// Parses a count of rows. That of a query of the catalogs is an expression.
    fn count(&mut self, unresolved: &mut Option<Expr>) -> Result<Option<u64>> {
        if !self.dialect.is_for_catalogs {
            return self.row_count();
        }
        *unresolved = Some(self.expr()?);
        Ok(None)
    }

    fn sort_key(&mut self) -> Result<SortKey> {
        Ok((self.expr()?, self.direction()?))
    }

    fn simple_query(&mut self) -> Result<Query> {
        if *self.peek(0) == Token::LParen {
            return self.subquery();
        } else if self.take("VALUES") {
            self.count_relation()?;
            let rows = self.separated(|it| it.enclosed(|it| it.separated(Self::expr)))?;
            return Ok(unsorted(Body::Values(rows)));
        }

        self.expect("SELECT")?;
        let distinct_on = match self.take("DISTINCT ON") {
            true => self.enclosed(|it| it.separated(Self::expr))?,
            false => Vec::new(),
        };
        let is_distinct = distinct_on.is_empty() && !self.take("ALL") && self.take("DISTINCT");

        // In a view, only EXISTS and an enclosing COUNT can use a query without columns.
        let is_empty =
            self.is("FROM") && !is_distinct && (self.nesting > 0 || self.dialect.is_for_catalogs);
        let items = if is_empty { Vec::new() } else { self.separated(Self::spelled_item)? };
        let (items, spellings) = items.into_iter().unzip();
        if !self.is("FROM") {
            self.count_relation()?;
        }

        Ok(unsorted(Body::Select(Box::new(Select {
            is_distinct,
            distinct_on,
            items,
            spellings,
            from: self.listed("FROM", Self::joins)?,
            filter: self.take("WHERE").then(|| self.expr()).transpose()?,
            group_by: if self.take("GROUP BY") { self.group_by()? } else { Default::default() },
            having: self.take("HAVING").then(|| self.expr()).transpose()?,
            windows: self.listed("WINDOW", Self::named_window)?,
        }))))
    }

    /// Whether the tokens since `start` have a name such as `"ID"`.
    fn has_quoted_upper_case(&self, start: usize) -> bool {
        (start..self.parser.index()).any(|index| match &self.parser.token_at(index).token {
            Token::Word(it) => it.quote_style.is_some() && !it.value.contains(char::is_lowercase),
            _ => false,
        })
    }

    /// Parses an item of SELECT, with its part of [`Select::spellings`].
    fn spelled_item(&mut self) -> Result<(SelectItem, Vec<Identifier>)> {
        let start = self.parser.index();
        let item = self.select_item()?;
        let end = self.parser.index();

        let start = if let SelectItem::Expr(_, Some(_)) = item { end - 1 } else { start };
        let words = (start..end).filter_map(|index| match &self.parser.token_at(index).token {
            Token::Word(word) if word.quote_style.is_some() || !word.value.is_ascii() => {
                Some(Identifier::of(word))
            }
            _ => None,
        });
        // The result of a SELECT has a quoted alias as it is written, in both grammars.
        let is_kept = self.reads_topics && matches!(item, SelectItem::Expr(_, Some(_)));
        let is_irregular = |it: &Identifier| presented_name(&it.in_ksqldb()) != it.in_postgres();
        Ok((item, words.filter(|it| is_kept || is_irregular(it)).collect()))
    }

    fn select_item(&mut self) -> Result<SelectItem> {
        if self.take_token(&Token::Mul) {
            return Ok(SelectItem::All(None));
        }
        let is_star = |dots: &usize| {
            (0..*dots).all(|it| *self.peek(2 * it + 1) == Token::Period)
                && *self.peek(2 * dots) == Token::Mul
        };
        if let Some(dots) = (1..=3).find(is_star) {
            let relation = self.qualifier(dots)?;
            self.advance();
            return Ok(SelectItem::All(Some(relation)));
        }
        Ok(SelectItem::Expr(self.expr()?, self.alias()?))
    }

    fn joins(&mut self) -> Result<FromItem> {
        let mut left = self.relation()?;
        loop {
            self.refuse_any(&["TABLESAMPLE"])?;
            let (mut on, mut using) = (None, Some(Vec::new()));

            let (kind, right) = if self.take("CROSS JOIN") {
                (JoinKind::Inner, self.relation()?)
            } else if self.take("NATURAL") {
                using = None;
                (self.choose(&JOINS)?, self.relation()?)
            } else if let Some((_, kind)) = JOINS.iter().find(|(words, _)| self.take(words)) {
                // In `a JOIN b JOIN c ON x ON y`, the right side is a join.
                let right = self.nested(Self::joins)?;
                if self.choose(&[("ON", true), ("USING", false)])? {
                    on = Some(Box::new(self.expr()?));
                } else {
                    let name = |it: &mut Self| it.column_alias(Self::identifier);
                    using = Some(self.enclosed(|it| it.separated(name))?);
                }
                (*kind, right)
            } else {
                return Ok(left);
            };
            left = FromItem::Join { sides: Box::new([left, right]), kind, on, using };
        }
    }

    fn relation(&mut self) -> Result<FromItem> {
        if self.take("LATERAL") && self.is_subquery() {
            let query = self.correlated_subquery()?;
            return Ok(FromItem::Lateral(query, self.relation_alias("")?));
        } else if self.is_subquery() {
            let query = Arc::new(self.subquery()?);
            return Ok(FromItem::Subquery {
                query,
                alias: self.relation_alias("")?,
                levels_up: 0,
                view: None,
            });
        } else if *self.peek(0) == Token::LParen {
            return self.enclosed(|it| it.nested(Self::joins));
        }

        self.count_relation()?;
        if self.dialect.is_for_catalogs {
            return self.catalog_relation();
        } else if let [Token::Word(name), Token::LParen] = [self.peek(0), self.peek(1)] {
            let name = name.value.to_uppercase();
            return self.table_function(&name).map(|it| FromItem::Function(Box::new(it)));
        }

        self.named_relation()
    }

    // Its variables must not be in the frame of `relation`, which nested subqueries repeat.
    #[inline(never)]
    fn named_relation(&mut self) -> Result<FromItem> {
        let start = self.parser.index();
        let written = self.qualified_name()?;
        let text = match written.last() {
            last @ Identifier { quote: Some('"'), .. } => folded_name(&last.written),
            last => last.in_ksqldb(),
        };
        let spelling = written.last().in_postgres();
        let is_named = |it: &Alias| written.schema().is_none() && it.qualifier.name == spelling;
        let named = self.named.iter().rfind(|(alias, ..)| is_named(alias));
        if let Some((own, Some(query), level)) = named.cloned() {
            let alias = self.alias_or(own)?;
            return Ok(FromItem::Subquery {
                query,
                alias,
                levels_up: self.level - level,
                view: None,
            });
        }

        let input = InputName {
            schema: written.schema().map(Identifier::in_postgres),
            name: self.input_key(&written, !self.reads_topics),
            spelling: written.spelling(),
        };
        self.inputs.push(input.name.clone());
        let mention = self.mention(start, &input.name, self.is("AS") || self.is_identifier());
        self.mentions.push(mention);

        let dialect = self.cursor.dialect;
        let schema = dialect.resolver.name_of(&input.name.text).map(|it| it.schema.clone());
        let qualifier = Box::new(Qualifier { schema, name: spelling });
        let own = Alias { name: text, qualifier, columns: Vec::new() };
        if let Some(statement) = dialect.resolver.inlined_statement(&input.name.text) {
            return self.inlined(&input.name, statement, own);
        }
        Ok(FromItem::Input(Box::new(input), self.alias_or(own)?))
    }

    fn table_function(&mut self, name: &str) -> Result<TableFunction> {
        let call = self.operand()?;
        let has_ordinality = self.take("WITH ORDINALITY");
        if !["JSON_TO_RECORD", "JSON_TO_RECORDSET", "JSONB_TO_RECORD", "JSONB_TO_RECORDSET"]
            .contains(&name)
        {
            let alias = self.relation_alias(name)?;
            return Ok(TableFunction { call, has_ordinality, alias, column_types: Vec::new() });
        }

        self.take("AS");
        let own = if self.is_identifier() { alias_of(self.spelled_label()?) } else { named(name) };
        let start = self.parser.index();
        let column = |it: &mut Self| match (it.column_alias(Self::label)?, it.cast_target()?) {
            (_, ExprKind::Cast(CastTarget::Array(_), _)) => Err(it.refusal("an array in a record")),
            (name, ExprKind::Cast(ty, _)) => Ok((name, ty)),
            _ => unreachable!("it is a cast"),
        };
        let (columns, column_types) = self.enclosed(|it| it.separated(column))?.into_iter().unzip();

        // `"ID"` and `id` are one name here, but different keys in JSON.
        if self.has_quoted_upper_case(start) {
            return Err(self.refusal("a record's column with a quoted name in upper case"));
        }
        Ok(TableFunction { call, has_ordinality, alias: Alias { columns, ..own }, column_types })
    }

    /// Parses a name that a database and a schema may precede.
    fn qualified_name(&mut self) -> Result<DottedName> {
        if !self.is_identifier() {
            return Err(self.expected("a name"));
        }
        self.dotted_name(Cursor::any_name)
    }

    fn relation_alias(&mut self, own_name: &str) -> Result<Alias> {
        self.alias_or(named(own_name))
    }

    /// Parses the names that replace those of `own`, as far as there are any.
    fn alias_or(&mut self, mut own: Alias) -> Result<Alias> {
        let own_columns = std::mem::take(&mut own.columns);
        if self.take("AS") || self.is_identifier() {
            own = alias_of(self.spelled_label()?);
        }
        own.columns = self.column_names()?;
        own.columns.extend(own_columns.into_iter().skip(own.columns.len()));
        Ok(own)
    }
}

fn alias_of(ColumnAlias { text, spelling, .. }: ColumnAlias) -> Alias {
    Alias { name: text, qualifier: Box::new(Qualifier::new(spelling)), columns: Vec::new() }
}

fn named(text: &str) -> Alias {
    let qualifier = Box::new(Qualifier::new(presented_name(text)));
    Alias { name: text.to_owned(), qualifier, columns: Vec::new() }
}

fn unsorted(body: Body) -> Query {
    Query { body, order_by: Vec::new(), limit: None, offset: 0, has_ties: false, unresolved: None }
}
