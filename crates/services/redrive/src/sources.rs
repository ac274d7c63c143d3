//! Reads and caches the original records that dead letters refer to. A partition's dead letters are
//! mostly in offset order, so one poll finds the records for many of them.

use std::collections::VecDeque;
use std::ops::Range;

use headwater_client::Result;
use headwater_client::shared::{BaseConfig, ConsumerRecord};

use crate::reader::Reader;

/// The maximum number of cached ranges of records from the original topics. The newest range is
/// never evicted, however large it is.
const MAX_WINDOWS: usize = 256;
const MAX_BYTES: usize = 16 << 20;

/// The cached committed records of one offset range of a source partition.
struct Window {
    topic: String,
    partition: i32,
    offsets: Range<i64>,
    records: Vec<ConsumerRecord>,
    bytes: usize,
}

pub(crate) struct Sources {
    reader: Reader,
    /// Cached offset ranges of the original records that dead letters refer to, newest first.
    windows: VecDeque<Window>,
}

pub(crate) fn size(
    key: &Option<Vec<u8>>,
    value: &Option<Vec<u8>>,
    headers: &[(String, Option<Vec<u8>>)],
) -> usize {
    let len = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
    let headers: usize = headers.iter().map(|(name, value)| name.len() + len(value)).sum();
    size_of::<ConsumerRecord>() + len(key) + len(value) + headers
}

impl Sources {
    pub fn new(clients: &BaseConfig) -> Result<Self> {
        Ok(Self { reader: Reader::new(clients)?, windows: VecDeque::new() })
    }

    /// Reads the source record at an offset; `None` if retention or compaction has removed it, or
    /// if it was never committed.
    pub async fn read(
        &mut self,
        topic: &str,
        partition: i32,
        offset: i64,
    ) -> Result<Option<ConsumerRecord>> {
        let has_offset = |it: &Window| {
            it.partition == partition && it.offsets.contains(&offset) && it.topic == topic
        };
        let index = match self.windows.iter().position(has_offset) {
            Some(index) => index,
            None => {
                let window = self.fetch(topic, partition, offset).await?;
                let mut bytes = window.bytes;
                let fits = |it: &&Window| {
                    bytes += it.bytes;
                    bytes <= MAX_BYTES
                };
                let kept = self.windows.iter().take(MAX_WINDOWS - 1).take_while(fits).count();
                self.windows.truncate(kept);
                self.windows.push_front(window);
                0
            }
        };
        let records = &self.windows[index].records;
        Ok(records.binary_search_by_key(&offset, |it| it.offset).ok().map(|at| records[at].clone()))
    }

    async fn fetch(&mut self, topic: &str, partition: i32, offset: i64) -> Result<Window> {
        let available = self.reader.available(topic, partition..partition + 1).await?;
        let Range { start, end } = available.into_values().next().unwrap_or_default();
        let mut records = Vec::new();
        let offsets = if offset < start {
            0..start
        } else if offset >= end {
            end..i64::MAX
        } else {
            self.reader.start(topic, [(partition, offset..end)].into()).await?;
            while self.reader.positions()[&partition] == offset {
                records = self.reader.poll().await?;
            }
            self.reader.stop().await?;
            offset..self.reader.positions()[&partition]
        };
        let bytes = records.iter().map(|it| size(&it.key, &it.value, &it.headers)).sum();
        Ok(Window { topic: topic.to_owned(), partition, offsets, records, bytes })
    }
}
