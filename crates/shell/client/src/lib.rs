//! A native Kafka client.
//!
//! What it is: [`Admin`] for every API of administration, [`Producer`], idempotent by default, and [`Consumer`], with
//! partitions assigned by hand or by a group of either protocol, over a pool of connections that negotiate versions,
//! so that it works against Headwater and against Apache Kafka. Records are read in batches that borrow, or as a `Stream`;
//! [`share`] has the consumer of share groups, and [`typed`] has topics with serializers. It stands on the `runtime` crate. A client belongs to the core on which it was
//! made and is not `Send`; make one per core. [`shared`] has handles for programs whose tasks move between threads.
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
//! And back, with the clients themselves:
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
//! Everything is configured by Kafka's keys. `examples/` has whole programs: a first producer and consumer, delivery at least once, at
//! most once and exactly once, and a typed topic.
//!
//! Invariants:
//! - What decides lies in `machine` and knows no clock, socket or task.
//! - Every length that comes from a broker is bounded by the bytes that came; every queue has a named bound.
//! - Every future may be dropped at any time; what was sent stays sent.
//! - An [`Error`] says whether the call may be tried again and whether something may have been written.
//!
//! What it does not know: how a broker works inside, and who uses it.

// Other people build on this crate.
#![warn(missing_docs)]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod admin;
pub mod config;
pub mod consumer;
mod error;
// Public only because it was released; programs do not need it.
#[doc(hidden)]
pub mod machine;
mod net;
mod position;
pub mod producer;
pub mod share;
pub mod shared;
pub mod typed;

use std::future::Future;

pub use headwater_base::{ErrorCode, PartitionIndex, TopicPartition, Uuid};
pub use headwater_link::{CONNECTED, NOT_CONNECTED};
pub use headwater_protocol::messages;
pub use headwater_runtime::Runtime;
use headwater_runtime::{RealConfig, RealGround};

pub use admin::Admin;
pub use consumer::{Batch, ConsumedRecord, Consumer, OwnedRecord, RecordStream, SharedRecord};
pub use error::{Error, ErrorKind, Result};
pub use headwater_protocol::Request;
pub use net::routing::Target;
pub use producer::{Delivery, Producer, Record, RecordMetadata};

/// Runs a program that uses this crate on the calling thread, until it ends. All that clients do in the background ends with it, so
/// close them before: a producer has written everything then, and a consumer has left its group. For clients beside an
/// executor of another kind see [`shared`].
///
/// # Errors
/// Those of `main`, and [`ErrorKind::IllegalState`] when the system gives no threads.
pub fn run<T, E: From<Error>, F: Future<Output = std::result::Result<T, E>>>(
    main: impl FnOnce(Runtime) -> F,
) -> std::result::Result<T, E> {
    let ground = RealGround::start(&RealConfig { data_cores: 1 });
    let ground =
        ground.map_err(|error| Error::new(ErrorKind::IllegalState, format!("no threads: {error}")))?;
    ground.block_on(main)
}

/// The programs of the page about this crate compile.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/develop/rust.md")]
struct Page;

/// So does the program of the page about queues.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/develop/queues.md")]
struct QueuesPage;
