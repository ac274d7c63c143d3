//! Reads a request's body within the limits of size, memory and nesting.

use std::sync::Arc;

use axum::body::{Body, Bytes, HttpBody as _};
use axum::http::StatusCode;
use http_body_util::BodyExt as _;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::HttpError;

/// The deepest nesting of arrays and objects in a JSON body.
const MAX_JSON_DEPTH: usize = 100;
/// The limit on the total size of all HTTP request bodies in memory, as a multiple of
/// `max.request.bytes`.
const MAX_FULL_BODIES: usize = 16;

pub(super) struct BodyReader {
    max_bytes: usize,
    memory: Arc<Semaphore>,
}

/// The memory reserved for one HTTP request body from the shared limit. It is held until the
/// request has a response.
pub(super) type Reservation = Option<OwnedSemaphorePermit>;

impl BodyReader {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self { max_bytes, memory: Arc::new(Semaphore::new(max_bytes * MAX_FULL_BODIES)) }
    }

    /// Reads a request body within the size limit. Memory is reserved as bytes arrive, never based
    /// on `Content-Length`.
    pub(super) async fn read(&self, mut body: Body) -> Result<(Bytes, Reservation), HttpError> {
        let too_large = || {
            let message = format!(
                "The request body is larger than {} bytes (headwater.services.max.request.bytes).",
                self.max_bytes
            );
            HttpError::new(StatusCode::PAYLOAD_TOO_LARGE, message)
        };
        if body.size_hint().lower() > self.max_bytes as u64 {
            return Err(too_large());
        }

        let mut bytes = Vec::new();
        let mut reservation = Reservation::None;
        while let Some(frame) = body.frame().await {
            let incomplete = |error| {
                HttpError::new(
                    StatusCode::BAD_REQUEST,
                    format!("Cannot read the request body: {error}"),
                )
            };
            let Ok(data) = frame.map_err(incomplete)?.into_data() else { continue };

            let length = u32::try_from(data.len())
                .ok()
                .filter(|_| bytes.len() + data.len() <= self.max_bytes);
            let permit = Arc::clone(&self.memory)
                .try_acquire_many_owned(length.ok_or_else(too_large)?)
                .map_err(|_| {
                    HttpError::new(
                        StatusCode::SERVICE_UNAVAILABLE,
                        "Too many large requests are in progress. Try again.",
                    )
                })?;
            match &mut reservation {
                Some(reserved) => reserved.merge(permit),
                None => reservation = Some(permit),
            }
            bytes.extend_from_slice(&data);
        }

        Ok((bytes.into(), reservation))
    }
}

/// Refuses JSON that would drive a recursive parser deep. It does not validate: that is the
/// service's job.
pub(super) fn check_nesting(json: &[u8]) -> Result<(), HttpError> {
    if depth(json) <= MAX_JSON_DEPTH {
        return Ok(());
    }
    let message = format!("The request body is nested more than {MAX_JSON_DEPTH} levels deep.");
    Err(HttpError::new(StatusCode::BAD_REQUEST, message))
}

fn depth(json: &[u8]) -> usize {
    let mut depth = 0_usize;
    let mut deepest = 0;
    let mut in_string = false;
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match (byte, in_string) {
            (b'"', _) => in_string = !in_string,
            (b'\\', true) => drop(bytes.next()),
            (b'[' | b'{', false) => depth += 1,
            (b']' | b'}', false) => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    deepest
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    /// Generates a random JSON value and returns it with its nesting depth. Its strings contain
    /// quotes, backslashes and brackets.
    fn value(next: &mut impl FnMut(usize) -> usize, levels: usize) -> (Value, usize) {
        let text: String =
            (0..next(6)).map(|_| ['"', '\\', '[', ']', '{', '}', 'é'][next(7)]).collect();
        if levels == 0 || next(4) == 0 {
            return (text.into(), 0);
        }
        let (items, depths): (Vec<_>, Vec<_>) =
            (0..next(4)).map(|_| value(next, levels - 1)).unzip();
        let container = match next(2) {
            0 => Value::Array(items),
            _ => items
                .into_iter()
                .enumerate()
                .map(|(index, item)| (format!("{index}{text}"), item))
                .collect(),
        };
        (container, 1 + depths.into_iter().max().unwrap_or(0))
    }

    #[test]
    fn the_depth_is_that_of_the_parsed_value() {
        for seed in 0..500_u64 {
            let mut state = seed;
            let mut next = |bound: usize| {
                state = state
                    .wrapping_mul(6_364_136_223_846_793_005)
                    .wrapping_add(1_442_695_040_888_963_407);
                (state >> 33) as usize % bound
            };
            let (value, expected) = value(&mut next, 8);
            assert_eq!(depth(value.to_string().as_bytes()), expected, "seed {seed}");
        }
    }

    #[tokio::test]
    async fn bodies_share_a_bounded_memory() {
        let reader = BodyReader::new(4);
        let mut held = Vec::new();
        for _ in 0..MAX_FULL_BODIES {
            held.push(reader.read(Body::from("1234")).await.expect("within the limits"));
        }
        let refusal = reader.read(Body::from("1")).await.expect_err("no memory is left");
        assert_eq!(refusal.status, StatusCode::SERVICE_UNAVAILABLE);
        held.pop();
        assert!(reader.read(Body::from("1")).await.is_ok());
    }
}
