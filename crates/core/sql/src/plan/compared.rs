//! Finds the times on which a query depends. If ksqlDB's dialect cuts those by which it identifies,
//! groups, joins or sorts rows to milliseconds, that changes more than their own digits.

use headwater_topology::Part;

use super::{Pipeline, Step};
use crate::collection::{Collection, CollectionKind, Column, ColumnRole};
use crate::dialect::Dialect;
use crate::expr::standard::may_have_microseconds;
use crate::expr::{Expr, Op};
use crate::types::Type;

/// The position of a column, followed by those of the struct fields below it.
type Path = Vec<usize>;

/// The source columns that a query compares unchanged, each with its topic.
#[derive(Default)]
pub(crate) struct ComparedColumns {
    paths: Vec<(String, Path)>,
}

/// The functions whose result does not depend on the microseconds of their arguments. Those of ksqlDB
/// take milliseconds by definition.
const COARSE: &[&str] = &["COUNT", "DATE_TRUNC", "TIMESTAMP_DIFFERENCE", "UNIX_TIMESTAMP"];

fn path_of(expr: &Expr) -> Option<Path> {
    match expr.op {
        Op::Column(index, _) => Some(vec![index]),
        Op::Field(index) => Some([path_of(&expr.args[0])?, vec![index]].concat()),
        _ => None,
    }
}

impl Step {
    /// The positions of the columns that a step reads. For a join they refer to the joined row.
    pub fn columns_read(&self) -> Vec<usize> {
        let exprs: Vec<&Expr> = match self {
            Step::Filter(condition) => vec![condition],
            Step::Explode(exprs) | Step::PartitionBy { keys: exprs, .. } | Step::Project(exprs) => {
                exprs.iter().collect()
            }
            Step::Repartition { keys, .. } => keys.iter().flatten().collect(),
            // Any condition that filters a table also appears in the later filter step, and the other
            // steps read the result of a projection.
            Step::View(_)
            | Step::ToTable
            | Step::ToFilteredTable(_)
            | Step::Rank(_)
            | Step::RepartitionTable(_) => Vec::new(),
            Step::Join(join) => {
                let right = join.right_keys.iter().flat_map(Expr::columns);
                let left = join.left_keys.iter().chain(join.condition()).flat_map(Expr::columns);
                return left.chain(right.map(|index| index + join.left_width)).collect();
            }
            Step::Aggregate(aggregate) => aggregate.keys.iter().chain(&aggregate.calls).collect(),
        };
        exprs.into_iter().flat_map(Expr::columns).collect()
    }
}

/// Collects the columns and fields with times on whose microseconds an expression depends.
fn find_exact_times(expr: &Expr, found: &mut Vec<Path>) {
    if let Some(path) = path_of(expr) {
        return found.extend(expr.ty.has_time().then_some(path));
    }

    let is_coarse = expr.is_call_of(COARSE)
        || expr.is_call_of(&["FORMAT_TIME", "FORMAT_TIMESTAMP"])
            && !may_have_microseconds(&expr.args[1])
        || expr.op == Op::IsNull
        || expr.op == Op::Cast && expr.ty == Type::Date;
    let args = expr.args.iter().filter(|arg| !is_coarse || path_of(arg).is_none());
    args.for_each(|arg| find_exact_times(arg, found));
}

fn includes(paths: &[(String, Path)], source: &Collection, part: Part, path: &[usize]) -> bool {
    let mut in_row = path.to_vec();
    if part == Part::Key {
        in_row[0] += source.fields(Part::Value).len();
    }
    paths.iter().any(|(topic, it)| *topic == source.topic && in_row.starts_with(it))
}

impl ComparedColumns {
    /// The times on whose microseconds the result of a query can depend.
    pub fn exact_times(pipeline: &Pipeline) -> ComparedColumns {
        let mut paths = Vec::new();
        for step in &pipeline.steps {
            if let Step::Join(join) = step {
                let right = join.right_keys.iter().map(|key| key.shifted(join.left_width));
                right.for_each(|key| find_exact_times(&key, &mut paths));
                let others = join.left_keys.iter().chain(join.condition());
                others.for_each(|expr| find_exact_times(expr, &mut paths));
                continue;
            }

            let exprs = step.values().into_iter().chain(step.condition());
            exprs.for_each(|expr| find_exact_times(expr, &mut paths));
            if matches!(step, Step::Project(_) | Step::Aggregate(_)) {
                break;
            }
        }

        let joined = pipeline.joins().map(|join| (&join.right, join.left_width));
        let mut columns = ComparedColumns::default();
        for (Pipeline { source, used, .. }, offset) in joined.chain([(pipeline, 0)]) {
            for path in paths.iter().filter(|it| (offset..offset + used.len()).contains(&it[0])) {
                let own = [&[path[0] - offset], &path[1..]].concat();
                columns.paths.push((source.topic.clone(), own));
            }
        }
        columns
    }

    /// Whether any time of `source` is among the columns, as one in a table's key always is.
    pub fn is_of(&self, source: &Collection) -> bool {
        let is_time_key = |it: &Column| it.role == ColumnRole::Key && it.ty.has_time();
        source.kind == CollectionKind::Table && source.columns.iter().any(is_time_key)
            || self.paths.iter().any(|(topic, _)| *topic == source.topic)
    }

    /// `sorted` has the result columns of an ORDER BY. Returns `None` if the dialect cuts no times.
    pub fn of(
        pipeline: &Pipeline,
        sorted: std::ops::Range<usize>,
        dialect: Dialect,
    ) -> Option<ComparedColumns> {
        (dialect == Dialect::Ksqldb).then(|| {
            let mut columns = ComparedColumns::default();
            columns.trace(pipeline, sorted.map(|index| vec![index]).collect());
            columns
        })
    }

    /// Follows the compared `paths` of a pipeline's result back to its sources.
    fn trace(&mut self, pipeline: &Pipeline, mut paths: Vec<Path>) {
        for step in pipeline.steps.iter().rev() {
            match step {
                Step::Project(columns) => {
                    let origin = |path: &Path| {
                        Some([&path_of(columns.get(path[0])?)?[..], &path[1..]].concat())
                    };
                    paths = paths.iter().filter_map(origin).collect();
                }
                Step::Aggregate(aggregate) => {
                    let calls = aggregate.calls.iter();
                    let sorted = calls.filter(|it| it.is_call_of(&["MAX_BY", "MIN_BY"]));
                    let compared = aggregate.keys.iter().chain(sorted.map(|it| &it.args[1]));
                    paths = compared.filter_map(path_of).collect();
                }
                Step::Rank(rank) => {
                    paths.extend((0..rank.partition_count + rank.order.len()).map(|it| vec![it]));
                }
                Step::PartitionBy { keys, .. } => paths.extend(keys.iter().filter_map(path_of)),
                Step::Join(join) => {
                    let mut right: Vec<_> =
                        paths.extract_if(.., |path| path[0] >= join.left_width).collect();
                    right.iter_mut().for_each(|path| path[0] -= join.left_width);
                    right.extend(join.right_keys.iter().filter_map(path_of));
                    self.trace(&join.right, right);

                    paths.extend(join.left_keys.iter().filter_map(path_of));
                }
                _ => {}
            }
        }

        self.paths.extend(paths.into_iter().map(|path| (pipeline.source.topic.clone(), path)));
    }

    /// Whether the field at `path` of a source's key or value is compared.
    pub fn contains(&self, source: &Collection, part: Part, path: &[usize]) -> bool {
        part == Part::Key && source.kind == CollectionKind::Table
            || includes(&self.paths, source, part, path)
    }
}
