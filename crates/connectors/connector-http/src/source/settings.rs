//! The source's settings, and the request that they make for an offset.

use std::time::Duration;

use headwater_connect_data::{Config, ConfigDef, Result, Setting, Validator};
use headwater_connector_api::Problem;
use headwater_http_client::header::{ACCEPT, CONTENT_TYPE, HeaderValue};
use headwater_http_client::{Method, push_encoded};

use crate::endpoint::{self, Head, invalid};
use crate::template::{HeaderTemplates, Template, UrlTemplate, push_json};

pub(super) const URL: &str = "url";
const HEADERS: &str = "http.request.headers";
const MODE: &str = "http.offset.mode";
const INITIAL_OFFSET: &str = "http.initial.offset";
const OFFSET_POINTER: &str = "http.offset.json.pointer";
const NEXT_PAGE_POINTER: &str = "http.next.page.json.pointer";

fn pointer(name: &str) -> Setting {
    let check = |text: &str| {
        if text.is_empty() || text.starts_with('/') {
            Ok(())
        } else {
            Err("a JSON pointer begins with /".to_owned())
        }
    };
    Setting::string(name).validator(Validator::Custom(check))
}

pub(super) fn config_def() -> ConfigDef {
    ConfigDef::new()
        .group("Requests")
        .define(
            Setting::string(URL)
                .required()
                .doc("It can have ${offset} and ${entityName}, as can parameters, headers and body."),
        )
        .define(
            Setting::string("topic.name.pattern")
                .required()
                .validator(Validator::NonEmpty)
                .doc("It can have ${entityName}."),
        )
        .define(Setting::list("entity.names").doc("Each is polled separately, with its own offset."))
        .define(Setting::string("http.request.method").default("GET").one_of(&["GET", "POST"]))
        .define(Setting::string("http.request.parameters").doc("NAME=VALUE pairs for the URL's query."))
        .define(
            Setting::string("http.request.parameters.separator")
                .default("&")
                .validator(Validator::NonEmpty)
                .low(),
        )
        .define(Setting::string(HEADERS).doc("NAME:VALUE pairs."))
        .define(
            Setting::password("http.request.sensitive.headers")
                .low()
                .doc("Further headers, which are never shown."),
        )
        .define(
            Setting::string("http.request.headers.separator")
                .default("|")
                .validator(Validator::NonEmpty)
                .low(),
        )
        .define(Setting::string("http.request.body").low())
        .define(
            Setting::long("request.interval.ms")
                .default(60_000)
                .at_least(1)
                .doc("The wait after a response without new records."),
        )
        .group("Responses")
        .define(
            Setting::string(MODE)
                .default("SIMPLE_INCREMENTING")
                .one_of(&["SIMPLE_INCREMENTING", "CHAINING", "CURSOR_PAGINATION"])
                .high(),
        )
        .define(Setting::string(INITIAL_OFFSET).doc("The offset of the first request."))
        .define(
            pointer("http.response.data.json.pointer")
                .doc("The array of records in a response; by default the whole response."),
        )
        .define(pointer(OFFSET_POINTER).doc("For CHAINING: the offset in each record."))
        .define(
            pointer(NEXT_PAGE_POINTER).doc("For CURSOR_PAGINATION: the next page's cursor in a response."),
        )
        .define(pointer("http.key.json.pointer").doc("The key in each record."))
        .embed("", endpoint::config_def())
}

/// How the next request's offset follows from a response.
pub(super) enum Mode {
    /// The number of records so far.
    Count,
    /// The last record's field at this pointer.
    Chaining(String),
    /// The response's field at this pointer.
    Cursor(String),
}

pub(super) struct Settings {
    method: Method,
    url: UrlTemplate,
    headers: HeaderTemplates,
    body: Template,
    /// Whether the body is JSON, and not a form.
    has_json_body: bool,
    topic: String,
    /// One empty name if there are none.
    pub entities: Vec<String>,
    /// Without `${offset}` every response is the current state, and all its records are written.
    pub has_offset: bool,
    pub initial_offset: String,
    pub mode: Mode,
    pub data_pointer: String,
    pub key_pointer: Option<String>,
    pub interval: Duration,
}

impl Settings {
    pub(super) fn new(config: &Config) -> Result<Self, Problem> {
        let separator = config.string("http.request.headers.separator");
        let headers =
            [config.string(HEADERS), config.string("http.request.sensitive.headers")].join(separator);
        let headers = HeaderTemplates::new(&headers, separator).map_err(invalid(HEADERS))?;
        let url = UrlTemplate::new(&url_with_parameters(config)).map_err(invalid(URL))?;
        let body = Template::new(config.string("http.request.body"));
        let names = Vec::from_iter(url.names().chain(headers.names()).chain(body.names()));
        if let Some(name) = names.iter().find(|name| !matches!(**name, "offset" | "entityName")) {
            return Err(Problem::error(
                URL,
                format!("${{{name}}} is unknown; a request can have ${{offset}} and ${{entityName}}."),
            ));
        }
        let has_offset = names.contains(&"offset");
        let mode = mode(config, has_offset)?;
        let default_offset = if matches!(mode, Mode::Count) { "0" } else { "" };
        let mut entities = Vec::from_iter(config.list("entity.names").into_iter().map(String::from));
        entities.sort();
        entities.dedup();
        entities.resize(entities.len().max(1), String::new());
        Ok(Self {
            method: config.string("http.request.method").parse().expect("the setting lists valid methods"),
            url,
            headers,
            body,
            has_json_body: config.string("http.request.body").starts_with(['{', '[']),
            topic: config.string("topic.name.pattern").to_owned(),
            entities,
            has_offset,
            initial_offset: config.optional_string(INITIAL_OFFSET).unwrap_or(default_offset).to_owned(),
            mode,
            data_pointer: config.string("http.response.data.json.pointer").to_owned(),
            key_pointer: config.optional_string("http.key.json.pointer").map(String::from),
            interval: Duration::from_millis(config.long("request.interval.ms").unsigned_abs()),
        })
    }

    pub(super) fn topic(&self, entity: &str) -> String {
        self.topic.replace("${entityName}", entity)
    }

    pub(super) fn request(&self, entity: &str, offset: &str) -> Result<(Head, String)> {
        let variables = |name: &str| Some(if name == "offset" { offset } else { entity }.to_owned());
        let body = self.body.render(&variables, if self.has_json_body { push_json } else { push_encoded })?;
        let mut headers = self.headers.render(&variables)?;
        headers.entry(ACCEPT).or_insert(HeaderValue::from_static("application/json"));
        if !body.is_empty() {
            let content_type =
                if self.has_json_body { "application/json" } else { "application/x-www-form-urlencoded" };
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
        }
        Ok((Head { method: self.method.clone(), url: self.url.render(&variables)?, headers }, body))
    }
}

fn url_with_parameters(config: &Config) -> String {
    let mut url = config.string(URL).to_owned();
    let parameters =
        config.string("http.request.parameters").split(config.string("http.request.parameters.separator"));
    for parameter in parameters.map(str::trim).filter(|it| !it.is_empty()) {
        url.push(if url.contains('?') { '&' } else { '?' });
        url.push_str(&parameter.replace('&', "%26").replace('#', "%23").replace('+', "%2B"));
    }
    url
}

fn mode(config: &Config, has_offset: bool) -> Result<Mode, Problem> {
    let name = config.string(MODE);
    let pointer = |setting: &str| match config.optional_string(setting) {
        _ if !has_offset => {
            Err(Problem::error(URL, format!("{MODE}={name} needs ${{offset}} in the request.")))
        }
        Some(pointer) => Ok(pointer.to_owned()),
        None => Err(Problem::error(setting, format!("{MODE}={name} needs {setting}."))),
    };
    match name {
        "CHAINING" => pointer(OFFSET_POINTER).map(Mode::Chaining),
        "CURSOR_PAGINATION" => pointer(NEXT_PAGE_POINTER).map(Mode::Cursor),
        _ if config.optional_string(INITIAL_OFFSET).is_some_and(|it| it.parse::<u64>().is_err()) => {
            Err(Problem::error(INITIAL_OFFSET, format!("{MODE}={name} needs a number in {INITIAL_OFFSET}.")))
        }
        _ => Ok(Mode::Count),
    }
}
