//! The URLs of files: `s3://BUCKET/KEY`, or a path that connectors may use.

use std::path::PathBuf;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::Context;

pub(crate) fn split_s3(url: &str) -> Option<(&str, &str)> {
    let rest = ["s3://", "s3a://", "s3n://"].iter().find_map(|scheme| url.strip_prefix(scheme))?;
    Some(rest.split_once('/').unwrap_or((rest, "")))
}

pub(crate) fn local_path(url: &str, context: &Context) -> Result<PathBuf> {
    let path = url.strip_prefix("file://").or(url.strip_prefix("file:")).unwrap_or(url);
    if path.contains("://") || path.is_empty() {
        return Err(ConnectError::config("A table must be in a directory or at an s3:// URL."));
    }
    context.allowed_path(path)
}

/// Fails unless the sink can write the files of a table at the location that its catalog has chosen.
pub(crate) fn require_storage(table: &str, location: &str, context: &Context) -> Result<()> {
    match split_s3(location) {
        Some(_) => Ok(()),
        None => local_path(location, context).map(drop).map_err(|error| {
            error.context(format_args!("The catalog puts the table {table} at {location:.200}"))
        }),
    }
}

/// Checks the location of a warehouse, and returns it as an absolute URL.
pub(crate) fn check_location(location: &str, context: &Context) -> Result<String> {
    let url = match split_s3(location) {
        Some(("", _)) => return Err(ConnectError::config("The s3:// URL has no bucket.")),
        Some((bucket, key)) => format!("s3://{bucket}/{key}"),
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
