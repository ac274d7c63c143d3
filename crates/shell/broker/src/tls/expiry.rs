//! Warnings about this node's certificates that have expired, will soon, or are not valid yet.

use std::collections::BTreeMap;

use headwater_tls::Validity;

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
/// Warnings begin this long before a certificate expires, or in the last quarter of a shorter
/// lifetime.
const NOTICE_MS: i64 = 30 * DAY_MS;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    NotValidYet,
    Expiring,
    Expired,
}

/// The last certificate expiry warning for each listener or outgoing connection.
#[derive(Default)]
pub(super) struct ExpiryWarnings(BTreeMap<String, (Validity, Stage, i64)>);

impl ExpiryWarnings {
    /// Returns a warning if the certificate used for `connections` is not yet valid, expires soon
    /// or has expired. The warning repeats daily, or immediately if the certificate or its state
    /// changes.
    pub(super) fn due(
        &mut self,
        connections: &str,
        validity: &Validity,
        now_ms: i64,
    ) -> Option<String> {
        let left_ms = validity.until_ms.saturating_sub(now_ms);
        let (stage, text) = if now_ms < validity.from_ms {
            (
                Stage::NotValidYet,
                format!(
                    "becomes valid only in {}; peers reject it",
                    span(validity.from_ms - now_ms)
                ),
            )
        } else if left_ms < 0 {
            (Stage::Expired, format!("expired {} ago; peers reject it", span(-left_ms)))
        } else if left_ms < NOTICE_MS.min(validity.until_ms.saturating_sub(validity.from_ms) / 4) {
            (Stage::Expiring, format!("expires in {}", span(left_ms)))
        } else {
            return None;
        };

        let is_repeated = self.0.get(connections).is_some_and(|(known, known_stage, at_ms)| {
            known == validity && *known_stage == stage && now_ms - at_ms < DAY_MS
        });
        (!is_repeated).then(|| {
            self.0.insert(connections.to_owned(), (validity.clone(), stage, now_ms));
            format!("the certificate of {} {text}", validity.subject)
        })
    }
}

fn span(ms: i64) -> String {
    match ms / HOUR_MS {
        ..2 => format!("{} min", ms / 60_000),
        hours @ ..48 => format!("{hours} hours"),
        _ => format!("{} days", ms / DAY_MS),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid_for(days: i64) -> Validity {
        Validity { subject: "CN=node".to_owned(), from_ms: 0, until_ms: days * DAY_MS }
    }

    #[test]
    fn a_certificate_is_warned_of_daily_from_30_days_before_its_end() {
        let mut warnings = ExpiryWarnings::default();
        let mut at = |ms| warnings.due("TLS", &valid_for(365), ms).unwrap_or_default();
        assert_eq!(
            at(-HOUR_MS),
            "the certificate of CN=node becomes valid only in 60 min; peers reject it"
        );
        assert_eq!(at(335 * DAY_MS), "");
        assert_eq!(at(336 * DAY_MS), "the certificate of CN=node expires in 29 days");
        assert_eq!(at(336 * DAY_MS + HOUR_MS), "");
        assert_eq!(at(365 * DAY_MS - 2 * HOUR_MS), "the certificate of CN=node expires in 2 hours");
        assert_eq!(
            at(365 * DAY_MS + 60_000),
            "the certificate of CN=node expired 1 min ago; peers reject it"
        );
    }

    #[test]
    fn a_short_lived_certificate_is_warned_of_in_its_last_quarter() {
        let mut warnings = ExpiryWarnings::default();
        assert_eq!(warnings.due("TLS", &valid_for(1), 17 * HOUR_MS), None);
        assert!(warnings.due("TLS", &valid_for(1), 19 * HOUR_MS).is_some());
    }
}
