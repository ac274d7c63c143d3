//! Finds the records that a topic's retention would delete right after their import. That can
//! happen because previously exported records keep their original timestamps, or because they
//! exceed its size limit.

use std::collections::BTreeMap;

use crate::Record;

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

/// The bytes of the exported records in each partition.
#[derive(Debug, Default)]
pub struct ExportedSizes(BTreeMap<i32, u64>);

impl ExportedSizes {
    pub fn add(&mut self, record: &Record) {
        let Some(partition) = record.partition else { return };
        let headers = record.headers.iter().map(|(_, value)| value);
        let parts = [&record.key, &record.value].into_iter().chain(headers).flatten();
        *self.0.entry(partition).or_default() += parts.map(|it| it.len() as u64).sum::<u64>();
    }

    pub fn largest(&self) -> u64 {
        self.0.values().copied().max().unwrap_or(0)
    }

    pub fn total(&self) -> u64 {
        self.0.values().sum()
    }
}

/// The reason to refuse `bytes` of records for one partition, if the topic's retention would delete
/// some. It deletes only whole segments, so a partition can exceed its limit by one.
pub fn size_refusal<'a>(
    bytes: u64,
    setting: impl Fn(&str) -> Option<&'a str>,
) -> Option<&'static str> {
    let size = |name| setting(name)?.parse::<u64>().ok();
    let is_too_large = bytes >= size("retention.bytes")?.saturating_add(size("segment.bytes")?)
        && setting("cleanup.policy").is_none_or(|policy| policy.contains("delete"));
    is_too_large.then_some(
        "A partition's records exceed the topic's retention.bytes, so the broker would delete the \
         first of them within minutes.",
    )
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
