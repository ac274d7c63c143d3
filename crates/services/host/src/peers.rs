//! HTTP requests to other instances, such as a write that is forwarded to a leader.

use std::error::Error;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::{HeaderValue, Request, Response, StatusCode, Uri, header};
use headwater_base::config::stores::{Store, trust_store};
use headwater_client::config::Properties;
use headwater_macros::boxed;
use headwater_service_client::{Connection, read_body};
use tokio_rustls::TlsConnector;

use crate::clients::Lazy;
use crate::error::{HttpError, StartError};
use crate::settings::Settings;
use crate::tls;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a peer that has been replaced may take to finish a request. It may have handed its role
/// over in good order.
const HANDOVER_TIMEOUT: Duration = Duration::from_millis(500);

type Outcome<T = headwater_service_client::Body> =
    Result<Response<T>, Box<dyn Error + Send + Sync>>;

/// An HTTP and HTTPS client. Each request has a connection of its own, so none fails on a
/// connection that went stale.
pub struct Peers {
    trust_store: Option<Store>,
    trust_properties: Properties,
    connector: Lazy<TlsConnector>,
    timeout: Duration,
    requires_tls: bool,
}

impl Peers {
    pub(crate) fn new(
        settings: &Settings,
        client: &Properties,
        requires_tls: bool,
    ) -> Result<Self, StartError> {
        Ok(Self {
            trust_store: tls::peer_trust_store(settings, client)?,
            trust_properties: tls::peer_trust_properties(settings, client),
            connector: Lazy::new(),
            timeout: settings.millis("request.timeout.ms"),
            requires_tls,
        })
    }

    /// Creates an HTTP client for use outside the service host process. It trusts the CAs given by
    /// the `ssl.truststore.*` properties, or else the system's CAs.
    ///
    /// # Errors
    /// The properties are invalid.
    pub fn trusting(properties: Properties, timeout: Duration) -> Result<Self, StartError> {
        let trust_store =
            trust_store(&|key| properties.get(key).map(|text| text.trim().to_owned()))?;
        Ok(Self {
            trust_store,
            trust_properties: properties,
            connector: Lazy::new(),
            timeout,
            requires_tls: false,
        })
    }

    /// The `ssl.truststore.*` properties with which another HTTP client trusts the same CAs.
    #[must_use]
    pub fn trust_properties(&self) -> &Properties {
        &self.trust_properties
    }

    /// Sends a request with an absolute URL and reads the whole response. It adds no credentials:
    /// to act for a caller, copy the `Authorization` header. Headers about the connection, and
    /// `Origin`, are removed from the request and from the response.
    ///
    /// # Errors
    /// 502 if the exchange fails, 504 after `request.timeout.ms`. An instance with HTTPS refuses
    /// `http` URLs.
    pub async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let url = request.uri().clone();
        let whole = async { Ok(read_body(self.connect_and_send(request).await?).await?) };
        self.within_timeout(&url, whole).await
    }

    /// As [`Peers::send`], for a request to the instance that has a role, such as a leader.
    /// `replaced` completes when another instance has that role. The request is then abandoned,
    /// because a frozen instance would keep it until the timeout.
    ///
    /// # Errors
    /// As [`Peers::send`], and 504 if the request is abandoned. It may have been executed.
    pub async fn send_until_replaced(
        &self,
        request: Request<Bytes>,
        replaced: impl Future<Output = ()>,
    ) -> Result<Response<Bytes>, HttpError> {
        let peer = request.uri().authority().map(ToString::to_string).unwrap_or_default();
        let abandoned = async {
            replaced.await;
            tokio::time::sleep(HANDOVER_TIMEOUT).await;
        };

        tokio::select! {
            biased;
            response = self.send(request) => response,
            () = abandoned => Err(HttpError::new(
                StatusCode::GATEWAY_TIMEOUT,
                format!(
                    "{peer} did not respond, and another instance has replaced it. The request may \
                     have been executed."
                ),
            )),
        }
    }

    /// As [`Peers::send`], but the body is read as it arrives, without a limit of size or time.
    /// Dropping it closes the connection.
    ///
    /// # Errors
    /// As [`Peers::send`], until the response's headers have arrived.
    pub async fn stream(&self, request: Request<Bytes>) -> Result<Response<Body>, HttpError> {
        let url = request.uri().clone();
        Ok(self.within_timeout(&url, self.connect_and_send(request)).await?.map(Body::new))
    }

    async fn within_timeout<T>(
        &self,
        url: &Uri,
        exchange: impl Future<Output = Outcome<T>>,
    ) -> Result<Response<T>, HttpError> {
        let peer = url.authority().map(ToString::to_string).unwrap_or_default();
        match tokio::time::timeout(self.timeout, exchange).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => Err(HttpError::new(
                StatusCode::BAD_GATEWAY,
                format!("The request to {peer} failed: {error}"),
            )),
            Err(_) => Err(HttpError::new(
                StatusCode::GATEWAY_TIMEOUT,
                format!("The request to {peer} timed out."),
            )),
        }
    }

    #[boxed(Send)]
    async fn connect_and_send(&self, mut request: Request<Bytes>) -> Outcome {
        let url = request.uri().clone();
        let authority = url.authority().ok_or("the URL has no host")?;
        let is_encrypted = match url.scheme_str() {
            Some("https") => true,
            Some("http") if self.requires_tls => {
                return Err("this instance uses HTTPS and sends nothing by HTTP".into());
            }
            Some("http") => false,
            _ => return Err("the URL is neither http nor https".into()),
        };
        *request.uri_mut() = Uri::try_from(url.path_and_query().map_or("/", |path| path.as_str()))?;
        remove_connection_headers(request.headers_mut());
        request.headers_mut().insert(header::HOST, HeaderValue::from_str(authority.as_str())?);
        let host = authority.host().trim_matches(['[', ']']);
        let port = authority.port_u16().unwrap_or(if is_encrypted { 443 } else { 80 });
        let connection = Connection::open(host, port, CONNECT_TIMEOUT).await?;
        let connector = || self.connector.get(|| tls::connector(self.trust_store.as_ref()));
        let mut response =
            connection.send(is_encrypted.then(connector).transpose()?.as_ref(), request).await?;
        remove_connection_headers(response.headers_mut());
        Ok(response)
    }
}

fn remove_connection_headers(headers: &mut header::HeaderMap) {
    for name in [
        "connection",
        "content-length",
        "expect",
        "keep-alive",
        "origin",
        "te",
        "transfer-encoding",
        "upgrade",
    ] {
        headers.remove(name);
    }
}
