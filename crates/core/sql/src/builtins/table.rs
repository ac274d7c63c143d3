//! SQL functions that change the structure of a result, such as AS_VALUE and the table functions.

use super::{Body, Function};
use crate::error::ValueError;
use crate::limits::MAX_ELEMENTS;
use crate::value::{Outcome, Value};

pub(super) const ROWS: &[Function] = &[
    Function::new(
        "AS_VALUE",
        &["(key T) T"],
        "Its argument. Use it to copy a key column into the value of the result.",
        ("AS_VALUE(7)", "7"),
        Body::Plain(|args| Ok(args[0].clone())),
    ),
    Function::new(
        "CUBE_EXPLODE",
        &["(columns ARRAY<T>) ARRAY<T>"],
        "One row for each way of replacing elements of the array with NULL.",
        ("CUBE_EXPLODE(ARRAY[1, 2])", "[[null, null], [null, 2], [1, null], [1, 2]]"),
        Body::Table(cube),
    ),
    Function::new(
        "EXPLODE",
        &["(array ARRAY<T>) T"],
        "One row for each element. Several table functions in one SELECT advance together, and the \
         shorter ones give NULL.",
        ("EXPLODE(ARRAY['a', 'b'])", "[a, b]"),
        Body::Table(|args| Ok(args[0].clone())),
    ),
];

fn cube(args: &[Value]) -> Outcome {
    let items = args[0].as_slice().unwrap_or_default();
    let present = items.iter().filter(|item| !item.is_null()).count();
    if present >= 32 || items.len() << present > MAX_ELEMENTS {
        return Err(ValueError::limit(format!(
            "The combinations would have more than {MAX_ELEMENTS} elements."
        )));
    }
    Ok(Value::array((0..1_usize << present).map(|mask| {
        let mut bits = (0..present).rev().map(move |bit| mask >> bit & 1 == 1);
        Value::array(items.iter().map(|item| {
            if !item.is_null() && bits.next() == Some(true) { item.clone() } else { Value::Null }
        }))
    })))
}
