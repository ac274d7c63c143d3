//! Resolves config provider variables in a connector's settings, and checks access to the files
//! that its client and converter settings name.
//!
//! A worker started from a properties file uses that file's `config.providers`; the built-in
//! Connect service has the `file`, `directory` and `env` providers. Where file access is
//! restricted, every path and environment variable is checked before anything is read.

use std::path::Path;

use headwater_base::config::kerberos::restrict_login;
use headwater_client::config::{properties, providers};
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::Problem;

use crate::settings::{Mode, WorkerConfig};

const PROVIDERS: &str = "config.providers";
const PACKAGE: &str = "org.apache.kafka.common.config.provider";

/// Resolves the config provider variables in a connector's settings. A setting that fails is left
/// unchanged and reported as a problem.
pub(crate) fn resolve(worker: &WorkerConfig, raw: &Properties) -> (Properties, Vec<Problem>) {
    let mut resolved = raw.clone();
    let mut problems = Vec::new();
    for (name, value) in &mut resolved {
        match resolve_one(worker, name, value)
            .and_then(|value| check_client_file(worker, name, value))
        {
            Ok(text) => *value = text,
            Err(error) => problems.push(Problem::error(name, error.message())),
        }
    }
    (resolved, problems)
}

fn resolve_one(worker: &WorkerConfig, name: &str, value: &str) -> Result<String> {
    if !value.contains("${") {
        return Ok(value.to_owned());
    }
    let texts = provider_settings(worker);
    // The Java worker can have further providers.
    if worker.mode == Mode::Service && !worker.has_java_worker() {
        require_providers(&texts, value)?;
    }
    let value = if worker.is_restricted() {
        check_variables(worker, &texts, value)?
    } else {
        value.to_owned()
    };
    let (resolved, unresolved) = providers::resolve_value(&texts, name, &value)
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
    match unresolved.into_iter().next() {
        // When Connect runs as a hosted service, reject an unresolved config provider variable.
        // Otherwise leave it in place, as Kafka does.
        Some(variable) if worker.mode == Mode::Service => {
            Err(ConnectError::from_source(ErrorKind::Config, variable))
        }
        _ => Ok(resolved),
    }
}

/// Refuses a variable such as Strimzi's `${secrets:NAME:KEY}` whose provider does not exist, which
/// the connector would take for a password. Templates such as `${topic}` have no path and key.
fn require_providers(providers: &Properties, value: &str) -> Result<()> {
    let names = &providers[PROVIDERS];
    let variables = value.split("${").skip(1).filter_map(|it| Some(it.split_once('}')?.0));
    for variable in variables {
        let [name, _, _] = variable.splitn(3, ':').collect::<Vec<_>>()[..] else { continue };
        let is_name =
            name.starts_with(char::is_alphabetic) && name.chars().all(char::is_alphanumeric);
        if is_name && names.split(',').all(|known| known.trim() != name) {
            return Err(ConnectError::config(format!(
                "The config provider {name:.40} does not exist. The providers are {names}. To read \
                 a Kubernetes Secret, mount it, and write ${{directory:PATH:KEY}}."
            )));
        }
    }
    Ok(())
}

pub(crate) fn provider_settings(worker: &WorkerConfig) -> Properties {
    let mut names = worker.settings.list(PROVIDERS).join(",");
    let mut texts = Properties::new();
    if names.is_empty() && worker.mode != Mode::Distributed && worker.mode != Mode::Standalone {
        names = "file,directory,env".to_owned();
        texts = properties([
            ("file.class", "File"),
            ("directory.class", "Directory"),
            ("env.class", "EnvVar"),
        ]);
        texts.values_mut().for_each(|kind| *kind = format!("{PACKAGE}.{kind}ConfigProvider"));
    }
    texts.extend(worker.settings.with_prefix("config.providers."));
    let prefixed = texts.into_iter().map(|(key, value)| (format!("{PROVIDERS}.{key}"), value));
    prefixed.chain([(PROVIDERS.to_owned(), names)]).collect()
}

/// Checks that the config variables in a value are allowed, and returns the value with their paths
/// resolved. It parses variables the same way as `providers::resolve_value`.
fn check_variables(worker: &WorkerConfig, providers: &Properties, value: &str) -> Result<String> {
    let mut checked = String::new();
    let mut rest = value;
    while let Some((before, (variable, after))) =
        rest.split_once("${").and_then(|(before, it)| Some((before, it.split_once('}')?)))
    {
        let parts: Vec<&str> = variable.splitn(3, ':').collect();
        let class =
            providers.get(&format!("{PROVIDERS}.{}.class", parts[0])).map(|class| class.trim());
        let variable = match (class.and_then(|class| class.rsplit('.').next()), &parts[..]) {
            (Some("FileConfigProvider"), [provider, file, key]) => {
                format!("{provider}:{}:{key}", allowed(worker, file)?)
            }
            (Some("DirectoryConfigProvider"), [provider, directory, file]) => {
                let path = allowed(worker, &Path::new(directory).join(file).to_string_lossy())?;
                let (directory, file) = path.rsplit_once('/').unwrap_or_default();
                format!("{provider}:{directory}:{file}")
            }
            (Some("EnvVarConfigProvider"), [_, .., name]) => {
                check_environment(worker, name).map(|()| variable.to_owned())?
            }
            _ => variable.to_owned(),
        };
        checked.extend([before, "${", &variable, "}"]);
        rest = after;
    }
    Ok(checked + rest)
}

fn allowed(worker: &WorkerConfig, path: &str) -> Result<String> {
    let real = worker.files.resolve(Path::new(path))?;
    // Reject a path with a colon or a closing brace, which would end the path early when the config
    // variable is parsed again.
    let text = real.to_str().filter(|text| !text.contains([':', '}']));
    text.map(str::to_owned).ok_or_else(|| {
        ConnectError::config(format!("The path {path} cannot be used: it has a colon or a brace."))
    })
}

fn check_environment(worker: &WorkerConfig, name: &str) -> Result<()> {
    let matches = |rule: &String| {
        rule.strip_suffix('*').map_or(rule == name, |prefix| name.starts_with(prefix))
    };
    match worker.settings.list("allowed.variables").iter().any(matches) {
        true => Ok(()),
        false => Err(ConnectError::config(format!(
            "The environment variable {name} is not allowed. Add it to \
             headwater.connect.allowed.variables."
        ))),
    }
}

/// Applies the worker's file access restrictions to a Kafka client or converter setting, because
/// those clients open the files that their settings name.
fn check_client_file(worker: &WorkerConfig, name: &str, value: String) -> Result<String> {
    let is_of_client = name.contains(".override.") || name.contains(".converter.");
    if !worker.is_restricted() || !is_of_client || value.trim().is_empty() {
        return Ok(value);
    }
    if name.ends_with(".location") || name.ends_with(".file") {
        return allowed(worker, value.trim());
    }
    if name.ends_with(".sasl.jaas.config") && !name.contains(PROVIDERS) {
        return restrict_login(&value, |path| allowed(worker, path), ConnectError::config);
    }
    // Reject config providers, `file:` URLs and OAuth settings: they could read any file, or send
    // the worker's OAuth credentials to another endpoint.
    let is_file_url = value.trim().to_ascii_lowercase().starts_with("file:");
    if name.contains(PROVIDERS) || name.contains(".sasl.oauthbearer.") || is_file_url {
        return Err(ConnectError::config(format!(
            "The setting {name} is allowed only in a worker that runs from a worker file."
        )));
    }
    Ok(value)
}
