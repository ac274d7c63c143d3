//! Decides whether the possessive quantifiers of a pattern need the backtracking engine.
//!
//! A possessive quantifier such as `\d++` never gives characters back. Most are written only for
//! speed: if nothing after the quantifier could use such a character, the greedy quantifier has the
//! same matches, and the search stays linear and free of limits.

use std::borrow::Cow;

use regex_syntax::ast::parse::Parser;
use regex_syntax::ast::{AssertionKind, Ast, Repetition, RepetitionKind};
use regex_syntax::hir::{Class, ClassUnicode, ClassUnicodeRange, HirKind};

/// An equivalent pattern without possessive quantifiers; `None` if one of them may change a match.
/// A pattern that the `regex` crate cannot parse is returned unchanged.
pub(crate) fn as_greedy(pattern: &str) -> Option<Cow<'_, str>> {
    let Ok(ast) = Parser::new().parse(pattern) else { return Some(pattern.into()) };
    let mut search = Search { pattern, signs: Vec::new(), has_flags: false };
    search.visit(&ast, Next::Nothing)?;
    if search.signs.is_empty() {
        return Some(pattern.into());
    }

    // A flag such as `i` changes what the compared classes match.
    let kept = pattern.char_indices().filter(|(at, _)| search.signs.binary_search(at).is_err());
    (!search.has_flags).then(|| kept.map(|(_, character)| character).collect())
}

/// What must match after a part of the pattern.
#[derive(Clone, Copy)]
enum Next<'a> {
    Nothing,
    Part(&'a Ast),
    Unknown,
}

struct Search<'a> {
    pattern: &'a str,
    /// The position of each `+` that makes a quantifier possessive, in ascending order.
    signs: Vec<usize>,
    has_flags: bool,
}

/// The quantifier that `repetition` makes possessive. The parser reads `a*+` as a repetition of
/// `a*`.
fn possessed(repetition: &Repetition) -> Option<&Repetition> {
    match &*repetition.ast {
        Ast::Repetition(inner) if repetition.op.kind == RepetitionKind::OneOrMore => Some(inner),
        _ => None,
    }
}

impl Search<'_> {
    /// Collects the possessive quantifiers; `None` at the first one that may change a match.
    fn visit(&mut self, ast: &Ast, next: Next<'_>) -> Option<()> {
        match ast {
            Ast::Flags(_) => self.has_flags = true,
            Ast::Group(group) => {
                self.has_flags |= group.flags().is_some_and(|flags| !flags.items.is_empty());
                self.visit(&group.ast, next)?;
            }
            Ast::Alternation(alternation) => {
                alternation.asts.iter().try_for_each(|branch| self.visit(branch, next))?;
            }
            Ast::Concat(concat) => {
                for (index, part) in concat.asts.iter().enumerate() {
                    self.visit(part, concat.asts.get(index + 1).map_or(next, Next::Part))?;
                }
            }
            Ast::Repetition(repetition) => match possessed(repetition) {
                Some(inner) if self.can_be_greedy(inner, next) => {
                    self.signs.push(repetition.op.span.start.offset);
                }
                Some(_) => return None,
                None => self.visit(&repetition.ast, Next::Unknown)?,
            },
            _ => {}
        }
        Some(())
    }

    fn can_be_greedy(&self, repetition: &Repetition, next: Next<'_>) -> bool {
        let Some(mut repeated) = self.characters(&repetition.ast) else { return false };
        match next {
            Next::Nothing => true,
            Next::Part(part) => self.first_characters(part).is_some_and(|first| {
                repeated.intersect(&first);
                repeated.ranges().is_empty()
            }),
            Next::Unknown => false,
        }
    }

    /// The characters that `ast` matches, if it always matches exactly one.
    fn characters(&self, ast: &Ast) -> Option<ClassUnicode> {
        match ast {
            Ast::Literal(literal) => {
                Some(ClassUnicode::new([ClassUnicodeRange::new(literal.c, literal.c)]))
            }
            Ast::Dot(_) | Ast::ClassUnicode(_) | Ast::ClassPerl(_) | Ast::ClassBracketed(_) => {
                let text = &self.pattern[ast.span().start.offset..ast.span().end.offset];
                match regex_syntax::parse(text).ok()?.into_kind() {
                    HirKind::Class(Class::Unicode(class)) => Some(class),
                    _ => None,
                }
            }
            _ => None,
        }
    }

    /// The characters before which `ast` can match; `None` if they are not known.
    fn first_characters(&self, ast: &Ast) -> Option<ClassUnicode> {
        match ast {
            Ast::Assertion(assertion) => {
                matches!(assertion.kind, AssertionKind::EndLine | AssertionKind::EndText)
                    .then(ClassUnicode::empty)
            }
            Ast::Group(group) => self.first_characters(&group.ast),
            Ast::Concat(concat) => self.first_characters(concat.asts.first()?),
            Ast::Repetition(repetition) if repetition.op.kind == RepetitionKind::OneOrMore => {
                self.first_characters(&repetition.ast)
            }
            _ => self.characters(ast),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Regex, compile, compile_backtracking};

    fn first_match<'a>(regex: &Regex, text: &'a str) -> Option<&'a str> {
        regex.captures(text).expect("within the limits").and_then(|found| found.get(0))
    }

    #[test]
    fn a_possessive_quantifier_gives_nothing_back() {
        for (pattern, text, expected) in [
            ("a++a", "aaa", None),
            ("a*+ab", "aab", None),
            ("a?+a", "a", None),
            ("a{1,2}+a", "aa", None),
            ("a{1,2}+a", "aaaa", Some("aaa")),
            (r#"".*+""#, r#""x""#, None),
            ("(?i)a++A", "aa", None),
            ("(a|ab)++c", "abc", None),
        ] {
            let regex = compile(pattern, 1 << 20).expect("the pattern is valid");
            assert_eq!(first_match(&regex, text), expected, "{pattern}");
        }
    }

    #[test]
    fn a_possessive_quantifier_that_changes_no_match_has_no_limits() {
        for pattern in [r"\d++", r#""[^"]*+""#, r"(\w++)@(\w++)$", "a{2}+b+"] {
            assert!(matches!(compile(pattern, 1 << 20), Ok(Regex::Linear(_))), "{pattern}");
        }
    }

    #[test]
    fn both_engines_agree_on_every_pair_of_parts() {
        let parts =
            ["a", "b", "a++", "a*+", "b?+", "[ab]{1,2}+", "a*", "(a++|b)", "(a*+b)+", "b+", "$"];
        let texts = ["", "a", "b", "aa", "ab", "ba", "aab", "abb", "abab", "bbaa", "aaab"];
        for pattern in parts.iter().flat_map(|first| parts.map(|second| [*first, second].concat()))
        {
            let chosen = compile(&pattern, 1 << 20).expect("the pattern is valid");
            let backtracking = compile_backtracking(&pattern).expect("the pattern is valid");
            for text in texts {
                assert_eq!(
                    first_match(&chosen, text),
                    first_match(&backtracking, text),
                    "{pattern} in {text}"
                );
            }
        }
    }
}
