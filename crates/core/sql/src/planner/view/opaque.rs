//! Resolves the casts, functions and operators of ranges, and what they share with IP addresses.
//!
//! All such values have the type OPAQUE in a plan. So the binder keeps the names that their types
//! have in PostgreSQL beside the columns, and marks a computed value with the name of its type.

use std::collections::BTreeSet;

use super::addresses::{address_function, address_operator, is_address, mixes_addresses};
use super::binder::Binder;
use super::calls::evaluate;
use super::clock::reads_clock;
use super::functions::is_implicit;
use super::operators::operator;
use super::overloads::no_overload;
use super::relation::ColumnId;
use super::types::{
    self, args_of, boolean, call, case, cast, constant_text, is_untyped, text, unsupported,
};
use crate::ast::Literal;
use crate::error::{Error, Result};
use crate::expr::postgres::ranges::bound_type;
use crate::expr::postgres::{CHAR, CITEXT, Function, OPAQUE};
use crate::expr::{Expr, Op};
use crate::types::Type;
use crate::value::Value;

/// A call whose result has the type `type_name`.
pub(super) fn typed_call(function: Function, type_name: &str, args: Vec<Expr>) -> Expr {
    call(Function::AsOpaque, OPAQUE, vec![call(function, OPAQUE, args), text(type_name)])
}

/// The cast of a text, or of another address, to the type `to`.
pub(super) fn cast_to(value: Expr, to: &str) -> Result<Expr> {
    let is_range = bound_type(to).is_some();
    let is_text = matches!(value.ty, Type::Null | Type::String | CHAR | CITEXT);
    if !is_range && !is_address(to) && value.op == Op::Literal(Literal::Null) {
        return Ok(types::null(&OPAQUE));
    } else if !is_range && !is_address(to) || !is_text && value.ty != OPAQUE {
        return Err(unsupported(format_args!("a cast from {} to {to}", value.ty)));
    }

    let value = if is_text { cast(value, &Type::String)? } else { value };
    let marked = match to {
        "INET" => typed_call(Function::AddressAsInet, to, vec![value]),
        "CIDR" if is_text => typed_call(Function::AddressAsCidr, to, vec![value]),
        "CIDR" => typed_call(Function::AddressNetwork, to, vec![value]),
        _ => typed_call(Function::RangeOfText, to, vec![text(to), value]),
    };

    // An invalid constant is refused, instead of being reported for each row.
    let conversion = &marked.args[0];
    let constants = conversion.args.iter().map(|arg| constant_text(arg).map(Value::from));
    if let Some(constants) = constants.collect::<Option<Vec<_>>>() {
        evaluate(conversion, &constants)?;
    }
    Ok(marked)
}

/// Gives a constant without a type the type `to`.
fn typed_as(value: &Expr, to: &str) -> Result<Expr> {
    if is_untyped(value) { cast_to(value.clone(), to) } else { Ok(value.clone()) }
}

/// The sort key of an opaque value, which must be an address.
pub(super) fn opaque_key(
    value: &Expr,
    opaque_types: &BTreeSet<String>,
    has_text: bool,
) -> Result<Expr> {
    match opaque_types.iter().find(|name| !is_address(name)) {
        Some(name) => {
            let error = types::unknown_order(value);
            Err(Error { message: error.message.replacen(OPAQUE.base_name(), name, 1), ..error })
        }
        None if opaque_types.is_empty() => Err(types::unknown_order(value)),
        None => Ok(call(
            Function::AddressKey,
            Type::Bytes,
            vec![value.clone(), types::boolean(has_text)],
        )),
    }
}

/// The warning for an opaque value that can equal one with another text.
pub(super) fn inexact_equality(value: &Expr, opaque_types: &BTreeSet<String>) -> Option<String> {
    // The functions of ranges return the spelling of a column.
    let is_canonical = matches!(
        value.op,
        Op::Postgres(Function::RangeOfText | Function::RangeOfBounds | Function::RangeIntersection)
    );
    let is_constant = value.columns().is_empty() && !is_canonical;
    let has_spellings = |name: &&String| match name.as_str() {
        "NUMRANGE" | "NUMMULTIRANGE" => true,
        "HSTORE" | "TSVECTOR" => is_constant,
        name => is_constant && name.ends_with("RANGE"),
    };

    let name = opaque_types.iter().find(has_spellings)?;
    Some(format!(
        "Values of the type {name} are compared by their text, so equal ones with other spellings \
         differ here. To accept this, append ::text to the column."
    ))
}

/// Converts a value to the type of a range's bounds. A decimal keeps its scale.
fn as_bound(value: &Expr, ty: &Type) -> Option<Result<Expr>> {
    (is_untyped(value) || is_implicit(&value.ty, ty)).then(|| match ty {
        Type::Decimal { .. } => types::to_decimal(value.clone()),
        _ => cast(value.clone(), ty),
    })
}

/// A call such as `daterange(starts, ends, '[]')`.
fn range_of_bounds(type_name: &str, ty: &Type, args: &[Expr]) -> Result<Expr> {
    let mismatch = || no_overload(type_name, args);
    let brackets = match args {
        [_, _] => text("[)"),
        [_, _, brackets] if brackets.ty == Type::String => brackets.clone(),
        _ => return Err(mismatch()),
    };

    let bound = |value| as_bound(value, ty).ok_or_else(mismatch)?;
    let args = vec![text(type_name), bound(&args[0])?, bound(&args[1])?, brackets];
    Ok(typed_call(Function::RangeOfBounds, type_name, args))
}

fn range_function(name: &str, type_name: &str, range: &Expr) -> Option<Expr> {
    let mut args = vec![text(type_name), range.clone()];
    let (function, ty) = match name {
        "ISEMPTY" => return Some(call(Function::RangeIsEmpty, Type::Boolean, args)),
        "LOWER" | "UPPER" => (Function::RangeBound, bound_type(type_name)?),
        "LOWER_INC" | "UPPER_INC" => (Function::RangeIncludesBound, Type::Boolean),
        "LOWER_INF" | "UPPER_INF" => (Function::RangeIsUnbounded, Type::Boolean),
        _ => return None,
    };

    args.push(boolean(name.starts_with("UPPER")));
    Some(call(function, ty, args))
}

/// `range @> value`, as comparisons with the bounds. So a view can follow `during @> now()`.
fn range_has(type_name: &str, range: &Expr, mut value: Expr) -> Result<Expr> {
    let part = |name: &str| range_function(name, type_name, range).expect("it is a function");
    if value.ty == Type::Date && !reads_clock(&value) {
        value = call(Function::WithOwnInfinity, Type::Date, vec![value]);
    }

    let mut tests = vec![operator("NOT", vec![part("ISEMPTY")])?];
    for (side, inclusive, exclusive) in [("LOWER", "<=", "<"), ("UPPER", ">=", ">")] {
        let compare = |name| operator(name, vec![part(side), value.clone()]);
        tests.push(case(vec![
            part(&format!("{side}_INF")),
            boolean(true),
            part(&format!("{side}_INC")),
            compare(inclusive)?,
            compare(exclusive)?,
        ]));
    }

    let has = operator("AND", tests)?;
    let is_clock = args_of(Function::Now, &value).is_some();
    Ok(if is_clock { has } else { case(vec![types::is_null(value), types::null(&has.ty), has]) })
}

fn range_operator(name: &str, type_name: &str, left: Expr, right: Expr) -> Result<Expr> {
    let operands =
        |first: &Expr, second: &Expr| vec![text(type_name), first.clone(), second.clone()];
    let intersection =
        || typed_call(Function::RangeIntersection, type_name, operands(&left, &right));

    Ok(match name {
        "@>" => call(Function::RangeContains, Type::Boolean, operands(&left, &right)),
        "<@" => call(Function::RangeContains, Type::Boolean, operands(&right, &left)),
        "<<" => call(Function::RangeBefore, Type::Boolean, operands(&left, &right)),
        ">>" => call(Function::RangeBefore, Type::Boolean, operands(&right, &left)),
        "*" => intersection(),
        "&&" => {
            let is_empty = range_function("ISEMPTY", type_name, &intersection());
            operator("NOT", Vec::from_iter(is_empty))?
        }
        _ => return Err(no_overload(name, &[left, right])),
    })
}

impl Binder<'_> {
    /// The name of the type of an opaque value or of an array's elements, if it is known.
    pub fn opaque_type(&self, value: &Expr) -> Option<String> {
        if *value.ty.item_or_self() != OPAQUE {
            return None;
        }

        match (value.as_column(), args_of(Function::AsOpaque, value)) {
            (Some(id), _) => self.opaque_types.get(&id).cloned(),
            (_, Some(args)) => constant_text(&args[1]).map(str::to_owned),
            _ => self.common_opaque_type(&value.args),
        }
    }

    fn common_opaque_type(&self, values: &[Expr]) -> Option<String> {
        let mut names = BTreeSet::from_iter(values.iter().filter_map(|it| self.opaque_type(it)));
        if mixes_addresses(&names) {
            names.remove("CIDR");
        }
        names.pop_first().filter(|_| names.is_empty())
    }

    /// Notes the type of a new column whose values are among `values`.
    pub fn inherit_opaque_type(&mut self, id: ColumnId, values: &[Expr]) {
        let name = self.common_opaque_type(values);
        self.opaque_types.extend(name.map(|name| (id, name)));
    }

    /// Replaces each OPAQUE in the refusal of an operation by the type of that operand.
    pub fn name_opaque_types(&self, mut error: Error, operands: &[Expr]) -> Error {
        for operand in operands {
            let name = self.opaque_type(operand).unwrap_or(format!("the type of {operand}"));
            error.message = error.message.replacen(OPAQUE.base_name(), &name, 1);
        }
        error
    }

    /// PostgreSQL has MIN and MAX only for INET, and so converts a CIDR.
    pub fn cidr_as_inet(&self, value: Expr) -> Result<Expr> {
        let is_cidr = self.opaque_type(&value).is_some_and(|name| name == "CIDR");
        if is_cidr { cast_to(value, "INET") } else { Ok(value) }
    }

    /// Resolves a function of addresses or ranges. Returns `None` for any other call.
    pub fn opaque_function(&self, name: &str, args: &[Expr]) -> Result<Option<Expr>> {
        if let Some(ty) = bound_type(name) {
            return range_of_bounds(name, &ty, args).map(Some);
        }

        let first = args.first().filter(|first| first.ty == OPAQUE);
        match (first.and_then(|first| self.opaque_type(first)), args) {
            (Some(ty), _) if is_address(&ty) => address_function(name, &ty, args),
            (Some(ty), [range]) if bound_type(&ty).is_some() => {
                Ok(range_function(name, &ty, range))
            }
            _ => Ok(None),
        }
    }

    /// Resolves any operator, with the names of the opaque types among its operands.
    pub fn typed_operator(&self, name: &str, args: Vec<Expr>) -> Result<Expr> {
        let is_known = |ty: &String| is_address(ty) || bound_type(ty).is_some();
        let has_array = args.iter().any(|arg| arg.ty.is_nested());
        let Some(ty) = self.common_opaque_type(&args).filter(|it| is_known(it) && !has_array)
        else {
            return operator(name, args);
        };

        let is_of_type = |arg: &Expr| is_untyped(arg) || self.opaque_type(arg).is_some();
        let constant_type = if is_address(&ty) { "INET" } else { &ty };
        let typed = |arg: &Expr| typed_as(arg, constant_type);
        match (name, &args[..], bound_type(&ty)) {
            ("=" | "<>" | "IN" | "= ANY" | "IS DISTINCT FROM", _, Some(_)) => {
                operator(name, args.iter().map(typed).collect::<Result<_>>()?)
            }
            ("@>", [range, value], Some(bound)) | ("<@", [value, range], Some(bound))
                if !is_of_type(value) =>
            {
                let value = as_bound(value, &bound).ok_or_else(|| no_overload(name, &args))?;
                range_has(&ty, range, value?)
            }
            ("<<" | "<<=" | ">>" | ">>=" | "&&" | "@>" | "<@" | "*", [left, right], bound)
                if is_of_type(left) && is_of_type(right) =>
            {
                match bound {
                    Some(_) => range_operator(name, &ty, typed(left)?, typed(right)?),
                    None => address_operator(name, typed(left)?, typed(right)?),
                }
            }
            _ => operator(name, args),
        }
    }
}
