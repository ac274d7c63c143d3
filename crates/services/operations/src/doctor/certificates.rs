//! Collects the brokers' TLS certificates with one handshake per broker, because no Kafka API
//! returns them.

use std::io;
use std::net::{TcpStream, ToSocketAddrs as _};
use std::time::Duration;

use headwater_client::config::ClientConfig;
use headwater_tls::Connector;

use super::facts::{Certificate, Facts};
use crate::error::{Error, Result};

const TIMEOUT: Duration = Duration::from_secs(5);

impl Facts {
    /// Collects the TLS certificates that the brokers present to a client with `config`. This call
    /// blocks.
    pub fn add_certificates(&mut self, config: &ClientConfig) -> Result<()> {
        let Some(terms) = config.tls() else { return Ok(()) };
        for (broker, member) in self
            .inventory
            .view
            .members
            .iter()
            .filter(|(id, _)| self.inventory.directories.contains_key(*id))
        {
            let Some(address) = &member.broker else { continue };
            let validity = connect(&address.host, address.port)
                .and_then(|socket| Connector::server_validity(terms, &address.host, socket))
                .map_err(|error| {
                    Error::Refused(format!("the certificate of {address}: {error}"))
                })?;
            let certificate = validity.map(|it| Certificate {
                broker: *broker,
                subject: it.subject,
                until_ms: it.until_ms,
            });
            self.certificates.extend(certificate);
        }
        Ok(())
    }
}

fn connect(host: &str, port: u16) -> io::Result<TcpStream> {
    let mut outcome = Err(io::ErrorKind::AddrNotAvailable.into());
    for address in (host, port).to_socket_addrs()? {
        outcome = outcome.or_else(|_| TcpStream::connect_timeout(&address, TIMEOUT));
    }
    let socket = outcome?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    Ok(socket)
}
