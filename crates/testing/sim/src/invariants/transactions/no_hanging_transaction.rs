//! Every transaction ends, also one that its producer has left.

use super::FEW;
use crate::history::History;

pub(crate) fn no_hanging_transaction(history: &History) -> Vec<String> {
    history.transactions.hanging.iter().take(FEW).cloned().collect()
}
