//! The security context that a client and a service establish with a ticket.

use std::ptr::null_mut;

use super::credential::Credential;
use super::error::GssError;
use super::library::{Buffer, Handle, Oid};
use super::objects::{COMPLETE, CONTINUE_NEEDED, Name, Output, call, release};

/// `GSS_C_MUTUAL_FLAG`, `GSS_C_SEQUENCE_FLAG` and `GSS_C_INTEG_FLAG`.
const FLAGS: u32 = 2 | 8 | 32;

/// An established security context. Its methods for messages do not block.
#[derive(Debug)]
pub struct SecurityContext(Handle);

// SAFETY: A context has one owner, and is not bound to a thread.
unsafe impl Send for SecurityContext {}

/// The result of verifying a client's ticket.
#[derive(Debug)]
pub struct Accepted {
    pub context: SecurityContext,
    /// The client's principal, which need not be UTF-8.
    pub principal: Vec<u8>,
    /// The service's proof of its identity. It is empty unless the client has asked for it.
    pub reply: Vec<u8>,
}

impl SecurityContext {
    /// Verifies a client's first token. Blocks on the keytab and the replay cache.
    ///
    /// # Errors
    /// The token is malformed, expired, replayed, or not for the credential's principal.
    pub fn accept(credential: &Credential, token: &[u8]) -> Result<Accepted, GssError> {
        let mut context = Self(null_mut());
        let mut client = Name::none();
        let mut reply = Output::new();

        // SAFETY: The credential is live, `token` outlives the call, and each result has an owner.
        call(COMPLETE, |gss, minor| unsafe {
            (gss.gss_accept_sec_context)(
                minor,
                &mut context.0,
                credential.0,
                &Buffer::of(token),
                null_mut(),
                &mut client.0,
                null_mut(),
                &mut reply.0,
                null_mut(),
                null_mut(),
                null_mut(),
            )
        })?;
        Ok(Accepted { context, principal: client.display()?, reply: reply.bytes().to_vec() })
    }

    /// Protects the integrity of a message, without encrypting it.
    ///
    /// # Errors
    /// Any error of the library.
    pub fn wrap_message(&mut self, message: &[u8]) -> Result<Vec<u8>, GssError> {
        let mut token = Output::new();
        // SAFETY: The context is live, and `message` outlives the call.
        call(COMPLETE, |gss, minor| unsafe {
            (gss.gss_wrap)(minor, self.0, 0, 0, &Buffer::of(message), null_mut(), &mut token.0)
        })?;
        Ok(token.bytes().to_vec())
    }

    /// Verifies a token of the peer, and returns its message.
    ///
    /// # Errors
    /// The token is not the peer's next one in this context.
    pub fn unwrap_message(&mut self, token: &[u8]) -> Result<Vec<u8>, GssError> {
        // The library rotates the bytes of some tokens in place, so it gets a copy.
        let mut token = token.to_vec();
        let input = Buffer { length: token.len(), value: token.as_mut_ptr() };

        let mut message = Output::new();
        // SAFETY: The context is live, and `token` outlives the call.
        call(COMPLETE, |gss, minor| unsafe {
            (gss.gss_unwrap)(minor, self.0, &input, &mut message.0, null_mut(), null_mut())
        })?;
        Ok(message.bytes().to_vec())
    }
}

impl Drop for SecurityContext {
    fn drop(&mut self) {
        // SAFETY: The handle is null or a live context, and is not used again.
        release(|gss, minor| unsafe {
            (gss.gss_delete_sec_context)(minor, &mut self.0, null_mut())
        });
    }
}

/// A client's security context before the service has proved its identity.
#[derive(Debug)]
pub struct PendingContext {
    context: SecurityContext,
    service: Name,
}

impl PendingContext {
    /// Returns the first token for the principal `SERVICE/HOST`. Blocks on the KDC unless the
    /// credential has a ticket for that principal.
    ///
    /// # Errors
    /// The credential has expired, or the KDC does not issue the ticket.
    pub fn initiate(
        credential: &Credential,
        service: &str,
        host: &str,
    ) -> Result<(Self, Vec<u8>), GssError> {
        let service = Name::import(&format!("{service}@{host}"), Oid::SERVICE)?;
        let mut pending = Self { context: SecurityContext(null_mut()), service };

        let token = pending.step(Some(credential), &[], CONTINUE_NEEDED)?;
        Ok((pending, token))
    }

    /// Verifies the service's reply, without contacting the KDC.
    ///
    /// # Errors
    /// The reply does not prove that the service has the principal's key.
    pub fn complete(mut self, reply: &[u8]) -> Result<SecurityContext, GssError> {
        self.step(None, reply, COMPLETE)?;
        Ok(self.context)
    }

    fn step(
        &mut self,
        credential: Option<&Credential>,
        input: &[u8],
        expected: u32,
    ) -> Result<Vec<u8>, GssError> {
        let credential = credential.map_or(null_mut(), |it| it.0);
        let mut token = Output::new();

        // SAFETY: Each handle is live or null, and `input` outlives the call.
        call(expected, |gss, minor| unsafe {
            (gss.gss_init_sec_context)(
                minor,
                credential,
                &mut self.context.0,
                self.service.0,
                Oid::KERBEROS,
                FLAGS,
                0,
                null_mut(),
                &Buffer::of(input),
                null_mut(),
                &mut token.0,
                null_mut(),
                null_mut(),
            )
        })?;
        Ok(token.bytes().to_vec())
    }
}
