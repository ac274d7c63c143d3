//! Sends a query to another instance, and reads and writes frames for both sides.

use std::io;
use std::time::Duration;

use headwater_runtime::Stream;
use headwater_runtime::sync::lock;
use headwater_topology::Entry;

use super::wire::{self, Caller, Request};
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::machine::assignment::Endpoint;

pub(super) const MAX_RESPONSE_BYTES: usize = 64 << 20;
/// The step by which a frame's read buffer grows, so that a false length prefix cannot cause a
/// large allocation.
const READ_CHUNK_BYTES: usize = 64 << 10;
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
const IDLE_CONNECTIONS_PER_ENDPOINT: usize = 8;

pub(super) async fn write_frame(stream: &Stream, body: &[u8]) -> io::Result<()> {
    let length = u32::try_from(body.len()).map_err(|_| io::ErrorKind::InvalidInput)?;
    stream.write_all(&[&length.to_be_bytes(), body].concat()).await
}

pub(super) async fn read_frame(stream: &Stream, max_bytes: usize) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length).await?;
    let length = u32::from_be_bytes(length) as usize;
    let mut body = Vec::new();
    if length > max_bytes {
        return Err(io::ErrorKind::InvalidData.into());
    }
    while body.len() < length {
        let start = body.len();
        body.resize(length.min(start + READ_CHUNK_BYTES), 0);
        stream.read_exact(&mut body[start..]).await?;
    }
    Ok(body)
}

pub(super) async fn execute(
    instance: &Instance,
    endpoint: &Endpoint,
    request: &Request,
) -> Result<Vec<Entry>> {
    let secret = &instance.config.queries.secret;
    let application_id = instance.topology.application_id();
    let caller = Caller { secret: secret.as_bytes(), application_id: application_id.as_bytes() };
    let body = wire::encode_request(&caller, request);
    let exchanged =
        instance.runtime.timeout(ATTEMPT_TIMEOUT, exchange(instance, endpoint, &body)).await;
    let outcome =
        exchanged.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())).unwrap_or_else(|error| {
            lock(&instance.connections).remove(endpoint);
            Err(Error::new(ErrorKind::Unavailable, error.to_string()))
        });
    outcome.map_err(|error| error.context(format_args!("instance {endpoint}")))
}

async fn exchange(
    instance: &Instance,
    endpoint: &Endpoint,
    body: &[u8],
) -> io::Result<Result<Vec<Entry>>> {
    let idle = lock(&instance.connections).get_mut(endpoint).and_then(Vec::pop);
    let stream = match idle {
        Some(connection) => connection.open(&instance.runtime)?,
        None => connect(instance, endpoint).await?,
    };
    write_frame(&stream, body).await?;
    let response = read_frame(&stream, MAX_RESPONSE_BYTES).await?;
    let outcome = wire::decode_response(&response).ok_or(io::ErrorKind::InvalidData)?;
    let mut connections = lock(&instance.connections);
    let idle = connections.entry(endpoint.clone()).or_default();
    if idle.len() < IDLE_CONNECTIONS_PER_ENDPOINT {
        idle.extend(stream.release());
    }
    Ok(outcome)
}

async fn connect(instance: &Instance, endpoint: &Endpoint) -> io::Result<Stream> {
    let mut outcome = Err(io::ErrorKind::AddrNotAvailable.into());
    for address in instance.runtime.resolve(&endpoint.host, endpoint.port).await? {
        if outcome.is_err() {
            outcome = instance.runtime.connect(address).await;
        }
    }
    outcome
}
