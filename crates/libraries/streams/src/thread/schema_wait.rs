//! Schedules retries of a record while its serializer or deserializer cannot get the schema.

use std::time::Duration;

use headwater_runtime::Tick;

const RETRY_BACKOFF: Duration = Duration::from_secs(1);
/// How long a record waits for its schema before a warning is logged. A shorter wait is normal for
/// a format that looks up schemas in the background.
const WARNING_DELAY: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct SchemaWait {
    /// The time of the next retry; processing is suspended until then.
    pub retry_at: Tick,
    first_attempt: Option<Tick>,
}

impl SchemaWait {
    /// Schedules a retry after a failed attempt to get a schema. Returns whether attempts have
    /// failed for long enough to log a warning.
    pub(super) fn note_failure(&mut self, began: Tick, ended: Tick) -> bool {
        self.retry_at = began + RETRY_BACKOFF;
        ended >= *self.first_attempt.get_or_insert(began) + WARNING_DELAY
    }

    pub(super) fn note_progress(&mut self) {
        self.first_attempt = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_wait_of_seconds_for_one_record_is_a_warning() {
        let at = |ms| Tick::default() + Duration::from_millis(ms);
        let mut wait = SchemaWait::default();
        let warnings = [0, 1_000, 2_000, 3_000].map(|ms| wait.note_failure(at(ms), at(ms + 50)));
        assert_eq!(warnings, [false, false, false, true]);
        wait.note_progress();
        assert!(!wait.note_failure(at(9_000), at(9_050)));
        wait.note_progress();
        assert!(wait.note_failure(at(20_000), at(25_000)), "one attempt that blocks");
    }
}
