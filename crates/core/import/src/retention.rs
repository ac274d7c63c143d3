//! Warns if a topic's retention would delete records right after their import. That can happen
//! because previously exported records keep their original timestamps.

/// Returns a warning if the topic's retention would delete imported records that are `age_ms` old.
/// Kafka's defaults are assumed for unknown settings.
pub fn retention_warning<'a>(
    age_ms: i64,
    setting: impl Fn(&str) -> Option<&'a str>,
) -> Option<&'static str> {
    const DEFAULT_RETENTION_MS: i64 = 7 * 86_400_000;
    let retention_ms = setting("retention.ms").and_then(|text| text.parse::<i64>().ok());
    let is_expired = (0..age_ms).contains(&retention_ms.unwrap_or(DEFAULT_RETENTION_MS))
        && setting("cleanup.policy").is_none_or(|policy| policy.contains("delete"))
        && setting("message.timestamp.type") != Some("LogAppendTime");
    is_expired.then_some(match retention_ms {
        Some(_) => {
            "Some records are older than the topic's retention.ms, so the broker can delete them \
             within minutes."
        }
        None => {
            "Some records are older than the default retention.ms of 7 days, and the topic's own \
             cannot be read."
        }
    })
}

#[cfg(test)]
mod tests {
    use super::retention_warning;

    #[test]
    fn only_records_that_retention_can_delete_cause_a_warning() {
        let warns = |age_ms: i64, name: &str, value: &'static str| {
            retention_warning(age_ms, |wanted| (wanted == name).then_some(value)).is_some()
        };
        assert!(warns(11, "retention.ms", "10") && !warns(10, "retention.ms", "10"));
        assert!(warns(i64::MAX, "cleanup.policy", "compact,delete"));
        assert!(!warns(i64::MAX, "cleanup.policy", "compact"));
        assert!(!warns(i64::MAX, "retention.ms", "-1"));
        assert!(!warns(i64::MAX, "message.timestamp.type", "LogAppendTime"));
    }
}
