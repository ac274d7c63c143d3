//! Finds the files that a log rotation has left beside a followed file, and their order.

use std::fs::{File, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use headwater_connector_api::Context;

use crate::files;

const COMPRESSED: [&str; 6] = [".gz", ".bz2", ".xz", ".zst", ".lz4", ".zip"];
const SEPARATORS: [char; 3] = ['.', '-', '_'];

/// A file that is not empty, and whose name is the followed file's with a number or a date.
pub(crate) struct RotatedFile {
    pub name: String,
    /// Whether it is uncompressed and has a name such as `app.log.1`. A name such as `app-1.log`
    /// may also belong to an unrelated file.
    pub is_readable: bool,
    path: PathBuf,
    metadata: Metadata,
}

impl RotatedFile {
    /// Lists the allowed files that may be earlier generations of `followed`, oldest first.
    pub fn list(followed: &Path, context: &Context) -> Vec<Self> {
        let directory = std::path::absolute(followed).ok();
        let entries = directory.and_then(|path| path.parent()?.read_dir().ok());
        let own_name = followed.file_name().unwrap_or_default().to_string_lossy();

        let rotated = entries.into_iter().flatten().flatten().filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let is_readable = is_readable_generation(&own_name, &name)?;
            let path = context.allowed_path(entry.path()).ok()?;
            let metadata = path.metadata().ok().filter(|it| it.is_file() && it.len() > 0)?;
            Some(Self { name, is_readable, path, metadata })
        });
        let mut rotated = Vec::from_iter(rotated);
        rotated.sort_by_key(|file| creation_time(&file.metadata));
        rotated
    }

    pub fn open(&self) -> Option<File> {
        Some(files::open(&self.path).ok()??.0)
    }

    /// Identifies the file through renames. The time distinguishes a reused inode.
    pub fn identity(&self) -> (u64, Option<SystemTime>) {
        (self.metadata.ino(), self.metadata.created().ok())
    }

    /// Whether the file may have lines that were written after those of `earlier`. Compression
    /// creates a new file, but keeps the modification time.
    pub fn may_follow(&self, earlier: &Metadata) -> bool {
        self.metadata.ino() != earlier.ino()
            && (self.metadata.modified().ok() > earlier.modified().ok()
                || self.is_readable && creation_time(&self.metadata) >= creation_time(earlier))
    }

    /// Whether the file is readable, and both of its times put it after `earlier`.
    pub fn follows(&self, earlier: &Metadata) -> bool {
        self.is_readable
            && creation_time(&self.metadata) > creation_time(earlier)
            && self.metadata.modified().ok() >= earlier.modified().ok()
    }
}

/// The modification time stands in on file systems that have no creation time.
fn creation_time(metadata: &Metadata) -> Option<SystemTime> {
    metadata.created().or_else(|_| metadata.modified()).ok()
}

/// Whether `name` is a readable generation of the file `followed`; `None` if it is no generation.
fn is_readable_generation(followed: &str, name: &str) -> Option<bool> {
    let is_counter = |text: &str| {
        text.starts_with(SEPARATORS)
            && text.ends_with(|it: char| it.is_ascii_digit())
            && text.chars().all(|it| it.is_ascii_digit() || SEPARATORS.contains(&it))
    };
    let plain = COMPRESSED.iter().find_map(|suffix| name.strip_suffix(suffix)).unwrap_or(name);
    if plain.strip_prefix(followed).is_some_and(is_counter) {
        return Some(plain == name);
    }

    let (stem, extension) = followed.split_at(followed.rfind('.')?);
    is_counter(plain.strip_prefix(stem)?.strip_suffix(extension)?).then_some(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_number_or_a_date_makes_a_name_a_generation() {
        for (name, expected) in [
            ("app.log.1", Some(true)),
            ("app.log-2026-12-30", Some(true)),
            ("app.log.2.gz", Some(false)),
            ("app-2026-12-30.1.log", Some(false)),
            ("app.log", None),
            ("app.log.bak", None),
            ("app.log2", None),
            ("application.log", None),
        ] {
            assert_eq!(is_readable_generation("app.log", name), expected, "{name}");
        }
    }
}
