//! The definition of a service that the host can run.

use axum::Router;
use axum::response::Response;
use headwater_base::config::Definition;

use crate::context::Context;
use crate::error::HttpError;

/// A service definition, such as `Service { usual_port: Some(8081), ..Service::new("registry",
/// "/registry", start) }`.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// The service's name on the command line and in metrics. Its settings begin with
    /// `headwater.NAME.`.
    pub name: &'static str,
    /// The service's path prefix on the shared port, such as `/registry`; empty for the service at
    /// the root. The router sees paths without it.
    pub prefix: &'static str,
    /// Builds the service's HTTP router. It is called inside the async runtime when the host
    /// starts, and must do no I/O, so that an unused service costs nothing. To resume work stored
    /// by an earlier run, use [`Context::resume_if_topic_exists`].
    pub start: fn(Context) -> Router,
    /// The service's conventional port, such as 8081 for the schema registry.
    pub usual_port: Option<u16>,
    /// Whether, with `usual.ports`, a conflict on the service's conventional port is only a
    /// warning. This keeps a newly added service from breaking the startup of existing
    /// installations.
    pub is_usual_port_optional: bool,
    /// The environment variable in which `headwater run --services` passes this service's URL.
    pub url_variable: Option<&'static str>,
    /// The service's settings, named without its prefix.
    pub settings: &'static [Definition],
    /// The accepted media types of request bodies, in lower case. A request without `Content-Type`
    /// is accepted too; HTML form submissions never are.
    pub media_types: &'static [&'static str],
    /// Whether a request to this path uploads a file that need not be JSON. The host does not limit
    /// the nesting of such a body, so its handler must.
    pub is_upload: fn(&str) -> bool,
    /// Converts an [`HttpError`] to this service's error response. It is used for errors from the
    /// service host, from axum and from the request handlers.
    pub error_response: fn(&HttpError) -> Response,
    /// Paths, such as `/subjects`, that the shared HTTP port also routes to this service when the
    /// URL lacks the service's prefix. Their subpaths are included. They are for clients that
    /// cannot be given a base path.
    pub root_paths: &'static [&'static str],
    /// Set for a service with web pages: returns whether a path needs no credentials, as for assets
    /// and the sign-in page. On those paths, the request's extensions contain a `Caller` only if
    /// valid credentials were sent. Such a service accepts the session cookie of
    /// [`Context::sign_in`], and its 401 responses do not open the browser's password dialog.
    pub open_paths: Option<fn(&str) -> bool>,
    /// A path, without the service's prefix, whose GET requests have a token that the handler checks
    /// itself. The host authenticates no caller there, and lets pages of any origin read the response.
    pub token_path: Option<&'static str>,
}

impl Service {
    /// Defines a service with the defaults: it has no settings, accepts `application/json`, and
    /// renders errors with [`HttpError::to_json`].
    #[must_use]
    pub const fn new(
        name: &'static str,
        prefix: &'static str,
        start: fn(Context) -> Router,
    ) -> Self {
        Self {
            name,
            prefix,
            start,
            usual_port: None,
            is_usual_port_optional: false,
            url_variable: None,
            settings: &[],
            media_types: JSON,
            is_upload: |_| false,
            error_response: HttpError::to_json,
            root_paths: &[],
            open_paths: None,
            token_path: None,
        }
    }

    pub(crate) fn is_token_path(&self, path: &str) -> bool {
        self.token_path == Some(path.strip_prefix(self.prefix).unwrap_or(path))
    }
}

pub(crate) const JSON: &[&str] = &["application/json"];
