//! Reads a document from a file, or from an identity provider with retries (`HttpJwtRetriever`,
//! `Retry`).

use std::path::Path;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_base::config::oauth::{Endpoint, HttpEndpoint};
use headwater_runtime::Runtime;
use serde_json::Value;

use crate::error::{Failure, FailureKind};
use crate::http::{self, Form, MAX_BYTES};

/// Reads a file as text, removing a byte order mark and surrounding whitespace.
pub(crate) fn read(runtime: &Runtime, path: &str) -> Result<String, Failure> {
    let bytes = runtime.read_file(Path::new(path), MAX_BYTES as u64);
    bytes.map(|bytes| text(&bytes)).map_err(|error| Failure::new(&path, FailureKind::File(error)))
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
        Endpoint::Http(provider) => {
            ask(runtime, provider, form).await.map_err(|kind| Failure::new(endpoint, kind))?
        }
    };
    serde_json::from_str(&text).map_err(|error| Failure::new(endpoint, FailureKind::Json(error)))
}

async fn ask(
    runtime: &Runtime,
    provider: &HttpEndpoint,
    form: Option<&Form>,
) -> Result<String, FailureKind> {
    let end = runtime.now() + Duration::from_millis(provider.retry_ms);
    let mut delays = Delays::new(Duration::from_millis(provider.backoff_ms.max(1)), Duration::MAX);
    loop {
        let failure = match http::exchange(runtime, provider, form).await {
            Ok((200 | 201, body)) => return Ok(text(&body)),
            Ok((status, body)) => refused(status, &body),
            Err(error) => FailureKind::Request(error),
        };
        let pause = delays.next_delay();
        if failure.is_permanent() || runtime.now() + pause > end {
            return Err(failure);
        }
        runtime.sleep(pause).await;
    }
}

/// Converts the identity provider's error response to a failure. It reports only the HTTP status
/// and the RFC 6749 error code, because the rest of the response may echo the request.
fn refused(status: u16, body: &[u8]) -> FailureKind {
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
    let code = answer["error"]
        .as_str()
        .filter(|code| code.bytes().all(|it| it.is_ascii_lowercase() || it == b'_'));
    match code {
        _ if (300..400).contains(&status) => FailureKind::Redirect(status),
        Some(code) => FailureKind::Rejected { status, code: format!("{code:.64}") },
        None => FailureKind::Status(status),
    }
}
