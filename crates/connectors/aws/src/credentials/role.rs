//! The credentials of a role, from STS's `AssumeRole`.

use headwater_connect_data::{Config, ConfigDef, Result, Setting};
use headwater_connector_api::async_trait;
use headwater_http_client::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use headwater_http_client::push_encoded;
use jiff::Timestamp;
use object_store::aws::{AwsCredential, AwsCredentialProvider};

use super::access_key;
use super::renewal::{self, Issuer};
use crate::client::Aws;
use crate::transport::{element, refusal};

pub(crate) const PROVIDER_CLASS: &str = "io.confluent.connect.s3.auth.AwsAssumeRoleCredentialsProvider";
pub(crate) const ARN: &str = "sts.role.arn";
const SESSION_NAME: &str = "sts.role.session.name";
const EXTERNAL_ID: &str = "sts.role.external.id";

/// The settings after a service's provider prefix.
pub(crate) fn config_def() -> ConfigDef {
    ConfigDef::new()
        .define(Setting::string(ARN).low().doc("A role to assume with the other credentials."))
        .define(
            Setting::string(SESSION_NAME).default("headwater").low().doc("The name of the role's session."),
        )
        .define(
            Setting::password(EXTERNAL_ID)
                .low()
                .doc("The external id that the role's trust policy requires."),
        )
}

/// `sts` has the credentials that may assume the role.
pub(crate) fn provider(config: &Config, prefix: &str, sts: Aws) -> AwsCredentialProvider {
    let mut form = "Action=AssumeRole&Version=2011-06-15".to_owned();
    for (parameter, setting) in
        [("RoleArn", ARN), ("RoleSessionName", SESSION_NAME), ("ExternalId", EXTERNAL_ID)]
    {
        if let Some(value) = config.optional_string(&format!("{prefix}.{setting}")) {
            form.extend(["&", parameter, "="]);
            push_encoded(&mut form, value);
        }
    }
    renewal::provider(AssumeRole { sts, form })
}

struct AssumeRole {
    sts: Aws,
    form: String,
}

#[async_trait]
impl Issuer for AssumeRole {
    async fn issue(&self) -> Result<(AwsCredential, Timestamp)> {
        let headers = HeaderMap::from_iter([(
            CONTENT_TYPE,
            HeaderValue::from_static("application/x-www-form-urlencoded"),
        )]);
        let response = self.sts.post("/", headers, self.form.clone().into()).await?;
        let document = String::from_utf8_lossy(&response.body);
        if !response.status.is_success() {
            return Err(refusal(response.status, &document, "").context("Cannot assume the AWS role"));
        }
        let field = |name: &str| Some(element(&document, name).trim()).filter(|text| !text.is_empty());
        let key = access_key(["AccessKeyId", "SecretAccessKey", "SessionToken"], field)?;
        let expiration = field("Expiration").and_then(|text| text.parse().ok());
        key.zip(expiration).ok_or_else(|| response.unexpected("credentials", "a field is missing or invalid"))
    }
}
