//! The client side of SASL/GSSAPI: obtains Kerberos tickets and presents them.

mod exchange;
mod tickets;

pub use exchange::GssapiExchange;
pub use tickets::KerberosTickets;
