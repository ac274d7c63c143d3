//! Decodes a stream and splits it into lines.

use std::borrow::Cow;

use encoding_rs::{Decoder, DecoderResult, X_USER_DEFINED};

use crate::{Cause, Charset, NotText, shows_wide_units};

#[derive(Clone, Copy, PartialEq)]
enum State {
    Open,
    Ended,
    /// Decoding stopped at bytes that are invalid in the input's encoding, so only the text before
    /// them is available.
    Malformed,
}

/// The caller pushes bytes and takes lines. These end with LF or CRLF, or with a lone CR if the
/// first line does. The caller limits the length of [`Self::rest`].
pub struct Lines {
    decoder: Decoder,
    state: State,
    text: String,
    /// Where the next line starts in `text`.
    start: usize,
    /// The number of bytes after `start` that are known to contain no line terminator.
    searched: usize,
    /// Whether lines end with a lone CR; known after the first line.
    ends_with_cr: Option<bool>,
    count: u64,
}

impl Lines {
    pub fn new(charset: Charset) -> Self {
        Self {
            decoder: charset.0.new_decoder(),
            state: State::Open,
            text: String::new(),
            start: 0,
            searched: 0,
            ends_with_cr: None,
            count: 0,
        }
    }

    /// Lines of any bytes. Without a byte order mark, each byte becomes one character.
    pub fn of_bytes() -> Self {
        Self::new(Charset(X_USER_DEFINED))
    }

    /// The bytes from which a part of the text was decoded; for UTF-16 input, its UTF-8.
    pub fn bytes_of<'a>(&self, text: &'a str) -> Cow<'a, [u8]> {
        self.decoder.encoding().encode(text).0
    }

    pub fn push(&mut self, bytes: &[u8], is_last: bool) {
        if self.state != State::Open {
            return;
        }
        self.text.drain(..std::mem::take(&mut self.start));
        let space = self.decoder.max_utf8_buffer_length_without_replacement(bytes.len());
        let mut decoded = String::with_capacity(space.expect("the bytes are in memory"));
        self.state =
            match self.decoder.decode_to_string_without_replacement(bytes, &mut decoded, is_last).0
            {
                DecoderResult::InputEmpty if is_last => State::Ended,
                DecoderResult::InputEmpty => State::Open,
                DecoderResult::Malformed(..) | DecoderResult::OutputFull => State::Malformed,
            };
        self.text.push_str(&decoded);
    }

    /// The text that has been pushed and not yet returned.
    pub fn rest(&self) -> &str {
        &self.text[self.start..]
    }

    pub fn has_ended(&self) -> bool {
        self.state == State::Ended
    }

    /// The number of the line that [`Self::rest`] starts with.
    pub fn next_number(&self) -> u64 {
        self.count + 1
    }

    /// The next line with its number and its terminator.
    pub fn next_line(&mut self) -> Result<Option<(u64, String)>, NotText> {
        let number = self.next_number();
        let found = self.find_end();
        let length = found.unwrap_or(self.rest().len());
        let line = &self.rest()[..length];
        let cause = match (found, self.state) {
            (None, State::Open) => return Ok(None),
            (None, State::Ended) if length == 0 => return Ok(None),
            _ if shows_wide_units(number, line.as_bytes()) => Cause::Zeros,
            (None, State::Malformed) => Cause::Malformed(Charset(self.decoder.encoding())),
            _ => {
                let line = line.to_owned();
                self.ends_with_cr.get_or_insert(line.ends_with('\r'));
                self.start += length;
                self.searched = 0;
                self.count = number;
                return Ok(Some((number, line)));
            }
        };
        Err(NotText { line: number, cause })
    }

    fn find_end(&mut self) -> Option<usize> {
        let rest = &self.text[self.start..];
        let unsearched = &rest[self.searched..];
        let found = if self.ends_with_cr == Some(false) {
            unsearched.find('\n')
        } else {
            unsearched.find(['\r', '\n'])
        };
        self.searched += found.unwrap_or(unsearched.len());
        match rest.as_bytes()[self.searched..] {
            [] => None,
            [b'\r'] if self.state == State::Open => None,
            [b'\r', b'\n', ..] => Some(self.searched + 2),
            _ => Some(self.searched + 1),
        }
    }
}
