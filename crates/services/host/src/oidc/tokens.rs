//! Reads and checks the OIDC provider's tokens for the console's sign-in. Only the brokers decide
//! whether a token grants access.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_login::jwt::{Claims, Jwt};
use headwater_oauth::KeySet;

use super::registration::Registration;
use crate::authentication::unauthorized;
use crate::error::HttpError;

/// Checks that the provider has issued an ID token to this client, for the sign-in with this nonce
/// (OpenID Connect Core, 3.1.3.7).
pub(crate) fn check_id_token(
    token: &str,
    keys: &KeySet,
    registration: &Registration,
    nonce: &str,
) -> Result<(), HttpError> {
    let invalid =
        |reason: &str| unauthorized(format!("The provider's ID token is invalid: {reason}."));
    let token = Jwt::parse(token).ok_or_else(|| invalid("it is missing, or not a signed JWT"))?;
    keys.verify(&token).map_err(|_| invalid("no key of the provider verifies its signature"))?;
    let claims = token.claims().ok_or_else(|| invalid("its claims cannot be read"))?;
    let client = registration.client_id.as_str();
    let checks = [
        (claims.text("iss") == Ok(Some(&registration.issuer)), "it has another issuer"),
        (audiences(&claims).contains(&client), "its audience is another client"),
        (
            claims.text("azp").is_ok_and(|party| party.is_none_or(|it| it == client)),
            "it was issued to another client",
        ),
        (claims.text("nonce") == Ok(Some(nonce)), "its nonce is that of another sign-in"),
        (!remaining_lifetime(&claims).is_zero(), "it has expired; compare the clocks"),
    ];
    checks
        .into_iter()
        .try_for_each(|(holds, reason)| if holds { Ok(()) } else { Err(invalid(reason)) })
}

fn audiences(claims: &Claims) -> Vec<&str> {
    claims.texts("aud").ok().flatten().unwrap_or_default()
}

/// The time until the token expires; zero without an `exp` claim.
pub(super) fn remaining_lifetime(claims: &Claims) -> Duration {
    let expiry_ms = claims.time_ms("exp").ok().flatten().and_then(|ms| u64::try_from(ms).ok());
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Duration::from_millis(expiry_ms.unwrap_or(0)).saturating_sub(now)
}

/// Builds a hint for a rejected token that shows its issuer and audience, the most common causes,
/// because the broker does not tell clients the reason.
pub(super) fn refusal_hint(claims: &Claims, registration: &Registration) -> String {
    let audiences = audiences(claims);
    let is_for_another_api =
        !registration.uses_id_token && !audiences.contains(&registration.client_id.as_str());
    let remedy = match is_for_another_api {
        true => {
            " If the provider cannot issue access tokens for the brokers, set \
                 headwater.services.oidc.token=id."
        }
        false => "",
    };
    format!(
        "The token has the issuer \"{:.150}\" and the audience \"{:.150}\". Compare them with the \
         brokers' sasl.oauthbearer.expected.issuer and .audience.{remedy} The audit log and the \
         broker's log have the exact reason.",
        claims.text("iss").ok().flatten().unwrap_or_default(),
        audiences.join(", ")
    )
}
