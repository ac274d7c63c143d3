//! The settings of Confluent's connector, and a few of ours.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{Config, ConfigDef, Setting, Validator};
use headwater_connector_api::Fields;
use headwater_http_client::{Tls, check_url};

use crate::cursor::parse_date;

pub(crate) const INSTANCE: &str = "salesforce.instance";
pub(crate) const OBJECT: &str = "salesforce.object";
pub(crate) const FIELDS: &str = "salesforce.fields";
pub(crate) const MAX_WAIT: &str = "salesforce.transaction.wait.max.ms";
pub(crate) const MAX_USAGE: &str = "salesforce.api.usage.max.percent";
pub(crate) const DEFAULT_VERSION: f32 = 62.0;
pub(crate) const TLS_PREFIX: &str = "https.";

/// Names become part of URLs and queries.
fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

fn require(holds: bool, otherwise: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise.to_owned()) }
}

pub(crate) fn config_def() -> ConfigDef {
    let name = Validator::Custom(|text| {
        require(is_name(text), "it must be an API name, such as Account or Order__c")
    });
    let date = Validator::Custom(|text| {
        require(text.is_empty() || parse_date(text).is_some(), "it must be like 2024-01-31")
    });
    let version = Validator::Custom(|text| {
        require(text.parse::<f32>().is_ok_and(|it| it >= 29.0) || text == "latest", "it must be like 62.0")
    });
    ConfigDef::new()
        .group("Records")
        .define(Setting::string(OBJECT).required().validator(name))
        .define(
            Setting::string("kafka.topic")
                .required()
                .validator(Validator::NonEmpty)
                .doc("It can have ${_ObjectType}."),
        )
        .define(Setting::boolean("kafka.topic.lowercase").default(true).low())
        .define(Setting::list(FIELDS).doc("The fields to read; by default all."))
        .define(
            Setting::string("salesforce.since")
                .validator(date)
                .doc("Only records that were created on or after this day."),
        )
        .define(
            Setting::long("poll.interval.ms")
                .default(300_000)
                .at_least(1)
                .doc("A round takes at least three API requests."),
        )
        .define(
            Setting::long(MAX_WAIT)
                .at_least(0)
                .low()
                .doc("Records of transactions that are open for longer can be missed; by default no limit."),
        )
        .embed("", authentication())
        .group("Connection")
        .define(
            Setting::string("salesforce.version")
                .default(format!("{DEFAULT_VERSION:.1}"))
                .validator(version)
                .low(),
        )
        .define(
            Setting::int(MAX_USAGE)
                .default(90)
                .validator(Validator::Between(1, 100))
                .doc("It pauses above this share of the organization's daily requests."),
        )
        .define(Setting::int("connection.timeout").default(30_000).at_least(1).low())
        .define(Setting::string("http.proxy").low().doc("HOST:PORT"))
        .define(Setting::string("http.proxy.user").low())
        .define(Setting::password("http.proxy.password").low())
        .define(Setting::string("http.proxy.auth.scheme").default("NONE").one_of(&["NONE", "BASIC"]).low())
        .embed("", Tls::config_def(TLS_PREFIX))
        .group("Other")
        .ignore(&[
            "batch.enable",
            "batch.max.rows",
            "curl.logging",
            "connection.max.message.size",
            "request.max.retries.time.ms",
            "confluent.*",
        ])
        .refuse(&["custom.query"], "use salesforce.fields, or a transform")
}

fn authentication() -> ConfigDef {
    ConfigDef::new()
        .group("Authentication")
        .define(
            Setting::string(INSTANCE)
                .default("https://login.salesforce.com")
                .validator(Validator::Custom(check_url))
                .high(),
        )
        .define(
            Setting::string("salesforce.grant.type")
                .default("PASSWORD")
                .one_of(&["PASSWORD", "CLIENT_CREDENTIALS", "JWT_BEARER"])
                .high(),
        )
        .define(
            Setting::password("salesforce.consumer.key")
                .required()
                .doc("The client id of the connected app or external client app."),
        )
        .define(Setting::password("salesforce.consumer.secret").high())
        .define(Setting::string("salesforce.username"))
        .define(Setting::password("salesforce.password"))
        .define(Setting::password("salesforce.password.token").doc("The user's security token."))
        .define(
            Setting::string("salesforce.jwt.keystore.path")
                .doc("JKS, PKCS12 or PEM, with an RSA key and its certificate."),
        )
        .define(Setting::password("salesforce.jwt.keystore.password"))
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
    pub(crate) fn new(config: &Config) -> Self {
        let object = config.string(OBJECT).to_owned();
        let topic = config.string("kafka.topic").replace("${_ObjectType}", &object);
        Self {
            topic: if config.boolean("kafka.topic.lowercase") { topic.to_lowercase() } else { topic }.into(),
            object,
            fields: config.list(FIELDS).into_iter().map(String::from).collect(),
            created_since_ms: parse_date(config.string("salesforce.since")),
            interval: Duration::from_millis(config.long("poll.interval.ms").unsigned_abs()),
            max_wait_ms: config.optional_long(MAX_WAIT),
        }
    }

    pub(crate) fn partition(&self) -> Fields {
        Fields::new().with("object", self.object.to_lowercase())
    }
}
