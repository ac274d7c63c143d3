//! Returns fetched records to the application. Positions advance only here.

use headwater_records::Scratch;

use super::Core;
use super::records::{Batch, Part};
use super::state::{Assigned, Position};
use super::stream::SharedRecord;
use crate::error::Result;
use crate::machine::decode::StoredRecord;

impl Assigned {
    /// Appends fetched records until `records` has `max_records`, and advances the position. A
    /// damaged batch is fetched again.
    pub(super) fn take_records(
        &mut self,
        max_records: usize,
        scratch: &mut Scratch,
        records: &mut Vec<StoredRecord>,
    ) -> Result<()> {
        while let Some(fetched) = self.fetched.front_mut().filter(|_| max_records > records.len()) {
            let taken = fetched.take(max_records - records.len(), scratch, records);
            let epoch = fetched.last_epoch();
            let old = self.position.map_or(-1, |position| position.epoch);
            self.position =
                Some(Position { offset: fetched.position(), epoch: epoch.unwrap_or(old) });
            if taken.is_err() {
                self.drop_fetched();
                return taken;
            }
            if fetched.is_done() {
                self.fetched.pop_front();
            }
        }
        Ok(())
    }
}

impl Core {
    /// Collects buffered records for a poll, starting with a different partition each time.
    pub(super) fn collect(&self) -> Result<Batch> {
        let mut state = self.state.borrow_mut();
        if let Some(error) = state.next_error() {
            return Err(error);
        }

        let state = &mut *state;
        let count = state.partitions.len().max(1);
        let first = state.turn % count;
        state.turn = state.turn.wrapping_add(1);

        let mut scratch = self.scratch.borrow_mut();
        let mut batch = Batch::default();
        let mut room = self.config.max_poll_records;
        let mut trouble = None;
        let order = (0..count).map(|index| (index + first) % count);
        let mut partitions: Vec<_> = state.partitions.values_mut().collect();

        for index in order {
            let Some(it) = partitions.get_mut(index).filter(|it| it.is_readable()) else {
                continue;
            };
            let mut records = Vec::new();
            if let Err(error) = it.take_records(room, &mut scratch, &mut records) {
                trouble = Some(error);
            }
            room -= records.len();
            if !records.is_empty() {
                batch.parts.push_back(Part {
                    topic: it.topic.clone(),
                    partition: it.partition,
                    records: records.into(),
                });
            }
        }

        self.counters.borrow_mut().records += batch.len() as u64;
        self.gave.set(!batch.is_empty());
        self.wake.notify_one();
        match trouble {
            // Return a partition's error now only if there are no records; otherwise keep it for
            // the next poll.
            Some(error) if batch.is_empty() => Err(error),
            Some(error) => {
                state.tell(error);
                Ok(batch)
            }
            None => Ok(batch),
        }
    }

    /// Whether a poll has records or an error to return.
    pub(super) fn has_news(&self) -> bool {
        let state = self.state.borrow();
        let readable = |it: &Assigned| it.is_readable() && !it.fetched.is_empty();
        !state.errors.is_empty()
            || state.may_have_discontinuity
            || state.partitions.values().any(readable)
    }

    /// Returns one record. Moves on to the next partition when the current fetch is exhausted.
    pub(super) fn next_record(&self) -> Result<Option<SharedRecord>> {
        let state = &mut *self.state.borrow_mut();
        if let Some(error) = state.next_error() {
            return Err(error);
        }

        let mut scratch = self.scratch.borrow_mut();
        let count = state.partitions.len();
        for _ in 0..count {
            let turn = state.turn % count;
            let Some(it) = state.partitions.values_mut().nth(turn) else { return Ok(None) };
            while let Some(fetched) =
                it.fetched.front_mut().filter(|_| !it.paused && it.reset.is_none())
            {
                let taken = fetched.take_one(&mut scratch);
                let epoch = fetched.last_epoch();
                let position = fetched.position();
                let done = fetched.is_done();
                if done {
                    it.fetched.pop_front();
                    self.gave.set(true);
                    self.wake.notify_one();
                }

                let old = it.position.map_or(-1, |position| position.epoch);
                it.position = Some(Position { offset: position, epoch: epoch.unwrap_or(old) });
                match taken {
                    Ok(Some(located)) => {
                        if done {
                            state.turn = state.turn.wrapping_add(1);
                        }
                        self.counters.borrow_mut().records += 1;
                        let topic = it.topic.clone();
                        let partition = it.partition;
                        return Ok(Some(SharedRecord { topic, partition, located }));
                    }
                    Ok(None) => {}
                    Err(error) => {
                        it.drop_fetched();
                        self.wake.notify_one();
                        return Err(error);
                    }
                }
            }

            state.turn = state.turn.wrapping_add(1);
        }

        Ok(None)
    }
}
