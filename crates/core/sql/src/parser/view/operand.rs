//! Parses the operands of a view's expressions: constants, columns, calls, casts and subqueries.

use sqlparser::tokenizer::{Token, Word};

use super::ViewParser;
use super::expr::{Precedence, literal, node};
use crate::ast::view::{AggregateCall, CastTarget, ColumnAlias, Expr, ExprKind, SubqueryKind};
use crate::ast::{Literal, Name};
use crate::error::{Error, Position, Result};
use crate::expr::postgres::{
    AGGREGATES, CHAR, CITEXT, INTERVAL, JSONB, LOCAL_TIMESTAMP, REAL, TIMESTAMPTZ, UUID,
};
use crate::identifier::Identifier;
use crate::limits::MAX_PRECISION;
use crate::parser::cursor::Cursor;
use crate::types::Type;

const CLOCK_WORDS: [&str; 5] =
    ["CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP", "LOCALTIME", "LOCALTIMESTAMP"];

/// The spellings of each type, the longer ones first and PostgreSQL's internal name last.
const TYPES: [(&[&str], CastTarget); 31] = [
    (&["BOOLEAN", "BOOL"], CastTarget::Type(Type::Boolean)),
    (&["SMALLINT", "INT2"], CastTarget::SmallInt),
    (&["INTEGER", "INT", "INT4"], CastTarget::Type(Type::Integer)),
    (&["BIGINT", "INT8"], CastTarget::Type(Type::BigInt)),
    (&["REAL", "FLOAT4"], CastTarget::Type(REAL)),
    (&["DOUBLE PRECISION", "FLOAT", "FLOAT8"], CastTarget::Type(Type::Double)),
    (&["DECIMAL", "NUMERIC"], CastTarget::Numeric),
    (&["TEXT"], CastTarget::Type(Type::String)),
    (&["CHARACTER VARYING", "VARCHAR"], CastTarget::Type(Type::String)),
    (&["BPCHAR"], CastTarget::Type(CHAR)),
    (&["CHARACTER", "CHAR", "BPCHAR"], CastTarget::Char(1)),
    (&["CITEXT"], CastTarget::Type(CITEXT)),
    (&["UUID"], CastTarget::Type(UUID)),
    (&["DATE"], CastTarget::Type(Type::Date)),
    (&["TIME WITHOUT TIME ZONE", "TIME"], CastTarget::Type(Type::Time)),
    (&["TIMESTAMP WITH TIME ZONE", "TIMESTAMPTZ"], CastTarget::Type(TIMESTAMPTZ)),
    (&["TIMESTAMP WITHOUT TIME ZONE", "TIMESTAMP"], CastTarget::Type(LOCAL_TIMESTAMP)),
    (&["INTERVAL"], CastTarget::Type(INTERVAL)),
    (&["JSON"], CastTarget::Type(JSONB)),
    (&["JSONB"], CastTarget::Type(JSONB)),
    (&["JSONPATH"], CastTarget::Type(Type::String)),
    (&["BYTEA"], CastTarget::Type(Type::Bytes)),
    (&["INET"], CastTarget::Opaque("INET")),
    (&["CIDR"], CastTarget::Opaque("CIDR")),
    (&["TSVECTOR"], CastTarget::Opaque("TSVECTOR")),
    (&["INT4RANGE"], CastTarget::Opaque("INT4RANGE")),
    (&["INT8RANGE"], CastTarget::Opaque("INT8RANGE")),
    (&["NUMRANGE"], CastTarget::Opaque("NUMRANGE")),
    (&["DATERANGE"], CastTarget::Opaque("DATERANGE")),
    (&["TSRANGE"], CastTarget::Opaque("TSRANGE")),
    (&["TSTZRANGE"], CastTarget::Opaque("TSTZRANGE")),
];

/// The common types of PostgreSQL that are not in [`TYPES`].
const UNSUPPORTED_TYPES: &str =
    "BIT DEC HSTORE MACADDR MONEY OID POINT REGCLASS TIMETZ TSQUERY VARBIT XML";

impl ViewParser<'_, '_, '_> {
    pub(super) fn operand(&mut self) -> Result<Expr> {
        let before_field = if self.dialect.is_for_catalogs { Token::Period } else { Token::Arrow };
        let mut expr = self.primary()?;
        loop {
            let position = self.position();
            if self.take_token(&Token::DoubleColon) {
                expr = self.cast(expr)?;
            } else if self.take("COLLATE") {
                self.skip_schema()?;
                expr = node(ExprKind::Collate(self.any_name()?.text), vec![expr], position)?;
            } else if self.take_token(&Token::LBracket) {
                expr = self.subscript(expr, position)?;
            } else if self.is_field() && self.take_token(&before_field) {
                expr = node(ExprKind::Field(self.label()?.text), vec![expr], position)?;
            } else {
                return Ok(expr);
            }
        }
    }

    /// Whether the token after the next one can name a struct's field. A qualified column or a call
    /// after `->` is a key of JSON.
    fn is_field(&self) -> bool {
        matches!(self.peek(1), Token::Word(_))
            && !matches!(self.peek(2), Token::Period | Token::LParen)
    }

    /// Parses what follows the `[` of an index or a slice.
    fn subscript(&mut self, array: Expr, position: Position) -> Result<Expr> {
        let bound = |parser: &mut Self, end: Token, default| match *parser.peek(0) == end {
            true => Ok(literal(Literal::Integer(default), position)),
            false => parser.expr(),
        };

        let mut args = vec![array, bound(self, Token::Colon, 1)?];
        let is_slice = self.take_token(&Token::Colon);
        if is_slice {
            args.push(bound(self, Token::RBracket, i32::MAX)?);
        }
        self.expect_token(&Token::RBracket)?;
        if is_slice && *self.peek(0) == Token::LBracket {
            return Err(self.refusal("a slice of several dimensions"));
        }
        node(ExprKind::Operator(if is_slice { "[:]" } else { "[]" }), args, position)
    }

    fn primary(&mut self) -> Result<Expr> {
        if let Some(parameter) = self.parameter()? {
            return Ok(parameter);
        } else if self.dialect.is_for_catalogs
            && let Some(operand) = self.catalog_operand()?
        {
            return Ok(operand);
        } else if let Some(user) = self.session_user()? {
            return Ok(user);
        }
        if [self.peek(1), self.peek(3)] == [&Token::Period, &Token::LParen] {
            // A function of another schema is the user's own, unless it is that of an extension.
            let is_known = self.word(2).is_some_and(|name| {
                let name = name.to_uppercase();
                name == "GROUP_CONCAT"
                    || name.starts_with("UUID_") && crate::expr::postgres::find(&name).is_some()
            });
            if !is_known && !self.is("PG_CATALOG") && !self.is_qualified_function() {
                return Err(self.refusal(&format!(
                    "the function {}.{}",
                    self.peek(0),
                    self.peek(2)
                )));
            }
            self.skip_schema()?;
        }

        let position = self.position();
        if let Some(parameter) = self.numbered_parameter() {
            return node(parameter, Vec::new(), position);
        }

        let kind = match [self.peek(0), self.peek(1)] {
            [Token::Number(..), _] => return self.number_literal(""),
            [Token::SingleQuotedString(_), _] => ExprKind::Literal(Literal::String(self.string()?)),
            _ if self.is_subquery() => {
                ExprKind::Subquery(SubqueryKind::Scalar, self.correlated_subquery()?)
            }
            [Token::LParen, _] => return self.parentheses(),
            _ if self.is("ARRAY") => return self.array(),
            _ if CLOCK_WORDS.iter().any(|word| self.is(word)) => {
                ExprKind::Call(self.any_name()?.text)
            }
            _ if self.is("TIMESTAMP WITH TIME") || self.is("TIMESTAMP WITHOUT TIME") => {
                return self.typed_literal();
            }
            _ if self.is("CASE") => return self.case(),
            [_, Token::SingleQuotedString(_)] if self.is("E") => {
                ExprKind::Literal(Literal::String(self.escaped_string()?))
            }
            [Token::Word(_), Token::SingleQuotedString(_)] => return self.typed_literal(),
            [Token::Word(_), Token::LParen] => return self.call(),
            _ => self.column_or_keyword()?,
        };
        node(kind, Vec::new(), position)
    }

    /// Turns CURRENT_USER into a constant, which only a query that runs once can have.
    fn session_user(&mut self) -> Result<Option<Expr>> {
        let position = self.position();
        let names = ["CURRENT_USER", "CURRENT_ROLE", "SESSION_USER"];
        let Some(name) = names.into_iter().find(|name| self.is(name)) else { return Ok(None) };
        if !self.reads_topics {
            return Err(self.refusal(&format!(
                "{name} in a view or function, whose rows are the same for all users"
            )));
        }

        let user = literal(Literal::String(self.current_user()?.unwrap_or_default()), position);
        node(ExprKind::Cast(CastTarget::Type(Type::String), name), vec![user], position).map(Some)
    }

    /// Parses a constant such as `E'\n'`.
    fn escaped_string(&mut self) -> Result<String> {
        self.expect("E")?;
        let written = self.string()?;

        let mut text = String::new();
        let mut letters = written.chars();
        while let Some(letter) = letters.next() {
            text.push(match (letter == '\\').then(|| letters.next()) {
                None | Some(Some('\\')) => letter,
                Some(Some('n')) => '\n',
                Some(Some('r')) => '\r',
                Some(Some('t')) => '\t',
                _ => return Err(self.refusal(r"escapes other than \n, \r, \t and \\")),
            });
        }
        Ok(text)
    }

    /// Parses the arguments of MAKE_INTERVAL, which can have names, and fills in their defaults.
    fn interval_arguments(&mut self) -> Result<Vec<Expr>> {
        const NAMES: [&str; 7] = ["YEARS", "MONTHS", "WEEKS", "DAYS", "HOURS", "MINS", "SECS"];

        let mut args = vec![literal(Literal::Integer(0), self.position()); NAMES.len()];
        let mut positions = 0..NAMES.len();
        self.separated(|it| {
            let mut index = positions.next();
            if matches!(it.peek(1), Token::RArrow | Token::Assignment) {
                index = NAMES.iter().position(|name| it.take(name));
                it.advance();
            }
            args[index.ok_or_else(|| it.refusal("this argument"))?] = it.expr()?;
            Ok(())
        })?;
        Ok(args)
    }

    fn parentheses(&mut self) -> Result<Expr> {
        let position = self.position();
        let mut values = self.enclosed(|it| it.separated(Self::expr))?;
        if values.len() == 1 { Ok(values.remove(0)) } else { node(ExprKind::Row, values, position) }
    }

    fn array(&mut self) -> Result<Expr> {
        let position = self.position();
        self.expect("ARRAY")?;
        if !self.take_token(&Token::LBracket) {
            let kind = ExprKind::Subquery(SubqueryKind::Array, self.correlated_subquery()?);
            return node(kind, Vec::new(), position);
        }

        let is_empty = *self.peek(0) == Token::RBracket;
        let elements = if is_empty { Vec::new() } else { self.separated(Self::expr)? };
        self.expect_token(&Token::RBracket)?;
        node(ExprKind::Call("ARRAY".to_owned()), elements, position)
    }

    fn column_or_keyword(&mut self) -> Result<ExprKind> {
        for constant in [Literal::Null, Literal::Boolean(true), Literal::Boolean(false)] {
            if self.take(&constant.text()) {
                return Ok(ExprKind::Literal(constant));
            }
        }
        if !self.is_identifier() {
            return Err(self.expected("an expression"));
        }

        // A topic's name can have more parts than a table's.
        while [1, 3, 5].into_iter().all(|ahead| *self.peek(ahead) == Token::Period) {
            self.skip_schema()?;
        }
        let count = (0..2).take_while(|it| *self.peek(2 * it + 1) == Token::Period).count();
        let relation = self.qualifier(count)?;
        if count > 0 && self.take_token(&Token::Mul) {
            return Ok(ExprKind::WholeRow(relation));
        }

        let ColumnAlias { text: name, spelling, .. } = self.spelled_label()?;
        Ok(ExprKind::Column { relation: (count > 0).then(|| relation.into()), name, spelling })
    }

    pub(super) fn number_literal(&mut self, sign: &str) -> Result<Expr> {
        let (position, end) = (self.position(), self.span().end);
        let text = format!("{sign}{}", self.peek(0));
        self.advance();

        // Otherwise 1_000 would be 1 with an alias.
        if self.word(0).is_some() && self.span().start == end {
            return Err(self.expected_among("a space after the number", &[]));
        }
        let integer = text.parse().map(Literal::Integer).or(text.parse().map(Literal::BigInt));
        Ok(literal(integer.unwrap_or(Literal::Decimal(text)), position))
    }

    /// Parses a constant such as `DATE '2024-01-31'` or `INTERVAL '3' MONTH`.
    fn typed_literal(&mut self) -> Result<Expr> {
        let position = self.position();
        let cast = self.cast_target()?;
        let text = literal(Literal::String(self.string()?), position);
        self.with_interval_unit(node(cast, vec![text], position)?)
    }

    /// Applies the unit that can follow an INTERVAL constant.
    fn with_interval_unit(&mut self, mut cast: Expr) -> Result<Expr> {
        let units = [
            ("YEAR", "YEAR"),
            ("MONTH", "MON"),
            ("DAY", "DAY"),
            ("HOUR", "HOUR"),
            ("MINUTE", "MIN"),
            ("SECOND", "SEC"),
        ];
        let is_interval = matches!(cast.kind, ExprKind::Cast(_, "INTERVAL"));
        let Some((unit, short)) = units.into_iter().find(|it| is_interval && self.take(it.0))
        else {
            return Ok(cast);
        };

        // pg_dump writes INTERVAL '3' MONTH as '3 mons'::interval month.
        if let ExprKind::Literal(Literal::String(text)) = &mut cast.args[0].kind
            && let (count, own_unit) = text.split_once(' ').unwrap_or((text, short))
            && let Ok(count) = count.parse::<i64>()
            && own_unit.trim_end_matches('s').eq_ignore_ascii_case(short)
        {
            *text = format!("{count} {unit}");
            return Ok(cast);
        }
        Err(Error::at(cast.position, "An INTERVAL before a unit must be a whole number."))
    }

    fn cast(&mut self, value: Expr) -> Result<Expr> {
        let position = self.position();
        let kind = if self.dialect.is_for_catalogs {
            self.cast_target()?
        } else if let Some(kind) = self.ksqldb_type() {
            kind
        } else if matches!(value.kind, ExprKind::Literal(Literal::String(_)))
            && self.is_custom_type()
        {
            ExprKind::Cast(CastTarget::Custom(self.label()?.text), "TEXT")
        } else if value.kind == ExprKind::Literal(Literal::Null) && self.is_custom_type() {
            self.label().map(|_| ExprKind::Cast(CastTarget::Qualified, "TEXT"))?
        } else if value.kind == ExprKind::Row
            && (self.is_custom_type() || *self.peek(1) == Token::Period)
        {
            ExprKind::Cast(CastTarget::Type(self.composite_type()?), "ROW")
        } else if let Some(named) = self.named_type(&value)? {
            ExprKind::Cast(named, "TEXT")
        } else {
            self.cast_target()?
        };
        self.with_interval_unit(node(kind, vec![value], position)?)
    }

    /// Parses one of ksqlDB's names of types, which a SELECT has in both grammars.
    fn ksqldb_type(&mut self) -> Option<ExprKind> {
        const NAMES: [(&str, Type, &str); 3] = [
            ("BYTES", Type::Bytes, "BYTEA"),
            ("DOUBLE", Type::Double, "FLOAT8"),
            ("STRING", Type::String, "TEXT"),
        ];

        if !self.reads_topics || self.is("DOUBLE PRECISION") || *self.peek(1) == Token::Period {
            return None;
        }
        let (_, ty, name) = NAMES.into_iter().find(|it| self.take(it.0))?;
        Some(ExprKind::Cast(CastTarget::Type(ty), name))
    }

    /// Parses the name of a type that is not built in, or of an array of one, if that is next.
    fn named_type(&mut self, value: &Expr) -> Result<Option<CastTarget>> {
        let word = |token: &Token| match token {
            Token::Word(word) => Some(Identifier::of(word).in_postgres()),
            _ => None,
        };
        let is_qualified = *self.peek(1) == Token::Period;
        let (schema, name) = match is_qualified {
            true => (word(self.peek(0)), word(self.peek(2))),
            false => (None, word(self.peek(0))),
        };
        let Some(name) = name else { return Ok(None) };

        // pg_dump writes constants with the qualified names of other types than enums too.
        let is_written = |it: &Expr| matches!(it.kind, ExprKind::Literal(_));
        let is_dumped =
            is_qualified && (is_written(value) || value.kind == ExprKind::Call("ARRAY".to_owned()));
        let is_other = match is_qualified {
            true => schema.as_deref() != Some("pg_catalog") && name != "citext",
            false => self.is_identifier() && !self.is_built_in_type() && name != "char",
        };
        if is_dumped || !is_other {
            return Ok(None);
        }

        (0..if is_qualified { 3 } else { 1 }).for_each(|_| self.advance());
        let named = CastTarget::Named(schema, name);
        Ok(Some(match self.take_token(&Token::LBracket) {
            true => {
                self.expect_token(&Token::RBracket).map(|()| CastTarget::Array(named.into()))?
            }
            false => named,
        }))
    }

    fn is_built_in_type(&self) -> bool {
        let supported = TYPES.into_iter().flat_map(|(names, _)| names).copied();
        supported.chain(UNSUPPORTED_TYPES.split(' ')).any(|name| self.is_type(name))
    }

    /// Parses the name of a composite type, whose fields only CREATE TYPE can tell.
    fn composite_type(&mut self) -> Result<Type> {
        self.skip_schema()?;
        let Name { text: name, position } = self.label()?;

        match self.dialect.types.get(&name) {
            Some(ty @ Type::Struct(_)) => Ok(ty.clone()),
            _ => {
                let message = format!(
                    "The fields of the composite type {name} are unknown. Declare them with CREATE \
                     TYPE {name} AS STRUCT<name type, …>."
                );
                Err(Error::at(position, message))
            }
        }
    }

    /// Whether the next word names no built-in type. psql shows a view's enums without their schema.
    pub(super) fn is_custom_type(&self) -> bool {
        self.is_identifier()
            && !matches!(self.peek(1), Token::Period | Token::LParen | Token::LBracket)
            && !self.is_built_in_type()
    }

    /// Whether the name of a type is next, also in the quotes of `pg_dump --quote-all-identifiers`.
    fn is_type(&self, name: &str) -> bool {
        let is_quoted =
            |word: &Word| word.quote_style == Some('"') && word.value == name.to_lowercase();
        // `"char"` is another type than CHAR.
        self.is(name)
            || name != "CHAR" && matches!(self.peek(0), Token::Word(word) if is_quoted(word))
    }

    fn take_type(&mut self, name: &str) -> bool {
        let is_next = self.is_type(name);
        name.split(' ').filter(|_| is_next).for_each(|_| self.advance());
        is_next
    }

    pub(super) fn cast_target(&mut self) -> Result<ExprKind> {
        let (mut target, mut name) = self.type_name()?;
        let modifiers = self.type_modifiers()?;
        if name == "TIMESTAMP" && self.take("WITH TIME ZONE") {
            (target, name) = (CastTarget::Type(TIMESTAMPTZ), "TIMESTAMPTZ");
        } else if ["TIME", "TIMESTAMP"].contains(&name) {
            self.take("WITHOUT TIME ZONE");
        }

        let mut target = match (name, &modifiers[..]) {
            (_, []) | ("TIME" | "TIMESTAMP" | "TIMESTAMPTZ", [6]) => target,
            ("TIMESTAMP" | "TIMESTAMPTZ", &[places @ 0..6])
                if let CastTarget::Type(ty) = &target =>
            {
                CastTarget::Rounded(ty.clone(), places as i32)
            }
            ("NUMERIC", &[precision @ 1..=MAX_PRECISION]) => {
                CastTarget::Type(Type::decimal(precision, 0))
            }
            ("NUMERIC", &[precision @ 1..=MAX_PRECISION, scale]) if scale <= precision => {
                CastTarget::Type(Type::decimal(precision, scale))
            }
            ("VARCHAR", &[length]) if let Ok(length) = length.try_into() => {
                CastTarget::Varchar(length)
            }
            ("BPCHAR", &[length @ 1..=u32::MAX]) if let Ok(length) = length.try_into() => {
                CastTarget::Char(length)
            }
            _ => return Err(self.refusal(&format!("this precision of {name}"))),
        };

        if self.take_token(&Token::LBracket) {
            self.expect_token(&Token::RBracket)?;
            target = CastTarget::Array(Box::new(target));
        }
        Ok(ExprKind::Cast(target, name))
    }

    fn type_name(&mut self) -> Result<(CastTarget, &'static str)> {
        if self.dialect.is_for_catalogs {
            return self.catalog_type().map(|name| (CastTarget::Custom(name), "a type"));
        }

        // pg_dump writes the label of an enum with a cast to the qualified name of its type.
        if *self.peek(1) == Token::Period {
            self.skip_schema()?;
            if !self.is_type("CITEXT") {
                return self.label().map(|_| (CastTarget::Qualified, "TEXT"));
            }
        }

        self.built_in_type().ok_or_else(|| self.refusal(&format!("a cast to {}", self.peek(0))))
    }

    /// Parses a spelling of [`TYPES`], if one is next.
    pub(super) fn built_in_type(&mut self) -> Option<(CastTarget, &'static str)> {
        let (names, target) =
            TYPES.into_iter().find(|(names, _)| names.iter().any(|it| self.take_type(it)))?;
        Some((target, names.last()?))
    }

    fn type_modifiers(&mut self) -> Result<Vec<u32>> {
        match self.peek(0) {
            Token::LParen => self.parenthesized(|it| it.number()),
            _ => Ok(Vec::new()),
        }
    }

    fn case(&mut self) -> Result<Expr> {
        let position = self.position();
        self.expect("CASE")?;
        let has_operand = !self.is("WHEN");
        let mut args = if has_operand { vec![self.expr()?] } else { Vec::new() };

        while args.len() < 2 || self.is("WHEN") {
            for word in ["WHEN", "THEN"] {
                self.expect(word)?;
                args.push(self.expr()?);
            }
        }
        args.push(if self.take("ELSE") { self.expr()? } else { literal(Literal::Null, position) });
        self.expect("END")?;
        node(ExprKind::Case { has_operand }, args, position)
    }

    pub(super) fn call(&mut self) -> Result<Expr> {
        let Name { text: name, position } = self.folded(Cursor::any_name)?;

        let call = match name.as_str() {
            "EXISTS" => {
                let kind = ExprKind::Subquery(SubqueryKind::Exists, self.correlated_subquery()?);
                node(kind, Vec::new(), position)
            }
            "CAST" => self.enclosed(|it| {
                let value = it.expr()?;
                it.expect("AS").and_then(|()| it.cast(value))
            }),
            "ROW" => node(ExprKind::Row, self.enclosed(|it| it.separated(Self::expr))?, position),
            "TRIM" => self.enclosed(|it| it.trim(position)),
            known if AGGREGATES.contains(&known) => self.aggregate(name, false, position),
            "EARLIEST_BY_OFFSET" | "LATEST_BY_OFFSET"
                if !self.dialect.functions.contains_key(&name) =>
            {
                let call = self.aggregate(name, false, position)?;
                self.refuse_any(&["OVER"]).map(|()| call)
            }
            "COUNT_DISTINCT" => self.aggregate("COUNT".to_owned(), true, position),
            _ => {
                let args = self.enclosed(|it| it.arguments(&name))?;
                node(self.call_kind(name, position), args, position)
            }
        }?;

        self.refuse_any(&["WITHIN GROUP"])?;
        if self.take("OVER") { self.over(call) } else { Ok(call) }
    }

    fn over(&mut self, call: Expr) -> Result<Expr> {
        let position = call.position;
        node(ExprKind::Window(Box::new(self.nested(Self::window)?)), vec![call], position)
    }

    fn arguments(&mut self, function: &str) -> Result<Vec<Expr>> {
        let position = self.position();
        if self.is("DISTINCT") {
            return Err(self.refusal(&format!("the aggregate function {function}")));
        }

        match function {
            _ if *self.peek(0) == Token::RParen => Ok(Vec::new()),
            "EXTRACT" => {
                let field = literal(Literal::String(self.spelling("a field")?), position);
                self.expect("FROM")?;
                Ok(vec![field, self.expr()?])
            }
            "MAKE_INTERVAL" => self.interval_arguments(),
            "POSITION" => {
                // pg_dump has written this as "position"(text, part).
                let first = self.expr_above(Precedence::Membership)?;
                if self.take_token(&Token::Comma) {
                    return Ok(vec![first, self.expr()?]);
                }
                self.expect("IN")?;
                Ok(vec![self.expr()?, first])
            }
            _ => {
                let mut args = self.separated(Self::expr)?;
                if function == "SUBSTRING" && args.len() == 1 {
                    let start = self.take("FROM").then(|| self.expr()).transpose()?;
                    args.push(start.unwrap_or(literal(Literal::Integer(1), position)));
                    args.extend(self.take("FOR").then(|| self.expr()).transpose()?);
                }
                Ok(args)
            }
        }
    }

    fn trim(&mut self, position: Position) -> Result<Expr> {
        let sides = [("LEADING", "LTRIM"), ("TRAILING", "RTRIM"), ("BOTH", "BTRIM")];
        let name = sides.iter().find(|(word, _)| self.take(word)).map_or("BTRIM", |it| it.1);

        self.take("FROM");
        let mut args = self.separated(Self::expr)?;
        if self.take("FROM") {
            args.insert(0, self.expr()?);
        }
        node(ExprKind::Call(name.to_owned()), args, position)
    }

    fn aggregate(&mut self, name: String, is_distinct: bool, position: Position) -> Result<Expr> {
        self.expect_token(&Token::LParen)?;
        let is_distinct = is_distinct || !self.take("ALL") && self.take("DISTINCT");
        let args = match name == "COUNT" && !is_distinct && self.take_token(&Token::Mul) {
            true => vec![literal(Literal::Boolean(true), position)],
            false if name == "MODE" => Vec::new(),
            false => self.separated(Self::expr)?,
        };
        if name == "MODE" || name.starts_with("PERCENTILE_") {
            self.expect_token(&Token::RParen)?;
            self.expect("WITHIN GROUP")?;
            self.expect_token(&Token::LParen)?;
        }
        let order_by = self.listed("ORDER BY", Self::sort_key)?;
        self.expect_token(&Token::RParen)?;

        let condition = |it: &mut Self| it.expect("WHERE").and_then(|()| it.expr());
        let filter = self.take("FILTER").then(|| self.enclosed(condition)).transpose()?;
        let call = AggregateCall { name, is_distinct, order_by, filter };
        node(ExprKind::Aggregate(Box::new(call)), args, position)
    }
}
