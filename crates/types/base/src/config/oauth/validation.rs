//! Token validation settings (`OAuthBearerValidatorCallbackHandler`,
//! `OAuthBearerUnsecuredValidatorCallbackHandler`).
//!
//! Without a configured handler, Kafka accepts unsigned tokens, which let a client claim any
//! identity. Here that is opt-in.

use super::login::{HANDLERS, RETRIEVER, RETRIEVERS};
use super::{Endpoint, LOGIN_HANDLER, PACKAGE, SERVER_HANDLER, Settings};
use crate::config::value::{ConfigError, Value};

const UNSECURED: &str = "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
const URL: &str = "sasl.oauthbearer.jwks.endpoint.url";

/// The tokens that a listener accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Validation {
    /// Tokens signed by an identity provider.
    Signed {
        /// The JWKS endpoint.
        keys: Endpoint,
        /// The JWKS refresh interval.
        refresh_ms: u64,
        /// The requirements for the claims of a signed OAuth token.
        claims: SignedClaims,
    },
    /// The listener accepts unsigned tokens.
    Unsecured(UnsecuredClaims),
}

/// The requirements for a signed token's claims.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SignedClaims {
    /// The claim with the user's name.
    pub subject_claim: String,
    /// The name of the JWT claim that contains the token's scope.
    pub scope_claim: String,
    /// `sasl.oauthbearer.clock.skew.seconds`.
    pub clock_skew_ms: i64,
    /// `sasl.oauthbearer.expected.audience`.
    pub audiences: Vec<String>,
    /// `sasl.oauthbearer.expected.issuer`.
    pub issuer: Option<String>,
}

impl SignedClaims {
    /// The sentinel in `audiences` that accepts any audience, if
    /// `sasl.oauthbearer.allow.unverified.audience` applies. It is a comma, so no entry of a
    /// comma-separated list can equal it.
    pub const ANY_AUDIENCE: &str = ",";
}

/// The requirements for an unsigned token's claims.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnsecuredClaims {
    /// The claim with the user's name.
    pub subject_claim: String,
    /// The claim with the scope.
    pub scope_claim: String,
    /// The clock skew allowed for an unsigned token's times (JAAS option
    /// `unsecuredValidatorAllowableClockSkewMs`).
    pub clock_skew_ms: i64,
    /// The scopes that an unsigned token must have (JAAS option `unsecuredValidatorRequiredScope`).
    pub required_scope: Vec<String>,
}

impl Validation {
    pub(in crate::config) fn read(settings: &Settings<'_>) -> Result<Self, ConfigError> {
        // Validate the OAuth login handler and token retriever classes too, even if this node never
        // authenticates to another node.
        settings.class(LOGIN_HANDLER, HANDLERS)?;
        settings.class(RETRIEVER, RETRIEVERS)?;
        settings.class(
            "sasl.oauthbearer.jwt.validator.class",
            &["DefaultJwtValidator", "BrokerJwtValidator"],
        )?;

        if settings.class(SERVER_HANDLER, &["OAuthBearerValidatorCallbackHandler", UNSECURED])?
            == Some(UNSECURED)
        {
            return unsecured(settings).map(Self::Unsecured);
        }
        if settings.text(URL)?.is_none() {
            return Err(ConfigError(format!(
                "{URL} is not set, so no token of OAUTHBEARER could be checked: set it to where \
                 the identity provider has its keys. For tests, {}={PACKAGE}{UNSECURED} accepts \
                 any client under any name",
                settings.name(SERVER_HANDLER)
            )));
        }

        let claims = SignedClaims {
            subject_claim: settings.required("sasl.oauthbearer.sub.claim.name")?,
            scope_claim: settings.required("sasl.oauthbearer.scope.claim.name")?,
            clock_skew_ms: settings.unsigned("sasl.oauthbearer.clock.skew.seconds")?.cast_signed()
                * 1_000,
            audiences: match settings.value("sasl.oauthbearer.expected.audience")? {
                Value::List(audiences) if !audiences.is_empty() => audiences,
                _ if settings.value("sasl.oauthbearer.allow.unverified.audience")?
                    == Value::Boolean(true) =>
                {
                    vec![SignedClaims::ANY_AUDIENCE.to_owned()]
                }
                _ => Vec::new(),
            },
            issuer: issuer(settings)?,
        };
        Ok(Self::Signed {
            keys: Endpoint::read(settings, URL, "sasl.oauthbearer.jwks.endpoint")?,
            refresh_ms: settings.unsigned("sasl.oauthbearer.jwks.endpoint.refresh.ms")?,
            claims,
        })
    }
}

/// The issuer that tokens must name, or `None` if the user has allowed any.
fn issuer(settings: &Settings<'_>) -> Result<Option<String>, ConfigError> {
    const EXPECTED: &str = "sasl.oauthbearer.expected.issuer";
    const ALLOW_ANY: &str = "sasl.oauthbearer.allow.unverified.issuer";

    let issuer = settings.text(EXPECTED)?;
    if issuer.is_none() && settings.value(ALLOW_ANY)? != Value::Boolean(true) {
        return Err(ConfigError(format!(
            "{EXPECTED} is not set, so a token of any issuer that shares the provider's keys would \
             be accepted: set it to the claim iss of your tokens, or set {ALLOW_ANY}=true"
        )));
    }
    Ok(issuer)
}

fn unsecured(settings: &Settings<'_>) -> Result<UnsecuredClaims, ConfigError> {
    let option = |name, default: &str| settings.option(name).unwrap_or_else(|| default.to_owned());
    let clock_skew_ms: Option<u32> =
        settings.number_option("unsecuredValidatorAllowableClockSkewMs")?;
    Ok(UnsecuredClaims {
        subject_claim: option("unsecuredValidatorPrincipalClaimName", "sub"),
        scope_claim: option("unsecuredValidatorScopeClaimName", "scope"),
        clock_skew_ms: clock_skew_ms.unwrap_or(0).into(),
        required_scope: option("unsecuredValidatorRequiredScope", "")
            .split_whitespace()
            .map(str::to_owned)
            .collect(),
    })
}
