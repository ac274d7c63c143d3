//! The file that tells a node's port to those who wait for it. It is there while the node is ready, and at no other time.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use crate::failure::Failure;

/// A port file of this process; it goes with this value.
#[derive(Debug)]
pub struct PortFile {
    path: PathBuf,
    mark: Mark,
}

/// Tells a file from the one that another node writes in its place: inode, seconds and nanoseconds of its last change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Mark(i64, i64, i64);

impl Mark {
    fn of(path: &Path) -> io::Result<Self> {
        let found = fs::symlink_metadata(path)?;
        Ok(Self(found.ino().cast_signed(), found.mtime(), found.mtime_nsec()))
    }
}

impl PortFile {
    /// Removes what a node before this one left.
    pub fn clear(path: &Path) -> Result<(), Failure> {
        match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(Failure::about(path.display(), error))
            }
            _ => Ok(()),
        }
    }

    /// Whoever waits for the file never sees half of it.
    pub fn write(path: &Path, port: u16) -> Result<Self, Failure> {
        let failed = |error| Failure::about(path.display(), error);
        let path = std::path::absolute(path).map_err(failed)?;
        // With the whole name, and this process: `port.1` and `port.2` may be written at the same time.
        let mut temporary = path.clone().into_os_string();
        temporary.push(format!(".{}.tmp", std::process::id()));
        fs::write(&temporary, format!("{port}\n")).map_err(failed)?;
        let mark = Mark::of(Path::new(&temporary)).map_err(failed)?;
        fs::rename(&temporary, &path).map_err(failed)?;
        Ok(Self { path, mark })
    }

    /// For another process, which removes the file if this one cannot.
    pub fn to_bytes(&self) -> Vec<u8> {
        let Mark(inode, seconds, nanoseconds) = self.mark;
        let mut bytes = format!("{inode} {seconds} {nanoseconds} ").into_bytes();
        bytes.extend(self.path.as_os_str().as_bytes());
        bytes
    }

    /// The file that another process has written.
    pub fn of_bytes(bytes: &[u8]) -> Option<Self> {
        let mut parts = bytes.splitn(4, |byte| *byte == b' ');
        let mut number = || std::str::from_utf8(parts.next()?).ok()?.parse::<i64>().ok();
        let mark = Mark(number()?, number()?, number()?);
        Some(Self { path: PathBuf::from(OsStr::from_bytes(parts.next()?)), mark })
    }
}

impl Drop for PortFile {
    fn drop(&mut self) {
        if Mark::of(&self.path).is_ok_and(|mark| mark == self.mark) {
            let _ = fs::remove_file(&self.path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_goes_with_its_node_and_not_with_another() {
        let path = std::env::temp_dir().join(format!("headwater-port-file-{}", std::process::id()));
        let first = PortFile::write(&path, 1).expect("written");
        let second = PortFile::write(&path, 2).expect("written");
        drop(first);
        assert_eq!(fs::read_to_string(&path).expect("the second's"), "2\n");
        drop(PortFile::of_bytes(&second.to_bytes()).expect("the same file"));
        assert!(!path.exists());
        PortFile::clear(&path).expect("nothing is no mistake");
        assert!(PortFile::clear(Path::new("/proc/version")).is_err());
    }
}
