//! The HTTP client of the connectors: TLS settings, time limits and classified errors.
//!
//! A connector adds [`TlsConfig`] to its settings, builds a [`Client`] from [`Options`], and sends
//! reqwest's requests through [`Client::send`] or [`Client::send_retrying`]. A [`Response`] of any
//! status is a success; [`Response::error`] classifies it.
//!
//! Invariants
//! - Every request has a time limit, and every response body a size limit.
//! - A redirect is followed only within the origin, and only if the method and body stay the same.
//! - An error names a URL's origin, never its path or query, and does not contain the request's
//!   credentials.
//! - A failure to connect, send or receive is retriable. So are the statuses 408, 429 and most of
//!   5xx.
//! - Proxy variables of the environment are ignored, as by Java connectors.
//!
//! Out of scope: Kafka offsets, and the details of any particular HTTP API.

#![warn(missing_docs)]

mod client;
pub mod delivery;
mod oauth;
mod response;
mod retry;
pub mod test_server;
mod tls;
mod url;

pub use reqwest::{Method, RequestBuilder, StatusCode, Url, header};

pub use client::{Client, Options, Proxy, ProxyConfig};
pub use oauth::Token;
pub use response::{Response, is_retriable};
pub use retry::Retries;
pub use tls::{Tls, TlsConfig};
pub use url::{check_url, origin, parse_url, push_encoded};

#[cfg(test)]
mod tests;
