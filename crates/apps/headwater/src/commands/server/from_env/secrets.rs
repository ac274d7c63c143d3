//! Supports the environment variables with which the `apache/kafka` Docker image finds key stores,
//! trust stores and their passwords in `/etc/kafka/secrets`.

use std::path::Path;

use super::{Texts, property_value, variable};
use crate::failure::Failure;

pub(super) const DIRECTORY: &str = "/etc/kafka/secrets";

/// Pairs of a Docker image setting that names a secret file, and the Kafka setting that receives
/// the file's path or, for a password, its content.
const FILES: [(&str, &str); 5] = [
    ("ssl.keystore.filename", "ssl.keystore.location"),
    ("ssl.keystore.credentials", "ssl.keystore.password"),
    ("ssl.key.credentials", "ssl.key.password"),
    ("ssl.truststore.filename", "ssl.truststore.location"),
    ("ssl.truststore.credentials", "ssl.truststore.password"),
];

/// Replaces the Docker image's settings that name secret files in `directory`, such as a key store
/// or its password, with the corresponding Kafka settings.
///
/// The `apache/kafka` image resolves the secret files only if an advertised listener's name ends in
/// `SSL`, and the trust store only with `ssl.client.auth`. Headwater uses every file that exists. A
/// missing file is an error if the image would need it and the setting has no other value.
pub(super) fn resolve(texts: &mut Texts, directory: &Path) -> Result<(), Failure> {
    let has_tls =
        texts.get("advertised.listeners").is_some_and(|listeners| listeners.contains("SSL://"));
    let asks_clients = texts.get("ssl.client.auth").is_some_and(|auth| auth.contains("requ"));
    for (source, setting) in FILES {
        let Some(name) = texts.remove(source).filter(|name| !name.is_empty()) else { continue };
        let path = directory.join(name.trim_start_matches('/'));
        let failed =
            |error| Failure(format!("{} names {}: {error}", variable(source), path.display()));
        let is_needed = has_tls
            && (asks_clients || !source.contains("truststore"))
            && !texts.contains_key(setting);
        if !is_needed && !path.exists() {
            continue;
        }
        let value = if setting.ends_with("location") {
            path.metadata().map_err(failed)?;
            path.display().to_string()
        } else {
            property_value(&variable(source), &std::fs::read_to_string(&path).map_err(failed)?)?
        };
        texts.insert(setting.to_owned(), value);
    }
    Ok(())
}
