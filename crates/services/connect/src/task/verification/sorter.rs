//! An external merge sort. Its files have no names, so they disappear with the process.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{BufRead as _, BufReader, BufWriter, Lines, Result, Seek as _, Write as _};

use headwater_connect_data::ConnectError;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The maximum size of an in-memory buffer of the external sort. A full buffer is sorted and written
/// to disk as one run.
const RUN_BYTES: usize = 8 << 20;
/// The number of sorted runs of one level that are merged into one run of the next. It bounds the
/// number of open files.
const FAN_IN: usize = 32;

/// The temporary files of an external merge sort, each with one sorted run. All methods do blocking
/// file I/O.
#[derive(Default)]
pub(super) struct Runs {
    levels: Vec<Vec<File>>,
}

impl Runs {
    pub(super) fn add<T: Ord + Serialize + DeserializeOwned>(
        &mut self,
        mut items: Vec<T>,
    ) -> Result<()> {
        items.sort_unstable();
        let mut run = write(items.into_iter().map(Ok))?;
        for level in &mut self.levels {
            level.push(run);
            if level.len() < FAN_IN {
                return Ok(());
            }
            run = write(Merge::<T>::new(level.drain(..))?)?;
        }
        self.levels.push(vec![run]);
        Ok(())
    }

    pub(super) fn merge<T: Ord + DeserializeOwned>(
        self,
    ) -> Result<impl Iterator<Item = Result<T>>> {
        Merge::new(self.levels.into_iter().flatten())
    }
}

fn write<T: Serialize>(items: impl Iterator<Item = Result<T>>) -> Result<File> {
    let mut writer = BufWriter::new(tempfile::tempfile()?);
    for item in items {
        serde_json::to_writer(&mut writer, &item?)?;
        writer.write_all(b"\n")?;
    }
    writer.rewind()?;
    Ok(writer.into_inner()?)
}

struct Merge<T> {
    runs: Vec<Lines<BufReader<File>>>,
    /// The next item of each sorted run that is being merged, with the run's index.
    heads: BinaryHeap<Reverse<(T, usize)>>,
}

impl<T: Ord + DeserializeOwned> Merge<T> {
    fn new(files: impl Iterator<Item = File>) -> Result<Self> {
        let mut merge = Self {
            runs: files.map(|file| BufReader::new(file).lines()).collect(),
            heads: BinaryHeap::new(),
        };
        (0..merge.runs.len()).try_for_each(|run| merge.advance(run))?;
        Ok(merge)
    }

    fn advance(&mut self, run: usize) -> Result<()> {
        if let Some(line) = self.runs[run].next() {
            self.heads.push(Reverse((serde_json::from_str(&line?)?, run)));
        }
        Ok(())
    }
}

impl<T: Ord + DeserializeOwned> Iterator for Merge<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        let Reverse((item, run)) = self.heads.pop()?;
        Some(self.advance(run).map(|()| item))
    }
}

/// Sorts items of which only one buffer is in memory.
pub(crate) struct Sorter<T> {
    buffer: Vec<T>,
    bytes: usize,
    runs: Runs,
}

impl<T> Default for Sorter<T> {
    fn default() -> Self {
        Self { buffer: Vec::new(), bytes: 0, runs: Runs::default() }
    }
}

impl<T: Ord + Serialize + DeserializeOwned> Sorter<T> {
    /// Adds an item that owns `heap_bytes`, and returns whether to [spill](Self::spill) now.
    pub(crate) fn push(&mut self, item: T, heap_bytes: usize) -> bool {
        self.bytes += size_of::<T>() + heap_bytes;
        self.buffer.push(item);
        self.bytes >= RUN_BYTES
    }

    /// Like [`Self::push`], for a caller that may block.
    pub(crate) fn add(&mut self, item: T, heap_bytes: usize) -> Result<()> {
        if self.push(item, heap_bytes) { self.spill() } else { Ok(()) }
    }

    pub(crate) fn spill(&mut self) -> Result<()> {
        self.bytes = 0;
        self.runs.add(std::mem::take(&mut self.buffer))
    }

    pub(crate) fn sorted(mut self) -> Result<impl Iterator<Item = Result<T>>> {
        self.spill()?;
        self.runs.merge()
    }
}

/// Runs blocking I/O on temporary files.
pub(crate) async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> headwater_connect_data::Result<T> {
    let outcome = tokio::task::spawn_blocking(work).await.unwrap_or_else(|error| Err(error.into()));
    outcome.map_err(|error| {
        ConnectError::fatal(format!(
            "Cannot sort in {} (see TMPDIR): {error}",
            std::env::temp_dir().display()
        ))
        .with_source(error)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_runs_are_merged_in_order_with_few_files() -> Result<()> {
        let mut items: Vec<_> =
            (0..1000).map(|number| format!("{}\n", number * 7919 % 601)).collect();
        let mut runs = Runs::default();
        items.chunks(10).try_for_each(|run| runs.add(run.to_vec()))?;
        assert_eq!(Vec::from_iter(runs.levels.iter().map(Vec::len)), [100 % FAN_IN, 100 / FAN_IN]);
        items.sort();
        assert_eq!(runs.merge::<String>()?.collect::<Result<Vec<_>>>()?, items);
        Ok(())
    }
}
