//! The messages of a GSSAPI client (RFC 4752, section 3.1). No step blocks.
//!
//! ```text
//! client  ticket and authenticator    server  proof that it has the service's key
//! client  (empty)                     server  the security layers that it offers
//! client  "no security layer"         server  (empty)
//! ```

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use headwater_login::ServerAuthError;
use headwater_login::gssapi::{NO_SECURITY_LAYER, is_acceptable_offer};
use headwater_runtime::gssapi::{GssError, PendingContext, SecurityContext};
use headwater_runtime::sync::lock;

/// One GSSAPI authentication, whose ticket has been obtained.
pub struct GssapiExchange {
    first_message: Vec<u8>,
    /// The mutex only keeps the public `ConnectionMachine` `Sync`, which a GSSAPI context is not.
    state: Mutex<State>,
    /// Tells the source of the ticket that a server has rejected it.
    was_rejected: Arc<AtomicBool>,
}

enum State {
    AwaitsProof(PendingContext),
    AwaitsOffer(SecurityContext),
    AwaitsOutcome,
    Over,
}

impl std::fmt::Debug for GssapiExchange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("GssapiExchange")
    }
}

impl GssapiExchange {
    pub(super) fn new(
        context: PendingContext,
        first_message: Vec<u8>,
        was_rejected: Arc<AtomicBool>,
    ) -> Self {
        Self { first_message, state: Mutex::new(State::AwaitsProof(context)), was_rejected }
    }

    pub(crate) fn take_first_message(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.first_message)
    }

    /// Processes the server's next message. Returns the reply, or `None` when authentication is
    /// complete.
    pub(crate) fn step(&mut self, message: &[u8]) -> Result<Option<Vec<u8>>, ServerAuthError> {
        let unverified = |error: GssError| ServerAuthError(error.to_string());

        let mut state = lock(&self.state);
        match std::mem::replace(&mut *state, State::Over) {
            State::AwaitsProof(pending) => {
                *state = State::AwaitsOffer(pending.complete(message).map_err(unverified)?);
                Ok(Some(Vec::new()))
            }
            State::AwaitsOffer(mut context) => {
                if !is_acceptable_offer(&context.unwrap_message(message).map_err(unverified)?) {
                    return Err(ServerAuthError("The server requires a security layer".to_owned()));
                }

                let choice = context.wrap_message(&NO_SECURITY_LAYER).map_err(unverified)?;
                *state = State::AwaitsOutcome;
                Ok(Some(choice))
            }
            State::AwaitsOutcome => Ok(None),
            State::Over => Err(ServerAuthError("GSSAPI authentication has ended".to_owned())),
        }
    }

    pub(crate) fn note_rejection(&self) {
        self.was_rejected.store(true, Ordering::Relaxed);
    }
}
