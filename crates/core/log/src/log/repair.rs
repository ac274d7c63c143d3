//! Repairs a damaged range of the log with batches fetched from another replica. No valid batch is
//! modified, so the replica can stay in the ISR.
//!
//! | fetched batches | repair | after a crash |
//! |---|---|---|
//! | fill the range exactly, or start it and leave bytes over | written in place | the range is damaged, partly repaired or repaired |
//! | have another size, because the replicas were compacted differently | the segment is copied with them, then renamed | the old or the new file |
//! | are missing at the end of the segment | appended | the segment is still listed as incomplete |

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::{BatchError, batches};

use super::compacted::note_compacted;
use super::{Log, WithLog};
use crate::damage::Damage;
use crate::disk::{Disk, DiskFile, OpenMode};
use crate::error::LogError;
use crate::manifest::Manifest;
use crate::names::FileKind;
use crate::segment::Segment;
use crate::segment::expected::{Entry, Size};
use crate::segment::sync::SyncKind;

/// Size of the copy buffer in bytes.
const CHUNK_BYTES: u64 = 1 << 20;

/// A planned repair of one damaged range of a log segment, with the segment and manifest that it
/// changes.
pub struct Repair {
    disk: Arc<dyn Disk>,
    dir: Arc<str>,
    segment: Arc<Segment>,
    manifest: Arc<Manifest>,
    damage: Damage,
    /// The end offset of the damaged segment if the repair may replace that segment, which requires
    /// it to be closed and below the recovery point; otherwise `None`.
    replaceable_to: Option<Offset>,
    compacted_to: Offset,
}

/// The result of a repair.
#[derive(Debug, PartialEq, Eq)]
pub enum Repaired {
    /// The whole damaged range was repaired.
    Completely,
    /// The start of the damaged range was repaired; the rest must still be fetched.
    Partly,
    /// The damaged range was not repaired, for the given reason.
    Not(RepairError),
}

/// Why a damaged range was not repaired. I/O errors are reported as [`LogError`].
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum RepairError {
    #[error(transparent)]
    Batch(#[from] BatchError),
    #[error("the fetched batch at offset {0} does not fit into the range")]
    OutOfRange(Offset),
    #[error("no batch was fetched")]
    NoBatch,
    #[error("the segment must be closed and checkpointed first")]
    NotCheckpointed,
    #[error("another range must be repaired first: {0}")]
    OtherDamage(Box<Damage>),
    #[error("the marker of an earlier transaction may be in the range")]
    MayContainMarker,
}

/// Batches fetched from another replica to replace a damaged range of the log.
struct Patch<'a> {
    bytes: &'a [u8],
    /// The offset from which the repair must fetch more batches from the other replica; `None` if
    /// the fetched batches cover the damaged range.
    continues_at: Option<Offset>,
}

impl<'a> Patch<'a> {
    fn select(fetched: &'a [u8], offsets: &Range<Offset>) -> Result<Patch<'a>, RepairError> {
        let mut len = 0;
        let mut expected = offsets.start;
        let mut is_complete = false;
        for batch in batches(fetched) {
            let batch = match batch {
                Err(BatchError::Truncated { .. }) => break,
                batch => batch?,
            };
            batch.verify_crc()?;
            let base = batch.header().base_offset;
            let next = batch.next_offset();
            if base < offsets.end {
                if base < expected || next <= base || next > offsets.end {
                    return Err(RepairError::OutOfRange(base));
                }
                (len, expected) = (len + batch.bytes().len(), next);
            }
            is_complete = next >= offsets.end;
            if is_complete {
                break;
            }
        }
        if len == 0 && !is_complete {
            return Err(RepairError::NoBatch);
        }
        Ok(Patch { bytes: &fetched[..len], continues_at: (!is_complete).then_some(expected) })
    }
}

impl Log {
    /// Plans the repair of the known damage that contains `offset`.
    #[must_use]
    pub fn plan_repair(&self, offset: Offset) -> Option<Repair> {
        let index = self.segment_for(offset);
        let segment = self.segments.get(index)?.clone();
        let damage =
            segment.damage().into_iter().find(|damage| damage.offsets.contains(&offset))?;
        let next_base = self.segments.get(index + 1).map(|next| next.base());
        Some(Repair {
            disk: self.disk.clone(),
            dir: self.dir.clone(),
            segment,
            manifest: self.manifest(),
            damage,
            replaceable_to: next_base.filter(|end| *end <= self.recovery_point()),
            compacted_to: self.compacted_to,
        })
    }

    /// Replaces the `.log` file of the segment `old` by renaming the file `copy` over it. Reads
    /// that had already selected the old segment must be retried.
    fn install_copy(
        &mut self,
        old: &Arc<Segment>,
        copy: &str,
        damage: Vec<Damage>,
    ) -> Result<(), LogError> {
        self.check_poison()?;
        old.retire();
        let path = old.path(FileKind::Log);
        let indexes = [FileKind::Index, FileKind::TimeIndex];
        let removed =
            indexes.into_iter().try_for_each(|kind| self.remove_if_there(&old.path(kind)));
        if let Err(error) =
            removed.and_then(|()| self.disk.rename(copy, &path).map_err(LogError::io(&path)))
        {
            self.poison(&error.to_string());
            return Err(LogError::Poisoned(error.to_string()));
        }
        let interval = self.config.index_interval_bytes;
        let new = Arc::new(Segment::new(self.disk.clone(), self.dir.clone(), old.base(), interval));
        new.set_damage(damage);
        self.replace_segments(std::slice::from_ref(old), &new);
        Ok(())
    }
}

impl Repair {
    /// The damage to be repaired.
    #[must_use]
    pub fn damage(&self) -> &Damage {
        &self.damage
    }

    /// Durably repairs a damaged offset range with `fetched`, the batches that another replica
    /// returned for the range's first offset. Truncation, retention, compaction and syncs of the
    /// log must have been blocked since the repair was planned.
    ///
    /// # Errors
    /// I/O errors.
    pub fn run(&self, fetched: &[u8], with_log: WithLog<'_>) -> Result<Repaired, LogError> {
        let repaired = self.write(fetched, with_log)?;
        let mut replayed = Ok(());
        with_log(&mut |log| replayed = log.replay_repaired());
        replayed.map(|()| repaired)
    }

    fn write(&self, fetched: &[u8], with_log: WithLog<'_>) -> Result<Repaired, LogError> {
        let patch = match Patch::select(fetched, &self.damage.offsets) {
            Ok(patch) => patch,
            Err(why) => return Ok(Repaired::Not(why)),
        };
        if self.damage.is_missing() {
            return self.append(&patch, with_log);
        }
        let Range { start, end } = self.damage.bytes;
        let patch_end = start + patch.bytes.len() as u64;
        let fits = if patch.continues_at.is_some() { patch_end < end } else { patch_end == end };
        if fits {
            let file = self.segment.file()?;
            let written = file.write_at(patch.bytes, start).and_then(|()| file.sync_data());
            written.map_err(LogError::io(&self.damage.file))?;
            with_log(&mut |_| self.segment.set_damage(self.remaining(&patch, end)));
        } else if let Some(end_offset) = self.replaceable_to {
            self.replace(&patch, end_offset, with_log)?;
        } else {
            return Ok(Repaired::Not(RepairError::NotCheckpointed));
        }
        Ok(if patch.continues_at.is_some() { Repaired::Partly } else { Repaired::Completely })
    }

    fn append(&self, patch: &Patch<'_>, with_log: WithLog<'_>) -> Result<Repaired, LogError> {
        let Repair { segment, manifest, damage: Damage { bytes, offsets, .. }, .. } = self;
        // Mark the segment as incomplete in the manifest first. Otherwise a partly repaired file
        // that happens to have the expected size would look complete.
        manifest
            .update(|entries| entries.extend([(segment.base(), Entry::new(Size::Incomplete))]))?;
        segment.replace_tail(bytes.start, patch.bytes)?;
        if let Some(offset) = patch.continues_at {
            return segment.set_missing(offset..offsets.end).map(|()| Repaired::Partly);
        }
        let mut completed = Ok(());
        with_log(&mut |log| {
            completed = segment
                .set_missing(offsets.end..offsets.end)
                .and_then(|()| log.replay_completed(log.segment_for(segment.base())))
                .or_else(|error| {
                    segment.replace_tail(bytes.start, &[])?;
                    segment.set_missing(offsets.clone()).and(Err(error))
                });
        });
        if let Err(LogError::Damaged(other)) = completed {
            return Ok(Repaired::Not(RepairError::OtherDamage(other)));
        }
        completed?;
        segment.seal()?;
        segment.sync(SyncKind::Checkpoint).map_err(LogError::io(&self.damage.file))?;
        manifest.insert(segment).map(|()| Repaired::Completely)
    }

    /// The segment's damaged ranges that remain after the fetched batches are written. `new_end` is
    /// the new position of the bytes that followed the repaired range.
    fn remaining(&self, patch: &Patch<'_>, new_end: u64) -> Vec<Damage> {
        let Range { start, end } = self.damage.bytes;
        let after_patch = |mut damage: Damage| {
            if damage.bytes.start == start {
                damage.offsets.start = patch.continues_at?;
                damage.bytes = start + patch.bytes.len() as u64..damage.bytes.end - end + new_end;
            } else if damage.bytes.start >= end {
                damage.bytes = damage.bytes.start - end + new_end..damage.bytes.end - end + new_end;
            }
            Some(damage)
        };
        self.segment.damage().into_iter().filter_map(after_patch).collect()
    }

    fn replace(
        &self,
        patch: &Patch<'_>,
        end_offset: Offset,
        with_log: WithLog<'_>,
    ) -> Result<(), LogError> {
        if end_offset > self.compacted_to {
            // Mark the segment as compacted, because the batches fetched from the other replica may
            // have compaction gaps.
            note_compacted(self.disk.as_ref(), &self.dir, end_offset)?;
            with_log(&mut |log| log.set_compacted_to(end_offset));
        }

        let Range { start, end } = self.damage.bytes;
        // If the fetched batches cover only part of the damaged range, insert them before the
        // damaged bytes, which remain to mark the missing offsets.
        let rest = if patch.continues_at.is_some() { start } else { end };
        let source = self.segment.file()?;
        let size = self.segment.size()?;

        let path = format!("{}.tmp", self.damage.file);
        let patch_end = start + patch.bytes.len() as u64;
        let copied = self.disk.open(&path, OpenMode::Create).and_then(|target| {
            target.truncate(0)?;
            copy(&*source, 0..start, &*target, 0)?;
            target.write_at(patch.bytes, start)?;
            copy(&*source, rest..size, &*target, patch_end)?;
            target.sync_data()
        });
        if let Err(source) = copied {
            // Delete the temporary file. If the deletion fails, the next startup removes it.
            let _ = self.disk.remove_file(&path);
            return Err(LogError::Io { path, source });
        }

        if self.segment.missing().is_none() {
            self.manifest.remove(self.segment.base()..end_offset)?;
        }

        let mut installed = Ok(());
        with_log(&mut |log| {
            installed = log.install_copy(
                &self.segment,
                &path,
                self.remaining(patch, patch_end + end - rest),
            );
        });
        installed?;
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))?;

        // Rebuild the transaction index, because the fetched batches may have different markers. An
        // index entry without its abort marker would hide later committed records.
        let mut rebuilt = Ok(());
        with_log(&mut |log| {
            let index = log.segment_for(self.segment.base());
            if log.segments[index].damage().is_empty() {
                rebuilt = log.rebuild_aborted(index).map(drop);
            }
        });
        rebuilt
    }
}

fn copy(
    source: &dyn DiskFile,
    bytes: Range<u64>,
    target: &dyn DiskFile,
    to: u64,
) -> io::Result<()> {
    let mut buffer = vec![0; CHUNK_BYTES.min(bytes.end - bytes.start) as usize];
    for position in bytes.clone().step_by(CHUNK_BYTES as usize) {
        let chunk = &mut buffer[..CHUNK_BYTES.min(bytes.end - position) as usize];
        if source.read_at(chunk, position)? < chunk.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        target.write_at(chunk, to + position - bytes.start)?;
    }
    Ok(())
}
