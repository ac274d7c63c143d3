//! The operators with which a SELECT computes a value early, and fails only where that is needed.

use super::{Frame, Node};
use crate::error::ValueError;
use crate::expr::{Expr, Op};
use crate::types::Type;
use crate::value::{Outcome, Value};

/// No stored plan has one, and no statement can name one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Deferral {
    /// The first argument, or the second if that fails.
    OrElse,
    /// The error of the argument as a text, or else NULL.
    Failure,
    /// The first argument, unless the second is such an error.
    OrFail,
}

impl Deferral {
    fn name(self) -> &'static str {
        match self {
            Deferral::OrElse => "OR ELSE",
            Deferral::Failure => "FAILURE OF",
            Deferral::OrFail => "OR FAIL",
        }
    }

    pub fn named(name: &str) -> Option<Deferral> {
        let all = [Deferral::OrElse, Deferral::Failure, Deferral::OrFail];
        all.into_iter().find(|it| it.name() == name)
    }

    pub fn of(self, args: Vec<Expr>) -> Expr {
        let ty = if self == Deferral::Failure { Type::String } else { args[0].ty.clone() };
        Expr::new(Op::Call(self.name().to_owned()), ty, args)
    }
}

impl Node {
    /// Evaluates the expression without leaving its failure in `frame`.
    fn attempt(&self, row: &[Value], frame: &mut Frame) -> Outcome {
        let earlier = frame.failure.take();
        let value = self.eval(row, frame);
        std::mem::replace(&mut frame.failure, earlier).map_or(Ok(value), Err)
    }

    pub(super) fn deferred(&self, deferral: Deferral, row: &[Value], frame: &mut Frame) -> Value {
        let first = &self.args[0];
        match deferral {
            Deferral::OrElse => {
                first.attempt(row, frame).unwrap_or_else(|_| self.args[1].eval(row, frame))
            }
            Deferral::Failure => first.attempt(row, frame).err().map(|it| it.to_text()).into(),
            Deferral::OrFail => match self.args[1].get(row, frame).as_str() {
                Some(failure) => frame.or_null(Err(ValueError::of_text(failure))),
                None => first.eval(row, frame),
            },
        }
    }
}
