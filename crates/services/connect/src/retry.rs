//! The pauses between attempts during an outage.

use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_connect_data::{ConnectError, Result};
use tokio::time::Instant;

use crate::config::ConnectorConfig;
use crate::status::LiveStatus;

const FIRST_DELAY: Duration = Duration::from_millis(300);
const MIN_DELAY: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(crate) struct Backoff {
    outage_start: Option<Instant>,
    delays: Option<Delays>,
    /// Whether, during the current series of retries, the task has started successfully and then
    /// failed again. If so, another successful start does not count as recovery.
    pub has_failed_after_start: bool,
}

impl Backoff {
    /// Returns the backoff before the next retry, or the error if it must not be retried. Records
    /// the cause in the status.
    pub(crate) fn after(
        &mut self,
        connector: &ConnectorConfig,
        error: ConnectError,
        status: &LiveStatus,
        now: Instant,
    ) -> Result<Duration> {
        if !error.is_retriable() {
            return Err(error);
        }
        self.note_outage(connector, &error, status, now)?;
        let delays = self.delays.get_or_insert_with(|| {
            Delays::new(FIRST_DELAY, connector.common.max_retry_delay)
                .with_jitter(RandomState::new().hash_one(()))
        });
        Ok(delays.next_delay().max(MIN_DELAY).max(status.context.take_min_retry_delay()))
    }

    /// Records an outage's cause in the status. Returns a fatal error once the outage has lasted
    /// for `errors.retry.timeout`.
    pub(crate) fn note_outage(
        &mut self,
        connector: &ConnectorConfig,
        cause: &ConnectError,
        status: &LiveStatus,
        now: Instant,
    ) -> Result<()> {
        let limit =
            Duration::from_millis(connector.common.retry_timeout_ms.try_into().unwrap_or(0));
        if now - *self.outage_start.get_or_insert(now) >= limit && !limit.is_zero() {
            return Err(ConnectError::fatal(format!(
                "The outage has lasted longer than errors.retry.timeout: {cause}"
            ))
            .with_source(cause.clone()));
        }
        status.set_retrying(Some(cause.message()));
        Ok(())
    }

    pub(crate) fn reset(&mut self, status: &LiveStatus) {
        if std::mem::take(self).outage_start.is_some() {
            status.set_retrying(None);
        }
    }
}
