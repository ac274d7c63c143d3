//! Reserves loopback ports for tests that start a server later, or that need an address without a
//! listener.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;

/// The port range for tests. It is below the ephemeral ports, which any outgoing connection can
/// take, and below the ports of the conformance suites.
const PORTS: Range<u16> = 14_000..18_000;

/// A loopback address without a listener. No other test gets its port until this process exits.
#[must_use]
pub fn unused_address() -> SocketAddr {
    let reserve = |port| {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        // Reserve the TCP port against other test processes by holding the UDP port with the same
        // number.
        let lock = UdpSocket::bind(address).ok()?;
        TcpListener::bind(address).ok()?;
        std::mem::forget(lock);
        Some(address)
    };
    // Use only every tenth port, because a node may also bind the ports that follow its own.
    PORTS.step_by(10).find_map(reserve).expect("a free port")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_returned_once_and_can_be_bound() {
        let first = unused_address();
        assert_ne!(unused_address(), first);
        TcpListener::bind(first).expect("the port is free");
    }
}
