//! A share consumer for tasks on any thread and executor.

use std::fmt;
use std::time::Duration;

use headwater_macros::boxed;

use super::remote::Remote;
use super::settings::{Options, common_settings, warn};
use crate::error::Result;
use crate::share::{
    AcknowledgementMode, AcquireMode, ShareConsumer, ShareConsumerConfig, ShareRecords,
};

/// Builds a [`SharedShareConsumer`]. Settings that are not set have Kafka's defaults.
#[derive(Clone, Debug)]
#[must_use = "`build` makes the consumer"]
pub struct ShareConsumerBuilder {
    options: Options,
}

common_settings!(ShareConsumerBuilder);

impl ShareConsumerBuilder {
    /// What happens to a record that the application has not acknowledged
    /// (`share.acknowledgement.mode`).
    pub fn acknowledgement_mode(self, mode: AcknowledgementMode) -> Self {
        let name = match mode {
            AcknowledgementMode::Implicit => "implicit",
            AcknowledgementMode::Explicit => "explicit",
        };
        self.set("share.acknowledgement.mode", name)
    }

    /// Sets `share.acquire.mode`, which determines whether `max.poll.records` is a strict limit or
    /// may be exceeded to acquire whole batches.
    pub fn acquire_mode(self, mode: AcquireMode) -> Self {
        let name = match mode {
            AcquireMode::BatchOptimized => "batch_optimized",
            AcquireMode::RecordLimit => "record_limit",
        };
        self.set("share.acquire.mode", name)
    }

    /// Sets how many records one poll acquires (`max.poll.records`).
    pub fn max_poll_records(self, records: usize) -> Self {
        self.set("max.poll.records", records)
    }

    /// The configuration for a [`ShareConsumer`] on the caller's own runtime.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn config(&self) -> Result<ShareConsumerConfig> {
        let (config, warnings) = ShareConsumerConfig::read(&self.options.settings)?;
        warn(warnings);
        Ok(config)
    }

    /// Builds the share consumer, which connects when it subscribes.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting, [`crate::ErrorKind::IllegalState`] if
    /// no thread can be started.
    pub fn build(self) -> Result<SharedShareConsumer> {
        let config = self.config()?;
        let thread = self.options.thread_or_common()?;
        let consumer = Remote::start(&thread, move |runtime| ShareConsumer::new(runtime, config))?;
        Ok(SharedShareConsumer { consumer })
    }
}

/// A [`ShareConsumer`] on a [`ClientThread`](super::ClientThread), for a task on any thread and
/// executor.
pub struct SharedShareConsumer {
    consumer: Remote<ShareConsumer>,
}

impl fmt::Debug for SharedShareConsumer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedShareConsumer")
    }
}

impl SharedShareConsumer {
    /// Returns a builder for a member of the share group `group`. The bootstrap servers are a
    /// comma-separated list of `host:port`.
    pub fn builder(bootstrap_servers: &str, group: &str) -> ShareConsumerBuilder {
        ShareConsumerBuilder { options: Options::new(bootstrap_servers) }.set("group.id", group)
    }

    /// Replaces the subscription.
    ///
    /// # Errors
    /// As [`ShareConsumer::subscribe`].
    pub async fn subscribe<S: AsRef<str>>(
        &mut self,
        topics: impl IntoIterator<Item = S>,
    ) -> Result<()> {
        let topics: Vec<String> =
            topics.into_iter().map(|topic| topic.as_ref().to_owned()).collect();
        self.consumer.ask("subscribe", async move |consumer| consumer.subscribe(topics)).await?
    }

    /// Sends the acknowledgements of the last poll, and waits up to `timeout` for new records.
    /// Dropping the future loses nothing.
    ///
    /// # Errors
    /// As [`ShareConsumer::poll`].
    #[boxed(Send)]
    pub async fn poll(&mut self, timeout: Duration) -> Result<ShareRecords> {
        let records = self
            .consumer
            .ask("poll", async move |consumer| consumer.poll_unreceived(timeout).await)
            .await?;
        records.map(ShareRecords::received)
    }

    /// Sends the acknowledgements of the last poll, and waits until the broker has stored them.
    ///
    /// # Errors
    /// As [`ShareConsumer::commit`].
    #[boxed(Send)]
    pub async fn commit(&mut self) -> Result<()> {
        self.consumer.ask("commit", async move |consumer| consumer.commit().await).await?
    }

    /// Renews the acquisition locks of the records from the last poll that are not acknowledged
    /// yet.
    ///
    /// # Errors
    /// As [`ShareConsumer::renew`].
    #[boxed(Send)]
    pub async fn renew(&mut self) -> Result<()> {
        self.consumer.ask("renew", async move |consumer| consumer.renew().await).await?
    }

    /// Sends the acknowledgements made so far, releases all other records, and leaves the group.
    ///
    /// # Errors
    /// As [`ShareConsumer::close`].
    #[boxed(Send)]
    pub async fn close(self) -> Result<()> {
        self.consumer.ask("close", async move |consumer| consumer.close().await).await?
    }
}
