//! Sends the SQL shell's HTTP requests to the SQL service.

use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::{HeaderValue, Method, Request, header};
use headwater_host::Peers;
use headwater_host::platform::json::{error_message, to_sorted};
use headwater_host::platform::sql::{Names, Statements};
use http_body_util::BodyExt as _;
use serde_json::Value;

use crate::{Outcome, ScriptExit, Shell};

/// How long to wait for the headers of a response.
const TIMEOUT: Duration = Duration::from_secs(60);
const MAX_DOCUMENT_BYTES: usize = 64 << 20;

pub(crate) struct Connection {
    http: Peers,
    url: String,
    authorization: Option<HeaderValue>,
}

fn unreachable(url: &str, error: impl std::fmt::Display) -> ScriptExit {
    ScriptExit(Outcome::Unreachable, format!("No response from the SQL service at {url}: {error}"))
}

impl Connection {
    pub(crate) fn new(shell: &Shell) -> Result<Connection, ScriptExit> {
        let http = Peers::trusting(shell.trust.clone(), TIMEOUT)
            .map_err(|error| ScriptExit(Outcome::Failed, error.to_string()))?;
        Ok(Connection {
            http,
            url: shell.url.trim_end_matches('/').to_owned(),
            authorization: shell.authorization.clone(),
        })
    }

    async fn send(&self, method: Method, path: &str, body: String) -> Result<Body, ScriptExit> {
        let url = &self.url;
        let mut request = Request::builder().method(method).uri(format!("{url}{path}"));
        request = request.header(header::CONTENT_TYPE, "application/json");
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        let request = request.body(Bytes::from(body)).map_err(|error| unreachable(url, error))?;

        let response = self.http.stream(request).await.map_err(|error| unreachable(url, error))?;
        let status = response.status();
        if status.is_success()
            && !response
                .headers()
                .get(header::CONTENT_TYPE)
                .is_some_and(|it| it.as_bytes().starts_with(b"text/html"))
        {
            return Ok(response.into_body());
        }

        let document = self.document::<Value>(response.into_body()).await.unwrap_or_default();
        Err(match error_message(&document) {
            Some(message) if status.is_client_error() && !matches!(status.as_u16(), 404 | 405) => {
                ScriptExit(Outcome::Failed, message)
            }
            Some(message) => unreachable(url, message),
            None => unreachable(
                url,
                "another server responds there; the URL of a node's service ends with /sql",
            ),
        })
    }

    async fn document<T: serde::de::DeserializeOwned>(&self, body: Body) -> Result<T, ScriptExit> {
        let bytes = axum::body::to_bytes(body, MAX_DOCUMENT_BYTES)
            .await
            .map_err(|error| unreachable(&self.url, error))?;
        serde_json::from_slice(&bytes).map_err(|error| unreachable(&self.url, error))
    }

    pub(crate) async fn names(&self) -> Result<Names, ScriptExit> {
        self.document(self.send(Method::GET, "/names", String::new()).await?).await
    }

    pub(crate) async fn script(&self, request: &Statements) -> Result<Lines, ScriptExit> {
        let body = self.send(Method::POST, "/script", to_sorted(request).to_string()).await?;
        Ok(Lines { body, piece: Bytes::new(), line: Vec::new() })
    }
}

pub(crate) struct Lines {
    body: Body,
    /// Received bytes that have not been searched for a line end yet.
    piece: Bytes,
    line: Vec<u8>,
}

impl Lines {
    /// The next line that is not empty. Cancelling the call loses nothing.
    pub(crate) async fn next(&mut self) -> Result<Vec<u8>, ScriptExit> {
        loop {
            let end = self.piece.iter().position(|byte| *byte == b'\n');
            self.line.extend_from_slice(
                &self.piece.split_to(end.map_or(self.piece.len(), |end| end + 1)),
            );
            if end.is_none() {
                let lost = || {
                    ScriptExit(
                        Outcome::Unreachable,
                        "The connection to the SQL service ended early.".to_owned(),
                    )
                };
                let frame = self.body.frame().await.and_then(Result::ok).ok_or_else(lost)?;
                self.piece = frame.into_data().unwrap_or_default();
            } else if let line @ [_, _, ..] = &std::mem::take(&mut self.line)[..] {
                return Ok(line.to_vec());
            }
        }
    }
}
