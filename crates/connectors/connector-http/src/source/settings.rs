//! The HTTP source connector's settings, and building the HTTP request for a source offset.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Named, Result, Secret, choices, settings};
use headwater_connector_api::Problem;
use headwater_http_client::header::{ACCEPT, CONTENT_TYPE, HeaderValue};
use headwater_http_client::{Method, push_encoded};

use crate::endpoint::{EndpointConfig, Head, invalid};
use crate::template::{HeaderTemplates, Template, UrlTemplate, push_json};

pub(super) const URL: &str = "url";

fn check_pointer(text: &str) -> Result<()> {
    if text.is_empty() || text.starts_with('/') {
        Ok(())
    } else {
        Err(ConnectError::config("a JSON pointer begins with /"))
    }
}

choices! {
    pub(super) enum OffsetMode {
        Count = "SIMPLE_INCREMENTING",
        Chaining = "CHAINING",
        Cursor = "CURSOR_PAGINATION",
    }
}

settings! {
    pub(super) struct SourceConfig {
        .group("Requests");
        /// The URL to poll. It can contain ${offset} and ${entityName}, as can the request's
        /// parameters, headers and body.
        url: String = string(URL).required();
        /// The name of the topic to write to. It can contain ${entityName}, which is replaced by
        /// the polled entry of entity.names.
        topic: String = string("topic.name.pattern").required().non_empty();
        /// The names of the API entities to poll. Each is polled separately, with its own offset.
        entities: Vec<String> = list("entity.names");
        /// The HTTP method.
        method: String = string("http.request.method").default("GET").one_of(&["GET", "POST"]);
        /// NAME=VALUE pairs for the URL's query.
        parameters: String = string("http.request.parameters");
        /// The separator between the configured HTTP request parameters.
        parameter_separator: String = string("http.request.parameters.separator")
            .default("&")
            .non_empty()
            .low();
        /// The HTTP headers to send with each request, as NAME:VALUE pairs.
        headers: Named<String> = string("http.request.headers");
        /// Additional request headers that contain secrets. They are hidden like a password.
        sensitive_headers: Secret = password("http.request.sensitive.headers").low();
        /// The text that separates one header from the next in http.request.headers and
        /// http.request.sensitive.headers.
        header_separator: String = string("http.request.headers.separator").default("|").non_empty().low();
        /// The body, as JSON or as a form.
        body: String = string("http.request.body").low();
        /// The wait after a response without new records.
        interval: Duration = long("request.interval.ms").default(60_000).at_least(1);
        .group("Responses");
        /// How the connector derives the offset for its next HTTP request from the previous
        /// response.
        mode: Named<OffsetMode> = string("http.offset.mode").default("SIMPLE_INCREMENTING").high();
        /// The pagination offset to use in the first HTTP request.
        initial_offset: Named<Option<String>> = string("http.initial.offset");
        /// A JSON pointer to the array of records in an HTTP response. By default the whole
        /// response is used.
        data_pointer: String = string("http.response.data.json.pointer").checked_by(check_pointer);
        /// In CHAINING mode, the JSON pointer to the offset within each record of a response.
        offset_pointer: Named<Option<String>> = string("http.offset.json.pointer").checked_by(check_pointer);
        /// The JSON pointer to the next page's cursor in a response. Used with CURSOR_PAGINATION.
        next_page_pointer: Named<Option<String>> = string("http.next.page.json.pointer")
            .checked_by(check_pointer);
        /// A JSON pointer to the field of each record that becomes its Kafka record key.
        key_pointer: Option<String> = string("http.key.json.pointer").checked_by(check_pointer);
        /// Whether a repeated record is written again if a field other than its key has changed. If
        /// it is not set, the task stops at the first such record.
        writes_changes: Option<bool> = boolean("http.key.changes.enable").low();
        /// Whether a number that does not fit into 64 bits is rounded, instead of failing the task.
        rounds_numbers: bool = boolean("headwater.round.numbers").default(false).low();
        endpoint: EndpointConfig = EndpointConfig::declaration();
    }
}

/// How the offset for the next HTTP request is derived from the previous response.
pub(super) enum Mode {
    /// The offset is the number of records read so far.
    Count,
    /// The offset for the next request is taken from the last record, at this JSON pointer.
    Chaining(String),
    /// Cursor pagination: the offset for the next request is read from the response, at this JSON
    /// pointer.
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
    /// The names of the API entities to poll; a single empty name if none is configured.
    pub entities: Vec<String>,
    /// Whether the request uses `${offset}`. If not, every response is treated as the complete
    /// current state, and all its records are written.
    pub has_offset: bool,
    pub initial_offset: String,
    pub mode: Mode,
    pub data_pointer: String,
    pub key_pointer: Option<String>,
    pub writes_changes: Option<bool>,
    pub rounds_numbers: bool,
    pub interval: Duration,
}

impl Settings {
    pub(super) fn new(config: &SourceConfig) -> Result<Self, Problem> {
        let separator = &config.header_separator;
        let headers = [config.headers.as_str(), config.sensitive_headers.expose()].join(separator);
        let headers =
            HeaderTemplates::new(&headers, separator).map_err(invalid(&config.headers.name))?;
        let url = UrlTemplate::new(&url_with_parameters(config)).map_err(invalid(URL))?;
        let body = Template::new(&config.body);

        let names = Vec::from_iter(url.names().chain(headers.names()).chain(body.names()));
        if let Some(name) = names.iter().find(|name| !matches!(**name, "offset" | "entityName")) {
            return Err(Problem::error(
                URL,
                format!(
                    "${{{name}}} is unknown; a request can have ${{offset}} and ${{entityName}}."
                ),
            ));
        }

        let has_offset = names.contains(&"offset");
        let mode = mode(config, has_offset)?;
        let default_offset = if matches!(mode, Mode::Count) { "0" } else { "" };

        let mut entities = config.entities.clone();
        entities.sort();
        entities.dedup();
        entities.resize(entities.len().max(1), String::new());

        Ok(Self {
            method: config.method.parse().expect("the setting lists valid methods"),
            url,
            headers,
            body,
            has_json_body: config.body.starts_with(['{', '[']),
            topic: config.topic.clone(),
            entities,
            has_offset,
            initial_offset: config.initial_offset.as_deref().unwrap_or(default_offset).to_owned(),
            mode,
            data_pointer: config.data_pointer.clone(),
            key_pointer: config.key_pointer.clone(),
            writes_changes: config.writes_changes,
            rounds_numbers: config.rounds_numbers,
            interval: config.interval,
        })
    }

    pub(super) fn topic(&self, entity: &str) -> String {
        self.topic.replace("${entityName}", entity)
    }

    pub(super) fn request(&self, entity: &str, offset: &str) -> Result<(Head, String)> {
        let variables =
            |name: &str| Some(if name == "offset" { offset } else { entity }.to_owned());
        let body = self
            .body
            .render(&variables, if self.has_json_body { push_json } else { push_encoded })?;
        let mut headers = self.headers.render(&variables)?;
        headers.entry(ACCEPT).or_insert(HeaderValue::from_static("application/json"));
        if !body.is_empty() {
            let content_type = if self.has_json_body {
                "application/json"
            } else {
                "application/x-www-form-urlencoded"
            };
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
        }
        Ok((Head { method: self.method.clone(), url: self.url.render(&variables)?, headers }, body))
    }
}

fn url_with_parameters(config: &SourceConfig) -> String {
    let mut url = config.url.clone();
    let parameters = config.parameters.split(&config.parameter_separator);
    for parameter in parameters.map(str::trim).filter(|it| !it.is_empty()) {
        url.push(if url.contains('?') { '&' } else { '?' });
        url.push_str(&parameter.replace('&', "%26").replace('#', "%23").replace('+', "%2B"));
    }
    url
}

fn mode(config: &SourceConfig, has_offset: bool) -> Result<Mode, Problem> {
    let cause = format!("{}={}", config.mode.name, *config.mode);
    let initial = &config.initial_offset;
    match *config.mode {
        OffsetMode::Count if initial.as_ref().is_some_and(|it| it.parse::<u64>().is_err()) => Err(
            Problem::error(&initial.name, format!("{cause} needs a number in {}.", initial.name)),
        ),
        OffsetMode::Count => Ok(Mode::Count),
        _ if !has_offset => {
            Err(Problem::error(URL, format!("{cause} needs ${{offset}} in the request.")))
        }
        OffsetMode::Chaining => {
            Ok(Mode::Chaining(config.offset_pointer.required_by(cause)?.clone()))
        }
        OffsetMode::Cursor => {
            Ok(Mode::Cursor(config.next_page_pointer.required_by(cause)?.clone()))
        }
    }
}
