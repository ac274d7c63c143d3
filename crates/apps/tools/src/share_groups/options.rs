//! The options of `kafka-share-groups` and their valid combinations.

use crate::command_line::{DISPLAY_VERSION, HELP, exclude, help_or_version, require, usage};
use crate::console::{Console, Stop};
use crate::jopt::{OptionError, OptionSet, Row, flag, takes, takes_maybe};

pub(super) const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(&["bootstrap-server"], "server to connect to", "REQUIRED: The server(s) to connect to."),
    takes(&["group"], "group id", "The share group id."),
    takes(
        &["topic"],
        "topic",
        "The topic whose offset information should be deleted or reset. When resetting offsets, \
         partitions can be specified using this format: `topic:0,1,2`, where 0,1,2 are the \
         partitions to be included.",
    ),
    flag(&["all-topics"], "Apply to all topics. Supported operation: reset-offsets."),
    flag(&["list"], "List all share groups."),
    flag(&["describe"], "Describe share group, members and offset information."),
    flag(&["all-groups"], "Apply to all share groups."),
    flag(&["delete"], "Delete share group."),
    takes(
        &["timeout"],
        "timeout (ms)",
        "The timeout that can be set for some use cases. For example, it can be used when \
         describing the group to specify the maximum amount of time in milliseconds to wait before \
         the group stabilizes.",
    )
    .long()
    .defaults(&["30000"]),
    takes(
        &["command-config"],
        "command config property file",
        "Property file containing configs to be passed to Admin Client.",
    ),
    flag(
        &["reset-offsets"],
        "Reset offsets of share group. Supports one share group at a time, and instances must be \
         inactive.\nHas 2 execution options: --dry-run to plan which offsets to reset, and \
         --execute to reset the offsets. \nAdditionally, the --export option can be used to \
         generate the offsets in CSV format for export to a file.\nYou must choose one of the \
         following reset specifications: --to-datetime, --to-earliest, --to-latest, --from-file, \
         --to-current, --to-offset.\nTo define the scope, use --all-topics or --topic. The scope \
         must be specified unless you use --from-file.\nFails if neither --dry-run nor --execute \
         is specified.",
    ),
    flag(
        &["delete-offsets"],
        "Delete offsets of share group. Supports one share group at a time, and multiple topics.",
    ),
    flag(
        &["dry-run"],
        "Output offset reset information without executing the operation. Supported operation: \
         reset-offsets.",
    ),
    flag(&["execute"], "Execute the offset reset operation. Supported operation: reset-offsets."),
    takes(
        &["to-datetime"],
        "datetime",
        "Reset offsets to offset from datetime. Format: 'YYYY-MM-DDThh:mm:ss.sss'",
    ),
    flag(
        &["export"],
        "Generate offset reset information in CSV format for export to a file. Supported \
         operation: reset-offsets.",
    ),
    takes(&["to-offset"], "offset", "Reset offsets to a specific offset.").long(),
    takes(&["from-file"], "path to CSV file", "Reset offsets to values defined in CSV file."),
    flag(&["to-current"], "Reset offsets to current offset."),
    flag(&["to-earliest"], "Reset offsets to earliest offset."),
    flag(&["to-latest"], "Reset offsets to latest offset."),
    flag(
        &["members"],
        "Describe members of the group. This option may be used with the --describe option only.",
    )
    .available_if(&["describe"]),
    flag(
        &["offsets"],
        "Describe the group and list all topic partitions in the group along with their offset \
         information. This is the default sub-action and may be used with the --describe option \
         only.",
    )
    .available_if(&["describe"]),
    takes_maybe(
        &["state"],
        "",
        "When specified with --describe, it displays the state of the group.\nWhen specified with \
         --list, it displays the state of all groups. It can also be used to list groups with \
         specific states. Valid values are Empty, Stable and Dead.",
    )
    .available_if(&["describe", "list"]),
    flag(
        &["verbose"],
        "Provide additional information, if any, when describing the group. This option may be \
         used with the --describe option only.",
    )
    .available_if(&["describe"]),
];

const ACTIONS: [&str; 5] = ["list", "describe", "delete", "reset-offsets", "delete-offsets"];
const SCENARIOS: [&str; 6] =
    ["to-offset", "to-datetime", "to-earliest", "to-latest", "to-current", "from-file"];

/// Rejects invalid combinations of options.
pub(super) fn check(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<(), Stop> {
    help_or_version(
        console,
        options,
        arguments,
        "This tool helps to list, describe, delete and manage the offsets of share groups.",
    )?;
    require(console, options, &["bootstrap-server"])?;
    if let Some(message) = violation(options)? {
        return Err(usage(console, OPTIONS, &message));
    }

    if options.has("reset-offsets") {
        for scope in ["topic", "all-topics"] {
            exclude(console, options, scope, &["from-file"])?;
        }
        for scenario in SCENARIOS {
            let others: Vec<&str> =
                SCENARIOS.into_iter().filter(|other| *other != scenario).collect();
            exclude(console, options, scenario, &others)?;
        }
    }

    exclude(console, options, "group", &["all-groups"])?;
    exclude(console, options, "group", &["list"])?;
    exclude(console, options, "topic", &["list", "describe"])?;

    if ACTIONS.iter().filter(|action| options.has(action)).count() != 1 {
        let message =
            format!("Command must include exactly one action: --{}.", ACTIONS.join(", --"));
        return Err(usage(console, OPTIONS, &message));
    }
    Ok(())
}

/// Checks that the combination of command-line options is valid for the chosen action, and returns
/// the first error message if it is not.
fn violation(options: &OptionSet<'_>) -> Result<Option<String>, OptionError> {
    let count = |names: &[&str]| names.iter().filter(|name| options.has(name)).count();
    let (scopes, modes) = (count(&["group", "all-groups"]), count(&["dry-run", "execute"]));
    let state_has_value = options.has("describe") && options.value("state")?.is_some();
    #[rustfmt::skip]
    let rules = [
        ("describe", scopes == 0, "takes one of these options: [all-groups], [group]"),
        ("describe", count(&["members", "offsets", "state"]) > 1, "takes at most one of these options: [members], [offsets], [state]"),
        ("describe", state_has_value, "does not take a value for [state]"),
        ("delete", scopes == 0, "takes the options [group] or [all-groups]."),
        ("delete", scopes == 2, "takes either [group] or [all-groups], not both."),
        ("delete", options.has("topic"), "does not take the options [topic] or [all-topics]."),
        ("delete-offsets", count(&["group", "topic"]) < 2, "takes the following options: [group], [topic]"),
        ("reset-offsets", modes == 2, "only accepts one of [execute] and [dry-run]"),
        ("reset-offsets", modes == 0, "takes the option: [execute] or [dry-run]"),
        ("reset-offsets", !options.has("group"), "takes the option: [group]"),
        ("reset-offsets", count(&["topic", "all-topics", "from-file"]) == 0, "takes one of these options: [all-topics], [from-file], [topic]"),
        ("reset-offsets", count(&SCENARIOS) == 0, "takes one of these options: [from-file], [to-current], [to-datetime], [to-earliest], [to-latest], [to-offset]"),
    ];
    let broken = rules.into_iter().find(|(action, is_broken, _)| *is_broken && options.has(action));
    Ok(broken.map(|(action, _, message)| format!("Option [{action}] {message}")))
}
