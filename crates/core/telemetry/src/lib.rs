//! The metrics that clients push to a broker (KIP-714), without I/O.
//!
//! The configured [`Subscription`]s that match a [`Client`] determine its [`Assignment`]. A
//! [`Push`] is decoded from OpenTelemetry's format into series with Prometheus' names, and the
//! [`Registry`] keeps the latest values of each client.
//!
//! Invariants
//! - The clients, their series and the length of each name are bounded. Dropped points are counted.
//! - Every series begins with `kafka_client_`, so a client cannot imitate a broker's metrics.
//! - A client can change only the series of its own user.
//!
//! Out of scope: requests, the storage of subscriptions, and the exposition format.

mod otlp;
mod protobuf;
mod registry;
mod series;
mod subscription;
#[cfg(test)]
mod tests;

pub use otlp::{ACCEPTED_CODECS, Push};
pub use registry::{ClientReport, PushHeader, Registry};
pub use series::Series;
pub use subscription::{Assignment, Client, Subscription};
