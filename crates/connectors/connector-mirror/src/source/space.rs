//! Decides which partitions of a migration wait, because a disk of the target is almost full.

use std::collections::BTreeSet;

use headwater_client::shared::SharedAdmin;
use headwater_client::{ConsumedRecord, TopicPartition};
use headwater_connector_api::Result;
use headwater_operations::mirror::DiskSpace;

use crate::cluster::Cluster;
use crate::flow::{Flow, Timer};

/// The approximate size of a record without its key, value and headers.
const RECORD_OVERHEAD_BYTES: usize = 16;

pub(super) struct TargetSpace {
    space: DiskSpace,
    timer: Timer,
    /// The tasks measure independently, so each may use only its part of an allowance.
    task_count: u64,
    /// Whether nothing was copied since the last measurement, and no partition waits.
    is_idle: bool,
}

impl TargetSpace {
    pub(super) fn new(flow: &Flow) -> Self {
        let task_count = flow.config.properties.get("tasks.max").and_then(|it| it.parse().ok());
        Self {
            space: DiskSpace::default(),
            timer: Timer::new(Some(DiskSpace::INTERVAL)),
            task_count: task_count.unwrap_or(1),
            is_idle: false,
        }
    }

    /// Counts records for the target's partition `remote`, with their uncompressed size.
    pub(super) fn count(&mut self, remote: &TopicPartition, records: &[ConsumedRecord<'_>]) {
        let len = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);
        let size = |record: &ConsumedRecord<'_>| {
            let headers: usize = record.headers().map(|(name, it)| name.len() + len(it)).sum();
            (RECORD_OVERHEAD_BYTES + len(record.key()) + len(record.value()) + headers) as u64
        };

        self.space.take(remote, records.iter().map(size).sum::<u64>() * self.task_count);
        self.is_idle = false;
    }

    pub(super) fn needs_measuring(&mut self) -> bool {
        !self.is_idle && (self.timer.take() || self.space.is_used_up())
    }

    /// Splits source `partitions` into those that may be copied and those that must wait.
    pub(super) async fn measure(
        &mut self,
        flow: &Flow,
        target: &SharedAdmin,
        partitions: Vec<TopicPartition>,
    ) -> Result<(Vec<TopicPartition>, Vec<TopicPartition>)> {
        let remotes = Vec::from_iter(partitions.iter().map(|it| flow.remote_partition(it)));
        let mut space = std::mem::take(&mut self.space);
        let had_note = space.note.is_some();
        let measuring =
            target.run(async move |admin| space.measure(admin, &remotes).await.map(|()| space));
        self.space = measuring.await.flatten().map_err(|error| Cluster::Target.error(error))?;
        if let Some(note) = self.space.note.as_ref().filter(|_| !had_note) {
            tracing::info!("{note}");
        }

        let mut causes = BTreeSet::new();
        let split = partitions.into_iter().partition(|partition| {
            let remote = flow.remote_partition(partition);
            causes.extend(self.space.wait_causes(&remote));
            self.space.has_room(&remote)
        });

        self.is_idle = causes.is_empty();
        causes.into_iter().for_each(|cause| flow.context.warn(cause));
        Ok(split)
    }
}
