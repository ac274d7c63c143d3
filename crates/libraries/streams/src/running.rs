//! The handle through which an application monitors and stops a running streams instance.

use std::sync::Arc;

use headwater_client::TopicPartition;
use headwater_runtime::sync::{Either, select2};
use headwater_topology::Data;

use crate::error::{Error, ErrorKind, Result};
use crate::instance::{Instance, Status};
use crate::machine::assignment::Endpoint;
use crate::metrics::Metrics;
use crate::query::{StoreReader, TableReader};

/// A running instance. Its futures work on any executor. Dropping it stops the instance without
/// waiting.
#[must_use = "dropping the handle stops the application"]
pub struct Running {
    instance: Arc<Instance>,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.instance.stop();
    }
}

impl Running {
    pub(crate) fn new(instance: Arc<Instance>) -> Running {
        Running { instance }
    }

    /// The current status.
    #[must_use]
    pub fn status(&self) -> Status {
        self.instance.status.get()
    }

    /// The counters and the tasks of this instance.
    #[must_use]
    pub fn metrics(&self) -> Metrics {
        self.instance.metrics().clone()
    }

    /// The address that this instance advertises to the others.
    #[must_use]
    pub fn endpoint(&self) -> Option<&Endpoint> {
        self.instance.endpoint.as_ref()
    }

    /// Returns a reader for interactive queries of the store `name`, with key type `K` and value
    /// type `V`. For a windowed store, `K` is the key without its window.
    ///
    /// # Errors
    /// The topology has no store of this name.
    pub fn table<K: Data, V: Data>(&self, name: &str) -> Result<TableReader<K, V>> {
        self.store(name).map(TableReader::new)
    }

    /// Returns a handle for interactive queries of the named state store, with keys and values in
    /// serialized form.
    ///
    /// # Errors
    /// The topology has no store of this name.
    pub fn store(&self, name: &str) -> Result<StoreReader> {
        StoreReader::new(&self.instance, name)
    }

    /// The input topics of each subtopology, including its repartition topics.
    #[doc(hidden)]
    #[must_use]
    pub fn input_topics(&self) -> Vec<Vec<String>> {
        let subtopologies = self.instance.topology.subtopologies().iter();
        subtopologies.map(|subtopology| subtopology.inputs.clone()).collect()
    }

    /// Waits until the results of all records that this instance has processed are committed, and
    /// are in its stores. Returns the input partitions of the tasks to which that applies.
    ///
    /// The tasks process no further record until their wall-clock punctuations are cancelled, or
    /// this future is dropped. So it suits only topologies that schedule them for deferred work.
    ///
    /// # Errors
    /// The instance has stopped.
    #[doc(hidden)]
    pub async fn drain(&self) -> Result<Vec<TopicPartition>> {
        let mut partitions = Vec::new();
        for thread in &self.instance.threads {
            match select2(thread.request_drain(), self.instance.stopping()).await {
                Either::First(Ok(drained)) => partitions.extend(drained),
                _ => return Err(Error::stopped()),
            }
        }
        Ok(partitions)
    }

    /// Waits until the status is [`Status::Running`].
    ///
    /// # Errors
    /// The instance has failed or stopped.
    pub async fn until_running(&self) -> Result<()> {
        match self
            .instance
            .wait_for(|status| *status == Status::Running || status.has_ended())
            .await
        {
            Status::Running => Ok(()),
            Status::Failed(error) => Err(error),
            _ => Err(Error::stopped()),
        }
    }

    /// Waits until the instance has stopped.
    ///
    /// # Errors
    /// The error that has stopped it.
    pub async fn until_stopped(&self) -> Result<()> {
        match self.instance.wait_for(Status::has_ended).await {
            Status::Failed(error) => Err(error),
            _ => Ok(()),
        }
    }

    /// Runs until SIGINT, SIGTERM or SIGHUP, and then closes the instance. These signals no longer
    /// end the process by themselves.
    ///
    /// # Errors
    /// As [`Running::close`], also before a signal.
    pub async fn until_signal(&self) -> Result<()> {
        let instance = Arc::clone(&self.instance);
        self.instance.runtime.spawn_on(
            self.instance.runtime.control_core(),
            "streams-signal",
            |runtime| async move {
                match select2(runtime.shutdown_signal(), instance.stopping()).await {
                    Either::First(Err(error)) => {
                        instance.fail(Error::new(
                            ErrorKind::Config,
                            format!("cannot handle signals: {error}"),
                        ));
                    }
                    _ => instance.stop(),
                }
            },
        );
        self.until_stopped().await
    }

    /// Commits, leaves the group, and releases the state directory. It takes at most
    /// `close.timeout.ms`.
    ///
    /// # Errors
    /// The error that has stopped the instance, or the timeout.
    pub async fn close(&self) -> Result<()> {
        self.instance.stop();
        self.until_stopped().await
    }
}
