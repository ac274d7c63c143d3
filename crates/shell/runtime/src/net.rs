//! Sockets of both runtime backends. All methods take `&self`, so one task can wait for reading and
//! writing at once; two tasks must not wait for the same direction of one stream.

use crate::DiskFile;
use crate::real::net::{RealIncoming, RealListener, RealStream};
use crate::simulated::socket::{SimListener, SimStream};
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::task::{Context, Poll};

/// A listening TCP socket.
pub struct Listener {
    pub(crate) inner: ListenerInner,
}

pub(crate) enum ListenerInner {
    Real(RealListener),
    Sim(SimListener),
}

/// A connection that is not registered with a core: newly accepted, or moving between cores. It is
/// `Send`.
pub struct Incoming {
    pub(crate) inner: IncomingInner,
}

pub(crate) enum IncomingInner {
    Real(RealIncoming),
    Sim(SimStream),
}

/// A TCP connection. It belongs to the core on which it was opened.
pub struct Stream {
    pub(crate) inner: StreamInner,
}

pub(crate) enum StreamInner {
    Real(RealStream),
    Sim(SimStream),
}

impl Listener {
    /// Waits for the next connection. Safe to cancel.
    ///
    /// # Errors
    /// Any OS error. Running out of file descriptors is transient, so wait briefly and retry.
    pub async fn accept(&self) -> io::Result<Incoming> {
        match &self.inner {
            ListenerInner::Real(listener) => listener.accept().await.map(IncomingInner::Real),
            ListenerInner::Sim(listener) => listener.accept().await.map(IncomingInner::Sim),
        }
        .map(|inner| Incoming { inner })
    }

    /// The address that is listened on, with the port that the system chose for port 0.
    pub fn local_addr(&self) -> SocketAddr {
        match &self.inner {
            ListenerInner::Real(listener) => listener.local_addr(),
            ListenerInner::Sim(listener) => listener.local_addr(),
        }
    }
}

impl Incoming {
    /// The peer's address.
    pub fn peer_addr(&self) -> SocketAddr {
        match &self.inner {
            IncomingInner::Real(incoming) => incoming.peer_addr(),
            IncomingInner::Sim(stream) => stream.peer_addr(),
        }
    }
}

impl Stream {
    /// Reads the available bytes.
    ///
    /// # Errors
    /// `WouldBlock` if no bytes are available.
    pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        match &self.inner {
            StreamInner::Real(stream) => stream.try_read(buffer),
            StreamInner::Sim(stream) => stream.try_read(buffer),
        }
    }

    /// Appends at most `limit` available bytes to `buffer`, without zeroing its spare capacity
    /// first.
    ///
    /// # Errors
    /// `WouldBlock` if no bytes are available.
    pub fn try_read_vec(&self, buffer: &mut Vec<u8>, limit: usize) -> io::Result<usize> {
        match &self.inner {
            StreamInner::Real(stream) => stream.try_read_vec(buffer, limit),
            StreamInner::Sim(stream) => stream.try_read_vec(buffer, limit),
        }
    }

    /// Writes a prefix of `bytes`. `more` sets `MSG_MORE`, so that a header and the file range
    /// after it are sent in one packet.
    ///
    /// # Errors
    /// `WouldBlock` if the send buffer is full.
    pub fn try_write(&self, bytes: &[u8], more: bool) -> io::Result<usize> {
        self.try_write_vectored(&[IoSlice::new(bytes)], more)
    }

    /// Writes a prefix of the concatenated parts; `more` as for [`Stream::try_write`].
    ///
    /// # Errors
    /// `WouldBlock` if the send buffer is full.
    pub fn try_write_vectored(&self, parts: &[IoSlice<'_>], more: bool) -> io::Result<usize> {
        match &self.inner {
            StreamInner::Real(stream) => stream.try_write_vectored(parts, more),
            StreamInner::Sim(stream) => stream.try_write_vectored(parts),
        }
    }

    /// Sends a prefix of `len` bytes of the file from `offset` on; returns how many, 0 only at the
    /// end of the file. Real files never pass through user space. Reads that miss the page cache
    /// block the core: see [`Runtime::is_cached`].
    ///
    /// # Errors
    /// `WouldBlock` if the send buffer is full.
    pub fn try_send_file(&self, file: &dyn DiskFile, offset: u64, len: u64) -> io::Result<usize> {
        match &self.inner {
            StreamInner::Real(stream) => stream.try_send_file(file, offset, len),
            StreamInner::Sim(stream) => stream.try_send_file(file, offset, len),
        }
    }

    /// [`Stream::readable`] for hand-written futures: one waker is kept for this direction.
    pub fn poll_readable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &self.inner {
            StreamInner::Real(stream) => stream.poll_readable(context),
            StreamInner::Sim(stream) => stream.poll_readable(context),
        }
    }

    /// [`Stream::writable`] for hand-written futures: one waker is kept for this direction.
    pub fn poll_writable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &self.inner {
            StreamInner::Real(stream) => stream.poll_writable(context),
            StreamInner::Sim(stream) => stream.poll_writable(context),
        }
    }

    // The following async methods wait for the socket. They are cancellation-safe unless documented
    // otherwise.

    /// Waits until the socket is readable: data, end of stream or an error.
    pub async fn readable(&self) -> io::Result<()> {
        poll_fn(|context| self.poll_readable(context)).await
    }

    /// Waits until the socket is writable.
    pub async fn writable(&self) -> io::Result<()> {
        poll_fn(|context| self.poll_writable(context)).await
    }

    /// Waits for data and reads it into `buffer`; 0 at the end of the stream.
    pub async fn read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        self.take_turn().await;
        loop {
            match self.try_read(buffer) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.readable().await?,
                result => return result,
            }
        }
    }

    /// Fills `buffer`. Not safe to cancel: what was read so far would be lost.
    ///
    /// # Errors
    /// `UnexpectedEof` when the stream ends before.
    pub async fn read_exact(&self, mut buffer: &mut [u8]) -> io::Result<()> {
        while !buffer.is_empty() {
            match self.read(buffer).await? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                count => buffer = &mut buffer[count..],
            }
        }
        Ok(())
    }

    /// Writes a part of `bytes`, waiting until some fit; returns how many.
    pub async fn write(&self, bytes: &[u8]) -> io::Result<usize> {
        self.write_vectored(&[IoSlice::new(bytes)]).await
    }

    /// Writes all of `bytes`. When it is cancelled, a part may have been written.
    pub async fn write_all(&self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            let count = self.write(bytes).await?;
            bytes = &bytes[count..];
        }
        Ok(())
    }

    /// Writes a prefix of the concatenated parts, waiting until some fit; returns how many bytes.
    pub async fn write_vectored(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        self.when_writable(|| self.try_write_vectored(parts, false)).await
    }

    /// Like [`Stream::write_vectored`], with `MSG_MORE` (see [`Stream::try_write`]).
    pub async fn write_vectored_more(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        self.when_writable(|| self.try_write_vectored(parts, true)).await
    }

    /// Waits until the socket is writable, then sends part of the file range with
    /// [`Stream::try_send_file`].
    pub async fn send_file(&self, file: &dyn DiskFile, offset: u64, len: u64) -> io::Result<usize> {
        self.when_writable(|| self.try_send_file(file, offset, len)).await
    }

    async fn when_writable(
        &self,
        mut write: impl FnMut() -> io::Result<usize>,
    ) -> io::Result<usize> {
        self.take_turn().await;
        loop {
            match write() {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.writable().await?,
                result => return result,
            }
        }
    }

    /// Periodically yields to the core's other tasks, so that a stream that is always ready does
    /// not starve them.
    async fn take_turn(&self) {
        match &self.inner {
            StreamInner::Real(_) => tokio::task::consume_budget().await,
            StreamInner::Sim(_) => {}
        }
    }

    // ---- addresses, options and shutdown ----

    /// Deregisters the connection from its core, so that another core can open it. Unread data
    /// stays in the socket.
    ///
    /// # Errors
    /// Any OS error.
    pub fn release(self) -> io::Result<Incoming> {
        match self.inner {
            StreamInner::Real(stream) => stream.release().map(IncomingInner::Real),
            StreamInner::Sim(stream) => Ok(IncomingInner::Sim(stream)),
        }
        .map(|inner| Incoming { inner })
    }

    /// The peer's address.
    pub fn peer_addr(&self) -> SocketAddr {
        match &self.inner {
            StreamInner::Real(stream) => stream.peer_addr(),
            StreamInner::Sim(stream) => stream.peer_addr(),
        }
    }

    /// The local address.
    pub fn local_addr(&self) -> SocketAddr {
        match &self.inner {
            StreamInner::Real(stream) => stream.local_addr(),
            StreamInner::Sim(stream) => stream.local_addr(),
        }
    }

    /// Shuts down the write side of the connection. The peer reads the data already written, then
    /// EOF. Dropping the stream closes both sides.
    pub fn shutdown(&self) -> io::Result<()> {
        match &self.inner {
            StreamInner::Real(stream) => stream.shutdown(),
            StreamInner::Sim(stream) => stream.shutdown(),
        }
    }

    /// Makes dropping the stream discard the written data that has not reached the peer, instead of
    /// retransmitting it for minutes (`SO_LINGER` with a timeout of zero). Drop the stream next.
    #[doc(hidden)]
    pub fn discard_unsent(&self) -> io::Result<()> {
        match &self.inner {
            StreamInner::Real(stream) => stream.discard_unsent(),
            StreamInner::Sim(stream) => stream.discard_unsent(),
        }
    }

    /// Sets `TCP_NODELAY`, which is on from the start.
    pub fn set_nodelay(&self, on: bool) -> io::Result<()> {
        match &self.inner {
            StreamInner::Real(stream) => stream.set_nodelay(on),
            StreamInner::Sim(_) => Ok(()),
        }
    }
}
