//! The query listener, which serves this instance's stores to the other instances.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use headwater_runtime::sync::{Permits, select2};
use headwater_runtime::{Incoming, ListenOptions, Listener, Runtime};
use headwater_topology::Entry;

use super::local;
use super::remote::{MAX_RESPONSE_BYTES, read_frame, write_frame};
use super::wire::{self, Caller, Request};
use crate::config::QueryConfig;
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::machine::assignment::Endpoint;

const MAX_CONNECTIONS: u64 = 256;
const MAX_REQUEST_BYTES: usize = 256 << 10;
/// How long a connection waits for the next request to arrive, or for a response to be written.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// Binds `query.listener` if it is set. Also returns the endpoint to advertise.
pub(crate) async fn listen(
    runtime: &Runtime,
    config: &QueryConfig,
) -> Result<(Option<Listener>, Option<Endpoint>)> {
    let Some(endpoint) = &config.listener else { return Ok((None, config.advertised.clone())) };

    let refused = |reason: &str| {
        Error::new(
            ErrorKind::Config,
            format!("cannot listen on {endpoint} (query.listener): {reason}"),
        )
    };
    let addresses = runtime
        .resolve(&endpoint.host, endpoint.port)
        .await
        .map_err(|error| refused(&error.to_string()))?;
    let address = *addresses.first().ok_or_else(|| refused("the host has no address"))?;

    if !address.ip().is_loopback() && config.secret.is_empty() {
        return Err(refused(
            "other machines could read all stores; set query.secret to the same value on all \
             instances",
        ));
    }
    if address.ip().is_unspecified() && config.advertised.is_none() {
        return Err(refused(
            "set application.server to an address that the other instances can reach",
        ));
    }

    let listener = runtime
        .listen(address, ListenOptions::default())
        .await
        .map_err(|error| refused(&error.to_string()))?;
    let bound = Endpoint { host: endpoint.host.clone(), port: listener.local_addr().port() };
    Ok((Some(listener), config.advertised.clone().or(Some(bound))))
}

/// Accepts connections until it is dropped, and serves them on the background core.
pub(crate) async fn accept(instance: &Arc<Instance>, listener: Listener) {
    let permits = Permits::new(MAX_CONNECTIONS);
    loop {
        let permit = permits.acquire(1).await;
        let connection = match listener.accept().await {
            Ok(connection) => connection,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a query connection");
                instance.runtime.sleep(ACCEPT_BACKOFF).await;
                continue;
            }
        };
        let served = Arc::clone(instance);
        instance.runtime.spawn_on(
            instance.background_core(),
            "streams-query-connection",
            |_| async move {
                select2(served.stopping(), serve(&served, connection)).await;
                drop(permit);
            },
        );
    }
}

/// Serves interactive queries on one connection, until it closes, sends an invalid request or
/// becomes idle.
async fn serve(instance: &Instance, connection: Incoming) -> io::Result<()> {
    let runtime = &instance.runtime;
    let timed_out = |_| io::ErrorKind::TimedOut;
    let stream = connection.open(runtime)?;
    loop {
        let body = runtime
            .timeout(IDLE_TIMEOUT, read_frame(&stream, MAX_REQUEST_BYTES))
            .await
            .map_err(timed_out)??;
        let (caller, request) = wire::decode_request(&body).ok_or(io::ErrorKind::InvalidData)?;
        let mut response = wire::encode_response(&respond(instance, &caller, &request));
        if response.len() > MAX_RESPONSE_BYTES {
            let message = format!(
                "the result of one partition is larger than {} MiB; narrow the query",
                MAX_RESPONSE_BYTES >> 20
            );
            response = wire::encode_response(&Err(Error::new(ErrorKind::Config, message)));
        }
        runtime
            .timeout(IDLE_TIMEOUT, write_frame(&stream, &response))
            .await
            .map_err(timed_out)??;
    }
}

fn respond(instance: &Instance, caller: &Caller<'_>, request: &Request) -> Result<Vec<Entry>> {
    // Reject queries for another application, whose stale endpoint may now point to this instance.
    if caller.application_id != instance.topology.application_id().as_bytes() {
        return Err(Error::new(ErrorKind::Unavailable, "it belongs to another application"));
    }
    let secret = instance.config.queries.secret.as_bytes();
    // Compare the shared secret in constant time, to prevent timing attacks.
    let difference = secret.iter().zip(caller.secret).fold(0, |bits, (a, b)| bits | (a ^ b));
    if secret.len() != caller.secret.len() || std::hint::black_box(difference) != 0 {
        return Err(Error::new(ErrorKind::Config, "its query.secret is not that of this instance"));
    }
    local::execute(instance, request)
}
