//! The library of a connection's client, for the few responses that depend on it.

use std::sync::{Arc, Mutex};

use headwater_runtime::sync::lock;

/// The only version of ApiVersions that kafkajs sends to a current broker.
const KAFKAJS_API_VERSIONS: i16 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Library {
    Headwater,
    Java,
    Sarama,
    Other,
}

/// What the connection's ApiVersions requests have shown about its client (KIP-511).
#[derive(Clone, Debug, Default)]
pub struct ClientLibrary(Arc<Mutex<Option<Library>>>);

impl ClientLibrary {
    pub(crate) fn identify(&self, request_version: i16, software_name: &str) {
        // With SASL, a Java client names itself only in its second request.
        let mut library = lock(&self.0);
        if request_version != KAFKAJS_API_VERSIONS && library.is_none_or(|it| it == Library::Other)
        {
            *library = Some(match software_name {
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
        *lock(&self.0)
    }
}
