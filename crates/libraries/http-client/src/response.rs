//! A fully read HTTP response, and the conversion of its status code to a connector error.

use std::fmt;
use std::time::{Duration, SystemTime};

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use reqwest::header::{DATE, HeaderMap, HeaderValue, LOCATION, RETRY_AFTER};
use reqwest::{StatusCode, Url};

use crate::url::origin;

/// How much of a body an error message quotes.
const MAX_EXCERPT_CHARS: usize = 400;

/// Whether the same request may succeed later: 408, 429, and 5xx other than 501 and 505.
#[must_use]
pub fn is_retriable(status: u16) -> bool {
    matches!(status, 408 | 429 | 500 | 502..=504 | 506..=599)
}

/// A response with its whole body.
pub struct Response {
    /// The HTTP status code.
    pub status: StatusCode,
    /// The response headers.
    pub headers: HeaderMap,
    /// The response body. For an error response it may be truncated.
    pub body: Vec<u8>,
    /// The URL from which this response was received.
    pub url: Url,
    pub(crate) authorization: Option<HeaderValue>,
}

impl Response {
    /// A header's first value, if it is ASCII.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Whether the response's status means that a retry may succeed; see [`is_retriable`].
    #[must_use]
    pub fn is_retriable(&self) -> bool {
        is_retriable(self.status.as_u16())
    }

    /// The server's time, from the header `Date`.
    #[must_use]
    pub fn date(&self) -> Option<SystemTime> {
        httpdate::parse_http_date(self.header(DATE.as_str())?).ok()
    }

    /// Returns the delay requested by the `Retry-After` header, which may contain a number of
    /// seconds or a date.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        let text = self.header(RETRY_AFTER.as_str())?.trim();
        text.parse().map(Duration::from_secs).ok().or_else(|| {
            let now = self.date().unwrap_or_else(SystemTime::now);
            Some(httpdate::parse_http_date(text).ok()?.duration_since(now).unwrap_or_default())
        })
    }

    pub(crate) fn location(&self) -> Option<Url> {
        self.url.join(self.header(LOCATION.as_str())?).ok()
    }

    /// Converts a failed HTTP response to a connector error that names the server, the status and
    /// the start of the body. The error is retriable if the status is, and fatal otherwise.
    #[must_use]
    pub fn error(&self) -> ConnectError {
        let detail = match self.location().filter(|_| self.status.is_redirection()) {
            Some(location) => format!("this redirect to {} is not followed", origin(&location)),
            None => self.excerpt(),
        };
        let separator = if detail.is_empty() { "" } else { ": " };
        let kind = if self.is_retriable() { ErrorKind::Retriable } else { ErrorKind::Fatal };
        ConnectError::new(
            kind,
            format!("{} responded {}{separator}{detail}", origin(&self.url), self.status),
        )
    }

    /// Returns the response if its HTTP status is 2xx, and otherwise converts it to an error.
    ///
    /// # Errors
    /// [`Self::error`].
    pub fn success(self) -> Result<Self> {
        if self.status.is_success() { Ok(self) } else { Err(self.error()) }
    }

    /// The body without a byte order mark.
    #[must_use]
    pub fn content(&self) -> &[u8] {
        self.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&self.body)
    }

    /// A fatal error for a successful response whose body is not what was `expected`. It does not
    /// quote the body.
    #[must_use]
    pub fn unexpected(&self, expected: &str, why: impl fmt::Display) -> ConnectError {
        ConnectError::fatal(format!(
            "The response from {} is not {expected}: {why}",
            origin(&self.url)
        ))
    }

    /// A one-line excerpt of the body. Some servers quote the request in their errors, so its
    /// credentials and its URL's path and query are removed.
    fn excerpt(&self) -> String {
        let mut text = String::from_utf8_lossy(self.content()).into_owned();
        let credentials =
            self.authorization.as_ref().and_then(|value| value.to_str().ok()?.rsplit(' ').next());
        let secrets = [credentials, self.url.query(), Some(self.url.path())];
        for secret in secrets.into_iter().flatten().filter(|secret| secret.len() > 3) {
            text = text.replace(secret, "[hidden]");
        }
        let words = text
            .split(|it: char| it.is_whitespace() || it.is_control())
            .filter(|word| !word.is_empty());
        words
            .flat_map(|word| " ".chars().chain(word.chars()))
            .skip(1)
            .take(MAX_EXCERPT_CHARS)
            .collect()
    }
}

/// Shows only the status and the origin.
impl fmt::Debug for Response {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} from {}", self.status, origin(&self.url))
    }
}
