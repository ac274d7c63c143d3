//! Parses URLs from settings, and percent-encodes text for use in URLs.

use headwater_connect_data::{ConnectError, Result};
use reqwest::Url;

/// Parses an `http` or `https` URL without a user and password.
///
/// # Errors
/// A configuration error that does not repeat the URL, which may contain a secret.
pub fn parse_url(text: &str) -> Result<Url> {
    let url = Url::parse(text.trim()).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    url.filter(|url| url.username().is_empty() && url.password().is_none()).ok_or_else(|| {
        ConnectError::config("it must be an http:// or https:// URL without a user and password")
    })
}

/// Validates a URL setting with [`parse_url`], in the form that `Validator::Custom` takes. An empty
/// value is valid.
///
/// # Errors
/// As [`parse_url`].
pub fn check_url(text: &str) -> Result<()> {
    if text.is_empty() { Ok(()) } else { parse_url(text).map(drop) }
}

/// Returns a URL's scheme, host and port, which are safe to display because they contain no
/// credentials.
#[must_use]
pub fn origin(url: &Url) -> String {
    url.origin().ascii_serialization()
}

/// Appends `text` with everything but RFC 3986's unreserved characters percent-encoded, for a path
/// segment or a query value.
pub fn push_encoded(url: &mut String, text: &str) {
    url.extend(headwater_service_client::percent_encode(text));
}
