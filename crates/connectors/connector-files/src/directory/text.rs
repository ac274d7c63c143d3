//! Reads the lines of a text file, and keeps the byte position that offsets store.

use std::io::{self, BufReader};
use std::os::unix::fs::FileExt;

use headwater_text::{Cause, Charset, NotText};

use super::content::{Content, Section};
use super::upload::Upload;
use crate::lines::{Lines, Units};

const BUFFER_BYTES: u64 = 8 << 10;

pub(super) struct TextFile<'a> {
    file: &'a Content,
    /// The file's length when it was opened. Data appended later may be incomplete.
    length: u64,
    charset: Charset,
    pub upload: Upload,
    lines: Lines<BufReader<Section<'a>>>,
    line: String,
    /// The number of the last line returned.
    pub line_number: u64,
}

fn lines_from(
    content: &Content,
    range: std::ops::Range<u64>,
    charset: Charset,
    upload: Upload,
) -> Lines<BufReader<Section<'_>>> {
    let units = match charset {
        _ if charset == Charset::UTF_16LE => Units::Utf16Le,
        _ if charset == Charset::UTF_16BE => Units::Utf16Be,
        _ => Units::Bytes,
    };
    let (start, capacity) = (range.start, range.end.min(BUFFER_BYTES) as usize);
    let input = BufReader::with_capacity(capacity, Section { content, range });
    Lines::new(input, start, units, upload != Upload::Active)
}

impl<'a> TextFile<'a> {
    pub fn open(
        file: &'a Content,
        length: u64,
        named: Charset,
        upload: Upload,
    ) -> io::Result<Self> {
        let mut start = [0; 4];
        let count = file.read_at(&mut start, 0)?;
        if let [b'P', b'K', 3, 4] | [0x1f, 0x8b, ..] | [0xd0, 0xcf, 0x11, 0xe0] = start {
            return Err(io::Error::other(
                "it is a workbook or is compressed; save it as CSV or unpack it",
            ));
        }

        let (charset, mark) = Charset::of_mark(&start[..count]).unwrap_or((named, 0));
        let lines = lines_from(file, mark as u64..length, charset, upload);
        Ok(Self { file, length, charset, upload, lines, line: String::new(), line_number: 0 })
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

    pub fn seek(&mut self, position: u64, line_number: u64) {
        self.lines = lines_from(self.file, position..self.length, self.charset, self.upload);
        self.line_number = line_number;
    }

    /// Consumes the rest of a line, which may start inside a character. Returns whether it has any
    /// text, or `None` at the end of the file.
    pub fn skip_rest_of_line(&mut self) -> io::Result<Option<bool>> {
        Ok(self.lines.next()?.map(|bytes| !bytes.is_empty()))
    }

    pub fn next(&mut self) -> io::Result<Option<&str>> {
        let Some(bytes) = self.lines.next()? else { return Ok(None) };
        self.line.clear();
        let decoded = self.charset.decode(self.line_number + 1, bytes);
        match decoded.map(|text| self.line.push_str(&text)) {
            Ok(()) => self.line_number += 1,
            // An upload may have stalled inside a character.
            Err(_) if self.line_may_grow() => return Ok(None),
            Err(error @ NotText { cause: Cause::Malformed(_), .. }) => {
                let remedy = "or set charset to its encoding, such as windows-1252";
                return Err(io::Error::other(format!("{error}, {remedy}")));
            }
            Err(error) => return Err(io::Error::other(error)),
        }
        // Strip a byte order mark from any line, because concatenated files have one in the middle.
        Ok(Some(self.line.trim_start_matches('\u{feff}')))
    }
}
