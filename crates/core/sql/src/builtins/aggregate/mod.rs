//! The SQL aggregate functions. Each keeps its accumulator as a [`Value`], so that state stores can
//! persist it. Changing an accumulator's layout requires a new query plan version.

mod collect;
pub(crate) mod decimal;
mod distinct;
pub(crate) mod exact;
mod numeric;
mod ordered;
mod unbounded;

use std::cmp::Ordering;
use std::sync::Arc;

use super::{Body, Call, Function};
use crate::error::ValueError;
use crate::types::{Field, Type};
use crate::value::Value;
use collect::{Attribute, ByOffset, Capacity, Collect, Histogram, TopK};
use decimal::WideSum;
use distinct::CountDistinct;
use numeric::{Count, Extreme, Moments, Statistic, Sum};
use ordered::{JoinedText, ValueOfExtreme};
use unbounded::Percentile;

pub(crate) use collect::with_positions;
pub(crate) use exact::without_rounding;
pub(crate) use unbounded::{keeping_all_values, without_limit};

/// The implementation of one aggregate function call in a query. NULL arguments are passed to its
/// methods too.
pub trait Aggregator: Send + Sync {
    /// The aggregate's state before the first row.
    fn initial(&self) -> Value;

    /// Adds a row to the aggregate. `sequence` increases with the rows of a group. After an error
    /// the state is unchanged.
    fn add(&self, state: &mut Value, args: &[Value], sequence: i64) -> Result<(), ValueError>;

    /// Like [`Aggregator::add`] for rows that arrive in any order. `position` is a struct that
    /// sorts them in the order of their source records.
    fn add_at(
        &self,
        state: &mut Value,
        args: &[Value],
        sequence: i64,
        _position: &Value,
    ) -> Result<(), ValueError> {
        self.add(state, args, sequence)
    }

    /// Whether the aggregate's state has a bounded size, which a continuous query requires.
    fn is_bounded(&self) -> bool {
        true
    }

    /// Whether a row can be subtracted from the aggregate, which aggregating a table requires.
    fn can_subtract(&self) -> bool {
        false
    }

    fn subtract(&self, _state: &mut Value, _args: &[Value]) -> Result<(), ValueError> {
        Ok(())
    }

    /// Merges the state of a later session window into `state`.
    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError>;

    fn result(&self, state: &Value) -> Value {
        state.clone()
    }
}

fn boxed(aggregator: impl Aggregator + 'static) -> Result<Box<dyn Aggregator>, ValueError> {
    Ok(Box::new(aggregator))
}

/// The elements of a state that is an array or a struct.
pub(crate) fn items(state: &mut Value) -> &mut Vec<Value> {
    let (Value::Array(items) | Value::Struct(items)) = state else {
        unreachable!("the state is a list")
    };
    Arc::make_mut(items)
}

fn ordered(call: &Call<'_>) -> Result<(), ValueError> {
    if call.types[0].is_nested() {
        Err(ValueError::argument(format!("values of {} have no order.", call.types[0])))
    } else {
        Ok(())
    }
}

const NUMBER: &[&str] = &["(x INT) DOUBLE", "(x BIGINT) DOUBLE", "(x DOUBLE) DOUBLE"];
const BY_OFFSET: &[&str] = &[
    "(x T) T",
    "(x T, ignore_nulls BOOLEAN) T",
    "(x T, count INT) ARRAY<T>",
    "(x T, count INT, ignore_nulls BOOLEAN) ARRAY<T>",
];

pub(super) const ROWS: &[Function] = &[
    Function::new(
        "APPROX_COUNT_DISTINCT",
        &["(x ANY) BIGINT"],
        "The number of distinct values that are not NULL, in at most 80 KiB for a group. It is exact \
         up to 1,000, and within about 1 % above that. Not for tables.",
        ("APPROX_COUNT_DISTINCT(x)", "2"),
        Body::Aggregate(|_| boxed(CountDistinct::BOUNDED)),
    ),
    Function::new(
        "ATTR",
        &["(x T) T"],
        "The value if all rows of the group have the same one, otherwise NULL.",
        ("ATTR(x IS NULL OR x > 0)", "true"),
        Body::Aggregate(|call| boxed(Attribute(Capacity::limited(call.host, "ATTR")))),
    ),
    Function::new(
        "AVG",
        NUMBER,
        "The mean of the values that are not NULL.",
        ("AVG(x * 3)", "7"),
        Body::Aggregate(|_| boxed(Moments(Statistic::Mean))),
    ),
    Function::new(
        "COLLECT_LIST",
        &["(x T) ARRAY<T>"],
        "The values in their order.",
        ("COLLECT_LIST(x)", "[3, 1, 3, null]"),
        Body::Aggregate(|call| {
            boxed(Collect {
                capacity: Capacity::limited(call.host, "COLLECT_LIST"),
                distinct: false,
            })
        }),
    ),
    Function::new(
        "COLLECT_SET",
        &["(x T) ARRAY<T>"],
        "The distinct values in their order. Not for tables.",
        ("COLLECT_SET(x)", "[3, 1, null]"),
        Body::Aggregate(|call| {
            boxed(Collect { capacity: Capacity::limited(call.host, "COLLECT_SET"), distinct: true })
        }),
    ),
    Function::new(
        "CORRELATION",
        &["(x DOUBLE, y DOUBLE) DOUBLE"],
        "Pearson's correlation coefficient of the pairs without a NULL; NULL if it is undefined.",
        ("CORRELATION(x, -x)", "-1.0"),
        Body::Aggregate(|_| boxed(Moments(Statistic::Correlation))),
    ),
    Function::new(
        "COUNT",
        &["() BIGINT", "(x ANY) BIGINT"],
        "The number of rows for `COUNT(*)`, or of the values that are not NULL.",
        ("COUNT(x)", "3"),
        Body::Aggregate(|_| boxed(Count)),
    ),
    Function::new(
        "COUNT_DISTINCT",
        &["(x ANY) BIGINT"],
        "The number of distinct values that are not NULL; also written `COUNT(DISTINCT x)`. Not \
         for tables.",
        ("COUNT_DISTINCT(x)", "2"),
        Body::Aggregate(|_| boxed(CountDistinct::BOUNDED)),
    ),
    Function::new(
        "EARLIEST_BY_OFFSET",
        BY_OFFSET,
        "The first value, or the first `count`. NULL is ignored unless `ignore_nulls` is false. \
         Not for tables.",
        ("EARLIEST_BY_OFFSET(x, 2)", "[3, 1]"),
        Body::Aggregate(|call| boxed(ByOffset::new(call, false)?)),
    ),
    Function::new(
        "HISTOGRAM",
        &["(x STRING) MAP<STRING, BIGINT>"],
        "How often each value occurs.",
        ("HISTOGRAM(CAST(x AS STRING))", "{1=1, 3=2}"),
        Body::Aggregate(|call| boxed(Histogram(Capacity::limited(call.host, "HISTOGRAM")))),
    ),
    Function::new(
        "LATEST_BY_OFFSET",
        BY_OFFSET,
        "The last value, or the last `count`. NULL is ignored unless `ignore_nulls` is false. Not \
         for tables.",
        ("LATEST_BY_OFFSET(x, 2)", "[1, 3]"),
        Body::Aggregate(|call| boxed(ByOffset::new(call, true)?)),
    ),
    Function::new(
        "MAX",
        &["(x T) T"],
        "The largest value.",
        ("MAX(x)", "3"),
        Body::Aggregate(|call| ordered(call).and_then(|()| boxed(Extreme(Ordering::Greater)))),
    ),
    Function::new(
        "MAX_BY",
        &["(x T, key K) T"],
        "The value of the row with the largest key that is not NULL. Not for tables.",
        ("MAX_BY(x * 10, -x)", "10"),
        Body::Aggregate(|_| boxed(ValueOfExtreme(Ordering::Greater))),
    ),
    Function::new(
        "MEDIAN",
        &["(x DOUBLE) DOUBLE"],
        "PERCENTILE_CONT at 0.5. Only in history queries.",
        ("MEDIAN(x)", "3.0"),
        Body::Aggregate(|call| boxed(Percentile::new(call, true)?)),
    ),
    Function::new(
        "MIN",
        &["(x T) T"],
        "The smallest value.",
        ("MIN(x)", "1"),
        Body::Aggregate(|call| ordered(call).and_then(|()| boxed(Extreme(Ordering::Less)))),
    ),
    Function::new(
        "MIN_BY",
        &["(x T, key K) T"],
        "The value of the row with the smallest key that is not NULL. Not for tables.",
        ("MIN_BY(x * 10, -x)", "30"),
        Body::Aggregate(|_| boxed(ValueOfExtreme(Ordering::Less))),
    ),
    Function::new(
        "PERCENTILE_CONT",
        &["(x DOUBLE, fraction DOUBLE) DOUBLE"],
        "The exact percentile, interpolated between two values. Only in history queries.",
        ("PERCENTILE_CONT(x, 0.25)", "2.0"),
        Body::Aggregate(|call| boxed(Percentile::new(call, true)?)),
    ),
    Function::new(
        "PERCENTILE_DISC",
        &["(x T, fraction DOUBLE) T"],
        "The first value at or above a percentile. Only in history queries.",
        ("PERCENTILE_DISC(0.25) WITHIN GROUP (ORDER BY x)", "1"),
        Body::Aggregate(|call| boxed(Percentile::new(call, false)?)),
    ),
    Function::new(
        "STDDEV_POP",
        NUMBER,
        "The population standard deviation of the values that are not NULL.",
        ("STDDEV_POP(COALESCE(x, 1))", "1"),
        Body::Aggregate(|_| boxed(Moments(Statistic::PopulationDeviation))),
    ),
    Function::new(
        "STDDEV_SAMP",
        NUMBER,
        "The same as STDDEV_SAMPLE.",
        ("STDDEV_SAMP(x * 3)", "3.4641016151377546"),
        Body::Aggregate(|_| boxed(Moments(Statistic::Variance))),
    ),
    Function::new(
        "STDDEV_SAMPLE",
        NUMBER,
        "The sample standard deviation of the values that are not NULL.",
        ("STDDEV_SAMPLE(x * 3)", "3.4641016151377546"),
        Body::Aggregate(|_| boxed(Moments(Statistic::Deviation))),
    ),
    Function::new(
        "STRING_AGG",
        &[
            "(x STRING, separator STRING) STRING",
            "(x STRING, separator STRING, key ANY, descending BOOLEAN) STRING",
        ],
        "Joins the values that are not NULL. The second form is written `STRING_AGG(x, separator \
         ORDER BY key DESC)`. Only in history queries.",
        ("STRING_AGG(CAST(x AS STRING), '-' ORDER BY x DESC)", "3-3-1"),
        Body::Aggregate(|call| boxed(JoinedText::new(call)?)),
    ),
    Function::new(
        "SUM",
        &["(x INT) INT", "(x BIGINT) BIGINT", "(x DECIMAL) DECIMAL", "(x DOUBLE) DOUBLE"],
        "The sum of the values that are not NULL.",
        ("SUM(x)", "7"),
        Body::Aggregate(|call| match (call.types, call.result) {
            ([Type::BigInt], Type::Decimal { .. }) => boxed(WideSum),
            (_, ty) => boxed(Sum(ty.clone())),
        }),
    ),
    Function::new(
        "SUM_LIST",
        &["(x ARRAY<INT>) INT", "(x ARRAY<BIGINT>) BIGINT", "(x ARRAY<DOUBLE>) DOUBLE"],
        "The sum of the elements of all arrays.",
        ("SUM_LIST(ARRAY[x, 10])", "47"),
        Body::Aggregate(|call| boxed(Sum(call.result.clone()))),
    ),
    Function::new(
        "TOPK",
        &["(x T, others ANY..., k INT) ARRAY<T>"],
        "The `k` largest values, largest first. With further columns each is a struct of \
         `sort_col`, `col0`, `col1` and so on. Not for tables.",
        ("TOPK(x, 2)", "[3, 3]"),
        Body::Aggregate(|call| boxed(TopK::new(call, false)?)),
    )
    .typed_by(|call| {
        let others = call.types[1..call.types.len() - 1].iter().enumerate();
        let fields = others.map(|(index, ty)| Field::new(format!("col{index}"), ty.clone()));
        let fields: Vec<_> =
            [Field::new("sort_col", call.types[0].clone())].into_iter().chain(fields).collect();
        Ok(if fields.len() == 1 { call.result.clone() } else { Type::array(Type::Struct(fields)) })
    }),
    Function::new(
        "TOPKDISTINCT",
        &["(x T, k INT) ARRAY<T>"],
        "The `k` largest distinct values, largest first. Not for tables.",
        ("TOPKDISTINCT(x, 2)", "[3, 1]"),
        Body::Aggregate(|call| boxed(TopK::new(call, true)?)),
    ),
    Function::new(
        "VAR_POP",
        NUMBER,
        "The population variance of the values that are not NULL.",
        ("VAR_POP(x * 3)", "8"),
        Body::Aggregate(|_| boxed(Moments(Statistic::PopulationVariance))),
    ),
    Function::new(
        "VAR_SAMP",
        NUMBER,
        "The sample variance of the values that are not NULL; also written VARIANCE.",
        ("VAR_SAMP(x * 3)", "12"),
        Body::Aggregate(|_| boxed(Moments(Statistic::Variance))),
    ),
];
