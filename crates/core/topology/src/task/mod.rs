//! A task: one subtopology on one partition of each of its inputs.
//!
//! A runtime repeats: [`Task::add`] and [`Task::set_position`] after a fetch, [`Task::process`],
//! [`Task::punctuate`], and producing [`Task::output`]. To commit it calls [`Task::flush`],
//! produces the output, and commits [`Task::offsets`] and the stores.

mod clock;
mod input;
mod metadata;
mod watermark;

use std::collections::VecDeque;

pub use input::InputRecord;
use input::Inputs;
pub use metadata::{CommittedWarning, InputLoss, OffsetMetadata, SPLIT_NOTE};
pub use watermark::Watermark;

use crate::dataflow::{Clock, Context, Environment, Subtopology, TaskState};
use crate::error::{Error, Result};
use crate::id::NodeId;
use crate::output::OutputRecord;
use crate::store::{State, Store};
use crate::topology::Topology;
use crate::unusable::UnusableRecord;

/// The settings of a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskConfig {
    /// The memory for the record caches of all the task's stores. With zero, every update is logged
    /// and emitted at once.
    pub cache_bytes: usize,
    /// How long the task waits for new records on an empty input partition while another input has
    /// records (`max.task.idle.ms`). With −1 it never waits, even if the broker has unfetched
    /// records for the empty input.
    pub max_idle_ms: i64,
    /// How often, at most, outer joins and emit-on-close aggregations look for closed windows.
    pub emit_interval_ms: i64,
}

impl Default for TaskConfig {
    fn default() -> Self {
        TaskConfig { cache_bytes: 10 << 20, max_idle_ms: 0, emit_interval_ms: 1000 }
    }
}

/// An offset to commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitOffset {
    /// The input topic that the offset belongs to, as an index into [`Subtopology::inputs`].
    pub input: usize,
    /// The next offset to process.
    pub offset: i64,
    /// The offset's metadata, in the format of Kafka Streams. [`Task::resume`] reads it.
    pub metadata: String,
}

/// Counters since the task was created, and gauges.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TaskMetrics {
    /// The number of input records processed.
    pub processed_records: u64,
    /// The number of records dropped because they were late or lacked a key or value. A late record
    /// is counted once for each closed window that it belongs to.
    pub dropped_records: u64,
    /// Reads that a cache served.
    pub cache_hits: u64,
    /// Reads that a cache could have served, but that reached the byte store.
    pub cache_misses: u64,
    /// The estimated memory of the caches.
    pub cache_bytes: usize,
    /// The largest timestamp processed, or −1.
    pub stream_time: i64,
}

/// Runs a subtopology for one partition.
pub struct Task {
    topology: Topology,
    config: TaskConfig,
    nodes: Vec<NodeId>,
    inputs: Inputs,
    state: TaskState,
    /// Store indexes in the order in which their caches are flushed: upstream stores first.
    flush_order: Vec<usize>,
    watermarks: VecDeque<Watermark>,
    /// The latest watermark for windows whose offsets the task has reached.
    reached_watermark: i64,
    started: bool,
    worked: bool,
    processed_records: u64,
}

impl Task {
    /// Creates a task from its restored stores, given in the order of [`Subtopology::stores`].
    pub fn new(
        topology: &Topology,
        subtopology: usize,
        partition: i32,
        stores: Vec<Box<dyn Store>>,
        config: TaskConfig,
    ) -> Result<Task> {
        match topology.subtopologies().get(subtopology) {
            Some(part) if part.stores.len() == stores.len() => {
                Task::of(topology, part, partition, stores, config)
            }
            Some(part) => {
                let needed = part.stores.len();
                let given = stores.len();
                Err(Error::Usage(format!(
                    "Subtopology {subtopology} has {needed} stores, not {given}."
                )))
            }
            None => Err(Error::Usage(format!("The topology has no subtopology {subtopology}."))),
        }
    }

    pub(crate) fn of(
        topology: &Topology,
        part: &Subtopology,
        partition: i32,
        stores: Vec<Box<dyn Store>>,
        config: TaskConfig,
    ) -> Result<Task> {
        let plan = &*topology.0;
        let mut state = TaskState {
            partition,
            emit_interval_ms: config.emit_interval_ms,
            stream_time: -1,
            nodes: plan.nodes.iter().map(|_| Default::default()).collect(),
            store_indexes: vec![usize::MAX; plan.stores.len()],
            ..TaskState::default()
        };
        for (index, (id, store)) in part.stores.iter().zip(stores).enumerate() {
            let spec = plan.stores[*id].clone();
            let table = spec.emitter.map(|table| plan.node(table));
            let keep_old = table.is_some_and(|table| table.send_old || table.joins.is_joined);
            state.stores.push(State::open(spec, store, index, config.cache_bytes, keep_old)?);
            state.store_indexes[*id] = index;
        }

        let mut flush_order: Vec<usize> = (0..state.stores.len()).collect();
        flush_order.sort_by_key(|index| {
            state.stores[*index].spec.emitter.map_or(usize::MAX, |table| table.0)
        });
        let sources = part.inputs.iter().map(|name| {
            plan.sources
                .iter()
                .position(|source| plan.topic(source.topic) == name)
                .expect("a source for each input")
        });

        Ok(Task {
            topology: topology.clone(),
            config,
            nodes: part.nodes.clone(),
            inputs: Inputs::new(sources),
            state,
            flush_order,
            watermarks: VecDeque::new(),
            reached_watermark: -1,
            started: false,
            worked: false,
            processed_records: 0,
        })
    }

    /// Continues from a committed offset and its metadata. To be called before the task gets
    /// records.
    pub fn resume(&mut self, input: usize, offset: i64, metadata: &str) {
        let queue = &mut self.inputs.queues[input];
        queue.committed = Some(offset);
        // Advance the sequence numbers that distinguish duplicates in a window store by each
        // input's committed offset. Kafka Streams restarts them at zero, and can then overwrite a
        // stored record with the same key and timestamp.
        for store in &mut self.state.stores {
            store.sequence = store.sequence.wrapping_add(offset as i32);
        }
        let Some(OffsetMetadata { partition_time: time, operators, .. }) =
            OffsetMetadata::decode(metadata)
        else {
            return;
        };
        queue.time = time;
        self.state.stream_time = self.state.stream_time.max(time);
        self.state.stores.iter_mut().for_each(|store| store.resumed_time = self.state.stream_time);
        for (name, number) in operators {
            let kept = self.state.metadata.entry(name).or_insert(number);
            *kept = number.max(*kept);
        }
    }

    /// Clears the position of an input partition, so that the task accepts records from lower
    /// offsets again. The input must have no queued records.
    pub fn reset_position(&mut self, input: usize) {
        self.inputs.queues[input].reset_position();
    }

    /// Notes that an input topic has lost records at `offset`. All later commits have the note, for
    /// [`OffsetMetadata::topics_with_loss`].
    pub fn note_loss(&mut self, topic: &str, loss: InputLoss, offset: i64) {
        self.state.metadata.insert([loss.prefix(), topic].concat(), offset);
        self.state.metadata_changed = true;
    }

    /// Adds a warning about the results to all later commits, for [`OffsetMetadata::warnings`].
    #[doc(hidden)]
    pub fn note_warning(&mut self, warning: &CommittedWarning) {
        metadata::note_warning(&mut self.state.metadata, warning);
    }

    /// The time that the runtime has last given to [`Task::note_caught_up`], also in an earlier run.
    #[doc(hidden)]
    pub fn caught_up_ms(&self, input: usize) -> Option<i64> {
        self.state.metadata.get(&format!("{}{input}", metadata::CAUGHT_UP_PREFIX)).copied()
    }

    /// Notes for all later commits that the task has processed what an input had at `time_ms`.
    #[doc(hidden)]
    pub fn note_caught_up(&mut self, input: usize, time_ms: i64) {
        self.state.metadata.insert(format!("{}{input}", metadata::CAUGHT_UP_PREFIX), time_ms);
    }

    /// A number that the runtime has last given to [`Task::replace_cut_notes`], also in an earlier
    /// run.
    #[doc(hidden)]
    pub fn cut_note(&self, name: &str) -> Option<i64> {
        self.state.metadata.get(&[metadata::CUT_PREFIX, name].concat()).copied()
    }

    /// Replaces the numbers with which a runtime that follows cuts continues from a commit.
    #[doc(hidden)]
    pub fn replace_cut_notes(&mut self, notes: Vec<(String, i64)>) {
        self.state.metadata.retain(|name, _| !name.starts_with(metadata::CUT_PREFIX));
        for (name, number) in notes {
            self.state.metadata.insert([metadata::CUT_PREFIX, &name].concat(), number);
        }
    }

    /// The offset that a commit would have for an input.
    #[doc(hidden)]
    pub fn next_offset(&self, input: usize) -> Option<i64> {
        let queue = &self.inputs.queues[input];
        queue.next_offset().or(queue.committed)
    }

    /// Makes the task collect the records that its operators reject, for [`Task::take_unusable`].
    /// With `with_bytes`, the original keys and values are included. That costs a copy of each
    /// source record, which a topology with watermarks also writes to its repartition topics.
    pub fn report_unusable(&mut self, with_bytes: bool) {
        self.state.unusable.get_or_insert_default();
        self.inputs.queues.iter_mut().for_each(|queue| queue.keeps_originals = with_bytes);
    }

    /// Removes and returns the records that the topology's operators could not process since the
    /// last call.
    pub fn take_unusable(&mut self) -> Vec<UnusableRecord> {
        self.state.unusable.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Queues a copy of a record. Offsets must ascend.
    pub fn add(&mut self, input: usize, record: InputRecord<'_>) {
        self.inputs.add(input, record);
    }

    /// Updates an input partition's fetch position and, if known, its end offset. Call it after
    /// passing the fetched records to the task.
    ///
    /// The position and end offset determine the input partition's lag. While an input has no
    /// buffered records and its lag is unknown or positive, the task does not process its other
    /// inputs.
    pub fn set_position(&mut self, input: usize, position: i64, end_offset: Option<i64>) {
        self.inputs.queues[input].set_position(position, end_offset);
    }

    /// How many records of an input are queued.
    pub fn buffered_records(&self, input: usize) -> usize {
        self.inputs.queues[input].len()
    }

    /// The size of the queued keys and values of an input.
    pub fn buffered_bytes(&self, input: usize) -> usize {
        self.inputs.queues[input].byte_size()
    }

    /// Processes up to `max_records` records in the order of their timestamps, each with its
    /// stream-time punctuations.
    ///
    /// Returns the number of records processed, which is below `max_records` if the input queues
    /// are empty or the task must wait for an input. Applying a watermark counts as one record.
    pub fn process(&mut self, env: Environment<'_>, max_records: usize) -> Result<usize> {
        self.start(env)?;
        if self.has_due_watermark() {
            return self.apply_watermark(env, max_records).map(|()| 1);
        }
        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        for count in 0..max_records {
            let next = self.inputs.next(
                cx.plan,
                cx.task.partition,
                env.now_ms,
                self.config.max_idle_ms,
            )?;
            let Some((source, record, provenance)) = next else { return Ok(count) };
            self.processed_records += 1;
            clock::advance(cx, record.timestamp, || self.inputs.is_empty());
            cx.forward_from(provenance, cx.plan.node(cx.plan.sources[source].node), record)?;
            cx.punctuate(Clock::StreamTime, cx.task.stream_time)?;
            cx.evict(self.config.cache_bytes)?;
        }
        Ok(max_records)
    }

    /// Runs the wall-clock punctuations that are due.
    pub fn punctuate(&mut self, env: Environment<'_>) -> Result<()> {
        self.start(env)?;
        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        self.worked |= cx.punctuate(Clock::WallClock, env.now_ms)?;
        cx.evict(self.config.cache_bytes)
    }

    /// Whether a wall-clock punctuation is scheduled that can still emit results.
    #[doc(hidden)]
    pub fn has_deferred_work(&self) -> bool {
        self.state.schedules.has_deferred_work()
    }

    /// Makes the punctuations of [`Task::has_deferred_work`] due at once. The others wait for a later
    /// time, because they could defer more work for ever.
    #[doc(hidden)]
    pub fn hasten_deferred_work(&mut self, now_ms: i64) {
        self.state.schedules.hasten_deferred_work(now_ms);
    }

    /// When the next wall-clock punctuation is due.
    pub fn next_punctuation_ms(&self) -> Option<i64> {
        self.state.schedules.next_due_ms(Clock::WallClock)
    }

    /// Finishes the work that processors have deferred until the commit. [`Task::flush`] begins with
    /// this, so a runtime calls it only to measure it.
    #[doc(hidden)]
    pub fn drain(&mut self, env: Environment<'_>) -> Result<()> {
        self.start(env)?;
        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
            node.operator.drain(cx, node)?;
        }
        Ok(())
    }

    /// Flushes the task's cached and buffered updates to its state stores, changelogs and
    /// downstream operators, and removes expired windows. Must precede each commit.
    pub fn flush(&mut self, env: Environment<'_>) -> Result<()> {
        self.drain(env)?;
        let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
        for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
            if std::mem::take(&mut cx.node(node.id).has_deferred_output) {
                node.operator.emit_due(cx, node)?;
            }
        }
        // Repeat until no cache is dirty, because a processor can update a store that was already
        // flushed.
        while cx.task.stores.iter().any(State::is_dirty) {
            self.flush_order.iter().try_for_each(|index| cx.flush_cache(*index))?;
        }
        for node in self.nodes.iter().map(|node| cx.plan.node(*node)) {
            node.operator.flush(cx, node)?;
        }
        cx.task.stores.iter_mut().try_for_each(State::expire)?;
        cx.evict(self.config.cache_bytes)?;
        self.note_capped_time();
        self.note_buffered_records(env)
    }

    fn start(&mut self, env: Environment<'_>) -> Result<()> {
        if !std::mem::replace(&mut self.started, true) {
            // The watermark of an earlier run would hold back downstream tasks forever.
            if self.state.watermark.is_none() {
                self.state.metadata.remove(metadata::WATERMARK);
                self.state.metadata.remove(metadata::DELAYED_WATERMARK);
            }

            let cx = &mut Context { plan: &self.topology.0, task: &mut self.state, env };
            // Start child operators first, so that a processor can forward records while it
            // initializes.
            for node in self.nodes.iter().rev().map(|node| cx.plan.node(*node)) {
                node.operator.start(cx, node)?;
            }
            cx.task.schedules.order_by_node();
            self.worked =
                cx.task.output.byte_size() > 0 || cx.task.stores.iter().any(State::is_dirty);
        }
        Ok(())
    }

    /// The records to produce, in their order.
    pub fn output(&self) -> impl Iterator<Item = OutputRecord<'_>> {
        self.state.output.records(&self.topology.0.written_topics, self.state.partition)
    }

    /// The size in bytes of the output buffered in [`Task::output`]; zero if it is empty.
    pub fn output_bytes(&self) -> usize {
        self.state.output.byte_size()
    }

    /// Discards the output after it has been passed to the producer.
    pub fn clear_output(&mut self) {
        self.state.output.clear();
    }

    /// Whether the task has done work, advanced an input offset or been asked to commit since
    /// [`Task::mark_committed`].
    pub fn commit_needed(&self) -> bool {
        let advanced = |queue: &input::Queue| queue.next_offset() > queue.committed;
        self.worked || self.state.commit_requested || self.inputs.queues.iter().any(advanced)
    }

    /// Whether a processor has asked for an early commit.
    pub fn commit_requested(&self) -> bool {
        self.state.commit_requested
    }

    /// Returns the input offsets to commit: those whose position or metadata has changed since
    /// [`Task::mark_committed`].
    pub fn offsets(&self) -> Vec<CommitOffset> {
        let queues = self.inputs.queues.iter().enumerate();
        let changed = queues.filter(|(_, queue)| {
            queue.next_offset() > queue.committed || self.state.metadata_changed && queue.time >= 0
        });
        let offsets = changed.filter_map(|(input, queue)| {
            let offset = queue.next_offset().or(queue.committed)?;
            Some(CommitOffset { input, offset, metadata: self.offset_metadata(input, &[]) })
        });
        offsets.collect()
    }

    /// Encodes the metadata string to commit with an input partition's offset, with the runtime's
    /// `extension` bytes appended.
    pub fn offset_metadata(&self, input: usize, extension: &[u8]) -> String {
        metadata::encode(self.inputs.queues[input].time, &self.state.metadata, extension)
    }

    /// Notes that the present [`Task::offsets`] have been committed.
    pub fn mark_committed(&mut self) {
        for queue in &mut self.inputs.queues {
            queue.committed = queue.committed.max(queue.next_offset());
        }
        (self.worked, self.state.metadata_changed, self.state.commit_requested) =
            (false, false, false);
    }

    /// Resizes the caches. A task that was created without caches gets none.
    pub fn set_cache_bytes(&mut self, bytes: usize) {
        self.config.cache_bytes = bytes;
    }

    /// Returns the state store at this index in [`Subtopology::stores`]. Updates that are still in
    /// the record cache are not visible in it until the next [`Task::flush`].
    pub fn store(&self, index: usize) -> &dyn Store {
        &*self.state.stores[index].store
    }

    /// Mutable access to a store (see [`Task::store`]), so that the runtime can commit it. Its
    /// entries must not be changed.
    pub fn store_mut(&mut self, index: usize) -> &mut dyn Store {
        &mut *self.state.stores[index].store
    }

    /// Ends the task and returns its stores.
    pub fn into_stores(self) -> Vec<Box<dyn Store>> {
        self.state.stores.into_iter().map(|state| state.store).collect()
    }

    /// The task's counters and gauges.
    pub fn metrics(&self) -> TaskMetrics {
        let stores = &self.state.stores;
        TaskMetrics {
            processed_records: self.processed_records,
            dropped_records: self.state.dropped_records + self.inputs.dropped,
            cache_hits: stores.iter().map(|state| state.hits).sum(),
            cache_misses: stores.iter().map(|state| state.misses).sum(),
            cache_bytes: stores.iter().map(State::cache_bytes).sum(),
            stream_time: self.state.stream_time,
        }
    }

    /// How often a record arrived after its window had closed, since the task was created.
    pub fn late_records(&self) -> u64 {
        self.state.late_records
    }

    /// For a store whose changelog the application may purge: the timestamp before which its
    /// records are no longer needed once the task has committed. `index` is that of
    /// [`Task::store`].
    pub fn changelog_needed_from(&self, index: usize) -> Option<i64> {
        self.state.stores[index].changelog_needed_from()
    }

    /// Writes the updates in the record caches to the task's state stores, so that queries in tests
    /// see them.
    pub(crate) fn write_through(&mut self) -> Result<()> {
        self.state.stores.iter_mut().try_for_each(State::write_through)
    }
}
