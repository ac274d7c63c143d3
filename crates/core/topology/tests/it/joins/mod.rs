//! The law of joins: at rest, each operator's topic, store and changelog equal a batch evaluation
//! of its definition, whatever the partitions, caches, commits and order of delivery were.

mod batch;
mod build;
mod case;
mod named;
mod tasks;

use case::{CLOSING_KEY, Case, Operator, Step, Storage};
use headwater_topology::KafkaStreamsBug;
use tasks::Tasks;

/// Runs a case, and describes the first violation of the law.
fn violation(case: &Case, bugs: &[KafkaStreamsBug]) -> Option<String> {
    let (topology, streams) = build::topology(case);
    let mut tasks = Tasks::start(topology.with_planted(bugs), case);
    let has_windows = streams.len() == case.operators.len();

    for (index, step) in case.steps.iter().enumerate() {
        tasks.run(*step);
        if matches!(step, Step::Settle)
            && !has_windows
            && let Some(difference) = compare(case, &case.steps[..index], &streams, &tasks)
        {
            return Some(difference);
        }
    }
    tasks.run(Step::Settle);

    if has_windows {
        for source in streams.iter().filter(|it| case.operators[**it].0 == Operator::Stream) {
            for key in CLOSING_KEY..CLOSING_KEY + case.partitions as i64 {
                tasks.run(Step::Write(*source, key, Some(0), 10_000_000));
            }
        }
        tasks.run(Step::Settle);
    }
    compare(case, &case.steps, &streams, &tasks)
}

fn compare(case: &Case, steps: &[Step], streams: &[usize], tasks: &Tasks) -> Option<String> {
    let mut earlier = Vec::new();
    for (index, (operator, storage)) in case.operators.iter().copied().enumerate() {
        let rows = |updates: Vec<batch::Update>| {
            let updates = updates.into_iter().filter(|(key, ..)| *key < CLOSING_KEY);
            if streams.contains(&index) {
                batch::as_stream(updates)
            } else {
                batch::as_table(updates)
            }
        };
        let topic = rows(tasks.topic(&format!("out-{index}")));
        let expected = batch::evaluate(operator, &earlier, steps).unwrap_or_else(|| topic.clone());

        let mut places = vec![("topic", topic)];
        if storage != Storage::Computed {
            places.push(("store", rows(tasks.store(&format!("n{index}")))));
            places.push(("changelog", rows(tasks.topic(&format!("app-n{index}-changelog")))));
        }
        for (place, mut found) in places {
            // An aggregation keeps a group that has become empty.
            found.retain(|(_, sum, _)| *sum != 0 || !matches!(operator, Operator::Regroup(_)));
            if found != expected {
                return Some(format!(
                    "The {place} of operator {index} has {found:?}, not {expected:?}."
                ));
            }
        }
        earlier.push(expected);
    }
    None
}

#[test]
fn random_joins_equal_their_batch_evaluation() {
    for seed in headwater_testkit::seeds(1500) {
        let case = Case::generate(seed);
        if violation(&case, &[]).is_some() {
            let case = case.shrink(|case| violation(case, &[]).is_some());
            panic!("seed {seed}: {}\n{case:?}", violation(&case, &[]).expect("it still fails"));
        }
    }
}

#[test]
fn random_joins_find_each_bug_of_kafka_streams() {
    for bug in KafkaStreamsBug::ALL {
        let finds = |seed| violation(&Case::generate(seed), &[*bug]).is_some();
        assert!((0..10_000).any(finds), "no case finds {bug:?}");
    }
}
