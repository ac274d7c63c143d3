//! Waits between the attempts of one request.

use std::time::Duration;

use headwater_connector_api::PutContext;

const MAX_BACKOFF: Duration = Duration::from_secs(10);
/// A longer `Retry-After` is shortened to this, because a task in [`Retries::wait`] neither polls nor pauses.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(60);
/// The total wait after which a request is not repeated, for the same reason.
const MAX_TOTAL_WAIT: Duration = Duration::from_secs(60);

/// Exponential back-off for a few attempts.
///
/// The worker retries every outage without limit, but it restarts the task, which rebalances its group. A few attempts in the
/// connector avoid that after a single 429 or 503.
#[derive(Clone, Copy, Debug)]
pub struct Retries {
    remaining: u32,
    backoff: Duration,
    waited: Duration,
}

impl Retries {
    /// At most `max_retries` attempts after the first. The back-off doubles each time.
    #[must_use]
    pub fn new(max_retries: u32, backoff: Duration) -> Self {
        Self { remaining: max_retries, backoff, waited: Duration::ZERO }
    }

    /// Waits after a failed attempt, and returns whether to make another. `retry_after` is obeyed after the last attempt too,
    /// because the worker's next attempt would come too early.
    pub async fn wait(&mut self, retry_after: Option<Duration>) -> bool {
        let (wait, is_repeated) = self.next(retry_after);
        tokio::time::sleep(wait).await;
        is_repeated
    }

    /// As [`Self::wait`], within the time budget of a `put`. Check [`PutContext::should_yield`] before the next attempt.
    pub async fn back_off(&mut self, retry_after: Option<Duration>, put: &mut PutContext) -> bool {
        let (wait, is_repeated) = self.next(retry_after);
        put.back_off(wait).await;
        is_repeated
    }

    fn next(&mut self, retry_after: Option<Duration>) -> (Duration, bool) {
        let requested = retry_after.unwrap_or_default().min(MAX_RETRY_AFTER);
        if self.remaining == 0 || self.waited >= MAX_TOTAL_WAIT {
            return (requested, false);
        }
        let wait = requested.max(self.backoff.min(MAX_RETRY_AFTER));
        self.remaining -= 1;
        self.backoff = self.backoff.saturating_mul(2).min(MAX_BACKOFF).max(self.backoff);
        self.waited += wait;
        (wait, true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_doubles_obeys_retry_after_and_is_bounded() {
        let seconds = Duration::from_secs;
        let mut retries = Retries::new(3, seconds(1));
        let waits = [None, None, Some(7), Some(2), None].map(|after| retries.next(after.map(seconds)));
        let expected = [(1, true), (2, true), (7, true), (2, false), (0, false)];
        assert_eq!(waits, expected.map(|(wait, is_repeated)| (seconds(wait), is_repeated)));

        let mut retries = Retries::new(u32::MAX, seconds(1));
        assert_eq!(retries.next(Some(seconds(86_400))), (MAX_RETRY_AFTER, true));
        assert_eq!(retries.next(None), (Duration::ZERO, false));
    }
}
