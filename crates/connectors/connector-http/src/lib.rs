//! A sink and a polling source connector for HTTP APIs, with the settings of Confluent's
//! connectors.
//!
//! The sink and the source build their HTTP requests with the `template` module, and send them
//! through `endpoint`, which handles authentication and retries.
//!
//! Invariants
//! - Text from a record or a response stays text: it cannot change a URL's origin or structure, add
//!   a header, or leave a JSON string.
//! - The sink has one request in flight, so a partition's records arrive in order. It buffers
//!   nothing between calls.
//! - Only a status that refuses a request's content makes a record bad. An outage or missing
//!   credentials never do.
//!
//! Out of scope for this crate: converters, offset commits and the dead-letter queue, which the
//! Connect worker handles.

mod endpoint;
mod sink;
mod source;
mod template;

pub use sink::HttpSink;
pub use source::HttpSource;
