//! The URL prefix `headwater.services.base.path`. Requests are served with or without the prefix,
//! because a reverse proxy may strip it, and CLI commands and other instances bypass the proxy.

use axum::extract::Request;
use axum::http::Uri;

use crate::error::StartError;
use crate::service::Service;
use crate::settings::Settings;

/// URL path prefixes that the service host and the console use, and that the configured base path
/// must therefore not start with.
const RESERVED: [&str; 6] = ["/health", "/metrics", "/services", "/platform", "/api", "/_app"];

/// Returns `base.path` with a leading slash and no trailing one; empty if it is not set.
pub(crate) fn normalize(settings: &Settings) -> String {
    let segments = settings.text("base.path").unwrap_or_default().split('/');
    segments.filter(|segment| !segment.is_empty()).flat_map(|segment| ["/", segment]).collect()
}

/// Validates the base path. It is inserted into the console's page, so it may contain only
/// characters that need no escaping in URLs, HTML or JavaScript.
pub(crate) fn check(settings: &Settings, services: &[&Service]) -> Result<(), StartError> {
    let base = normalize(settings);
    let invalid =
        |reason: &str| Err(StartError::config(format!("headwater.services.base.path: {reason}")));
    if base.contains("/.")
        || !base.chars().all(|it| it.is_ascii_alphanumeric() || "/-_.~".contains(it))
    {
        return invalid("expected a path such as /kafka, of letters, digits and -_.~");
    }
    let of_services = services.iter().flat_map(|it| it.root_paths.iter().chain([&it.prefix]));
    match of_services.chain(&RESERVED).find(|path| below(path, &base).is_some()) {
        Some(path) => invalid(&format!("{path} is already a path of the services")),
        None => Ok(()),
    }
}

pub(crate) fn strip(base: &str, mut request: Request) -> Request {
    if let Some(rest) = request.uri().path_and_query().and_then(|whole| below(base, whole.as_str()))
        && let Ok(uri) = Uri::try_from(format!("/{}", rest.strip_prefix('/').unwrap_or(rest)))
    {
        *request.uri_mut() = uri;
    }
    request
}

/// Strips the prefix `base` from a path at a segment boundary; `None` if it does not match or is
/// empty.
fn below<'a>(base: &str, path: &'a str) -> Option<&'a str> {
    path.strip_prefix(base)
        .filter(|rest| !base.is_empty() && (rest.is_empty() || rest.starts_with(['/', '?'])))
}
