//! Matches ECMA-262 regular expressions within a work [`Budget`]. It uses backtracking, which is
//! fastest for most patterns, and switches to a linear-time algorithm if that takes too long.
//!
//! The `regex` crate is not used because it lacks lookaround, which real schemas need, and cannot
//! interrupt a search, whose time is proportional to pattern size times text size, both
//! user-supplied. This engine charges every step to a work budget.

mod class;
mod linear;
mod parse;

use crate::limits::{Budget, Exhausted};
use class::Class;

/// The maximum size of the regex matcher's backtracking stack, which holds untried alternatives and
/// saved positions.
const MAX_PENDING: usize = 1 << 20;
/// The number of backtracking steps, per input byte and regex instruction, after which matching
/// switches to the linear-time matcher.
const BACKTRACKING_STEPS: usize = 4;

#[derive(Debug)]
pub struct Regex {
    pattern: String,
    program: Vec<Instruction>,
    classes: Vec<Class>,
    slots: usize,
    has_backreference: bool,
}

/// An instruction of a compiled regex. Jumps are relative, so that part of a program can be copied.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Instruction {
    /// Greedily matches `min` to `max` characters of a character class.
    Run {
        class: usize,
        min: usize,
        max: usize,
    },
    /// Tries the first jump target, and the second on backtracking.
    Split(isize, isize),
    Jump(isize),
    /// Saves the current text position in a slot.
    Save(usize),
    /// Fails if the text position still equals the one saved in this slot, which stops a repetition
    /// from looping on an empty match.
    Progress(usize),
    /// Matches a captured group again: the text between the positions in this slot and the next.
    Backreference(usize),
    Start,
    End,
    /// Java's `\Z`: the end, or before a line terminator at the end.
    EndOfLastLine,
    WordBoundary(bool),
    /// A lookahead or lookbehind. Its instructions follow, and a jump by `length` skips them.
    Look {
        is_behind: bool,
        is_negated: bool,
        length: isize,
    },
    Match,
}

impl Regex {
    /// Compiles a pattern. The inner error describes a syntax error.
    pub fn new(
        pattern: &str,
        budget: &mut Budget,
    ) -> Result<Result<Self, &'static str>, Exhausted> {
        parse::parse(pattern, budget)
    }

    pub fn pattern(&self) -> &str {
        &self.pattern
    }

    /// Whether the pattern matches anywhere in the text.
    pub fn is_match(&self, text: &str, budget: &mut Budget) -> Result<bool, Exhausted> {
        budget.spend(1 + self.slots / 8)?;
        if self.has_backreference {
            return self.matcher(text, budget).search();
        }
        let steps =
            (BACKTRACKING_STEPS * (text.len() + self.program.len())).min(budget.remaining());
        let mut attempt = Budget::new(steps);
        let outcome = self.matcher(text, &mut attempt).search();
        budget.spend(steps - attempt.remaining())?;
        outcome.or_else(|Exhausted| self.matcher(text, budget).search_linear())
    }

    fn matcher<'a>(&'a self, text: &'a str, budget: &'a mut Budget) -> Matcher<'a> {
        Matcher { regex: self, text, slots: vec![None; self.slots], pending: Vec::new(), budget }
    }
}

/// An entry of the backtracking stack, applied when the current match attempt fails.
enum Pending {
    /// Backtrack to the instruction `at`, trying each text position from `position` back to `last`.
    Retry {
        at: usize,
        position: usize,
        last: usize,
    },
    Restore {
        slot: usize,
        position: Option<usize>,
    },
}

struct Matcher<'a> {
    regex: &'a Regex,
    text: &'a str,
    slots: Vec<Option<usize>>,
    pending: Vec<Pending>,
    budget: &'a mut Budget,
}

impl Matcher<'_> {
    fn search(&mut self) -> Result<bool, Exhausted> {
        let text = self.text;
        let last_start = if self.regex.program[0] == Instruction::Start { 0 } else { text.len() };
        for start in (0..=last_start).filter(|start| text.is_char_boundary(*start)) {
            if self.run(0, start, false)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Reads one character forward or backward from `position`, and returns it with the new
    /// position.
    fn step(&self, position: usize, is_backward: bool) -> Option<(char, usize)> {
        if is_backward {
            self.text[..position].chars().next_back().map(|c| (c, position - c.len_utf8()))
        } else {
            self.text[position..].chars().next().map(|c| (c, position + c.len_utf8()))
        }
    }

    /// Executes the compiled regular expression from instruction `at`, and returns whether it
    /// matches at `position`. It recurses only for lookaround, whose nesting the parser limits.
    fn run(
        &mut self,
        mut at: usize,
        mut position: usize,
        is_backward: bool,
    ) -> Result<bool, Exhausted> {
        let floor = self.pending.len();
        while self.regex.program[at] != Instruction::Match {
            self.budget.spend(1)?;
            if self.pending.len() > MAX_PENDING {
                return Err(Exhausted);
            }
            match self
                .execute(at, position, is_backward)?
                .or_else(|| self.backtrack(floor, is_backward))
            {
                Some(next) => (at, position) = next,
                None => return Ok(false),
            }
        }
        // A lookaround is atomic, so drop its backtracking points. Keep the entries that restore
        // its captures in case the enclosing match fails.
        self.budget.spend((self.pending.len() - floor) / 8)?;
        self.pending.extract_if(floor.., |it| matches!(it, Pending::Retry { .. })).for_each(drop);
        Ok(true)
    }

    fn backtrack(&mut self, floor: usize, is_backward: bool) -> Option<(usize, usize)> {
        while self.pending.len() > floor {
            match self.pending.pop()? {
                Pending::Restore { slot, position } => self.slots[slot] = position,
                Pending::Retry { at, position, last } => {
                    self.retry_shorter(at, position, last, is_backward);
                    return Some((at, position));
                }
            }
        }
        None
    }

    /// Adds a backtracking point that retries a greedy repetition, which now ends at `position`,
    /// with one character fewer. Does nothing if `position` equals `last`, the end of the shortest
    /// allowed match.
    fn retry_shorter(&mut self, at: usize, position: usize, last: usize, is_backward: bool) {
        if let Some((_, position)) = self.step(position, !is_backward).filter(|_| position != last)
        {
            self.pending.push(Pending::Retry { at, position, last });
        }
    }

    /// Executes one regex instruction. Returns the next instruction and text position, or `None` if
    /// it does not match.
    fn execute(
        &mut self,
        at: usize,
        position: usize,
        is_backward: bool,
    ) -> Result<Option<(usize, usize)>, Exhausted> {
        let only_if = |holds: bool| holds.then_some((at + 1, position));
        let jump = |offset: isize| (at.wrapping_add_signed(offset), position);

        Ok(match self.regex.program[at] {
            Instruction::Run { class, min, max } => self
                .characters(at + 1, position, (class, min, max), is_backward)?
                .map(|end| (at + 1, end)),
            Instruction::Split(first, second) => {
                self.pending.push(Pending::Retry { at: jump(second).0, position, last: position });
                Some(jump(first))
            }
            Instruction::Jump(offset) => Some(jump(offset)),
            Instruction::Save(slot) => {
                self.pending
                    .push(Pending::Restore { slot, position: self.slots[slot].replace(position) });
                only_if(true)
            }
            Instruction::Progress(slot) => only_if(self.slots[slot] != Some(position)),
            Instruction::Backreference(slot) => {
                let range = self.slots[slot].zip(self.slots[slot + 1]);
                let captured =
                    range.and_then(|(start, end)| self.text.get(start..end)).unwrap_or_default();
                self.budget.spend(captured.len() / 32)?;
                if is_backward {
                    self.text[..position]
                        .ends_with(captured)
                        .then(|| (at + 1, position - captured.len()))
                } else {
                    self.text[position..]
                        .starts_with(captured)
                        .then(|| (at + 1, position + captured.len()))
                }
            }
            Instruction::Start => only_if(position == 0),
            Instruction::End => only_if(position == self.text.len()),
            Instruction::EndOfLastLine => {
                only_if(matches!(&self.text[position..], "" | "\n" | "\r" | "\r\n"))
            }
            Instruction::WordBoundary(is_wanted) => {
                let is_word = |is_backward| {
                    self.step(position, is_backward)
                        .is_some_and(|(c, _)| c.is_ascii_alphanumeric() || c == '_')
                };
                only_if((is_word(true) != is_word(false)) == is_wanted)
            }
            Instruction::Look { is_behind, is_negated, length } => {
                (self.run(at + 1, position, is_behind)? != is_negated).then(|| jump(length))
            }
            Instruction::Match => None,
        })
    }

    /// Matches a repeated character class, and returns the end position.
    fn characters(
        &mut self,
        next: usize,
        mut position: usize,
        (class, min, max): (usize, usize, usize),
        is_backward: bool,
    ) -> Result<Option<usize>, Exhausted> {
        let class = &self.regex.classes[class];
        let mut count = 0;
        let mut shortest = position;
        while count < max
            && let Some((_, beyond)) =
                self.step(position, is_backward).filter(|(c, _)| class.contains(*c))
        {
            (count, position) = (count + 1, beyond);
            shortest = if count <= min { position } else { shortest };
        }
        self.budget.spend(count / 2)?;
        if count < min {
            return Ok(None);
        }
        self.retry_shorter(next, position, shortest, is_backward);
        Ok(Some(position))
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn is_match(pattern: &str, text: &str) -> Result<bool, Exhausted> {
        let budget = &mut Budget::new(1_000_000);
        let regex = Regex::new(pattern, budget)?.expect(pattern);
        let found = regex.is_match(text, budget)?;
        assert!(
            regex.has_backreference || regex.matcher(text, budget).search_linear()? == found,
            "{pattern} on {text:?}"
        );
        Ok(found)
    }

    #[test]
    fn lookaround_backreferences_and_escapes_work() {
        for (pattern, matching, other) in [
            (r"^(?!\s*$).+", " a", " \t"),
            (r"^(?=.*\d)(?=.*[a-z]).{4,}$", "ab1c", "abcd"),
            (r"(?<=^a+é)b", "aaéb", "caéb"),
            (r"(?<!\.)$", "a.b", "a."),
            (r"^(['x])(?<n>a*)\1\k<n>$", "xaaxaa", "xaaxa"),
            (r"^\p{Lu}\P{L}[\d-]\u00e9\u{1F600}\ud83d\ude00\x41\cJ$", "É1-é😀😀A\n", "é1-é😀😀A\n"),
            (r"^[^]a{,2}}]\/[\b]$", "\na{,2}}]/\x08", "\naa}]/\x08"),
            (r"(?i)^[^a-c]x$", "dX", "BX"),
            (r"\A\p{Alnum}+\p{Punct}\P{XDigit}\z", "a1$g", "é1$g"),
            (r"a\Z", "a\n", "a\n\n"),
            (r"^\w$", "a", "é"),
            (r"^a$", "a", "a\n"),
        ] {
            assert_eq!(
                (is_match(pattern, matching), is_match(pattern, other)),
                (Ok(true), Ok(false)),
                "{pattern}"
            );
        }
    }

    #[test]
    fn work_is_bounded() {
        assert_eq!(is_match("^(a+)+$", &format!("{}b", "a".repeat(64))), Ok(false));
        assert_eq!(is_match(r"^(a+)+\1$", &format!("{}b", "a".repeat(64))), Err(Exhausted));
        assert_eq!(is_match("(((ab){1000}){1000}){1000}", ""), Err(Exhausted));
        assert_eq!(is_match("(?:){999999999999}", ""), Err(Exhausted));
        assert_eq!(is_match("^.{1,65535}$", &"é".repeat(65535)), Ok(true));
        for invalid in [
            "(",
            ")",
            "[a",
            "a**",
            "a{2,1}",
            "[b-a]",
            r"\1",
            r"\p{Nope}",
            r"\Q",
            "(?>a)",
            &"(".repeat(9999),
        ] {
            assert!(
                matches!(Regex::new(invalid, &mut Budget::new(1 << 20)), Ok(Err(_))),
                "{invalid}"
            );
        }
    }

    #[test]
    fn any_sequence_of_tokens_is_refused_or_runs() {
        let tokens: Vec<&str> = r"( ) ) (?: (?= (?<! (?<n> (?i) [ [^ ] - { } {2} {0,} , * + ? | ^ $ . a é 1 \ \1 \k<n> \u \x \c \p{ \b L"
            .split(' ')
            .collect();
        let mut compiled = 0;
        for seed in 0..seeds(200).end.max(50) {
            let mut random = Random::new(seed);
            for _ in 0..10 {
                let pattern: String = (0..random.below(8)).map(|_| *random.pick(&tokens)).collect();
                if let Ok(Ok(regex)) = Regex::new(&pattern, &mut Budget::new(100_000)) {
                    assert!(
                        regex.is_match("aé1 é", &mut Budget::new(100_000)).is_ok(),
                        "seed {seed}: {pattern}"
                    );
                    compiled += 1;
                }
            }
        }
        assert!(compiled >= 100, "only {compiled} patterns compiled");
    }

    fn random_pattern(random: &mut Random, depth: usize) -> String {
        let piece = |random: &mut Random| match random.below(if depth == 0 { 5 } else { 8 }) {
            0 => (*random.pick(&["^", "$", r"\b"])).to_owned(),
            choice => {
                let atom = match choice {
                    ..5 => (*random.pick(&["a", "b", "é", ".", "[^a]", r"[\d-]", r"\w", r"\S"]))
                        .to_owned(),
                    5 => format!("({})", random_pattern(random, depth - 1)),
                    _ => format!(
                        "(?:{}|{})",
                        random_pattern(random, depth - 1),
                        random_pattern(random, depth - 1)
                    ),
                };
                atom + *random.pick(&[
                    "", "", "", "*", "+", "?", "*?", "+?", "{2}", "{1,2}", "{2,}", "{0,2}?",
                ])
            }
        };
        (0..random.below(4)).map(|_| piece(random)).collect()
    }

    #[test]
    fn random_patterns_match_as_with_the_regex_crate() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let pattern = random_pattern(&mut random, 2);
            let pattern = if random.one_in(2) { format!("^{pattern}$") } else { pattern };
            let reference = crate::json::pattern::compile(&pattern).expect("it has no lookaround");
            for _ in 0..20 {
                let text: String = (0..random.below(6))
                    .map(|_| *random.pick(&['a', 'b', 'é', '1', ' ']))
                    .collect();
                let found = is_match(&pattern, &text);
                assert!(
                    found == Ok(reference.is_match(&text)),
                    "seed {seed}: {pattern} on {text:?}"
                );
            }
        }
    }
}
