//! Generates the shell completions and manual pages that packages ship, and the input of the
//! reference pages, from the clap definition.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use clap_complete::Shell;
use serde_json::{Value, json};

use crate::commands::kafka::tools;
use crate::commands::roles;
use crate::failure::Failure;
use crate::{services, terminal};

/// Runs `headwater completion SHELL`, which prints a shell completion script.
pub fn completion(command: clap::Command, shell: Shell) -> Result<ExitCode, Failure> {
    let mut text = Vec::new();
    // Complete only the names of Kafka's tools, because they parse their own options.
    let tools = tools().into_iter().map(|tool| clap::Command::new(tool.name).about(tool.about));
    clap_complete::generate(shell, &mut command.subcommands(tools), "headwater", &mut text);
    let written = std::io::stdout().lock().write_all(&text);
    written.map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}

/// `headwater manual DIR`: `headwater.1`, and a page for each command.
pub fn manual(command: clap::Command, dir: &Path) -> Result<ExitCode, Failure> {
    clap_mangen::generate_to(command, dir).map_err(|error| Failure::about(dir.display(), error))?;
    Ok(ExitCode::SUCCESS)
}

/// Implements `headwater definitions`, which prints the definitions of all commands, tools,
/// services and roles as JSON. `conformance/scenarios/docs/reference.py` reads the output.
pub fn definitions(mut command: clap::Command) -> Result<ExitCode, Failure> {
    command.build();
    let tools: Value =
        tools().into_iter().map(|tool| json!({"name": tool.name, "about": tool.about})).collect();
    let all = json!({
        "command": describe(&command),
        "tools": tools,
        "services": services::definitions(),
        "roles": roles::definitions()
    });
    terminal::print(&format!("{all}\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn describe(command: &clap::Command) -> Value {
    let argument = |argument: &clap::Arg| {
        let choices = argument.get_possible_values();
        json!({
            "syntax": argument.to_string(),
            "short": argument.get_long().and(argument.get_short()),
            "help": argument.get_long_help().or(argument.get_help()).map(ToString::to_string),
            "choices": Vec::from_iter(
                choices.iter().filter(|it| !it.is_hide_set()).map(|it| it.get_name())
            ),
            "defaults": Vec::from_iter(
                argument.get_default_values().iter().map(|it| it.to_string_lossy())
            ),
            "takes_values": argument.get_action().takes_values(),
            "is_global": argument.is_global_set(),
        })
    };
    let subcommands =
        command.get_subcommands().filter(|it| !it.is_hide_set() && it.get_name() != "help");
    json!({
        "name": command.get_name(),
        "about": command.get_long_about().or(command.get_about()).map(ToString::to_string),
        "usage": command.clone().render_usage().to_string(),
        "arguments": Vec::from_iter(
            command.get_arguments().filter(|it| !it.is_hide_set()).map(argument)
        ),
        "commands": Vec::from_iter(subcommands.map(describe)),
    })
}
