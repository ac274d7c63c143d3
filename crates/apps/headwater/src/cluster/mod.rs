//! Views and changes of a running cluster, for `cluster`, `start --join`, `topics replicate` and
//! `status`.
//!
//! All operations act as a client, with Kafka's admin requests. Each step reads the cluster's state
//! and does only what is missing, so an interrupted command can be run again.

pub mod accept_loss;
pub mod balance;
pub mod can_stop;
mod defaults;
pub mod grow;
pub mod probe;
pub mod remove;
mod replicas;
mod session;
mod voters;
pub mod waiting;

pub use grow::after_join;
pub use headwater_health::{Member, View};
pub use replicas::{Surplus, replicate};
pub use session::{CLAIM_PREFIX, Session};
pub use voters::VOTERS;
