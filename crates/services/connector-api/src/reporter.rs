//! Confluent's reporter topics, which get a destination's response to each record.

use std::sync::Arc;

use headwater_connect_data::json::write_string;
use headwater_connect_data::{choices, settings};

use crate::problem::Problem;

/// Even with JSON escapes, a value of this size fits into a record of the default maximum size.
const MAX_TEXT_BYTES: usize = 128 << 10;
const SERVERS: &str = "reporter.bootstrap.servers";

choices! {
    /// The encoding of the values in a reporter topic.
    pub enum ValueFormat {
        /// A JSON string.
        Json = "json",
        /// The text itself.
        String = "string",
    }
}

settings! {
    /// The settings of one reporter topic.
    #[allow(missing_docs, reason = "the text of `name` is a parameter")]
    pub struct TopicConfig(purpose: &str) {
        name: Option<String> = string("name").doc(purpose);
        /// The partitions of a new topic.
        partitions: i32 = int("partitions").default(1).low();
        /// The replicas of a new topic.
        replication_factor: Option<i16> = short("replication.factor").low();
        /// Whether a value is a JSON string or plain text.
        format: ValueFormat = string("value.format").default("json").low();
    }
}

settings! {
    /// The `reporter.*` settings.
    pub struct ReporterConfig {
        .group("Reporter");
        /// The result topic.
        results: TopicConfig = TopicConfig::declaration("The topic for the responses to accepted records.")
            .prefixed("reporter.result.topic.");
        /// The error topic.
        errors: TopicConfig = TopicConfig::declaration("The topic for the errors of refused records.")
            .prefixed("reporter.error.topic.");
        /// The connector's name.
        connector: String = external("name");
        /// Read only for a warning.
        servers: Option<String> = external(SERVERS);
        .ignore(&["reporter.*"]);
    }
}

impl ReporterConfig {
    /// The warning for a configuration that names a cluster for its reporter topics.
    #[must_use]
    pub fn cluster_warning(&self) -> Option<Problem> {
        let message = format!(
            "{SERVERS} is ignored: reporter topics are in the worker's cluster, and only those that are named are written."
        );
        self.servers.as_ref().map(|_| Problem::warning(SERVERS, message))
    }

    /// The result topic, if the settings name one.
    #[must_use]
    pub fn result_topic(&self) -> Option<Arc<ReporterTopic>> {
        self.topic(&self.results, false)
    }

    /// The error topic, if the settings name one.
    #[must_use]
    pub fn error_topic(&self) -> Option<Arc<ReporterTopic>> {
        self.topic(&self.errors, true)
    }

    fn topic(&self, topic: &TopicConfig, is_for_errors: bool) -> Option<Arc<ReporterTopic>> {
        Some(Arc::new(ReporterTopic {
            name: topic.name.as_ref()?.replace("${connector}", &self.connector),
            partitions: topic.partitions,
            replication_factor: topic.replication_factor,
            is_for_errors,
            is_json: topic.format == ValueFormat::Json,
        }))
    }
}

/// A result topic or an error topic.
#[derive(Debug)]
pub struct ReporterTopic {
    /// The reporter topic's name.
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
    /// The topic to which the report is written.
    pub topic: Arc<ReporterTopic>,
    /// The record's value.
    pub value: Arc<[u8]>,
    /// The record's headers.
    pub headers: Vec<(&'static str, String)>,
}
