//! Fetches the AWS credentials of an ECS task or EKS pod. This is implemented here because
//! `object_store` does not support `AWS_CONTAINER_CREDENTIALS_FULL_URI` without a token file.

use std::net::IpAddr;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::async_trait;
use headwater_http_client::header::AUTHORIZATION;
use headwater_http_client::{Client, Method, Url, parse_url};
use jiff::Timestamp;
use object_store::aws::AwsCredential;

use super::access_key;
use super::renewal::Issuer;
use crate::environment::Environment;

const FULL_URI: &str = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
/// The IP addresses of the credential agents of ECS and EKS Pod Identity.
const AGENT_HOSTS: [&str; 3] = ["169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"];

pub(crate) struct Container {
    pub url: Url,
    token: Option<String>,
    token_file: Option<String>,
}

impl Container {
    pub(super) fn find(environment: &Environment) -> Result<Option<Self>> {
        let relative = environment.get("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
        let relative = relative.map(|path| format!("http://{}{path}", AGENT_HOSTS[0]));
        let Some(url) = relative.as_deref().or(environment.get(FULL_URI)) else { return Ok(None) };
        let url = parse_url(url)
            .ok()
            .filter(|url| url.scheme() == "https" || is_local(url))
            .ok_or_else(|| {
                ConnectError::config(format!(
                    "{FULL_URI} must use HTTPS, a loopback address, or the agent of ECS or EKS"
                ))
            })?;
        let text = |name| environment.get(name).map(str::to_owned);
        let token_file = text("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        Ok(Some(Self { url, token: text("AWS_CONTAINER_AUTHORIZATION_TOKEN"), token_file }))
    }

    pub(super) fn issuer(self, client: Client) -> impl Issuer {
        ContainerProvider { container: self, client }
    }
}

struct ContainerProvider {
    container: Container,
    client: Client,
}

#[async_trait]
impl Issuer for ContainerProvider {
    async fn issue(&self) -> Result<(AwsCredential, Timestamp)> {
        let Self { container, client } = self;
        // Read the authorization token file for each request, because the token is rotated.
        let token = match &container.token_file {
            Some(path) => Some(tokio::fs::read_to_string(path).await.map_err(|error| {
                ConnectError::retriable(format!("Cannot read {path}: {error}")).with_source(error)
            })?),
            None => container.token.clone(),
        };
        let request = client.request(Method::GET, container.url.clone());
        let request = token
            .iter()
            .fold(request, |request, token| request.header(AUTHORIZATION, token.trim()));
        let response = client.send(request).await?.success()?;
        let invalid = || response.unexpected("credentials", "a field is missing or invalid");
        let json: serde_json::Value =
            serde_json::from_slice(response.content()).map_err(|_| invalid())?;
        let key =
            access_key(["AccessKeyId", "SecretAccessKey", "Token"], |name| json[name].as_str())?;
        let expiration = json["Expiration"].as_str().map_or(Ok(Timestamp::MAX), str::parse).ok();
        key.zip(expiration).ok_or_else(invalid)
    }
}

fn is_local(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost"
        || AGENT_HOSTS.contains(&host)
        || address.is_ok_and(|address| address.is_loopback())
}
