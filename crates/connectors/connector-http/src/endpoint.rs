//! What the sink and the source share: connection settings, authentication and retries.

use std::ops::RangeInclusive;
use std::time::Duration;

use headwater_connect_data::{
    ConfigProblem, ConnectError, FromSetting, Named, RawValue, Result, Secret, Validator, choices,
    settings,
};
use headwater_connector_api::{Context, Problem};
use headwater_http_client::header::HeaderMap;
use headwater_http_client::{
    Client, Method, Options, ProxyConfig, Response, Retries, StatusCode, Tls, TlsConfig, Token,
    Url, check_url, parse_url,
};

use crate::template::HeaderTemplates;

const TOKEN_URL: &str = "oauth2.token.url";

choices! {
    pub(crate) enum AuthType {
        None = "NONE",
        Basic = "BASIC",
        Bearer = "BEARER",
        OAuth = "OAUTH2",
    }
}

choices! {
    pub(crate) enum ClientAuthMode {
        Header = "header",
        Form = "url",
    }
}

settings! {
    pub(crate) struct EndpointConfig {
        .group("Authentication");
        /// How requests are authenticated.
        auth_type: AuthType = string("auth.type").default("NONE");
        /// The user name for BASIC authentication.
        user: Named<Option<String>> = string("connection.user");
        /// The password of the user in connection.user.
        password: Secret = password("connection.password");
        /// The token to send with BEARER authentication.
        bearer_token: Named<Option<Secret>> = password("bearer.token");
        /// The URL of the token endpoint for OAUTH2 authentication with the client credentials
        /// grant.
        token_url: String = string(TOKEN_URL).checked_by(check_url);
        /// The OAuth client's id.
        client_id: Named<Option<String>> = string("oauth2.client.id");
        /// The OAuth client's secret.
        client_secret: Named<Option<Secret>> = password("oauth2.client.secret");
        /// The scope to request.
        scope: Option<String> = string("oauth2.client.scope").low();
        /// How the OAuth client id and secret are sent in a token request: header uses the
        /// Authorization header, and url uses the form-encoded body.
        client_auth_mode: ClientAuthMode = string("oauth2.client.auth.mode").default("header").low();
        /// Headers of the token request.
        token_headers: Named<Secret> = password("oauth2.client.headers").low();
        /// The separator between the headers in oauth2.client.headers.
        token_header_separator: String = string("oauth2.client.header.separator")
            .default("|")
            .non_empty()
            .low();
        /// The field of the OAuth token endpoint's response that contains the access token.
        token_property: String = string("oauth2.token.property").default("access_token").low();
        .define(
            boolean("oauth2.jwt.enabled").default(false).refused("only client credentials are implemented")
        );
        .group("Connection");
        /// The time limit for connecting.
        connect_timeout: Duration = int("http.connect.timeout.ms").default(30_000).at_least(1).low();
        /// The time limit of a request.
        request_timeout: Duration = int("http.request.timeout.ms").default(30_000).at_least(1).low();
        /// Retries before the worker restarts the task.
        max_retries: u32 = int("max.retries").default(10).at_least(0).low();
        /// The pause before the first retry.
        backoff: Duration = long("retry.backoff.ms").default(3000).at_least(0).low();
        /// Additional HTTP status codes for which a request is retried, up to max.retries times.
        /// Accepts codes and ranges, such as 404,409-412, or 400- for 400 and above.
        retried_statuses: Statuses = string("retry.on.status.codes").low();
        tls: TlsConfig = TlsConfig::declaration().prefixed("https.");
        proxy: ProxyConfig = ProxyConfig::declaration("user").prefixed("http.proxy.");
        .group("TLS");
        .define(
            boolean("https.host.verifier.enabled")
                .default(true)
                .refused("set https.ssl.endpoint.identification.algorithm to an empty value")
        );
        .group("Other");
        .ignore(&["confluent.*", "retry.backoff.policy", "ssl.enabled", "https.ssl.enabled"]);
    }
}

/// A set of HTTP statuses, such as `404,500-`.
#[derive(Clone)]
pub(crate) struct Statuses(Vec<RangeInclusive<u16>>);

impl Statuses {
    pub(crate) fn contains(&self, status: u16) -> bool {
        self.0.iter().any(|range| range.contains(&status))
    }
}

impl FromSetting for Statuses {
    const VALIDATOR: Option<Validator> =
        Some(Validator::Custom(|text| status_ranges(text).map(drop)));

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        status_ranges(value.text).map(Self).map_err(|reason| value.invalid(reason))
    }
}

fn status_ranges(text: &str) -> Result<Vec<RangeInclusive<u16>>> {
    let range = |item: &str| {
        let (first, last) = item.split_once('-').unwrap_or((item, item));
        Some(
            first.trim().parse().ok()?..=if last.is_empty() {
                u16::MAX
            } else {
                last.trim().parse().ok()?
            },
        )
    };
    let ranges = text
        .split(',')
        .map(str::trim)
        .filter(|item| !item.is_empty())
        .map(range)
        .collect::<Option<_>>();
    ranges.ok_or_else(|| ConnectError::config("it must be statuses and ranges, such as 404,500-"))
}

/// Converts an error to a validation problem of `setting`.
pub(crate) fn invalid(setting: &str) -> impl Fn(ConnectError) -> Problem {
    move |error| Problem::error(setting, format!("Invalid {setting}: {error}"))
}

/// The method, URL and headers of an HTTP request, without its credentials.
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

/// The state of OAuth authentication with the client credentials grant. An access token is reused
/// until the HTTP API rejects it.
struct OAuth {
    url: Url,
    headers: HeaderMap,
    form: Vec<(&'static str, String)>,
    basic: Option<(String, String)>,
    property: String,
    token: Option<String>,
}

impl OAuth {
    fn new(config: &EndpointConfig) -> Result<Self, Problem> {
        let id = config.client_id.required_by("auth.type=OAUTH2")?.clone();
        let secret = config.client_secret.required_by("auth.type=OAUTH2")?.expose().to_owned();
        let headers =
            HeaderTemplates::new(config.token_headers.expose(), &config.token_header_separator);
        let mut form = vec![("grant_type", "client_credentials".to_owned())];
        form.extend(config.scope.clone().map(|scope| ("scope", scope)));
        let mut basic = Some((id, secret));
        if let Some((id, secret)) =
            basic.take_if(|_| config.client_auth_mode == ClientAuthMode::Form)
        {
            form.extend([("client_id", id), ("client_secret", secret)]);
        }
        Ok(Self {
            url: parse_url(&config.token_url).map_err(invalid(TOKEN_URL))?,
            headers: headers
                .and_then(|it| it.render(&|_| None))
                .map_err(invalid(&config.token_headers.name))?,
            form,
            basic,
            property: config.token_property.clone(),
            token: None,
        })
    }

    async fn token(&mut self, client: &Client) -> Result<&str> {
        if self.token.is_none() {
            tracing::debug!("requesting an OAuth token");
            let mut request = client
                .request(Method::POST, self.url.clone())
                .form(&self.form)
                .headers(self.headers.clone());
            if let Some((id, secret)) = &self.basic {
                request = request.basic_auth(id, Some(secret));
            }
            self.token = Some(
                Token::from_response(client.send(request).await?)?
                    .field(&self.property)?
                    .to_owned(),
            );
        }
        Ok(self.token.as_deref().unwrap_or_default())
    }
}

pub(crate) struct Endpoint {
    client: Client,
    authentication: Authentication,
    pub retries: Retries,
    retried_statuses: Statuses,
}

impl Endpoint {
    pub(crate) fn new(config: &EndpointConfig, context: &Context) -> Result<Self, Problem> {
        let authentication = match config.auth_type {
            AuthType::None => Authentication::None,
            AuthType::Basic => Authentication::Basic {
                user: config.user.required_by("auth.type=BASIC")?.clone(),
                password: config.password.expose().to_owned(),
            },
            AuthType::Bearer => Authentication::Bearer(
                config.bearer_token.required_by("auth.type=BEARER")?.expose().to_owned(),
            ),
            AuthType::OAuth => Authentication::OAuth(Box::new(OAuth::new(config)?)),
        };
        let options = Options {
            connect_timeout: config.connect_timeout,
            request_timeout: config.request_timeout,
            proxy: config.proxy.proxy()?,
            ..Options::new(Tls::load(&config.tls, context)?)
        };
        Ok(Self {
            client: Client::new(&options).map_err(invalid(&config.proxy.host.name))?,
            authentication,
            retries: Retries::new(config.max_retries, config.backoff),
            retried_statuses: config.retried_statuses.clone(),
        })
    }

    /// Checks that an OAuth token can be obtained. Does nothing if the endpoint does not use OAuth.
    pub(crate) async fn check(&mut self) -> Result<(), Problem> {
        let Authentication::OAuth(oauth) = &mut self.authentication else { return Ok(()) };
        oauth
            .token(&self.client)
            .await
            .map(drop)
            .map_err(|error| Problem::error(TOKEN_URL, format!("Check {TOKEN_URL}: {error}")))
    }

    /// Sends an HTTP request with retries. Returns the response to the last attempt, even if it has
    /// an error status.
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
        let is_listed = self.retried_statuses.contains(response.status.as_u16());
        response.is_retriable() || is_listed && !response.status.is_success()
    }

    /// Makes one attempt at a request, and renews the OAuth token if it has expired.
    pub(crate) async fn send_authenticated(
        &mut self,
        head: &Head,
        body: &[u8],
    ) -> Result<Response> {
        let response = self.send_once(head, body).await?;
        match &mut self.authentication {
            Authentication::OAuth(oauth) if response.status == StatusCode::UNAUTHORIZED => {
                oauth.token = None
            }
            _ => return Ok(response),
        }
        self.send_once(head, body).await
    }

    async fn send_once(&mut self, head: &Head, body: &[u8]) -> Result<Response> {
        let request = self
            .client
            .request(head.method.clone(), head.url.clone())
            .headers(head.headers.clone());
        let request = match &mut self.authentication {
            Authentication::None => request,
            Authentication::Basic { user, password } => request.basic_auth(user, Some(password)),
            Authentication::Bearer(token) => request.bearer_auth(token),
            Authentication::OAuth(oauth) => request.bearer_auth(oauth.token(&self.client).await?),
        };
        self.client.send(request.body(body.to_vec())).await
    }
}
