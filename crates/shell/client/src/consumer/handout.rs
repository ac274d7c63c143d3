//! Returns fetched records to the application. Positions advance only here.

use headwater_records::Scratch;

use super::Core;
use super::records::{Batch, Part};
use super::state::{Assigned, Position, State};
use super::stream::SharedRecord;
use crate::error::Result;
use crate::machine::decode::{BatchReader, StoredRecord};
use crate::machine::poll_budget::PollBudget;
use crate::machine::record_index::RecordViews;

/// The number of records that were returned before the end or before an error.
type Taken = (usize, Result<()>);

impl Assigned {
    /// Appends fetched records as far as `budget` admits, and advances the position. A
    /// damaged batch is fetched again.
    pub(super) fn take_records(
        &mut self,
        budget: &mut PollBudget,
        scratch: &mut Scratch,
        records: &mut Vec<StoredRecord>,
    ) -> Result<()> {
        let (_, outcome) = self.advance(budget, |fetched, budget| {
            let before = records.len();
            let outcome = fetched.take_within(budget, scratch, records);
            (records.len() - before, outcome)
        });
        outcome
    }

    /// Lets `take` read from the fetches within `budget`, and advances the position.
    fn advance(
        &mut self,
        budget: &mut PollBudget,
        mut take: impl FnMut(&mut BatchReader, &mut PollBudget) -> Taken,
    ) -> Taken {
        let mut total = 0;
        while let Some(fetched) = self.fetched.front_mut().filter(|_| budget.records > 0) {
            let (count, outcome) = take(fetched, budget);
            total += count;

            let epoch = fetched.last_epoch();
            let old = self.position.map_or(-1, |position| position.epoch);
            self.position =
                Some(Position { offset: fetched.position(), epoch: epoch.unwrap_or(old) });
            if outcome.is_err() {
                self.drop_fetched();
                return (total, outcome);
            }
            if !fetched.is_done() {
                break;
            }
            self.fetched.pop_front();
        }
        (total, Ok(()))
    }
}

impl Core {
    /// Collects buffered records for a poll.
    pub(super) fn collect(&self) -> Result<Batch> {
        let mut batch = Batch::default();
        self.take_from_partitions(&mut |assigned, budget, scratch| {
            let mut records = Vec::new();
            let outcome = assigned.take_records(budget, scratch, &mut records);

            let count = records.len();
            if count > 0 {
                batch.parts.push_back(Part {
                    topic: assigned.topic.clone(),
                    partition: assigned.partition,
                    records: records.into(),
                });
            }
            (count, outcome)
        })?;
        Ok(batch)
    }

    /// Lends the records of a poll to `visit`, and returns their number.
    pub(super) fn lend(&self, visit: &mut dyn FnMut(&str, i32, RecordViews<'_>)) -> Result<usize> {
        self.take_from_partitions(&mut |assigned, budget, scratch| {
            let (topic, partition) = (assigned.topic.clone(), assigned.partition);

            assigned.advance(budget, |fetched, budget| {
                let mut count = 0;
                let outcome = fetched.lend(budget, scratch, &mut |records| {
                    count += records.len();
                    visit(&topic, partition, records);
                });
                (count, outcome)
            })
        })
    }

    /// The budget of a poll. It counts the batches that earlier polls have begun, or each partition
    /// could keep one.
    pub(super) fn poll_budget(&self, state: &State) -> PollBudget {
        let readable = state.partitions.active().map(|(_, it)| it).filter(|it| it.is_readable());
        let begun = readable.filter_map(|it| it.fetched.front());
        PollBudget {
            decompressed_bytes: begun.map(|it| it.decompressed_bytes()).sum(),
            ..PollBudget::of_fetch(self.config.max_poll_records, self.config.fetch_max_bytes)
        }
    }

    /// Offers the budget of one poll to the readable partitions, starting with a different one each
    /// time. Returns the number of records that were taken.
    fn take_from_partitions(
        &self,
        take: &mut dyn FnMut(&mut Assigned, &mut PollBudget, &mut Scratch) -> Taken,
    ) -> Result<usize> {
        let mut state = self.state.borrow_mut();
        if let Some(error) = state.next_error() {
            return Err(error);
        }

        let state = &mut *state;
        let mut budget = self.poll_budget(state);

        // A partition keeps its turn until a poll can begin a batch, so that none is starved.
        let places = Vec::from_iter(state.partitions.with_records(state.turn));
        if let Some(first) = places.first() {
            state.turn = first + usize::from(budget.admits_batch());
        }

        let mut scratch = self.scratch.borrow_mut();
        let mut total = 0;
        let mut trouble = None;

        for place in places {
            let (taken, outcome) = take(state.partitions.at(place).1, &mut budget, &mut scratch);
            total += taken;
            trouble = outcome.err().or(trouble);
        }

        self.counters.borrow_mut().records += total as u64;
        self.gave.set(total > 0);
        self.wake.notify_one();
        match trouble {
            // Return a partition's error now only if there are no records; otherwise keep it for
            // the next poll.
            Some(error) if total == 0 => Err(error),
            Some(error) => {
                state.tell(error);
                Ok(total)
            }
            None => Ok(total),
        }
    }

    /// Whether a poll has records or an error to return.
    pub(super) fn has_news(&self) -> bool {
        let state = self.state.borrow();
        !state.errors.is_empty()
            || state.may_have_discontinuity
            || state.partitions.with_records(0).next().is_some()
    }

    /// Returns one record. Moves on to the next partition when the current fetch is exhausted.
    pub(super) fn next_record(&self) -> Result<Option<SharedRecord>> {
        let state = &mut *self.state.borrow_mut();
        if let Some(error) = state.next_error() {
            return Err(error);
        }

        let mut scratch = self.scratch.borrow_mut();
        loop {
            let Some(place) = state.partitions.with_records(state.turn).next() else {
                return Ok(None);
            };

            state.turn = place;
            let (_, it) = state.partitions.at(place);
            while let Some(fetched) = it.fetched.front_mut() {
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
                            state.turn += 1;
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

            state.turn += 1;
        }
    }
}
