//! Reserves loopback ports for tests that start a server later, or that need an address without a
//! listener.
//!
//! A test reserves a TCP port by holding the UDP port with the same number. The Python and shell
//! suites do the same in `conformance/lib/harness/ports.py`.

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
        let lock = UdpSocket::bind(address).ok()?;
        TcpListener::bind(address).ok()?;
        std::mem::forget(lock);
        Some(address)
    };
    // Use only every tenth port, because a node may also bind the ports that follow its own.
    PORTS.step_by(10).find_map(reserve).expect("a free port")
}

/// A loopback IP address on which a test can bind fixed ports. No other test gets it until this
/// process exits.
#[must_use]
pub fn unused_host() -> Ipv4Addr {
    const FIRST: u32 = Ipv4Addr::new(127, 64, 0, 0).to_bits();
    const COUNT: u32 = 1 << 23;

    // The search starts at an address that depends on the process id, so that it avoids the nodes
    // that a killed test run has left behind.
    let start = std::process::id().wrapping_mul(257) % COUNT;
    let reserve = |number| {
        let host = Ipv4Addr::from_bits(FIRST + number % COUNT);
        std::mem::forget(UdpSocket::bind((host, PORTS.start)).ok()?);
        Some(host)
    };
    (start..start + 10_000).find_map(reserve).expect("a free loopback address")
}

/// An [`unused_host`] that is the same for all calls on this thread, and thus within one test.
#[must_use]
pub fn test_host() -> Ipv4Addr {
    thread_local! {
        static HOST: Ipv4Addr = unused_host();
    }
    HOST.with(|host| *host)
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

    #[test]
    #[cfg(target_os = "linux")]
    fn each_thread_keeps_a_host_of_its_own() {
        let host = test_host();
        assert_eq!(test_host(), host);
        assert_ne!(unused_host(), host);
        assert_ne!(std::thread::spawn(test_host).join().expect("the thread ends"), host);
    }
}
