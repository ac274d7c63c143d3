//! Follows a file by its name, through rotations.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader, Seek, SeekFrom};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use headwater_connect_data::{Record, SchemaAndValue};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{
    ConnectError, Context, Fields, FilePath, Result, SourceBatch, SourceOffsets,
};

use crate::checksum;
use crate::files::{self, BATCH_BYTES, io_error};
use crate::lines::{Lines, Units};
use crate::rotation::RotatedFile;

/// The source offset fields that identify the tailed file: its checksum and its inode. Kafka's
/// connector ignores them.
pub(crate) const CHECKSUM: &str = "checksum";
pub(crate) const INODE: &str = "inode";

fn partition(name: &FilePath) -> Fields {
    Fields::new().with("filename", name.to_string())
}

pub(crate) fn position_of(offset: &Fields) -> Result<u64> {
    let position = offset.get("position").ok_or_else(|| {
        ConnectError::fatal("Offset objects should either be null or contain the key 'position'")
    })?;
    position.as_u64().ok_or_else(|| {
        ConnectError::fatal(
            "The value for the 'position' key in the offset should be a non-negative Long value",
        )
    })
}

/// Turns lines into records.
pub(crate) struct LineFormat {
    pub topic: Arc<str>,
    pub replaces_invalid_bytes: bool,
}

impl LineFormat {
    pub fn record(&self, line: &[u8]) -> io::Result<Record> {
        let text = String::from_utf8_lossy(line);
        if matches!(text, Cow::Owned(_)) && !self.replaces_invalid_bytes {
            return Err(io::Error::other(
                "the next line is not UTF-8. To replace its invalid bytes with U+FFFD, set \
                 headwater.replace.invalid.bytes=true. The directory source reads other charsets",
            ));
        }
        Ok(Record::new(Arc::clone(&self.topic), SchemaAndValue::NULL, SchemaAndValue::string(text)))
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Cursor {
    position: u64,
    /// The checksum of the bytes before the read position. An offset that the Java connector or a
    /// user has stored has none.
    checksum: Option<u32>,
    inode: Option<i64>,
}

impl Cursor {
    fn from_offset(offset: &Fields) -> Result<Self> {
        let checksum = offset.integer(CHECKSUM).map(|checksum| checksum as u32);
        Ok(Self { position: position_of(offset)?, checksum, inode: offset.integer(INODE) })
    }

    fn to_offset(self) -> Fields {
        Fields::new()
            .with("position", self.position)
            .with(CHECKSUM, self.checksum)
            .with(INODE, self.inode)
    }

    /// Whether the file still contains the bytes already read. The inode is not used:
    /// `copytruncate` keeps it, and an editor changes it.
    fn matches(&self, file: &File) -> io::Result<bool> {
        Ok(match self.checksum {
            _ if file.metadata()?.len() < self.position => false,
            Some(expected) => checksum::of_ends(file, self.position)? == expected,
            None => true,
        })
    }
}

pub(crate) struct Tail {
    name: FilePath,
    format: LineFormat,
    batch_size: usize,
    cursor: Cursor,
    /// The file that was last read.
    last: Option<File>,
    /// The last rotated file that was read to its end, and its length then.
    finished: Option<(File, u64)>,
    /// The identities of the rotated files at the last poll, while no line has been read.
    known_rotated: Option<BTreeSet<(u64, Option<SystemTime>)>>,
    context: Context,
}

impl Tail {
    pub fn new(
        name: FilePath,
        format: LineFormat,
        batch_size: usize,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Self> {
        let cursor = offsets
            .get(&partition(&name))
            .map(Cursor::from_offset)
            .transpose()?
            .unwrap_or_default();
        tracing::info!(file = %name, position = cursor.position, "reading a file");
        Ok(Self {
            name,
            format,
            batch_size,
            cursor,
            last: None,
            finished: None,
            known_rotated: None,
            context,
        })
    }

    /// Reads the file's new lines. The batch has no offsets if nothing is new.
    pub fn next_batch(&mut self) -> Result<SourceBatch> {
        let stored = self.cursor;
        let records =
            self.read(&self.name.resolve(&self.context)?).map_err(io_error("read", &self.name))?;
        let mut batch = SourceBatch { records, ..SourceBatch::default() };
        if self.cursor != stored && (self.cursor.position > 0 || stored.position > 0) {
            batch.offsets.set(partition(&self.name), self.cursor.to_offset());
        }
        Ok(batch)
    }

    /// Reads the file's new lines. The path is reopened for each batch, because the file may have
    /// been rotated.
    fn read(&mut self, path: &Path) -> io::Result<Vec<Record>> {
        self.check_finished_file()?;
        if let Some(unread) = self.newly_rotated(path) {
            return self.read_lines(unread, true);
        }

        let Some((file, _)) = files::open(path)? else { return Ok(Vec::new()) };
        let is_first_read = self.last.is_none();
        if is_first_read && self.cursor.position == 0 {
            let has_inode = |it: &File| {
                it.metadata().is_ok_and(|it| Some(it.ino().cast_signed()) == self.cursor.inode)
            };
            self.last = self.find_rotated(path).filter(has_inode);
        }

        if !self.cursor.matches(&file)? || self.is_rotated_before_first_line(&file)? {
            return self.read_after_rotation(path, file);
        }
        if is_first_read && self.cursor.checksum.is_none() && self.cursor.position > 0 {
            self.check_bare_position(path, &file);
        }
        self.read_lines(file, false)
    }

    /// Reads the rest of the rotated file, then the files that were rotated after it, and then
    /// `current`.
    fn read_after_rotation(&mut self, path: &Path, current: File) -> io::Result<Vec<Record>> {
        let rotated = match self.last.take() {
            Some(last) if self.cursor.matches(&last)? => Some(last),
            _ => self.find_rotated(path),
        };
        let Some(rotated) = rotated else {
            self.report_gap(
                kinds::PREVIOUS_FILE_MISSING,
                "was rotated or replaced, and is read from its start. The previous file was not \
                 found, so any further lines in it were not read.",
            );
            self.cursor = Cursor::default();
            return self.read_lines(current, false);
        };

        let metadata = rotated.metadata()?;
        let mut later = RotatedFile::list(path, &self.context);
        later.retain(|file| file.may_follow(&metadata));
        let next = later
            .iter()
            .filter(|it| it.follows(&metadata))
            .find_map(|file| Some((file.open()?, file.identity())));

        // Keep reading the rotated file while the new one is empty: logrotate creates the new file
        // before it signals the writer to switch.
        let has_switched = current.metadata()?.len() > 0;
        let is_complete = has_switched || next.is_some();
        let records = self.read_lines(rotated, is_complete)?;
        if !records.is_empty() || !is_complete {
            return Ok(records);
        }

        // Report the files that are passed now. Those after `next` are considered again.
        let is_before_next = |it: &&RotatedFile| next.as_ref().is_none_or(|n| n.1 != it.identity());
        let unordered = later.iter().filter(|it| !it.follows(&metadata));
        let unopened = later.iter().take_while(is_before_next).filter(|it| it.follows(&metadata));
        let names = Vec::from_iter(unordered.chain(unopened).map(|it| it.name.as_str())).join(", ");
        if !names.is_empty() {
            let cause =
                format!("was rotated more than once, and these files were not read: {names}.");
            self.report_gap(kinds::FILES_NOT_READ, &cause);
        }

        tracing::info!(file = %self.name, "read a rotated file to its end");
        self.finished = self.last.take().map(|file| (file, self.cursor.position));
        self.cursor = Cursor::default();
        self.read_lines(next.map_or(current, |(file, _)| file), false)
    }

    /// While no line has been read, returns a rotated file that has appeared since the last poll.
    /// After `copytruncate` it is the only trace of its lines.
    fn newly_rotated(&mut self, path: &Path) -> Option<File> {
        let known = self.known_rotated.take();
        if self.cursor.position > 0 {
            return None;
        }

        let mut rotated = RotatedFile::list(path, &self.context);
        rotated.retain(|file| file.is_readable);
        self.known_rotated = Some(rotated.iter().map(RotatedFile::identity).collect());

        let known = known?;
        rotated.iter().find(|file| !known.contains(&file.identity()))?.open()
    }

    /// Reports lines that a writer has appended to a rotated file after the task has left it.
    fn check_finished_file(&mut self) -> io::Result<()> {
        let Some((file, length)) = self.finished.take() else { return Ok(()) };
        let metadata = file.metadata()?;
        if metadata.len() > length {
            let cause = format!(
                "was rotated, and a writer has appended to the rotated file after the new one had \
                 data. The lines after its byte {length} were not read."
            );
            self.report_gap(kinds::LATE_LINES, &cause);
        } else if metadata.nlink() > 0 {
            // A deleted file is closed, so that its space is freed.
            self.finished = Some((file, length));
        }
        Ok(())
    }

    /// Checks a position without a checksum, as Java or a user stores it, for signs that it belongs
    /// to another file.
    fn check_bare_position(&self, path: &Path, file: &File) {
        let ends_line = |file: &File| {
            let mut byte = [0];
            file.read_exact_at(&mut byte, self.cursor.position - 1).is_ok()
                && matches!(byte, [b'\n' | b'\r'])
        };
        let rotated = RotatedFile::list(path, &self.context);
        let mut readable = rotated.iter().filter(|it| it.is_readable).filter_map(RotatedFile::open);

        if !ends_line(file) || readable.any(|file| ends_line(&file)) {
            self.report_gap(
                kinds::POSITION_UNVERIFIED,
                "may have been rotated since its offset was stored: the position is inside a line, \
                 or also fits a rotated file. It is read from that position.",
            );
        }
    }

    /// Reports a gap at the current position. `predicate` continues a sentence about the file.
    fn report_gap(&self, kind: &str, predicate: &str) {
        let Cursor { position, checksum, inode } = self.cursor;
        let place = match checksum.zip(inode) {
            Some((checksum, inode)) => format!("byte {position} of inode {inode} ({checksum:08x})"),
            None => format!("byte {position}"),
        };

        let name = self.name.to_string();
        let cause = format!("The file {name} {predicate}");
        let gap = Gap::new(GapSubject::Resource(name), kind, cause).at(place);
        self.context.report_gap(gap.with_remedy("Produce any missing lines to the topic."));
    }

    /// Whether the tailed file was rotated before any line was read from it. With no read position
    /// to verify, `file` is compared with the inode and content of the previously opened file.
    fn is_rotated_before_first_line(&self, file: &File) -> io::Result<bool> {
        let Some(last) = self.last.as_ref().filter(|_| self.cursor.position == 0) else {
            return Ok(false);
        };
        let metadata = file.metadata()?;
        if Some(metadata.ino().cast_signed()) == self.cursor.inode {
            return Ok(false);
        }
        let position = last.metadata()?.len();
        let end =
            Cursor { position, checksum: checksum::of_ends(last, position).ok(), inode: None };
        Ok(metadata.len() == 0 || !end.matches(file)?)
    }

    /// Finds the rotated file that contains the bytes already read, in the directory of `path`: the
    /// one with the stored inode, or else the newest whose name starts with that of `path`.
    fn find_rotated(&self, path: &Path) -> Option<File> {
        self.cursor.checksum?;
        let name = path.file_name()?.as_encoded_bytes();
        let entries = std::path::absolute(path).ok()?.parent()?.read_dir().ok()?;
        let candidates = entries.flatten().filter_map(|entry| {
            let has_inode = Some(entry.metadata().ok()?.ino().cast_signed()) == self.cursor.inode;
            if !has_inode && !entry.file_name().as_encoded_bytes().starts_with(name) {
                return None;
            }
            let (file, metadata) =
                files::open(&self.context.allowed_path(entry.path()).ok()?).ok()??;
            self.cursor
                .matches(&file)
                .ok()?
                .then_some(((has_inode, metadata.modified().ok()), file))
        });
        candidates.max_by_key(|(rank, _)| *rank).map(|(_, file)| file)
    }

    fn read_lines(&mut self, mut file: File, is_complete: bool) -> io::Result<Vec<Record>> {
        let start = file.seek(SeekFrom::Start(self.cursor.position))?;
        let mut lines =
            Lines::new(BufReader::with_capacity(1 << 16, &file), start, Units::Bytes, is_complete);
        let (mut records, mut end) = (Vec::new(), start);
        while records.len() < self.batch_size && end < start + BATCH_BYTES {
            match lines.next().and_then(|line| line.map(|it| self.format.record(it)).transpose()) {
                Ok(Some(record)) => records.push(record),
                Err(error) if records.is_empty() => return Err(error),
                _ => break,
            }
            end = lines.position;
        }
        self.cursor = Cursor {
            position: end,
            // Ignore a checksum failure: if the file was just truncated, the next read detects that
            // it is shorter than the stored position.
            checksum: checksum::of_ends(&file, end).ok(),
            inode: Some(file.metadata()?.ino().cast_signed()),
        };
        self.last = Some(file);
        Ok(records)
    }
}
