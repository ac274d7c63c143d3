//! The worker's environment variables and AWS's shared profile files.

use std::collections::BTreeMap;
use std::io;

use headwater_connect_data::{ConnectError, Properties, Result};

/// A copy of the environment variables, so that tests need not change the process's environment.
pub(crate) struct Environment(pub BTreeMap<String, String>);

impl Environment {
    pub fn of_process() -> Self {
        let variables = std::env::vars_os();
        Self(
            variables
                .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()))
                .collect(),
        )
    }

    /// The trimmed value of an environment variable; `None` if it is unset or empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
    }

    /// A service's endpoint override from `AWS_ENDPOINT_URL_<SERVICE>`, or else from
    /// `AWS_ENDPOINT_URL`.
    pub fn endpoint(&self, service: &str) -> Option<&str> {
        self.get(&format!("AWS_ENDPOINT_URL_{}", service.to_uppercase()))
            .or_else(|| self.get("AWS_ENDPOINT_URL"))
    }

    /// The properties of the profile `AWS_PROFILE`, or `default`. The credentials file overrides
    /// the config file.
    pub fn profile(&self) -> Result<Properties> {
        let name = self.get("AWS_PROFILE").unwrap_or("default");
        let is_in_config = |section: &str| match section.split_once(char::is_whitespace) {
            Some((kind, rest)) => kind == "profile" && rest.trim() == name,
            None => section == "default" && name == "default",
        };
        let config = section(&self.read("AWS_CONFIG_FILE", "config")?, is_in_config);
        let credentials =
            section(&self.read("AWS_SHARED_CREDENTIALS_FILE", "credentials")?, |section| {
                section == name
            });
        if config.is_none() && credentials.is_none() && name != "default" {
            return Err(ConnectError::config(format!(
                "AWS_PROFILE names the profile {name}, which does not exist"
            )));
        }
        Ok(config.into_iter().chain(credentials).flatten().collect())
    }

    /// Reads an AWS configuration file; empty if the file does not exist.
    fn read(&self, variable: &str, default_name: &str) -> Result<String> {
        let path =
            self.get(variable).map_or_else(|| format!("~/.aws/{default_name}"), str::to_owned);
        let path = match (path.strip_prefix("~/"), self.get("HOME")) {
            (None, _) => path,
            (Some(rest), Some(home)) => format!("{home}/{rest}"),
            (Some(_), None) => return Ok(String::new()),
        };

        match std::fs::read(&path) {
            Ok(bytes) => headwater_text::decode(&bytes)
                .map_err(|error| ConnectError::config(format!("Cannot read {path}: {error}"))),
            Err(error)
                if matches!(
                    error.kind(),
                    io::ErrorKind::NotFound | io::ErrorKind::NotADirectory
                ) =>
            {
                Ok(String::new())
            }
            // Treat an unreadable profile file at the default path as empty, because a system
            // service's home directory may belong to another user.
            Err(error)
                if error.kind() == io::ErrorKind::PermissionDenied
                    && self.get(variable).is_none() =>
            {
                Ok(String::new())
            }
            Err(error) => {
                Err(ConnectError::config(format!("Cannot read {path}: {error}")).with_source(error))
            }
        }
    }
}

/// Parses the properties in the selected sections of an AWS config file, and lowercases their
/// names. Nested properties, which are indented below another, are skipped.
fn section(text: &str, is_selected: impl Fn(&str) -> bool) -> Option<Properties> {
    let mut properties = None;
    let mut is_inside = false;
    let mut last_indent = usize::MAX;
    for line in text.lines() {
        let content = without_comment(line).trim();
        let indent = line.len() - line.trim_start().len();
        if let Some((name, _)) = content.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            (is_inside, last_indent) = (is_selected(name.trim()), usize::MAX);
            if is_inside {
                properties.get_or_insert_with(Properties::new);
            }
        } else if let Some((name, value)) =
            content.split_once('=').filter(|_| is_inside && indent <= last_indent)
        {
            last_indent = indent;
            properties
                .get_or_insert_default()
                .insert(name.trim().to_lowercase(), value.trim().to_owned());
        }
    }
    properties
}

/// Strips a comment from a profile file's line. `#` or `;` starts one at the beginning of the line
/// or after white space.
fn without_comment(line: &str) -> &str {
    let is_comment =
        |start: &usize| line[..*start].chars().next_back().is_none_or(char::is_whitespace);
    line.match_indices(['#', ';'])
        .map(|(start, _)| start)
        .find(is_comment)
        .map_or(line, |start| &line[..start])
}
