//! Appends batches exactly once to an offset-preserving copy of a topic.

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_client::messages::produce_response::ProduceResponse;
use headwater_client::{Error as ClientError, ErrorCode, TopicPartition, Uuid};
use headwater_protocol::Records;
use headwater_records::batches;
use headwater_records::copy::{COPY_ACKS, Chunk, CopyBuffer};

use crate::error::Result;
use crate::partition_log::{
    PartitionLog, REQUEST_TIMEOUT, RETRY_INTERVAL, RETRY_TIMEOUT, check_code, no_data,
};

pub(crate) fn request(name: &TopicPartition, topic_id: Uuid, bytes: Vec<u8>) -> ProduceRequest {
    let partition_data =
        vec![PartitionProduceData { index: name.partition.0, records: Records::Bytes(bytes) }];
    ProduceRequest {
        transactional_id: None,
        acks: COPY_ACKS,
        timeout_ms: REQUEST_TIMEOUT.as_millis() as i32,
        topic_data: vec![TopicProduceData { name: name.topic.clone(), topic_id, partition_data }],
    }
}

pub(crate) fn outcome(response: ProduceResponse) -> headwater_client::Result<()> {
    let partition = response
        .responses
        .into_iter()
        .flat_map(|it| it.partition_responses)
        .next()
        .ok_or_else(no_data)?;
    check_code(partition.error_code, partition.error_message)
}

impl PartitionLog<'_> {
    /// Appends the buffered batches to the target partition at their original offsets, and waits
    /// until they are committed. Fails with OFFSET_OUT_OF_RANGE if the target's log end offset is
    /// not the expected one.
    pub async fn append_copied(&self, buffer: &mut CopyBuffer) -> Result<()> {
        for chunk in buffer.take() {
            self.append_chunk(chunk).await?;
        }
        Ok(())
    }

    pub(crate) async fn append_chunk(&self, Chunk { mut offsets, bytes }: Chunk) -> Result<()> {
        let mut request = request(self.name, self.topic_id, bytes);
        let deadline = self.runtime.now() + RETRY_TIMEOUT;

        loop {
            match self
                .admin
                .call_once(&self.leader(), &request, REQUEST_TIMEOUT)
                .await
                .and_then(outcome)
            {
                Err(error)
                    if (error.retriable() || error.is(ErrorCode::OffsetOutOfRange))
                        && self.runtime.now() < deadline => {}
                outcome => return Ok(outcome?),
            }
            self.runtime.sleep(RETRY_INTERVAL).await;

            // Read the end offset before retrying, because an earlier append may have been
            // committed in full, or in part after a failover.
            let end = self.list_offset(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
            if end == offsets.end {
                return Ok(());
            }

            if end > offsets.start
                && let Records::Bytes(bytes) = &mut request.topic_data[0].partition_data[0].records
            {
                let mut rest = batches(bytes);
                if !rest.any(|batch| batch.is_ok_and(|batch| batch.next_offset().0 == end)) {
                    let message = format!(
                        "the copy ends at offset {end} instead of {}: it has another writer.",
                        offsets.start
                    );
                    return Err(ClientError::api(ErrorCode::OffsetOutOfRange, Some(message)).into());
                }
                let committed = rest.position();
                bytes.drain(..committed);
                offsets.start = end;
            }
        }
    }

    /// Advances the log start offset, at most to the high watermark.
    pub async fn start_at(&self, offset: i64) -> Result<()> {
        let mut outcomes = self.admin.delete_records(vec![(self.name.clone(), offset)]).await;

        match outcomes.pop().ok_or_else(no_data)?.1 {
            Err(error) if error.is(ErrorCode::PolicyViolation) => {
                let message = format!(
                    "the copy may not delete its records before offset {offset}. It is already \
                     promoted, or it has headwater.delete.protection=true."
                );
                Err(ClientError::api(ErrorCode::PolicyViolation, Some(message)).into())
            }
            outcome => Ok(outcome.map(drop)?),
        }
    }
}
