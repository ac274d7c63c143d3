//! Checksums that detect whether a file was appended to or replaced by another with the same name.
//! They are stored in source offsets, so the algorithm must not change.

use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// The checksum of empty input, which is the initial value.
pub(crate) const EMPTY: u32 = 0x811c_9dc5;
const END_BYTES: u64 = 4096;
const BUFFER_BYTES: usize = 16 << 10;

/// Continues an FNV-1a checksum over a range of the file.
pub(crate) fn extend(mut checksum: u32, file: &impl FileExt, range: Range<u64>) -> io::Result<u32> {
    let mut buffer = [0; BUFFER_BYTES];
    for start in range.clone().step_by(BUFFER_BYTES) {
        let bytes = &mut buffer[..(range.end - start).min(BUFFER_BYTES as u64) as usize];
        file.read_exact_at(bytes, start)?;
        checksum = bytes
            .iter()
            .fold(checksum, |sum, byte| (sum ^ u32::from(*byte)).wrapping_mul(0x0100_0193));
    }
    Ok(checksum)
}

/// The checksum of the first and the last 4 KiB of the file's content before `position`.
pub(crate) fn of_ends(file: &impl FileExt, position: u64) -> io::Result<u32> {
    let length = position.min(END_BYTES);
    extend(extend(EMPTY, file, 0..length)?, file, position - length..position)
}
