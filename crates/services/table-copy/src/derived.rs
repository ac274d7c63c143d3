//! The indexes and the columns of a run. They are computed at their first use, and kept in
//! temporary files for as long as the run.
//!
//! An index is a run too. Its keys are the index key and then the row's key, and its records have
//! the length of the index key. It has an entry for each version, and nothing is ever deleted from
//! it: a reader checks whether the version is the one in its snapshot.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use crate::cursor::Cursors;
use crate::run::{Changes, Run, RunWriter};
use crate::space::{DataFile, Span};
use crate::{Error, Result, lock};

/// The entries of an index that are sorted in memory at a time.
const SORT_BYTES: usize = 16 << 20;
const MAX_COLUMNS: usize = 1_024;
/// A smaller run in memory is soon replaced, and is not worth a file for its columns.
const MIN_COLUMN_RUN_BYTES: u64 = 64 << 10;

type KeyError = Box<dyn std::error::Error + Send + Sync>;
type KeyFunction = dyn Fn(&[u8]) -> std::result::Result<Vec<u8>, KeyError> + Send + Sync;

/// The definition of an index.
#[derive(Clone)]
pub struct Index {
    pub id: u64,
    /// Computes the index key from a record.
    pub key: Arc<KeyFunction>,
}

/// Names a column, and the rules by which it is computed from records.
pub type ColumnId = (u64, usize);

/// The lock is held during the build, so that there is only one.
type IndexRun = Arc<Mutex<Option<Arc<Run>>>>;

#[derive(Default)]
struct Columns {
    file: Option<Arc<DataFile>>,
    /// The chunk of each segment.
    chunks: BTreeMap<ColumnId, Vec<Option<Span>>>,
}

/// A run with what has been derived from it.
pub(crate) struct Part {
    pub run: Arc<Run>,
    indexes: Mutex<Vec<(Index, IndexRun)>>,
    columns: Mutex<Columns>,
}

impl Part {
    pub fn new(run: Run) -> Arc<Part> {
        Arc::new(Part { run: run.into(), indexes: Mutex::default(), columns: Mutex::default() })
    }

    fn indexes(&self) -> Vec<Index> {
        lock(&self.indexes).iter().map(|(index, _)| index.clone()).collect()
    }

    /// Builds the indexes of the runs that this one replaces, so that no reader waits for them.
    pub fn build_indexes_of(&self, replaced: &[Arc<Part>]) -> Result<()> {
        for index in replaced.iter().flat_map(|part| part.indexes()) {
            match self.index(&index) {
                Ok(_) | Err(Error::IndexKey(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    pub fn retain_indexes(&self, is_wanted: impl Fn(u64) -> bool) {
        lock(&self.indexes).retain(|(index, _)| is_wanted(index.id));
    }

    pub fn index(&self, index: &Index) -> Result<Arc<Run>> {
        let slot = {
            let mut indexes = lock(&self.indexes);
            let position = indexes.iter().position(|(known, _)| known.id == index.id);
            let position = position.unwrap_or_else(|| {
                indexes.push((index.clone(), IndexRun::default()));
                indexes.len() - 1
            });
            Arc::clone(&indexes[position].1)
        };

        match &mut *lock(&slot) {
            Some(run) => Ok(Arc::clone(run)),
            none => Ok(Arc::clone(none.insert(self.build_index(index)?))),
        }
    }

    fn writer(&self) -> Result<RunWriter> {
        let file = self.run.file().map(|_| DataFile::temporary(&self.run.home)).transpose()?;
        Ok(RunWriter::new(&self.run.home, file))
    }

    fn build_index(&self, index: &Index) -> Result<Arc<Run>> {
        let (mut sorted, mut entries) = (Vec::new(), Changes::default());
        let mut versions = Cursors::seek([&self.run], &[], false)?;
        while let Some(cursor) = versions.current() {
            let (entry, record) = cursor.with_record()?;
            if !entry.is_deletion {
                let mut key = (index.key)(record).map_err(Error::IndexKey)?;
                let length = (key.len() as u32).to_le_bytes();
                key.extend_from_slice(entry.key);
                entries.push(entry.offset, &key, Some(&length));
            }
            if entries.byte_size() >= SORT_BYTES {
                sorted.push(Arc::new(std::mem::take(&mut entries).into_run(self.writer()?)?));
            }
            versions.step()?;
        }

        let last = Arc::new(entries.into_run(self.writer()?)?);
        if sorted.is_empty() {
            return Ok(last);
        }

        let mut writer = self.writer()?;
        let mut entries = Cursors::seek(sorted.iter().chain([&last]), &[], false)?;
        while let Some(cursor) = entries.current() {
            let (entry, record) = cursor.with_record()?;
            writer.push(entry, record)?;
            entries.step()?;
        }
        writer.finish().map(Arc::new)
    }

    pub fn keeps_columns(&self) -> bool {
        self.run.file().is_some() || self.run.byte_size() >= MIN_COLUMN_RUN_BYTES
    }

    pub fn column(&self, id: ColumnId, segment: usize) -> Result<Option<Vec<u8>>> {
        let columns = lock(&self.columns);
        let found = columns.file.clone().zip(columns.chunks.get(&id).and_then(|it| it[segment]));
        drop(columns);
        found.map(|(file, span)| file.read(span).map(Vec::from)).transpose()
    }

    /// Columns only save time, so they take none of the last quarter of the space.
    pub fn has_room_for(&self, ids: &[ColumnId]) -> bool {
        let (space, chunks) = (&self.run.home.space, &lock(&self.columns).chunks);
        self.keeps_columns()
            && space.disk_bytes() <= space.limits.max_disk_bytes / 4 * 3
            && chunks.len() + ids.iter().filter(|id| !chunks.contains_key(id)).count()
                <= MAX_COLUMNS
    }

    pub fn keep_column(&self, id: ColumnId, segment: usize, chunk: &[u8]) -> Result<()> {
        let has_room = self.has_room_for(&[id]);
        let Columns { file, chunks } = &mut *lock(&self.columns);
        if !has_room || chunks.get(&id).is_some_and(|it| it[segment].is_some()) {
            return Ok(());
        }

        let file = match file {
            Some(file) => file,
            none => none.insert(Arc::new(DataFile::temporary(&self.run.home)?)),
        };
        let span = file.append(chunk)?;
        chunks.entry(id).or_insert_with(|| vec![None; self.run.segment_count()])[segment] =
            Some(span);
        Ok(())
    }
}
