//! What a query reports about its records: those that it cannot use, and the problems that distort
//! its results.

pub(crate) mod processing_log;
pub(crate) mod stored_warnings;
pub(crate) mod unusable;
pub(crate) mod warnings;
