//! The client of a REST catalog.
//!
//! It sends what Apache's Java client sends. Where services contradict each other, it repeats a
//! refused request in the other form, so that none of them needs a setting.

use std::time::Duration;

use headwater_aws::{Aws, AwsConfig, Service};
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result, Secret};
use headwater_connector_api::Context;
use headwater_http_client::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use headwater_http_client::{
    Client, Method, Options, Response, Tls, Token, Url, parse_url, push_encoded,
};
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::request::Request;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::fatal;
use crate::location::check_location;
use crate::settings::{LOCATION, Settings, SigningName};
use crate::storage::SERVICE;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// A table with many snapshots has large metadata.
const MAX_RESPONSE_BYTES: usize = 256 << 20;
/// The statuses with which a catalog reports an expired token.
const EXPIRED_STATUSES: [u16; 2] = [401, 419];
const ACCESS_DELEGATION: &str = "x-iceberg-access-delegation";

pub(crate) struct RestCatalog {
    client: Client,
    signer: Option<Aws>,
    headers: HeaderMap,
    oauth: Option<OauthClient>,
    token: Mutex<Option<String>>,
    /// The URL that precedes `/namespaces`.
    base: String,
    /// The settings that the catalog gives to all its clients.
    config: Properties,
}

struct OauthClient {
    url: Url,
    credential: String,
    scope: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ConfigResponse {
    defaults: Properties,
    overrides: Properties,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct TableResponse {
    metadata: Box<RawValue>,
    config: Option<Properties>,
    storage_credentials: Option<Vec<StorageCredential>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct NamespaceResponse {
    properties: Option<Properties>,
}

#[derive(Deserialize)]
struct StorageCredential {
    prefix: String,
    config: Properties,
}

impl RestCatalog {
    pub(super) async fn connect(settings: &Settings, context: &Context) -> Result<Self> {
        let config = &settings.config.catalog;
        let uri = config.uri.as_deref().unwrap_or_default().trim_end_matches('/');
        let options = Options {
            request_timeout: REQUEST_TIMEOUT,
            max_response_bytes: MAX_RESPONSE_BYTES,
            ..Options::new(Tls::load(&config.tls, context)?)
        };

        let token_url =
            config.token_uri.clone().unwrap_or_else(|| format!("{uri}/v1/oauth/tokens"));
        let token_url = parse_url(&token_url)?;
        let mut catalog = Self {
            client: Client::new(&options)?,
            signer: config.signs_requests.then(|| signer(settings, context)).transpose()?,
            headers: headers(&config.headers)?,
            oauth: config.credential.as_ref().map(|credential| OauthClient {
                url: token_url,
                credential: credential.expose().to_owned(),
                scope: config.scope.clone(),
            }),
            token: Mutex::new(config.token.as_ref().map(Secret::expose).map(str::to_owned)),
            base: format!("{uri}/v1"),
            config: Properties::new(),
        };

        let mut path = "/config".to_owned();
        if let Some(warehouse) = &config.warehouse {
            path.push_str("?warehouse=");
            push_encoded(&mut path, warehouse);
        }
        let ConfigResponse { defaults, overrides } =
            parse(catalog.send(Method::GET, &path, None).await?)?;

        let prefix = overrides.get("prefix").or(config.prefix.as_ref()).or(defaults.get("prefix"));
        if let Some(prefix) = prefix.map(|it| it.trim_matches('/')).filter(|it| !it.is_empty()) {
            catalog.base = format!("{}/{prefix}", catalog.base);
        }
        catalog.config = defaults.into_iter().chain(overrides).collect();
        Ok(catalog)
    }

    async fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Response> {
        self.send_with(method, path, &self.headers, body).await
    }

    /// A 404 in the result is the catalog's own statement that something does not exist.
    async fn send_with(
        &self,
        method: Method,
        path: &str,
        headers: &HeaderMap,
        body: Option<&Value>,
    ) -> Result<Response> {
        let mut response = self.send_once(method.clone(), path, headers, body).await?;
        if self.oauth.is_some() && EXPIRED_STATUSES.contains(&response.status.as_u16()) {
            *self.token.lock().await = None;
            response = self.send_once(method, path, headers, body).await?;
        }

        if response.status == 404 && !reports_absence(&response) {
            let error = response.error().with_kind(ErrorKind::Retriable);
            return Err(error.context("The Iceberg catalog is unavailable, or has another URL"));
        }
        Ok(response)
    }

    async fn send_once(
        &self,
        method: Method,
        path: &str,
        headers: &HeaderMap,
        body: Option<&Value>,
    ) -> Result<Response> {
        let url = format!("{}{path}", self.base);
        let body = body.map(Value::to_string).unwrap_or_default().into_bytes();
        if let Some(signer) = &self.signer {
            return signer.send(method, &url, headers.clone(), body).await;
        }

        let mut request = self.client.request(method, parse_url(&url)?).headers(headers.clone());
        if let Some(token) = self.current_token().await? {
            request = request.bearer_auth(token);
        }
        self.client.send(if body.is_empty() { request } else { request.body(body) }).await
    }

    async fn current_token(&self) -> Result<Option<String>> {
        let mut token = self.token.lock().await;
        if let (None, Some(OauthClient { url, credential, scope })) = (&*token, &self.oauth) {
            let mut form = vec![("grant_type", "client_credentials"), ("scope", scope)];
            match credential.split_once(':') {
                Some((id, secret)) => form.extend([("client_id", id), ("client_secret", secret)]),
                None => form.push(("client_secret", credential)),
            }

            let response =
                self.client.send(self.client.request(Method::POST, url.clone()).form(&form));
            *token = Some(Token::from_response(response.await?)?.field("access_token")?.to_owned());
        }
        Ok(token.clone())
    }

    /// The table's metadata, and the settings for its storage. Those can have credentials that
    /// expire, so the table is loaded again before each batch is written.
    pub(super) async fn load(&self, name: &str) -> Result<Option<(Metadata, Properties)>> {
        let mut headers = self.headers.clone();
        headers.entry(ACCESS_DELEGATION).or_insert(HeaderValue::from_static("vended-credentials"));
        let mut response = self.send_with(Method::GET, &table_path(name), &headers, None).await?;
        // Polaris refuses the request if its storage has no token service.
        if is_refused_for(&response, "credential vending") {
            response = self.send(Method::GET, &table_path(name), None).await?;
        }
        if response.status == 404 {
            return Ok(None);
        }

        let TableResponse { metadata, config, storage_credentials } = parse(response)?;
        let metadata = Metadata::parse(metadata.get().as_bytes()).map_err(fatal)?;
        let credentials = storage_credentials.into_iter().flatten();
        let credential = credentials
            .filter(|it| format!("{}/", metadata.location).starts_with(&it.prefix))
            .max_by_key(|it| it.prefix.len());

        let mut vended = self.config.clone();
        vended.extend(config.into_iter().chain(credential.map(|it| it.config)).flatten());
        Ok(Some((metadata, vended)))
    }

    /// The catalog chooses the table's location, unless the settings have one, or it demands one.
    pub(super) async fn create(
        &self,
        name: &str,
        draft: &Metadata,
        (settings, context): (&Settings, &Context),
    ) -> Result<()> {
        let (namespace, table) = name.rsplit_once('.').unwrap_or_default();
        let path = format!("{}/tables", namespace_path(namespace));
        // The specification lets a client omit stage-create, but S3 Tables and Nessie do not.
        let mut body = json!({
            "name": table,
            "schema": draft.schema(),
            "partition-spec": draft.spec(draft.default_spec_id).map_err(fatal)?,
            "properties": draft.properties,
            "stage-create": false,
        });
        let below = |directory: &str, path: &str| {
            check_location(&format!("{}/{path}", directory.trim_end_matches('/')), context)
        };
        if let Some(directory) = &settings.config.location {
            body["location"] = below(directory, &format!("{namespace}/{table}"))?.into();
        }

        let namespace_location = self.require_namespace(namespace).await?;
        let mut response = self.send(Method::POST, &path, Some(&body)).await?;
        // Glue chooses no location. Others, such as S3 Tables, accept only their own choice.
        if settings.config.location.is_none() && is_refused_for(&response, "location") {
            let Some(directory) = namespace_location else {
                return Err(response.error().with_kind(ErrorKind::Config).context(format_args!(
                    "The catalog needs a location for the table {name}. Give the namespace \
                     {namespace} one, or set {LOCATION}, which in a URL is the parameter location"
                )));
            };
            body["location"] = below(&directory, table)?.into();
            response = self.send(Method::POST, &path, Some(&body)).await?;
        }
        unless_conflict(response).map(drop)
    }

    /// Creates a missing namespace, because some catalogs accept a table in it, and then do not
    /// list that table. Returns the location of an existing one.
    async fn require_namespace(&self, namespace: &str) -> Result<Option<String>> {
        let response = self.send(Method::GET, &namespace_path(namespace), None).await?;
        if response.status.is_server_error() {
            return Err(response.error());
        } else if response.status != 404 {
            // A user who may create tables need not be allowed to read their namespace.
            let NamespaceResponse { properties } = parse(response).unwrap_or_default();
            return Ok(properties
                .and_then(|mut it| it.remove("location"))
                .filter(|it| !it.is_empty()));
        }

        let levels = Vec::from_iter(namespace.split('.'));
        for depth in 1..=levels.len() {
            let body = json!({"namespace": levels[..depth], "properties": {}});
            unless_conflict(self.send(Method::POST, "/namespaces", Some(&body)).await?)?;
        }
        Ok(None)
    }

    /// The table's new metadata; `None` after a conflict. After an error the outcome is unknown.
    pub(super) async fn commit(&self, name: &str, request: &Request) -> Result<Option<Metadata>> {
        let (namespace, table) = name.rsplit_once('.').unwrap_or_default();
        let mut body = json!(request);
        body["identifier"] =
            json!({"namespace": Vec::from_iter(namespace.split('.')), "name": table});

        let response = self.send(Method::POST, &table_path(name), Some(&body)).await?;
        // A commit to another branch takes the sequence number, which no requirement can assert.
        if is_refused_for(&response, "sequence number") || response.status == 404 {
            return Ok(None);
        }

        let Some(response) = unless_conflict(response)? else { return Ok(None) };
        let TableResponse { metadata, .. } = parse(response)?;
        Metadata::parse(metadata.get().as_bytes()).map(Some).map_err(fatal)
    }

    /// Drops a table. Returns whether the catalog deletes its files, as S3 Tables insists on doing,
    /// and as Glue and Polaris refuse to.
    pub(crate) async fn remove(&self, name: &str) -> Result<bool> {
        let path = |purges: bool| format!("{}?purgeRequested={purges}", table_path(name));
        let mut response = self.send(Method::DELETE, &path(true), None).await?;
        let purges =
            !(matches!(response.status.as_u16(), 400 | 403) && mentions(&response, "purge"));
        if !purges {
            response = self.send(Method::DELETE, &path(false), None).await?;
        }
        if response.status == 404 { Ok(purges) } else { succeeded(response).map(|_| purges) }
    }
}

/// Whether a 404 has the catalog's error model, which that of a gateway lacks. Its type varies among
/// catalogs, but `NotFoundException` stands for a missing route or a missing metadata file.
fn reports_absence(response: &Response) -> bool {
    let body: Value = serde_json::from_slice(response.content()).unwrap_or_default();
    body["error"].is_object() && body["error"]["type"] != "NotFoundException"
}

fn mentions(response: &Response, words: &str) -> bool {
    String::from_utf8_lossy(&response.body).to_lowercase().contains(words)
}

/// The protocol has no error codes for these causes.
fn is_refused_for(response: &Response, words: &str) -> bool {
    response.status == 400 && mentions(response, words)
}

fn signer(settings: &Settings, context: &Context) -> Result<Aws> {
    let config = &settings.config.catalog;
    let name = match config.signing_name {
        SigningName::ExecuteApi => "execute-api",
        SigningName::Glue => "glue",
        SigningName::S3 => "s3",
        SigningName::S3Tables => "s3tables",
    };
    let service =
        Service { name, region_setting: "iceberg.catalog.rest.signing-region", ..SERVICE };

    let mut options = settings.aws_tls.clone();
    let region = config.signing_region.as_ref().or(config.region.as_ref());
    options.extend(region.map(|region| (service.region_setting.to_owned(), region.clone())));
    let mut aws = AwsConfig::declaration(&service).parse(&options)?;
    let (key_id, secret, token) = match config.signing_key_id {
        Some(_) => (&config.signing_key_id, &config.signing_secret, &config.signing_token),
        None => (&config.key_id, &config.secret_key, &config.session_token),
    };
    (aws.key_id, aws.secret_key, aws.session_token) =
        (key_id.clone(), secret.clone(), token.clone());
    Aws::new(&service, &aws, context, REQUEST_TIMEOUT)
}

fn headers(own: &Properties) -> Result<HeaderMap> {
    let mut headers = HeaderMap::new();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    for (name, value) in own {
        let header = HeaderName::try_from(name).ok().zip(HeaderValue::try_from(value.trim()).ok());
        let invalid = || ConnectError::config(format!("The header {name} is not valid."));
        let (name, value) = header.ok_or_else(invalid)?;
        headers.insert(name, value);
    }
    Ok(headers)
}

fn namespace_path(namespace: &str) -> String {
    let mut path = "/namespaces/".to_owned();
    push_encoded(&mut path, &namespace.replace('.', "\u{1f}"));
    path
}

fn table_path(name: &str) -> String {
    let (namespace, table) = name.rsplit_once('.').unwrap_or_default();
    let mut path = format!("{}/tables/", namespace_path(namespace));
    push_encoded(&mut path, table);
    path
}

fn succeeded(response: Response) -> Result<Response> {
    response.success().map_err(|error| error.context("The Iceberg catalog refused a request"))
}

fn unless_conflict(response: Response) -> Result<Option<Response>> {
    if response.status == 409 { Ok(None) } else { succeeded(response).map(Some) }
}

/// The parser's message is not used, because it could quote credentials.
fn parse<T: DeserializeOwned>(response: Response) -> Result<T> {
    serde_json::from_slice(succeeded(response)?.content())
        .map_err(|_| ConnectError::fatal("The response is not that of an Iceberg REST catalog."))
}
