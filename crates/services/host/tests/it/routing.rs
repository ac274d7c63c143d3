//! Tests how the host routes HTTP requests to services by path and port, and the format of its
//! error responses.

use std::net::TcpListener;

use headwater_host::{Host, Options, Service, StartError};

use crate::support::{ECHO, echo, get_from, options, send};

#[test]
fn a_service_responds_under_its_prefix_and_at_its_root_paths() {
    let host = echo(&[]);
    assert_eq!(
        get_from(&host, "/echo/subjects/a%2Fb?x=1").body,
        "/subjects/a%2Fb?x=1 /echo/subjects/a%2Fb?x=1"
    );
    assert_eq!(get_from(&host, "/echo?x=1").body, "/?x=1 /echo?x=1");
    assert_eq!(get_from(&host, "/subjects/a").body, "/subjects/a /subjects/a");
    assert_eq!(get_from(&host, "/echo/url").body, format!("{}/echo", host.url()));
    assert_eq!(get_from(&host, "/echo/me").body, "ANONYMOUS");
    get_from(&host, "/").assert(200, r#"[{"name":"echo","path":"/echo"}]"#);
    get_from(&host, "/echoes").assert(404, r#""error_code":404"#);
    get_from(&host, "/health").assert(200, "healthy");
    get_from(&host, "/metrics")
        .assert(200, r#"headwater_services_requests_total{service="echo",status="200"} 5"#);
}

#[test]
fn a_service_named_alone_responds_at_the_root() {
    let options = Options { names: vec!["echo".to_owned()], ..options("127.0.0.1:1") };
    let options = options.set("headwater.services.advertised.listener", "a.test:7");
    let host = Host::open(&[&ECHO], &options).unwrap();
    assert_eq!(get_from(&host, "/").body, "/ /");
    assert_eq!(get_from(&host, "/url").body, "http://a.test:7");
    get_from(&host, "/echo/url").assert(404, "echo");
    get_from(&host, "/health").assert(200, "healthy");
}

#[test]
fn a_usual_port_is_taken_only_on_request_and_gives_way_only_as_a_default() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap();
    let service: &'static Service =
        Box::leak(Box::new(Service { usual_port: Some(address.port()), ..ECHO }));
    Host::open(&[service], &options("127.0.0.1:1")).unwrap();
    let alone = Host::open(
        &[service],
        &Options { names: vec!["echo".to_owned()], ..Options::new("127.0.0.1:1") },
    );
    assert_eq!(get_from(&alone.unwrap(), "/").body, "/ /");
    let asked = options("127.0.0.1:1").set("headwater.services.usual.ports", "true");
    let refusal = Host::open(&[service], &asked).err().unwrap();
    assert!(matches!(
        &refusal, StartError::Io { cause, .. } if cause.kind() == std::io::ErrorKind::AddrInUse
    ));
    assert!(refusal.to_string().contains(&format!("cannot listen on {address}")), "{refusal}");
    // Listen on another loopback address, where no concurrent test can take the port.
    let _host =
        Host::open(&[service], &asked.set("headwater.services.listener", "127.0.0.2:0")).unwrap();
    assert_eq!(send(&format!("http://127.0.0.2:{}", address.port()), "GET /", &[], "").body, "/ /");
}

#[test]
fn errors_have_the_format_of_their_service_and_a_panic_is_one_of_them() {
    let host = echo(&[]);
    get_from(&host, "/echo/panic").assert(500, r#"{"echo":"Internal error."#);
    get_from(&host, "/echo/missing").assert(404, r#"{"echo":"HTTP 404 Not Found"}"#);
    let wrong_method = get_from(&host, "/echo/json");
    wrong_method.assert(405, r#"{"echo":"#);
    assert!(
        wrong_method.head.contains("allow: POST") && wrong_method.head.contains("application/json")
    );
    let json = ["Content-Type: application/json"];
    send(host.url(), "POST /echo/json", &json, "{").assert(400, r#"{"echo":"Failed to parse"#);
    send(host.url(), "POST /echo/json", &json, "[1]").assert(200, "[1]");
}

#[tokio::test]
async fn http2_has_the_same_routes_and_guards() {
    use http_body_util::{BodyExt as _, Empty};
    use hyper_util::rt::{TokioExecutor, TokioIo};

    let host = echo(&[]);
    let stream =
        tokio::net::TcpStream::connect(host.url().trim_start_matches("http://")).await.unwrap();
    let handshake =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream));
    let (mut sender, connection) = handshake.await.unwrap();
    let connection = tokio::spawn(connection);
    for (authority, status, text) in
        [("localhost", 200, "/?x=1 /echo?x=1"), ("a.test", 403, "not a loopback name")]
    {
        let request =
            hyper::Request::get(format!("http://{authority}/echo?x=1")).body(Empty::<&[u8]>::new());
        let response = sender.send_request(request.unwrap()).await.unwrap();
        assert_eq!(response.status(), status);
        let body = response.collect().await.unwrap().to_bytes();
        assert!(String::from_utf8_lossy(&body).contains(text), "{body:?}");
    }
    connection.abort();
    // Wait until the client connection is closed, because the host's shutdown would otherwise wait
    // for it.
    let _ = connection.await;
    tokio::task::spawn_blocking(move || drop((sender, host))).await.unwrap();
}
