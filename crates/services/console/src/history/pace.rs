//! Determines whether a consumer group's lag is shrinking, steady or growing, from the last minute
//! of offset samples.

use std::collections::VecDeque;

use headwater_client::TopicPartition;

use crate::api::{Int64, Pace};
use crate::lag::{self, Position};

const WINDOW_MS: i64 = 60_000;
const MAX_SAMPLES: usize = 8;
/// Lag counts as steady if it changes by less than this fraction of the produced records. The
/// margin is needed because offsets are committed only every few seconds.
const STEADY_SHARE: f64 = 0.2;

#[derive(Clone, Copy)]
struct Sample {
    time: i64,
    committed: i64,
    end: i64,
}

/// The recent positions of a group in one partition.
#[derive(Default)]
pub(crate) struct Track {
    samples: VecDeque<Sample>,
    /// The time since which the committed offset has not advanced although the group has members
    /// and lag. Used to detect stuck consumers.
    waiting_since: Option<i64>,
    /// The offset to which a reset moves the group forward, until a sample has shown that.
    pub(super) skips_to: Option<i64>,
}

impl Track {
    /// Adds a sample of a group's position, and returns how far the committed offset has advanced
    /// since the previous one.
    pub(crate) fn record(
        &mut self,
        time: i64,
        position: &Position,
        has_members: bool,
    ) -> Option<i64> {
        let (committed, end) = position.committed.zip(position.end)?;
        let skipped_to = self.skips_to.take_if(|offset| committed >= *offset);
        let start = skipped_to.or(self.samples.back().map(|last| last.committed));
        let read = start.map(|start| committed - start);
        if skipped_to.is_some() || read.is_some_and(|read| read < 0) {
            self.samples.clear();
        }
        let is_waiting = has_members && position.lag > Some(0);
        self.waiting_since =
            is_waiting.then(|| self.waiting_since.filter(|_| read == Some(0)).unwrap_or(time));
        while self.samples.len() >= MAX_SAMPLES
            || self.samples.len() > 1 && time - self.samples[1].time >= WINDOW_MS
        {
            self.samples.pop_front();
        }
        self.samples.push_back(Sample { time, committed, end });
        read.map(|read| read.max(0))
    }

    /// Returns the time since which the group has had lag in this partition without its committed
    /// offset advancing; `None` unless the samples show this for at least `stuck_ms`.
    pub(crate) fn stuck_since(&self, position: &Position, stuck_ms: i64) -> Option<i64> {
        let last = self
            .samples
            .back()
            .filter(|last| Some(last.committed) == position.committed && position.lag > Some(0))?;
        self.waiting_since.filter(|since| last.time - since >= stuck_ms)
    }

    /// Returns how fast the committed offset and the log end offset advanced between the first and
    /// last samples, in offsets per millisecond.
    fn rates(&self) -> Option<(f64, f64)> {
        let (first, last) = self
            .samples
            .front()
            .zip(self.samples.back())
            .filter(|(first, last)| first.time < last.time)?;
        let rate = |offsets: i64| offsets as f64 / (last.time - first.time) as f64;
        Some((rate(last.committed - first.committed), rate(last.end - first.end)))
    }
}

pub(crate) fn pace(
    partitions: &[(&TopicPartition, &Position, Option<&Track>)],
    has_members: bool,
    stuck_ms: i64,
) -> Pace {
    if !has_members {
        return Pace::NoMembers;
    }

    let behind: Vec<_> = partitions.iter().filter(|it| it.1.lag > Some(0)).collect();
    let stuck = behind.iter().filter_map(|(partition, position, track)| {
        let offset = position.next.map(|next| next.offset).or(position.committed)?;
        Some(((*track)?.stuck_since(position, stuck_ms)?, *partition, offset))
    });
    if let Some((since, partition, offset)) = stuck.min() {
        return Pace::Stuck {
            since,
            topic: partition.topic.clone(),
            partition: partition.partition.0,
            offset: Int64(offset),
        };
    }

    if lag::total(partitions.iter().map(|it| it.1)).0.is_none() {
        return Pace::Unknown;
    }

    let rates =
        behind.iter().map(|(_, position, track)| Some((position.lag? as f64, (*track)?.rates()?)));
    let Some(rates) = rates.collect::<Option<Vec<_>>>() else { return Pace::Unknown };
    let (read, written) =
        rates.iter().fold((0.0, 0.0), |sum, (_, rates)| (sum.0 + rates.0, sum.1 + rates.1));

    let eta = |(lag, (read, written)): &(f64, (f64, f64))| {
        (read > written).then(|| (lag / (read - written)) as i64)
    };
    match rates.iter().map(eta).collect::<Option<Vec<_>>>().map(|etas| etas.into_iter().max()) {
        Some(None) => Pace::CaughtUp,
        Some(Some(eta_ms)) if read > written * (1.0 + STEADY_SHARE) => Pace::CatchingUp { eta_ms },
        _ if read < written * (1.0 - STEADY_SHARE) => Pace::FallingBehind,
        _ if read == 0.0 => Pace::Unknown,
        _ => Pace::Steady,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::partition;

    /// Computes a group's lag trend from each partition's (committed offset, end offset) samples,
    /// taken 30 s apart.
    fn judge(partitions: &[&[(i64, i64)]]) -> String {
        let follow = |(index, samples): (i32, &&[(i64, i64)])| {
            let mut track = Track::default();
            let mut position = Position::default();
            for (step, (committed, end)) in (0..).zip(*samples) {
                position = Position {
                    committed: Some(*committed),
                    end: Some(*end),
                    lag: Some(end - committed),
                    ..Position::default()
                };
                track.record(step * 30_000, &position, true);
            }
            (partition("t", index), position, track)
        };
        let followed: Vec<_> = (0..).zip(partitions).map(follow).collect();
        format!(
            "{:?}",
            pace(
                &followed.iter().map(|it| (&it.0, &it.1, Some(&it.2))).collect::<Vec<_>>(),
                true,
                60_000
            )
        )
    }

    #[test]
    fn the_slowest_partition_decides() {
        assert_eq!(judge(&[&[(0, 9), (9, 9)]]), "CaughtUp");
        assert_eq!(judge(&[&[(0, 9)]]), "Unknown");
        assert_eq!(
            judge(&[&[(0, 45_000), (30_000, 45_000)], &[(0, 60_000), (15_000, 60_000)]]),
            "CatchingUp { eta_ms: 90000 }"
        );
        assert_eq!(judge(&[&[(0, 10), (95, 110)]]), "Steady");
        assert_eq!(judge(&[&[(0, 10), (50, 110)]]), "FallingBehind");
    }

    #[test]
    fn the_offsets_that_a_reset_skips_were_not_read() {
        let at =
            |offset| Position { committed: Some(offset), end: Some(900), ..Position::default() };
        let mut track = Track::default();
        track.record(0, &at(10), false);

        track.skips_to = Some(800);
        let read = [10, 805, 807].map(|offset| track.record(offset, &at(offset), false));
        assert_eq!(read, [Some(0), Some(5), Some(2)]);
    }

    #[test]
    fn a_partition_with_an_unknown_lag_is_not_caught_up() {
        let read = Position { lag: Some(0), ..Position::default() };
        let key = partition("t", 0);

        for (doubt, expected) in [
            (Some(lag::Doubt::Unavailable), "Unknown"),
            (Some(lag::Doubt::Uncommitted), "Unknown"),
            (None, "CaughtUp"),
        ] {
            let other = Position { doubt, ..Position::default() };
            let pace = pace(&[(&key, &read, None), (&key, &other, None)], true, 60_000);
            assert_eq!(format!("{pace:?}"), expected);
        }
    }

    #[test]
    fn a_partition_is_stuck_only_while_records_wait() {
        let stuck = r#"Stuck { since: 30000, topic: "t", partition: 1, offset: Int64(5) }"#;
        assert_eq!(
            judge(&[&[(0, 1), (7, 9), (8, 9), (9, 9)], &[(4, 9), (5, 9), (5, 9), (5, 9)]]),
            stuck
        );
        assert_eq!(judge(&[&[(5, 5), (5, 5), (5, 5), (5, 6)]]), "FallingBehind");
        assert_eq!(judge(&[&[(5, 9), (5, 9), (5, 9), (0, 9)]]), "Unknown");
    }
}
