//! Tests that the services' HTTP server rejects cross-site browser requests and enforces its
//! request limits.

use std::io::{Read as _, Write as _};

use headwater_testkit::wait_until;

use crate::support::{connect, echo, get_from, send};

#[test]
fn a_web_page_cannot_reach_a_local_host() {
    let host = echo(&[("allowed.hosts", "kafka.test")]);
    let post = |headers: &[&str]| send(host.url(), "POST /echo/length", headers, "a=1");
    post(&["Host: page.test:9021"]).assert(403, "headwater.services.allowed.hosts");
    post(&["Origin: http://page.test"]).assert(403, "origin http://page.test");
    post(&["Content-Type: application/x-www-form-urlencoded"]).assert(415, "Use application/json");
    post(&["Host: kafka.test:9021", "Origin: http://kafka.test:9021"]).assert(200, "3");
    send(host.url(), "GET /metrics", &["Host: page.test"], "").assert(403, "error_code");
}

#[test]
fn a_page_of_an_allowed_origin_can_use_the_allowed_methods() {
    let host = echo(&[("access.control.allow.origin", "http://other.test, http://page.test/")]);
    let (origin, shared) = ("Origin: http://page.test", "allow-origin: http://page.test\r\n");
    let preflight = |origin: &str, method: &str| {
        let method = format!("Access-Control-Request-Method: {method}");
        let headers = [origin, &method, "Access-Control-Request-Headers: authorization"];
        send(host.url(), "OPTIONS /echo/length", &headers, "")
    };

    let allowed = preflight(origin, "POST");
    allowed.assert(204, "");
    for header in [shared, "allow-methods: post", "allow-headers: authorization"] {
        assert!(allowed.head.to_lowercase().contains(header), "{allowed:?}");
    }
    assert!(!allowed.head.contains("credentials"), "{allowed:?}");
    preflight(origin, "DELETE").assert(403, "origin");
    preflight("Origin: http://page.test.a.test", "POST").assert(403, "origin");

    // The page can read errors too.
    for (line, status) in [("POST /echo/length", 200), ("GET /echo/length", 405)] {
        let reply = send(host.url(), line, &[origin], "");
        assert!(reply.status == status && reply.head.to_lowercase().contains(shared), "{reply:?}");
    }

    let remembered = [origin, "Authorization: Basic YTpi"];
    send(host.url(), "POST /echo/length", &remembered, "{}").assert(403, "origin");
}

#[test]
fn bodies_and_headers_past_their_limits_are_refused() {
    let host = echo(&[("max.request.bytes", "3000000")]);
    let post = |headers: &[&str], body: &str| send(host.url(), "POST /echo/length", headers, body);
    let full = " ".repeat(3_000_000);
    post(&[], &full).assert(200, "3000000");
    // An oversized request is rejected for its `Content-Length`, before any body is sent.
    post(&["Content-Length: 3000001"], "").assert(413, "larger than 3000000 bytes");
    let chunked = format!("{:x}\r\n{full}\r\n1\r\n \r\n0\r\n\r\n", full.len());
    post(&["Transfer-Encoding: chunked"], &chunked).assert(413, "max.request.bytes");
    post(&[], &"[".repeat(100)).assert(200, "100");
    post(&[], &"[".repeat(101)).assert(400, "more than 100 levels");
    for (bytes, status) in [(65_000, 200), (66_000, 431), (200_000, 431)] {
        post(&[&format!("X-Long: {}", "a".repeat(bytes))], "").assert(status, "");
    }
}

#[test]
fn slow_handlers_bodies_and_headers_time_out() {
    let host = echo(&[("request.timeout.ms", "200")]);
    get_from(&host, "/echo/never").assert(503, "within 200 ms");
    send(host.url(), "POST /echo/length", &["Content-Length: 2"], "a")
        .assert(408, "did not arrive");
    let host = echo(&[("connections.max.idle.ms", "200")]);
    assert_eq!(connect(host.url()).read(&mut [0]).unwrap(), 0);
}

#[test]
fn a_connection_above_the_limit_is_told_so() {
    let host = echo(&[("max.connections", "2")]);
    let open = [connect(host.url()), connect(host.url())];
    get_from(&host, "/health").assert(503, "max.connections");
    drop(open);
    wait_until("the closed connections no longer count", || {
        get_from(&host, "/health").status == 200
    });
}

#[test]
fn abandoned_requests_count_against_the_limit() {
    let host = echo(&[
        ("max.connections", "2"),
        ("request.timeout.ms", "600000"),
        ("shutdown.timeout.ms", "0"),
    ]);
    wait_until("handlers without a client have filled the limit", || {
        let mut stream = connect(host.url());
        stream.write_all(b"GET /echo/never HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
        // Use a short read timeout, so that the client disconnects while the server is still
        // handling its request.
        stream.set_read_timeout(Some(std::time::Duration::from_millis(100))).unwrap();
        let mut response = [0; 1_024];
        let length = stream.read(&mut response).unwrap_or(0);
        String::from_utf8_lossy(&response[..length]).contains("Too many requests are in progress")
    });
}
