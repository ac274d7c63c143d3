//! PostgreSQL's regular expressions, without backreferences and look-around.
//!
//! Of the matches that begin first, PostgreSQL takes the longest, where Perl takes the first
//! alternative. So one automaton finds the start of a match, and a second one its end.

use std::ops::Range;

use regex_automata::meta::Regex;
use regex_automata::util::captures::Captures;
use regex_automata::{Anchored, Input, MatchKind};

use super::arrays::bounded;
use super::text::check_size;
use super::{constant_text, string, unsupported};
use crate::builtins::Bound;
use crate::error::ValueError;
use crate::expr::Expr;
use crate::types::Type;
use crate::value::{Outcome, Value};

const MAX_PROGRAM_BYTES: usize = 8 << 20;

/// The character classes of the locale C.UTF-8, and the letters of their escapes.
const CLASSES: [(&str, Option<char>, &str); 8] = [
    ("[:digit:]", Some('d'), "0-9"),
    ("[:space:]", Some('s'), r"\s--[\x85\xA0\u2007\u202F]"),
    ("[:word:]", Some('w'), r"\p{Alphabetic}\d_"),
    ("[:alnum:]", None, r"\p{Alphabetic}\d"),
    ("[:alpha:]", None, r"\p{Alphabetic}\d--0-9"),
    ("[:lower:]", None, r"\p{Lowercase}"),
    ("[:upper:]", None, r"\p{Uppercase}"),
    ("[:xdigit:]", None, "0-9A-Fa-f"),
];

/// A pattern in the syntax of the `regex` crate.
#[derive(Default)]
struct Translation {
    text: String,
    prefers_longest: bool,
    prefers_shortest: bool,
}

fn take_char(rest: &mut &str) -> Option<char> {
    let first = rest.chars().next()?;
    *rest = &rest[first.len_utf8()..];
    Some(first)
}

fn take(rest: &mut &str, prefix: &str) -> bool {
    rest.strip_prefix(prefix).map(|after| *rest = after).is_some()
}

fn literal(letter: char) -> String {
    format!(r"\x{{{:x}}}", u32::from(letter))
}

fn escape(letter: char) -> Option<String> {
    if let Some((.., class)) = CLASSES.iter().find(|it| it.1 == Some(letter.to_ascii_lowercase())) {
        return Some(format!("[{}{class}]", if letter.is_uppercase() { "^" } else { "" }));
    }

    Some(match letter {
        'A' | 'f' | 'n' | 'r' | 't' | 'v' => format!(r"\{letter}"),
        'Z' => r"\z".to_owned(),
        'm' => r"\<".to_owned(),
        'M' => r"\>".to_owned(),
        'y' => r"\b".to_owned(),
        'Y' => r"\B".to_owned(),
        _ if letter.is_alphanumeric() => return None,
        _ => literal(letter),
    })
}

/// Translates what follows the `[` of a bracket expression.
fn bracket(rest: &mut &str) -> Option<String> {
    let negation = if take(rest, "^") { "^" } else { "" };
    let mut items = String::new();
    while items.is_empty() || !take(rest, "]") {
        if let Some((.., class)) = CLASSES.iter().find(|it| take(rest, it.0)) {
            items.extend(["[", class, "]"]);
            continue;
        }

        match take_char(rest)? {
            '[' if rest.starts_with([':', '.', '=']) => return None,
            '\\' => items += &escape(take_char(rest)?)?,
            '-' if !items.is_empty() && !items.ends_with('-') => items.push('-'),
            letter => items += &literal(letter),
        }
    }
    Some(format!("[{negation}{items}]"))
}

fn translate(mut rest: &str) -> Option<Translation> {
    let rest = &mut rest;
    let mut result = Translation::default();
    if take(rest, "(?i)") {
        result.text += "(?i)";
    }

    while let Some(letter) = take_char(rest) {
        let mut part = letter.to_string();
        match letter {
            '\\' => part = escape(take_char(rest)?)?,
            '[' => part = bracket(rest)?,
            '(' if take(rest, "?:") => part += "?:",
            '(' if rest.starts_with('?') => return None,
            '|' => result.prefers_longest = true,
            '{' if !rest.starts_with(|it: char| it.is_ascii_digit()) => part = literal(letter),
            '*' | '+' | '?' | '{' => {
                while letter == '{' && !part.ends_with('}') {
                    part.push(take_char(rest)?);
                }

                let varies = letter != '{' || part.contains(',');
                let is_lazy = take(rest, "?");
                part.extend(is_lazy.then_some('?'));
                result.prefers_shortest |= varies && is_lazy;
                result.prefers_longest |= varies && !is_lazy;
            }
            _ => {}
        }
        result.text += &part;
    }
    Some(result)
}

pub(super) struct Pattern {
    first: Regex,
    /// `None` if the first match is the right one, or if any match will do.
    longest: Option<Regex>,
    is_global: bool,
}

impl Pattern {
    pub fn new(pattern: &str, flags: &str, needs_extent: bool) -> Result<Pattern, ValueError> {
        if flags.contains(|flag| !matches!(flag, 'g' | 'i')) {
            return Err(unsupported("flags", flags));
        }

        let refusal = || unsupported("regular expression", pattern);
        let Translation { text, prefers_longest, prefers_shortest } =
            translate(pattern).ok_or_else(refusal)?;
        if needs_extent && prefers_longest && prefers_shortest {
            return Err(unsupported("mix of greedy and non-greedy parts in", pattern));
        }

        let text = format!("(?s{}){text}", if flags.contains('i') { "i" } else { "" });
        let build = |kind| {
            let config = Regex::config().match_kind(kind).nfa_size_limit(Some(MAX_PROGRAM_BYTES));
            Regex::builder().configure(config).build(&text).map_err(|it| refusal().with_source(it))
        };
        Ok(Pattern {
            first: build(MatchKind::LeftmostFirst)?,
            longest: (needs_extent && prefers_longest)
                .then(|| build(MatchKind::All))
                .transpose()?,
            is_global: flags.contains('g'),
        })
    }

    fn find(&self, text: &str, from: usize) -> Option<Captures> {
        let start = self.first.find(Input::new(text).range(from..))?.start();
        let regex = self.longest.as_ref().unwrap_or(&self.first);
        let mut captures = regex.create_captures();
        regex.captures(Input::new(text).range(start..).anchored(Anchored::Yes), &mut captures);
        Some(captures)
    }

    fn matches(&self, text: &str) -> impl Iterator<Item = (Captures, Range<usize>)> {
        let mut from = Some(0);
        std::iter::from_fn(move || {
            let captures = self.find(text, from?)?;
            let range = captures.get_match()?.range();
            from = match range.is_empty() {
                true => text[range.end..].chars().next().map(|next| range.end + next.len_utf8()),
                false => Some(range.end),
            };
            Some((captures, range))
        })
    }
}

/// The groups of a match, or else the match itself.
fn groups_of(captures: &Captures, text: &str) -> Value {
    let groups = captures.iter().skip(usize::from(captures.group_len() > 1));
    Value::array(groups.map(|span| span.map(|span| &text[span.range()]).into()))
}

/// Binds a function whose second argument is a pattern, which is compiled once if it is a constant.
pub(super) fn prepare(
    call: &Expr,
    flags_position: usize,
    body: fn(&Pattern, &[Value]) -> Outcome,
) -> Result<Bound, ValueError> {
    let needs_extent = call.ty != Type::Boolean;
    let flags = call.args.get(flags_position).map_or(Some(""), constant_text);
    if let Some((pattern, flags)) = constant_text(&call.args[1]).zip(flags) {
        let pattern = Pattern::new(pattern, flags, needs_extent)?;
        return Ok(Box::new(move |args| body(&pattern, args)));
    }

    Ok(Box::new(move |args| {
        let flags = args.get(flags_position).map_or("", string);
        body(&Pattern::new(string(&args[1]), flags, needs_extent)?, args)
    }))
}

pub(super) fn is_match(pattern: &Pattern, args: &[Value]) -> Outcome {
    Ok(pattern.first.is_match(string(&args[0])).into())
}

pub(super) fn groups(pattern: &Pattern, args: &[Value]) -> Outcome {
    let text = string(&args[0]);
    Ok(pattern.find(text, 0).map(|captures| groups_of(&captures, text)).into())
}

pub(super) fn all_groups(pattern: &Pattern, args: &[Value]) -> Outcome {
    let text = string(&args[0]);
    let matches = pattern.matches(text).take(if pattern.is_global { usize::MAX } else { 1 });
    bounded(matches.map(|(captures, _)| Ok(groups_of(&captures, text))))
}

/// An empty match splits neither at an end of the text nor directly after another match.
pub(super) fn split(pattern: &Pattern, args: &[Value]) -> Outcome {
    let text = string(&args[0]);
    let mut start = 0;
    let separators = pattern.matches(text).map(|(_, range)| Some(range)).chain([None]);
    bounded(separators.filter_map(|separator| {
        let Some(range) = separator else { return Some(Ok(text[start..].into())) };
        let splits = range.start < text.len() && range.end > start;
        splits.then(|| Ok(text[std::mem::replace(&mut start, range.end)..range.start].into()))
    }))
}

pub(super) fn replace(pattern: &Pattern, args: &[Value]) -> Outcome {
    let text = string(&args[0]);
    let mut result = String::new();
    let mut copied = 0;
    for (captures, range) in
        pattern.matches(text).take(if pattern.is_global { usize::MAX } else { 1 })
    {
        result += &text[copied..range.start];
        expand(string(&args[2]), text, &captures, &mut result)?;
        copied = range.end;
    }
    Ok((result + &text[copied..]).into())
}

/// Appends a replacement, in which `\1` to `\9` are groups and `\&` is the match.
fn expand(
    replacement: &str,
    text: &str,
    captures: &Captures,
    result: &mut String,
) -> Result<(), ValueError> {
    let mut letters = replacement.chars().peekable();
    while let Some(letter) = letters.next() {
        match letters.next_if(|next| letter == '\\' && matches!(next, '1'..='9' | '&' | '\\')) {
            None | Some('\\') => result.push(letter),
            Some(group) => {
                let span = captures.get_group(group.to_digit(10).unwrap_or(0) as usize);
                result.extend(span.map(|span| &text[span.range()]));
            }
        }
        check_size(result.len())?;
    }
    Ok(())
}

/// The regular expression for a pattern of SIMILAR TO.
pub(crate) fn of_similar(pattern: &str) -> String {
    let mut result = String::new();
    let mut bracket_depth = 0;
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        bracket_depth += i32::from(letter == '[') - i32::from(letter == ']' && bracket_depth > 0);
        match letter {
            '\\' => result.extend(letters.next().into_iter().flat_map(|next| [letter, next])),
            _ if bracket_depth > 0 => result.push(letter),
            '%' => result += ".*",
            '_' => result.push('.'),
            '.' | '^' | '$' => result.extend(['\\', letter]),
            _ => result.push(letter),
        }
    }
    format!("^(?:{result})$")
}
