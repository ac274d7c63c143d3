//! The converted records of a poll that the sink has not accepted yet.

use std::collections::BTreeMap;

use headwater_client::{Batch, ConsumedRecord};
use headwater_connect_data::Result;
use headwater_connector_api::{Choice, Partition, SinkRecord, SinkTask};

use super::decoder::Decoder;
use crate::pipeline::StageError;

pub(super) struct Backlog {
    batch: Batch,
    records: Vec<SinkRecord>,
    /// For each converted record in `records`, the index of the consumed record in `batch` from
    /// which it came.
    origins: Vec<usize>,
    /// For each converted record, whether it came from the change event of an update.
    updates: Vec<bool>,
    /// The settings that records need because of their conversion, by their index in `records`.
    choices: BTreeMap<usize, &'static Choice>,
    /// The records that failed conversion, by index in `batch`. Each is reported only when the
    /// records around it are written, so that retries during an outage do not duplicate dead
    /// letters.
    failures: BTreeMap<usize, StageError>,
    next_record: usize,
    /// The index of the first record of the polled batch that is still in the backlog.
    next_consumed: usize,
}

/// A consumed record that was removed from the sink task's queue of pending records, with its
/// conversion error, if any.
pub(super) struct DequeuedRecord<'a> {
    pub consumed: ConsumedRecord<'a>,
    /// The record's index in the `put`; `None` if a transform has dropped it or its conversion has
    /// failed.
    pub index: Option<usize>,
    pub failure: Option<StageError>,
}

impl Backlog {
    /// Converts the records of a polled batch from the index `start` on. It stops at the first
    /// failure that is not tolerated, because the task will fail at that record.
    pub(super) async fn convert(
        batch: Batch,
        start: usize,
        decoder: &mut Decoder,
        is_tolerant: bool,
    ) -> Result<Self> {
        let mut records = Vec::with_capacity(batch.len());
        let mut origins = Vec::with_capacity(batch.len());
        let mut updates = Vec::with_capacity(batch.len());
        let (mut failures, mut choices) = (BTreeMap::new(), BTreeMap::new());
        let mut partition = Partition { topic: "".into(), index: 0 };

        for (origin, consumed) in Vec::from_iter(batch.records()).iter().enumerate().skip(start) {
            if *partition.topic != *consumed.topic {
                partition.topic = consumed.topic.into();
            }
            partition.index = consumed.partition;
            match decoder.decode(&partition.topic, consumed).await {
                Ok(Some(record)) => {
                    choices.extend(decoder.pipeline.decoded_choice.map(|it| (records.len(), it)));
                    records.push(SinkRecord {
                        record,
                        partition: partition.clone(),
                        offset: consumed.offset(),
                    });
                    origins.push(origin);
                    updates.push(decoder.pipeline.has_decoded_update());
                }
                Ok(None) => {}
                Err(failure) if !failure.is_fault_of_record() => return Err(failure.error),
                Err(failure) => {
                    failures.insert(origin, failure);
                    if !is_tolerant {
                        break;
                    }
                }
            }
        }

        Ok(Self {
            batch,
            records,
            origins,
            updates,
            choices,
            failures,
            next_record: 0,
            next_consumed: start,
        })
    }

    pub(super) fn has_failures(&self) -> bool {
        !self.failures.is_empty()
    }

    pub(super) fn batch(&self) -> &Batch {
        &self.batch
    }

    pub(super) fn records(&self) -> &[SinkRecord] {
        &self.records[self.next_record..]
    }

    /// The index in [`Self::records`] of the first record for which `sink` lacks a setting.
    pub(super) fn first_choice(&self, sink: &dyn SinkTask) -> Option<(usize, Choice)> {
        let records = self.records().iter().zip(&self.updates[self.next_record..]);
        records.enumerate().find_map(|(index, (it, is_update))| {
            let of_conversion = self.choices.get(&(self.next_record + index)).map(|it| **it);
            Some((index, sink.required_choice(&it.record, *is_update).or(of_conversion)?))
        })
    }

    /// The original Kafka record from which the entry at `index` in [`Self::records`] was
    /// converted.
    pub(super) fn origin(&self, index: usize) -> Option<ConsumedRecord<'_>> {
        self.batch.records().nth(*self.origins.get(self.next_record + index)?)
    }

    /// Removes the first `count` converted records, and all dropped or failed records that precede
    /// the next converted one.
    pub(super) fn take(&mut self, count: usize) -> Vec<DequeuedRecord<'_>> {
        let mut origins = self.origins[self.next_record..].iter().enumerate().peekable();
        self.next_record += count;
        let end = self.origins.get(self.next_record).copied().unwrap_or(self.batch.len());
        let start = std::mem::replace(&mut self.next_consumed, end);
        let taken =
            self.batch.records().enumerate().take(end).skip(start).map(|(origin, consumed)| {
                DequeuedRecord {
                    consumed,
                    index: origins.next_if(|(_, it)| **it == origin).map(|(index, _)| index),
                    failure: self.failures.remove(&origin),
                }
            });
        taken.collect()
    }
}

/// The first record of each sequence of consecutive records from the same partition.
pub(super) fn first_records(batch: &Batch) -> impl Iterator<Item = ConsumedRecord<'_>> {
    let mut previous = None;
    batch.records().filter(move |it| previous.replace((it.partition, it.topic)) != previous)
}
