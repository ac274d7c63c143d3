//! Exposes the metrics over HTTP in Prometheus' text format.
//!
//! Values that can be looked up (offsets, sizes, images, pools, the process) are read at scrape
//! time; the rest are counted in [`metrics`](crate::metrics).
//!
//! Names match those that the JMX exporter's usual rules derive from Kafka's MBeans, so that
//! existing dashboards work. Other metrics begin with `headwater_` or `process_`.

mod consumer_lag;
pub mod http;
mod in_sync;
pub mod report;

pub use http::{Endpoint, Phase as NodePhase};
pub use report::Observed;
