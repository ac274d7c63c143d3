//! TCP through epoll or kqueue.

use super::disk::RealFile;
use crate::error::context;
use crate::sync::oneshot;
use crate::types::ListenOptions;
use crate::{DiskFile, os};
use rustix::io::{Errno, retry_on_intr};
use rustix::net::{RecvFlags, SendAncillaryBuffer, recv, send, sendmsg, sockopt};
use std::io::{self, IoSlice};
use std::net::{SocketAddr, ToSocketAddrs};
use std::os::fd::AsFd as _;
use std::task::{Context, Poll};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::net::TcpStream;

/// The maximum size of one `sendfile` call, so that one connection cannot hold its core for long.
const SEND_FILE_CHUNK: u64 = 1 << 20;

/// The copy buffer size for when `sendfile` cannot be used: on some file systems, and with
/// in-memory files in tests.
const COPY_CHUNK: u64 = 64 << 10;

pub(crate) struct RealListener {
    socket: AsyncFd<std::net::TcpListener>,
    local: SocketAddr,
}

pub(crate) struct RealIncoming {
    socket: std::net::TcpStream,
    peer: SocketAddr,
}

pub(crate) struct RealStream {
    socket: TcpStream,
    peer: SocketAddr,
    local: SocketAddr,
}

pub(crate) fn listen(address: SocketAddr, options: ListenOptions) -> io::Result<RealListener> {
    bind(address, options).map_err(|error| context("listen on", address, error))
}

fn bind(address: SocketAddr, options: ListenOptions) -> io::Result<RealListener> {
    let socket = socket2::Socket::new(
        socket2::Domain::for_address(address),
        socket2::Type::STREAM,
        Some(socket2::Protocol::TCP),
    )?;
    socket.set_nonblocking(true)?;
    socket.set_reuse_address(true)?;
    if address.is_ipv6() {
        socket.set_only_v6(options.only_ipv6)?;
    }
    // Accepted sockets inherit both buffer sizes. If it is set before `listen`, the receive buffer
    // size also determines the TCP window scale.
    if let Some(size) = options.receive_buffer {
        socket.set_recv_buffer_size(size as usize)?;
    }
    if let Some(size) = options.send_buffer {
        socket.set_send_buffer_size(size as usize)?;
    }
    socket.bind(&address.into())?;
    socket.listen(i32::try_from(options.backlog).unwrap_or(i32::MAX))?;
    let listener: std::net::TcpListener = socket.into();
    let local = listener.local_addr()?;
    // SAFETY: the standard listener owns one descriptor, never changes it, and closes it only when
    // it is dropped, which `AsyncFd` does after it has deregistered it.
    #[allow(unsafe_code)]
    let socket = unsafe { AsyncFd::register_with_interest(listener, Interest::READABLE)? };
    Ok(RealListener { socket, local })
}

impl RealListener {
    pub(crate) async fn accept(&self) -> io::Result<RealIncoming> {
        loop {
            match self.socket.async_io(Interest::READABLE, |listener| listener.accept()).await {
                Ok((socket, peer)) => return Ok(RealIncoming { socket, peer: unmapped(peer) }),
                // Retry `accept` immediately: the error affects only one pending connection, so no
                // back-off is needed.
                Err(error) if is_connection_error(&error) => {}
                Err(error) => return Err(context("accept on", self.local, error)),
            }
        }
    }

    pub(crate) fn local_addr(&self) -> SocketAddr {
        self.local
    }
}

impl RealIncoming {
    pub(crate) fn peer_addr(&self) -> SocketAddr {
        self.peer
    }

    pub(crate) fn open(self) -> io::Result<RealStream> {
        self.socket.set_nonblocking(true)?;
        let local = unmapped(self.socket.local_addr()?);
        let socket = TcpStream::from_std(self.socket)?;
        socket.set_nodelay(true)?;
        // Enable TCP keep-alive, as Apache Kafka does, to eventually detect a peer whose host is
        // gone.
        sockopt::set_socket_keepalive(&socket, true)?;
        Ok(RealStream { socket, peer: self.peer, local })
    }
}

/// Converts an IPv4-mapped address (`::ffff:a.b.c.d`), as reported by a socket on `::`, to the form
/// `a.b.c.d` that ACLs, quotas and connection limits use.
fn unmapped(mut address: SocketAddr) -> SocketAddr {
    address.set_ip(address.ip().to_canonical());
    address
}

/// Whether an `accept` error concerns only one pending connection and not the listener, as listed
/// in Linux's accept(2).
fn is_connection_error(error: &io::Error) -> bool {
    let of_connection = [Errno::CONNABORTED, Errno::CONNRESET, Errno::INTR, Errno::TIMEDOUT];
    let of_network = [
        Errno::NETDOWN,
        Errno::PROTO,
        Errno::NOPROTOOPT,
        Errno::HOSTDOWN,
        Errno::HOSTUNREACH,
        Errno::OPNOTSUPP,
        Errno::NETUNREACH,
    ];
    Errno::from_io_error(error).is_some_and(|it| {
        of_connection.contains(&it)
            || of_network.contains(&it)
            || os::native::OTHER_ACCEPT_ERRORS.contains(&it)
    })
}

pub(crate) async fn connect(address: SocketAddr) -> io::Result<RealStream> {
    let connect = async {
        let socket = TcpStream::connect(address).await?;
        socket.set_nodelay(true)?;
        let local = socket.local_addr()?;
        Ok(RealStream { socket, peer: address, local })
    };
    connect.await.map_err(|error: io::Error| context("connect to", address, error))
}

pub(crate) async fn resolve(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    if let Ok(ip) = host.parse() {
        return Ok(vec![SocketAddr::new(ip, port)]);
    }
    let name = host.to_owned();
    let found = on_own_thread("resolver", move || {
        (name.as_str(), port).to_socket_addrs().map(|addresses| addresses.collect::<Vec<_>>())
    });
    found.await?.map_err(|error| context("resolve", host, error))
}

impl RealStream {
    pub(crate) fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let room = buffer.len();
        self.receive(room, || {
            Ok(retry_on_intr(|| recv(&self.socket, &mut *buffer, RecvFlags::empty()))?.0)
        })
    }

    pub(crate) fn try_read_vec(&self, buffer: &mut Vec<u8>, limit: usize) -> io::Result<usize> {
        buffer.reserve(limit);
        let spare = &mut buffer.spare_capacity_mut()[..limit];
        let read =
            || Ok(retry_on_intr(|| Ok(recv(&self.socket, &mut *spare, RecvFlags::empty())?.1))?);
        let count = self.receive(limit, read)?;
        // SAFETY: the kernel has written `count` bytes after the old length, and `count` is at most
        // `limit`, for which there is capacity.
        #[allow(unsafe_code)]
        unsafe {
            buffer.set_len(buffer.len() + count);
        }
        Ok(count)
    }

    /// Runs one read. A short read means that the socket is drained.
    fn receive(&self, room: usize, read: impl FnOnce() -> io::Result<usize>) -> io::Result<usize> {
        self.transfer(Interest::READABLE, room, read)
    }

    /// Transfers bytes if the socket is ready. Fewer than `wanted` means that the socket is drained
    /// or full, so its readiness is cleared until the next edge. This saves each request a second
    /// system call that would only return `WouldBlock`.
    fn transfer(
        &self,
        interest: Interest,
        wanted: usize,
        operation: impl FnOnce() -> io::Result<usize>,
    ) -> io::Result<usize> {
        let mut used_up = None;
        let outcome = self.socket.try_io(interest, || {
            let count = operation()?;
            if count > 0 && count < wanted {
                used_up = Some(count);
                return Err(io::ErrorKind::WouldBlock.into());
            }
            Ok(count)
        });
        used_up.map_or(outcome, Ok)
    }

    pub(crate) fn poll_readable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_read_ready(context)
    }

    pub(crate) fn poll_writable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_write_ready(context)
    }

    pub(crate) fn try_write_vectored(
        &self,
        parts: &[IoSlice<'_>],
        more: bool,
    ) -> io::Result<usize> {
        let flags = os::calls().send_flags(more);
        // Pass at most IOV_MAX buffers, the limit of `sendmsg`. Callers handle a partial write.
        let parts = &parts[..parts.len().min(1024)];
        let wanted = parts.iter().map(|part| part.len()).sum();
        let send = || match parts {
            // Use `send` for a single buffer, because it is cheaper than `sendmsg`.
            [one] => send(&self.socket, one, flags),
            _ => sendmsg(&self.socket, parts, &mut SendAncillaryBuffer::default(), flags),
        };
        self.transfer(Interest::WRITABLE, wanted, || Ok(retry_on_intr(send)?))
    }

    pub(crate) fn try_send_file(
        &self,
        file: &dyn DiskFile,
        offset: u64,
        len: u64,
    ) -> io::Result<usize> {
        if len == 0 {
            return Ok(0);
        }

        let real = file.as_any().downcast_ref::<RealFile>().filter(|file| file.may_send());
        let Some(real) = real else { return self.try_send_copied(file, offset, len) };

        let count = len.min(SEND_FILE_CHUNK) as usize;
        let send = || os::calls().send_file(self.socket.as_fd(), real.descriptor(), offset, count);
        // Keep the socket's write readiness after a short `sendfile`, because the cause may be the
        // end of the file and not a full socket.
        match self.socket.try_io(Interest::WRITABLE, || Ok(retry_on_intr(send)?)) {
            // `sendfile` sent nothing, so confirm the end of the file with an ordinary read.
            Ok(0) => self.try_send_copied(file, offset, len),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Err(error),
            Err(error)
                if matches!(
                    error.raw_os_error(),
                    Some(libc::EINVAL | libc::ENOSYS | libc::EOPNOTSUPP)
                ) =>
            {
                real.cannot_send();
                self.try_send_copied(file, offset, len)
            }
            sent => sent.map_err(|error| context("send", real.path().display(), error)),
        }
    }

    fn try_send_copied(&self, file: &dyn DiskFile, offset: u64, len: u64) -> io::Result<usize> {
        if let Some(bytes) =
            file.as_bytes().and_then(|bytes| bytes.get(offset as usize..(offset + len) as usize))
        {
            return self.try_write_vectored(&[IoSlice::new(bytes)], false);
        }
        let mut buffer = vec![0; len.min(COPY_CHUNK) as usize];
        match file.read_at(&mut buffer, offset)? {
            0 => Ok(0),
            count => self.try_write_vectored(&[IoSlice::new(&buffer[..count])], false),
        }
    }

    pub(crate) fn release(self) -> io::Result<RealIncoming> {
        Ok(RealIncoming { socket: self.socket.into_std()?, peer: self.peer })
    }

    pub(crate) fn peer_addr(&self) -> SocketAddr {
        self.peer
    }

    pub(crate) fn local_addr(&self) -> SocketAddr {
        self.local
    }

    pub(crate) fn shutdown(&self) -> io::Result<()> {
        Ok(rustix::net::shutdown(&self.socket, rustix::net::Shutdown::Write)?)
    }

    pub(crate) fn discard_unsent(&self) -> io::Result<()> {
        let linger = Some(std::time::Duration::ZERO);
        Ok(rustix::net::sockopt::set_socket_linger(&self.socket, linger)?)
    }

    pub(crate) fn set_nodelay(&self, on: bool) -> io::Result<()> {
        self.socket.set_nodelay(on)
    }
}

/// Runs rare blocking work on a new thread.
async fn on_own_thread<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let (sender, receiver) = oneshot::channel();
    std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        let _ = sender.send(work());
    })?;
    receiver.await.map_err(|_| io::Error::other("the thread ended without a result"))
}
