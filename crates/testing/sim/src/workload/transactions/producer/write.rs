//! Writes the records and consumer offsets of a transaction.

use std::collections::BTreeSet;

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::Records;
use headwater_protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use headwater_protocol::messages::add_offsets_to_txn_response::AddOffsetsToTxnResponse;
use headwater_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic,
};
use headwater_protocol::messages::add_partitions_to_txn_response::AddPartitionsToTxnResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use headwater_protocol::messages::txn_offset_commit_response::TxnOffsetCommitResponse;

use super::super::super::Stage;
use super::super::super::record::{Identity, UnsentRecord, encode_transactional, random_codec};
use super::super::requests::{group, transactional_id};
use super::{Ended, Producer, RETRY_PAUSE, Verdict};
use crate::history::{PartitionId, RecordId};

/// First version of Produce that names topics by id.
const TOPIC_IDS_FROM: i16 = 13;
/// First version of Produce with zstd.
const ZSTD_FROM: i16 = 7;

/// A batch that is not acknowledged.
struct Batch {
    partition: i32,
    bytes: Vec<u8>,
}

impl Producer {
    /// Writes to some partitions, sometimes with two concurrent batches for one of them.
    pub(super) async fn write(&mut self, number: u32) -> Result<(), Ended> {
        let partitions = self.partitions();
        if !self.plan.second {
            self.add_partitions(&partitions).await?;
        }

        let mut waiting = Vec::new();
        for partition in partitions {
            for _ in 0..1 + u64::from(self.random.chance(3)) {
                waiting.push(self.make_batch(number, partition));
            }
        }

        while !waiting.is_empty() {
            if self.switch.stage() == Stage::Over {
                return Err(Ended::Over);
            }
            let was_fenced = self.is_fenced();
            let Some(answers) = self.send(&waiting).await else {
                self.client.pause(RETRY_PAUSE).await;
                if self.random.chance(4) {
                    return self.give_up(number).await;
                }
                continue;
            };
            waiting = self.handle_produce_responses(waiting, &answers, was_fenced)?;
            if !waiting.is_empty() {
                self.client.pause(RETRY_PAUSE).await;
            }
        }

        Ok(())
    }

    /// Aborts the transaction while records are still in flight. The next sequence numbers are then
    /// unknown, so the producer must reinitialize.
    async fn give_up(&mut self, number: u32) -> Result<(), Ended> {
        self.end(number, false).await?;
        Err(Ended::Gone)
    }

    fn make_batch(&mut self, number: u32, partition: i32) -> Batch {
        let now_ms = self.client.runtime.wall_clock_ms();
        let place = PartitionId { topic: self.topic.id, partition };
        let mut drafts = Vec::new();
        let mut history = self.client.history.borrow_mut();
        let transaction = history.transactions.transactions.entry(number).or_default();
        for _ in 0..1 + self.random.below(4) {
            let id = RecordId { producer: number, number: transaction.records.len() as u64 };
            transaction.records.insert((place, id));
            drafts.push(UnsentRecord::random(place, id, now_ms, &mut self.random));
        }
        let identity = Identity { producer_id: self.identity.0, producer_epoch: self.identity.1 };
        let codec = random_codec(&mut self.random, self.plan.versions.produce >= ZSTD_FROM);
        let sequence = &mut self.sequences[partition as usize];
        let bytes = encode_transactional(&drafts, identity, *sequence, codec);
        *sequence += drafts.len() as i32;
        Batch { partition, bytes }
    }

    /// Pipelines one request per batch and waits for the responses; `None` if the connection broke.
    async fn send(&mut self, batches: &[Batch]) -> Option<Vec<ProduceResponse>> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => self.client.connect().await.ok()?,
        };

        let version = self.plan.versions.produce;
        let by_id = version >= TOPIC_IDS_FROM;
        for batch in batches {
            let data = PartitionProduceData {
                index: batch.partition,
                records: Records::Bytes(batch.bytes.clone()),
            };
            let topic = TopicProduceData {
                name: if by_id { String::new() } else { self.topic.name.clone() },
                topic_id: if by_id { self.topic.id } else { Uuid::ZERO },
                partition_data: vec![data],
            };
            let request = ProduceRequest {
                transactional_id: Some(transactional_id(self.plan.id)),
                acks: -1,
                timeout_ms: 1_500,
                topic_data: vec![topic],
            };
            connection.send(version, &request).await.ok()?;
        }

        let mut answers = Vec::new();
        for _ in batches {
            answers.push(connection.receive().await.ok()?);
        }

        self.connection = Some(connection);
        Some(answers)
    }

    /// Handles the Produce responses for a transaction's `batches`, and returns the batches that
    /// must be resent.
    fn handle_produce_responses(
        &mut self,
        batches: Vec<Batch>,
        answers: &[ProduceResponse],
        was_fenced: bool,
    ) -> Result<Vec<Batch>, Ended> {
        let mut again = Vec::new();
        let mut waits = BTreeSet::new();
        for (batch, answer) in batches.into_iter().zip(answers) {
            let topic = answer.responses.first();
            let code = topic
                .and_then(|topic| topic.partition_responses.first())
                .map(|part| part.error_code);
            let code = code.unwrap_or(ErrorCode::UnknownServerError.code());

            // Resend a batch whose sequence number is out of order only because an earlier batch
            // for the partition failed.
            let is_behind = code == ErrorCode::OutOfOrderSequenceNumber.code()
                && waits.contains(&batch.partition);
            let verdict = if is_behind { Verdict::Again } else { self.verdict("Produce", code) };
            match verdict {
                Verdict::Done => self.note_taken("Produce", was_fenced),
                Verdict::Again => {
                    waits.insert(batch.partition);
                    again.push(batch);
                }
                Verdict::Gone => return Err(Ended::Gone),
            }
        }

        Ok(again)
    }

    async fn add_partitions(&mut self, partitions: &BTreeSet<i32>) -> Result<(), Ended> {
        let topic = AddPartitionsToTxnTopic {
            name: self.topic.name.clone(),
            partitions: partitions.iter().copied().collect(),
        };
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: transactional_id(self.plan.id),
            v3_and_below_producer_id: self.identity.0,
            v3_and_below_producer_epoch: self.identity.1,
            v3_and_below_topics: vec![topic],
            ..AddPartitionsToTxnRequest::default()
        };
        loop {
            let was_fenced = self.is_fenced();
            let answer: AddPartitionsToTxnResponse =
                self.ask(self.plan.versions.add, &request).await?;
            let results =
                answer.results_by_topic_v3_and_below.iter().flat_map(|it| &it.results_by_partition);
            let code = results.map(|result| result.partition_error_code).find(|code| *code != 0);
            match self.verdict("AddPartitionsToTxn", code.unwrap_or(0)) {
                Verdict::Done => {
                    self.note_taken("AddPartitionsToTxn", was_fenced);
                    return Ok(());
                }
                Verdict::Again => self.client.pause(RETRY_PAUSE).await,
                Verdict::Gone => return Err(Ended::Gone),
            }
        }
    }

    /// Commits `number`, which identifies the transaction, as a transactional offset of the
    /// consumer group that belongs to this transactional id.
    pub(super) async fn commit_offsets(&mut self, number: u32) -> Result<(), Ended> {
        if let Some(it) =
            self.client.history.borrow_mut().transactions.transactions.get_mut(&number)
        {
            it.has_offsets = true;
        }
        if !self.plan.second {
            self.add_offsets().await?;
        }

        let partition = TxnOffsetCommitRequestPartition {
            partition_index: 0,
            committed_offset: i64::from(number),
            committed_leader_epoch: -1,
            committed_metadata: Some(String::new()),
        };
        let request = TxnOffsetCommitRequest {
            transactional_id: transactional_id(self.plan.id),
            group_id: group(self.plan.id),
            producer_id: self.identity.0,
            producer_epoch: self.identity.1,
            generation_id_or_member_epoch: -1,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: self.topic.name.clone(),
                partitions: vec![partition],
                ..TxnOffsetCommitRequestTopic::default()
            }],
            ..TxnOffsetCommitRequest::default()
        };

        loop {
            let was_fenced = self.is_fenced();
            let version = self.plan.versions.commit_offsets;
            let answer: TxnOffsetCommitResponse = self.ask(version, &request).await?;
            let found = answer.topics.first().and_then(|topic| topic.partitions.first());
            let code = found.map_or(ErrorCode::UnknownServerError.code(), |found| found.error_code);
            match self.verdict("TxnOffsetCommit", code) {
                Verdict::Done => {
                    self.note_taken("TxnOffsetCommit", was_fenced);
                    return Ok(());
                }
                Verdict::Again => self.client.pause(RETRY_PAUSE).await,
                Verdict::Gone => return Err(Ended::Gone),
            }
        }
    }

    async fn add_offsets(&mut self) -> Result<(), Ended> {
        let request = AddOffsetsToTxnRequest {
            transactional_id: transactional_id(self.plan.id),
            producer_id: self.identity.0,
            producer_epoch: self.identity.1,
            group_id: group(self.plan.id),
        };
        loop {
            let answer: AddOffsetsToTxnResponse =
                self.ask(self.plan.versions.add, &request).await?;
            match self.verdict("AddOffsetsToTxn", answer.error_code) {
                Verdict::Done => return Ok(()),
                Verdict::Again => self.client.pause(RETRY_PAUSE).await,
                Verdict::Gone => return Err(Ended::Gone),
            }
        }
    }
}
