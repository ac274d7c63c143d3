//! Reads the request line and the headers, which `httparse` parses.

use std::io;

use headwater_link::Transport;
use headwater_runtime::Stream;

use super::MAX_HEAD;

const MAX_HEADERS: usize = 128;

/// A parsed request head.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Head {
    /// The path, without the query string.
    pub path: String,
    /// The values of `Accept`, comma-separated.
    pub accept: String,
    /// The token of `Authorization: Bearer`, or empty.
    pub token: String,
    /// Whether the client supports chunked encoding.
    pub chunks: bool,
    /// Whether the response needs a body; false for a HEAD request.
    pub wants_body: bool,
}

/// The status and message for a rejected request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refusal(pub &'static str, pub &'static str);

impl Refusal {
    pub const TIMEOUT: Refusal = Refusal("408 Request Timeout", "no request came\n");
    const MALFORMED: Refusal = Refusal("400 Bad Request", "this is no HTTP request\n");
    const BODY: Refusal = Refusal("400 Bad Request", "a request has no body here\n");
    const LARGE: Refusal =
        Refusal("431 Request Header Fields Too Large", "the head is too large\n");
    const METHOD: Refusal = Refusal("405 Method Not Allowed", "only GET and HEAD\n");
    const VERSION: Refusal =
        Refusal("505 HTTP Version Not Supported", "only HTTP/1.1 and HTTP/1.0\n");
}

/// Reads the HTTP request line and headers.
///
/// # Errors
/// Stream errors, including EOF before the head is complete.
pub async fn read(stream: &Transport) -> io::Result<Result<Head, Refusal>> {
    let mut bytes = Vec::with_capacity(512);
    loop {
        let room = (MAX_HEAD + 1 - bytes.len()).min(1024);
        if stream.read_vec(&mut bytes, room).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        match parse(&bytes).transpose() {
            Some(head) => return Ok(head),
            None if bytes.len() > MAX_HEAD => return Ok(Err(Refusal::LARGE)),
            None => {}
        }
    }
}

/// Discards input until the peer closes the connection.
pub async fn drain(stream: &Stream) {
    let mut part = [0; 1024];
    while stream.read(&mut part).await.is_ok_and(|n| n > 0) {}
}

/// Parses a request head; `None` if it is incomplete.
fn parse(bytes: &[u8]) -> Result<Option<Head>, Refusal> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut request = httparse::Request::new(&mut headers);
    match request.parse(bytes) {
        Ok(httparse::Status::Complete(_)) => {}
        Ok(httparse::Status::Partial) => return Ok(None),
        Err(httparse::Error::Version) => return Err(Refusal::VERSION),
        Err(httparse::Error::TooManyHeaders) => return Err(Refusal::LARGE),
        Err(_) => return Err(Refusal::MALFORMED),
    }

    let values = |name: &str| {
        let headers = request.headers.iter().filter(|it| it.name.eq_ignore_ascii_case(name));
        let values = headers.map(|it| str::from_utf8(it.value).map_err(|_| Refusal::MALFORMED));
        values.collect::<Result<Vec<_>, _>>()
    };
    if values("content-length")?.iter().any(|it| *it != "0")
        || !values("transfer-encoding")?.is_empty()
    {
        return Err(Refusal::BODY);
    }

    let path = request.path.unwrap_or_default().split('?').next().unwrap_or_default();
    let chunks = request.version == Some(1);
    let hosts = values("host")?.len();
    if !path.starts_with('/') || hosts > 1 || (chunks && hosts == 0) {
        return Err(Refusal::MALFORMED);
    }
    let wants_body = match request.method {
        Some("GET") => true,
        Some("HEAD") => false,
        _ => return Err(Refusal::METHOD),
    };

    let credentials = values("authorization")?.pop().and_then(|it| it.split_once(' '));
    let bearer = credentials.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
    let token = bearer.map_or("", |(_, token)| token.trim()).to_owned();
    let accept = values("accept")?.join(",");
    Ok(Some(Head { path: path.to_owned(), accept, token, chunks, wants_body }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(lines: &[u8]) -> Result<Head, Refusal> {
        super::parse(&[lines, b"\r\n"].concat()).map(|head| head.expect("the head is complete"))
    }

    #[test]
    fn heads_that_are_served() {
        let head = parse(b"GET /metrics?x=1 HTTP/1.1\r\nHost: a\r\nACCEPT: a/b\r\naccept: c/d\r\n")
            .expect("valid");
        let expected = Head {
            path: "/metrics".to_owned(),
            accept: "a/b,c/d".to_owned(),
            token: String::new(),
            chunks: true,
            wants_body: true,
        };
        assert_eq!(head, expected);
        let head = parse(b"HEAD / HTTP/1.0\r\n").expect("HTTP/1.0 needs no host");
        assert!(!head.chunks && !head.wants_body);
    }

    #[test]
    fn heads_that_are_refused() {
        let cases: &[(&[u8], Refusal)] = &[
            (b"GET /metrics HTTP/1.1\r\n", Refusal::MALFORMED),
            (b"GET /metrics HTTP/1.1\r\nHost: a\r\nHost: b\r\n", Refusal::MALFORMED),
            (b"GET /metrics\r\n", Refusal::MALFORMED),
            (b"GET  /metrics HTTP/1.1\r\nHost: a\r\n", Refusal::MALFORMED),
            (b"GET http://a/metrics HTTP/1.1\r\nHost: a\r\n", Refusal::MALFORMED),
            (b"GET /\x01 HTTP/1.1\r\nHost: a\r\n", Refusal::MALFORMED),
            (b"GET / HTTP/1.1\r\nHost: a\r\n folded: b\r\n", Refusal::MALFORMED),
            (b"GET / HTTP/1.1\r\nHost : a\r\n", Refusal::MALFORMED),
            (b"GET / HTTP/1.1\r\nHost: a\rX: b\r\n", Refusal::MALFORMED),
            (b"GET / HTTP/1.1\r\nHost: \xFF\r\n", Refusal::MALFORMED),
            (b"GET / HTTP/2.0\r\nHost: a\r\n", Refusal::VERSION),
            (b"POST /metrics HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n", Refusal::METHOD),
            (b"GET /metrics HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n", Refusal::BODY),
            (b"GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n", Refusal::BODY),
        ];
        for (head, refusal) in cases {
            assert_eq!(parse(head), Err(*refusal), "{:?}", String::from_utf8_lossy(head));
        }
    }
}
