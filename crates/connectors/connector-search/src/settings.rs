//! The search sink's parsed settings, which determine each record's index, document id and schema
//! handling.

use std::collections::BTreeMap;

use headwater_change_events::UnavailableValue;
use headwater_connect_data::{ConfigProblem, ErrorTolerance, Named};
use headwater_connector_api::Problem;
use headwater_http_client::Retries;

use crate::config::{IdSource, OnError, OnNull, SearchConfig, WriteMethod};

pub(crate) struct DataStream {
    /// The data stream's name, with the variable `${topic}`.
    pub name: String,
    pub timestamp_fields: Vec<String>,
}

pub(crate) struct Settings {
    ignores_keys: bool,
    topics_without_key: Vec<String>,
    id_without_key: IdSource,
    ignores_schemas: bool,
    topics_without_schema: Vec<String>,
    /// The configured index names, by topic.
    pub index_names: BTreeMap<String, String>,
    pub compacts_maps: bool,
    pub is_upsert: bool,
    pub unavailable: UnavailableValue,
    pub version_header: Option<String>,
    pub data_stream: Option<DataStream>,
    pub on_null: OnNull,
    /// Whether `on_null` is the user's choice, and not the default of the connector's class.
    pub has_chosen_on_null: bool,
    pub on_invalid: OnError,
    pub on_malformed: OnError,
    pub on_conflict: OnError,
    /// How to handle a version conflict that cannot be attributed to a redelivered record, such as
    /// a duplicate document id in a data stream.
    pub on_unexplained_conflict: OnError,
    pub max_actions: usize,
    pub max_bytes: usize,
    pub retries: Retries,
}

impl Settings {
    pub(crate) fn new(config: SearchConfig) -> Result<Self, Problem> {
        // With `errors.tolerance=all`, report failed records to the worker, so that they reach the
        // dead-letter queue even if the connector's own settings would skip them.
        let unless_tolerant =
            |action| if config.tolerance == ErrorTolerance::All { OnError::Report } else { action };
        let settings = Self {
            data_stream: data_stream(&config)?,
            index_names: index_names(&config.index_map)?,
            ignores_keys: config.generates_ids || config.ignores_keys,
            topics_without_key: config.topics_without_key,
            id_without_key: match config.generates_ids {
                true => IdSource::Server,
                false => config.id_without_key.unwrap_or(IdSource::Position),
            },
            ignores_schemas: config.ignores_schemas,
            topics_without_schema: config.topics_without_schema,
            compacts_maps: config.compacts_maps,
            is_upsert: config.aiven_write_method.unwrap_or(config.write_method)
                == WriteMethod::Upsert,
            unavailable: config.unavailable,
            version_header: config.version_header,
            on_null: *config.on_null,
            has_chosen_on_null: config.on_null.is_set,
            on_invalid: unless_tolerant(if config.drops_invalid {
                OnError::Warn
            } else {
                OnError::Report
            }),
            on_malformed: unless_tolerant(config.on_malformed),
            on_conflict: config.on_conflict,
            on_unexplained_conflict: match config.on_conflict {
                OnError::Report => OnError::Report,
                OnError::Ignore | OnError::Warn => unless_tolerant(OnError::Warn),
            },
            max_actions: config.max_actions,
            max_bytes: config.max_bytes.try_into().unwrap_or(usize::MAX),
            retries: Retries::new(config.max_retries, config.backoff),
        };

        settings.conflict().map_or(Ok(settings), Err)
    }

    fn conflict(&self) -> Option<Problem> {
        let is_stream = self.data_stream.is_some();
        let (setting, why) = if is_stream && self.is_upsert {
            ("write.method", "cannot be upsert: a data stream is append-only")
        } else if is_stream && self.on_null == OnNull::Delete {
            ("behavior.on.null.values", "cannot be delete: a data stream is append-only")
        } else if is_stream && !self.index_names.is_empty() {
            ("topic.index.map", "cannot be used with data streams")
        } else if self.is_upsert && self.id_without_key == IdSource::Server {
            ("write.method", "cannot be upsert with ids that the server chooses")
        } else if self.version_header.is_some() && (self.is_upsert || is_stream) {
            (
                "external.version.header",
                "cannot be used with upserts or data streams, which have no external versions",
            )
        } else {
            return None;
        };
        Some(Problem::error(setting, format!("{setting} {why}.")))
    }

    pub(crate) fn id_source(&self, topic: &str) -> IdSource {
        let is_ignored = self.ignores_keys || self.topics_without_key.iter().any(|it| it == topic);
        if is_ignored { self.id_without_key } else { IdSource::Key }
    }

    pub(crate) fn uses_all_keys(&self) -> bool {
        !self.ignores_keys && self.topics_without_key.is_empty()
    }

    pub(crate) fn uses_schema(&self, topic: &str) -> bool {
        !self.ignores_schemas && self.topics_without_schema.iter().all(|it| it != topic)
    }
}

fn index_names(pairs: &Named<Vec<String>>) -> Result<BTreeMap<String, String>, ConfigProblem> {
    let pair = |text: &String| match text
        .split_once(':')
        .map(|(topic, index)| (topic.trim(), index.trim()))
    {
        Some((topic, index)) if is_index_name(index) => Ok((topic.to_owned(), index.to_owned())),
        _ => {
            Err(pairs.invalid(format_args!("{text:?} is not TOPIC:INDEX with a valid index name")))
        }
    };
    pairs.iter().map(pair).collect()
}

pub(crate) fn is_index_name(name: &str) -> bool {
    const MAX_BYTES: usize = 255;
    let is_forbidden = |it: char| it.is_control() || " \"*\\<|,>/?#:".contains(it);
    !matches!(name, "" | "." | "..")
        && name.len() <= MAX_BYTES
        && !name.starts_with(['-', '_', '+'])
        && !name.contains(is_forbidden)
}

fn data_stream(config: &SearchConfig) -> Result<Option<DataStream>, Problem> {
    let kind = config.stream_type.as_ref().filter(|kind| !kind.eq_ignore_ascii_case("none"));
    match (kind, &config.dataset) {
        (None, None) => Ok(None),
        (Some(kind), Some(dataset)) => Ok(Some(DataStream {
            name: format!("{kind}-{dataset}-{}", config.namespace),
            timestamp_fields: config.timestamp_fields.clone(),
        })),
        _ => Err(Problem::error(
            "data.stream.type",
            "Set both data.stream.type and data.stream.dataset, or neither.",
        )),
    }
}
