//! The compiled schemas of one query.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_schema::SchemaId;
use headwater_serdes::{RegistryClient, Version, block_on};
use headwater_sql::{Error, ErrorKind, WriterSchema};
use tokio::runtime::Handle;

use crate::mutex::lock;

const MAX_SCHEMAS: usize = 1_000;
/// The number of a subject's latest versions in which a renamed or missing field is searched.
const MAX_VERSIONS: usize = 100;
/// How long the caller that starts a background schema lookup waits for the result. Later callers
/// do not wait for a lookup in progress.
const BACKGROUND_WAIT: Duration = Duration::from_millis(50);

/// A registry subject and a schema id.
type Key = (String, SchemaId);
/// A compiled writer schema; `None` if SQL cannot use the schema.
type Compiled = Option<Arc<WriterSchema>>;
type Response<T> = headwater_serdes::Result<T>;
/// The lookups that continue in the background.
type Pending<K, T> = Mutex<HashMap<K, mpsc::Receiver<Response<T>>>>;

#[derive(Default)]
pub(crate) struct Schemas {
    compiled: Mutex<HashMap<Key, Compiled>>,
    pending: Pending<Key, Compiled>,
    pending_versions: Pending<String, Vec<Arc<WriterSchema>>>,
    /// Whether the last lookup failed. Only the first of consecutive failures is logged.
    is_failing: AtomicBool,
}

/// Converts the failure of a request about `subject`.
pub(crate) fn registry_error(subject: &str, error: headwater_serdes::Error) -> Error {
    let headwater_serdes::Error::Refused { status: 403, message, .. } = &error else {
        return Error::from_cause(ErrorKind::Unavailable, error);
    };
    let denial = format!("The Schema Registry denies access to the subject {subject}: {message}");
    Error::forbidden(denial).with_cause(error)
}

async fn look_up(registry: RegistryClient, (subject, id): Key) -> Response<Compiled> {
    Ok(WriterSchema::new(registry.schema_in(&subject, id).await?.parsed()).ok().map(Arc::new))
}

async fn look_up_versions(
    registry: RegistryClient,
    subject: String,
) -> Response<Vec<Arc<WriterSchema>>> {
    let mut schemas = Vec::new();
    for number in registry.versions(&subject).await?.into_iter().rev().take(MAX_VERSIONS) {
        let id = registry.version(&subject, Version::Number(number)).await?.registration.id;
        schemas.extend(look_up(registry.clone(), (subject.clone(), SchemaId::Id(id))).await?);
    }
    Ok(schemas)
}

/// Runs a lookup in the background, unless it is running already. Returns its result if that is
/// ready.
fn poll<K: Clone + Eq + Hash, T: Send + 'static>(
    lookups: &Pending<K, T>,
    key: &K,
    runtime: &Handle,
    lookup: impl Future<Output = Response<T>> + Send + 'static,
) -> Option<Response<T>> {
    let pending = lock(lookups).remove(key);
    let wait = if pending.is_some() { Duration::ZERO } else { BACKGROUND_WAIT };
    let receiver = pending.unwrap_or_else(|| {
        let (sender, receiver) = mpsc::sync_channel(1);
        runtime.spawn(async move { drop(sender.send(lookup.await)) });
        receiver
    });
    let response = receiver.recv_timeout(wait);
    if matches!(response, Err(RecvTimeoutError::Timeout)) {
        insert_bounded(lookups, key.clone(), receiver);
    }
    response.ok()
}

fn insert_bounded<K: Eq + Hash, T>(map: &Mutex<HashMap<K, T>>, key: K, value: T) {
    let mut map = lock(map);
    if map.len() >= MAX_SCHEMAS {
        map.clear();
    }
    map.insert(key, value);
}

impl Schemas {
    /// Returns a compiled schema from the cache or the registry. With `background`, a slow lookup
    /// returns an error but continues, and a later call gets its result.
    pub(crate) fn get(
        &self,
        registry: &RegistryClient,
        subject: &str,
        id: SchemaId,
        background: Option<&Handle>,
    ) -> Result<Compiled, Error> {
        let key = (subject.to_owned(), id);
        if let Some(known) = lock(&self.compiled).get(&key) {
            return Ok(known.clone());
        }

        let lookup = look_up(registry.clone(), key.clone());
        let response = match background {
            None => block_on(lookup),
            Some(runtime) => poll(&self.pending, &key, runtime, lookup).ok_or_else(|| {
                Error::unavailable(format!("The registry has not sent the schema {id} yet."))
            })?,
        };

        let failure = response.as_ref().err().filter(|error| !error.is_bad_data());
        let was_failing = self.is_failing.swap(failure.is_some(), Ordering::Relaxed);
        // Log only failed background lookups, because the error of a blocking lookup is returned to
        // the query's caller.
        if let Some(error) = failure.filter(|_| background.is_some() && !was_failing) {
            tracing::warn!(subject, %id, %error, "cannot look up a schema; retrying");
        }

        match response {
            Ok(compiled) => {
                insert_bounded(&self.compiled, key, compiled.clone());
                Ok(compiled)
            }
            Err(error) if error.is_bad_data() => Ok(None),
            Err(error) => Err(registry_error(subject, error)),
        }
    }

    /// Returns the current versions of a subject, the latest first. They are not cached, because
    /// each new schema may need the versions that were registered with it.
    pub(crate) fn versions(
        &self,
        registry: &RegistryClient,
        subject: &str,
        background: Option<&Handle>,
    ) -> Result<Vec<Arc<WriterSchema>>, Error> {
        let subject = subject.to_owned();
        let lookup = look_up_versions(registry.clone(), subject.clone());
        let response = match background {
            None => block_on(lookup),
            Some(runtime) => {
                poll(&self.pending_versions, &subject, runtime, lookup).ok_or_else(|| {
                    Error::unavailable(format!("The registry has not sent {subject} yet."))
                })?
            }
        };

        match response {
            // Reading records needs no permission for their subject. Without its versions, a column
            // that a schema lacks is NULL and gets a warning.
            Err(headwater_serdes::Error::Refused { status: 400..500, .. }) => Ok(Vec::new()),
            Err(error) if error.is_bad_data() => Ok(Vec::new()),
            response => response.map_err(|error| Error::from_cause(ErrorKind::Unavailable, error)),
        }
    }
}
