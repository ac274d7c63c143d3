//! A Salesforce API session: sends requests with an access token, interprets Salesforce's error
//! codes, and tracks the organization's API usage.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_connect_data::{ConfigProblem, ConnectError, Result};
use headwater_connector_api::{Context, Problem};
use headwater_http_client::{
    Client, Method, Options, Proxy, Response, Retries, StatusCode, Tls, Token, Url, origin,
    parse_url,
};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::authentication::Grant;
use crate::settings::{DEFAULT_VERSION, FIELDS, INSTANCE, SalesforceConfig};

/// The maximum length of a request URL. Salesforce limits the URI and the headers together to
/// 16,384 bytes.
const MAX_URL_BYTES: usize = 15_000;
/// The size limit of a Salesforce response, which fits the maximum of 600,000 entries from the
/// deleted records log.
const MAX_RESPONSE_BYTES: usize = 64 << 20;
/// The HTTP request timeout. It is longer than the two minutes after which Salesforce itself
/// cancels a query.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(150);
const MAX_RETRIES: u32 = 2;
const FIRST_BACKOFF: Duration = Duration::from_millis(200);
/// Salesforce error codes that are retriable despite their 4xx status, because the next polling
/// round can succeed.
const RETRIABLE_CODES: [&str; 4] =
    ["REQUEST_LIMIT_EXCEEDED", "INVALID_QUERY_LOCATOR", "QUERY_TIMEOUT", "INVALID_FIELD"];

struct Access {
    token: String,
    /// The instance URL of the Salesforce organization.
    instance: Url,
}

pub(crate) struct Session {
    client: Client,
    token_url: Url,
    grant: Grant,
    access: Option<Access>,
    /// The REST API's base path, such as `/services/data/v62.0`.
    root: String,
    context: Context,
    max_usage_percent: i64,
    /// Whether the last response reported API usage above `max_usage_percent`.
    pub is_over_budget: bool,
    /// Salesforce's time at the last response.
    pub now_ms: i64,
}

impl Session {
    pub(crate) fn new(config: &SalesforceConfig, context: &Context) -> Result<Self, Problem> {
        let mut token_url =
            parse_url(&config.instance).map_err(|error| ConfigProblem::invalid(INSTANCE, error))?;
        token_url.set_path("/services/oauth2/token");
        let options = Options {
            connect_timeout: config.connect_timeout,
            request_timeout: REQUEST_TIMEOUT,
            max_response_bytes: MAX_RESPONSE_BYTES,
            proxy: proxy(config).map_err(|error| config.proxy.invalid(error))?,
            tls: Tls::load(&config.tls, context)?,
        };
        // Map `latest`, the Java connector's default, to the API version that this connector was
        // written for.
        let version = config.version.parse().unwrap_or(DEFAULT_VERSION);
        Ok(Self {
            client: Client::new(&options).map_err(|error| config.proxy.invalid(error))?,
            token_url,
            grant: Grant::new(config, context)?,
            access: None,
            root: format!("/services/data/v{version:.1}"),
            context: context.clone(),
            max_usage_percent: config.max_usage_percent,
            is_over_budget: false,
            now_ms: 0,
        })
    }

    /// Gets a new access token.
    pub(crate) async fn authenticate(&mut self) -> Result<()> {
        let request = self
            .client
            .request(Method::POST, self.token_url.clone())
            .form(&self.grant.form(&origin(&self.token_url))?);
        let token = Token::from_response(self.client.send(request).await?)?;
        let instance = parse_url(token.field("instance_url")?)
            .ok()
            .filter(|url| url.scheme() == self.token_url.scheme());
        let instance = instance.ok_or_else(|| {
            ConnectError::fatal("The OAuth token response has an invalid instance_url")
        })?;
        tracing::info!(instance = origin(&instance), "authenticated with Salesforce");
        self.access = Some(Access { token: token.field("access_token")?.to_owned(), instance });
        Ok(())
    }

    /// Returns the URL path of a Salesforce REST resource, for the session's API version.
    pub(crate) fn path(&self, resource: &str) -> String {
        format!("{}/{resource}", self.root)
    }

    /// Sends a GET request to Salesforce and returns the response, whatever its status. After HTTP
    /// 401, it gets a new access token and retries once.
    pub(crate) async fn get(&mut self, path: &str, query: &[(&str, &str)]) -> Result<Response> {
        if self.access.is_none() {
            self.authenticate().await?;
        }
        let mut response = self.get_once(path, query).await?;
        if response.status == StatusCode::UNAUTHORIZED {
            self.authenticate().await?;
            response = self.get_once(path, query).await?;
        }
        let now = response
            .date()
            .unwrap_or_else(SystemTime::now)
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        self.now_ms = now.as_millis() as i64;
        if let Some((used, limit)) = response.header("sforce-limit-info").and_then(api_usage) {
            self.context.set_gauge("api_requests_used", used);
            self.context.set_gauge("api_requests_limit", limit);
            self.is_over_budget =
                used.saturating_mul(100) > limit.saturating_mul(self.max_usage_percent);
        }
        Ok(response)
    }

    async fn get_once(&self, path: &str, query: &[(&str, &str)]) -> Result<Response> {
        let access = self.access.as_ref().expect("the caller has authenticated");
        // Keep the Salesforce instance's host and replace only the path, so that a `nextRecordsUrl`
        // in a response cannot send the access token to another host.
        let mut url = access.instance.clone();
        url.set_path(path);
        if !query.is_empty() {
            url.query_pairs_mut().extend_pairs(query);
        }
        if url.as_str().len() > MAX_URL_BYTES {
            return Err(ConnectError::fatal(format!(
                "The query is longer than Salesforce allows. Choose fewer fields with {FIELDS}"
            )));
        }
        let request = self.client.request(Method::GET, url).bearer_auth(&access.token);
        self.client.send_retrying(request, Retries::new(MAX_RETRIES, FIRST_BACKOFF)).await
    }
}

fn proxy(config: &SalesforceConfig) -> Result<Option<Proxy>> {
    let Some(address) = &*config.proxy else { return Ok(None) };
    let url = parse_url(&format!("http://{}", address.trim_start_matches("http://")))?;
    Ok(Some(Proxy::new(url, config.proxy_user.as_deref(), &config.proxy_password)))
}

/// Extracts the number of API calls used and their limit from a Salesforce header such as
/// `api-usage=25/5000; per-app-api-usage=17/250(appName=sample)`.
fn api_usage(header: &str) -> Option<(i64, i64)> {
    let (used, limit) = header
        .split([';', ','])
        .find_map(|part| part.trim().strip_prefix("api-usage="))?
        .split_once('/')?;
    Some((used.parse().ok()?, limit.parse().ok()?))
}

/// The `errorCode` of a failed request; otherwise empty.
pub(crate) fn error_code(response: &Response) -> String {
    let body = (!response.status.is_success())
        .then(|| serde_json::from_slice::<Value>(response.content()).ok())
        .flatten();
    body.and_then(|body| Some(body[0]["errorCode"].as_str()?.to_owned())).unwrap_or_default()
}

/// Parses the JSON body of a Salesforce response, or converts an error response to an error.
pub(crate) fn parse<T: DeserializeOwned>(response: Response) -> Result<T> {
    if RETRIABLE_CODES.contains(&&*error_code(&response)) {
        return Err(ConnectError::retriable(response.error().message()));
    }
    let response = response.success()?;
    serde_json::from_slice(response.content())
        .map_err(|why| response.unexpected("what Salesforce documents", why))
}
