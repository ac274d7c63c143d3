//! Blocking socket helpers that connect to the broker and exchange Kafka protocol frames.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use headwater_protocol::header::{read_response_header, write_request_header};
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::{ApiKey, Message, Reader, Writer};

/// The timeout for every wait in a test.
pub const PATIENCE: Duration = Duration::from_secs(30);

/// A connection, encrypted or not.
pub trait Socket: Read + Write + Send + 'static {}

impl<S: Read + Write + Send + 'static> Socket for S {}

/// Connects with retries, because ephemeral ports take a moment to become reusable.
pub fn connect(address: &str) -> Result<TcpStream, String> {
    let mut tries = 0;
    loop {
        match TcpStream::connect(address) {
            Ok(stream) => {
                stream.set_nodelay(true).map_err(|error| error.to_string())?;
                stream.set_read_timeout(Some(PATIENCE)).map_err(|error| error.to_string())?;
                stream.set_write_timeout(Some(PATIENCE)).map_err(|error| error.to_string())?;
                return Ok(stream);
            }
            Err(error) if tries == 300 => return Err(format!("{address}: {error}")),
            Err(_) => {
                tries += 1;
                std::thread::sleep(Duration::from_millis(10));
            }
        }
    }
}

/// Encodes a request with its length prefix.
pub fn frame(
    key: ApiKey,
    version: i16,
    correlation_id: i32,
    body: &impl Message,
) -> Option<Vec<u8>> {
    let mut writer = Writer::new();
    let at = writer.begin_frame();
    write_request_header(&mut writer, key, version, correlation_id, Some("hostile")).ok()?;
    body.encode_message(&mut writer, version).ok()?;
    writer.end_frame(at);
    Some(writer.into_bytes())
}

/// The next frame; `None` at the end of the stream.
pub fn receive(stream: &mut impl Socket) -> io::Result<Option<Vec<u8>>> {
    let mut length = [0; 4];
    if let Err(error) = stream.read_exact(&mut length) {
        return match error.kind() {
            io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset => Ok(None),
            _ => Err(error),
        };
    }
    let length = u32::from_be_bytes(length) as usize;
    if length > 256 << 20 {
        return Err(io::Error::other(format!("an answer of {length} bytes")));
    }
    let mut bytes = vec![0; length];
    match stream.read_exact(&mut bytes) {
        Ok(()) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::ConnectionReset => Ok(None),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        Err(error) => Err(error),
    }
}

/// Sends a request and decodes the response.
pub fn call<M: Message>(
    stream: &mut impl Socket,
    key: ApiKey,
    version: i16,
    body: &impl Message,
) -> Result<M, String> {
    let answer = call_raw(stream, key, version, body)?;
    let mut reader = Reader::new(&answer);
    read_response_header(&mut reader, key, version).map_err(|error| error.to_string())?;
    M::decode_message(&mut reader, version).map_err(|error| error.to_string())
}

/// Sends a request and returns the undecoded response.
pub fn call_raw(
    stream: &mut impl Socket,
    key: ApiKey,
    version: i16,
    body: &impl Message,
) -> Result<Vec<u8>, String> {
    let bytes = frame(key, version, 1, body).ok_or("cannot be written")?;
    stream.write_all(&bytes).map_err(|error| error.to_string())?;
    receive(stream)
        .map_err(|error| error.to_string())?
        .ok_or_else(|| "the broker hung up".to_owned())
}

/// The APIs and versions that the broker supports.
pub fn api_versions(stream: &mut impl Socket) -> Result<ApiVersionsResponse, String> {
    let request = ApiVersionsRequest {
        client_software_name: "hostile".to_owned(),
        client_software_version: "1".to_owned(),
        ..ApiVersionsRequest::default()
    };
    call(stream, ApiKey::ApiVersions, 3, &request)
}

/// Whether the broker still responds on an idle connection.
pub fn is_alive(stream: &TcpStream) -> bool {
    stream.try_clone().is_ok_and(|mut stream| api_versions(&mut stream).is_ok())
}
