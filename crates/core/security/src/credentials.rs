//! What the SASL mechanisms need to know of the server's users.

use headwater_base::config::node::SaslMechanism;
use headwater_metadata::scram::ScramCredential;

use crate::bearer::InvalidToken;
use crate::outcome::Authenticated;

/// The server's credential store.
pub trait Credentials {
    /// Returns the password of a SASL/PLAIN user.
    fn password(&self, user: &str) -> Option<&str>;

    /// The stored credential of a SCRAM user.
    fn scram(&self, mechanism: SaslMechanism, user: &str) -> Option<ScramCredential>;

    /// The SCRAM credential and the owner of an unexpired delegation token.
    fn delegation_token(
        &self,
        mechanism: SaslMechanism,
        id: &str,
    ) -> Option<(ScramCredential, Authenticated)>;

    /// Validates an OAUTHBEARER token and returns its user.
    ///
    /// # Errors
    /// The reason why the token is rejected.
    fn bearer(&self, token: &str) -> Result<Authenticated, InvalidToken>;

    /// The secret from which decoy SCRAM challenges for unknown users are derived. It is constant
    /// while the node runs.
    fn decoy_key(&self) -> [u8; 16];
}
