//! Settings of client metrics subscriptions (KIP-714).

use crate::config::definition::{Definition, int, is, list};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    int("interval.ms", is("300000")).client_metrics().used()
        .doc("Time between two messages of a client with its metrics."),
    list("match", is("")).client_metrics().used()
        .doc("Which clients, as attribute=pattern."),
    list("metrics", is("")).maybe_empty_list_of(&[]).client_metrics().used()
        .doc("Prefixes of the names of the metrics that are asked for; * asks for all."),
];
