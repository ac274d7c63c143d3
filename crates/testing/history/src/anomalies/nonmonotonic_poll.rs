//! A consumer's position moves backwards without a seek.

use super::{Anomaly, polled};
use crate::history::History;

pub(super) const INTERNAL: Anomaly = Anomaly {
    name: "int-nonmonotonic-poll",
    says: "inside one operation a consumer went back",
    is_bad: true,
    example: "
        0 1 begin alone
        1 1 done alone poll t-0 2@1 1@0
    ",
    find: |history| back(history, true),
};

pub(super) const ROW: Anomaly = Anomaly {
    name: "nonmonotonic-poll",
    says: "between two polls a consumer went back",
    is_bad: true,
    example: "
        0 1 begin alone
        1 1 done alone poll t-0 2@1
        2 1 begin alone
        3 1 done alone poll t-0 1@0
    ",
    find: |history| back(history, false),
};

fn back(history: &History, inside: bool) -> Vec<String> {
    let back = polled(history).into_iter().filter(|next| next.inside == inside);
    let back = back.filter(|next| next.after.offset <= next.before.offset);
    back.map(|next| {
        let before = next.before.offset;
        let after = next.after.offset;
        format!("client {} went from {before} to {after} in {}", next.client, next.partition)
    })
    .collect()
}
