//! Kafka Connect's REST API on the console's origin, with the caller's credentials and without
//! passwords.

use axum::body::{Bytes, to_bytes};
use axum::extract::OriginalUri;
use axum::http::{HeaderMap, Method, Request, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use headwater_host::platform::provisioning::explain_owner;

use super::refuse_dot_segments;
use crate::api::{ApiError, ErrorKind};
use crate::console::Call;
use crate::error::Result;

/// The limit of a connector's description.
const MAX_INFO_BYTES: usize = 8 << 20;

pub(super) async fn forward(
    call: Call,
    method: Method,
    OriginalUri(uri): OriginalUri,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response> {
    let path = uri.path().strip_prefix("/api/connect").unwrap_or_default();
    refuse_dot_segments(path, "Connect")?;

    // In read-only mode, forward only GET requests to Connect. Config validation is rejected too,
    // because it connects to external systems.
    if method != Method::GET {
        call.console.require_writable()?;
    }

    let deletes_connector = method == Method::DELETE
        && path.strip_prefix("/connectors/").is_some_and(|name| !name.contains('/'));
    if deletes_connector && !call.is_forced {
        require_no_owner(&call, path, &headers).await?;
    }
    send(&call, method, path, uri.query().unwrap_or_default(), &headers, body).await
}

/// Refuses the connector of a source or a sink. A failure is left for the deletion to report.
async fn require_no_owner(call: &Call, path: &str, headers: &HeaderMap) -> Result<()> {
    let response = send(call, Method::GET, path, "", headers, Bytes::new()).await?;
    let body = to_bytes(response.into_body(), MAX_INFO_BYTES).await.unwrap_or_default();

    match explain_owner(&serde_json::from_slice(&body).unwrap_or_default()) {
        Some(explanation) => Err(ApiError::new(ErrorKind::Conflict, explanation)),
        None => Ok(()),
    }
}

async fn send(
    call: &Call,
    method: Method,
    path: &str,
    query: &str,
    headers: &HeaderMap,
    body: Bytes,
) -> Result<Response> {
    if let Some(connect) = &call.console.external_connect {
        return connect.forward(&call.caller, method, path, query, body).await;
    }

    let context = &call.console.context;
    let absent = || {
        ApiError::new(
            ErrorKind::Unsupported,
            "The service connect does not run beside this console. Set \
             headwater.console.connect.url.",
        )
    };
    let url = context.url_of("connect").ok_or_else(absent)?;

    // Put `redact=true` first so that the caller cannot override it: the worker uses the first of
    // repeated parameters.
    let url = format!("{url}{path}?redact=true&{query}");
    let mut request =
        Request::builder().method(method).uri(url).header(header::CONTENT_TYPE, "application/json");
    if let Some(authorization) =
        headers.get(header::AUTHORIZATION).filter(|_| call.caller.is_authenticated())
    {
        request = request.header(header::AUTHORIZATION, authorization);
    }
    let request =
        request.body(body).map_err(|error| ApiError::invalid(format!("Invalid path: {error}")))?;

    let response = context.peers().send(request).await?;
    // Map 401 to 403, because the front end treats a 401 as the expiry of its console session.
    let status = if response.status() == StatusCode::UNAUTHORIZED {
        StatusCode::FORBIDDEN
    } else {
        response.status()
    };
    Ok((status, [(header::CONTENT_TYPE, "application/json")], response.into_body()).into_response())
}
