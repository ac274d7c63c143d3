//! The bytes of an open input file.

use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// A file up to this size is read with one system call. Detecting its format and computing its
/// checksums would otherwise take a dozen.
const MAX_LOADED_BYTES: u64 = 16 << 10;

pub(super) enum Content {
    Loaded(Vec<u8>),
    Open(File),
}

impl Content {
    /// `length` is that of the file when it was opened.
    pub fn new(file: File, length: u64) -> io::Result<Self> {
        if length > MAX_LOADED_BYTES {
            return Ok(Self::Open(file));
        }
        let mut bytes = Vec::with_capacity(length as usize);
        file.take(length).read_to_end(&mut bytes)?;
        Ok(Self::Loaded(bytes))
    }
}

impl FileExt for Content {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        match self {
            Self::Loaded(bytes) => bytes.get(offset as usize..).unwrap_or_default().read(buffer),
            Self::Open(file) => file.read_at(buffer, offset),
        }
    }

    fn write_at(&self, _: &[u8], _: u64) -> io::Result<usize> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Reads a range of a file's content.
pub(super) struct Section<'a> {
    pub content: &'a Content,
    pub range: Range<u64>,
}

impl Read for Section<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = self.range.end.saturating_sub(self.range.start);
        let length = left.min(buffer.len() as u64) as usize;
        let count = self.content.read_at(&mut buffer[..length], self.range.start)?;
        self.range.start += count as u64;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::TempDir;

    use super::*;
    use crate::checksum;

    #[test]
    fn a_loaded_file_has_the_sections_and_checksums_of_the_open_one() -> io::Result<()> {
        let directory = TempDir::new("content");
        std::fs::create_dir_all(directory.join(""))?;
        let path = directory.join("file");

        for length in [0, 5, MAX_LOADED_BYTES, MAX_LOADED_BYTES + 1] {
            // The file has grown since it was opened.
            let bytes = Vec::from_iter((0..length + 3).map(|it| (it % 251) as u8));
            std::fs::write(&path, &bytes)?;
            let content = Content::new(File::open(&path)?, length)?;
            assert_eq!(matches!(content, Content::Loaded(_)), length <= MAX_LOADED_BYTES);

            for start in [0, length / 2, length, length + 1] {
                let mut read = Vec::new();
                Section { content: &content, range: start..length }.read_to_end(&mut read)?;
                assert_eq!(read, bytes[start.min(length) as usize..length as usize]);
            }
            let expected = checksum::of_ends(&File::open(&path)?, length)?;
            assert_eq!(checksum::of_ends(&content, length)?, expected);
        }
        Ok(())
    }
}
