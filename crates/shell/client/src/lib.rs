//! A native Kafka client.
//!
//! It provides [`Admin`] for all admin APIs, [`Producer`], which is idempotent by default, and
//! [`Consumer`], with manual assignment or either group protocol. Pooled connections negotiate API
//! versions, so it works with both Headwater and Apache Kafka. Records are read as borrowing
//! batches or as a `Stream`. [`share`] has the share group consumer, and [`typed`] has topics with
//! serializers. The crate builds on `runtime`. A client is bound to the core on which it was
//! created and is not `Send`; create one per core. [`shared`] has handles for programs whose tasks
//! move between threads.
//!
//! ```no_run
//! use headwater_client::{Record, Result, shared::SharedProducer};
//!
//! #[tokio::main]
//! async fn main() -> Result<()> {
//!     let producer = SharedProducer::builder("localhost:9092").build()?;
//!     let place = producer.send(Record::new("greetings", "hello").with_key("k")).await?;
//!     println!("{}-{} {}", place.topic, place.partition, place.offset);
//!     producer.close().await
//! }
//! ```
//!
//! Reading the record back, with a single-threaded client:
//!
//! ```no_run
//! use std::time::Duration;
//! use headwater_client::{Consumer, Error, Runtime, config::properties};
//!
//! async fn listen(runtime: Runtime) -> Result<(), Error> {
//!     let consumer = Consumer::from_properties(
//!         &runtime,
//!         &properties([
//!             ("bootstrap.servers", "localhost:9092"),
//!             ("group.id", "listeners"),
//!             ("auto.offset.reset", "earliest"),
//!         ]),
//!     )?;
//!     consumer.subscribe(&["greetings"])?;
//!     loop {
//!         for record in consumer.poll(Duration::from_secs(1)).await?.records() {
//!             println!("{:?}", record.value().map(String::from_utf8_lossy));
//!         }
//!     }
//! }
//!
//! headwater_client::run(listen)?;
//! # Ok::<(), Error>(())
//! ```
//!
//! Configuration uses Kafka's setting names. `examples/` has complete programs: a first producer
//! and consumer, at-least-once, at-most-once and exactly-once delivery, and a typed topic.
//!
//! Invariants:
//! - The protocol logic is in `machine` and uses no clock, socket or task.
//! - Every length in a response is checked against the bytes received; every queue has a named
//!   bound.
//! - Every future may be dropped at any time; that does not cancel a request that was already sent.
//! - An [`Error`] says whether the call may be tried again and whether something may have been
//!   written.
//!
//! The crate depends neither on broker internals nor on its callers.

// Require documentation on all public items, because applications use this crate.
#![warn(missing_docs)]

pub mod admin;
pub mod config;
pub mod consumer;
mod error;
// Public only for this crate's integration tests.
#[doc(hidden)]
pub mod machine;
mod net;
mod origin;
mod position;
pub mod producer;
pub mod share;
pub mod shared;
#[doc(hidden)]
pub mod traffic;
pub mod typed;

use std::future::Future;

pub use headwater_base::{ErrorCode, PartitionIndex, TopicPartition, Uuid};
pub use headwater_link::{CONNECTED, NOT_CONNECTED};
pub use headwater_protocol::messages;
pub use headwater_runtime::Runtime;
use headwater_runtime::{RealConfig, RealGround};

pub use admin::Admin;
pub use consumer::{Batch, ConsumedRecord, Consumer, OwnedRecord, RecordStream, SharedRecord};
pub use error::{Error, ErrorKind, ErrorReason, Result};
pub use headwater_protocol::Request;
pub use net::routing::Target;
pub use producer::{Delivery, Producer, Record, RecordMetadata};

/// Runs a program that uses this crate to completion on the calling thread. The clients' background
/// tasks end with it, so close the clients first: that flushes a producer and makes a consumer
/// leave its group. For use with another executor, see [`shared`].
///
/// # Errors
/// The error of `main`, or [`ErrorKind::IllegalState`] if threads cannot be started.
pub fn run<T, E: From<Error>, F: Future<Output = std::result::Result<T, E>>>(
    main: impl FnOnce(Runtime) -> F,
) -> std::result::Result<T, E> {
    let ground = RealGround::start(&RealConfig { data_cores: 1 });
    let ground = ground
        .map_err(|error| Error::new(ErrorKind::IllegalState, format!("no threads: {error}")))?;
    ground.block_on(main)
}

/// Compiles the examples of the Rust client guide as doctests.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/develop/rust.md")]
struct Page;

/// Compiles the example of the event store guide as a doctest.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/develop/event-store.md")]
struct EventStorePage;

/// Compiles the example of the queues guide as a doctest.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/develop/queues.md")]
struct QueuesPage;
