//! The compiled schemas of one query.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_schema::SchemaId;
use headwater_serdes::{RegistryClient, block_on};
use headwater_sql::{Error, ErrorKind, WriterSchema};
use tokio::runtime::Handle;

use crate::mutex::lock;

const MAX_SCHEMAS: usize = 1_000;
/// How long the caller that starts a background schema lookup waits for the result. Later callers
/// do not wait for a lookup in progress.
const BACKGROUND_WAIT: Duration = Duration::from_millis(50);

/// A registry subject and a schema id.
type Key = (String, SchemaId);
/// A compiled writer schema; `None` if SQL cannot use the schema.
type Compiled = Option<Arc<WriterSchema>>;
type Response = headwater_serdes::Result<Compiled>;

#[derive(Default)]
pub(crate) struct Schemas {
    compiled: Mutex<HashMap<Key, Compiled>>,
    pending: Mutex<HashMap<Key, mpsc::Receiver<Response>>>,
    /// Whether the last lookup failed. Only the first of consecutive failures is logged.
    is_failing: AtomicBool,
}

async fn look_up(registry: RegistryClient, (subject, id): Key) -> Response {
    Ok(WriterSchema::new(registry.schema_in(&subject, id).await?.parsed()).ok().map(Arc::new))
}

fn insert_bounded<T>(map: &Mutex<HashMap<Key, T>>, key: Key, value: T) {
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

        let response = match background {
            None => block_on(look_up(registry.clone(), key.clone())),
            Some(runtime) => self.poll(registry, &key, runtime).ok_or_else(|| {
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
            Err(error) => Err(Error::from_cause(ErrorKind::Unavailable, error)),
        }
    }

    fn poll(&self, registry: &RegistryClient, key: &Key, runtime: &Handle) -> Option<Response> {
        let pending = lock(&self.pending).remove(key);
        let wait = if pending.is_some() { Duration::ZERO } else { BACKGROUND_WAIT };
        let receiver = pending.unwrap_or_else(|| {
            let (sender, receiver) = mpsc::sync_channel(1);
            let lookup = look_up(registry.clone(), key.clone());
            runtime.spawn(async move { drop(sender.send(lookup.await)) });
            receiver
        });
        let response = receiver.recv_timeout(wait);
        if matches!(response, Err(RecvTimeoutError::Timeout)) {
            insert_bounded(&self.pending, key.clone(), receiver);
        }
        response.ok()
    }
}
