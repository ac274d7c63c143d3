//! Binds operators.

use std::cell::RefCell;

use headwater_sql::Value;
use regex::{Regex, RegexBuilder};

use super::expr::no_function;
use super::{Binder, Typed, common_type, known};
use crate::error::{Error, Result, state};
use crate::system::casts::{Family, family, fit_integer};
use crate::system::catalog::Catalog;
use crate::system::functions::{integer, text};
use crate::types::Type;

const MAX_PATTERN_BYTES: usize = 256 << 10;
/// What compiling a pattern counts against the query's limit.
const PATTERN_STEPS: usize = 20_000;

type Test = Box<dyn Fn(&Catalog<'_>, &Value, &Value) -> Result<bool>>;

fn invalid_pattern(reason: impl std::fmt::Display) -> Error {
    Error::new(state::INVALID_REGULAR_EXPRESSION, format!("A pattern is not supported: {reason}"))
}

fn like_as_regex(pattern: &str) -> Result<String> {
    let mut regex = String::from("^");
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        let literal = match letter {
            '%' => Err(".*"),
            '_' => Err("."),
            '\\' => {
                Ok(letters.next().ok_or_else(|| invalid_pattern("it ends with a backslash."))?)
            }
            _ => Ok(letter),
        };
        regex +=
            &literal.map_or_else(str::to_owned, |it| regex::escape(it.encode_utf8(&mut [0; 4])));
    }
    Ok(regex + "$")
}

/// Refuses the escapes that mean something else in PostgreSQL, such as `\b`.
fn checked_regex(pattern: &str) -> Result<String> {
    let mut letters = pattern.chars();
    while letters.any(|letter| letter == '\\') {
        if let Some(escape) = letters.next()
            && (escape.is_alphanumeric() && !"dDsSwWnrt".contains(escape) || "<>".contains(escape))
        {
            return Err(invalid_pattern(format_args!("it has the escape \\{escape}.")));
        }
    }
    Ok(pattern.to_owned())
}

/// The test of `~`, `~*`, LIKE or ILIKE.
fn pattern_test(operator: &str) -> Test {
    let ignores_case = ["~*", "ILIKE"].contains(&operator);
    let translate = if operator.ends_with("LIKE") { like_as_regex } else { checked_regex };
    let last = RefCell::new(None::<(Value, Regex)>);

    Box::new(move |catalog, value, pattern| {
        let mut last = last.borrow_mut();
        let (_, regex) = match last.take().filter(|(known, _)| known == pattern) {
            Some(known) => last.insert(known),
            None => {
                catalog.count_steps(PATTERN_STEPS)?;
                let regex = RegexBuilder::new(&translate(text(pattern))?)
                    .case_insensitive(ignores_case)
                    .dot_matches_new_line(true)
                    .size_limit(MAX_PATTERN_BYTES)
                    .dfa_size_limit(MAX_PATTERN_BYTES)
                    .build();
                catalog.count_bytes(MAX_PATTERN_BYTES)?;
                last.insert((pattern.clone(), regex.map_err(invalid_pattern)?))
            }
        };

        catalog.count_steps(text(value).len() * text(pattern).len() / 1_024)?;
        Ok(regex.is_match(text(value)))
    })
}

/// The test of an operator that compares two values, and the type that it needs, if it needs one.
fn test(operator: &str) -> Option<(Test, Option<Type>)> {
    let compare: fn(&Value, &Value) -> bool = match operator {
        "=" => Value::eq,
        "<>" => Value::ne,
        "<" => Value::lt,
        "<=" => Value::le,
        ">" => Value::gt,
        ">=" => Value::ge,
        "~" | "~*" | "LIKE" | "ILIKE" => {
            return Some((pattern_test(operator), Some(Type::TEXT)));
        }
        _ => return None,
    };
    Some((Box::new(move |_, left, right| Ok(compare(left, right))), None))
}

/// OR of `values` if `decisive` is true, and otherwise AND, with NULL for unknown.
fn junction(values: impl Iterator<Item = Result<Value>>, decisive: bool) -> Result<Value> {
    let mut result = Value::Boolean(!decisive);
    for value in values {
        match value? {
            Value::Null => result = Value::Null,
            value if value == decisive.into() => return Ok(value),
            _ => {}
        }
    }
    Ok(result)
}

fn test_each(
    catalog: &Catalog<'_>,
    test: &Test,
    value: &Value,
    others: &[Value],
    is_all: bool,
) -> Result<Value> {
    let result = |other: &Value| match value.is_null() || other.is_null() {
        true => Ok(Value::Null),
        false => test(catalog, value, other).map(Value::from),
    };
    junction(others.iter().map(result), !is_all)
}

fn arithmetic(operator: &str) -> Option<fn(i64, i64) -> Option<i64>> {
    Some(match operator {
        "+" => i64::checked_add,
        "-" => i64::checked_sub,
        "*" => i64::checked_mul,
        "/" => i64::checked_div,
        "%" => i64::checked_rem,
        "&" => |left, right| Some(left & right),
        "|" => |left, right| Some(left | right),
        ">>" => |left, right| left.checked_shr(right.try_into().ok()?),
        _ => return None,
    })
}

impl<'a> Binder<'a> {
    pub(super) fn operator(&mut self, name: &str, mut args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        let catalog = self.catalog;
        Ok(match name {
            "AND" | "OR" => {
                let (args, decisive) = (self.coerce_all(args, Type::BOOL)?, name == "OR");
                Typed::new(Type::BOOL, move |row| {
                    catalog.count_steps(args.len())?;
                    junction(args.iter().map(|arg| arg.get(row)), decisive)
                })
            }
            "NOT" => {
                let args = self.coerce_all(args, Type::BOOL)?;
                self.strict(Type::BOOL, args, |_, args| Ok((args[0] == false.into()).into()))
            }
            "IS NULL" => self.apply(Type::BOOL, args, |_, args| Ok(args[0].is_null().into())),
            "IS TRUE" | "IS FALSE" => {
                let (args, wanted) = (self.coerce_all(args, Type::BOOL)?, name == "IS TRUE");
                self.apply(Type::BOOL, args, move |_, args| Ok((args[0] == wanted.into()).into()))
            }
            "IS DISTINCT FROM" => {
                let args = self.comparable(args)?;
                self.apply(Type::BOOL, args, |_, args| Ok((args[0] != args[1]).into()))
            }
            "BETWEEN" => {
                let args = self.comparable(args)?;
                self.apply(Type::BOOL, args, |_, args| {
                    let ordered = |low: &Value, high: &Value| {
                        Ok((!low.is_null() && !high.is_null()).then(|| low <= high).into())
                    };
                    junction(
                        [ordered(&args[1], &args[0]), ordered(&args[0], &args[2])].into_iter(),
                        false,
                    )
                })
            }
            "IN" => self.comparison("=", args)?,
            "[]" if let Some(element) = args[0].ty.element() => {
                args[1] = self.coerce(args[1].clone(), Type::INT4)?;
                let first = args[0].ty.first_subscript();
                self.strict(element, args, move |_, args| {
                    let index = usize::try_from(integer(&args[1]) - first).ok();
                    Ok(index.and_then(|index| args[0].as_slice()?.get(index).cloned()).into())
                })
            }
            "[]" if args[0].ty == Type::NAME => {
                args[1] = self.coerce(args[1].clone(), Type::INT4)?;
                self.strict(Type::CHAR, args, |_, args| {
                    let index = usize::try_from(integer(&args[1])).ok();
                    Ok(index.and_then(|at| text(&args[0]).chars().nth(at)).map(String::from).into())
                })
            }
            "||" => self.concatenation(args)?,
            _ if let Some(compute) = arithmetic(name) => {
                // A sign is an operation on zero.
                if args.len() == 1 {
                    args.insert(0, Typed::constant(Value::BigInt(0), Type::INT2));
                }
                let args = self.comparable(args)?;
                let (ty, divides) = (args[0].ty, ["/", "%"].contains(&name));
                if family(ty) != Family::Integer {
                    return Err(no_function(name, &args));
                }
                self.strict(ty, args, move |_, args| match (integer(&args[0]), integer(&args[1])) {
                    (_, 0) if divides => {
                        Err(Error::new(state::DIVISION_BY_ZERO, "Division by zero."))
                    }
                    (left, right) => fit_integer(compute(left, right), ty),
                })
            }
            _ => self.comparison(name, args)?,
        })
    }

    /// Whether an operator holds between the first argument and any other.
    fn comparison(&mut self, name: &str, args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        let (test, ty) = test(name).ok_or_else(|| no_function(name, &args))?;
        let args = match ty {
            Some(ty) => self.coerce_all(args, ty)?,
            None => self.comparable(args)?,
        };
        Ok(self.apply(Type::BOOL, args, move |catalog, args| {
            test_each(catalog, &test, &args[0], &args[1..], false)
        }))
    }

    pub(super) fn quantified(
        &mut self,
        name: &str,
        is_all: bool,
        mut args: Vec<Typed<'a>>,
    ) -> Result<Typed<'a>> {
        let (test, ty) = test(name).ok_or_else(|| no_function(name, &args))?;
        let element = args[1].ty.element().unwrap_or(Type::UNKNOWN);
        let ty = ty.map_or_else(|| common_type([args[0].ty, element]).map(known), Ok)?;
        let array = ty.array().ok_or_else(|| no_function(name, &args))?;
        args[0] = self.coerce(args[0].clone(), ty)?;
        args[1] = self.coerce(args[1].clone(), array)?;

        Ok(self.apply(Type::BOOL, args, move |catalog, args| match args[1].as_slice() {
            Some(items) => test_each(catalog, &test, &args[0], items, is_all),
            None => Ok(Value::Null),
        }))
    }

    fn concatenation(&mut self, args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        if args.iter().any(|arg| arg.ty.element().is_some()) {
            let args = self.comparable(args)?;
            return Ok(self.apply(args[0].ty, args, |_, args| {
                let arrays = Vec::from_iter(args.iter().filter_map(Value::as_slice));
                Ok((!arrays.is_empty()).then(|| arrays.concat()).into())
            }));
        } else if !args.iter().any(|arg| family(known(arg.ty)) == Family::Text) {
            return Err(no_function("||", &args));
        }

        let args = args.into_iter().map(|arg| self.cast(arg, Type::TEXT)).collect::<Result<_>>()?;
        Ok(self.strict(Type::TEXT, args, |_, args| {
            Ok(args.iter().map(text).collect::<String>().into())
        }))
    }
}
