//! Declares the SQL functions that take lambdas, such as FILTER. The `expr` module type-checks and
//! evaluates them.

use super::{Body, Function};

pub(super) const ROWS: &[Function] = &[
    Function::new(
        "FILTER",
        &[
            "(array ARRAY<T>, x => BOOLEAN) ARRAY<T>",
            "(map MAP<K, V>, (k, v) => BOOLEAN) MAP<K, V>",
        ],
        "The elements or entries for which the lambda is true.",
        ("FILTER(ARRAY[1, 8, 5], x => x > 2)", "[8, 5]"),
        Body::Lambda,
    ),
    Function::new(
        "REDUCE",
        &["(array ARRAY<T>, state S, (s, x) => S) S", "(map MAP<K, V>, state S, (s, k, v) => S) S"],
        "The state after the lambda has combined it with each element or entry. NULL if the first \
         state is NULL.",
        ("REDUCE(ARRAY[1, 8, 5], 0, (sum, x) => sum + x)", "14"),
        Body::Lambda,
    ),
    Function::new(
        "TRANSFORM",
        &[
            "(array ARRAY<T>, x => U) ARRAY<U>",
            "(map MAP<K, V>, (k, v) => L, (k, v) => W) MAP<L, W>",
        ],
        "The result of the lambda for each element. For a map, the first lambda makes the keys and \
         the second the values; equal keys make the result NULL.",
        ("TRANSFORM(ARRAY[1, 8, 5], x => x * 10)", "[10, 80, 50]"),
        Body::Lambda,
    ),
];
