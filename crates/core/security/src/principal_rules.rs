//! Maps a certificate's distinguished name to a user by `ssl.principal.mapping.rules`
//! (`org.apache.kafka.common.security.ssl.SslPrincipalMapper`).
//!
//! Rules are separated by commas. Each is `RULE:PATTERN/REPLACEMENT/`, optionally followed by `L`
//! or `U` for lower or upper case, or `DEFAULT` for the whole name. The first rule whose pattern
//! matches the whole name applies.

use headwater_java::regex::{Ascii, translate};
use regex::{Captures, Regex};

/// The pattern with which Kafka matches one rule in the list.
const RULE: &str = r"(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?).*?|.*?";

#[derive(Clone, Debug)]
pub struct PrincipalRules(Vec<Rule>);

/// Why a rule is invalid.
#[derive(Debug, thiserror::Error)]
pub enum InvalidRule {
    #[error("Invalid rule: {rule}")]
    Syntax { rule: String },
    #[error("Invalid rule: `{rule}`, unmatched substring: `{rest}`")]
    TrailingText { rule: String, rest: String },
    #[error("a pattern cannot be used: {cause}")]
    Pattern { cause: regex::Error },
    #[error("Invalid rule: `{rule}`: {cause}")]
    Replacement { rule: String, cause: InvalidReplacement },
}

/// Why a rule's replacement is invalid.
#[derive(Debug, thiserror::Error)]
pub enum InvalidReplacement {
    #[error("character to be escaped is missing")]
    TrailingBackslash,
    #[error("Illegal group reference")]
    IllegalReference,
    #[error("No group with name {{{name}}}")]
    UnknownGroupName { name: String },
    #[error("No group {group}")]
    UnknownGroup { group: usize },
    #[error("there is no group {digits}")]
    GroupNumberTooLarge { digits: String },
}

#[derive(Clone, Debug)]
enum Rule {
    Default,
    Mapped {
        /// The pattern, anchored to match the whole name.
        whole: Regex,
        /// The rule's regular expression without anchors, used to find the parts of the name to
        /// replace.
        part: Regex,
        replacement: Vec<ReplacementPart>,
        case: Case,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ReplacementPart {
    Text(char),
    Group(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Case {
    Kept,
    Lower,
    Upper,
}

impl Case {
    /// The conversion that a rule's last letter selects.
    pub(crate) fn of(flag: Option<&str>) -> Self {
        match flag {
            Some("L") => Self::Lower,
            Some("U") => Self::Upper,
            _ => Self::Kept,
        }
    }

    pub(crate) fn apply(self, user: String) -> String {
        match self {
            Self::Kept => user,
            Self::Lower => user.to_lowercase(),
            Self::Upper => user.to_uppercase(),
        }
    }
}

/// The regular expressions that parse the syntax of principal mapping rules.
struct Notation {
    /// The regular expression that splits a list of principal mapping rules into individual rules.
    all: Regex,
    single: Regex,
}

impl Notation {
    fn new() -> Result<Self, InvalidRule> {
        let all = compile_regex(&format!(r"\s*({RULE})\s*(?:,\s*|$)"))?;
        Ok(Self { all, single: compile_regex(&format!("^(?:{RULE})"))? })
    }

    fn parse(&self, text: &str) -> Result<PrincipalRules, InvalidRule> {
        let Self { all, single } = self;

        let mut rules = Vec::new();
        for found in find_all_matches(all, text.trim()) {
            let rule = &found[1];
            let read = single
                .captures(rule)
                .ok_or_else(|| InvalidRule::Syntax { rule: rule.to_owned() })?;
            let rest = &rule[read[0].len()..];
            if !rest.is_empty() {
                return Err(InvalidRule::TrailingText {
                    rule: rule.to_owned(),
                    rest: rest.to_owned(),
                });
            }

            if read.get(1).is_some() {
                rules.push(Rule::Default);
            } else if let (Some(pattern), Some(replacement)) = (read.get(2), read.get(3)) {
                let case = Case::of(read.get(4).map(|it| it.as_str()));
                let whole = compile_regex(&format!(r"\A(?:{})\z", pattern.as_str()))?;
                let part = compile_regex(pattern.as_str())?;
                let replacement =
                    with_literal_references(replacement.as_str(), part.captures_len() - 1)
                        .and_then(|text| parse_replacement(&text, &part))
                        .map_err(|cause| InvalidRule::Replacement {
                            rule: rule.to_owned(),
                            cause,
                        })?;
                rules.push(Rule::Mapped { whole, part, replacement, case });
            }
        }

        Ok(PrincipalRules(rules))
    }
}

impl PrincipalRules {
    /// Parses a comma-separated list of rules.
    ///
    /// # Errors
    /// Names the invalid rule and the reason.
    pub fn parse(text: &str) -> Result<Self, InvalidRule> {
        Notation::new()?.parse(text)
    }

    /// The user for a distinguished name. `None` if no rule matches, in which case the client is
    /// rejected.
    #[must_use]
    pub fn user(&self, name: &str) -> Option<String> {
        self.0.iter().find_map(|rule| rule.apply(name))
    }
}

impl Rule {
    fn apply(&self, name: &str) -> Option<String> {
        let Self::Mapped { whole, part, replacement, case } = self else {
            return Some(name.to_owned());
        };
        whole.is_match(name).then(|| case.apply(replace(name, part, replacement, usize::MAX)))
    }
}

/// Replaces the first `max_matches` matches of a pattern.
pub(crate) fn replace(
    text: &str,
    pattern: &Regex,
    replacement: &[ReplacementPart],
    max_matches: usize,
) -> String {
    let mut replaced = String::new();
    let mut at = 0;

    for found in find_all_matches(pattern, text).into_iter().take(max_matches) {
        replaced.push_str(&text[at..found.get_match().start()]);
        at = found.get_match().end();
        for piece in replacement {
            match piece {
                ReplacementPart::Text(letter) => replaced.push(*letter),
                ReplacementPart::Group(group) => {
                    replaced.push_str(found.get(*group).map_or("", |it| it.as_str()));
                }
            }
        }
    }
    replaced + &text[at..]
}

pub(crate) fn compile_regex(pattern: &str) -> Result<Regex, InvalidRule> {
    Regex::new(&translate(pattern, Ascii::ClassesAndBoundaries))
        .map_err(|cause| InvalidRule::Pattern { cause })
}

/// All matches of a pattern. As with `Matcher.find`, an empty match may directly follow another
/// match.
fn find_all_matches<'a>(pattern: &Regex, text: &'a str) -> Vec<Captures<'a>> {
    let mut all = Vec::new();
    let mut from = 0;
    while let Some(next) = text.get(from..).and_then(|_| pattern.captures_at(text, from)) {
        let start = next.get_match().start();
        let end = next.get_match().end();
        let step = text[end..].chars().next().map_or(1, char::len_utf8);
        from = if start == end { end + step } else { end };
        all.push(next);
    }
    all
}

/// Parses a replacement into literals and group references (`Matcher.appendReplacement`).
pub(crate) fn parse_replacement(
    text: &[char],
    pattern: &Regex,
) -> Result<Vec<ReplacementPart>, InvalidReplacement> {
    let groups = pattern.captures_len() - 1;

    let mut pieces = Vec::new();
    let mut at = 0;
    let digit = |at: usize| text.get(at).and_then(|it| it.to_digit(10)).map(|digit| digit as usize);

    while let Some(next) = text.get(at) {
        at += 1;
        match next {
            '\\' => {
                pieces.push(ReplacementPart::Text(
                    *text.get(at).ok_or(InvalidReplacement::TrailingBackslash)?,
                ));
                at += 1;
            }
            '$' if text.get(at) == Some(&'{') => {
                let name: String = text[at + 1..].iter().take_while(|it| **it != '}').collect();
                let group = pattern.capture_names().position(|it| it == Some(&name));
                pieces.push(ReplacementPart::Group(
                    group.ok_or_else(|| InvalidReplacement::UnknownGroupName {
                        name: name.clone(),
                    })?,
                ));
                at += name.chars().count() + 2;
            }
            '$' => {
                let mut group = digit(at).ok_or(InvalidReplacement::IllegalReference)?;
                at += 1;
                while let Some(more) =
                    digit(at).map(|digit| group * 10 + digit).filter(|it| *it <= groups)
                {
                    (group, at) = (more, at + 1);
                }
                if group > groups {
                    return Err(InvalidReplacement::UnknownGroup { group });
                }
                pieces.push(ReplacementPart::Group(group));
            }
            other => pieces.push(ReplacementPart::Text(*other)),
        }
    }

    Ok(pieces)
}

/// Escapes the `$N` references in a principal mapping rule's replacement that name nonexistent
/// capture groups, unless the pattern has no groups. This reproduces a Kafka bug: each backslash is
/// inserted at an index into the original string, so a second such reference is escaped in the
/// wrong place.
fn with_literal_references(
    replacement: &str,
    groups: usize,
) -> Result<Vec<char>, InvalidReplacement> {
    let original: Vec<char> = replacement.chars().collect();
    let mut text = original.clone();
    let mut at = 0;
    while let Some(sign) = original.get(at..).and_then(|rest| rest.iter().position(|it| *it == '$'))
    {
        let sign = at + sign;
        let digits: String =
            original[sign + 1..].iter().take_while(|it| it.is_ascii_digit()).collect();
        at = sign + 1 + digits.len();
        if groups == 0 || digits.is_empty() || digits.starts_with('0') {
            continue;
        }
        let mut group: i32 =
            digits.parse().map_err(|_| InvalidReplacement::GroupNumberTooLarge { digits })?;
        while group as usize > groups && group >= 10 {
            group /= 10;
        }
        if group as usize > groups {
            text.insert(sign, '\\');
        }
    }
    Ok(text)
}

#[cfg(test)]
mod tests;
