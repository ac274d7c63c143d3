//! Waits between the attempts of one request.

use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use headwater_base::backoff::Backoff;
use headwater_connector_api::PutContext;

const MAX_BACKOFF: Duration = Duration::from_secs(10);
/// The upper limit on the delay that an HTTP `Retry-After` header can request, because a connector
/// task can neither poll nor be paused during [`Retries::wait`].
const MAX_RETRY_AFTER: Duration = Duration::from_secs(60);
/// The total backoff after which a request is not retried, because a waiting task can neither poll
/// nor pause.
const MAX_TOTAL_WAIT: Duration = Duration::from_secs(60);

/// Exponential back-off with jitter for a few attempts.
///
/// The Connect worker also retries outages, without limit, but by restarting the task, which
/// rebalances its group. Retrying a request in the connector first avoids that after a single HTTP
/// 429 or 503.
#[derive(Clone, Copy, Debug)]
pub struct Retries {
    max_retries: u32,
    failures: u32,
    backoff: Backoff,
    waited: Duration,
}

impl Retries {
    /// Creates the retry state of a request, allowing at most `max_retries` attempts after the
    /// first. The back-off doubles each time.
    #[must_use]
    pub fn new(max_retries: u32, backoff: Duration) -> Self {
        let first = backoff.min(MAX_RETRY_AFTER);
        let backoff =
            Backoff::new(first.as_millis() as u64, first.max(MAX_BACKOFF).as_millis() as u64);
        Self { max_retries, failures: 0, backoff, waited: Duration::ZERO }
    }

    /// Waits after a failed HTTP request, and returns whether to retry it. The server's
    /// `retry_after` delay is observed even after the last attempt, because the Connect worker's
    /// own retry would otherwise come too early.
    pub async fn wait(&mut self, retry_after: Option<Duration>) -> bool {
        let (wait, is_repeated) = self.next(retry_after);
        tokio::time::sleep(wait).await;
        is_repeated
    }

    /// Waits before a retry like [`Self::wait`], but within the time limit of the sink task's
    /// current `put` call. Check [`PutContext::should_yield`] before the next attempt.
    pub async fn back_off(&mut self, retry_after: Option<Duration>, put: &mut PutContext) -> bool {
        let (wait, is_repeated) = self.next(retry_after);
        put.back_off(wait).await;
        is_repeated
    }

    fn next(&mut self, retry_after: Option<Duration>) -> (Duration, bool) {
        let requested = retry_after.unwrap_or_default().min(MAX_RETRY_AFTER);
        if self.failures == self.max_retries || self.waited >= MAX_TOTAL_WAIT {
            return (requested, false);
        }
        self.failures += 1;
        let backoff_ms = self.backoff.after(self.failures, RandomState::new().hash_one(()));
        let wait = requested.max(Duration::from_millis(backoff_ms));
        self.waited += wait;
        (wait, true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_with_the_same_settings_retry_at_different_times() {
        let waits =
            [Retries::new(1, Duration::from_secs(1)); 20].map(|mut retries| retries.next(None));
        assert!(waits.iter().any(|wait| *wait != waits[0]), "{waits:?}");
    }

    #[test]
    fn the_wait_doubles_obeys_retry_after_and_is_bounded() {
        let seconds = Duration::from_secs;
        let mut retries = Retries::new(3, seconds(1));
        let waits =
            [None, None, Some(7), Some(2), None].map(|after| retries.next(after.map(seconds)));
        let expected = [
            (800..=1200, true),
            (1600..=2400, true),
            (7000..=7000, true),
            (2000..=2000, false),
            (0..=0, false),
        ];
        for ((wait, is_repeated), (range_ms, expects_repeat)) in waits.into_iter().zip(expected) {
            assert!(
                range_ms.contains(&wait.as_millis()) && is_repeated == expects_repeat,
                "{waits:?}"
            );
        }

        let mut retries = Retries::new(u32::MAX, seconds(1));
        assert_eq!(retries.next(Some(seconds(86_400))), (MAX_RETRY_AFTER, true));
        assert_eq!(retries.next(None), (Duration::ZERO, false));
    }
}
