//! Credentials as values. Unlike `sasl.jaas.config` they have no syntax: quotes and `${…}` in a
//! password are plain text.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_base::config::login::{PasswordLogin, Secret};
use headwater_base::config::node::SaslMechanism;
use headwater_link::{CredentialSource, Credentials as SaslCredentials, PendingCredentials};
use headwater_login::jwt::is_bearer_token;
use headwater_runtime::Runtime;
use headwater_runtime::sync::lock;

use crate::error::{Error, ErrorKind, Result};

/// The identity with which a client authenticates. `Debug` shows no secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credentials {
    proof: CredentialKind,
    /// Overrides `sasl.mechanism`.
    mechanism: Option<SaslMechanism>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum CredentialKind {
    Password { user: String, password: Secret },
    DelegationToken { id: String, hmac: Secret },
    Bearer(Secret),
    RenewableBearer(RenewableToken),
}

/// An OAUTHBEARER token that the application replaces before it expires. Clones share the token.
#[derive(Clone, Debug)]
pub struct RenewableToken(Arc<Mutex<SaslCredentials>>);

impl RenewableToken {
    /// Creates a renewable bearer token with its initial value.
    ///
    /// # Errors
    /// The text is not a bearer token.
    pub fn new(token: &str) -> Result<RenewableToken> {
        Ok(RenewableToken(Arc::new(Mutex::new(Credentials::bearer(token).for_sasl("")?))))
    }

    /// Sets the token for new connections, and for the next re-authentication of open ones. It must
    /// name the same user.
    ///
    /// # Errors
    /// The text is not a bearer token.
    pub fn replace(&self, token: &str) -> Result<()> {
        *lock(&self.0) = Credentials::bearer(token).for_sasl("")?;
        Ok(())
    }
}

impl PartialEq for RenewableToken {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for RenewableToken {}

impl CredentialSource for RenewableToken {
    fn credentials(self: Arc<Self>, _: &Runtime, _: &str) -> PendingCredentials {
        Box::pin(std::future::ready(Ok(lock(&self.0).clone().into())))
    }
}

impl Credentials {
    /// A user name and a password, for PLAIN or SCRAM. `sasl.mechanism` or
    /// [`Credentials::with_mechanism`] selects which.
    #[must_use]
    pub fn password(user: impl Into<String>, password: impl Into<String>) -> Credentials {
        let proof =
            CredentialKind::Password { user: user.into(), password: Secret(password.into()) };
        Credentials { proof, mechanism: None }
    }

    /// The id of a delegation token and its HMAC in Base64. The mechanism must be one of SCRAM.
    #[must_use]
    pub fn delegation_token(id: impl Into<String>, hmac: impl Into<String>) -> Credentials {
        let proof = CredentialKind::DelegationToken { id: id.into(), hmac: Secret(hmac.into()) };
        Credentials { proof, mechanism: None }
    }

    /// An access token for OAUTHBEARER. The client does not refresh it: authentication fails once
    /// it has expired.
    #[must_use]
    pub fn bearer(token: impl Into<String>) -> Credentials {
        Credentials {
            proof: CredentialKind::Bearer(Secret(token.into())),
            mechanism: Some(SaslMechanism::OAuthBearer),
        }
    }

    /// OAUTHBEARER credentials whose token the application can replace, unlike
    /// [`Credentials::bearer`]; for clients that outlive a token.
    #[must_use]
    pub fn renewable_bearer(token: &RenewableToken) -> Credentials {
        Credentials {
            proof: CredentialKind::RenewableBearer(token.clone()),
            mechanism: Some(SaslMechanism::OAuthBearer),
        }
    }

    /// Sets the SASL mechanism for these credentials, overriding `sasl.mechanism`.
    #[must_use]
    pub fn with_mechanism(mut self, mechanism: SaslMechanism) -> Credentials {
        self.mechanism = Some(mechanism);
        self
    }

    /// The credentials for each SASL exchange. `configured` is the value of `sasl.mechanism`.
    pub(super) fn source(&self, configured: &str) -> Result<Arc<dyn CredentialSource>> {
        let current = self.for_sasl(configured)?;
        Ok(match &self.proof {
            CredentialKind::RenewableBearer(token) => Arc::new(token.clone()),
            _ => Arc::new(current),
        })
    }

    fn for_sasl(&self, configured: &str) -> Result<SaslCredentials> {
        use SaslMechanism::{OAuthBearer, Plain, ScramSha256, ScramSha512};
        let name = self.mechanism.map_or(configured, |mechanism| mechanism.name());
        let unfit = |what: &str, fitting: &str| {
            invalid(format!("{what} needs {fitting}, not sasl.mechanism={name}"))
        };

        match (&self.proof, SaslMechanism::of(name)) {
            (
                CredentialKind::Password { user, password },
                Some(mechanism @ (Plain | ScramSha256 | ScramSha512)),
            ) => password_login(mechanism, user, password, false),
            (CredentialKind::Password { .. }, _) => {
                Err(unfit("a password", "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"))
            }
            (
                CredentialKind::DelegationToken { id, hmac },
                Some(mechanism @ (ScramSha256 | ScramSha512)),
            ) => password_login(mechanism, id, hmac, true),
            (CredentialKind::DelegationToken { .. }, _) => {
                Err(unfit("a delegation token", "SCRAM-SHA-256 or SCRAM-SHA-512"))
            }
            // An OAUTHBEARER message separates its fields with control characters, so a token must
            // not contain any.
            (CredentialKind::Bearer(token), Some(OAuthBearer)) if is_bearer_token(&token.0) => {
                Ok(SaslCredentials::Bearer { token: token.clone(), extensions: BTreeMap::new() })
            }
            (CredentialKind::Bearer(_), Some(OAuthBearer)) => Err(invalid(
                "the bearer token is empty or has a character that RFC 6750 does not allow",
            )),
            (CredentialKind::RenewableBearer(token), Some(OAuthBearer)) => {
                Ok(lock(&token.0).clone())
            }
            (CredentialKind::Bearer(_) | CredentialKind::RenewableBearer(_), _) => {
                Err(unfit("a bearer token", "OAUTHBEARER"))
            }
        }
    }
}

fn password_login(
    mechanism: SaslMechanism,
    user: &str,
    password: &Secret,
    is_delegation_token: bool,
) -> Result<SaslCredentials> {
    for (what, text) in [("user name", user), ("password", &password.0)] {
        // Reject NUL characters, because SASL/PLAIN uses them to separate its fields.
        if text.is_empty() || text.contains('\0') {
            return Err(invalid(format!("the {what} is empty or has a NUL character")));
        }
    }
    let user = user.to_owned();
    let password = password.clone();
    Ok(SaslCredentials::Password(PasswordLogin { mechanism, user, password, is_delegation_token }))
}

fn invalid(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::Config, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_that_do_not_fit_are_refused_without_showing_the_secret() {
        let cases = [
            (Credentials::password("ann", "s3cret"), "GSSAPI", "a password needs PLAIN"),
            (
                Credentials::password("ann", "s3cret"),
                "OAUTHBEARER",
                "not sasl.mechanism=OAUTHBEARER",
            ),
            (Credentials::password("", "s3cret"), "PLAIN", "the user name is empty"),
            (
                Credentials::password("ann", "s3cret\0"),
                "PLAIN",
                "the password is empty or has a NUL",
            ),
            (
                Credentials::delegation_token("id", "s3cret"),
                "PLAIN",
                "a delegation token needs SCRAM",
            ),
            (Credentials::bearer("s3cret\x01key=value"), "PLAIN", "RFC 6750"),
            (
                Credentials::bearer("s3cret").with_mechanism(SaslMechanism::Plain),
                "PLAIN",
                "needs OAUTHBEARER",
            ),
        ];

        for (credentials, configured, expected) in cases {
            let error = credentials.for_sasl(configured).unwrap_err();
            assert!(error.message().contains(expected), "{error}");
            assert!(!format!("{error} {credentials:?}").contains("s3cret"), "{error}");
        }
    }

    #[test]
    fn the_mechanism_of_the_credentials_overrides_the_setting() {
        let mechanism =
            |credentials: Credentials| credentials.for_sasl("PLAIN").unwrap().mechanism();
        let ann = Credentials::password("ann", "s3cret");
        assert_eq!(mechanism(ann.clone()), SaslMechanism::Plain);
        assert_eq!(
            mechanism(ann.with_mechanism(SaslMechanism::ScramSha512)),
            SaslMechanism::ScramSha512
        );
        assert_eq!(mechanism(Credentials::bearer("a.b.c")), SaslMechanism::OAuthBearer);
    }
}
