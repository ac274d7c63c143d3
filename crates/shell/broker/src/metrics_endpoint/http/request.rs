//! A strict parser for the HTTP request line and headers (RFC 9112).

use std::io;

use headwater_link::Transport;
use headwater_runtime::Stream;

use super::MAX_HEAD;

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
        if let Some(end) = bytes.windows(4).position(|four| four == b"\r\n\r\n") {
            return Ok(parse(&bytes[..end + 2]));
        }
        if bytes.len() > MAX_HEAD {
            return Ok(Err(Refusal::LARGE));
        }
        // An HTTP method starts with an uppercase letter. Reject any other input immediately
        // instead of after the timeout.
        if !bytes[0].is_ascii_uppercase() {
            return Ok(Err(Refusal::MALFORMED));
        }
    }
}

/// Discards input until the peer closes the connection.
pub async fn drain(stream: &Stream) {
    let mut part = [0; 1024];
    while stream.read(&mut part).await.is_ok_and(|n| n > 0) {}
}

/// Parses a request head; every line ends with CR LF.
fn parse(head: &[u8]) -> Result<Head, Refusal> {
    let text = std::str::from_utf8(head).map_err(|_| Refusal::MALFORMED)?;
    let mut lines = text.strip_suffix("\r\n").unwrap_or(text).split("\r\n");
    let first = lines.next().unwrap_or_default();
    let [method, target, version] = first.split(' ').collect::<Vec<_>>()[..] else {
        return Err(Refusal::MALFORMED);
    };
    let chunks = match version {
        "HTTP/1.1" => true,
        "HTTP/1.0" => false,
        other if other.starts_with("HTTP/") => return Err(Refusal::VERSION),
        _ => return Err(Refusal::MALFORMED),
    };

    let visible = |c: u8| (0x21..=0x7E).contains(&c);
    if !target.starts_with('/') || !target.bytes().all(visible) {
        return Err(Refusal::MALFORMED);
    }

    let mut accept = Vec::new();
    let mut hosts = 0;
    let mut token = "";
    for line in lines {
        let (name, value) = line.split_once(':').ok_or(Refusal::MALFORMED)?;
        let is_token = |c: u8| c.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&c);
        if name.is_empty()
            || !name.bytes().all(is_token)
            || value.bytes().any(|c| c < 0x20 && c != b'\t')
        {
            return Err(Refusal::MALFORMED);
        }

        let value = value.trim();
        match name.to_ascii_lowercase().as_str() {
            "accept" => accept.push(value),
            "authorization" => {
                let bearer = value
                    .split_once(' ')
                    .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
                token = bearer.map_or("", |(_, token)| token.trim_start());
            }
            "host" => hosts += 1,
            "content-length" if value != "0" => return Err(Refusal::BODY),
            "transfer-encoding" => return Err(Refusal::BODY),
            _ => {}
        }
    }

    if hosts > 1 || (chunks && hosts == 0) {
        return Err(Refusal::MALFORMED);
    }
    let wants_body = match method {
        "GET" => true,
        "HEAD" => false,
        _ => return Err(Refusal::METHOD),
    };

    let path = target.split('?').next().unwrap_or_default().to_owned();
    Ok(Head { path, accept: accept.join(","), token: token.to_owned(), chunks, wants_body })
}

#[cfg(test)]
mod tests {
    use super::*;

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
            (b"GET / HTTP/1.1\r\nHost: a\nX: b\r\n", Refusal::MALFORMED),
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
