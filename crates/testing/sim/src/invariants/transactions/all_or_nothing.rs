//! Either all records of a transaction are committed or none.

use super::FEW;
use crate::history::History;
use crate::history::transactions::{LastCommitted, Outcome, Transaction};

pub(crate) fn all_or_nothing(history: &History) -> Vec<String> {
    let mut violations = Vec::new();
    for last in &history.transactions.last {
        for (number, transaction) in &history.transactions.transactions {
            let wrong = wrong(transaction, last);
            violations.extend(
                wrong.map(|what| format!("transaction {number} of id {}: {what}", transaction.id)),
            );
        }
    }
    violations.truncate(FEW);
    violations
}

fn wrong(transaction: &Transaction, last: &LastCommitted) -> Option<String> {
    let offsets = |record| last.records.get(record).map_or(0, Vec::len);
    if let Some(twice) = transaction.records.iter().find(|record| offsets(record) > 1) {
        return Some(format!("{twice:?} is duplicated at {:?}", last.records.get(twice)));
    }
    let there = transaction.records.iter().filter(|it| offsets(it) > 0).count();
    let all = transaction.records.len();
    let holds = match transaction.outcome {
        Outcome::Committed => there == all,
        Outcome::Unknown => there == all || there == 0,
        Outcome::Open | Outcome::Aborted => there == 0,
    };
    (!holds)
        .then(|| format!("{:?}, and {there} of {all} records are committed", transaction.outcome))
}
