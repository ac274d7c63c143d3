//! Copies the journal's batches into their segments at startup, before any log is recovered.

use std::collections::BTreeSet;
use std::io;

use super::{FILE, JournalLoss, MISMATCHED_FILE, Tail, parse, remove, shrink};
use crate::dir::requires_journal;
use crate::disk::{Disk, OpenMode, read_whole, replace_whole};
use crate::error::LogError;

/// The name under which a damaged journal is kept.
const DAMAGED_FILE: &str = ".headwater_journal.damaged";
/// The maximum of `headwater.log.journal.bytes`.
const MAX_FILE_BYTES: u64 = 1 << 30;

/// The result of a [`replay`].
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Replayed {
    /// The number of logs whose segments lacked batches of the journal.
    pub restored: usize,
    /// The partition directories whose segment is missing, too short or has other data. They were
    /// not changed, and may lack acknowledged records.
    pub mismatched: BTreeSet<String>,
    /// Set if any log may lack acknowledged records.
    pub loss: Option<JournalLoss>,
}

impl Replayed {
    /// Whether records may be lost. Every replay then reports that again, and other brokers refuse
    /// the directory, until the journal is [removed](remove).
    #[must_use]
    pub fn has_losses(&self) -> bool {
        self.loss.is_some() || !self.mismatched.is_empty()
    }
}

/// Makes the journal's batches durable in their segments, and removes the journal.
///
/// # Errors
/// I/O errors. No log may be opened then, and the replay can be repeated.
pub fn replay(disk: &dyn Disk) -> Result<Replayed, LogError> {
    // Without the marker, another broker may have changed the logs since the journal was written.
    let replayed = if requires_journal(disk)? { restore_all(disk)? } else { Replayed::default() };
    if replayed.has_losses() {
        return Ok(replayed);
    }

    match remove(disk) {
        // On a full disk, the empty journal stays.
        Err(error) if !error.is_no_space() => Err(error),
        _ => Ok(replayed),
    }
}

fn restore_all(disk: &dyn Disk) -> Result<Replayed, LogError> {
    let mut replayed = Replayed::default();
    let bytes = read_whole(disk, FILE, MAX_FILE_BYTES).map_err(LogError::io(FILE))?;
    let tails = match bytes.ok_or(JournalLoss::Missing).and_then(|bytes| parse(&bytes)) {
        Ok(tails) => tails,
        // Even the blocks before the damage are unusable, because it may hide their release.
        Err(loss) => {
            if loss != JournalLoss::Missing {
                disk.rename(FILE, DAMAGED_FILE).map_err(LogError::io(FILE))?;
            }
            disk.sync_dir("").map_err(LogError::io(""))?;
            return Ok(Replayed { loss: Some(loss), ..replayed });
        }
    };

    for (folder, tail) in tails {
        let path = tail.path(&folder);
        match restore(disk, &path, &tail).map_err(LogError::io(&path))? {
            Found::Complete => {}
            Found::Incomplete => replayed.restored += 1,
            Found::Mismatch => _ = replayed.mismatched.insert(folder),
        }
    }

    remember_mismatches(disk, &mut replayed.mismatched).map_err(LogError::io(MISMATCHED_FILE))?;
    let file = disk.open(FILE, OpenMode::Existing);
    file.and_then(|file| shrink(&*file)).map_err(LogError::io(FILE))?;
    Ok(replayed)
}

/// Adds the mismatches of earlier replays to `folders`, and stores them all.
fn remember_mismatches(disk: &dyn Disk, folders: &mut BTreeSet<String>) -> io::Result<()> {
    let stored = read_whole(disk, MISMATCHED_FILE, MAX_FILE_BYTES)?.unwrap_or_default();
    folders.extend(String::from_utf8_lossy(&stored).lines().map(str::to_owned));
    if folders.is_empty() {
        return Ok(());
    }

    let text: String = folders.iter().flat_map(|folder| [folder.as_str(), "\n"]).collect();
    replace_whole(disk, MISMATCHED_FILE, text.as_bytes())
}

/// How a segment compared with its batches in the journal.
enum Found {
    Complete,
    Incomplete,
    Mismatch,
}

fn restore(disk: &dyn Disk, path: &str, tail: &Tail) -> io::Result<Found> {
    let file = match disk.open(path, OpenMode::Existing) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Found::Mismatch),
        opened => opened?,
    };

    // A lost write leaves zeros or a short file. Other data is never overwritten: an operator may
    // have replaced the segment.
    let position = u64::from(tail.position);
    let mut stored = vec![0; tail.batches.len()];
    file.read_at(&mut stored, position)?;
    let differs = stored.iter().zip(&tail.batches).any(|(old, new)| *old != 0 && old != new);
    if differs || file.len()? < position {
        return Ok(Found::Mismatch);
    }

    // Write equal bytes too: after a failed sync, they may be only in the page cache.
    file.write_at(&tail.batches, position)?;
    file.sync_data()?;
    Ok(if stored == tail.batches { Found::Complete } else { Found::Incomplete })
}
