//! Opens TCP or TLS connections to PostgreSQL, either as raw streams or with a SQL client on top.

mod session;
mod tls;

use futures_util::TryFutureExt as _;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, NoTls, SimpleQueryMessage};

use headwater_connector_api::silence::SilenceWatch;
use headwater_macros::boxed;

use crate::settings::KEEPALIVE;
use crate::{Address, Dialect, Error, Result, ServerSettings, probe};

pub(crate) use session::{Rows, Session};

const TLS_REMEDIES: &str = "Name the CA's file in sslrootcert, or accept the risk with \
    sslmode=prefer. These are parameters of a URL, and Debezium's settings begin with \
    \"database.\"";

/// A TCP connection, with or without TLS.
pub trait Transport: AsyncRead + AsyncWrite + Unpin + Send + Sync {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + Sync> Transport for T {}

/// An open transport to a PostgreSQL server, ready for the StartupMessage.
pub type Stream = Box<dyn Transport>;

/// Connects and negotiates TLS as the settings require, for a caller that speaks the protocol
/// itself. It also returns the address that has answered.
///
/// # Errors
/// No address is reachable, or TLS fails.
#[boxed(Send)]
pub async fn open_stream(settings: &ServerSettings) -> Result<(Stream, Address)> {
    settings
        .try_addresses(|it| stream_to(it, settings).map_ok(move |stream| (stream, it.clone())))
        .await
}

/// The watch for the session that has this process id at `address`.
#[must_use]
pub fn silence_watch(settings: &ServerSettings, address: &Address, pid: u32) -> SilenceWatch {
    probe::watch(Dialect::Postgres, (settings, address), pid)
}

/// The first value that the statements return.
pub(crate) async fn number(client: &Client, sql: &str) -> Result<Option<u32>> {
    Ok(client.simple_query(sql).await?.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0)?.parse().ok(),
        _ => None,
    }))
}

/// Connects and authenticates. A spawned task drives the connection until the client is dropped.
///
/// # Errors
/// No address is reachable, or TLS or authentication fails.
#[boxed(Send)]
pub async fn connect(settings: &ServerSettings) -> Result<Client> {
    settings.try_addresses(|address| client_of(address, settings)).await
}

async fn stream_to(address: &Address, settings: &ServerSettings) -> Result<Stream> {
    let socket = TcpStream::connect((address.host.as_str(), address.port)).await?;
    socket.set_nodelay(true)?;
    SockRef::from(&socket).set_tcp_keepalive(
        &TcpKeepalive::new().with_time(KEEPALIVE).with_interval(KEEPALIVE / 3),
    )?;
    let tls = settings.tls.for_addresses(&[socket.peer_addr()?.ip()]);
    let stream = tls::negotiate(socket, &address.host, &tls).await;
    stream.map_err(|error| tls.explain(error, TLS_REMEDIES))
}

pub(crate) async fn client_of(address: &Address, settings: &ServerSettings) -> Result<Client> {
    if settings.user.is_empty() {
        return Err(Error::fatal("no database user is configured"));
    }

    let mut config = Config::new();
    // Disable the driver's own TLS, because `stream_to` negotiates it.
    config
        .ssl_mode(SslMode::Disable)
        .user(&settings.user)
        .application_name(settings.session_name());
    if !settings.database.is_empty() {
        config.dbname(&settings.database);
    }
    if let Some(password) = &settings.password {
        config.password(password.expose());
    }
    if let Some(options) = &settings.options {
        config.options(options);
    }

    let (client, connection) =
        config.connect_raw(stream_to(address, settings).await?, NoTls).await?;
    // Drive the connection in a detached task. If it fails, the client's next call reports the
    // error.
    tokio::spawn(connection);

    if let Some(path) = &settings.search_path {
        let path = Dialect::Postgres.literal(&path.as_str().into());
        client.batch_execute(&format!("SELECT set_config('search_path', {path}, false)")).await?;
    }

    if settings.primary_only {
        let result = client.simple_query("SHOW transaction_read_only").await?;
        if result
            .iter()
            .any(|it| matches!(it, SimpleQueryMessage::Row(row) if row.get(0) == Some("on")))
        {
            return Err(Error::outage("the server is read-only"));
        }
    }

    Ok(client)
}
