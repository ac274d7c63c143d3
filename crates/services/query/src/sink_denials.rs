//! Pauses a sink for as long as a DENY applies to its owner.
//!
//! The pause is a setting of the connector, with which its task does not start. So it outlasts a
//! restart, cannot be ended by RESUME, and leaves a user's own PAUSE as it is. Every server sets it,
//! which is harmless, because each derives the same value.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use headwater_host::platform::provisioning::{OWNER, OWNER_DENIED};
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::{ConnectorPhase, SourceOrSink};
use serde_json::json;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use crate::catalog::State;
use crate::catalog::owners::acls::owned_connectors;
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::{Server, path_segment};

const INTERVAL: Duration = Duration::from_secs(3);
/// How often a sink without a DENY is checked, in case a server that has paused it is gone.
const RECHECK_INTERVAL: Duration = Duration::from_secs(60);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// `states` has the denials, and no sink before the ACLs have been read.
pub(crate) async fn run(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        // By token, when each sink was last seen without the setting.
        let mut free_at = BTreeMap::<String, Instant>::new();
        loop {
            let state = Arc::clone(&states.borrow_and_update());
            free_at.retain(|_, seen| seen.elapsed() < RECHECK_INTERVAL);

            let mut errors = BTreeMap::new();
            for owned in owned_connectors(&state).filter(|owned| owned.can_be_paused) {
                let sink = owned.connector;
                let is_denied = state.denied_connectors.contains_key(&sink.name);
                if sink.phase != ConnectorPhase::Ready
                    || !is_denied && free_at.contains_key(&sink.token)
                {
                    continue;
                }

                free_at.remove(&sink.token);
                let outcome = timeout(REQUEST_TIMEOUT, set_denied(&server, sink, is_denied)).await;
                match outcome.unwrap_or(Err(Failure::unavailable("Connect does not respond."))) {
                    Ok(()) if is_denied => {}
                    Ok(()) => drop(free_at.insert(sink.token.clone(), Instant::now())),
                    Err(failure) => drop(errors.insert(sink.name.clone(), failure.message)),
                }
            }
            *lock(&server.sink_pause_errors) = errors;

            if let Ok(Err(_)) = timeout(INTERVAL, states.changed()).await {
                return;
            }
        }
    };

    if server.context.authenticates() {
        stop.run_until_cancelled(work).await;
    }
    Ok(())
}

async fn set_denied(server: &Server, sink: &SourceOrSink, is_denied: bool) -> Result<()> {
    let authorization = server.context.own_authorization().ok_or_else(|| {
        Failure::unavailable("The services have no user name and password to ask Connect with.")
    })?;
    let name = path_segment(&sink.connector_name());
    let path = format!("/connectors/{name}/config?redact=true&force=true");
    let send = |method, body| server.ask_connect(Some(&authorization), method, &path, body);

    let settings = send(Method::GET, None).await?;
    if settings[OWNER] == sink.token && settings.get(OWNER_DENIED).is_some() != is_denied {
        send(Method::PATCH, Some(json!({ OWNER_DENIED: is_denied.then_some("true") }))).await?;
    }
    Ok(())
}
