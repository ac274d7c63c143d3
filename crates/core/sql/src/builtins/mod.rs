//! The table of built-in SQL functions, from which the analyzer, `DESCRIBE FUNCTION` and the
//! reference documentation all read.

pub(crate) mod aggregate;
mod lambda;
mod scalar;
pub(crate) mod signature;
mod table;

use std::sync::Arc;

use crate::error::ValueError;
use crate::host::Host;
use crate::types::Type;
use crate::value::{Outcome, Value};

pub use aggregate::Aggregator;
pub(crate) use scalar::{instr, prepare_exact_parse, split_part, starts_with, text_end};

/// A SQL function that has been prepared for one call site in a query.
pub type Bound = Box<dyn Fn(&[Value]) -> Outcome + Send + Sync>;

/// Checks a SQL function call at planning time, and returns its implementation or result type, or
/// the reason why the call is invalid.
pub type Binder<T> = fn(&Call<'_>) -> Result<T, ValueError>;

/// A built-in function.
#[derive(Clone, Copy)]
pub struct Function {
    /// The function's name, in upper case.
    pub name: &'static str,
    /// The function's overloads, such as `(text STRING, start INT) STRING`. A call uses the first
    /// overload that needs no conversion, or else the first one that its arguments can be widened
    /// to (INT, BIGINT, DECIMAL, DOUBLE). The implementation receives the converted arguments.
    ///
    /// Besides the SQL types, a parameter can be `DECIMAL` (of any precision), `ANY`, a variable of
    /// one letter (`ARRAY<T>`, `MAP<K, V>`), or `UNIT`: a word from `MILLISECONDS` to `DAYS`, which
    /// arrives as its milliseconds in a BIGINT. `values T...` takes zero or more arguments. A
    /// result of `DECIMAL` has the type of the first decimal argument.
    pub signatures: &'static [&'static str],
    /// A description of the function's result, in a sentence or two.
    pub description: &'static str,
    /// An example call of the function, and its result as `CAST(… AS STRING)` prints it. An
    /// aggregate function's example runs over four rows in which `x` is 3, 1, 3 and NULL.
    pub example: (&'static str, &'static str),
    pub body: Body,
    /// Whether the body is called when an argument is NULL. Otherwise the result is NULL.
    pub takes_nulls: bool,
    /// An optional hook that computes a call's result type instead of using the matched
    /// signature's, or rejects the call.
    pub result_type: Option<Binder<Type>>,
}

/// The implementation of a [`Function`].
#[derive(Clone, Copy)]
pub enum Body {
    /// A function that depends on its arguments alone. With constant arguments it is evaluated
    /// once.
    Plain(fn(&[Value]) -> Outcome),
    /// A SQL function that is prepared once per call site, because it needs the argument types, the
    /// clock or random numbers, or compiles a constant argument such as a pattern.
    Prepared(Binder<Bound>),
    /// A function that takes a lambda; the expression evaluator implements it.
    Lambda,
    Aggregate(Binder<Box<dyn Aggregator>>),
    /// A table function. It returns an array, whose elements become rows.
    Table(fn(&[Value]) -> Outcome),
}

/// One place in a query where a function is called.
pub struct Call<'a> {
    /// The types of the converted arguments.
    pub types: &'a [Type],
    /// The value of each argument that is a constant.
    pub constants: &'a [Option<Value>],
    pub result: &'a Type,
    pub host: &'a Arc<dyn Host>,
}

impl Function {
    /// Defines a built-in SQL function that returns NULL if any argument is NULL.
    pub const fn new(
        name: &'static str,
        signatures: &'static [&'static str],
        description: &'static str,
        example: (&'static str, &'static str),
        body: Body,
    ) -> Function {
        Function {
            name,
            signatures,
            description,
            example,
            body,
            takes_nulls: false,
            result_type: None,
        }
    }

    #[must_use]
    pub const fn taking_nulls(self) -> Function {
        Function { takes_nulls: true, ..self }
    }

    #[must_use]
    pub const fn typed_by(self, result_type: Binder<Type>) -> Function {
        Function { result_type: Some(result_type), ..self }
    }
}

/// The functions by family, with each family's title.
pub fn families() -> impl Iterator<Item = (&'static str, &'static [Function])> {
    let others =
        [("Lambdas", lambda::ROWS), ("Aggregate", aggregate::ROWS), ("Table", table::ROWS)];
    scalar::FAMILIES.iter().copied().chain(others)
}

/// All functions.
pub fn all() -> impl Iterator<Item = &'static Function> {
    families().flat_map(|(_, rows)| rows)
}

/// Looks up a built-in function by name, ignoring case.
pub fn find(name: &str) -> Option<&'static Function> {
    all().find(|function| function.name.eq_ignore_ascii_case(name))
}
