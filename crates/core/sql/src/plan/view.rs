//! The plan of a materialized view: a tree of operators over changes of rows.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use super::clock::Clocked;
use super::{Pipeline, Plan, Step};
use crate::ast::{Direction, JoinKind};
use crate::collation::{Collation, ColumnOrder};
use crate::collection::Collection;
use crate::expr::{Expr, joined};
use crate::types::Type;

/// The only step of a view's pipeline, whose source is the view's first input.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct View {
    /// The further streams, tables and views that it reads, each once and without steps.
    pub other_inputs: Vec<Pipeline>,
    /// Whether its query has only constants and the clock. A task needs a topic, so the source of its
    /// pipeline is then the view's own topic, whose records it ignores.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_no_input: bool,
    /// Each operator follows those that it reads, and refers to them by their index. The last one
    /// has the view's columns.
    pub operators: Vec<Operator>,
    /// Columns in which no two rows of the view are equal, if it has such.
    pub unique_key: Option<Vec<usize>>,
    /// The types of the query's columns. The view's table has some of them as text. Empty if
    /// its command did not record them.
    pub column_types: Vec<Type>,
    /// Whether the view may be created over a topic that has lost records.
    pub allows_incomplete_input: bool,
    /// By position, the computed decimals that the view's table has with 38 digits.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub narrowed_columns: BTreeMap<usize, Digits>,
    /// The positions of the timestamps without a time zone that the topic has without `Z`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub local_timestamps: Vec<usize>,
    /// Whether it reads times, and keeps 24:00. Otherwise its state has midnight for that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_end_of_day: bool,
    /// The zone in which its dates and times are computed; `None` for UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The functions of CREATE FUNCTION whose bodies it has.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub functions: BTreeSet<String>,
    /// Whether its texts have their database's order. Otherwise they sort by their bytes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uses_collations: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_collation: Option<Collation>,
    /// By position, the enum columns and those with another collation than the default.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub column_orders: BTreeMap<usize, ColumnOrder>,
    /// The captured tables and columns of the enums whose order it uses.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub ordered_enums: BTreeSet<(String, String)>,
    /// The same for the texts whose order it uses, or passes on to its readers.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub ordered_texts: BTreeSet<(String, String)>,
}

/// The digits that the values of a number need.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Digits {
    /// Before the point.
    pub whole: u32,
    pub places: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Operator {
    /// The rows of the input with this index in [`Pipeline::all`].
    Read(usize),
    Filter(usize, Expr),
    Project(usize, Vec<Expr>),
    Union([usize; 2]),
    Join([usize; 2], Join),
    Aggregate(usize, Aggregate),
    Top(usize, Top),
    Window(usize, Window),
    /// Repeats each row for the elements of its first column, an array, which they replace.
    Unnest(usize),
    Clock(usize, Box<Clocked>),
    /// No rows. Its aggregation is the one row of a SELECT without FROM.
    Empty,
}

/// A join of rows that begin with their key columns. Its result has the other columns of the left
/// row, and then those of the right row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Join {
    pub kind: Matching,
    pub key_count: usize,
    /// The number of columns of each side, without its key.
    pub widths: [usize; 2],
    /// What a joined row must satisfy besides the equality of the keys.
    pub condition: Option<Expr>,
    /// For a join without a key, the most different rows that its smaller side may have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_rows: Option<u64>,
    /// Whether a SELECT reads the left side first, so that its keys can filter the right one.
    #[serde(skip)]
    pub reads_left_first: bool,
    /// Whether a SELECT otherwise filters the left side by the keys of the right one, if it can.
    #[serde(skip)]
    pub has_large_left_side: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Matching {
    Pairs(JoinKind),
    /// A mark join, for EXISTS and IN. Its result is each left row, and whether that has a match.
    Mark,
}

/// An aggregation of rows that have the group's key, and then the arguments of each function. Its
/// result is the key and a column for each function. Without a key it always has one row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Aggregate {
    pub key_count: usize,
    pub calls: Vec<AggregateCall>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct AggregateCall {
    pub function: AggregateFunction,
    pub is_distinct: bool,
    pub ty: Type,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum AggregateFunction {
    Count,
    /// Of doubles only in a stored view, where an overflow gives an infinity.
    Sum,
    DoubleSum,
    Min,
    Max,
    /// The arguments are the text, the separator, and a sort column for each direction.
    StringAgg(Vec<Direction>),
    /// The arguments are TRUE, the element, and a sort column for each direction.
    ArrayAgg(Vec<Direction>),
    /// The arguments are the value and the fraction. The result is a struct of the values before and
    /// after that place, and of its distance from the first.
    PercentileCont(Direction),
    PercentileDisc(Direction),
    Mode(Direction),
    /// The sums for statistics. The argument is an array of one or two numbers.
    Moments,
    /// The value that has arrived first or last. Only a history query has them, and retracts no row.
    Earliest,
    Latest,
}

/// The first rows of each partition. A row begins with its partition and sort columns. The result
/// has its other columns, and then its number if `is_numbered`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Top {
    pub key_count: usize,
    pub order: Vec<Direction>,
    pub offset: u64,
    pub limit: u64,
    pub is_numbered: bool,
}

/// Window functions over rows that have their partition and sort columns, the arguments of each
/// function, and other columns. The result has those other columns, and one for each function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Window {
    pub key_count: usize,
    pub order: Vec<Direction>,
    pub calls: Vec<WindowCall>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct WindowCall {
    pub function: WindowFunction,
    pub argument_count: usize,
    /// The first and the last row of the frame.
    pub frame: [FrameBound; 2],
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum WindowFunction {
    RowNumber,
    Rank,
    DenseRank,
    PercentRank,
    CumeDist,
    Ntile(usize),
    /// LEAD, or LAG if the distance is negative. The arguments are the value and the default.
    Lead(isize),
    NthValue(usize),
    LastValue,
    Aggregate(AggregateCall),
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum FrameBound {
    Unbounded,
    /// The row at this distance.
    Rows(isize),
    /// The rows that sort like the current one.
    Peers,
    /// The rows whose sort value is the current row's argument at this position.
    Value(usize),
}

impl Operator {
    /// The condition that directly filters the rows of the operator `index`.
    pub fn filter_of(operators: &[Operator], index: usize) -> Option<&Expr> {
        match operators.get(index + 1)? {
            Operator::Filter(input, condition) if *input == index => Some(condition),
            _ => None,
        }
    }

    /// The operators that this one reads.
    pub fn exprs(&self) -> Vec<&Expr> {
        match self {
            Operator::Filter(_, condition) => vec![condition],
            Operator::Project(_, columns) => columns.iter().collect(),
            Operator::Join(_, join) => join.condition.iter().collect(),
            Operator::Clock(_, clocked) => [&clocked.reading, &clocked.value]
                .into_iter()
                .chain(clocked.crossing.expr())
                .collect(),
            _ => Vec::new(),
        }
    }

    pub fn inputs(&self) -> &[usize] {
        match self {
            Operator::Read(_) | Operator::Empty => &[],
            Operator::Union(inputs) | Operator::Join(inputs, _) => inputs,
            Operator::Filter(input, _)
            | Operator::Project(input, _)
            | Operator::Aggregate(input, _)
            | Operator::Top(input, _)
            | Operator::Window(input, _)
            | Operator::Clock(input, _)
            | Operator::Unnest(input) => std::slice::from_ref(input),
        }
    }
}

impl Matching {
    /// Whether a row of the left side (0) or the right side (1) is in the result without a match.
    pub fn preserves(self, side: usize) -> bool {
        match self {
            Matching::Pairs(JoinKind::Inner) => false,
            Matching::Pairs(JoinKind::Left) | Matching::Mark => side == 0,
            Matching::Pairs(JoinKind::Right) => side == 1,
            Matching::Pairs(JoinKind::Full) => true,
        }
    }
}

impl Pipeline {
    /// This input without its TIMESTAMP column's role, which would skip a row where that is NULL.
    pub fn with_record_times(&self) -> Pipeline {
        let source = Collection { timestamp: None, ..self.source.clone() };
        Pipeline { source, used: self.used.clone(), steps: Vec::new() }
    }

    pub fn has_no_input(&self) -> bool {
        self.view().is_some_and(|view| view.has_no_input)
    }

    pub fn view(&self) -> Option<&View> {
        if let [Step::View(view)] = &self.steps[..] { Some(view) } else { None }
    }
}

impl Plan {
    pub fn is_view(&self) -> bool {
        self.pipeline.view().is_some()
    }

    /// Whether its topics must take records of [`MAX_VIEW_RECORD_BYTES`](crate::limits::MAX_VIEW_RECORD_BYTES).
    pub fn has_large_rows(&self) -> bool {
        self.options.has_large_rows
    }

    /// The type of a view's column in its query. The view's table has some types as text.
    pub fn view_column_type(&self, name: &str) -> Option<&Type> {
        let index = self.sink.as_ref()?.row_columns().iter().position(|it| it.name == name)?;
        self.pipeline.view()?.column_types.get(index)
    }

    /// Whether the query must be refused if an input has lost records.
    pub fn needs_complete_input(&self) -> bool {
        self.pipeline.view().is_some_and(|view| !view.allows_incomplete_input)
    }
}

impl View {
    /// One of its inputs as it is read. The records must still have the order of the enums,
    /// and the collations.
    pub fn checked_input(&self, input: &Pipeline) -> Pipeline {
        let mut input = input.with_record_times();
        let Collection { name, capture: Some(capture), .. } = &mut input.source else {
            return input;
        };

        for (_, column) in self.ordered_enums.iter().filter(|(table, _)| table == name) {
            if let Some(ColumnOrder::Labels(labels)) = capture.rules.column_orders.get(column) {
                capture.rules.checked_enums.insert(column.clone(), labels.clone());
            }
        }

        if self.uses_collations {
            let own = self.ordered_texts.iter().filter(|(table, _)| table == name);
            capture.rules.checked_texts = Some(own.map(|(_, column)| column.clone()).collect());
        }
        input
    }

    /// Whether the rows of the operator `index` reach a later one that satisfies `test`.
    pub fn is_read_by(&self, mut index: usize, test: impl Fn(&Operator) -> bool) -> bool {
        while let Some(reader) = self.operators.iter().position(|it| it.inputs().contains(&index)) {
            if test(&self.operators[reader]) {
                return true;
            }
            index = reader;
        }
        false
    }

    /// Whether one row of the operator `index` can depend on many rows of one input.
    pub fn summarizes_rows(&self, index: usize) -> bool {
        match &self.operators[index] {
            Operator::Aggregate(..) | Operator::Top(..) | Operator::Window(..) => true,
            operator => operator.inputs().iter().any(|input| self.summarizes_rows(*input)),
        }
    }

    pub(super) fn explain(&self, f: &mut fmt::Formatter<'_>, pipeline: &Pipeline) -> fmt::Result {
        self.other_inputs.iter().try_for_each(|input| input.explain(f, ""))?;

        let names: Vec<_> = pipeline.all().map(|input| &input.source.name).collect();
        for (index, operator) in self.operators.iter().enumerate() {
            write!(f, "#{index}: ")?;
            match operator {
                Operator::Read(input) => write!(f, "The rows of {}", names[*input])?,
                Operator::Filter(input, condition) => write!(f, "Filter #{input} by {condition}")?,
                Operator::Project(input, columns) => {
                    write!(f, "Select ({}) from #{input}", joined(columns, ", "))?;
                }
                Operator::Union([left, right]) => write!(f, "Union of #{left} and #{right}")?,
                Operator::Join(
                    [left, right],
                    Join { kind, key_count, condition, max_rows, .. },
                ) => {
                    match kind {
                        Matching::Pairs(kind) => write!(f, "{kind:?}")?,
                        Matching::Mark => f.write_str("Mark")?,
                    }
                    write!(f, " join of #{left} and #{right} on the first {key_count}")?;
                    condition.iter().try_for_each(|condition| write!(f, " and {condition}"))?;
                    max_rows
                        .iter()
                        .try_for_each(|rows| write!(f, ", for at most {rows} rows on one side"))?;
                }
                Operator::Aggregate(input, Aggregate { key_count, calls }) => {
                    write!(f, "Group #{input} by the first {key_count}")?;
                    calls.iter().try_for_each(|call| write!(f, ", {call}"))?;
                }
                Operator::Window(input, Window { key_count, order, calls }) => write!(
                    f,
                    "{} window functions over #{input}, partitioned by the first {key_count} and \
                     sorted by the next {}",
                    calls.len(),
                    order.len()
                )?,
                Operator::Unnest(input) => write!(f, "Expand the first column of #{input}")?,
                Operator::Clock(input, clocked) => {
                    let Clocked { reading, value, .. } = &**clocked;
                    write!(f, "Add {value} to #{input}, where … follows {reading}")?;
                }
                Operator::Empty => f.write_str("No rows")?,
                Operator::Top(input, Top { key_count, order, offset, limit, .. }) => write!(
                    f,
                    "Top {limit} after {offset} of #{input}, partitioned by the first {key_count} \
                     and sorted by the next {}",
                    order.len()
                )?,
            }
            writeln!(f)?;
        }

        let has_clock = self.operators.iter().any(|it| matches!(it, Operator::Clock(..)));
        let zone = self.time_zone.as_deref().or(has_clock.then_some("UTC"));
        zone.map_or(Ok(()), |zone| writeln!(f, "Time zone: {zone}"))
    }
}

impl fmt::Display for AggregateCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.function {
            AggregateFunction::Count => "COUNT",
            AggregateFunction::Sum | AggregateFunction::DoubleSum => "SUM",
            AggregateFunction::Min => "MIN",
            AggregateFunction::Max => "MAX",
            AggregateFunction::StringAgg(_) => "STRING_AGG",
            AggregateFunction::ArrayAgg(_) => "ARRAY_AGG",
            AggregateFunction::PercentileCont(_) => "PERCENTILE_CONT",
            AggregateFunction::PercentileDisc(_) => "PERCENTILE_DISC",
            AggregateFunction::Mode(_) => "MODE",
            AggregateFunction::Moments => "MOMENTS",
            AggregateFunction::Earliest => "EARLIEST_BY_OFFSET",
            AggregateFunction::Latest => "LATEST_BY_OFFSET",
        })?;
        f.write_str(if self.is_distinct { " DISTINCT" } else { "" })
    }
}
