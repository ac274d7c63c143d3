//! The node's counters, which [`metrics_endpoint`](crate::metrics_endpoint) exposes.
//!
//! Recording is cheap. Each core's thread counts its own requests and bytes with plain loads and
//! stores ([`Counter`]). A partition's counters are stored with its log, under the lock that the
//! request holds anyway.

mod client_labels;
mod live_series;
pub mod requests;
pub(crate) mod windows;

use std::sync::Arc;

use headwater_base::NodeId;
use headwater_runtime::Tick;

pub use client_labels::ClientLabels;
use client_labels::ClientSoftware;
pub use headwater_runtime::metrics::{Counter, Distribution, Histogram};
use live_series::LiveSeries;
use requests::Requests;
use windows::Windows;

/// The counters of one core.
#[derive(Debug, Default)]
// Avoids false sharing between cores, including of adjacent cache lines that the CPU prefetches
// together.
#[repr(align(128))]
pub struct CoreMetrics {
    /// Requests by API, without the fetches of followers.
    pub requests: Requests,
    pub(crate) follower_fetches: Requests,
    /// Responses that were queued for a socket.
    pub(crate) queued_responses: Counter,
    /// Queued responses that were sent, or whose connection closed.
    pub(crate) dequeued_responses: Counter,
    /// Bytes by listener, in the order of the configuration.
    traffic: Vec<Traffic>,
}

/// Counters of the bytes that one listener has received and sent on one core.
#[derive(Debug, Default)]
pub struct Traffic {
    pub bytes_in: Counter,
    pub bytes_out: Counter,
}

impl CoreMetrics {
    /// Returns a listener's byte counters. `listener` is the index from [`Metrics::listener`].
    #[must_use]
    pub fn traffic(&self, listener: usize) -> &Traffic {
        &self.traffic[listener]
    }
}

/// The connections of one listener.
#[derive(Debug)]
pub struct ListenerMetrics {
    pub name: String,
    /// Connections that were admitted.
    pub accepted: Counter,
    /// Admitted connections that have closed.
    pub closed: Counter,
    /// Connections that were rejected because of a limit.
    pub refused: Counter,
    /// Connections that were closed because of invalid input.
    pub broken: Counter,
    /// Migrations of connections to another core.
    pub moved: Counter,
}

/// The counters of all cores and listeners.
#[derive(Debug)]
pub struct Metrics {
    pub(crate) cores: Vec<Arc<CoreMetrics>>,
    /// The metrics of each listener, in configuration order.
    pub listeners: Vec<ListenerMetrics>,
    pub(crate) windows: Windows,
    /// Each connection holds the series of its client's software.
    pub(crate) client_software: LiveSeries<ClientSoftware, ()>,
    /// The completed fetches of each replica fetcher, by its leader and number.
    pub(crate) replica_fetches: LiveSeries<(NodeId, u32), Counter>,
    /// When the process began to serve, as monotonic and wall-clock time.
    pub started: (Tick, i64),
}

impl Metrics {
    /// Zeroed counters for `cores` data cores and the given listeners.
    #[must_use]
    pub fn new<'a>(
        cores: usize,
        listeners: impl Iterator<Item = &'a str>,
        started: (Tick, i64),
    ) -> Self {
        let listener = |name: &str| ListenerMetrics {
            name: name.to_owned(),
            accepted: Counter::default(),
            closed: Counter::default(),
            refused: Counter::default(),
            broken: Counter::default(),
            moved: Counter::default(),
        };
        let listeners: Vec<ListenerMetrics> = listeners.map(listener).collect();
        let core = |_| {
            let traffic = listeners.iter().map(|_| Traffic::default()).collect();
            Arc::new(CoreMetrics { traffic, ..CoreMetrics::default() })
        };
        Self {
            cores: (0..cores.max(1)).map(core).collect(),
            listeners,
            windows: Windows::default(),
            client_software: LiveSeries::default(),
            replica_fetches: LiveSeries::default(),
            started,
        }
    }

    /// The counters of a data core, for its own thread.
    #[must_use]
    pub fn core(&self, core: usize) -> &Arc<CoreMetrics> {
        &self.cores[core.min(self.cores.len() - 1)]
    }

    /// The index of the named listener in the per-listener metrics; 0 for an unknown name.
    #[must_use]
    pub fn listener(&self, name: &str) -> usize {
        self.listeners.iter().position(|listener| listener.name == name).unwrap_or(0)
    }
}
