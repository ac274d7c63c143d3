//! Decides which of the backed-up topics with one name existed at a given time. A run sees only that
//! a topic was replaced since the previous run, so the records must show when.

use super::directory::BackupDirectory;
use super::manifest::{Manifest, Topic};
use super::records::for_each_record;
use crate::exact;

pub(super) fn was_replaced(
    directory: &BackupDirectory,
    old: &Topic,
    new: &Topic,
    time_ms: i64,
) -> bool {
    if old.missing_since_ms.is_some_and(|ms| ms <= time_ms) {
        return true;
    }
    if time_ms < old.last_seen_ms {
        return false;
    }

    let written_ms = if is_copy(new, old) {
        first_own_ms(directory, new, old)
    } else {
        // Earlier timestamps do not show when the topic was created: they may be event times, or
        // come from a restore with new offsets.
        first_ms(new).filter(|ms| *ms >= old.last_seen_ms && Some(*ms) > first_ms(old))
    };
    written_ms.is_some_and(|ms| ms <= time_ms)
}

/// Returns a warning if `chosen` may already have been replaced at that time by a topic whose
/// records do not show when it was created.
pub(super) fn doubt(manifest: &Manifest, chosen: &Topic, time_ms: i64) -> Option<String> {
    let missing_ms = chosen.missing_since_ms?;
    if !(chosen.last_seen_ms..missing_ms).contains(&time_ms) {
        return None;
    }

    let mut later = (manifest.topics.iter())
        .filter(|it| it.name == chosen.name && it.id != chosen.id && it.last_seen_ms >= missing_ms);
    later.find_map(|next| {
        let cause = if is_copy(next, chosen) {
            omits_records(next, chosen)
                .then_some("was restored between two runs without some of these records")
        } else {
            first_ms(next).is_some_and(|ms| ms <= time_ms).then_some(
                "was created again between two runs, and both versions have records from before \
                 that time",
            )
        }?;
        Some(format!(
            "{} {cause}. If the later one existed then, select it with --topic {}",
            chosen.name,
            next.selector()
        ))
    })
}

/// Whether the restore of a topic has left out the last records of its origin, as `--until` does.
fn omits_records(copy: &Topic, origin: &Topic) -> bool {
    let origins = exact::origins(&copy.settings);
    (0..).zip(&origin.partitions).any(|(index, stored)| {
        origins.end_offset(origin.uuid(), index).is_some_and(|end| end < stored.end_offset)
    })
}

fn first_ms(topic: &Topic) -> Option<i64> {
    topic.files().map(|file| file.first_timestamp).min()
}

/// Whether a topic was restored from `origin` with its offsets.
fn is_copy(topic: &Topic, origin: &Topic) -> bool {
    exact::origins(&topic.settings).end_offset(origin.uuid(), 0).is_some()
}

/// The earliest timestamp with which a partition of a restored topic continues after the records of
/// its origin.
fn first_own_ms(directory: &BackupDirectory, copy: &Topic, origin: &Topic) -> Option<i64> {
    let origins = exact::origins(&copy.settings);
    let firsts = copy.partitions.iter().enumerate().filter_map(|(index, stored)| {
        let end = origins.end_offset(origin.uuid(), index as i32).unwrap_or(0);
        let mut first = None;
        if let Some(file) = stored.all_files().take_while(|it| it.first_offset < end).last() {
            // The next file's timestamp stands in for that of a damaged file, which must not
            // prevent the restore of the other version.
            let path = directory.of_partition(&copy.id, index).ok()?;
            let read = for_each_record(&path, file, |record| {
                first = first.or((record.offset.0 >= end).then_some(record.timestamp));
            });
            first = first.filter(|_| read.is_ok());
        }

        let next_file = stored.all_files().find(|it| it.first_offset >= end);
        first.or(next_file.map(|it| it.first_timestamp))
    });
    firsts.min()
}
