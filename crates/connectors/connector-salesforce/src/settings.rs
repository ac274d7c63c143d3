//! The Salesforce source connector's settings: those of Confluent's connector, and a few that only
//! Headwater has.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Named, Result, Secret, choices, settings};
use headwater_connector_api::{Fields, FilePath};
use headwater_http_client::{TlsConfig, check_url};

use crate::cursor::parse_date;

pub(crate) const INSTANCE: &str = "salesforce.instance";
pub(crate) const OBJECT: &str = "salesforce.object";
pub(crate) const FIELDS: &str = "salesforce.fields";
pub(crate) const MAX_WAIT: &str = "salesforce.transaction.wait.max.ms";
pub(crate) const MAX_USAGE: &str = "salesforce.api.usage.max.percent";
pub(crate) const DEFAULT_VERSION: f32 = 62.0;

fn require(holds: bool, otherwise: &str) -> Result<()> {
    if holds { Ok(()) } else { Err(ConnectError::config(otherwise)) }
}

/// Checks that a Salesforce API name has only letters, digits and `_`, because it is inserted into
/// URLs and queries.
fn check_name(text: &str) -> Result<()> {
    let is_name =
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    require(is_name, "it must be an API name, such as Account or Order__c")
}

fn check_date(text: &str) -> Result<()> {
    require(text.is_empty() || parse_date(text).is_some(), "it must be like 2024-01-31")
}

fn check_version(text: &str) -> Result<()> {
    require(
        text.parse::<f32>().is_ok_and(|it| it >= 29.0) || text == "latest",
        "it must be like 62.0",
    )
}

choices! {
    pub(crate) enum GrantType {
        Password = "PASSWORD",
        ClientCredentials = "CLIENT_CREDENTIALS",
        Jwt = "JWT_BEARER",
    }
}

settings! {
    pub(crate) struct SalesforceConfig {
        .group("Records");
        /// The API name of the object to read.
        object: String = string(OBJECT).required().checked_by(check_name);
        /// The topic to write to. ${_ObjectType} in it is replaced with the name of the Salesforce
        /// object.
        topic: String = string("kafka.topic").required().non_empty();
        /// Whether the topic's name is changed to lower case.
        lowercases_topic: bool = boolean("kafka.topic.lowercase").default(true).low();
        /// The fields to read; by default all.
        fields: Vec<String> = list(FIELDS);
        /// Only Salesforce records that were created on or after this date are read.
        created_since: String = string("salesforce.since").checked_by(check_date);
        /// The interval between polls of Salesforce, in milliseconds. Each poll uses at least three
        /// API requests.
        interval: Duration = long("poll.interval.ms").default(300_000).at_least(1);
        /// The maximum time in milliseconds to wait for open Salesforce transactions. Records of
        /// transactions that stay open for longer can be missed. By default there is no limit.
        max_wait_ms: Option<i64> = long(MAX_WAIT).at_least(0).low();
        .group("Authentication");
        /// The URL of the Salesforce server that issues OAuth access tokens.
        instance: String = string(INSTANCE)
            .default("https://login.salesforce.com")
            .checked_by(check_url)
            .high();
        /// The OAuth flow.
        grant_type: Named<GrantType> = string("salesforce.grant.type").default("PASSWORD").high();
        /// The client id of the connected app or external client app.
        client_id: Named<Option<Secret>> = password("salesforce.consumer.key").required();
        /// The app's secret, for PASSWORD and CLIENT_CREDENTIALS.
        client_secret: Named<Option<Secret>> = password("salesforce.consumer.secret").high();
        /// The Salesforce user name, for the PASSWORD and JWT_BEARER grant types.
        user: Named<Option<String>> = string("salesforce.username");
        /// The user's password.
        password: Named<Option<Secret>> = password("salesforce.password");
        /// The user's security token.
        security_token: Secret = password("salesforce.password.token");
        /// The path of the key store for JWT authentication, in JKS, PKCS12 or PEM format. It must
        /// contain an RSA key and its certificate.
        key_store: Named<Option<FilePath>> = string("salesforce.jwt.keystore.path");
        /// The password of the key store in salesforce.jwt.keystore.path.
        key_store_password: Option<Secret> = password("salesforce.jwt.keystore.password");
        .group("Connection");
        /// The version of the REST API.
        version: String = string("salesforce.version")
            .default(format!("{DEFAULT_VERSION:.1}"))
            .checked_by(check_version)
            .low();
        /// The connector pauses when the Salesforce organization has used more than this percentage
        /// of its daily API request limit.
        max_usage_percent: i64 = int(MAX_USAGE).default(90).between(1, 100);
        /// The time limit for connecting, in milliseconds.
        connect_timeout: Duration = int("connection.timeout").default(30_000).at_least(1).low();
        /// An HTTP proxy, as HOST:PORT.
        proxy: Named<Option<String>> = string("http.proxy").low();
        /// The user for the proxy's basic authentication.
        proxy_user: Option<String> = string("http.proxy.user").low();
        /// The password of the HTTP proxy user.
        proxy_password: Secret = password("http.proxy.password").low();
        /// The proxy authentication scheme, NONE or BASIC. It has no effect: basic authentication
        /// is used whenever a proxy user is set.
        _proxy_scheme: String = string("http.proxy.auth.scheme")
            .default("NONE")
            .one_of(&["NONE", "BASIC"])
            .low();
        tls: TlsConfig = TlsConfig::declaration().prefixed("https.");
        .group("Other");
        .ignore(&["batch.enable", "batch.max.rows", "curl.logging", "connection.max.message.size"]);
        .ignore(&["request.max.retries.time.ms", "confluent.*"]);
        .refuse(&["custom.query"], "use salesforce.fields, or a transform");
    }
}

pub(crate) struct Settings {
    pub object: String,
    pub topic: Arc<str>,
    pub fields: Vec<String>,
    pub created_since_ms: Option<i64>,
    pub interval: Duration,
    pub max_wait_ms: Option<i64>,
}

impl Settings {
    pub(crate) fn new(config: SalesforceConfig) -> Self {
        let topic = config.topic.replace("${_ObjectType}", &config.object);
        Self {
            topic: if config.lowercases_topic { topic.to_lowercase() } else { topic }.into(),
            object: config.object,
            fields: config.fields,
            created_since_ms: parse_date(&config.created_since),
            interval: config.interval,
            max_wait_ms: config.max_wait_ms,
        }
    }

    pub(crate) fn partition(&self) -> Fields {
        Fields::new().with("object", self.object.to_lowercase())
    }
}
