//! Reads the batch headers and transaction markers of a partition, which a consumer does not see.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use headwater_client::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_client::{Admin, ErrorCode, Runtime, Target, TopicPartition, Uuid};
use headwater_protocol::Records;
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchView, Scratch, batches};

use crate::error::{Error, Result};

const FETCH_BYTES: i32 = 4 * 1024 * 1024;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
const MAX_MARKER_BYTES: usize = 1024;

/// The transactions in a range of offsets that are not committed at its end.
#[derive(Debug, Default)]
pub(super) struct Uncommitted {
    /// First offsets, by producer id.
    open: BTreeMap<i64, i64>,
    /// The offsets of abort markers, by producer id and first offset.
    aborted: BTreeMap<(i64, i64), i64>,
}

impl Uncommitted {
    /// The first offset of the oldest open transaction.
    pub(super) fn first_open(&self) -> Option<i64> {
        self.open.values().copied().min()
    }

    pub(super) fn contains(&self, producer_id: i64, offset: i64) -> bool {
        let last_aborted = self.aborted.range((producer_id, 0)..=(producer_id, offset)).next_back();
        self.open.get(&producer_id).is_some_and(|first| *first <= offset)
            || last_aborted.is_some_and(|(_, marker)| offset < *marker)
    }

    fn add(&mut self, batch: &BatchView<'_>) {
        let producer_id = batch.producer_id.0;
        if !batch.is_control() {
            self.open.entry(producer_id).or_insert(batch.base_offset.0);
        } else if let Some(first) = self.open.remove(&producer_id)
            && marker(batch).is_some_and(|marker| !marker.commit)
        {
            self.aborted.insert((producer_id, first), batch.base_offset.0);
        }
    }
}

fn marker(batch: &BatchView<'_>) -> Option<TransactionMarker> {
    let mut space = Vec::new();
    let mut scratch = Scratch::default();
    let record = batch.records(&mut scratch, &mut space, MAX_MARKER_BYTES).ok()?.next()?.ok()?;
    TransactionMarker::parse(record.key?, record.value?)
}

pub(super) struct Scan<'a> {
    pub runtime: &'a Runtime,
    pub admin: &'a Admin,
    pub name: &'a TopicPartition,
    pub topic_id: Uuid,
}

impl Scan<'_> {
    pub(super) async fn uncommitted(&self, offsets: Range<i64>) -> Result<Uncommitted> {
        let mut uncommitted = Uncommitted::default();
        let visit = |batch: &BatchView<'_>| {
            if batch.is_transactional() && batch.record_count > 0 {
                uncommitted.add(batch);
            }
            ControlFlow::Continue(())
        };
        self.for_each(offsets, visit).await?;
        Ok(uncommitted)
    }

    /// Whether the log still has a record or marker at each of these offsets.
    pub(super) async fn is_contiguous(&self, offsets: Range<i64>) -> Result<bool> {
        let mut next = offsets.start;
        let visit = |batch: &BatchView<'_>| {
            if batch.base_offset.0 > next || batch.record_count <= batch.last_offset_delta {
                return ControlFlow::Break(());
            }
            next = batch.next_offset().0;
            ControlFlow::Continue(())
        };
        self.for_each(offsets.clone(), visit).await?;
        Ok(next >= offsets.end)
    }

    async fn for_each(
        &self,
        mut offsets: Range<i64>,
        mut visit: impl FnMut(&BatchView<'_>) -> ControlFlow<()>,
    ) -> Result<()> {
        while !offsets.is_empty() {
            let first = offsets.start;
            let bytes = self.fetch(first).await?;
            // The response can end inside a batch.
            for batch in batches(&bytes).map_while(std::result::Result::ok) {
                if batch.base_offset.0 >= offsets.end || visit(&batch).is_break() {
                    return Ok(());
                }
                offsets.start = batch.next_offset().0;
            }
            if offsets.start <= first {
                return Err(Error::Refused(format!("the batch at offset {first} is invalid.")));
            }
        }
        Ok(())
    }

    async fn fetch(&self, fetch_offset: i64) -> Result<Vec<u8>> {
        let TopicPartition { topic, partition } = self.name;
        let partitions = vec![FetchPartition {
            partition: partition.0,
            fetch_offset,
            partition_max_bytes: FETCH_BYTES,
            ..FetchPartition::default()
        }];
        let topics = vec![FetchTopic { topic: topic.clone(), topic_id: self.topic_id, partitions }];
        let request = FetchRequest { max_bytes: FETCH_BYTES, topics, ..FetchRequest::default() };
        let leader = Target::Leader(topic.clone(), partition.0);
        let deadline = self.runtime.now() + REQUEST_TIMEOUT;
        while self.runtime.now() < deadline {
            let data = match self.admin.call_once(&leader, &request, REQUEST_TIMEOUT).await {
                Err(error) if error.retriable() => None,
                response => response?.responses.into_iter().flat_map(|topic| topic.partitions).next(),
            };
            match data.map(|data| (ErrorCode::from_code(data.error_code), data.records)) {
                Some((ErrorCode::None, Records::Bytes(bytes))) if !bytes.is_empty() => return Ok(bytes),
                Some((code, _)) if code.is_error() && !code.is_retriable() => {
                    return Err(Error::Refused(code.message().to_owned()));
                }
                // The leader has changed, or the fetch is throttled.
                _ => self.runtime.sleep(RETRY_INTERVAL).await,
            }
        }
        Err(Error::Refused(format!("its leader does not return offset {fetch_offset}.")))
    }
}
