//! Kafka Streams for Rust: runs a topology of [`headwater_topology`] against Headwater, or Apache
//! Kafka 4.2 or later.
//!
//! ```no_run
//! use headwater_streams::prelude::*;
//!
//! #[tokio::main]
//! async fn main() -> Result<()> {
//!     let app = Builder::new("word-count");
//!     app.stream(&Topic::<String, String>::new("lines", Text, Text))
//!         .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
//!         .group_by("by-word", Text, |_, word| word.clone())
//!         .count("words")
//!         .to(&Topic::new("counts", Text, Number));
//!
//!     let running = app.build()?.connect("localhost:9092").start().await?;
//!     println!("{:?}", running.table::<String, i64>("words")?.get("tea").await?);
//!     running.until_signal().await
//! }
//! ```
//!
//! An instance has these threads, all on the client's runtime, so that the same code runs in the
//! simulation:
//!
//! | Thread | Work |
//! | --- | --- |
//! | control | start and stop (`supervisor`), and the heartbeats of one group member for each stream thread (`heartbeat`, `machine`) |
//! | stream threads | user code; each has its own consumers and producer (`thread`, `restore`) |
//! | background | global tables, queries between instances, purging and cleanup (`global`, `query`, `housekeeping`) |
//!
//! Application instances in the same [`Pool`] share the control, stream and background threads.
//!
//! Invariants:
//! - Stores are changed only after the commit in Kafka, atomically with their changelog offsets
//!   (`state`).
//! - Every commit carries the member's id and epoch, and an offset of every task that has output,
//!   so the coordinator fences it.
//! - Memory is bounded by settings: fetched and buffered input, the record cache, uncommitted
//!   changes, and the producer's buffer.
//!
//! Out of scope: the implementation of operators, task assignment, and the internals of the broker
//! and the other services.

// This crate is a public library, so its API must be documented.
#![warn(missing_docs)]

mod application;
mod changelog_expiry;
mod config;
mod error;
mod global;
mod heartbeat;
mod housekeeping;
mod instance;
mod lookup;
mod machine;
mod metrics;
mod pool;
mod query;
#[cfg(feature = "registry")]
mod registry;
mod restore;
mod running;
mod state;
mod supervisor;
mod thread;

pub use headwater_client as client;
#[cfg(feature = "registry")]
pub use headwater_serdes as serdes;
pub use headwater_topology as topology;

#[doc(hidden)]
pub use application::SimulatedState;
pub use application::{Application, Connect};
pub use config::BadRecords;
#[doc(hidden)]
pub use config::CutTopics;
pub use error::{Error, ErrorKind, Result};
pub use instance::Status;
pub use machine::assignment::{Endpoint, TaskId};
pub use machine::commit::unusable_records;
#[doc(hidden)]
pub use machine::route::Upstream;
pub use metrics::{Metrics, TaskState, TaskStatus};
pub use pool::Pool;
#[doc(hidden)]
pub use query::{IndexPage, StoreIndex};
pub use query::{Location, Query, StoreReader, StoreSnapshot, TableReader, WindowedValue};
#[cfg(feature = "registry")]
pub use registry::RegistryFormat;
pub use running::Running;
pub use thread::is_misplaced;

/// What a program needs to build, test and run a topology.
pub mod prelude {
    pub use headwater_topology::prelude::*;

    pub use crate::{BadRecords, Connect, Result, Running};
}

/// Compiles the code examples in this crate's documentation page as doctests.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/process/streams.md")]
struct Page;
