//! The redrive ledger: the offsets of a dead-letter topic that were already resent, stored in the
//! compacted topic [`LEDGER_TOPIC`].
//!
//! A ledger record's key is `TOPIC_ID/PARTITION/OFFSET` and covers the 4,096 dead-letter offsets
//! starting at OFFSET, which keeps each update small and within the record size limit. Its value
//! lists the redriven ranges, with exclusive ends:
//! `{"version":1,"topic":"orders-dlt","ranges":[[0,500],[502,510]]}`.
//!
//! A recreated, restored or mirrored dead-letter topic has a new id. An exact copy inherits the
//! entries of its origins for the offsets that were copied. Other entries with the same topic name
//! and an older id show the time up to which its dead letters may already have been redriven.

pub(crate) mod copy;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use headwater_client::admin::TopicOrigins;
use headwater_client::shared::{BaseConfig, ConsumerRecord};
use headwater_client::{Error, ErrorKind, Record, Result, Uuid};
use serde::{Deserialize, Serialize};

use crate::about;

/// The topic that records which dead letters have already been redriven.
pub const LEDGER_TOPIC: &str = "_headwater_redrives";
const VERSION: u32 = 1;
const BLOCK_OFFSETS: i64 = 4_096;

/// Identifies one bitmap of redriven offsets in the ledger, by its dead-letter partition and the
/// first offset that it covers.
type BlockId = (i32, i64);

/// A bitmap of the resent dead letters in a fixed range of offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Block([u64; BLOCK_OFFSETS as usize / 64]);

impl Block {
    const EMPTY: Block = Block([0; _]);

    /// The word index and bit mask of an offset in the bitmap.
    fn place(offset: i64) -> (usize, u64) {
        let index = offset.rem_euclid(BLOCK_OFFSETS) as usize;
        (index / 64, 1 << (index % 64))
    }

    fn contains(&self, offset: i64) -> bool {
        let (word, bit) = Self::place(offset);
        self.0[word] & bit != 0
    }

    fn insert(&mut self, offset: i64) {
        let (word, bit) = Self::place(offset);
        self.0[word] |= bit;
    }

    fn offsets(&self, first: i64) -> impl Iterator<Item = i64> {
        (first..first.saturating_add(BLOCK_OFFSETS)).filter(|offset| self.contains(*offset))
    }
}

fn block_of(partition: i32, offset: i64) -> BlockId {
    (partition, offset - offset.rem_euclid(BLOCK_OFFSETS))
}

#[derive(Serialize, Deserialize)]
struct Value {
    version: u32,
    topic: String,
    ranges: Vec<[i64; 2]>,
}

/// The updated bitmaps of redriven dead-letter offsets, which one transaction writes to the ledger
/// topic.
pub(crate) struct Update(BTreeMap<BlockId, Block>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ledger {
    topic: String,
    key_prefix: String,
    blocks: BTreeMap<BlockId, Block>,
    /// The key of an entry in the redrive's progress topic that this Headwater version cannot
    /// parse, if there is one.
    unreadable: Option<String>,
    /// The time of the last redrive from an earlier dead-letter topic that had the same name.
    predecessor_sent_ms: Option<i64>,
}

/// Builds a topic's ledger from its own entries and those of its origins.
struct Loader {
    own: Ledger,
    origins: TopicOrigins,
    inherited: BTreeMap<Uuid, Ledger>,
}

impl Loader {
    fn apply(&mut self, entry: &ConsumerRecord) {
        let key = String::from_utf8_lossy(entry.key.as_deref().unwrap_or_default());
        let origin = key.split_once('/').and_then(|(id, place)| {
            let (id, partition) = (id.parse().ok()?, place.split_once('/')?.0.parse().ok()?);
            self.origins.end_offset(id, partition).map(|_| id)
        });

        if let Some(id) = origin {
            let ledger = self.inherited.entry(id).or_insert_with(|| Ledger::new("", id));
            ledger.replay(&key, entry.value.as_deref());
        } else {
            self.own.replay(&key, entry.value.as_deref());
            self.own.note_predecessor(&key, entry);
        }
    }

    fn ledger(&self) -> Ledger {
        let mut ledger = self.own.clone();
        for (id, origin) in &self.inherited {
            ledger.unreadable = ledger.unreadable.take().or_else(|| origin.unreadable.clone());
            for (&(partition, first), block) in &origin.blocks {
                let end = self.origins.end_offset(*id, partition).unwrap_or(0);
                let copied = block.offsets(first).filter(|offset| *offset < end);
                ledger.apply(ledger.update(copied.map(|offset| (partition, offset))));
            }
        }
        ledger
    }
}

impl Ledger {
    fn new(topic: &str, id: Uuid) -> Self {
        Self {
            topic: topic.to_owned(),
            key_prefix: format!("{id}/"),
            blocks: BTreeMap::new(),
            unreadable: None,
            predecessor_sent_ms: None,
        }
    }

    /// Loads the offsets of a dead-letter topic that were already redriven. [`LEDGER_TOPIC`], which
    /// stores them, is created only if `writes` is true.
    pub async fn load(
        clients: &BaseConfig,
        topic: &str,
        (id, origins): (Uuid, TopicOrigins),
        writes: bool,
    ) -> Result<Self> {
        let loader = Loader { own: Self::new(topic, id), origins, inherited: BTreeMap::new() };
        let shared = Arc::new(Mutex::new(loader));
        let state = Arc::clone(&shared);
        let apply = move |record: ConsumerRecord| {
            state.lock().unwrap_or_else(PoisonError::into_inner).apply(&record);
        };
        let builder = clients.topic_log(LEDGER_TOPIC).set("fetch.max.wait.ms", 50);
        let log = if writes { builder.open(apply).await } else { builder.open_lazily(apply).await };
        log.map_err(about(format!(
            "Topic {LEDGER_TOPIC}, which records the letters that were sent"
        )))?
        .close()
        .await;
        let ledger = shared.lock().unwrap_or_else(PoisonError::into_inner).ledger();
        match &ledger.unreadable {
            None => Ok(ledger),
            Some(key) => Err(Error::new(
                ErrorKind::IllegalState,
                format!(
                    "The entry {key} of {LEDGER_TOPIC} is damaged or from a newer version of \
                     Headwater, so it is unknown which letters were sent."
                ),
            )),
        }
    }

    fn note_predecessor(&mut self, key: &str, entry: &ConsumerRecord) {
        let has_name = |value| {
            serde_json::from_slice::<Value>(value).is_ok_and(|value| value.topic == self.topic)
        };
        if !key.starts_with(&self.key_prefix) && entry.value.as_deref().is_some_and(has_name) {
            self.predecessor_sent_ms = self.predecessor_sent_ms.max(Some(entry.timestamp));
        }
    }

    /// Whether a dead letter may already have been resent before its topic was recreated, as by a
    /// restore from a backup. This is decided by its timestamp, which a restore preserves.
    pub fn may_have_sent(&self, letter: &ConsumerRecord) -> bool {
        self.predecessor_sent_ms.is_some_and(|sent_ms| letter.timestamp <= sent_ms)
    }

    fn replay(&mut self, key: &str, value: Option<&[u8]>) {
        let Some(place) = key.strip_prefix(&self.key_prefix) else { return };
        if self.try_replay(place, value).is_none() {
            self.unreadable = Some(key.to_owned());
        } else if self.unreadable.as_deref() == Some(key) {
            self.unreadable = None;
        }
    }

    fn try_replay(&mut self, place: &str, value: Option<&[u8]>) -> Option<()> {
        let (partition, first) = place.split_once('/')?;
        let id: BlockId =
            (partition.parse().ok()?, first.parse().ok().filter(|first| *first >= 0)?);
        let Some(value) = value else {
            self.blocks.remove(&id);
            return Some(());
        };
        let value =
            serde_json::from_slice::<Value>(value).ok().filter(|it| it.version == VERSION)?;
        let mut block = Block::EMPTY;
        for offset in value.ranges.into_iter().flat_map(|[start, end]| start..end) {
            (offset >= 0 && block_of(id.0, offset) == id).then(|| block.insert(offset))?;
        }
        self.blocks.insert(id, block);
        Some(())
    }

    pub fn contains(&self, partition: i32, offset: i64) -> bool {
        self.blocks.get(&block_of(partition, offset)).is_some_and(|block| block.contains(offset))
    }

    /// The number of dead letters in this offset range of the partition that were already redriven.
    pub fn count(&self, partition: i32, offsets: &Range<i64>) -> u64 {
        let blocks = self
            .blocks
            .range(block_of(partition, offsets.start)..)
            .take_while(|(id, _)| id.0 == partition);
        blocks
            .flat_map(|((_, first), block)| block.offsets(*first))
            .filter(|it| offsets.contains(it))
            .count() as u64
    }

    /// Builds the update that marks these dead letters, given by partition and offset, as resent in
    /// the redrive's stored progress.
    pub fn update(&self, letters: impl Iterator<Item = (i32, i64)>) -> Update {
        let mut blocks = BTreeMap::new();
        for (partition, offset) in letters {
            let current = |id: &BlockId| self.blocks.get(id).cloned().unwrap_or(Block::EMPTY);
            blocks.entry(block_of(partition, offset)).or_insert_with_key(current).insert(offset);
        }
        Update(blocks)
    }

    /// Encodes an update of the redriven dead-letter offsets as records for the ledger topic, which
    /// tracks them.
    pub fn records(&self, update: &Update) -> Vec<Record> {
        let record = |(id, block): (&BlockId, &Block)| {
            let mut ranges: Vec<[i64; 2]> = Vec::new();
            for offset in block.offsets(id.1) {
                match ranges.last_mut() {
                    Some([_, end]) if *end == offset => *end += 1,
                    _ => ranges.push([offset, offset + 1]),
                }
            }
            let value = Value { version: VERSION, topic: self.topic.clone(), ranges };
            Record {
                value: Some(serde_json::to_vec(&value).expect("it has no map")),
                ..self.tombstone(*id)
            }
        };
        update.0.iter().map(record).collect()
    }

    /// Applies a committed update to the in-memory ledger.
    pub fn apply(&mut self, update: Update) {
        self.blocks.extend(update.0);
    }

    /// Creates tombstones for the redrive progress records that cover only dead letters below the
    /// partition's log start offset.
    pub fn expired(&self, partition: i32, log_start_offset: i64) -> impl Iterator<Item = Record> {
        self.blocks
            .range((partition, 0)..block_of(partition, log_start_offset))
            .map(|(id, _)| self.tombstone(*id))
    }

    fn tombstone(&self, (partition, first): BlockId) -> Record {
        let key = format!("{}{partition}/{first}", self.key_prefix);
        Record { topic: LEDGER_TOPIC.to_owned(), ..Record::default() }.with_key(key)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use headwater_testkit::{Random, seeds};

    use super::*;

    fn replay(ledger: &mut Ledger, record: &Record) {
        ledger.replay(
            &String::from_utf8_lossy(record.key.as_deref().unwrap_or_default()),
            record.value.as_deref(),
        );
    }

    #[test]
    fn replaying_the_records_gives_the_offsets_that_were_added() {
        for seed in seeds(10) {
            let mut random = Random::new(seed);
            let mut expected = BTreeSet::new();
            let mut writer = Ledger::new("t", Uuid::ZERO);
            let mut reader = Ledger::new("t", Uuid::ZERO);
            for _ in 0..8 {
                let partition = random.below(2) as i32;
                let start = random.below(9_000) as i64;
                let letters: Vec<_> = (start..start + 900)
                    .filter(|_| !random.one_in(5))
                    .map(|it| (partition, it))
                    .collect();
                let update = writer.update(letters.iter().copied());
                writer.records(&update).iter().for_each(|record| replay(&mut reader, record));
                writer.apply(update);
                expected.extend(letters);
            }
            assert_eq!(reader, writer, "seed {seed}");
            assert!(
                (0..10_000).all(|it| reader.contains(1, it) == expected.contains(&(1, it))),
                "seed {seed}"
            );
            assert_eq!(
                reader.count(0, &(100..5_000)),
                expected.range((0, 100)..(0, 5_000)).count() as u64
            );

            writer.expired(0, 5_000).for_each(|record| replay(&mut reader, &record));
            assert_eq!(
                reader.count(0, &(0..10_000)),
                expected.range((0, BLOCK_OFFSETS)..(1, 0)).count() as u64
            );
        }
    }

    #[test]
    fn the_format_of_version_1_is_read_and_written() {
        let (mut ledger, stored) =
            (Ledger::new("orders-dlt", Uuid::ZERO), include_str!("../testdata/ledger-1.txt"));
        for (key, value) in stored.lines().filter_map(|line| line.split_once(' ')) {
            ledger.replay(key, Some(value.as_bytes()));
        }
        let sent: Vec<i64> = (0..5_000).filter(|offset| ledger.contains(2, *offset)).collect();
        assert_eq!(sent, [0, 1, 4_095, 4_096]);
        let records = ledger.records(&Update(ledger.blocks.clone()));
        let line = |it: Record| [it.key, Some(b" ".into()), it.value, Some(b"\n".into())];
        assert_eq!(
            records.into_iter().flat_map(line).flatten().flatten().collect::<Vec<u8>>(),
            stored.as_bytes()
        );
    }

    #[test]
    fn an_entry_that_cannot_be_read_is_noticed_only_for_its_own_topic() {
        for value in [
            "{",
            r#"{"version":2,"topic":"t","ranges":[]}"#,
            r#"{"version":1,"topic":"t","ranges":[[0,4097]]}"#,
        ] {
            let mut ledger = Ledger::new("t", Uuid::ZERO);
            let key = format!("{}/0/0", Uuid::ZERO);
            ledger.replay("another/0/0", Some(value.as_bytes()));
            assert_eq!(ledger.unreadable, None);
            ledger.replay(&key, Some(value.as_bytes()));
            assert_eq!(ledger.unreadable.as_ref(), Some(&key), "{value}");
            ledger.replay(&key, None);
            assert_eq!(ledger.unreadable, None);
        }
    }
}
