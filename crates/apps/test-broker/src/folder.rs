//! The temporary directory of a broker.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};

const PREFIX: &str = "headwater-test-broker-";

/// A directory that is removed on drop.
#[derive(Debug)]
pub(crate) struct TempDirectory(String);

impl TempDirectory {
    pub(crate) fn new() -> io::Result<Self> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let temporary = std::env::temp_dir();
        remove_leftovers(&temporary)?;
        let name =
            format!("{PREFIX}{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let path = temporary.join(name);
        fs::create_dir(&path)?;
        let text = path.to_str().map(str::to_owned);
        text.map(Self)
            .ok_or_else(|| io::Error::other("the temporary directory's name is not UTF-8"))
    }

    pub(crate) fn path(&self) -> &str {
        &self.0
    }
}

impl Drop for TempDirectory {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Removes the directories left by processes that have exited.
fn remove_leftovers(temporary: &Path) -> io::Result<()> {
    for entry in fs::read_dir(temporary)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let process = name.strip_prefix(PREFIX).and_then(|rest| rest.split('-').next());
        if let Some(process) = process.and_then(|id| id.parse::<u32>().ok())
            && !headwater_runtime::process_exists(process)
        {
            // Ignore errors, because another test may be removing the same directory.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_directory_of_a_killed_process_is_removed() {
        let left = std::env::temp_dir().join(format!("{PREFIX}4294967295-0"));
        fs::create_dir_all(left.join("inside")).expect("made");
        let folder = TempDirectory::new().expect("made");
        assert!(!left.exists() && Path::new(folder.path()).exists());
        let path = folder.path().to_owned();
        drop(folder);
        assert!(!Path::new(&path).exists());
    }
}
