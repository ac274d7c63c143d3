//! Checks that new key stores and trust stores still allow TLS connections to nodes that use the
//! old ones (`SslFactory.SslEngineValidator`).
//!
//! Other nodes are assumed to use this node's current TLS configuration. Handshakes must therefore
//! succeed between the current and the new configuration in both directions, and between two nodes
//! with the new one.

use headwater_runtime::Runtime;
use headwater_tls::{ClientTerms, Connector, try_handshake};

use super::Tls;
use super::error::Incompatible;

/// The server and client TLS settings of one inter-node listener.
pub(super) struct PeerTls<'a> {
    pub(super) listener: &'a Tls,
    pub(super) link: ClientTerms,
}

/// # Errors
/// Tests TLS handshakes with the current and the new certificates. The error says which handshake
/// fails, and why.
pub(super) fn check(
    runtime: &Runtime,
    current: &PeerTls<'_>,
    next: &PeerTls<'_>,
) -> Result<(), Incompatible> {
    let connect = |client: &PeerTls<'_>, server: &PeerTls<'_>| {
        // Disable host name verification for the test handshake, because each node has its own host
        // name.
        let connector =
            Connector::new(runtime, &ClientTerms { checks_names: false, ..client.link.clone() });
        try_handshake(&connector, "localhost", &server.listener.acceptor)
    };
    // Skip the compatibility check of the new TLS stores if the current ones cannot complete a
    // handshake with themselves, so that an expired certificate can be replaced.
    if connect(current, current).is_err() {
        return Ok(());
    }
    connect(current, next).map_err(Incompatible::Inbound)?;
    connect(next, current).map_err(Incompatible::Outbound)?;
    connect(next, next).map_err(Incompatible::BetweenRenewed)
}
