//! The library of a connection's client, for the few responses that depend on it.

use std::sync::{Arc, OnceLock};

/// The only version of ApiVersions that kafkajs sends to a current broker.
const KAFKAJS_API_VERSIONS: i16 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Library {
    Headwater,
    Java,
    Sarama,
    Other,
}

/// What the connection's ApiVersions request has shown about its client (KIP-511).
#[derive(Clone, Debug, Default)]
pub struct ClientLibrary(Arc<OnceLock<Library>>);

impl ClientLibrary {
    pub(crate) fn identify(&self, request_version: i16, software_name: &str) {
        if request_version != KAFKAJS_API_VERSIONS {
            self.0.get_or_init(|| match software_name {
                "headwater" => Library::Headwater,
                "apache-kafka-java" => Library::Java,
                "sarama" => Library::Sarama,
                _ => Library::Other,
            });
        }
    }

    /// Returns `None` if the client may be kafkajs, which does not name itself, and sends
    /// ApiVersions only on its first connection.
    pub(crate) fn get(&self) -> Option<Library> {
        self.0.get().copied()
    }
}
