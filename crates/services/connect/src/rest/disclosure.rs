//! Handles the responses that can disclose secrets: statuses and gaps, whose errors and warnings
//! can quote records, and configurations, which have passwords.

use axum::body::{Body, to_bytes};
use axum::extract::{MatchedPath, RawPathParams, Request};
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::Response;
use headwater_host::Caller;
use headwater_host::audit::Effect;

use super::{Parameters, Result, State, bad_request};

/// Withholds errors from callers who may not read the records, and has the audit log record each
/// response with unredacted configurations.
pub(super) async fn control(
    instance: State,
    caller: Caller,
    path: MatchedPath,
    names: RawPathParams,
    parameters: Parameters,
    request: Request,
    next: Next,
) -> Result<Response> {
    let is_read = request.method() == Method::GET;
    let mut response = next.run(request).await;
    if !is_read || !response.status().is_success() {
        return Ok(response);
    }

    let path = path.as_str().trim_end_matches('/');
    let has_configurations = match path {
        "/connectors" => parameters.all("expand").any(|it| it == "info"),
        "/connectors/{name}" | "/connectors/{name}/config" | "/connectors/{name}/tasks" => true,
        _ => false,
    };
    if has_configurations && parameters.flag("redact") != Some(true) {
        response.extensions_mut().insert(Effect::Disclosure);
    }

    let can_quote = path == "/connectors" || path.ends_with("/status") || path.ends_with("/gaps");
    if !caller.is_authenticated() || !can_quote {
        return Ok(response);
    }
    let (mut parts, body) = response.into_parts();
    // The handlers and the client of the Java worker have built the whole body already.
    let body = to_bytes(body, usize::MAX).await.map_err(bad_request)?;
    let name = names.iter().next().map(|(_, name)| name);
    let body = instance.context.restrict_connector_statuses(&caller, name, body).await?;
    parts.headers.remove(header::CONTENT_LENGTH);
    Ok(Response::from_parts(parts, Body::from(body)))
}
