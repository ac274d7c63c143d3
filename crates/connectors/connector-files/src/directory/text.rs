//! Reads the lines of a text file and detects its encoding. A byte order mark selects UTF-16;
//! otherwise a line is UTF-8 or, if invalid, Windows-1252.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom, Take};
use std::os::unix::fs::FileExt;

use encoding_rs::WINDOWS_1252;

use super::upload::Upload;
use crate::lines::{Lines, Units};

pub(super) struct TextFile<'a> {
    file: &'a File,
    /// The file's length when it was opened. Data appended later may be incomplete.
    length: u64,
    units: Units,
    pub upload: Upload,
    lines: Lines<BufReader<Take<&'a File>>>,
    line: String,
    /// The number of the last line returned.
    pub line_number: u64,
    pub is_windows_1252: bool,
}

fn lines_from(
    mut file: &File,
    range: std::ops::Range<u64>,
    units: Units,
    upload: Upload,
) -> io::Result<Lines<BufReader<Take<&File>>>> {
    file.seek(SeekFrom::Start(range.start))?;
    Ok(Lines::new(
        BufReader::new(file.take(range.end.saturating_sub(range.start))),
        range.start,
        units,
        upload != Upload::Active,
    ))
}

impl<'a> TextFile<'a> {
    pub fn open(file: &'a File, length: u64, upload: Upload) -> io::Result<Self> {
        let mut start = [0; 4];
        let count = file.read_at(&mut start, 0)?;
        let (units, mark) = match start[..count] {
            [0xff, 0xfe, 0, 0] | [0, 0, 0xfe, 0xff] => {
                return Err(io::Error::other("it is UTF-32; save it as UTF-8"));
            }
            [b'P', b'K', 3, 4] | [0x1f, 0x8b, ..] | [0xd0, 0xcf, 0x11, 0xe0] => {
                return Err(io::Error::other(
                    "it is a workbook or is compressed; save it as CSV or unpack it",
                ));
            }
            [0xff, 0xfe, ..] => (Units::Utf16Le, 2),
            [0xfe, 0xff, ..] => (Units::Utf16Be, 2),
            [0xef, 0xbb, 0xbf, ..] => (Units::Bytes, 3),
            [0, _, 0, _] | [_, 0, _, 0] => {
                return Err(io::Error::other(
                    "it is UTF-16 without a byte order mark; save it as UTF-8",
                ));
            }
            _ => (Units::Bytes, 0),
        };

        let lines = lines_from(file, mark..length, units, upload)?;
        Ok(Self {
            file,
            length,
            units,
            upload,
            lines,
            line: String::new(),
            line_number: 0,
            is_windows_1252: false,
        })
    }

    pub fn position(&self) -> u64 {
        self.lines.position
    }

    /// Whether the last line returned has no line break.
    pub fn is_unterminated(&self) -> bool {
        self.lines.is_unterminated
    }

    /// Whether the last line returned may be incomplete: it has no line break, and the file may
    /// still be written to.
    pub fn line_may_grow(&self) -> bool {
        self.is_unterminated() && self.upload != Upload::Finished
    }

    pub fn seek(&mut self, position: u64, line_number: u64) -> io::Result<()> {
        self.lines = lines_from(self.file, position..self.length, self.units, self.upload)?;
        self.line_number = line_number;
        Ok(())
    }

    pub fn next(&mut self) -> io::Result<Option<&str>> {
        let Some(bytes) = self.lines.next()? else { return Ok(None) };
        self.line.clear();
        match (self.units, str::from_utf8(bytes)) {
            (Units::Bytes, Ok(text)) => self.line.push_str(text),
            (Units::Bytes, Err(_)) => {
                self.line.push_str(&WINDOWS_1252.decode_without_bom_handling(bytes).0);
                self.is_windows_1252 = true;
            }
            (units, _) => {
                let unit =
                    if units == Units::Utf16Le { u16::from_le_bytes } else { u16::from_be_bytes };
                let characters = char::decode_utf16(bytes.as_chunks().0.iter().copied().map(unit));
                self.line.extend(
                    characters.map(|character| character.unwrap_or(char::REPLACEMENT_CHARACTER)),
                );
            }
        }
        self.line_number += 1;
        // Strip a byte order mark from any line, because concatenated files have one in the middle.
        Ok(Some(self.line.trim_start_matches('\u{feff}')))
    }
}
