//! Supplies the Kafka client with a newly signed Amazon MSK IAM token each time that it
//! authenticates.

use std::sync::LazyLock;

use headwater_aws::MskSigner;
use headwater_base::config::jaas;
use headwater_client::config::{PendingToken, TokenError, TokenProvider};
use headwater_client::shared::BaseConfig;
use headwater_connector_api::{ConnectError, Context, Properties, Result};
use tokio::runtime::{Builder, Runtime};

/// The tokio runtime for AWS credential requests. It is needed because the Kafka clients run on a
/// different executor.
static RUNTIME: LazyLock<std::io::Result<Runtime>> = LazyLock::new(|| {
    Builder::new_multi_thread().worker_threads(1).thread_name("msk-iam").enable_all().build()
});

pub(crate) fn client(mut settings: Properties, context: &Context) -> Result<BaseConfig> {
    let text = |name: &str| settings.get(name).map_or("", |value| value.trim());
    // Require TLS, because an intercepted token can be replayed until it expires.
    if !text("security.protocol").eq_ignore_ascii_case("SASL_SSL") {
        return Err(ConnectError::config("IAM authentication needs security.protocol=SASL_SSL."));
    }
    // Reject a custom callback handler instead of ignoring it, because it could select a different
    // AWS identity.
    let handler = text("sasl.client.callback.handler.class");
    if !handler.is_empty() && !handler.starts_with("software.amazon.msk.auth.iam.") {
        return Err(ConnectError::config(format!("The Java class {handler} cannot be loaded.")));
    }
    let options = match text("sasl.jaas.config") {
        "" => Properties::new(),
        module => jaas::parse(module).map_err(|error| ConnectError::config(error.0))?.options,
    };
    let signer = MskSigner::new(text("bootstrap.servers"), &options, context)?;
    settings.retain(|name, _| !name.starts_with("sasl."));
    let base = BaseConfig::from_properties(&settings)
        .map_err(|error| ConnectError::config(format!("{error:#}")).with_source(error))?;
    Ok(base.token_provider(Tokens(signer)))
}

struct Tokens(MskSigner);

impl TokenProvider for Tokens {
    fn token(&self) -> PendingToken {
        let signer = self.0.clone();
        Box::pin(async move {
            let runtime =
                RUNTIME.as_ref().map_err(|error| TokenError::Refused(error.to_string()))?;
            let signed = runtime.spawn(async move { signer.token().await }).await;
            signed.map_err(|error| TokenError::Refused(error.to_string()))?.map_err(|error| {
                match error.is_retriable() {
                    true => TokenError::Unavailable(error.to_string()),
                    false => TokenError::Refused(error.to_string()),
                }
            })
        })
    }
}
