//! Computes how many of a partition's restored bytes its leader is due to upload. The result is a
//! lower bound, because a restore must never wait for an upload that will not come.

use std::collections::VecDeque;

use headwater_records::batches;
use headwater_records::copy::Chunk;

use crate::inventory::TopicSettings;

/// When a topic's closed segments are uploaded. Either lag suffices, and `None` is never reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct UploadRule {
    segment_bytes: u64,
    /// The age at which a segment is uploaded.
    lag_ms: Option<u64>,
    /// The size of the later segments at which a segment is uploaded.
    lag_bytes: Option<u64>,
}

impl UploadRule {
    /// Returns `None` if the cluster does not upload the topic.
    pub(super) fn of(settings: &TopicSettings) -> Option<Self> {
        let is_disabled = settings.values.get("remote.log.copy.disable");
        if !settings.is_tiered() || is_disabled.is_some_and(|it| it == "true") {
            return None;
        }

        let lag = |unit: &str| {
            let number = |name: &str| settings.number(&format!("{name}.{unit}"));
            let limit = match number("remote.copy.lag") {
                // Brokers without this setting upload a segment as soon as it is closed.
                None => Some(0),
                Some(-1) => {
                    number("local.retention").filter(|it| *it != -2).or(number("retention"))
                }
                limit => limit,
            };
            u64::try_from(limit?).ok()
        };
        let segment_bytes = u64::try_from(settings.number("segment.bytes")?).ok()?;
        Some(Self { segment_bytes, lag_ms: lag("ms"), lag_bytes: lag("bytes") })
    }
}

#[derive(Clone, Copy)]
pub(super) struct Append {
    end_offset: i64,
    bytes: u64,
    /// The time from which the broker counts the age of these records.
    time_ms: i64,
}

impl Append {
    pub(super) fn of(chunk: &Chunk, now_ms: i64) -> Self {
        // The broker uses the time of the write in place of a missing or future timestamp.
        let latest = batches(&chunk.bytes).flatten().map(|batch| batch.max_timestamp).max();
        let time_ms = latest.filter(|it| (0..now_ms).contains(it)).unwrap_or(now_ms);
        Self { end_offset: chunk.offsets.end, bytes: chunk.bytes.len() as u64, time_ms }
    }
}

/// The appends to a partition that are not known to be uploaded.
pub(super) struct Backlog {
    rule: UploadRule,
    appends: VecDeque<Append>,
    bytes: u64,
    /// A segment has at most `segment.bytes`, or else only one append.
    max_segment_bytes: u64,
}

impl Backlog {
    pub(super) fn new(rule: UploadRule) -> Self {
        Self { rule, appends: VecDeque::new(), bytes: 0, max_segment_bytes: rule.segment_bytes }
    }

    pub(super) fn push(&mut self, append: Append) {
        self.bytes += append.bytes;
        self.max_segment_bytes = self.max_segment_bytes.max(append.bytes);
        self.appends.push_back(append);
    }

    /// Removes the appends that end at or before `uploaded_end`, and returns whether there were any.
    pub(super) fn forget(&mut self, uploaded_end: i64) -> bool {
        let count = self.appends.partition_point(|it| it.end_offset <= uploaded_end);
        self.bytes -= self.appends.drain(..count).map(|it| it.bytes).sum::<u64>();
        count > 0
    }

    pub(super) fn due_bytes(&self, now_ms: i64) -> u64 {
        let past_size_lag = self.rule.lag_bytes.map_or(0, |lag| self.bytes.saturating_sub(lag));
        let past_time_lag = match self.rule.lag_ms {
            None => 0,
            Some(0) => self.bytes,
            // Segments are uploaded in order, so a recent append delays all later ones.
            Some(lag) => (self.appends.iter())
                .take_while(|it| it.time_ms <= now_ms.saturating_sub_unsigned(lag))
                .map(|it| it.bytes)
                .sum(),
        };

        // The last of these bytes can be in the active segment, or in one that is within the lag.
        // The uploaded offsets can end inside the first append.
        let first = self.appends.front().map_or(0, |it| it.bytes);
        past_size_lag.max(past_time_lag).saturating_sub(self.max_segment_bytes + first)
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;
    use headwater_testkit::{Random, seeds};

    use super::*;

    const NOW_MS: i64 = 1_000;

    fn lags(overrides: &[(&str, &str)]) -> Option<(Option<u64>, Option<u64>)> {
        let defaults = [
            ("remote.storage.enable", "true"),
            ("segment.bytes", "100"),
            ("retention.ms", "7"),
            ("retention.bytes", "-1"),
            ("local.retention.ms", "-2"),
            ("local.retention.bytes", "-2"),
        ];
        let values = properties(defaults.iter().chain(overrides).copied());
        let rule = UploadRule::of(&TopicSettings { values, ..TopicSettings::default() })?;
        Some((rule.lag_ms, rule.lag_bytes))
    }

    #[test]
    fn a_lag_of_minus_one_is_the_local_retention() {
        let [ms, bytes] = ["remote.copy.lag.ms", "remote.copy.lag.bytes"];
        assert_eq!(lags(&[]), Some((Some(0), Some(0))));
        assert_eq!(lags(&[(ms, "5"), (bytes, "9")]), Some((Some(5), Some(9))));
        assert_eq!(lags(&[(ms, "-1"), (bytes, "-1")]), Some((Some(7), None)));
        assert_eq!(
            lags(&[(ms, "0"), (bytes, "-1"), ("local.retention.bytes", "3")]),
            Some((Some(0), Some(3)))
        );
        assert_eq!(lags(&[("remote.log.copy.disable", "true")]), None);
    }

    /// The appends in the segments that a leader uploads.
    fn uploaded(appends: &[Append], rule: UploadRule) -> Vec<Append> {
        let size = |appends: &[Append]| appends.iter().map(|it| it.bytes).sum::<u64>();
        let mut start = 0;
        for end in 1..appends.len() {
            if size(&appends[start..=end]) <= rule.segment_bytes {
                continue;
            }

            let is_old =
                |lag| appends[start..end].iter().all(|it| (NOW_MS - it.time_ms) as u64 >= lag);
            if !rule.lag_ms.is_some_and(is_old)
                && rule.lag_bytes.is_none_or(|lag| size(&appends[end..]) < lag)
            {
                break;
            }
            start = end;
        }
        appends[..start].to_vec()
    }

    #[test]
    fn only_bytes_that_the_leader_uploads_are_due() {
        for seed in seeds(500) {
            let mut random = Random::new(seed);
            let rule = UploadRule {
                segment_bytes: 100,
                lag_ms: *random.pick(&[None, Some(0), Some(300), Some(2_000)]),
                lag_bytes: *random.pick(&[None, Some(0), Some(700), Some(100_000)]),
            };
            let appends = Vec::from_iter((1..=80).map(|end_offset| Append {
                end_offset,
                bytes: if random.one_in(20) { 150 } else { 1 + random.below(60) as u64 },
                time_ms: if random.one_in(100) { NOW_MS } else { end_offset * 12 },
            }));
            let mut backlog = Backlog::new(rule);
            appends.iter().for_each(|append| backlog.push(*append));

            let uploaded = uploaded(&appends, rule);
            let bytes: u64 = uploaded.iter().map(|it| it.bytes).sum();
            let due = backlog.due_bytes(NOW_MS);
            assert!((due..=due + 450).contains(&bytes), "seed {seed}: {due} of {bytes} are due");

            backlog.forget(uploaded.len() as i64);
            assert_eq!(backlog.due_bytes(NOW_MS), 0, "seed {seed}");
        }
    }
}
