//! Resolves `config.providers` variables in the configuration of a node or a client
//! (`org.apache.kafka.common.config.ConfigTransformer`).
//!
//! | variable | class | value |
//! | --- | --- | --- |
//! | `${NAME:FILE:KEY}` | `FileConfigProvider` | the value of a key in a properties file |
//! | `${NAME:DIRECTORY:FILE}` | `DirectoryConfigProvider` | the contents of a file, such as a secret mounted into a container |
//! | `${NAME:VARIABLE}` | `EnvVarConfigProvider` | an environment variable |

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};

use headwater_base::config::ConfigError;
use headwater_base::config::node::definitions;
use headwater_base::properties;
use headwater_java::regex::{Ascii, translate};
use headwater_runtime::{read_file, read_variable};
use regex::Regex;

pub(super) const KEY: &str = "config.providers";
const PACKAGE: &str = "org.apache.kafka.common.config.provider.";
/// The maximum size of a secrets file, in bytes.
const MAX_FILE_BYTES: u64 = 16 << 20;

enum Provider {
    File(AllowedPaths),
    Directory(AllowedPaths),
    /// The environment variable provider, with the pattern of allowed variable names.
    Environment(Regex),
}

/// A variable whose provider has no value for it, or is not allowed to read the value.
#[derive(Debug, thiserror::Error)]
#[error("{setting}: ${{{variable}}} names nothing that is there or may be read")]
pub struct UnresolvedVariable {
    setting: String,
    variable: String,
}

/// Substitutes variables. Returns the resolved settings and warnings about unresolved variables.
///
/// # Errors
/// An unknown provider, an unreadable file, or an unresolved variable in a secret, which would make
/// the secret easy to guess.
pub fn resolve(
    texts: &BTreeMap<String, String>,
) -> Result<(BTreeMap<String, String>, Vec<String>), ConfigError> {
    let names = texts.get(KEY).map(String::as_str).unwrap_or_default();
    let providers = load(texts)?;

    let mut resolved = texts.clone();
    let mut unknown = Vec::new();
    for (key, text) in &mut resolved {
        let mut stayed = Vec::new();
        *text = replace_variables(key, text, &providers, &mut stayed)?;
        for (variable, has_provider) in stayed {
            let unresolved = UnresolvedVariable { setting: key.clone(), variable };
            // Omit the variable from the message if it has no provider: the `${...}` text may then
            // be a literal part of a secret.
            let no_provider =
                || format!("{key} has a variable, and {KEY} names no provider with a class for it");
            match (is_secret(key), has_provider) {
                (true, true) => {
                    return Err(ConfigError(format!(
                        "{unresolved}, and would itself be the secret"
                    )));
                }
                (true, false) if !names.trim().is_empty() => {
                    return Err(ConfigError(no_provider()));
                }
                (true, false) => {
                    unknown.push(format!("{}: the text itself is the secret", no_provider()))
                }
                (false, true) => unknown.push(format!("{unresolved}, and stays as it is")),
                (false, false) => {}
            }
        }
    }

    Ok((resolved, unknown))
}

/// Substitutes the variables in the value of one setting, with the providers that
/// `provider_settings` configures. Returns the value and the variables that their provider did not
/// resolve. Unlike [`resolve`], it leaves these in place even in a secret.
///
/// # Errors
/// An invalid provider configuration or an unreadable file.
pub fn resolve_value(
    provider_settings: &BTreeMap<String, String>,
    setting: &str,
    value: &str,
) -> Result<(String, Vec<UnresolvedVariable>), ConfigError> {
    let mut stayed = Vec::new();
    let value = replace_variables(setting, value, &load(provider_settings)?, &mut stayed)?;
    let unresolved = stayed
        .into_iter()
        .filter(|(_, has_provider)| *has_provider)
        .map(|(variable, _)| UnresolvedVariable { setting: setting.to_owned(), variable });
    Ok((value, unresolved.collect()))
}

/// Creates the configured providers, by name.
fn load(texts: &BTreeMap<String, String>) -> Result<BTreeMap<&str, Provider>, ConfigError> {
    let names = texts.get(KEY).map(String::as_str).unwrap_or_default();
    let mut providers = BTreeMap::new();
    for name in names.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        let set = |key: &str| texts.get(&format!("{KEY}.{name}.{key}")).map(String::as_str);
        let Some(class) = set("class") else { continue };

        let allowed = || AllowedPaths::read(set("param.allowed.paths").unwrap_or_default());
        let provider = match class.trim().strip_prefix(PACKAGE) {
            Some("FileConfigProvider") => Provider::File(allowed()?),
            Some("DirectoryConfigProvider") => Provider::Directory(allowed()?),
            Some("EnvVarConfigProvider") => {
                let pattern =
                    translate(set("param.allowlist.pattern").unwrap_or(".*"), Ascii::Nothing);
                let names = Regex::new(&format!(r"\A(?:{pattern})\z"));
                Provider::Environment(names.map_err(|error| {
                    ConfigError(format!(
                        "{KEY}.{name}.param.allowlist.pattern cannot be used: {error}"
                    ))
                })?)
            }
            _ => {
                return Err(ConfigError(format!(
                    "{KEY}.{name}.class is {class}, which cannot be loaded in this build: there \
                     are FileConfigProvider, DirectoryConfigProvider and EnvVarConfigProvider of \
                     {}",
                    PACKAGE.trim_end_matches('.')
                )));
            }
        };
        providers.insert(name, provider);
    }

    Ok(providers)
}

/// Substitutes `config.providers` variables in a client's settings with [`resolve`], then removes
/// the providers' own settings.
///
/// # Errors
/// Those of [`resolve`].
pub fn resolve_for_client(
    texts: BTreeMap<String, String>,
) -> Result<BTreeMap<String, String>, ConfigError> {
    // Skip loading the providers if no value contains a variable, so that an unknown provider class
    // is not an error.
    if !texts.values().any(|text| text.contains("${")) {
        return Ok(texts);
    }
    let (mut resolved, unknown) = resolve(&texts)?;
    for warning in unknown {
        tracing::warn!("{warning}");
    }
    resolved.retain(|key, _| !key.starts_with(KEY));
    Ok(resolved)
}

/// Whether a setting has the password type, with or without a listener prefix.
#[must_use]
pub fn is_secret(key: &str) -> bool {
    let is_named = |name| {
        key.strip_suffix(name).is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
    };
    definitions().any(|row| row.is_sensitive() && is_named(row.name))
}

/// Substitutes the variables in `text`. `stayed` receives each unresolved variable and whether its
/// provider exists.
fn replace_variables(
    key: &str,
    text: &str,
    providers: &BTreeMap<&str, Provider>,
    stayed: &mut Vec<(String, bool)>,
) -> Result<String, ConfigError> {
    let mut whole = String::new();
    let mut rest = text;
    while let Some((before, (variable, behind))) =
        rest.split_once("${").and_then(|(before, it)| Some((before, it.split_once('}')?)))
    {
        whole.push_str(before);
        rest = behind;

        let parts: Vec<&str> = variable.splitn(3, ':').collect();
        let found = match parts[..] {
            [name, asked] => providers.get(name).map(|it| it.value("", asked)),
            [name, path, asked] => providers.get(name).map(|it| it.value(path, asked)),
            _ => None,
        };
        let found = found.transpose().map_err(|why| ConfigError(format!("{key}: {why}")))?;

        match &found {
            Some(Some(value)) => whole.push_str(value),
            _ => whole.extend(["${", variable, "}"]),
        }
        if parts.len() > 1 && !matches!(found, Some(Some(_))) {
            stayed.push((variable.to_owned(), found.is_some()));
        }
    }

    whole.push_str(rest);
    Ok(whole)
}

/// Why a provider cannot look up a variable.
#[derive(Debug, thiserror::Error)]
enum LookupError {
    #[error("Path is not supported for EnvVarConfigProvider, invalid value '{path}'")]
    UnexpectedPath { path: String },
    #[error("Could not read properties from file {path}: {cause}")]
    Properties { path: String, cause: io::Error },
    #[error("Could not read file {} for property {key}: {cause}", .file.display())]
    File { file: PathBuf, key: String, cause: io::Error },
}

impl Provider {
    /// The value of a variable, if it exists.
    fn value(&self, path: &str, key: &str) -> Result<Option<String>, LookupError> {
        match self {
            Self::Environment(_) if !path.is_empty() => {
                Err(LookupError::UnexpectedPath { path: path.to_owned() })
            }
            Self::Environment(names) => Ok(read_variable(key).filter(|_| names.is_match(key))),
            Self::File(allowed) | Self::Directory(allowed)
                if path.is_empty() || !allowed.has(path) =>
            {
                Ok(None)
            }
            Self::File(_) => {
                let unreadable = |cause| LookupError::Properties { path: path.to_owned(), cause };
                let bytes = read_file(Path::new(path), MAX_FILE_BYTES).map_err(unreadable)?;
                Ok(properties::read(&bytes)
                    .map_err(|error| unreadable(io::Error::other(error)))?
                    .remove(key))
            }
            Self::Directory(_) => {
                let file = Path::new(path).join(key);
                // Accept only a plain file name, which cannot escape the directory.
                if file.file_name() != Some(key.as_ref()) {
                    return Ok(None);
                }

                let unreadable =
                    |cause| LookupError::File { file: file.clone(), key: key.to_owned(), cause };
                match read_file(&file, MAX_FILE_BYTES) {
                    // `FromUtf8Error` holds the secret, so only its `Utf8Error` is kept.
                    Ok(bytes) => String::from_utf8(bytes)
                        .map(Some)
                        .map_err(|error| unreadable(io::Error::other(error.utf8_error()))),
                    Err(error) => match error.kind() {
                        ErrorKind::NotFound
                        | ErrorKind::IsADirectory
                        | ErrorKind::NotADirectory => Ok(None),
                        _ => Err(unreadable(error)),
                    },
                }
            }
        }
    }
}

/// The paths that a provider may read; empty allows all
/// (`org.apache.kafka.common.config.internals.AllowedPaths`).
struct AllowedPaths(Vec<PathBuf>);

impl AllowedPaths {
    fn read(text: &str) -> Result<Self, ConfigError> {
        let paths = text.split(',').filter(|path| !path.is_empty()).map(|path| {
            let path = normalized(path);
            match path.is_absolute() {
                false => Err(ConfigError(format!("Path {} is not absolute", path.display()))),
                true if !path.exists() => {
                    Err(ConfigError(format!("Path {} does not exist", path.display())))
                }
                true => Ok(path),
            }
        });
        paths.collect::<Result<_, _>>().map(Self)
    }

    fn has(&self, path: &str) -> bool {
        let path = normalized(path);
        self.0.is_empty() || self.0.iter().any(|allowed| path.starts_with(allowed))
    }
}

/// Removes `.` and `..` from a path, like `java.nio.file.Path.normalize`.
fn normalized(path: &str) -> PathBuf {
    let mut normalized = PathBuf::new();
    for part in Path::new(path).components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir if normalized.file_name().is_some_and(|last| last != "..") => {
                normalized.pop();
            }
            Component::ParentDir if normalized.is_absolute() => {}
            part => normalized.push(part),
        }
    }
    normalized
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// Resolves the variables in test settings with the file, directory and environment config
    /// providers. The providers' files are under `root`.
    fn resolved(
        root: &Path,
        more: &[(&str, &str)],
    ) -> Result<(BTreeMap<String, String>, Vec<String>), ConfigError> {
        let class = |name: &str| format!("{PACKAGE}{name}ConfigProvider");
        let mut texts = BTreeMap::from([
            (KEY.to_owned(), "file,dir, env,none".to_owned()),
            ("config.providers.file.class".to_owned(), class("File")),
            ("config.providers.dir.class".to_owned(), class("Directory")),
            (
                "config.providers.dir.param.allowed.paths".to_owned(),
                root.join("mounted").display().to_string(),
            ),
            ("config.providers.env.class".to_owned(), class("EnvVar")),
            ("config.providers.env.param.allowlist.pattern".to_owned(), "P[A-Z]*".to_owned()),
        ]);
        let placed = |value: &str| value.replace("ROOT", &root.display().to_string());
        texts.extend(more.iter().map(|(key, value)| ((*key).to_owned(), placed(value))));
        resolve(&texts)
    }

    #[test]
    fn a_variable_does_not_become_a_secret() {
        let env = (
            "config.providers.env.class",
            "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
        );
        let of =
            |pairs: &[(&str, &str)]| resolve(&crate::config::properties(pairs.iter().copied()));
        for key in ["delegation.token.secret.key", "listener.name.a.plain.sasl.jaas.config"] {
            for value in ["${env:HEADWATER_IS_NOT_SET}", "a${other:s3cret}"] {
                let error = of(&[(KEY, "env"), env, (key, value)]).expect_err(value).0;
                assert!(error.starts_with(key) && !error.contains("s3cret"), "{error}");
                let (texts, warnings) =
                    of(&[(key, value)]).expect("nothing says that it is a variable");
                assert_eq!((texts[key].as_str(), warnings.len()), (value, 1));
                assert!(!warnings[0].contains("s3cret"), "{warnings:?}");
            }
        }
    }

    #[test]
    fn one_value_reports_the_variables_that_their_provider_did_not_resolve() {
        let class = format!("{PACKAGE}EnvVarConfigProvider");
        let providers = crate::config::properties([
            (KEY, "env"),
            ("config.providers.env.class", class.as_str()),
        ]);
        let given = "${other:x} ${env:HEADWATER_IS_NOT_SET}";
        for name in [KEY, "ssl.key.password"] {
            let (value, unresolved) = resolve_value(&providers, name, given).expect(name);
            assert_eq!((value.as_str(), unresolved.len()), (given, 1));
            assert_eq!(
                unresolved[0].to_string(),
                format!(
                    "{name}: ${{env:HEADWATER_IS_NOT_SET}} names nothing that is there or may be \
                     read"
                )
            );
        }
    }

    #[test]
    fn the_allowlist_has_the_regex_syntax_of_java() {
        let class = format!("{PACKAGE}EnvVarConfigProvider");
        for (pattern, is_allowed) in
            [(r"\QPATH\E", true), ("[A-Z]{4}+", true), ("[A-Z]{2}+", false)]
        {
            let providers = crate::config::properties([
                (KEY, "env"),
                ("config.providers.env.class", class.as_str()),
                ("config.providers.env.param.allowlist.pattern", pattern),
            ]);
            let (_, unresolved) =
                resolve_value(&providers, "client.id", "${env:PATH}").expect(pattern);
            assert_eq!(unresolved.is_empty(), is_allowed, "{pattern}");
        }
    }

    #[test]
    fn providers_resolve_variables() {
        let root = headwater_testkit::TempDir::new("providers");
        fs::create_dir_all(root.join("mounted/below")).expect("a folder");
        fs::write(root.join("secrets"), "store=s3cret\nother=${env:PATH}\n").expect("a file");
        fs::write(root.join("mounted/password"), "mounted secret").expect("a file");

        let said = |value: &str| {
            let (texts, unknown) = resolved(&root, &[("a", value)]).map_err(|failure| failure.0)?;
            Ok::<_, String>((
                texts["a"].clone().replace(&root.display().to_string(), "ROOT"),
                unknown.len(),
            ))
        };
        let path = std::env::var("PATH").expect("every process has one");
        for (value, expected, unknown) in [
            ("plain $ {x} ${", "plain $ {x} ${", 0),
            ("<${file:ROOT/secrets:store}>", "<s3cret>", 0),
            ("${file:ROOT/secrets:store}${dir:ROOT/mounted:password}", "s3cretmounted secret", 0),
            ("${env:PATH}", &path, 0),
            ("${file:ROOT/secrets:other}", "${env:PATH}", 0),
            ("${file:ROOT/secrets:nothing}", "${file:ROOT/secrets:nothing}", 1),
            ("${dir:ROOT/mounted:../secrets}", "${dir:ROOT/mounted:../secrets}", 1),
            ("${dir:ROOT/mounted/..:secrets}", "${dir:ROOT/mounted/..:secrets}", 1),
            ("${dir:ROOT/mounted:below}", "${dir:ROOT/mounted:below}", 1),
            ("${env:HOME}", "${env:HOME}", 1),
            ("${none:x} ${other:x:y} ${x}", "${none:x} ${other:x:y} ${x}", 0),
        ] {
            assert_eq!(said(value), Ok((expected.to_owned(), unknown)), "{value}");
        }

        for (value, why) in [
            ("${file:ROOT/nowhere:x}", "a: Could not read properties from file"),
            (
                "${env:path:NAME}",
                "a: Path is not supported for EnvVarConfigProvider, invalid value 'path'",
            ),
        ] {
            assert!(said(value).is_err_and(|said| said.starts_with(why)), "{value}");
        }

        for (key, value, why) in [
            ("config.providers.file.class", "org.example.Vault", "cannot be loaded in this build"),
            ("config.providers.dir.param.allowed.paths", "mounted", "Path mounted is not absolute"),
            ("config.providers.dir.param.allowed.paths", "/no/such/place", "does not exist"),
            ("config.providers.env.param.allowlist.pattern", "(", "cannot be used"),
        ] {
            assert!(
                resolved(&root, &[(key, value)]).is_err_and(|failure| failure.0.contains(why)),
                "{why}"
            );
        }
    }
}
