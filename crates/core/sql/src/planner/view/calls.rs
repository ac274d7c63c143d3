//! Resolves the scalar functions that need more than the choice of an overload.

use super::chars;
use super::operators::{each, operator, searched_texts};
use super::overloads::{named, no_overload, overload};
use super::types::{
    self, call, case, cast, constant_text, is_untyped, text, to_decimal, unsupported,
};
use crate::ast::Literal;
use crate::ast::view::CastTarget;
use crate::error::Result;
use crate::expr::postgres::cast::{convert, is_supported};
use crate::expr::postgres::{
    self, CHAR, CITEXT, ENUM, Function, INTERVAL, JSONB, LOCAL_TIMESTAMP, MIN_PADDED_PLACES,
    OPAQUE, TEXTUAL, TIMESTAMPTZ, is_number, is_timestamp,
};
use crate::expr::standard::{RENAMED, with_places};
use crate::expr::{Expr, Op};
use crate::types::Type;
use crate::value::Value;

/// Other names of functions.
const SYNONYMS: [(&str, Function); 10] = [
    ("ARRAY_UPPER", Function::ArrayLength),
    ("JSON_STRIP_NULLS", Function::JsonbStripNulls),
    ("JSON_TYPEOF", Function::JsonbTypeof),
    ("LOG10", Function::Log),
    ("POW", Function::Power),
    ("CEILING", Function::Ceil),
    ("CHAR_LENGTH", Function::Length),
    ("CHARACTER_LENGTH", Function::Length),
    ("POSITION", Function::Strpos),
    ("SUBSTRING", Function::Substr),
];

/// The functions that are casts to the type of their name.
const CASTS: [(&str, Type); 5] = [
    ("DATE", Type::Date),
    ("FLOAT8", Type::Double),
    ("INT4", Type::Integer),
    ("INT8", Type::BigInt),
    ("TEXT", Type::String),
];

pub(crate) fn function(name: &str, args: Vec<Expr>) -> Result<Expr> {
    let args = types::mysql_enums_as_text(args);
    match (name, &args[..]) {
        ("COALESCE", [_, ..]) | ("IFNULL", [_, _]) => types::coalesce(args),
        _ if let Some((_, own)) = RENAMED.iter().find(|it| it.0 == name) => function(own, args),
        ("ROUND" | "TRUNC", [Expr { ty: Type::Double, .. }, Expr { ty: Type::Integer, .. }]) => {
            Ok(with_places(name, &args))
        }
        ("CHAR_LENGTH" | "CHARACTER_LENGTH", [Expr { ty: Type::Bytes, .. }]) => {
            Err(no_overload(name, &args))
        }
        // Only the equality of integers is the same in every dialect and collation.
        ("NULLIF", [first, second])
            if [Type::Integer, Type::BigInt].contains(&first.ty)
                && [&Type::Integer, &first.ty].contains(&&second.ty)
                && types::is_too_large_to_copy(first) =>
        {
            Ok(Expr::new(Op::Call(name.to_owned()), first.ty.clone(), types::unify(args)?))
        }
        ("NULLIF", [first, second]) => {
            // The result has the type in which PostgreSQL's `=` takes its first operand.
            let value = match types::operand_type(&args)? {
                _ if first.ty == postgres::REAL => first.clone(),
                _ if second.ty == CHAR => cast(first.clone(), &CHAR)?,
                Type::Decimal { .. } => to_decimal(first.clone())?,
                ty if ty == Type::Double || is_untyped(first) => cast(first.clone(), &ty)?,
                _ => first.clone(),
            };
            let is_equal = operator("=", vec![first.clone(), second.clone()])?;
            Ok(case(vec![is_equal, types::null(&value.ty), value]))
        }
        ("GREATEST" | "LEAST", [_, ..]) => {
            let (function, ty) = (named(name)?, types::common_type(&args)?);
            let values = each(types::unify(args)?, types::ordered)?;
            if ![CHAR, INTERVAL].contains(&ty) {
                return Ok(call(function, ty, values));
            }

            // Equal values of these types can differ, and the first one wins.
            let pairs =
                values.into_iter().map(|value| Ok([types::sort_key(value.clone())?, value]));
            Ok(call(by_key(function), ty, pairs.collect::<Result<Vec<_>>>()?.concat()))
        }
        ("CONCAT", [_, ..]) | ("CONCAT_WS", [Expr { ty: Type::String, .. }, _, ..]) => {
            Ok(call(named(name)?, Type::String, each(args, printed)?))
        }
        ("FORMAT", [template, values @ ..]) => format(template, values),
        ("OCTET_LENGTH", [text]) => {
            overload(Function::OctetLength, vec![chars::with_padding(text.clone())])
        }
        ("ENCODE", [_, format]) => {
            let call = overload(Function::Encode, args.clone())?;
            evaluate(&call, &[Value::Bytes(Default::default()), constant_pattern(format)?])
                .map(|_| call)
        }
        ("MOD", [_, _]) => operator("%", args),
        (_, [value]) if let Some((_, ty)) = CASTS.into_iter().find(|it| it.0 == name) => {
            types::explicit_cast(value.clone(), &CastTarget::Type(ty))
        }
        ("SUBSTRING", [_, Expr { ty: Type::String, .. }]) => {
            operator("[]", vec![overload(Function::RegexpMatch, args)?, types::integer(1)])
        }
        ("SUBSTRING", [_, start, ..]) if is_untyped(start) => Err(no_overload(name, &args)),
        ("NUM_NULLS" | "NUM_NONNULLS", [_, ..]) => Ok(call(named(name)?, Type::Integer, args)),
        _ => time_function(name, args),
    }
}

/// Resolves the functions of dates and times, and TO_CHAR, and then the remaining ones.
fn time_function(name: &str, args: Vec<Expr>) -> Result<Expr> {
    match (name, &args[..]) {
        ("OVERLAPS", [_, _, _, _]) => {
            operator(name, args.chunks(2).map(|period| types::structure(period.to_vec())).collect())
        }
        ("EXTRACT", [field, time]) => extract(field, time.clone()),
        ("DATE_PART", [field, time]) => {
            let ty = if time.ty == Type::Date { &LOCAL_TIMESTAMP } else { &time.ty };
            cast(extract(field, cast(time.clone(), ty)?)?, &Type::Double)
        }
        ("TIMEZONE", [zone, time]) => at_time_zone(zone.clone(), time.clone()),
        ("TO_CHAR", [Expr { ty: postgres::REAL, .. }, _]) => {
            with_valid_pattern(overload(Function::RealToChar, args)?)
        }
        ("TO_CHAR", [number, _]) if number.ty.is_numeric() => {
            with_valid_pattern(overload(Function::NumberToChar, args)?)
        }
        ("TO_CHAR", [time @ Expr { ty: Type::Time, .. }, format]) if has_no_date(format) => {
            let timestamp = operator("+", vec![cast(text("epoch"), &Type::Date)?, time.clone()])?;
            function(name, vec![timestamp, format.clone()])
        }
        ("DATE_TRUNC", [_, Expr { ty: INTERVAL, .. }]) => {
            with_valid_pattern(overload(Function::IntervalTrunc, args)?)
        }
        ("DATE_TRUNC", [unit, time, zone])
            if time.ty == Type::Date || is_timestamp(&time.ty) || is_untyped(time) =>
        {
            let args = vec![zone.clone(), unit.clone(), cast(time.clone(), &TIMESTAMPTZ)?];
            let call = overload(Function::DateTruncInZone, args)?;
            if constant_text(zone).is_some() { with_valid_pattern(call) } else { Ok(call) }
        }
        ("DATE_TRUNC" | "TO_CHAR", _) => with_valid_pattern(overload(named(name)?, args)?),
        ("TO_TIMESTAMP", [_]) => overload(Function::FromEpoch, args),
        ("TO_DATE" | "TO_TIMESTAMP", [_, format]) => {
            // The format must be able to read what it writes.
            let format = constant_pattern(format)?;
            let written = overload(Function::ToChar, vec![text("epoch"), args[1].clone()])?;
            let sample = evaluate(&written, &[Value::Timestamp(0), format.clone()])?;
            let call = overload(named(name)?, args)?;
            evaluate(&call, &[sample, format]).map(|_| call)
        }
        ("MAKE_TIMESTAMP", [_, _, _, time @ ..]) => {
            let date = overload(Function::MakeDate, args[..3].to_vec())?;
            operator("+", vec![date, overload(Function::MakeTime, time.to_vec())?])
        }
        _ => collection_function(name, args),
    }
}

/// The form of GREATEST or LEAST that takes a sort key before each value.
pub(super) fn by_key(extreme: Function) -> Function {
    if extreme == Function::Least { Function::LeastByKey } else { Function::GreatestByKey }
}

/// Resolves the functions of arrays and JSON, and then those that need only an overload.
fn collection_function(name: &str, args: Vec<Expr>) -> Result<Expr> {
    match (name, &args[..]) {
        ("ARRAY_CAT", [_, _]) if let ty @ Type::Array(_) = types::common_type(&args)? => {
            Ok(call(Function::ArrayCat, ty, types::unify(args)?))
        }
        ("ARRAY_APPEND", [array, value]) | ("ARRAY_PREPEND", [value, array])
            if let Type::Array(item) = &array.ty =>
        {
            let item = types::common_type(&[types::null(item), value.clone()])?;
            let mut parts = vec![array.clone(), types::array(vec![cast(value.clone(), &item)?])];
            parts.rotate_left(usize::from(name == "ARRAY_PREPEND"));
            function("ARRAY_CAT", parts)
        }
        ("ARRAY", _) if args.iter().all(|arg| !arg.ty.is_nested()) => {
            Ok(types::array(types::unify(args)?))
        }
        ("ARRAY_TO_STRING", [array @ Expr { ty: Type::Array(item), .. }, separator])
            if ![Type::Boolean, CHAR].contains(item) =>
        {
            overload(
                Function::ArrayToString,
                vec![cast(array.clone(), &Type::array(Type::String))?, separator.clone()],
            )
        }
        ("ARRAY_TO_STRING", [array, separator]) if array.ty == Type::array(CHAR) => {
            // A cast would remove the padding of the elements.
            let texts = call(Function::ArrayCat, Type::array(Type::String), vec![array.clone()]);
            overload(Function::ArrayToString, vec![texts, separator.clone()])
        }
        ("ARRAY_POSITION", [array @ Expr { ty: Type::Array(item), .. }, value])
            if [CHAR, CITEXT].contains(item) =>
        {
            let [value, array] = searched_texts(&cast(value.clone(), item)?, array)?;
            Ok(call(Function::ArrayPosition, Type::Integer, vec![array, value]))
        }
        (
            "ARRAY_POSITION" | "ARRAY_REMOVE",
            [array @ Expr { ty: Type::Array(item), .. }, value],
        ) if [ENUM, OPAQUE, postgres::UUID].contains(item)
            || is_timestamp(item)
            || *item.as_ref() == JSONB && value.op == Op::Literal(Literal::Null)
            || !matches!(**item, Type::Postgres(_)) && !item.is_nested() =>
        {
            let item = types::common_type(&[types::null(item), value.clone()])?;
            let args =
                vec![cast(array.clone(), &Type::array(item.clone()))?, cast(value.clone(), &item)?];
            Ok(call(
                named(name)?,
                if name == "ARRAY_REMOVE" { Type::array(item) } else { Type::Integer },
                args,
            ))
        }
        ("TO_JSON" | "TO_JSONB", [value])
        | ("ROW_TO_JSON", [value @ (Expr { ty: JSONB, .. } | Expr { op: Op::Struct, .. })])
        | ("ARRAY_TO_JSON", [value @ Expr { ty: Type::Array(_), .. }]) => to_jsonb(value.clone()),
        ("JSON_BUILD_ARRAY" | "JSONB_BUILD_ARRAY", _) => {
            Ok(call(Function::ToJsonb, JSONB, vec![types::array(each(args, to_jsonb)?)]))
        }
        ("JSON_BUILD_OBJECT" | "JSONB_BUILD_OBJECT", _) if args.len().is_multiple_of(2) => {
            let members = args.chunks(2).map(json_member).collect::<Result<_>>()?;
            Ok(call(Function::JsonbOfPairs, JSONB, vec![types::array(members)]))
        }
        ("JSON_ARRAY_LENGTH" | "JSONB_ARRAY_LENGTH", _) => {
            overload(Function::Cardinality, vec![overload(Function::JsonbElements, args)?])
        }
        ("JSON_EXTRACT_PATH_TEXT" | "JSONB_EXTRACT_PATH_TEXT", [json, path @ ..]) => {
            operator("#>>", vec![json.clone(), function("ARRAY", path.to_vec())?])
        }
        ("JSON_EXTRACT_PATH" | "JSONB_EXTRACT_PATH", [json, path @ ..]) => {
            operator("#>", vec![json.clone(), function("ARRAY", path.to_vec())?])
        }
        _ if let Some((_, function)) = SYNONYMS.into_iter().find(|it| it.0 == name) => {
            overload(function, args)
        }
        _ => overload(named(name)?, args),
    }
}

/// The array of a function's rows; `None` if it is a scalar function.
pub(super) fn returned_rows(name: &str, args: &[Expr]) -> Result<Option<Expr>> {
    let function = match (name, args) {
        ("UNNEST", [array @ Expr { ty: Type::Array(_), .. }]) => return Ok(Some(array.clone())),
        ("UNNEST", _) => return Err(no_overload(name, args)),
        ("GENERATE_SUBSCRIPTS", [_, _]) => {
            let last = overload(Function::ArrayLength, args.to_vec())?;
            return overload(Function::GenerateSeries, vec![types::integer(1), last]).map(Some);
        }
        ("GENERATE_SERIES", _) => Function::GenerateSeries,
        ("REGEXP_MATCHES", _) => Function::RegexpMatches,
        ("REGEXP_SPLIT_TO_TABLE", _) => Function::RegexpSplitToArray,
        ("STRING_TO_TABLE", _) => Function::StringToArray,
        ("JSON_ARRAY_ELEMENTS" | "JSONB_ARRAY_ELEMENTS", _) => Function::JsonbElements,
        ("JSON_ARRAY_ELEMENTS_TEXT" | "JSONB_ARRAY_ELEMENTS_TEXT", _) => Function::JsonbTexts,
        ("JSON_EACH" | "JSONB_EACH", _) => Function::JsonbMembers,
        ("JSON_EACH_TEXT" | "JSONB_EACH_TEXT", _) => Function::JsonbMemberTexts,
        ("JSONB_PATH_QUERY", _) => Function::JsonbPathItems,
        ("JSON_OBJECT_KEYS" | "JSONB_OBJECT_KEYS", _) => Function::JsonbKeys,
        _ => return Ok(None),
    };
    overload(function, args.to_vec()).map(Some)
}

/// An array that is to be unnested, with NULLs for the further elements that `other` has.
pub(super) fn padded(array: &Expr, other: &Expr) -> Result<Expr> {
    let mut args =
        types::args_of(Function::PaddedArray, array).map_or(vec![array.clone()], <[_]>::to_vec);
    let length = overload(Function::Cardinality, vec![other.clone()])?;
    if !args.contains(&length) {
        args.push(length);
    }
    Ok(call(Function::PaddedArray, array.ty.clone(), args))
}

/// A value as CONCAT writes it. A BOOLEAN is `t` or `f`, unlike in its cast.
fn printed(value: Expr) -> Result<Expr> {
    let is_boolean = value.ty == Type::Boolean;
    let is_captured = [CHAR, OPAQUE].contains(&value.ty);
    let text = if is_captured { types::captured_text(value) } else { cast(value, &Type::String)? };
    if is_boolean { overload(Function::Left, vec![text, types::integer(1)]) } else { Ok(text) }
}

/// FORMAT with `%s` and `%%`.
fn format(template: &Expr, values: &[Expr]) -> Result<Expr> {
    let refusal = || unsupported(format_args!("the format {template} for these values"));
    let mut rest = constant_text(template).ok_or_else(refusal)?;
    let mut values = values.iter().cloned();

    let mut parts = Vec::new();
    while let Some((before, after)) = rest.split_once('%') {
        let value = match after.chars().next() {
            Some('%') => Some(text("%")),
            letter => values.next().filter(|_| letter == Some('s')),
        };
        parts.extend([text(before), value.ok_or_else(refusal)?]);
        rest = &after[1..];
    }
    parts.push(text(rest));
    function("CONCAT", parts)
}

/// The cast of `ROW(…)` to text or to a composite type.
pub(super) fn cast_row(row: Expr, to: &Type) -> Result<Expr> {
    match to {
        Type::String => Ok(call(Function::RowText, Type::String, each(row.args, printed)?)),
        Type::Struct(fields) if fields.len() == row.args.len() => {
            let values = row.args.into_iter().zip(fields).map(|(value, it)| cast(value, &it.ty));
            Ok(Expr::new(Op::Struct, to.clone(), values.collect::<Result<_>>()?))
        }
        _ => {
            Err(unsupported(format_args!("a cast from a row of {} values to {to}", row.args.len())))
        }
    }
}

/// The key that a column or field has in JSON. PostgreSQL has a name without quotes in lower case.
pub(super) fn json_key(name: &str) -> Expr {
    let was_quoted = name.contains(char::is_lowercase);
    if was_quoted { text(name) } else { text(&name.to_lowercase()) }
}

pub(super) fn to_jsonb(value: Expr) -> Result<Expr> {
    if let (Op::Struct, Type::Struct(fields)) = (&value.op, &value.ty) {
        let members =
            fields.iter().zip(value.args).flat_map(|(it, value)| [json_key(&it.name), value]);
        return function("JSONB_BUILD_OBJECT", members.map(types::typed).collect());
    }

    match if let Type::Array(item) = &value.ty { &**item } else { &value.ty } {
        Type::Timestamp => Err(types::unknown_zone(&value)),
        _ if types::mixes_scales(&value) => types::convert_branches(value, to_jsonb),
        _ if value.ty == Type::Bytes => {
            let digits = overload(Function::Encode, vec![value, text("hex")])?;
            to_jsonb(operator("||", vec![text("\\x"), digits])?)
        }
        // TO_JSONB would take the zeros of such a scale for padding.
        ty if i64::from(types::scale(ty)) >= MIN_PADDED_PLACES && !types::has_varying_scale(ty) => {
            let [text, json] = [Type::String, JSONB]
                .map(|item| if value.ty.is_nested() { Type::array(item) } else { item });
            to_jsonb(cast(cast(value, &text)?, &json)?)
        }
        ty if is_supported(ty, &Type::String) => Ok(call(Function::ToJsonb, JSONB, vec![value])),
        _ => Err(no_overload("TO_JSONB", &[value])),
    }
}

/// The pair of a key and a value for a JSON object.
pub(super) fn json_member(pair: &[Expr]) -> Result<Expr> {
    let key = match &pair[0].ty {
        ty if is_number(ty)
            || TEXTUAL.contains(ty)
            || [Type::String, Type::Boolean, Type::Date].contains(ty) =>
        {
            json_text(to_jsonb(pair[0].clone())?)
        }
        ty => return Err(unsupported(format_args!("{ty} as the key of a JSON object"))),
    };
    Ok(types::structure(vec![key, to_jsonb(pair[1].clone())?]))
}

pub(super) fn json_text(json: Expr) -> Expr {
    call(Function::JsonbText, Type::String, vec![json])
}

pub(super) fn at_time_zone(zone: Expr, time: Expr) -> Result<Expr> {
    let mut call = overload(Function::Timezone, vec![zone, time])?;
    let zone = constant_text(&call.args[0]);
    call.ty = match call.ty {
        TIMESTAMPTZ => LOCAL_TIMESTAMP,
        LOCAL_TIMESTAMP => TIMESTAMPTZ,
        _ if zone.is_some_and(|it| it.eq_ignore_ascii_case("UTC")) => {
            return Ok(call.args.remove(1));
        }
        _ => return Err(types::unknown_zone(&call.args[1])),
    };
    if zone.is_some() { with_valid_pattern(call) } else { Ok(call) }
}

fn extract(field: &Expr, time: Expr) -> Result<Expr> {
    let field = constant_text(field).ok_or_else(|| unsupported("a field that is no constant"))?;
    let field = field.to_lowercase();
    let field = field.strip_suffix('s').unwrap_or(&field);

    let is_of_clock = ["hour", "minute"].contains(&field) || field.ends_with("second");
    let has_field = match &time.ty {
        Type::Date => !is_of_clock,
        Type::Time => is_of_clock || field == "epoch",
        ty => is_timestamp(ty) || *ty == INTERVAL,
    };
    let scale = match field {
        _ if !has_field => return Err(no_overload(&format!("the field '{field}'"), &[time])),
        "epoch" | "second" if time.ty != Type::Date => 6,
        "millisecond" => 3,
        _ => 0,
    };
    with_valid_pattern(call(Function::Extract, types::fixed(scale), vec![text(field), time]))
}

fn has_no_date(format: &Expr) -> bool {
    let format = constant_text(format).unwrap_or_default().to_uppercase();
    !["Y", "Q", "MM", "MON", "W", "D"].iter().any(|pattern| format.contains(pattern))
}

fn constant_pattern(pattern: &Expr) -> Result<Value> {
    constant_text(pattern)
        .map(Value::from)
        .ok_or_else(|| unsupported("a unit or format that is no constant"))
}

pub(super) fn evaluate(call: &Expr, args: &[Value]) -> Result<Value> {
    let Op::Postgres(function) = call.op else { unreachable!("the call has been resolved") };
    Ok(function.bind(call)?(args)?)
}

/// Checks the unit, field, zone or format of a function, by calling that once.
fn with_valid_pattern(call: Expr) -> Result<Expr> {
    let sample = |arg: &Expr| match &arg.ty {
        Type::String => constant_pattern(arg),
        ty if is_number(ty) || *ty == INTERVAL => Ok(convert(&"0".into(), &Type::String, ty)?),
        _ => Ok(Value::Timestamp(0)),
    };
    let args = call.args.iter().map(sample).collect::<Result<Vec<_>>>()?;
    evaluate(&call, &args).map(|_| call)
}
