//! The small files that `start` keeps beside a node's data.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use crate::failure::Failure;

/// Files that others may read, and that only their owner may.
pub const PUBLIC: u32 = 0o644;
pub const SECRET: u32 = 0o600;

/// Writes a file whole or not at all, and never with more rights than it shall have.
pub fn put(folder: &Path, name: &str, mode: u32, text: &str) -> Result<(), Failure> {
    fs::create_dir_all(folder).map_err(|error| Failure::about(folder.display(), error))?;
    let (path, temporary) = (folder.join(name), folder.join(format!("{name}.tmp")));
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
