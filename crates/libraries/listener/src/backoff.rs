//! How often a record is retried, and after which delays.

use std::time::Duration;

/// Spring Kafka's limit for an exponential back-off.
const DEFAULT_MAX_DELAY: Duration = Duration::from_secs(30);

/// A retry policy: the number of retries after a record's first attempt, and their delays.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Backoff {
    initial: Duration,
    multiplier: f64,
    max_delay: Duration,
    retries: u32,
}

impl Backoff {
    /// No retries.
    pub const NONE: Backoff = Backoff::fixed(Duration::ZERO, 0);

    /// Creates a back-off policy with up to `retries` retries and the same delay before each.
    #[must_use]
    pub const fn fixed(delay: Duration, retries: u32) -> Backoff {
        Backoff { initial: delay, multiplier: 1.0, max_delay: delay, retries }
    }

    /// Each delay is `multiplier` times the previous one, up to 30 seconds or
    /// [`Backoff::max_delay`]. A multiplier below 1 counts as 1.
    #[must_use]
    pub fn exponential(initial: Duration, multiplier: f64, retries: u32) -> Backoff {
        Backoff {
            initial,
            multiplier: multiplier.max(1.0),
            max_delay: DEFAULT_MAX_DELAY.max(initial),
            retries,
        }
    }

    /// Sets the maximum delay between retries.
    #[must_use]
    pub const fn max_delay(self, max_delay: Duration) -> Backoff {
        Backoff { max_delay, ..self }
    }

    pub(crate) const fn retries(&self) -> u32 {
        self.retries
    }

    /// The delay after `retried` retries, or `None` if they are used up.
    pub(crate) fn delay(&self, retried: u32) -> Option<Duration> {
        // Truncate each delay to whole milliseconds before multiplying, as Spring Kafka does. The
        // delays must match Spring's because they appear in the retry topic names.
        let max_ms = self.max_delay.as_millis() as u64;
        let mut delay_ms = (self.initial.as_millis() as u64).min(max_ms);
        for _ in 0..retried {
            let next_ms = ((delay_ms as f64 * self.multiplier) as u64).min(max_ms);
            if next_ms == delay_ms {
                break;
            }
            delay_ms = next_ms;
        }
        (retried < self.retries).then_some(Duration::from_millis(delay_ms))
    }
}
