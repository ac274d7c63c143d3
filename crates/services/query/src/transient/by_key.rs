//! Reads one key of a stream through the broker's index, if its topic has key versions.

use headwater_client::shared::{ConsumerRecord, EventStore, KeyHistory, KeyStart};
use headwater_client::{ErrorCode, ErrorKind};
use headwater_sql::{RecordBlock, RecordQueue, Select};

use crate::failure::Result;
use crate::server::Call;
use crate::topics::offsets::Range;

pub(super) fn event_store(call: &Call) -> Result<EventStore> {
    let clients = call.reading_clients();
    Ok(clients.cached(|| clients.config()?.event_store().client_id("headwater-sql").build())?)
}

/// Whether a read by key has failed because the topic has no key versions or has misplaced keys, or
/// because the key is too long.
pub(super) fn needs_scan(error: &headwater_client::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::Api(ErrorCode::InvalidRequest | ErrorCode::PolicyViolation) | ErrorKind::Config
    )
}

/// Returns the records that a scan of the same ranges would find for the key.
pub(super) struct KeyRead<'a> {
    store: EventStore,
    topic: &'a str,
    key: Vec<u8>,
    ranges: &'a [Range],
    first: Option<KeyHistory>,
    next: Option<KeyStart>,
}

impl<'a> KeyRead<'a> {
    /// `None` if the query must scan its topic. A join does, because the records of other keys
    /// advance its stream time.
    pub(super) async fn open(
        call: &Call,
        select: &'a Select,
        ranges: &'a [Range],
    ) -> Result<Option<KeyRead<'a>>> {
        let [input] = &select.inputs[..] else { return Ok(None) };
        let Some(key) = input.bounds.only_key(&input.source) else { return Ok(None) };

        let (store, topic) = (event_store(call)?, &input.source.topic);
        match store.read_page(topic, &key, KeyStart::Version(0)).await {
            Ok(page) => {
                Ok(Some(KeyRead { store, topic, key, ranges, first: Some(page), next: None }))
            }
            Err(error) if needs_scan(&error) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// The next records, which may be none; `None` at the end.
    pub(super) async fn next(&mut self) -> Result<Option<RecordQueue>> {
        let page = match (self.first.take(), self.next) {
            (Some(page), _) => page,
            (None, Some(start)) => self.store.read_page(self.topic, &self.key, start).await?,
            (None, None) => return Ok(None),
        };
        self.next = page.next;

        let mut queue = RecordQueue::default();
        let mut records = page.records.iter().filter(|it| self.is_in_range(it)).peekable();
        while let Some(first) = records.peek() {
            let mut block = RecordBlock::new(self.topic, first.partition);
            while let Some(record) = records.next_if(|_| !block.is_full()) {
                let (key, value) = (record.key.as_deref(), record.value.as_deref());
                block.push(record.offset, record.timestamp, key, value);
                for (name, value) in &record.headers {
                    block.push_header(name.as_bytes(), value.as_deref());
                }
            }
            queue.push(block);
        }
        Ok(Some(queue))
    }

    fn is_in_range(&self, record: &ConsumerRecord) -> bool {
        self.ranges.iter().any(|range| {
            range.partition.partition.0 == record.partition
                && (range.start..range.end).contains(&record.offset)
        })
    }
}
