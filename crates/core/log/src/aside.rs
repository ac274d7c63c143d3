//! What a recovery or a follower's truncation takes out of a log, and keeps in a file beside it.
//!
//! Kafka truncates a segment behind the first batch that is not valid and deletes the segments that follow. Here nothing is
//! deleted at once: the bytes that are cut off are copied, whole segments are renamed. Such a file holds batches as a `.log`
//! does that begins at the offset in its name. It takes room, so a report names it, each start tells of it again, and it goes
//! after [`KEPT_MS`].

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;

use crate::disk::{Disk, DiskFile, OpenMode};
use crate::error::LogError;
pub use crate::names::AsideKind;
use crate::names::{parse_set_aside_name, set_aside_name};

/// How long a file that was set aside stays, in milliseconds: a week.
pub const KEPT_MS: i64 = 7 * 24 * 3_600_000;

/// Bytes that are copied at once.
const CHUNK: u64 = 1 << 20;

/// A file that was set aside.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetAside {
    /// Relative to the log directory.
    pub file: String,
    /// What it holds.
    pub kind: AsideKind,
    /// What it holds begins at this offset.
    pub offset: Offset,
    /// Its size.
    pub bytes: u64,
    /// When it was set aside, in milliseconds.
    pub at_ms: i64,
}

impl SetAside {
    /// Whether it has been there long enough.
    pub(crate) fn is_over(&self, now_ms: i64) -> bool {
        now_ms.saturating_sub(self.at_ms) >= KEPT_MS
    }
}

/// What the name of a file says: its kind, its first offset, and the time in milliseconds.
type Label = (AsideKind, Offset, i64);

/// A name that no file has. Two recoveries may come within a millisecond.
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

/// Takes a whole file out of the log. The caller syncs the folder.
pub(crate) fn keep_file(
    disk: &dyn Disk,
    (dir, path): (&str, &str),
    label: Label,
) -> Result<SetAside, LogError> {
    let bytes =
        disk.open(path, OpenMode::Existing).and_then(|file| file.len()).map_err(LogError::io(path))?;
    let aside = free_name(disk, dir, label).map_err(LogError::io(dir))?;
    disk.rename(path, &aside.file).map_err(LogError::io(path))?;
    Ok(SetAside { bytes, ..aside })
}

/// Copies a region of a file durably. `None` when it holds only zeros. Zeros at its end are dropped as padding, unless the region
/// is committed batches.
pub(crate) fn keep_bytes(
    disk: &dyn Disk,
    dir: &str,
    file: &Arc<dyn DiskFile>,
    region: Range<u64>,
    label: Label,
) -> Result<Option<SetAside>, LogError> {
    let mut aside = free_name(disk, dir, label).map_err(LogError::io(dir))?;
    let copied = copy(disk, file, region, &aside).and_then(|bytes| {
        // Its name before the cut: a power loss must not take both.
        if bytes > 0 { disk.sync_dir(dir).map(|()| bytes) } else { Ok(bytes) }
    });
    match copied {
        Ok(0) => Ok(None),
        Ok(bytes) => {
            aside.bytes = bytes;
            Ok(Some(aside))
        }
        Err(source) => {
            // Half a copy helps nobody; one that stays is told at the next start.
            let _ = disk.remove_file(&aside.file);
            Err(LogError::io(&aside.file)(source))
        }
    }
}

fn copy(disk: &dyn Disk, file: &Arc<dyn DiskFile>, region: Range<u64>, to: &SetAside) -> io::Result<u64> {
    let mut target: Option<Arc<dyn DiskFile>> = None;
    let mut chunk = vec![0; CHUNK.min(region.end - region.start) as usize];
    let (mut position, mut end) = (region.start, 0);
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
            target.as_ref().expect("just opened").write_at(&chunk[..=last], position - region.start)?;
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

/// The files among `names` that were set aside, oldest first. Those that were there long enough go.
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
