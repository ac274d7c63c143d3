//! The client for one AWS service, with the region, endpoint and credentials that it needs to sign
//! requests.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Context;
use headwater_http_client::header::HeaderMap;
use headwater_http_client::{Client, Method, Options, Response, Tls, parse_url};
use object_store::aws::{AmazonS3Builder, AwsAuthorizer, AwsCredentialProvider};
use object_store::client::HttpRequest;

use crate::credentials::{REQUEST_TIMEOUT, Source, role};
use crate::environment::Environment;
use crate::service::{AwsConfig, Service, endpoint};
use crate::transport::{Transport, connect_error};

/// A connector's client for one AWS service: its region, endpoint, HTTP client and credentials.
pub struct Aws {
    service: &'static str,
    pub(crate) region: String,
    endpoint: String,
    client: Client,
    pub(crate) credentials: AwsCredentialProvider,
}

impl Aws {
    /// Creates a client for an AWS service from its settings, the worker's environment variables
    /// and the AWS profile files. Sends no request.
    pub fn new(
        service: &Service,
        config: &AwsConfig,
        context: &Context,
        request_timeout: Duration,
    ) -> Result<Self> {
        Self::with_environment(
            service,
            config,
            context,
            request_timeout,
            &Environment::of_process(),
        )
    }

    pub(crate) fn with_environment(
        service: &Service,
        config: &AwsConfig,
        context: &Context,
        request_timeout: Duration,
        environment: &Environment,
    ) -> Result<Self> {
        let region = config.find_region(environment, service.process_name)?;
        let options = config.options(context, request_timeout)?;
        let mut credentials = Source::find(config, environment, &region, service.process_name)?
            .provider(options.proxy.clone())?;

        if config.role.arn.is_some() {
            // Use a separate HTTP client for STS, as for web identity credentials: the connector's
            // endpoint and CAs do not apply to STS.
            let options = Options {
                request_timeout: REQUEST_TIMEOUT,
                proxy: options.proxy.clone(),
                ..Options::new(Tls::system())
            };
            let endpoint = endpoint(environment.endpoint("sts"), "sts", &region)?;
            let sts = Self {
                service: "sts",
                region: region.clone(),
                endpoint,
                client: Client::new(&options)?,
                credentials,
            };
            credentials = role::provider(&config.role, sts);
        }

        Ok(Self {
            service: service.name,
            endpoint: endpoint(
                config.endpoint.as_deref().or(environment.endpoint(service.name)),
                service.name,
                &region,
            )?,
            client: Client::new(&options)?,
            credentials,
            region,
        })
    }

    /// The AWS service's endpoint URL, without a trailing slash.
    pub fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Creates an S3 object store builder with this region, credentials and HTTP client. Use
    /// [`connect_error`] to classify the resulting store's errors.
    pub fn s3_builder(&self) -> AmazonS3Builder {
        AmazonS3Builder::new()
            .with_region(&self.region)
            .with_credentials(self.credentials.clone())
            .with_http_connector(Transport(self.client.clone()))
    }

    /// Signs and sends a POST to an encoded path, and returns the response whatever its status is.
    pub async fn post(&self, path: &str, headers: HeaderMap, body: Vec<u8>) -> Result<Response> {
        self.send(Method::POST, &format!("{}{path}", self.endpoint), headers, body).await
    }

    /// Signs and sends a request to a URL of the service, and returns the response whatever its
    /// status is.
    pub async fn send(
        &self,
        method: Method,
        url: &str,
        headers: HeaderMap,
        body: Vec<u8>,
    ) -> Result<Response> {
        let url = parse_url(url)?;
        let credential = self
            .credentials
            .get_credential()
            .await
            .map_err(|error| connect_error(&error).with_source(error))?;
        let mut request = HttpRequest::new(body.into());
        *request.method_mut() = method.clone();
        *request.uri_mut() =
            url.as_str().parse().map_err(|_| ConnectError::config("The URL is invalid"))?;
        *request.headers_mut() = headers;
        let signed = AwsAuthorizer::new(&credential, self.service, &self.region)
            .try_authorize(&mut request, None);
        signed.map_err(|error| {
            ConnectError::fatal(format!("Cannot sign a request: {error}")).with_source(error)
        })?;
        let (head, body) = request.into_parts();
        let body = body.as_bytes().cloned().expect("the body was made from a vector");
        self.client.send(self.client.request(method, url).headers(head.headers).body(body)).await
    }
}
