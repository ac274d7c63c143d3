//! Aggregates whose state grows with their input, for history queries and for PostgreSQL's dialect.

use std::sync::Arc;

use super::collect::{Attribute, Capacity, Collect, Histogram};
use super::{Aggregator, CountDistinct, items};
use crate::builtins::Call;
use crate::error::ValueError;
use crate::value::Value;

/// Like [`keeping_all_values`], for a query that numbers its rows and keeps its state in memory.
pub(crate) fn without_limit(name: &str) -> Option<Box<dyn Aggregator>> {
    if name == "COLLECT_SET" { Some(Box::new(OrderedSet)) } else { keeping_all_values(name) }
}

/// The variant of an aggregate function, such as COLLECT_LIST, that keeps an unlimited number of
/// values; `None` if there is no such variant.
pub(crate) fn keeping_all_values(name: &str) -> Option<Box<dyn Aggregator>> {
    Some(match name {
        "ATTR" => Box::new(Attribute(Capacity::Unlimited)),
        "COLLECT_LIST" => Box::new(Collect { distinct: false, capacity: Capacity::Unlimited }),
        "COLLECT_SET" => Box::new(Collect { distinct: true, capacity: Capacity::Unlimited }),
        "COUNT_DISTINCT" => Box::new(CountDistinct::EXACT),
        "HISTOGRAM" => Box::new(Histogram(Capacity::Unlimited)),
        _ => return None,
    })
}

/// COLLECT_SET without a size limit. The state maps each value to the sequence number of its first
/// row.
struct OrderedSet;

impl Aggregator for OrderedSet {
    fn initial(&self) -> Value {
        Value::map([])
    }

    fn add(&self, state: &mut Value, args: &[Value], sequence: i64) -> Result<(), ValueError> {
        let Value::Map(set) = state else { unreachable!("the state is a map") };
        Arc::make_mut(set).entry(args[0].clone()).or_insert(sequence.into());
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        let mut entries = other.as_map().into_iter().flatten();
        entries.try_for_each(|(value, sequence)| {
            self.add(state, std::slice::from_ref(value), sequence.as_i64().unwrap_or(0))
        })
    }

    fn result(&self, state: &Value) -> Value {
        let mut entries: Vec<_> = state.as_map().into_iter().flatten().collect();
        entries.sort_by_key(|(_, sequence)| *sequence);
        Value::array(entries.into_iter().map(|(value, _)| value.clone()))
    }
}

/// An exact percentile, whose state is the list of all values.
pub(super) struct Percentile {
    fraction: f64,
    interpolates: bool,
}

impl Percentile {
    /// Prepares a percentile aggregate. Without a second argument it computes the median.
    pub fn new(call: &Call<'_>, interpolates: bool) -> Result<Percentile, ValueError> {
        let fraction = call.constants.get(1).map_or(Some(0.5), |it| it.as_ref()?.as_f64());
        let fraction = fraction
            .filter(|it| (0.0..=1.0).contains(it))
            .ok_or_else(|| ValueError::argument("the fraction must be a constant from 0 to 1."))?;
        Ok(Percentile { fraction, interpolates })
    }
}

impl Aggregator for Percentile {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn is_bounded(&self) -> bool {
        false
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        if !args[0].is_null() {
            items(state).push(args[0].clone());
        }
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        items(state).extend_from_slice(other.as_slice().unwrap_or_default());
        Ok(())
    }

    fn result(&self, state: &Value) -> Value {
        let mut sorted: Vec<&Value> = state.as_slice().unwrap_or_default().iter().collect();
        sorted.sort_unstable();
        let count = sorted.len() as f64;
        if sorted.is_empty() || !self.interpolates {
            let reached = sorted
                .iter()
                .enumerate()
                .find(|(index, _)| (index + 1) as f64 / count >= self.fraction);
            return reached.map_or(Value::Null, |(_, value)| (*value).clone());
        }
        let rank = self.fraction * (count - 1.0);
        let [low, high] = [rank.floor(), rank.ceil()]
            .map(|index| sorted[index as usize].as_f64().unwrap_or(f64::NAN));
        Value::Double(if low == high { low } else { low + (high - low) * rank.fract() })
    }
}
