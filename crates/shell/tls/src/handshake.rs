//! A handshake in memory, to find out whether two configurations work together before either is
//! used.

use rustls::Connection;
use rustls::server::ServerConnection;

use crate::{Acceptor, Connector, HandshakeError};

/// An upper bound on the number of message flights in a TLS handshake.
const MAX_FLIGHTS: usize = 8;

/// Runs a handshake between a connector, which addresses the server as `host`, and an acceptor.
///
/// # Errors
/// Why one side rejects the other.
pub fn try_handshake(
    connector: &Connector,
    host: &str,
    acceptor: &Acceptor,
) -> Result<(), HandshakeError> {
    let mut client = Connection::from(connector.begin(host).map_err(HandshakeError::ClientSetup)?);
    let server = ServerConnection::new(acceptor.0.clone()).map_err(HandshakeError::ServerSetup)?;
    let mut server = Connection::from(server);
    for _ in 0..MAX_FLIGHTS {
        deliver(&mut client, &mut server).map_err(HandshakeError::RejectedByServer)?;
        deliver(&mut server, &mut client).map_err(HandshakeError::RejectedByClient)?;
        if !client.is_handshaking() && !server.is_handshaking() {
            return Ok(());
        }
    }
    Err(HandshakeError::Unfinished)
}

fn deliver(from: &mut Connection, to: &mut Connection) -> Result<(), rustls::Error> {
    let failed = |error: std::io::Error| rustls::Error::General(error.to_string());
    let mut flight = Vec::new();
    while from.wants_write() {
        from.write_tls(&mut flight).map_err(failed)?;
    }
    let mut unread = flight.as_slice();
    while !unread.is_empty() && to.read_tls(&mut unread).map_err(failed)? > 0 {
        to.process_new_packets()?;
    }
    Ok(())
}
