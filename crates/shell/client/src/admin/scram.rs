//! SCRAM credentials of users. Passwords are salted and hashed here and never sent.

use headwater_base::ErrorCode;
use headwater_base::config::login::Secret;
use headwater_base::config::node::SaslMechanism;
use headwater_login::scram::{MIN_ITERATIONS, salted_password};
use headwater_macros::boxed;
use headwater_protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use headwater_protocol::messages::describe_user_scram_credentials_request::{
    DescribeUserScramCredentialsRequest, UserName,
};

use super::{Admin, Each};
use crate::error::{Error, Result, check_with};
use crate::net::routing::Target;

/// The maximum SCRAM iteration count that brokers accept. The client checks it before hashing,
/// which limits how long hashing blocks its thread.
const MAX_ITERATIONS: i32 = 16_384;
const SALT_BYTES: usize = 32;

/// The description of a stored SCRAM credential.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScramCredentialInfo {
    /// The mechanism; `None` if this client does not know it.
    pub mechanism: Option<SaslMechanism>,
    /// The number of hash iterations.
    pub iterations: i32,
}

/// A change of one credential of a user. `Debug` does not show the password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScramAlteration {
    user: String,
    mechanism: SaslMechanism,
    /// The new password; `None` deletes the credential.
    password: Option<Secret>,
    iterations: i32,
}

impl ScramAlteration {
    /// Sets a user's password for SCRAM-SHA-256 or SCRAM-SHA-512, with 4096 iterations.
    #[must_use]
    pub fn upsert(user: &str, mechanism: SaslMechanism, password: &str) -> ScramAlteration {
        ScramAlteration {
            password: Some(Secret(password.to_owned())),
            ..ScramAlteration::delete(user, mechanism)
        }
    }

    /// Deletes a user's credential of one mechanism.
    #[must_use]
    pub fn delete(user: &str, mechanism: SaslMechanism) -> ScramAlteration {
        ScramAlteration {
            user: user.to_owned(),
            mechanism,
            password: None,
            iterations: MIN_ITERATIONS,
        }
    }

    /// The same change with another number of iterations, from 4096 to 16384.
    #[must_use]
    pub fn with_iterations(mut self, iterations: i32) -> ScramAlteration {
        self.iterations = iterations;
        self
    }
}

impl Admin {
    /// The credentials of these users. An empty slice selects all users.
    ///
    /// # Errors
    /// A missing permission, or a timeout. The result of a user without credentials is
    /// RESOURCE_NOT_FOUND.
    #[boxed]
    pub async fn describe_user_scram_credentials(
        &self,
        users: &[String],
    ) -> Result<Each<String, Vec<ScramCredentialInfo>>> {
        let users = (!users.is_empty())
            .then(|| users.iter().map(|name| UserName { name: name.clone() }).collect());
        let response =
            self.call(&Target::Any, &DescribeUserScramCredentialsRequest { users }).await?;
        check_with(response.error_code, response.error_message.as_deref())?;
        let results = response.results.into_iter().map(|result| {
            let credentials = result.credential_infos.iter().map(|info| ScramCredentialInfo {
                mechanism: SaslMechanism::of_scram_type(info.mechanism),
                iterations: info.iterations,
            });
            let outcome = check_with(result.error_code, result.error_message.as_deref());
            (result.user, outcome.map(|()| credentials.collect()))
        });
        Ok(results.collect())
    }

    /// Sets and deletes credentials. Returns a result for each user.
    ///
    /// # Errors
    /// A timeout. A mechanism that is not SCRAM, or a number of iterations out of range: nothing is
    /// sent then.
    #[boxed]
    pub async fn alter_user_scram_credentials(
        &self,
        alterations: Vec<ScramAlteration>,
    ) -> Result<Each<String, ()>> {
        let mut request = AlterUserScramCredentialsRequest::default();
        for ScramAlteration { user: name, mechanism, password, iterations } in alterations {
            let unsupported = || {
                Error::api(
                    ErrorCode::UnsupportedSaslMechanism,
                    Some("Unknown SCRAM mechanism".to_owned()),
                )
            };
            let scram_type = mechanism.scram_type().ok_or_else(unsupported)?;
            let Some(Secret(password)) = password else {
                request.deletions.push(ScramCredentialDeletion { name, mechanism: scram_type });
                continue;
            };

            check_iterations(iterations)?;
            let mut salt = vec![0; SALT_BYTES];
            self.cluster.runtime().random_bytes(&mut salt);
            request.upsertions.push(ScramCredentialUpsertion {
                name,
                mechanism: scram_type,
                iterations,
                salted_password: salted_password(mechanism, &password, &salt, iterations),
                salt,
            });
        }

        let results = self.call(&Target::Any, &request).await?.results.into_iter();
        Ok(results
            .map(|result| {
                (result.user, check_with(result.error_code, result.error_message.as_deref()))
            })
            .collect())
    }
}

/// Validates the iteration count, with the same error messages as the controller.
fn check_iterations(iterations: i32) -> Result<()> {
    let message = match iterations {
        ..MIN_ITERATIONS => "Too few iterations",
        MIN_ITERATIONS..=MAX_ITERATIONS => return Ok(()),
        _ => "Too many iterations",
    };
    Err(Error::api(ErrorCode::UnacceptableCredential, Some(message.to_owned())))
}
