//! What a connection's requests reveal about its client, for the labels of metrics.

use std::sync::{Arc, Mutex, OnceLock};

use headwater_runtime::sync::lock;

use super::Metrics;

/// The length at which a client's software name or version is cut.
const MAX_LABEL_CHARS: usize = 64;
/// Kafka's name and version for a client that has not sent them.
const UNKNOWN: &str = "unknown";

/// The software that a client names in its ApiVersions request, and the listener that it uses.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ClientSoftware {
    pub(crate) listener: Arc<str>,
    pub(crate) name: String,
    pub(crate) version: String,
}

/// Each label is set once, so that a request ends in the series in which it began.
#[derive(Debug, Default)]
pub struct ClientLabels {
    is_follower: OnceLock<bool>,
    software: OnceLock<(String, String)>,
    /// The series in which the connection is counted.
    series: Mutex<Option<Arc<()>>>,
}

impl ClientLabels {
    pub(crate) fn note_fetch(&self, is_from_follower: bool) {
        self.is_follower.get_or_init(|| is_from_follower);
    }

    /// Whether the connection's first Fetch request came from a follower.
    pub(crate) fn is_follower(&self) -> bool {
        self.is_follower.get() == Some(&true)
    }

    /// The name and the version of the client's software.
    pub(crate) fn software(&self) -> (&str, &str) {
        match self.software.get() {
            Some((name, version)) => (name, version),
            None => (UNKNOWN, UNKNOWN),
        }
    }

    /// Counts the connection under its client's software until it closes.
    pub(crate) fn note_software(
        &self,
        metrics: &Metrics,
        listener: &Arc<str>,
        name: &str,
        version: &str,
    ) {
        // ApiVersions has these fields only from version 3. Java sends version 0 before SASL, and
        // names its software in a second request.
        if !name.is_empty() {
            let label = |text: &str| text.chars().take(MAX_LABEL_CHARS).collect();
            self.software.get_or_init(|| (label(name), label(version)));
        }

        let (name, version) = self.software();
        let series = metrics.client_software.hold(ClientSoftware {
            listener: Arc::clone(listener),
            name: name.to_owned(),
            version: version.to_owned(),
        });
        *lock(&self.series) = Some(series);
    }
}
