//! A connection that uses the simple query protocol, the only one that a replication connection
//! accepts.
//!
//! Snapshots and the replication stream both deliver values as text under the same session
//! settings, so one parser serves both.

use std::io;
use std::str::FromStr;

use bytes::{Buf as _, Bytes, BytesMut};
use futures_util::FutureExt as _;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::silence::{SilenceWatch, Wait};
use headwater_database::postgres::{Stream, open_stream, silence_watch};
use headwater_database::{Error, Password, ServerSettings};
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::frontend;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::{Instant, timeout, timeout_at};

use super::reader::{Reader, malformed};
use super::{Cell, data_row};

const READ_BYTES: usize = 256 << 10;
/// The maximum size of a protocol message, which is PostgreSQL's own limit.
const MAX_MESSAGE_BYTES: usize = 1 << 30;
const OLDEST_VERSION: u32 = 12;

/// The session settings of each connection, which override the role's and the database's defaults.
/// The value parsers depend on these output formats.
const SESSION: [(&str, &str); 10] = [
    ("client_encoding", "UTF8"),
    ("DateStyle", "ISO"),
    ("IntervalStyle", "postgres"),
    ("TimeZone", "UTC"),
    ("extra_float_digits", "3"),
    ("bytea_output", "hex"),
    ("standard_conforming_strings", "on"),
    // Make a query fail if row-level security would filter it, because the replication stream has
    // all rows.
    ("row_security", "off"),
    ("statement_timeout", "0"),
    ("idle_in_transaction_session_timeout", "0"),
];

/// PgBouncer refuses the settings of a session with these words, and a code that it uses for all
/// its errors. PostgreSQL itself says "unrecognized configuration parameter".
fn naming_pooler(error: ConnectError) -> ConnectError {
    if !error.message().contains("unsupported startup parameter") {
        return error;
    }
    ConnectError::config(format!(
        "The address is that of a connection pooler such as PgBouncer, and change capture needs \
         sessions of its own. Use the host and port of PostgreSQL itself, which hosted databases \
         call the direct connection. The pooler said: {error}"
    ))
}

/// A message from the server.
pub struct Frame {
    pub tag: u8,
    pub body: Bytes,
}

impl Frame {
    pub const DATA_ROW: u8 = b'D';
    pub const ROW_DESCRIPTION: u8 = b'T';
    pub const READY_FOR_QUERY: u8 = b'Z';
    const ERROR_RESPONSE: u8 = b'E';
    const AUTHENTICATION: u8 = b'R';
    const PARAMETER_STATUS: u8 = b'S';
    const BACKEND_KEY_DATA: u8 = b'K';

    /// Turns an ErrorResponse into an error.
    pub fn checked(self) -> Result<Self> {
        if self.tag != Self::ERROR_RESPONSE {
            return Ok(self);
        }
        let field = |code: u8| {
            let found =
                self.body.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(&[code]));
            String::from_utf8_lossy(found.unwrap_or_default())
        };
        Err(Error::from_sqlstate(&field(b'C'), &field(b'M')).into())
    }
}

/// A row of a small query result, with each column as text; `None` is NULL.
#[derive(Debug)]
pub struct Row(Vec<Option<String>>);

impl Row {
    pub fn optional(&self, index: usize) -> Option<&str> {
        self.0.get(index)?.as_deref()
    }

    /// A column's text; empty for NULL.
    pub fn text(&self, index: usize) -> &str {
        self.optional(index).unwrap_or_default()
    }

    pub fn flag(&self, index: usize) -> bool {
        self.text(index) == "t"
    }

    pub fn parse<T: FromStr>(&self, index: usize) -> Result<T> {
        self.text(index).parse().map_err(|_| malformed())
    }

    pub fn cell(&self, index: usize) -> Cell<'_> {
        self.optional(index).map_or(Cell::Null, Cell::Text)
    }

    pub fn cells(&self) -> Vec<Cell<'_>> {
        (0..self.0.len()).map(|index| self.cell(index)).collect()
    }
}

pub struct Connection {
    stream: Stream,
    input: BytesMut,
    major_version: u32,
    pid: u32,
    watch: SilenceWatch,
    /// The calls of [`Self::receive`] since the last bytes.
    wait: Wait,
}

impl Connection {
    /// Connects and authenticates. With `is_replication`, the connection accepts replication
    /// commands as well as SQL.
    pub async fn open(server: &ServerSettings, is_replication: bool) -> Result<Self> {
        let (stream, address) = open_stream(server).await?;
        let mut connection = Self {
            stream,
            input: BytesMut::new(),
            major_version: 0,
            pid: 0,
            watch: silence_watch(server, &address, 0),
            wait: Wait::default(),
        };
        let started =
            timeout(server.connect_timeout, connection.start_session(server, is_replication)).await;
        started
            .map_err(|_| {
                ConnectError::retriable("PostgreSQL did not complete the authentication in time.")
            })?
            .map_err(naming_pooler)?;
        connection.watch = silence_watch(server, &address, connection.pid);

        if connection.major_version >= 17 {
            connection.query("SET transaction_timeout = 0").await?;
        }
        match connection.major_version {
            OLDEST_VERSION.. => Ok(connection),
            version => Err(ConnectError::fatal(format!(
                "PostgreSQL {version} is not supported. The connector needs version \
                 {OLDEST_VERSION} or later."
            ))),
        }
    }

    pub fn major_version(&self) -> u32 {
        self.major_version
    }

    /// The process id of the session.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    async fn start_session(&mut self, server: &ServerSettings, is_replication: bool) -> Result<()> {
        let mut parameters = vec![("user", server.user.as_str()), ("database", &server.database)];
        let name = server.session_name();
        parameters.push(("application_name", &name));
        parameters.extend(SESSION);
        parameters.extend(is_replication.then_some(("replication", "database")));
        self.send(|output| frontend::startup_message(parameters, output)).await?;
        self.authenticate(server).await?;
        loop {
            let frame = self.next().await?.checked()?;
            let mut reader = Reader::new(&frame.body);
            match frame.tag {
                Frame::READY_FOR_QUERY => return Ok(()),
                Frame::BACKEND_KEY_DATA => self.pid = reader.u32()?,
                Frame::PARAMETER_STATUS if reader.c_string()? == "server_version" => {
                    let major = reader.c_string()?.split(|c: char| !c.is_ascii_digit()).next();
                    self.major_version =
                        major.and_then(|digits| digits.parse().ok()).unwrap_or_default();
                }
                _ => {}
            }
        }
    }

    async fn authenticate(&mut self, server: &ServerSettings) -> Result<()> {
        const OK: u32 = 0;
        const CLEARTEXT: u32 = 3;
        const MD5: u32 = 5;
        const SASL: u32 = 10;

        let (method, data) = self.authentication_message().await?;
        match (method, server.password.as_ref().map(Password::expose).map(str::as_bytes)) {
            (OK, _) => return Ok(()),
            (CLEARTEXT, Some(password)) => {
                self.send(|output| frontend::password_message(password, output)).await?;
            }
            (MD5, Some(password)) => {
                let salt = data[..].try_into().map_err(|_| malformed())?;
                let hash = md5_hash(server.user.as_bytes(), password, salt);
                self.send(|output| frontend::password_message(hash.as_bytes(), output)).await?;
            }
            (SASL, Some(password)) => self.scram(password).await?,
            (CLEARTEXT | MD5 | SASL, None) => {
                return Err(ConnectError::fatal(
                    "PostgreSQL requires a password: set database.password.",
                ));
            }
            _ => {
                return Err(ConnectError::fatal(
                    "PostgreSQL requires an authentication method other than scram-sha-256, md5, \
                     password or cert.",
                ));
            }
        }

        if self.authentication_message().await?.0 == OK { Ok(()) } else { Err(malformed()) }
    }

    async fn scram(&mut self, password: &[u8]) -> Result<()> {
        let failed = |error: io::Error| {
            ConnectError::fatal(format!("SCRAM authentication failed: {error}")).with_source(error)
        };
        let mut scram = ScramSha256::new(password, ChannelBinding::unsupported());
        self.send(|output| frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), output))
            .await?;
        scram.update(&self.authentication_message().await?.1).map_err(failed)?;
        self.send(|output| frontend::sasl_response(scram.message(), output)).await?;
        scram.finish(&self.authentication_message().await?.1).map_err(failed)
    }

    async fn authentication_message(&mut self) -> Result<(u32, Bytes)> {
        let Frame { tag, mut body } = self.next().await?.checked()?;
        let method = body.try_get_u32().ok().filter(|_| tag == Frame::AUTHENTICATION);
        Ok((method.ok_or_else(malformed)?, body))
    }

    pub(super) async fn send(
        &mut self,
        write: impl FnOnce(&mut BytesMut) -> io::Result<()>,
    ) -> Result<()> {
        let mut output = BytesMut::new();
        write(&mut output).map_err(|error| {
            ConnectError::fatal(format!("Cannot send a request: {error}")).with_source(error)
        })?;
        let sending = async {
            self.stream.write_all(&output).await?;
            self.stream.flush().await
        };
        self.watch.answer_to(output.len(), sending).await?.map_err(lost)
    }

    /// Sends statements, whose result the caller reads.
    pub async fn send_query(&mut self, sql: &str) -> Result<()> {
        self.send(|output| frontend::query(sql, output)).await
    }

    /// Runs statements and returns all their rows. The connection remains usable after an error
    /// that is not retriable.
    pub async fn query(&mut self, sql: &str) -> Result<Vec<Row>> {
        self.send_query(sql).await?;
        let mut rows = Vec::new();
        let mut failure = None;
        loop {
            match self.next().await.map(Frame::checked) {
                Err(lost) => return Err(failure.unwrap_or(lost)),
                Ok(Err(error)) => failure = Some(error),
                Ok(Ok(Frame { tag: Frame::READY_FOR_QUERY, .. })) => {
                    return failure.map_or(Ok(rows), Err);
                }
                Ok(Ok(Frame { tag: Frame::DATA_ROW, body })) => {
                    let cells = data_row(&body)?.into_iter();
                    rows.push(Row(cells.map(|cell| cell.text().map(str::to_owned)).collect()));
                }
                Ok(Ok(_)) => {}
            }
        }
    }

    /// Runs a query that always returns a row, and returns that row.
    pub async fn query_one(&mut self, sql: &str) -> Result<Row> {
        self.query(sql).await?.pop().ok_or_else(malformed)
    }

    /// The next message, if all of it has been received.
    pub fn buffered(&mut self) -> Result<Option<Frame>> {
        let Some(&[tag, ref length @ ..]) = self.input.first_chunk::<5>() else { return Ok(None) };
        let length = u32::from_be_bytes(*length) as usize;
        if !(4..=MAX_MESSAGE_BYTES).contains(&length) {
            return Err(malformed());
        }
        if self.input.len() <= length {
            return Ok(None);
        }
        self.input.advance(5);
        let body = self.input.split_to(length - 4).freeze();
        if length > READ_BYTES {
            // Reallocate the input buffer, which would otherwise keep the size of the largest row.
            self.input = BytesMut::from(&self.input[..]);
        }
        Ok(Some(Frame { tag, body }))
    }

    pub(super) async fn next(&mut self) -> Result<Frame> {
        loop {
            match self.buffered()? {
                Some(frame) => return Ok(frame),
                None => self.read().await?,
            }
        }
    }

    /// Receives more bytes, and returns whether there were any. Without a deadline it takes only
    /// those that have arrived. The server must owe an answer, because a long series of calls
    /// without one is silence.
    pub async fn receive(&mut self, deadline: Option<Instant>) -> Result<bool> {
        let step = deadline.map(|it| it.saturating_duration_since(Instant::now()));
        let outcome = match deadline {
            Some(deadline) => timeout_at(deadline, self.read()).await.ok(),
            None => self.read().now_or_never(),
        };

        if let (None, Some(step)) = (&outcome, step) {
            self.watch.extend(&mut self.wait, step).await?;
        }
        Ok(outcome.transpose()?.is_some())
    }

    async fn read(&mut self) -> Result<()> {
        if self.input.capacity() - self.input.len() < READ_BYTES / 4 {
            self.input.reserve(READ_BYTES);
        }
        let count = self.watch.answer(self.stream.read_buf(&mut self.input)).await?;
        self.wait = Wait::default();
        match count.map_err(lost)? {
            0 => Err(ConnectError::retriable("PostgreSQL closed the connection.")),
            _ => Ok(()),
        }
    }

    pub async fn close(&mut self) {
        let terminate = |output: &mut BytesMut| {
            frontend::terminate(output);
            Ok(())
        };
        // Ignore a failure to send Terminate, which a broken connection does not need.
        let _ = self.send(terminate).await;
    }
}

fn lost(error: io::Error) -> ConnectError {
    Error::from(error).context("The connection to PostgreSQL failed").into()
}
