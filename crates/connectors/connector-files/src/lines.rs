//! Splits bytes into lines that end with LF, CR or CRLF, and counts the bytes.

use std::io::{self, BufRead};

/// The maximum line length, which bounds the memory for a file without line breaks. It is far above
/// a broker's default record size limit.
pub(crate) const MAX_LINE_BYTES: usize = 16 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Units {
    Bytes,
    Utf16Le,
    Utf16Be,
}

pub(crate) struct Lines<R> {
    input: R,
    units: Units,
    /// Whether the input will not grow, so that its end also ends a line.
    is_complete: bool,
    /// The byte offset after the last line that was returned.
    pub position: u64,
    /// Whether the last line returned has no line break.
    pub is_unterminated: bool,
    line: Vec<u8>,
}

impl<R: BufRead> Lines<R> {
    /// Creates a line reader. `input` must already be at the byte offset `position`.
    pub fn new(input: R, position: u64, units: Units, is_complete: bool) -> Self {
        Self { input, units, is_complete, position, is_unterminated: false, line: Vec::new() }
    }

    /// The next line without its terminator. After `None`, the reader must not be used again,
    /// because it has consumed an unfinished line.
    pub fn next(&mut self) -> io::Result<Option<&[u8]>> {
        let (cr, lf): (&[u8], &[u8]) = match self.units {
            Units::Bytes => (b"\r", b"\n"),
            Units::Utf16Le => (b"\r\0", b"\n\0"),
            Units::Utf16Be => (b"\0\r", b"\0\n"),
        };

        self.line.clear();
        let end_bytes = loop {
            let has_more = self.extend()?;
            if self.line.len() > MAX_LINE_BYTES {
                return Err(io::Error::other(format!(
                    "the line at byte {} is longer than {MAX_LINE_BYTES} bytes",
                    self.position
                )));
            }

            match self.line.rchunks(lf.len()).next() {
                _ if !has_more && self.is_complete && !self.line.is_empty() => break 0,
                _ if !has_more => return Ok(None),
                Some(unit) if unit == lf => break lf.len(),
                Some(unit) if unit == cr => {
                    let ahead = self.input.fill_buf()?;
                    if ahead.starts_with(lf) {
                        self.input.consume(lf.len());
                        self.line.extend_from_slice(lf);
                        break 2 * lf.len();
                    }

                    // Wait for more input: the file is incomplete, so an LF may still follow this
                    // CR.
                    if ahead.len() < lf.len() && !self.is_complete {
                        return Ok(None);
                    }
                    break cr.len();
                }
                _ => {}
            }
        };

        self.is_unterminated = end_bytes == 0;
        self.position += self.line.len() as u64;
        Ok(Some(&self.line[..self.line.len() - end_bytes]))
    }

    /// Appends whole code units to the current line, up to and including the next possible CR or
    /// LF. Returns false at the end of the input.
    fn extend(&mut self) -> io::Result<bool> {
        let width = if self.units == Units::Bytes { 1 } else { 2 };
        let buffer = self.input.fill_buf()?;
        let end = buffer
            .iter()
            .position(|byte| matches!(byte, b'\r' | b'\n'))
            .map_or(buffer.len(), |position| position + 1);
        self.line.extend_from_slice(&buffer[..end]);
        self.input.consume(end);
        if self.line.len() % width == 1 {
            let Some(second) = self.input.fill_buf()?.first().copied() else { return Ok(false) };
            self.line.push(second);
            self.input.consume(1);
        }
        Ok(end > 0)
    }
}

#[cfg(test)]
mod tests {
    use std::io::BufReader;

    use headwater_testkit::{Random, seeds};

    use super::*;

    fn encode(text: &str, units: Units) -> Vec<u8> {
        match units {
            Units::Bytes => text.into(),
            Units::Utf16Le => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Units::Utf16Be => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        }
    }

    #[test]
    fn a_growing_file_yields_the_same_lines_wherever_it_was_cut() -> io::Result<()> {
        for seed in seeds(1000) {
            let random = &mut Random::new(seed);
            let units = *random.pick(&[Units::Bytes, Units::Utf16Le, Units::Utf16Be]);
            // Include U+010A and U+0D0A, whose UTF-16 code units contain the bytes of LF and CR.
            let text: String = (0..random.below(20))
                .map(|_| *random.pick(&["a", "\n", "\r", "\r\n", "\u{10a}", "\u{d0a}"]))
                .collect();
            let expected: Vec<_> = text
                .replace("\r\n", "\n")
                .split_terminator(['\r', '\n'])
                .map(|line| encode(line, units))
                .collect();
            let bytes = encode(&text, units);

            let mut found = Vec::new();
            let mut position = 0;
            for (end, is_complete) in [(random.below(bytes.len() + 1), false), (bytes.len(), true)]
            {
                let input = BufReader::with_capacity(
                    2 + 2 * random.below(4),
                    &bytes[position as usize..end],
                );
                let mut lines = Lines::new(input, position, units, is_complete);
                while let Some(line) = lines.next()? {
                    found.push(line.to_vec());
                }
                position = lines.position;
            }

            assert_eq!((found, position), (expected, bytes.len() as u64), "seed {seed}");
        }
        Ok(())
    }

    #[test]
    fn an_endless_line_is_refused() {
        let mut lines =
            Lines::new(BufReader::with_capacity(1 << 20, io::repeat(b'x')), 7, Units::Bytes, true);
        assert!(lines.next().is_err_and(|error| {
            error.to_string().starts_with("the line at byte 7 is longer than")
        }));
    }
}
