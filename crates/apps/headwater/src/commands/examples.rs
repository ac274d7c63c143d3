//! The examples at the end of each command's `--help`.

use clap::Command;

/// One command line on each line. It is shown for the command that it runs, and the first one of a
/// subcommand also for its parent.
const EXAMPLES: &str = include_str!("examples.txt");

struct Example {
    line: &'static str,
    /// The words after the names of the commands that have matched so far.
    rest: &'static str,
}

impl Example {
    /// The same example without its next word, if that word is `name`.
    fn after(&self, name: &str) -> Option<Self> {
        let rest = self.rest.strip_prefix(name)?;
        let rest = if rest.is_empty() { rest } else { rest.strip_prefix(' ')? };
        Some(Self { line: self.line, rest })
    }
}

/// Every start of the program runs this, so a command searches only its parent's examples.
pub fn with_examples(root: Command) -> Command {
    let all = EXAMPLES.lines().map(|line| Example { line, rest: invocation(line) });
    let examples = Vec::from_iter(all.filter_map(|it| it.after("headwater")));
    root.mut_subcommands(|command| add_examples(&examples, command))
}

fn add_examples(of_parent: &[Example], command: Command) -> Command {
    let examples = Vec::from_iter(of_parent.iter().filter_map(|it| it.after(command.get_name())));
    let mut shown_subcommands = Vec::new();
    let mut text = String::new();

    for Example { line, rest } in &examples {
        let subcommand = rest.split(' ').next().filter(|it| command.find_subcommand(it).is_some());
        if subcommand.is_none_or(|it| !shown_subcommands.contains(&it)) {
            shown_subcommands.extend(subcommand);
            text += &format!("\n  {line}");
        }
    }

    let header = *command.get_styles().get_header();
    let command = command.mut_subcommands(|it| add_examples(&examples, it));
    if text.is_empty() {
        command
    } else {
        command.after_help(format!("{header}Examples:{header:#}{text}"))
    }
}

/// An example without the command that is piped into it.
fn invocation(line: &str) -> &str {
    line.split_once(" | ").map_or(line, |(_, rest)| rest)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::Cli;

    #[test]
    fn every_example_is_a_valid_command_line() {
        let mut definition = Cli::definition();
        for line in EXAMPLES.lines().filter(|it| !it.is_empty()) {
            let pieces = invocation(line).split('\'').enumerate();
            let words = pieces.flat_map(|(index, piece)| match index % 2 {
                0 => piece.split_whitespace().filter(|it| !it.starts_with(['<', '>'])).collect(),
                _ => vec![piece],
            });
            if let Err(error) = definition.try_get_matches_from_mut(words) {
                panic!("{line}: {error}");
            }
        }
    }

    #[test]
    fn every_command_has_an_example() {
        fn check(parent: &Command) {
            for command in parent.get_subcommands().filter(|it| !it.is_hide_set()) {
                assert!(
                    command.get_after_help().is_some(),
                    "add `{parent} {command}` to examples.txt"
                );
                check(command);
            }
        }
        check(&Cli::definition());
    }
}
