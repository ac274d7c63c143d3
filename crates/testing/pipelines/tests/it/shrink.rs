//! Makes a failing case smaller.

use crate::batch::Batch;
use crate::case::{Case, Step};

/// Removes last queries and parts of the schedule for as long as `run` finds a failure. It is called
/// at most `max_runs` times. Takes and returns a case with its failure.
pub fn shrink<F>(
    (mut case, mut failure): (Case, F),
    max_runs: usize,
    run: impl Fn(&Case) -> Option<F>,
) -> (Case, F) {
    let mut runs = 0;
    let mut still_fails = |case: &Case| {
        let mut batch = Batch::new(case);
        batch.rows(case.topics.len() + case.queries.len() - 1);
        runs += 1;
        let found = (runs <= max_runs && !batch.is_ambiguous).then(|| run(case)).flatten();
        found.map(|found| failure = found).is_some()
    };

    while let Some(smaller) = without_last_query(&case).filter(&mut still_fails) {
        case = smaller;
    }

    let mut length = case.schedule.len() / 2;
    while length > 0 {
        let mut start = 0;
        while start < case.schedule.len() {
            let mut smaller = case.clone();
            smaller.schedule.drain(start..case.schedule.len().min(start + length));
            if still_fails(&smaller) {
                case = smaller;
            } else {
                start += length;
            }
        }
        length /= 2;
    }

    (case, failure)
}

fn without_last_query(case: &Case) -> Option<Case> {
    let mut smaller = case.clone();
    smaller.queries.pop();
    smaller.schedule.retain(|step| match step {
        Step::Start(query)
        | Step::Stop(query)
        | Step::Kill(query)
        | Step::KillAndLoseState(query) => *query < case.queries.len() - 1,
        Step::Send(_) | Step::WaitMs(_) => true,
    });
    (!smaller.queries.is_empty()).then_some(smaller)
}

#[test]
fn only_the_steps_that_a_failure_needs_remain() {
    let case = (0..).map(crate::generate::case).find(|case| case.queries.len() > 1).unwrap();
    let needed: Vec<_> = case.events().step_by(20).map(|event| event.time).collect();
    let fails = |case: &Case| needed.iter().all(|time| case.events().any(|it| it.time == *time));

    let (shrunk, ()) = shrink((case, ()), 200, |case| fails(case).then_some(()));
    assert_eq!((shrunk.queries.len(), shrunk.schedule.len()), (1, needed.len()));
}
