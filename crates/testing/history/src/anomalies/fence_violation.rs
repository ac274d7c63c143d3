//! Detects a fencing violation: a producer writes after a newer producer has taken over its
//! transactional id.

use std::collections::BTreeMap;

use super::Anomaly;
use crate::format::Step;
use crate::history::{History, Outcome};

pub(super) const ROW: Anomaly = Anomaly {
    name: "fence-violation",
    says: "a transaction succeeded that began after another producer had taken its transactional id",
    is_bad: true,
    example: "
        0 1 begin alone producer x
        1 1 done alone producer x
        2 2 begin alone producer x
        3 2 done alone producer x
        4 1 begin transaction send t-0 1
        5 1 done transaction send t-0 1@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    // For each transactional id, its producer initializations: start time, end time and client.
    let mut taken: BTreeMap<&String, Vec<(u64, u64, u32)>> = BTreeMap::new();
    for (operation, step) in history.steps().filter(|(it, _)| it.outcome == Outcome::Done) {
        if let Step::Producer { id } = step {
            taken.entry(id).or_default().push((
                operation.began_ms,
                operation.ended_ms,
                operation.client,
            ));
        }
    }

    let mut found = Vec::new();
    for operation in
        history.operations.iter().filter(|it| it.transaction && it.outcome == Outcome::Done)
    {
        let fenced = taken.iter().find_map(|(id, producers)| {
            let (_, own, _) =
                producers.iter().rev().find(|(_, _, client)| *client == operation.client)?;
            let by = producers.iter().find(|(began_ms, ended_ms, client)| {
                *client != operation.client && began_ms > own && *ended_ms < operation.began_ms
            })?;
            Some((id, by.2))
        });
        if let Some((id, by)) = fenced {
            let (client, at_ms) = (operation.client, operation.began_ms);
            found.push(format!("client {client} began at {at_ms}, and {id} was client {by}'s"));
        }
    }

    found
}
