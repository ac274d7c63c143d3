//! Follows a file by its name, through rotations.

use std::fs::File;
use std::io::{self, BufReader, Seek, SeekFrom};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

use headwater_connect_data::{Record, SchemaAndValue};
use headwater_connector_api::{
    ConnectError, Context, Fields, FilePath, Result, SourceBatch, SourceOffsets,
};

use crate::checksum;
use crate::files::{self, BATCH_BYTES, io_error};
use crate::lines::{Lines, Units};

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

pub(crate) fn record(topic: &Arc<str>, line: &[u8]) -> Record {
    Record::new(
        Arc::clone(topic),
        SchemaAndValue::NULL,
        SchemaAndValue::string(String::from_utf8_lossy(line)),
    )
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
    topic: Arc<str>,
    batch_size: usize,
    cursor: Cursor,
    /// The file that was last read.
    last: Option<File>,
    context: Context,
}

impl Tail {
    pub fn new(
        name: FilePath,
        topic: Arc<str>,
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
        Ok(Self { name, topic, batch_size, cursor, last: None, context })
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
        let Some((file, _)) = files::open(path)? else { return Ok(Vec::new()) };
        if self.cursor.matches(&file)? && !self.is_rotated_before_first_line(&file)? {
            return self.read_lines(file, false);
        }

        let rotated = match self.last.take() {
            Some(last) if self.cursor.matches(&last)? => Some(last),
            _ => self.find_rotated(path),
        };
        let gap = match rotated {
            // Keep reading the rotated file while the new one is empty: logrotate creates the new
            // file before it signals the writer to switch.
            Some(rotated) if file.metadata()?.len() == 0 => return self.read_lines(rotated, false),
            // Read the rest of the rotated file first, because it may have received more lines
            // before its rotation.
            Some(rotated) => match self.read_lines(rotated, true)? {
                records if records.is_empty() => {
                    "If it was rotated more than once, the files in between were not read"
                }
                records => return Ok(records),
            },
            None => "The previous file was not found, so any further lines in it were not read",
        };

        let name = &self.name;
        self.context.warn(format!(
            "The file {name} was rotated or replaced, and is read from its start. {gap}."
        ));

        self.cursor = Cursor::default();
        self.read_lines(file, false)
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
        let mut records = Vec::new();
        while records.len() < self.batch_size && lines.position < start + BATCH_BYTES {
            match lines.next() {
                Ok(Some(line)) => records.push(record(&self.topic, line)),
                Err(error) if records.is_empty() => return Err(error),
                _ => break,
            }
        }
        self.cursor = Cursor {
            position: lines.position,
            // Ignore a checksum failure: if the file was just truncated, the next read detects that
            // it is shorter than the stored position.
            checksum: checksum::of_ends(&file, lines.position).ok(),
            inode: Some(file.metadata()?.ino().cast_signed()),
        };
        self.last = Some(file);
        Ok(records)
    }
}
