//! A blocking HTTP client for tests of the services.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

/// A whole response.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub content_type: String,
    pub body: String,
    head: String,
}

impl Response {
    /// The value of a header, whose `name` is in lower case.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }
}

/// Sends one request to an `http://` URL. `headers` are whole lines. It uses HTTP/1.0, so that the
/// body is never chunked.
#[track_caller]
pub fn request(method: &str, url: &str, headers: &[String], body: &str) -> Response {
    let (host, path) =
        url.trim_start_matches("http://").split_once('/').expect("the URL has a path");
    let mut stream = TcpStream::connect(host).expect("the server listens");
    stream.set_read_timeout(Some(Duration::from_secs(60))).expect("the timeout is not zero");
    let mut head = vec![
        format!("{method} /{path} HTTP/1.0"),
        format!("Host: {host}"),
        format!("Content-Length: {}", body.len()),
    ];
    head.extend_from_slice(headers);
    stream
        .write_all(format!("{}\r\n\r\n{body}", head.join("\r\n")).as_bytes())
        .expect("the request is sent");
    let mut text = String::new();
    stream.read_to_string(&mut text).expect("a response in UTF-8");
    let (head, body) = text.split_once("\r\n\r\n").expect("the response has a head");
    let content_type =
        head.lines().find_map(|line| line.strip_prefix("content-type: ")).unwrap_or_default();
    Response {
        status: head[9..12].parse().expect("a status"),
        content_type: content_type.to_owned(),
        body: body.to_owned(),
        head: head.to_owned(),
    }
}
