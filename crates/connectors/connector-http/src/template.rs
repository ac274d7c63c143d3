//! Settings with `${name}` variables, and the escaping of their values.

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_http_client::header::{HeaderMap, HeaderName, HeaderValue};
use headwater_http_client::{Url, parse_url, push_encoded};

/// The maximum length of a rendered URL. Most servers allow less, and the HTTP library allows 64
/// KiB.
const MAX_URL_BYTES: usize = 32 << 10;

/// A function that looks up a template variable's value by name, and returns `None` if it has none.
pub(crate) type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

/// A parsed text template. Its parts alternate between literal text and variable names; the first
/// and last are literal text.
pub(crate) struct Template(Vec<String>);

impl Template {
    pub(crate) fn new(mut text: &str) -> Self {
        let mut parts = Vec::new();
        while let Some((literal, (name, rest))) =
            text.split_once("${").and_then(|(literal, rest)| Some((literal, rest.split_once('}')?)))
        {
            parts.extend([literal.to_owned(), name.to_owned()]);
            text = rest;
        }
        parts.push(text.to_owned());
        Self(parts)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().skip(1).step_by(2).map(String::as_str)
    }

    /// Replaces the template's variables with their escaped values. Variables inside those values
    /// are not expanded.
    pub(crate) fn render(
        &self,
        variables: Variables<'_>,
        escape: fn(&mut String, &str),
    ) -> Result<String> {
        let mut text = self.0[0].clone();
        for [name, literal] in self.0[1..].as_chunks().0 {
            let missing = || {
                ConnectError::data(format!("${{{name}}} is missing, null or not a single value"))
            };
            escape(&mut text, &variables(name).ok_or_else(missing)?);
            text.push_str(literal);
        }
        Ok(text)
    }
}

/// Escapes text for the inside of a JSON string.
pub(crate) fn push_json(out: &mut String, text: &str) {
    let quoted = serde_json::Value::from(text).to_string();
    out.push_str(&quoted[1..quoted.len() - 1]);
}

/// A URL with variables in its path or query.
pub(crate) struct UrlTemplate(Template);

impl UrlTemplate {
    pub(crate) fn new(text: &str) -> Result<Self> {
        let template = Template::new(text);
        let sample =
            |value: &str| parse_url(&template.render(&|_| Some(value.to_owned()), push_encoded)?);
        if sample("1")?.origin() != sample("2")?.origin() {
            return Err(ConnectError::config("a variable can be only in the URL's path or query"));
        }
        Ok(Self(template))
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.names()
    }

    pub(crate) fn render(&self, variables: Variables<'_>) -> Result<Url> {
        let text = self.0.render(variables, push_encoded)?;
        if text.len() > MAX_URL_BYTES {
            return Err(ConnectError::data(format!(
                "The URL would be longer than {MAX_URL_BYTES} bytes"
            )));
        }
        // Reject values that give an empty or dot path segment: `..` means the parent even if
        // percent-encoded, and `/items/` with an empty key would address all items.
        let sample = self.0.render(&|_| Some("x".to_owned()), push_encoded)?;
        if segments(&text)
            .zip(segments(&sample))
            .any(|(real, sample)| real != sample && matches!(real, "" | "." | ".."))
        {
            return Err(ConnectError::data(
                "A segment of the URL's path would be empty, \".\" or \"..\"",
            ));
        }
        parse_url(&text).map_err(|error| error.with_kind(ErrorKind::Data))
    }
}

fn segments(url: &str) -> impl Iterator<Item = &str> {
    url.split(['?', '#']).next().unwrap_or_default().split(['/', '\\'])
}

/// HTTP request headers whose values are templates with variables such as `${key}`.
pub(crate) struct HeaderTemplates(Vec<(HeaderName, Template)>);

impl HeaderTemplates {
    /// Parses `Name: value` entries. The error does not quote them, because they may be secret.
    pub(crate) fn new(text: &str, separator: &str) -> Result<Self> {
        let header = |entry: &str| {
            let (name, value) = entry.split_once(':')?;
            HeaderValue::from_bytes(value.trim().as_bytes()).ok()?;
            Some((name.trim().parse().ok()?, Template::new(value.trim())))
        };
        let headers = text
            .split(separator)
            .filter(|entry| !entry.trim().is_empty())
            .map(header)
            .collect::<Option<_>>();
        headers.map(Self).ok_or_else(|| {
            ConnectError::config(format!("it must be NAME:VALUE pairs separated by {separator}"))
        })
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().flat_map(|(_, value)| value.names())
    }

    pub(crate) fn render(&self, variables: Variables<'_>) -> Result<HeaderMap> {
        let mut headers = HeaderMap::new();
        for (name, template) in &self.0 {
            let invalid = |_| {
                ConnectError::data(format!("The header {name} would contain a control character"))
            };
            let value = template.render(variables, String::push_str)?;
            headers.append(name, HeaderValue::from_bytes(value.as_bytes()).map_err(invalid)?);
        }
        Ok(headers)
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn any_text_stays_one_segment_one_parameter_one_header_and_one_json_string() {
        let url =
            UrlTemplate::new("http://host/a/${key}/b?q=${key}&r=1").expect("a valid template");
        let headers = HeaderTemplates::new("X-Key: ${key}", "|").expect("a valid template");
        let pieces = [
            "/", ".", "..", "?", "#", "&r=2", "%2e", "%", "\\", "\"", "\r\n", "${key}", "}", "é",
            " ", "+", "@", "|", "a",
        ];

        for seed in seeds(500) {
            let mut random = Random::new(seed);
            let key: String = (0..random.below(4)).map(|_| *random.pick(&pieces)).collect();
            let variables = |_: &str| Some(key.clone());

            match url.render(&variables) {
                Ok(url) => {
                    let path = Vec::from_iter(url.path_segments().expect("a path"));
                    assert_eq!(
                        (url.host_str(), path.len(), path[0], path[2]),
                        (Some("host"), 3, "a", "b"),
                        "{seed}"
                    );
                    assert_eq!(
                        Vec::from_iter(url.query_pairs().map(|(_, value)| value)),
                        [&*key, "1"],
                        "{seed}"
                    );
                }
                Err(_) => assert!(matches!(&*key, "" | "." | ".."), "{seed}"),
            }

            match headers.render(&variables) {
                Ok(headers) => {
                    assert!(
                        headers.len() == 1 && headers["x-key"] == key && !key.contains('\n'),
                        "{seed}"
                    )
                }
                Err(_) => assert!(key.contains('\n'), "{seed}"),
            }

            let json = Template::new(r#"["${key}"]"#)
                .render(&variables, push_json)
                .expect("a valid template");
            assert_eq!(
                serde_json::from_str::<[String; 1]>(&json).expect("a valid TLS configuration"),
                [&*key],
                "{seed}"
            );
        }
    }

    #[test]
    fn a_variable_cannot_choose_the_server() {
        for url in [
            "http://${key}/a",
            "http://host${key}",
            "http://host:${key}/",
            "${key}",
            "http://${key}@host",
        ] {
            assert!(UrlTemplate::new(url).is_err(), "{url}");
        }
    }
}
