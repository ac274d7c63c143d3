//! Ports for servers that start later, or never.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;

/// Below the ephemeral ports, which any outgoing connection can take, and below the ports of the conformance suites.
const PORTS: Range<u16> = 14_000..18_000;

/// A loopback address without a listener. No other test gets its port until this process exits.
#[must_use]
pub fn unused_address() -> SocketAddr {
    let reserve = |port| {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        // The UDP port of the same number is the lock between test processes.
        let lock = UdpSocket::bind(address).ok()?;
        TcpListener::bind(address).ok()?;
        std::mem::forget(lock);
        Some(address)
    };
    // A node may also use the ports that follow the one that it is given.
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
