//! The Kerberos tickets that all connections of a client share (Kafka's `KerberosLogin`).
//!
//! Tickets are obtained when a connection needs them, on a thread that does nothing else. A KDC
//! that does not respond therefore delays only this client's new connections.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_base::config::kerberos::{KerberosLogin, Keytab, TicketCache, TicketSource};
use headwater_runtime::gssapi::{Credential, GssError, MemoryCache, PendingContext};
use headwater_runtime::sync::lock;
use headwater_runtime::{IoPool, Runtime};

use super::exchange::GssapiExchange;
use crate::error::{LinkError, LinkErrorKind, Result};

/// The longest wait for a ticket.
const TIMEOUT: Duration = Duration::from_secs(30);
/// How long a failure is repeated without asking the KDC again.
const PAUSE_MS: u64 = 1_000;

/// A security context and its first token.
type Initiated = std::result::Result<(PendingContext, Vec<u8>), GssError>;

/// The source of credentials for GSSAPI.
pub struct KerberosTickets {
    login: KerberosLogin,
    thread: Mutex<Option<IoPool>>,
    /// Only `thread` locks this, and holds the lock while it waits for the KDC.
    state: Mutex<State>,
    was_rejected: Arc<AtomicBool>,
}

#[derive(Default)]
struct State {
    /// The tickets that were obtained with the keytab.
    cache: Option<MemoryCache>,
    /// When `cache` was last replaced, by the wall clock.
    login_ms: i64,
    /// The recent failures and their times, by host.
    failures: BTreeMap<String, (i64, GssError)>,
}

impl std::fmt::Debug for KerberosTickets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.login.fmt(f)
    }
}

impl KerberosTickets {
    /// Creates the source without any I/O.
    #[must_use]
    pub fn new(login: KerberosLogin) -> Self {
        Self {
            login,
            thread: Mutex::default(),
            state: Mutex::default(),
            was_rejected: Arc::default(),
        }
    }

    /// Obtains a ticket for the broker on `host`.
    pub(crate) async fn begin(
        self: Arc<Self>,
        runtime: Runtime,
        host: String,
    ) -> Result<GssapiExchange> {
        let service = format!("{}/{host}", self.login.service_name);
        let failed = |kind, why: &dyn std::fmt::Display| {
            LinkError::new(kind, format!("no Kerberos ticket for {service}: {why}"))
        };

        let thread =
            self.thread(&runtime).map_err(|error| failed(LinkErrorKind::Disconnected, &error))?;
        let was_rejected = Arc::clone(&self.was_rejected);
        let now_ms = runtime.wall_clock_ms();

        match runtime.timeout(TIMEOUT, thread.run(move || self.initiate(host, now_ms))).await {
            Ok(Ok((context, token))) => Ok(GssapiExchange::new(context, token, was_rejected)),
            Ok(Err(error)) if error.is_retriable() => {
                Err(failed(LinkErrorKind::Disconnected, &error))
            }
            Ok(Err(error)) => {
                Err(failed(LinkErrorKind::Refused(ErrorCode::SaslAuthenticationFailed), &error))
            }
            Err(_) => Err(failed(LinkErrorKind::Disconnected, &"the KDC does not respond")),
        }
    }

    fn thread(&self, runtime: &Runtime) -> std::io::Result<IoPool> {
        let mut thread = lock(&self.thread);
        if let Some(started) = &*thread {
            return Ok(started.clone());
        }

        // A queued job runs even if its connection has given up, so the queue holds only one.
        Ok(thread.insert(runtime.io_pool("kerberos", 1, 1)?).clone())
    }

    fn initiate(&self, host: String, now_ms: i64) -> Initiated {
        let mut state = lock(&self.state);
        state.failures.retain(|_, (failed_ms, _)| now_ms.abs_diff(*failed_ms) < PAUSE_MS);
        if let Some((_, error)) = state.failures.get(&host) {
            return Err(error.clone());
        }

        let initiated = match &self.login.source {
            TicketSource::Cache(cache) => self.with_cache(cache, &host),
            TicketSource::Keytab(keytab) => self.with_keytab(&mut state, keytab, &host, now_ms),
            TicketSource::CacheOrKeytab(cache, keytab) => self
                .with_cache(cache, &host)
                .or_else(|_| self.with_keytab(&mut state, keytab, &host, now_ms)),
        };

        if let Err(error) = &initiated {
            state.failures.insert(host, (now_ms, error.clone()));
        }
        initiated
    }

    fn with_cache(&self, cache: &TicketCache, host: &str) -> Initiated {
        let credential = Credential::from_cache(cache.principal.as_deref(), cache.name.as_deref())?;
        PendingContext::initiate(&credential, &self.login.service_name, host)
    }

    fn with_keytab(
        &self,
        state: &mut State,
        keytab: &Keytab,
        host: &str,
        now_ms: i64,
    ) -> Initiated {
        let initiate = |cache: &MemoryCache| {
            let credential = Credential::from_keytab(&keytab.principal, &keytab.path, cache)?;
            PendingContext::initiate(&credential, &self.login.service_name, host)
        };

        // A broker rejects a cached ticket if its key has been replaced since then.
        let is_suspect = now_ms.abs_diff(state.login_ms) >= PAUSE_MS
            && self.was_rejected.swap(false, Ordering::Relaxed);
        if let Some(cache) = state.cache.as_ref().filter(|_| !is_suspect) {
            match initiate(cache) {
                // The ticket-granting ticket may have expired or been revoked. A new login either
                // replaces it or reports the real cause, such as an unreachable KDC.
                Err(error) if !error.is_retriable() => {}
                initiated => return initiated,
            }
        }

        // Keep the old tickets until there are new ones: other brokers may still accept them.
        let cache = MemoryCache::default();
        let initiated = initiate(&cache)?;
        state.cache = Some(cache);
        state.login_ms = now_ms;
        Ok(initiated)
    }
}
