//! The built-in SQL functions that take a regular expression, such as REGEXP_EXTRACT.

use headwater_java::regex::{Ascii, translate_for_backtracking};
use headwater_java_regex::{Captures, LimitError, Regex};

use super::strings::bounded_array;
use super::{Compiled, check_size, integer_or, text};
use crate::builtins::Body::Prepared;
use crate::builtins::Function;
use crate::error::ValueError;
use crate::limits::MAX_ELEMENTS;
use crate::value::{Outcome, Value};

const MAX_PROGRAM_BYTES: usize = 1 << 20;

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("REGEXP_EXTRACT", &["(pattern STRING, text STRING) STRING", "(pattern STRING, text STRING, group INT) STRING"],
        "The first match or one of its groups, or NULL. Patterns have Java's syntax; look-around and backreferences have limits.",
        ("REGEXP_EXTRACT('(\\w+)@(\\w+)', 'to ann@example', 2)", "example"), Prepared(|call| Ok(Compiled::new(call, 0, compile)?.bind(extract)))),
    Function::new("REGEXP_EXTRACT_ALL", &["(pattern STRING, text STRING) ARRAY<STRING>", "(pattern STRING, text STRING, group INT) ARRAY<STRING>"],
        "All matches, or one group of each.",
        ("REGEXP_EXTRACT_ALL('\\d+', 'a1b22')", "[1, 22]"), Prepared(|call| Ok(Compiled::new(call, 0, compile)?.bind(extract_all)))),
    Function::new("REGEXP_REPLACE", &["(text STRING, pattern STRING, replacement STRING) STRING"],
        "Replaces the first match, or every match if a fourth argument is 'g'. The pattern has PostgreSQL's syntax, and \\1 in the replacement is a group.",
        ("REGEXP_REPLACE('a1b22', '(\\d+)', '\\1x', 'g')", "a1xb22x"), Prepared(|call| Ok(Compiled::new(call, 1, compile)?.bind(replace)))),
    Function::new("REGEXP_SPLIT_TO_ARRAY", &["(text STRING, pattern STRING) ARRAY<STRING>"], "The parts between the matches. The pattern has PostgreSQL's syntax.",
        ("REGEXP_SPLIT_TO_ARRAY('a, b;c', '[,;]\\s*')", "[a, b, c]"), Prepared(|call| Ok(Compiled::new(call, 1, compile)?.bind(split)))),
];

fn compile(pattern: &str) -> Result<Regex, ValueError> {
    let translated = translate_for_backtracking(pattern, Ascii::Classes);
    headwater_java_regex::compile(&translated, MAX_PROGRAM_BYTES).map_err(|error| {
        let reason = error.to_string();
        let message = format!(
            "The regular expression '{pattern}' is invalid: {}.",
            reason.trim_end_matches('.')
        );
        ValueError::argument(message).with_source(error)
    })
}

impl From<LimitError> for ValueError {
    fn from(error: LimitError) -> Self {
        ValueError::limit(error.to_string()).with_source(error)
    }
}

fn group(regex: &Regex, args: &[Value]) -> Option<usize> {
    usize::try_from(integer_or(args, 2, 0)).ok().filter(|group| *group < regex.group_count())
}

fn extract(regex: &Regex, args: &[Value]) -> Outcome {
    let Some(group) = group(regex, args) else { return Ok(Value::Null) };
    Ok(regex.captures(text(args, 1))?.and_then(|captures| captures.get(group)).into())
}

fn extract_all(regex: &Regex, args: &[Value]) -> Outcome {
    let Some(group) = group(regex, args) else { return Ok(Value::Null) };
    let groups =
        regex.captures_iter(text(args, 1))?.map(|captures| captures.map(|it| it.get(group)));
    bounded_array(groups.take(MAX_ELEMENTS + 1).collect::<Result<Vec<_>, _>>()?.into_iter())
}

fn replace(regex: &Regex, args: &[Value]) -> Outcome {
    let whole = text(args, 0);
    let mut result = String::new();
    let mut copied = 0;
    for captures in regex.captures_iter(whole)? {
        let captures = captures?;
        let found = captures.range();
        // Copy the text between matches, if any: with `\K` in a look-behind, a match can start
        // before the previous one ends.
        result += whole.get(copied..found.start).unwrap_or_default();
        expand(&captures, text(args, 2), &mut result)?;
        copied = found.end;
    }
    Ok((result + &whole[copied..]).into())
}

fn expand(
    captures: &Captures<'_>,
    replacement: &str,
    result: &mut String,
) -> Result<(), ValueError> {
    let invalid = || {
        ValueError::argument(format!(
            "The replacement '{replacement}' has a $ without a group, or ends with \\."
        ))
    };

    let mut letters = replacement.chars().peekable();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => result.push(letters.next().ok_or_else(invalid)?),
            '$' if letters.next_if_eq(&'{').is_some() => {
                let name: String = letters.by_ref().take_while(|letter| *letter != '}').collect();
                *result += captures.name(&name).unwrap_or_default();
            }
            '$' => {
                // After `$` in a replacement, take the longest run of digits that is the number of
                // a capture group.
                let mut group = None;
                while let Some(digit) = letters.peek().and_then(|letter| letter.to_digit(10))
                    && let longer = group.unwrap_or(0) * 10 + digit as usize
                    && longer < captures.group_count()
                {
                    group = Some(longer);
                    letters.next();
                }
                *result += captures.get(group.ok_or_else(invalid)?).unwrap_or_default();
            }
            _ => result.push(letter),
        }
        check_size(result.len())?;
    }

    Ok(())
}

/// Splits a string by a regex. A pattern that matches the empty string gives no empty parts at the
/// ends.
fn split(regex: &Regex, args: &[Value]) -> Outcome {
    let whole = text(args, 0);
    let regex = match regex {
        _ if whole.is_empty() => return Ok(Value::array([args[0].clone()])),
        Regex::Linear(regex) => regex,
        Regex::Backtracking(_) => return split_by_backtracking(regex, whole),
    };
    if !regex.is_match("") {
        return bounded_array(regex.split(whole));
    }
    let starts_empty = regex.find(whole).is_some_and(|first| first.end() == 0);
    let count = regex
        .split(whole)
        .enumerate()
        .filter(|(_, part)| !part.is_empty())
        .last()
        .map_or(0, |(index, _)| index + 1);
    bounded_array(regex.split(whole).take(count).skip(usize::from(starts_empty)))
}

/// Splits a string at the matches of a regex that needs the backtracking engine. As in Java, an
/// empty match at the start, such as that of a lookahead, gives no empty first part.
fn split_by_backtracking(regex: &Regex, whole: &str) -> Outcome {
    let mut parts = Vec::new();
    let mut start = 0;
    for captures in regex.captures_iter(whole)? {
        let found = captures?.range();
        parts.extend(whole.get(start..found.start).filter(|_| found.end > 0));
        start = found.end;
    }
    parts.push(&whole[start..]);
    if regex.captures("")?.is_some() {
        while parts.pop_if(|part| part.is_empty()).is_some() {}
    }
    bounded_array(parts.into_iter())
}
