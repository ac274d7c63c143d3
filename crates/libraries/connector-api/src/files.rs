//! Which files a connector's settings may name.

use std::io;
use std::path::{Component, Path, PathBuf};

use headwater_connect_data::{ConnectError, Result};

/// The name of the setting for allowed directories, which path errors tell the operator to change.
const SETTING: &str = "headwater.connect.allowed.paths";

/// The files that connectors may read and write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileAccess {
    /// Connectors may access any file that the process can, as in Kafka Connect. Used for a worker
    /// that is configured by a Kafka worker properties file.
    Unrestricted,
    /// Connectors may access only files below the allowed directories.
    Restricted {
        /// The allowed directories. A relative path is resolved against the first one.
        allowed: Vec<PathBuf>,
        /// Directories that connectors may never access, even inside an allowed directory. These
        /// are the node's log directories.
        denied: Vec<PathBuf>,
    },
}

impl FileAccess {
    /// Restricts a connector's file access to one directory tree.
    pub fn within(directory: impl Into<PathBuf>) -> Self {
        Self::Restricted { allowed: vec![directory.into()], denied: Vec::new() }
    }

    /// Checks that the connector may access `path`, which need not exist, and returns the path to
    /// open. Symbolic links are resolved before the check.
    ///
    /// # Errors
    /// The path is not allowed. The message names the allowed directories.
    pub fn resolve(&self, path: &Path) -> Result<PathBuf> {
        let Self::Restricted { allowed, denied } = self else { return Ok(path.to_owned()) };
        let is_below = |real: &Path, directories: &[PathBuf]| {
            directories
                .iter()
                .any(|it| real_path(it).is_ok_and(|directory| real.starts_with(directory)))
        };
        // Use the same error message for every cause, so that it does not reveal which files exist
        // outside the allowed directories.
        match allowed.first().map(|base| real_path(&base.join(path))) {
            Some(Ok(real)) if is_below(&real, allowed) && !is_below(&real, denied) => Ok(real),
            Some(_) => {
                let directories: Vec<_> =
                    allowed.iter().map(|it| it.display().to_string()).collect();
                Err(ConnectError::config(format!(
                    "The path {} is not allowed. Connectors may use only files below {} \
                     ({SETTING}), and none in a log directory.",
                    path.display(),
                    directories.join(", ")
                )))
            }
            None => Err(ConnectError::config(format!(
                "The path {} is not allowed. Connectors may use no files, because {SETTING} is \
                 empty.",
                path.display()
            ))),
        }
    }
}

/// Makes a path absolute and resolves its symbolic links. The part that does not exist yet must not
/// contain `..`.
fn real_path(path: &Path) -> io::Result<PathBuf> {
    let path = std::path::absolute(path)?;
    // Treat a dangling symbolic link as existing, so that resolving it fails. Otherwise creating
    // the file would follow the link to an unchecked location.
    let existing =
        path.ancestors().find(|it| it.symlink_metadata().is_ok()).unwrap_or(Path::new("/"));
    let mut real = existing.canonicalize()?;
    for component in path.strip_prefix(existing).map_err(io::Error::other)?.components() {
        match component {
            Component::Normal(name) => real.push(name),
            _ => return Err(io::ErrorKind::InvalidInput.into()),
        }
    }
    Ok(real)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn only_paths_that_resolve_into_an_allowed_directory_pass() -> io::Result<()> {
        let temporary = headwater_testkit::TempDir::new("file-access");
        let root: &Path = &temporary;
        for directory in ["files/log", "files-2", "outside"] {
            fs::create_dir_all(root.join(directory))?;
        }
        let root = root.canonicalize()?;
        let files = root.join("files");
        symlink(root.join("outside"), files.join("link"))?;
        symlink(root.join("outside/missing"), files.join("dangling"))?;
        symlink(&files, root.join("outside/back"))?;
        let access = FileAccess::Restricted {
            allowed: vec![files.clone()],
            denied: vec![files.join("log")],
        };
        for path in ["new/a.txt", "../files/new/a.txt", "link/back/new/a.txt"] {
            assert_eq!(access.resolve(Path::new(path)), Ok(files.join("new/a.txt")), "{path}");
        }
        for path in
            ["..", "../files-2/a", "link/a", "dangling", "new/../../outside/a", "log", "log/a", "/"]
        {
            let error = access.resolve(Path::new(path)).expect_err(path);
            assert!(error.message().contains(&files.display().to_string()), "{error}");
        }
        Ok(())
    }
}
