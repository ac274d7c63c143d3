//! Evaluates a case's queries over all its records at once, by nested loops. It shares no code with
//! the engine, and knows no partitions, commits or faults.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::rc::Rc;

use crate::case::{
    Aggregate, Case, Column, Function, Join, Query, Shape, Window, WindowShape, Within,
};

/// A row of any relation. `time` is the timestamp in a stream, the window's start in a windowed
/// table, and 0 in other tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Row {
    pub time: i64,
    pub k: Option<i64>,
    pub g: Option<i64>,
    pub v: Option<i64>,
}

/// A row of a query's FROM clause: a row of each relation, or `None` after an outer join.
#[derive(Clone)]
struct Joined {
    time: i64,
    key: Option<i64>,
    parts: Vec<Option<Row>>,
}

impl Row {
    fn column(&self, column: Column) -> Option<i64> {
        if column == Column::K { self.k } else { self.g }
    }
}

impl Joined {
    fn column(&self, column: Column) -> Option<i64> {
        self.parts[0]?.column(column)
    }

    fn value(&self) -> Option<i64> {
        let values = self.parts.iter().map(|part| part.and_then(|row| row.v));
        values.reduce(|sum, next| Some(sum.unwrap_or(0) * 7 + next.unwrap_or(0))).flatten()
    }
}

pub struct Batch<'a> {
    case: &'a Case,
    known: BTreeMap<(usize, i64), Rc<Vec<Row>>>,
    /// Whether a result has depended on the order of rows with equal times, which SQL leaves open.
    pub is_ambiguous: bool,
}

impl<'a> Batch<'a> {
    pub fn new(case: &'a Case) -> Batch<'a> {
        Batch { case, known: BTreeMap::new(), is_ambiguous: false }
    }

    /// A relation's rows after all events, sorted.
    pub fn rows(&mut self, relation: usize) -> Vec<Row> {
        let mut rows = self.rows_at(relation, i64::MAX).to_vec();
        rows.sort();
        rows
    }

    /// Whether a relation has rows after all events, or after two thirds of them.
    pub fn has_had_rows(&mut self, relation: usize) -> bool {
        let earlier = self.case.events().nth(self.case.events().count() * 2 / 3);
        let mut times = [i64::MAX].into_iter().chain(earlier.map(|event| event.time));
        times.any(|time| !self.rows_at(relation, time).is_empty())
    }

    /// How many records a query must report for their NULL keys.
    pub fn null_keys(&mut self, query: &Query) -> RangeInclusive<usize> {
        let case = self.case;
        let keyless = case.events().filter(|event| {
            event.key.is_none()
                && case.is_table(event.topic)
                && query.inputs().any(|input| input == event.topic)
        });
        let keyless = keyless.count();
        let Some(aggregate) = query.aggregate() else { return keyless..=keyless };

        let rows = self.filtered(query, i64::MAX);
        let ungrouped = rows.iter().filter(|row| row.column(aggregate.key).is_none()).count();
        match (case.is_table(query.from), query.joins.is_empty()) {
            // A table also reports the rows that were later replaced, unless a cache merged them.
            (true, _) => keyless + ungrouped.min(1)..=usize::MAX,
            // The rows that a join makes of one record are reported together.
            (false, false) => keyless + ungrouped.min(1)..=keyless + ungrouped,
            (false, true) => ungrouped..=ungrouped,
        }
    }

    /// A relation's rows after the events up to `time`.
    fn rows_at(&mut self, relation: usize, time: i64) -> Rc<Vec<Row>> {
        if let Some(rows) = self.known.get(&(relation, time)) {
            return Rc::clone(rows);
        }

        let rows = Rc::new(match self.case.query_of(relation) {
            Some(query) => self.evaluate(query, time),
            None => self.read(relation, time),
        });
        self.known.insert((relation, time), Rc::clone(&rows));
        rows
    }

    fn read(&self, topic: usize, time: i64) -> Vec<Row> {
        let is_table = self.case.is_table(topic);
        let mut rows = Vec::<Row>::new();
        for event in self.case.events().filter(|it| it.topic == topic && it.time <= time) {
            rows.retain(|row| !is_table || row.k != event.key);
            if let Some([g, v]) = event.value.filter(|_| !is_table || event.key.is_some()) {
                rows.push(Row { time: if is_table { 0 } else { event.time }, k: event.key, g, v });
            }
        }
        rows
    }

    fn filtered(&mut self, query: &Query, time: i64) -> Vec<Joined> {
        let first = |row: &Row| Joined { time: row.time, key: row.k, parts: vec![Some(*row)] };
        let mut rows: Vec<_> = self.rows_at(query.from, time).iter().map(first).collect();
        for (join, width) in query.joins.iter().zip(1..) {
            rows = self.join(&rows, width, join, self.case.is_table(query.from), time);
        }

        if let Some(remainder) = query.filter {
            let tested =
                |row: &Joined| if query.filters_first { row.parts[0]?.v } else { row.value() };
            rows.retain(|row| tested(row).is_some_and(|value| value % 3 != remainder));
        }
        rows
    }

    fn evaluate(&mut self, query: &Query, time: i64) -> Vec<Row> {
        let rows = self.filtered(query, time);
        let select = |row: &Joined| Row {
            time: row.time,
            k: row.key,
            g: row.parts.last().unwrap().and_then(|it| it.g),
            v: row.value(),
        };

        match query.shape {
            Shape::Select => rows.iter().map(select).collect(),
            Shape::PartitionBy => {
                rows.iter().map(|row| Row { k: row.column(Column::G), ..select(row) }).collect()
            }
            Shape::View => {
                rows.iter().map(|row| Row { k: row.column(Column::K), ..select(row) }).collect()
            }
            Shape::Explode => {
                let both = |row: Row| [row, Row { v: row.v.map(|v| v + 1), ..row }];
                rows.iter().map(select).flat_map(both).collect()
            }
            Shape::Aggregate(aggregate) => self.aggregate(rows, aggregate),
        }
    }

    fn join(
        &mut self,
        lefts: &[Joined],
        width: usize,
        &Join { right: relation, kind, on: [left_column, right_column], within }: &Join,
        left_is_table: bool,
        time: i64,
    ) -> Vec<Joined> {
        let is_lookup = !left_is_table && self.case.is_table(relation);
        let is_eager = within.is_some_and(|it| it.grace_ms.is_none());
        let matches = |left: &Joined, right: &Row| {
            let is_near = |Within { before_ms, after_ms, .. }| {
                (left.time - before_ms..=left.time + after_ms).contains(&right.time)
            };
            left.column(left_column).is_some_and(|key| Some(key) == right.column(right_column))
                && within.is_none_or(is_near)
        };

        let mut rows = Vec::new();
        for left in lefts {
            let rights = self.rows_at(relation, if is_lookup { left.time } else { time });
            let partners: Vec<_> = rights.iter().filter(|right| matches(left, right)).collect();
            let with = |right: Option<Row>| Joined {
                time: left.time.max(right.map_or(0, |it| it.time)),
                key: if left_is_table { left.key } else { left.column(left_column) },
                parts: [&left.parts[..], &[right]].concat(),
            };

            // Without a grace period, a record is emitted alone if it has no partner yet. Of two
            // with equal times, the right one is the earlier.
            if kind.keeps()[0] && !partners.iter().any(|it| !is_eager || it.time <= left.time) {
                rows.push(with(None));
            }
            rows.extend(partners.into_iter().map(|right| with(Some(*right))));
        }

        for right in self.rows_at(relation, time).iter().filter(|_| kind.keeps()[1]) {
            if !lefts.iter().any(|it| matches(it, right) && (!is_eager || it.time < right.time)) {
                let parts = [vec![None; width], vec![Some(*right)]].concat();
                rows.push(Joined { time: right.time, key: right.column(right_column), parts });
            }
        }
        rows
    }

    fn aggregate(&mut self, mut rows: Vec<Joined>, aggregate: Aggregate) -> Vec<Row> {
        rows.sort_by_key(|row| row.time);

        let mut groups = BTreeMap::<(i64, i64), Vec<(i64, Option<i64>)>>::new();
        let mut sessions = BTreeMap::<i64, RangeInclusive<i64>>::new();
        for row in &rows {
            let Some(key) = row.column(aggregate.key) else { continue };
            let starts = match aggregate.window {
                None => vec![0],
                Some(Window { shape: WindowShape::Tumbling { size_ms }, .. }) => {
                    vec![row.time - row.time % size_ms]
                }
                Some(Window { shape: WindowShape::Hopping { size_ms, advance_ms }, .. }) => (0..)
                    .map(|back| row.time - row.time % advance_ms - back * advance_ms)
                    .take_while(|start| start + size_ms > row.time)
                    .collect(),
                Some(Window { shape: WindowShape::Session { gap_ms }, .. }) => {
                    let open = sessions.get(&key).filter(|it| it.end() + gap_ms >= row.time);
                    let start = open.map_or(row.time, |it| *it.start());
                    sessions.insert(key, start..=row.time);
                    vec![start]
                }
            };
            for start in starts {
                groups.entry((key, start)).or_default().push((row.time, row.value()));
            }
        }

        groups.retain(|_, rows| rows.len() >= aggregate.min_rows);
        let result = |((key, time), rows): (_, Vec<_>)| {
            let v = self.apply(aggregate.function, &rows);
            let g = match aggregate.function {
                Function::FirstNumbered => v,
                Function::SumOfTopTwo => Some(rows.len().min(2) as i64),
                _ => Some(rows.len() as i64),
            };
            Row { time, k: Some(key), g: g.map(|g| g % 4), v }
        };
        groups.into_iter().map(result).collect()
    }

    /// Applies an aggregate function to the times and values of a group, which ascend by time.
    fn apply(&mut self, function: Function, rows: &[(i64, Option<i64>)]) -> Option<i64> {
        self.is_ambiguous |=
            matches!(function, Function::Earliest | Function::Latest | Function::SecondCollected)
                && rows.windows(2).any(|pair| pair[0].0 == pair[1].0);

        let mut values: Vec<i64> = rows.iter().filter_map(|(_, value)| *value).collect();
        match function {
            Function::Count | Function::NestedCount => Some(values.len() as i64),
            Function::CountDistinct => {
                Some((-4..5).filter(|rest| values.iter().any(|it| it % 5 == *rest)).count() as i64)
            }
            Function::Sum => Some(values.iter().sum()),
            Function::Min => values.into_iter().min(),
            Function::Max | Function::FirstNumbered => values.into_iter().max(),
            Function::SecondLargest => {
                values.sort_unstable();
                values.into_iter().nth_back(1)
            }
            Function::SumOfTopTwo => {
                values.sort_unstable();
                Some(values.iter().rev().take(2).sum())
            }
            Function::Earliest => values.first().copied(),
            Function::Latest => values.last().copied(),
            Function::SecondCollected => rows.get(1)?.1,
        }
    }
}
