//! Hosts the services (Schema Registry and others) in a process beside the broker.
//!
//! A service is defined by a [`Service`], whose `start` turns a [`Context`] into an axum `Router`.
//! The host owns the rest: the tokio runtime, named tasks and their shutdown, settings, HTTP, TLS,
//! authentication, request limits, `/health`, `/metrics`, `/platform`, and the gate for new stored
//! formats ([`Context::require_format_level`]).
//!
//! ```no_run
//! use axum::routing::get;
//! use axum::{Json, Router};
//! use headwater_host::{Caller, Context, Host, HttpError, Options, Service};
//!
//! const TOPICS: Service = Service::new("topics", "/topics", start);
//! static TABLE: &[&Service] = &[&TOPICS];
//!
//! fn start(_: Context) -> Router {
//!     Router::new().route("/", get(list))
//! }
//!
//! async fn list(caller: Caller) -> Result<Json<Vec<String>>, HttpError> {
//!     let topics = caller.clients().admin()?.list_topics().await?;
//!     Ok(Json(topics.into_iter().map(|topic| topic.name).collect()))
//! }
//!
//! let options = Options::new("localhost:9092").set("headwater.services.listener", "127.0.0.1:0");
//! let host = Host::open(TABLE, &options).expect("a free port");
//! println!("{}/topics", host.url());
//! ```
//!
//! Invariants
//! - A handler sees only a request that passed the `Host`, `Origin` and content type checks, whose
//!   caller is authenticated (except on its [`Service::open_paths`] and [`Service::token_path`]),
//!   and whose whole body has arrived within the limits of size and nesting.
//! - A panic in a handler is a 500 response, a panic in a named task a failed task. Neither ends
//!   the process.
//! - No connection to a broker exists before a service uses one, except for the metadata requests
//!   that find stored work. A request for `/platform` or `/metrics` counts as a use.
//! - Callers' credentials stay in memory, for a limited time. They are never logged or written.
//! - A streaming response ends when its credentials or its session do.
//!
//! The host does not depend on any specific service, and accesses the broker only through the Kafka
//! client.

pub mod audit;
mod authentication;
mod base_path;
mod broker_settings;
mod caller;
mod clients;
mod config;
mod context;
mod cookies;
mod error;
mod gate;
mod host;
mod http;
mod listener;
mod loopback;
mod metrics;
mod oidc;
mod peer_lists;
mod peers;
mod ports;
mod process;
mod registration;
mod reports;
mod service;
mod session_timeout;
mod sessions;
mod settings;
mod sign_on;
mod state_directory;
mod tasks;
mod tls;

pub use axum;
pub use headwater_base::AclOperation;
pub use headwater_base::config::definition;
pub use headwater_platform as platform;
pub use headwater_runtime::host_name;
pub use headwater_runtime::metrics::text as metrics_text;
pub use tokio_util::sync::CancellationToken;

pub use authentication::basic_authorization;
pub use broker_settings::read_broker_numbers;
pub use caller::{Caller, Resource};
pub use clients::Clients;
pub use config::{Config, HOST_SETTINGS, Options, is_setting};
pub use context::Context;
pub use error::{HttpError, StartError};
pub use host::Host;
pub use http::delivery::{Abandoned, with_receipt};
pub use listener::Listeners;
pub use peers::Peers;
pub use ports::Login;
pub use process::{Supervisor, run_child, run_until_signal};
pub use service::Service;
pub use session_timeout::DefaultSessionTimeout;
pub use settings::Settings;
pub use sign_on::{SignOn, SignOnResponse};
pub use state_directory::delete_state;
pub use tasks::TaskResult;
