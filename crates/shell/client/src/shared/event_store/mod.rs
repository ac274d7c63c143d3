//! Conditional appends and reads by key, for topics with `headwater.key.versions=true`.

mod append;
mod client;
mod read;

use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::key_versions::KeyStart;
use headwater_macros::boxed;

use super::records::ConsumerRecord;
use super::remote::Remote;
use super::settings::{Options, common_settings, warn};
use crate::config::{ClientConfig, Role};
use crate::consumer::Batch;
use crate::error::Result;
use crate::producer::{Record, RecordMetadata};
use client::Client;

pub use read::KeyHistory;

/// Settings of an [`EventStore`]. It has those of an admin client.
#[derive(Clone, Debug)]
#[must_use = "`build` makes the client"]
pub struct EventStoreBuilder {
    pub(super) options: Options,
}

common_settings!(EventStoreBuilder);

impl EventStoreBuilder {
    /// How long a call may take with all its attempts (`default.api.timeout.ms`).
    pub fn timeout(self, timeout: Duration) -> EventStoreBuilder {
        self.set("default.api.timeout.ms", timeout.as_millis())
    }

    /// Builds the client, which connects on first use.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] with Apache Kafka's message; [`crate::ErrorKind::IllegalState`]
    /// if no thread can be started.
    pub fn build(self) -> Result<EventStore> {
        let loaded = self.options.settings.load(Role::Admin)?;
        let config = ClientConfig::from_loaded(&loaded)?;
        warn(loaded.warnings);
        let thread = self.options.thread_or_common()?;
        let client = Remote::start(&thread, move |runtime| Client::new(runtime, config))?;
        Ok(EventStore { client })
    }
}

/// Reads the records of one key, and appends to a key if it has not changed since. It is cheap to
/// clone, and its calls may run concurrently.
///
/// The topic needs `headwater.key.versions=true`. Each call fails with INVALID_REQUEST for any other
/// topic, and on Apache Kafka.
///
/// ```no_run
/// use headwater_client::{Record, Result, shared::EventStore};
///
/// async fn close_account(store: &EventStore, account: &str) -> Result<()> {
///     loop {
///         let history = store.read("accounts", account, 0).await?;
///         if history.records.iter().any(|record| record.text() == "closed") {
///             return Ok(());
///         }
///         let event = Record::new("accounts", "closed").with_key(account);
///         match store.append(history.version, vec![event]).await {
///             Err(error) if error.current_version().is_some() => continue,
///             appended => return appended.map(drop),
///         }
///     }
/// }
/// ```
#[derive(Clone)]
pub struct EventStore {
    client: Remote<Client>,
}

impl fmt::Debug for EventStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("EventStore")
    }
}

impl EventStore {
    /// A builder for a client with these bootstrap servers (comma-separated `host:port`).
    pub fn builder(bootstrap_servers: &str) -> EventStoreBuilder {
        EventStoreBuilder { options: Options::new(bootstrap_servers) }
    }

    /// Appends all records or none, if their key has `expected_version`, which is 0 for a new key.
    /// They must have the same topic and key, and get the following versions. The call retries
    /// without duplicates, and returns when the records are committed.
    ///
    /// # Errors
    /// An error with [`crate::Error::current_version`] if the key has another version. After any
    /// other, [`crate::Error::may_have_been_written`] says whether the outcome is unknown.
    #[boxed(Send)]
    pub async fn append(
        &self,
        expected_version: u64,
        records: Vec<Record>,
    ) -> Result<Vec<RecordMetadata>> {
        let append =
            async move |client: Rc<Client>| client.append(expected_version, &records).await;
        self.client.ask("append", append).await?
    }

    /// The key's committed records from `from_version` on, oldest first. Version 0 includes those
    /// that were written before the topic had key versions.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED, or a timeout.
    pub async fn read(
        &self,
        topic: &str,
        key: impl AsRef<[u8]>,
        from_version: u64,
    ) -> Result<KeyHistory> {
        let mut history = self.read_page(topic, &key, KeyStart::Version(from_version)).await?;
        while let Some(start) = history.next {
            let page = self.read_page(topic, &key, start).await?;
            history.records.extend(page.records);
            (history.version, history.next) = (page.version, page.next);
        }
        Ok(history)
    }

    /// The key's version and its last committed record, if it has one.
    ///
    /// # Errors
    /// As [`EventStore::read`].
    pub async fn read_last(&self, topic: &str, key: impl AsRef<[u8]>) -> Result<KeyHistory> {
        self.read_page(topic, key, KeyStart::Last).await
    }

    /// About a megabyte of the key's committed records, for a history that may not fit into memory.
    /// [`KeyHistory::next`] is the start of the next page.
    ///
    /// # Errors
    /// As [`EventStore::read`].
    pub async fn read_page(
        &self,
        topic: &str,
        key: impl AsRef<[u8]>,
        start: KeyStart,
    ) -> Result<KeyHistory> {
        let KeyHistory { version, records, next } = self.read_batch(topic, key, start).await?;
        Ok(KeyHistory { version, records: ConsumerRecord::copy_all(records).collect(), next })
    }

    /// As [`EventStore::read_page`], with records that borrow from the response.
    ///
    /// # Errors
    /// As [`EventStore::read`].
    pub async fn read_batch(
        &self,
        topic: &str,
        key: impl AsRef<[u8]>,
        start: KeyStart,
    ) -> Result<KeyHistory<Batch>> {
        let (topic, key) = (topic.to_owned(), key.as_ref().to_vec());
        let read = async move |client: Rc<Client>| client.read(&topic, &key, start).await;
        self.client.ask("read by key", read).await?
    }
}
