//! Tokens for the IAM access control of Amazon MSK. A token is a presigned URL in Base64, and is
//! sent by OAUTHBEARER.
//!
//! This module signs the MSK token itself, because the `object_store` crate presigns only S3 URLs.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use data_encoding::HEXLOWER;
use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::Context;
use headwater_http_client::push_encoded;
use jiff::Timestamp;
use object_store::aws::{AwsCredential, AwsCredentialProvider};
use ring::{digest, hmac};

use crate::credentials::{KEY_ID, REQUEST_TIMEOUT, SECRET_KEY, SESSION_TOKEN};
use crate::environment::Environment;
use crate::{Aws, AwsConfig, Service, connect_error};

const SERVICE: Service = Service {
    name: "kafka-cluster",
    region_setting: "awsRegion",
    default_region: None,
    endpoint_setting: "endpoint",
    provider_prefix: "provider",
    proxy_prefix: "proxy",
    process_name: "worker",
};
const ALGORITHM: &str = "AWS4-HMAC-SHA256";

/// Generates signed Amazon MSK IAM tokens, a new one for each authentication.
#[derive(Clone)]
pub struct MskSigner {
    region: String,
    credentials: AwsCredentialProvider,
}

impl MskSigner {
    /// Creates an MSK token signer from the options of `sasl.jaas.config` and the worker's
    /// environment, without sending a request.
    pub fn new(
        bootstrap_servers: &str,
        options: &BTreeMap<String, String>,
        context: &Context,
    ) -> Result<Self> {
        Self::with_environment(bootstrap_servers, options, context, &Environment::of_process())
    }

    pub(crate) fn with_environment(
        bootstrap_servers: &str,
        options: &BTreeMap<String, String>,
        context: &Context,
        environment: &Environment,
    ) -> Result<Self> {
        let mut settings = Properties::new();
        settings.extend(
            region_of(bootstrap_servers)
                .map(|it| (SERVICE.region_setting.to_owned(), it.to_owned())),
        );
        for (option, value) in options {
            settings.extend(setting_of(option)?.map(|setting| (setting.to_owned(), value.clone())));
        }
        let config = AwsConfig::declaration(&SERVICE).parse(&settings)?;
        let Aws { region, credentials, .. } =
            Aws::with_environment(&SERVICE, &config, context, REQUEST_TIMEOUT, environment)?;
        Ok(Self { region, credentials })
    }

    /// Generates an Amazon MSK IAM authentication token, which is valid for 15 minutes.
    pub async fn token(&self) -> Result<String> {
        let credential = self
            .credentials
            .get_credential()
            .await
            .map_err(|error| connect_error(&error).with_source(error))?;
        let url = presigned_url(&credential, &self.region, Timestamp::now());
        Ok(URL_SAFE_NO_PAD.encode(url + "&User-Agent=headwater%2F" + env!("CARGO_PKG_VERSION")))
    }
}

/// Returns the name of the [`AwsConfig`] setting that corresponds to a JAAS option; `None` if the
/// option does not affect the AWS identity.
fn setting_of(option: &str) -> Result<Option<&'static str>> {
    Ok(Some(match option {
        "awsRegion" => SERVICE.region_setting,
        "awsRoleArn" => "provider.sts.role.arn",
        "awsRoleSessionName" => "provider.sts.role.session.name",
        "awsRoleExternalId" => "provider.sts.role.external.id",
        "awsRoleAccessKeyId" => KEY_ID,
        "awsRoleSecretAccessKey" => SECRET_KEY,
        "awsRoleSessionToken" => SESSION_TOKEN,
        "awsStsRegion" | "awsDebugCreds" | "awsMaxRetries" | "awsMaxBackOffTimeMs" => {
            return Ok(None);
        }
        _ => {
            let hint =
                if option == "awsProfileName" { "; set AWS_PROFILE for the worker" } else { "" };
            return Err(ConnectError::config(format!(
                "The option {option} of sasl.jaas.config is not supported{hint}"
            )));
        }
    }))
}

/// The region in a name such as `b-1.orders.abc.c2.kafka.eu-west-1.amazonaws.com`.
fn region_of(bootstrap_servers: &str) -> Option<&str> {
    let (rest, region) = bootstrap_servers.split_once(".amazonaws.com")?.0.rsplit_once('.')?;
    (rest.ends_with(".kafka") || rest.ends_with(".kafka-serverless")).then_some(region)
}

/// Builds the URL for the action `kafka-cluster:Connect`, presigned with AWS Signature Version 4 in
/// its query string.
pub(crate) fn presigned_url(credential: &AwsCredential, region: &str, now: Timestamp) -> String {
    let time = now.strftime("%Y%m%dT%H%M%SZ").to_string();
    let scope = format!("{}/{region}/{}/aws4_request", now.strftime("%Y%m%d"), SERVICE.name);
    let host = format!("kafka.{region}.amazonaws.com");
    // Append the query parameters in name order, as AWS Signature Version 4 requires.
    let mut query =
        format!("Action=kafka-cluster%3AConnect&X-Amz-Algorithm={ALGORITHM}&X-Amz-Credential=");
    push_encoded(&mut query, &format!("{}/{scope}", credential.key_id));
    query.extend(["&X-Amz-Date=", &time, "&X-Amz-Expires=900"]);
    if let Some(token) = &credential.token {
        query.push_str("&X-Amz-Security-Token=");
        push_encoded(&mut query, token);
    }
    query.push_str("&X-Amz-SignedHeaders=host");

    let sha256 =
        |text: &str| HEXLOWER.encode(digest::digest(&digest::SHA256, text.as_bytes()).as_ref());
    let sign = |key: Vec<u8>, text: &str| {
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes()).as_ref().to_vec()
    };
    let request = format!("GET\n/\n{query}\nhost:{host}\n\nhost\n{}", sha256(""));
    let key = scope.split('/').fold(format!("AWS4{}", credential.secret_key).into_bytes(), sign);
    let signature = sign(key, &format!("{ALGORITHM}\n{time}\n{scope}\n{}", sha256(&request)));
    format!("https://{host}/?{query}&X-Amz-Signature={}", HEXLOWER.encode(&signature))
}
