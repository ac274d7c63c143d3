//! Decodes UTF-8 input, or UTF-16 with a byte order mark, and splits it into lines. Lines end with
//! LF or CRLF, or with a lone CR if the first line does.

use std::borrow::Cow;

use encoding_rs::{Decoder, DecoderResult, UTF_8, X_USER_DEFINED};

use crate::{Error, ErrorKind, MAX_ITEM_BYTES};

#[derive(Clone, Copy, PartialEq)]
enum State {
    Open,
    Ended,
    /// Decoding stopped at bytes that are invalid in the input's encoding, so only the text before
    /// them is available.
    Malformed,
}

pub(crate) struct Lines {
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
    pub fn new() -> Self {
        Self {
            decoder: UTF_8.new_decoder(),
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
        Self { decoder: X_USER_DEFINED.new_decoder(), ..Self::new() }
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

    /// The next line with its number and its terminator.
    pub fn next_line(&mut self) -> Result<Option<(u64, String)>, Error> {
        let number = self.count + 1;
        let found = self.find_end();
        let length = found.unwrap_or(self.rest().len());
        let line = &self.rest()[..length];
        let error = match (found, self.state) {
            _ if length > MAX_ITEM_BYTES => ErrorKind::TooLong,
            (None, State::Open) => return Ok(None),
            (None, State::Ended) if length == 0 => return Ok(None),
            _ if number == 1 && line.contains('\0') => ErrorKind::Binary,
            (None, State::Malformed) => ErrorKind::InvalidText(self.decoder.encoding().name()),
            _ => {
                let line = line.to_owned();
                self.ends_with_cr.get_or_insert(line.ends_with('\r'));
                self.start += length;
                self.searched = 0;
                self.count = number;
                return Ok(Some((number, line)));
            }
        };
        Err(error.at(number))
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
