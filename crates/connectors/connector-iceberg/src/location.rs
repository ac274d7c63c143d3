//! The URLs of files: those of S3, Google Cloud Storage and Azure, or a path that connectors may use.

use std::path::PathBuf;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::Context;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cloud {
    Amazon,
    Google,
    Azure,
}

const SCHEMES: [(&str, Cloud); 8] = [
    ("s3", Cloud::Amazon),
    ("s3a", Cloud::Amazon),
    ("s3n", Cloud::Amazon),
    ("gs", Cloud::Google),
    ("abfss", Cloud::Azure),
    ("abfs", Cloud::Azure),
    ("wasbs", Cloud::Azure),
    ("wasb", Cloud::Azure),
];

/// The URL of an object: `s3://BUCKET/KEY`, `gs://BUCKET/KEY` or `abfss://CONTAINER@HOST/KEY`.
pub(crate) struct ObjectUrl<'a> {
    pub cloud: Cloud,
    /// The URL without its key.
    pub root: &'a str,
    /// The bucket, or Azure's container.
    pub bucket: &'a str,
    /// The host of Azure's storage account; empty for the other clouds.
    pub host: &'a str,
    pub key: &'a str,
}

impl<'a> ObjectUrl<'a> {
    pub(crate) fn split(url: &'a str) -> Option<Self> {
        let (scheme, rest) = url.split_once("://")?;
        let (_, cloud) = SCHEMES.into_iter().find(|(it, _)| *it == scheme)?;
        let (authority, key) = rest.split_once('/').unwrap_or((rest, ""));
        let in_account = authority.split_once('@').filter(|_| cloud == Cloud::Azure);
        let (bucket, host) = in_account.unwrap_or((authority, ""));

        let root = &url[..url.len() - rest.len() + authority.len()];
        Some(Self { cloud, root, bucket, host, key })
    }

    pub(crate) fn account(&self) -> &'a str {
        self.host.split('.').next().unwrap_or_default()
    }

    /// The names become parts of the addresses of requests.
    pub(crate) fn check(&self) -> Result<()> {
        let is_name = |name: &str| {
            !name.is_empty()
                && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"-._".contains(&it))
        };
        let problem = match self.cloud {
            Cloud::Azure if !is_name(self.bucket) || !is_name(self.host) => {
                "The URL must begin with abfss://CONTAINER@ACCOUNT.dfs.core.windows.net."
            }
            _ if !is_name(self.bucket) => "The URL does not begin with a bucket's name.",
            _ => return Ok(()),
        };
        Err(ConnectError::config(problem))
    }
}

pub(crate) fn local_path(url: &str, context: &Context) -> Result<PathBuf> {
    let path = url.strip_prefix("file://").or(url.strip_prefix("file:")).unwrap_or(url);
    if path.contains("://") || path.is_empty() {
        return Err(ConnectError::config(
            "A table must be in a directory, or at an s3://, gs:// or abfss:// URL.",
        ));
    }
    context.allowed_path(path)
}

/// Fails unless the sink can write the files of a table at the location that its catalog has chosen.
pub(crate) fn require_storage(table: &str, location: &str, context: &Context) -> Result<()> {
    let outcome = match ObjectUrl::split(location) {
        Some(url) => url.check(),
        None => local_path(location, context).map(drop),
    };
    outcome.map_err(|error| {
        error.context(format_args!("The catalog puts the table {table} at {location:.200}"))
    })
}

/// Checks the location of a warehouse, and returns it as an absolute URL.
pub(crate) fn check_location(location: &str, context: &Context) -> Result<String> {
    let url = match ObjectUrl::split(location) {
        Some(url) => {
            url.check()?;
            match url.cloud {
                Cloud::Amazon => format!("s3://{}/{}", url.bucket, url.key),
                _ => location.to_owned(),
            }
        }
        None => {
            let path = std::path::absolute(local_path(location, context)?);
            let path = path.map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
            format!("file://{}", path.display())
        }
    };

    // Some readers decode a location as a URL, and others do not.
    if url.contains(['%', '#', '?']) {
        return Err(ConnectError::config("The location of a table cannot have %, # or ?."));
    }
    Ok(url.trim_end_matches('/').to_owned())
}
