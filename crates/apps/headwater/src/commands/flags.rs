//! Defines synonyms for command-line flags, so that every command accepts the same names for the
//! same flag.
//!
//! A command declares a flag under one of its names, and [`with_synonyms`] adds the others. The
//! tests check that for the whole command tree, and that every short command takes `--format json`.

use clap::{Arg, Command};

/// The long and short names of one flag.
struct Synonyms {
    long: &'static [&'static str],
    short: &'static [char],
}

const SYNONYMS: &[Synonyms] = &[
    Synonyms { long: &["server", "bootstrap-server"], short: &['s', 'b'] },
    Synonyms { long: &["registry", "schema-registry-url"], short: &[] },
    Synonyms { long: &["listen", "port"], short: &[] },
    Synonyms { long: &["interval-s", "interval"], short: &[] },
    Synonyms { long: &["timeout-s", "timeout"], short: &[] },
    Synonyms { long: &["topic"], short: &['t'] },
    Synonyms { long: &["group"], short: &['g'] },
    Synonyms { long: &["max-messages"], short: &['n'] },
    Synonyms { long: &["follow"], short: &['f'] },
    Synonyms { long: &["quiet"], short: &['q'] },
    Synonyms { long: &["yes"], short: &['y'] },
];

/// Adds the alternative names of each flag as aliases, in a command and in all its subcommands.
pub fn with_synonyms(command: Command) -> Command {
    command.mut_args(add_synonyms).mut_subcommands(with_synonyms)
}

fn add_synonyms(mut flag: Arg) -> Arg {
    let Some(synonyms) =
        SYNONYMS.iter().find(|row| flag.get_long().is_some_and(|name| row.long.contains(&name)))
    else {
        return flag;
    };
    for name in synonyms.long {
        if !long_names(&flag).contains(name) {
            flag = flag.visible_alias(name);
        }
    }
    for &name in synonyms.short {
        if !short_names(&flag).contains(&name) {
            flag =
                if flag.get_short().is_none() { flag.short(name) } else { flag.short_alias(name) };
        }
    }
    flag
}

fn long_names(flag: &Arg) -> Vec<&str> {
    flag.get_long().into_iter().chain(flag.get_all_aliases().unwrap_or_default()).collect()
}

fn short_names(flag: &Arg) -> Vec<char> {
    flag.get_short().into_iter().chain(flag.get_all_short_aliases().unwrap_or_default()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::Cli;

    /// The subcommands that run a server. For these, JSON logging is selected with
    /// `--log-format json`.
    const SERVERS: [&str; 6] = ["start", "run", "demo", "server", "services", "outbox"];
    /// The commands that these flag tests skip, because they follow the options of Kafka's tools or
    /// write files for a shell.
    const OTHERS: [&str; 3] = ["storage", "tools", "completion"];

    /// Lists every runnable CLI command with its full name and inherited flags. This also checks
    /// that no two flags share a name, because clap fails to build such a command.
    fn commands() -> Vec<(String, Command)> {
        fn collect(words: &str, parent: &Command, found: &mut Vec<(String, Command)>) {
            for command in
                parent.get_subcommands().filter(|it| !it.is_hide_set() && it.get_name() != "help")
            {
                let words = format!("{words} {}", command.get_name()).trim_start().to_owned();
                collect(&words, command, found);
                if !command.is_subcommand_required_set() {
                    found.push((words, command.clone()));
                }
            }
        }
        let mut root = Cli::definition();
        let mut found = Vec::new();
        root.build();
        collect("", &root, &mut found);
        found.retain(|(words, _)| !is_among(words, &OTHERS));
        assert!(found.iter().any(|(words, _)| words == "topics create"));
        found
    }

    fn is_among(words: &str, names: &[&str]) -> bool {
        words.split(' ').next().is_some_and(|name| names.contains(&name))
    }

    fn flag<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
        command.get_arguments().find(|flag| long_names(flag).contains(&name))
    }

    #[test]
    fn a_flag_has_all_of_its_names_in_every_command() {
        for (words, command) in commands() {
            for row in SYNONYMS {
                let Some(flag) = row.long.iter().find_map(|name| flag(&command, name)) else {
                    continue;
                };
                assert!(
                    row.long.iter().all(|name| long_names(flag).contains(name)),
                    "{words}: {:?}",
                    row.long
                );
                assert!(
                    row.short.iter().all(|name| short_names(flag).contains(name)),
                    "{words}: {:?}",
                    row.short
                );
            }
        }
    }

    #[test]
    fn common_positional_arguments_are_also_accepted_as_flags() {
        let flags_of =
            [("TOPIC", &["topic"][..]), ("GROUP", &["group"]), ("NODE", &["data", "server"])];
        // Skip the `cluster` commands, whose NODE argument is a node id rather than a data
        // directory or address.
        for (words, command) in
            commands().into_iter().filter(|(words, _)| !is_among(words, &["cluster"]))
        {
            let values: Vec<_> =
                command.get_positionals().filter_map(Arg::get_value_names).flatten().collect();
            for (_, names) in
                flags_of.iter().filter(|(value, _)| values.iter().any(|it| it.as_str() == *value))
            {
                assert!(
                    names.iter().all(|name| flag(&command, name).is_some()),
                    "{words} needs {names:?}"
                );
            }
        }
    }

    #[test]
    fn every_noun_has_the_same_verbs() {
        for noun in ["topics", "groups", "schemas", "connectors", "users", "acls"] {
            let delete = if noun == "acls" { "delete x read --topic t" } else { "delete x" };
            for verb in ["", "list", "x", "describe x", "show x", delete] {
                let line = format!("headwater {noun} --server 1 {verb} --format json");
                let matches =
                    Cli::definition().try_get_matches_from(line.split_whitespace()).expect(&line);
                let has_verb =
                    matches.subcommand_matches(noun).is_some_and(|it| it.subcommand().is_some());
                assert_eq!(has_verb, verb.len() > 1, "{line}");
            }
        }
    }

    #[test]
    fn every_short_command_prints_json_and_text() {
        for (words, command) in
            commands().into_iter().filter(|(words, _)| !is_among(words, &SERVERS))
        {
            let formats =
                flag(&command, "format").map(Arg::get_possible_values).unwrap_or_default();
            for name in ["json", "text", "table"] {
                assert!(
                    formats.iter().any(|it| it.matches(name, false)),
                    "{words} needs --format {name}"
                );
            }
        }
    }
}
