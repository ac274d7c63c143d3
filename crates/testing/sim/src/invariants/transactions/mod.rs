//! What must be true of transactions. Tests plant bugs in the product's transactions and see these invariants find them
//! (`tests/it/planted_transactions.rs`).

pub(super) mod all_or_nothing;
pub(super) mod fenced_producers;
pub(super) mod no_aborted_read;
pub(super) mod no_hanging_transaction;
pub(super) mod offsets_with_records;

/// So many of a kind are told.
const FEW: usize = 3;
