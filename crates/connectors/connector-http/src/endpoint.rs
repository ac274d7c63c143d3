//! What the sink and the source share: connection settings, authentication and retries.

use std::ops::RangeInclusive;
use std::time::Duration;

use headwater_connect_data::{Config, ConfigDef, ConnectError, Result, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use headwater_http_client::header::HeaderMap;
use headwater_http_client::{
    Client, Method, Options, Proxy, Response, Retries, StatusCode, Tls, Token, Url, check_url, parse_url,
};

use crate::template::HeaderTemplates;

const RETRIED: &str = "retry.on.status.codes";
const TOKEN_URL: &str = "oauth2.token.url";

pub(crate) fn config_def() -> ConfigDef {
    ConfigDef::new()
        .group("Authentication")
        .define(Setting::string("auth.type").default("NONE").one_of(&["NONE", "BASIC", "BEARER", "OAUTH2"]))
        .define(Setting::string("connection.user").doc("For BASIC."))
        .define(Setting::password("connection.password"))
        .define(Setting::password("bearer.token").doc("For BEARER."))
        .define(
            Setting::string(TOKEN_URL)
                .validator(Validator::Custom(check_url))
                .doc("For OAUTH2, with client credentials."),
        )
        .define(Setting::string("oauth2.client.id"))
        .define(Setting::password("oauth2.client.secret"))
        .define(Setting::string("oauth2.client.scope").low())
        .define(
            Setting::string("oauth2.client.auth.mode")
                .default("header")
                .one_of(&["header", "url"])
                .low()
                .doc("url puts the credentials into the form."),
        )
        .define(Setting::password("oauth2.client.headers").low().doc("Headers of the token request."))
        .define(
            Setting::string("oauth2.client.header.separator")
                .default("|")
                .validator(Validator::NonEmpty)
                .low(),
        )
        .define(Setting::string("oauth2.token.property").default("access_token").low())
        .define(
            Setting::boolean("oauth2.jwt.enabled")
                .default(false)
                .refused("only client credentials are implemented"),
        )
        .group("Connection")
        .define(Setting::int("http.connect.timeout.ms").default(30_000).at_least(1).low())
        .define(Setting::int("http.request.timeout.ms").default(30_000).at_least(1).low())
        .define(
            Setting::int("max.retries")
                .default(10)
                .at_least(0)
                .low()
                .doc("Retries before the worker restarts the task."),
        )
        .define(Setting::long("retry.backoff.ms").default(3000).at_least(0).low())
        .define(
            Setting::string(RETRIED)
                .validator(Validator::Custom(|text| status_ranges(text).map(drop)))
                .low()
                .doc("Further statuses to retry max.retries times, such as 404,409-412 or 400-."),
        )
        .embed("", Tls::config_def("https."))
        .embed("", Proxy::config_def("http.proxy.", "user"))
        .define(
            Setting::boolean("https.host.verifier.enabled")
                .default(true)
                .group("TLS")
                .refused("set https.ssl.endpoint.identification.algorithm to an empty value"),
        )
        .group("Other")
        .ignore(&["confluent.*", "retry.backoff.policy", "ssl.enabled", "https.ssl.enabled"])
}

pub(crate) fn status_ranges(text: &str) -> Result<Vec<RangeInclusive<u16>>, String> {
    let range = |item: &str| {
        let (first, last) = item.split_once('-').unwrap_or((item, item));
        Some(first.trim().parse().ok()?..=if last.is_empty() { u16::MAX } else { last.trim().parse().ok()? })
    };
    let ranges =
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(range).collect::<Option<_>>();
    ranges.ok_or_else(|| "it must be statuses and ranges, such as 404,500-".to_owned())
}

/// Makes an error the problem of a setting.
pub(crate) fn invalid(setting: &str) -> impl Fn(ConnectError) -> Problem {
    move |error| Problem::error(setting, format!("Invalid {setting}: {error}"))
}

/// A request without its credentials.
#[derive(PartialEq)]
pub(crate) struct Head {
    pub method: Method,
    pub url: Url,
    pub headers: HeaderMap,
}

enum Authentication {
    None,
    Basic { user: String, password: String },
    Bearer(String),
    OAuth(Box<OAuth>),
}

/// The client credentials grant. A token is used until the API refuses it.
struct OAuth {
    url: Url,
    headers: HeaderMap,
    form: Vec<(&'static str, String)>,
    basic: Option<(String, String)>,
    property: String,
    token: Option<String>,
}

impl OAuth {
    fn new(config: &Config, id: String, secret: String) -> Result<Self, Problem> {
        let headers = HeaderTemplates::new(
            config.string("oauth2.client.headers"),
            config.string("oauth2.client.header.separator"),
        );
        let mut form = vec![("grant_type", "client_credentials".to_owned())];
        form.extend(config.optional_string("oauth2.client.scope").map(|scope| ("scope", scope.to_owned())));
        let mut basic = Some((id, secret));
        if let Some((id, secret)) = basic.take_if(|_| config.string("oauth2.client.auth.mode") == "url") {
            form.extend([("client_id", id), ("client_secret", secret)]);
        }
        Ok(Self {
            url: parse_url(config.string(TOKEN_URL)).map_err(invalid(TOKEN_URL))?,
            headers: headers.and_then(|it| it.render(&|_| None)).map_err(invalid("oauth2.client.headers"))?,
            form,
            basic,
            property: config.string("oauth2.token.property").to_owned(),
            token: None,
        })
    }

    async fn token(&mut self, client: &Client) -> Result<&str> {
        if self.token.is_none() {
            let mut request =
                client.request(Method::POST, self.url.clone()).form(&self.form).headers(self.headers.clone());
            if let Some((id, secret)) = &self.basic {
                request = request.basic_auth(id, Some(secret));
            }
            self.token =
                Some(Token::from_response(client.send(request).await?)?.field(&self.property)?.to_owned());
        }
        Ok(self.token.as_deref().unwrap_or_default())
    }
}

pub(crate) struct Endpoint {
    client: Client,
    authentication: Authentication,
    pub retries: Retries,
    retried_statuses: Vec<RangeInclusive<u16>>,
}

impl Endpoint {
    pub(crate) fn new(config: &Config, context: &Context) -> Result<Self, Problem> {
        let kind = config.string("auth.type");
        let required = |name: &str| {
            config
                .optional_string(name)
                .map(String::from)
                .ok_or_else(|| Problem::error(name, format!("auth.type={kind} needs {name}.")))
        };
        let authentication = match kind {
            "BASIC" => Authentication::Basic {
                user: required("connection.user")?,
                password: config.string("connection.password").to_owned(),
            },
            "BEARER" => Authentication::Bearer(required("bearer.token")?),
            "OAUTH2" => Authentication::OAuth(Box::new(OAuth::new(
                config,
                required("oauth2.client.id")?,
                required("oauth2.client.secret")?,
            )?)),
            _ => Authentication::None,
        };
        let millis = |name| Duration::from_millis(config.long(name).unsigned_abs());
        let tls = Tls::from_config(config, "https.", context);
        let options = Options {
            connect_timeout: millis("http.connect.timeout.ms"),
            request_timeout: millis("http.request.timeout.ms"),
            proxy: Proxy::from_config(config, "http.proxy.", "user").map_err(invalid("http.proxy.host"))?,
            ..Options::new(
                tls.map_err(|error| Problem::error("https.ssl.truststore.location", error.message()))?,
            )
        };
        Ok(Self {
            client: Client::new(&options).map_err(invalid("http.proxy.host"))?,
            authentication,
            retries: Retries::new(config.int("max.retries").unsigned_abs(), millis("retry.backoff.ms")),
            retried_statuses: status_ranges(config.string(RETRIED)).unwrap_or_default(),
        })
    }

    /// Gets an OAuth token, if that is the authentication.
    pub(crate) async fn check(&mut self) -> Result<(), Problem> {
        let Authentication::OAuth(oauth) = &mut self.authentication else { return Ok(()) };
        oauth
            .token(&self.client)
            .await
            .map(drop)
            .map_err(|error| Problem::error(TOKEN_URL, format!("Check {TOKEN_URL}: {error}")))
    }

    /// Returns the last response, whatever its status is.
    pub(crate) async fn send(&mut self, head: &Head, body: &[u8]) -> Result<Response> {
        let mut retries = self.retries;
        loop {
            let outcome = self.send_authenticated(head, body).await;
            let retry_after = match &outcome {
                Ok(response) if self.is_retried(response) => response.retry_after(),
                Err(error) if error.is_retriable() => None,
                _ => return outcome,
            };
            if !retries.wait(retry_after).await {
                return outcome;
            }
        }
    }

    pub(crate) fn is_retried(&self, response: &Response) -> bool {
        let is_listed = self.retried_statuses.iter().any(|range| range.contains(&response.status.as_u16()));
        response.is_retriable() || is_listed && !response.status.is_success()
    }

    /// One attempt, which replaces an expired OAuth token.
    pub(crate) async fn send_authenticated(&mut self, head: &Head, body: &[u8]) -> Result<Response> {
        let response = self.send_once(head, body).await?;
        match &mut self.authentication {
            Authentication::OAuth(oauth) if response.status == StatusCode::UNAUTHORIZED => oauth.token = None,
            _ => return Ok(response),
        }
        self.send_once(head, body).await
    }

    async fn send_once(&mut self, head: &Head, body: &[u8]) -> Result<Response> {
        let request =
            self.client.request(head.method.clone(), head.url.clone()).headers(head.headers.clone());
        let request = match &mut self.authentication {
            Authentication::None => request,
            Authentication::Basic { user, password } => request.basic_auth(user, Some(password)),
            Authentication::Bearer(token) => request.bearer_auth(token),
            Authentication::OAuth(oauth) => request.bearer_auth(oauth.token(&self.client).await?),
        };
        self.client.send(request.body(body.to_vec())).await
    }
}
