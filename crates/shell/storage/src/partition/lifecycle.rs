//! Reconfiguration and clean shutdown of a partition.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_base::error_code::ErrorCode;
use headwater_log::{LogConfig, LogError};

use super::{Partition, PartitionSettings, Role};
use crate::checkpoints::{CheckpointedLog, Checkpoints, Stopped};

impl Partition {
    /// Applies new settings to the partition. Returns true if the compaction settings changed,
    /// which aborts any running compaction. The caller can acquire the lock
    /// [`Partition::reshaping`] to be sure that the compaction makes no more changes.
    pub fn configure(&self, settings: PartitionSettings) -> bool {
        let terms = settings.compaction_settings();
        let mut state = self.state();
        state.log.set_config(settings.log_config());
        state.awaits_remote_log &= settings.topic.tier.is_enabled;
        if matches!(state.role, Role::Leader { .. }) {
            state.log.drop_stale_prefix();
        }
        if let Some(leading) = &mut state.leading {
            leading.configure(&settings);
        }
        // Replace the settings under the partition's lock, so that a concurrent switch to a future
        // replica does not configure the new log with stale settings.
        self.settings.swap(Arc::new(settings)).compaction_settings() != terms
    }

    /// The settings of the partition's log.
    #[must_use]
    pub fn log_config(&self) -> LogConfig {
        self.settings.load().log_config()
    }

    /// The partition's current settings.
    #[must_use]
    pub fn settings(&self) -> Arc<PartitionSettings> {
        self.settings.load_full()
    }

    /// How long the files of a deleted partition are kept (`file.delete.delay.ms`).
    pub fn delete_delay(&self) -> Duration {
        Duration::from_millis(
            u64::try_from(self.settings.load().topic.file_delete_delay_ms).unwrap_or(0),
        )
    }

    /// Closes the partition for a clean shutdown: syncs its records, indexes and producer state.
    ///
    /// # Errors
    /// I/O errors.
    pub fn stop(&self) -> Result<Stopped, LogError> {
        let _ = self.close(ErrorCode::NotLeaderOrFollower);
        // Wait for a running checkpoint, which writes temporary files with the same names.
        let (_reshaping, _syncing) = (self.reshaping(), self.syncing());
        let mut state = self.state();
        state.log.close()?;
        let end = state.log.log_end_offset();
        Ok(Stopped {
            recovery_point: end,
            log_start_offset: state.log.log_start_offset(),
            high_watermark: if state.is_only_replica() { end } else { state.high_watermark },
        })
    }

    /// Whether the next checkpoint writes the log's first manifest.
    pub(crate) fn awaits_manifest(&self) -> bool {
        self.state().log.awaits_manifest()
    }

    /// Expires producers that have been idle for `producer.id.expiration.ms`.
    pub fn expire_producers(&self, now_ms: i64) {
        self.state().log.expire_producers(now_ms);
    }
}

impl Partition {
    /// The log's offsets for the checkpoints; `None` if the partition is offline.
    pub fn standing(&self) -> Option<Stopped> {
        let state = self.state();
        (!state.is_offline()).then(|| Stopped {
            recovery_point: state.log.recovery_point(),
            log_start_offset: state.log.log_start_offset(),
            high_watermark: state.high_watermark,
        })
    }
}

impl CheckpointedLog for Partition {
    fn name(&self) -> &TopicPartition {
        &self.name
    }

    fn standing(&self) -> Option<Stopped> {
        Partition::standing(self)
    }

    fn is_in(&self, checkpoints: &Checkpoints) -> bool {
        std::ptr::eq(&self.directory().checkpoints, checkpoints)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::thread;
    use std::time::Duration;

    use headwater_base::config::node::{NodeConfig, start_properties};
    use headwater_base::{Offset, PartitionIndex, TopicIdPartition, TopicPartition, Uuid};
    use headwater_log::{Log, MemDisk};
    use headwater_runtime::sim::Sim;

    use super::*;
    use crate::log_directory::{LogDirectory, Threads};

    #[test]
    fn a_stop_waits_for_the_checkpoint_that_is_being_written() {
        let sim = Sim::new(1);
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let pool = |name| runtime.io_pool(name, 1, 8).expect("threads");
        let threads = Threads { io: pool("io"), background: pool("background") };
        let directory = LogDirectory::new(
            &runtime,
            "d".to_owned(),
            Uuid(7),
            Arc::new(MemDisk::new()),
            threads,
            None,
        );
        let (config, _) =
            NodeConfig::parse(&start_properties("127.0.0.1:0", "d")).expect("a configuration");
        let topic = config.topic_values(&BTreeMap::new());
        let settings = PartitionSettings { topic, ..crate::partition::sample::settings(&[]) };
        let log = Log::create(Arc::clone(&directory.disk), "t-0", settings.log_config(), None, 1);
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let partition = Partition::new(name, id, directory, log.expect("a log"), settings);

        let checkpoint = partition.syncing();
        thread::scope(|scope| {
            let stop = scope.spawn(|| partition.stop().map(|stopped| stopped.recovery_point));
            thread::sleep(Duration::from_millis(100));
            assert!(!stop.is_finished(), "both write leader-epoch-checkpoint.tmp and rename it");
            drop(checkpoint);
            assert!(matches!(stop.join(), Ok(Ok(Offset(0)))));
        });
    }
}
