//! Plaintext and TLS transports.
//!
//! All reads and writes of outgoing and accepted connections use this type, so no other code
//! depends on encryption. An encrypted transport cannot use `sendfile`: it reads the file range and
//! encrypts it.

use std::cell::RefCell;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::task::{Context, Poll};

use headwater_runtime::{DiskFile, Incoming, Stream};

/// The maximum number of file bytes read at once for encryption.
const FILE_CHUNK_BYTES: usize = 48 * 1024;

/// The maximum payload of a TLS record.
const RECORD_BYTES: usize = 16 * 1024;

thread_local! {
    /// This core's buffer for file data that is to be encrypted.
    static FILE_CHUNK: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// A socket whose bytes are encrypted.
pub trait Encrypted {
    /// Reads the available bytes; 0 once the peer has closed the connection. `WouldBlock` if none
    /// are available.
    fn try_read(&mut self, buffer: &mut [u8]) -> io::Result<usize>;
    /// Writes a prefix of `bytes`. After `WouldBlock`, the next call must start with the same
    /// bytes, which may already be encrypted.
    fn try_write(&mut self, bytes: &[u8]) -> io::Result<usize>;
    /// Resumes a blocked write and returns that write's length in bytes; 0 if no write is pending.
    fn try_finish(&mut self) -> io::Result<usize>;
    /// Polls for read readiness.
    fn poll_readable(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>>;
    /// Polls for write readiness.
    fn poll_writable(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>>;
    /// Whether the TLS handshake is complete.
    fn is_open(&self) -> bool;
    /// The socket that carries the encrypted bytes.
    fn socket(&self) -> &Stream;
    /// The subject name of the peer's certificate, if it presented one.
    ///
    /// # Errors
    /// `InvalidData` when the name cannot be read.
    fn peer_name(&self) -> io::Result<Option<String>>;
}

pub enum Transport {
    /// Unencrypted (`PLAINTEXT`).
    Plain(Stream),
    /// Encrypted (`SSL`). The connection cannot move to another core.
    Encrypted(RefCell<Box<dyn Encrypted>>),
}

impl Transport {
    /// Reads the available bytes.
    ///
    /// # Errors
    /// `WouldBlock` if no bytes are available.
    #[inline]
    pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(stream) => stream.try_read(buffer),
            Self::Encrypted(stream) => stream.borrow_mut().try_read(buffer),
        }
    }

    /// Appends at most `limit` available bytes to `buffer`.
    ///
    /// # Errors
    /// `WouldBlock` if no bytes are available.
    #[inline]
    pub fn try_read_vec(&self, buffer: &mut Vec<u8>, limit: usize) -> io::Result<usize> {
        match self {
            Self::Plain(stream) => stream.try_read_vec(buffer, limit),
            Self::Encrypted(stream) => {
                let before = buffer.len();
                buffer.resize(before + limit.min(RECORD_BYTES), 0);
                let read = stream.borrow_mut().try_read(&mut buffer[before..]);
                buffer.truncate(before + read.as_ref().copied().unwrap_or(0));
                read
            }
        }
    }

    /// Writes a prefix of the concatenated `parts`. Set `more` if another write follows immediately
    /// (`MSG_MORE`).
    ///
    /// # Errors
    /// `WouldBlock` if the send buffer is full.
    #[inline]
    pub fn try_write_vectored(&self, parts: &[IoSlice<'_>], more: bool) -> io::Result<usize> {
        match self {
            Self::Plain(stream) => stream.try_write_vectored(parts, more),
            Self::Encrypted(stream) => {
                let first = parts.iter().find(|part| !part.is_empty());
                first.map_or(Ok(0), |part| stream.borrow_mut().try_write(part))
            }
        }
    }

    /// Waits for bytes and appends them to `buffer`, at most `limit`; 0 once the peer has closed
    /// the connection.
    ///
    /// # Errors
    /// Socket and TLS handshake errors.
    pub async fn read_vec(&self, buffer: &mut Vec<u8>, limit: usize) -> io::Result<usize> {
        loop {
            match self.try_read_vec(buffer, limit) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    poll_fn(|context| self.poll_readable(context)).await?;
                }
                read => return read,
            }
        }
    }

    /// Writes all bytes.
    ///
    /// # Errors
    /// Socket errors, and `WriteZero` if the bytes overflow the TLS buffer during the handshake.
    pub async fn write_all(&self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            match self.try_write_vectored(&[IoSlice::new(bytes)], false) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(written) => bytes = &bytes[written..],
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    poll_fn(|context| self.poll_writable(context)).await?;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Sends up to `len` bytes of the file, starting at `offset`. Zero-copy on a plaintext
    /// transport.
    ///
    /// # Errors
    /// `WouldBlock` if the send buffer is full.
    #[inline]
    pub fn try_send_file(&self, file: &dyn DiskFile, offset: u64, len: u64) -> io::Result<usize> {
        match self {
            Self::Plain(stream) => stream.try_send_file(file, offset, len),
            Self::Encrypted(stream) => {
                let mut stream = stream.borrow_mut();
                match stream.try_finish()? {
                    0 => {}
                    written => return Ok(written),
                }
                FILE_CHUNK.with_borrow_mut(|chunk| {
                    chunk.resize(FILE_CHUNK_BYTES, 0);
                    let wanted = usize::try_from(len).unwrap_or(usize::MAX).min(FILE_CHUNK_BYTES);
                    let read = file.read_at(&mut chunk[..wanted], offset)?;
                    if read == 0 { Ok(0) } else { stream.try_write(&chunk[..read]) }
                })
            }
        }
    }

    /// Polls for read readiness. Only one waker is kept.
    #[inline]
    pub fn poll_readable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Plain(stream) => stream.poll_readable(context),
            Self::Encrypted(stream) => stream.borrow_mut().poll_readable(context),
        }
    }

    /// Polls for write readiness. Only one waker is kept.
    #[inline]
    pub fn poll_writable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Plain(stream) => stream.poll_writable(context),
            Self::Encrypted(stream) => stream.borrow_mut().poll_writable(context),
        }
    }

    /// Whether the TLS handshake, if any, is complete.
    #[must_use]
    pub fn is_open(&self) -> bool {
        match self {
            Self::Plain(_) => true,
            Self::Encrypted(stream) => stream.borrow().is_open(),
        }
    }

    /// As [`Stream::discard_unsent`].
    pub(crate) fn discard_unsent(&self) -> io::Result<()> {
        match self {
            Self::Plain(stream) => stream.discard_unsent(),
            Self::Encrypted(stream) => stream.borrow().socket().discard_unsent(),
        }
    }

    /// The peer's authenticated name, as in [`Encrypted::peer_name`].
    ///
    /// # Errors
    /// `InvalidData` when the name cannot be read.
    pub fn peer_name(&self) -> io::Result<Option<String>> {
        match self {
            Self::Plain(_) => Ok(None),
            Self::Encrypted(stream) => stream.borrow().peer_name(),
        }
    }

    /// Whether another core may serve the connection.
    #[must_use]
    pub fn can_move(&self) -> bool {
        matches!(self, Self::Plain(_))
    }

    /// Deregisters the connection from its core, so that another core can serve it.
    ///
    /// # Errors
    /// Socket errors, and `Unsupported` for an encrypted connection.
    pub fn release(self) -> io::Result<Incoming> {
        match self {
            Self::Plain(stream) => stream.release(),
            Self::Encrypted(_) => Err(io::ErrorKind::Unsupported.into()),
        }
    }
}
