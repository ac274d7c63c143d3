//! Ends the connection of a client that stops reading.

use std::io::{self, IoSlice};
use std::os::fd::AsFd as _;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep};

/// A stream whose writes fail after they have made no progress for a time.
pub(super) struct WriteTimeout<'a> {
    stream: &'a mut TcpStream,
    /// The write timeout; `None` if the kernel enforces it instead. The kernel's timeout detects a
    /// lost peer even before the send buffer is full.
    timeout: Option<Duration>,
    stalled: Option<Pin<Box<Sleep>>>,
}

impl<'a> WriteTimeout<'a> {
    pub(super) fn new(stream: &'a mut TcpStream, timeout: Duration) -> io::Result<Self> {
        let is_enforced = headwater_runtime::os::set_send_timeout(stream.as_fd(), timeout)?;
        Ok(Self { stream, timeout: (!is_enforced).then_some(timeout), stalled: None })
    }

    pub(super) async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
        self.stream.peek(buffer).await
    }
}

impl AsyncRead for WriteTimeout<'_> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for WriteTimeout<'_> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(context, parts);
        let Some(timeout) = self.timeout.filter(|_| written.is_pending()) else {
            self.stalled = None;
            return written;
        };
        ready!(self.stalled.get_or_insert_with(|| Box::pin(sleep(timeout))).as_mut().poll(context));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[test]
    fn writing_to_a_peer_that_does_not_read_times_out() -> io::Result<()> {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let stream = &mut TcpStream::connect(listener.local_addr()?).await?;
            let mut stream =
                WriteTimeout { stream, timeout: Some(Duration::from_millis(50)), stalled: None };
            let mut endless = tokio::io::repeat(0);
            let copy = tokio::time::timeout(
                Duration::from_secs(60),
                tokio::io::copy(&mut endless, &mut stream),
            );
            assert_eq!(copy.await?.map_err(|error| error.kind()), Err(io::ErrorKind::TimedOut));
            Ok(())
        })
    }
}
