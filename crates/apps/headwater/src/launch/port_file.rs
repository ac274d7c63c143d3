//! The file from which other processes read a node's port. It exists only while the node is ready.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use crate::failure::Failure;

/// A port file of this process, which is deleted on drop.
#[derive(Debug)]
pub struct PortFile {
    path: PathBuf,
    mark: FileIdentity,
}

/// The inode and modification time (seconds, nanoseconds), which distinguish the file from another
/// node's at the same path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FileIdentity(i64, i64, i64);

impl FileIdentity {
    fn of(path: &Path) -> io::Result<Self> {
        let found = fs::symlink_metadata(path)?;
        Ok(Self(found.ino().cast_signed(), found.mtime(), found.mtime_nsec()))
    }
}

impl PortFile {
    /// Removes a port file that an earlier node left.
    pub fn clear(path: &Path) -> Result<(), Failure> {
        match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(Failure::about(path.display(), error))
            }
            _ => Ok(()),
        }
    }

    /// Writes the file atomically. `register` runs before the file appears, because a reader may
    /// kill the node as soon as it sees the file.
    pub fn write(path: &Path, port: u16, register: impl FnOnce(&Self)) -> Result<Self, Failure> {
        let failed = |error| Failure::about(path.display(), error);
        let path = std::path::absolute(path).map_err(failed)?;
        // Name the temporary file after the full file name and the pid, because files such as
        // `port.1` and `port.2` may be written concurrently.
        let mut temporary = path.clone().into_os_string();
        temporary.push(format!(".{}.tmp", std::process::id()));
        fs::write(&temporary, format!("{port}\n")).map_err(failed)?;
        let mark = FileIdentity::of(Path::new(&temporary)).map_err(failed)?;

        let file = Self { path, mark };
        register(&file);
        fs::rename(&temporary, &file.path).map_err(failed)?;
        Ok(file)
    }

    /// Serializes the file's identity for the cleanup process, which removes the file if this
    /// process cannot.
    pub fn to_bytes(&self) -> Vec<u8> {
        let FileIdentity(inode, seconds, nanoseconds) = self.mark;
        let mut bytes = format!("{inode} {seconds} {nanoseconds} ").into_bytes();
        bytes.extend(self.path.as_os_str().as_bytes());
        bytes
    }

    /// Parses the output of [`Self::to_bytes`].
    pub fn of_bytes(bytes: &[u8]) -> Option<Self> {
        let mut parts = bytes.splitn(4, |byte| *byte == b' ');
        let mut number = || std::str::from_utf8(parts.next()?).ok()?.parse::<i64>().ok();
        let mark = FileIdentity(number()?, number()?, number()?);
        Some(Self { path: PathBuf::from(OsStr::from_bytes(parts.next()?)), mark })
    }
}

impl Drop for PortFile {
    fn drop(&mut self) {
        if FileIdentity::of(&self.path).is_ok_and(|mark| mark == self.mark) {
            let _ = fs::remove_file(&self.path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cleanup_process_knows_the_file_before_a_reader_sees_it() {
        let parent = headwater_testkit::TempDir::new("port-file");
        let path = parent.join("port");

        let mut registered = Vec::new();
        let register = |file: &PortFile| {
            assert!(!path.exists());
            registered = file.to_bytes();
        };
        let _file = PortFile::write(&path, 1, register).expect("written");

        assert!(path.exists());
        drop(PortFile::of_bytes(&registered).expect("the same file"));
        assert!(!path.exists());
    }

    #[test]
    fn a_node_deletes_only_its_own_port_file() {
        let parent = headwater_testkit::TempDir::new("port-file");
        let path = parent.join("port");
        let first = PortFile::write(&path, 1, |_| {}).expect("written");
        let second = PortFile::write(&path, 2, |_| {}).expect("written");
        drop(first);
        assert_eq!(fs::read_to_string(&path).expect("the second's"), "2\n");
        drop(PortFile::of_bytes(&second.to_bytes()).expect("the same file"));
        assert!(!path.exists());
        PortFile::clear(&path).expect("nothing is no mistake");
        assert!(PortFile::clear(Path::new("/proc/version")).is_err());
    }
}
