//! The small files that `start` keeps beside a node's data.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

use crate::failure::Failure;

/// The modes of world-readable and of owner-only files.
pub const PUBLIC: u32 = 0o644;
pub const SECRET: u32 = 0o600;

/// Writes a file atomically. Its permissions are never wider than `mode`.
pub fn put(folder: &Path, name: &str, mode: u32, text: &str) -> Result<(), Failure> {
    fs::create_dir_all(folder).map_err(|error| Failure::about(folder.display(), error))?;
    let path = folder.join(name);
    let temporary = folder.join(format!("{name}.tmp"));
    let written = (|| {
        let _ = fs::remove_file(&temporary);
        let mut file = File::options().write(true).create_new(true).mode(mode).open(&temporary)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&temporary, &path)?;
        File::open(folder)?.sync_all()
    })();
    written.map_err(|error| Failure::about(path.display(), error))
}

/// Creates a directory that only its owner can enter, or takes the access of group and others away
/// from one that exists.
///
/// The mode of a directory that another user owns, such as a mounted volume, cannot be changed.
/// This only logs a warning, because the node can still use the directory.
pub fn make_private(directory: &Path) -> Result<(), Failure> {
    const PRIVATE: u32 = 0o700;
    let failed = |error| Failure::about(directory.display(), error);
    directory.parent().map_or(Ok(()), fs::create_dir_all).map_err(failed)?;
    fs::DirBuilder::new().recursive(true).mode(PRIVATE).create(directory).map_err(failed)?;
    let is_open = fs::metadata(directory).map_err(failed)?.permissions().mode() & 0o077 != 0;
    if is_open
        && let Err(error) = fs::set_permissions(directory, fs::Permissions::from_mode(PRIVATE))
    {
        let directory = directory.display();
        tracing::warn!(
            %directory,
            %error,
            "cannot set the mode 0700; other users of this machine can read records and passwords"
        );
    }
    Ok(())
}
