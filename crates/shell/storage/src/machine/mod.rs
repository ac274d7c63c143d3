//! Pure storage logic, without clocks, tasks or locks.

pub mod syncs;
