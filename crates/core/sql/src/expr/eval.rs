//! Evaluates expressions on rows.
//!
//! Compiling prepares the functions and folds constants, so a row costs no lookup by name. Columns
//! and constants are borrowed. An operator that fails yields NULL. The first failure of an
//! expression then fails its query (`failure.rs`), or goes to the processing log.

mod batch;
mod deferred;
mod failure;

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::operators::{self, OverflowTest};
use super::postgres::{Function, Kernel};
use super::{Expr, Op};
use crate::ast::{Arithmetic, Comparison, Literal};
use crate::builtins::{self, Body, Bound, Call};
use crate::cast;
use crate::error::{Error, Result, ValueError};
use crate::host::{Host, ProcessingError, ProcessingErrorKind};
use crate::limits::{MAX_EXPRESSION_BYTES, MAX_LAMBDA_CALLS, MAX_STATEMENT_BYTES};
use crate::types::Type;
use crate::value::{Outcome, Row, Value};
use crate::warning::WarningCode;
pub(crate) use deferred::Deferral;
pub(crate) use failure::{FailedExpression, check_all, eval_all_or_fail, fallible};

/// A compiled expression.
pub(crate) struct Program {
    root: Node,
    text: String,
    host: Arc<dyn Host>,
    /// Whether to warn if NULL handling gives another result than standard SQL would. Cleared after
    /// the first warning.
    checks_null_rules: AtomicBool,
    /// Whether to warn if a CAST drops a fraction that PostgreSQL would round up. Cleared after the
    /// first warning.
    checks_truncation: AtomicBool,
}

struct Node {
    kind: Kind,
    args: Vec<Node>,
}

enum Kind {
    Constant(Value),
    Column(usize),
    Variable(usize),
    Field(usize),
    Subscript,
    Negate,
    Arithmetic(Arithmetic, Type),
    Compare(Comparison),
    /// PostgreSQL's comparison. Unlike a call, it borrows its operands.
    Order(Comparison),
    /// PostgreSQL's IN with a list of constants, sorted.
    Member(Vec<Value>),
    /// COALESCE, which does not evaluate the arguments after its result.
    Coalesce,
    Not,
    /// A logical operator: OR if the flag is `true`, AND if it is `false`. The flag is the operand
    /// value that short-circuits the evaluation.
    Junction(bool),
    /// The AND of a filter, which also ends at an operand that is NULL.
    Conditions,
    Deferred(Deferral),
    IsNull,
    Between,
    In,
    /// IN with a list of constants, sorted.
    InSet(Vec<Value>),
    Like(Option<char>),
    Case {
        has_operand: bool,
    },
    Cast(Type, Type),
    Array,
    Map,
    Struct,
    Call {
        body: Bound,
        takes_nulls: bool,
        /// Whether this is the `||` operator, which in standard SQL returns NULL if an operand is
        /// NULL.
        is_concatenation: bool,
        overflows: Option<OverflowTest>,
        /// Set for a function of PostgreSQL.
        kernel: Option<Kernel>,
    },
    Filter,
    Transform,
    Reduce,
}

/// The state of one evaluation.
#[derive(Default)]
struct Frame {
    variables: Vec<Value>,
    lambda_calls: usize,
    /// The total size of the values that functions have produced.
    bytes: usize,
    failure: Option<ValueError>,
    /// Whether the evaluation has applied an operator to an operand for which standard SQL would
    /// return NULL.
    has_met_null: bool,
    /// Whether an operator, a cast or a function has had a result outside the range of its integer
    /// type.
    has_overflowed: bool,
    /// Whether a cast to an integer has had another result than rounding gives.
    has_truncated: bool,
    /// Whether operators follow the NULL rules of standard SQL.
    is_standard: bool,
}

impl Program {
    pub fn new(expr: &Expr, host: &Arc<dyn Host>) -> Result<Program> {
        const MAX_TEXT_BYTES: usize = 200;
        let mut text = expr.to_string();
        text.truncate(text.floor_char_boundary(MAX_TEXT_BYTES));
        Ok(Program {
            root: compile(expr, host)?,
            text,
            host: host.clone(),
            checks_null_rules: host.warns_of_nonstandard_results().into(),
            checks_truncation: host.warns_of_nonstandard_results().into(),
        })
    }

    /// Compiles a condition for which NULL is as good as false. As in PostgreSQL, its parts are
    /// evaluated only until one is not true.
    pub fn condition(expr: &Expr, host: &Arc<dyn Host>) -> Result<Program> {
        let mut program = Program::new(expr, host)?;
        let mut nodes = vec![&mut program.root];
        while let Some(node) = nodes.pop() {
            if let Kind::Junction(false) = node.kind {
                node.kind = Kind::Conditions;
                nodes.extend(&mut node.args);
            }
        }
        Ok(program)
    }

    pub fn all(exprs: &[Expr], host: &Arc<dyn Host>) -> Result<Vec<Program>> {
        exprs.iter().map(|expr| Program::new(expr, host)).collect()
    }

    /// The start of the expression, for messages.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Evaluates the expression on a row, and returns its value or the first error.
    pub fn try_eval(&self, row: &[Value]) -> Outcome {
        let mut frame = Frame::default();
        let value = self.root.eval(row, &mut frame);
        if frame.has_overflowed {
            self.count_overflow();
        }
        frame.failure.map_or(Ok(value), Err)
    }

    #[cold]
    fn count_overflow(&self) {
        self.host.count_warning(
            WarningCode::IntegerOverflow,
            &format!(
                "An integer overflows in {}, so the result is wrong. CAST an operand to BIGINT or \
             DECIMAL.",
                self.text
            ),
        );
    }

    /// If the expression is a plain column reference, borrows that column's value from `row`
    /// without copying it.
    #[inline]
    pub fn column<'a>(&self, row: &'a [Value]) -> Option<&'a Value> {
        if let Kind::Column(index) = self.root.kind { Some(&row[index]) } else { None }
    }

    pub fn eval(&self, row: &[Value]) -> Value {
        if let Kind::Column(index) = self.root.kind {
            return row[index].clone();
        }
        self.eval_checked(row, Value::eq)
    }

    /// Evaluates the expression, and warns once if standard SQL's NULL rules would give a different
    /// result than ksqlDB's. `is_same` compares the two results.
    fn eval_checked(&self, row: &[Value], is_same: fn(&Value, &Value) -> bool) -> Value {
        let mut frame = Frame::default();
        let value = self.root.eval(row, &mut frame);
        self.reported(row, value, frame, is_same)
    }

    /// Logs and counts what `frame` has noted while it computed `value`.
    fn reported(
        &self,
        row: &[Value],
        value: Value,
        frame: Frame,
        is_same: fn(&Value, &Value) -> bool,
    ) -> Value {
        // Under another policy, a guard reports the record, and the NULL may never be written.
        if let Some(failure) = frame.failure.filter(|_| self.host.skips_errors()) {
            log(&*self.host, format!("{} failed: {failure}", self.text));
        }
        if frame.has_overflowed {
            self.count_overflow();
        }
        if frame.has_truncated && self.checks_truncation.swap(false, Ordering::Relaxed) {
            self.host.note_warning(WarningCode::NonstandardResult, &format!(
                "A CAST in {} drops a fraction, as in ksqlDB, where PostgreSQL would round up. Use \
                 ROUND or TRUNC.",
                self.text
            ));
        }

        if frame.has_met_null
            && self.checks_null_rules.load(Ordering::Relaxed)
            && !is_same(
                &value,
                &self.root.eval(row, &mut Frame { is_standard: true, ..Frame::default() }),
            )
        {
            self.checks_null_rules.store(false, Ordering::Relaxed);
            let rules = "As in ksqlDB, a comparison with NULL is false, and || ignores NULL. Add \
                         IS NOT NULL or use COALESCE";
            self.host.note_warning(
                WarningCode::NonstandardResult,
                &format!(
                    "For a NULL, {} has another result than in standard SQL. {rules}.",
                    self.text
                ),
            );
        }

        value
    }

    /// Evaluates a condition like [`Program::is_true`], but returns `None` instead of logging a
    /// failure or a warning.
    pub fn is_true_without_effects(&self, row: &[Value]) -> Option<bool> {
        let holds = |frame: &mut Frame| self.root.eval(row, frame).as_bool() == Some(true);
        let mut frame = Frame::default();
        let result = holds(&mut frame);
        let warns = frame.has_met_null
            && self.checks_null_rules.load(Ordering::Relaxed)
            && result != holds(&mut Frame { is_standard: true, ..Frame::default() });
        let truncates = frame.has_truncated && self.checks_truncation.load(Ordering::Relaxed);
        (frame.failure.is_none() && !warns && !truncates && !frame.has_overflowed).then_some(result)
    }

    pub fn is_true(&self, row: &[Value]) -> bool {
        matches!(self.eval_checked(row, is_same_truth), Value::Boolean(true))
    }
}

fn is_same_truth(a: &Value, b: &Value) -> bool {
    (a.as_bool() == Some(true)) == (b.as_bool() == Some(true))
}

pub(crate) fn eval_all(programs: &[Program], row: &[Value]) -> Row {
    programs.iter().map(|program| program.eval(row)).collect()
}

pub(crate) fn log(host: &dyn Host, message: String) {
    host.log(ProcessingError { kind: ProcessingErrorKind::Processing, message, topic: None });
}

/// Evaluates a constant expression. Returns `None` if it depends on a row, the clock or a random
/// number, or if evaluation fails.
pub(crate) fn constant(expr: &Expr, host: &Arc<dyn Host>) -> Option<Value> {
    let varies = |expr: &Expr| match &expr.op {
        Op::Call(name) => {
            builtins::find(name).is_some_and(|function| matches!(function.body, Body::Table(_)))
        }
        op => matches!(op, Op::Column(..) | Op::Variable(_)),
    };
    if expr.find(&varies).is_some() {
        return None;
    }
    compile(expr, host).ok()?.constant().cloned()
}

fn compile(expr: &Expr, host: &Arc<dyn Host>) -> Result<Node> {
    let mut args = Vec::with_capacity(expr.args.len());
    for arg in &expr.args {
        args.push(compile(arg, host)?);
    }
    let (kind, is_pure) = kind(expr, &mut args, host)?;
    let node = Node { kind, args };
    if is_pure
        && !matches!(node.kind, Kind::Constant(_))
        && node.args.iter().all(|arg| arg.constant().is_some())
    {
        let mut frame = Frame::default();
        let value = node.eval(&[], &mut frame);
        // A large constant is not folded but computed for each row, where it counts against the
        // expression size limit.
        if frame.failure.is_none()
            && !frame.has_overflowed
            && !((frame.has_met_null || frame.has_truncated) && host.warns_of_nonstandard_results())
            && value.byte_size() <= MAX_STATEMENT_BYTES
        {
            return Ok(Node { kind: Kind::Constant(value), args: Vec::new() });
        }
    }
    Ok(node)
}

/// Removes the list of IN from its arguments and returns it sorted, if it has only constants.
fn take_constant_list(args: &mut Vec<Node>) -> Option<Vec<Value>> {
    let mut list =
        args[1..].iter().map(|arg| arg.constant().cloned()).collect::<Option<Vec<_>>>()?;
    list.sort();
    args.truncate(1);
    Some(list)
}

/// Compiles an expression's operator, and returns whether its result depends on the arguments
/// alone.
fn kind(expr: &Expr, args: &mut Vec<Node>, host: &Arc<dyn Host>) -> Result<(Kind, bool)> {
    let kind = match &expr.op {
        Op::Literal(literal) => Kind::Constant(match literal {
            Literal::Null => Value::Null,
            Literal::Boolean(value) => (*value).into(),
            Literal::Integer(number) => (*number).into(),
            Literal::BigInt(number) => (*number).into(),
            Literal::Double(number) => (*number).into(),
            Literal::Decimal(text) | Literal::String(text) => cast::parse(text, &expr.ty)?,
        }),
        Op::Column(index, _) => return Ok((Kind::Column(*index), false)),
        Op::Variable(index) => return Ok((Kind::Variable(*index), false)),
        Op::Field(index) => Kind::Field(*index),
        Op::Subscript => Kind::Subscript,
        Op::Negate => Kind::Negate,
        Op::Arithmetic(operator) => Kind::Arithmetic(*operator, expr.ty.clone()),
        Op::Compare(operator) => Kind::Compare(*operator),
        Op::Not => Kind::Not,
        Op::And | Op::Or => Kind::Junction(expr.op == Op::Or),
        Op::IsNull => Kind::IsNull,
        Op::Between => Kind::Between,
        Op::In => take_constant_list(args).map_or(Kind::In, Kind::InSet),
        Op::Postgres(Function::In) if let Some(set) = take_constant_list(args) => Kind::Member(set),
        Op::Postgres(function) if let Some(test) = function.comparison() => Kind::Order(test),
        Op::Call(name) if name == "COALESCE" || name == "IFNULL" => Kind::Coalesce,
        Op::Call(name) if let Some(deferral) = Deferral::named(name) => Kind::Deferred(deferral),
        Op::Like { escape } => Kind::Like(*escape),
        Op::Case { has_operand } => Kind::Case { has_operand: *has_operand },
        Op::Cast => Kind::Cast(expr.args[0].ty.clone(), expr.ty.clone()),
        Op::Array => Kind::Array,
        Op::Map => Kind::Map,
        Op::Struct => Kind::Struct,
        Op::Postgres(function) => {
            let (body, takes_nulls) = (function.bind(expr)?, function.takes_nulls());
            let kernel = Some(Kernel::of(*function, expr));
            Kind::Call { body, takes_nulls, is_concatenation: false, overflows: None, kernel }
        }
        Op::RowNumber { .. } => return Err(Error::new("ROW_NUMBER is not allowed here.")),
        Op::Call(name) => {
            let function = builtins::find(name)
                .ok_or_else(|| Error::new(format!("There is no function {name}.")))?;
            let takes_nulls = function.takes_nulls;
            let call = |body: Bound| Kind::Call {
                body,
                takes_nulls,
                is_concatenation: name == "CONCAT",
                overflows: operators::overflow_test(name),
                kernel: None,
            };
            match (function.body, function.name) {
                (Body::Plain(body) | Body::Table(body), _) => call(Box::new(body)),
                (Body::Prepared(prepare), _) => {
                    let types: Vec<_> = expr.args.iter().map(|arg| arg.ty.clone()).collect();
                    let constants: Vec<_> =
                        args.iter().map(|arg| arg.constant().cloned()).collect();
                    let body = prepare(&Call {
                        types: &types,
                        constants: &constants,
                        result: &expr.ty,
                        host,
                    })?;
                    return Ok((call(body), false));
                }
                (Body::Lambda, "FILTER") => Kind::Filter,
                (Body::Lambda, "TRANSFORM") => Kind::Transform,
                (Body::Lambda, _) => Kind::Reduce,
                (Body::Aggregate(_), _) => {
                    return Err(Error::new(format!(
                        "The aggregate function {name} is not allowed here."
                    )));
                }
            }
        }
    };

    Ok((kind, true))
}

impl Frame {
    /// Returns the result of a comparison with NULL: unknown (`None`) under standard SQL rules, and
    /// otherwise false.
    fn unknown(&mut self) -> Option<bool> {
        self.has_met_null = true;
        (!self.is_standard).then_some(false)
    }

    fn compare(&mut self, operator: Comparison, left: &Value, right: &Value) -> Option<bool> {
        if operator != Comparison::Distinct && (left.is_null() || right.is_null()) {
            return self.unknown();
        }
        Some(operators::compare(operator, left, right))
    }

    fn or_null(&mut self, outcome: Outcome) -> Value {
        outcome.unwrap_or_else(|failure| {
            self.failure.get_or_insert(failure);
            Value::Null
        })
    }

    /// Whether evaluating this row has exceeded the limit on lambda calls or bytes. If so, records
    /// the error, and evaluation stops.
    fn is_exhausted(&mut self) -> bool {
        let is_exhausted =
            self.lambda_calls > MAX_LAMBDA_CALLS || self.bytes > MAX_EXPRESSION_BYTES;
        if is_exhausted {
            self.failure.get_or_insert_with(|| ValueError::limit(format!(
                "It needs more than {MAX_LAMBDA_CALLS} calls of lambdas or {MAX_EXPRESSION_BYTES} \
                 bytes for one row."
            )));
        }
        is_exhausted
    }

    /// Counts a computed value's size against the expression's size limit. Data that the value
    /// references several times is counted each time, as it would be when serialized.
    fn charge(&mut self, value: Value) -> Value {
        self.bytes += value.byte_size();
        if self.is_exhausted() { Value::Null } else { value }
    }

    /// Evaluates a lambda body with [`Frame::apply`], and counts the result against the expression
    /// size limit.
    fn produce(&mut self, body: &Node, row: &[Value], parameters: &[&Value]) -> Value {
        let value = self.apply(body, row, parameters);
        self.charge(value)
    }

    /// Evaluates the body of a lambda.
    fn apply(&mut self, body: &Node, row: &[Value], parameters: &[&Value]) -> Value {
        self.lambda_calls += 1;
        if self.is_exhausted() {
            return Value::Null;
        }
        let outer = self.variables.len();
        self.variables.extend(parameters.iter().map(|value| (*value).clone()));
        let value = body.eval(row, self);
        self.variables.truncate(outer);
        value
    }
}

/// Evaluates OR if `decisive` is true, otherwise AND.
fn junction(decisive: bool, operands: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let mut result = Some(!decisive);
    for operand in operands {
        match operand {
            Some(value) if value == decisive => return operand,
            Some(_) => {}
            None => result = None,
        }
    }
    result
}

impl Node {
    fn constant(&self) -> Option<&Value> {
        if let Kind::Constant(value) = &self.kind { Some(value) } else { None }
    }

    #[inline]
    fn get<'a>(&'a self, row: &'a [Value], frame: &mut Frame) -> Cow<'a, Value> {
        match &self.kind {
            Kind::Constant(value) => Cow::Borrowed(value),
            Kind::Column(index) => Cow::Borrowed(&row[*index]),
            _ => Cow::Owned(self.eval(row, frame)),
        }
    }

    fn eval(&self, row: &[Value], frame: &mut Frame) -> Value {
        let args = &self.args[..];
        match &self.kind {
            Kind::Constant(value) => value.clone(),
            Kind::Column(index) => row[*index].clone(),
            Kind::Variable(index) => frame.variables[*index].clone(),
            Kind::Field(index) => {
                args[0].get(row, frame).as_slice().map_or(Value::Null, |it| it[*index].clone())
            }
            Kind::Subscript => {
                operators::subscript(&args[0].get(row, frame), &args[1].get(row, frame))
            }
            Kind::Negate => {
                let value = args[0].get(row, frame);
                frame.has_overflowed |=
                    matches!(*value, Value::Integer(i32::MIN) | Value::BigInt(i64::MIN));
                operators::negate(&value)
            }
            Kind::Arithmetic(operator, ty) => {
                let left = args[0].get(row, frame);
                let right = args[1].get(row, frame);
                frame.has_overflowed |= operators::overflows(*operator, &left, &right);
                frame.or_null(operators::arithmetic(*operator, &left, &right, ty))
            }
            Kind::Compare(operator) => {
                let left = args[0].get(row, frame);
                let right = args[1].get(row, frame);
                frame.compare(*operator, &left, &right).into()
            }
            Kind::Order(operator) => {
                let left = args[0].get(row, frame);
                let right = args[1].get(row, frame);
                let is_known = !left.is_null() && !right.is_null();
                is_known.then(|| operators::accepts(*operator, (*left).cmp(&right))).into()
            }
            Kind::Coalesce => {
                args.iter().map(|arg| arg.eval(row, frame)).find(|it| !it.is_null()).into()
            }
            Kind::Cast(from, to) => {
                let value = args[0].get(row, frame);
                frame.has_overflowed |= operators::cast_overflows(&value, from, to);
                frame.has_truncated |= operators::cast_truncates(&value, to);
                frame.or_null(cast::cast(&value, from, to))
            }
            Kind::Call { body, takes_nulls, is_concatenation, overflows, .. } => {
                self.call(body, *takes_nulls, *is_concatenation, *overflows, row, frame)
            }
            Kind::Case { has_operand } => self.case(*has_operand, row, frame),
            Kind::Conditions => {
                args.iter().all(|arg| arg.get(row, frame).as_bool() == Some(true)).into()
            }
            Kind::Deferred(deferral) => self.deferred(*deferral, row, frame),
            Kind::Array => Value::array(args.iter().map(|arg| arg.eval(row, frame))),
            Kind::Struct => Value::structure(args.iter().map(|arg| arg.eval(row, frame))),
            Kind::Map => Value::map(
                args.chunks(2).map(|entry| (entry[0].eval(row, frame), entry[1].eval(row, frame))),
            ),
            Kind::Filter | Kind::Transform | Kind::Reduce => self.lambda(row, frame),
            _ => self.predicate(row, frame).into(),
        }
    }

    fn predicate(&self, row: &[Value], frame: &mut Frame) -> Option<bool> {
        let first = self.args[0].get(row, frame);
        let rest = &self.args[1..];
        let mut holds = |operator, other: &Node| {
            let other = other.get(row, frame);
            frame.compare(operator, &first, &other)
        };

        match &self.kind {
            Kind::Not => first.as_bool().map(|value| !value),
            Kind::IsNull => Some(first.is_null()),
            Kind::Between => {
                let bounds =
                    [Comparison::GreaterOrEqual, Comparison::LessOrEqual].into_iter().zip(rest);
                junction(false, bounds.map(|(operator, bound)| holds(operator, bound)))
            }
            Kind::In => junction(true, rest.iter().map(|item| holds(Comparison::Equal, item))),
            Kind::InSet(set) if !first.is_null() && set.binary_search(&first).is_ok() => Some(true),
            // Without a match, IN is unknown if the operand or a list element is NULL. NULL sorts
            // first in the list.
            Kind::InSet(set) if first.is_null() || set.first().is_some_and(Value::is_null) => {
                frame.unknown()
            }
            Kind::InSet(_) => Some(false),
            Kind::Member(set) => {
                let is_found = set.binary_search(&first).is_ok();
                let is_known = is_found || !set.first().is_some_and(Value::is_null);
                (is_known && !first.is_null()).then_some(is_found)
            }
            Kind::Like(escape) => {
                Some(operators::like(first.as_str()?, rest[0].get(row, frame).as_str()?, *escape))
            }
            Kind::Junction(decisive) => junction(
                *decisive,
                [first.as_bool()]
                    .into_iter()
                    .chain(rest.iter().map(|arg| arg.get(row, frame).as_bool())),
            ),
            _ => unreachable!("eval handles the other kinds"),
        }
    }

    fn case(&self, has_operand: bool, row: &[Value], frame: &mut Frame) -> Value {
        let operand =
            if has_operand { self.args[0].eval(row, frame) } else { Value::Boolean(true) };
        let mut branches = self.args[usize::from(has_operand)..].chunks(2);
        let chosen = branches.find(|it| {
            it.len() == 1 || operators::compare(Comparison::Equal, &operand, &it[0].get(row, frame))
        });
        chosen.and_then(<[Node]>::last).map_or(Value::Null, |result| result.eval(row, frame))
    }

    fn call(
        &self,
        body: &Bound,
        takes_nulls: bool,
        is_concatenation: bool,
        overflows: Option<OverflowTest>,
        row: &[Value],
        frame: &mut Frame,
    ) -> Value {
        if frame.is_exhausted() {
            return Value::Null;
        }
        let takes_nulls = takes_nulls && !(is_concatenation && frame.is_standard);
        let mut has_null = false;
        let mut has_overflowed = false;
        let mut run = |args: &[Value]| {
            has_null = args.iter().any(Value::is_null);
            has_overflowed = overflows.is_some_and(|overflows| overflows(args));
            if has_null && !takes_nulls { Ok(Value::Null) } else { body(args) }
        };
        let outcome = match &self.args[..] {
            [only] => run(std::slice::from_ref(&only.get(row, frame))),
            [a, b] => run(&[a.eval(row, frame), b.eval(row, frame)]),
            [a, b, c] => run(&[a.eval(row, frame), b.eval(row, frame), c.eval(row, frame)]),
            args => run(&args.iter().map(|arg| arg.eval(row, frame)).collect::<Row>()),
        };
        frame.has_met_null |= is_concatenation && has_null;
        frame.has_overflowed |= has_overflowed;
        let value = frame.or_null(outcome);
        frame.charge(value)
    }

    fn lambda(&self, row: &[Value], frame: &mut Frame) -> Value {
        let collection = self.args[0].eval(row, frame);
        let args = &self.args;
        let is_true = |value: Value| value.as_bool() == Some(true);

        let value = match (&self.kind, &collection) {
            (Kind::Filter, Value::Array(items)) => Value::array(
                items.iter().filter(|item| is_true(frame.apply(&args[1], row, &[item]))).cloned(),
            ),
            (Kind::Filter, Value::Map(entries)) => {
                let kept = entries
                    .iter()
                    .filter(|(key, value)| is_true(frame.apply(&args[1], row, &[key, value])));
                Value::map(kept.map(|(key, value)| (key.clone(), value.clone())))
            }
            (Kind::Transform, Value::Array(items)) => {
                Value::array(items.iter().map(|item| frame.produce(&args[1], row, &[item])))
            }
            (Kind::Transform, Value::Map(entries)) => {
                let mut apply =
                    |index: usize, key, value| frame.produce(&args[index], row, &[key, value]);
                let map = Value::map(
                    entries.iter().map(|(key, value)| (apply(1, key, value), apply(2, key, value))),
                );
                let is_complete = map.as_map().is_some_and(|map| map.len() == entries.len());
                frame.or_null(if is_complete {
                    Ok(map)
                } else {
                    Err(ValueError::argument("Two entries got the same key."))
                })
            }
            (Kind::Reduce, _) => match (args[1].eval(row, frame), &collection) {
                (Value::Null, _) => Value::Null,
                (state, Value::Array(items)) => items
                    .iter()
                    .fold(state, |state, item| frame.apply(&args[2], row, &[&state, item])),
                (state, Value::Map(entries)) => {
                    entries.iter().fold(state, |state, (key, value)| {
                        frame.apply(&args[2], row, &[&state, key, value])
                    })
                }
                (state, _) => state,
            },
            _ => Value::Null,
        };

        if frame.is_exhausted() { Value::Null } else { value }
    }
}
