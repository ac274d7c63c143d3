//! The library of a connection's client, for the few responses that depend on it.

use std::sync::{Arc, Mutex};

use headwater_runtime::sync::lock;

/// The only version of ApiVersions that kafkajs sends to a current broker.
const KAFKAJS_API_VERSIONS: i16 = 2;
const MAX_VERSION_CHARS: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Library {
    Headwater,
    Java,
    Sarama,
    Other,
}

/// What the connection's ApiVersions requests have shown about its client (KIP-511).
#[derive(Clone, Debug, Default)]
pub struct ClientLibrary(Arc<Mutex<Identity>>);

#[derive(Debug, Default)]
struct Identity {
    library: Option<Library>,
    version: String,
}

impl ClientLibrary {
    pub(crate) fn identify(&self, request_version: i16, software_name: &str, version: &str) {
        // With SASL, a Java client names itself only in its second request.
        let mut identity = lock(&self.0);
        if request_version != KAFKAJS_API_VERSIONS
            && identity.library.is_none_or(|it| it == Library::Other)
        {
            identity.version = version.chars().take(MAX_VERSION_CHARS).collect();
            identity.library = Some(match software_name {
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
        lock(&self.0).library
    }

    /// The client's release, if it is a Headwater node, command or library.
    pub(crate) fn headwater_release(&self) -> Option<String> {
        let identity = lock(&self.0);
        (identity.library == Some(Library::Headwater)).then(|| identity.version.clone())
    }
}
