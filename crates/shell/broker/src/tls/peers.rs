//! Checks that new key stores and trust stores still allow TLS connections to nodes that use the old ones
//! (`SslFactory.SslEngineValidator`).
//!
//! Other nodes are assumed to use this node's current TLS configuration. Handshakes must therefore succeed between the current and the
//! new configuration in both directions, and between two nodes with the new one.

use headwater_runtime::Runtime;
use headwater_tls::{ClientTerms, Connector, try_handshake};

use super::Tls;

/// The server and client TLS settings of one inter-node listener.
pub(super) struct PeerTls<'a> {
    pub(super) listener: &'a Tls,
    pub(super) link: ClientTerms,
}

/// # Errors
/// Tests TLS handshakes with the current and the new certificates. The error says which handshake fails, and why.
pub(super) fn check(runtime: &Runtime, current: &PeerTls<'_>, next: &PeerTls<'_>) -> Result<(), String> {
    let connect = |client: &PeerTls<'_>, server: &PeerTls<'_>| {
        // Disable host name verification for the test handshake, because each node has its own host name.
        let connector = Connector::new(runtime, &ClientTerms { checks_names: false, ..client.link.clone() });
        try_handshake(&connector, "localhost", &server.listener.acceptor)
    };
    // Skip the compatibility check of the new TLS stores if the current ones cannot complete a handshake with themselves, so that an
    // expired certificate can be replaced.
    if connect(current, current).is_err() {
        return Ok(());
    }
    for (client, server, what) in [
        (current, next, "nodes with the current stores could not connect to this one"),
        (next, current, "this node could not connect to nodes with the current stores"),
        (next, next, "nodes with the new stores could not connect to each other"),
    ] {
        connect(client, server).map_err(|why| {
            format!("{what}: {why}. To change the CA, first add the new one to the trust stores of all nodes")
        })?;
    }
    Ok(())
}
