//! Reads the batches of a backup file, without the records of erased keys. Only one block and one
//! batch are in memory.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use headwater_key_marks::KeyHash;
use headwater_records::copy::{MAX_DECOMPRESSED_BYTES, rebuild};
use headwater_records::{BatchError, BatchView, Record, RecordsError, Scratch};

use super::directory::{CheckedFile, damaged};
use super::manifest::RecordFile;
use crate::error::Result;

#[derive(Default)]
pub(super) struct Decoder {
    scratch: Scratch,
    decompressed: Vec<u8>,
}

impl Decoder {
    pub(super) fn records<'a>(
        &'a mut self,
        batch: &BatchView<'a>,
    ) -> std::result::Result<Vec<Record<'a>>, RecordsError> {
        batch.records(&mut self.scratch, &mut self.decompressed, MAX_DECOMPRESSED_BYTES)?.collect()
    }
}

pub(super) struct BatchReader {
    file: CheckedFile,
    /// For each erased key, the offset before which its records are omitted.
    erased_before: Option<Arc<BTreeMap<KeyHash, i64>>>,
    bytes: Vec<u8>,
    /// The position of the current batch in `bytes`.
    stored: Range<usize>,
    /// The current batch without its erased records, if it has any.
    rebuilt: Option<Vec<u8>>,
}

impl BatchReader {
    pub(super) fn open(directory: &Path, file: &RecordFile) -> Result<Self> {
        Ok(Self {
            file: CheckedFile::open(directory, file)?,
            erased_before: file.erased_before.clone(),
            bytes: Vec::new(),
            stored: 0..0,
            rebuilt: None,
        })
    }

    pub(super) fn path(&self) -> &Path {
        &self.file.path
    }

    /// Moves to the next batch. Returns false at the end of the file.
    pub(super) fn advance(&mut self, decoder: &mut Decoder) -> Result<bool> {
        self.rebuilt = None;
        while self.read_batch()? {
            let Some(ends) = &self.erased_before else { return Ok(true) };
            let stays = |record: &Record<'_>| {
                let end = record.key.and_then(|key| ends.get(&KeyHash::of(key)));
                end.is_none_or(|end| record.offset.0 >= *end)
            };

            let batch = self.current();
            let invalid = |error| damaged(self.path(), error);
            if decoder.records(&batch).map_err(invalid)?.iter().all(stays) {
                return Ok(true);
            }
            let rebuilt = rebuild(&batch, &stays).map_err(invalid)?;
            if !rebuilt.is_empty() {
                self.rebuilt = Some(rebuilt);
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The batch that [`BatchReader::advance`] has found.
    pub(super) fn current(&self) -> BatchView<'_> {
        let bytes = self.rebuilt.as_deref().unwrap_or(&self.bytes[self.stored.clone()]);
        BatchView::parse(bytes).expect("the batch was parsed or built before")
    }

    /// Reads blocks until the next stored batch is complete. Returns false if there is none.
    fn read_batch(&mut self) -> Result<bool> {
        loop {
            let start = self.stored.end;
            let error = match BatchView::parse(&self.bytes[start..]) {
                Ok(batch) => {
                    self.stored = start..start + batch.size();
                    return Ok(true);
                }
                Err(error) => error,
            };

            self.bytes.drain(..start);
            self.stored = 0..0;
            if matches!(error, BatchError::Truncated { .. })
                && self.file.read_block(&mut self.bytes)?
            {
                continue;
            }
            return if self.bytes.is_empty() {
                Ok(false)
            } else {
                Err(damaged(self.path(), error))
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::Offset;
    use headwater_records::{BatchBuilder, BatchOptions};
    use headwater_testkit::TempDir;

    use super::*;
    use crate::backup::directory::{BLOCK_BYTES, file_path, hash_of, hex};

    /// A batch with a record of `size` bytes for each key.
    fn batch(offset: i64, keys: &[&str], size: usize) -> Vec<u8> {
        let options = BatchOptions { base_offset: Offset(offset), ..BatchOptions::default() };
        let mut builder = BatchBuilder::new(options);
        for key in keys {
            builder.append(0, Some(key.as_bytes()), Some(&vec![offset as u8; size]), &[]);
        }
        builder.build()
    }

    fn read(bytes: &[u8], file: RecordFile) -> Result<Vec<Vec<u8>>> {
        let partition = TempDir::new("backup-batches");
        let file = RecordFile { bytes: bytes.len() as u64, sha256: hex(hash_of(bytes)), ..file };
        std::fs::write(file_path(&partition, &file), bytes).expect("the directory is writable");

        let mut reader = BatchReader::open(&partition, &file)?;
        let mut found = Vec::new();
        while reader.advance(&mut Decoder::default())? {
            found.push(reader.current().bytes().to_vec());
        }
        Ok(found)
    }

    #[test]
    fn a_block_may_end_anywhere_in_a_batch() {
        // The first block ends at each byte of the second batch, and before and after it.
        for size in BLOCK_BYTES - 160..BLOCK_BYTES - 60 {
            let stored = [batch(0, &["a"], size), batch(1, &["b"], 1), batch(2, &["c"], 1)];
            assert!(read(&stored.concat(), RecordFile::default()).is_ok_and(|it| it == stored));
        }

        let stored = [batch(0, &["a"], 1), batch(1, &["b"], 3 * BLOCK_BYTES), batch(2, &["c"], 1)];
        assert!(read(&stored.concat(), RecordFile::default()).is_ok_and(|it| it == stored));
    }

    #[test]
    fn a_file_that_ends_within_a_batch_is_damaged() {
        let bytes = batch(0, &["a"], 10);
        assert!(read(&[], RecordFile::default()).is_ok_and(|it| it.is_empty()));

        for length in 1..bytes.len() {
            let error = read(&bytes[..length], RecordFile::default()).expect_err("it is cut");
            assert!(error.to_string().contains("is damaged"), "{error}");
        }
    }

    #[test]
    fn erased_records_are_omitted_with_the_batches_that_have_no_others() {
        let stored = [batch(0, &["a", "b"], 0), batch(2, &["a"], 0), batch(3, &["a"], 0)];
        let erased_before = Some(Arc::new([(KeyHash::of(b"a"), 3)].into()));

        let found = read(&stored.concat(), RecordFile { erased_before, ..RecordFile::default() });
        assert_eq!(found.expect("it is intact"), [batch(1, &["b"], 0), batch(3, &["a"], 0)]);
    }
}
