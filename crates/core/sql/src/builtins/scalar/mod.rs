//! The scalar functions, one file for each family.
//!
//! A function body receives arguments of the types in its signatures, and NULL only if its
//! definition allows that. The accessors here rely on both.

mod bytes;
mod calendar;
mod collections;
mod json;
mod math;
mod nulls;
mod regexp;
mod strings;
mod time;
mod url;

use super::{Bound, Call, Function};
use crate::error::ValueError;
use crate::limits::MAX_VALUE_BYTES;
use crate::value::{Outcome, Value};

pub(crate) use strings::{instr, split_part, starts_with, text_end};
pub(crate) use time::prepare_exact_parse;

pub(super) const FAMILIES: &[(&str, &[Function])] = &[
    ("Numbers", math::ROWS),
    ("Strings", strings::ROWS),
    ("Regular expressions", regexp::ROWS),
    ("Bytes and encodings", bytes::ROWS),
    ("Nulls and comparisons", nulls::ROWS),
    ("Arrays and maps", collections::ROWS),
    ("JSON", json::ROWS),
    ("Dates and times", time::ROWS),
    ("Calendar", calendar::ROWS),
    ("URLs", url::ROWS),
];

fn text(args: &[Value], index: usize) -> &str {
    args[index].as_str().unwrap_or_default()
}

fn integer(args: &[Value], index: usize) -> i64 {
    args[index].as_i64().unwrap_or_default()
}

fn double(args: &[Value], index: usize) -> f64 {
    args[index].as_f64().unwrap_or_default()
}

/// An optional integer argument, or `default` if the call omits it.
fn integer_or(args: &[Value], index: usize, default: i64) -> i64 {
    args.get(index).and_then(Value::as_i64).unwrap_or(default)
}

/// Checks a function result's size against the limit before the result is built.
fn check_size(bytes: usize) -> Result<(), ValueError> {
    match bytes <= MAX_VALUE_BYTES {
        true => Ok(()),
        false => Err(ValueError::limit(format!(
            "The result would be longer than {MAX_VALUE_BYTES} bytes."
        ))),
    }
}

/// A function argument that must be compiled before use, such as a regex. A constant argument is
/// compiled once; if it is invalid, the statement is rejected.
struct Compiled<T> {
    index: usize,
    compile: fn(&str) -> Result<T, ValueError>,
    constant: Option<T>,
}

impl<T: Send + Sync + 'static> Compiled<T> {
    fn new(
        call: &Call<'_>,
        index: usize,
        compile: fn(&str) -> Result<T, ValueError>,
    ) -> Result<Self, ValueError> {
        Self::of(call.constants, index, compile)
    }

    fn of(
        constants: &[Option<Value>],
        index: usize,
        compile: fn(&str) -> Result<T, ValueError>,
    ) -> Result<Self, ValueError> {
        let constant = constants.get(index).and_then(Option::as_ref).and_then(Value::as_str);
        Ok(Compiled { index, compile, constant: constant.map(compile).transpose()? })
    }

    fn with(&self, args: &[Value], body: impl FnOnce(&T) -> Outcome) -> Outcome {
        match &self.constant {
            Some(constant) => body(constant),
            None => body(&(self.compile)(text(args, self.index))?),
        }
    }

    fn bind(self, body: fn(&T, &[Value]) -> Outcome) -> Bound {
        Box::new(move |args| self.with(args, |compiled| body(compiled, args)))
    }
}
