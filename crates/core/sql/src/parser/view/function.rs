//! Parses PostgreSQL's CREATE FUNCTION and DROP FUNCTION, and the calls of such functions.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use super::expr::node;
use crate::ast::view::{
    Body, CastTarget, CreateFunction, Expr, ExprKind, FunctionParameter, Qualifier, Query,
    SelectItem, SubqueryKind,
};
use crate::ast::{Name, Statement};
use crate::error::{Error, Position, Result};
use crate::expr::postgres::CHAR;
use crate::limits::MAX_FUNCTION_PARAMETERS;
use crate::parser::cursor::Cursor;
use crate::parser::parse_nested;
use crate::types::Type;

/// The options that change no result of an inlined function.
const IGNORED_OPTIONS: [&str; 11] = [
    "IMMUTABLE",
    "STABLE",
    "VOLATILE",
    "LEAKPROOF",
    "NOT LEAKPROOF",
    "PARALLEL SAFE",
    "PARALLEL RESTRICTED",
    "PARALLEL UNSAFE",
    "SECURITY INVOKER",
    "SECURITY DEFINER",
    "CALLED ON NULL INPUT",
];

/// The first two words of the types whose first word could also be the name of a parameter.
const LONG_TYPES: [&str; 6] = [
    "DOUBLE PRECISION",
    "CHARACTER VARYING",
    "TIME WITH",
    "TIME WITHOUT",
    "TIMESTAMP WITH",
    "TIMESTAMP WITHOUT",
];

#[derive(Default)]
struct Options {
    is_sql: bool,
    is_strict: bool,
    /// The text after AS.
    text: Option<(Position, String)>,
}

impl Cursor<'_, '_> {
    /// Parses what follows CREATE FUNCTION.
    pub(in crate::parser) fn create_function(&mut self, or_replace: bool) -> Result<Statement> {
        let schema = self.skip_schema()?;
        let mut parser = ViewParser { is_in_function: true, ..ViewParser::new(self) };
        let name = parser.identifier()?;
        let parameters = parser.function_parameters()?;

        parser.expect("RETURNS")?;
        if parser.is("SETOF") || parser.is("TABLE") {
            return Err(parser.refusal("a function that returns rows. Create a view instead"));
        }
        let result = parser.declared_type()?;

        let Options { is_sql, is_strict, text } = parser.function_options()?;
        let body = match text {
            Some((position, _)) if !is_sql => {
                return Err(Error::at(position, "A function needs LANGUAGE sql."));
            }
            Some((position, text)) => parser.quoted_body(&text).map_err(|error| {
                let message = format!("In the function's body: {}", error.message);
                Error { message, position: Some(position), ..error }
            })?,
            None if parser.is("BEGIN ATOMIC") => {
                return Err(parser.refusal("BEGIN ATOMIC. Write RETURN and the expression"));
            }
            None => parser.expect("RETURN").and_then(|()| parser.expr())?,
        };

        let ViewParser { inputs, calls, .. } = parser;
        Ok(Statement::CreateFunction(Box::new(CreateFunction {
            name,
            or_replace,
            schema,
            parameters,
            result,
            is_strict,
            body,
            inputs,
            calls,
        })))
    }

    /// Parses what follows DROP FUNCTION. A name has one function, so the parameters are ignored.
    pub(in crate::parser) fn drop_function(&mut self) -> Result<Statement> {
        let if_exists = self.take("IF EXISTS");
        let schema = self.skip_schema()?;

        let mut parser = ViewParser::new(self);
        let mut name = parser.identifier()?;
        if let Some(schema) = schema.filter(|schema| !parser.has_function(schema, &name.text)) {
            name.text = format!("{schema}.{}", name.text);
        }
        if *parser.peek(0) == Token::LParen {
            parser.function_parameters()?;
        }
        parser.take("RESTRICT");
        Ok(Statement::DropFunction { name, if_exists })
    }
}

impl ViewParser<'_, '_, '_> {
    /// Whether the function `name` was created in this schema. Without one, it is in `public`.
    pub(super) fn has_function(&self, schema: &str, name: &str) -> bool {
        let function = self.dialect.functions.get(name);
        function.is_some_and(|it| it.schema.as_deref().unwrap_or("PUBLIC") == schema)
    }

    /// Whether a call such as `billing.tax(` follows.
    pub(super) fn is_qualified_function(&self) -> bool {
        let [Token::Word(schema), Token::Word(name)] = [self.peek(0), self.peek(2)] else {
            return false;
        };
        let names = [name.value.clone(), name.value.to_uppercase()];
        names.iter().any(|name| self.has_function(&schema.value.to_uppercase(), name))
    }

    /// The kind of a call's expression. The inputs of a user's function become those of the query.
    pub(super) fn call_kind(&mut self, name: String, position: Position) -> ExprKind {
        if self.dialect.is_for_catalogs {
            self.used.functions.insert(name.to_ascii_lowercase());
        }
        let Some(function) = self.cursor.dialect.functions.get(&name) else {
            return ExprKind::Call(name);
        };

        self.inputs
            .extend(function.inputs.iter().map(|text| Name { text: text.clone(), position }));
        self.calls.insert(name.clone());
        ExprKind::UserCall { name, has_subquery: function.has_subquery }
    }

    /// Parses `$1` in the body of a function, as the column `1` of the relation `$`.
    pub(super) fn numbered_parameter(&mut self) -> Option<ExprKind> {
        let Token::Placeholder(text) = self.peek(0) else { return None };
        let name = text.strip_prefix('$').filter(|_| self.is_in_function)?.to_owned();
        self.advance();
        Some(ExprKind::Column {
            relation: Some(Qualifier::new("$").into()),
            spelling: name.clone(),
            name,
        })
    }

    fn function_parameters(&mut self) -> Result<Vec<FunctionParameter>> {
        let parameters = self.enclosed(|parser| match parser.peek(0) {
            Token::RParen => Ok(Vec::new()),
            _ => parser.separated(Self::function_parameter),
        })?;
        if parameters.len() > MAX_FUNCTION_PARAMETERS {
            return Err(self.refusal(&format!("more than {MAX_FUNCTION_PARAMETERS} parameters")));
        }
        Ok(parameters)
    }

    fn function_parameter(&mut self) -> Result<FunctionParameter> {
        self.refuse_any(&["OUT", "INOUT", "VARIADIC"])?;
        self.take("IN");

        let has_name = matches!(self.peek(1), Token::Word(_))
            && !self.word(1).is_some_and(|word| word.eq_ignore_ascii_case("DEFAULT"))
            && !LONG_TYPES.iter().any(|words| self.is(words));
        let name = has_name.then(|| self.label()).transpose()?.map(|name| name.text);
        let ty = self.declared_type()?;

        let has_default = self.take("DEFAULT") || self.take_token(&Token::Eq);
        Ok(FunctionParameter { name, ty, default: has_default.then(|| self.expr()).transpose()? })
    }

    /// Parses the type of a parameter or a result, whose length or precision PostgreSQL ignores.
    fn declared_type(&mut self) -> Result<CastTarget> {
        if self.is_custom_type() {
            return self.label().map(|_| CastTarget::Qualified);
        }

        let ExprKind::Cast(target, _) = self.cast_target()? else { unreachable!("it is a cast") };
        Ok(match target {
            CastTarget::Type(Type::Decimal { .. }) => CastTarget::Numeric,
            CastTarget::Varchar(_) => CastTarget::Type(Type::String),
            CastTarget::Rounded(ty, _) => CastTarget::Type(ty),
            CastTarget::Char(_) => CastTarget::Type(CHAR),
            other => other,
        })
    }

    fn function_options(&mut self) -> Result<Options> {
        let mut options = Options::default();
        loop {
            if self.take("LANGUAGE") {
                let (position, language) = (self.position(), self.spelling("a language")?);
                if !language.eq_ignore_ascii_case("sql") {
                    let message = "A function must have LANGUAGE sql, and one expression or query.";
                    return Err(Error::at(position, message));
                }
                options.is_sql = true;
            } else if self.take("AS") {
                let position = self.position();
                let text = match self.peek(0).clone() {
                    Token::DollarQuotedString(quoted) => {
                        self.advance();
                        quoted.value
                    }
                    _ => self.string()?,
                };
                options.text = Some((position, text));
            } else if self.take("STRICT") || self.take("RETURNS NULL ON NULL INPUT") {
                options.is_strict = true;
            } else if self.take("COST") {
                self.number::<f64>()?;
            } else if self.take("SET SEARCH_PATH") {
                let _ = self.take("TO") || self.take_token(&Token::Eq);
                self.separated(|parser| parser.spelling("a schema"))?;
            } else if !IGNORED_OPTIONS.iter().any(|option| self.take(option)) {
                return Ok(options);
            }
        }
    }

    /// Parses the SELECT of a body in quotes.
    fn quoted_body(&mut self, text: &str) -> Result<Expr> {
        let (query, inputs, calls) = parse_nested(self.cursor.dialect, text, |cursor| {
            let mut parser = ViewParser { is_in_function: true, ..ViewParser::new(cursor) };
            Ok((parser.query()?, parser.inputs, parser.calls))
        })?;
        self.inputs.extend(inputs);
        self.calls.extend(calls);
        as_expression(query)
    }
}

/// The expression of a SELECT without clauses, or else a scalar subquery.
fn as_expression(mut query: Query) -> Result<Expr> {
    if let Query { body: Body::Select(select), limit: None, offset: 0, .. } = &query
        && let [SelectItem::Expr(expr, _)] = &select.items[..]
        && select.from.is_empty()
        && select.filter.is_none()
        && select.having.is_none()
    {
        return Ok(expr.clone());
    }

    // A function returns its first row. Without an order that is any row, so several are an error.
    if !query.order_by.is_empty() || query.limit.is_some() {
        (query.limit, query.has_ties) = (Some(query.limit.unwrap_or(1).min(1)), false);
    }
    node(ExprKind::Subquery(SubqueryKind::Scalar, Box::new(query)), Vec::new(), Position::default())
}
