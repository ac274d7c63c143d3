//! A connector to be created, from the body of `POST /connectors` or from a file.

use headwater_client::shared::LogEntry;
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_host::platform::connect::CreateConnector;
use headwater_host::platform::json::{from_object, to_sorted};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::store::configs::{TargetState, connector_entry, target_entry};

/// A connector's name, settings and first state. Its JSON is a body for `POST /connectors`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewConnector {
    pub name: String,
    /// The connector's settings, including `name`.
    pub config: Properties,
    /// `RUNNING`, `PAUSED` or `STOPPED`.
    pub initial_state: Option<String>,
}

impl NewConnector {
    /// Reads the three forms that `connect-standalone` accepts: `{"name":…,"config":{…}}`, a flat
    /// JSON object, and properties.
    ///
    /// # Errors
    /// A configuration error that names the cause.
    pub fn from_file(bytes: &[u8]) -> Result<Self> {
        let not_text = |error| ConnectError::from_source(ErrorKind::Config, error);
        let text = headwater_base::properties::decode(bytes).map_err(not_text)?;
        let (config, request) = match text.trim_start().starts_with('{') {
            true => {
                // Only properties may be Latin-1.
                let text = headwater_text::decode(bytes).map_err(not_text)?;
                let json: Value = serde_json::from_str(&text).map_err(|error| {
                    ConnectError::config(format!("It is not valid JSON: {error}."))
                        .with_source(error)
                })?;
                let request: CreateConnector = from_object(&json).unwrap_or_default();
                let (config, nulls) =
                    texts(if request.config.is_object() { &request.config } else { &json })?;

                if let Some(name) = nulls.first() {
                    return Err(ConnectError::config(format!("The setting {name} is null.")));
                }
                (config, request)
            }
            false => (
                headwater_base::properties::parse(&text)
                    .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?,
                CreateConnector::default(),
            ),
        };

        let name = request.name.as_deref().or(config.get("name").map(String::as_str));
        let name = name
            .ok_or_else(|| {
                ConnectError::config("It is missing the mandatory 'name' configuration.")
            })?
            .to_owned();
        Self::new(&name, config, &request.initial_state)
    }

    /// Serializes the connector as the JSON request body for `POST /connectors`.
    #[must_use]
    pub fn to_json(&self) -> String {
        to_sorted(self).to_string()
    }

    pub(crate) fn new(name: &str, mut config: Properties, initial_state: &Value) -> Result<Self> {
        let name = name.trim().to_owned();
        let included = config.entry("name".to_owned()).or_insert_with(|| name.clone());
        if included.trim() != name {
            return Err(ConnectError::config(format!(
                "Connector name configuration ({included}) doesn't match connector name in the URL \
                 ({name})"
            )));
        }
        let initial_state = (!initial_state.is_null())
            .then(|| initial_state.as_str().unwrap_or_default().to_ascii_uppercase());
        if !matches!(initial_state.as_deref(), None | Some("RUNNING" | "PAUSED" | "STOPPED")) {
            return Err(ConnectError::config("initial_state must be RUNNING, PAUSED or STOPPED."));
        }
        Ok(Self { name, config, initial_state })
    }

    pub(crate) fn entries(&self) -> Vec<LogEntry> {
        let target = self.initial_state.as_deref().map(|state| match state {
            "PAUSED" => TargetState::Paused,
            "STOPPED" => TargetState::Stopped,
            _ => TargetState::Started,
        });
        let target = target.map(|target| target_entry(&self.name, target));
        target.into_iter().chain([connector_entry(&self.name, &self.config)]).collect()
    }
}

/// Converts a JSON object to connector settings, turning numbers and booleans into strings. Returns
/// the names of null settings separately.
pub(crate) fn texts(json: &Value) -> Result<(Properties, Vec<String>)> {
    let mut settings = Properties::new();
    let mut nulls = Vec::new();
    for (name, value) in json.as_object().ok_or_else(|| {
        ConnectError::config("The connector's configuration must be a JSON object.")
    })? {
        match value {
            Value::Null => nulls.push(name.clone()),
            Value::String(text) => drop(settings.insert(name.clone(), text.clone())),
            Value::Bool(_) | Value::Number(_) => {
                drop(settings.insert(name.clone(), value.to_string()))
            }
            _ => {
                return Err(ConnectError::config(format!(
                    "The setting {name} must be a string, a number or a boolean."
                )));
            }
        }
    }
    Ok((settings, nulls))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_forms_and_encodings_give_the_same_connector() {
        let expected =
            NewConnector::from_file("name=é\r\ntasks.max=2\r\n".as_bytes()).expect("properties");
        assert_eq!((expected.name.as_str(), expected.config.len()), ("é", 2));

        for text in [
            r#" {"name":"é","config":{"tasks.max":2}}"#,
            r#"{"name":"é","tasks.max":"2"}"#,
            "name: é\ntasks.max 2",
        ] {
            let marked = format!("\u{feff}{text}");
            let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            for bytes in [Vec::from(text), marked.into_bytes(), utf16] {
                assert_eq!(NewConnector::from_file(&bytes).as_ref(), Ok(&expected), "{text}");
            }
        }

        assert_eq!(NewConnector::from_file(b"name: \xe9\ntasks.max 2").as_ref(), Ok(&expected));
        let error = NewConnector::from_file(b"{\n\"name\":\"\xe9\"}").expect_err("Latin-1");
        assert!(error.to_string().contains("line 2: the text is not UTF-8"), "{error}");

        for (text, cause) in [
            ("{\n\"name\":1,}", "line 2"),
            ("a=b", "'name'"),
            (r#"{"name":"a","topics":["t"]}"#, "topics"),
        ] {
            let error = NewConnector::from_file(text.as_bytes()).expect_err(text);
            assert!(error.to_string().contains(cause), "{text}");
            assert_eq!(error.kind(), ErrorKind::Config, "{text}");
        }
    }
}
