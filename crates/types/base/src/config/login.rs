//! The SASL credentials of a client, or of a node that connects to another, from `sasl.jaas.config`
//! and related settings.

use std::fmt;

use super::kerberos::KerberosLogin;
use super::node::SaslMechanism;
use super::oauth::{BearerLogin, LOGIN_HANDLER, Settings};
use super::value::ConfigError;

/// A text that `Debug` does not show.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub String);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[hidden]")
    }
}

/// The client-side SASL configuration.
#[derive(Clone, Debug, PartialEq)]
pub enum Login {
    /// Credentials for PLAIN or SCRAM.
    Password(PasswordLogin),
    /// The configuration for OAUTHBEARER.
    Bearer(Box<BearerLogin>),
    /// The configuration for GSSAPI.
    Kerberos(Box<KerberosLogin>),
}

/// Credentials for PLAIN or SCRAM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasswordLogin {
    /// The SASL mechanism.
    pub mechanism: SaslMechanism,
    /// The SASL user name.
    pub user: String,
    /// The user's password.
    pub password: Secret,
    /// `tokenauth`: the user and the password are the id and the HMAC of a delegation token.
    pub is_delegation_token: bool,
}

impl Login {
    /// Reads the client-side configuration of a mechanism.
    ///
    /// # Errors
    /// If a setting is missing or unsupported. The message contains no secret.
    pub fn read(mechanism: SaslMechanism, settings: &Settings<'_>) -> Result<Self, ConfigError> {
        if mechanism == SaslMechanism::Gssapi {
            return Ok(Self::Kerberos(Box::new(KerberosLogin::read(settings)?)));
        }
        if mechanism == SaslMechanism::OAuthBearer {
            return Ok(Self::Bearer(Box::new(BearerLogin::read(settings)?)));
        }
        settings.class(LOGIN_HANDLER, &[])?;
        let key = settings.name("sasl.jaas.config");
        let Some(module) = &settings.module else {
            let class = mechanism.login_module();
            return Err(ConfigError(format!(
                "{key} is not set: {class} required username=\"NAME\" password=\"PASSWORD\"; sets \
                 the credentials"
            )));
        };
        let option = |option: &str| {
            let value = module.options.get(option).filter(|value| !value.is_empty());
            value.cloned().ok_or_else(|| ConfigError(format!("{key} has no {option}")))
        };
        Ok(Self::Password(PasswordLogin {
            mechanism,
            user: option("username")?,
            password: Secret(option("password")?),
            is_delegation_token: option("tokenauth")
                .is_ok_and(|it| it.eq_ignore_ascii_case("true")),
        }))
    }
}
