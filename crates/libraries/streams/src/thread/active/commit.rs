//! Decides when an active task needs a commit, and takes its steps before and after one.

use std::time::Duration;

use headwater_client::Admin;
use headwater_client::consumer::Offsets;
use headwater_runtime::sync::lock;
use headwater_topology::Environment;

use super::{ActiveTask, guarded};
use crate::error::Result;
use crate::instance::Instance;
use crate::thread::cuts::Cuts;
use crate::thread::output::Output;
use crate::{changelog_expiry, lookup};

/// The longest [`ActiveTask::backlog_interval`]. It is well below the default transaction timeout.
const MAX_BACKLOG_INTERVAL: Duration = Duration::from_secs(3);

impl ActiveTask {
    pub(in crate::thread) fn uncommitted_bytes(&mut self) -> usize {
        (0..self.store_count).map(|index| self.store_mut(index).uncommitted_bytes()).sum()
    }

    pub(in crate::thread) fn needs_commit(&self) -> bool {
        self.has_uncommitted_output
            || self.task.commit_needed()
            || self.must_recommit && self.has_offsets()
    }

    /// The least time between two commits while the task lags. The work that a view defers until the
    /// commit can grow with its state, so at a fixed interval a backlog would take quadratic time.
    pub(in crate::thread) fn backlog_interval(&self) -> Duration {
        let has_backlog = self.lag().is_some_and(|lag| lag > 0);
        if has_backlog { MAX_BACKLOG_INTERVAL.min(2 * self.drain_time) } else { Duration::ZERO }
    }

    pub(in crate::thread) fn is_dirty(&mut self) -> bool {
        self.needs_commit() || self.requests_commit() || self.uncommitted_bytes() > 0
    }

    pub(in crate::thread) fn requests_commit(&self) -> bool {
        self.task.commit_requested()
            || self.cuts.as_ref().is_some_and(Cuts::requests_commit)
            || self.failed_at.is_some()
            || self.awaits_first_commit && self.has_offsets()
    }

    /// Flushes the caches and sends their output. Returns the offsets to commit, of which there is
    /// at least one.
    pub(in crate::thread) async fn prepare_commit(
        &mut self,
        instance: &Instance,
        admin: &Admin,
        environment: Environment<'_>,
        output: &mut Output<'_>,
    ) -> Result<Offsets> {
        if self.task.commit_needed() {
            let stream_time = self.task.metrics().stream_time;
            changelog_expiry::check(instance, self.id.subtopology, stream_time)?;
        }

        // Do not flush a task that has not run yet: flushing starts its processors, which may write
        // state or need a global table.
        if self.has_run {
            let began = instance.runtime.now();
            guarded(self.id, || self.task.drain(environment))?;
            if !self.cuts.as_ref().is_some_and(Cuts::requests_commit) {
                self.drain_time = instance.runtime.now() - began;
            }

            guarded(self.id, || self.task.flush(environment))?;
            self.send_output(instance, output).await?;
        }

        if self.cuts.as_ref().is_some_and(Cuts::writes_cut) {
            output.flush_transaction().await;
            self.check_deliveries()?;
            assert!(self.deliveries.is_empty(), "a cut includes all output of its commit");
        }
        if let Some(cuts) = &mut self.cuts {
            cuts.note_commit(&mut self.task);
            cuts.write_cut(admin, output).await?;
        }

        for warning in instance.config.listeners.warnings.iter().flat_map(|it| it()) {
            self.task.note_warning(&warning);
        }

        for it in self.task.offsets() {
            let input = &mut self.inputs[it.input];
            let bad =
                self.failed_at.as_ref().filter(|record| record.topic == input.partition.topic);
            let offset = bad.map_or(it.offset, |record| record.offset);
            input.committed = Some(offset.into());
        }
        for (index, input) in self.inputs.iter_mut().enumerate() {
            if let (Some(watch), Some(committed)) = (&mut input.tombstones, &input.committed)
                && let Some(time_ms) = watch.commit(committed.offset)
            {
                self.task.note_caught_up(index, time_ms);
            }
        }
        for (index, input) in self.inputs.iter_mut().enumerate() {
            if let Some(committed) = &mut input.committed {
                committed.leader_epoch = input.leader_epoch;
                committed.metadata = self.task.offset_metadata(index, &input.info.encode());
            }
        }

        let existing = self.inputs.iter().filter(|input| input.exists);
        Ok(existing
            .filter_map(|input| Some((input.partition.clone(), input.committed.clone()?)))
            .collect())
    }

    /// Makes the stores' changes durable, after the commit in Kafka.
    pub(in crate::thread) fn complete_commit(&mut self, instance: &Instance) -> Result<()> {
        self.check_deliveries()?;
        assert!(self.deliveries.is_empty(), "a commit waits for all writes");
        (0..self.store_count).try_for_each(|index| self.store_mut(index).commit())?;
        self.task.mark_committed();
        self.cuts.iter_mut().for_each(Cuts::complete_commit);
        self.has_uncommitted_output = false;
        if self.must_recommit && self.has_offsets() {
            self.must_recommit = false;
            self.awaits_first_commit = false;
            lock(&instance.committed_topic_ids)
                .extend(self.inputs.iter().map(|it| (it.partition.clone(), it.info.topic_id)));
        }
        let repartitions = self.inputs.iter().filter(|input| input.is_repartition && input.exists);
        let committed = repartitions
            .filter_map(|input| Some((input.partition.clone(), input.committed.as_ref()?.offset)));
        lock(&instance.purgeable).extend(committed);

        let stores = &instance.topology.subtopologies()[self.id.subtopology].stores;
        for (index, store) in stores.iter().enumerate() {
            let store = &instance.topology.stores()[*store];
            if let Some(time) = self.task.changelog_needed_from(index)
                && let Some(topic) = &store.changelog
                && !changelog_expiry::is_left_to_brokers(instance, store)
            {
                let partition = lookup::partition(topic, self.id.partition);
                lock(&instance.changelogs_needed_from).insert(partition, time);
            }
        }
        Ok(())
    }
}
