//! Reconnects to an address after its connection has closed.

use std::rc::Rc;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_runtime::{Runtime, Tick};

use crate::{Backoff, Link, LinkConfig, LinkError};

/// A peer's address, with at most one connection to it.
pub struct Destination {
    address: HostPort,
    link: Option<Link>,
    failures: u32,
    /// The earliest time of the next connection attempt.
    retry_at: Tick,
    /// The error that closed the last connection.
    last_error: Option<LinkError>,
}

impl Destination {
    /// A destination that is not connected yet.
    #[must_use]
    pub fn new(address: HostPort) -> Self {
        Self { address, link: None, failures: 0, retry_at: Tick(0), last_error: None }
    }

    /// The peer's address.
    #[must_use]
    pub fn address(&self) -> &HostPort {
        &self.address
    }

    /// The current connection, if any, whether or not it is open.
    #[must_use]
    pub fn current(&self) -> Option<&Link> {
        self.link.as_ref()
    }

    /// The error that closed the last link, until a new link replaces it.
    #[must_use]
    pub fn last_error(&self) -> Option<&LinkError> {
        self.last_error.as_ref().filter(|_| self.link.is_none())
    }

    /// Returns the connection that is open or being opened. A closed connection is replaced after
    /// `backoff`.
    ///
    /// # Errors
    /// The earliest time of the next connection attempt.
    pub fn link(
        &mut self,
        runtime: &Runtime,
        config: &Rc<LinkConfig>,
        backoff: Backoff,
    ) -> Result<Link, Tick> {
        let now = runtime.now();
        if let Some(link) = &self.link {
            let closed = link.closed();
            if closed.is_none() {
                if link.is_ready() {
                    self.failures = 0;
                }
                return Ok(link.clone());
            }
            self.link = None;
            self.last_error = closed;
            self.failures = self.failures.saturating_add(1);
            let wait = backoff.after(self.failures, runtime.random_u64());
            self.retry_at = now + Duration::from_millis(wait);
        }
        if now < self.retry_at {
            return Err(self.retry_at);
        }
        let link = Link::open(runtime, config, self.address.clone(), self.failures);
        self.link = Some(link.clone());
        Ok(link)
    }
}
