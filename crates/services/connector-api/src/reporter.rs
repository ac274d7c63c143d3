//! Confluent's reporter topics, which get a destination's response to each record.

use std::sync::Arc;

use headwater_connect_data::json::write_string;
use headwater_connect_data::{Config, ConfigDef, Setting};

use crate::problem::Problem;

/// Even with JSON escapes, a value of this size fits into a record of the default maximum size.
const MAX_TEXT_BYTES: usize = 128 << 10;
const SERVERS: &str = "reporter.bootstrap.servers";

/// The `reporter.*` settings.
pub fn config_def() -> ConfigDef {
    let topic = |doc: &str| {
        ConfigDef::new()
            .define(Setting::string("name").doc(doc))
            .define(Setting::int("partitions").default(1).low().doc("The partitions of a new topic."))
            .define(Setting::short("replication.factor").low().doc("The replicas of a new topic."))
            .define(Setting::string("value.format").default("json").one_of(&["json", "string"]).low())
    };
    ConfigDef::new()
        .group("Reporter")
        .embed("reporter.result.topic.", topic("The topic for the responses to accepted records."))
        .embed("reporter.error.topic.", topic("The topic for the errors of refused records."))
        .ignore(&["reporter.*"])
}

/// The warning for a configuration that names a cluster for its reporter topics.
#[must_use]
pub fn cluster_warning(config: &Config) -> Option<Problem> {
    let message = format!(
        "{SERVERS} is ignored: reporter topics are in the worker's cluster, and only those that are named are written."
    );
    config.optional_string(SERVERS).map(|_| Problem::warning(SERVERS, message))
}

/// A result topic or an error topic.
#[derive(Debug)]
pub struct ReporterTopic {
    /// Its name.
    pub name: String,
    /// The partitions of a new topic.
    pub partitions: i32,
    /// The replicas of a new topic.
    pub replication_factor: Option<i16>,
    /// Whether it is the error topic, whose records also have the consumed value.
    pub is_for_errors: bool,
    is_json: bool,
}

impl ReporterTopic {
    /// The result topic, if the settings name one.
    #[must_use]
    pub fn for_results(config: &Config) -> Option<Arc<Self>> {
        Self::new(config, false)
    }

    /// The error topic, if the settings name one.
    #[must_use]
    pub fn for_errors(config: &Config) -> Option<Arc<Self>> {
        Self::new(config, true)
    }

    fn new(config: &Config, is_for_errors: bool) -> Option<Arc<Self>> {
        let kind = if is_for_errors { "error" } else { "result" };
        let setting = |name| format!("reporter.{kind}.topic.{name}");
        Some(Arc::new(Self {
            name: config.optional_string(&setting("name"))?.replace("${connector}", config.string("name")),
            partitions: config.int(&setting("partitions")),
            replication_factor: config.string(&setting("replication.factor")).parse().ok(),
            is_for_errors,
            is_json: config.string(&setting("value.format")) == "json",
        }))
    }

    /// A record with this text. A long text is truncated, and the record then has the header `truncated`.
    #[must_use]
    pub fn record(self: &Arc<Self>, text: &[u8], status: Option<u16>) -> ReporterRecord {
        let mut headers = Vec::from_iter(status.map(|status| ("status_code", status.to_string())));
        headers.extend((text.len() > MAX_TEXT_BYTES).then(|| ("truncated", true.to_string())));
        let text = &text[..text.len().min(MAX_TEXT_BYTES)];
        let mut value = Vec::new();
        match self.is_json {
            true => write_string(&mut value, &String::from_utf8_lossy(text)),
            false => value.extend_from_slice(text),
        }
        ReporterRecord { topic: Arc::clone(self), value: value.into(), headers }
    }
}

/// A record for a reporter topic. The worker adds the key and the origin of the consumed record.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ReporterRecord {
    /// Its topic.
    pub topic: Arc<ReporterTopic>,
    /// Its value.
    pub value: Arc<[u8]>,
    /// Its headers.
    pub headers: Vec<(&'static str, String)>,
}
