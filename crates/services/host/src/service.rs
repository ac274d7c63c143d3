//! The definition of a service that the host can run.

use axum::Router;
use axum::response::Response;
use headwater_base::config::Definition;

use crate::context::Context;
use crate::error::HttpError;

/// A service definition, such as `Service { usual_port: Some(8081), ..Service::new("registry", "/registry", start) }`.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// The service's name on the command line and in metrics. Its settings begin with `headwater.NAME.`.
    pub name: &'static str,
    /// The service's path prefix on the shared port, such as `/registry`; empty for the service at the root. The router sees paths
    /// without it.
    pub prefix: &'static str,
    /// Builds the router. It runs at the host's start, inside the runtime, and must do no IO: an unused service costs nothing.
    /// Stored work is resumed through [`Context::resume_if_topic_exists`].
    pub start: fn(Context) -> Router,
    /// The service's conventional port, such as 8081 for the schema registry.
    pub usual_port: Option<u16>,
    /// Whether, with `usual.ports`, a conflict on the service's conventional port is only a warning. This keeps a newly added service
    /// from breaking the startup of existing installations.
    pub is_usual_port_optional: bool,
    /// The environment variable in which `headwater run --services` passes its URL.
    pub url_variable: Option<&'static str>,
    /// The service's settings, named without its prefix.
    pub settings: &'static [Definition],
    /// The accepted media types of request bodies, in lower case. A request without `Content-Type` is accepted too; HTML form submissions
    /// never are.
    pub media_types: &'static [&'static str],
    /// Whether a request to this path uploads a file that need not be JSON. The host does not limit the nesting of such a body, so its
    /// handler must.
    pub is_upload: fn(&str) -> bool,
    /// Renders an [`HttpError`]: the host's refusals, axum's rejections, and those that handlers return.
    pub error_response: fn(&HttpError) -> Response,
    /// Paths, such as `/subjects`, that the shared port also routes to this service without the prefix, with all below them.
    /// They are for clients that cannot be given a base path.
    pub root_paths: &'static [&'static str],
    /// For a service with pages: the paths that need no credentials, such as assets and the sign-in. There a handler finds a
    /// `Caller` in the request's extensions only if the credentials are valid. Such a service accepts the session cookie of
    /// [`Context::sign_in`], and its 401 does not open the browser's password dialog.
    pub open_paths: Option<fn(&str) -> bool>,
}

impl Service {
    /// Defines a service with the defaults: it has no settings, accepts `application/json`, and renders errors with
    /// [`HttpError::to_json`].
    #[must_use]
    pub const fn new(name: &'static str, prefix: &'static str, start: fn(Context) -> Router) -> Self {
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
        }
    }
}

pub(crate) const JSON: &[&str] = &["application/json"];
