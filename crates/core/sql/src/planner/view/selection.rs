//! Expresses the filters and projections that follow a Read in the columns of its input, so that
//! they can be matched with an index.

use super::types::all_of;
use crate::ast::Direction;
use crate::expr::{Expr, Op};
use crate::plan::view::Operator;

/// A larger expression is not followed, because nested projections can multiply its size.
const MAX_COLUMN_NODES: usize = 16;

/// Which rows of one input a query needs.
pub(super) struct Selection {
    /// A condition that they all satisfy.
    pub condition: Option<Expr>,
    /// Set if the query returns the first of the rows that satisfy the condition.
    pub first_rows: Option<FirstRows>,
}

#[derive(Clone)]
pub(super) struct FirstRows {
    /// LIMIT plus OFFSET.
    pub count: u64,
    pub order: Vec<(Expr, Direction)>,
}

/// The columns of an operator's rows; `None` for the input's own.
struct Columns(Option<Vec<Option<Expr>>>);

impl Columns {
    fn inlined(&self, expr: &Expr) -> Option<Expr> {
        let Some(columns) = &self.0 else { return Some(expr.clone()) };
        let mut column =
            |part: &Expr| part.as_column().map(|at| columns[at].clone().ok_or(())).transpose();
        expr.rewrite(&mut column).ok()
    }
}

impl Selection {
    /// `read` is the only operator that reads the input. `first_rows` is about the rows of the last
    /// operator.
    pub fn of(operators: &[Operator], read: usize, first_rows: Option<&FirstRows>) -> Selection {
        let mut columns = Columns(None);
        let mut conditions = Vec::new();
        let mut is_whole_query = read == 0;

        for (index, operator) in operators.iter().enumerate().skip(read + 1) {
            match operator {
                Operator::Filter(input, condition) if input + 1 == index => {
                    let is_conjunction = condition.op == Op::And;
                    let parts = if is_conjunction {
                        &condition.args
                    } else {
                        std::slice::from_ref(condition)
                    };
                    for part in parts.iter().map(|part| columns.inlined(part)) {
                        is_whole_query &= part.is_some();
                        conditions.extend(part);
                    }
                }
                Operator::Project(input, exprs) if input + 1 == index => {
                    let small = |expr| {
                        columns.inlined(expr).filter(|it| it.node_count() <= MAX_COLUMN_NODES)
                    };
                    columns = Columns(Some(exprs.iter().map(small).collect()));
                }
                _ => {
                    is_whole_query = false;
                    break;
                }
            }
        }

        let first_rows = first_rows.filter(|_| is_whole_query).and_then(|rows| {
            let order = rows.order.iter().map(|(key, it)| Some((columns.inlined(key)?, *it)));
            Some(FirstRows { count: rows.count, order: order.collect::<Option<_>>()? })
        });
        Selection { condition: all_of(conditions), first_rows }
    }
}
