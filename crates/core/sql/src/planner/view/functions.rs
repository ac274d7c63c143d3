//! Plans CREATE FUNCTION, and inlines the calls of such functions (decision 160).

use super::binder::{Binder, Context, Prerequisites};
use super::operators::operator;
use super::overloads::no_overload;
use super::scope::{ColumnName, Entry, Scope};
use super::types::{self, explicit_cast, is_untyped};
use crate::ast::Statement;
use crate::ast::view::{CastTarget, CreateFunction, Qualifier};
use crate::catalog::{Change, SqlFunction};
use crate::error::{Condition, Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::{ENUM, REAL, TEXTUAL, TIMESTAMPTZ, is_number, is_timestamp};
use crate::identifier::presented_name;
use crate::parser::parse;
use crate::planner::{Planner, Prepared};
use crate::reference::postgres_reference;
use crate::types::Type;

/// The words that look like calls, and are not in the reference of the functions.
const SYNTAX: [&str; 4] = ["CAST", "EXISTS", "ROW", "VALUES"];

/// Whether PostgreSQL passes a value of one type for a parameter of another, without a cast.
pub(super) fn is_implicit(from: &Type, to: &Type) -> bool {
    let rank = |ty: &Type| match *ty {
        Type::Integer => 0,
        Type::BigInt => 1,
        Type::Decimal { .. } => 2,
        REAL => 3,
        _ => 4,
    };

    match (from, to) {
        (Type::Array(from), Type::Array(to)) => is_implicit(from, to),
        _ if is_number(from) && is_number(to) => rank(from) <= rank(to),
        _ if is_timestamp(to) => {
            from == to || *from == Type::Date || is_timestamp(from) && *from != TIMESTAMPTZ
        }
        // CREATE TABLE declares JSON, UUIDs and the like as text.
        (Type::String, Type::Postgres(_)) => true,
        _ => from == to || TEXTUAL.contains(from) && *from != ENUM && *to == Type::String,
    }
}

/// Converts a value to a declared type. One that is not built in is an enum or a domain, and only
/// the database knows how a domain rounds or converts a value that is no text.
fn declared(value: Expr, ty: &CastTarget) -> Result<Expr> {
    match ty {
        CastTarget::Qualified if value.ty == Type::String => types::cast(value, &ENUM),
        CastTarget::Qualified if value.ty == Type::Null || TEXTUAL.contains(&value.ty) => Ok(value),
        CastTarget::Qualified => Err(types::unsupported(format_args!(
            "a domain over {}. Declare the function with the domain's base type",
            value.ty
        ))),
        CastTarget::Array(item) if !matches!(**item, CastTarget::Type(_)) => Ok(value),
        _ => explicit_cast(value, ty),
    }
}

/// The names by which the body refers to the arguments: `$1`, `price` and `total.price`.
fn parameter_scope(function: &CreateFunction, args: &[Expr]) -> Scope {
    let mut entries = Vec::new();
    for ((parameter, arg), number) in function.parameters.iter().zip(args).zip(1..) {
        let entry = |relation: &str, name: String, is_merged| Entry {
            is_merged,
            is_hidden: true,
            ..Entry::new(
                &Qualifier::new(presented_name(relation)),
                ColumnName::new(&name),
                arg.clone(),
            )
        };
        entries.push(entry("$", format!("{number}"), true));
        entries.extend(parameter.name.clone().map(|name| entry(&function.name.text, name, false)));
    }
    Scope { entries, ..Scope::default() }
}

impl Binder<'_> {
    /// Binds a call of a function in the catalog, by binding its body.
    pub fn user_call(
        &mut self,
        name: &str,
        args: Vec<Expr>,
        cx: &Context<'_>,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        let catalog = self.planner.catalog;
        let missing = || Error::new(format!("The function {name} no longer exists."));
        let stored = catalog.function(name).ok_or_else(missing)?;
        let Statement::CreateFunction(function) = parse(&stored.statement, catalog)? else {
            unreachable!("CREATE FUNCTION has stored it");
        };

        self.functions.insert(name.to_owned());
        let args = self.function_arguments(&function, args)?;

        // The function has an owner of its own, so the grant of a view opens none of its inputs.
        let view = self.granted_view.take();
        let body = self.function_body(&function, &args, cx.allows_subqueries, needs);
        self.granted_view = view;

        // The positions of the body mean nothing in the caller's statement.
        body.map_err(|error| {
            let message = format!("In the function {name}: {}", error.message);
            Error { message, position: None, ..error }
        })
    }

    /// Adds the defaults to the arguments, and converts all to the types of the parameters.
    fn function_arguments(
        &mut self,
        function: &CreateFunction,
        given: Vec<Expr>,
    ) -> Result<Vec<Expr>> {
        let mismatch = || no_overload(&function.name.text, &given);
        if given.len() > function.parameters.len() {
            return Err(mismatch());
        }

        let mut args = Vec::new();
        for (index, parameter) in function.parameters.iter().enumerate() {
            let value = match (given.get(index), &parameter.default) {
                (Some(value), _) => value.clone(),
                (None, Some(default)) => {
                    self.row_expr(default, &Context::new(&Scope::default(), None), "DEFAULT")?
                }
                (None, None) => return Err(mismatch()),
            };

            let arg = declared(value.clone(), &parameter.ty)?;
            if index < given.len() && !is_untyped(&value) && !is_implicit(&value.ty, &arg.ty) {
                return Err(mismatch());
            }
            args.push(arg);
        }
        Ok(args)
    }

    fn function_body(
        &mut self,
        function: &CreateFunction,
        args: &[Expr],
        allows_subqueries: bool,
        needs: &mut Prerequisites,
    ) -> Result<Expr> {
        // The body sees its parameters, and none of the caller's columns.
        let scope = parameter_scope(function, args);
        let cx = Context { allows_subqueries, ..Context::new(&scope, None) };
        let mut own = Prerequisites::default();
        let result = declared(self.expr(&function.body, &cx, &mut own)?, &function.result)?;
        needs.subqueries.extend(own.only_subqueries("A function")?);

        if !function.is_strict || args.is_empty() {
            return Ok(result);
        }
        let has_null = operator("OR", args.iter().cloned().map(types::is_null).collect())?;
        Ok(types::case(vec![has_null, types::null(&result.ty), result]))
    }
}

impl Planner<'_> {
    pub(in crate::planner) fn create_function(
        &self,
        create: &CreateFunction,
        text: &str,
    ) -> Result<Prepared> {
        let name = &create.name.text;
        let refuse =
            |problem: &str| Err(Error::at(create.name.position, format!("{name} {problem}")));
        let schema = create.schema.clone().filter(|schema| schema != "PUBLIC");

        let is_built_in = postgres_reference().iter().any(|it| it.spelling(name).is_some());
        match self.catalog.function(name) {
            None if is_built_in || SYNTAX.contains(&name.as_str()) => {
                return refuse("is a built-in function. Choose another name.");
            }
            Some(old) if !create.or_replace || old.schema != schema => {
                return refuse("exists already, and a name has one function in all schemas.");
            }
            _ if create.calls.contains(name) => return refuse("cannot call itself."),
            _ => {}
        }

        // A script that runs again repeats the definition, which changes nothing for its users.
        let is_same = |old: &&SqlFunction| matches!(parse(&old.statement, self.catalog), Ok(Statement::CreateFunction(it)) if CreateFunction { or_replace: true, ..(*it).clone() } == *create);
        let text = self.catalog.function(name).filter(is_same).map_or(text, |old| &old.statement);

        let inputs = create.inputs.iter().map(|input| input.text.clone());
        let function = SqlFunction {
            name: name.clone(),
            schema,
            statement: text.to_owned(),
            inputs: inputs.filter(|input| self.catalog.has_relation(input)).collect(),
            calls: create.calls.clone(),
            has_subquery: create.body.has_subquery(),
        };
        self.check_body(create)?;
        self.prepare(Change::PutFunction(function), format!("Created the function {name}"))
    }

    /// Refuses a body with an unknown name. Other errors wait for a call, because they can depend on
    /// whether an argument is a constant.
    fn check_body(&self, function: &CreateFunction) -> Result<()> {
        use Condition::{AmbiguousColumn, UndefinedColumn, UndefinedFunction, UndefinedRelation};

        let mut binder = Binder::new(self, None);
        let mut args = Vec::new();
        for parameter in &function.parameters {
            let ty = declared(types::null(&Type::Null), &parameter.ty)?.ty;
            // Only a call shows the type behind an enum or a domain.
            if ty == Type::Null {
                return Ok(());
            }
            let id = binder.new_column(parameter.name.as_deref().unwrap_or("$"), &ty);
            args.push(binder.column(id));
        }

        let is_about_name = |error: &Error| {
            let condition = error.cause.as_ref().and_then(|cause| cause.downcast_ref());
            matches!(
                condition,
                Some(AmbiguousColumn | UndefinedColumn | UndefinedFunction | UndefinedRelation)
            )
        };
        match binder.function_body(function, &args, true, &mut Prerequisites::default()) {
            Err(error) if is_about_name(&error) => Err(Error { position: None, ..error }),
            _ => Ok(()),
        }
    }
}
