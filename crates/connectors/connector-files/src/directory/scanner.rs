//! Finds the files that have new rows, and reads them in the order of their names.

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use headwater_connect_data::ErrorKind;
use headwater_connector_api::{Context, Fields, Progress, Result, SourceBatch, SourceOffsets};

use super::Settings;
use super::content::Content;
use super::cursor::{Cursor, FileStamp};
use super::reader::{Reader, Shared};
use super::upload::Upload;
use crate::files::{self, BATCH_BYTES, io_error};

/// After the full comparison of a large file, the next one waits this many times as long as it took.
const COMPARISON_PAUSE_FACTOR: u32 = 10;
/// How long a batch that has something to write takes rows from further files.
const FILL_TIME: Duration = Duration::from_millis(100);

pub(super) struct Scanner {
    settings: Settings,
    context: Context,
    offsets: SourceOffsets,
    pending: BTreeSet<String>,
    last_scan: Option<Instant>,
    /// The files that have been read to their end, each with its size and `FileStamp` for detecting
    /// later changes.
    finished: HashMap<String, (u64, FileStamp)>,
    /// When each large file that has changed may next be compared in full.
    next_comparisons: HashMap<String, Instant>,
    shared: Shared,
    skipped_rows: i64,
    /// The progress status to report if the current scan is waiting for a file's last row to be
    /// completed.
    waiting: Option<Progress>,
}

impl Scanner {
    pub fn new(settings: Settings, offsets: SourceOffsets, context: Context) -> Self {
        Self {
            settings,
            context,
            offsets,
            pending: BTreeSet::new(),
            last_scan: None,
            finished: HashMap::new(),
            next_comparisons: HashMap::new(),
            shared: Shared::default(),
            skipped_rows: 0,
            waiting: None,
        }
    }

    /// Reads the next batch of new rows. The batch has no offsets if no file has new content. It
    /// can span files, because each batch costs a synced write.
    pub fn next_batch(&mut self) -> Result<SourceBatch> {
        let directory = self.settings.directory.resolve(&self.context)?;
        if self.pending.is_empty()
            && self.last_scan.is_none_or(|last| last.elapsed() >= self.settings.poll_interval)
        {
            self.last_scan = Some(Instant::now());
            self.waiting = None;
            self.scan(&directory).map_err(io_error("list", &self.settings.directory))?;
        }

        let (mut batch, mut bytes, began) = (SourceBatch::default(), 0, Instant::now());
        while let Some(name) = self.pending.first().cloned() {
            // Check each file's path, because a symbolic link can lead out of the allowed
            // directories.
            let read = match self.context.allowed_path(directory.join(&name)) {
                Ok(path) => self.read(&name, &path, &mut batch),
                Err(refusal) => {
                    self.context.warn(format!("{name} is skipped. {refusal}"));
                    Ok(None)
                }
            };
            match read {
                Ok(Some(length)) => bytes += length,
                Ok(None) => _ = self.pending.remove(&name),
                Err(error) if batch.offsets.is_empty() => return Err(error),
                // The rows before the error are written, and the next call meets it again.
                Err(_) => return Ok(batch),
            }

            let is_full = batch.records.len() >= self.settings.batch_size || bytes >= BATCH_BYTES;
            if is_full || !batch.offsets.is_empty() && began.elapsed() >= FILL_TIME {
                return Ok(batch);
            }
        }
        self.context.set_progress(self.waiting.clone());
        Ok(batch)
    }

    fn scan(&mut self, directory: &Path) -> io::Result<()> {
        self.next_comparisons.retain(|_, due| *due > Instant::now());
        let mut earlier = std::mem::take(&mut self.finished);
        for entry in directory.read_dir()? {
            let entry = entry?;
            let Some(name) = entry
                .file_name()
                .into_string()
                .ok()
                .filter(|name| self.settings.pattern.is_match(name))
            else {
                continue;
            };
            let Some(metadata) = entry.path().metadata().ok().filter(std::fs::Metadata::is_file)
            else {
                continue;
            };
            let stamp = (metadata.len(), FileStamp::of(&metadata));
            if earlier.remove(&name) == Some(stamp) {
                self.finished.insert(name, stamp);
            } else {
                self.pending.insert(name);
            }
        }
        Ok(())
    }

    /// Leaves a file alone until a scan finds that it has changed.
    fn finish(&mut self, name: &str, stamp: (u64, FileStamp), cursor: Cursor) {
        tracing::info!(file = name, lines = cursor.next.lines, "read a file to its end");
        self.finished.insert(name.to_owned(), stamp);
        self.pending.remove(name);
    }

    /// Adds a file's next rows to `batch`, and returns their length. `None` if it has nothing new.
    fn read(&mut self, name: &str, path: &Path, batch: &mut SourceBatch) -> Result<Option<u64>> {
        let Some((file, metadata)) = files::open(path).map_err(io_error("read", name))? else {
            return Ok(None);
        };
        let file = Content::new(file, metadata.len()).map_err(io_error("read", name))?;
        let upload = Upload::of(&metadata, &self.settings).map_err(io_error("read", name))?;
        let partition = Fields::new()
            .with("directory", self.settings.directory.to_string())
            .with("filename", name);
        let stored =
            self.offsets.get(&partition).map(Cursor::from_offset).transpose()?.unwrap_or_default();

        let started = Instant::now();
        let is_costly = stored.is_costly_to_compare(&metadata);
        let postpones_comparison =
            is_costly && self.next_comparisons.get(name).is_some_and(|due| *due > started);

        let reader = Reader {
            name,
            file: &file,
            metadata: &metadata,
            upload,
            postpones_comparison,
            max_records: self.settings.batch_size - batch.records.len(),
            settings: &self.settings,
            context: &self.context,
        };
        let stamp = (metadata.len(), FileStamp::of(&metadata));
        let rows = match reader.read(stored, &mut self.shared) {
            Err(error) if self.settings.skips_bad_rows() && error.kind() == ErrorKind::Data => {
                self.context.warn(format!("{name} is skipped until it changes. {error}"));
                self.context.add_to_gauge("skipped_files", 1);
                self.finished.insert(name.to_owned(), stamp);
                return Ok(None);
            }
            rows => rows?,
        };
        if is_costly && !postpones_comparison {
            let pause = started.elapsed() * COMPARISON_PAUSE_FACTOR;
            self.next_comparisons.insert(name.to_owned(), Instant::now() + pause);
        }

        if rows.skipped > 0 {
            self.skipped_rows += rows.skipped;
            self.context.set_gauge("skipped_rows", self.skipped_rows);
        }
        let is_at_end = !postpones_comparison && rows.cursor.next.position == metadata.len();
        if rows.cursor != stored {
            batch.records.extend(rows.records);
            batch.offsets.set(partition.clone(), rows.cursor.to_offset());
            self.offsets.set(partition, rows.cursor.to_offset());
            if is_at_end {
                self.finish(name, stamp, rows.cursor);
            }
            return Ok(Some(rows.bytes));
        }

        if postpones_comparison {
            // The file is not finished, so each scan returns to it until it has been compared.
        } else if upload == Upload::Finished || is_at_end {
            self.finish(name, stamp, stored);
        } else if upload == Upload::Stalled {
            self.context.warn(format!(
                "The last row of {name} is not read until its line ends, because its upload may \
                 have stalled. If complete files can lack the last line break, rename them after \
                 their upload, or set file.upload.timeout.ms, for example to 60000."
            ));
            self.finished.insert(name.to_owned(), stamp);
        } else if upload == Upload::Idle {
            let description =
                format!("waiting for the end of the last row of {name} (file.upload.timeout.ms)");
            self.waiting = Some(Progress { description, done: stored.next.lines, total: None });
        }
        Ok(None)
    }
}
