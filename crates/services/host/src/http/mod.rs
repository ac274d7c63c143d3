//! The HTTP server: accepts connections, then routes each request, checks it, and passes it with
//! its body to a service's router.

mod body;
pub(crate) mod builtin;
pub(crate) mod connections;
mod cors;
pub(crate) mod delivery;
mod guards;
pub(crate) mod request;
mod revocation;
pub(crate) mod routes;
mod write_timeout;
