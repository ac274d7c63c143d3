//! Checks that a SELECT computes each row of its result from one input row, as SUBSCRIBE needs.

use std::sync::Arc;

use super::lookup::{Column, has_one_encoding};
use crate::collection::CollectionKind;
use crate::error::{Condition, Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::TEXTUAL;
use crate::host::Host;
use crate::plan::view::{Operator, View};
use crate::planner::Select;
use crate::planner::bounds::combinations;
use crate::value::Row;

impl Select {
    /// The plan, if its operators read one relation and then only filter and project. `text` is the
    /// query, which a refusal proposes as a view.
    pub(crate) fn row_by_row(&self, text: &str) -> Result<&View> {
        let refusal = |message| Error::new(message).with_cause(Condition::Unsupported);
        let is_row_by_row = |view: &&View| {
            let is_plain =
                |it: &Operator| matches!(it, Operator::Filter(..) | Operator::Project(..));
            matches!(&view.operators[..], [Operator::Read(0), rest @ ..] if rest.iter().all(is_plain))
                && self.limit.is_none()
                && self.offset == 0
                && !self.has_planning_time
        };

        let Some(view) = self.pipeline.view().filter(is_row_by_row) else {
            let remedy = match self.pipeline.all().any(|input| input.source.window.is_some()) {
                true => "No view can read windows, so do the rest in the client.".to_owned(),
                false => format!(
                    "Subscribe to a view that does the rest, and leave any parameters to the \
                     subscription: CREATE MATERIALIZED VIEW name AS {text}"
                ),
            };
            return Err(refusal(format!(
                "SUBSCRIBE can only filter and project one table, view or stream, without LIMIT \
                 and the current time. {remedy}"
            )));
        };
        let source = &self.pipeline.source;
        if !self.order.is_empty() {
            Err(refusal("The changes of a subscription have no order. Remove ORDER BY.".to_owned()))
        } else if source.kind == CollectionKind::Stream && source.statement.is_empty() {
            Err(refusal(format!(
                "SUBSCRIBE cannot follow the topic {}, whose columns can change with each record. \
                 Declare them with CREATE STREAM.",
                source.topic
            )))
        } else {
            Ok(view)
        }
    }

    /// The columns of the input for which the first filter lists values, and all their combinations.
    /// Without such a column, that is the one empty combination.
    pub(crate) fn listed_values(&self, host: &Arc<dyn Host>) -> (Vec<usize>, Vec<Row>) {
        let listed = || {
            let condition = Operator::filter_of(&self.pipeline.view()?.operators, 0)?;
            let of_column = |index| {
                let value = condition.find(&|it: &Expr| it.as_column() == Some(index))?;
                let is_exact = has_one_encoding(&value.ty) || TEXTUAL.contains(&value.ty);
                Some((index, Column { value, host }.values(condition).filter(|_| is_exact)?))
            };

            let (columns, values): (Vec<_>, Vec<_>) =
                (0..self.pipeline.used.len()).filter_map(of_column).unzip();
            Some((columns, combinations(values.into_iter().map(Some))?))
        };
        listed().unwrap_or_else(|| (Vec::new(), vec![Row::new()]))
    }
}
