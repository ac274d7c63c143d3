//! Sends `Invoke` requests to AWS Lambda and interprets the responses.

use headwater_aws::Aws;
use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::Context;
use headwater_http_client::delivery::Exchange;
use headwater_http_client::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use headwater_http_client::{Response, push_encoded};
use serde_json::Value;

use crate::settings::{InvocationType, LambdaConfig, SERVICE};

const MAX_SYNC_PAYLOAD_BYTES: usize = 6 << 20;
const MAX_ASYNC_PAYLOAD_BYTES: usize = 1 << 20;
const MAX_MESSAGE_CHARS: usize = 400;
/// The AWS Lambda error types which mean that the function's code could not be loaded. They are not
/// caused by the records sent.
const DEPLOYMENT_ERRORS: [&str; 5] = [
    "Runtime.HandlerNotFound",
    "Runtime.ImportModuleError",
    "Runtime.InvalidEntrypoint",
    "Runtime.MalformedHandlerName",
    "Runtime.UserCodeSyntaxError",
];

pub(crate) struct Function {
    aws: Aws,
    path: String,
    is_async: bool,
}

impl Function {
    /// Creates the client for the Lambda function without sending a request.
    pub fn new(config: &LambdaConfig, context: &Context) -> Result<Self> {
        let mut path = "/2015-03-31/functions/".to_owned();
        push_encoded(&mut path, &config.function);
        path.push_str("/invocations");
        let is_async = config.invocation_type == InvocationType::Async;
        Ok(Self { aws: Aws::new(&SERVICE, &config.aws, context, config.timeout)?, path, is_async })
    }

    pub fn max_payload_bytes(&self) -> usize {
        if self.is_async { MAX_ASYNC_PAYLOAD_BYTES } else { MAX_SYNC_PAYLOAD_BYTES }
    }

    /// Checks that the function exists and may be invoked, without running it.
    pub async fn dry_run(&self) -> Result<()> {
        let response = self.send("DryRun", b"[]").await?;
        if response.status.is_success() || response.status == 429 {
            Ok(())
        } else {
            Err(refusal(&response))
        }
    }

    /// Sends a payload of `count` records. The result is a data error if the function has failed or
    /// Lambda has refused the payload.
    pub async fn invoke(&self, payload: &[u8], count: usize) -> Exchange {
        let response =
            match self.send(if self.is_async { "Event" } else { "RequestResponse" }, payload).await
            {
                Ok(response) => response,
                Err(error) => return Exchange::without_response(count, Err(error)),
            };
        tracing::debug!(records = count, status = response.status.as_u16(), "invoked the function");
        let result = match response.header("x-amz-function-error") {
            _ if !response.status.is_success() => Err(refusal(&response)),
            Some(_) => Err(function_error(&response)),
            None => Ok(()),
        };
        Exchange { count, result, is_retried: response.is_retriable(), response: Some(response) }
    }

    async fn send(&self, invocation_type: &'static str, payload: &[u8]) -> Result<Response> {
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert("x-amz-invocation-type", HeaderValue::from_static(invocation_type));
        self.aws.post(&self.path, headers, payload.to_vec()).await
    }
}

fn function_error(response: &Response) -> ConnectError {
    let body: Value = serde_json::from_slice(response.content()).unwrap_or_default();
    let error_type = body["errorType"].as_str().unwrap_or("Unhandled");
    let kind =
        if DEPLOYMENT_ERRORS.contains(&error_type) { ErrorKind::Fatal } else { ErrorKind::Data };
    let detail = format!("{error_type}: {}", body["errorMessage"].as_str().unwrap_or_default());
    ConnectError::new(kind, format!("The function has failed with {}", first_line(&detail)))
}

fn refusal(response: &Response) -> ConnectError {
    let body: Value = serde_json::from_slice(response.content()).unwrap_or_default();
    let error_type = response
        .header("x-amzn-errortype")
        .and_then(|text| text.split(':').next())
        .unwrap_or_default();
    let kind = match (response.status.as_u16(), error_type) {
        (413, _) | (_, "InvalidRequestContentException") => ErrorKind::Data,
        // Retry on an expired token, and on status 409, which means that the function is being
        // created or updated.
        (409, _) | (_, "ExpiredTokenException") => ErrorKind::Retriable,
        _ if response.is_retriable() => ErrorKind::Retriable,
        _ => ErrorKind::Fatal,
    };
    let message = body["message"].as_str().or(body["Message"].as_str()).unwrap_or_default();
    ConnectError::new(
        kind,
        format!("Lambda responded {}, {error_type}: {}", response.status, first_line(message)),
    )
}

/// Keeps only the first line of an error message, because later lines of a signature error quote
/// the session token.
fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().chars().take(MAX_MESSAGE_CHARS).collect()
}
