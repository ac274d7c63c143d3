//! Opens the object store of tiered storage, from the settings of Aiven's plugin for Apache Kafka.

mod support;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use headwater_base::config::node::NodeConfig;
use headwater_base::config::remote::SYSTEM_ENABLE;
use headwater_remote::store::{DirectoryStore, ObjectStore};
use headwater_runtime::Runtime;

use crate::failure::Failure;

/// The store's settings, without [`PREFIX`].
type Settings = BTreeMap<String, String>;

const PREFIX: &str = "rsm.config.";
const MANAGER: &str = "remote.log.storage.manager.class.name";
const MANAGER_CLASS: &str = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
const BACKEND: &str = "storage.backend.class";
const DIRECTORY_CLASS: &str = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";
const S3_CLASS: &str = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
const ROOT: &str = "storage.root";
const BUCKET: &str = "storage.s3.bucket.name";
const KEY_PREFIX: &str = "key.prefix";

/// Why the location of an object store is invalid.
#[derive(Debug, thiserror::Error)]
pub enum LocationError {
    #[error("the location must be s3://BUCKET/PREFIX or a directory")]
    Malformed,
    #[error("the path is not UTF-8")]
    NotUtf8,
    #[error(transparent)]
    Prefix(#[from] support::Unsupported),
    #[error(transparent)]
    Path(#[from] std::io::Error),
}

/// Creates the object store client for tiered storage; `None` unless this node is a broker with
/// tiered storage enabled. It sends no request, so an outage of the store does not prevent startup.
pub fn open(
    runtime: &Runtime,
    config: &NodeConfig,
) -> Result<Option<Arc<dyn ObjectStore>>, Failure> {
    if !config.roles.broker || !config.remote_log().is_enabled {
        return Ok(None);
    }
    match config.file_texts().get(MANAGER).map(|class| class.trim()) {
        Some(MANAGER_CLASS) => open_backend(runtime, config.remote_store_settings()).map(Some),
        Some(class) => Err(Failure(format!(
            "{MANAGER}: the Java class {class} cannot be loaded. Only {MANAGER_CLASS} is built in."
        ))),
        None => Err(Failure(format!(
            "{SYSTEM_ENABLE}=true needs a store. Add --tiered-storage, or set \
             {MANAGER}={MANAGER_CLASS} and {PREFIX}*."
        ))),
    }
}

/// Opens the object store at `location` for a CLI command. `overrides` are node settings as
/// `NAME=VALUE`.
pub fn open_location(
    runtime: &Runtime,
    location: &str,
    overrides: &[String],
) -> Result<Arc<dyn ObjectStore>, Failure> {
    let mut texts = Settings::new();
    texts.extend(settings_for(location).map_err(|error| Failure::about(location, error))?);
    crate::settings::apply_overrides(&mut texts, overrides)?;
    open_backend(runtime, without_prefix(&texts, PREFIX))
}

/// The node settings that `--tiered-storage LOCATION` sets.
pub fn settings_for(location: &str) -> Result<Vec<(String, String)>, LocationError> {
    let mut settings = vec![
        (SYSTEM_ENABLE.to_owned(), "true".to_owned()),
        (MANAGER.to_owned(), MANAGER_CLASS.to_owned()),
    ];
    let mut set =
        |name: &str, value: &str| settings.push((format!("{PREFIX}{name}"), value.to_owned()));
    let bucket =
        location.strip_prefix("s3://").map(|rest| rest.split_once('/').unwrap_or((rest, "")));
    if let Some((bucket, prefix)) = bucket.filter(|(bucket, _)| !bucket.is_empty()) {
        set(BACKEND, S3_CLASS);
        set(BUCKET, bucket);
        if !prefix.is_empty() {
            let prefix = format!("{}/", prefix.trim_end_matches('/'));
            support::check_prefix(&prefix)?;
            set(KEY_PREFIX, &prefix);
        }
    } else if location.is_empty() || location.starts_with("s3:") || location.contains("://") {
        return Err(LocationError::Malformed);
    } else {
        let root = std::path::absolute(location)?;
        set(BACKEND, DIRECTORY_CLASS);
        set(ROOT, root.to_str().ok_or(LocationError::NotUtf8)?);
    }
    Ok(settings)
}

fn without_prefix(settings: &Settings, prefix: &str) -> Settings {
    let mut found = Settings::new();
    found.extend(
        settings.iter().filter_map(|(name, value)| {
            Some((name.strip_prefix(prefix)?.to_owned(), value.clone()))
        }),
    );
    found
}

fn open_backend(
    runtime: &Runtime,
    mut settings: Settings,
) -> Result<Arc<dyn ObjectStore>, Failure> {
    settings.retain(|_, value| !value.is_empty());
    let text = |name: &str| settings.get(name).map_or("", String::as_str);
    if ![DIRECTORY_CLASS, S3_CLASS].contains(&text(BACKEND)) {
        return Err(Failure(format!("{PREFIX}{BACKEND} must be {S3_CLASS} or {DIRECTORY_CLASS}.")));
    }
    for (name, value) in &settings {
        if let Some(warning) =
            support::check(name, value).map_err(|why| Failure(format!("{PREFIX}{name}: {why}.")))?
        {
            tracing::warn!("{PREFIX}{name} has no effect: {warning}");
        }
    }
    match (text(BACKEND), text(ROOT)) {
        (S3_CLASS, _) => open_s3(runtime, &without_prefix(&settings, "storage."), text(KEY_PREFIX)),
        (_, "") => Err(Failure(format!("{PREFIX}{ROOT} must name a directory."))),
        (_, root) => {
            let store = DirectoryStore::new(runtime, Path::new(root), text(KEY_PREFIX));
            Ok(Arc::new(store.map_err(|error| Failure::about("threads", error))?))
        }
    }
}

#[cfg(feature = "aws")]
fn open_s3(
    runtime: &Runtime,
    settings: &Settings,
    prefix: &str,
) -> Result<Arc<dyn ObjectStore>, Failure> {
    let store = headwater_remote_s3::S3Store::new(runtime, settings, prefix);
    Ok(Arc::new(
        store.map_err(|error| Failure(format!("S3 settings ({PREFIX}storage.*): {error}")))?,
    ))
}

#[cfg(not(feature = "aws"))]
fn open_s3(_: &Runtime, _: &Settings, _: &str) -> Result<Arc<dyn ObjectStore>, Failure> {
    Err(Failure(
        "This build has no S3 client. Use a package or the image, or build with `cargo build \
         --release --features aws`."
            .to_owned(),
    ))
}

/// Adds the settings of `--tiered-storage`. Explicit settings take precedence, but must not select
/// another location.
pub fn apply_location(texts: &mut BTreeMap<String, String>, location: &str) -> Result<(), Failure> {
    const FIXED: [&str; 5] = [
        SYSTEM_ENABLE,
        "rsm.config.storage.backend.class",
        "rsm.config.storage.root",
        "rsm.config.storage.s3.bucket.name",
        "rsm.config.key.prefix",
    ];
    let added =
        settings_for(location).map_err(|error| Failure::about("--tiered-storage", error))?;
    for name in FIXED {
        let expected =
            added.iter().find(|(it, _)| it == name).map_or("", |(_, value)| value.as_str());
        if texts.get(name).is_some_and(|value| value.trim() != expected) {
            return Err(Failure(format!(
                "The setting {name} conflicts with --tiered-storage {location}."
            )));
        }
    }
    for (name, value) in added {
        texts.entry(name).or_insert(value);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_is_a_bucket_with_a_prefix_or_a_directory() {
        for (location, name, value) in [
            ("s3://logs/", BUCKET, "logs"),
            ("s3://logs/a/b", KEY_PREFIX, "a/b/"),
            ("s3://logs/a/", KEY_PREFIX, "a/"),
            ("/mnt/logs", ROOT, "/mnt/logs"),
        ] {
            assert_eq!(
                settings_for(location).expect(location).pop(),
                Some((format!("{PREFIX}{name}"), value.to_owned()))
            );
        }
        for location in ["", "s3://", "s3:/logs", "gs://logs", "s3://logs//a", "s3://logs/a/.."] {
            assert!(settings_for(location).is_err(), "{location}");
        }
    }
}
