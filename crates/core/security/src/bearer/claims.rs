//! Validates a token's claims (`BrokerJwtValidator` with the rules of jose4j,
//! `OAuthBearerValidationUtils`).

use std::collections::BTreeSet;

use headwater_base::config::oauth::{SignedClaims, UnsecuredClaims};
use headwater_login::jwt::{Claims, Jwt};

use super::InvalidToken;
use crate::Authenticated;

type Result<T> = std::result::Result<T, InvalidToken>;

/// Validates the claims of a token whose signature is already verified, and returns its user.
///
/// # Errors
/// The reason why the token is rejected.
pub fn check_signed(
    token: &Jwt<'_>,
    rules: &SignedClaims,
    wall_clock_ms: i64,
) -> Result<Authenticated> {
    let claims = token.claims().ok_or(InvalidToken::UnreadableClaims)?;
    let user = subject(&claims, &rules.subject_claim)?.trim();
    let expires_ms = expiry(&claims, user, wall_clock_ms, rules.clock_skew_ms)?;
    let issued_ms = claims.time_ms("iat")?.ok_or_else(|| missing_claim("iat"))?;
    let begins_ms = claims.time_ms("nbf")?.unwrap_or(0);
    if begins_ms > wall_clock_ms.saturating_add(rules.clock_skew_ms) {
        return Err(InvalidToken::NotYetValid);
    }
    if issued_ms < 0 || issued_ms.max(begins_ms) > expires_ms {
        return Err(InvalidToken::InconsistentTimes);
    }
    let issuer = claims.text("iss")?;
    if rules.issuer.is_some() && issuer != rules.issuer.as_deref() {
        return Err(InvalidToken::WrongIssuer { issuer: issuer.unwrap_or_default().to_owned() });
    }
    check_audience(claims.texts("aud")?, &rules.audiences)?;
    // A scope claim of the wrong type counts as absent.
    let scope = claims.texts(&rules.scope_claim).unwrap_or_default().unwrap_or_default();
    let distinct: BTreeSet<&str> = scope.iter().map(|item| item.trim()).collect();
    if distinct.contains("") || distinct.len() < scope.len() {
        return Err(InvalidToken::MalformedScope);
    }
    Ok(holder(user, expires_ms))
}

/// Checks the audience. A token with an audience is rejected if the listener has no expected
/// audience.
fn check_audience(named: Option<Vec<&str>>, expected: &[String]) -> Result<()> {
    if (named.is_none() && expected.is_empty()) || expected == [SignedClaims::ANY_AUDIENCE] {
        return Ok(());
    }
    let named = named.unwrap_or_default();
    if expected.iter().any(|audience| named.contains(&audience.as_str())) {
        return Ok(());
    }
    Err(InvalidToken::WrongAudience { audience: named.join(",") })
}

/// Validates the claims of an unsigned token, and returns the user that it names.
///
/// # Errors
/// The reason why the token is rejected.
pub fn check_unsecured(
    token: &Jwt<'_>,
    rules: &UnsecuredClaims,
    wall_clock_ms: i64,
) -> Result<Authenticated> {
    if token.algorithm() != "none" || !token.signature.is_empty() {
        return Err(InvalidToken::UnexpectedSignature);
    }
    let claims = token.claims().ok_or(InvalidToken::UnreadableClaims)?;
    let user = subject(&claims, &rules.subject_claim)?;
    let expires_ms = expiry(&claims, user, wall_clock_ms, rules.clock_skew_ms)?;
    let latest_ms = wall_clock_ms.saturating_add(rules.clock_skew_ms);
    if claims
        .time_ms("iat")?
        .is_some_and(|issued_ms| issued_ms > latest_ms || issued_ms >= expires_ms)
    {
        return Err(InvalidToken::NotYetValid);
    }
    let scope = claims.texts(&rules.scope_claim)?.unwrap_or_default();
    match rules.required_scope.iter().find(|wanted| !scope.iter().any(|it| it.trim() == *wanted)) {
        None => Ok(holder(user, expires_ms)),
        Some(missing) => Err(InvalidToken::InsufficientScope {
            missing: missing.clone(),
            required: rules.required_scope.join(", "),
        }),
    }
}

fn subject<'a>(claims: &'a Claims, name: &str) -> Result<&'a str> {
    let user = claims.text(name)?.filter(|user| !user.trim().is_empty());
    user.ok_or_else(|| missing_claim(name))
}

fn expiry(claims: &Claims, user: &str, wall_clock_ms: i64, clock_skew_ms: i64) -> Result<i64> {
    let expires_ms = claims.time_ms("exp")?.ok_or_else(|| missing_claim("exp"))?;
    let since_ms = wall_clock_ms.saturating_sub(expires_ms);
    if since_ms >= clock_skew_ms {
        return Err(InvalidToken::Expired { since_s: since_ms / 1_000, user: user.to_owned() });
    }
    Ok(expires_ms)
}

fn missing_claim(name: &str) -> InvalidToken {
    InvalidToken::MissingClaim { name: name.to_owned() }
}

fn holder(user: &str, expires_ms: i64) -> Authenticated {
    Authenticated { user: user.to_owned(), expires_ms: Some(expires_ms), credential: None }
}
