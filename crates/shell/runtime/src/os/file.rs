//! A borrowed file handle with its path, for the OS-specific read functions.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::FileExt;
use std::path::Path;

use crate::error::context;

/// An open file, and its path for error messages.
#[derive(Clone, Copy)]
pub(crate) struct FileRef<'a> {
    pub(crate) file: &'a File,
    pub(crate) path: &'a Path,
}

impl<'a> FileRef<'a> {
    pub(crate) fn descriptor(self) -> BorrowedFd<'a> {
        self.file.as_fd()
    }

    pub(crate) fn len(self) -> io::Result<u64> {
        self.file.metadata().map(|meta| meta.len()).map_err(self.failed("look up"))
    }

    /// Reads at `position` until `buf` is full or the file ends, blocking on disk I/O if necessary.
    pub(crate) fn read_blocking(self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        let mut filled = 0;
        while filled < buf.len() {
            match self.file.read_at(&mut buf[filled..], position + filled as u64) {
                Ok(0) => break,
                Ok(count) => filled += count,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(self.failed("read")(error)),
            }
        }
        Ok(filled)
    }

    pub(crate) fn failed(
        self,
        operation: &'static str,
    ) -> impl FnOnce(io::Error) -> io::Error + 'a {
        move |error| context(operation, self.path.display(), error)
    }
}
