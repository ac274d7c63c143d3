//! The smallest cases of known bugs, and the updates that a join emits before it is at rest.
//!
//! A value's foreign key is its remainder by 4, and the remainder 3 stands for null.

use headwater_topology::KafkaStreamsBug::{self, *};
use headwater_topology::graph::JoinKind::{Inner, Left};
use headwater_topology::{Builder, TestDriver, Text, Topic};

use super::case::Operator::{self, *};
use super::case::Step::{self, *};
use super::case::Storage::{self, *};
use super::case::{Bounds, Case, combine};
use super::tasks::Tasks;
use super::{build, violation};

fn case(operators: &[(Operator, Storage)], steps: &[Step]) -> Case {
    Case {
        operators: operators.to_vec(),
        partitions: 1,
        cache_bytes: 1 << 20,
        steps: steps.to_vec(),
    }
}

/// Checks that a case obeys the law, and that the bug makes it fail.
#[track_caller]
fn check(bug: KafkaStreamsBug, operators: &[(Operator, Storage)], steps: &[Step]) {
    let case = case(operators, steps);
    assert_eq!(violation(&case, &[]), None);
    assert_ne!(violation(&case, &[bug]), None);
}

/// Returns the values that the last operator emits, without repetitions.
fn emitted(operators: &[(Operator, Storage)], steps: &[Step]) -> Vec<Option<i64>> {
    let case = case(operators, steps);
    let mut tasks = Tasks::start(build::topology(&case).0, &case);
    steps.iter().chain([&Settle]).for_each(|step| tasks.run(*step));

    let updates = tasks.topic(&format!("out-{}", operators.len() - 1));
    let mut values: Vec<_> = updates.into_iter().map(|(_, value, _)| value).collect();
    values.dedup();
    values
}

#[test]
fn an_inner_join_deletes_a_row_that_both_sides_delete_in_one_commit() {
    check(
        UnforwardedLookup,
        &[(Table, Cached), (Table, Cached), (Join(Inner, 0, 1), Cached)],
        &[
            Write(0, 0, Some(1), 0),
            Write(1, 0, Some(1), 0),
            Settle,
            Write(0, 0, None, 0),
            Write(1, 0, None, 0),
        ],
    );
}

#[test]
fn a_join_forgets_a_row_that_is_created_and_deleted_in_the_cache() {
    check(
        UnforwardedLookup,
        &[(Table, Uncached), (Table, Cached), (Join(Left, 0, 1), Cached)],
        &[Write(1, 0, Some(1), 0), Write(0, 0, Some(1), 0), Write(1, 0, None, 0)],
    );
}

#[test]
fn an_aggregate_counts_a_row_once_if_both_sides_change_in_one_commit() {
    check(
        UnforwardedLookup,
        &[(Table, Cached), (Table, Cached), (Join(Inner, 0, 1), Computed), (Regroup(2), Cached)],
        &[Write(0, 0, Some(1), 0), Write(1, 0, Some(1), 0)],
    );
}

#[test]
fn a_foreign_key_join_forgets_a_right_row_that_is_created_and_deleted_in_the_cache() {
    check(
        UnforwardedLookup,
        &[(Table, Uncached), (Table, Cached), (ForeignKeyJoin(Left, 0, 1), Cached)],
        &[Write(1, 1, Some(1), 0), Write(0, 0, Some(1), 0), Deliver(0), Write(1, 1, None, 0)],
    );
}

#[test]
fn a_foreign_key_join_deletes_a_row_that_changes_while_its_match_is_deleted() {
    check(
        MissingResponse,
        &[(Table, Cached), (Table, Cached), (ForeignKeyJoin(Inner, 0, 1), Cached)],
        &[
            Write(0, 0, Some(1), 0),
            Write(1, 1, Some(1), 0),
            Settle,
            Write(1, 1, None, 0),
            Write(0, 0, Some(5), 0),
        ],
    );
}

#[test]
fn a_foreign_key_join_deletes_a_row_that_moves_to_no_match_and_changes_again() {
    check(
        MissingResponse,
        &[(Table, Uncached), (Table, Cached), (ForeignKeyJoin(Inner, 0, 1), Computed)],
        &[
            Write(0, 0, Some(1), 0),
            Write(1, 1, Some(1), 0),
            Settle,
            Write(0, 0, Some(2), 0),
            Write(0, 0, Some(6), 0),
        ],
    );
}

#[test]
fn a_foreign_key_join_deletes_a_row_that_gets_a_null_foreign_key_and_is_deleted() {
    check(
        DroppedDeletion,
        &[(Table, Uncached), (Table, Cached), (ForeignKeyJoin(Inner, 0, 1), Cached)],
        &[
            Write(0, 0, Some(1), 0),
            Write(1, 1, Some(1), 0),
            Settle,
            Write(0, 0, Some(3), 0),
            Write(0, 0, None, 0),
        ],
    );
}

#[test]
fn a_self_join_deletes_its_rows() {
    check(
        SharedInput,
        &[(Table, Cached), (Join(Inner, 0, 0), Cached)],
        &[Write(0, 0, Some(1), 0), Settle, Write(0, 0, None, 0)],
    );
}

#[test]
fn an_aggregate_counts_the_row_of_a_self_join_once() {
    check(
        SharedInput,
        &[(Table, Uncached), (Join(Left, 0, 0), Computed), (Regroup(1), Cached)],
        &[Write(0, 0, Some(5), 0)],
    );
}

#[test]
fn a_regrouping_does_not_subtract_the_initial_value_of_an_aggregate() {
    check(
        InitialValueAsOld,
        &[(Stream, Computed), (Sum(0), Uncached), (Regroup(1), Cached)],
        &[Write(0, 0, Some(5), 0), Write(0, 1, Some(3), 0)],
    );
}

#[test]
fn a_regrouping_subtracts_the_row_that_a_suppression_emitted() {
    check(
        SuppressedValueAsOld,
        &[(Table, Uncached), (Suppress(0), Computed), (Regroup(1), Cached)],
        &[
            Write(0, 0, Some(1), 0),
            Write(0, 0, Some(1), 10),
            Write(0, 0, Some(2), 20),
            Write(0, 0, Some(3), 30),
        ],
    );
}

#[test]
fn a_left_join_of_streams_waits_for_a_match_during_the_grace_period() {
    check(
        UnmatchedWithinGrace,
        &[
            (Stream, Computed),
            (Stream, Computed),
            (WindowJoin(Left, 0, 1, Bounds { before: 10, after: 10, grace: 600 }), Computed),
        ],
        &[Write(0, 0, Some(1), 60), Write(0, 1, Some(1), 0), Write(1, 1, Some(1), 1)],
    );
}

#[test]
fn a_join_of_streams_matches_at_the_end_of_its_window_and_after_a_restart() {
    check(
        EarlyExpiry,
        &[
            (Stream, Computed),
            (Stream, Computed),
            (WindowJoin(Inner, 0, 1, Bounds { before: 0, after: 5, grace: 0 }), Computed),
        ],
        &[
            Write(0, 0, Some(1), 59_999),
            Write(0, 1, Some(1), 60_004),
            Restart(0),
            Write(0, 2, Some(1), 60_004),
            Write(1, 0, Some(1), 60_004),
        ],
    );
}

#[test]
fn a_left_join_emits_no_unmatched_row_if_both_sides_arrive_in_one_commit() {
    let values = emitted(
        &[(Table, Cached), (Table, Cached), (Join(Left, 0, 1), Computed)],
        &[Write(1, 0, Some(2), 0), Write(0, 0, Some(1), 0)],
    );
    assert_eq!(values, [Some(combine(Some(1), Some(2)))]);
}

#[test]
fn a_self_join_never_pairs_two_versions_of_a_row() {
    let values = emitted(
        &[(Table, Uncached), (Join(Left, 0, 0), Computed)],
        &[Write(0, 0, Some(1), 0), Write(0, 0, Some(2), 0)],
    );
    assert_eq!(values, [Some(combine(Some(1), Some(1))), Some(combine(Some(2), Some(2)))]);
}

#[test]
fn a_foreign_key_join_matches_a_right_row_that_is_still_in_the_cache() {
    let values = emitted(
        &[(Table, Uncached), (Table, Cached), (ForeignKeyJoin(Left, 0, 1), Computed)],
        &[Write(1, 1, Some(2), 0), Write(0, 0, Some(1), 0), Deliver(0)],
    );
    assert_eq!(values, [Some(combine(Some(1), Some(2)))]);
}

#[test]
fn a_materialized_foreign_key_join_emits_nothing_for_a_row_that_never_matched() {
    let values = emitted(
        &[(Table, Uncached), (Table, Cached), (ForeignKeyJoin(Inner, 0, 1), Uncached)],
        &[Write(0, 0, Some(1), 0), Settle, Write(0, 0, Some(5), 0)],
    );
    assert_eq!(values, []);
}

#[test]
fn a_restart_overwrites_no_record_if_an_input_record_was_stored_several_times() {
    let bounds = Bounds { before: 1, after: 1, grace: 0 };
    let operators =
        [Stream, Stream, WindowJoin(Inner, 0, 0, bounds), WindowJoin(Inner, 2, 1, bounds)];
    let write = |source, value| Write(source, 0, Some(value), 5);
    let steps = [write(0, 1), write(0, 2), Restart(0), write(0, 3), write(1, 4)];
    assert_eq!(violation(&case(&operators.map(|it| (it, Computed)), &steps), &[]), None);
}

#[test]
fn a_foreign_key_join_matches_a_right_row_of_zero_bytes() {
    let app = Builder::new("app");
    let topic = |name| Topic::<String, String>::new(name, Text, Text);
    let notes = app.table("notes", &topic("notes"));
    app.table("orders", &topic("orders"))
        .foreign_key_join("join", notes, |_, id| Some(id.clone()), |_, note| format!("[{note}]"))
        .to(&topic("out"));

    let mut driver = TestDriver::new(app.build().expect("a valid topology"));
    driver.send("notes", "n", "").expect("valid input");
    driver.send("orders", "o", "n").expect("valid input");
    assert_eq!(driver.read_values::<String>("out").expect("a sink"), ["[]"]);
}
