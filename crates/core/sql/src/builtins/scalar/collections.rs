//! Functions of arrays and maps.

use std::collections::BTreeSet;

use super::strings::bounded_array;
use super::{check_size, integer, integer_or, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::types::{Field, Type};
use crate::value::{Outcome, Value};

const OF_TWO: &[&str] = &["(left ARRAY<T>, right ARRAY<T>) ARRAY<T>"];
const ELEMENT: &[&str] = &["(array ARRAY<T>) T"];

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("ARRAY_CONCAT", OF_TWO, "The elements of both arrays. One that is NULL is skipped.",
        ("ARRAY_CONCAT(ARRAY[1, 2], ARRAY[2])", "[1, 2, 2]"), Plain(concat)).taking_nulls(),
    Function::new("ARRAY_CONTAINS", &["(array ARRAY<T>, value T) BOOLEAN"], "Whether an array has a value, which may be NULL.",
        ("ARRAY_CONTAINS(ARRAY['a', 'b'], 'b')", "true"), Plain(|args| Ok(items(args, 0).any(|item| *item == args[1]).into()))).taking_nulls(),
    Function::new("ARRAY_DISTINCT", &["(array ARRAY<T>) ARRAY<T>"], "The first occurrence of each element.",
        ("ARRAY_DISTINCT(ARRAY[2, 1, 2])", "[2, 1]"), Plain(|args| distinct(items(args, 0)))),
    Function::new("ARRAY_EXCEPT", OF_TWO, "The distinct elements of the left array that are not in the right one.",
        ("ARRAY_EXCEPT(ARRAY[1, 2, 1], ARRAY[2])", "[1]"), Plain(|args| left_items(args, false))),
    Function::new("ARRAY_INTERSECT", OF_TWO, "The distinct elements of the left array that are also in the right one.",
        ("ARRAY_INTERSECT(ARRAY[3, 2, 1], ARRAY[1, 3])", "[3, 1]"), Plain(|args| left_items(args, true))),
    Function::new("ARRAY_JOIN", &["(array ARRAY<T>) STRING", "(array ARRAY<T>, separator STRING) STRING"],
        "The elements as one text, with a separator that is by default a comma.", ("ARRAY_JOIN(ARRAY[1, 2], ' + ')", "1 + 2"), Prepared(join)).taking_nulls(),
    Function::new("ARRAY_LENGTH", &["(array ARRAY<T>) INT"], "The number of elements.",
        ("ARRAY_LENGTH(ARRAY[5, 6])", "2"), Plain(|args| Ok((items(args, 0).len() as i32).into()))),
    Function::new("ARRAY_MAX", ELEMENT, "The greatest element that is not NULL.",
        ("ARRAY_MAX(ARRAY[1, NULL, 3])", "3"), Plain(|args| Ok(items(args, 0).max().cloned().unwrap_or_default()))),
    Function::new("ARRAY_MIN", ELEMENT, "The least element that is not NULL.",
        ("ARRAY_MIN(ARRAY[1, NULL, 3])", "1"), Plain(|args| Ok(items(args, 0).filter(|it| !it.is_null()).min().cloned().unwrap_or_default()))),
    Function::new("ARRAY_REMOVE", &["(array ARRAY<T>, value T) ARRAY<T>"], "The array without a value, which may be NULL.",
        ("ARRAY_REMOVE(ARRAY[1, 2, 1], 1)", "[2]"), Plain(remove)).taking_nulls(),
    Function::new("ARRAY_SORT", &["(array ARRAY<T>) ARRAY<T>", "(array ARRAY<T>, direction STRING) ARRAY<T>"],
        "The elements in the direction 'ASC', the default, or 'DESC'. NULL comes last.", ("ARRAY_SORT(ARRAY[1, NULL, 3], 'DESC')", "[3, 1, null]"), Plain(sort)),
    Function::new("ARRAY_UNION", OF_TWO, "The distinct elements of both arrays.",
        ("ARRAY_UNION(ARRAY[2, 1], ARRAY[1, 3])", "[2, 1, 3]"), Plain(|args| distinct(items(args, 0).chain(items(args, 1))))),
    Function::new("AS_MAP", &["(keys ARRAY<K>, values ARRAY<V>) MAP<K, V>"], "A map of keys and the values at the same positions.",
        ("AS_MAP(ARRAY['a', 'b'], ARRAY[1])", "{a=1, b=null}"),
        Plain(|args| Ok(Value::map(items(args, 0).cloned().zip(items(args, 1).cloned().chain(std::iter::repeat(Value::Null))))))),
    Function::new("ENTRIES", &["(map MAP<K, V>, sorted BOOLEAN) ARRAY<V>"],
        "The entries of a map as structs with the fields K and V, always in the order of their keys.",
        ("ENTRIES(MAP('a' := 1), true)", "[Struct{K=a,V=1}]"),
        Plain(|args| Ok(Value::array(entries(args, 0).map(|(key, value)| Value::structure([key, value])))))).typed_by(entries_type),
    Function::new("GENERATE_SERIES",
        &["(first INT, last INT) ARRAY<INT>", "(first INT, last INT, step INT) ARRAY<INT>", "(first BIGINT, last BIGINT) ARRAY<BIGINT>", "(first BIGINT, last BIGINT, step INT) ARRAY<BIGINT>"],
        "The numbers from the first to the last, by default in steps of 1 or -1.", ("GENERATE_SERIES(7, 1, -3)", "[7, 4, 1]"), Plain(series)),
    Function::new("MAP_KEYS", &["(map MAP<K, V>) ARRAY<K>"], "The keys of a map, sorted.",
        ("MAP_KEYS(MAP('b' := 1, 'a' := 2))", "[a, b]"), Plain(|args| Ok(Value::array(entries(args, 0).map(|(key, _)| key))))),
    Function::new("MAP_UNION", &["(left MAP<K, V>, right MAP<K, V>) MAP<K, V>"], "The entries of both maps; for a key in both, that of the right one. A map that is NULL is skipped.",
        ("MAP_UNION(MAP('a' := 1), MAP('a' := 2, 'b' := 3))", "{a=2, b=3}"), Plain(map_union)).taking_nulls(),
    Function::new("MAP_VALUES", &["(map MAP<K, V>) ARRAY<V>"], "The values of a map, in the order of their keys.",
        ("MAP_VALUES(MAP('b' := 1, 'a' := 2))", "[2, 1]"), Plain(|args| Ok(Value::array(entries(args, 0).map(|(_, value)| value))))),
    Function::new("SLICE", &["(array ARRAY<T>, first INT, last INT) ARRAY<T>"],
        "The elements between two positions from 1, both included; NULL if one is outside the array. A NULL position is that end of the array.",
        ("SLICE(ARRAY[5, 6, 7], 2, NULL)", "[6, 7]"), Plain(slice)).taking_nulls(),
];

fn items(args: &[Value], index: usize) -> std::slice::Iter<'_, Value> {
    args[index].as_slice().unwrap_or_default().iter()
}

fn entries(args: &[Value], index: usize) -> impl Iterator<Item = (Value, Value)> {
    args[index].as_map().into_iter().flatten().map(|(key, value)| (key.clone(), value.clone()))
}

fn concat(args: &[Value]) -> Outcome {
    if args.iter().all(Value::is_null) {
        Ok(Value::Null)
    } else {
        bounded_array(items(args, 0).chain(items(args, 1)).cloned())
    }
}

fn distinct<'a>(items: impl Iterator<Item = &'a Value>) -> Outcome {
    let mut seen = BTreeSet::new();
    Ok(Value::array(items.filter(|item| seen.insert(*item)).cloned()))
}

fn left_items(args: &[Value], are_in_right: bool) -> Outcome {
    let right: BTreeSet<&Value> = items(args, 1).collect();
    distinct(items(args, 0).filter(|item| right.contains(item) == are_in_right))
}

fn join(call: &Call<'_>) -> Result<Bound, ValueError> {
    let ty = if let Some(Type::Array(item)) = call.types.first() {
        Type::clone(item)
    } else {
        Type::Null
    };
    Ok(Box::new(move |args| {
        let separator = if args.len() > 1 { text(args, 1) } else { "," };
        let mut joined = String::new();
        for (index, item) in items(args, 0).enumerate() {
            joined.extend([if index > 0 { separator } else { "" }, &item.display(&ty).to_string()]);
            check_size(joined.len())?;
        }
        Ok(if args[0].is_null() { Value::Null } else { joined.into() })
    }))
}

fn remove(args: &[Value]) -> Outcome {
    Ok(args[0]
        .as_slice()
        .map(|items| Value::array(items.iter().filter(|item| **item != args[1]).cloned()))
        .into())
}

fn sort(args: &[Value]) -> Outcome {
    let mut sorted: Vec<Value> = items(args, 0).cloned().collect();
    match args.get(1).and_then(Value::as_str).unwrap_or("ASC").to_uppercase().as_str() {
        "ASC" | "ASCENDING" => sorted.sort_by(|a, b| (a.is_null(), a).cmp(&(b.is_null(), b))),
        "DESC" | "DESCENDING" => sorted.sort_by(|a, b| b.cmp(a)),
        _ => return Ok(Value::Null),
    }
    Ok(sorted.into())
}

fn entries_type(call: &Call<'_>) -> Result<Type, ValueError> {
    let Some(Type::Map(key, value)) = call.types.first() else {
        return Err(ValueError::argument("The first argument needs a map type."));
    };
    Ok(Type::array(Type::Struct(vec![
        Field::new("K", Type::clone(key)),
        Field::new("V", Type::clone(value)),
    ])))
}

fn series(args: &[Value]) -> Outcome {
    let (first, last) = (integer(args, 0), integer(args, 1));
    let step = integer_or(args, 2, if last > first { 1 } else { -1 });
    if step == 0 || first != last && (last > first) != (step > 0) {
        return Err(ValueError::argument(format!(
            "Steps of {step} do not lead from {first} to {last}."
        )));
    }
    let numbers = std::iter::successors(Some(first), |number| number.checked_add(step));
    let numbers = numbers.take_while(|number| (first.min(last)..=first.max(last)).contains(number));
    if let Value::Integer(_) = args[0] {
        bounded_array(numbers.map(|number| number as i32))
    } else {
        bounded_array(numbers)
    }
}

fn map_union(args: &[Value]) -> Outcome {
    Ok(if args.iter().all(Value::is_null) {
        Value::Null
    } else {
        Value::map(entries(args, 0).chain(entries(args, 1)))
    })
}

fn slice(args: &[Value]) -> Outcome {
    let part = args[0].as_slice().and_then(|items| {
        let first = integer_or(args, 1, 1);
        let last = integer_or(args, 2, items.len() as i64);
        items.get(usize::try_from(first - 1).ok()?..usize::try_from(last).ok()?)
    });
    Ok(part.map(<[Value]>::to_vec).into())
}
