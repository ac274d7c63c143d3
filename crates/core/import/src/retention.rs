//! Finds the records that a topic's retention would delete right after their import. That can
//! happen because previously exported records keep their original timestamps.

/// The reason to refuse records that are `age_ms` old, if the topic's retention would delete them.
/// Kafka's defaults are assumed for unknown settings.
pub fn retention_refusal<'a>(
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
            "Some records are older than the topic's retention.ms, so the broker would delete them \
             within minutes."
        }
        None => {
            "Some records are older than the default retention.ms of 7 days, and the topic's own \
             cannot be read without DESCRIBE_CONFIGS."
        }
    })
}

#[cfg(test)]
mod tests {
    use super::retention_refusal;

    #[test]
    fn only_records_that_retention_can_delete_are_refused() {
        let refuses = |age_ms: i64, name: &str, value: &'static str| {
            retention_refusal(age_ms, |wanted| (wanted == name).then_some(value)).is_some()
        };
        assert!(refuses(11, "retention.ms", "10") && !refuses(10, "retention.ms", "10"));
        assert!(refuses(i64::MAX, "cleanup.policy", "compact,delete"));
        assert!(!refuses(i64::MAX, "cleanup.policy", "compact"));
        assert!(!refuses(i64::MAX, "retention.ms", "-1"));
        assert!(!refuses(i64::MAX, "message.timestamp.type", "LogAppendTime"));
    }
}
