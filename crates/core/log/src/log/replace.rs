//! Replaces a whole log with another one in the same log directory.
//!
//! | durable step | what the next start does after a crash |
//! |---|---|
//! | the new log is written to a `-delete` directory | deletes the new log |
//! | the old directory gets its [reserved name](replaced_folder_name) | renames the old log back |
//! | the new directory gets the partition's name | deletes the old log |
//! | the old directory gets the `-delete` name | deletes the old log |
//!
//! The new log is synced and ends after the old one, so the old checkpoints are valid for both.

use std::io;
use std::sync::Arc;

use headwater_base::TopicPartition;

use super::{Log, OpenContext};
use crate::aside::{SetAside, keep_bytes};
use crate::dir;
use crate::disk::{Disk, OpenMode};
use crate::error::LogError;
use crate::names::{Folder, parse_folder_name, replaced_folder_name};

impl Log {
    /// Replaces this log of `partition` with `new`. The directory of `new` then has the old log,
    /// and the caller deletes it. The log start offset is kept, and must have been checkpointed.
    ///
    /// # Errors
    /// I/O errors. The log is unchanged, unless the error is [`LogError::Poisoned`].
    pub fn replace_with(
        &mut self,
        mut new: Log,
        partition: &TopicPartition,
        now_ms: i64,
    ) -> Result<(), LogError> {
        assert!(new.log_end_offset >= self.log_end_offset, "a replacement loses no offsets");
        self.check_poison()?;
        self.check_claim()?;
        new.close()?;
        new.copied_from_expired(self.expired_to)?;
        self.set_aside.iter().try_for_each(|aside| new.copy_set_aside(aside))?;

        // The new segments reuse file names, which readers of the old ones must not open.
        self.segments.iter().for_each(|segment| segment.retire());
        match self.exchange_directories(&new.dir, partition, now_ms) {
            Ok(log) => {
                *self = log;
                Ok(())
            }
            Err(error) => {
                self.poison(&error.to_string());
                Err(LogError::Poisoned(error.to_string()))
            }
        }
    }

    fn copy_set_aside(&self, aside: &SetAside) -> Result<(), LogError> {
        let file = match self.disk.open(&aside.file, OpenMode::Existing) {
            // An operator may have deleted the file.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            opened => opened.map_err(LogError::io(&aside.file))?,
        };
        let label = (aside.kind, aside.offset, aside.at_ms);
        keep_bytes(&*self.disk, &self.dir, &file, 0..aside.bytes, label).map(drop)
    }

    fn exchange_directories(
        &self,
        new: &str,
        partition: &TopicPartition,
        now_ms: i64,
    ) -> Result<Log, LogError> {
        let replaced = replaced_folder_name(partition);
        for (from, to) in [(&*self.dir, &*replaced), (new, &*self.dir), (&*replaced, new)] {
            dir::mark_deleted(&*self.disk, from, to)?;
        }

        let context = OpenContext {
            topic_id: self.topic_id,
            log_start_offset: self.log_start_offset,
            ..OpenContext::clean(now_ms)
        };
        Ok(Log::open(Arc::clone(&self.disk), &self.dir, self.config.clone(), &context)?.0)
    }
}

/// Completes or undoes each [`Log::replace_with`] that a crash has interrupted in a log directory.
///
/// # Errors
/// I/O errors.
pub fn recover_replaced_logs(disk: &dyn Disk) -> Result<(), LogError> {
    let strays = dir::scan(disk)?.stray;
    if strays.is_empty() {
        return Ok(());
    }

    // A directory's name has only the beginning of a long topic name; the checkpoint has all of it.
    let checkpointed = dir::Checkpoint::LogStartOffset.read(disk)?.0.into_keys();
    let named = strays.iter().filter_map(|name| match parse_folder_name(name) {
        Folder::Stray(partition) => Some(partition),
        _ => None,
    });
    let exists = |name: &str| disk.exists(name).map_err(LogError::io(name));

    for partition in named.chain(checkpointed) {
        let (replaced, current) = (replaced_folder_name(&partition), partition.to_string());
        if !exists(&replaced)? {
            continue;
        }

        if exists(&current)? {
            // A killed process may not have synced the new log's name.
            disk.sync_dir("").map_err(LogError::io(""))?;
            dir::remove_folder(disk, &replaced)?;
        } else {
            dir::mark_deleted(disk, &replaced, &current)?;
        }
    }
    Ok(())
}
