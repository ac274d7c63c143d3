//! A client for the JSON API of another service, such as Kafka Connect, that reuses the schema
//! registry client's TLS and authentication.

use std::sync::Arc;

use hyper::Method;
use serde_json::Value;
use tokio::sync::Semaphore;

use super::MAX_CONCURRENT_REQUESTS;
use super::bodies::path_segment;
use super::http::Http;
use crate::{Error, Result};

/// An HTTP client for another service's JSON API, with the registry client's settings. Created by
/// [`super::Builder::build_json`].
pub struct JsonClient {
    http: Arc<Http>,
    threads: Arc<Semaphore>,
}

impl JsonClient {
    pub(super) fn new(http: Http) -> Self {
        Self { http: Arc::new(http), threads: Arc::new(Semaphore::new(MAX_CONCURRENT_REQUESTS)) }
    }

    /// Sends an HTTP request, and returns the JSON body of a successful response, or null if it has
    /// none. This function percent-encodes the path `segments`. `query` must be empty or begin with
    /// `?`.
    pub async fn call(
        &self,
        method: &str,
        segments: &[&str],
        query: &str,
        body: Option<&Value>,
    ) -> Result<Value> {
        let method = Method::try_from(method).map_err(|error| Error::Config(error.to_string()))?;
        let path = segments
            .iter()
            .fold(String::new(), |path, segment| format!("{path}/{}", path_segment(segment)));

        let response = self
            .http
            .send(
                &self.threads,
                method,
                path + query,
                body.map(Value::to_string).unwrap_or_default(),
            )
            .await?;
        if response.is_empty() {
            return Ok(Value::Null);
        }

        let name = self.http.api.name;
        serde_json::from_slice(&response).map_err(|error| {
            Error::Unavailable(format!(
                "The response is not that of a {name}; check the URL ({error})."
            ))
        })
    }
}
