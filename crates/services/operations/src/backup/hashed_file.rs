//! Computes the SHA-256 of a new file on another thread, so that a backup hashes its partitions in
//! parallel.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::sync::mpsc::{self, SyncSender};
use std::thread::{self, JoinHandle};

use ring::digest::{Context, SHA256};

use super::directory::hex;

/// The maximum size of one write.
pub(super) const WRITE_BYTES: usize = 256 * 1024;
/// The number of written buffers that may wait to be hashed before a write blocks. Together they
/// hold about one Fetch response.
const QUEUED_WRITES: usize = 4;

/// A file whose writes are hashed on a background thread. If it is dropped, the thread ends after
/// hashing the queued writes.
pub(super) struct HashedFile {
    file: File,
    written: SyncSender<Vec<u8>>,
    hasher: JoinHandle<String>,
}

impl HashedFile {
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        let file = File::create(path)?;
        let (written, queue) = mpsc::sync_channel::<Vec<u8>>(QUEUED_WRITES);
        let hasher = thread::Builder::new().spawn(move || {
            let mut hash = Context::new(&SHA256);
            for bytes in queue {
                hash.update(&bytes);
            }
            hex(hash)
        })?;
        Ok(Self { file, written, hasher })
    }

    /// Returns the file, which is not synced, and the SHA-256 of all that was written.
    pub(super) fn finish(self) -> (File, String) {
        let Self { file, written, hasher } = self;
        drop(written);
        (file, hasher.join().expect("hashing does not panic"))
    }
}

impl Write for HashedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = self.file.write(&bytes[..bytes.len().min(WRITE_BYTES)])?;
        self.written
            .send(bytes[..length].to_vec())
            .expect("the thread runs until the sender is dropped");
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::TempDir;

    use super::*;
    use crate::backup::directory::hash_of;

    #[test]
    fn the_hash_covers_a_write_that_is_larger_than_the_queue() {
        let directory = TempDir::new("hashed-file");
        let path = directory.join("0.log");
        let bytes = Vec::from_iter(
            (0..2 * QUEUED_WRITES * WRITE_BYTES + 1).map(|index| (index % 251) as u8),
        );
        let mut file = HashedFile::create(&path).expect("the directory is writable");
        file.write_all(&bytes).expect("the file is writable");
        assert_eq!(file.finish().1, hex(hash_of(&bytes)));
        assert!(std::fs::read(path).is_ok_and(|read| read == bytes));
    }
}
