//! The settings common to all AWS connectors. Each connector supplies its own names for them.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Named, Result, Secret, Setting, settings};
use headwater_connector_api::{Context, Problem};
use headwater_http_client::{Options, Proxy, Tls, TlsConfig, check_url, parse_url};

use crate::credentials::role::{self, RoleConfig};
use crate::credentials::{self, KEY_ID, SECRET_KEY, SESSION_TOKEN};
use crate::environment::Environment;

/// The supported credentials provider classes: the default chain of both versions of the AWS Java
/// SDK, and Confluent's assume-role provider.
const PROVIDERS: &[&str] = &[
    "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider",
    "com.amazonaws.auth.DefaultAWSCredentialsProviderChain",
    role::PROVIDER_CLASS,
];

/// An AWS service, and the names of a connector's settings for it.
pub struct Service {
    /// The AWS service's name as used in request signatures and endpoint host names, such as `s3`.
    pub name: &'static str,
    pub region_setting: &'static str,
    /// The default AWS region. If there is none, the region comes from the worker's environment.
    pub default_region: Option<&'static str>,
    pub endpoint_setting: &'static str,
    /// The name of the credentials provider setting, without `.class`.
    pub provider_prefix: &'static str,
    /// The prefix of the connector's proxy settings, whose names end in `.url`, `.user` and
    /// `.password`.
    pub proxy_prefix: &'static str,
    /// The word for this process in errors about its environment, such as `worker`.
    pub process_name: &'static str,
}

settings! {
    pub struct AwsConfig(service: &Service) {
        .group("AWS");
        /// The AWS region.
        region: Named<Option<String>> = Setting {
            default: service.default_region.map(str::to_owned),
            ..string(service.region_setting).checked_by(check_region).high()
        };
        /// The endpoint, if it is not AWS's public one for the region.
        endpoint: Option<String> = string(service.endpoint_setting).checked_by(check_url);
        /// The access key. Without it, the worker's credentials are used.
        key_id: Option<String> = string(KEY_ID);
        /// The secret of the access key.
        secret_key: Option<Secret> = password(SECRET_KEY);
        /// The token of a temporary access key.
        session_token: Option<Secret> = password(SESSION_TOKEN).low();
        /// The AWS credentials provider class: either the default provider chain or the provider
        /// that assumes an IAM role.
        provider: String = class(format!("{}.class", service.provider_prefix))
            .default(PROVIDERS[0])
            .one_of(PROVIDERS)
            .low();
        role: RoleConfig = RoleConfig::declaration().prefixed(format!("{}.", service.provider_prefix));
        .refuse(
            &[&format!("{}.*", service.provider_prefix)],
            "only the default chain and sts.role.* are available"
        );
        proxy: ProxyConfig = ProxyConfig::declaration().prefixed(format!("{}.", service.proxy_prefix));
        tls: TlsConfig = TlsConfig::declaration().prefixed("aws.");
    }
}

settings! {
    pub struct ProxyConfig {
        .group("Proxy");
        /// An HTTP proxy.
        url: Option<String> = string("url").checked_by(check_url).low();
        /// The user for the proxy's basic authentication.
        user: Option<String> = string("user").low();
        /// The user for the proxy's basic authentication. This is an alternative name for the
        /// proxy's user setting.
        username: Option<String> = string("username").low();
        /// The password for the proxy's basic authentication.
        password: Secret = password("password").low();
    }
}

impl AwsConfig {
    /// Validates the AWS settings without reading the environment, which may differ between
    /// workers.
    pub fn validate(&self, context: &Context) -> Result<(), Problem> {
        credentials::from_settings(self)
            .map_err(|error| Problem::error(KEY_ID, error.message()))?;
        if self.provider == role::PROVIDER_CLASS {
            self.role.arn.required_by("This credentials provider")?;
        }
        Tls::load(&self.tls, context)?;
        Ok(())
    }

    pub(crate) fn find_region(
        &self,
        environment: &Environment,
        process_name: &str,
    ) -> Result<String> {
        let variable =
            || environment.get("AWS_REGION").or_else(|| environment.get("AWS_DEFAULT_REGION"));
        let region = match self.region.as_deref().or_else(variable) {
            Some(region) => Some(region.to_owned()),
            None => environment.profile()?.remove("region"),
        };
        region.filter(|region| !region.is_empty() && check_region(region).is_ok()).ok_or_else(
            || {
                ConnectError::config(format!(
                    "Set {}, or AWS_REGION for the {process_name}, to a region",
                    self.region.name
                ))
            },
        )
    }

    pub(crate) fn options(&self, context: &Context, request_timeout: Duration) -> Result<Options> {
        let ProxyConfig { url, user, username, password } = &self.proxy;
        let user = user.as_deref().or(username.as_deref());
        let proxy =
            url.as_deref().map(parse_url).transpose()?.map(|url| Proxy::new(url, user, password));
        Ok(Options { request_timeout, proxy, ..Options::new(Tls::load(&self.tls, context)?) })
    }
}

pub(crate) fn endpoint(url: Option<&str>, service: &str, region: &str) -> Result<String> {
    let Some(url) = url else {
        let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
        return Ok(format!("https://{service}.{region}.{domain}"));
    };
    let url = parse_url(url)
        .map_err(|error| error.context(format_args!("The endpoint of {service} is invalid")))?;
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

/// Checks that an AWS region name has only letters, digits, `-` and `_`, because it becomes part of
/// a host name.
fn check_region(region: &str) -> Result<()> {
    let is_valid = region.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if is_valid { Ok(()) } else { Err(ConnectError::config("Not the name of a region")) }
}
