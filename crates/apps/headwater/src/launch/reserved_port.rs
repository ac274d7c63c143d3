//! Reserves a port for a listener that is bound later, by this process or by a child.

use std::io;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_broker::node::CONTROLLER_PORT_FILE;

use crate::settings;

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

        // A voter that knows the port may have connected first. It retries once it is closed.
        loop {
            let (accepted, peer) = listener.accept()?;
            if peer == client.local_addr()? {
                return Ok(Self { _connection: [client, accepted] });
            }
        }
    }

    /// Reserves the controller ports that these nodes have saved or were given. The other voters
    /// connect to those, so the OS must not choose one for another listener or for a connection.
    ///
    /// A port that is in use is left out: its node runs already, or reports that at its start.
    pub fn of_controllers<'a>(nodes: impl IntoIterator<Item = &'a NodeConfig>) -> Vec<Self> {
        // All are bound first, because the connection of each reservation gets a port from the OS.
        let listeners = Vec::from_iter(nodes.into_iter().flat_map(bind_controllers));
        listeners.iter().filter_map(|listener| Self::of(listener).ok()).collect()
    }
}

fn bind_controllers(config: &NodeConfig) -> Vec<TcpListener> {
    let file = Path::new(&config.metadata_log_dir).join(CONTROLLER_PORT_FILE);
    let saved = settings::read(&file).unwrap_or_default();

    let listeners = &config.listeners;
    let controllers = listeners.bound.iter().filter(|it| listeners.is_controller(&it.name));
    let bound = controllers.filter_map(|listener| {
        let port = match listener.address.port {
            0 => saved.get(&listener.name)?.parse().ok()?,
            given => given,
        };
        let host = Some(listener.address.host.as_str()).filter(|host| !host.is_empty());
        TcpListener::bind((host.unwrap_or("0.0.0.0"), port)).ok()
    });
    bound.collect()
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
