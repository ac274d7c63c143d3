//! Sends many records to one partition with a single delivery result, which avoids per-record
//! lookups and allocations.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use headwater_runtime::sync::{Permit, oneshot, yield_now};

use super::{Completion, Delivery, PendingRecord, Producer, RecordMetadata, RecordRef};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::producer::size_of;

/// The result shared by records that were enqueued together. It completes their delivery when the
/// last record's reference is dropped.
pub(super) struct BulkCompletion {
    /// The result of the bulk send so far: its first error, or else the metadata of the latest
    /// record.
    outcome: RefCell<Result<RecordMetadata>>,
    sender: Option<oneshot::Sender<Result<RecordMetadata>>>,
    unsettled: Cell<usize>,
    _memory: Permit,
}

impl BulkCompletion {
    /// Merges one record's result into the result of a bulk send, which is the highest offset with
    /// its timestamp, or the first error.
    pub(super) fn settle(&self, written: Result<(i64, i64)>) {
        self.unsettled.set(self.unsettled.get() - 1);
        let outcome = &mut *self.outcome.borrow_mut();
        match (&mut *outcome, written) {
            (Ok(last), Ok((offset, timestamp))) if offset >= last.offset => {
                (last.offset, last.timestamp) = (offset, timestamp);
            }
            // Fail the whole bulk send, but flag in the error that records may have been written,
            // because others in it may have succeeded.
            (Ok(_), Err(error)) => *outcome = Err(error.with_written(true)),
            _ => {}
        }
    }
}

impl Drop for BulkCompletion {
    fn drop(&mut self) {
        // Send the combined result only if every record has one. Otherwise the producer was
        // dropped, and sending nothing makes the delivery fail with a closed-client error.
        if let Some(sender) = self.sender.take().filter(|_| self.unsettled.get() == 0) {
            let _ = sender.send(self.outcome.replace(Err(Error::closed())));
        }
    }
}

impl Producer {
    /// Enqueues records that all name the same topic and partition. The [`Delivery`] completes when
    /// all of them are acknowledged, with the highest offset that is known or with the first error.
    ///
    /// # Errors
    /// As [`Producer::enqueue`], and [`ErrorKind::Config`] unless the records name exactly one
    /// partition. None of the records is sent then.
    pub async fn enqueue_all(&self, records: &[RecordRef<'_>]) -> Result<Delivery> {
        let core = &*self.core;
        let misuse =
            || Error::new(ErrorKind::Config, "the records must name exactly one partition");
        let first = records.first().ok_or_else(misuse)?;
        let topic = first.topic;
        let partition = first.partition.ok_or_else(misuse)?;
        let mut bytes = 0;
        for record in records {
            if record.partition != first.partition || record.topic != topic {
                return Err(misuse());
            }
            let size = size_of(record.key, record.value, record.headers);
            core.check_size(size)?;
            bytes += size as u64;
        }
        if core.full.take() {
            yield_now().await;
        }
        core.check_open()?;
        let deadline = core.cluster.after_ms(core.config.max_block_ms);
        if !core.knows(topic, partition) {
            core.learn(topic, Some(partition), deadline).await?;
        }
        let memory = core.reserve(bytes, Some(deadline)).await?;
        core.check_open()?;

        let (sender, receiver) = oneshot::channel();
        let unknown =
            RecordMetadata { topic: topic.to_owned(), partition, offset: -1, timestamp: -1 };
        let bulk = Rc::new(BulkCompletion {
            outcome: RefCell::new(Ok(unknown)),
            sender: Some(sender),
            unsettled: records.len().into(),
            _memory: memory,
        });
        let (now_ms, wall_clock_ms) =
            (core.cluster.now().as_millis(), core.cluster.runtime().wall_clock_ms());
        let (mut machine, mut notable) = (core.machine.borrow_mut(), false);
        for &RecordRef { key, value, headers, timestamp, .. } in records {
            let timestamp = timestamp.unwrap_or(wall_clock_ms);
            let ticket = PendingRecord {
                completion: Completion::Bulk(Rc::clone(&bulk)),
                timestamp,
                _memory: None,
            };
            let appended =
                machine.append(now_ms, (topic, partition), timestamp, key, value, headers, ticket);
            notable |= appended.notable;
            core.full.set(core.full.get() || appended.full);
        }
        if notable {
            core.wake.notify_one();
        }
        Ok(Delivery(receiver))
    }
}
