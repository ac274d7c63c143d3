//! Tests of materialized views, most of which compare them with PostgreSQL.

mod addresses_and_ranges;
mod batches;
mod captured;
mod clock;
mod collations;
mod column_types;
mod database_types;
mod expressions;
mod failures;
mod functions;
mod generator;
mod generic_plans;
mod growth;
mod indexes;
mod inputs;
mod join_order;
mod json;
mod limits;
mod lookups;
mod oracle;
mod queries;
mod streams;
mod time_zones;
mod tpch;
mod user_functions;
pub mod view;

/// The lines of a file in `testdata/views`, without comments.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter(|line| !line.is_empty() && !line.starts_with("--"))
}
