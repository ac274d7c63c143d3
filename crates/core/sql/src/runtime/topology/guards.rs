//! Reports the records for which an expression of a continuous query fails.
//!
//! A stream's record is then dropped. A table's row cannot be, because the row that it replaces has
//! to be retracted, and it must later be retracted itself under whatever policy the query has then.
//! So a table's steps always compute NULL for a failure, and a branch beside them reports it.

use headwater_topology::Cause;
use headwater_topology::graph::{AnyRecord, Emitter, Flow};

use super::{Builder, row, with_formats};
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::eval::{FailedExpression, Program, check_all, fallible};
use crate::value::Row;

type Outcome = Result<(), headwater_topology::Error>;

pub(super) fn refuse(
    record: &AnyRecord,
    failed: &FailedExpression,
    out: &mut Emitter<'_, '_>,
) -> Outcome {
    out.refuse(record, failed.cause(), failed.to_string())
}

impl Builder {
    /// The records of a stream for which none of the expressions fails.
    pub(super) fn guard_stream<'a>(
        &mut self,
        stream: &Flow,
        exprs: impl IntoIterator<Item = &'a Expr>,
    ) -> Result<Flow> {
        let programs = fallible(exprs, &self.host)?;
        if programs.is_empty() {
            return Ok(stream.clone());
        }

        let guarded = self.graph.transform(stream, false, move |record, out| {
            match row(&record).map(|row| check_all(&programs, row)) {
                Some(Err(failed)) => refuse(&record, &failed, out),
                _ => out.emit(record),
            }
        });
        Ok(with_formats(guarded, None))
    }

    /// Reports each new row of a table for which one of the expressions fails.
    pub(super) fn guard_table<'a>(
        &mut self,
        table: &Flow,
        exprs: impl IntoIterator<Item = &'a Expr>,
    ) -> Result<()> {
        let exprs = Vec::from_iter(exprs);
        if !fallible(exprs.iter().copied(), &self.host)?.is_empty() {
            let updates = self.graph.to_stream(table);
            self.guard_stream(&updates, exprs)?;
        }
        Ok(())
    }

    /// Reports each new row of a table for which a new key fails or is too large.
    pub(super) fn guard_new_key(&mut self, table: &Flow, keys: &[Expr]) -> Result<()> {
        let (keys, limits) = (Program::all(keys, &self.host)?, self.limits);
        let updates = self.graph.to_stream(table);

        self.graph.transform(&updates, false, move |record, out| {
            let Some(row) = row(&record) else { return Ok(()) };
            if let Err(failed) = check_all(&keys, row) {
                return refuse(&record, &failed, out);
            }

            let key = Row::from_iter(keys.iter().map(|key| key.eval_without_effects(row)));
            limits.check_internal(&key, &[], &[]).or_else(|reason| {
                out.refuse(
                    &record,
                    Cause::Unwritable,
                    format!("Its new key is too large. {reason}"),
                )
            })
        });
        Ok(())
    }
}
