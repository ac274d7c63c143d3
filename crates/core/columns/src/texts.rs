//! Functions of texts. Those that return a part of each text copy no bytes.

use memchr::memmem::Finder;

use crate::column::{Column, span};
use crate::datum::Kind;
use crate::truths::Truths;

/// Computes a slot from each text and its start in the column's buffer.
#[inline]
fn map(texts: &Column, kind: Kind, compute: impl Fn(&[u8], usize) -> i64) -> Option<Column> {
    (texts.kind() == Kind::Text).then(|| texts.with_slots(kind, texts.map_bytes(compute)))
}

#[inline]
fn begins_character(byte: u8) -> bool {
    byte.cast_signed() >= -0x40
}

/// The number of characters.
pub fn length(texts: &Column) -> Option<Column> {
    let count = |text: &[u8], _| text.iter().filter(|it| begins_character(**it)).count() as i64;
    map(texts, Kind::Integer, count)
}

pub fn without_trailing_spaces(texts: &Column) -> Option<Column> {
    map(texts, Kind::Text, |text, start| {
        span(start, text.iter().rposition(|byte| *byte != b' ').map_or(0, |last| last + 1))
    })
}

/// At most `count` characters, after the first `skipped`.
pub fn part(texts: &Column, skipped: usize, count: usize) -> Option<Column> {
    let bytes_of = |text: &[u8], characters: usize| {
        let mut starts = (0..text.len()).filter(|at| begins_character(text[*at]));
        starts.nth(characters).unwrap_or(text.len())
    };
    map(texts, Kind::Text, |text, start| {
        let before = bytes_of(text, skipped);
        span(start + before, bytes_of(&text[before..], count))
    })
}

/// LIKE, for a pattern whose only special character is `%`.
pub fn like(texts: &Column, pattern: &str) -> Option<Truths> {
    if texts.kind() != Kind::Text || pattern.contains(['_', '\\']) {
        return None;
    }

    let mut parts = pattern.split('%').map(str::as_bytes);
    let (first, last) = (parts.next()?, parts.next_back());
    let inner = Vec::from_iter(parts.map(Finder::new));
    Some(Truths::of_bytes(texts, |text| {
        let Some(rest) = text.strip_prefix(first) else { return false };
        let Some(last) = last else { return rest.is_empty() };
        let remainder = rest.strip_suffix(last).and_then(|middle| {
            inner.iter().try_fold(middle, |rest, part| {
                Some(&rest[part.find(rest)? + part.needle().len()..])
            })
        });
        remainder.is_some()
    }))
}
