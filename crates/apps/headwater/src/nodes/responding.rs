//! Chooses among several equivalent servers one that is neither down nor frozen.

use std::io::{ErrorKind, Read};
use std::net::{Shutdown, SocketAddr, TcpStream, ToSocketAddrs};
use std::time::Duration;

/// How long a server may take to accept a connection, and to close it.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The first candidate whose `HOST:PORT` responds, or else the first of all. A single candidate is
/// not contacted.
pub fn prefer_responding<T>(candidates: Vec<T>, address: impl Fn(&T) -> String) -> Option<T> {
    let responding = match candidates.len() {
        1 => None,
        _ => candidates.iter().position(|candidate| responds(&address(candidate))),
    };
    candidates.into_iter().nth(responding.unwrap_or(0))
}

fn responds(address: &str) -> bool {
    address.to_socket_addrs().is_ok_and(|mut sockets| sockets.any(|socket| closes(&socket)))
}

/// The kernel accepts connections for a frozen process too. But only a running server closes one
/// that its client has ended, whatever its protocol is.
fn closes(socket: &SocketAddr) -> bool {
    let Ok(mut stream) = TcpStream::connect_timeout(socket, TIMEOUT) else { return false };

    let outcome = (stream.set_read_timeout(Some(TIMEOUT)))
        .and_then(|()| stream.shutdown(Shutdown::Write))
        .and_then(|()| stream.read(&mut [0]));
    !outcome.is_err_and(|error| matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut))
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_server_that_only_its_kernel_answers_for_is_passed_over() {
        let [frozen, running] = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = [&frozen, &running].map(|it| it.local_addr().unwrap().to_string());
        std::thread::spawn(move || running.incoming().for_each(drop));

        let chosen = prefer_responding(addresses.to_vec(), String::clone);
        assert_eq!(chosen.as_ref(), Some(&addresses[1]));
    }
}
