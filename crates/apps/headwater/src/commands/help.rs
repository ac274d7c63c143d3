//! `headwater --help`, with the commands under headings.

use clap::Command;

const HEADINGS: &[(&str, &[&str])] = &[
    ("Run nodes", &["start", "demo", "run", "server", "services", "list", "logs", "stop", "reset"]),
    ("Work with data", &["topics", "produce", "consume", "groups", "schemas", "sql", "redrive"]),
    ("Connect other systems", &["connectors", "mirror", "outbox"]),
    ("Control access", &["users", "acls", "why"]),
    (
        "Operate a cluster",
        &["apply", "status", "doctor", "cluster", "backup", "restore", "tiered", "storage"],
    ),
    ("Other", &["tools", "completion"]),
];

/// Groups the subcommands on the help page under several headings. clap's own list supports only
/// one heading.
pub fn with_headings(root: Command) -> Command {
    let header = root.get_styles().get_header();
    let literal = root.get_styles().get_literal();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in HEADINGS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for command in names.iter().filter_map(|name| root.find_subcommand(name)) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let first_sentence = about.split(". ").next().unwrap_or_default();
            template +=
                &format!("  {literal}{:<10}{literal:#}  {first_sentence}\n", command.get_name());
        }
    }
    template += &format!(
        "\n{header}Options:{header:#}\n{{options}}\n\n`headwater help COMMAND` describes a command."
    );
    root.help_template(template)
}

#[cfg(test)]
mod tests {
    use crate::commands::Cli;

    #[test]
    fn every_command_is_under_one_heading() {
        let help = Cli::definition().render_help().to_string();
        for command in Cli::definition().get_subcommands().filter(|it| !it.is_hide_set()) {
            let name = command.get_name();
            assert_eq!(help.matches(&format!("\n  {name} ")).count(), 1, "add {name} to HEADINGS");
        }
    }
}
