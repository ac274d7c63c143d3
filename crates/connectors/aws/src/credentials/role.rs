//! Obtains temporary credentials for an IAM role by calling `AssumeRole` on AWS STS.

use headwater_connect_data::{Named, Result, Secret, settings};
use headwater_connector_api::async_trait;
use headwater_http_client::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use headwater_http_client::push_encoded;
use jiff::Timestamp;
use object_store::aws::{AwsCredential, AwsCredentialProvider};

use super::access_key;
use super::renewal::{self, Issuer};
use crate::client::Aws;
use crate::transport::{element, refusal};

pub(crate) const PROVIDER_CLASS: &str =
    "io.confluent.connect.s3.auth.AwsAssumeRoleCredentialsProvider";

settings! {
    /// The settings for assuming an IAM role. Each connector prefixes their names with that of its
    /// credentials provider setting, without `.class`.
    pub struct RoleConfig {
        /// The ARN of an IAM role to assume. The connector's other AWS credentials are used to
        /// assume it.
        arn: Named<Option<String>> = string("sts.role.arn").low();
        /// The name of the role's session.
        session_name: Option<String> = string("sts.role.session.name").default("headwater").low();
        /// The external id that the role's trust policy requires.
        external_id: Option<Secret> = password("sts.role.external.id").low();
    }
}

/// Creates a credential provider that assumes an IAM role. `sts` is an AWS STS client whose
/// credentials are allowed to assume that role.
pub(crate) fn provider(role: &RoleConfig, sts: Aws) -> AwsCredentialProvider {
    let mut form = "Action=AssumeRole&Version=2011-06-15".to_owned();
    let parameters = [
        ("RoleArn", role.arn.as_deref()),
        ("RoleSessionName", role.session_name.as_deref()),
        ("ExternalId", role.external_id.as_ref().map(Secret::expose)),
    ];
    for (parameter, value) in parameters {
        if let Some(value) = value {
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
        tracing::info!("assuming an AWS role");
        let headers = HeaderMap::from_iter([(
            CONTENT_TYPE,
            HeaderValue::from_static("application/x-www-form-urlencoded"),
        )]);
        let response = self.sts.post("/", headers, self.form.clone().into()).await?;
        let document = String::from_utf8_lossy(&response.body);
        if !response.status.is_success() {
            return Err(
                refusal(response.status, &document, "").context("Cannot assume the AWS role")
            );
        }
        let field =
            |name: &str| Some(element(&document, name).trim()).filter(|text| !text.is_empty());
        let key = access_key(["AccessKeyId", "SecretAccessKey", "SessionToken"], field)?;
        let expiration = field("Expiration").and_then(|text| text.parse().ok());
        key.zip(expiration)
            .ok_or_else(|| response.unexpected("credentials", "a field is missing or invalid"))
    }
}
