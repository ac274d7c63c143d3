//! Helpers that atomically replace a file in the console's state directory, and that compress bytes
//! with gzip.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;

/// Replaces a file of the state directory, so that a crash leaves the old content or the new.
pub(crate) fn replace_file(path: &std::path::Path, content: &[u8]) -> std::io::Result<()> {
    let temporary = path.with_extension("new");
    let mut file = std::fs::File::create(&temporary)?;
    file.write_all(content)?;
    file.sync_all()?;
    std::fs::rename(temporary, path)
}

pub(crate) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("writing to memory cannot fail")
}
