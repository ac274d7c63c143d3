//! Reads and writes the frames of a connection. A frame's length is checked before it is buffered.

use std::io;
use std::time::Duration;

use bytes::{Buf as _, BytesMut};
use headwater_postgres_port::{Column, Error, Format, Result, state};
use pgwire::messages::data::{FieldDescription, RowDescription};
use pgwire::messages::response::{CommandComplete, ErrorResponse, NoticeResponse};
use pgwire::messages::{DecodeContext, Message, PgWireFrontendMessage, ProtocolVersion};
use tokio::io::{
    AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, ReadHalf, WriteHalf,
};
use tokio::time::timeout;

/// The largest message of a client that has logged in.
pub(super) const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// Output beyond this size is sent without waiting for the end of a statement.
const FLUSH_BYTES: usize = 64 << 10;
const READ_BYTES: usize = 8 << 10;
/// How long a closing connection tries to deliver its last message.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_NOTICE_BYTES: usize = 16 << 10;
const LENGTH_BYTES: usize = size_of::<u32>();

pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

pub(super) fn violation(message: impl Into<String>) -> Error {
    Error::new(state::PROTOCOL_VIOLATION, message)
}

pub(super) fn split(stream: Box<dyn Stream>, write_timeout: Duration) -> (Reader, Writer) {
    let (input, output) = tokio::io::split(stream);
    let reader = Reader { input, buffer: BytesMut::new(), is_closed: false };
    (reader, Writer { output, buffer: BytesMut::new(), write_timeout, is_broken: false })
}

pub(super) struct Reader {
    input: ReadHalf<Box<dyn Stream>>,
    buffer: BytesMut,
    is_closed: bool,
}

impl Reader {
    async fn read_more(&mut self) {
        self.buffer.reserve(READ_BYTES);
        self.is_closed = !matches!(self.input.read_buf(&mut self.buffer).await, Ok(1..));
    }

    /// The next frame, with its type and length; `None` when the client has left.
    pub(super) async fn frame(&mut self, max_bytes: usize) -> Result<Option<BytesMut>> {
        loop {
            if let Some(mut length) = self.buffer.get(1..=LENGTH_BYTES) {
                let length = length.get_u32() as usize;
                if length < LENGTH_BYTES {
                    return Err(violation("A message has an invalid length."));
                } else if length > max_bytes {
                    let message =
                        format!("A message has {length} bytes; the limit is {max_bytes}.");
                    return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
                } else if self.buffer.len() > length {
                    return Ok(Some(self.buffer.split_to(1 + length)));
                }
            }
            if self.is_closed {
                return Ok(None);
            }
            self.read_more().await;
        }
    }

    /// Completes when the client has left. It buffers what arrives meanwhile, up to a limit.
    pub(super) async fn until_closed(&mut self) {
        while !self.is_closed {
            if self.buffer.len() > MAX_MESSAGE_BYTES {
                std::future::pending::<()>().await;
            }
            self.read_more().await;
        }
    }

    /// Discards input for a moment. Closing with unread input would reset the connection, and the
    /// client would lose the last message.
    pub(super) async fn linger(&mut self) {
        let _ =
            timeout(CLOSE_TIMEOUT, tokio::io::copy(&mut self.input, &mut tokio::io::sink())).await;
    }
}

/// Whether the name and the SQL of a Query or Parse frame are UTF-8. `pgwire` would replace invalid
/// bytes, and so run another statement.
pub(super) fn has_valid_text(frame: &[u8]) -> bool {
    let count = match frame[0] {
        b'Q' => 1,
        b'P' => 2,
        _ => 0,
    };
    let mut texts = frame[1 + LENGTH_BYTES..].split_inclusive(|byte| *byte == 0);
    (0..count)
        .all(|_| texts.next().is_some_and(|it| it.ends_with(&[0]) && str::from_utf8(it).is_ok()))
}

pub(super) fn decode(mut frame: BytesMut) -> Result<PgWireFrontendMessage> {
    let mut context = DecodeContext::new(ProtocolVersion::PROTOCOL3_0);
    (context.awaiting_frontend_ssl, context.awaiting_frontend_startup) = (false, false);
    let message = PgWireFrontendMessage::decode(&mut frame, &context);
    let message = message.map_err(|error| violation(format!("A message is invalid: {error}")))?;
    message.ok_or_else(|| violation("A message is incomplete."))
}

/// Buffers whole messages, so that a statement can be cancelled at any point.
pub(super) struct Writer {
    output: WriteHalf<Box<dyn Stream>>,
    buffer: BytesMut,
    write_timeout: Duration,
    /// Whether the connection can no longer be used.
    pub is_broken: bool,
}

fn fields(severity: &str, state: &str, message: &str) -> Vec<(u8, String)> {
    let message = message[..message.floor_char_boundary(MAX_NOTICE_BYTES)].replace('\0', " ");
    vec![(b'S', severity.into()), (b'V', severity.into()), (b'C', state.into()), (b'M', message)]
}

impl Writer {
    pub(super) fn send(&mut self, message: &impl Message) {
        let start = self.buffer.len();
        if let Err(error) = message.encode(&mut self.buffer) {
            tracing::warn!(%error, "cannot encode a message for a PostgreSQL client");
            self.buffer.truncate(start);
            self.is_broken = true;
        }
    }

    /// Sends a CopyData, for which `pgwire` would need a buffer of its own for each row.
    pub(super) fn send_copy_data(&mut self, data: &[u8]) {
        let Ok(length) = i32::try_from(LENGTH_BYTES + data.len()) else {
            self.is_broken = true;
            return;
        };
        for part in [&b"d"[..], &length.to_be_bytes(), data] {
            self.buffer.extend_from_slice(part);
        }
    }

    pub(super) fn error(&mut self, error: &Error) {
        self.send(&ErrorResponse::new(fields("ERROR", error.state, &error.message)));
    }

    pub(super) fn notice(&mut self, severity: &str, state: &str, message: &str) {
        self.send(&NoticeResponse::new(fields(severity, state, message)));
    }

    pub(super) fn complete(&mut self, tag: impl Into<String>) {
        self.send(&CommandComplete::new(tag.into()));
    }

    pub(super) fn describe_rows(&mut self, columns: &[Column], formats: &[Format]) {
        let field = |(Column { name, ty, modifier, .. }, format): (&Column, &Format)| {
            let name = name.replace('\0', " ");
            FieldDescription::new(name, 0, 0, ty.0, ty.length(), *modifier, *format as i16)
        };
        self.send(&RowDescription::new(columns.iter().zip(formats).map(field).collect()));
    }

    pub(super) async fn flush_if_full(&mut self) -> Result<()> {
        if self.buffer.len() < FLUSH_BYTES { Ok(()) } else { self.flush().await }
    }

    pub(super) async fn flush(&mut self) -> Result<()> {
        self.is_broken = self.is_broken || self.write_buffer().await.is_err();
        if self.is_broken { Err(violation("The client does not read.")) } else { Ok(()) }
    }

    async fn write_buffer(&mut self) -> io::Result<()> {
        while !self.buffer.is_empty() {
            if timeout(self.write_timeout, self.output.write_buf(&mut self.buffer)).await?? == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
        }
        timeout(self.write_timeout, self.output.flush()).await?
    }

    /// Tells the client why its connection ends.
    pub(super) async fn close(&mut self, error: &Error) {
        self.send(&ErrorResponse::new(fields("FATAL", error.state, &error.message)));
        let close = async {
            if self.flush().await.is_ok() {
                let _ = self.output.shutdown().await;
            }
        };
        let _ = timeout(CLOSE_TIMEOUT, close).await;
    }
}
