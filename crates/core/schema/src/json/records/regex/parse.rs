//! Compiles a regex pattern to matcher instructions. As in browsers, a `{` or `]` that starts no
//! construct is a literal. Java's `(?i)` is accepted at the start, and its `\A`, `\z`, `\Z` and
//! POSIX classes anywhere.

use std::collections::BTreeMap;

use super::class::Class;
use super::{Instruction, Regex};
use crate::limits::{Budget, Exhausted};

const MAX_NESTING: usize = 32;
/// The cost of looking up a Unicode property, in work budget steps.
const STEPS_PER_PROPERTY: usize = 1000;

type Program = Vec<Instruction>;

enum Refusal {
    Invalid(&'static str),
    Exhausted,
}

impl From<&'static str> for Refusal {
    fn from(problem: &'static str) -> Self {
        Self::Invalid(problem)
    }
}

impl From<Exhausted> for Refusal {
    fn from(_: Exhausted) -> Self {
        Self::Exhausted
    }
}

pub fn parse(pattern: &str, budget: &mut Budget) -> Result<Result<Regex, &'static str>, Exhausted> {
    let mut parser = Parser {
        rest: pattern,
        classes: Vec::new(),
        groups: Vec::new(),
        names: BTreeMap::new(),
        slots: 0,
        ignores_case: false,
        budget,
    };
    parser.ignores_case = parser.eat("(?i)");
    match parser.alternatives(0, false) {
        Ok(_) if !parser.rest.is_empty() => Ok(Err("a ')' has no '('")),
        Ok(mut program) => {
            program.push(Instruction::Match);
            Ok(Ok(Regex {
                pattern: pattern.to_owned(),
                has_backreference: program
                    .iter()
                    .any(|it| matches!(it, Instruction::Backreference(_))),
                program,
                classes: parser.classes,
                slots: parser.slots,
            }))
        }
        Err(Refusal::Invalid(problem)) => Ok(Err(problem)),
        Err(Refusal::Exhausted) => Err(Exhausted),
    }
}

struct Parser<'a> {
    rest: &'a str,
    classes: Vec<Class>,
    /// For each capturing group in order, the index of the slot that stores where its match starts.
    groups: Vec<usize>,
    names: BTreeMap<&'a str, usize>,
    slots: usize,
    ignores_case: bool,
    budget: &'a mut Budget,
}

impl<'a> Parser<'a> {
    fn eat(&mut self, expected: &str) -> bool {
        self.rest.strip_prefix(expected).map(|rest| self.rest = rest).is_some()
    }

    fn next(&mut self, if_none: &'static str) -> Result<char, Refusal> {
        let c = self.rest.chars().next().ok_or(if_none)?;
        self.rest = &self.rest[c.len_utf8()..];
        Ok(c)
    }

    fn until(&mut self, end: char) -> Result<&'a str, Refusal> {
        let (text, rest) = self.rest.split_once(end).ok_or("a name is not closed")?;
        self.rest = rest;
        Ok(text)
    }

    /// Parses a decimal number, saturating on overflow.
    fn number(&mut self) -> Option<usize> {
        let (digits, rest) =
            self.rest.split_at(self.rest.bytes().take_while(u8::is_ascii_digit).count());
        self.rest = rest;
        (!digits.is_empty()).then(|| digits.parse().unwrap_or(usize::MAX))
    }

    fn new_slots(&mut self, count: usize) -> usize {
        self.slots += count;
        self.slots - count
    }

    /// Compiles alternatives separated by `|`. In a lookbehind, which is matched from right to
    /// left, each sequence is reversed.
    fn alternatives(&mut self, depth: usize, is_backward: bool) -> Result<Program, Refusal> {
        let mut program = Program::new();
        let mut jumps = Vec::new();
        loop {
            let mut pieces = Vec::new();
            while !self.rest.is_empty() && !self.rest.starts_with(['|', ')']) {
                self.budget.spend(2)?;
                let atom = self.atom(depth, is_backward)?;
                pieces.push(self.quantified(atom)?);
            }
            if is_backward {
                pieces.reverse();
            }
            let sequence = pieces.concat();
            self.budget.spend(2 + sequence.len() / 8)?;
            if !self.eat("|") {
                program.extend(sequence);
                break;
            }
            program.push(Instruction::Split(1, sequence.len() as isize + 2));
            program.extend(sequence);
            jumps.push(program.len());
            program.push(Instruction::Jump(0));
        }
        for at in jumps {
            program[at] = Instruction::Jump((program.len() - at) as isize);
        }
        Ok(program)
    }

    fn atom(&mut self, depth: usize, is_backward: bool) -> Result<Program, Refusal> {
        let class = match self.next("it ends early")? {
            '^' => return Ok(vec![Instruction::Start]),
            '$' => return Ok(vec![Instruction::End]),
            '(' if depth == MAX_NESTING => return Err("its groups are nested too deeply".into()),
            '(' => return self.group(depth + 1, is_backward),
            '*' | '+' | '?' => return Err("a quantifier has nothing to repeat".into()),
            '.' => Class::dot(),
            '[' => self.bracketed()?,
            '\\' => match self.escaped_instruction()? {
                Some(instruction) => return Ok(vec![instruction]),
                None => self.escaped_class()?,
            },
            c => self.in_case(Class::of([(c, c)])),
        };
        self.budget.spend(class.ranges().len())?;
        self.classes.push(class);
        Ok(vec![Instruction::Run { class: self.classes.len() - 1, min: 1, max: 1 }])
    }

    fn in_case(&self, class: Class) -> Class {
        if self.ignores_case { class.with_both_cases() } else { class }
    }

    fn group(&mut self, depth: usize, is_backward: bool) -> Result<Program, Refusal> {
        let look = ["?=", "?!", "?<=", "?<!"].into_iter().find(|opening| self.eat(opening));
        let program = if let Some(opening) = look {
            let (is_behind, is_negated) = (opening.contains('<'), opening.contains('!'));
            let body = self.alternatives(depth, is_behind)?;
            let look = Instruction::Look { is_behind, is_negated, length: body.len() as isize + 2 };
            [&[look], body.as_slice(), &[Instruction::Match]].concat()
        } else if self.eat("?:") {
            self.alternatives(depth, is_backward)?
        } else {
            let slot = self.new_slots(2);
            self.groups.push(slot);
            if self.eat("?<") || self.eat("?P<") {
                let name = self.until('>')?;
                self.names.insert(name, slot);
            } else if self.eat("?") {
                return Err("ECMA-262 has no such group or flag".into());
            }
            let (first, last) = if is_backward { (slot + 1, slot) } else { (slot, slot + 1) };
            [
                &[Instruction::Save(first)],
                self.alternatives(depth, is_backward)?.as_slice(),
                &[Instruction::Save(last)],
            ]
            .concat()
        };
        if self.eat(")") { Ok(program) } else { Err("a '(' is not closed".into()) }
    }

    /// Parses a repetition count: `{2}`, `{2,}` or `{2,5}`.
    fn counts(&mut self) -> Option<(usize, usize)> {
        let min = self.eat("{").then(|| self.number())??;
        let max = if self.eat(",") { self.number().unwrap_or(usize::MAX) } else { min };
        self.eat("}").then_some((min, max))
    }

    fn quantified(&mut self, atom: Program) -> Result<Program, Refusal> {
        let before = self.rest;
        let symbols = [("*", (0, usize::MAX)), ("+", (1, usize::MAX)), ("?", (0, 1))];
        let symbol =
            symbols.into_iter().find(|(symbol, _)| self.eat(symbol)).map(|(_, counts)| counts);
        let Some((min, max)) = symbol.or_else(|| self.counts()) else {
            self.rest = before;
            return Ok(atom);
        };
        let is_greedy = !self.eat("?");
        match atom[..] {
            _ if min > max => Err("the numbers of a quantifier are out of order".into()),
            [Instruction::Run { class, min: 1, max: 1 }] if is_greedy => {
                Ok(vec![Instruction::Run { class, min, max }])
            }
            _ => self.repeat(&atom, min, max, is_greedy),
        }
    }

    /// Compiles a repetition: `min` copies of the repeated atom, followed by a loop or by the
    /// optional copies.
    fn repeat(
        &mut self,
        atom: &[Instruction],
        min: usize,
        max: usize,
        is_greedy: bool,
    ) -> Result<Program, Refusal> {
        let optional = if max == usize::MAX { 1 } else { max - min };
        self.budget.spend(min.saturating_add(optional).saturating_mul(atom.len() + 4))?;

        let split = |skip: usize| {
            if is_greedy {
                Instruction::Split(1, skip as isize)
            } else {
                Instruction::Split(skip as isize, 1)
            }
        };
        let slot = self.new_slots(1);
        let body = [&[Instruction::Save(slot)], atom, &[Instruction::Progress(slot)]].concat();

        let mut program = atom.repeat(min);
        if max == usize::MAX {
            program.push(split(body.len() + 2));
            program.extend(&body);
            program.push(Instruction::Jump(-1 - body.len() as isize));
        } else {
            for remaining in (1..=optional).rev() {
                program.push(split(remaining * (body.len() + 1)));
                program.extend(&body);
            }
        }

        Ok(program)
    }

    /// Parses a boundary assertion such as `\b`, or a backreference, after its backslash.
    fn escaped_instruction(&mut self) -> Result<Option<Instruction>, Refusal> {
        let boundaries = [
            ("b", Instruction::WordBoundary(true)),
            ("B", Instruction::WordBoundary(false)),
            ("A", Instruction::Start),
            ("z", Instruction::End),
            ("Z", Instruction::EndOfLastLine),
        ];
        if let Some((_, boundary)) = boundaries.into_iter().find(|(letter, _)| self.eat(letter)) {
            return Ok(Some(boundary));
        }
        let slot = if self.eat("k<") {
            let name = self.until('>')?;
            self.names.get(name)
        } else if self.rest.starts_with(|c| ('1'..='9').contains(&c)) {
            self.number().and_then(|number| self.groups.get(number - 1))
        } else {
            return Ok(None);
        };
        Ok(Some(Instruction::Backreference(
            *slot.ok_or("a backreference names no group before it")?,
        )))
    }

    /// Parses an escaped character class or single character after its backslash.
    fn escaped_class(&mut self) -> Result<Class, Refusal> {
        let letter = self.next("it ends with a backslash")?;
        let c = match letter {
            'p' | 'P' if self.eat("{") => {
                self.budget.spend(STEPS_PER_PROPERTY)?;
                let class =
                    Class::of_property(self.until('}')?).ok_or("a Unicode property is unknown")?;
                return Ok(class.negated_if(letter == 'P'));
            }
            '0' => '\0',
            'b' => '\x08',
            't' => '\t',
            'n' => '\n',
            'v' => '\x0b',
            'f' => '\x0c',
            'r' => '\r',
            'c' => char::from(self.next("it ends early")? as u8 % 32),
            'x' | 'u' => self.code_point(letter).ok_or("a character code is invalid")?,
            _ if letter.is_ascii_alphanumeric() => {
                return Ok(Class::of_escape(letter).ok_or("an escape is unknown")?);
            }
            _ => letter,
        };
        Ok(Class::of([(c, c)]))
    }

    fn hexadecimal(&mut self, length: usize) -> Option<u32> {
        let (digits, rest) = self.rest.split_at_checked(length)?;
        self.rest = rest;
        u32::from_str_radix(digits, 16).ok()
    }

    fn code_point(&mut self, letter: char) -> Option<char> {
        let code = if self.eat("{") {
            u32::from_str_radix(self.until('}').ok()?, 16).ok()?
        } else {
            self.hexadecimal(if letter == 'x' { 2 } else { 4 })?
        };
        if (0xd800..0xdc00).contains(&code) && self.eat("\\u") {
            return char::decode_utf16([code as u16, self.hexadecimal(4)? as u16]).next()?.ok();
        }
        char::from_u32(code)
    }

    fn bracketed(&mut self) -> Result<Class, Refusal> {
        let is_negated = self.eat("^");
        let mut ranges = Vec::new();
        let single = |class: &Class| {
            class
                .ranges()
                .next()
                .filter(|(a, b)| a == b && class.ranges().len() == 1)
                .map(|(c, _)| c)
        };
        while !self.eat("]") {
            let member = self.member()?;
            if let Some(first) =
                single(&member).filter(|_| !self.rest.starts_with("-]") && self.eat("-"))
            {
                let end = self.member()?;
                match single(&end) {
                    Some(last) if last < first => return Err("a range is out of order".into()),
                    Some(last) => ranges.push((first, last)),
                    None => ranges.extend(end.ranges().chain([('-', '-')])),
                }
            }
            ranges.extend(member.ranges());
        }
        Ok(self.in_case(Class::of(ranges)).negated_if(is_negated))
    }

    fn member(&mut self) -> Result<Class, Refusal> {
        let class = match self.next("a '[' is not closed")? {
            '\\' => self.escaped_class()?,
            c => Class::of([(c, c)]),
        };
        self.budget.spend(class.ranges().len())?;
        Ok(class)
    }
}
