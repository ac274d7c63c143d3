//! Presents a subscription as a table with Materialize's columns.

use std::convert::Infallible;

use headwater_sql::postgres::from_text;
use headwater_sql::{Field, ResultRow, Row, Type, Value};

use super::position::MAX_DIGITS;
use super::{Batch, Subscription};
use crate::failure::Result;
use crate::transient::{Header, RowSink};

pub(crate) const POSITION_TYPE: Type = Type::Decimal { precision: MAX_DIGITS, scale: 0 };

/// The columns before those of the query.
pub(crate) fn leading_columns(position_type: Type, has_progress: bool) -> Vec<Field> {
    let progressed = has_progress.then(|| Field::new("mz_progressed", Type::Boolean));
    let position = Field::new("mz_timestamp", position_type);
    [position].into_iter().chain(progressed).chain([Field::new("mz_diff", Type::BigInt)]).collect()
}

impl Subscription {
    /// Writes to `output` until the subscription fails. `columns` are one of the subscription's lists.
    pub(crate) async fn write_table(
        mut self,
        (position_type, columns): (Type, Vec<Field>),
        output: &mut dyn RowSink,
    ) -> Result<Infallible> {
        let width = columns.len();
        let columns =
            &[leading_columns(position_type.clone(), self.sends_progress), columns].concat();
        let declared_types =
            &[vec![None; columns.len() - width], self.declared_types.clone()].concat();
        let header = Header {
            query_id: &self.id,
            columns,
            declared_types,
            key_columns: &[],
            is_live: true,
            select: None,
        };
        output.header(header).await;
        let warnings = std::mem::take(&mut self.warnings);
        if !output.warn_while_live(&|| warnings.clone()) {
            output.warn(warnings);
        }

        let value = |digits: &str| from_text(digits, &position_type).expect("a position fits");
        loop {
            let batch = self.next().await?;
            let Batch { position, removed, added, is_marked, .. } = batch;
            let (position, mark) = (value(position.as_str()), value(&position.mark()));

            let progressed = self.sends_progress.then_some(Value::Boolean(false));
            let change = |diff: i64, row: Row| {
                let leading = [position.clone()].into_iter().chain(progressed.clone());
                Row::from_iter(leading.chain([Value::BigInt(diff)]).chain(row))
            };
            let mark = (is_marked && self.sends_progress)
                .then(|| [vec![mark, Value::Boolean(true)], vec![Value::Null; 1 + width]].concat());

            let removed = removed.into_iter().map(|row| change(-1, row));
            let rows = removed.chain(added.into_iter().map(|row| change(1, row))).chain(mark);
            let rows = Vec::from_iter(rows.map(|values| ResultRow { values, tombstone: false }));
            output.rows(rows).await;
        }
    }
}
