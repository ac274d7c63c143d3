//! The translation of one partition's offsets from the source (upstream) to the target
//! (downstream).
//!
//! Source and target offsets differ because of transaction markers and aborted, compacted or
//! duplicated records. Translation is exact within a range known to be consecutive in both
//! clusters. Other offsets map to the end of the previous such range, so a consumer may re-read
//! records but skips none.

/// The maximum number of mirrored offset ranges kept for a partition.
const MAX_RUNS: usize = 1024;

/// A range of mirrored records whose offsets are consecutive in both the source and the target
/// cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Run {
    /// The source offset of the run's first record.
    pub upstream: i64,
    /// The target cluster offset of the first record in this range of consecutively mirrored
    /// records.
    pub downstream: i64,
    pub length: i64,
}

impl Run {
    fn upstream_end(self) -> i64 {
        self.upstream + self.length
    }

    fn downstream_end(self) -> i64 {
        self.downstream + self.length
    }

    /// Extends this range of mirrored offsets by `next`, if that is contiguous with it in both
    /// clusters. Returns whether it was.
    pub(crate) fn extend(&mut self, next: Self) -> bool {
        let follows =
            (self.upstream_end(), self.downstream_end()) == (next.upstream, next.downstream);
        self.length += if follows { next.length } else { 0 };
        follows
    }
}

/// A gap in the offset mapping: the offsets between two known mirrored ranges, or before the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Gap {
    /// The source cluster offset whose translation was requested.
    pub upstream: i64,
    pub upstream_start: i64,
    pub upstream_end: i64,
    pub downstream_start: i64,
    pub downstream_end: i64,
}

/// The result of translating a source cluster offset to the target cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Location {
    /// The source record's copy has this target offset.
    At(i64),
    /// The source offset is after all known mirrored ranges, which end at this target offset.
    End(i64),
    Between(Gap),
}

#[derive(Debug, Default)]
pub(crate) struct OffsetMap {
    /// The mirrored offset ranges, in ascending order of both source and target offset.
    runs: Vec<Run>,
    /// Whether the target log has reused offsets of mirrored records, after a truncation or
    /// recreation.
    pub was_truncated: bool,
}

impl OffsetMap {
    pub(crate) fn add(&mut self, run: Run) {
        let runs = &mut self.runs;
        // Discard all earlier offset mappings if the target offsets go backward, which means that
        // the target log was truncated or recreated.
        if let Some(last) = runs.last().filter(|last| run.downstream < last.downstream_end()) {
            self.was_truncated = run.downstream > 0 && run.upstream >= last.upstream_end();
            runs.clear();
        }
        // If source records were mirrored again, replace their earlier mapping, because the earlier
        // copy may have been aborted.
        runs.truncate(runs.partition_point(|it| it.upstream < run.upstream));
        if let Some(last) = runs.last_mut() {
            last.length = last.length.min(run.upstream - last.upstream);
            if last.extend(run) {
                return;
            }
        }
        runs.push(run);
        if runs.len() > MAX_RUNS {
            // Bound the memory by dropping every second offset range of the older half. Most groups
            // are near the log end, where the mapping stays exact.
            let mut index = 0;
            runs.retain(|_| {
                index += 1;
                index % 2 == 1 || index > MAX_RUNS / 2
            });
        }
    }

    pub(crate) fn downstream_end(&self) -> i64 {
        self.runs.last().map_or(0, |run| run.downstream_end())
    }

    pub(crate) fn locate(&self, upstream: i64) -> Location {
        let (before, after) =
            self.runs.split_at(self.runs.partition_point(|it| it.upstream_end() <= upstream));
        match after.first() {
            None => Location::End(self.downstream_end()),
            Some(run) if run.upstream <= upstream => {
                Location::At(run.downstream + upstream - run.upstream)
            }
            Some(next) => Location::Between(Gap {
                upstream,
                upstream_start: before.last().map_or(0, |run| run.upstream_end()),
                upstream_end: next.upstream,
                downstream_start: before.last().map_or(0, |run| run.downstream_end()),
                downstream_end: next.downstream,
            }),
        }
    }

    /// Translates a source offset to the target offset at which a consumer resumes; `None` for an
    /// offset before all known mirrored ranges.
    pub(crate) fn translate(&self, upstream: i64) -> Option<i64> {
        let run = self.runs[..self.runs.partition_point(|it| it.upstream <= upstream)].last()?;
        Some(run.downstream + (upstream - run.upstream).min(run.length))
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    /// Simulates mirroring a log that has offset gaps, using transactions that commit or abort.
    /// Returns the resulting offset map, and the source and target offset of each committed record.
    fn copy(random: &mut Random, runs: usize, loses_syncs: bool) -> (OffsetMap, Vec<(i64, i64)>) {
        let mut map = OffsetMap::default();
        let mut copied = Vec::new();
        let (mut upstream, mut downstream) = (0, 0);
        for _ in 0..runs {
            upstream += random.below(3) as i64;
            for is_aborted in [true, false].into_iter().skip(usize::from(!random.one_in(5))) {
                let run = Run { upstream, downstream, length: 1 + random.below(6) as i64 };
                if !(loses_syncs && random.one_in(3)) {
                    map.add(run);
                }
                downstream = run.downstream_end() + random.below(2) as i64;
                if !is_aborted {
                    copied.extend(
                        (0..run.length).map(|index| (upstream + index, run.downstream + index)),
                    );
                    upstream = run.upstream_end();
                }
            }
        }
        (map, copied)
    }

    #[test]
    fn with_every_sync_a_consumer_neither_skips_nor_repeats() {
        for seed in seeds(100) {
            let (map, copied) = copy(&mut Random::new(seed), 40, false);
            for offset in 0..copied[copied.len() - 1].0 + 5 {
                let start = map.translate(offset).unwrap_or(0);
                assert!(
                    copied.iter().all(|(up, down)| (*up >= offset) == (*down >= start)),
                    "seed {seed}, offset {offset}"
                );
            }
        }
    }

    #[test]
    fn with_lost_and_discarded_syncs_a_consumer_skips_nothing() {
        for seed in seeds(10) {
            let (map, copied) = copy(&mut Random::new(seed), 5000, true);
            assert!((MAX_RUNS / 2..=MAX_RUNS).contains(&map.runs.len()));
            for offset in 0..copied[copied.len() - 1].0 {
                let (_, first_unread) = copied[copied.partition_point(|(up, _)| *up < offset)];
                assert!(
                    map.translate(offset).unwrap_or(0) <= first_unread,
                    "seed {seed}, offset {offset}"
                );
            }
        }
    }

    #[test]
    fn a_truncated_target_is_reported_until_the_topic_is_copied_again() {
        let mut map = OffsetMap::default();
        for (upstream, downstream, expected) in
            [(0, 0, false), (10, 5, true), (20, 15, true), (0, 0, false)]
        {
            map.add(Run { upstream, downstream, length: 10 });
            assert_eq!(map.was_truncated, expected, "{upstream}");
        }
    }

    #[test]
    fn a_target_that_starts_again_invalidates_earlier_runs() {
        let mut map = OffsetMap::default();
        map.add(Run { upstream: 0, downstream: 0, length: 100 });
        map.add(Run { upstream: 100, downstream: 0, length: 10 });
        assert_eq!([50, 105, 200].map(|offset| map.translate(offset)), [None, Some(5), Some(10)]);
    }
}
