//! A mock S3 server with fault injection, which implements the requests that the S3 connectors use.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use axum::body::Bytes;
use axum::extract::Query;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::IntoResponse;
use axum::serve::ListenerExt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// This request and all later ones fail.
    Outage,
    /// The mock applies this request but returns an error for it. All later requests fail too.
    OutageAfterEffect,
    /// The mock executes the request, but the client gets an error, as if the response were lost.
    LostResponse,
}

#[derive(Default)]
pub struct State {
    pub objects: BTreeMap<String, Vec<u8>>,
    pub uploads: BTreeMap<String, Vec<u8>>,
    /// The headers of the requests that started multipart uploads.
    pub upload_headers: Vec<HeaderMap>,
    /// Fault injection: the next attempt to complete a multipart upload whose object key contains
    /// this text loses the uploaded parts, as an interrupted completion can on MinIO.
    pub loses_parts_of: Option<&'static str>,
    pub without_parts: BTreeSet<String>,
    pub requests: usize,
    /// Whether the mock bucket simulates S3 Object Lock, and so rejects uploads without a SHA-256
    /// checksum.
    pub has_object_lock: bool,
    /// The fault to inject, with the number of the request that it applies to.
    pub fault: Option<(usize, Fault)>,
}

pub struct Mock {
    url: String,
    state: Arc<Mutex<State>>,
}

type Parameters = BTreeMap<String, String>;

impl Mock {
    pub async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mock = Self {
            url: format!("http://{}", listener.local_addr().unwrap()),
            state: Arc::default(),
        };
        let state = Arc::clone(&mock.state);
        let handler = move |method: Method,
                            uri: Uri,
                            Query(query): Query<Parameters>,
                            headers: HeaderMap,
                            body: Bytes| async move {
            let (status, body) = state
                .lock()
                .unwrap()
                .serve(|state| state.apply(&method, &uri, &query, headers, &body));
            (StatusCode::from_u16(status).unwrap(), [("etag", "\"tag\"")], body).into_response()
        };
        let listener = listener.tap_io(|socket| socket.set_nodelay(true).unwrap());
        tokio::spawn(async { axum::serve(listener, axum::Router::new().fallback(handler)).await });
        mock
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

fn error(status: u16, code: &str) -> (u16, Vec<u8>) {
    (status, format!("<Error><Code>{code}</Code><Message>Refused</Message></Error>").into())
}

impl State {
    fn serve(&mut self, apply: impl FnOnce(&mut Self) -> (u16, Vec<u8>)) -> (u16, Vec<u8>) {
        self.requests += 1;
        match self.fault {
            Some((at, Fault::OutageAfterEffect | Fault::LostResponse)) if at == self.requests => {
                drop(apply(self))
            }
            Some((at, Fault::Outage | Fault::OutageAfterEffect)) if at <= self.requests => {}
            _ => return apply(self),
        }
        error(503, "ServiceUnavailable")
    }

    fn apply(
        &mut self,
        method: &Method,
        uri: &Uri,
        query: &Parameters,
        headers: HeaderMap,
        body: &[u8],
    ) -> (u16, Vec<u8>) {
        let Some(key) = uri.path().strip_prefix("/bucket") else {
            return error(404, "NoSuchBucket");
        };
        let key = String::from(object_store::path::Path::from_url_path(key).unwrap());

        let document = match (method.as_str(), query.get("uploadId")) {
            (_, Some(id)) if !self.uploads.contains_key(id) => return error(404, "NoSuchUpload"),
            ("PUT", _)
                if self.has_object_lock && !headers.contains_key("x-amz-checksum-sha256") =>
            {
                return error(400, "InvalidRequest");
            }
            ("PUT", Some(id)) => {
                // Store only one part per multipart upload, because no file in these tests has
                // more.
                self.uploads.insert(id.clone(), body.to_vec());
                String::new()
            }
            ("POST", Some(id)) => {
                if self.loses_parts_of.take_if(|text| key.contains(*text)).is_some() {
                    self.without_parts.insert(id.clone());
                    return error(499, "ClientDisconnected");
                }
                if self.without_parts.contains(id) {
                    return error(400, "InvalidPart");
                }
                self.objects.insert(key.clone(), self.uploads.remove(id).unwrap());
                format!("<Result><Key>{key}</Key><ETag>tag</ETag></Result>")
            }
            ("DELETE", Some(id)) => {
                self.uploads.remove(id);
                String::new()
            }
            ("POST", None) => {
                self.upload_headers.push(headers);
                self.uploads.insert(self.requests.to_string(), Vec::new());
                format!("<Result><UploadId>{}</UploadId></Result>", self.requests)
            }
            ("PUT", None)
                if headers.contains_key("if-none-match") && self.objects.contains_key(&key) =>
            {
                return error(412, "PreconditionFailed");
            }
            ("PUT", None) => {
                self.objects.insert(key, body.to_vec());
                String::new()
            }
            _ if key.is_empty() => self.list(query),
            _ => {
                return self
                    .objects
                    .get(&key)
                    .map_or_else(|| error(404, "NoSuchKey"), |bytes| (200, bytes.clone()));
            }
        };

        (200, document.into())
    }

    fn list(&self, query: &Parameters) -> String {
        let parameter = |name| query.get(name).map_or("", String::as_str);
        let prefix = parameter("prefix");
        let mut keys = self.objects.keys().filter(|key| {
            key.starts_with(prefix) && key.as_str() >= parameter("continuation-token")
        });
        let items: String = if query.contains_key("delimiter") {
            let names: BTreeSet<_> = keys
                .by_ref()
                .filter_map(|key| Some(key[prefix.len()..].split_once('/')?.0))
                .collect();
            names
                .iter()
                .map(|name| {
                    format!("<CommonPrefixes><Prefix>{prefix}{name}/</Prefix></CommonPrefixes>")
                })
                .collect()
        } else {
            let rest = "<Size>1</Size><LastModified>2020-01-01T00:00:00Z</LastModified>";
            let page = keys.by_ref().take(parameter("max-keys").parse().unwrap());
            page.map(|key| format!("<Contents><Key>{key}</Key>{rest}</Contents>")).collect()
        };
        let token =
            keys.next().map(|key| format!("<NextContinuationToken>{key}</NextContinuationToken>"));
        format!("<Result>{items}{}</Result>", token.unwrap_or_default())
    }
}
