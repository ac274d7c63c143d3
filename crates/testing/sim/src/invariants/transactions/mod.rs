//! The invariants of transactions. `tests/it/planted_transactions.rs` checks that they detect bugs
//! planted in the product.

pub(super) mod all_or_nothing;
pub(super) mod fenced_producers;
pub(super) mod no_aborted_read;
pub(super) mod no_hanging_transaction;
pub(super) mod offsets_with_records;

/// The maximum number of violations reported per invariant.
const FEW: usize = 3;
