//! Shuts a node down in this order: lets followers catch up, stops accepting connections, runs the
//! controlled shutdown, closes the logs and the metadata quorum, and marks the log directories as
//! clean.

use headwater_base::planted;

use super::{Node, NodeError};
use crate::audit_writer;
use crate::controller_calls::heartbeat;
use crate::metrics_endpoint::NodePhase;

impl Node {
    /// Shuts down cleanly: all appended records become durable, and the next start needs no log
    /// recovery.
    ///
    /// # Errors
    /// Disk errors. The directory is then left as after a crash.
    pub async fn stop(self) -> Result<(), NodeError> {
        self.metrics.endpoint.enter(NodePhase::Stopping);
        let config = self.broker.config.file();
        let is_controlled = config.roles.broker && config.controlled_shutdown_enable();

        audit_writer::flush(&self.broker).await;
        if is_controlled {
            self.drain().await;
        }
        for task in &self.tasks {
            task.abort();
        }
        if is_controlled {
            heartbeat::controlled_shutdown(&self.broker).await;
        }
        audit_writer::log_unwritten(&self.broker);

        let storage = &self.broker.storage;
        let logs = storage
            .stop()
            .await
            .map_err(|source| NodeError::Io("threads to stop the partitions".to_owned(), source))?;

        // Close the metadata log before marking the directories clean, because it is in one of
        // them.
        self.quorum.handle.shutdown().await;
        for task in &self.controller_acceptors {
            task.abort();
        }

        // Store the broker epoch in the clean shutdown file only if no log directory failed.
        // Registering with that epoch asserts that no records were lost, even if the failed
        // directory has been removed from the configuration by then.
        let epoch = if self.data.offline().is_empty() { self.broker.broker_epoch() } else { -1 };
        storage.mark_stopped(logs, epoch).map_err(NodeError::Log)
    }

    /// At shutdown, lets the followers catch up with this node, while it still accepts connections
    /// and still replicates from other leaders.
    async fn drain(&self) {
        planted!(self.broker.runtime.planted(), StopsUndrained, return);
        self.broker.storage.drain().await;
    }
}
