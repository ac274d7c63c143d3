//! The sink's settings, and the request that they make of a record.

use std::ops::RangeInclusive;

use headwater_connect_data::java::literal_text;
use headwater_connect_data::json::{self, Members};
use headwater_connect_data::{Config, ConfigDef, Result, SchemaAndValue, Setting, Validator, Value};
use headwater_connector_api::{Problem, SinkRecord, reporter};
use headwater_http_client::Method;
use headwater_http_client::header::{CONTENT_TYPE, HeaderValue};

use crate::endpoint::{self, Head, invalid, status_ranges};
use crate::template::{HeaderTemplates, UrlTemplate};

pub(super) const URL: &str = "http.api.url";
const BAD_STATUSES: &str = "bad.record.status.codes";
const ON_NULL: &str = "behavior.on.null.values";

pub(super) fn config_def() -> ConfigDef {
    ConfigDef::new()
        .group("Requests")
        .define(
            Setting::string(URL)
                .required()
                .doc("It can have ${topic}, ${partition}, ${offset}, ${key} and ${FIELD} of the value."),
        )
        .define(Setting::string("request.method").default("POST").one_of(&["POST", "PUT", "PATCH"]))
        .define(Setting::string("headers").doc("NAME:VALUE pairs, with the URL's variables."))
        .define(Setting::password("sensitive.headers").low().doc("Further headers, which are never shown."))
        .define(Setting::string("header.separator").default("|").low())
        .define(Setting::string("request.body.format").default("string").one_of(&["string", "json"]))
        .define(Setting::string(ON_NULL).default("ignore").one_of(&["ignore", "log", "delete", "fail"]))
        .define(Setting::string("behavior.on.error").default("fail").one_of(&["ignore", "log", "fail"]))
        .define(
            Setting::string(BAD_STATUSES)
                .validator(Validator::Custom(|text| status_ranges(text).map(drop)))
                .low()
                .doc("Further statuses that make a record bad after its retries, such as 500."),
        )
        .group("Batches")
        .define(Setting::int("batch.max.size").default(1).at_least(1).doc("The most records in a request."))
        .define(
            Setting::boolean("batch.json.as.array")
                .default(true)
                .low()
                .doc("If false, a single record is not in an array."),
        )
        .define(Setting::string("batch.prefix").low())
        .define(Setting::string("batch.suffix").low())
        .define(Setting::string("batch.separator").default(",").low())
        .embed("", endpoint::config_def())
        .embed("", reporter::config_def())
        .group("Other")
        .refuse(&["regex.patterns", "regex.replacements"], "use a transform")
        .refuse(&["batch.key.pattern"], "a batch has the records with the same URL and headers")
        .ignore(&["regex.separator", "report.errors.as"])
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnNull {
    Ignore,
    Log,
    Delete,
    Fail,
}

#[derive(Clone, Copy)]
pub(super) enum OnError {
    Ignore,
    Log,
    /// It is a bad record, so `errors.tolerance` decides.
    Report,
}

pub(super) struct Settings {
    method: Method,
    url: UrlTemplate,
    headers: HeaderTemplates,
    is_json: bool,
    /// What precedes, separates and follows the records of a body.
    framing: [String; 3],
    /// Whether the URL or the headers depend on the record.
    pub has_variables: bool,
    pub max_records: usize,
    pub on_null: OnNull,
    pub on_error: OnError,
    pub bad_statuses: Vec<RangeInclusive<u16>>,
}

impl Settings {
    pub(super) fn new(config: &Config) -> Result<Self, Problem> {
        // Not trimmed, because a line break is a common separator.
        let original = |name: &str, default: &str| {
            config.originals().get(name).map_or(default, String::as_str).to_owned()
        };
        let separator = Some(original("header.separator", ""))
            .filter(|it| !it.is_empty())
            .unwrap_or_else(|| "|".to_owned());
        let headers = [config.string("headers"), config.string("sensitive.headers")].join(&separator);
        let headers = HeaderTemplates::new(&headers, &separator).map_err(invalid("headers"))?;
        let url = UrlTemplate::new(config.string(URL)).map_err(invalid(URL))?;
        let (is_json, max_records) =
            (config.string("request.body.format") == "json", config.int("batch.max.size"));
        let is_array = is_json && (config.boolean("batch.json.as.array") || max_records > 1);
        let (prefix, suffix) = if is_array { ("[", "]") } else { ("", "") };
        let on_null = match config.string(ON_NULL) {
            "log" => OnNull::Log,
            "delete" => OnNull::Delete,
            "fail" => OnNull::Fail,
            _ => OnNull::Ignore,
        };
        if on_null == OnNull::Delete && url.names().chain(headers.names()).all(|name| name != "key") {
            let message = format!(
                "{ON_NULL}=delete needs ${{key}} in {URL} or headers, or a tombstone would delete everything."
            );
            return Err(Problem::error(ON_NULL, message));
        }
        let has_variables = url.names().chain(headers.names()).next().is_some();
        Ok(Self {
            method: config.string("request.method").parse().expect("the setting lists valid methods"),
            has_variables,
            url,
            headers,
            is_json,
            framing: [
                original("batch.prefix", prefix),
                original("batch.separator", ","),
                original("batch.suffix", suffix),
            ],
            max_records: max_records.unsigned_abs() as usize,
            on_null,
            bad_statuses: status_ranges(config.string(BAD_STATUSES)).unwrap_or_default(),
            on_error: match config.string("behavior.on.error") {
                // A dead-letter queue gets the records that this setting would only skip.
                _ if config.string("errors.tolerance") == "all" => OnError::Report,
                "ignore" => OnError::Ignore,
                "log" => OnError::Log,
                _ => OnError::Report,
            },
        })
    }

    /// The request of a record, and its part of the body. The error is that of a bad record.
    pub(super) fn request(&self, source: &SinkRecord) -> Result<(Head, Vec<u8>)> {
        let variables = |name: &str| variable(source, name);
        let (url, mut headers) = (self.url.render(&variables)?, self.headers.render(&variables)?);
        if source.record.is_tombstone() {
            return Ok((Head { method: Method::DELETE, url, headers }, Vec::new()));
        }
        let content_type = if self.is_json { "application/json" } else { "text/plain; charset=UTF-8" };
        headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
        Ok((Head { method: self.method.clone(), url, headers }, self.part(&source.record.value)?))
    }

    fn part(&self, SchemaAndValue { schema, value }: &SchemaAndValue) -> Result<Vec<u8>> {
        let bytes = match value {
            Value::String(text) => Some(text.as_bytes()),
            Value::Bytes(bytes) => Some(bytes.as_slice()),
            _ => None,
        };
        let is_json_document = |bytes: &[u8]| {
            std::str::from_utf8(bytes)
                .is_ok_and(|text| text.trim_start().starts_with(['{', '[']) && Members::parse(text).is_ok())
        };
        if let Some(bytes) = bytes.filter(|bytes| !self.is_json || is_json_document(bytes)) {
            return Ok(bytes.to_vec());
        }
        let mut part = Vec::new();
        let options = json::Options { numeric_decimals: true, ..json::Options::default() };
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
