//! Evaluates an expression for a batch of rows, one operator at a time.
//!
//! An operand of AND, OR or CASE is computed at least for the rows for which the evaluator would
//! reach it. If anything fails, the evaluator takes the rows one by one, and so remains the only
//! source of errors.

#[cfg(test)]
mod tests;

use headwater_columns::{Batch, Builder, Column, KeyTable, Kind as ColumnKind, Truths};

use super::{Deferral, Frame, Kind, Node, Program};
use crate::ast::Comparison;
use crate::builtins::Bound;
use crate::datums;
use crate::error::ValueError;
use crate::expr::postgres::Kernel;
use crate::host::Host;
use crate::value::{Row, Value};

/// A computed column ends with the row at which it exceeds this size.
const MAX_COLUMN_BYTES: usize = 8 << 20;
/// A function's arguments count as repetitive if half of this many rows repeat earlier ones.
const SAMPLE_ROWS: usize = 256;

/// Some rows of a batch.
#[derive(Clone, Copy)]
struct Rows<'a> {
    batch: &'a Batch,
    /// `None` for all.
    selected: Option<&'a [u32]>,
    host: &'a dyn Host,
}

impl Rows<'_> {
    fn len(self) -> usize {
        self.selected.map_or(self.batch.len, <[u32]>::len)
    }

    fn column(self, index: usize) -> Column {
        let column = &self.batch.columns[index];
        self.selected.map_or_else(|| column.clone(), |rows| column.take(rows))
    }

    /// Computes something for those of the rows that have these positions among them.
    fn narrowed<T>(self, positions: &[u32], compute: impl FnOnce(Rows<'_>) -> T) -> T {
        let Some(rows) = self.selected else {
            return compute(Rows { selected: Some(positions), ..self });
        };
        let selected = Vec::from_iter(positions.iter().map(|at| rows[*at as usize]));
        compute(Rows { selected: Some(&selected), ..self })
    }
}

/// Collects the results of `compute` until one is missing, or they are too large.
fn collected(len: usize, mut compute: impl FnMut(usize) -> Option<Value>) -> Column {
    let (mut results, mut previous) = (Builder::default(), Value::Null);
    for value in (0..len).map_while(&mut compute) {
        datums::push_after(&mut results, &previous, &value);
        previous = value;
        if results.byte_size() > MAX_COLUMN_BYTES {
            break;
        }
    }
    results.finish()
}

impl Program {
    fn all_of<'a>(&'a self, batch: &'a Batch) -> Rows<'a> {
        Rows { batch, selected: None, host: &*self.host }
    }

    /// The values for the first rows of a batch, and the error of the next row if that has one.
    /// Otherwise they are fewer than the rows only if they are large.
    pub fn eval_batch(&self, batch: &Batch) -> (Column, Option<ValueError>) {
        let (rows, mut failure) = (self.all_of(batch), None);
        let values = self.root.column(rows).unwrap_or_else(|| {
            self.root.by_rows(rows, |row| self.try_eval(row).map_err(|it| failure = Some(it)).ok())
        });
        (values, failure)
    }

    /// The rows of a batch for which a condition is true, up to the first for which it fails.
    pub fn filter_batch(&self, batch: &Batch) -> (Vec<u32>, Option<(usize, ValueError)>) {
        if let Some(truths) = self.root.truths(self.all_of(batch)) {
            return (truths.true_rows(), None);
        }

        let mut accepted = Vec::new();
        for index in 0..batch.len {
            match self.try_eval(&datums::row(batch, index)) {
                Ok(value) => {
                    accepted.extend((value.as_bool() == Some(true)).then_some(index as u32))
                }
                Err(error) => return (accepted, Some((index, error))),
            }
        }
        (accepted, None)
    }
}

fn comparison(operator: Comparison) -> headwater_columns::Comparison {
    use headwater_columns::Comparison as To;
    match operator {
        Comparison::Equal => To::Equal,
        Comparison::NotEqual | Comparison::Distinct => To::NotEqual,
        Comparison::Less => To::Less,
        Comparison::LessOrEqual => To::LessOrEqual,
        Comparison::Greater => To::Greater,
        Comparison::GreaterOrEqual => To::GreaterOrEqual,
    }
}

impl Node {
    fn list_columns(&self, columns: &mut Vec<usize>) {
        match self.kind {
            Kind::Column(index) if !columns.contains(&index) => columns.push(index),
            _ => self.args.iter().for_each(|arg| arg.list_columns(columns)),
        }
    }

    /// Passes each row to `eval`, with the values that this expression reads.
    fn by_rows(&self, rows: Rows<'_>, mut eval: impl FnMut(&[Value]) -> Option<Value>) -> Column {
        let mut read = Vec::new();
        self.list_columns(&mut read);
        let mut row = vec![Value::Null; rows.batch.columns.len()];
        let reader = |at: usize| datums::Reader::new(&rows.batch.columns[at], at);
        let mut readers = Vec::from_iter(read.into_iter().map(reader));

        collected(rows.len(), |position| {
            let index = rows.selected.map_or(position, |rows| rows[position] as usize);
            readers.iter_mut().for_each(|reader| reader.read(index, &mut row));
            eval(&row)
        })
    }

    fn evaluated(&self, rows: Rows<'_>) -> Option<Column> {
        let values = self.by_rows(rows, |row| {
            let mut frame = Frame::default();
            let value = self.eval(row, &mut frame);
            (frame.failure.is_none() && !frame.has_overflowed).then_some(value)
        });
        (values.len() == rows.len()).then_some(values)
    }

    /// `None` if a row may fail, or if the values are too large.
    fn column(&self, rows: Rows<'_>) -> Option<Column> {
        match &self.kind {
            Kind::Constant(value) => Some(datums::repeated(value, rows.len())),
            Kind::Column(index) => Some(rows.column(*index)),
            Kind::Order(_)
            | Kind::Member(_)
            | Kind::Not
            | Kind::IsNull
            | Kind::Junction(_)
            | Kind::Conditions => Some(self.truths(rows)?.to_column()),
            Kind::Deferred(deferral) => {
                self.without_failures(*deferral, rows).or_else(|| self.evaluated(rows))
            }
            Kind::Case { has_operand: false } => self.branches(rows),
            Kind::Call { body, takes_nulls, kernel: Some(kernel), .. } => {
                self.applied(*kernel, (body, *takes_nulls), rows)
            }
            _ => self.evaluated(rows),
        }
    }

    fn without_failures(&self, deferral: Deferral, rows: Rows<'_>) -> Option<Column> {
        let values = self.args[0].column(rows)?;
        match deferral {
            Deferral::OrElse => Some(values),
            Deferral::Failure => Some(Column::null(rows.len())),
            Deferral::OrFail => {
                (self.args[1].column(rows)?.kind() == ColumnKind::Null).then_some(values)
            }
        }
    }

    fn truths(&self, rows: Rows<'_>) -> Option<Truths> {
        let arg = |index: usize| self.args[index].column(rows);
        let by_kernel = match &self.kind {
            Kind::Not => return self.args[0].truths(rows).map(Truths::negated),
            Kind::IsNull => return Some(Truths::is_null(&arg(0)?)),
            Kind::Junction(is_or) => return self.junction(*is_or, rows),
            Kind::Conditions => return self.junction(false, rows),
            Kind::Order(operator) => Truths::compare(comparison(*operator), &arg(0)?, &arg(1)?),
            Kind::Member(list) if list.len() <= rows.len() => {
                Truths::is_member(&arg(0)?, &datums::column(list))
            }
            Kind::Member(_) => None,
            _ => return Truths::of_column(&self.column(rows)?),
        };
        by_kernel.or_else(|| Truths::of_column(&self.evaluated(rows)?))
    }

    /// Whether it costs less to compute for all rows than to select some first. It cannot fail.
    fn is_plain_test(&self) -> bool {
        let is_plain = |arg: &Node| matches!(arg.kind, Kind::Column(_) | Kind::Constant(_));
        matches!(self.kind, Kind::Order(_) | Kind::IsNull) && self.args.iter().all(is_plain)
    }

    /// OR is computed as the negated AND of its negated operands.
    fn junction(&self, is_or: bool, rows: Rows<'_>) -> Option<Truths> {
        let signed = |truths: Truths| match self.kind {
            Kind::Conditions => truths.with_null_as_false(),
            _ if is_or => truths.negated(),
            _ => truths,
        };
        let mut all = signed(self.args[0].truths(rows)?);

        for arg in &self.args[1..] {
            let next = match all.false_count() {
                decided if decided == rows.len() => break,
                decided if decided == 0 || arg.is_plain_test() && decided < rows.len() / 4 * 3 => {
                    arg.truths(rows)?
                }
                _ => {
                    let open = all.undenied_rows();
                    rows.narrowed(&open, |rows| arg.truths(rows))?.spread(&open, rows.len())
                }
            };
            all = all.and(&signed(next));
        }
        Some(signed(all))
    }

    fn branches(&self, rows: Rows<'_>) -> Option<Column> {
        let (mut open, mut parts) = (Vec::from_iter(0..rows.len() as u32), Vec::new());
        let mut bytes = 0;
        for branch in self.args.chunks(2) {
            let chosen;
            (chosen, open) = match branch {
                _ if open.is_empty() => break,
                [when, _] => rows.narrowed(&open, |rows| when.truths(rows))?.partition(&open),
                _ => (open, Vec::new()),
            };

            let result = branch.last().expect("a branch has a result");
            if chosen.len() == rows.len() {
                return result.column(rows);
            } else if !chosen.is_empty() {
                let values = rows.narrowed(&chosen, |rows| result.column(rows))?;
                bytes += values.byte_size();
                parts.push((chosen, values));
            }
        }
        (bytes <= MAX_COLUMN_BYTES).then(|| Column::merged(&parts, rows.len()))
    }

    /// Calls a function of PostgreSQL, whose result depends only on its arguments.
    fn applied(&self, kernel: Kernel, body: (&Bound, bool), rows: Rows<'_>) -> Option<Column> {
        let mut columns = Vec::with_capacity(self.args.len());
        for arg in &self.args {
            columns.push(arg.column(rows)?);
        }
        if let Some(results) = kernel.apply(&columns, |index| self.args[index].constant()) {
            return Some(results);
        }

        let varying = columns.into_iter().zip(&self.args).filter(|(_, it)| it.constant().is_none());
        let varying =
            Batch { columns: varying.map(|(column, _)| column).collect(), len: rows.len() };
        match distinct_rows(&varying, rows.host) {
            Some((distinct, ids)) => Some(self.called(body, &distinct)?.take(&ids)),
            None => self.called(body, &varying),
        }
    }

    /// `varying` has the arguments that are not constants.
    fn called(&self, (body, takes_nulls): (&Bound, bool), varying: &Batch) -> Option<Column> {
        let mut args: Row = self.args.iter().map(|it| it.constant().cloned().into()).collect();
        let places = (0..args.len()).filter(|at| self.args[*at].constant().is_none());
        let readers = varying.columns.iter().zip(places);
        let mut readers = Vec::from_iter(readers.map(|(it, at)| datums::Reader::new(it, at)));

        let results = collected(varying.len, |row| {
            readers.iter_mut().for_each(|reader| reader.read(row, &mut args));
            let is_null = !takes_nulls && args.iter().any(Value::is_null);
            if is_null { Some(Value::Null) } else { body(&args).ok() }
        });
        (results.len() == varying.len).then_some(results)
    }
}

/// The distinct rows of a batch and each row's place among them, if many are repeated. Equal
/// doubles can have different results, and so can equal decimals unless they have one kind.
fn distinct_rows(batch: &Batch, host: &dyn Host) -> Option<(Batch, Vec<u32>)> {
    let has_one_form = |it: &Column| {
        it.kind().is_whole() || matches!(it.kind(), ColumnKind::Text | ColumnKind::Decimal { .. })
    };
    if batch.len < SAMPLE_ROWS || !batch.columns.iter().all(has_one_form) {
        return None;
    }

    let mut keys = KeyTable::new(batch.columns.len(), host.random());
    let mut ids = keys.insert(&batch.slice(0..SAMPLE_ROWS));
    (keys.len() <= SAMPLE_ROWS / 2).then(|| {
        ids.extend(keys.insert(&batch.slice(SAMPLE_ROWS..batch.len)));
        (keys.take_keys(), ids)
    })
}
