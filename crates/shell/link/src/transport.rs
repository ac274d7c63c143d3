//! How the bytes of a connection travel.
//!
//! Every read and write of a connection, opened or accepted, goes through here, so that an encrypted transport is one more
//! kind and nothing else changes. A kind that must see the bytes sends no file in the kernel: it reads the range and encrypts
//! it.

use std::cell::RefCell;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::task::{Context, Poll};

use headwater_runtime::{DiskFile, Incoming, Stream};

/// The most of a file that is read at a time in order to be encrypted.
const FILE_CHUNK_BYTES: usize = 48 * 1024;

/// The most that one record of TLS has.
const RECORD_BYTES: usize = 16 * 1024;

thread_local! {
    /// What is read of files on this core, on its way to be encrypted.
    static FILE_CHUNK: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// A socket whose bytes are encrypted.
pub trait Encrypted {
    /// Reads what is there; 0 once the peer has closed the connection. `WouldBlock` when nothing is there.
    fn try_read(&mut self, buffer: &mut [u8]) -> io::Result<usize>;
    /// Writes a prefix. `WouldBlock` when it does not fit; then the next call begins with the same bytes, which may be
    /// encrypted by then.
    fn try_write(&mut self, bytes: &[u8]) -> io::Result<usize>;
    /// Goes on with a write that did not fit. Gives how many bytes it was of, and 0 when there is none.
    fn try_finish(&mut self) -> io::Result<usize>;
    /// Waits until a read would not wait.
    fn poll_readable(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>>;
    /// Waits until a write would not wait.
    fn poll_writable(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>>;
    /// Whether both sides have agreed on keys.
    fn is_open(&self) -> bool;
    /// The name in the peer's certificate, if it has shown one.
    ///
    /// # Errors
    /// `InvalidData` when the name cannot be read.
    fn peer_name(&self) -> io::Result<Option<String>>;
}

pub enum Transport {
    /// As they are (`PLAINTEXT`).
    Plain(Stream),
    /// Encrypted (`SSL`). It stays on its core.
    Encrypted(RefCell<Box<dyn Encrypted>>),
}

impl Transport {
    /// Reads what is there.
    ///
    /// # Errors
    /// `WouldBlock` when nothing is there.
    #[inline]
    pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(stream) => stream.try_read(buffer),
            Self::Encrypted(stream) => stream.borrow_mut().try_read(buffer),
        }
    }

    /// Appends what is there to `buffer`, at most `limit` bytes.
    ///
    /// # Errors
    /// `WouldBlock` when nothing is there.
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

    /// Writes a prefix of the concatenated parts. `more` says that more follows at once.
    ///
    /// # Errors
    /// `WouldBlock` when nothing fits.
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

    /// Waits for bytes and appends them to `buffer`, at most `limit`; 0 once the peer has closed the connection.
    ///
    /// # Errors
    /// The socket's, and those of a handshake.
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
    /// The socket's, and `WriteZero` for more than TLS keeps while keys are agreed on.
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

    /// Sends a prefix of `len` bytes of the file from `offset` on; the bytes of a plain transport stay in the kernel.
    ///
    /// # Errors
    /// `WouldBlock` when nothing fits.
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

    /// Waits until a read would not wait. One waker is kept.
    #[inline]
    pub fn poll_readable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Plain(stream) => stream.poll_readable(context),
            Self::Encrypted(stream) => stream.borrow_mut().poll_readable(context),
        }
    }

    /// Waits until a write would not wait. One waker is kept.
    #[inline]
    pub fn poll_writable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Plain(stream) => stream.poll_writable(context),
            Self::Encrypted(stream) => stream.borrow_mut().poll_writable(context),
        }
    }

    /// Whether nothing has to be agreed on before bytes can travel.
    #[must_use]
    pub fn is_open(&self) -> bool {
        match self {
            Self::Plain(_) => true,
            Self::Encrypted(stream) => stream.borrow().is_open(),
        }
    }

    /// The name that the peer has proved, as in [`Encrypted::peer_name`].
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

    /// Takes the connection off its core, so that another may serve it.
    ///
    /// # Errors
    /// The socket's, and `Unsupported` for a connection that cannot move.
    pub fn release(self) -> io::Result<Incoming> {
        match self {
            Self::Plain(stream) => stream.release(),
            Self::Encrypted(_) => Err(io::ErrorKind::Unsupported.into()),
        }
    }
}
