//! Chooses the partitions of manually written keys.
//!
//! A sample shows the partitioner of a topic's producers, but not where another client has put a
//! certain key. On a compacted topic, a second partition would keep a second value of that key
//! forever. So unless the sample shows only murmur2, the key's candidate partitions are searched.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use headwater_client::{Consumer, Result};
use headwater_keys::{Doubt, KeyLocations, KeySample, Placement};

use crate::ranges::{RangeReader, whole_ranges};
use crate::sample::{SampledEnds, sample_keys};

/// How long one command or statement searches for its keys in total.
pub const SEARCH_TIME: Duration = Duration::from_secs(6);
/// The most keys that a search keeps in memory.
const MAX_KEYS: usize = 2_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compaction {
    On,
    Off,
    /// The user may not read the topic's settings.
    Unknown,
}

impl Compaction {
    /// From the topic's `cleanup.policy`.
    pub fn of(policy: Option<&str>) -> Self {
        match policy {
            Some(policy) if policy.contains("compact") => Self::On,
            Some(_) => Self::Off,
            None => Self::Unknown,
        }
    }
}

pub struct KeyPlacer {
    topic: String,
    sample: KeySample,
    /// `None` if the topic needs no search.
    locations: Option<KeyLocations>,
    /// The partitions that have been searched, and whether to their ends.
    searched: BTreeMap<i32, bool>,
    /// By partition, the offset at which a further search continues.
    positions: BTreeMap<i32, i64>,
    time_left: Duration,
}

impl KeyPlacer {
    /// Samples the topic.
    pub async fn open(consumer: &Consumer, topic: &str, compaction: Compaction) -> Result<Self> {
        let ends = match compaction {
            Compaction::On => SampledEnds::NewestAndOldest,
            Compaction::Off | Compaction::Unknown => SampledEnds::Newest,
        };
        let sample = sample_keys(consumer, topic, ends).await?;

        let needs_search = compaction != Compaction::Off && sample.may_have_keys_elsewhere();
        Ok(Self {
            topic: topic.to_owned(),
            locations: needs_search.then(|| KeyLocations::of_all_keys(sample.partition_count())),
            sample,
            searched: BTreeMap::new(),
            positions: BTreeMap::new(),
            time_left: SEARCH_TIME,
        })
    }

    /// Takes over what an earlier placer of the same topic has found, so that a search reads only the
    /// later records.
    pub fn continue_from(&mut self, earlier: KeyPlacer) {
        if self.locations.is_some()
            && earlier.locations.is_some()
            && self.sample.partition_count() == earlier.sample.partition_count()
        {
            (self.locations, self.positions) = (earlier.locations, earlier.positions);
        }
    }

    /// The number of keys that it has in memory.
    pub fn key_count(&self) -> usize {
        self.sample.distinct_keys() + self.locations.as_ref().map_or(0, KeyLocations::key_count)
    }

    /// Whether the topic has more keys than a search can keep. [`place_keys`] has no such limit.
    pub fn is_full(&self) -> bool {
        self.locations.as_ref().is_some_and(|it| it.key_count() >= MAX_KEYS)
    }

    /// Notes a record with a value that the caller has written, so that no search needs to read it.
    pub fn note_written(&mut self, key: &[u8], partition: i32, offset: i64) {
        let position = self.positions.get_mut(&partition).filter(|it| **it == offset);
        if let Some((position, locations)) = position.zip(self.locations.as_mut()) {
            locations.add(key, partition, true);
            *position += 1;
        }
    }

    /// The candidate partitions of the keys that have not been read to their ends.
    pub fn unsearched(&self, keys: &[Vec<u8>]) -> BTreeSet<i32> {
        let of_key = |key: &Vec<u8>| self.locations.as_ref().map(|it| it.candidates(key));
        let candidates = keys.iter().filter_map(of_key).flatten();
        candidates.filter(|it| self.searched.get(it) != Some(&true)).collect()
    }

    /// Reads the [`Self::unsearched`] partitions. A failure leaves the search incomplete, which the
    /// placements report.
    pub async fn search_all(&mut self, consumer: &Consumer, keys: &[Vec<u8>], time: Duration) {
        self.time_left = time;
        _ = self.read(consumer, self.unsearched(keys)).await;
    }

    pub fn place_all(&self, keys: &[Vec<u8>]) -> PlacedKeys {
        let (mut placed, count) = (PlacedKeys::default(), self.sample.partition_count());
        for Placement { partition, doubt } in keys.iter().map(|key| self.place(key, count)) {
            placed.partitions.push(partition);
            placed.doubts.extend(doubt);
        }
        placed
    }

    pub fn sample(&self) -> &KeySample {
        &self.sample
    }

    /// Whether [`Self::search`] must be called before [`Self::place`].
    pub fn needs_search(&self, key: &[u8]) -> bool {
        let has_unread = self.searched.len() < self.sample.partition_count() as usize;
        self.locations.as_ref().filter(|_| has_unread).is_some_and(|locations| {
            locations.candidates(key).iter().any(|it| !self.searched.contains_key(it))
        })
    }

    /// Reads the candidate partitions of the first key, and for a later key all others, so that no
    /// partition is read twice. If the call fails or is cancelled, the search counts as incomplete.
    pub async fn search(&mut self, consumer: &Consumer, key: &[u8]) -> Result<()> {
        let Some(locations) = &self.locations else { return Ok(()) };

        let partitions = if self.searched.is_empty() {
            BTreeSet::from(locations.candidates(key))
        } else {
            (0..self.sample.partition_count())
                .filter(|it| !self.searched.contains_key(it))
                .collect()
        };
        self.read(consumer, partitions).await
    }

    async fn read(&mut self, consumer: &Consumer, partitions: BTreeSet<i32>) -> Result<()> {
        let Some(locations) = &mut self.locations else { return Ok(()) };
        self.searched.extend(partitions.iter().map(|partition| (*partition, false)));
        let deadline = Instant::now() + std::mem::take(&mut self.time_left);

        let described = consumer.partitions_for(&self.topic).await?.partitions;
        let online = described.iter().filter(|it| it.leader.is_some()).map(|it| it.index);
        let online = Vec::from_iter(online.filter(|index| partitions.contains(index)));
        let mut ranges = whole_ranges(consumer, &self.topic, &online).await?;
        for (index, range) in &mut ranges {
            let position = self.positions.entry(*index).or_default();
            // A log that has become shorter is read again.
            *position =
                if *position > range.end { range.start } else { range.start.max(*position) };
            range.start = *position;
        }

        let mut reader = RangeReader::new(consumer, &self.topic, ranges)?;
        while locations.key_count() < MAX_KEYS && reader.advance_until(deadline).await? {
            for record in reader.records() {
                if let Some(key) = record.key() {
                    locations.add(key, record.partition, record.value().is_some());
                }
            }
        }

        self.positions.extend(online.iter().filter_map(|it| Some((*it, reader.position(*it)?))));
        self.searched.extend(online.into_iter().map(|index| (index, reader.has_read(index))));
        self.time_left = deadline.saturating_duration_since(Instant::now());
        Ok(())
    }

    /// The partition of a key among `count`, which is higher than the sample's if the topic has
    /// grown since.
    pub fn place(&self, key: &[u8], count: i32) -> Placement {
        match self.locations.as_ref().filter(|_| count == self.sample.partition_count()) {
            Some(locations) => {
                let is_read = |partition: &i32| self.searched.get(partition) == Some(&true);
                let is_complete = locations.candidates(key).iter().all(is_read);
                self.sample.place_after_search(key, locations, is_complete)
            }
            None => self.sample.place(key, count),
        }
    }
}

#[derive(Debug, Default)]
pub struct PlacedKeys {
    /// The partition of each key.
    pub partitions: Vec<i32>,
    pub doubts: BTreeSet<Doubt>,
}

/// Places keys that are all known in advance, so that memory does not depend on the topic's size.
pub async fn place_keys(
    consumer: &Consumer,
    topic: &str,
    compaction: Compaction,
    keys: &[Vec<u8>],
    search_time: Duration,
) -> Result<PlacedKeys> {
    let mut placer = KeyPlacer::open(consumer, topic, compaction).await?;
    let count = placer.sample.partition_count();

    if let Some(locations) = &mut placer.locations {
        *locations = KeyLocations::of_keys(count, keys);
        placer.search_all(consumer, keys, search_time).await;
    }
    Ok(placer.place_all(keys))
}
