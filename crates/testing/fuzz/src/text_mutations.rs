//! Mutations that tend to keep a text well-formed. Mutations of single bytes rarely produce another
//! keyword, a number at the limit of its type, or deep nesting.

use std::ops::Range;

use headwater_testkit::Random;

#[rustfmt::skip]
const NUMBERS: &[&str] = &[
    "0", "-0", "-1", "2147483647", "2147483648", "-2147483648", "4294967295", "9223372036854775807",
    "-9223372036854775808", "18446744073709551615", "1e400", "1e2147483647", "0.1e-2147483647",
];

/// Changes one part of `text`, possibly to a part of `donor`. `None` if the chosen mutation does
/// not apply.
pub fn mutate(text: &[u8], donor: &[u8], random: &mut Random) -> Option<Vec<u8>> {
    let replace = |old: Range<usize>, new| [&text[..old.start], new, &text[old.end..]].concat();

    Some(match random.below(12) {
        0 => nest(text, random)?,
        1 | 2 => {
            replace(run_of(u8::is_ascii_digit, text, random)?, random.pick(NUMBERS).as_bytes())
        }
        3..=5 => replace(bracketed(text, random)?, &donor[bracketed(donor, random)?]),
        6 | 7 => {
            let position = list_item(text, random)?.start;
            replace(position..position, &donor[list_item(donor, random)?])
        }
        _ => {
            let donor = if random.one_in(3) { text } else { donor };
            replace(run_of(is_in_word, text, random)?, &donor[run_of(is_in_word, donor, random)?])
        }
    })
}

fn is_in_word(byte: &u8) -> bool {
    byte.is_ascii_alphanumeric() || *byte == b'_'
}

/// The position of a random byte that matches.
fn position_of(matches: fn(&u8) -> bool, text: &[u8], random: &mut Random) -> Option<usize> {
    let from = random.below(text.len() + 1);
    (from..text.len()).chain(0..from).find(|position| matches(&text[*position]))
}

/// A random run of bytes that match.
fn run_of(matches: fn(&u8) -> bool, text: &[u8], random: &mut Random) -> Option<Range<usize>> {
    let position = position_of(matches, text, random)?;
    let before = text[..position].iter().rev().take_while(|byte| matches(byte)).count();
    let after = text[position..].iter().take_while(|byte| matches(byte)).count();
    Some(position - before..position + after)
}

/// The position of the first unmatched closing bracket after `start`, or of one of `separators`
/// outside brackets.
fn end_after(start: usize, text: &[u8], separators: &[u8]) -> Option<usize> {
    let mut depth = 0;
    (start + 1..text.len()).find(|position| {
        match text[*position] {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth -= 1,
            byte => return depth == 0 && separators.contains(&byte),
        }
        depth < 0
    })
}

/// A random pair of brackets with its contents.
fn bracketed(text: &[u8], random: &mut Random) -> Option<Range<usize>> {
    let start = position_of(|byte| matches!(byte, b'(' | b'[' | b'{'), text, random)?;
    Some(start..end_after(start, text, &[])? + 1)
}

/// A random item of a list, with the separator before it.
fn list_item(text: &[u8], random: &mut Random) -> Option<Range<usize>> {
    let start = position_of(|byte| matches!(byte, b',' | b';'), text, random)?;
    Some(start..end_after(start, text, b",;").unwrap_or(text.len()))
}

/// Repeats the text between a pair of brackets and a pair inside it, up to 2,048 times.
fn nest(text: &[u8], random: &mut Random) -> Option<Vec<u8>> {
    let outer = bracketed(text, random)?;
    let contents = outer.start + 1..outer.end - 1;
    let inner = match bracketed(&text[contents.clone()], random) {
        Some(inner) => contents.start + inner.start..contents.start + inner.end,
        None => contents,
    };

    let levels = 2 << random.below(11);
    let opening = text[outer.start..inner.start].repeat(levels);
    let closing = text[inner.end..outer.end].repeat(levels);
    Some([&text[..outer.start], &opening, &text[inner], &closing, &text[outer.end..]].concat())
}
