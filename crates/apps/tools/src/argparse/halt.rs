//! Help requests and usage errors, which stop a tool before it runs (`handleError`).

use super::Parser;
use super::help::{help_page, usage};
use super::width::format_width;
use super::wrap::wrap;
use crate::console::Console;

/// The reason why parsing stopped. It determines whether options or commands are suggested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Help was requested.
    Help,
    /// Parsing stopped because of an option that only prints a message.
    Shown,
    UnknownOption(String),
    UnknownCommand(String),
    /// Any other usage error.
    Other,
}

/// A help request or usage error.
#[derive(Debug)]
pub struct Halt<'a> {
    chain: Vec<&'a Parser>,
    reason: Reason,
    message: String,
}

/// Names at this edit distance or more are not suggested.
pub(crate) const TOO_FAR: usize = 7;

impl<'a> Halt<'a> {
    pub(super) fn new(chain: &[&'a Parser], reason: Reason, message: impl Into<String>) -> Self {
        Self { chain: chain.to_vec(), reason, message: message.into() }
    }

    /// Shows the help page although `--help` was not given.
    pub fn help(parser: &'a Parser) -> Self {
        Self::new(&[parser], Reason::Help, "Help Screen")
    }

    /// A usage error that the tool itself detected.
    pub fn refused(parser: &'a Parser, message: impl Into<String>) -> Self {
        Self::new(&[parser], Reason::Other, message)
    }

    /// Whether help was requested.
    pub fn is_help(&self) -> bool {
        self.reason == Reason::Help
    }

    /// The error message.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Prints the help page or an option's message to standard output, or the usage and error to
    /// standard error. Returns the exit code: 1 for an error, otherwise 0.
    pub fn show(&self, console: &mut Console) -> i32 {
        if self.reason == Reason::Shown {
            console.line(&self.message);
            return 0;
        }
        let page = self.page(format_width());
        if self.is_help() {
            console.text(page);
            return 0;
        }
        console.error_text(page);
        1
    }

    /// The text to print, wrapped at `width`.
    pub fn page(&self, width: usize) -> String {
        if self.is_help() {
            return help_page(&self.chain, width);
        }
        let mut page = usage(&self.chain, width);
        let Some(parser) = self.chain.last() else { return page };
        page.push_str(&wrap(
            &format!("{}: error: {}\n", parser.program, self.message),
            width,
            0,
            "",
        ));
        page.push_str(&self.proposals(parser));
        page
    }

    fn proposals(&self, parser: &Parser) -> String {
        let (typed, known): (&str, Vec<&str>) = match &self.reason {
            Reason::UnknownOption(word) if word.trim_start_matches('-').chars().count() >= 2 => {
                let flags = parser.options.iter().flat_map(|option| option.names.iter().copied());
                let long = flags.filter(|flag| flag.trim_start_matches('-').chars().count() > 1);
                (word.trim_start_matches('-'), long.collect())
            }
            Reason::UnknownCommand(word) => {
                (word, parser.commands.iter().map(|command| command.name).collect())
            }
            _ => return String::new(),
        };
        let mut found: Vec<(usize, &str)> = known
            .into_iter()
            .map(|name| {
                let body = name.trim_start_matches('-');
                (if body.starts_with(typed) { 0 } else { distance(typed, body) }, name)
            })
            .collect();
        found.sort_unstable();
        match found.first() {
            Some((nearest, _)) if *nearest < TOO_FAR => {
                let nearest = found.iter().take_while(|(cost, _)| cost == nearest);
                let lines: String = nearest.map(|(_, name)| format!("\t{name}\n")).collect();
                format!("\nDid you mean:\n{lines}")
            }
            _ => String::new(),
        }
    }
}

/// The weighted edit distance: a substitution costs 2, an insertion 1, a deletion 4 and a
/// transposition 0.
pub(crate) fn distance(from: &str, to: &str) -> usize {
    const OTHER: usize = 2;
    const MORE: usize = 1;
    const LESS: usize = 4;
    let (from, to): (Vec<char>, Vec<char>) = (from.chars().collect(), to.chars().collect());
    let mut before: Vec<usize> = vec![0; to.len() + 1];
    let mut last: Vec<usize> = (0..=to.len()).collect();
    for i in 1..=from.len() {
        let mut row = vec![i; to.len() + 1];
        for j in 1..=to.len() {
            let same = from[i - 1] == to[j - 1];
            let mut cost = last[j - 1] + if same { 0 } else { OTHER };
            if i >= 2 && j >= 2 && !same && from[i - 2] == to[j - 1] && from[i - 1] == to[j - 2] {
                cost = cost.min(before[j - 2]);
            }
            row[j] = cost.min(last[j] + LESS).min(row[j - 1] + MORE);
        }
        before = last;
        last = row;
    }
    last[to.len()]
}

#[cfg(test)]
mod tests {
    use super::distance;

    #[test]
    fn edit_distance_is_weighted() {
        let cases = [
            ("a", "a", 0),
            ("ab", "ba", 0),
            ("ab", "axb", 1),
            ("axb", "ab", 3),
            ("ax", "ay", 2),
            ("x", "", 1),
        ];
        for (from, to, cost) in cases {
            assert_eq!(distance(from, to), cost, "{from} {to}");
        }
    }
}
