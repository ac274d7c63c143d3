//! The audit log without I/O: its [`Event`]s, the [`Buffer`] in which they wait for a writer, and
//! the [`Changes`] of a Kafka request.
//!
//! Invariants
//! - Every event that enters a buffer leaves it, by itself or in the `count` of another event.
//! - A buffer's memory is bounded, and so is the size of an event.
//! - Failures cannot use up the rate limit or the retention of successes: each kind has its own
//!   [partition](Event::partition).
//! - One principal cannot use up the rate limit or the queue of another.
//! - The description of a request has no password, credential or HMAC, and no value of a setting
//!   that could be one.
//!
//! Out of scope: clocks, and how events reach the topic.

mod buffer;
mod changes;
mod event;
mod requests;
mod tools;

pub use buffer::{Buffer, Totals};
pub use changes::Changes;
pub use event::{Category, Event, Outcome};

/// The topic of the audit log.
pub const TOPIC: &str = "__headwater_audit";
/// The number of partitions of the audit log topic, [`TOPIC`].
pub const PARTITIONS: usize = 4;
