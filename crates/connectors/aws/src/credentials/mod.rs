//! Finds the source of credentials, in the order of AWS's Java SDK: settings, environment, web
//! identity, profile, container, instance.

mod container;
mod renewal;
pub(crate) mod role;

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result, Secret};
use headwater_connector_api::async_trait;
use headwater_http_client::{Client, Options, Proxy, Tls};
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, AwsCredential, AwsCredentialProvider};
use object_store::{CredentialProvider, RetryConfig, StaticCredentialProvider};

use crate::environment::Environment;
use crate::service::{AwsConfig, endpoint};
use crate::transport::{Transport, connect_error};
use container::Container;

pub(crate) const KEY_ID: &str = "aws.access.key.id";
pub(crate) const SECRET_KEY: &str = "aws.secret.access.key";
pub(crate) const SESSION_TOKEN: &str = "aws.session.token";
/// AWS profile settings that select unsupported credential sources. They cause an error, because
/// ignoring one would authenticate as a different identity.
const UNSUPPORTED_IN_PROFILES: [&str; 5] =
    ["role_arn", "credential_process", "sso_session", "sso_start_url", "login_session"];
/// The connect timeout for local credential endpoints such as instance metadata. It is short, so
/// that validation fails quickly outside AWS, where they do not respond.
const LOCAL_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

pub(crate) enum Source {
    Static(AwsCredential),
    WebIdentity { token_file: String, role_arn: String, session_name: String, sts_endpoint: String },
    Container(Container),
    Instance { endpoint: Option<String> },
}

impl Source {
    /// Selects the source of AWS credentials without sending a request.
    pub fn find(
        config: &AwsConfig,
        environment: &Environment,
        region: &str,
        process_name: &str,
    ) -> Result<Self> {
        if let Some(key) = from_settings(config)? {
            return Ok(Self::Static(key));
        }

        let variable = |name: &str| environment.get(name);
        if let Some(key) = access_key(
            ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"],
            variable,
        )? {
            return Ok(Self::Static(key));
        }

        let web_identity = |[token_file, role_arn, session_name]: [Option<&str>; 3]| {
            let Some((token_file, role_arn)) = token_file.zip(role_arn) else { return Ok(None) };
            Ok::<_, ConnectError>(Some(Self::WebIdentity {
                token_file: token_file.to_owned(),
                role_arn: role_arn.to_owned(),
                session_name: session_name.unwrap_or("headwater").to_owned(),
                sts_endpoint: endpoint(environment.endpoint("sts"), "sts", region)?,
            }))
        };

        let names = ["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN", "AWS_ROLE_SESSION_NAME"];
        if let Some(source) = web_identity(names.map(variable))? {
            return Ok(source);
        }

        let profile = environment.profile()?;
        let names = ["web_identity_token_file", "role_arn", "role_session_name"];
        if let Some(source) = web_identity(names.map(|name| profile.get(name).map(String::as_str)))?
        {
            return Ok(source);
        }
        if let Some(key) = from_profile(&profile, process_name)? {
            return Ok(Self::Static(key));
        }

        if let Some(container) = Container::find(environment)? {
            return Ok(Self::Container(container));
        }

        if variable("AWS_EC2_METADATA_DISABLED")
            .is_some_and(|value| value.eq_ignore_ascii_case("true"))
        {
            return Err(ConnectError::config(format!(
                "No AWS credentials were found. Set {KEY_ID} and {SECRET_KEY}, or give the \
                 {process_name} credentials by its environment, a profile, a web identity or its \
                 container; AWS_EC2_METADATA_DISABLED excludes the instance's"
            )));
        }

        let url = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
        Ok(Self::Instance {
            endpoint: url
                .map(|url| endpoint(Some(url), "instance metadata", region))
                .transpose()?,
        })
    }

    /// Builds this source's credential provider, which caches temporary credentials and renews them
    /// before they expire.
    pub fn provider(self, proxy: Option<Proxy>) -> Result<AwsCredentialProvider> {
        let remote = || Options { request_timeout: REQUEST_TIMEOUT, ..Options::new(Tls::system()) };
        let local = || Client::new(&Options { connect_timeout: LOCAL_CONNECT_TIMEOUT, ..remote() });

        let builder = AmazonS3Builder::new();
        let (name, inner): (_, AwsCredentialProvider) = match self {
            Self::Static(key) => return Ok(Arc::new(StaticCredentialProvider::new(key))),
            Self::WebIdentity { token_file, role_arn, session_name, sts_endpoint } => {
                let builder = builder
                    .with_config(AmazonS3ConfigKey::WebIdentityTokenFile, token_file)
                    .with_config(AmazonS3ConfigKey::RoleArn, role_arn)
                    .with_config(AmazonS3ConfigKey::RoleSessionName, session_name)
                    .with_config(AmazonS3ConfigKey::StsEndpoint, sts_endpoint);
                (
                    "the web identity",
                    provider_of(builder, Client::new(&Options { proxy, ..remote() })?)?,
                )
            }
            Self::Container(container) => {
                ("the container", renewal::provider(container.issuer(local()?)))
            }
            Self::Instance { endpoint } => {
                let builder =
                    endpoint.into_iter().fold(builder, AmazonS3Builder::with_metadata_endpoint);
                (
                    "instance metadata, and no other source is configured",
                    provider_of(builder, local()?)?,
                )
            }
        };

        Ok(Arc::new(Named { name, inner }))
    }
}

pub(crate) fn from_settings(config: &AwsConfig) -> Result<Option<AwsCredential>> {
    let [secret, token] =
        [&config.secret_key, &config.session_token].map(|it| it.as_ref().map(Secret::expose));
    checked_key([KEY_ID, SECRET_KEY, SESSION_TOKEN], [config.key_id.as_deref(), secret, token])
}

fn from_profile(profile: &Properties, process_name: &str) -> Result<Option<AwsCredential>> {
    if let Some(name) = UNSUPPORTED_IN_PROFILES.iter().find(|name| profile.contains_key(**name)) {
        return Err(ConnectError::config(format!(
            "The {process_name}'s AWS profile has {name}, which is not supported. Use an access \
             key or a web identity"
        )));
    }
    let property =
        |name: &str| profile.get(name).map(String::as_str).filter(|value| !value.is_empty());
    access_key(["aws_access_key_id", "aws_secret_access_key", "aws_session_token"], property)
}

fn access_key<'a>(
    names: [&str; 3],
    get: impl Fn(&str) -> Option<&'a str>,
) -> Result<Option<AwsCredential>> {
    checked_key(names, names.map(get))
}

fn checked_key(names: [&str; 3], values: [Option<&str>; 3]) -> Result<Option<AwsCredential>> {
    let [id_name, secret_name, token_name] = names;
    match values {
        [None, None, _] => Ok(None),
        // The access key id and the session token become HTTP header values, so they must be
        // printable ASCII.
        [id, _, token]
            if !id
                .into_iter()
                .chain(token)
                .flat_map(str::bytes)
                .all(|byte| byte.is_ascii_graphic()) =>
        {
            Err(ConnectError::config(format!(
                "{id_name} and {token_name} must be ASCII without spaces"
            )))
        }
        [Some(id), Some(secret), token] => Ok(Some(AwsCredential {
            key_id: id.to_owned(),
            secret_key: secret.to_owned(),
            token: token.map(str::to_owned),
        })),
        _ => Err(ConnectError::config(format!("{id_name} and {secret_name} must be set together"))),
    }
}

/// Gets the credential provider from a dummy S3 store, because `object_store` exposes its providers
/// only through a store.
fn provider_of(builder: AmazonS3Builder, client: Client) -> Result<AwsCredentialProvider> {
    let retry = RetryConfig { max_retries: 1, ..RetryConfig::default() };
    let store = builder
        .with_bucket_name("unused")
        .with_retry(retry)
        .with_http_connector(Transport(client))
        .build();
    store
        .map(|store| store.credentials().clone())
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))
}

/// Wraps an AWS credential provider and adds the name of the credential source to its errors.
#[derive(Debug)]
struct Named {
    name: &'static str,
    inner: AwsCredentialProvider,
}

#[async_trait]
impl CredentialProvider for Named {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        self.inner.get_credential().await.map_err(|error| {
            store_error(
                connect_error(&error)
                    .with_source(error)
                    .context(format_args!("Cannot get AWS credentials from {}", self.name)),
            )
        })
    }
}

/// Wraps a `ConnectError` in an `object_store` error, from which [`connect_error`] extracts it
/// again.
fn store_error(error: ConnectError) -> object_store::Error {
    object_store::Error::Generic { store: "AWS", source: Box::new(error) }
}
