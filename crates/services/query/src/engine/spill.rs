//! The temporary file for the rows that do not fit into the memory of a history query.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::Path;

use headwater_sql::SpillFile;
use headwater_table_copy::Limits;

pub(crate) struct TemporaryFile {
    file: File,
    length: usize,
    max_bytes: usize,
    limits: Limits,
}

impl TemporaryFile {
    /// Creates a spill file and unlinks it immediately, so that its space is freed even if the
    /// process is killed.
    pub(crate) fn create(
        path: &Path,
        max_bytes: usize,
        limits: Limits,
    ) -> io::Result<TemporaryFile> {
        let file =
            File::options().read(true).write(true).create_new(true).mode(0o600).open(path)?;
        std::fs::remove_file(path)?;
        Ok(TemporaryFile { file, length: 0, max_bytes, limits })
    }
}

impl SpillFile for TemporaryFile {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.length += bytes.len();
        if self.length > self.max_bytes {
            let message = format!(
                "it needs more than {} bytes (headwater.sql.query.max.spill.bytes).",
                self.max_bytes
            );
            return Err(io::Error::new(io::ErrorKind::QuotaExceeded, message));
        }
        self.limits.require_free(&self.file, bytes.len() as u64).map_err(|error| {
            let message = format!("{error} (headwater.sql.query.disk.reserve.bytes).");
            io::Error::new(io::ErrorKind::StorageFull, message)
        })?;
        self.file.write_all(bytes)
    }

    fn read_at(&self, position: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, position)
    }
}
