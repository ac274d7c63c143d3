//! The settings that every AWS connector has, under that connector's names.

use std::time::Duration;

use headwater_connect_data::{Config, ConfigDef, ConnectError, Result, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use headwater_http_client::{Options, Proxy, Tls, check_url, parse_url};

use crate::credentials::{self, KEY_ID, SECRET_KEY, SESSION_TOKEN, role};
use crate::environment::Environment;

/// The default chain in both versions of AWS's Java SDK, and Confluent's provider of roles.
const PROVIDERS: &[&str] = &[
    "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider",
    "com.amazonaws.auth.DefaultAWSCredentialsProviderChain",
    role::PROVIDER_CLASS,
];
const TLS_PREFIX: &str = "aws.";

/// An AWS service, and the names of a connector's settings for it.
pub struct Service {
    /// The name in signatures and host names, such as `s3`.
    pub name: &'static str,
    pub region_setting: &'static str,
    /// Without one, the region comes from the worker's environment.
    pub default_region: Option<&'static str>,
    pub endpoint_setting: &'static str,
    /// Before `.class`.
    pub provider_prefix: &'static str,
    /// Before `.url`, `.user` and `.password`.
    pub proxy_prefix: &'static str,
}

impl Service {
    pub fn config_def(&self) -> ConfigDef {
        let url = |name: &str| Setting::string(name).validator(Validator::Custom(check_url));
        let region = Setting::string(self.region_setting).validator(Validator::Custom(check_region));
        let region = self.default_region.into_iter().fold(region, Setting::default);
        let (provider, proxy) = (self.provider_prefix, self.proxy_prefix);
        ConfigDef::new()
            .group("AWS")
            .define(region.high().doc("The AWS region."))
            .define(
                url(self.endpoint_setting).doc("The endpoint, if it is not AWS's public one for the region."),
            )
            .define(
                Setting::string(KEY_ID).doc("The access key. Without it, the worker's credentials are used."),
            )
            .define(Setting::password(SECRET_KEY).doc("The secret of the access key."))
            .define(Setting::password(SESSION_TOKEN).low().doc("The token of a temporary access key."))
            .define(
                Setting::class(format!("{provider}.class"))
                    .default(PROVIDERS[0])
                    .one_of(PROVIDERS)
                    .low()
                    .doc("The default chain, or the provider that assumes a role."),
            )
            .embed(&format!("{provider}."), role::config_def())
            .refuse(&[&format!("{provider}.*")], "only the default chain and sts.role.* are available")
            .group("Proxy")
            .define(url(&format!("{proxy}.url")).low().doc("An HTTP proxy."))
            .define(Setting::string(format!("{proxy}.user")).low())
            .define(
                Setting::string(format!("{proxy}.username")).low().doc("Another name of the proxy's user."),
            )
            .define(Setting::password(format!("{proxy}.password")).low())
            .embed("", Tls::config_def(TLS_PREFIX))
    }

    /// What is wrong with the settings of [`Self::config_def`]. It does not look at the environment, which may differ between workers.
    pub fn validate(&self, config: &Config, context: &Context) -> Result<(), Problem> {
        credentials::from_settings(config).map_err(|error| Problem::error(KEY_ID, error.message()))?;
        let prefix = self.provider_prefix;
        if config.string(&format!("{prefix}.class")) == role::PROVIDER_CLASS && !self.has_role(config) {
            let setting = format!("{prefix}.{}", role::ARN);
            return Err(Problem::error(&setting, format!("This credentials provider needs {setting}.")));
        }
        let tls = Tls::from_config(config, TLS_PREFIX, context);
        tls.map(drop)
            .map_err(|error| Problem::error(format!("{TLS_PREFIX}ssl.truststore.location"), error.message()))
    }

    pub(crate) fn has_role(&self, config: &Config) -> bool {
        config.optional_string(&format!("{}.{}", self.provider_prefix, role::ARN)).is_some()
    }

    pub(crate) fn region(&self, config: &Config, environment: &Environment) -> Result<String> {
        let variable = || environment.get("AWS_REGION").or_else(|| environment.get("AWS_DEFAULT_REGION"));
        let region = match config.optional_string(self.region_setting).or_else(variable) {
            Some(region) => Some(region.to_owned()),
            None => environment.profile()?.remove("region"),
        };
        region.filter(|region| !region.is_empty() && check_region(region).is_ok()).ok_or_else(|| {
            ConnectError::config(format!(
                "Set {}, or AWS_REGION for the worker, to a region",
                self.region_setting
            ))
        })
    }

    /// Without a slash at the end.
    pub(crate) fn endpoint(
        &self,
        config: &Config,
        environment: &Environment,
        region: &str,
    ) -> Result<String> {
        let url = config.optional_string(self.endpoint_setting).or_else(|| environment.endpoint(self.name));
        endpoint(url, self.name, region)
    }

    pub(crate) fn options(
        &self,
        config: &Config,
        context: &Context,
        request_timeout: Duration,
    ) -> Result<Options> {
        let text = |name: &str| config.optional_string(&format!("{}.{name}", self.proxy_prefix));
        let password = text("password").unwrap_or_default();
        let credentials =
            text("user").or(text("username")).map(|user| (user.to_owned(), password.to_owned()));
        let proxy = text("url").map(parse_url).transpose()?.map(|url| Proxy { url, credentials });
        Ok(Options { request_timeout, proxy, ..Options::new(Tls::from_config(config, TLS_PREFIX, context)?) })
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

/// A region becomes part of a host name.
fn check_region(region: &str) -> Result<(), String> {
    let is_valid = region.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if is_valid { Ok(()) } else { Err("Not the name of a region".to_owned()) }
}
