//! Which records the marks of a log have erased, and how batches and files lose them.

use std::collections::BTreeMap;

use headwater_base::Offset;
use headwater_key_marks::KeyHash;
use headwater_records::{
    BatchHeader, BatchOptions, BatchView, HEADER_SIZE, Record, RecordsError, Scratch,
};

use super::filter::{RECORDS_LIMIT, checked_records, with_records};
use super::keys::convert_legacy_batch;
use crate::disk::{Disk, DiskFile, OpenMode, parent};
use crate::error::LogError;
use crate::names::ERASED;

/// A set of erasures, each of which covers the records of one key before its mark.
#[derive(Clone, Debug, Default)]
pub struct Erased {
    /// The offset and the key of each mark, in the log's order.
    marks: Vec<(Offset, KeyHash)>,
    last_marks: BTreeMap<KeyHash, Offset>,
}

impl Erased {
    /// In place of a key, stands for all records up to an offset.
    pub const ALL_KEYS: KeyHash = KeyHash([0, 0]);

    /// The erasures of these marks, which are in the log's order.
    #[must_use]
    pub fn new(marks: Vec<(Offset, KeyHash)>) -> Self {
        let last_marks = marks.iter().map(|&(offset, key)| (key, offset)).collect();
        Self { marks, last_marks }
    }

    /// The offset and the key of each mark, in the log's order.
    #[must_use]
    pub fn marks(&self) -> &[(Offset, KeyHash)] {
        &self.marks
    }

    /// The offset of the last mark; −1 if there is none.
    #[must_use]
    pub fn last_offset(&self) -> Offset {
        self.marks.last().map_or(Offset::NONE, |(offset, _)| *offset)
    }

    /// The offset of a key's last mark; −1 if there is none.
    #[must_use]
    pub fn mark_of(&self, key: KeyHash) -> Offset {
        self.last_marks.get(&key).copied().unwrap_or(Offset::NONE)
    }

    /// The erasures whose marks are below `end`.
    #[must_use]
    pub fn before(&self, end: Offset) -> Self {
        Self::new(self.marks.iter().copied().take_while(|(offset, _)| *offset < end).collect())
    }

    fn covers(&self, record: &Record<'_>) -> bool {
        record.offset <= self.mark_of(Self::ALL_KEYS)
            || record.key.is_some_and(|key| record.offset < self.mark_of(KeyHash::of(key)))
    }

    /// The batch without its erased records, which is no bytes if it has no others. `None` if it has
    /// no erased ones. The caller must have verified the batch's checksum.
    ///
    /// # Errors
    /// The batch is unreadable.
    pub fn strip(
        &self,
        batch: &BatchView<'_>,
        scratch: &mut Scratch,
    ) -> Result<Option<Vec<u8>>, RecordsError> {
        if batch.is_control() || batch.base_offset > self.last_offset() {
            return Ok(None);
        }
        if let Some(renewed) = convert_legacy_batch(batch)? {
            return self.strip(&BatchView::parse(&renewed).expect("was just built"), scratch);
        }

        let mut space = Vec::new();
        let mut records = checked_records(batch, scratch, &mut space)?;
        let count = records.len();
        records.retain(|record| !self.covers(record));
        let options = BatchOptions::of(batch.header());
        Ok((records.len() < count).then(|| with_records(batch, options, &records)))
    }

    /// Removes the erased keys from a [set-aside file](crate::aside), whatever their offsets are,
    /// because it is from another history of the log. The file also loses everything from its first
    /// unreadable batch on, where the keys cannot be recognized.
    ///
    /// # Errors
    /// I/O errors.
    pub fn strip_file(&self, disk: &dyn Disk, path: &str) -> Result<(), LogError> {
        let keys = self.last_marks.keys().filter(|key| **key != Self::ALL_KEYS);
        let everywhere = Self::new(keys.map(|key| (Offset(i64::MAX), *key)).collect());
        if everywhere.marks.is_empty() {
            return Ok(());
        }

        let temporary = format!("{}/{ERASED}.tmp", parent(path));
        let rewrite = || {
            let file = disk.open(path, OpenMode::Existing)?;
            let target = disk.open(&temporary, OpenMode::Create)?;
            target.truncate(0)?;
            if !everywhere.copy_without_records(&*file, &*target)? {
                return disk.remove_file(&temporary);
            }
            target.sync_data()?;
            disk.rename(&temporary, path)
        };
        match rewrite() {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
            rewritten => rewritten.map_err(LogError::io(path)),
        }
    }

    /// Returns whether the copy lacks anything.
    fn copy_without_records(
        &self,
        file: &dyn DiskFile,
        target: &dyn DiskFile,
    ) -> std::io::Result<bool> {
        let (mut position, mut written, mut has_removed) = (0, 0, false);
        let (length, scratch) = (file.len()?, &mut Scratch::new());
        while position < length {
            // The file lacks its trailing zeros, which a short read leaves in place.
            let mut bytes = vec![0; HEADER_SIZE];
            file.read_at(&mut bytes, position)?;
            let size = BatchHeader::parse(&bytes).map(|header| header.size());
            let Some(size) = size.ok().filter(|size| *size <= RECORDS_LIMIT) else {
                return Ok(true);
            };
            bytes.resize(size, 0);
            file.read_at(&mut bytes, position)?;

            let batch = BatchView::parse(&bytes).ok().filter(|it| it.verify_crc().is_ok());
            let Some(Ok(stripped)) = batch.map(|batch| self.strip(&batch, scratch)) else {
                return Ok(true);
            };
            has_removed |= stripped.is_some();
            let kept = stripped.unwrap_or(bytes);
            target.write_at(&kept, written)?;
            (position, written) = (position + size as u64, written + kept.len() as u64);
        }
        Ok(has_removed)
    }
}
