//! Decides which input records a task may process, and when it may commit, so that each commit is
//! at a [`Stop`] (decision 152).
//!
//! **Invariants.** No record at or after the target's end offset is admitted. A commit is whole
//! only if all records before those offsets were admitted, and if compaction cannot have removed one
//! of them in favour of a later record. Any other commit is noted as split.

use std::collections::VecDeque;
use std::time::Duration;

use headwater_streams_formats::Cut;

use super::stops::{INDEPENDENT, InputTopic, Stop, Stops};

/// The most offsets of one commit. A task that has never had a whole commit is being built, so it
/// gives up sooner, and keeps its progress.
const MAX_OFFSETS: i64 = 4_000_000;
const MAX_BUILD_OFFSETS: i64 = 100_000;

/// How the task's last commit relates to the stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// No commit has followed cuts yet.
    New,
    Whole,
    /// The task commits as often as any other, until it reaches a stop.
    Split,
}

impl Mode {
    /// How long a record waits for its cut. A source writes none during a snapshot, and while it
    /// reads a large transaction.
    fn patience_ms(self) -> u64 {
        match self {
            Mode::New => 5_000,
            Mode::Whole => 300_000,
            Mode::Split => 1_000,
        }
    }
}

#[derive(Default)]
struct Input {
    /// The offset after the last admitted record, or a later end offset of a reached stop.
    admitted_end: i64,
    /// The offset of the first record that is not admitted, or else the consumer's position.
    next_offset: i64,
    has_record: bool,
    /// The last stable offset that the consumer knows.
    stable_end: Option<i64>,
    /// A commit is whole only if it includes all records before this offset. `None` stands for the
    /// first known `stable_end`.
    required_end: Option<i64>,
    /// The ascending end offsets of cuts. The marker of a transaction is at each of them.
    cut_ends: VecDeque<i64>,
    last_cut_end: i64,
}

impl Input {
    /// Passes the offsets before `offset`, which have no record. Unless they are only a marker,
    /// compaction may have removed a record. The record that has replaced it is before the last
    /// stable offset.
    fn skip_to(&mut self, offset: i64) {
        while self.cut_ends.pop_front_if(|end| *end < self.admitted_end).is_some() {}

        let is_marker =
            offset == self.admitted_end + 1 && self.cut_ends.front() == Some(&self.admitted_end);
        if offset > self.admitted_end && !is_marker {
            self.required_end = self.required_end.max(self.stable_end);
        }
        self.admitted_end = self.admitted_end.max(offset);
    }
}

/// The limits of one step of a [`Gate`].
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) now_ms: u64,
    /// How many offsets of a backlog are processed in one commit, if cuts divide it.
    pub(crate) backlog_offsets: i64,
    /// How long the task may stay between two stops without a commit.
    pub(crate) max_open: Duration,
}

pub(crate) struct Gate {
    pub(crate) stops: Stops,
    inputs: Vec<Input>,
    mode: Mode,
    target: Option<Stop>,
    /// When the task has left the state of its last commit.
    opened_ms: Option<u64>,
    /// The offsets that it has passed since then.
    open_offsets: i64,
    /// Since when a record has waited that no cut includes.
    uncut_since_ms: Option<u64>,
    /// Whether records are admitted without a target, until the next stop is found.
    admits_all: bool,
}

impl Gate {
    /// `inputs` has each input with the offset after its last processed record.
    pub(crate) fn new(inputs: &[(InputTopic, i64)], feed_count: usize, mode: Mode) -> Gate {
        // Only a whole commit shows that no compacted record is still to be replaced.
        let input = |&(_, admitted_end): &(InputTopic, i64)| Input {
            admitted_end,
            required_end: (mode == Mode::Whole).then_some(0),
            ..Input::default()
        };

        Gate {
            stops: Stops::new(inputs.iter().map(|(topic, _)| *topic).collect(), feed_count),
            inputs: inputs.iter().map(input).collect(),
            mode,
            target: None,
            opened_ms: None,
            open_offsets: 0,
            uncut_since_ms: None,
            admits_all: false,
        }
    }

    pub(crate) fn mode(&self) -> Mode {
        self.mode
    }

    pub(crate) fn admitted_end(&self, input: usize) -> i64 {
        self.inputs[input].admitted_end
    }

    /// Whether a commit would publish part of a transaction although the task has not given up.
    pub(crate) fn forbids_commit(&self) -> bool {
        self.opened_ms.is_some() && self.mode != Mode::Split
    }

    pub(crate) fn is_open(&self) -> bool {
        self.opened_ms.is_some()
    }

    pub(crate) fn has_later_stop(&self) -> bool {
        self.target.is_some() || !self.stops.waiting.is_empty()
    }

    /// Whether [`Gate::plan`] would replace a reached target.
    pub(crate) fn has_choice(&self) -> bool {
        self.is_stalled() && self.target.is_some() && !self.stops.waiting.is_empty()
    }

    /// Whether there is no target, or compaction has made the reached one incomplete.
    fn is_stalled(&self) -> bool {
        self.target.is_none() || (self.has_reached_target() && !self.has_arrived())
    }

    pub(crate) fn add_cut(&mut self, feed: usize, offset: i64, cut: Cut) {
        for (input, topic) in self.inputs.iter_mut().zip(&self.stops.inputs) {
            if let Some(&end) = cut.ends.get(&topic.id).filter(|_| topic.feed == feed) {
                input.last_cut_end = end;
                if end >= input.admitted_end && input.cut_ends.back() < Some(&end) {
                    input.cut_ends.push_back(end);
                }
            }
        }

        if self.stops.add(feed, offset, cut) {
            (self.uncut_since_ms, self.admits_all) = (None, false);
        }
    }

    pub(crate) fn note_stable_end(&mut self, input: usize, offset: i64) {
        if self.stops.inputs[input].feed == INDEPENDENT {
            self.inputs[input].last_cut_end = offset;
        }
        if self.stops.note_stable_end(input, offset) {
            (self.uncut_since_ms, self.admits_all) = (None, false);
        }

        let input = &mut self.inputs[input];
        input.stable_end = Some(offset);
        input.required_end.get_or_insert(offset);
    }

    pub(crate) fn note_next(&mut self, input: usize, offset: i64, has_record: bool) {
        (self.inputs[input].next_offset, self.inputs[input].has_record) = (offset, has_record);
    }

    /// Gives up on an input that was truncated or recreated, so that its fetched records pass.
    pub(crate) fn note_discontinuity(&mut self, now_ms: u64) {
        (self.mode, self.target, self.admits_all) = (Mode::Split, None, true);
        self.opened_ms.get_or_insert(now_ms);
    }

    /// Begins an input again, possibly at lower offsets.
    pub(crate) fn reset_input(&mut self, input: usize, topic_id: [u8; 16]) {
        self.inputs[input] = Input::default();
        self.stops.replace_topic(input, topic_id);
        self.target = None;
    }

    /// Chooses a target if there is none. Returns how many offsets the task must process in one
    /// Kafka transaction if it is now [opened](Self::open).
    pub(crate) fn plan(&mut self, limits: Limits) -> Option<i64> {
        if self.inputs.iter().any(|input| input.required_end.is_none()) {
            return None;
        }

        if self.is_stalled() {
            self.target = self.choose(limits.backlog_offsets).or(self.target.take());
        }

        let is_uncut = |input: &Input| input.has_record && input.next_offset >= input.last_cut_end;
        if !self.is_stalled() || !self.inputs.iter().any(is_uncut) {
            self.uncut_since_ms = None;
        } else if limits.now_ms - *self.uncut_since_ms.get_or_insert(limits.now_ms)
            >= self.mode.patience_ms()
        {
            (self.mode, self.target, self.admits_all) = (Mode::Split, None, true);
        }

        let offsets = self.open_offsets + self.target.as_ref().map_or(0, |it| self.distance(it));
        let max_offsets = if self.mode == Mode::New { MAX_BUILD_OFFSETS } else { MAX_OFFSETS };
        let open_ms = self.opened_ms.map_or(0, |opened_ms| limits.now_ms - opened_ms);
        if offsets > max_offsets || Duration::from_millis(open_ms) > limits.max_open {
            self.mode = Mode::Split;
        }

        let has_work = self.target.is_some() || self.admits_all;
        has_work.then_some(if self.mode == Mode::Split { 0 } else { offsets })
    }

    pub(crate) fn open(&mut self, now_ms: u64) {
        self.opened_ms.get_or_insert(now_ms);
    }

    /// The offsets between the task and a whole commit at `stop` or later.
    fn distance(&self, stop: &Stop) -> i64 {
        let remaining = |(input, end): (&Input, &i64)| {
            (input.required_end.unwrap_or(0).max(*end) - input.admitted_end).max(0)
        };
        self.inputs.iter().zip(&stop.ends).map(remaining).fold(0, i64::saturating_add)
    }

    /// Takes the most aligned stop among those within `backlog_offsets` of the first usable one.
    /// So no task passes a stop that is more aligned than the one at which it commits, and tasks
    /// that lag by different amounts still commit at common stops.
    fn choose(&mut self, backlog_offsets: i64) -> Option<Stop> {
        let inputs = &self.inputs;
        let any_input = |stop: &Stop, test: fn(&Input, i64) -> bool| {
            inputs.iter().zip(&stop.ends).any(|(input, end)| test(input, *end))
        };
        let is_passed = |stop: &Stop| any_input(stop, |input, end| end < input.admitted_end);
        // The offset before `required_end` is usually that of a marker.
        let is_too_early = |stop: &Stop| {
            any_input(stop, |input, end| Some(end.saturating_add(1)) < input.required_end)
        };

        let waiting = &mut self.stops.waiting;
        waiting.retain(|stop| !is_passed(stop));
        while waiting.len() > 1 && is_too_early(&waiting[0]) {
            waiting.pop_front();
        }

        let limit = self.distance(self.stops.waiting.front()?).max(backlog_offsets);
        let near = self.stops.waiting.iter().take_while(|stop| self.distance(stop) <= limit);
        let (index, _) = near.enumerate().max_by_key(|(_, stop)| stop.alignment())?;
        self.stops.waiting.drain(..=index).next_back()
    }

    /// Whether the task may process the next record of an input, which then counts as admitted.
    pub(crate) fn admit(&mut self, input: usize, offset: i64) -> bool {
        let is_wanted = self.target.as_ref().map_or(self.admits_all, |it| offset < it.ends[input]);
        if !is_wanted || !self.is_open() {
            return false;
        }

        let input = &mut self.inputs[input];
        self.open_offsets += (offset + 1 - input.admitted_end).max(0);
        input.skip_to(offset);
        input.admitted_end = offset + 1;
        true
    }

    /// Passes the offsets without records that precede the target's ends. Call it after admitting
    /// records.
    pub(crate) fn pass_gaps(&mut self) {
        let Some(target) = self.target.as_ref().filter(|_| self.opened_ms.is_some()) else {
            return;
        };
        for (input, end) in self.inputs.iter_mut().zip(&target.ends) {
            if input.next_offset >= *end {
                input.skip_to(*end);
            }
        }
    }

    fn has_reached_target(&self) -> bool {
        let Some(target) = self.target.as_ref().filter(|_| self.is_open()) else { return false };
        self.inputs.iter().zip(&target.ends).all(|(input, end)| input.admitted_end == *end)
    }

    /// Whether the admitted records are exactly those of a state of the database.
    pub(crate) fn has_arrived(&self) -> bool {
        self.has_reached_target()
            && self.inputs.iter().all(|input| Some(input.next_offset) >= input.required_end)
    }

    /// Opens the way to the stop of the last commit again, because the task changes its output
    /// without input. An open task commits that output with its target.
    pub(crate) fn return_to(&mut self, stop: &Stop, now_ms: u64) {
        if self.mode == Mode::Whole && !self.is_open() {
            self.target
                .replace(stop.clone())
                .into_iter()
                .for_each(|it| self.stops.waiting.push_front(it));
            self.open(now_ms);
        }
    }

    /// Ends the way to the target, whose records the task has processed. It must commit next.
    pub(crate) fn finish(&mut self) -> Stop {
        assert!(self.has_arrived(), "a whole commit has all records of its stop, and no others");
        (self.mode, self.opened_ms, self.open_offsets) = (Mode::Whole, None, 0);
        self.admits_all = false;
        self.target.take().expect("the target is reached")
    }
}

#[cfg(test)]
mod tests {
    use super::super::stops::SOURCE;
    use super::*;

    const ID: [u8; 16] = [1; 16];
    const LIMITS: Limits =
        Limits { now_ms: 0, backlog_offsets: 100, max_open: Duration::from_secs(200) };

    /// A gate with one input whose log has `records`, and a cut at each of `ends`.
    struct Reader {
        gate: Gate,
        records: VecDeque<i64>,
        stable_end: i64,
    }

    impl Reader {
        fn new(mode: Mode, records: impl IntoIterator<Item = i64>, ends: &[i64]) -> Reader {
            let mut gate = Gate::new(&[(InputTopic { id: ID, feed: SOURCE }, 0)], 1, mode);
            for (number, end) in (1..).zip(ends) {
                gate.add_cut(SOURCE, 0, Cut { number, ends: [(ID, *end)].into() });
            }

            let records = VecDeque::from_iter(records);
            let stable_end = records.back().unwrap() + 2;
            gate.note_stable_end(0, stable_end);
            Reader { gate, records, stable_end }
        }

        /// The end offsets of all whole commits that are possible now.
        fn run(&mut self, limits: Limits) -> Vec<i64> {
            let mut commits = Vec::new();
            for _ in 0..20 {
                if self.gate.plan(limits).is_some() {
                    self.gate.open(limits.now_ms);
                }
                while self.records.pop_front_if(|offset| self.gate.admit(0, *offset)).is_some() {}

                let next = self.records.front();
                self.gate.note_next(0, *next.unwrap_or(&self.stable_end), next.is_some());
                self.gate.pass_gaps();
                if self.gate.has_arrived() {
                    commits.push(self.gate.finish().ends[0]);
                }
            }
            commits
        }
    }

    #[test]
    fn a_backlog_is_committed_at_the_most_aligned_cuts() {
        let ends = [1, 3, 5, 7, 9, 11, 13];
        let reader = || Reader::new(Mode::Whole, ends.map(|end| end - 1), &ends);

        assert_eq!(reader().run(LIMITS), [7, 11, 13]);
        assert_eq!(reader().run(Limits { backlog_offsets: 0, ..LIMITS }), ends);
    }

    #[test]
    fn output_without_input_is_committed_at_the_last_stop_again() {
        let mut reader = Reader::new(Mode::Whole, [0, 2], &[1]);
        let stop = reader.gate.stops.waiting[0].clone();
        assert_eq!(reader.run(LIMITS), [1]);

        // The next target has been chosen, but the task has not left for it.
        reader.gate.add_cut(SOURCE, 1, Cut { number: 2, ends: [(ID, 3)].into() });
        reader.gate.plan(LIMITS);
        reader.gate.return_to(&stop, 0);
        assert!(reader.gate.forbids_commit());
        assert_eq!(reader.run(LIMITS), [1, 3]);
    }

    #[test]
    fn no_cut_is_used_between_a_compacted_record_and_the_end_of_the_log() {
        let limits = Limits { backlog_offsets: 0, ..LIMITS };
        for (records, commits) in [
            (&[0, 2, 3, 5, 7][..], &[1, 4, 6, 8][..]),
            (&[0, 3, 5, 7], &[1, 8]),
            (&[0, 2, 5, 7], &[1, 8]),
        ] {
            let mut reader = Reader::new(Mode::Whole, records.iter().copied(), &[1, 4, 6, 8]);
            assert_eq!(reader.run(limits), commits);
        }
    }

    #[test]
    fn records_without_a_cut_wait_and_then_pass_until_the_next_cut() {
        let mut reader = Reader::new(Mode::Whole, [0, 2, 3], &[1]);
        assert_eq!(reader.run(LIMITS), [1]);
        reader.run(Limits { now_ms: 299_000, ..LIMITS });
        assert_eq!((reader.gate.mode(), reader.records.len()), (Mode::Whole, 2));

        let later = Limits { now_ms: 300_000, ..LIMITS };
        reader.run(later);
        assert_eq!((reader.gate.mode(), reader.records.len()), (Mode::Split, 0));

        reader.gate.add_cut(SOURCE, 1, Cut { number: 2, ends: [(ID, 4)].into() });
        assert_eq!((reader.run(later), reader.gate.mode()), (vec![4], Mode::Whole));
    }

    #[test]
    fn a_transaction_is_split_if_it_is_too_large_or_takes_too_long() {
        for (end, now_ms, forbids_commit) in
            [(MAX_OFFSETS, 200_000, true), (MAX_OFFSETS + 1, 0, false), (9, 200_001, false)]
        {
            let mut reader = Reader::new(Mode::Whole, [0], &[end]);
            reader.run(LIMITS);
            reader.run(Limits { now_ms, ..LIMITS });
            assert_eq!(reader.gate.forbids_commit(), forbids_commit);
        }
    }
}
