//! Sending a single request, and the retry loop.

use std::rc::Rc;
use std::time::Duration;

use headwater_runtime::Tick;

use super::cluster::Cluster;
use crate::error::{Error, ErrorReason, Result};
use headwater_link::{Answer, Link, Versions};
use headwater_protocol::Request;

impl Cluster {
    /// The response deadline for a request that is sent now, capped at `deadline`.
    pub(crate) fn request_deadline(&self, deadline: Tick) -> Tick {
        deadline.min(self.after_ms(self.config().request_timeout_ms))
    }

    /// Sends a request on a connection and waits for the raw response. `wait` is the time for which
    /// the request asks the broker to delay it.
    pub(crate) async fn exchange_raw<R: Request>(
        &self,
        link: &Link,
        version: i16,
        request: &R,
        wait: Duration,
        deadline: Tick,
    ) -> Result<Answer> {
        // Add a margin to the request timeout, so that a broker that applies the same timeout can
        // respond first.
        let slack = Duration::from_millis(50);
        let deadline = self.request_deadline(deadline) + slack;
        let receiver = link.send_long_poll(version, request, wait, deadline)?;
        Ok(receiver.await.map_err(|_| Error::closed())??)
    }

    /// Sends a request in this version and waits for the response.
    pub(crate) async fn exchange<R: Request>(
        &self,
        link: &Link,
        version: i16,
        request: &R,
        deadline: Tick,
    ) -> Result<R::Response> {
        let answer = self.exchange_raw(link, version, request, Duration::ZERO, deadline).await?;
        Ok(answer.decode::<R>()?)
    }

    /// Sends a request with [`Cluster::exchange`] in the highest API version that the client and
    /// the broker both support.
    pub(crate) async fn ask<R: Request>(
        &self,
        link: &Link,
        request: &R,
        deadline: Tick,
    ) -> Result<R::Response> {
        let version = link.ready().await?.pick(R::API, 0, R::MAX_VERSION)?;
        self.exchange(link, version, request, deadline).await
    }

    /// Builds a request from the broker's supported API versions, and sends it with
    /// [`Cluster::exchange`].
    pub(crate) async fn ask_with<R: Request>(
        &self,
        link: &Link,
        make: impl FnOnce(&Rc<Versions>) -> Result<(i16, R)>,
        deadline: Tick,
    ) -> Result<R::Response> {
        let (version, request) = make(&link.ready().await?)?;
        self.exchange(link, version, &request, deadline).await
    }

    /// Runs `attempt` until it succeeds, fails permanently, or the deadline passes. `name`
    /// identifies the call in error messages.
    pub(crate) async fn attempts<T>(
        &self,
        name: &str,
        deadline: Tick,
        mut attempt: impl AsyncFnMut() -> Result<T>,
    ) -> Result<T> {
        let mut failures = 0_u32;
        loop {
            let error = match attempt().await {
                Ok(value) => return Ok(value),
                Err(error) => error,
            };
            failures = failures.saturating_add(1);
            if !error.retriable() || self.is_closed() || failures > self.config().retries {
                return Err(error);
            }
            let wait = self.config().retry_backoff.after(failures, self.runtime().random_u64());
            let next = self.after_ms(wait);
            if next >= deadline {
                if self.now() < deadline {
                    self.runtime().sleep_until(deadline).await;
                }
                return Err(timed_out(name, failures, &error));
            }
            self.runtime().sleep_until(next).await;
        }
    }
}

/// The timeout error of a call, including its last failure.
fn timed_out(name: &str, attempts: u32, last: &Error) -> Error {
    let error = match last.reason() {
        Some(ErrorReason::NoNode | ErrorReason::NoNodeForCall(_)) => {
            Error::timeout(format!("Timed out waiting for a node assignment. Call: {name}"))
                .with_reason(ErrorReason::NoNodeForCall(name.to_owned()))
                .caused_as(last)
        }
        _ => {
            let message = format!("Call {name} timed out after {attempts} attempt(s): {last}");
            Error::timeout(message)
                .with_reason(ErrorReason::CallTimedOut(name.to_owned()))
                .caused_by(last)
        }
    };
    error.with_written(last.may_have_been_written())
}
