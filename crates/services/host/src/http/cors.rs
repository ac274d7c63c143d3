//! Cross-origin resource sharing (CORS): web pages of the listed origins may call the services' APIs.
//!
//! No response allows credentials, so a page cannot use the browser's cookies or remembered
//! passwords. It has only the rights of the `Authorization` header that it sets itself.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};

use crate::service::Service;
use crate::settings::Settings;

pub(super) struct Cors {
    origins: Vec<String>,
    methods: Vec<String>,
}

impl Cors {
    pub(super) fn new(settings: &Settings) -> Self {
        let origins = settings.list("access.control.allow.origin").iter();
        Self {
            origins: origins.map(|it| it.trim_end_matches('/').to_owned()).collect(),
            methods: settings.list("access.control.allow.methods").to_vec(),
        }
    }

    /// The request's origin, if its pages may make this request, or the one that a preflight
    /// request announces.
    pub(super) fn allowed_origin(
        &self,
        service: &Service,
        request: &Request,
    ) -> Option<HeaderValue> {
        // A service with pages accepts session cookies, which a simple request would carry.
        let origin =
            request.headers().get(header::ORIGIN).filter(|_| service.open_paths.is_none())?;
        let method = announced_method(request)
            .map_or(request.method().as_str().as_bytes(), HeaderValue::as_bytes);
        if method == b"GET" && service.is_token_path(request.uri().path()) {
            return Some(origin.clone());
        }

        let has = |list: &[String], wanted: &[u8]| {
            list.iter().any(|it| it == "*" || it.as_bytes().eq_ignore_ascii_case(wanted))
        };
        (has(&self.origins, origin.as_bytes())
            && has(&self.methods, method)
            && !is_unannounced_change(request))
        .then(|| origin.clone())
    }
}

fn announced_method(request: &Request) -> Option<&HeaderValue> {
    let method = request.headers().get(header::ACCESS_CONTROL_REQUEST_METHOD);
    method.filter(|_| request.method() == Method::OPTIONS)
}

/// The response to a preflight request of an allowed origin; `None` for any other request.
pub(super) fn preflight_response(request: &Request) -> Option<Response> {
    let mut headers = HeaderMap::new();
    headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, announced_method(request)?.clone());
    headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600"));
    if let Some(names) = request.headers().get(header::ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, names.clone());
    }
    Some((StatusCode::NO_CONTENT, headers).into_response())
}

/// Whether a browser may have sent this request with a remembered password and without a preflight
/// request, although it can change something.
fn is_unannounced_change(request: &Request) -> bool {
    let headers = request.headers();
    request.method() == Method::POST
        && headers.contains_key(header::AUTHORIZATION)
        && !headers.contains_key(header::CONTENT_TYPE)
}

/// Lets the page of an allowed origin read a response.
pub(super) fn share(origin: HeaderValue, headers: &mut HeaderMap) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.append(header::VARY, HeaderValue::from_static("Origin"));
}
