//! Set-aside files, which preserve data that recovery or follower truncation removes from a log.
//!
//! Kafka truncates a segment at the first invalid batch and deletes the following segments. This
//! log deletes nothing immediately: truncated bytes are copied, and whole segments are renamed. A
//! set-aside file has the format of a `.log` that starts at the offset in its name. Because it uses
//! disk space, it is reported when created and at every startup, and deleted after [`KEPT_MS`].

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;

use crate::disk::{Disk, DiskFile, OpenMode};
use crate::error::LogError;
pub use crate::names::AsideKind;
use crate::names::{parse_set_aside_name, set_aside_name};

/// How long files with data that recovery or truncation removed are kept: one week, in
/// milliseconds.
pub const KEPT_MS: i64 = 7 * 24 * 3_600_000;

/// Size of the copy buffer in bytes.
const CHUNK: u64 = 1 << 20;

/// A file with data that was removed from the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetAside {
    /// The path of the file that holds the data removed from the log, relative to the log
    /// directory.
    pub file: String,
    /// Why the data was removed from the log.
    pub kind: AsideKind,
    /// The first offset of the data that was removed from the log and saved in this file.
    pub offset: Offset,
    /// The file's size.
    pub bytes: u64,
    /// The time, in milliseconds, at which the data was removed from the log and preserved in this
    /// file.
    pub at_ms: i64,
}

impl SetAside {
    /// Whether the file's retention time has expired.
    pub(crate) fn is_over(&self, now_ms: i64) -> bool {
        now_ms.saturating_sub(self.at_ms) >= KEPT_MS
    }
}

/// The parts of the name of a file that preserves data removed from a log: the kind of data, its
/// first offset, and the time in milliseconds.
type Label = (AsideKind, Offset, i64);

/// Finds an unused name for a file that preserves data removed from a log. The name contains the
/// time in milliseconds, which is incremented if two recoveries would use the same name.
fn free_name(disk: &dyn Disk, dir: &str, (kind, offset, now_ms): Label) -> io::Result<SetAside> {
    let mut at_ms = now_ms.max(0);
    loop {
        let file = format!("{dir}/{}", set_aside_name(kind, offset, at_ms));
        if !disk.exists(&file)? {
            return Ok(SetAside { file, kind, offset, bytes: 0, at_ms });
        }
        at_ms += 1;
    }
}

/// Renames a log file so that it is kept on disk but is no longer part of the log. The caller must
/// sync the directory.
pub(crate) fn keep_file(
    disk: &dyn Disk,
    (dir, path): (&str, &str),
    label: Label,
) -> Result<SetAside, LogError> {
    let bytes = disk
        .open(path, OpenMode::Existing)
        .and_then(|file| file.len())
        .map_err(LogError::io(path))?;
    let aside = free_name(disk, dir, label).map_err(LogError::io(dir))?;
    disk.rename(path, &aside.file).map_err(LogError::io(path))?;
    Ok(SetAside { bytes, ..aside })
}

/// Durably copies a region of a segment to a backup (set-aside) file. Returns `None` if the region
/// is all zeros. Trailing zeros are dropped as padding, unless the region holds committed batches.
pub(crate) fn keep_bytes(
    disk: &dyn Disk,
    dir: &str,
    file: &Arc<dyn DiskFile>,
    region: Range<u64>,
    label: Label,
) -> Result<Option<SetAside>, LogError> {
    let mut aside = free_name(disk, dir, label).map_err(LogError::io(dir))?;
    let copied = copy(disk, file, region, &aside).and_then(|bytes| {
        // The copy's directory entry must be durable before the truncation, or a power loss could
        // lose both copy and original.
        if bytes > 0 { disk.sync_dir(dir).map(|()| bytes) } else { Ok(bytes) }
    });
    match copied {
        Ok(0) => Ok(None),
        Ok(bytes) => {
            aside.bytes = bytes;
            Ok(Some(aside))
        }
        Err(source) => {
            // Delete the partial copy. If the deletion fails, the next startup reports the file.
            let _ = disk.remove_file(&aside.file);
            Err(LogError::io(&aside.file)(source))
        }
    }
}

fn copy(
    disk: &dyn Disk,
    file: &Arc<dyn DiskFile>,
    region: Range<u64>,
    to: &SetAside,
) -> io::Result<u64> {
    let mut target: Option<Arc<dyn DiskFile>> = None;
    let mut chunk = vec![0; CHUNK.min(region.end - region.start) as usize];
    let mut position = region.start;
    let mut end = 0;

    while position < region.end {
        let wanted = (region.end - position).min(CHUNK) as usize;
        let read = file.read_at(&mut chunk[..wanted], position)?;
        if read == 0 {
            break;
        }

        if let Some(last) = chunk[..read].iter().rposition(|byte| *byte != 0) {
            if target.is_none() {
                target = Some(disk.open(&to.file, OpenMode::CreateNew)?);
            }
            target
                .as_ref()
                .expect("just opened")
                .write_at(&chunk[..=last], position - region.start)?;
            end = position - region.start + last as u64 + 1;
        }
        position += read as u64;
    }

    let Some(target) = target else { return Ok(0) };
    if to.kind == AsideKind::Committed {
        end = position - region.start;
        target.truncate(end)?;
    }
    target.sync_data()?;
    Ok(end)
}

/// Finds the files among `names` that preserve data removed from the log. Deletes the expired ones
/// and returns the rest, oldest first.
pub(crate) fn find<'a>(
    disk: &dyn Disk,
    dir: &str,
    names: impl Iterator<Item = &'a String>,
    now_ms: i64,
) -> Result<Vec<SetAside>, LogError> {
    let mut found = Vec::new();
    for name in names {
        let Some((kind, offset, at_ms)) = parse_set_aside_name(name) else { continue };
        let file = format!("{dir}/{name}");
        let len = disk.open(&file, OpenMode::Existing).and_then(|open| open.len());
        let bytes = len.map_err(LogError::io(&file))?;
        found.push(SetAside { file, kind, offset, bytes, at_ms });
    }
    found.sort_by_key(|aside| aside.at_ms);
    let over = found.partition_point(|aside| aside.is_over(now_ms));
    for aside in found.drain(..over) {
        disk.remove_file(&aside.file).map_err(LogError::io(&aside.file))?;
    }
    Ok(found)
}
