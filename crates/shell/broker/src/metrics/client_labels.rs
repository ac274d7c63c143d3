//! What a connection's requests reveal about its client, for the labels of metrics.

use std::sync::{Arc, OnceLock};

use super::Metrics;

/// The length at which a client's software name or version is cut.
const MAX_LABEL_CHARS: usize = 64;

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
    software: OnceLock<Arc<()>>,
}

impl ClientLabels {
    pub(crate) fn note_fetch(&self, is_from_follower: bool) {
        self.is_follower.get_or_init(|| is_from_follower);
    }

    /// Whether the connection's first Fetch request came from a follower.
    pub(crate) fn is_follower(&self) -> bool {
        self.is_follower.get() == Some(&true)
    }

    /// Counts the connection under its client's software until it closes.
    pub(crate) fn note_software(
        &self,
        metrics: &Metrics,
        listener: &Arc<str>,
        name: &str,
        version: &str,
    ) {
        // ApiVersions has these fields only from version 3.
        let label = |text: &str| match text {
            "" => "unknown".to_owned(),
            _ => text.chars().take(MAX_LABEL_CHARS).collect(),
        };

        self.software.get_or_init(|| {
            metrics.client_software.hold(ClientSoftware {
                listener: Arc::clone(listener),
                name: label(name),
                version: label(version),
            })
        });
    }
}
