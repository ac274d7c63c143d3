//! One HTTP/1.1 request per connection. `ureq-proto` implements the protocol; this module does the
//! I/O.
//!
//! `InvalidData` errors are permanent: a retry would fail in the same way.

use std::cell::RefCell;
use std::error::Error;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use headwater_base::config::oauth::HttpEndpoint;
use headwater_link::{Encryption as _, Transport};
use headwater_runtime::{Runtime, Stream};
use headwater_tls::{
    Authorities, ClientTerms, Connector, Identity, MAX_STORE_BYTES, Protocols, Unusable,
};
use ureq_proto::BodyMode;
use ureq_proto::client::state::RecvResponse;
use ureq_proto::client::{Call, RecvResponseResult, SendRequestResult};
use ureq_proto::http::{Request, Uri};

/// The maximum response size.
pub(crate) const MAX_BYTES: usize = 1 << 20;
/// The maximum size of a request head, and of a single read.
const CHUNK_BYTES: usize = 16 << 10;

/// The form body and optional `Authorization` header of a POST request to the identity provider.
pub(crate) struct Form {
    pub(crate) authorization: Option<String>,
    pub(crate) body: String,
}

fn invalid(error: impl Into<Box<dyn Error + Send + Sync>>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, error)
}

/// Sends a GET request, or a POST if there is a form. Returns the status and the body.
pub(crate) async fn exchange(
    runtime: &Runtime,
    provider: &HttpEndpoint,
    form: Option<&Form>,
) -> io::Result<(u16, Vec<u8>)> {
    let uri: Uri = provider.url.parse().map_err(invalid)?;
    let (request, call) = request(&uri, form)?;
    let is_encrypted = uri.scheme_str() == Some("https");
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let port = uri.port_u16().unwrap_or(if is_encrypted { 443 } else { 80 });
    let stream = connect(runtime, host, port, provider.connect_timeout_ms).await?;
    let transport = if is_encrypted {
        let connector = Connector::new(runtime, &terms(runtime, provider).map_err(invalid)?);
        Transport::Encrypted(RefCell::new(connector.connect(host, stream)?))
    } else {
        Transport::Plain(stream)
    };
    let mut connection = Connection { transport, unread: Vec::new(), received: 0 };
    within(runtime, provider.read_timeout_ms, async {
        connection.send(&request).await?;
        connection.response(call).await
    })
    .await
}

async fn within<T>(
    runtime: &Runtime,
    ms: u64,
    work: impl Future<Output = io::Result<T>>,
) -> io::Result<T> {
    let late = |_| io::Error::new(ErrorKind::TimedOut, format!("no response within {ms} ms"));
    runtime.timeout(Duration::from_millis(ms), work).await.map_err(late)?
}

async fn connect(runtime: &Runtime, host: &str, port: u16, timeout_ms: u64) -> io::Result<Stream> {
    let mut last = io::Error::other("no address");
    for address in within(runtime, timeout_ms, runtime.resolve(host, port)).await? {
        match within(runtime, timeout_ms, runtime.connect(address)).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last = error,
        }
    }
    Err(last)
}

/// Reloads the key store and trust store for each request, so that renewed certificates take
/// effect.
fn terms(runtime: &Runtime, provider: &HttpEndpoint) -> Result<ClientTerms, Unusable> {
    let read = |path: &Path| runtime.read_file(path, MAX_STORE_BYTES);
    Ok(ClientTerms {
        authorities: Authorities::load(provider.trust_store.as_ref(), &read)?,
        identity: provider
            .key_store
            .as_ref()
            .map(|store| Identity::load(store, &read))
            .transpose()?,
        protocols: Protocols::new(&["TLSv1.2", "TLSv1.3"].map(str::to_owned), &[])?,
        checks_names: true,
    })
}

/// Returns the encoded request and the parser for its response.
fn request(uri: &Uri, form: Option<&Form>) -> io::Result<(Vec<u8>, Call<RecvResponse>)> {
    let mut head = Request::get(uri)
        .header("Accept", "application/json")
        .header("Cache-Control", "no-cache")
        .header("Connection", "close")
        .header("User-Agent", concat!("headwater/", env!("CARGO_PKG_VERSION")));
    if let Some(Form { authorization, body }) = form {
        head = head.method("POST").header("Content-Type", "application/x-www-form-urlencoded");
        head = head.header("Content-Length", body.len());
        if let Some(authorization) = authorization {
            head = head.header("Authorization", authorization);
        }
    }
    let mut call = Call::new(head.body(()).map_err(invalid)?).map_err(invalid)?.proceed();
    let mut bytes = vec![0; CHUNK_BYTES];
    let written = call.write(&mut bytes).map_err(invalid)?;
    bytes.truncate(written);
    let call = match (call.proceed().map_err(invalid)?, form) {
        (Some(SendRequestResult::RecvResponse(call)), _) => Some(call),
        (Some(SendRequestResult::SendBody(mut call)), Some(Form { body, .. })) => {
            bytes.extend_from_slice(body.as_bytes());
            call.consume_direct_write(body.len()).map_err(invalid)?;
            call.proceed()
        }
        _ => None,
    };
    Ok((bytes, call.ok_or_else(|| invalid("the request is too long"))?))
}

struct Connection {
    transport: Transport,
    unread: Vec<u8>,
    received: usize,
}

impl Connection {
    async fn send(&self, bytes: &[u8]) -> io::Result<()> {
        match self.transport.write_all(bytes).await {
            Err(error) if error.kind() == ErrorKind::WriteZero => {
                Err(invalid("the request is too long"))
            }
            written => written,
        }
    }

    /// Reads more bytes of the response; fails with `UnexpectedEof` if the server has closed the
    /// connection.
    async fn receive(&mut self) -> io::Result<()> {
        match self.transport.read_vec(&mut self.unread, CHUNK_BYTES).await? {
            0 => Err(io::Error::new(ErrorKind::UnexpectedEof, "the response is truncated")),
            count if self.received + count > MAX_BYTES => Err(invalid("the response is too long")),
            count => {
                self.received += count;
                Ok(())
            }
        }
    }

    async fn response(&mut self, mut call: Call<RecvResponse>) -> io::Result<(u16, Vec<u8>)> {
        let status = loop {
            let (used, head) = call.try_response(&self.unread, false).map_err(invalid)?;
            self.unread.drain(..used);
            match head {
                Some(head) if call.can_proceed() => break head.status().as_u16(),
                _ if used == 0 => self.receive().await?,
                _ => {}
            }
        };

        let Some(RecvResponseResult::RecvBody(mut call)) = call.proceed() else {
            return Ok((status, Vec::new()));
        };

        let ends_with_connection = matches!(call.body_mode(), BodyMode::CloseDelimited);
        let mut body = Vec::new();
        let mut chunk = vec![0; CHUNK_BYTES];
        while ends_with_connection || !call.can_proceed() {
            let (used, made) = call.read(&self.unread, &mut chunk).map_err(invalid)?;
            self.unread.drain(..used);
            body.extend_from_slice(&chunk[..made]);
            if used == 0 {
                match self.receive().await {
                    Err(error)
                        if ends_with_connection && error.kind() == ErrorKind::UnexpectedEof =>
                    {
                        break;
                    }
                    received => received?,
                }
            }
        }

        Ok((status, body))
    }
}
