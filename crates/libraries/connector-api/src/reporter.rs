//! Reporter topics, as in Confluent's sink connectors: Kafka topics to which a sink writes the
//! external system's response to each record.

use std::sync::Arc;

use headwater_connect_data::json::write_string;
use headwater_connect_data::{choices, settings};

use crate::problem::Problem;

/// The maximum size of the response or error text in a reporter topic's record. Even with JSON
/// escapes, text of this size fits into a record of the default maximum size.
const MAX_TEXT_BYTES: usize = 128 << 10;
const SERVERS: &str = "reporter.bootstrap.servers";

choices! {
    /// The encoding of the values in a reporter topic.
    pub enum ValueFormat {
        /// A JSON string.
        Json = "json",
        /// Plain text, without JSON quoting.
        String = "string",
    }
}

settings! {
    /// The settings of one reporter topic.
    #[allow(missing_docs, reason = "the text of `name` is a parameter")]
    pub struct TopicConfig(purpose: &str) {
        name: Option<String> = string("name").doc(purpose);
        /// The number of partitions with which the reporter topic is created.
        partitions: i32 = int("partitions").default(1).low();
        /// The replication factor with which the reporter topic is created.
        replication_factor: Option<i16> = short("replication.factor").low();
        /// Whether the record values in the reporter topic are written as JSON strings or as plain
        /// text.
        format: ValueFormat = string("value.format").default("json").low();
    }
}

settings! {
    /// The `reporter.*` settings.
    pub struct ReporterConfig {
        .group("Reporter");
        /// The result topic.
        results: TopicConfig = TopicConfig::declaration(
            "The topic for the responses to accepted records."
        )
            .prefixed("reporter.result.topic.");
        /// The error topic.
        errors: TopicConfig = TopicConfig::declaration(
            "The topic for the errors of refused records."
        )
            .prefixed("reporter.error.topic.");
        /// The connector's name.
        connector: String = external("name");
        /// Has no effect. Setting it only produces a warning.
        servers: Option<String> = external(SERVERS);
        .ignore(&["reporter.*"]);
    }
}

impl ReporterConfig {
    /// Returns a warning if bootstrap servers are configured for the reporter topics. They are
    /// ignored, because those topics are always in the worker's cluster.
    #[must_use]
    pub fn cluster_warning(&self) -> Option<Problem> {
        let message = format!(
            "{SERVERS} is ignored: reporter topics are in the worker's cluster, and only those \
             that are named are written."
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

/// A topic to which a sink connector reports the outcome of each record: either the result topic or
/// the error topic.
#[derive(Debug)]
pub struct ReporterTopic {
    /// The reporter topic's name.
    pub name: String,
    /// The partition count to use if the topic has to be created.
    pub partitions: i32,
    /// The replication factor with which the reporter topic is created.
    pub replication_factor: Option<i16>,
    /// Whether it is the error topic, whose records also have the consumed value.
    pub is_for_errors: bool,
    is_json: bool,
}

impl ReporterTopic {
    /// Builds a record for the reporter topic with `text` as its value. Text over the size limit is
    /// truncated, which the header `truncated` indicates.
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

/// A record that a sink writes to a reporter topic to report the result for one consumed record.
/// The worker adds the consumed record's key and origin.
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
