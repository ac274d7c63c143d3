//! Proxies the SQL service's API under the console's own origin, forwarding the caller's
//! credentials.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::Path;
use axum::http::{HeaderMap, Method, Request, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use headwater_host::platform::sql::OwnedTopic;

use crate::api::{ApiError, ErrorKind};
use crate::console::Call;
use crate::error::Result;

const RESOURCES: [&str; 5] = ["ksql", "names", "owned-topics", "queries", "script"];
/// With this header the SQL service refuses statements that change anything.
const READ_ONLY: &str = "x-headwater-read-only";
const OWNER_TIMEOUT: Duration = Duration::from_secs(5);

fn url(call: &Call) -> Option<String> {
    let context = &call.console.context;
    let configured = context.settings().text("sql.url").filter(|url| !url.is_empty());
    configured.map(|url| url.trim_end_matches('/').to_owned()).or_else(|| context.url_of("sql"))
}

/// Refuses to change the topic of a source or a view, unless the request is forced. A SQL service
/// that does not respond must not block the changes of all other topics, so it refuses nothing.
pub(super) async fn require_no_owner(call: &Call, topic: &str) -> Result<()> {
    if call.is_forced {
        return Ok(());
    }

    let owned = tokio::time::timeout(OWNER_TIMEOUT, owned_topics(call)).await.ok().flatten();

    match owned.into_iter().flatten().find(|owned| owned.topic == topic) {
        Some(owned) => Err(ApiError::new(ErrorKind::Conflict, owned.explanation)),
        None => Ok(()),
    }
}

async fn owned_topics(call: &Call) -> Option<Vec<OwnedTopic>> {
    let mut request = Request::get(format!("{}/owned-topics", url(call)?));
    if let Some(authorization) = &call.authorization {
        request = request.header(header::AUTHORIZATION, authorization);
    }

    let response =
        call.console.context.peers().send(request.body(Bytes::new()).ok()?).await.ok()?;
    serde_json::from_slice(response.body()).ok()
}

pub(super) async fn forward(
    call: Call,
    method: Method,
    Path(resource): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response> {
    if !RESOURCES.contains(&resource.as_str()) {
        return Err(ApiError::not_found(format!("There is no /api/sql/{resource}.")));
    }

    let context = &call.console.context;
    let url = url(&call);
    let absent = || {
        ApiError::new(
            ErrorKind::Unsupported,
            "There is no SQL service. Set headwater.console.sql.url.",
        )
    };

    let mut request = Request::builder()
        .method(method)
        .uri(format!("{}/{resource}", url.ok_or_else(absent)?))
        .header(header::CONTENT_TYPE, "application/json");
    if let Some(authorization) =
        headers.get(header::AUTHORIZATION).filter(|_| call.caller.is_authenticated())
    {
        request = request.header(header::AUTHORIZATION, authorization);
    }
    if call.console.is_read_only() {
        request = request.header(READ_ONLY, "true");
    }

    let invalid = |error| ApiError::invalid(format!("The SQL service's URL is invalid: {error}"));
    let response = context.peers().stream(request.body(body).map_err(invalid)?).await?;

    // Map 401 to 403, because the front end treats a 401 as the expiry of its console session.
    let status = if response.status() == StatusCode::UNAUTHORIZED {
        StatusCode::FORBIDDEN
    } else {
        response.status()
    };
    let headers = [("content-type", "application/json"), ("x-accel-buffering", "no")];
    Ok((status, headers, response.into_body()).into_response())
}
