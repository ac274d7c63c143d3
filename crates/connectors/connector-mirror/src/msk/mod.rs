//! IAM authentication for Amazon MSK, with the client settings of AWS's Java library.

#[cfg(feature = "aws")]
mod tokens;

use headwater_connector_api::Properties;

#[cfg(feature = "aws")]
pub(crate) use tokens::client;

/// Whether the client settings select MSK IAM authentication: by the mechanism `AWS_MSK_IAM`, or by
/// AWS's OAUTHBEARER callback handler. MSK accepts both on the same port.
pub(crate) fn uses_iam(settings: &Properties) -> bool {
    let is =
        |name: &str, value: &str| settings.get(name).is_some_and(|given| given.trim() == value);
    let handler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
    is("sasl.mechanism", "AWS_MSK_IAM")
        || is("sasl.mechanism", "OAUTHBEARER") && is("sasl.login.callback.handler.class", handler)
}

#[cfg(not(feature = "aws"))]
pub(crate) fn client(
    _: Properties,
    _: &headwater_connector_api::Context,
) -> headwater_connector_api::Result<headwater_client::shared::BaseConfig> {
    Err(headwater_connector_api::ConnectError::config(
        "IAM authentication needs a build with the feature aws.",
    ))
}
