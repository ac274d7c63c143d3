//! An HTTP client that enforces timeouts and a maximum response size.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConfigProblem, ConnectError, Named, Result, Secret, settings};
use headwater_macros::boxed;
use reqwest::header::AUTHORIZATION;
use reqwest::{Method, Request, RequestBuilder, StatusCode, Url};

use crate::response::Response;
use crate::retry::Retries;
use crate::tls::Tls;
use crate::url::{origin, parse_url};

const MAX_REDIRECTS: usize = 5;

/// An HTTP proxy. HTTPS passes through it by `CONNECT`.
#[derive(Clone)]
pub struct Proxy {
    /// The proxy's URL, such as `http://proxy:3128`.
    pub url: Url,
    /// The user and password for basic authentication.
    pub credentials: Option<(String, String)>,
}

impl Proxy {
    /// Creates the settings for an HTTP proxy. The password is used only if a user is given.
    #[must_use]
    pub fn new(url: Url, user: Option<&str>, password: &Secret) -> Self {
        Self { url, credentials: user.map(|user| (user.to_owned(), password.expose().to_owned())) }
    }
}

settings! {
    /// The HTTP proxy settings. `user_setting` is the name of the setting for the proxy user, which
    /// differs between connectors.
    pub struct ProxyConfig(user_setting: &str) {
        .group("Proxy");
        /// The host of an HTTP proxy.
        host: Named<Option<String>> = string("host").low();
        /// The proxy's port.
        port: u16 = int("port").default(8080).between(0, 65_535).low();
        /// The user for the proxy's basic authentication.
        user: Option<String> = string(user_setting).low();
        /// The password for basic authentication with the proxy.
        password: Secret = password("password").low();
    }
}

impl ProxyConfig {
    /// The proxy, if the settings name one.
    ///
    /// # Errors
    /// The host is invalid.
    pub fn proxy(&self) -> Result<Option<Proxy>, ConfigProblem> {
        let Some(host) = &*self.host else { return Ok(None) };
        let scheme = if host.contains("://") { "" } else { "http://" };
        let url = parse_url(&format!("{scheme}{host}:{}", self.port))
            .map_err(|_| self.host.invalid("It must be a host name without a port"))?;
        Ok(Some(Proxy::new(url, self.user.as_deref(), &self.password)))
    }
}

/// The settings of a [`Client`].
#[derive(Clone)]
pub struct Options {
    /// Which servers are trusted, and the client certificate.
    pub tls: Tls,
    /// The limit for connecting, with the TLS handshake.
    pub connect_timeout: Duration,
    /// The limit for a request, from connecting to the end of its response.
    pub request_timeout: Duration,
    /// The size limit of a response body. Exceeding it is a fatal error.
    pub max_response_bytes: usize,
    /// The proxy for all requests.
    pub proxy: Option<Proxy>,
}

impl Options {
    /// Creates the default options: a 10 s connect timeout, a 60 s request timeout, a 32 MiB
    /// response size limit, and no proxy.
    #[must_use]
    pub fn new(tls: Tls) -> Self {
        let connect_timeout = Duration::from_secs(10);
        let request_timeout = Duration::from_secs(60);
        Self { tls, connect_timeout, request_timeout, max_response_bytes: 32 << 20, proxy: None }
    }
}

/// A pool of HTTP/1.1 connections; cheap to clone.
#[derive(Clone, Debug)]
pub struct Client {
    inner: reqwest::Client,
    max_response_bytes: usize,
}

impl Client {
    /// Creates an HTTP client. It does not connect until the first request.
    ///
    /// # Errors
    /// The proxy's URL is invalid.
    pub fn new(options: &Options) -> Result<Self> {
        let invalid = |error: reqwest::Error| {
            let error = error.without_url();
            ConnectError::config(causes(&error)).with_source(error)
        };
        let tls = Arc::unwrap_or_clone(headwater_tls::Connector::rustls_config(&options.tls.0));
        let mut builder = reqwest::Client::builder()
            .tls_backend_preconfigured(tls)
            .http1_only()
            .user_agent(concat!("headwater/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(options.connect_timeout)
            .timeout(options.request_timeout)
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy();
        if let Some(Proxy { url, credentials }) = &options.proxy {
            let proxy = reqwest::Proxy::all(url.clone()).map_err(invalid)?;
            builder = builder.proxy(match credentials {
                Some((user, password)) => proxy.basic_auth(user, password),
                None => proxy,
            });
        }
        Ok(Self {
            inner: builder.build().map_err(invalid)?,
            max_response_bytes: options.max_response_bytes,
        })
    }

    /// The underlying client, for a library that sends its own requests. It has the TLS settings
    /// and time limits, follows no redirects, and does not limit the size of responses.
    #[must_use]
    pub fn reqwest(&self) -> &reqwest::Client {
        &self.inner
    }

    /// Begins a request for [`Self::send`].
    pub fn request(&self, method: Method, url: Url) -> RequestBuilder {
        self.inner.request(method, url)
    }

    /// Sends a request once, and returns its response whatever the status is.
    ///
    /// # Errors
    /// Retriable if no complete response arrives. Fatal if the request is invalid or the response
    /// too large.
    #[boxed(Send)]
    pub async fn send(&self, request: RequestBuilder) -> Result<Response> {
        let mut request = request.build().map_err(|error| {
            let error = error.without_url();
            ConnectError::fatal(format!("The HTTP request is invalid: {}", causes(&error)))
                .with_source(error)
        })?;
        let mut redirects = 0;
        loop {
            let copy = request.try_clone();
            let response = self.exchange(request).await?;
            match copy
                .filter(|_| redirects < MAX_REDIRECTS)
                .and_then(|copy| redirected(copy, &response))
            {
                Some(next) => request = next,
                None => return Ok(response),
            }
            redirects += 1;
        }
    }

    /// As [`Self::send`], but repeats the request after a retriable error or status. Returns the
    /// last outcome.
    ///
    /// # Errors
    /// As [`Self::send`].
    pub async fn send_retrying(
        &self,
        request: RequestBuilder,
        mut retries: Retries,
    ) -> Result<Response> {
        loop {
            let Some(attempt) = request.try_clone() else { return self.send(request).await };
            let outcome = self.send(attempt).await;
            let retry_after = match &outcome {
                Ok(response) if response.is_retriable() => response.retry_after(),
                Err(error) if error.is_retriable() => None,
                _ => return outcome,
            };
            if !retries.wait(retry_after).await {
                return outcome;
            }
        }
    }

    async fn exchange(&self, request: Request) -> Result<Response> {
        let url = request.url().clone();
        let authorization = request.headers().get(AUTHORIZATION).cloned();
        let outage = |error: reqwest::Error| {
            let what =
                if error.is_connect() { "Cannot connect to" } else { "No complete response from" };
            let error = error.without_url();
            let why = if error.is_timeout() {
                "timed out".to_owned()
            } else {
                causes(error.source().unwrap_or(&error))
            };
            ConnectError::retriable(format!("{what} {}: {why}", origin(&url))).with_source(error)
        };

        let mut response = self.inner.execute(request).await.map_err(outage)?;
        let status = response.status();
        let headers = std::mem::take(response.headers_mut());

        let mut body = Vec::new();
        let limit = self.max_response_bytes;
        while let Some(chunk) = response.chunk().await.map_err(outage)? {
            if body.len() + chunk.len() > limit {
                if !status.is_success() {
                    // Truncate an oversized error response instead of failing, so that its HTTP
                    // status is still reported.
                    break;
                }
                let message =
                    format!("The response from {} is larger than {limit} bytes", origin(&url));
                return Err(ConnectError::fatal(message));
            }
            body.extend_from_slice(&chunk);
        }

        Ok(Response { status, headers, body, url, authorization })
    }
}

/// Builds the request that follows a redirect, or returns `None` if it must not be followed. Only a
/// GET follows 301, 302 and 303: turning a POST into a GET, as other clients do, could succeed
/// without delivering the record.
fn redirected(mut request: Request, response: &Response) -> Option<Request> {
    let is_repeatable = match response.status {
        StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT => true,
        StatusCode::MOVED_PERMANENTLY | StatusCode::FOUND | StatusCode::SEE_OTHER => {
            request.method() == Method::GET
        }
        _ => false,
    };
    *request.url_mut() =
        response.location().filter(|url| is_repeatable && url.origin() == response.url.origin())?;
    Some(request)
}

fn causes(error: &(dyn Error + 'static)) -> String {
    let chain = std::iter::successors(Some(error), |&error| error.source());
    // Omit hyper's wrapper errors, which only name the stage, such as "client error (Connect)".
    let texts: Vec<String> =
        chain.map(ToString::to_string).filter(|text| !text.starts_with("client error")).collect();
    texts.join(": ")
}
