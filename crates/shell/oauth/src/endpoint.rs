//! Reads a document from a file, or from an identity provider with retries (`HttpJwtRetriever`, `Retry`).

use std::fmt;
use std::path::Path;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_base::config::oauth::{Endpoint, HttpEndpoint};
use headwater_runtime::Runtime;
use serde_json::Value;

use crate::http::{self, Form, MAX_BYTES};

/// A failure to obtain a token or a key set.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct Failure {
    why: String,
    /// Whether the failure is permanent, so that a retry would not help.
    pub(crate) is_lasting: bool,
}

impl Failure {
    pub(crate) fn permanent(source: &dyn fmt::Display, why: impl fmt::Display) -> Self {
        Self { why: format!("{source}: {why}"), is_lasting: true }
    }
}

/// Reads a file as text, removing a byte order mark and surrounding whitespace.
pub(crate) fn read(runtime: &Runtime, path: &str) -> Result<String, Failure> {
    let bytes = runtime.read_file(Path::new(path), MAX_BYTES as u64);
    bytes.map(|bytes| text(&bytes)).map_err(|error| Failure::permanent(&path, error))
}

/// Decodes text, removing a byte order mark and surrounding whitespace.
fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim_start_matches('\u{FEFF}').trim().to_owned()
}

/// Fetches the endpoint's JSON document, posting `form` if one is given.
pub(crate) async fn fetch(
    runtime: &Runtime,
    endpoint: &Endpoint,
    form: Option<&Form>,
) -> Result<Value, Failure> {
    let text = match endpoint {
        Endpoint::File(path) => read(runtime, path)?,
        Endpoint::Http(provider) => ask(runtime, provider, form)
            .await
            .map_err(|failure| Failure { why: format!("{endpoint}: {failure}"), ..failure })?,
    };
    serde_json::from_str(&text).map_err(|error| Failure::permanent(endpoint, format!("no JSON: {error}")))
}

async fn ask(runtime: &Runtime, provider: &HttpEndpoint, form: Option<&Form>) -> Result<String, Failure> {
    let end = runtime.now() + Duration::from_millis(provider.retry_ms);
    let mut delays = Delays::new(Duration::from_millis(provider.backoff_ms.max(1)), Duration::MAX);
    loop {
        let failure = match http::exchange(runtime, provider, form).await {
            Ok((200 | 201, body)) => return Ok(text(&body)),
            Ok((status, body)) => refused(status, &body),
            Err(error) => Failure {
                why: error.to_string(),
                is_lasting: error.kind() == std::io::ErrorKind::InvalidData,
            },
        };
        let pause = delays.next_delay();
        if failure.is_lasting || runtime.now() + pause > end {
            return Err(failure);
        }
        runtime.sleep(pause).await;
    }
}

/// Converts the identity provider's error response to a failure. It reports only the HTTP status and the RFC 6749 error code, because the
/// rest of the response may echo the request.
fn refused(status: u16, body: &[u8]) -> Failure {
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
    let code =
        answer["error"].as_str().filter(|code| code.bytes().all(|it| it.is_ascii_lowercase() || it == b'_'));
    let why = match code {
        _ if (300..400).contains(&status) => format!("HTTP status {status}; redirections are not followed"),
        Some(code) => format!("HTTP status {status}, {code:.64}"),
        None => format!("HTTP status {status}"),
    };
    Failure { why, is_lasting: !matches!(status, 408 | 429 | 500..) }
}
