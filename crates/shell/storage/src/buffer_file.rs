//! Presents batches in memory as a read-only file, so that Fetch responses and share groups can treat
//! them like a range of a local segment.

use std::any::Any;
use std::io::{self, IoSlice};

use headwater_log::DiskFile;

/// A read-only file with the bytes of its field.
pub struct BufferFile<B>(pub B);

fn read_only() -> io::Result<()> {
    Err(io::ErrorKind::ReadOnlyFilesystem.into())
}

impl<B: AsRef<[u8]> + Send + Sync + 'static> DiskFile for BufferFile<B> {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.as_ref().len() as u64)
    }

    fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<usize> {
        io::Read::read(&mut self.0.as_ref().get(position as usize..).unwrap_or_default(), buffer)
    }

    fn as_bytes(&self) -> Option<&[u8]> {
        Some(self.0.as_ref())
    }

    fn write_at(&self, _: &[u8], _: u64) -> io::Result<()> {
        read_only()
    }

    fn write_vectored_at(&self, _: &[IoSlice<'_>], _: u64) -> io::Result<()> {
        read_only()
    }

    fn truncate(&self, _: u64) -> io::Result<()> {
        read_only()
    }

    fn sync_data(&self) -> io::Result<()> {
        read_only()
    }

    fn allocate(&self, _: u64) -> io::Result<()> {
        read_only()
    }

    fn reserve(&self, _: u64) -> io::Result<()> {
        read_only()
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}
