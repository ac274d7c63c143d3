//! Temporary directories.

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

/// A new, empty directory that is removed on drop. It dereferences to its path.
#[derive(Debug)]
pub struct TempDir(PathBuf);

impl TempDir {
    /// Creates a temporary directory. `label` becomes part of its name, and need not be unique.
    #[must_use]
    pub fn new(label: &str) -> TempDir {
        TempDir::inside(&std::env::temp_dir(), label)
    }

    /// Creates a temporary directory in `/var/tmp`, for a test of the page cache. Many systems keep
    /// `/tmp` in memory, where no page can be evicted.
    #[must_use]
    pub fn on_disk(label: &str) -> TempDir {
        TempDir::inside(Path::new("/var/tmp"), label)
    }

    fn inside(parent: &Path, label: &str) -> TempDir {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let path = parent.join(format!("headwater-{label}-{}-{number}", std::process::id()));
        // Remove any directory left by a killed process that had the same process id.
        let _ = std::fs::remove_dir_all(&path);
        std::fs::create_dir_all(&path).expect("the temporary directory is writable");
        TempDir(path)
    }
}

impl Deref for TempDir {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl AsRef<Path> for TempDir {
    fn as_ref(&self) -> &Path {
        &self.0
    }
}

impl Drop for TempDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
