//! How commands reach running nodes: addresses, credentials, the metrics endpoint.

pub mod admin;
pub mod connect;
pub mod credentials;
mod earlier_services;
mod endpoint;
pub mod open_transactions;
pub mod ownership;
pub mod platform;
pub mod registry;
pub mod servers;
pub mod service_clients;
pub mod topic;
pub mod watch;

pub use endpoint::{Endpoint, connect, read};
