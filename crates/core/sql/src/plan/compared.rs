//! Finds the times by which a query identifies, groups, joins or sorts rows. Cutting those to
//! milliseconds changes more than their own digits.

use headwater_topology::Part;

use super::{Pipeline, Step};
use crate::collection::{Collection, CollectionKind};
use crate::expr::{Expr, Op};

/// The position of a column, followed by those of the struct fields below it.
type Path = Vec<usize>;

/// The source columns that a query compares unchanged, each with its topic.
#[derive(Default)]
pub(crate) struct ComparedColumns(Vec<(String, Path)>);

fn path_of(expr: &Expr) -> Option<Path> {
    match expr.op {
        Op::Column(index, _) => Some(vec![index]),
        Op::Field(index) => Some([path_of(&expr.args[0])?, vec![index]].concat()),
        _ => None,
    }
}

impl ComparedColumns {
    /// `sorted` has the result columns of an ORDER BY.
    pub fn of(pipeline: &Pipeline, sorted: std::ops::Range<usize>) -> ComparedColumns {
        let mut columns = ComparedColumns::default();
        columns.trace(pipeline, sorted.map(|index| vec![index]).collect());
        columns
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

        self.0.extend(paths.into_iter().map(|path| (pipeline.source.topic.clone(), path)));
    }

    /// Whether the field at `path` of a source's key or value is compared.
    pub fn contains(&self, source: &Collection, part: Part, path: &[usize]) -> bool {
        let mut in_row = path.to_vec();
        if part == Part::Key {
            in_row[0] += source.fields(Part::Value).len();
        }

        part == Part::Key && source.kind == CollectionKind::Table
            || self.0.iter().any(|(topic, it)| *topic == source.topic && in_row.starts_with(it))
    }
}
