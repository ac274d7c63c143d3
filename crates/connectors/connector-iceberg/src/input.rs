//! The input from which a sink of SQL writes its table. A property of the table records it, so that
//! an unrelated input cannot take the table of a dropped sink.

use headwater_iceberg::metadata::Metadata;
use serde::{Deserialize, Serialize};

use crate::settings::Settings;

pub(crate) const PROPERTY: &str = "headwater.input";
/// The property with the time from which a history has every change, in milliseconds.
pub(crate) const HISTORY_START: &str = "headwater.history.start-ms";

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SinkInput {
    pub topic: String,
    /// The sorted names of the key's columns; `None` for a stream or a history.
    pub key: Option<Vec<String>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_history: bool,
}

impl SinkInput {
    /// `None` for a plain connector.
    pub(crate) fn of_sink(Settings { declared, config, .. }: &Settings) -> Option<Self> {
        let key = declared.as_ref()?.iter().filter(|column| column.is_key);
        let mut key = Vec::from_iter(key.map(|column| column.name.clone()));
        key.sort();
        Some(Self {
            topic: config.topics.join(","),
            key: config.upserts.then_some(key),
            is_history: config.keeps_history(),
        })
    }

    pub(crate) fn of_table(table: &Metadata) -> Option<Self> {
        serde_json::from_str(table.properties.get(PROPERTY)?).ok()
    }

    pub(crate) fn to_json(&self) -> String {
        serde_json::to_string(self).expect("it has only texts")
    }
}
