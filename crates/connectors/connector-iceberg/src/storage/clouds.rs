//! Builds the client of a bucket from the sink's settings and those that its catalog has vended.
//!
//! Vended credentials precede the sink's, and those precede the worker's. Google's and Azure's
//! requests carry a bearer token, so the worker's credentials never go to a configured endpoint.

use std::sync::Arc;
use std::time::Duration;

use headwater_aws::{Aws, AwsConfig, Service, Transport};
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result, Secret};
use headwater_connector_api::Context;
use headwater_http_client::{Client, Options, Tls};
use object_store::azure::{AzureConfigKey, MicrosoftAzureBuilder};
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::list::PaginatedListStore;
use object_store::{ObjectStore, RetryConfig};

use crate::location::{Cloud, ObjectUrl};
use crate::settings::{CloudConfig, Settings};
use crate::url::CATALOG_PREFIX;

pub(crate) const SERVICE: Service = Service {
    name: "s3",
    region_setting: "iceberg.catalog.client.region",
    default_region: None,
    endpoint_setting: "iceberg.catalog.s3.endpoint",
    provider_prefix: "iceberg.catalog.client.credentials",
    proxy_prefix: "iceberg.catalog.proxy",
    process_name: "worker",
};
const KEY_SETTINGS: [&str; 3] = ["aws.access.key.id", "aws.secret.access.key", "aws.session.token"];
const PATH_STYLE: &str = "s3.path-style-access";
const GCS_HOST: &str = "gcs.service.host";
const GCS_TOKEN: &str = "gcs.oauth2.token";
const SAS_PREFIX: &str = "adls.sas-token.";
const AZURE_HOSTS: [&str; 2] = [".dfs.core.windows.net", ".blob.core.windows.net"];
/// Long enough to send the largest file at 5 Mbit/s.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(240);
const MAX_RETRIES: usize = 3;

pub(super) trait Bucket: ObjectStore + PaginatedListStore {}

impl<T: ObjectStore + PaginatedListStore> Bucket for T {}

pub(super) struct Access {
    own: CloudConfig,
    tls: Tls,
    /// The settings of an AWS client.
    aws: Properties,
    /// What the catalog has vended for Google and Azure.
    vended: Properties,
}

impl Access {
    pub(super) fn new(settings: &Settings, vended: &Properties) -> Self {
        let (own, aws) = (settings.config.catalog.clouds.clone(), aws_options(settings, vended));
        let mut vended = vended.clone();
        vended.retain(|name, _| {
            [GCS_HOST, GCS_TOKEN].contains(&&**name) || name.starts_with(SAS_PREFIX)
        });
        Self { own, tls: settings.tls.clone(), aws, vended }
    }

    /// Both must be of one sink.
    pub(super) fn equals(&self, other: &Self) -> bool {
        (&self.aws, &self.vended) == (&other.aws, &other.vended)
    }

    /// Whether the credentials for Google or Azure expire, and loading the table gives new ones.
    pub(super) fn is_vended(&self) -> bool {
        self.vended.keys().any(|name| name != GCS_HOST)
    }

    pub(super) fn connect(
        &self,
        url: &ObjectUrl<'_>,
        context: &Context,
    ) -> Result<Arc<dyn Bucket>> {
        url.check()?;
        match url.cloud {
            Cloud::Amazon => self.amazon(url.bucket, context),
            Cloud::Google => self.google(url.bucket),
            Cloud::Azure => self.azure(url),
        }
    }

    fn amazon(&self, name: &str, context: &Context) -> Result<Arc<dyn Bucket>> {
        let config = AwsConfig::declaration(&SERVICE).parse(&self.aws)?;
        let aws = Aws::new(&SERVICE, &config, context, REQUEST_TIMEOUT)?;
        let is_path_style = self.aws[PATH_STYLE].eq_ignore_ascii_case("true");
        let endpoint = match is_path_style {
            true => aws.endpoint().to_owned(),
            false => aws.endpoint().replacen("://", &format!("://{name}."), 1),
        };

        let builder = aws.s3_builder().with_bucket_name(name).with_endpoint(endpoint);
        built(builder.with_virtual_hosted_style_request(!is_path_style).with_retry(retry()).build())
    }

    fn google(&self, name: &str) -> Result<Arc<dyn Bucket>> {
        let own = &self.own;
        let host = own.gcs_host.as_ref().or(self.vended.get(GCS_HOST));
        let vended = self.vended.get(GCS_TOKEN).map(String::as_str);

        let new = GoogleCloudStorageBuilder::new;
        let builder = match (vended.or(exposed(&own.gcs_token)), exposed(&own.gcs_key), host) {
            (Some(token), ..) => new().with_bearer_token(token),
            (None, Some(key), _) => new().with_service_account_key(key),
            (None, None, Some(_)) => return Err(lacks_credentials(GCS_HOST)),
            (None, None, None) => GoogleCloudStorageBuilder::from_env(),
        };
        let builder = host.iter().fold(builder, |it, host| it.with_base_url(without_slash(host)));
        let builder = builder.with_bucket_name(name).with_retry(retry());

        // The library's message can quote a part of the key.
        let invalid = |_| {
            ConnectError::config("Google's credentials are not the JSON key of a service account.")
        };
        built(builder.with_http_connector(self.transport()?).build()).map_err(invalid)
    }

    fn azure(&self, url: &ObjectUrl<'_>) -> Result<Arc<dyn Bucket>> {
        let (own, account) = (&self.own, url.account());
        let names = [url.host, account];
        let vended = names.iter().find_map(|it| self.vended.get(&format!("{SAS_PREFIX}{it}")));
        let signature = vended.or_else(|| names.iter().find_map(|it| own.sas_tokens.get(*it)));
        let is_its_key = own.azure_account.as_deref().is_none_or(|it| it == account);
        let key = exposed(&own.azure_key).filter(|_| is_its_key);

        let new = MicrosoftAzureBuilder::new;
        let builder = match (signature, key, &own.azure_endpoint) {
            (Some(signature), ..) => new().with_config(AzureConfigKey::SasKey, signature),
            (None, Some(key), _) => new().with_access_key(key),
            (None, None, Some(_)) => return Err(lacks_credentials("adls.endpoint")),
            (None, None, None) => MicrosoftAzureBuilder::from_env(),
        };
        let builder = match &own.azure_endpoint {
            Some(endpoint) => builder.with_endpoint(without_slash(endpoint).to_owned()),
            None if AZURE_HOSTS.contains(&&url.host[account.len()..]) => builder,
            None => {
                return Err(ConnectError::config(format!(
                    "{} is not in Azure's public cloud. Set {CATALOG_PREFIX}adls.endpoint to the \
                     URL of its Blob service.",
                    url.host
                )));
            }
        };

        let builder = builder.with_account(account).with_container_name(url.bucket);
        built(builder.with_retry(retry()).with_http_connector(self.transport()?).build())
    }

    fn transport(&self) -> Result<Transport> {
        let options = Options::new(self.tls.clone());
        Ok(Transport(Client::new(&Options { request_timeout: REQUEST_TIMEOUT, ..options })?))
    }
}

fn aws_options(settings: &Settings, vended: &Properties) -> Properties {
    let own = &settings.config.catalog;
    let of_catalog = |name: &str| vended.get(name).cloned();
    let endpoint = own.endpoint.clone().or_else(|| of_catalog("s3.endpoint"));
    let region = (own.region.clone().or_else(|| of_catalog("client.region")))
        .or_else(|| of_catalog("s3.region"))
        .or_else(|| endpoint.as_ref().map(|_| "us-east-1".to_owned()));
    let path_style = (own.path_style.clone().or_else(|| of_catalog(PATH_STYLE)))
        .unwrap_or_else(|| endpoint.is_some().to_string());

    let keys =
        match ["s3.access-key-id", "s3.secret-access-key", "s3.session-token"].map(of_catalog) {
            [None, ..] => {
                let [secret, token] =
                    [&own.secret_key, &own.session_token].map(|it| exposed(it).map(str::to_owned));
                [own.key_id.clone(), secret, token]
            }
            vended => vended,
        };

    let named = [
        (SERVICE.endpoint_setting, endpoint),
        (SERVICE.region_setting, region),
        (PATH_STYLE, Some(path_style)),
    ];
    let named = named.into_iter().chain(KEY_SETTINGS.into_iter().zip(keys));
    let mut options = settings.aws_tls.clone();
    options.extend(named.filter_map(|(name, value)| Some((name.to_owned(), value?))));
    options
}

fn exposed(secret: &Option<Secret>) -> Option<&str> {
    secret.as_ref().map(Secret::expose)
}

fn without_slash(url: &str) -> &str {
    url.trim_end_matches('/')
}

fn retry() -> RetryConfig {
    RetryConfig { max_retries: MAX_RETRIES, ..RetryConfig::default() }
}

fn built(outcome: object_store::Result<impl Bucket>) -> Result<Arc<dyn Bucket>> {
    Ok(Arc::new(outcome.map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?))
}

fn lacks_credentials(setting: &str) -> ConnectError {
    ConnectError::config(format!(
        "With {setting}, the sink needs credentials of its own. Those of the worker go only to the \
         cloud's public endpoint."
    ))
}
