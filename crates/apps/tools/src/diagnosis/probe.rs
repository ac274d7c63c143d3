//! Finds out which protocol a port speaks. The calls block, so [`each`] runs them on threads.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpStream, ToSocketAddrs as _};
use std::time::Duration;

use headwater_runtime::sync::oneshot;

/// ApiVersions v0 with correlation id 1 and no client id. Brokers respond to it before
/// authentication.
const API_VERSIONS: &[u8] = b"\0\0\0\x0a\0\x12\0\0\0\0\0\x01\xff\xff";
const HTTP_REQUEST: &[u8] = b"HEAD / HTTP/1.0\r\n\r\n";
/// The response timeout of the first probe request. It is short, because an HTTP server would wait
/// indefinitely for the end of a header.
const FIRST_TIMEOUT: Duration = Duration::from_secs(1);

/// The kind of server found at an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Listener {
    /// Connecting to the listener failed. The string gives the reason.
    Unreachable(String),
    /// The Kafka protocol without TLS.
    Plaintext,
    Tls,
    Http,
    /// The server closes the connection without a response.
    Closes,
    /// The server does not respond, or uses an unknown protocol.
    Unknown,
}

/// Connects to `HOST:PORT`, at most twice, and classifies the response.
pub fn probe(address: &str, timeout: Duration) -> Listener {
    match exchange(address, API_VERSIONS, timeout) {
        found @ (Listener::Unknown | Listener::Closes) => {
            match exchange(address, HTTP_REQUEST, timeout) {
                Listener::Http => Listener::Http,
                _ => found,
            }
        }
        found => found,
    }
}

/// Whether `HOST:PORT` accepts a connection.
pub(super) fn accepts(address: &str, timeout: Duration) -> bool {
    connect(address, timeout).is_ok()
}

/// Runs `check` for all addresses in parallel.
pub(super) async fn each<T: Send + 'static>(
    addresses: Vec<String>,
    check: fn(&str) -> T,
) -> Vec<T> {
    let start = |address: String| {
        let (sender, receiver) = oneshot::channel();
        // Ignore a failure to send the probe's result, which means that the diagnosis was
        // cancelled.
        std::thread::spawn(move || drop(sender.send(check(&address))));
        receiver
    };
    let mut results = Vec::new();
    for receiver in addresses.into_iter().map(start).collect::<Vec<_>>() {
        results.push(receiver.await.expect("a probe does not panic"));
    }
    results
}

fn connect(address: &str, timeout: Duration) -> io::Result<TcpStream> {
    let mut outcome = Err(io::Error::other("the name has no address"));
    for address in address.to_socket_addrs()? {
        outcome = outcome.or_else(|_| TcpStream::connect_timeout(&address, timeout));
    }
    outcome
}

fn exchange(address: &str, request: &[u8], timeout: Duration) -> Listener {
    let mut stream = match connect(address, timeout) {
        Ok(stream) => stream,
        Err(error) => return Listener::Unreachable(error.to_string()),
    };
    let mut head = [0; 7];
    let sent = stream
        .set_read_timeout(Some(timeout.min(FIRST_TIMEOUT)))
        .and_then(|()| stream.write_all(request));
    match sent.and_then(|()| stream.read_exact(&mut head)) {
        Ok(()) => classify(head),
        Err(error)
            if matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut) =>
        {
            Listener::Unknown
        }
        Err(_) => Listener::Closes,
    }
}

/// Classifies a response by its first 7 bytes, the size of a TLS alert.
fn classify(head: [u8; 7]) -> Listener {
    match head {
        [b'H', b'T', b'T', b'P', b'/', ..] => Listener::Http,
        [21, 3, ..] => Listener::Tls,
        // A Kafka response: a frame length below 64 KiB, then the leading zero bytes of the
        // correlation id.
        [0, 0, _, _, 0, 0, 0] => Listener::Plaintext,
        _ => Listener::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    /// Probes a server that sends `response` on each of two connections.
    fn probed(response: &'static [u8]) -> Listener {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = listener.local_addr().expect("bound").to_string();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().take(2).flatten() {
                let _ = stream.read(&mut [0; 64]).and_then(|_| stream.write_all(response));
            }
        });
        probe(&address, Duration::from_secs(60))
    }

    #[test]
    fn a_port_is_classified_by_its_response() {
        assert_eq!(probed(b"HTTP/1.1 400 Bad Request\r\n\r\n"), Listener::Http);
        assert_eq!(classify(*b"\x15\x03\x03\0\x02\x02\x32"), Listener::Tls);
        assert_eq!(classify(*b"\0\0\x01\x90\0\0\0"), Listener::Plaintext);
        assert_eq!(classify(*b"SSH-2.0"), Listener::Unknown);
    }
}
