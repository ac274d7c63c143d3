//! Parses the SQL/JSON path language.

use std::cmp::Ordering;

use crate::cast::parse_decimal;
use crate::error::ValueError;
use crate::expr::postgres::json_tree::Json;
use crate::expr::postgres::regexp::Pattern;
use crate::expr::postgres::unsupported;

/// The most operands and steps of a path. Its evaluation recurses for each.
const MAX_PARTS: usize = 64;
/// The level that `last` means in `.**{…}`.
pub(super) const LAST_LEVEL: u32 = u32::MAX;

pub(super) struct Path {
    pub is_lax: bool,
    pub root: Node,
}

pub(super) struct Node {
    pub start: Start,
    pub steps: Vec<Step>,
}

pub(super) enum Start {
    Root,
    Current,
    Last,
    Variable(String),
    Constant(Json),
    /// `+` or `-` before each of some numbers.
    Sign(char, Box<Node>),
    Arithmetic(char, Box<[Node; 2]>),
    Predicate(Box<Predicate>),
}

pub(super) enum Step {
    Member(String),
    AllMembers,
    AllElements,
    /// Indexes, each with the end of its range if it has one.
    Elements(Vec<(Node, Option<Node>)>),
    /// The first and the last level of `.**`.
    Descendants(u32, u32),
    Filter(Predicate),
    Method(Method),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Method {
    Type,
    Size,
    Double,
    Abs,
    Floor,
    Ceiling,
}

/// Whether a comparison holds for operands in this order.
type Test = fn(Ordering) -> bool;

pub(super) enum Predicate {
    /// AND, which `false` decides, or OR, which `true` decides.
    Junction(bool, Box<[Predicate; 2]>),
    Not(Box<Predicate>),
    IsUnknown(Box<Predicate>),
    Exists(Node),
    Comparison(Test, [Node; 2]),
    StartsWith([Node; 2]),
    /// With whether the pattern would wrongly match a line break.
    LikeRegex(Node, Box<Pattern>, bool),
}

const COMPARISONS: [(&str, Test); 7] = [
    ("==", Ordering::is_eq),
    ("!=", Ordering::is_ne),
    ("<>", Ordering::is_ne),
    ("<=", Ordering::is_le),
    (">=", Ordering::is_ge),
    ("<", Ordering::is_lt),
    (">", Ordering::is_gt),
];

const METHODS: [(&str, Method); 6] = [
    ("type", Method::Type),
    ("size", Method::Size),
    ("double", Method::Double),
    ("abs", Method::Abs),
    ("floor", Method::Floor),
    ("ceiling", Method::Ceiling),
];

type Parsed<T> = Result<T, ValueError>;

impl From<Start> for Node {
    fn from(start: Start) -> Node {
        Node { start, steps: Vec::new() }
    }
}

impl From<Predicate> for Node {
    fn from(predicate: Predicate) -> Node {
        Start::Predicate(Box::new(predicate)).into()
    }
}

impl Path {
    pub fn parse(text: &str) -> Parsed<Path> {
        let mut parser = Parser { rest: text, parts: 0, filters: 0, subscripts: 0 };
        let is_lax = parser.take_word("lax") || !parser.take_word("strict");
        let root = parser.junction(true)?;
        if parser.rest.trim_ascii().is_empty() { Ok(Path { is_lax, root }) } else { parser.fail() }
    }
}

struct Parser<'a> {
    rest: &'a str,
    parts: usize,
    /// The numbers of enclosing filters and subscripts, in which `@` and `last` have a meaning.
    filters: usize,
    subscripts: usize,
}

impl<'a> Parser<'a> {
    fn fail<T>(&self) -> Parsed<T> {
        Err(ValueError::mismatch(match self.rest.trim_ascii() {
            "" => "The JSON path ends too early.".to_owned(),
            rest => format!("The JSON path has a syntax error before \"{rest:.40}\"."),
        }))
    }

    fn count_part(&mut self) -> Parsed<()> {
        self.parts += 1;
        if self.parts > MAX_PARTS {
            return Err(ValueError::limit(format!("A JSON path can have {MAX_PARTS} parts.")));
        }
        Ok(())
    }

    fn take(&mut self, symbol: &str) -> bool {
        let rest = self.rest.trim_ascii_start().strip_prefix(symbol);
        rest.map(|rest| self.rest = rest).is_some()
    }

    fn expect(&mut self, symbol: &str) -> Parsed<()> {
        if self.take(symbol) { Ok(()) } else { self.fail() }
    }

    /// The next word, which may be empty, and the text after it.
    fn peek_word(&self) -> (&'a str, &'a str) {
        let ends =
            |it: char| it.is_ascii_whitespace() || "?%$.[]{}()|&!=<>@#,*:-+/\\\"".contains(it);
        let rest = self.rest.trim_ascii_start();
        rest.split_at(rest.find(ends).unwrap_or(rest.len()))
    }

    fn take_word(&mut self, keyword: &str) -> bool {
        let (word, rest) = self.peek_word();
        word.eq_ignore_ascii_case(keyword).then(|| self.rest = rest).is_some()
    }

    fn string(&mut self) -> Parsed<String> {
        let mut values = serde_json::Deserializer::from_str(self.rest).into_iter::<String>();
        let Some(Ok(text)) = values.next() else { return self.fail() };
        self.rest = &self.rest[values.byte_offset()..];
        Ok(text)
    }

    /// A key or the name of a variable, with or without quotes.
    fn name(&mut self) -> Parsed<String> {
        match self.peek_word() {
            ("", _) => self.string(),
            (word, rest) => {
                self.rest = rest;
                Ok(word.to_owned())
            }
        }
    }

    fn number(&mut self) -> Parsed<Json> {
        let text = self.rest.trim_ascii_start();
        let digits =
            |from: usize| from + text[from..].bytes().take_while(u8::is_ascii_digit).count();

        let mut end = digits(0);
        if text[end..].starts_with('.') {
            end = digits(end + 1);
        }
        if text[end..].starts_with(['e', 'E']) {
            end = digits(end + 1 + usize::from(text[end + 1..].starts_with(['+', '-'])));
        }

        let Some(number) = parse_decimal(&text[..end]) else { return self.fail() };
        self.rest = &text[end..];
        Ok(Json::Number(number.with_scale(number.fractional_digit_count().max(0))))
    }

    fn as_predicate(&self, node: Node) -> Parsed<Predicate> {
        match node {
            Node { start: Start::Predicate(it), steps } if steps.is_empty() => Ok(*it),
            _ => self.fail(),
        }
    }

    fn as_value(&self, node: Node) -> Parsed<Node> {
        let is_predicate = matches!(node.start, Start::Predicate(_)) && node.steps.is_empty();
        if is_predicate { self.fail() } else { Ok(node) }
    }

    /// Parses operands with `||` between them, or else with `&&`.
    fn junction(&mut self, is_or: bool) -> Parsed<Node> {
        let operand = |it: &mut Self| if is_or { it.junction(false) } else { it.comparison() };
        let mut left = operand(self)?;
        while self.take(if is_or { "||" } else { "&&" }) {
            let right = operand(self)?;
            let sides = [self.as_predicate(left)?, self.as_predicate(right)?];
            left = Predicate::Junction(is_or, Box::new(sides)).into();
        }
        Ok(left)
    }

    fn comparison(&mut self) -> Parsed<Node> {
        if self.take("!") {
            let negated = self.primary()?;
            return Ok(Predicate::Not(Box::new(self.as_predicate(negated)?)).into());
        }

        let left = self.arithmetic(true)?;
        let predicate = if let Some((_, test)) = COMPARISONS.into_iter().find(|it| self.take(it.0))
        {
            Predicate::Comparison(test, [self.as_value(left)?, self.value()?])
        } else if self.take_word("starts") && self.take_word("with") {
            let prefix = match self.take("$") {
                true => Start::Variable(self.name()?),
                false => Start::Constant(Json::String(self.string()?)),
            };
            Predicate::StartsWith([self.as_value(left)?, prefix.into()])
        } else if self.take_word("like_regex") {
            self.like_regex(self.as_value(left)?)?
        } else if self.take_word("is") && self.take_word("unknown") {
            Predicate::IsUnknown(Box::new(self.as_predicate(left)?))
        } else {
            return Ok(left);
        };
        Ok(predicate.into())
    }

    fn like_regex(&mut self, text: Node) -> Parsed<Predicate> {
        let pattern = self.string()?;
        let flags = if self.take_word("flag") { self.string()? } else { String::new() };
        if flags.contains(|flag| !matches!(flag, 'i' | 's')) {
            return Err(unsupported("flags", &flags));
        }

        let may_match_break = [".", "[^"].iter().any(|part| pattern.contains(part));
        let compiled = Pattern::new(&pattern, &flags.replace('s', ""), false)?;
        Ok(Predicate::LikeRegex(text, Box::new(compiled), may_match_break && !flags.contains('s')))
    }

    fn value(&mut self) -> Parsed<Node> {
        self.arithmetic(true).and_then(|node| self.as_value(node))
    }

    /// Parses a sum, or else a product.
    fn arithmetic(&mut self, is_sum: bool) -> Parsed<Node> {
        let operand = |it: &mut Self| if is_sum { it.arithmetic(false) } else { it.signed() };
        let mut left = operand(self)?;
        while let Some(operator) = self.take_any(if is_sum { "+-" } else { "*/%" }) {
            let right = operand(self)?;
            let sides = [self.as_value(left)?, self.as_value(right)?];
            left = Start::Arithmetic(operator, Box::new(sides)).into();
        }
        Ok(left)
    }

    fn take_any(&mut self, symbols: &str) -> Option<char> {
        symbols.chars().find(|symbol| self.take(symbol.encode_utf8(&mut [0; 4])))
    }

    fn signed(&mut self) -> Parsed<Node> {
        if let Some(sign) = self.take_any("+-") {
            self.count_part()?;
            let operand = self.signed()?;
            return Ok(Start::Sign(sign, Box::new(self.as_value(operand)?)).into());
        }

        let mut node = self.primary()?;
        while let Some(step) = self.step()? {
            self.count_part()?;
            node.steps.push(step);
        }
        Ok(node)
    }

    fn primary(&mut self) -> Parsed<Node> {
        self.count_part()?;
        let start = if self.take("(") {
            let inner = self.junction(true)?;
            return self.expect(")").map(|()| inner);
        } else if self.take_word("exists") {
            self.expect("(")?;
            let path = self.value()?;
            return self.expect(")").map(|()| Predicate::Exists(path).into());
        } else if self.take("$") {
            let is_named = |it: char| it == '"' || it == '_' || it.is_alphanumeric();
            if self.rest.starts_with(is_named) {
                Start::Variable(self.name()?)
            } else {
                Start::Root
            }
        } else if self.filters > 0 && self.take("@") {
            Start::Current
        } else if self.subscripts > 0 && self.take_word("last") {
            Start::Last
        } else {
            Start::Constant(match self.peek_word().0 {
                "null" if self.take("null") => Json::Null,
                word @ ("true" | "false") if self.take(word) => Json::Boolean(word == "true"),
                _ if self.rest.trim_ascii_start().starts_with('"') => Json::String(self.string()?),
                _ => self.number()?,
            })
        };
        Ok(start.into())
    }

    fn step(&mut self) -> Parsed<Option<Step>> {
        Ok(Some(match self.take_any(".[?") {
            None => return Ok(None),
            Some('?') => {
                self.expect("(")?;
                self.filters += 1;
                let condition = self.junction(true)?;
                self.filters -= 1;
                self.expect(")")?;
                Step::Filter(self.as_predicate(condition)?)
            }
            Some('[') => {
                let step = if self.take("*") { Step::AllElements } else { self.subscripts()? };
                self.expect("]").map(|()| step)?
            }
            _ if self.take("**") => self.levels()?,
            _ if self.take("*") => Step::AllMembers,
            _ => {
                let name = self.name()?;
                if !self.take("(") {
                    return Ok(Some(Step::Member(name)));
                }
                let method = METHODS.into_iter().find(|it| it.0.eq_ignore_ascii_case(&name));
                let (_, method) = method.ok_or_else(|| unsupported("JSON path method", &name))?;
                self.expect(")").map(|()| Step::Method(method))?
            }
        }))
    }

    fn subscripts(&mut self) -> Parsed<Step> {
        self.subscripts += 1;
        let mut ranges = Vec::new();
        while ranges.is_empty() || self.take(",") {
            ranges.push((self.value()?, self.take_word("to").then(|| self.value()).transpose()?));
        }
        self.subscripts -= 1;
        Ok(Step::Elements(ranges))
    }

    fn levels(&mut self) -> Parsed<Step> {
        if !self.take("{") {
            return Ok(Step::Descendants(0, LAST_LEVEL));
        }

        let level = |it: &mut Self| match it.take_word("last") {
            true => Ok(LAST_LEVEL),
            false => it.name()?.parse().or_else(|_| it.fail()),
        };
        let first = level(self)?;
        let last = if self.take_word("to") { level(self)? } else { first };
        self.expect("}").map(|()| Step::Descendants(first, last))
    }
}
