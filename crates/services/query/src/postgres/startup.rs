//! The start of a connection: TLS, the startup message and the password.
//!
//! The password is sent as it is, because the server signs in to a broker with it. So it is
//! requested only over TLS or loopback.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, TcpStream};
use std::sync::Arc;

use axum::http::StatusCode;
use bytes::Buf as _;
use headwater_host::{Context, Login};
use headwater_postgres_port::{Error, Result, Settings, state};
use headwater_sql::SearchPath;
use pgwire::messages::startup::{Authentication, NegotiateProtocolVersion};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::socket::Socket;
use super::wire::{self, Reader, Stream, Writer, violation};

/// As in PostgreSQL.
const MAX_STARTUP_BYTES: usize = 10_000;
/// Enough for a token with many groups.
const MAX_PASSWORD_BYTES: usize = 32 << 10;
const CANCEL_REQUEST: u32 = 80_877_102;
const SSL_REQUEST: u32 = 80_877_103;
const GSS_REQUEST: u32 = 80_877_104;
const PROTOCOL_3_0: u32 = 3 << 16;
const ALPN_PROTOCOL: &str = "postgresql";

pub(super) enum Opening {
    Session(Box<Client>),
    /// A request to cancel the statement of the session with this process id and secret.
    Cancel((i32, i32)),
    Refused,
}

/// A connection whose user has logged in.
pub(super) struct Client {
    pub reader: Reader,
    pub writer: Writer,
    pub login: Login,
    pub identity: Identity,
    pub settings: Settings,
}

/// What `current_user` and `current_database()` give.
pub(super) struct Identity {
    pub user: String,
    pub database: String,
}

/// Reads a message without a type, and nothing after it, so that no plain text passes for TLS.
/// Returns its code and the rest.
async fn read_packet(stream: &mut Box<dyn Stream>) -> io::Result<(u32, Vec<u8>)> {
    const HEADER_BYTES: usize = 2 * size_of::<u32>();
    let length = stream.read_u32().await? as usize;
    if !(HEADER_BYTES..=MAX_STARTUP_BYTES).contains(&length) {
        return Err(io::Error::other("the startup message has an invalid length"));
    }

    let code = stream.read_u32().await?;
    let mut body = vec![0; length - HEADER_BYTES];
    stream.read_exact(&mut body).await.map(|_| (code, body))
}

pub(super) async fn open(context: &Context, stream: &Arc<TcpStream>) -> io::Result<Opening> {
    stream.set_nodelay(true)?;
    let address = stream.peer_addr()?.ip().to_canonical();
    let mut stream: Box<dyn Stream> = Box::new(Socket::new(stream)?);
    let (mut is_encrypted, mut requests) = (false, Vec::new());

    let (version, body) = loop {
        let (code, body) = read_packet(&mut stream).await?;
        if code == CANCEL_REQUEST && body.len() == 2 * size_of::<i32>() {
            let mut key = &body[..];
            return Ok(Opening::Cancel((key.get_i32(), key.get_i32())));
        } else if ![SSL_REQUEST, GSS_REQUEST].contains(&code) || requests.contains(&code) {
            break (code, body);
        }

        requests.push(code);
        let acceptor = context.tls_acceptor(ALPN_PROTOCOL).filter(|_| code == SSL_REQUEST);
        stream.write_all(if acceptor.is_some() { b"S" } else { b"N" }).await?;
        stream.flush().await?;
        if let Some(acceptor) = acceptor {
            (stream, is_encrypted) = (Box::new(acceptor.accept(stream).await?), true);
        }
    };

    let write_timeout = context.settings().millis("postgresql.max.idle.ms");
    let (mut reader, mut writer) = wire::split(stream, write_timeout);
    let outcome = async {
        let mut parameters = negotiate(version, &body, &mut writer)?;
        let user = parameters.remove("user").ok_or_else(|| refusal("No user name was given."))?;
        let database = parameters.remove("database").filter(|it| !it.is_empty()).unwrap_or(user);
        if !may_continue(context, address, is_encrypted) {
            return Err(refusal(
                "A connection from another machine needs TLS. Connect with sslmode=verify-full to \
                 a server that has headwater.services.ssl.keystore.location.",
            ));
        }

        let login = log_in(context, address, user, (&mut reader, &mut writer)).await?;
        let user = if login.caller.is_authenticated() { login.caller.name() } else { user };
        let identity = Identity { user: user.to_owned(), database: database.to_owned() };
        let mut settings = initial_settings(&parameters)?;

        let search_path = context.settings().value("search.path").to_string();
        if !search_path.is_empty() && settings.search_path() == SearchPath::default() {
            settings.set_initial("search_path", &search_path)?;
        }
        Ok((login, identity, settings))
    };

    match outcome.await {
        Ok((login, identity, settings)) => {
            let client = Client { reader, writer, login, identity, settings };
            Ok(Opening::Session(Box::new(client)))
        }
        Err(error) => {
            writer.close(&error).await;
            Ok(Opening::Refused)
        }
    }
}

fn refusal(message: &str) -> Error {
    Error::new(state::INVALID_AUTHORIZATION_SPECIFICATION, message)
}

/// Plain text from another machine is accepted only where the services have neither users nor TLS.
fn may_continue(context: &Context, address: IpAddr, is_encrypted: bool) -> bool {
    is_encrypted || address.is_loopback() || !context.authenticates() && context.scheme() == "http"
}

/// Parses the startup message, and tells a client with a newer protocol to use 3.0.
fn negotiate<'a>(
    version: u32,
    body: &'a [u8],
    writer: &mut Writer,
) -> Result<BTreeMap<&'a str, &'a str>> {
    if version >> 16 != PROTOCOL_3_0 >> 16 {
        return Err(Error::unsupported("this version of the protocol"));
    }
    let text = str::from_utf8(body).ok().and_then(|text| text.strip_suffix('\0'));
    let text = text.ok_or_else(|| violation("The startup message is invalid."))?;

    let mut words = text.split_terminator('\0');
    let mut parameters = BTreeMap::from_iter(std::iter::from_fn(|| words.next().zip(words.next())));
    let extensions = parameters.extract_if(.., |name, _| name.starts_with("_pq_."));
    let extensions = Vec::from_iter(extensions.map(|(name, _)| name.to_owned()));
    if version != PROTOCOL_3_0 || !extensions.is_empty() {
        writer.send(&NegotiateProtocolVersion::new(PROTOCOL_3_0.cast_signed(), extensions));
    }
    Ok(parameters)
}

async fn log_in(
    context: &Context,
    address: IpAddr,
    user: &str,
    (reader, writer): (&mut Reader, &mut Writer),
) -> Result<Login> {
    let mut password = String::new();
    if context.authenticates() {
        writer.send(&Authentication::CleartextPassword);
        writer.flush().await?;
        let frame = reader.frame(MAX_PASSWORD_BYTES).await?.unwrap_or_default();
        let [b'p', _, _, _, _, text @ .., 0] = &frame[..] else {
            return Err(violation("A password was expected."));
        };
        password = String::from_utf8_lossy(text).into_owned();
    }

    context.log_in(address, user, &password).await.map_err(|error| match error.status {
        StatusCode::UNAUTHORIZED => Error::new(state::INVALID_PASSWORD, error.message),
        _ => Error::new(state::CANNOT_CONNECT_NOW, error.message),
    })
}

/// Splits `options` at the spaces that no backslash escapes, except for those after `-c`.
fn split_options(options: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut letters = options.chars();
    while let Some(letter) = letters.next() {
        let word = words.last_mut().expect("there is always a word");
        match letter {
            ' ' if word == "-c" => {}
            ' ' => words.push(String::new()),
            '\\' => word.extend(letters.next()),
            _ => word.push(letter),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

fn initial_settings(parameters: &BTreeMap<&str, &str>) -> Result<Settings> {
    let mut settings = Settings::default();
    for (&name, &value) in parameters {
        match name {
            "replication" => return Err(Error::unsupported("replication")),
            "options" => {
                for option in split_options(value) {
                    let option = option.strip_prefix("-c").or(option.strip_prefix("--"));
                    let (name, value) = option
                        .and_then(|it| it.split_once('='))
                        .ok_or_else(|| Error::unsupported("other options than -c NAME=VALUE"))?;
                    settings.set_initial(&name.replace('-', "_"), value)?;
                }
            }
            _ => settings.set_initial(name, value)?,
        }
    }
    Ok(settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_have_all_forms_of_libpq() {
        let value_with = |options| {
            let settings = initial_settings(&BTreeMap::from([("options", options)]))?;
            settings.get("application_name").map(|(_, value)| value.to_owned())
        };
        for options in [
            r"-c application_name=a\ b",
            r"-capplication_name=a\ b",
            r"--application-name=a\ b",
            r" -c statement_timeout=5  -c  application_name=a\ b ",
        ] {
            assert_eq!(value_with(options).as_deref(), Ok("a b"), "{options}");
        }
        assert!(value_with("application_name=a").is_err() && value_with("-c").is_err());
    }
}
