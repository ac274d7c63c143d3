//! What the S3, Lambda and mirror connectors and tiered storage share: AWS's sources of
//! credentials, regions and endpoints, and request signing.
//!
//! A connector embeds an [`AwsConfig`] in its settings and builds an [`Aws`] from it. That signs
//! single requests, or configures `object_store`, whose signer and token providers this crate uses.
//! All requests go through `headwater-http-client`.
//!
//! Invariants:
//! - The first source of credentials that is configured is the only one used. If it fails, no other
//!   identity takes its place.
//! - Connector settings cannot select a file, a profile or an endpoint for credentials; only the
//!   worker's environment can.
//! - Requests for container and instance credentials bypass the proxy.
//! - An error has AWS's code and the first line of its message, because the rest can quote the
//!   session token.
//!
//! This crate has no code specific to Kafka records, S3 buckets or Lambda functions.

mod client;
mod credentials;
mod environment;
mod msk;
mod service;
mod transport;

pub use client::Aws;
pub use msk::MskSigner;
pub use service::{AwsConfig, Service};
pub use transport::{ErrorCode, Transport, connect_error, element, refusal};

#[cfg(test)]
mod tests;
