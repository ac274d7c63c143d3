//! Test helpers: a minimal hosted service, and an HTTP client that sends raw request bytes
//! unchanged.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{OriginalUri, Path, State};
use axum::http::{HeaderMap, Request, Response, Uri};
use axum::response::IntoResponse as _;
use axum::routing::{any, get, post};
use axum::{Json, Router};
use headwater_host::{AclOperation, Caller, Context, Host, HttpError, Options, Resource, Service};
use serde_json::Value;

pub const PATIENCE: Duration = Duration::from_secs(60);

pub static ECHO: Service = Service {
    root_paths: &["/subjects"],
    error_response: |error| {
        (error.status, Json(serde_json::json!({"echo": error.message}))).into_response()
    },
    ..Service::new("echo", "/echo", start)
};

fn start(context: Context) -> Router {
    Router::new()
        .route("/", get(paths))
        .route("/subjects/{name}", get(paths))
        .route("/json", post(async |Json(value): Json<Value>| Json(value)))
        .route("/length", post(async |body: Bytes| body.len().to_string()))
        .route("/panic", get(async || -> String { panic!("a bug in a handler") }))
        .route("/never", get(std::future::pending::<String>))
        .route("/url", get(async |State(context): State<Context>| context.advertised_url()))
        .route("/me", get(async |caller: Caller| caller.name().to_owned()))
        .route("/write/{topic}", get(write))
        .route(
            "/alter",
            get(async |caller: Caller| {
                caller.require(AclOperation::Alter, Resource::Cluster).await
            }),
        )
        .route("/forward", any(forward))
        .with_state(context)
}

async fn paths(uri: Uri, OriginalUri(original): OriginalUri) -> String {
    format!("{uri} {original}")
}

async fn write(caller: Caller, Path(topic): Path<String>) -> Result<(), HttpError> {
    caller.require(AclOperation::Write, Resource::Topic(&topic)).await
}

/// Sends a GET to the URL in the header `To`, which is always another host of the same test.
async fn forward(
    State(context): State<Context>,
    headers: HeaderMap,
) -> Result<Response<axum::body::Body>, HttpError> {
    let request = Request::get(headers["to"].to_str().unwrap()).body(Bytes::new()).unwrap();
    Ok(context.peers().send(request).await?.map(Into::into))
}

/// Host options that listen on a free loopback port. Tests that need no broker pass a substitute
/// address, to which no connection is made.
pub fn options(bootstrap_servers: &str) -> Options {
    Options::new(bootstrap_servers).set("headwater.services.listener", "127.0.0.1:0")
}

pub fn echo(settings: &[(&str, &str)]) -> Host {
    let options = settings.iter().fold(options("127.0.0.1:1"), |options, (key, value)| {
        options.set(&format!("headwater.services.{key}"), value)
    });
    Host::open(&[&ECHO], &options).unwrap()
}

#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl Reply {
    #[track_caller]
    pub fn assert(&self, status: u16, part: &str) {
        assert!(
            self.status == status && self.body.contains(part),
            "expected {status} with {part}: {self:?}"
        );
    }
}

pub fn connect(url: &str) -> TcpStream {
    let stream = TcpStream::connect(url.split_once("://").unwrap().1).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

/// Sends `line`, such as `GET /`. `Host` and `Content-Length` are added unless `headers` replace
/// them.
pub fn send(url: &str, line: &str, headers: &[&str], body: &str) -> Reply {
    let has = |names: &[&str]| {
        headers.iter().any(|header| names.iter().any(|name| header.starts_with(name)))
    };
    let mut text = format!("{line} HTTP/1.1\r\nConnection: close\r\n");
    if !has(&["Host"]) {
        text += "Host: localhost\r\n";
    }
    if !has(&["Content-Length", "Transfer-Encoding"]) {
        text += &format!("Content-Length: {}\r\n", body.len());
    }
    text.extend(headers.iter().map(|header| format!("{header}\r\n")));
    let mut stream = connect(url);
    stream.write_all(format!("{text}\r\n{body}").as_bytes()).unwrap();
    let mut reply = String::new();
    stream.read_to_string(&mut reply).unwrap();
    let (head, body) =
        reply.split_once("\r\n\r\n").unwrap_or_else(|| panic!("no response: {reply}"));
    Reply { status: head[9..12].parse().unwrap(), head: head.to_owned(), body: body.to_owned() }
}

pub fn get_from(host: &Host, path: &str) -> Reply {
    send(host.url(), &format!("GET {path}"), &[], "")
}
