//! Makes a task follow cuts: holds its fetched records until its [`Gate`] admits them, reads the
//! cut topics, and writes a cut of the task's output with each whole commit.

use std::collections::VecDeque;
use std::time::Duration;

use headwater_client::{Admin, ConsumedRecord, Consumer, RecordMetadata, TopicPartition, Uuid};
use headwater_streams_formats::Cut;
use headwater_topology::{Header, InputRecord, SPLIT_NOTE, Task};

use super::opening::TaskInput;
use super::output::Output;
use crate::config::CutTopics;
use crate::error::{Error, ErrorKind, Result};
use crate::lookup;
use crate::machine::commit::hash;
use crate::machine::gate::{Gate, Limits, Mode};
use crate::machine::stops::{INDEPENDENT, InputTopic, SOURCE, Stop};
use crate::machine::transaction_timeout::TransactionTimeout;

/// The offsets of a backlog that are processed in one commit, and as many again for each
/// [`COSTLY_DRAIN`] that the last commit has spent on deferred work.
const BACKLOG_OFFSETS: i64 = 10_000;
const COSTLY_DRAIN: Duration = Duration::from_millis(200);
/// The transaction timeout that one offset needs. It is far above the usual time of a record,
/// because an expired transaction has to be repeated.
const TIMEOUT_PER_OFFSET: Duration = Duration::from_millis(1);

/// The usual number of offsets between the last processed record and the committed offset: one
/// marker. Only other numbers are stored.
const USUAL_GAP: i64 = 1;

fn gap_note(input: usize) -> String {
    format!("gap:{input}")
}

fn position_note(cut_topic: &str) -> String {
    format!("at:{:x}", hash(cut_topic))
}

struct HeldRecord {
    offset: i64,
    timestamp: i64,
    /// The lengths of the key and the value, unless they are null.
    lengths: [Option<usize>; 2],
    headers: Vec<Header>,
}

/// The fetched records of one input that the gate has not admitted.
#[derive(Default)]
struct Held {
    records: VecDeque<HeldRecord>,
    /// The keys and values of the records, after those of the released ones.
    bytes: Vec<u8>,
    released_bytes: usize,
    position: Option<i64>,
}

impl Held {
    fn push(&mut self, record: &ConsumedRecord<'_>) {
        if self.released_bytes > self.bytes.len() / 2 {
            self.bytes.drain(..std::mem::take(&mut self.released_bytes));
        }

        let parts = [record.key(), record.value()];
        parts.into_iter().flatten().for_each(|part| self.bytes.extend_from_slice(part));
        self.records.push_back(HeldRecord {
            offset: record.offset(),
            timestamp: record.timestamp(),
            lengths: parts.map(|part| part.map(<[u8]>::len)),
            headers: record.owned_headers(),
        });
    }

    /// Passes the first records to a task's input, as long as `admit` accepts their offsets.
    fn release(&mut self, task: &mut Task, input: usize, mut admit: impl FnMut(i64) -> bool) {
        let mut rest = &self.bytes[self.released_bytes..];
        while let Some(record) = self.records.pop_front_if(|it| admit(it.offset)) {
            let HeldRecord { offset, timestamp, lengths, headers } = record;
            let [key, value] = lengths.map(|length| rest.split_off(..length?));
            task.add(input, InputRecord { offset, timestamp, key, value, headers });
        }

        self.released_bytes = self.bytes.len() - rest.len();
        if self.records.is_empty() {
            (self.bytes, self.released_bytes) = (Vec::new(), 0);
        }
    }

    fn next_offset(&self) -> Option<i64> {
        self.records.front().map(|record| record.offset).or(self.position)
    }
}

struct Feed {
    partition: TopicPartition,
    /// The offset of the cut at which a later run of the task begins to read.
    position: Option<i64>,
    is_paused: bool,
}

/// What the stream thread allows a task in one turn.
#[derive(Clone, Copy)]
pub(super) struct Turn {
    /// Whether the task must not begin further work, because of a drain or a pause.
    pub(super) is_draining: bool,
    pub(super) timeout: TransactionTimeout,
}

pub(super) struct Cuts {
    gate: Gate,
    held: Vec<Held>,
    feeds: Vec<Feed>,
    /// The task's output topic and its cut topic.
    output: Option<(String, String)>,
    output_id: Option<Uuid>,
    /// The offset after the task's last output, unless that has to be looked up.
    output_end: Option<i64>,
    /// The stop whose records are all processed, until it is committed.
    finished: Option<Stop>,
    /// The stop of the last whole commit.
    committed: Option<Stop>,
    /// The transaction timeout without which the task does not begin its next target.
    pub(super) wanted_timeout: Option<Duration>,
    /// Whether the task has ever left for a target. Before that it must emit nothing, because the
    /// result of empty tables is no state of the database.
    pub(super) has_begun: bool,
    commits_early: bool,
}

impl Cuts {
    /// `task` must have resumed from the committed offsets of `inputs`.
    pub(super) fn new(topics: &CutTopics, task: &Task, inputs: &[TaskInput]) -> Cuts {
        let mode = match task.cut_note(SPLIT_NOTE) {
            None => Mode::New,
            Some(0) => Mode::Whole,
            Some(_) => Mode::Split,
        };

        let mut cut_topics = vec![&topics.source];
        let mut gate_inputs = Vec::new();
        for (index, input) in inputs.iter().enumerate() {
            let upstream = topics.upstream.get(&input.partition.topic);
            let feed = match upstream {
                Some(_) => cut_topics.len(),
                None if topics.independent.contains(&input.partition.topic) => INDEPENDENT,
                None => SOURCE,
            };
            cut_topics.extend(upstream);

            let usual_gap = if mode == Mode::New { 0 } else { USUAL_GAP };
            let gap = task.cut_note(&gap_note(index)).unwrap_or(usual_gap);
            let admitted_end = input.committed.as_ref().map_or(0, |it| (it.offset - gap).max(0));
            gate_inputs
                .push((InputTopic { id: input.info.topic_id.to_bytes(), feed }, admitted_end));
        }

        let feed = |topic: &&String| Feed {
            partition: lookup::partition(topic, 0),
            position: task.cut_note(&position_note(topic)),
            is_paused: false,
        };
        Cuts {
            gate: Gate::new(&gate_inputs, cut_topics.len(), mode),
            held: inputs.iter().map(|_| Held::default()).collect(),
            feeds: cut_topics.iter().map(feed).collect(),
            output: topics.output.clone(),
            output_id: None,
            output_end: None,
            finished: None,
            committed: None,
            wanted_timeout: None,
            has_begun: false,
            commits_early: cfg!(debug_assertions) && topics.plants_early_commit,
        }
    }

    pub(super) fn partitions(&self) -> impl Iterator<Item = TopicPartition> {
        self.feeds.iter().map(|feed| feed.partition.clone())
    }

    pub(super) fn seek(&self, consumer: &Consumer) -> Result<()> {
        for Feed { partition, position, .. } in &self.feeds {
            match position {
                Some(offset) => consumer.seek(partition, *offset)?,
                None => consumer.seek_to_beginning(std::slice::from_ref(partition))?,
            }
        }
        Ok(())
    }

    /// Reads a cut topic from its beginning after a discontinuity in it. Missed cuts only make the
    /// next commit larger.
    pub(super) fn rewind(&self, consumer: &Consumer, partition: &TopicPartition) -> Result<()> {
        if self.feeds.iter().any(|feed| feed.partition == *partition) {
            consumer.seek_to_beginning(std::slice::from_ref(partition))?;
        }
        Ok(())
    }

    /// Reads the fetched cuts. Returns whether there were any.
    pub(super) fn read_cuts(&mut self, consumer: &Consumer) -> headwater_client::Result<bool> {
        let mut has_read = false;
        for (index, feed) in self.feeds.iter_mut().enumerate() {
            let room = self.gate.stops.room(index);
            let partition = std::slice::from_ref(&feed.partition);
            match (std::mem::replace(&mut feed.is_paused, room == 0), room == 0) {
                (false, true) => consumer.pause(partition)?,
                (true, false) => consumer.resume(partition)?,
                _ => {}
            }

            for record in consumer.poll_partition(&feed.partition, room)?.records.records() {
                has_read = true;
                if let Some(cut) = record.value().and_then(Cut::decode) {
                    self.gate.add_cut(index, record.offset(), cut);
                }
            }
        }
        Ok(has_read)
    }

    pub(super) fn hold(&mut self, input: usize, record: &ConsumedRecord<'_>) {
        self.held[input].push(record);
    }

    pub(super) fn set_position(&mut self, input: usize, position: i64, stable_end: Option<i64>) {
        self.held[input].position = Some(position);
        if let Some(offset) = stable_end {
            self.gate.note_stable_end(input, offset);
        }
    }

    /// The number and the size of the records that are held for an input.
    pub(super) fn held(&self, input: usize) -> (usize, usize) {
        let held = &self.held[input];
        (held.records.len(), held.bytes.len() - held.released_bytes)
    }

    pub(super) fn note_discontinuity(&mut self, now_ms: u64) {
        self.gate.note_discontinuity(now_ms);
    }

    pub(super) fn reset_input(&mut self, input: usize, topic_id: Uuid) {
        self.held[input] = Held::default();
        self.gate.reset_input(input, topic_id.to_bytes());
    }

    /// Passes the records to the task that belong to its next commit.
    pub(super) fn release(
        &mut self,
        task: &mut Task,
        turn: Turn,
        now_ms: u64,
        drain_time: Duration,
    ) {
        if self.finished.is_some() {
            return;
        }

        let drains = (drain_time.as_millis() / COSTLY_DRAIN.as_millis()).min(100) as i64;
        let backlog_offsets = BACKLOG_OFFSETS * (1 + drains);
        let max_open = turn.timeout.max() * 2 / 3;
        let offsets = self.gate.plan(Limits { now_ms, backlog_offsets, max_open });

        self.wanted_timeout = None;
        if let Some(offsets) = offsets.filter(|_| !turn.is_draining && !self.gate.is_open()) {
            let needed = TIMEOUT_PER_OFFSET * u32::try_from(offsets).unwrap_or(u32::MAX);
            if turn.timeout.is_shorter_than(needed) {
                self.wanted_timeout = Some(needed);
            } else {
                self.gate.open(now_ms);
            }
        }
        self.has_begun |= self.gate.is_open();

        for (input, held) in self.held.iter_mut().enumerate() {
            held.release(task, input, |offset| self.gate.admit(input, offset));

            // The task sees no lag, so it never waits for the records that are held.
            let Some(next_offset) = held.next_offset() else { continue };
            task.set_position(input, next_offset, Some(next_offset));
            self.gate.note_next(input, next_offset, !held.records.is_empty());
        }
        self.gate.pass_gaps();
    }

    /// Whether all records of the target have been released, and [`Cuts::finish`] is due.
    pub(super) fn has_arrived(&self) -> bool {
        self.gate.has_arrived()
    }

    pub(super) fn finish(&mut self) {
        self.finished = Some(self.gate.finish());
    }

    /// Makes the results of a punctuation one whole commit, whose cut lets other views read them.
    pub(super) fn repeat_stop(&mut self, now_ms: u64) {
        if let Some(stop) = self.committed.as_ref().filter(|_| self.finished.is_none()) {
            self.gate.return_to(stop, now_ms);
        }
    }

    /// Whether the task should take another turn without waiting for a fetch.
    pub(super) fn has_choice(&self) -> bool {
        self.gate.has_choice()
    }

    pub(super) fn forbids_commit(&self) -> bool {
        self.gate.forbids_commit() && !self.commits_early
    }

    pub(super) fn requests_commit(&self) -> bool {
        self.finished.is_some()
    }

    pub(super) fn note_written(&mut self, written: &RecordMetadata) {
        if self.output.as_ref().is_some_and(|(topic, _)| *topic == written.topic) {
            self.output_end = (written.offset >= 0).then_some(written.offset + 1);
        }
    }

    /// Stores in the task's offset metadata what a later run needs to continue from this commit.
    pub(super) fn note_commit(&mut self, task: &mut Task) {
        assert!(!self.forbids_commit(), "a commit between two stops is noted as split");
        assert!(
            self.finished.is_none() || !task.has_deferred_work(),
            "a whole commit has all results of its records"
        );
        if self.gate.mode() == Mode::New {
            return;
        }

        let is_at_latest = !self.gate.is_open() && !self.gate.has_later_stop();
        let stop = self.gate.stops.latest.as_ref().filter(|_| is_at_latest && self.has_begun);
        if let Some(stop) = stop.or(self.finished.as_ref()) {
            let feeds = self.feeds.iter_mut().zip(&stop.positions);
            feeds.for_each(|(feed, offset)| feed.position = Some(*offset));
        }

        let mut notes = vec![(SPLIT_NOTE.to_owned(), i64::from(self.gate.mode() == Mode::Split))];
        for Feed { partition, position, .. } in &self.feeds {
            notes.extend(position.map(|offset| (position_note(&partition.topic), offset)));
        }
        for input in 0..self.held.len() {
            let offset = task.next_offset(input).unwrap_or(0);
            let gap = (offset - self.gate.admitted_end(input)).max(0);
            notes.extend((gap != USUAL_GAP).then(|| (gap_note(input), gap)));
        }
        task.replace_cut_notes(notes);
    }

    /// Whether the next commit has a cut, which needs the offsets of all earlier output.
    pub(super) fn writes_cut(&self) -> bool {
        self.finished.is_some() && self.output.is_some()
    }

    /// Adds the cut of a finished stop to the transaction. All output must be acknowledged.
    pub(super) async fn write_cut(&mut self, admin: &Admin, output: &Output<'_>) -> Result<()> {
        let (Some(stop), Some((topic, cut_topic))) = (&self.finished, &self.output) else {
            return Ok(());
        };

        let id = match self.output_id {
            Some(id) => id,
            None => {
                let described = lookup::topics(admin, vec![topic.clone()]).await?;
                let missing = || Error::new(ErrorKind::Unavailable, format!("{topic} is missing"));
                described.get(topic).ok_or_else(missing)?.id
            }
        };
        let end = match self.output_end {
            Some(end) => end,
            None => {
                let partition = [lookup::partition(topic, 0)];
                lookup::log_ranges(admin, &partition).await?[&partition[0]].end
            }
        };
        (self.output_id, self.output_end) = (Some(id), Some(end));

        let mut cut = stop.cut.clone();
        cut.ends.insert(id.to_bytes(), end);
        output.send_value(cut_topic, &cut.encode()).await
    }

    pub(super) fn complete_commit(&mut self) {
        self.committed = self.finished.take().or(self.committed.take());
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::admin::CommittedOffset;
    use headwater_topology::{Builder, Bytes, OffsetMetadata, Topic};

    use super::*;
    use crate::machine::commit::CommitInfo;

    /// The notes `split` of 1, `gap:0` of 2, and the position 7 in the topic `cuts`.
    const STORED: &str = "AgAAAAAAAAAJAAAAAwAAABloZWFkd2F0ZXI6Y3V0OmF0Ojc2Y2MxYjI5AAAAAAAAAAcAAA\
                          ATaGVhZHdhdGVyOmN1dDpnYXA6MAAAAAAAAAACAAAAE2hlYWR3YXRlcjpjdXQ6c3BsaXQA\
                          AAAAAAAAAQ==";

    #[test]
    fn the_notes_of_a_commit_are_read_and_written_as_stored() {
        let builder = Builder::new("app");
        let topic = |name| Topic::<Vec<u8>, Vec<u8>>::new(name, Bytes, Bytes);
        builder.stream(&topic("in")).to(&topic("out"));
        let mut task =
            Task::new(&builder.build().unwrap(), 0, 0, Vec::new(), Default::default()).unwrap();
        task.resume(0, 12, STORED);
        assert!(OffsetMetadata::decode(STORED).unwrap().is_between_cuts());

        let input = TaskInput {
            partition: lookup::partition("in", 0),
            exists: true,
            committed: Some(CommittedOffset::from(12)),
            leader_epoch: -1,
            info: CommitInfo::default(),
            partition_count: 1,
        };
        let topics = CutTopics { source: "cuts".to_owned(), ..CutTopics::default() };
        let mut cuts = Cuts::new(&topics, &task, &[input]);
        assert_eq!((cuts.gate.mode(), cuts.gate.admitted_end(0)), (Mode::Split, 10));
        assert_eq!(cuts.feeds[SOURCE].position, Some(7));

        cuts.note_commit(&mut task);
        assert_eq!(task.offset_metadata(0, &[]), STORED);
    }
}
