//! The OAuth flows that need no browser.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use headwater_connect_data::{ConnectError, ErrorKind, Named, Result, Secret};
use headwater_connector_api::{Context, Problem, now_ms};
use headwater_tls::{Identity, MAX_STORE_BYTES};
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert as _;
use rustls::sign::Signer;
use serde_json::json;

use crate::settings::{GrantType, SalesforceConfig};

const ASSERTION_LIFETIME_S: u64 = 180;

type Form = Vec<(&'static str, String)>;

pub(crate) enum Grant {
    /// An OAuth password or client credentials grant, which sends the same form fields in every
    /// token request.
    Fixed(Form),
    Jwt {
        client: String,
        user: String,
        signer: Box<dyn Signer>,
    },
}

impl Grant {
    pub(crate) fn new(config: &SalesforceConfig, context: &Context) -> Result<Self, Problem> {
        let cause = &format!("{}={}", config.grant_type.name, *config.grant_type);
        let secret = |setting: &Named<Option<Secret>>| {
            setting.required_by(cause).map(|it| it.expose().to_owned())
        };
        let user = || config.user.required_by(cause).cloned();
        let client = secret(&config.client_id)?;

        if *config.grant_type == GrantType::Jwt {
            let file = config.key_store.required_by(cause)?;
            let signer = signer(
                &file.read(context, MAX_STORE_BYTES)?,
                config.key_store_password.as_ref().map(Secret::expose),
            );
            return Ok(Self::Jwt {
                client,
                signer: signer.map_err(|why| file.invalid(why))?,
                user: user()?,
            });
        }

        let mut form = vec![
            ("grant_type", config.grant_type.to_string().to_lowercase()),
            ("client_id", client),
            ("client_secret", secret(&config.client_secret)?),
        ];
        if *config.grant_type == GrantType::Password {
            let password = secret(&config.password)? + config.security_token.expose();
            form.extend([("username", user()?), ("password", password)]);
        }
        Ok(Self::Fixed(form))
    }

    /// The form fields of an OAuth token request to `audience`.
    pub(crate) fn form(&self, audience: &str) -> Result<Form> {
        let (client, user, signer) = match self {
            Self::Fixed(form) => return Ok(form.clone()),
            Self::Jwt { client, user, signer } => (client, user, signer),
        };
        let expiry = now_ms().cast_unsigned() / 1000 + ASSERTION_LIFETIME_S;
        let parts = [
            json!({"alg": "RS256"}),
            json!({"iss": client, "sub": user, "aud": audience, "exp": expiry}),
        ];
        let message = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = signer.sign(message.as_bytes()).map_err(|why| {
            ConnectError::fatal(format!("Cannot sign a JWT: {why}")).with_source(why)
        })?;
        let assertion = format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature));
        Ok(vec![
            ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer".to_owned()),
            ("assertion", assertion),
        ])
    }
}

fn signer(store: &[u8], password: Option<&str>) -> Result<Box<dyn Signer>> {
    const RS256: &[SignatureScheme] = &[SignatureScheme::RSA_PKCS1_SHA256];

    let identity = match std::str::from_utf8(store) {
        Ok(_) => Identity::pem(store, store, password),
        Err(_) => Identity::java(store, password.unwrap_or_default(), None),
    };
    let identity = identity.map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
    let signer = identity.resolve(&[], RS256).and_then(|it| it.key.choose_scheme(RS256));
    signer.ok_or_else(|| ConnectError::config("it has no RSA key"))
}
