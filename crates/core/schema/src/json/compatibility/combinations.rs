//! The rules for `allOf`, `anyOf`, `oneOf` and lists of types.
//!
//! Two combined schemas (such as `oneOf`) are compatible if each subschema in the shorter list can
//! be paired with a distinct compatible subschema in the other list, in any order. This is computed
//! as a bipartite matching.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::report::{Entry, Problem, Step};
use super::{Comparison, Entries, Outcome};
use crate::incompatibility::Pair;
use crate::json::{Combinator, NodeId, Shape};
use crate::limits::Exhausted;

impl<'a> Comparison<'a> {
    /// If only one of the two schemas is an `allOf`, `anyOf` or `oneOf`: whether a single subschema
    /// proves compatibility, either one of the reader's alternatives or one of the writer's `allOf`
    /// parts.
    pub(super) fn fits_through_one_subschema(
        &mut self,
        ids: Pair<NodeId>,
    ) -> Result<bool, Exhausted> {
        let nodes = self.nodes(ids);
        let (subschemas, is_readers) = match (&nodes.reader.shape, &nodes.writer.shape) {
            (Shape::Combined(..), Shape::Combined(..)) => return Ok(false),
            (Shape::Combined(combinator, list), _)
                if list.len() == 1 || *combinator != Combinator::All =>
            {
                (list, true)
            }
            (_, Shape::Combined(combinator, list))
                if list.len() == 1 || *combinator == Combinator::All =>
            {
                (list, false)
            }
            _ => return Ok(false),
        };

        for &id in subschemas {
            if self
                .compare(if is_readers {
                    Pair { reader: id, ..ids }
                } else {
                    Pair { writer: id, ..ids }
                })?
                .is_none()
            {
                return Ok(true);
            }
        }

        Ok(false)
    }

    pub(super) fn combinations(
        &mut self,
        combinators: Pair<Combinator>,
        lists: Pair<&'a [NodeId]>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        let counts = lists.map(<[NodeId]>::len);
        let problem = Problem::Combination(combinators.map(Combinator::keyword).zip(counts));

        let is_comparable = combinators.reader == combinators.writer
            || combinators.reader == Combinator::Any
            || counts.writer == 1 && (counts.reader == 1 || combinators.reader == Combinator::One)
            || counts.reader == 1 && combinators.writer == Combinator::All;
        if !is_comparable {
            found.push(Entry::at(Step::Here, "COMBINED_TYPE_CHANGED", problem));
            return Ok(());
        }

        if counts.reader > counts.writer && combinators.reader == Combinator::All {
            found.push(Entry::at(Step::Here, "PRODUCT_TYPE_EXTENDED", problem));
        } else if counts.reader < counts.writer && combinators.writer != Combinator::All {
            found.push(Entry::at(Step::Here, "SUM_TYPE_NARROWED", problem));
        }

        self.budget.spend(counts.reader + counts.writer)?;
        let mut matching = Matching::new(lists);
        for row in 0..matching.rows.len() {
            if !matching.add(row, self)? {
                let cause = matching.closest(row, self)?;
                found.push(Entry::at(
                    Step::Here,
                    "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                    Problem::NoPartner(cause),
                ));
                break;
            }
        }

        Ok(())
    }
}

/// A bipartite matching of the shorter list of subschemas (rows) into the other (columns). Pairs
/// are compared only when needed, so lists in the same order take linear time.
struct Matching<'a> {
    rows: &'a [NodeId],
    columns: &'a [NodeId],
    rows_are_writers: bool,
    outcomes: BTreeMap<(usize, usize), Outcome>,
    row_of_column: Vec<Option<usize>>,
    column_of_row: Vec<Option<usize>>,
    free_columns: BTreeSet<usize>,
}

impl<'a> Matching<'a> {
    fn new(lists: Pair<&'a [NodeId]>) -> Self {
        let rows_are_writers = lists.writer.len() <= lists.reader.len();
        let Pair { writer: rows, reader: columns } =
            if rows_are_writers { lists } else { lists.swapped() };
        Self {
            rows,
            columns,
            rows_are_writers,
            outcomes: BTreeMap::new(),
            row_of_column: vec![None; columns.len()],
            column_of_row: vec![None; rows.len()],
            free_columns: (0..columns.len()).collect(),
        }
    }

    fn ids(&self, row: usize, column: usize) -> Pair<NodeId> {
        let ids = Pair { writer: self.rows[row], reader: self.columns[column] };
        if self.rows_are_writers { ids } else { ids.swapped() }
    }

    fn outcome(
        &mut self,
        row: usize,
        column: usize,
        comparison: &mut Comparison<'_>,
    ) -> Result<Outcome, Exhausted> {
        comparison.budget.spend(2)?;
        if let Some(outcome) = self.outcomes.get(&(row, column)) {
            return Ok(*outcome);
        }
        let outcome = comparison.compare(self.ids(row, column))?;
        self.outcomes.insert((row, column), outcome);
        Ok(outcome)
    }

    /// Matches the subschema `start` with a compatible one of the other schema, and reassigns
    /// earlier matches if needed.
    fn add(&mut self, start: usize, comparison: &mut Comparison<'_>) -> Result<bool, Exhausted> {
        // Breadth-first search for an augmenting path in the bipartite matching. `reached_from`
        // maps each visited column to the row from which it was reached.
        let mut reached_from = BTreeMap::new();
        let mut queue = VecDeque::from([start]);

        while let Some(row) = queue.pop_front() {
            if let Some(column) = self.free_partner(row, comparison)? {
                reached_from.insert(column, row);
                self.free_columns.remove(&column);
                let mut next = Some(column);
                while let Some(column) = next {
                    let row = reached_from[&column];
                    self.row_of_column[column] = Some(row);
                    next = self.column_of_row[row].replace(column);
                }
                return Ok(true);
            }

            comparison.budget.spend(self.columns.len())?;
            for column in 0..self.columns.len() {
                if let Some(holder) = self.row_of_column[column]
                    && !reached_from.contains_key(&column)
                    && self.outcome(row, column, comparison)?.is_none()
                {
                    reached_from.insert(column, row);
                    queue.push_back(holder);
                }
            }
        }

        Ok(false)
    }

    /// Finds an unmatched subschema of the other schema that is compatible with subschema number
    /// `row`. The search starts after the previous subschema's match.
    fn free_partner(
        &mut self,
        row: usize,
        comparison: &mut Comparison<'_>,
    ) -> Result<Option<usize>, Exhausted> {
        let mut column = row
            .checked_sub(1)
            .and_then(|previous| self.column_of_row[previous])
            .unwrap_or(usize::MAX - 1);
        for _ in 0..self.free_columns.len() {
            let next = self.free_columns.range(column + 1..).next().or(self.free_columns.first());
            column = *next.expect("the loop runs once for each free column");
            if self.outcome(row, column, comparison)?.is_none() {
                return Ok(Some(column));
            }
        }
        Ok(None)
    }

    /// Compares the subschema at index `row` with the other schema's first unmatched subschema of
    /// the same type. That is probably the one that the user edited, so their incompatibilities are
    /// the ones to report.
    fn closest(
        &mut self,
        row: usize,
        comparison: &mut Comparison<'_>,
    ) -> Result<Outcome, Exhausted> {
        for column in self.free_columns.clone() {
            let ids = comparison.resolve(self.ids(row, column))?;
            let names = comparison.nodes(ids).map(|node| node.shape.name());
            if names.reader == names.writer {
                return self.outcome(row, column, comparison);
            }
        }
        Ok(None)
    }
}
