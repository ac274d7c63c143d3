//! Runs a SELECT that only filters and projects on single records, in the form of a copy.
//!
//! Decoding is separate from the rest, so that many queries can share it.

use std::borrow::Cow;
use std::sync::Arc;

use super::copied::RowKeys;
use super::operators::pipeline::failure;
use crate::error::{Error, ErrorKind, Result};
use crate::expr::Expr;
use crate::expr::eval::Program;
use crate::format::{Format, FormatSpec};
use crate::host::Host;
use crate::plan::Pipeline;
use crate::plan::view::{Operator, View};
use crate::planner::Select;
use crate::value::{Row, Value};

enum Stage {
    Filter(Program),
    Project(Vec<Program>),
}

pub struct RowQuery {
    stages: Vec<Stage>,
    /// Equal for two queries that compute the same results from the same records.
    pub identity: String,
    pub input: RowInput,
    /// The query selects only rows whose [`RowReader::index_key`] is one of these.
    pub index_keys: Vec<Row>,
}

/// What a query needs of each record. Queries with equal inputs can share a [`RowReader`].
#[derive(Clone, PartialEq)]
pub struct RowInput {
    pipeline: Pipeline,
    indexed_columns: Vec<usize>,
}

pub struct RowReader {
    rows: RowKeys,
    pub input: RowInput,
}

fn evaluate(program: &Program, row: &[Value]) -> Result<Value> {
    program.try_eval(row).map_err(|error| failure(program, error))
}

/// Two integers of different widths are unequal as values.
fn index_key<'a>(values: impl Iterator<Item = &'a Value>) -> Row {
    let widened = |value: &Value| match value {
        Value::Integer(number) => Value::BigInt((*number).into()),
        value => value.clone(),
    };
    values.map(widened).collect()
}

/// Describes a query without the columns that it does not use, so that its relation can gain some.
fn identity(select: &Select, view: &View) -> serde_json::Result<String> {
    let Pipeline { source, used, .. } = &select.pipeline;
    let FormatSpec { format, unwrapped, .. } = source.value_format;
    // Earlier records of another format are read by the positions of all columns.
    let is_by_name =
        matches!(format, Format::Json | Format::JsonSr | Format::Avro | Format::Protobuf);
    let counts = |index: usize| !is_by_name || used.get(index) != Some(&false);

    // The pseudo columns follow the others, and have no declaration.
    let columns = source.row_columns();
    let counted = Vec::from_iter((0..used.len()).filter(|index| counts(*index)));
    let declared = |&index: &usize| columns.get(index).ok_or_else(|| index - columns.len());

    let (mut stages, mut reads_input) = (Vec::new(), true);
    for operator in &view.operators[1..] {
        let moved = |expr: &Expr| {
            let rank = |index| counted.binary_search(&index).ok().filter(|_| reads_input);
            expr.moved(rank).unwrap_or_else(|| expr.clone())
        };
        let is_filter = matches!(operator, Operator::Filter(..));
        stages.push((is_filter, Vec::from_iter(operator.exprs().into_iter().map(moved))));
        reads_input &= is_filter;
    }

    let input = (source.kind, format, unwrapped, Vec::from_iter(counted.iter().map(declared)));
    serde_json::to_string(&(input, stages, select.postgres_columns()))
}

impl RowQuery {
    /// Refuses a query that needs more than one row for a row of its result. `text` is its SQL.
    pub fn new(select: &Select, text: &str, host: &Arc<dyn Host>) -> Result<RowQuery> {
        let view = select.row_by_row(text)?;
        let stages = view.operators[1..].iter().map(|operator| match operator {
            Operator::Filter(_, condition) => Program::new(condition, host).map(Stage::Filter),
            Operator::Project(_, columns) => Program::all(columns, host).map(Stage::Project),
            _ => unreachable!("the query only filters and projects"),
        });

        let identity = identity(select, view)
            .map_err(|error| Error::from_cause(ErrorKind::Statement, error))?;
        let pipeline = Pipeline { steps: Vec::new(), ..view.checked_input(&select.pipeline) };
        let (indexed_columns, keys) = select.listed_values(host);

        Ok(RowQuery {
            stages: stages.collect::<Result<_>>()?,
            identity,
            input: RowInput { pipeline, indexed_columns },
            index_keys: keys.iter().map(|key| index_key(key.iter())).collect(),
        })
    }

    /// The result for a row of [`RowReader::read`]; `None` if a filter rejects it.
    pub fn apply(&self, row: &[Value]) -> Result<Option<Row>> {
        let mut row = Cow::Borrowed(row);
        for stage in &self.stages {
            match stage {
                Stage::Filter(condition) if evaluate(condition, &row)?.as_bool() != Some(true) => {
                    return Ok(None);
                }
                Stage::Filter(_) => {}
                Stage::Project(columns) => {
                    row = columns
                        .iter()
                        .map(|it| evaluate(it, &row))
                        .collect::<Result<Row>>()?
                        .into();
                }
            }
        }
        Ok(Some(row.into_owned()))
    }
}

impl RowReader {
    pub fn new(input: RowInput, host: &Arc<dyn Host>) -> Result<RowReader> {
        Ok(RowReader { rows: RowKeys::of(&input.pipeline, host)?, input })
    }

    /// The row of a copied record, if it has one.
    pub fn read(&self, partition: usize, record: &[u8]) -> Result<Option<Row>> {
        self.rows.require_row(partition as i32, record)
    }

    pub fn index_key(&self, row: &[Value]) -> Row {
        index_key(self.input.indexed_columns.iter().map(|index| &row[*index]))
    }
}
