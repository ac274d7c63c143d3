//! Judges a cluster by what its clients did and were told, whoever the cluster is and whoever the clients are.
//!
//! Clients write a history down, a line for each event ([`format`]). [`History`] brings the lines together, and each of the
//! [`ANOMALIES`] looks for one thing that must not happen. Their names are those of Jepsen's tests of Kafka, and some are ours.
//!
//! ```
//! let history = headwater_history::History::parse("
//!     0 1 begin alone send t-0 7
//!     2 1 done  alone send t-0 7@0
//!     5 2 begin alone
//!     9 2 done  alone log t-0
//! ");
//! let found = headwater_history::judge(&history.expect("a history"));
//! assert_eq!(found[0].anomaly, "lost-write");
//! ```
//!
//! Invariants: a checker that does not find its own example is a failed test, and a failed run. What an unfinished operation
//! did counts as possible, never as certain.
//!
//! What it does not know: brokers, logs, protocols.

pub mod anomalies;
pub mod format;
mod history;

pub use anomalies::{ANOMALIES, Anomaly, Found, judge};
pub use history::{History, Operation, Outcome, Write};
