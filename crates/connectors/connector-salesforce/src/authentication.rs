//! The OAuth flows that need no browser.

use std::fs::File;
use std::io::Read as _;
use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use headwater_connect_data::{Config, ConnectError, Result};
use headwater_connector_api::{Context, Problem};
use headwater_tls::{Identity, MAX_STORE_BYTES};
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert as _;
use rustls::sign::Signer;
use serde_json::json;

const KEYSTORE: &str = "salesforce.jwt.keystore.path";
const ASSERTION_LIFETIME_S: u64 = 180;

type Form = Vec<(&'static str, String)>;

pub(crate) enum Grant {
    /// A password or client credentials.
    Fixed(Form),
    Jwt {
        client: String,
        user: String,
        signer: Box<dyn Signer>,
    },
}

impl Grant {
    pub(crate) fn new(config: &Config, context: &Context) -> Result<Self, Problem> {
        let kind = config.string("salesforce.grant.type");
        let required = |name: &str| {
            let missing = || Problem::error(name, format!("salesforce.grant.type={kind} needs {name}."));
            config.optional_string(name).map(String::from).ok_or_else(missing)
        };
        let client = required("salesforce.consumer.key")?;
        if kind == "JWT_BEARER" {
            let signer = signer(
                &required(KEYSTORE)?,
                config.optional_string("salesforce.jwt.keystore.password"),
                context,
            );
            let signer =
                signer.map_err(|why| Problem::error(KEYSTORE, format!("Invalid {KEYSTORE}: {why}")))?;
            return Ok(Self::Jwt { client, user: required("salesforce.username")?, signer });
        }
        let mut form = vec![
            ("grant_type", kind.to_lowercase()),
            ("client_id", client),
            ("client_secret", required("salesforce.consumer.secret")?),
        ];
        if kind == "PASSWORD" {
            let password = required("salesforce.password")? + config.string("salesforce.password.token");
            form.extend([("username", required("salesforce.username")?), ("password", password)]);
        }
        Ok(Self::Fixed(form))
    }

    /// The form of a token request to `audience`.
    pub(crate) fn form(&self, audience: &str) -> Result<Form> {
        let (client, user, signer) = match self {
            Self::Fixed(form) => return Ok(form.clone()),
            Self::Jwt { client, user, signer } => (client, user, signer),
        };
        let expiry =
            SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs() + ASSERTION_LIFETIME_S;
        let parts =
            [json!({"alg": "RS256"}), json!({"iss": client, "sub": user, "aud": audience, "exp": expiry})];
        let message = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = signer
            .sign(message.as_bytes())
            .map_err(|why| ConnectError::fatal(format!("Cannot sign a JWT: {why}")))?;
        let assertion = format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature));
        Ok(vec![
            ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer".to_owned()),
            ("assertion", assertion),
        ])
    }
}

fn signer(
    path: &str,
    password: Option<&str>,
    context: &Context,
) -> Result<Box<dyn Signer>, Box<dyn std::error::Error>> {
    const RS256: &[SignatureScheme] = &[SignatureScheme::RSA_PKCS1_SHA256];
    let mut store = Vec::new();
    File::open(context.allowed_path(path)?)?.take(MAX_STORE_BYTES).read_to_end(&mut store)?;
    let identity = match std::str::from_utf8(&store) {
        Ok(_) => Identity::pem(&store, &store, password)?,
        Err(_) => Identity::java(&store, password.unwrap_or_default(), None)?,
    };
    Ok(identity.resolve(&[], RS256).and_then(|it| it.key.choose_scheme(RS256)).ok_or("it has no RSA key")?)
}
