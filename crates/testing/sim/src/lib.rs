//! Runs whole nodes on the simulated runtime backend and checks named invariants.
//!
//! A seed defines a scenario: a node with random settings and faults, producers that retry
//! indefinitely, consumers, and topics that are created and deleted. The node is killed, loses
//! power and is stopped at random times; each run of its process is an incarnation. Finally all
//! responses to clients are checked against the logs ([`invariants`]).
//!
//! ```
//! let report = headwater_sim::run(7, headwater_sim::Planted::Nothing);
//! assert!(report.violations.is_empty(), "{:?}", report.violations);
//! ```
//!
//! The simulator guarantees that a run is fully determined by its seed ([`Report::trace_hash`]),
//! and that deliberately injected bugs ([`Planted`]) are detected.
//!
//! [`cluster`] runs the same clients against several nodes.
//!
//! Clients use the Kafka protocol. The simulator bypasses it only to inject faults and to compare
//! replicas.

pub mod client;
pub mod cluster;
pub mod damage;
pub mod event_store;
pub mod faults;
pub mod history;
pub mod invariants;
pub mod journal;
pub mod routes;
pub mod scenario;
pub mod seeds;
pub mod server;
pub mod shares;
pub mod store;
mod story;
pub mod workload;

pub use invariants::{INVARIANTS, Violation};
pub use scenario::{Planted, Report, run, run_with};
