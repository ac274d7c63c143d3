//! Writes responses to the transport: buffers, and log file ranges, which a plaintext transport
//! sends without copying.

use std::io::{self, IoSlice};
use std::task::{Context, Poll};

use headwater_link::Transport;

use super::meter::Meter;
use super::output::{NextWrite, Output};

/// Writes as much as the transport accepts. Returns whether anything was written.
///
/// # Errors
/// Transport errors, and read errors in a file range.
pub(super) fn write(
    output: &mut Output,
    transport: &Transport,
    meter: &Meter,
    cx: &mut Context<'_>,
) -> io::Result<bool> {
    let mut wrote = false;
    while let Some((front, more)) = output.front() {
        let result = match front {
            NextWrite::Bytes(bytes) => transport.try_write_vectored(&[IoSlice::new(bytes)], more),
            NextWrite::File(file, position, len) => transport.try_send_file(&**file, position, len),
        };

        match result {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(n) => {
                output.advance(n as u64);
                meter.wrote(n);
                wrote = true;
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                match transport.poll_writable(cx) {
                    Poll::Ready(ready) => ready?,
                    Poll::Pending => break,
                }
            }
            Err(error) => {
                if output.is_at_file() && !is_of_socket(&error) {
                    // Close the connection, because a partly sent response cannot be replaced by an
                    // error. The client's retry gets a proper response.
                    tracing::error!(
                        %error, "cannot send records from a segment file; closing the connection"
                    );
                }
                return Err(error);
            }
        }
    }

    Ok(wrote)
}

/// Whether an error means that the peer has disconnected.
fn is_of_socket(error: &io::Error) -> bool {
    use io::ErrorKind::{
        BrokenPipe, ConnectionAborted, ConnectionReset, NotConnected, TimedOut, WriteZero,
    };
    matches!(
        error.kind(),
        BrokenPipe | ConnectionAborted | ConnectionReset | NotConnected | TimedOut | WriteZero
    )
}
