//! Reserves a port for a listener of a child process.

use std::io;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// A TCP port that is reserved by keeping a connection open on it, without a listener. The OS does
/// not assign it to another socket, but a listener with `SO_REUSEADDR` can still bind it
/// explicitly.
pub struct ReservedPort {
    _connection: [TcpStream; 2],
}

impl ReservedPort {
    /// Keeps the listener's port reserved after the listener is closed.
    pub fn of(listener: &TcpListener) -> io::Result<Self> {
        let mut address = listener.local_addr()?;
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        let client = TcpStream::connect_timeout(&address, CONNECT_TIMEOUT)?;
        Ok(Self { _connection: [client, listener.accept()?.0] })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_reserved_port_is_bound_only_by_its_number() -> io::Result<()> {
        let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let mut reserved = BTreeMap::new();
        // Bind 3,000 ephemeral ports. Without the reservations, Linux would return one of the 50
        // reserved ports about 20 times.
        for _ in 0..3_000 {
            let listener = bind(0)?;
            let port = listener.local_addr()?.port();
            assert!(!reserved.contains_key(&port));
            if reserved.len() < 50 {
                reserved.insert(port, ReservedPort::of(&listener)?);
            }
        }
        reserved.keys().try_for_each(|port| bind(*port).map(drop))
    }
}
