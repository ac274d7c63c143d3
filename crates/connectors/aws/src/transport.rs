//! Sends the requests of `object_store`, and classifies their errors.

use std::error::Error;

use headwater_connect_data::{ConnectError, ErrorKind};
use headwater_connector_api::async_trait;
use headwater_http_client::{Client, StatusCode, is_retriable};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};

/// The AWS error codes that are retriable despite their 4xx status, because a retry or renewed
/// credentials may succeed.
const TRANSIENT_CODES: [&str; 7] = [
    // `ClientDisconnected` is retriable, because MinIO returns it, with status 499, even when MinIO
    // itself has cancelled the request.
    "ClientDisconnected",
    "ExpiredToken",
    "ExpiredTokenException",
    "IDPCommunicationError",
    "RequestTimeout",
    "Throttling",
    "TokenRefreshRequired",
];
const MAX_MESSAGE_CHARS: usize = 400;

/// The HTTP transport of `object_store`. It converts error responses to [`ConnectError`], because
/// `object_store` does not expose the status of most errors. Google's and Azure's errors have
/// the same XML as those of S3.
#[derive(Debug)]
pub struct Transport(pub Client);

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(Self(self.0.clone())))
    }
}

#[async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let response = HttpService::call(self.0.reqwest(), request).await?;
        let status = response.status();
        // Return successes, retriable statuses and failed conditional requests (304, 409, 412)
        // unchanged, because `object_store` handles them itself.
        if status.is_success()
            || is_retriable(status.as_u16())
            || matches!(status.as_u16(), 304 | 409 | 412)
        {
            return Ok(response);
        }
        let (head, body) = response.into_parts();
        let body = body.bytes().await?;
        let text = String::from_utf8_lossy(&body);
        let code = element(&text, "Code");
        if status == 404 && !["NoSuchBucket", "ContainerNotFound"].contains(&code) {
            return Ok(HttpResponse::from_parts(head, body.into()));
        }
        let region = head.headers.get("x-amz-bucket-region").and_then(|value| value.to_str().ok());
        let hint =
            region.map(|region| format!(" (the bucket's region is {region})")).unwrap_or_default();
        Err(HttpError::new(HttpErrorKind::Unknown, refusal(status, &text, &hint)))
    }
}

/// AWS's name of an error, such as `InvalidPart`. It is the source of the error for a refused
/// request.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ErrorCode(pub String);

/// Converts an AWS error response with an XML body to a connector error.
pub fn refusal(status: StatusCode, document: &str, hint: &str) -> ConnectError {
    let code = element(document, "Code");
    let first_line = element(document, "Message").lines().next().unwrap_or_default();
    let message: String = format!("{code}: {first_line}").chars().take(MAX_MESSAGE_CHARS).collect();
    let is_transient = is_retriable(status.as_u16()) || TRANSIENT_CODES.contains(&code);
    let kind = if is_transient { ErrorKind::Retriable } else { ErrorKind::Fatal };
    ConnectError::new(kind, format!("The server responded {status}, {message}{hint}"))
        .with_source(ErrorCode(code.to_owned()))
}

/// The text of an element of an XML document; empty if there is none.
pub fn element<'a>(document: &'a str, name: &str) -> &'a str {
    let rest = document.split_once(&format!("<{name}>")).map_or("", |(_, rest)| rest);
    rest.split('<').next().unwrap_or_default()
}

/// Converts an `object_store` error. The result is fatal if the server has rejected the request
/// permanently, and otherwise retriable.
pub fn connect_error(error: &object_store::Error) -> ConnectError {
    let chain =
        || std::iter::successors(Some(error as &(dyn Error + 'static)), |&error| error.source());
    if let Some(refusal) = chain().find_map(|error| error.downcast_ref::<ConnectError>()) {
        return refusal.clone();
    }
    // Append the root cause, because the outer error messages do not say why a connection failed.
    let mut message = error.to_string();
    let cause = chain().last().map(ToString::to_string).unwrap_or_default();
    if !message.contains(&cause) {
        message = format!("{message}: {cause}");
    }
    ConnectError::retriable(message)
}
