//! Connections that stall during the TLS handshake or SASL authentication, and then send a byte at
//! a time.

use std::io::{self, ErrorKind, Write as _};
use std::net::TcpStream;

use super::ports::{Ports, authenticate, handshake, text};
use crate::wire;

/// A byte count just under the largest frame that a broker accepts before authentication.
const MUCH: usize = 64_000;

/// One way for a connection to stall.
pub struct Kind {
    pub name: &'static str,
    /// The maximum broker memory per connection.
    pub most_kib: u64,
    /// Whether the connection keeps sending single bytes after it has stalled.
    trickles: bool,
    open: fn(&Ports<'_>) -> Result<TcpStream, String>,
}

#[rustfmt::skip]
pub const KINDS: &[Kind] = &[
    Kind { name: "say nothing to SASL", most_kib: 32, trickles: false, open: |it| said(it.sasl, &[]) },
    Kind { name: "say nothing to TLS", most_kib: 48, trickles: false, open: |it| said(it.tls, &[]) },
    Kind { name: "stop behind their hello", most_kib: 64, trickles: false, open: |it| said(it.tls, &it.hello()?) },
    Kind { name: "trickle a long hello", most_kib: 256, trickles: true, open: |it| said(it.tls, &long_hello()) },
    Kind { name: "trickle a long login", most_kib: 256, trickles: true, open: |it| said(it.sasl, &long_login()) },
    Kind { name: "trickle a long login over TLS", most_kib: 256, trickles: true, open: long_encrypted_login },
];

fn said(address: &str, bytes: &[u8]) -> Result<TcpStream, String> {
    let mut stream = wire::connect(address)?;
    stream.write_all(bytes).map_err(text)?;
    Ok(stream)
}

/// Builds the header of a TLS record with the content type `kind` and a declared length of 16,000
/// bytes.
fn record(kind: u8) -> [u8; 5] {
    [kind, 3, 3, 0x3E, 0x80]
}

/// Builds an unfinished TLS ClientHello, which declares a length of 65,000 bytes but ends partway
/// through its fourth TLS record.
fn long_hello() -> Vec<u8> {
    let mut message = vec![1, 0, 0xFD, 0xE8];
    message.resize(MUCH - 1_000, 0);
    message.chunks(16_000).flat_map(|chunk| [&record(22)[..], chunk].concat()).collect()
}

/// Builds an unfinished SASL exchange that occupies broker memory: a large SCRAM client-first
/// message, which the broker must retain, and a truncated second message.
fn long_login() -> Vec<u8> {
    let first = format!("n,,n=healthy,r={}", "x".repeat(4_000)).into_bytes();
    let mut bytes =
        [handshake(1, "SCRAM-SHA-256"), authenticate(first), authenticate(vec![0; MUCH])].concat();
    bytes.truncate(bytes.len() - 1_000);
    bytes
}

fn long_encrypted_login(ports: &Ports<'_>) -> Result<TcpStream, String> {
    let mut stream = ports.encrypted()?;
    stream.write_all(&long_login()).and_then(|()| stream.flush()).map_err(text)?;
    stream.sock.write_all(&[&record(23)[..], &[0; 15_000]].concat()).map_err(text)?;
    Ok(stream.sock)
}

/// The stalled connections that the broker has not closed.
#[derive(Default)]
pub struct StalledConnections(Vec<(TcpStream, &'static Kind)>);

impl StalledConnections {
    pub fn add(
        &mut self,
        ports: &Ports<'_>,
        kind: &'static Kind,
        count: u64,
    ) -> Result<(), String> {
        for _ in 0..count {
            let stream = (kind.open)(ports)?;
            stream.set_nonblocking(true).map_err(text)?;
            self.0.push((stream, kind));
        }
        Ok(())
    }

    /// Sends one more byte on each connection that simulates a slow sender. Returns how many of the
    /// stalled connections are still open.
    pub fn trickle(&mut self) -> u64 {
        self.0.retain_mut(|(stream, kind)| {
            let is_open = io::copy(stream, &mut io::sink())
                .is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
            is_open && (!kind.trickles || stream.write_all(&[0]).is_ok())
        });
        self.0.len() as u64
    }
}
