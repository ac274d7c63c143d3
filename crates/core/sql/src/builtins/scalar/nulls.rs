//! SQL functions that select one of their arguments: COALESCE, IFNULL, NULLIF, GREATEST and LEAST.

use crate::builtins::Body::Plain;
use crate::builtins::{Call, Function};
use crate::error::ValueError;
use crate::types::Type;
use crate::value::{Outcome, Value};

const OF_ONE_TYPE: &[&str] = &["(first T, others T...) T"];

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("COALESCE", OF_ONE_TYPE, "The first argument that is not NULL.", ("COALESCE(NULL, 2, 3)", "2"), Plain(coalesce)).taking_nulls(),
    Function::new("GREATEST", OF_ONE_TYPE, "The greatest argument that is not NULL.", ("GREATEST(1, NULL, 3)", "3"),
        Plain(|args| Ok(args.iter().max().cloned().unwrap_or_default()))).taking_nulls().typed_by(ordered),
    Function::new("IFNULL", &["(value T, alternative T) T"], "The value, or the alternative if the value is NULL.",
        ("IFNULL(NULL, 'none')", "none"), Plain(coalesce)).taking_nulls(),
    Function::new("LEAST", OF_ONE_TYPE, "The least argument that is not NULL.", ("LEAST('b', NULL, 'a')", "a"),
        Plain(|args| Ok(args.iter().filter(|it| !it.is_null()).min().cloned().unwrap_or_default()))).taking_nulls().typed_by(ordered),
    Function::new("NULLIF", &["(value T, other T) T"], "NULL if the two are equal, or else the value.", ("NULLIF(0, 0) IS NULL", "true"),
        Plain(|args| Ok(if args[0] == args[1] { Value::Null } else { args[0].clone() }))).taking_nulls(),
];

fn coalesce(args: &[Value]) -> Outcome {
    Ok(args.iter().find(|value| !value.is_null()).cloned().unwrap_or_default())
}

fn ordered(call: &Call<'_>) -> Result<Type, ValueError> {
    match call.result {
        Type::Null => Err(ValueError::argument("At least one argument needs a type.")),
        ty if ty.is_nested() => {
            Err(ValueError::argument(format!("Values of type {ty} have no order.")))
        }
        ty => Ok(ty.clone()),
    }
}
