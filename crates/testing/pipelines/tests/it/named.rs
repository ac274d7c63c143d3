//! Small cases for faults that plans of earlier formats have. Each must be correct now, and must
//! fail in that format, which shows that the checks detect the fault.

use crate::case::{
    Aggregate, Case, Column, Event, Function, Join, JoinKind, Partitioner, Query, Shape, Step,
    Topic, Window, WindowShape, Within,
};
use crate::check::difference;
use crate::generate::START_MS;
use crate::planning::{PlanFormat, Planning};

/// A backlog of 24 records, which alternate between the topics and are scattered over three
/// partitions. `tables` says which topics are tables.
fn backlog(tables: &[bool], queries: Vec<Query>) -> Case {
    let topic = |is_table: &bool| Topic {
        is_table: *is_table,
        key_format: "KAFKA",
        value_format: "JSON",
        partitioner: Partitioner::Scattered,
    };
    let event = |number: i64| Event {
        topic: number as usize % tables.len(),
        time: START_MS + number * 1_000,
        key: Some(number % 3),
        value: Some([Some(number % 5), Some(number)]),
    };
    let settings =
        |query| Query { cache_bytes: 1 << 20, commit_interval_ms: 100, threads: 1, ..query };

    Case {
        seed: 1,
        partitions: 3,
        disorder_ms: 0,
        topics: tables.iter().map(topic).collect(),
        queries: queries.into_iter().map(settings).collect(),
        schedule: (0..24).map(event).map(Step::Send).collect(),
        ..Case::default()
    }
}

fn aggregate(from: usize, function: Function, size_ms: Option<i64>) -> Query {
    let window = size_ms.map(|size_ms| Window {
        shape: WindowShape::Tumbling { size_ms },
        grace_ms: 0,
        emit_final: false,
    });
    let shape = Shape::Aggregate(Aggregate { key: Column::K, function, window, min_rows: 1 });
    Query { from, shape, ..Query::default() }
}

#[track_caller]
fn is_corrected_since(format: PlanFormat, case: &Case) {
    assert_eq!(difference(case, PlanFormat::Current), None);
    let fault = difference(case, format);
    assert!(fault.as_ref().is_some_and(|it| it.contains(" lacks ")), "{fault:?}");
}

#[test]
fn latest_by_offset_follows_the_source_order() {
    let case = backlog(&[false], vec![aggregate(0, Function::Latest, None)]);
    is_corrected_since(PlanFormat::First, &case);
}

#[test]
fn a_stream_joins_each_version_of_a_derived_table() {
    let join = Join { right: 2, kind: JoinKind::Inner, on: [Column::K; 2], within: None };
    let queries = vec![
        aggregate(0, Function::Latest, None),
        Query { from: 1, joins: vec![join], ..Query::default() },
    ];
    is_corrected_since(PlanFormat::Second, &backlog(&[false, false], queries));
}

#[test]
fn a_derived_table_keeps_the_order_of_updates_whose_timestamps_decrease() {
    let join = Join { right: 2, kind: JoinKind::Inner, on: [Column::K; 2], within: None };
    let queries = vec![Query::default(), Query { from: 1, joins: vec![join], ..Query::default() }];
    let event = |(topic, second): (usize, i64)| {
        let value = Some([None, Some(second)]);
        Step::Send(Event { topic, time: START_MS + second * 1_000, key: Some(0), value })
    };

    let mut case = backlog(&[true, false], queries);
    case.topics[0].partitioner = Partitioner::Murmur2;
    case.schedule = [(0, 5), (0, 2), (1, 9)].map(event).into();
    assert_eq!(difference(&case, PlanFormat::Current), None);
}

#[test]
fn a_window_behind_a_filter_counts_a_backlog() {
    let filter = Query { filter: Some(0), ..Query::default() };
    let queries = vec![filter, aggregate(1, Function::Count, Some(2_000))];
    is_corrected_since(PlanFormat::Second, &backlog(&[false], queries));
}

#[test]
fn a_table_has_the_last_row_of_a_key_that_is_in_several_partitions() {
    let case = backlog(&[true], vec![aggregate(0, Function::Sum, None)]);
    is_corrected_since(PlanFormat::Second, &case);
}

#[test]
fn a_window_waits_for_the_records_that_an_outer_join_delays() {
    let within = Some(Within { before_ms: 0, after_ms: 1_000, grace_ms: Some(20_000) });
    let join = Join { right: 1, kind: JoinKind::Left, on: [Column::K, Column::G], within };
    let query = Query { joins: vec![join], ..aggregate(0, Function::Count, Some(2_000)) };

    // Pause within the input, so that a watermark passes the first windows.
    let mut case = backlog(&[false, false], vec![query]);
    case.schedule.splice(16..16, [Step::Start(0), Step::WaitMs(3_000)]);
    assert_eq!(difference(&case, PlanFormat::Current), None);
}

fn lookup(from: usize, table: usize) -> Query {
    let join = Join { right: table, kind: JoinKind::Left, on: [Column::K; 2], within: None };
    Query { from, joins: vec![join], ..Query::default() }
}

/// A join of the first two topics that delays most records of the first one.
fn delaying_join() -> Query {
    let within = Some(Within { before_ms: 0, after_ms: 4_000, grace_ms: Some(3_000) });
    let join = Join { right: 1, kind: JoinKind::Left, on: [Column::G; 2], within };
    Query { joins: vec![join], ..Query::default() }
}

/// A backlog in which all topics have the same two keys.
fn backlog_with_shared_keys(tables: &[bool], queries: Vec<Query>) -> Case {
    let mut case = backlog(tables, queries);
    for (step, number) in case.schedule.iter_mut().zip(0..) {
        if let Step::Send(event) = step {
            event.key = Some(number / tables.len() as i64 % 2);
        }
    }
    case
}

#[test]
fn a_delayed_record_joins_the_row_of_its_own_time() {
    let mut single = delaying_join();
    single.joins.extend(lookup(0, 2).joins);

    for queries in [vec![single], vec![delaying_join(), lookup(3, 2)]] {
        let case = backlog_with_shared_keys(&[false, false, true], queries);
        is_corrected_since(PlanFormat::Second, &case);
    }
}

#[test]
fn a_delayed_record_takes_its_place_in_a_list() {
    let query =
        Query { joins: delaying_join().joins, ..aggregate(0, Function::SecondCollected, None) };
    let mut case = backlog_with_shared_keys(&[false, false], vec![query]);

    // Only the third record of the first key has a partner.
    for (step, number) in case.schedule.iter_mut().zip(0..) {
        if let Step::Send(event) = step {
            let group = if [8, 9].contains(&number) { 100 } else { number };
            event.value = Some([Some(group), Some(number)]);
        }
    }
    is_corrected_since(PlanFormat::Second, &case);
}

#[test]
fn a_stream_joins_each_version_of_a_join_of_tables() {
    let case = backlog_with_shared_keys(&[true, true, false], vec![lookup(0, 1), lookup(2, 3)]);
    is_corrected_since(PlanFormat::Second, &case);
}

#[test]
fn a_stream_joins_each_version_of_an_aggregated_table() {
    let sums = Aggregate { key: Column::G, function: Function::Sum, window: None, min_rows: 1 };
    let sums = Query { shape: Shape::Aggregate(sums), ..Query::default() };
    is_corrected_since(PlanFormat::Second, &backlog(&[true, false], vec![sums, lookup(1, 2)]));
}

/// Such a query must also name the partition for which it waits.
#[test]
fn partitions_close_their_own_windows_unless_a_repartition_precedes_those() {
    let [mut outer, mut inner] = [delaying_join(), delaying_join()];
    outer.joins[0].on = [Column::K; 2];
    inner.joins[0] = Join { kind: JoinKind::Inner, ..outer.joins[0] };

    let count = Aggregate { key: Column::G, function: Function::Count, window: None, min_rows: 1 };
    let shape = WindowShape::Tumbling { size_ms: 2_000 };
    let window = Some(Window { shape, grace_ms: 0, emit_final: true });
    outer.shape = Shape::Aggregate(count);
    inner.shape = Shape::Aggregate(Aggregate { key: Column::K, window, ..count });

    for (query, wait_ms) in [(outer, Some(7_000)), (inner, Some(2_000)), (delaying_join(), None)] {
        let mut case = backlog(&[false, false], vec![query]);
        case.topics.iter_mut().for_each(|topic| topic.partitioner = Partitioner::Murmur2);

        let planning = Planning::of(&case, PlanFormat::Current).unwrap();
        assert_eq!(planning.query(2).plan.wait_within_partitions_ms(), wait_ms);
        assert_eq!(difference(&case, PlanFormat::Current), None);
    }
}

#[test]
fn later_joins_wait_for_the_records_that_a_lookup_buffers() {
    let table = Join { right: 2, kind: JoinKind::Left, on: [Column::K; 2], within: None };
    let within = Some(Within { before_ms: 4_000, after_ms: 4_000, grace_ms: Some(0) });
    let later_joins = [
        (true, table),
        (true, Join { on: [Column::G, Column::K], ..table }),
        (false, Join { kind: JoinKind::Inner, within, ..table }),
    ];

    for (is_table, join) in later_joins {
        // Only the first table is derived, so that the stream waits for its writer.
        let mut query = lookup(0, 3);
        query.joins.push(join);
        let copy = Query { from: 1, ..Query::default() };

        let mut case = backlog_with_shared_keys(&[false, true, is_table], vec![copy, query]);
        case.topics.iter_mut().for_each(|topic| topic.partitioner = Partitioner::Murmur2);
        case.schedule.extend([Step::Start(1), Step::WaitMs(3_000)]);
        assert_eq!(difference(&case, PlanFormat::Current), None, "{join:?}");
    }
}
