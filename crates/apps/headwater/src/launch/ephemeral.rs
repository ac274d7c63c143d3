//! A temporary data directory that is deleted however the node exits.
//!
//! A killed process cannot clean up, so a second process of this program does. It detects the
//! node's exit by reading from a pipe that only the node has open.

use std::io::{self, Read as _, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};

use crate::failure::Failure;
use crate::launch::port_file::PortFile;
use crate::{services, storage};

/// The name prefix of temporary data directories. Cleanup deletes only directories with this
/// prefix.
const PREFIX: &str = "headwater-";

/// The limit for reading from the pipe, which carries only the port file's identity and path.
const MOST_BYTES: u64 = 64 << 10;

/// A unique path for a temporary data directory.
pub fn new_path() -> Result<PathBuf, Failure> {
    Ok(std::env::temp_dir().join(format!("{PREFIX}{}", storage::random_uuid()?)))
}

/// A temporary directory, and the cleanup process that deletes it if the node is killed.
pub struct Ephemeral {
    path: PathBuf,
    keeper: Option<Child>,
}

impl Ephemeral {
    /// Creates a guard that deletes the directory at `path` when the guard is dropped, or after
    /// this process has exited.
    pub fn at(path: PathBuf) -> Result<Self, Failure> {
        let path =
            std::path::absolute(&path).map_err(|error| Failure::about(path.display(), error))?;
        headwater_runtime::os::allow_volatile_syncs();
        let keeper = keeper(&path);
        let keeper = keeper.map_err(|error| {
            tracing::warn!(
                %error, "if this node is killed, its directory will not be deleted"
            )
        });
        Ok(Self { path, keeper: keeper.ok() })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Makes the cleanup process delete the port file too.
    pub fn keep(&self, file: &PortFile) {
        let pipe = self.keeper.as_ref().and_then(|keeper| keeper.stdin.as_ref());
        if let Some(Err(error)) = pipe.map(|mut pipe| pipe.write_all(&file.to_bytes())) {
            tracing::warn!(%error, "if this node is killed, its port file will not be deleted");
        }
    }
}

impl Drop for Ephemeral {
    fn drop(&mut self) {
        remove(&self.path);
        if let Some(mut keeper) = self.keeper.take() {
            // Wait for the cleanup process. `wait` first closes that process's stdin pipe, which
            // makes it exit.
            let _ = keeper.wait();
        }
    }
}

/// Deletes the data directory and the services' directory.
fn remove(path: &Path) {
    remove_directory(&services::directory_beside(path));
    remove_directory(path);
}

fn remove_directory(path: &Path) {
    match std::fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(dir = %path.display(), %error, "cannot delete the temporary directory");
        }
        _ => {}
    }
}

fn keeper(path: &Path) -> io::Result<Child> {
    let mut command = Command::new(headwater_runtime::os::executable());
    command.arg0("headwater").arg("remove-at-end").arg(path);
    // The cleanup process must not hold the caller's output open, keep a file system busy, or get
    // the terminal's signals.
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .current_dir("/")
        .process_group(0);
    command.spawn()
}

/// Implements `headwater remove-at-end DIR`: waits until a temporary node exits, which closes
/// standard input, then deletes its port file and data directory.
pub fn remove_at_end(path: &Path) -> Result<ExitCode, Failure> {
    let is_ours = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(PREFIX));
    if !is_ours || !path.is_absolute() {
        return Err(Failure(format!(
            "{} is not the temporary directory of a node",
            path.display()
        )));
    }
    let mut port_file = Vec::new();
    // Block until the node exits, which closes this pipe. Ignore read errors, because they also
    // mean that it has exited.
    let _ = io::stdin().lock().take(MOST_BYTES).read_to_end(&mut port_file);
    drop(PortFile::of_bytes(&port_file));
    remove(path);
    Ok(ExitCode::SUCCESS)
}
