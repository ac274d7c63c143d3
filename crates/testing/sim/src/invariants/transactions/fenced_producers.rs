//! A fenced producer can no longer write.

use super::FEW;
use crate::history::History;

pub(crate) fn fenced_producers_stay_out(history: &History) -> Vec<String> {
    history.transactions.after_fence.iter().take(FEW).cloned().collect()
}
