//! Keeps restored records of different ages in different batches and appends. A broker rolls a
//! segment only between appends, and retention deletes only whole segments.

use headwater_records::batches;
use headwater_records::copy::Chunk;

/// Divides record timestamps into periods. The default is a single period.
#[derive(Clone, Copy, Default)]
pub(super) struct Periods {
    length_ms: Option<i64>,
    /// Later timestamps count as this one, which bounds the number of periods.
    last_ms: i64,
}

impl Periods {
    pub(super) fn new(length_ms: Option<i64>, last_ms: i64) -> Self {
        Self { length_ms, last_ms }
    }

    /// Whether a timestamp is in a later period than all before it. `latest` is the latest period
    /// so far.
    pub(super) fn begins(self, timestamp: i64, latest: &mut Option<i64>) -> bool {
        let Some(length_ms) = self.length_ms.filter(|_| timestamp >= 0) else { return false };
        let period = Some(timestamp.min(self.last_ms) / length_ms);
        let is_later = latest.is_some() && period > *latest;
        *latest = period.max(*latest);
        is_later
    }

    /// Splits a chunk before each batch that begins a period.
    pub(super) fn split(self, chunk: Chunk) -> Vec<Chunk> {
        let mut starts = vec![(chunk.offsets.start, 0)];
        let mut position = 0;
        let mut latest = None;
        for batch in batches(&chunk.bytes).flatten() {
            if self.begins(batch.max_timestamp, &mut latest) {
                starts.push((batch.base_offset.0, position));
            }
            position += batch.size();
        }
        if starts.len() == 1 {
            return vec![chunk];
        }

        starts.push((chunk.offsets.end, chunk.bytes.len()));
        let parts = starts.iter().zip(&starts[1..]).map(|(&(first, from), &(end, to))| Chunk {
            offsets: first..end,
            bytes: chunk.bytes[from..to].to_vec(),
        });
        parts.collect()
    }
}
