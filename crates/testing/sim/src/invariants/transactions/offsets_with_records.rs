//! A transaction's consumer offsets are committed if and only if its records are.

use super::FEW;
use crate::history::History;
use crate::history::transactions::{FetchedOffsets, Outcome, TransactionHistory};

pub(crate) fn offsets_with_records(history: &History) -> Vec<String> {
    let transactions = &history.transactions;
    let mut violations: Vec<String> =
        transactions.fetched.iter().filter_map(|fetched| wrong(transactions, fetched)).collect();
    for last in &transactions.last {
        for id in transactions.newest.keys() {
            let newest = transactions.transactions.iter().rev().find(|(number, transaction)| {
                transaction.id == *id && transaction.has_offsets && transactions.is_there(**number)
            });
            let newest = newest.map(|(number, _)| *number);
            let found = last.offsets.get(id).copied();
            if newest != found {
                violations.push(format!(
                    "id {id}: the offsets are of {found:?}, and the last records of {newest:?}"
                ));
            }
        }
    }
    violations.truncate(FEW);
    violations
}

fn wrong(transactions: &TransactionHistory, fetched: &FetchedOffsets) -> Option<String> {
    let FetchedOffsets { incarnation, id, floor, transaction } = *fetched;
    if transaction < floor {
        return Some(format!(
            "id {id}: offsets of {transaction:?} in incarnation {incarnation}, and {floor:?} was \
             committed before"
        ));
    }
    let number = transaction?;
    let Some(known) = transactions.transactions.get(&number).filter(|known| known.id == id) else {
        return Some(format!(
            "id {id}: the offsets of incarnation {incarnation} are of {number}, which belongs to \
             another transactional id"
        ));
    };
    let is_committed = match known.outcome {
        Outcome::Committed => true,
        Outcome::Unknown => transactions.last.is_empty() || transactions.is_there(number),
        Outcome::Open | Outcome::Aborted => false,
    };
    (!is_committed).then(|| {
        format!(
            "id {id}: the offsets of {number} were visible in incarnation {incarnation}, and it is \
             {:?}",
            known.outcome
        )
    })
}
