//! Checks the invariant that no request of a transactional producer is accepted after the producer
//! has been fenced.

use super::FEW;
use crate::history::History;

pub(crate) fn fenced_producers_stay_out(history: &History) -> Vec<String> {
    history.transactions.after_fence.iter().take(FEW).cloned().collect()
}
