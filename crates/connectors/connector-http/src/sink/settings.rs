//! The HTTP sink's settings, and how they turn a record into an HTTP request.

use headwater_connect_data::java::literal_text;
use headwater_connect_data::json::{self, Members};
use headwater_connect_data::{
    Defaults, ErrorTolerance, Named, Result, SchemaAndValue, Secret, Value, Verbatim, choices,
    settings,
};
use headwater_connector_api::reporter::ReporterConfig;
use headwater_connector_api::{Choice, Problem, SinkRecord};
use headwater_http_client::Method;
use headwater_http_client::header::{CONTENT_TYPE, HeaderValue};

use crate::endpoint::{EndpointConfig, Head, Statuses, invalid};
use crate::template::{HeaderTemplates, UrlTemplate};

pub(super) const URL: &str = "http.api.url";
const ON_NULL: &str = "behavior.on.null.values";

const TOMBSTONE_CHOICE: Choice = Choice {
    cause: "is a tombstone",
    setting: ON_NULL,
    values: &[("delete", "send a DELETE request"), ("ignore", "skip tombstones")],
};

choices! {
    pub(super) enum BodyFormat {
        String = "string",
        Json = "json",
    }
}

choices! {
    pub(super) enum OnNull {
        Ignore = "ignore",
        Log = "log",
        Delete = "delete",
        Fail = "fail",
    }
}

choices! {
    pub(super) enum OnError {
        Ignore = "ignore",
        Log = "log",
        /// Treats the record as failed. errors.tolerance then determines whether the task
        /// continues.
        Report = "fail",
    }
}

settings! {
    pub(super) struct SinkConfig {
        .group("Requests");
        /// The URL to which records are sent. It can contain ${topic}, ${partition}, ${offset},
        /// ${key}, and ${FIELD} for a field of the record's value.
        url: String = string(URL).required();
        /// The HTTP method.
        method: String = string("request.method").default("POST").one_of(&["POST", "PUT", "PATCH"]);
        /// HTTP request headers, as NAME:VALUE pairs. They can use the same variables as the URL.
        headers: Named<String> = string("headers");
        /// Additional HTTP request headers that contain secrets. This setting is hidden like a
        /// password.
        sensitive_headers: Secret = password("sensitive.headers").low();
        /// The text that separates one HTTP header from the next in the list of configured headers.
        header_separator: Verbatim = string("header.separator").default("|").low();
        /// Whether the body is plain text or JSON.
        body_format: BodyFormat = string("request.body.format").default("string");
        /// Whether a tombstone is skipped, is sent as DELETE, or is a bad record. If it is not set,
        /// the task stops at the first tombstone.
        on_null: Named<OnNull> = string(ON_NULL).default("ignore");
        /// Whether a record that the HTTP endpoint rejects is skipped or treated as a failed
        /// record.
        on_error: OnError = string("behavior.on.error").default("fail");
        /// Additional HTTP status codes, such as 500, for which a record is treated as a bad record
        /// once its retries are exhausted.
        bad_statuses: Statuses = string("bad.record.status.codes").low();
        .group("Batches");
        /// The most records in a request.
        max_records: usize = int("batch.max.size").default(1).at_least(1);
        /// Whether a JSON request body is an array even if the batch size limit is one record. With
        /// a higher limit, it is always an array.
        is_always_array: bool = boolean("batch.json.as.array").default(true).low();
        /// The text that is written before the records in each HTTP request body.
        batch_prefix: Named<Verbatim> = string("batch.prefix").low();
        /// The text to add after the records in a request body.
        batch_suffix: Named<Verbatim> = string("batch.suffix").low();
        /// The text that separates the records in a request body.
        batch_separator: Verbatim = string("batch.separator").default(",").low();
        endpoint: EndpointConfig = EndpointConfig::declaration();
        reporter: ReporterConfig = ReporterConfig::declaration();
        tolerance: ErrorTolerance = ErrorTolerance::declaration();
        .group("Other");
        .refuse(&["regex.patterns", "regex.replacements"], "use a transform");
        .refuse(&["batch.key.pattern"], "a batch has the records with the same URL and headers");
        .ignore(&["regex.separator", "report.errors.as"]);
    }
}

pub(super) struct Settings {
    method: Method,
    url: UrlTemplate,
    headers: HeaderTemplates,
    is_json: bool,
    /// The prefix, record separator and suffix of a request body.
    framing: [String; 3],
    /// Whether the URL or the headers depend on the record.
    pub has_variables: bool,
    /// Whether its key is among those variables.
    pub has_key: bool,
    pub max_records: usize,
    pub on_null: OnNull,
    /// `None` if the user has chosen.
    pub tombstone_choice: Option<Choice>,
    pub on_error: OnError,
    pub bad_statuses: Statuses,
}

impl Settings {
    pub(super) fn new(config: &SinkConfig) -> Result<Self, Problem> {
        let separator =
            Some(&*config.header_separator.0).filter(|it| !it.is_empty()).unwrap_or("|");
        let headers = [config.headers.as_str(), config.sensitive_headers.expose()].join(separator);
        let headers =
            HeaderTemplates::new(&headers, separator).map_err(invalid(&config.headers.name))?;
        let url = UrlTemplate::new(&config.url).map_err(invalid(URL))?;

        let is_json = config.body_format == BodyFormat::Json;
        let is_array = is_json && (config.is_always_array || config.max_records > 1);
        let or_bracket = |text: &Named<Verbatim>, bracket: &str| {
            if is_array && !text.is_set { bracket.to_owned() } else { text.0.clone() }
        };

        let has_key = url.names().chain(headers.names()).any(|name| name == "key");
        if *config.on_null == OnNull::Delete && !has_key {
            let message = format!(
                "{ON_NULL}=delete needs ${{key}} in {URL} or headers, or a tombstone would delete \
                 everything."
            );
            return Err(Problem::error(ON_NULL, message));
        }

        let has_variables = url.names().chain(headers.names()).next().is_some();
        Ok(Self {
            method: config.method.parse().expect("the setting lists valid methods"),
            has_variables,
            has_key,
            url,
            headers,
            is_json,
            framing: [
                or_bracket(&config.batch_prefix, "["),
                config.batch_separator.0.clone(),
                or_bracket(&config.batch_suffix, "]"),
            ],
            max_records: config.max_records,
            on_null: *config.on_null,
            tombstone_choice: (!config.on_null.is_set).then_some(TOMBSTONE_CHOICE),
            bad_statuses: config.bad_statuses.clone(),
            // With `errors.tolerance=all`, report failed records to the worker, so that they reach
            // the dead-letter queue instead of being skipped by `behavior.on.error`.
            on_error: if config.tolerance == ErrorTolerance::All {
                OnError::Report
            } else {
                config.on_error
            },
        })
    }

    /// Builds the HTTP method, URL and headers for a record. An error means that it is invalid.
    pub(super) fn head(&self, source: &SinkRecord) -> Result<Head> {
        let variables = |name: &str| variable(source, name);
        let url = self.url.render(&variables)?;
        let mut headers = self.headers.render(&variables)?;
        if source.record.is_tombstone() {
            return Ok(Head { method: Method::DELETE, url, headers });
        }
        let content_type =
            if self.is_json { "application/json" } else { "text/plain; charset=UTF-8" };
        headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
        Ok(Head { method: self.method.clone(), url, headers })
    }

    /// A value as its part of the request body. An error means that the record is invalid.
    pub(super) fn part(
        &self,
        SchemaAndValue { schema, value }: &SchemaAndValue,
    ) -> Result<Vec<u8>> {
        let bytes = match value {
            Value::String(text) => Some(text.as_bytes()),
            Value::Bytes(bytes) => Some(bytes.as_slice()),
            _ => None,
        };
        let is_json_document = |bytes: &[u8]| {
            std::str::from_utf8(bytes).is_ok_and(|text| {
                text.trim_start().starts_with(['{', '[']) && Members::parse(text).is_ok()
            })
        };
        if let Some(bytes) = bytes.filter(|bytes| !self.is_json || is_json_document(bytes)) {
            return Ok(bytes.to_vec());
        }
        let mut part = Vec::new();
        let options = json::Options { numeric_decimals: true, defaults: Defaults::Never };
        json::write(&mut part, schema.as_ref(), value, options)?;
        Ok(part)
    }

    pub(super) fn body<'a>(&self, parts: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
        let [prefix, separator, suffix] = self.framing.each_ref().map(String::as_bytes);
        [prefix, &Vec::from_iter(parts).join(separator), suffix].concat()
    }
}

fn variable(source: &SinkRecord, name: &str) -> Option<String> {
    let record = &source.record;
    let value = match name {
        "topic" => return Some(record.topic.to_string()),
        "partition" => return Some(source.partition.index.to_string()),
        "offset" => return Some(source.offset.to_string()),
        "key" => &record.key.value,
        _ => name.split('.').try_fold(&record.value.value, Value::get)?,
    };
    match value {
        Value::Null | Value::Array(_) | Value::Map(_) | Value::Struct(_) => None,
        Value::Bytes(bytes) => String::from_utf8(bytes.clone()).ok(),
        _ => Some(literal_text(value)),
    }
}
