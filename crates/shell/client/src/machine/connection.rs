//! The connection state machine: [`headwater_link::machine`], with this crate's error type.

use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::{ApiKey, Request};

pub use headwater_link::machine::{Incoming, MAX_IN_FLIGHT, Outgoing};

use crate::error::Result;

/// The API versions that a broker supports.
#[derive(Clone, Debug, Default)]
pub struct Versions {
    offered: headwater_link::Versions,
    /// The raw ApiVersions response, including features.
    pub response: ApiVersionsResponse,
}

impl Versions {
    /// The broker's version range for an API.
    #[must_use]
    pub fn offered(&self, key: ApiKey) -> Option<(i16, i16)> {
        self.offered.offered(key)
    }

    /// The highest version that both sides know, within `lowest..=highest`.
    ///
    /// # Errors
    /// There is no common version.
    pub fn pick(&self, key: ApiKey, lowest: i16, highest: i16) -> Result<i16> {
        Ok(self.offered.pick(key, lowest, highest)?)
    }
}

/// The state machine of one connection.
#[derive(Debug)]
pub struct ConnectionMachine {
    machine: headwater_link::machine::ConnectionMachine,
    versions: Option<Versions>,
}

impl ConnectionMachine {
    /// Creates the protocol state machine for a newly opened connection, before the broker's API
    /// versions are known.
    #[must_use]
    pub fn new(client_id: &str) -> ConnectionMachine {
        let machine = headwater_link::machine::ConnectionMachine::new(client_id);
        ConnectionMachine { machine, versions: None }
    }

    /// Encodes the handshake request that must be sent before any other request on a new
    /// connection.
    ///
    /// # Errors
    /// When a client id is too long for the protocol.
    pub fn start(&mut self, deadline_ms: u64) -> Result<Outgoing> {
        Ok(self.machine.start(deadline_ms)?)
    }

    /// The broker's API versions, once they are known.
    #[must_use]
    pub fn versions(&self) -> Option<&Versions> {
        self.versions.as_ref()
    }

    /// The number of requests that await a response.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.machine.in_flight()
    }

    /// Encodes a request in the given version. Without a deadline, no response is expected
    /// (`acks=0`).
    ///
    /// # Errors
    /// The version cannot express the request, or too many requests are in flight.
    pub fn request<R: Request>(
        &mut self,
        token: u64,
        version: i16,
        request: &R,
        deadline_ms: Option<u64>,
    ) -> Result<Outgoing> {
        Ok(self.machine.request(token, version, request, deadline_ms)?)
    }

    /// Processes a received frame, including its four-byte length prefix.
    ///
    /// # Errors
    /// The frame is malformed or matches no request. The connection is then unusable.
    pub fn received(&mut self, frame: &[u8]) -> Result<Incoming> {
        let incoming = self.machine.received(frame)?;
        if matches!(incoming, Incoming::Ready) {
            self.versions = self.machine.versions().cloned().map(|mut offered| {
                let response = std::mem::take(&mut offered.response);
                Versions { offered, response }
            });
        }
        Ok(incoming)
    }

    /// The time at which the first in-flight request times out.
    #[must_use]
    pub fn next_deadline_ms(&self) -> Option<u64> {
        self.machine.next_deadline_ms()
    }

    /// The name of a request that has timed out at `now_ms`.
    #[must_use]
    pub fn expired(&self, now_ms: u64) -> Option<&'static str> {
        self.machine.expired(now_ms)
    }
}
