//! SQL aggregate functions whose state is a collection of input values, such as TOPK and
//! LATEST_BY_OFFSET.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Aggregator, items, ordered};
use crate::builtins::Call;
use crate::error::ValueError;
use crate::host::Host;
use crate::types::Type;
use crate::value::Value;
use crate::warning::WarningCode;

/// The maximum number of values in an aggregate's state with ksqlDB's dialect.
const MAX_VALUES: usize = 1_000;
/// The upper limit for the `k` argument of TOPK and the `count` argument of LATEST_BY_OFFSET.
const MAX_COUNT: i64 = 10_000;

fn slice(state: &Value) -> &[Value] {
    state.as_slice().unwrap_or_default()
}

fn constant_count(call: &Call<'_>, index: usize) -> Result<usize, ValueError> {
    let count = call.constants[index]
        .as_ref()
        .and_then(Value::as_i64)
        .filter(|count| (1..=MAX_COUNT).contains(count));
    count.map(|count| count as usize).ok_or_else(|| {
        ValueError::argument(format!("the count must be a constant from 1 to {MAX_COUNT}."))
    })
}

/// The limit on the number of values in an aggregate's state.
pub(super) enum Capacity {
    Unlimited,
    /// [`MAX_VALUES`]. The host counts the warning for each value that is left out.
    Limited {
        host: Arc<dyn Host>,
        warning: String,
    },
}

impl Capacity {
    pub fn limited(host: &Arc<dyn Host>, function: &str) -> Capacity {
        let warning = format!(
            "{function} leaves out a value, because a continuous query keeps at most {MAX_VALUES} \
             for each group. Use smaller groups or windows."
        );
        Capacity::Limited { host: host.clone(), warning }
    }

    /// Whether a state with `length` values takes another one. A refusal is counted.
    fn admits(&self, length: usize) -> bool {
        match self {
            Capacity::Limited { host, warning } if length >= MAX_VALUES => {
                host.count_warning(WarningCode::CollectionFull, warning);
                false
            }
            _ => true,
        }
    }
}

pub(super) struct Collect {
    pub distinct: bool,
    pub capacity: Capacity,
}

impl Aggregator for Collect {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        if !(self.distinct && slice(state).contains(&args[0]))
            && self.capacity.admits(slice(state).len())
        {
            items(state).push(args[0].clone());
        }
        Ok(())
    }

    fn can_subtract(&self) -> bool {
        !self.distinct
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        if let Some(index) = slice(state).iter().rposition(|value| *value == args[0]) {
            items(state).remove(index);
        }
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        slice(other).chunks(1).try_for_each(|value| self.add(state, value, 0))
    }
}

/// COLLECT_LIST and COLLECT_SET for rows that arrive in any order. The state is a flat list in which
/// each value follows the position of its source record, and which ascends by that.
struct CollectByPosition {
    distinct: bool,
    capacity: Capacity,
}

/// The variant of a function that orders its values by position, if it has one.
pub(crate) fn with_positions(
    name: &str,
    keeps_all_values: bool,
    host: &Arc<dyn Host>,
) -> Option<Box<dyn Aggregator>> {
    let distinct = name == "COLLECT_SET";
    let capacity =
        if keeps_all_values { Capacity::Unlimited } else { Capacity::limited(host, name) };
    let list = CollectByPosition { distinct, capacity };
    if distinct || name == "COLLECT_LIST" { Some(Box::new(list)) } else { None }
}

impl Aggregator for CollectByPosition {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn add(&self, state: &mut Value, args: &[Value], sequence: i64) -> Result<(), ValueError> {
        self.add_at(state, args, sequence, &Value::structure([sequence.into()]))
    }

    fn add_at(
        &self,
        state: &mut Value,
        args: &[Value],
        _: i64,
        position: &Value,
    ) -> Result<(), ValueError> {
        let entries = items(state);
        let earlier = entries.chunks(2).rposition(|entry| entry[0] <= *position);
        let index = earlier.map_or(0, |index| index + 1);

        // A set has each value at its earliest position.
        if self.distinct
            && let Some(known) = entries.chunks(2).position(|entry| entry[1] == args[0])
        {
            if known < index {
                return Ok(());
            }
            entries.drain(2 * known..2 * known + 2);
        }

        let has_room = self.capacity.admits(entries.len() / 2);
        entries.splice(2 * index..2 * index, [position.clone(), args[0].clone()]);
        if !has_room {
            entries.truncate(entries.len() - 2);
        }
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        slice(other).chunks(2).try_for_each(|entry| self.add_at(state, &entry[1..], 0, &entry[0]))
    }

    fn result(&self, state: &Value) -> Value {
        Value::array(slice(state).iter().skip(1).step_by(2).cloned())
    }
}

/// Changes the count of a value in a map, and removes it at zero.
fn tally(state: &mut Value, value: &Value, by: i64, capacity: &Capacity) -> Result<(), ValueError> {
    let Value::Map(counts) = state else { unreachable!("the state is a map") };
    let counts: &mut BTreeMap<Value, Value> = Arc::make_mut(counts);
    match counts.get(value).and_then(Value::as_i64) {
        Some(count) if count + by <= 0 => drop(counts.remove(value)),
        Some(count) => drop(counts.insert(value.clone(), (count + by).into())),
        None if by > 0 && capacity.admits(counts.len()) => {
            drop(counts.insert(value.clone(), by.into()))
        }
        None => {}
    }
    Ok(())
}

fn merge_tallies(state: &mut Value, other: &Value, capacity: &Capacity) -> Result<(), ValueError> {
    let mut counts = other.as_map().into_iter().flatten();
    counts.try_for_each(|(value, count)| tally(state, value, count.as_i64().unwrap_or(0), capacity))
}

/// The HISTOGRAM aggregate, with its limit on distinct values.
pub(super) struct Histogram(pub Capacity);

impl Aggregator for Histogram {
    fn initial(&self) -> Value {
        Value::map([])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        tally(state, &args[0], i64::from(!args[0].is_null()), &self.0)
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        tally(state, &args[0], -1, &self.0)
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        merge_tallies(state, other, &self.0)
    }
}

pub(super) struct Attribute(pub Capacity);

impl Aggregator for Attribute {
    fn initial(&self) -> Value {
        Value::map([])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        tally(state, &args[0], 1, &self.0)
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        tally(state, &args[0], -1, &self.0)
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        merge_tallies(state, other, &self.0)
    }

    fn result(&self, state: &Value) -> Value {
        let only = state
            .as_map()
            .filter(|counts| counts.len() == 1)
            .and_then(|counts| counts.keys().next());
        only.cloned().unwrap_or_default()
    }
}

/// The aggregate functions EARLIEST_BY_OFFSET and LATEST_BY_OFFSET. Their state is a flat list in
/// which each value follows its sequence number or the position of its source record.
pub(super) struct ByOffset {
    latest: bool,
    /// The number of values to return as an array; `None` returns a single value.
    count: Option<usize>,
    ignore_nulls: bool,
}

impl ByOffset {
    pub fn new(call: &Call<'_>, latest: bool) -> Result<ByOffset, ValueError> {
        let count = (call.types.get(1) == Some(&Type::Integer))
            .then(|| constant_count(call, 1))
            .transpose()?;
        let ignore_nulls = match call.constants.get(1 + usize::from(count.is_some())) {
            None => true,
            Some(flag) => flag
                .as_ref()
                .and_then(Value::as_bool)
                .ok_or_else(|| ValueError::argument("ignore_nulls must be TRUE or FALSE."))?,
        };
        Ok(ByOffset { latest, count, ignore_nulls })
    }

    /// An entry's sort key. A state that has both kinds began with sequence numbers, so those come
    /// first.
    fn order(entry: &[Value]) -> (Option<&[Value]>, Option<i64>) {
        (entry[0].as_slice(), entry[0].as_i64())
    }

    fn trim(&self, entries: &mut Vec<Value>) {
        let kept = 2 * self.count.unwrap_or(1);
        if self.latest {
            entries.drain(..entries.len().saturating_sub(kept));
        } else {
            entries.truncate(kept);
        }
    }
}

impl Aggregator for ByOffset {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn add(&self, state: &mut Value, args: &[Value], sequence: i64) -> Result<(), ValueError> {
        if !(self.ignore_nulls && args[0].is_null()) {
            items(state).extend([sequence.into(), args[0].clone()]);
            self.trim(items(state));
        }
        Ok(())
    }

    fn add_at(
        &self,
        state: &mut Value,
        args: &[Value],
        _: i64,
        position: &Value,
    ) -> Result<(), ValueError> {
        if self.ignore_nulls && args[0].is_null() {
            return Ok(());
        }

        let entry = [position.clone(), args[0].clone()];
        let entries = items(state);
        let earlier = entries
            .chunks(2)
            .rposition(|known| ByOffset::order(known) <= ByOffset::order(&entry))
            .map_or(0, |index| index + 1);
        entries.splice(2 * earlier..2 * earlier, entry);
        self.trim(entries);
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        let mut entries: Vec<&[Value]> =
            slice(state).chunks(2).chain(slice(other).chunks(2)).collect();
        entries.sort_by_key(|entry| ByOffset::order(entry));
        *state = entries.concat().into();
        self.trim(items(state));
        Ok(())
    }

    fn result(&self, state: &Value) -> Value {
        let mut values = slice(state).iter().skip(1).step_by(2).cloned();
        if self.count.is_some() { Value::array(values) } else { values.next().unwrap_or_default() }
    }
}

pub(super) struct TopK {
    k: usize,
    distinct: bool,
}

impl TopK {
    pub fn new(call: &Call<'_>, distinct: bool) -> Result<TopK, ValueError> {
        ordered(call)?;
        Ok(TopK { k: constant_count(call, call.types.len() - 1)?, distinct })
    }

    fn insert(&self, state: &mut Value, sort_key: &Value, entry: impl FnOnce() -> Value) {
        let kept = slice(state);
        let index = kept.partition_point(|entry| TopK::sort_key(entry) >= sort_key);
        let is_repeated = self.distinct && index > 0 && kept[index - 1] == *sort_key;
        if index < self.k && !is_repeated && !sort_key.is_null() {
            items(state).insert(index, entry());
            items(state).truncate(self.k);
        }
    }

    fn sort_key(entry: &Value) -> &Value {
        entry.as_slice().map_or(entry, |columns| &columns[0])
    }
}

impl Aggregator for TopK {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        let columns = &args[..args.len() - 1];
        self.insert(state, &args[0], || {
            if let [only] = columns { only.clone() } else { Value::structure(columns.to_vec()) }
        });
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        slice(other)
            .iter()
            .for_each(|entry| self.insert(state, TopK::sort_key(entry), || entry.clone()));
        Ok(())
    }
}
