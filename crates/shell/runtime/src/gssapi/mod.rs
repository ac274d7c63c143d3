//! A safe interface to the system's MIT Kerberos library, which is loaded at its first use.
//!
//! The library does all cryptography, reads `krb5.conf`, keytabs and ticket caches, talks to the
//! KDC and detects replays. Call the functions that block on an [`IoPool`](crate::IoPool). The
//! simulation has no Kerberos.

#![allow(unsafe_code)]

mod context;
mod credential;
mod error;
mod library;
mod objects;

pub use context::{Accepted, PendingContext, SecurityContext};
pub use credential::{Credential, MemoryCache, default_realm};
pub use error::GssError;

/// Loads the library, so that its absence is reported before the first connection.
///
/// # Errors
/// [`GssError::MissingLibrary`].
pub fn load() -> Result<(), GssError> {
    library::Library::get().map(drop)
}
