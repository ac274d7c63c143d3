use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::{Context, FileAccess};
use headwater_tls::{Acceptor, Identity, Protocols};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{RootCertStore, ServerConfig};

use crate::test_server::{Reply, Request, TestServer};
use crate::*;

/// Starts a test HTTP server that responds with `replies` in order and records the requests that it
/// receives.
async fn scripted(replies: Vec<Reply>) -> TestServer<(Vec<Reply>, Vec<Request>)> {
    TestServer::start((replies, Vec::new()), |(replies, requests), request| {
        requests.push(request);
        replies.remove(0)
    })
    .await
}

fn client(change: impl FnOnce(&mut Options)) -> Client {
    let mut options = Options::new(Tls::system());
    change(&mut options);
    Client::new(&options).expect("valid options")
}

async fn send(client: &Client, method: Method, url: &str) -> Result<Response> {
    client
        .send(
            client
                .request(method, parse_url(url).expect("a valid URL"))
                .bearer_auth("t0ken")
                .body("data"),
        )
        .await
}

#[tokio::test]
async fn a_redirect_is_followed_only_within_the_origin_and_with_the_same_method() {
    let other = scripted(Vec::new()).await;
    let client = client(|_| {});
    let to = |status, location: &str| Reply::new(status, "").header("location", location);
    let server =
        scripted(vec![to(307, "/b"), to(302, "/c"), to(301, "/d"), to(307, other.url())]).await;
    assert_eq!(
        send(&client, Method::POST, server.url()).await.expect("the call succeeds").status,
        302
    );
    let error = send(&client, Method::GET, server.url()).await.expect("the call succeeds").error();
    assert!(
        error.message().ends_with(&format!("redirect to {} is not followed", other.url())),
        "{error}"
    );
    let seen = Vec::from_iter(
        server.state().1.iter().map(|it| format!("{} {} {}", it.method, it.target, it.body)),
    );
    assert_eq!(seen, ["POST / data", "POST /b data", "GET / data", "GET /d data"]);
    assert!(other.state().1.is_empty());
}

#[tokio::test]
async fn an_error_is_classified_and_shows_no_credentials() {
    let replies = vec![
        Reply::new(403, "Bearer t0ken\n may not use /hook/s3cret?key=k3y"),
        Reply::new(503, "x".repeat(999)),
    ];
    let server = scripted(replies).await;
    let client = client(|options| options.max_response_bytes = 100);
    let url = format!("{}/hook/s3cret?key=k3y", server.url());
    let error = send(&client, Method::GET, &url).await.expect("the call succeeds").error();
    let expected = format!(
        "{} responded 403 Forbidden: Bearer [hidden] may not use [hidden]?[hidden]",
        server.url()
    );
    assert_eq!((error.kind(), error.message()), (ErrorKind::Fatal, expected.as_str()));
    assert!(
        send(&client, Method::GET, &url).await.expect("the call succeeds").error().is_retriable()
    );
}

#[tokio::test]
async fn size_and_time_are_limited() {
    let server =
        scripted(vec![Reply::new(200, "x".repeat(100)), Reply::new(200, "x".repeat(101))]).await;
    let small = client(|options| options.max_response_bytes = 100);
    assert_eq!(
        send(&small, Method::GET, server.url()).await.expect("the call succeeds").body.len(),
        100
    );
    assert_eq!(
        send(&small, Method::GET, server.url()).await.expect_err("the call fails").kind(),
        ErrorKind::Fatal
    );

    let silent = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let origin = format!("http://{}", silent.local_addr().expect("an address"));
    let impatient = client(|options| options.request_timeout = Duration::from_millis(20));
    let error = send(&impatient, Method::GET, &format!("{origin}/s3cret"))
        .await
        .expect_err("the call fails");
    assert!(
        error.is_retriable() && error.message().ends_with(&format!("{origin}: timed out")),
        "{error}"
    );
}

#[tokio::test]
async fn retriable_statuses_are_repeated_and_retry_after_is_read() {
    let dated = Reply::new(429, "").header("date", "Sun, 06 Nov 1994 08:49:37 GMT");
    let dated = dated.header("retry-after", "Sun, 06 Nov 1994 08:50:07 GMT");
    let replies = vec![
        Reply::new(429, "").header("retry-after", "0"),
        Reply::new(502, ""),
        Reply::new(400, ""),
        dated,
    ];
    let server = scripted(replies).await;
    let client = client(|_| {});
    let request =
        client.request(Method::POST, parse_url(server.url()).expect("a valid URL")).body("data");
    assert_eq!(
        client
            .send_retrying(request, Retries::new(9, Duration::ZERO))
            .await
            .expect("the call succeeds")
            .status,
        400
    );
    let response = send(&client, Method::GET, server.url()).await.expect("the call succeeds");
    assert_eq!(response.retry_after(), Some(Duration::from_secs(30)));
}

#[tokio::test]
async fn a_proxy_gets_the_request_with_its_own_credentials() {
    let proxy = scripted(vec![Reply::new(200, "")]).await;
    let url = parse_url(proxy.url()).expect("a valid URL");
    let credentials = Some(("a".to_owned(), "b".to_owned()));
    let server = scripted(Vec::new()).await;
    let client = client(|options| options.proxy = Some(Proxy { url, credentials }));
    send(&client, Method::GET, server.url()).await.expect("the call succeeds");
    let request = proxy.state().1.remove(0);
    assert_eq!(
        (request.target.trim_end_matches('/'), request.header("proxy-authorization")),
        (server.url(), "Basic YTpi")
    );
}

#[tokio::test]
async fn tls_verifies_the_server_and_presents_the_client_certificate() {
    let [server, user] = ["localhost", "user"]
        .map(|name| rcgen::generate_simple_self_signed([name.to_owned()]).expect("a certificate"));
    let identity = Identity::pem(
        server.cert.pem().as_bytes(),
        server.signing_key.serialize_pem().as_bytes(),
        None,
    )
    .expect("a matching key");
    let base =
        Acceptor::rustls_config(&identity, &Protocols::new(&[], &[]).expect("valid settings"));
    let mut users = RootCertStore::empty();
    users.add(user.cert.der().clone()).expect("a valid TLS configuration");
    let provider = base.crypto_provider();
    let config = ServerConfig::builder_with_provider(Arc::clone(provider))
        .with_safe_default_protocol_versions()
        .expect("valid settings")
        .with_client_cert_verifier(
            WebPkiClientVerifier::builder_with_provider(users.into(), Arc::clone(provider))
                .build()
                .expect("valid settings"),
        )
        .with_cert_resolver(Arc::new(identity));
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("https://{}", listener.local_addr().expect("an address"));
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            let Ok(mut stream) = acceptor.accept(socket).await else { continue };
            let _ = stream.read(&mut [0; 4096]).await;
            let _ = stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n").await;
            let _ = stream.read_to_end(&mut Vec::new()).await;
        }
    });

    let mut properties = Properties::new();
    let mut attempt = async |settings: &[(&str, &str)]| {
        properties.extend(
            settings.iter().map(|(name, value)| (format!("x.ssl.{name}"), (*value).to_owned())),
        );
        let config = crate::TlsConfig::declaration()
            .prefixed("x.")
            .parse(&properties)
            .expect("valid settings");
        let tls = Tls::load(&config, &Context::new("test", 0, FileAccess::Unrestricted))
            .expect("valid settings");
        send(&client(|options| options.tls = tls), Method::GET, &url).await
    };
    let error = attempt(&[]).await.expect_err("the call fails");
    assert!(error.message().contains("UnknownIssuer"), "{error}");
    let error =
        attempt(&[("truststore.type", "PEM"), ("truststore.certificates", &server.cert.pem())])
            .await
            .expect_err("the call fails");
    assert!(error.message().contains("name") || error.message().contains("Name"), "{error}");
    attempt(&[("endpoint.identification.algorithm", "")]).await.expect_err("the call fails");
    let chain = user.cert.pem();
    let key = user.signing_key.serialize_pem();
    let settings =
        [("keystore.type", "PEM"), ("keystore.certificate.chain", &chain), ("keystore.key", &key)];
    assert_eq!(attempt(&settings).await.expect("the call succeeds").status, 204);
}

fn with_prefix(prefix: &str, settings: &[(&str, &str)]) -> Properties {
    settings.iter().map(|(name, value)| (format!("{prefix}{name}"), (*value).to_owned())).collect()
}

#[test]
fn a_proxy_is_read_from_prefixed_settings() {
    let read = |settings: &[(&str, &str)]| {
        let declaration = ProxyConfig::declaration("login").prefixed("proxy.");
        Ok::<_, ConnectError>(declaration.parse(&with_prefix("proxy.", settings))?.proxy()?)
    };
    assert!(read(&[]).expect("valid settings").is_none());

    let settings = [("host", "localhost"), ("login", "a"), ("password", "b")];
    let proxy = read(&settings).expect("valid settings").expect("a proxy");
    assert_eq!(proxy.url.as_str(), "http://localhost:8080/");
    assert_eq!(proxy.credentials, Some(("a".to_owned(), "b".to_owned())));

    let error = read(&[("host", "localhost:3128")]).err().expect("the host has a port");
    assert_eq!(error.kind(), ErrorKind::Config);
    assert!(error.message().contains("proxy.host"), "{error}");
}

#[test]
fn tls_is_read_from_prefixed_settings() {
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    let read = |settings: &[(&str, &str)]| {
        let config =
            TlsConfig::declaration().prefixed("x.").parse(&with_prefix("x.ssl.", settings))?;
        Ok::<_, ConnectError>(Tls::load(&config, &context)?)
    };
    assert!(read(&[]).expect("valid settings").0.checks_names);

    let tls = read(&[("endpoint.identification.algorithm", "")]).expect("valid settings");
    assert!(!tls.0.checks_names);

    let settings = [("truststore.type", "PEM"), ("truststore.certificates", "not PEM")];
    let error = read(&settings).expect_err("the trust store has no certificate");
    assert_eq!(error.kind(), ErrorKind::Config);
    assert!(error.message().contains("x.ssl.truststore"), "{error}");
}
