//! Evaluates an expression for a query that must not continue with NULL after a failure.

use std::fmt;
use std::sync::Arc;

use headwater_topology::Cause;

use super::{Frame, Kind, Program};
use crate::error::{Error, ValueError, ValueErrorKind};
use crate::expr::Expr;
use crate::host::Host;
use crate::policy::SKIP_IN_SESSION;
use crate::value::{Row, Value};

/// An expression that has no value for a row.
#[derive(Debug)]
pub(crate) struct FailedExpression(Box<(String, ValueError)>);

impl FailedExpression {
    pub fn cause(&self) -> Cause {
        match self.0.1.kind() {
            ValueErrorKind::OutOfRange => Cause::Overflow,
            _ => Cause::Uncomputable,
        }
    }
}

impl fmt::Display for FailedExpression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} failed: {}", self.0.0, self.0.1)
    }
}

impl From<FailedExpression> for Error {
    fn from(failed: FailedExpression) -> Error {
        let message = format!("{failed} To continue without the right value, {SKIP_IN_SESSION}");
        Error::new(message).with_cause(failed.0.1)
    }
}

impl Program {
    fn can_fail(&self) -> bool {
        !matches!(self.root.kind, Kind::Column(_) | Kind::Constant(_))
    }

    /// Like [`Program::eval`], but a failure gives NULL only if the query's policy is to skip.
    #[inline]
    pub fn eval_or_fail(&self, row: &[Value]) -> Result<Value, FailedExpression> {
        match self.column(row) {
            Some(value) => Ok(value.clone()),
            None => self.eval_strictly(row, Value::eq),
        }
    }

    pub fn is_true_or_fail(&self, row: &[Value]) -> Result<bool, FailedExpression> {
        Ok(self.eval_strictly(row, super::is_same_truth)?.as_bool() == Some(true))
    }

    /// Fails like [`Program::eval_or_fail`], and has no other effect. It guards an evaluation that
    /// cannot fail, such as that of a table's row, which must be repeated to retract the row.
    pub fn check(&self, row: &[Value]) -> Result<(), FailedExpression> {
        if !self.can_fail() {
            return Ok(());
        }
        let mut frame = Frame::default();
        self.root.eval(row, &mut frame);
        self.require_success(&mut frame)
    }

    /// Like [`Program::eval`], but logs and counts nothing.
    pub fn eval_without_effects(&self, row: &[Value]) -> Value {
        self.root.eval(row, &mut Frame::default())
    }

    fn eval_strictly(
        &self,
        row: &[Value],
        is_same: fn(&Value, &Value) -> bool,
    ) -> Result<Value, FailedExpression> {
        let mut frame = Frame::default();
        let value = self.root.eval(row, &mut frame);
        self.require_success(&mut frame)?;
        Ok(self.reported(row, value, frame, is_same))
    }

    #[inline]
    fn require_success(&self, frame: &mut Frame) -> Result<(), FailedExpression> {
        if frame.failure.is_none() && !frame.has_overflowed || self.host.skips_errors() {
            return Ok(());
        }
        let error = frame.failure.take().unwrap_or_else(|| {
            ValueError::out_of_range("An integer overflows. CAST an operand to BIGINT or DECIMAL.")
        });
        Err(FailedExpression(Box::new((self.text.clone(), error))))
    }
}

pub(crate) fn eval_all_or_fail(
    programs: &[Program],
    row: &[Value],
) -> Result<Row, FailedExpression> {
    let mut values = Row::with_capacity(programs.len());
    for program in programs {
        values.push(program.eval_or_fail(row)?);
    }
    Ok(values)
}

pub(crate) fn check_all(programs: &[Program], row: &[Value]) -> Result<(), FailedExpression> {
    programs.iter().try_for_each(|program| program.check(row))
}

/// Compiles those of the expressions that compute anything, for [`check_all`].
pub(crate) fn fallible<'a>(
    exprs: impl IntoIterator<Item = &'a Expr>,
    host: &Arc<dyn Host>,
) -> Result<Vec<Program>, Error> {
    let programs = exprs.into_iter().map(|expr| Program::new(expr, host));
    programs.filter(|program| program.as_ref().map_or(true, Program::can_fail)).collect()
}
