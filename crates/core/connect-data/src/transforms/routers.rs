//! `RegexRouter` and `TimestampRouter`: change the topic.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Configurable;
use crate::java::{Replacement, SimpleDateFormat};
use crate::{ConfigDef, ConnectError, Properties, Record, Result, Transform, Validator, settings};

pub(super) struct RegexRouter {
    replacement: Replacement,
    routes: BTreeMap<Arc<str>, Arc<str>>,
}

impl RegexRouter {
    /// The maximum number of cached mappings from original to new topic names. A full cache is
    /// cleared.
    const MAX_ROUTES: usize = 4096;

    pub fn with(regex: &str, replacement: &str) -> Result<Self> {
        Ok(Self { replacement: Replacement::new(regex, replacement)?, routes: BTreeMap::new() })
    }

    pub fn route(&mut self, topic: &Arc<str>) -> Result<Arc<str>> {
        if let Some(route) = self.routes.get(topic) {
            return Ok(route.clone());
        }
        if self.routes.len() >= Self::MAX_ROUTES {
            self.routes.clear();
        }
        let route = self.replacement.apply(topic)?.map_or_else(|| topic.clone(), Arc::from);
        self.routes.insert(topic.clone(), route.clone());
        Ok(route)
    }
}

settings! {
    struct RegexRouterConfig {
        /// A regular expression that must match the whole topic name.
        regex: String = string("regex").required().validator(Validator::BacktrackingRegex);
        /// The new name, in which $1 is the first group.
        replacement: String = string("replacement").required();
    }
}

impl Configurable for RegexRouter {
    fn config_def() -> ConfigDef {
        RegexRouterConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = RegexRouterConfig::declaration().parse(properties)?;
        Self::with(&config.regex, &config.replacement)
    }
}

impl Transform for RegexRouter {
    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        Ok(Some(Record { topic: self.route(&record.topic)?, ..record }))
    }
}

pub(super) struct TimestampRouter {
    topic_format: String,
    timestamp_format: SimpleDateFormat,
}

settings! {
    struct TimestampRouterConfig {
        /// The format of the new topic name, in which ${topic} and ${timestamp} are replaced by the
        /// record's topic and timestamp.
        topic_format: String = string("topic.format").default("${topic}-${timestamp}").high();
        /// A SimpleDateFormat pattern, in UTC.
        timestamp_format: SimpleDateFormat = string("timestamp.format").default("yyyyMMdd").high();
    }
}

impl Configurable for TimestampRouter {
    fn config_def() -> ConfigDef {
        TimestampRouterConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = TimestampRouterConfig::declaration().parse(properties)?;
        Ok(Self { topic_format: config.topic_format, timestamp_format: config.timestamp_format })
    }
}

impl Transform for TimestampRouter {
    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        let timestamp_ms =
            record.timestamp_ms.ok_or_else(|| ConnectError::data("Timestamp missing on record"))?;
        let topic = self
            .topic_format
            .replace("${topic}", &record.topic)
            .replace("${timestamp}", &self.timestamp_format.format(timestamp_ms));
        Ok(Some(Record { topic: topic.into(), ..record }))
    }
}
