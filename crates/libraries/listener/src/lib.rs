//! Runs an async handler for each record or batch of a consumer group, and deals with the records
//! that fail.
//!
//! A failed record is first retried in place, then through retry topics, and then written to a
//! dead-letter topic. Topic names, group names, headers and attempt counts are Spring Kafka's, so
//! Java and Rust consumers can share those topics. `docs/develop/errors.md` has examples.
//!
//! ```text
//! listener.rs   the settings, and the start of one stage for the source topics and one for each retry delay
//! stage.rs      a stage's consumer: polling, rebalances, back-pressure, shutdown
//! partition.rs  a partition's queues by key, and the offset up to which all is finished
//! worker.rs     calls the handler for the records of one queue, with retries in place
//! commit.rs     writes the workers' output, and then or in the same transaction the offsets
//! route.rs      where a failed record goes next, and its headers
//! topics.rs     creates the retry and dead-letter topics, and finds their limits
//! ```
//!
//! Invariants: the records of a key in a partition are handled in order, one at a time; an offset
//! is committed only after every earlier record is finished and its output is acknowledged, except
//! with [`Guarantee::AtMostOnce`]; memory is bounded for each partition.

// This crate is a public library, so its API must be documented.
#![warn(missing_docs)]

mod backoff;
mod commit;
mod failure;
mod handler;
mod listener;
mod partition;
mod policy;
mod pool;
mod route;
mod stage;
mod topics;
mod worker;

pub use backoff::Backoff;
pub use failure::Failure;
pub use handler::{Message, Output};
pub use listener::{Listener, Running};
pub use policy::Guarantee;

/// Compiles the code examples in `docs/develop/errors.md` as doctests.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/develop/errors.md")]
struct Page;
