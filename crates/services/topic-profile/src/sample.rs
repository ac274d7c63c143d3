//! Reads a sample of a topic's keys.

use std::time::Duration;

use headwater_client::{Consumer, Result};
use headwater_keys::KeySample;

use crate::ranges::{RangeReader, Ranges, whole_ranges};

/// How long a write waits for its sample.
pub const SAMPLE_TIMEOUT: Duration = Duration::from_secs(10);
const SAMPLED_PARTITIONS: usize = 16;
/// The number of offsets that are read at one end of a partition.
const SAMPLED_OFFSETS: i64 = 100;
/// The most bytes that a write reads at each end of a topic.
const MAX_SAMPLED_BYTES: usize = 16 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SampledEnds {
    /// Shows how the producers write now, and also before unless that is by murmur2. Partitions
    /// without a leader are left out.
    Newest,
    /// Like `Newest`, but always with the oldest records. For topics without remote storage.
    NewestAndOldest,
    /// Always shows whether they wrote differently before, and may read remote storage for that.
    Both,
}

pub async fn sample_keys(consumer: &Consumer, topic: &str, ends: SampledEnds) -> Result<KeySample> {
    let partitions = consumer.partitions_for(topic).await?.partitions;
    let wanted = partitions.iter().filter(|it| ends == SampledEnds::Both || it.leader.is_some());
    let whole = whole_ranges(consumer, topic, &Vec::from_iter(wanted.map(|it| it.index))).await?;

    let (mut oldest, mut newest) = (Ranges::new(), Ranges::new());
    for (index, range) in whole.into_iter().filter(|it| !it.1.is_empty()).take(SAMPLED_PARTITIONS) {
        let newest_start = range.start.max(range.end - SAMPLED_OFFSETS);
        newest.insert(index, newest_start..range.end);
        oldest.insert(index, range.start..newest_start.min(range.start + SAMPLED_OFFSETS));
    }

    let mut sample = KeySample::new(partitions.len() as i32);
    for ranges in [newest, oldest] {
        let mut bytes = 0;
        let mut reader = RangeReader::new(consumer, topic, ranges)?;
        while (ends == SampledEnds::Both || bytes < MAX_SAMPLED_BYTES) && reader.advance().await? {
            for record in reader.records() {
                bytes += record.value().map_or(0, <[u8]>::len);
                if let Some(key) = record.key() {
                    bytes += key.len();
                    sample.add(key, record.partition);
                }
            }
        }

        // Before a write departs from murmur2, the oldest records must not show a second client.
        if ends == SampledEnds::Newest && !sample.has_other_partitioner() {
            break;
        }
    }
    Ok(sample)
}
