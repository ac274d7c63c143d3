//! Option handling shared by Kafka's tools (`CommandLineUtils`, `CommandDefaultOptions`).

use std::collections::BTreeMap;

use std::io::IsTerminal as _;

use crate::argparse::{TOO_FAR, distance};
use crate::console::{Console, Stop, Thrown};
use crate::jopt::{OptionSet, Row, flag, help};

/// The Kafka version that these tools are compatible with.
pub const VERSION: &str = "4.4.0";
/// The commit id of the Kafka release that the tools emulate, from its `kafka-version.properties`.
pub const COMMIT: &str = "1156b2752aaa28ea";

/// `--help` of every tool.
pub const HELP: Row = flag(&["help"], "Print usage information.").for_help();
/// The `--version` option, which every tool accepts.
pub const DISPLAY_VERSION: Row = flag(&["version"], "Display Kafka version.").for_help();

/// Prints a usage error and the help page to standard error.
pub fn usage(console: &mut Console, rows: &[Row], message: &str) -> Stop {
    console.error_text(format!("{message}\n{}", help(rows)));

    // The help has pushed the message off the screen. A pipe gets only what Kafka's tool prints.
    if let Some(typed) = message.strip_suffix(" is not a recognized option")
        && std::io::stderr().is_terminal()
    {
        let names = rows.iter().flat_map(|row| row.names);
        let nearest = names.map(|name| (distance(typed, name), name)).min();
        let advice =
            nearest.filter(|it| it.0 < TOO_FAR).map(|it| format!(" Did you mean --{}?", it.1));
        console.error_line(format!("\n{message}.{}", advice.unwrap_or_default()));
    }
    Stop::Exit(1)
}

/// Handles `--help`, `--version` and an empty command line.
pub fn help_or_version(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
    message: &str,
) -> Result<(), Stop> {
    if arguments.is_empty() || options.has("help") {
        return Err(usage(console, options.rows(), message));
    }
    if options.has("version") {
        console.line(VERSION);
        return Err(Stop::Exit(0));
    }
    Ok(())
}

/// Requires all of these options.
pub fn require(console: &mut Console, options: &OptionSet<'_>, names: &[&str]) -> Result<(), Stop> {
    match names.iter().find(|name| !options.has(name)) {
        Some(name) => {
            let message =
                format!("Missing required argument \"{}\"", options.row(name).bracketed());
            Err(usage(console, options.rows(), &message))
        }
        None => Ok(()),
    }
}

/// Requires exactly one of these options.
pub fn require_one_of(
    console: &mut Console,
    options: &OptionSet<'_>,
    names: &[&str],
) -> Result<(), Stop> {
    if names.iter().filter(|name| options.has(name)).count() == 1 {
        return Ok(());
    }
    let all: Vec<String> = names.iter().map(|name| options.row(name).bracketed()).collect();
    let message = format!("Exactly one of the following arguments is required: {}", all.join(", "));
    Err(usage(console, options.rows(), &message))
}

/// Rejects the `invalid` options if `used` is given.
pub fn exclude(
    console: &mut Console,
    options: &OptionSet<'_>,
    used: &str,
    invalid: &[&str],
) -> Result<(), Stop> {
    if !options.has(used) {
        return Ok(());
    }
    match invalid.iter().find(|name| options.has(name)) {
        Some(name) => {
            let used = options.row(used).bracketed();
            let name = options.row(name).bracketed();
            let message = format!("Option \"{used}\" can't be used with option \"{name}\"");
            Err(usage(console, options.rows(), &message))
        }
        None => Ok(()),
    }
}

/// Rejects the `invalid` options if all of `used` are given.
pub fn exclude_with_all(
    console: &mut Console,
    options: &OptionSet<'_>,
    used: &[&str],
    invalid: &[&str],
    trailing: &str,
) -> Result<(), Stop> {
    if !used.iter().all(|name| options.has(name)) {
        return Ok(());
    }
    match invalid.iter().find(|name| options.has(name)) {
        Some(name) => {
            let all: Vec<String> = used.iter().map(|name| options.row(name).bracketed()).collect();
            let message = format!(
                "Option combination \"[{}]\" can't be used with option \"{}\"{trailing}",
                all.join(", "),
                options.row(name).bracketed()
            );
            Err(usage(console, options.rows(), &message))
        }
        None => Ok(()),
    }
}

/// Parses `key=value` pairs. A missing value is empty if `accept_missing` is set, and otherwise an
/// error.
pub fn key_values(
    arguments: &[String],
    accept_missing: bool,
) -> Result<BTreeMap<String, String>, Thrown> {
    let mut pairs = BTreeMap::new();
    for argument in arguments {
        let (key, value) = argument.split_once('=').unwrap_or((argument, ""));
        if value.is_empty() && !accept_missing {
            // The stray `}` in the error message is intentional: Kafka's message has it too.
            return Err(Thrown::illegal_argument(format!("Missing value for key {key}}}")));
        }
        pairs.insert(key.to_owned(), value.to_owned());
    }
    Ok(pairs)
}
