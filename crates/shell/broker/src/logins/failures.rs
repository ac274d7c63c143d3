//! Failed SASL authentications, for `headwater why denied`.

use std::fmt::Write as _;
use std::sync::{Mutex, PoisonError};

use crate::machine::refusals::{DeniedAccess, Refusals};

/// The most recent failures, counted by address, listener and reason.
#[derive(Default)]
pub(crate) struct AuthenticationFailures(Mutex<Refusals>);

impl AuthenticationFailures {
    pub(crate) fn note(&self, now_ms: i64, host: &str, listener: &str, reason: &str) {
        let resource = format!("at listener {listener}: {reason}");
        let failure = DeniedAccess {
            principal: String::new(),
            host: host.to_owned(),
            operation: "",
            resource,
        };
        self.0.lock().unwrap_or_else(PoisonError::into_inner).note(
            now_ms,
            failure,
            Default::default,
        );
    }

    /// Formats the recorded authentication failures, one paragraph each, the most recent first.
    pub(crate) fn report(&self, now_ms: i64) -> String {
        let mut text = String::new();
        for (failure, seen) in self.0.lock().unwrap_or_else(PoisonError::into_inner).latest() {
            // Replace control characters in the failure reason, because it may quote text from the
            // client.
            let reason: String =
                failure.resource.chars().map(|it| if it.is_control() { '?' } else { it }).collect();
            let _ = write!(
                text,
                "A client from {} failed to authenticate {reason}\n  {}\n\n",
                failure.host,
                seen.frequency(now_ms)
            );
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_failures_are_counted_and_stay_on_one_line() {
        let failures = AuthenticationFailures::default();
        assert_eq!(failures.report(0), "");
        for now_ms in [1_000, 2_000] {
            failures.note(now_ms, "10.0.0.1", "SASL_SSL", "unknown user a\nb");
        }
        let expected = "A client from 10.0.0.1 failed to authenticate at listener SASL_SSL: \
                        unknown user a?b\n  2 times, the last time 3 s ago\n\n";
        assert_eq!(failures.report(5_000), expected);
    }
}
