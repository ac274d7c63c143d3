//! Request header checks against CSRF and DNS rebinding, so that a web page cannot use a local node
//! through its visitor's browser.
//!
//! Checking the `Host` header prevents DNS rebinding. Checking `Origin` prevents cross-site
//! requests, and rejecting form content types covers browsers that send no `Origin`.

use std::net::IpAddr;

use axum::http::uri::Authority;
use axum::http::{HeaderMap, Method, StatusCode, header};

use crate::error::HttpError;
use crate::loopback::is_loopback;

/// The content types that a page can send to another site without a CORS preflight request.
const FORM_TYPES: [&str; 3] =
    ["application/x-www-form-urlencoded", "multipart/form-data", "text/plain"];

/// Checks the `Host` header of a request to a loopback address. `allowed` has host names without
/// ports.
pub(super) fn check_host(headers: &HeaderMap, allowed: &[String]) -> Result<(), HttpError> {
    for value in headers.get_all(header::HOST) {
        let authority =
            Authority::try_from(value.as_bytes()).ok().filter(|it| !it.as_str().contains('@'));
        let host = authority.as_ref().map_or("", |it| it.host().trim_matches(['[', ']']));
        // Also accept the host 0.0.0.0: scripts use it for the local machine, and DNS rebinding
        // cannot make a browser send it.
        let is_local =
            is_loopback(host) || host.parse::<IpAddr>().is_ok_and(|it| it.is_unspecified());
        if !is_local && !allowed.iter().any(|name| name.eq_ignore_ascii_case(host)) {
            let message = format!(
                "The Host {} is not a loopback name. To allow it, add it to \
                 headwater.services.allowed.hosts.",
                String::from_utf8_lossy(value.as_bytes())
            );
            return Err(HttpError::new(StatusCode::FORBIDDEN, message));
        }
    }
    Ok(())
}

/// Rejects cross-origin requests: an `Origin` header must match the request's `Host`. The scheme
/// may differ, because a proxy can terminate TLS.
pub(super) fn check_origin(headers: &HeaderMap) -> Result<(), HttpError> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    for origin in headers.get_all(header::ORIGIN) {
        let origin = String::from_utf8_lossy(origin.as_bytes());
        let authority = origin.strip_prefix("https://").or_else(|| origin.strip_prefix("http://"));
        if !authority
            .zip(host)
            .is_some_and(|(authority, host)| authority.eq_ignore_ascii_case(host))
        {
            let message = format!("Requests from the origin {origin} are not allowed.");
            return Err(HttpError::new(StatusCode::FORBIDDEN, message));
        }
    }
    Ok(())
}

/// The media type of a message, in lower case and without parameters; empty if it has none.
pub(super) fn media_type(headers: &HeaderMap) -> String {
    let value = String::from_utf8_lossy(
        headers.get(header::CONTENT_TYPE).map_or(&[], |value| value.as_bytes()),
    );
    value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

/// Rejects HTML form submissions and unsupported content types. A request without a body is
/// rejected only if it is a form POST, because some clients send a `Content-Type` header with every
/// request.
pub(super) fn check_media_type(
    method: &Method,
    media_type: &str,
    has_body: bool,
    accepted: &[&str],
) -> Result<(), HttpError> {
    let is_refused = match FORM_TYPES.contains(&media_type) {
        true => has_body || method == Method::POST,
        false => has_body && !media_type.is_empty() && !accepted.contains(&media_type),
    };
    if is_refused {
        let message = format!(
            "The Content-Type {media_type} is not supported. Use {}.",
            accepted.join(" or ")
        );
        return Err(HttpError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, message));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        let header = |(name, value): &(&str, &str)| {
            (name.parse().expect("a name"), value.parse().expect("a value"))
        };
        pairs.iter().map(header).collect()
    }

    #[test]
    fn only_loopback_names_and_listed_names_are_hosts() {
        let allows =
            |host| check_host(&headers(&[("host", host)]), &["registry.test".to_owned()]).is_ok();
        for host in [
            "localhost",
            "LOCALHOST:9021",
            "127.0.0.1:1",
            "127.9.9.9",
            "[::1]:9021",
            "Registry.test:80",
        ] {
            assert!(allows(host), "{host}");
        }
        for host in [
            "a.test",
            "localhost.a.test",
            "127.0.0.1.a.test",
            "a.test@localhost",
            "192.0.2.1",
            "",
            "a b",
        ] {
            assert!(!allows(host), "{host}");
        }
    }

    #[test]
    fn an_origin_must_be_the_host_with_its_port() {
        let allows = |origin| {
            check_origin(&headers(&[("host", "localhost:9021"), ("origin", origin)])).is_ok()
        };
        assert!(allows("http://localhost:9021") && allows("https://localhost:9021"));
        for origin in [
            "http://localhost:3000",
            "http://localhost",
            "http://a.test",
            "null",
            "localhost:9021",
            "",
        ] {
            assert!(!allows(origin), "{origin}");
        }
        assert!(check_origin(&headers(&[("origin", "null")])).is_err());
    }

    #[test]
    fn forms_are_refused_even_if_a_service_lists_them() {
        let allows = |method, content_type, has_body| {
            let media_type = media_type(&headers(&[("content-type", content_type)]));
            check_media_type(&method, &media_type, has_body, &["application/json", "text/plain"])
                .is_ok()
        };
        assert!(
            allows(Method::POST, "Application/JSON ; charset=utf-8", true)
                && allows(Method::POST, "", true)
        );
        assert!(
            allows(Method::GET, "text/plain", false) && allows(Method::DELETE, "text/xml", false)
        );
        assert!(!allows(Method::PUT, "text/xml", true) && !allows(Method::PUT, "text/plain", true));
        assert!(!allows(Method::POST, "multipart/form-data; boundary=x", false));
    }
}
