//! The directory of one instance: `STATE_DIR/APPLICATION_ID/instance-N`, with `.lock`, `process-id`
//! and `stores/`.

use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use headwater_client::Uuid;

use crate::error::{Error, ErrorKind, Result};

/// How many instances of one application can share a `state.dir`.
const MAX_INSTANCES: usize = 256;

/// An instance directory that this process has locked.
#[derive(Debug)]
pub(super) struct Directory {
    pub(super) path: PathBuf,
    pub(super) process_id: Uuid,
    _lock: File,
}

impl Directory {
    /// Locks the first instance directory that no other process has locked. A new one gets
    /// `new_process_id`.
    pub(super) fn lock(
        state_dir: &Path,
        application_id: &str,
        new_process_id: Uuid,
    ) -> Result<Directory> {
        let parent = state_dir.join(application_id);
        for index in 0..MAX_INSTANCES {
            let path = parent.join(format!("instance-{index}"));
            let locked = Directory::try_lock(&path, new_process_id).map_err(|error| {
                let message = format!(
                    "cannot use the state directory {} (state.dir): {error}",
                    path.display()
                );
                Error::new(ErrorKind::State, message)
            })?;
            if let Some(directory) = locked {
                return Ok(directory);
            }
        }
        let message = format!(
            "{MAX_INSTANCES} instances already use {}; set another state.dir",
            parent.display()
        );
        Err(Error::new(ErrorKind::State, message))
    }

    fn try_lock(path: &Path, new_process_id: Uuid) -> io::Result<Option<Directory>> {
        DirBuilder::new().recursive(true).mode(0o700).create(path)?;
        let lock =
            File::options().create(true).truncate(false).write(true).open(path.join(".lock"))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            Err(TryLockError::Error(error)) => return Err(error),
        }
        let process_id = read_or_write_process_id(&path.join("process-id"), new_process_id)?;
        Ok(Some(Directory { path: path.to_owned(), process_id, _lock: lock }))
    }
}

/// Reads the Streams process id from its file, or writes a new id if the file is missing or
/// invalid. With a new id, the instance joins the group as a new process, which only delays its
/// first assignment.
fn read_or_write_process_id(path: &Path, new_process_id: Uuid) -> io::Result<Uuid> {
    match fs::read(path) {
        Ok(bytes) => match String::from_utf8_lossy(&bytes).trim().parse() {
            Ok(id) => return Ok(id),
            Err(_) => tracing::warn!(file = %path.display(), "replacing an invalid process id"),
        },
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    let mut file = File::create(path)?;
    writeln!(file, "{new_process_id}")?;
    file.sync_all()?;
    Ok(new_process_id)
}
