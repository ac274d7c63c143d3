//! Clean shutdown: closes all logs and writes the clean shutdown markers, so that the next startup
//! needs no recovery.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_log::{LogError, dir};

use crate::checkpoints::Stopped;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;
use crate::{Storage, journal, moves};

/// Threads that close logs.
const STOP_THREADS: usize = 16;
/// How long a leader that is shutting down waits for its followers to catch up. The limit is needed
/// because an unresponsive follower would stay in the ISR for much longer.
const DRAIN_WAIT: Duration = Duration::from_secs(3);
/// The polling interval while waiting for followers.
const DRAIN_LOOK: Duration = Duration::from_millis(2);

/// The final offsets of the logs closed at shutdown, by log directory.
pub struct StoppedLogs(BTreeMap<String, BTreeMap<TopicPartition, Stopped>>);

impl Storage {
    /// Waits, for a bounded time, until the in-sync followers have all records that this node
    /// acknowledged as leader. The next leader then has them all, including those written with
    /// acks=1.
    pub async fn drain(&self) {
        let deadline = self.runtime.now() + DRAIN_WAIT;
        let mut behind: Vec<_> =
            self.partitions.all().into_iter().map(|it| (it.drain(), it)).collect();
        loop {
            behind.retain(|(end, partition)| !partition.is_replicated_to(*end));
            if behind.is_empty() {
                return;
            }
            if self.runtime.now() >= deadline {
                tracing::warn!(
                    partitions = behind.len(),
                    "followers have not caught up; stopping anyway"
                );
                return;
            }
            self.runtime.sleep(DRAIN_LOOK).await;
        }
    }

    /// Closes all logs, many of them concurrently. A log written since its last checkpoint needs
    /// several syncs, and concurrent syncs share one commit of the file system's journal. If a log
    /// cannot be closed, only its own log directory goes offline.
    ///
    /// # Errors
    /// The thread pool cannot be created.
    pub async fn stop(self: &Arc<Self>) -> io::Result<StoppedLogs> {
        let storage = Arc::clone(self);
        self.data.any().background.run(move || moves::stop(&storage.moves)).await;

        let threads = self.runtime.io_pool("stop", STOP_THREADS, STOP_THREADS)?;
        let mut shares: Vec<Vec<Arc<Partition>>> = vec![Vec::new(); STOP_THREADS];
        let online = |partition: &Arc<Partition>| partition.directory().failure().is_none();
        let partitions = self.partitions.all().into_iter().filter(online);
        partitions
            .enumerate()
            .for_each(|(number, partition)| shares[number % STOP_THREADS].push(partition));

        let mut tasks = Vec::new();
        for share in shares.into_iter().filter(|share| !share.is_empty()) {
            let threads = threads.clone();
            let stop = move || -> Vec<(Arc<Partition>, Result<Stopped, LogError>)> {
                share.iter().map(|partition| (Arc::clone(partition), partition.stop())).collect()
            };
            tasks.push(
                self.runtime.spawn_local("stop partitions", async move { threads.run(stop).await }),
            );
        }

        let mut stopped = StoppedLogs(BTreeMap::new());
        for task in tasks {
            match task.await {
                Ok(logs) => logs
                    .into_iter()
                    .for_each(|(partition, outcome)| stopped.add(&partition, outcome)),
                // Wait forever: a log-closing task is cancelled only when the runtime shuts down,
                // which cancels this task too.
                Err(_) => std::future::pending().await,
            }
        }
        Ok(stopped)
    }

    /// Writes a clean shutdown marker with `broker_epoch` to each online log directory. Nothing may
    /// write to the directories afterwards.
    ///
    /// # Errors
    /// I/O errors. The failed directory is left as after a kill; the others are still marked.
    pub fn mark_stopped(&self, mut logs: StoppedLogs, broker_epoch: i64) -> Result<(), LogError> {
        let mut outcome = Ok(());
        for directory in self.data.all().filter(|directory| directory.failure().is_none()) {
            let logs = logs.0.remove(&directory.path).unwrap_or_default();
            // Only a broker has reported the loss of a journal, and may remove the evidence.
            let closed =
                if self.config().roles.broker { journal::close(directory) } else { Ok(()) };
            if let Err(error) = closed.and_then(|()| mark(directory, &logs, broker_epoch)) {
                directory.fail(&format!("its clean shutdown failed: {error}"));
                outcome = Err(error);
            }
        }
        outcome
    }
}

impl StoppedLogs {
    fn add(&mut self, partition: &Partition, outcome: Result<Stopped, LogError>) {
        let name = &partition.name;
        let directory = partition.directory();
        match outcome {
            Ok(stopped) => {
                self.0.entry(directory.path.clone()).or_default().insert(name.clone(), stopped);
            }
            Err(error) => directory.fail(&format!("{name} could not be closed: {error}")),
        }
    }
}

/// Writes a directory's checkpoints and clean shutdown marker. Omits the marker if a log could not
/// be opened, because the next startup would then trust that log's unrecovered files.
fn mark(
    directory: &LogDirectory,
    logs: &BTreeMap<TopicPartition, Stopped>,
    broker_epoch: i64,
) -> Result<(), LogError> {
    directory.checkpoints.write_stopped(&*directory.disk, logs)?;
    match directory.unopened() {
        0 => dir::write_clean_shutdown(&*directory.disk, broker_epoch),
        unopened => {
            tracing::warn!(dir = %directory.path, unopened,
                "some logs could not be opened; the next start will recover all logs of the \
                 directory");
            Ok(())
        }
    }
}
