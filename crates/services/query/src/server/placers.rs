//! Keeps what an INSERT has found out about a topic's keys for the next one.
//!
//! The sample is valid as long as the topic has only got the records of those statements, which its
//! end offsets show. After any other record it is taken again, and a search for keys continues where
//! the last one has ended.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use headwater_client::Consumer;
use headwater_topic_profile::{Compaction, KeyPlacer, PlacedKeys, SEARCH_TIME, place_keys};

use super::topic_ends::TopicEnds;
use crate::mutex::lock;

const MAX_TOPICS: usize = 64;
/// The most keys of all topics together, apart from the one that was used last.
const MAX_KEYS: usize = 2_000_000;
/// After this time without an INSERT, a topic makes room for others.
const MAX_IDLE_TIME: Duration = Duration::from_secs(600);

/// A placer, and the state of its topic from before it has read anything.
pub(crate) struct Kept {
    ends: TopicEnds,
    compaction: Compaction,
    placer: KeyPlacer,
}

/// An INSERT holds the lock while it reads, so that concurrent ones need not read too.
type Slot = Arc<tokio::sync::Mutex<Option<Kept>>>;

/// By topic, with the time of the last use. Only a caller who may read the topic must use a slot.
#[derive(Default)]
pub(crate) struct Placers(Mutex<BTreeMap<String, (Instant, Slot)>>);

impl Placers {
    pub(crate) fn slot(&self, topic: &str) -> Slot {
        let mut slots = lock(&self.0);
        let own = slots.remove(topic).map(|(_, slot)| slot).unwrap_or_default();

        let mut others = Vec::from_iter(std::mem::take(&mut *slots));
        others.sort_by_key(|(_, (used_at, _))| std::cmp::Reverse(*used_at));
        let mut key_count = 0;
        for (topic, (used_at, slot)) in others.into_iter().take(MAX_TOPICS - 1) {
            let count = slot.try_lock().ok().and_then(|it| Some(it.as_ref()?.placer.key_count()));
            key_count += count.unwrap_or(0);
            if key_count <= MAX_KEYS && used_at.elapsed() < MAX_IDLE_TIME {
                slots.insert(topic, (used_at, slot));
            }
        }

        slots.insert(topic.to_owned(), (Instant::now(), Arc::clone(&own)));
        own
    }

    /// Notes the records of an INSERT in the order of their offsets, each with its key, partition and
    /// offset. One that is not noted counts as another producer's.
    pub(crate) fn note_written<'a>(
        &self,
        topic: &str,
        records: impl IntoIterator<Item = (Option<&'a [u8]>, i32, i64)>,
    ) {
        let Some(slot) = lock(&self.0).get(topic).map(|(_, slot)| Arc::clone(slot)) else { return };
        let Ok(mut kept) = slot.try_lock() else { return };
        let Some(Kept { ends, placer, .. }) = &mut *kept else { return };

        for (key, partition, offset) in records {
            if let Some(end) = ends.offsets.get_mut(&partition).filter(|end| **end == offset) {
                *end += 1;
                key.into_iter().for_each(|key| placer.note_written(key, partition, offset));
            }
        }
    }
}

impl Kept {
    fn is_current(&self, ends: &TopicEnds, compaction: Compaction) -> bool {
        self.ends == *ends && self.compaction == compaction
    }

    /// The partitions of the keys, if they follow from what has been read.
    pub(crate) fn place(
        &self,
        (ends, compaction): (&TopicEnds, Compaction),
        keys: &[Vec<u8>],
    ) -> Option<PlacedKeys> {
        let is_known = self.is_current(ends, compaction)
            && !self.placer.is_full()
            && self.placer.unsearched(keys).is_empty();
        is_known.then(|| self.placer.place_all(keys))
    }

    /// Reads what `earlier` lacks for these keys, and places them.
    pub(crate) async fn read(
        earlier: Option<Kept>,
        (consumer, topic): (&Consumer, &str),
        (ends, compaction): (TopicEnds, Compaction),
        keys: &[Vec<u8>],
    ) -> headwater_client::Result<(Kept, PlacedKeys)> {
        let began = Instant::now();
        let mut placer = match earlier.filter(|it| it.ends.topic_id == ends.topic_id) {
            Some(kept) if kept.is_current(&ends, compaction) || kept.placer.is_full() => {
                kept.placer
            }
            earlier => {
                let mut placer = KeyPlacer::open(consumer, topic, compaction).await?;
                earlier.into_iter().for_each(|it| placer.continue_from(it.placer));
                placer
            }
        };

        if !placer.is_full() && !placer.unsearched(keys).is_empty() {
            placer.search_all(consumer, keys, SEARCH_TIME).await;
        }
        let placed = match placer.is_full() {
            true => {
                let time_left = SEARCH_TIME.saturating_sub(began.elapsed());
                place_keys(consumer, topic, compaction, keys, time_left).await?
            }
            false => placer.place_all(keys),
        };
        Ok((Kept { ends, compaction, placer }, placed))
    }
}
