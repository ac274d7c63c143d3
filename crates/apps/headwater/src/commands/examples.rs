//! The examples at the end of each command's `--help`.

use clap::Command;

/// One command line on each line. It is shown for the command that it runs, and the first one of a
/// subcommand also for its parent.
const EXAMPLES: &str = include_str!("examples.txt");

pub fn with_examples(root: Command) -> Command {
    root.mut_subcommands(|command| add_examples("headwater", command))
}

fn add_examples(parent: &str, command: Command) -> Command {
    let words = format!("{parent} {}", command.get_name());
    let mut shown_subcommands = Vec::new();
    let mut text = String::new();

    for line in EXAMPLES.lines() {
        let Some(rest) = invocation(line).strip_prefix(&words) else { continue };
        let mut rest = rest.split(' ');
        let subcommand = match (rest.next(), rest.next()) {
            (Some(""), next) => next.filter(|it| command.find_subcommand(it).is_some()),
            _ => continue,
        };

        if subcommand.is_none_or(|it| !shown_subcommands.contains(&it)) {
            shown_subcommands.extend(subcommand);
            text += &format!("\n  {line}");
        }
    }

    let header = *command.get_styles().get_header();
    let command = command.mut_subcommands(|it| add_examples(&words, it));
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
