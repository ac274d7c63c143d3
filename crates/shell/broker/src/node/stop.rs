//! The stop of a node: followers catch up, no more connections, controlled shutdown, logs closed, quorum closed, directories marked as clean.

use headwater_base::PlantedBug;

use super::{Node, NodeError};
use crate::controller_calls::heartbeat;
use crate::metrics_endpoint::NodePhase;

impl Node {
    /// Stops: everything acknowledged or not becomes durable, and the next start has nothing to look for.
    ///
    /// # Errors
    /// What the disk says; the directory is left as after a kill then.
    pub async fn stop(self) -> Result<(), NodeError> {
        self.metrics.endpoint.enter(NodePhase::Stopping);
        let config = self.broker.config.file();
        let is_controlled = config.roles.broker && config.controlled_shutdown_enable();
        if is_controlled {
            self.drain().await;
        }
        for task in &self.tasks {
            task.abort();
        }
        if is_controlled {
            heartbeat::controlled_shutdown(&self.broker).await;
        }
        let storage = &self.broker.storage;
        let logs = storage
            .stop()
            .await
            .map_err(|source| NodeError::Io("threads to stop the partitions".to_owned(), source))?;
        // The metadata log lies in one of the directories too.
        self.quorum.handle.shutdown().await;
        for task in &self.controller_acceptors {
            task.abort();
        }
        // Whoever names this epoch at the next start has all its records, also if a failed directory is left out then.
        let epoch = if self.data.offline().is_empty() { self.broker.broker_epoch() } else { -1 };
        storage.mark_stopped(logs, epoch).map_err(NodeError::Log)
    }

    /// Lets followers catch up, while they can still connect and this node still follows others.
    async fn drain(&self) {
        if self.broker.runtime.planted() == PlantedBug::StopsUndrained {
            return;
        }
        self.broker.storage.drain().await;
    }
}
