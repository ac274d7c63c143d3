//! A conditional append: one idempotent batch whose records name their versions.

use std::collections::BTreeMap;

use headwater_base::key_versions::{CONDITIONAL_ACKS, HEADER};
use headwater_base::{ErrorCode, ProducerEpoch, ProducerId, TopicPartition};
use headwater_protocol::Records;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::{PartitionProduceResponse, ProduceResponse};
use headwater_records::header::increment_sequence;
use headwater_records::{BatchBuilder, BatchOptions, Header};
use headwater_runtime::Tick;

use super::client::{Client, Writer, no_key_versions};
use crate::error::{Error, ErrorKind, Result, check, check_with};
use crate::net::routing::Target;
use crate::producer::{Record, RecordMetadata};

impl Client {
    pub(super) async fn append(
        &self,
        expected_version: u64,
        records: &[Record],
    ) -> Result<Vec<RecordMetadata>> {
        let (topic, key) = topic_and_key(records)?;
        let _call = self.calls.acquire(1).await;
        let deadline = self.deadline();
        let place = self.partition_of(topic, key, deadline).await?;
        if records.iter().any(|it| it.partition.is_some_and(|index| index != place.partition.0)) {
            let message = format!("The key belongs into partition {}.", place.partition);
            return Err(Error::new(ErrorKind::Config, message));
        }

        let mut writer = self.writer(deadline).await?;
        let sequence = writer.next_sequences.get(&place).copied().unwrap_or(0);
        let options = BatchOptions {
            producer_id: writer.id,
            producer_epoch: writer.epoch,
            base_sequence: sequence,
            ..BatchOptions::default()
        };
        let now_ms = self.cluster.runtime().wall_clock_ms();
        let batch = encode(options, expected_version, records, now_ms);

        let mut is_uncertain = false;
        let send = async || {
            let sent = self.produce(&place, &batch, deadline).await;
            is_uncertain |= sent.as_ref().is_err_and(Error::may_have_been_written);
            sent
        };
        let written = match self.cluster.attempts("append", deadline, send).await {
            Ok(written) => written,
            Err(error) => {
                // A delayed attempt may still use the sequence number.
                if !is_uncertain && error.current_version().is_some() {
                    self.idle_writers.borrow_mut().push(writer);
                }
                // Versions only grow, so no delayed attempt can succeed after a higher one.
                let is_final = error.current_version().is_some_and(|it| it > expected_version);
                return Err(error.with_written(is_uncertain && !is_final));
            }
        };

        let next_sequence = increment_sequence(sequence, records.len() as i32);
        writer.next_sequences.insert(place.clone(), next_sequence);
        self.idle_writers.borrow_mut().push(writer);

        // The response to a duplicate has a timestamp whichever kind the topic uses.
        let append_time = Some(written.log_append_time_ms).filter(|it| *it >= 0 && !is_uncertain);
        let metadata = records.iter().zip(written.base_offset..).map(|(record, offset)| {
            let timestamp = append_time.or(record.timestamp).unwrap_or(now_ms);
            RecordMetadata {
                topic: topic.to_owned(),
                partition: place.partition.0,
                offset,
                timestamp,
            }
        });
        Ok(metadata.collect())
    }

    async fn writer(&self, deadline: Tick) -> Result<Writer> {
        if let Some(idle) = self.idle_writers.borrow_mut().pop() {
            return Ok(idle);
        }
        let request = InitProducerIdRequest {
            transactional_id: None,
            transaction_timeout_ms: i32::MAX,
            ..InitProducerIdRequest::default()
        };
        let ask = async || {
            let link = self.cluster.route(&Target::Any, deadline).await?;
            let response = self.cluster.ask(&link, &request, deadline).await?;
            check(response.error_code).map(|()| Writer {
                id: ProducerId(response.producer_id),
                epoch: ProducerEpoch(response.producer_epoch),
                next_sequences: BTreeMap::new(),
            })
        };
        let writer = self.cluster.attempts("initProducerId", deadline, ask).await;
        writer.map_err(|error| error.with_written(false))
    }

    async fn produce(
        &self,
        place: &TopicPartition,
        batch: &[u8],
        deadline: Tick,
    ) -> Result<PartitionProduceResponse> {
        let request = || {
            let records = Records::Bytes(batch.to_vec());
            let partition_data = vec![PartitionProduceData { index: place.partition.0, records }];
            let name = place.topic.clone();
            ProduceRequest {
                transactional_id: None,
                acks: CONDITIONAL_ACKS,
                timeout_ms: self.commit_timeout_ms(),
                topic_data: vec![TopicProduceData { name, partition_data, ..Default::default() }],
            }
        };
        let result = |response: ProduceResponse| {
            let mut answers = response.responses.into_iter().flat_map(|it| it.partition_responses);
            let missing = || Error::new(ErrorKind::Protocol, "the response omits the partition");
            let answer = answers.next().ok_or_else(|| missing().with_written(true))?;
            if answer.error_code == ErrorCode::InvalidRequiredAcks.code() {
                return Err(no_key_versions(&place.topic));
            }
            check_with(answer.error_code, answer.error_message.as_deref()).map(|()| answer)
        };
        self.ask_leader(place, deadline, request, result).await
    }
}

fn topic_and_key(records: &[Record]) -> Result<(&str, &[u8])> {
    match records {
        [Record { topic, key: Some(key), .. }, rest @ ..]
            if rest.iter().all(|it| it.topic == *topic && it.key.as_ref() == Some(key)) =>
        {
            Ok((topic, key))
        }
        _ => Err(Error::new(
            ErrorKind::Config,
            "A conditional append needs one or more records with the same topic and key.",
        )),
    }
}

/// Builds the batch. A version that a record has brought from another topic is replaced.
fn encode(
    options: BatchOptions,
    expected_version: u64,
    records: &[Record],
    now_ms: i64,
) -> Vec<u8> {
    let mut builder = BatchBuilder::new(options);
    for (record, count) in records.iter().zip(1..) {
        let version = expected_version.saturating_add(count).to_string();
        let own = record.headers.iter().filter(|(name, _)| name != HEADER);
        let headers: Vec<Header<'_>> = own
            .map(|(name, value)| Header { key: name.as_bytes(), value: value.as_deref() })
            .chain([Header { key: HEADER.as_bytes(), value: Some(version.as_bytes()) }])
            .collect();
        let timestamp = record.timestamp.unwrap_or(now_ms);
        builder.append(timestamp, record.key.as_deref(), record.value.as_deref(), &headers);
    }
    builder.build()
}
