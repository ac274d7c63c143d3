//! Kafka clients of one principal, made at their first use.

use std::sync::{Arc, Mutex, PoisonError};

use headwater_client::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_client::shared::{BaseConfig, ClientThread, Credentials, SharedAdmin};
use headwater_client::{Error, ErrorKind, Result};

/// The prefix of the names of client threads.
pub(crate) const THREAD_PREFIX: &str = "clients-";

/// A lazily initialized value. A failed initialization is not cached, so the next use tries again.
pub(crate) struct Lazy<T>(Mutex<Option<T>>);

impl<T: Clone> Lazy<T> {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(None))
    }

    pub(crate) fn get<E>(
        &self,
        make: impl FnOnce() -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        let mut slot = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match &*slot {
            Some(value) => Ok(value.clone()),
            None => Ok(slot.insert(make()?).clone()),
        }
    }
}

/// Creates and caches Kafka clients that all authenticate as one principal. Cheap to clone.
#[derive(Clone)]
pub struct Clients {
    base: Arc<BaseConfig>,
    name: &'static str,
    thread: Arc<Lazy<ClientThread>>,
    /// The Kafka clients already created for this principal, cached by type so that there is at
    /// most one of each.
    cache: Arc<Mutex<axum::http::Extensions>>,
}

impl Clients {
    /// Creates a set of Kafka clients that run on a dedicated thread.
    pub(crate) fn new(base: &BaseConfig, name: &'static str) -> Self {
        Self {
            base: Arc::new(base.clone()),
            name,
            thread: Arc::new(Lazy::new()),
            cache: Arc::default(),
        }
    }

    /// Returns Kafka clients that authenticate with `credentials` and share this set's client
    /// thread.
    pub(crate) fn with_credentials(&self, credentials: Credentials) -> Self {
        let base = Arc::new(BaseConfig::clone(&self.base).login(credentials));
        Self { base, cache: Arc::default(), ..self.clone() }
    }

    /// The configuration from which producers, consumers and other clients are built:
    /// `clients.config()?.producer()`.
    ///
    /// # Errors
    /// The system refuses a thread.
    pub fn config(&self) -> Result<BaseConfig> {
        let thread =
            self.thread.get(|| ClientThread::start(&format!("{THREAD_PREFIX}{}", self.name)));
        let thread = thread
            .map_err(|error| Error::new(ErrorKind::IllegalState, format!("no thread: {error}")))?;
        Ok(BaseConfig::clone(&self.base).thread(&thread))
    }

    /// Returns the cached client of type `T`, creating it with `build` on first use. All clones
    /// share it, and it is dropped with the caller's cached credentials. `build` must not call this
    /// method, or it deadlocks.
    ///
    /// # Errors
    /// The error of `build`, which is called again next time.
    pub fn cached<T: Clone + Send + Sync + 'static, E>(
        &self,
        build: impl FnOnce() -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        match cache.get::<T>() {
            Some(client) => Ok(client.clone()),
            None => Ok(cache.get_or_insert(build()?).clone()),
        }
    }

    /// The admin client, which all clones share.
    ///
    /// # Errors
    /// The system refuses a thread, or the client's properties are invalid.
    pub fn admin(&self) -> Result<SharedAdmin> {
        self.cached(|| {
            self.config()?.admin().client_id(&format!("headwater-{}", self.name)).build()
        })
    }
}

/// A metadata request for these topics that creates none of them.
pub(crate) fn metadata_request<'a>(names: impl Iterator<Item = &'a str>) -> MetadataRequest {
    let topic =
        |name: &str| MetadataRequestTopic { name: Some(name.to_owned()), ..Default::default() };
    MetadataRequest {
        topics: Some(names.map(topic).collect()),
        allow_auto_topic_creation: false,
        ..Default::default()
    }
}
