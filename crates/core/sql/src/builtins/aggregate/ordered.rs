//! Aggregate functions that choose or arrange values by another expression.

use std::cmp::Ordering;

use super::{Aggregator, items};
use crate::builtins::Call;
use crate::error::ValueError;
use crate::value::Value;

/// MAX_BY for `Greater`, and MIN_BY for `Less`. The state is empty, or has the best row's value and
/// key.
pub(super) struct ValueOfExtreme(pub Ordering);

impl Aggregator for ValueOfExtreme {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        let [value, key] = args else { return Ok(()) };
        // Among equal keys the values decide, so that the order of the rows does not matter.
        let is_better = match state.as_slice() {
            Some([best_value, best_key]) => (key, value).cmp(&(best_key, best_value)) == self.0,
            _ => true,
        };
        if is_better && !key.is_null() {
            *state = args.to_vec().into();
        }
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        self.add(state, other.as_slice().unwrap_or_default(), 0)
    }

    fn result(&self, state: &Value) -> Value {
        state.as_slice().and_then(<[Value]>::first).cloned().unwrap_or_default()
    }
}

/// STRING_AGG. The state is a flat list in which each text is followed by its sort key.
pub(super) struct JoinedText {
    separator: String,
    is_descending: bool,
}

impl JoinedText {
    pub fn new(call: &Call<'_>) -> Result<JoinedText, ValueError> {
        let separator = call.constants[1].as_ref().and_then(Value::as_str);
        let separator =
            separator.ok_or_else(|| ValueError::argument("the separator must be a constant."))?;
        let is_descending = call.constants.get(3).map_or(Some(false), |it| it.as_ref()?.as_bool());
        let is_descending = is_descending
            .ok_or_else(|| ValueError::argument("descending must be TRUE or FALSE."))?;
        Ok(JoinedText { separator: separator.to_owned(), is_descending })
    }
}

impl Aggregator for JoinedText {
    fn initial(&self) -> Value {
        Value::array([])
    }

    fn is_bounded(&self) -> bool {
        false
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        if !args[0].is_null() {
            items(state).extend([args[0].clone(), args.get(2).cloned().unwrap_or_default()]);
        }
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        items(state).extend_from_slice(other.as_slice().unwrap_or_default());
        Ok(())
    }

    fn result(&self, state: &Value) -> Value {
        let mut entries: Vec<&[Value]> = state.as_slice().unwrap_or_default().chunks(2).collect();
        entries.sort_by(|a, b| {
            let order = (a[1].is_null(), &a[1]).cmp(&(b[1].is_null(), &b[1]));
            if self.is_descending { order.reverse() } else { order }
        });
        let texts: Vec<&str> = entries.iter().filter_map(|entry| entry[0].as_str()).collect();
        (!texts.is_empty()).then(|| texts.join(&self.separator)).into()
    }
}
