//! A sink and a polling source connector for HTTP APIs, with the settings of Confluent's connectors.
//!
//! Both build requests from `template`s and send them through an `endpoint`, which authenticates and retries.
//!
//! Invariants
//! - Text from a record or a response stays text: it cannot change a URL's origin or structure, add a header, or leave a JSON string.
//! - The sink has one request in flight, so a partition's records arrive in order. It buffers nothing between calls.
//! - Only a status that refuses a request's content makes a record bad. An outage or missing credentials never do.
//!
//! What it does not know: converters, offset commits and the dead-letter queue, which belong to the worker.

mod endpoint;
mod sink;
mod source;
mod template;

pub use sink::HttpSink;
pub use source::HttpSource;
