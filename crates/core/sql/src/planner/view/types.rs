//! PostgreSQL's rules for the types of expressions, and constructors of typed expressions.
//!
//! A string constant and NULL take their type from their context. A computed decimal has the
//! highest precision, which stands for NUMERIC without one, and one scale for all its values.

use super::opaque;
use crate::ast::Literal;
use crate::ast::view::CastTarget;
use crate::cast::{decimal_type, invalid, parse_decimal};
use crate::error::{Condition, Error, Result};
use crate::expr::postgres::cast::{convert, is_supported};
pub(super) use crate::expr::postgres::constant_text;
use crate::expr::postgres::{
    CHAR, CITEXT, ENUM, Function, INTERVAL, JSONB, LOCAL_TIMESTAMP, MYSQL_ENUM, OPAQUE, REAL,
    TIMESTAMPTZ, UUID, bytea, is_number, is_timestamp, refusal,
};
pub(super) use crate::expr::standard::varying_scale;
use crate::expr::{Expr, Op};
use crate::limits::MAX_PRECISION;
use crate::types::{Field, Type};

/// The scale of a double or text that is cast to NUMERIC without a precision.
const CONVERTED_SCALE: u32 = 40;

pub(super) fn unsupported(what: impl std::fmt::Display) -> Error {
    Error::new(refusal(what)).with_cause(Condition::Unsupported)
}

pub(super) fn numeric(scale: u32) -> Type {
    Type::decimal(MAX_PRECISION, scale)
}

/// A computed decimal whose values have this scale in PostgreSQL too, so that their text is known.
/// One digit less than [`numeric`] marks it.
pub(super) fn fixed(scale: u32) -> Type {
    Type::decimal(MAX_PRECISION - 1, scale)
}

/// The type of a sum or a product.
pub(super) fn exact_result(scale: u32, operands: &[Expr]) -> Type {
    if operands.iter().any(|it| has_varying_scale(&it.ty)) { numeric(scale) } else { fixed(scale) }
}

pub(super) fn scale(ty: &Type) -> u32 {
    ty.digits().map_or(0, |(_, scale)| scale)
}

pub(super) fn call(function: Function, ty: Type, args: Vec<Expr>) -> Expr {
    Expr::new(Op::Postgres(function), ty, args)
}

/// The arguments, if the expression calls `function`.
pub(super) fn args_of(function: Function, expr: &Expr) -> Option<&[Expr]> {
    (expr.op == Op::Postgres(function)).then_some(&expr.args)
}

pub(super) fn predicate(op: Op, args: Vec<Expr>) -> Expr {
    Expr::new(op, Type::Boolean, args)
}

pub(super) fn equality(left: Expr, right: Expr) -> Expr {
    call(Function::Equal, Type::Boolean, vec![left, right])
}

/// IS NOT DISTINCT FROM as a join's key. A struct is never NULL, so a NULL inside it has a match.
pub(super) fn null_safe_equality(left: Expr, right: Expr) -> Expr {
    equality(structure(vec![left]), structure(vec![right]))
}

pub(super) fn is_null(value: Expr) -> Expr {
    predicate(Op::IsNull, vec![value])
}

pub(super) fn all_of(mut conditions: Vec<Expr>) -> Option<Expr> {
    if conditions.len() > 1 { Some(predicate(Op::And, conditions)) } else { conditions.pop() }
}

pub(super) fn boolean(value: bool) -> Expr {
    Expr::literal(Literal::Boolean(value), Type::Boolean)
}

pub(super) fn text(text: &str) -> Expr {
    Expr::literal(Literal::String(text.to_owned()), Type::String)
}

pub(super) fn integer(number: i32) -> Expr {
    Expr::literal(Literal::Integer(number), Type::Integer)
}

/// An array of values that have one type.
pub(super) fn array(items: Vec<Expr>) -> Expr {
    Expr::new(Op::Array, Type::array(items.first().map_or(Type::Null, |it| it.ty.clone())), items)
}

pub(super) fn structure(values: Vec<Expr>) -> Expr {
    let field =
        |(value, number): (&Expr, usize)| Field::new(format!("F{number}"), value.ty.clone());
    Expr::new(Op::Struct, Type::Struct(values.iter().zip(1..).map(field).collect()), values)
}

/// The fields of a struct.
pub(super) fn fields(value: &Expr) -> Vec<Expr> {
    let Type::Struct(fields) = &value.ty else { return Vec::new() };
    let field = |(index, it): (usize, &Field)| {
        Expr::new(Op::Field(index), it.ty.clone(), vec![value.clone()])
    };
    fields.iter().enumerate().map(field).collect()
}

pub(super) fn unknown_zone(value: &Expr) -> Error {
    Error::new(format!(
        "The result depends on whether {value} has a time zone in PostgreSQL. Append ::timestamptz \
         or ::timestamp to it."
    ))
}

pub(super) fn bigint(number: i64) -> Expr {
    Expr::literal(Literal::BigInt(number), Type::BigInt)
}

pub(super) fn null(ty: &Type) -> Expr {
    Expr::literal(Literal::Null, ty.clone())
}

/// A NULL whose argument is the position of a parameter, which it keeps when it gets a type.
pub(super) fn null_parameter(index: usize) -> Expr {
    Expr { args: vec![integer(index as i32)], ..null(&Type::Null) }
}

/// CASE over pairs of a condition and a result, which an ELSE may follow.
pub(super) fn case(args: Vec<Expr>) -> Expr {
    let ty = args.last().expect("CASE has a result").ty.clone();
    Expr::new(Op::Case { has_operand: false }, ty, args)
}

/// Whether a value should stay the argument of a call. A CASE has two copies of it, so nested ones
/// double with each level. But the rules for the clock and for scales look only into a CASE.
pub(super) fn is_too_large_to_copy(value: &Expr) -> bool {
    const MAX_COPIED_NODES: usize = 64;

    value.node_count() > MAX_COPIED_NODES && !has_varying_scale(&value.ty)
}

/// COALESCE, which does not evaluate the values after its result.
pub(super) fn coalesce(values: Vec<Expr>) -> Result<Expr> {
    let mut values = unify(values)?;
    let reads_clock =
        |value: &Expr| value.find(&|it| it.op == Op::Postgres(Function::Now)).is_some();
    if values.iter().rev().skip(1).any(is_too_large_to_copy) && !values.iter().any(reads_clock) {
        return Ok(Expr::new(Op::Call("COALESCE".to_owned()), values[0].ty.clone(), values));
    }

    let last = values.pop();
    let branch = |value: Expr| [predicate(Op::Not, vec![is_null(value.clone())]), value];
    Ok(case(values.into_iter().flat_map(branch).chain(last).collect()))
}

pub(super) fn constant(literal: &Literal) -> Result<Expr> {
    let ty = match literal {
        Literal::Null => Type::Null,
        Literal::Boolean(_) => Type::Boolean,
        Literal::Integer(_) => Type::Integer,
        Literal::BigInt(_) => Type::BigInt,
        Literal::Double(_) => Type::Double,
        Literal::String(_) => Type::String,
        Literal::Decimal(text) => (parse_decimal(text).as_ref().map(decimal_type))
            .filter(|ty| !is_unconstrained(ty))
            .ok_or_else(|| invalid(text, &numeric(0)))?,
    };
    Ok(Expr::literal(literal.clone(), ty))
}

fn is_unconstrained(ty: &Type) -> bool {
    matches!(ty, Type::Decimal { precision: MAX_PRECISION, .. })
}

/// Whether PostgreSQL may show another number of trailing zeros for each value.
pub(super) fn has_varying_scale(ty: &Type) -> bool {
    is_unconstrained(ty) && scale(ty) > 0
}

/// Whether a value is a CASE or COALESCE of numbers with different scales.
pub(super) fn mixes_scales(value: &Expr) -> bool {
    matches!(value.op, Op::Case { .. }) && has_varying_scale(&value.ty)
}

/// Converts each result of a value that [`mixes_scales`] from the scale that it has in PostgreSQL.
pub(super) fn convert_branches(mut value: Expr, convert: fn(Expr) -> Result<Expr>) -> Result<Expr> {
    for result in value.args.chunks_mut(2).filter_map(<[_]>::last_mut) {
        let own = match args_of(Function::Cast, result) {
            Some([number]) if number.ty.digits().is_some() => number.clone(),
            _ if result.op == Op::Literal(Literal::Null) => null(&Type::Integer),
            _ => result.clone(),
        };
        *result = convert(own)?;
    }
    Ok(case(value.args))
}

pub(super) fn is_untyped(expr: &Expr) -> bool {
    expr.ty == Type::Null || matches!(expr.op, Op::Literal(Literal::String(_)))
}

/// Makes a NULL whose context gives it no type a text.
pub(super) fn typed(expr: Expr) -> Expr {
    if expr.ty == Type::Null { null(&Type::String) } else { expr }
}

pub(crate) fn cast(value: Expr, to: &Type) -> Result<Expr> {
    match &value.ty {
        Type::Null if value.op == Op::Literal(Literal::Null) => {
            return Ok(Expr { ty: to.clone(), ..value });
        }
        Type::Null => return Ok(null(to)),
        from if from == to => return Ok(value),
        Type::String if *to == Type::array(Type::Bytes) => {
            return cast(cast(value, &Type::array(Type::String))?, to);
        }
        from if *from.item_or_self() == Type::String
            && *to.item_or_self() == Type::Bytes
            && from.is_nested() == to.is_nested() =>
        {
            constant_text(&value).map(|text| bytea::of_text(&text.into())).transpose()?;
            return Ok(call(Function::ByteaOfText, to.clone(), vec![value]));
        }
        Type::Timestamp if *to == Type::String => return Err(unknown_zone(&value)),
        Type::Array(_) if let (Op::Array, Type::Array(item)) = (&value.op, to) => {
            let items = value.args.into_iter().map(|it| cast(it, item));
            return Ok(Expr::new(Op::Array, to.clone(), items.collect::<Result<_>>()?));
        }
        // The other elements are printed differently from their cast to text.
        Type::Array(item)
            if *to == Type::String
                && !item.is_nested()
                && ![Type::Boolean, CHAR, OPAQUE].contains(item) =>
        {
            return Ok(call(
                Function::ArrayText,
                Type::String,
                vec![cast(value, &Type::array(Type::String))?],
            ));
        }
        &CHAR | &CITEXT | &MYSQL_ENUM if *to != Type::String => {
            return cast(cast(value, &Type::String)?, to);
        }
        _ if *to == Type::String && mixes_scales(&value) => {
            return convert_branches(value, |number| cast(number, &Type::String));
        }
        from if !is_supported(from, to) => {
            return Err(unsupported(format_args!("a cast from {from} to {to}")));
        }
        from if to.contains(&|it| *it == Type::String) && from.contains(&has_varying_scale) => {
            return Err(varying_scale());
        }
        _ => {}
    }

    if let Some(text) = constant_text(&value) {
        convert(&text.into(), &Type::String, to)?;
    }
    Ok(call(Function::Cast, to.clone(), vec![value]))
}

/// Converts the arguments that are MySQL's enums to text, as its operators and functions do.
pub(super) fn mysql_enums_as_text(args: Vec<Expr>) -> Vec<Expr> {
    let convert = |arg: Expr| {
        if arg.ty == MYSQL_ENUM { call(Function::Cast, Type::String, vec![arg]) } else { arg }
    };
    args.into_iter().map(convert).collect()
}

/// The text that a value has in its table, which its cast to text may change.
pub(super) fn captured_text(value: Expr) -> Expr {
    call(Function::Concatenate, Type::String, vec![value, text("")])
}

/// Whether an array is a constant, or has only constants without a type.
fn has_only_constants(array: &Expr) -> bool {
    is_untyped(array) || array.op == Op::Array && array.args.iter().all(is_untyped)
}

pub(super) fn explicit_cast(value: Expr, target: &CastTarget) -> Result<Expr> {
    match target {
        CastTarget::Type(Type::String) if constant_text(&value).is_some() => {
            Ok(call(Function::Cast, Type::String, vec![value]))
        }
        CastTarget::Type(ty) => cast(value, ty),
        CastTarget::Numeric => to_decimal(value),
        CastTarget::SmallInt if value.ty == Type::Boolean => {
            Err(unsupported("a cast from BOOLEAN to SMALLINT"))
        }
        CastTarget::SmallInt => {
            Ok(call(Function::AsSmallint, Type::Integer, vec![cast(value, &Type::Integer)?]))
        }
        CastTarget::Qualified if is_untyped(&value) => {
            Ok(call(Function::AsEnum, Type::String, vec![value]))
        }
        CastTarget::Array(item) if let CastTarget::Type(item) = &**item => {
            cast(value, &Type::array(item.clone()))
        }
        CastTarget::Array(item) if **item == CastTarget::SmallInt && is_untyped(&value) => {
            cast(value, &Type::array(Type::Integer))
        }
        CastTarget::Array(item)
            if **item == CastTarget::Qualified && has_only_constants(&value) =>
        {
            cast(value, &Type::array(ENUM))
        }
        CastTarget::Rounded(ty, places) => {
            Ok(call(Function::RoundTimestamp, ty.clone(), vec![cast(value, ty)?, integer(*places)]))
        }
        CastTarget::Qualified if value.ty == ENUM => Ok(value),
        CastTarget::Array(item) if value.op == Op::Array || constant_text(&value) == Some("{}") => {
            // The NULL gives an empty array its type.
            let items = if value.op == Op::Array { value.args } else { Vec::new() };
            let items = items.into_iter().chain([null(&Type::Null)]);
            let mut items = unify(items.map(|it| explicit_cast(it, item)).collect::<Result<_>>()?)?;
            let ty = items.pop().expect("it has just been added").ty;
            Ok(Expr::new(Op::Array, Type::array(ty), items))
        }
        CastTarget::Opaque(name) => opaque::cast_to(value, name),
        CastTarget::Qualified => {
            Err(unsupported(format_args!("a cast from {} to a user-defined type", value.ty)))
        }
        CastTarget::Array(_) => {
            Err(unsupported(format_args!("a cast from {} to this type of array", value.ty)))
        }
        CastTarget::Custom(name) | CastTarget::Named(_, name) => {
            Err(unsupported(format_args!("a cast to {name}")))
        }
        CastTarget::Char(length) => {
            let args = vec![cast(value, &Type::String)?, integer(*length)];
            cast(call(Function::Rpad, Type::String, args), &CHAR)
        }
        CastTarget::Varchar(length) => {
            let args = vec![cast(value, &Type::String)?, constant(&Literal::Integer(*length))?];
            Ok(call(Function::Left, Type::String, args))
        }
    }
}

/// Converts a value to a decimal without rounding it.
pub(crate) fn to_decimal(value: Expr) -> Result<Expr> {
    if let Some(text) = constant_text(&value) {
        return constant(&Literal::Decimal(text.trim().to_owned()));
    }

    let ty = match value.ty.digits() {
        Some((precision, scale)) => Type::decimal(precision, scale),
        None if value.ty == Type::Null => Type::decimal(1, 0),
        None => numeric(CONVERTED_SCALE),
    };
    cast(value, &ty)
}

pub(super) fn condition(expr: Expr) -> Result<Expr> {
    if expr.ty != Type::Boolean && !is_untyped(&expr) {
        return Err(Error::new(format!("A condition must be a BOOLEAN, not {}.", expr.ty))
            .with_cause(Condition::TypeMismatch));
    }
    cast(expr, &Type::Boolean)
}

/// The type to which all values are converted where they meet.
pub(super) fn common_type(values: &[Expr]) -> Result<Type> {
    let mut types = values.iter().filter(|it| !is_untyped(it)).map(|it| &it.ty);
    let first = types.next().cloned().unwrap_or(Type::String);
    let common = types.try_fold(first, |common, ty| wider(&common, ty))?;

    if !matches!(common, Type::Decimal { .. }) {
        return Ok(common);
    }
    let mut strings = values.iter().filter(|it| it.ty == Type::String);
    strings.try_fold(common, |common, it| wider(&common, &to_decimal(it.clone())?.ty))
}

fn wider(a: &Type, b: &Type) -> Result<Type> {
    match (a, b, a.common(b)) {
        _ if a == b => Ok(a.clone()),
        (&MYSQL_ENUM, other, _) | (other, &MYSQL_ENUM, _) => wider(&Type::String, other),
        _ if [a, b].iter().all(|it| is_timestamp(it) || **it == Type::Date) => {
            let stronger = [TIMESTAMPTZ, Type::Timestamp].into_iter().find(|it| it == a || it == b);
            Ok(stronger.unwrap_or(LOCAL_TIMESTAMP))
        }
        (&REAL, other, _) | (other, &REAL, _) if is_number(other) => {
            Ok(if *other == Type::Double { Type::Double } else { REAL })
        }
        (&CHAR, Type::String, _) | (Type::String, &CHAR, _) => Ok(a.clone()),
        (&CITEXT, Type::String, _) | (Type::String, &CITEXT, _) => Ok(Type::String),
        // CREATE TABLE declares these types as text.
        (ty, Type::String, _) | (Type::String, ty, _)
            if [ENUM, JSONB, OPAQUE, UUID].contains(ty) =>
        {
            Ok(ty.clone())
        }
        (Type::Array(a), Type::Array(b), _) => wider(a, b).map(Type::array),
        (.., Some(Type::Decimal { scale: larger, .. })) if scale(a) != scale(b) => {
            Ok(numeric(larger))
        }
        (.., Some(common)) if common.is_numeric() => Ok(common),
        _ => Err(Error::new(format!("The types {a} and {b} do not match. CAST one of them."))
            .with_cause(Condition::TypeMismatch)),
    }
}

pub(super) fn unify(values: Vec<Expr>) -> Result<Vec<Expr>> {
    let ty = common_type(&values)?;
    values.into_iter().map(|value| cast(value, &ty)).collect()
}

/// The type in which an operator takes its operands. A REAL meets another number as a DOUBLE.
pub(super) fn operand_type(values: &[Expr]) -> Result<Type> {
    // PostgreSQL reports that no such operator exists.
    match common_type(values).map_err(|error| error.with_cause(Condition::UndefinedFunction))? {
        REAL if values.iter().any(|value| value.ty.is_numeric()) => Ok(Type::Double),
        ty => Ok(ty),
    }
}

pub(super) fn unknown_order(value: &Expr) -> Error {
    Error::new(format!(
        "Only the database knows the order of the {} value {value}. Use CASE, or append ::text for \
         the order of its text.",
        value.ty
    ))
}

/// Refuses a value whose order here would not be PostgreSQL's. Whether that of an enum or of an
/// opaque value is known shows when the collations are applied.
pub(super) fn ordered(value: Expr) -> Result<Expr> {
    if [CITEXT, MYSQL_ENUM].contains(&value.ty) {
        return Err(unknown_order(&value));
    } else if value.ty.is_nested() || value.ty == JSONB {
        return Err(unsupported(format_args!("comparing {}", value.ty)));
    }
    Ok(value)
}

/// Converts values so that they sort among each other as in PostgreSQL.
pub(super) fn sort_keys(values: Vec<Expr>) -> Result<Vec<Expr>> {
    if values.iter().any(|value| value.ty == JSONB) {
        let key = |value| call(Function::JsonbKey, Type::Bytes, vec![value]);
        return operand_type(&values)
            .and_then(|_| Ok(unify(values)?.into_iter().map(key).collect()));
    }

    let is_array = |value: &Expr| matches!(value.ty, Type::Array(_));
    if !values.iter().any(is_array) {
        let checked = |value: Expr| if value.ty == CITEXT { Ok(value) } else { ordered(value) };
        return comparable(values.into_iter().map(checked).collect::<Result<_>>()?);
    }

    let is_unordered = |array: &&Expr| [CHAR, CITEXT].contains(array.ty.item_or_self());
    if let Some(array) = values.iter().find(is_unordered) {
        return Err(unsupported(format_args!("the order of {}", array.ty)));
    }

    let key = |array: Expr| match array.ty.item_or_self() {
        &OPAQUE => Err(unknown_order(&array)),
        _ => Ok(call(Function::ArrayKey, Type::Bytes, vec![array])),
    };
    comparable(values)?.into_iter().map(key).collect()
}

/// Converts values so that they are equal, and if they are [`ordered`] also sort, as in PostgreSQL.
pub(super) fn comparable(values: Vec<Expr>) -> Result<Vec<Expr>> {
    let ty = operand_type(&values)?;
    let ignores_padding = values.iter().any(|value| value.ty == CHAR);
    let has_infinity = values.iter().any(is_infinity);

    let convert = |value: Expr| {
        let may_be_text = ignores_padding && value.ty == Type::String && !is_untyped(&value);
        let value =
            if may_be_text { call(Function::AsVarchar, Type::String, vec![value]) } else { value };

        let value = cast(value, &ty)?;
        Ok(match ty {
            INTERVAL | CITEXT | JSONB => group_key(value),
            Type::Date if has_infinity => call(Function::WithOwnInfinity, Type::Date, vec![value]),
            Type::Array(ref item)
                if is_number(item)
                    || is_timestamp(item)
                    || matches!(**item, Type::String | Type::Boolean | Type::Date | Type::Time)
                    || [ENUM, OPAQUE, UUID].contains(item) =>
            {
                value
            }
            Type::Array(ref item) if [CHAR, CITEXT].contains(item) => compared_elements(value),
            _ if ty.is_nested() => return Err(unsupported(format_args!("comparing {ty}"))),
            _ if ignores_padding => cast(cast(value, &CHAR)?, &Type::String)?,
            _ => value,
        })
    };
    values.into_iter().map(convert).collect()
}

/// An array whose elements are equal if those of `array` are in PostgreSQL.
pub(super) fn compared_elements(array: Expr) -> Expr {
    match *array.ty.item_or_self() {
        CITEXT => call(Function::LowerElements, Type::array(Type::String), vec![array]),
        CHAR => call(Function::Cast, Type::array(Type::String), vec![array]),
        _ => array,
    }
}

/// Whether a value is the constant `infinity` or `-infinity`, with or without a cast.
pub(super) fn is_infinity(value: &Expr) -> bool {
    let constant = args_of(Function::Cast, value).map_or(value, |args| &args[0]);
    constant_text(constant).is_some_and(|text| text.trim_ascii().ends_with("infinity"))
}

/// The value by which a row is sorted.
pub(super) fn sort_key(value: Expr) -> Result<Expr> {
    Ok(sort_keys(vec![value])?.remove(0))
}

/// The value by which rows are grouped. Equal CITEXT, INTERVAL or JSONB values can have different
/// texts.
pub(super) fn group_key(value: Expr) -> Expr {
    match value.ty {
        INTERVAL => call(Function::IntervalPart, numeric(0), vec![value, integer(0)]),
        CITEXT => call(Function::Lower, Type::String, vec![value]),
        JSONB => call(Function::JsonbWithoutZeros, Type::String, vec![value]),
        Type::Array(ref item) if **item == CITEXT => compared_elements(value),
        _ => value,
    }
}
