//! Resolves operators for the types of their operands.

use super::addresses::address_comparison;
use super::calls::{at_time_zone, function, json_text};
use super::chars;
use super::overloads::{named, no_overload, overload};
use super::reals::{real_array, real_list};
use super::types::{
    self, args_of, boolean, call, cast, comparable, constant_text, is_untyped, numeric, predicate,
    scale, to_decimal, unsupported,
};
use crate::ast::Literal;
use crate::error::Result;
use crate::expr::postgres::{
    CHAR, CITEXT, ENUM, Function, INTERVAL, JSONB, LOCAL_TIMESTAMP, OPAQUE, QUOTIENT_PLACES, REAL,
    is_number, is_timestamp, regexp,
};
use crate::expr::{Expr, Op};
use crate::types::Type;

pub(super) fn each(args: Vec<Expr>, convert: impl Fn(Expr) -> Result<Expr>) -> Result<Vec<Expr>> {
    args.into_iter().map(convert).collect()
}

pub(super) fn operator(name: &str, args: Vec<Expr>) -> Result<Expr> {
    let args = types::mysql_enums_as_text(args);
    Ok(match (name, &args[..]) {
        (_, [left, right])
            if is_plain_row(left) && is_plain_row(right) && left.args.len() == right.args.len() =>
        {
            compare_rows(name, left, right)?
        }
        (_, [Expr { op: Op::Struct, .. }, ..]) => return Err(no_overload(name, &args)),
        ("AND", _) => predicate(Op::And, each(args, types::condition)?),
        ("OR", _) => predicate(Op::Or, each(args, types::condition)?),
        ("NOT", _) => predicate(Op::Not, each(args, types::condition)?),
        ("IS NULL", _) => predicate(Op::IsNull, args),
        ("IS TRUE" | "IS FALSE", [value]) => {
            let args = vec![types::condition(value.clone())?, boolean(name == "IS TRUE")];
            predicate(Op::Not, vec![operator("IS DISTINCT FROM", args)?])
        }
        ("BETWEEN", [value, low, high]) => {
            let above = operator(">=", vec![value.clone(), low.clone()])?;
            predicate(Op::And, vec![above, operator("<=", vec![value.clone(), high.clone()])?])
        }
        ("LIKE" | "ILIKE" | "~" | "~*", [text @ Expr { ty: CHAR, .. }, pattern]) => {
            operator(name, vec![chars::with_padding(text.clone()), pattern.clone()])?
        }
        (
            "LIKE" | "ILIKE" | "~" | "~*",
            [Expr { ty: CITEXT, .. }, Expr { ty: CITEXT | Type::String, .. }],
        ) => {
            let name = if name.ends_with("LIKE") { "ILIKE" } else { "~*" };
            operator(name, each(args, |arg| cast(arg, &Type::String))?)?
        }
        ("LIKE", _) => overload(Function::Like, args)?,
        ("ILIKE", _) => {
            overload(Function::Like, each(args, |arg| overload(Function::Lower, vec![arg]))?)?
        }
        ("~", _) => overload(Function::RegexpLike, args)?,
        ("~*", _) => overload(Function::RegexpLike, [args, vec![types::text("i")]].concat())?,
        ("SIMILAR TO", [text, pattern]) => {
            let pattern = constant_text(pattern).ok_or_else(|| no_overload(name, &args))?;
            operator("~", vec![text.clone(), types::text(&regexp::of_similar(pattern))])?
        }
        ("^", _) => overload(Function::Power, args)?,
        ("AT TIME ZONE", [time, zone]) => at_time_zone(zone.clone(), time.clone())?,
        (
            "@>" | "&&",
            [Expr { ty: Type::Array(_), .. }, _] | [_, Expr { ty: Type::Array(_), .. }],
        ) => {
            let arrays = types::unify(args)?.into_iter().map(types::compared_elements).collect();
            let function =
                if name == "@>" { Function::ArrayContains } else { Function::ArraysOverlap };
            call(function, Type::Boolean, arrays)
        }
        ("OF EXTENSION", [value]) => of_extension(value)?,
        ("->" | "?", [store @ Expr { ty: OPAQUE, .. }, key]) => of_hstore(name, store, key)?,
        ("@?" | "@@" | "[]" | "-", [Expr { ty: JSONB, .. }, _]) => of_jsonb(name, args)?,
        ("?|" | "?&" | "#-", _) => overload(named(name)?, args)?,
        ("<@", [part, whole]) => operator("@>", vec![whole.clone(), part.clone()])?,
        ("->" | "#>" | "@>" | "?" | "&&" | "&" | "|" | "<<" | ">>", _) => {
            overload(named(name)?, args)?
        }
        ("->>", _) => json_text(overload(Function::JsonbPart, args)?),
        ("#>>", _) => json_text(overload(Function::JsonbPath, args)?),
        ("[]", [array, index]) if is_number(&index.ty) => overload(
            Function::ArrayElement,
            vec![array.clone(), cast(index.clone(), &Type::Integer)?],
        )?,
        ("[]", _) => overload(Function::ArrayElement, args)?,
        ("[:]", _) => overload(Function::ArraySlice, args)?,
        ("OVERLAPS" | "<<=" | ">>=" | "@?" | "@@", _) => return Err(no_overload(name, &args)),
        ("IN ARRAY", [value, array]) => is_in_array(value, array)?,
        ("||", _) => concatenation(args)?,
        ("+", [value]) if is_number(&value.ty) => value.clone(),
        ("+", [_]) => return Err(no_overload(name, &args)),
        ("-", [Expr { ty: INTERVAL, .. }]) => overload(Function::NegateInterval, args)?,
        ("-", [_]) => overload(Function::UnaryMinus, args)?,
        ("+" | "-" | "*" | "/" | "%", _) => arithmetic(name, args)?,
        ("<" | "<=" | ">" | ">=", _)
            if args.iter().any(|it| args_of(Function::AsEnum, it).is_some())
                && args.iter().all(|it| it.ty != ENUM) =>
        {
            return Err(unsupported("the order of an enum"));
        }
        ("<" | "<=" | ">" | ">=", _) => call(named(name)?, Type::Boolean, types::sort_keys(args)?),
        ("IN", _) => comparison(Function::In, real_list(args)?)?,
        ("= ANY", _) => comparison(Function::In, real_array(args)?)?,
        _ => comparison(named(name)?, args)?,
    })
}

/// The operators that mean something else for other types than JSONB.
fn of_jsonb(name: &str, mut args: Vec<Expr>) -> Result<Expr> {
    match (name, &args[1].ty) {
        ("[]", Type::String | Type::Integer) => {
            let key = cast(args.remove(1), &Type::String)?;
            operator("#>", vec![args.remove(0), types::array(vec![key])])
        }
        ("[]", _) => Err(no_overload(name, &args)),
        ("-", Type::Integer | Type::Array(_)) => overload(Function::JsonbWithoutParts, args),
        ("-", _) => overload(Function::JsonbWithoutKey, args),
        _ => {
            // The operators of paths have no variables, and are silent.
            args.extend([types::text("{}"), boolean(true)]);
            overload(
                if name == "@?" { Function::JsonbPathExists } else { Function::JsonbPathMatch },
                args,
            )
        }
    }
}

/// Whether a value is `ROW(…)` without a cast. The values of a composite type have other rules
/// for NULL.
fn is_plain_row(value: &Expr) -> bool {
    value.op == Op::Struct && value.ty == types::structure(value.args.clone()).ty
}

/// The left operand of an operator that another schema than `pg_catalog` has defined.
fn of_extension(value: &Expr) -> Result<Expr> {
    if ![CITEXT, OPAQUE].contains(&value.ty) {
        return Err(unsupported(format_args!("another schema's operator for {}", value.ty)));
    }
    Ok(value.clone())
}

/// Of the opaque types only HSTORE has `->` and `?` for a text. It is captured as JSON.
fn of_hstore(name: &str, store: &Expr, key: &Expr) -> Result<Expr> {
    if key.ty != Type::String {
        return Err(no_overload(name, &[store.clone(), key.clone()]));
    }

    let object = cast(types::captured_text(store.clone()), &JSONB)?;
    operator(if name == "->" { "->>" } else { name }, vec![object, key.clone()])
}

/// An operator that tests for equality.
fn comparison(function: Function, args: Vec<Expr>) -> Result<Expr> {
    match address_comparison(function, &args)? {
        Some(test) => Ok(test),
        None => Ok(call(function, Type::Boolean, comparable(args)?)),
    }
}

fn concatenation(args: Vec<Expr>) -> Result<Expr> {
    let has = |types: &[Type]| args.iter().any(|arg| types.contains(&arg.ty));
    let is_array = |arg: &Expr| matches!(arg.ty, Type::Array(_));

    if args.iter().any(is_array) {
        let name = match [0, 1].map(|index| is_array(&args[index]) || is_untyped(&args[index])) {
            [true, true] => "ARRAY_CAT",
            [true, false] => "ARRAY_APPEND",
            [false, _] => "ARRAY_PREPEND",
        };
        function(name, args)
    } else if has(&[JSONB]) && args.iter().all(|arg| arg.ty == JSONB || is_untyped(arg)) {
        overload(Function::JsonbConcat, args)
    } else if has(&[JSONB, OPAQUE]) || !has(&[Type::String, Type::Null, CHAR, CITEXT]) {
        // Text beside a JSONB or an HSTORE may have that type in the database, which merges them.
        Err(no_overload("||", &args))
    } else {
        Ok(call(Function::Concatenate, Type::String, each(args, |arg| cast(arg, &Type::String))?))
    }
}

/// OVERLAPS of two periods, each with a start and either an end or a length.
fn overlaps(periods: [&Expr; 2]) -> Result<Expr> {
    let mut times = Vec::new();
    for Expr { args, .. } in periods {
        let has_length = args[1].ty == INTERVAL;
        times.push(args[0].clone());
        times.push(if has_length { operator("+", args.clone())? } else { args[1].clone() });
    }

    match types::common_type(&times)? {
        ty if is_time(&ty) && ty != INTERVAL => {
            Ok(call(Function::Overlaps, Type::Boolean, types::unify(times)?))
        }
        _ => Err(no_overload("OVERLAPS", &times)),
    }
}

/// Compares rows by their first fields that differ.
fn order_rows(name: &str, left: &Expr, right: &Expr) -> Result<Expr> {
    let mut branches = Vec::new();
    for (a, b) in left.args.iter().zip(&right.args) {
        let fields = vec![a.clone(), b.clone()];
        let is_equal = operator("IS TRUE", vec![operator("=", fields.clone())?])?;
        branches.extend([predicate(Op::Not, vec![is_equal]), operator(name, fields)?]);
    }
    branches.push(boolean(name.ends_with('=')));
    Ok(types::case(branches))
}

/// Compares rows field by field.
fn compare_rows(name: &str, left: &Expr, right: &Expr) -> Result<Expr> {
    let junction = match name {
        "=" => Op::And,
        "<>" | "IS DISTINCT FROM" => Op::Or,
        "<" | "<=" | ">" | ">=" => return order_rows(name, left, right),
        "OVERLAPS" if left.args.len() == 2 => return overlaps([left, right]),
        _ => return Err(unsupported(format_args!("{name} for rows"))),
    };
    let pairs =
        left.args.iter().zip(&right.args).map(|(a, b)| operator(name, vec![a.clone(), b.clone()]));
    Ok(predicate(junction, pairs.collect::<Result<_>>()?))
}

/// The operands of a search for a value in an array of CHAR(n) or CITEXT, as they are compared.
pub(super) fn searched_texts(value: &Expr, array: &Expr) -> Result<[Expr; 2]> {
    let operands = vec![value.clone(), types::null(array.ty.item_or_self())];
    let array = cast(array.clone(), &Type::array(types::operand_type(&operands)?))?;
    Ok([comparable(operands)?.remove(0), types::compared_elements(array)])
}

fn is_in_array(value: &Expr, array: &Expr) -> Result<Expr> {
    if value.ty == CITEXT && is_untyped(array) {
        return is_in_array(value, &cast(array.clone(), &Type::array(CITEXT))?);
    } else if let Type::Array(item) = &array.ty
        && ([CHAR, CITEXT].contains(item) || value.ty == CITEXT)
    {
        return Ok(call(Function::InArray, Type::Boolean, searched_texts(value, array)?.into()));
    } else if value.ty == ENUM && matches!(array.op, Op::Literal(Literal::String(_))) {
        let labels = cast(array.clone(), &Type::array(ENUM))?;
        return Ok(call(Function::InArray, Type::Boolean, vec![value.clone(), labels]));
    }

    let value = match value.ty {
        CHAR | ENUM => cast(value.clone(), &Type::String)?,
        OPAQUE if array.ty == Type::array(OPAQUE) => value.clone(),
        OPAQUE => return Err(no_overload("ANY", &[value.clone(), array.clone()])),
        _ => types::ordered(value.clone())?,
    };

    let mut operands = vec![value.clone()];
    match &array.ty {
        Type::Array(item) => operands.push(types::null(item)),
        _ if is_untyped(array) && value.ty.digits().is_none_or(|(_, scale)| scale == 0) => {}
        _ => return Err(no_overload("ANY", &[value, array.clone()])),
    }

    let ty = types::operand_type(&operands)?;
    let args = vec![cast(value, &ty)?, cast(array.clone(), &Type::array(ty))?];
    Ok(call(Function::InArray, Type::Boolean, args))
}

fn is_time(ty: &Type) -> bool {
    ty.is_temporal() || is_timestamp(ty) || *ty == INTERVAL
}

fn time_arithmetic(name: &str, mut args: Vec<Expr>) -> Result<Expr> {
    // The operands of + and * are put in one order: a date, a time, an interval, a number.
    if matches!(name, "+" | "*") {
        args.sort_by_key(|arg| (!is_time(&arg.ty), arg.ty == INTERVAL, arg.ty == Type::Time));
    }
    let (left, right) = (args[0].clone(), args[1].clone());

    match (name, &args[0].ty, &args[1].ty) {
        ("-", Type::Date, Type::Integer) | ("-", _, &INTERVAL) => {
            time_arithmetic("+", vec![left, operator("-", vec![right])?])
        }
        ("-", &INTERVAL, _) if is_untyped(&right) => {
            time_arithmetic("-", vec![left, cast(right, &INTERVAL)?])
        }
        ("-", ..) if types::common_type(&args)? == Type::Date => {
            overload(Function::DaysBetween, args)
        }
        ("-", ..) => overload(Function::TimeBetween, args),
        ("+", Type::Date, Type::Integer) => overload(Function::AddDays, args),
        ("+", Type::Date, Type::Time | &INTERVAL) => overload(
            Function::AddInterval,
            vec![cast(left, &LOCAL_TIMESTAMP)?, cast(right, &INTERVAL)?],
        ),
        ("+", &INTERVAL, _) => overload(Function::AddIntervals, args),
        ("+", ty, _) if *ty != Type::Date && (right.ty == INTERVAL || is_untyped(&right)) => {
            overload(Function::AddInterval, args)
        }
        ("*", &INTERVAL, _) => overload(Function::MultiplyInterval, args),
        ("/", &INTERVAL, _) => overload(Function::DivideInterval, args),
        _ => Err(no_overload(name, &args)),
    }
}

fn arithmetic(name: &str, args: Vec<Expr>) -> Result<Expr> {
    if args.iter().any(|arg| is_time(&arg.ty)) {
        return time_arithmetic(name, args);
    }

    match (name, types::operand_type(&args)?) {
        (_, Type::Decimal { .. }) => {
            let args = each(args, to_decimal)?;
            let (left, right) = (scale(&args[0].ty), scale(&args[1].ty));
            let ty = match name {
                "/" => numeric(left.max(right) + QUOTIENT_PLACES),
                "*" => types::exact_result(left + right, &args),
                _ => types::exact_result(left.max(right), &args),
            };
            Ok(call(named(name)?, ty, args))
        }
        ("%", Type::Double | REAL) => Err(no_overload(name, &args)),
        (_, REAL) => cast(call(named(name)?, Type::Double, types::unify(args)?), &REAL),
        (_, ty) if ty.is_numeric() => {
            Ok(call(named(name)?, ty.clone(), each(args, |arg| cast(arg, &ty))?))
        }
        _ => Err(no_overload(name, &args)),
    }
}
