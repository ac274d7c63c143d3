//! A read by key, which is a special Fetch request.

use std::sync::Arc;

use headwater_base::key_versions::{
    KeyStart, MAX_READ_KEY_BYTES, MISPLACED_KEYS, READ_ISOLATION, encode_key,
};
use headwater_base::{ErrorCode, TopicPartition};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_records::Scratch;

use super::client::{Client, no_key_versions};
use crate::consumer::Batch;
use crate::error::{Error, ErrorKind, Result, check};
use crate::machine::decode::BatchReader;
use crate::shared::records::ConsumerRecord;

const PAGE_BYTES: i32 = 1 << 20;

/// The version and the records of one key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct KeyHistory<R = Vec<ConsumerRecord>> {
    /// The version of the key's last record; 0 if there is none. Unless `next` is set, it is the
    /// expected version of an append that is based on these records.
    pub version: u64,
    /// The records, oldest first.
    pub records: R,
    /// The start of the next page, if the key has more records.
    pub next: Option<KeyStart>,
}

impl Client {
    pub(super) async fn read(
        &self,
        topic: &str,
        key: &[u8],
        start: KeyStart,
    ) -> Result<KeyHistory<Batch>> {
        if key.len() > MAX_READ_KEY_BYTES {
            let message =
                format!("A read by key needs a key of at most {MAX_READ_KEY_BYTES} bytes.");
            return Err(Error::new(ErrorKind::Config, message));
        }
        let _call = self.calls.acquire(1).await;
        let deadline = self.deadline();
        let place = self.partition_of(topic, key, deadline).await?;

        let (log_start_offset, fetch_offset) = start.to_fields();
        let request = || {
            let partitions = vec![FetchPartition {
                partition: place.partition.0,
                current_leader_epoch: self.cluster.known_leader_epoch(&place),
                fetch_offset,
                log_start_offset,
                partition_max_bytes: PAGE_BYTES,
                ..FetchPartition::default()
            }];
            FetchRequest {
                replica_id: -1,
                max_wait_ms: self.commit_timeout_ms(),
                isolation_level: READ_ISOLATION,
                rack_id: encode_key(key),
                topics: vec![FetchTopic {
                    topic: topic.to_owned(),
                    partitions,
                    ..Default::default()
                }],
                ..FetchRequest::default()
            }
        };
        let attempt =
            async || self.ask_leader(&place, deadline, request, |it| history(&place, it)).await;
        self.cluster.attempts("readKey", deadline, attempt).await
    }
}

fn history(place: &TopicPartition, response: FetchResponse) -> Result<KeyHistory<Batch>> {
    let data = response.responses.into_iter().flat_map(|topic| topic.partitions).next();
    let code = data.as_ref().map_or(response.error_code, |data| data.error_code);
    match ErrorCode::from_code(code) {
        ErrorCode::InvalidRequest | ErrorCode::UnknownServerError => {
            return Err(no_key_versions(&place.topic));
        }
        code @ ErrorCode::PolicyViolation => {
            return Err(Error::api(code, Some(MISPLACED_KEYS.to_owned())));
        }
        _ => check(code)?,
    }

    let malformed =
        || Error::new(ErrorKind::Protocol, "the response to a read by key is malformed");
    let data = data.ok_or_else(malformed)?;
    let Records::Bytes(bytes) = data.records else { return Err(malformed()) };

    let (range, mut records) = (0..bytes.len(), Vec::new());
    let mut reader = BatchReader::new(Arc::new(bytes), range, 0, None, true);
    reader.take(usize::MAX, &mut Scratch::new(), &mut records)?;
    Ok(KeyHistory {
        version: u64::try_from(data.last_stable_offset).map_err(|_| malformed())?,
        records: Batch::of_partition(place, records),
        next: (data.high_watermark >= 0).then_some(KeyStart::Offset(data.high_watermark)),
    })
}
