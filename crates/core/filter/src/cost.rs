//! Computes an upper bound on the cost of evaluating a CEL expression on one record. The bound is
//! checked before evaluation, which cannot be interrupted.
//!
//! One cost unit is one byte copied or compared. CEL macros multiply the cost, and `+` and `map`
//! multiply the value size, so both are bounded for each expression node.

use cel::common::ast::{CallExpr, ComprehensionExpr, Expr, LiteralValue, operators};
use cel::{IdedExpr, Value};

use crate::expression::entries;

/// The cost limit of an expression per record: about a million evaluation steps, or 64 MiB copied
/// or compared.
const MAX_COST: u64 = 64 << 20;
/// The cost of evaluating one node of a filter expression. It is also the fixed overhead, in bytes,
/// in each value's estimated size.
const STEP: u64 = 64;
/// The estimated cost of matching a regular expression, per byte of text.
const MATCH: u64 = 16;

/// Upper bounds on the size of a value and of every value nested in it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shape {
    bytes: u64,
    /// The length of a list or map.
    items: u64,
    /// An upper bound on the size in bytes of one list element or map key, used to estimate a
    /// filter's cost.
    element: u64,
    /// The estimated length of a string in the value, used to compute a filter's evaluation cost.
    text: u64,
}

impl Shape {
    pub(crate) const SCALAR: Self = Self { bytes: STEP, items: 0, element: 0, text: STEP };
    /// The size of a typical record. An expression that is too costly for it is rejected when it is
    /// compiled.
    pub(crate) const TYPICAL: Self = Self { bytes: 2_000, items: 20, element: 200, text: 100 };

    fn text(length: usize) -> Self {
        let bytes = STEP + length as u64;
        Self { bytes, text: bytes, ..Self::SCALAR }
    }

    pub(crate) fn of(value: &Value) -> Self {
        match value {
            Value::String(text) => Self::text(text.len()),
            Value::Bytes(bytes) => Self::text(bytes.len()),
            Value::List(items) => Self::list(items.iter().map(Self::of)),
            Value::Map(map) => {
                let keys = Self::list(map.map.keys().map(|key| Self::of(&key.into())));
                map.map.values().map(Self::of).fold(keys, Self::containing)
            }
            _ => Self::SCALAR,
        }
    }

    fn list(elements: impl Iterator<Item = Self>) -> Self {
        let mut count = 0;
        let list = elements.fold(Self::SCALAR, |list, element| {
            count += 1;
            Self { element: list.element.max(element.bytes), ..list }.containing(element)
        });
        Self { items: list.items.max(count), ..list }
    }

    fn containing(self, inner: Self) -> Self {
        Self { bytes: self.bytes.saturating_add(inner.bytes), ..self.either(inner) }
    }

    pub(crate) fn either(self, other: Self) -> Self {
        Self {
            bytes: self.bytes.max(other.bytes),
            items: self.items.max(other.items),
            element: self.element.max(other.element),
            text: self.text.max(other.text),
        }
    }

    fn concatenated(self, other: Self) -> Self {
        let items = self.items.saturating_add(other.items);
        let text = self.text.saturating_add(other.text);
        Self { items, text, ..self.containing(other) }
    }
}

/// Whether the expression's estimated cost is within the limit. `record` bounds the size of each
/// record variable.
pub(crate) fn is_within_limit(expression: &IdedExpr, record: Shape) -> bool {
    let mut estimate = Estimate { record, locals: Vec::new(), cost: 0 };
    estimate.visit(expression);
    estimate.cost <= MAX_COST
}

struct Estimate<'a> {
    record: Shape,
    locals: Vec<(&'a str, Shape)>,
    cost: u64,
}

impl<'a> Estimate<'a> {
    fn spend(&mut self, cost: u64) {
        self.cost = self.cost.saturating_add(cost);
    }

    fn visit(&mut self, node: &'a IdedExpr) -> Shape {
        self.spend(STEP);
        match &node.expr {
            Expr::Ident(name) => {
                self.locals.iter().rfind(|(local, _)| local == name).map_or(self.record, |it| it.1)
            }
            Expr::Select(select) => self.visit(&select.operand),
            Expr::Literal(LiteralValue::String(text)) => Shape::text(text.inner().len()),
            Expr::Literal(LiteralValue::Bytes(bytes)) => Shape::text(bytes.inner().len()),
            Expr::List(list) => self.literal(list.elements.iter()),
            Expr::Map(map) => self.literal(entries(map)),
            Expr::Call(call) => self.call(call),
            Expr::Comprehension(macro_call) => self.comprehension(macro_call),
            Expr::Literal(_) | Expr::Struct(_) | Expr::Unspecified => Shape::SCALAR,
        }
    }

    fn literal(&mut self, elements: impl Iterator<Item = &'a IdedExpr>) -> Shape {
        let shape = Shape::list(elements.map(|element| self.visit(element)));
        self.spend(shape.bytes);
        shape
    }

    fn call(&mut self, call: &'a CallExpr) -> Shape {
        let shapes: Vec<_> =
            call.target.as_deref().into_iter().chain(&call.args).map(|it| self.visit(it)).collect();
        let any = shapes.iter().copied().fold(Shape::SCALAR, Shape::either);
        let (cost, shape) = match (call.func_name.as_str(), shapes.as_slice()) {
            (operators::ADD, [left, right]) => {
                (left.bytes.saturating_add(right.bytes), left.concatenated(*right))
            }
            (operators::EQUALS | operators::NOT_EQUALS, [left, right]) => {
                (left.bytes.min(right.bytes), Shape::SCALAR)
            }
            (operators::IN, [_, container]) => (container.bytes, Shape::SCALAR),
            (
                operators::CONDITIONAL
                | operators::INDEX
                | operators::OPT_INDEX
                | operators::OPT_SELECT,
                _,
            ) => (any.text, any),
            ("string" | "bytes", _) => {
                (any.text, Shape { bytes: any.text, text: any.text, ..Shape::SCALAR })
            }
            ("matches", _) => (any.text.saturating_mul(MATCH), Shape::SCALAR),
            _ => (any.text, Shape::SCALAR),
        };
        self.spend(cost);
        shape
    }

    /// Estimates the cost of a CEL macro. Its accumulator counts as a scalar in each step, because
    /// `map` and `filter` append in place.
    fn comprehension(&mut self, macro_call: &'a ComprehensionExpr) -> Shape {
        let range = self.visit(&macro_call.iter_range);
        let before = std::mem::take(&mut self.cost);
        let item = Shape { bytes: range.element, ..range };
        self.locals.extend([
            (macro_call.iter_var.as_str(), item),
            (macro_call.accu_var.as_str(), Shape::SCALAR),
        ]);
        self.visit(&macro_call.loop_cond);
        let step = self.visit(&macro_call.loop_step);
        self.locals.truncate(self.locals.len() - 2);
        self.cost = self.cost.saturating_mul(range.items).saturating_add(before);
        self.spend(range.bytes);
        Shape {
            bytes: step.bytes.saturating_mul(range.items.max(1)),
            items: step.items.max(range.items),
            ..step
        }
    }
}
