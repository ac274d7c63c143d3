//! Checks a cluster against the operations and results that its clients recorded. Works with any
//! broker and client implementation.
//!
//! Clients record a history, one line per event ([`format`]). [`History`] merges the lines, and
//! each of the [`ANOMALIES`] checks for one anomaly. Most names are from Jepsen's Kafka tests; the
//! others are ours.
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
//! Invariants: each anomaly checker must detect the anomaly in its example history, or the tests
//! and the run fail. An operation without a recorded result may or may not have taken effect.
//!
//! The history checker has no knowledge of brokers, logs or protocols.

pub mod anomalies;
pub mod format;
mod history;

pub use anomalies::{ANOMALIES, Anomaly, Found, judge};
pub use history::{History, Operation, Outcome, Write};
