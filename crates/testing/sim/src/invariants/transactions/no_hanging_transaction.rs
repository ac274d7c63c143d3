//! Checks the invariant that every transaction is eventually committed or aborted, even if its
//! producer abandons it.

use super::FEW;
use crate::history::History;

pub(crate) fn no_hanging_transaction(history: &History) -> Vec<String> {
    history.transactions.hanging.iter().take(FEW).cloned().collect()
}
