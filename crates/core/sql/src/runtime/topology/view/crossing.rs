//! Computes the column of a clock operator, and the reading of the clock at which it changes.

use std::sync::Arc;

use bigdecimal::ToPrimitive as _;

use crate::error::{Result, ValueError};
use crate::expr::eval::Program;
use crate::host::Host;
use crate::plan::clock::{Clocked, Crossing};
use crate::value::{Outcome, Row, Value};

const HOUR_MICROS: i64 = 3_600_000_000;
/// A search ends at this distance, which covers all years that functions accept.
const MAX_SEARCHED_DAYS: i64 = 3_700_000;

/// A value, or the message of its error. Readings and the operator's column have this form.
pub(super) fn checked(outcome: Outcome) -> Value {
    Value::structure(match outcome {
        Ok(value) => [value, Value::Null],
        Err(error) => [Value::Null, error.to_string().into()],
    })
}

/// The value of a reading, unless it has failed or is NULL.
pub(super) fn usable(reading: &Value) -> Option<&Value> {
    reading.as_slice()?.first().filter(|value| !value.is_null())
}

/// The readings that a row's numbers can stand for, as seconds, milliseconds or microseconds since
/// 1970. A value that overflows at its `anchor` subtracts one of them from the clock.
fn times_in(row: &[Value], anchor: &Value) -> impl Iterator<Item = Value> {
    let is_date = matches!(anchor, Value::Date(_));
    let numbers = row.iter().filter_map(|value| match value {
        Value::Decimal(number) => number.big().to_i64(),
        Value::Double(number) => Some(*number as i64),
        _ => value.as_i64(),
    });

    let micros = numbers.flat_map(|it| [1_000_000, 1_000, 1].map(|unit| it.checked_mul(unit)));
    micros.flatten().map(move |micros| match is_date {
        true => Value::Date(micros.div_euclid(24 * HOUR_MICROS) as i32),
        false => Value::Timestamp(micros),
    })
}

/// How the column of one row depends on the reading.
pub(super) enum Dependence {
    /// The column never changes, so the row is not stored.
    Fixed(Value),
    /// The row is stored under this key, and its column is computed for each reading.
    Computed(Value),
    /// The column has the first value below this key, and the second from there on.
    Switched(Value, [Value; 2]),
}

impl Dependence {
    pub fn key(&self) -> Option<&Value> {
        match self {
            Dependence::Fixed(_) => None,
            Dependence::Computed(key) | Dependence::Switched(key, _) => Some(key),
        }
    }
}

pub(super) struct ClockColumn {
    pub crossing: Crossing,
    reading: Program,
    value: Program,
    key: Option<Program>,
}

impl ClockColumn {
    pub fn new(plan: &Clocked, host: &Arc<dyn Host>) -> Result<ClockColumn> {
        Ok(ClockColumn {
            crossing: plan.crossing.clone(),
            reading: Program::new(&plan.reading, host)?,
            value: Program::new(&plan.value, host)?,
            key: plan.crossing.expr().map(|key| Program::new(key, host)).transpose()?,
        })
    }

    pub fn reading_at(&self, time_ms: i64) -> Value {
        checked(self.reading.try_eval(&[Value::Timestamp(time_ms.saturating_mul(1_000))]))
    }

    pub fn dependence(&self, row: &[Value]) -> Dependence {
        let Some(key) = &self.key else { return Dependence::Computed(Value::Null) };
        match key.try_eval(row) {
            outcome @ (Ok(Value::Null) | Err(_)) => Dependence::Fixed(checked(outcome)),
            Ok(anchor) if matches!(self.crossing, Crossing::Near(_)) => {
                self.search(row, &anchor).unwrap_or_else(|error| {
                    let mut others = times_in(row, &anchor).map(|time| self.search(row, &time));
                    others.find_map(Result::ok).unwrap_or(Dependence::Fixed(checked(Err(error))))
                })
            }
            Ok(key) => Dependence::Computed(key),
        }
    }

    /// The row with its column for a reading.
    pub fn extended(&self, row: &[Value], dependence: &Dependence, reading: &Value) -> Row {
        let mut row = row.to_vec();
        let column = match (dependence, usable(reading)) {
            (Dependence::Fixed(column), _) => column.clone(),
            (_, None) => reading.clone(),
            (Dependence::Switched(key, values), Some(reading)) => {
                checked(Ok(values[usize::from(reading >= key)].clone()))
            }
            (Dependence::Computed(_), Some(reading)) => {
                row.push(reading.clone());
                let value = self.value.try_eval(&row);
                row.pop();
                checked(value)
            }
        };
        row.push(column);
        row
    }

    /// Finds the reading at which a monotonic value changes, by bisection. Far from the anchor the
    /// value can overflow, and such readings count like the nearest one that can be computed.
    fn search(&self, row: &[Value], anchor: &Value) -> Result<Dependence, ValueError> {
        let reading = |offset: i64| match *anchor {
            Value::Date(days) => Value::Date(days.saturating_add(offset as i32)),
            _ => Value::Timestamp(anchor.as_i64().unwrap_or(0).saturating_add(offset)),
        };
        let mut row = [row, &[Value::Null]].concat();
        let mut value_at = |offset: i64| {
            *row.last_mut().expect("the row has a reading") = reading(offset);
            self.value.try_eval(&row)
        };

        let own = value_at(0)?;
        let (first, last) = match anchor {
            _ if own.is_null() => return Ok(Dependence::Fixed(checked(Ok(own)))),
            Value::Date(_) => (1, MAX_SEARCHED_DAYS),
            _ => (HOUR_MICROS, MAX_SEARCHED_DAYS * 24 * HOUR_MICROS),
        };
        let distances = std::iter::successors(Some(first), |it| (*it < last).then(|| it * 8));
        let mut probes = distances.flat_map(|distance| [distance, -distance]);
        let differing = probes.find(|offset| value_at(*offset).is_ok_and(|it| it != own));

        for mut beyond in differing.into_iter().chain([last, -last]) {
            let mut within = 0;
            while beyond.abs_diff(within) > 1 {
                let middle = beyond.midpoint(within);
                let is_same = value_at(middle).is_ok_and(|value| value == own);
                *(if is_same { &mut within } else { &mut beyond }) = middle;
            }

            if let Some(other) = value_at(beyond).ok().filter(|value| *value != own) {
                let values = if beyond > within { [own, other] } else { [other, own] };
                return Ok(Dependence::Switched(reading(beyond.max(within)), values));
            }
        }
        Ok(Dependence::Fixed(checked(Ok(own))))
    }
}
