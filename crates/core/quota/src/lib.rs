//! Kafka's client quotas, without I/O.
//!
//! [`limit`] finds the quota that applies to a user and a client id. [`Rate`] measures bytes,
//! request time and connections over recent windows, and computes the throttle time that brings a
//! client back within its quota. [`TokenBucket`] does the same for controller mutations, which are
//! rejected instead of delayed.
//!
//! Invariant: a client that honours its throttle times achieves its quota, whatever its request
//! sizes.
//!
//! This crate only computes quota usage and throttle times. The caller handles connections,
//! responses, quota storage and authorization, and supplies the current time.

mod limits;
mod rate;
mod token_bucket;

pub use limits::{Limit, QuotaKind, connection_rates, limit};
pub use rate::{Rate, Windows};
pub use token_bucket::TokenBucket;
