//! A producer that keeps the records it cannot send in a SQLite file, and sends them when the
//! cluster is back, also after a restart.
//!
//! ```no_run
//! use headwater_client::Record;
//! use headwater_failure_store::{DurableProducer, Outcome};
//!
//! # async fn f() -> Result<(), Box<dyn std::error::Error>> {
//! let producer = DurableProducer::builder("localhost:9092", "unsent.db").max_bytes(100 << 20).open().await?;
//! match producer.send(Record::new("orders", "tea")).await? {
//!     Outcome::Sent(written) => println!("at offset {}", written.offset),
//!     Outcome::Stored => println!("on disk, and sent later"),
//! }
//! producer.close().await;
//! # Ok(()) }
//! ```
//!
//! | File | Job |
//! | --- | --- |
//! | `producer.rs` | the settings, and the choice between sending and storing |
//! | `backlog.rs` | the stored records and their counts, for tasks |
//! | `resend.rs` | the task that sends the stored records of one topic |
//! | `store.rs` | the file's format and its statements |
//!
//! **Invariants.** When `send` succeeds, the record is acknowledged by all in-sync replicas or
//! synced to the file. A record leaves the file only after its acknowledgement. While a topic has
//! stored records, new ones are stored after them, so a record never overtakes one whose `send` had
//! returned. Delivery is at least once: a lost acknowledgement or a crash can repeat records.
//!
//! The failure store is independent of the application's database. For a record that must be sent
//! if and only if a database transaction commits, use an outbox.

// This crate is a public library, so its API must be documented.
#![warn(missing_docs)]

mod backlog;
mod error;
mod producer;
mod resend;
mod store;

pub use backlog::Status;
pub use error::{Error, SendError};
pub use producer::{Builder, DurableProducer, Outcome};
pub use store::RejectedRecord;
