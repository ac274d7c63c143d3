//! A sink that creates its one table, and writes no table that it has not created.
//!
//! `records` gives records the columns of the [table](super::owned_table), and `provisioner` checks,
//! creates and drops it for the worker.

mod provisioner;
mod records;

pub(super) use provisioner::TableProvisioner;
pub(super) use records::Conformer;
