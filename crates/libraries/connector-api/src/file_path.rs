//! The type of a setting that names a file or a directory.

use std::fmt;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::PathBuf;

use headwater_connect_data::{ConfigProblem, FromSetting, Named, RawValue};

use crate::context::Context;

/// A file path from a connector setting. It can be converted to a `Path` only by checking that it
/// is within the worker's allowed directories.
#[derive(Clone, Debug)]
pub struct FilePath(Named<String>);

impl FilePath {
    /// Resolves the path and checks that connectors are allowed to access it. Call this before each
    /// use, because a symbolic link can change.
    ///
    /// # Errors
    /// The path is outside the allowed directories.
    pub fn resolve(&self, context: &Context) -> Result<PathBuf, ConfigProblem> {
        context.allowed_path(&*self.0).map_err(|error| self.invalid(error))
    }

    /// Reads a small file, such as a key store.
    ///
    /// # Errors
    /// The path is not allowed, or is not that of a readable regular file of at most `max_bytes`.
    pub fn read(&self, context: &Context, max_bytes: u64) -> Result<Vec<u8>, ConfigProblem> {
        let path = self.resolve(context)?;
        let mut bytes = Vec::new();
        // Check that the path is a regular file before opening it, because opening a pipe could
        // block forever.
        let read = path.metadata().and_then(|metadata| {
            match metadata.is_file() && metadata.len() <= max_bytes {
                true => File::open(&path)?.take(max_bytes).read_to_end(&mut bytes),
                false => Err(io::Error::other(format!(
                    "it is not a regular file of at most {max_bytes} bytes"
                ))),
            }
        });
        read.map_err(|error| {
            self.invalid(format_args!("cannot read {}: {error}", path.display()))
        })?;
        Ok(bytes)
    }

    /// Creates a validation error for the setting that contains this file path.
    pub fn invalid(&self, reason: impl fmt::Display) -> ConfigProblem {
        self.0.invalid(reason)
    }
}

impl FromSetting for FilePath {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Named::parse(value).map(Self)
    }
}

/// The path as the user wrote it.
impl fmt::Display for FilePath {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}
