//! From a socket to a service's router: connections, then the route, the guards and the body of each request.

mod body;
pub(crate) mod builtin;
pub(crate) mod connections;
mod guards;
pub(crate) mod request;
mod revocation;
pub(crate) mod routes;
mod write_timeout;
