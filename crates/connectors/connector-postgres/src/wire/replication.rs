//! The streaming replication protocol: log data and keepalives from the server, status updates to
//! it.

use bytes::{BufMut as _, Bytes, BytesMut};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::now_us;
use tokio::time::Instant;

use super::reader::{Reader, malformed};
use super::{Connection, EPOCH_US, Frame, Lsn, identifier};

const COPY_BOTH_RESPONSE: u8 = b'W';
const COPY_DATA: u8 = b'd';
const COPY_DONE: u8 = b'c';
const COMMAND_COMPLETE: u8 = b'C';

pub enum ReplicationMessage {
    /// A message from PostgreSQL's logical decoding output plugin.
    Data { lsn: Lsn, payload: Bytes },
    /// Every transaction that committed before `lsn` has been sent.
    Keepalive { lsn: Lsn, wants_reply: bool },
}

/// A PostgreSQL replication connection that is streaming, which uses the protocol's CopyBoth mode.
pub struct Replication(Connection);

impl Replication {
    /// Requests the transactions that commit at or after `start`.
    pub async fn start(
        mut connection: Connection,
        slot: &str,
        start: Lsn,
        options: &[(&str, String)],
    ) -> Result<Self> {
        // Quote option values by only doubling single quotes, because replication commands have no
        // `E'…'` syntax.
        let option = |(name, value): &(&str, String)| {
            format!("{} '{}'", identifier(name), value.replace('\'', "''"))
        };
        let options = options.iter().map(option).collect::<Vec<_>>().join(", ");
        let command =
            format!("START_REPLICATION SLOT {} LOGICAL {start} ({options})", identifier(slot));
        connection.send_query(&command).await?;
        while connection.next().await?.checked()?.tag != COPY_BOTH_RESPONSE {}
        Ok(Self(connection))
    }

    /// The process id of the WAL sender.
    pub fn pid(&self) -> u32 {
        self.0.pid()
    }

    /// The next message, if all of it has been received.
    pub fn buffered(&mut self) -> Result<Option<ReplicationMessage>> {
        while let Some(frame) = self.0.buffered()? {
            let Frame { tag, body } = frame.checked()?;
            match tag {
                COPY_DATA => return parse(&body).map(Some),
                COPY_DONE | COMMAND_COMPLETE => {
                    return Err(ConnectError::retriable(
                        "PostgreSQL ended the replication stream.",
                    ));
                }
                _ => {}
            }
        }
        Ok(None)
    }

    /// Receives more bytes of the replication stream, and returns whether there were any. See
    /// [`Connection::receive`].
    pub async fn receive(&mut self, deadline: Option<Instant>) -> Result<bool> {
        self.0.receive(deadline).await
    }

    /// Reports how far the log was received, and lets the server discard it before `confirmed`.
    /// With `wants_reply`, the server answers with a keepalive.
    pub async fn send_status(
        &mut self,
        received: Lsn,
        confirmed: Lsn,
        wants_reply: bool,
    ) -> Result<()> {
        const LENGTH: u32 = 38;
        let write = |output: &mut BytesMut| {
            output.put_u8(COPY_DATA);
            output.put_u32(LENGTH);
            output.put_u8(b'r');
            // Send `received` as the standby status update's written LSN, and `confirmed` as both
            // its flushed and applied LSNs.
            [received, confirmed, confirmed].iter().for_each(|lsn| output.put_u64(lsn.0));
            output.put_i64(now_us() - EPOCH_US);
            output.put_u8(wants_reply.into());
            Ok(())
        };
        self.0.send(write).await
    }

    pub async fn close(&mut self) {
        self.0.close().await;
    }
}

fn parse(body: &Bytes) -> Result<ReplicationMessage> {
    let mut reader = Reader::new(body);
    match (reader.u8()?, reader.lsn()?) {
        (b'w', lsn) => {
            let (_end_of_log, _sent) = (reader.lsn()?, reader.time_us()?);
            Ok(ReplicationMessage::Data { lsn, payload: body.slice_ref(reader.rest()) })
        }
        (b'k', lsn) => {
            let _sent = reader.time_us()?;
            Ok(ReplicationMessage::Keepalive { lsn, wants_reply: reader.u8()? != 0 })
        }
        _ => Err(malformed()),
    }
}
