//! Generates cases. Queries are drawn from the whole grammar, and kept if the planner accepts them
//! without a warning.

use headwater_runtime::Random;

use crate::batch::Batch;
use crate::case::{
    Aggregate, Case, Column, Event, Function, Join, JoinKind, Partitioner, Query, Shape, Step,
    Topic, Window, WindowShape, Within,
};
use crate::planning::{PlanFormat, Planning};

/// The time of the first event: a day before the simulation's clock.
pub const START_MS: i64 = 1_699_913_600_000;
const KEYS: u64 = 4;
const STEPS: usize = 70;

pub fn case(seed: u64) -> Case {
    let random = &mut Random::new(seed);
    let mut case = Case { seed, partitions: random.pick(&[1, 2, 3, 3]), ..Case::default() };
    case.disorder_ms = if seed % 4 == 2 { random.pick(&[2_000, 6_000, 6_000]) } else { 0 };
    for index in 0..random.between(2, 4) {
        // Any topic may be a stream or a table, but a quarter of the cases has only tables.
        let is_table = seed % 4 == 3 || index > 0 && random.chance(2);
        case.topics.push(topic(random, is_table));
    }

    // Without a repartition, records reach a join at once and no watermark closes its windows.
    if random.chance(3) || case.disorder_ms > 0 && random.chance(2) {
        for topic in &mut case.topics {
            (topic.key_format, topic.partitioner) = ("KAFKA", Partitioner::Murmur2);
        }
    }

    let count = random.between(1, 4) as usize;
    // Without rows, no query would be accepted.
    while !Batch::new(&case).has_had_rows(0) {
        case.schedule = schedule(random, &case, count);
    }

    let mut planning = Planning::of(&case, PlanFormat::Current).unwrap();
    while case.queries.len() < count {
        let is_last = case.queries.len() + 1 == count;
        let candidate = query(random, &case, is_last);
        case.queries.push(candidate);

        let catalog = planning.catalog.clone();
        if !is_accepted(&case, &mut planning) {
            case.queries.pop();
            planning.catalog = catalog;
        }
    }

    if seed % 2 == 1 {
        add_view(random, &mut case);
    }
    case
}

/// Adds a materialized view that joins tables of the case by any columns, also with themselves.
fn add_view(random: &mut Random, case: &mut Case) {
    let has_windows = |it| case.query_of(it).and_then(|query| query.aggregate()?.window).is_some();
    let relations = 0..case.topics.len() + case.queries.len();
    let tables = Vec::from_iter(relations.filter(|it| case.is_table(*it) && !has_windows(*it)));
    if tables.is_empty() {
        return;
    }

    let from = random.pick(&tables);
    let mut joins = Vec::new();
    for _ in 0..random.between(1, 2) {
        let right = random.pick(&tables);
        joins
            .push(Join { on: [column(random), column(random)], ..join(random, case, from, right) });
    }

    let settings = query(random, case, true);
    let index = case.queries.len();
    case.queries.push(Query {
        from,
        joins,
        joins_subqueries: false,
        shape: Shape::View,
        ..settings
    });

    let faults = [Step::Stop(index), Step::Kill(index), Step::KillAndLoseState(index)];
    let fault = [Step::WaitMs(1_500), random.pick(&faults), Step::Start(index)];
    let position = random.below(case.schedule.len() as u64) as usize;
    case.schedule.splice(position..position, fault);
    case.schedule.insert(0, Step::Start(index));
}

fn is_accepted(case: &Case, planning: &mut Planning) -> bool {
    let relation = case.topics.len() + case.queries.len() - 1;
    if case.disorder_ms > 0 && !tolerates_disorder(case, case.query_of(relation).unwrap()) {
        return false;
    }

    let is_planned = planning.create(case, relation, PlanFormat::Current).is_ok();
    let warnings = std::mem::take(&mut *planning.host.complaints.lock().unwrap());
    if !is_planned
        || !warnings.is_empty()
        || !planning.catalog.cautions(planning.query(relation)).is_empty()
    {
        return false;
    }

    // A table may end empty, which shows whether its deleted rows are gone.
    let mut batch = Batch::new(case);
    batch.rows(relation).len() < 200 && batch.has_had_rows(relation) && !batch.is_ambiguous
}

/// Whether no record of the case is late for a query, and no result depends on their order.
fn tolerates_disorder(case: &Case, query: &Query) -> bool {
    use Function::{Earliest, Latest, SecondCollected};
    let waits = |grace_ms| grace_ms >= case.disorder_ms;
    let join_tolerates = |join: &Join| {
        case.is_table(query.from) || join.within.is_some_and(|it| it.grace_ms.is_some_and(waits))
    };
    let aggregate_tolerates = |it: Aggregate| {
        it.window.is_none_or(|window| waits(window.grace_ms))
            && ![Earliest, Latest, SecondCollected].contains(&it.function)
    };
    query.joins.iter().all(join_tolerates) && query.aggregate().is_none_or(aggregate_tolerates)
}

fn topic(random: &mut Random, is_table: bool) -> Topic {
    use Partitioner::{Murmur2, OtherHash, Scattered};
    Topic {
        is_table,
        key_format: random.pick(&["KAFKA", "KAFKA", "KAFKA", "KAFKA", "JSON", "AVRO"]),
        value_format: random.pick(&["JSON", "DELIMITED", "AVRO", "JSON_SR", "PROTOBUF"]),
        partitioner: random.pick(&[Murmur2, Murmur2, OtherHash, Scattered]),
    }
}

fn query(random: &mut Random, case: &Case, is_last: bool) -> Query {
    // Each query reads the one before it, so that they form a chain.
    let relations = case.topics.len() + case.queries.len();
    let mut inputs: Vec<usize> = (0..random.pick(&[1, 2, 2, 2, 3]))
        .map(|_| random.below(relations as u64) as usize)
        .collect();
    if !case.queries.is_empty() {
        let index = random.below(inputs.len() as u64) as usize;
        inputs[index] = relations - 1;
    }

    let from = inputs[0];
    let joins = inputs[1..].iter().map(|right| join(random, case, from, *right)).collect();
    let shape = match random.below(if is_last { 12 } else { 8 }) {
        0..=2 => Shape::Select,
        3 => Shape::PartitionBy,
        4 => Shape::Explode,
        _ => Shape::Aggregate(aggregate(random, is_last && !case.is_table(from))),
    };

    Query {
        cuts: None,
        from,
        joins,
        filter: random.chance(3).then(|| random.below(3) as i64),
        filters_first: random.chance(2),
        joins_subqueries: random.chance(5),
        shape,
        cache_bytes: random.pick(&[0, 2_000, 1 << 20, 1 << 20]),
        threads: random.pick(&[1, 2, 3]),
        commit_interval_ms: random.pick(&[30, 100, 600]),
    }
}

fn column(random: &mut Random) -> Column {
    random.pick(&[Column::K, Column::G])
}

fn join(random: &mut Random, case: &Case, left: usize, right: usize) -> Join {
    use JoinKind::{Full, Inner, Left, Right};
    let right_column = if case.is_table(right) { Column::K } else { column(random) };
    let within = (!case.is_table(left) && !case.is_table(right)).then(|| Within {
        before_ms: random.pick(&[0, 4_000, 9_000]),
        after_ms: random.pick(&[4_000, 9_000]),
        grace_ms: random.pick(&[None, Some(0), Some(3_000), Some(7_000)]),
    });
    let kind = random.pick(&[Inner, Inner, Left, Left, Right, Full]);
    let is_direct = within.is_some() && random.chance(2);
    let on = if is_direct { [Column::K; 2] } else { [column(random), right_column] };
    Join { right, kind, on, within }
}

fn aggregate(random: &mut Random, may_have_window: bool) -> Aggregate {
    use Function::*;
    let window = (may_have_window && !random.chance(3)).then(|| Window {
        shape: random.pick(&[
            WindowShape::Tumbling { size_ms: 8_000 },
            WindowShape::Hopping { size_ms: 9_000, advance_ms: 4_000 },
            WindowShape::Session { gap_ms: 5_000 },
        ]),
        grace_ms: random.pick(&[0, 2_000, 6_000]),
        emit_final: random.chance(2),
    });
    let function = random.pick(&[
        Count,
        CountDistinct,
        Sum,
        Sum,
        Min,
        Max,
        SecondLargest,
        Earliest,
        Latest,
        Latest,
        SecondCollected,
        FirstNumbered,
        SumOfTopTwo,
        NestedCount,
    ]);
    if matches!(function, FirstNumbered | SumOfTopTwo | NestedCount) {
        return Aggregate { key: column(random), function, window: None, min_rows: 1 };
    }

    // As in ksqlDB, a group whose rows were all removed stays in its table unless HAVING drops it.
    Aggregate { key: column(random), function, window, min_rows: random.pick(&[1, 1, 2]) }
}

/// Mixes events with waits and faults. Queries begin stopped, so that some get a backlog.
fn schedule(random: &mut Random, case: &Case, queries: usize) -> Vec<Step> {
    let mut steps: Vec<_> = (0..queries).filter(|_| !random.chance(3)).map(Step::Start).collect();
    steps.push(Step::WaitMs(random.pick(&[0, 1_500])));

    let mut time = START_MS;
    for _ in 0..STEPS {
        let query = random.below(queries as u64) as usize;
        let step = match random.below(60) {
            0..=2 => Step::Start(query),
            3 => Step::Stop(query),
            4 if random.chance(3) => Step::KillAndLoseState(query),
            4 => Step::Kill(query),
            5..=13 => Step::WaitMs(random.pick(&[20, 150, 800])),
            _ => {
                // Whole seconds also hit the bounds of windows.
                time += random.pick(&[1, 999, 1_000, 1_000, 2_000]);
                Step::Send(event(random, case, time))
            }
        };
        steps.push(step);

        // A delayed record often gets a partner that is delayed too.
        if let Step::Send(event) = step
            && event.time < time
        {
            let topic = random.below(case.topics.len() as u64) as usize;
            if topic != event.topic && !case.is_table(topic) {
                steps.push(Step::Send(Event { topic, time: event.time + 1, ..event }));
            }
        }
    }

    if case.disorder_ms > 0 {
        time += 30_000;
        steps.extend(delayed_partners(case, time).into_iter().map(Step::Send));
    }

    // Later updates of a key would repair a row that a join has wrongly kept, so this comes last.
    if case.topics.iter().any(|topic| topic.is_table) && !random.chance(3) {
        steps.extend((0..queries).map(Step::Start));
        steps.push(Step::WaitMs(3_000));
        let events = transaction(random, case, &steps, time);
        steps.extend(events.into_iter().map(Step::Send));
    }
    steps
}

/// A record at `time`, and then a delayed one with its key in each stream. No earlier record is in
/// their windows, so an outer join must keep the first of them for its grace period.
fn delayed_partners(case: &Case, time: i64) -> Vec<Event> {
    let streams: Vec<_> = (0..case.topics.len()).filter(|it| !case.is_table(*it)).collect();
    let event = |(topic, time): (&usize, i64)| {
        let value = Some([Some(1), Some(time % 997)]);
        Event { topic: *topic, time, key: Some(1), value }
    };

    let on_time = streams.iter().zip(time - streams.len() as i64..);
    on_time.chain(streams.iter().zip(time - case.disorder_ms..)).map(event).collect()
}

/// Updates and deletes rows of all tables at once, so that one commit has changes of both sides of a
/// join. A row can change twice.
fn transaction(random: &mut Random, case: &Case, before: &[Step], mut time: i64) -> Vec<Event> {
    let tables = (0..case.topics.len()).filter(|topic| case.is_table(*topic));
    let tables: Vec<_> = tables.map(|topic| (topic, random.pick(&[0, 50, 100]))).collect();

    let mut events = Vec::new();
    for key in (0..KEYS as i64).map(Some) {
        for &(topic, deleted_percent) in &tables {
            let last = before.iter().rev().find_map(|step| match step {
                Step::Send(it) if (it.topic, it.key) == (topic, key) => it.value,
                _ => None,
            });

            for _ in 0..random.pick(&[0, 1, 1, 1, 2]) {
                time += 1;
                let mut value = event(random, case, time).value;
                // Most updates keep their foreign key.
                if let Some((new, old)) = value.as_mut().zip(last).filter(|_| !random.chance(4)) {
                    new[0] = old[0];
                }
                value.take_if(|_| random.below(100) < deleted_percent);
                events.push(Event { topic, time, key, value });
            }
        }
    }
    events
}

fn event(random: &mut Random, case: &Case, time: i64) -> Event {
    let topic = random.below(case.topics.len() as u64) as usize;
    let mut small = |null_one_in| (!random.chance(null_one_in)).then(|| random.below(KEYS) as i64);
    let key = small(20);
    let group = small(8);

    let value = match random.below(12) {
        0 => None,
        1 => Some(random.pick(&[1 << 34, -(1 << 34)])),
        _ => Some(random.between(1, 999) as i64),
    };
    let is_delayed = !case.is_table(topic) && random.chance(3);
    let time = time - if is_delayed { case.disorder_ms } else { 0 };
    let is_tombstone = random.chance(if case.is_table(topic) { 5 } else { 30 });
    Event { topic, time, key, value: (!is_tombstone).then_some([group, value]) }
}
