//! The states of aggregate functions, each for all groups of a query.
//!
//! `add` gets the number of each row's group, and the number of groups. It ignores NULL.

use crate::builder::Builder;
use crate::column::Column;
use crate::datum::{Datum, Kind, to_double};
use crate::numbers::power;

/// The groups and the values that a sum has not taken. The caller adds them by its own means.
type Rejected<'a> = Vec<(u32, Datum<'a>)>;

/// Visits the group and the slot of each row that is not NULL.
#[inline]
fn for_each_slot(groups: &[u32], column: &Column, mut visit: impl FnMut(usize, i64)) {
    let slots = column.slots();
    match column.nulls() {
        None => groups.iter().zip(slots).for_each(|(group, slot)| visit(*group as usize, *slot)),
        Some(it) => it.valid_indices().for_each(|row| visit(groups[row] as usize, slots[row])),
    }
}

fn all_values<'a>(groups: &[u32], column: &'a Column) -> Rejected<'a> {
    let values = groups.iter().enumerate().map(|(row, group)| (*group, column.get(row)));
    values.filter(|(_, value)| *value != Datum::Null).collect()
}

/// A column with a value for each of `groups`; `None` if one has none.
fn column_of<'a>(groups: &[u32], value: impl Fn(usize) -> Option<Datum<'a>>) -> Option<Column> {
    let mut column = Builder::default();
    for group in groups {
        column.push(value(*group as usize)?);
    }
    Some(column.finish())
}

#[derive(Default)]
pub struct Counts(Vec<i64>);

impl Counts {
    pub fn byte_size(&self) -> usize {
        size_of_val(&self.0[..])
    }

    /// The count of each row by itself.
    pub fn of_rows(column: &Column) -> Column {
        Column::of_bigints((0..column.len()).map(|row| i64::from(!column.is_null(row))).collect())
    }

    /// With `has_counts`, the column has earlier results instead of the values to count.
    pub fn add(&mut self, groups: &[u32], group_count: usize, column: &Column, has_counts: bool) {
        self.0.resize(group_count, 0);
        match has_counts {
            true => for_each_slot(groups, column, |group, count| self.0[group] += count),
            false => for_each_slot(groups, column, |group, _| self.0[group] += 1),
        }
    }

    pub fn results(&self, groups: &[u32]) -> Column {
        let count = |group: &u32| self.0.get(*group as usize).copied().unwrap_or(0);
        Column::of_bigints(groups.iter().map(count).collect())
    }
}

/// Exact sums of integers and decimals.
#[derive(Default)]
pub struct Sums {
    totals: Vec<i128>,
    has_value: Vec<bool>,
    places: u8,
}

impl Sums {
    pub fn byte_size(&self) -> usize {
        size_of_val(&self.totals[..]) + self.has_value.len()
    }

    /// The factor that gives the slots of a column the places of the totals, which may gain some.
    fn factor(&mut self, column: &Column) -> Option<i128> {
        let places = column.kind().places()?;
        if places > self.places {
            let factor = i128::from(power(places - self.places)?);
            self.totals =
                self.totals.iter().map(|it| it.checked_mul(factor)).collect::<Option<_>>()?;
            self.places = places;
        }
        power(self.places - places).map(i128::from)
    }

    pub fn add<'a>(
        &mut self,
        groups: &[u32],
        group_count: usize,
        column: &'a Column,
    ) -> Rejected<'a> {
        self.totals.resize(group_count, 0);
        self.has_value.resize(group_count, false);
        let Some(factor) = self.factor(column) else { return all_values(groups, column) };

        let mut rejected = Vec::new();
        for_each_slot(groups, column, |group, slot| {
            self.has_value[group] = true;
            match self.totals[group].checked_add(i128::from(slot) * factor) {
                Some(total) => self.totals[group] = total,
                None => rejected.push((group as u32, Datum::Number(column.kind(), slot))),
            }
        });
        rejected
    }

    /// The digits of a group's sum and their places, if it has taken a value.
    pub fn total(&self, group: usize) -> Option<(i128, u8)> {
        self.has_value.get(group)?.then(|| (self.totals[group], self.places))
    }

    /// The sums as decimals with the fewest places; `None` if one is too large for a slot.
    pub fn results(&self, groups: &[u32]) -> Option<Column> {
        let kind = Kind::Decimal { places: self.places, scale: self.places.into() };
        column_of(groups, |group| match self.total(group) {
            Some((digits, _)) => Some(Datum::Number(kind, digits.try_into().ok()?)),
            None => Some(Datum::Null),
        })
    }
}

/// The rounded sum of two doubles, and exactly what it lacks.
#[inline]
fn two_sum(a: f64, b: f64) -> (f64, f64) {
    let sum = a + b;
    let of_b = sum - a;
    (sum, (a - (sum - of_b)) + (b - of_b))
}

/// Exact sums of doubles. Each is kept as two doubles, and what those cannot hold is rejected.
#[derive(Default)]
pub struct DoubleSums(Vec<Option<[f64; 2]>>);

impl DoubleSums {
    pub fn byte_size(&self) -> usize {
        size_of_val(&self.0[..])
    }

    pub fn add<'a>(
        &mut self,
        groups: &[u32],
        group_count: usize,
        column: &'a Column,
    ) -> Rejected<'a> {
        self.0.resize(group_count, None);
        if column.kind() != Kind::Double {
            return all_values(groups, column);
        }

        let mut rejected = Vec::new();
        for_each_slot(groups, column, |group, slot| {
            let parts = self.0[group].get_or_insert_default();
            let (high, error) = two_sum(parts[0], to_double(slot));
            let (low, lost) = two_sum(parts[1], error);

            // An infinity or an overflow in any step leaves no finite number in the last one.
            if !lost.is_finite() {
                return rejected.push((group as u32, Datum::Number(Kind::Double, slot)));
            } else if lost != 0.0 {
                rejected.push((group as u32, Datum::double(lost)));
            }
            *parts = [high, low];
        });
        rejected
    }

    /// Two doubles whose exact sum is that of a group, if it has taken a value.
    pub fn parts(&self, group: usize) -> Option<[f64; 2]> {
        *self.0.get(group)?
    }

    /// `None` if a sum overflows.
    pub fn results(&self, groups: &[u32]) -> Option<Column> {
        column_of(groups, |group| match self.parts(group) {
            Some([high, low]) => (high + low).is_finite().then(|| Datum::double(high + low)),
            None => Some(Datum::Null),
        })
    }
}

#[derive(Clone, Default)]
struct Extreme {
    kind: Kind,
    slot: i64,
    bytes: Box<[u8]>,
}

impl Extreme {
    #[inline]
    fn get(&self) -> Datum<'_> {
        match self.kind {
            Kind::Null => Datum::Null,
            kind if kind.has_bytes() => Datum::Bytes(kind, &self.bytes),
            kind => Datum::Number(kind, self.slot),
        }
    }
}

/// The least or the greatest values. Of equal ones, the first stays.
pub struct Extremes {
    wanted: std::cmp::Ordering,
    values: Vec<Extreme>,
    heap_bytes: usize,
}

impl Extremes {
    /// A value replaces an earlier one if it has the `wanted` order to it.
    pub fn new(wanted: std::cmp::Ordering) -> Extremes {
        Extremes { wanted, values: Vec::new(), heap_bytes: 0 }
    }

    pub fn byte_size(&self) -> usize {
        size_of_val(&self.values[..]) + self.heap_bytes
    }

    pub fn add(&mut self, groups: &[u32], group_count: usize, column: &Column) {
        self.values.resize(group_count, Extreme::default());
        for (row, group) in groups.iter().enumerate() {
            let (best, value) = (&mut self.values[*group as usize], column.get(row));
            let is_better = || best.kind == Kind::Null || value.order(best.get()) == self.wanted;
            let better = match value {
                Datum::Number(kind, slot) if is_better() => {
                    Extreme { kind, slot, bytes: [].into() }
                }
                Datum::Bytes(kind, it) if is_better() => {
                    Extreme { kind, slot: 0, bytes: it.into() }
                }
                _ => continue,
            };
            self.heap_bytes = self.heap_bytes + better.bytes.len() - best.bytes.len();
            *best = better;
        }
    }

    pub fn results(&self, groups: &[u32]) -> Column {
        let value = |group| Some(self.values.get(group).map_or(Datum::Null, Extreme::get));
        column_of(groups, value).expect("each group has a result")
    }
}
