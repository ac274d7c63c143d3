//! Where a client gets its tokens (`OAuthBearerLoginCallbackHandler`,
//! `OAuthBearerUnsecuredLoginCallbackHandler`).

use std::collections::BTreeMap;

use super::{Endpoint, LOGIN_HANDLER, PACKAGE, Settings};
use crate::config::login::Secret;
use crate::config::value::{ConfigError, Value};

const HANDLER: &str = "OAuthBearerLoginCallbackHandler";
pub(super) const HANDLERS: &[&str] =
    &[HANDLER, "internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler"];
pub(super) const RETRIEVER: &str = "sasl.oauthbearer.jwt.retriever.class";
const JWT_BEARER: &str = "JwtBearerJwtRetriever";
pub(super) const RETRIEVERS: &[&str] =
    &["DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever", JWT_BEARER];
const URL: &str = "sasl.oauthbearer.token.endpoint.url";
const ASSERTION: &str = "sasl.oauthbearer.assertion.file";

/// The client-side OAUTHBEARER configuration.
#[derive(Clone, Debug, PartialEq)]
pub struct BearerLogin {
    /// Where tokens come from.
    pub source: TokenSource,
    /// The SASL extensions sent with the token (KIP-342).
    pub extensions: BTreeMap<String, String>,
    /// When tokens are refreshed.
    pub refresh: Refresh,
}

/// Where tokens come from.
#[derive(Clone, Debug, PartialEq)]
pub enum TokenSource {
    /// The client creates unsigned tokens.
    Unsecured {
        /// The claims other than `iat` and `exp`.
        claims: BTreeMap<String, Claim>,
        /// The token lifetime in seconds.
        lifetime_s: i64,
    },
    /// The path of a token file that another process keeps up to date.
    File(String),
    /// An identity provider issues the tokens.
    Provider {
        /// The token endpoint.
        endpoint: Endpoint,
        /// The grant type and credentials.
        grant: Grant,
        /// The requested scope.
        scope: Option<String>,
    },
}

/// The value of a JWT claim in the unsecured token that a client builds from its JAAS options.
#[derive(Clone, Debug, PartialEq)]
pub enum Claim {
    /// A string claim, from the JAAS option `unsecuredLoginStringClaim_NAME`.
    Text(String),
    /// A numeric claim, from the JAAS option `unsecuredLoginNumberClaim_NAME`.
    Number(f64),
    /// A list claim, from the JAAS option `unsecuredLoginListClaim_NAME`.
    List(Vec<String>),
}

/// The grant type and credentials of a token request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Grant {
    /// `client_credentials` with a secret (RFC 6749, section 4.4).
    ClientSecret {
        /// The client's id.
        id: String,
        /// The OAuth client secret.
        secret: Secret,
        /// Whether the client id and secret are URL-encoded in the `Authorization` header
        /// (`sasl.oauthbearer.header.urlencode`).
        is_url_encoded: bool,
    },
    /// `client_credentials` with an assertion (RFC 7523, section 2.2).
    ClientAssertion {
        /// The OAuth client id, if the identity provider requires one.
        id: Option<String>,
        /// The file with the assertion.
        path: String,
    },
    /// The `jwt-bearer` grant (RFC 7523, section 2.1). The value is the path of the file that
    /// contains the assertion.
    JwtBearer(String),
}

/// The token refresh settings, `sasl.login.refresh.*`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Refresh {
    /// The fraction of a token's lifetime after which it is refreshed.
    pub window_factor: f64,
    /// The maximum random jitter added to `window_factor`.
    pub window_jitter: f64,
    /// The minimum time before a token is refreshed.
    pub min_period_ms: u64,
    /// The minimum lifetime that must remain when a token is refreshed.
    pub buffer_ms: u64,
}

impl BearerLogin {
    pub(in crate::config) fn read(settings: &Settings<'_>) -> Result<Self, ConfigError> {
        let validators = ["DefaultJwtValidator", "ClientJwtValidator", "BrokerJwtValidator"];
        settings.class("sasl.oauthbearer.jwt.validator.class", &validators)?;
        let (source, prefix) = match settings.class(LOGIN_HANDLER, HANDLERS)? {
            Some(HANDLER) => (retrieved(settings)?, "extension_"),
            _ => (unsecured(settings)?, "unsecuredLoginExtension_"),
        };
        let extensions: BTreeMap<_, _> = settings.options(prefix).collect();
        if let Some((name, _)) = extensions.iter().find(|(name, value)| !is_extension(name, value))
        {
            return Err(settings.wrong_module(&format!("Extension {name} is invalid")));
        }
        let part = |key| {
            settings.value(key).map(|it| if let Value::Double(part) = it { part } else { 0.0 })
        };
        let refresh = Refresh {
            window_factor: part("sasl.login.refresh.window.factor")?,
            window_jitter: part("sasl.login.refresh.window.jitter")?,
            min_period_ms: settings.unsigned("sasl.login.refresh.min.period.seconds")? * 1_000,
            buffer_ms: settings.unsigned("sasl.login.refresh.buffer.seconds")? * 1_000,
        };
        Ok(Self { source, extensions, refresh })
    }
}

fn is_extension(name: &str, value: &str) -> bool {
    let is_name = !matches!(name, "" | "auth") && name.bytes().all(|it| it.is_ascii_alphabetic());
    is_name
        && !value.is_empty()
        && value.bytes().all(|it| it.is_ascii_graphic() || b" \t\r\n".contains(&it))
}

fn retrieved(settings: &Settings<'_>) -> Result<TokenSource, ConfigError> {
    const ID: &str = "sasl.oauthbearer.client.credentials.client.id";
    const SECRET: &str = "sasl.oauthbearer.client.credentials.client.secret";
    let retriever = settings.class(RETRIEVER, RETRIEVERS)?;
    let endpoint = match Endpoint::read(settings, URL, "sasl.login")? {
        Endpoint::File(path) => return Ok(TokenSource::File(path)),
        endpoint @ Endpoint::Http(_) => endpoint,
    };
    // Fall back to the JAAS options for the client id, secret and scope, which was the only way to
    // set them before Kafka 4.1.
    let either =
        |key, option| settings.text(key).map(|text| text.or_else(|| settings.option(option)));
    let required = |key, option| either(key, option)?.map_or_else(|| settings.required(key), Ok);
    let grant = match settings.text(ASSERTION)? {
        _ if retriever == Some(JWT_BEARER) => Grant::JwtBearer(settings.required(ASSERTION)?),
        Some(path) => Grant::ClientAssertion { id: either(ID, "clientId")?, path },
        None => Grant::ClientSecret {
            id: required(ID, "clientId")?,
            secret: Secret(required(SECRET, "clientSecret")?),
            is_url_encoded: settings.value("sasl.oauthbearer.header.urlencode")?
                == Value::Boolean(true),
        },
    };
    Ok(TokenSource::Provider { endpoint, grant, scope: either("sasl.oauthbearer.scope", "scope")? })
}

fn unsecured(settings: &Settings<'_>) -> Result<TokenSource, ConfigError> {
    let texts = settings.options("unsecuredLoginStringClaim_");
    let mut claims: BTreeMap<_, _> = texts.map(|(name, text)| (name, Claim::Text(text))).collect();
    for (name, _) in settings.options("unsecuredLoginNumberClaim_") {
        let number = settings.number_option(&format!("unsecuredLoginNumberClaim_{name}"))?;
        claims.extend(number.map(|number| (name, Claim::Number(number))));
    }
    for (name, text) in settings.options("unsecuredLoginListClaim_") {
        // The first character of a list claim is its delimiter.
        let items =
            text.chars().next().into_iter().flat_map(|mark| text.split_terminator(mark).skip(1));
        claims.insert(name, Claim::List(items.map(str::to_owned).collect()));
    }
    if let Some(name) = ["iat", "exp"].iter().find(|name| claims.contains_key(**name)) {
        return Err(settings.wrong_module(&format!("Cannot explicitly set the '{name}' claim")));
    }
    let subject =
        settings.option("unsecuredLoginPrincipalClaimName").unwrap_or_else(|| "sub".to_owned());
    if !matches!(claims.get(&subject), Some(Claim::Text(_))) {
        return Err(ConfigError(format!(
            "nothing says where tokens of OAUTHBEARER come from: set {} to {PACKAGE}{HANDLER}, and \
             {URL}",
            settings.name(LOGIN_HANDLER)
        )));
    }
    let lifetime_s = settings.number_option("unsecuredLoginLifetimeSeconds")?.unwrap_or(3_600);
    Ok(TokenSource::Unsecured { claims, lifetime_s })
}
