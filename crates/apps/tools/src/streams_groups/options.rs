//! The options of `kafka-streams-groups` and their valid combinations.

use crate::command_line::{DISPLAY_VERSION, HELP, exclude, help_or_version, require, usage};
use crate::console::{Console, Stop};
use crate::consumer_groups::options::SCENARIOS;
use crate::jopt::{OptionSet, Row, flag, takes, takes_maybe};

pub(super) const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(&["bootstrap-server"], "server to connect to", "REQUIRED: The server(s) to connect to."),
    takes(&["group"], "group id", "The streams group id."),
    takes(
        &["input-topic"],
        "topic",
        "The input topic whose committed offset should be deleted or reset. In --reset-offsets \
         case, partitions can be specified using this format: `topic:0,1,2`, where 0,1,2 are the \
         partitions to be included. Multiple input topics can be specified. Supported operations: \
         delete-offsets, reset-offsets.",
    ),
    flag(
        &["all-input-topics"],
        "Consider all input topics used in the topology of the group. Supported operations: \
         delete-offsets, reset-offsets.",
    ),
    flag(&["list"], "List all streams groups."),
    flag(&["describe"], "Describe streams group and list offset lag related to given group."),
    flag(&["all-groups"], "Apply to all streams groups."),
    flag(
        &["delete"],
        "Delete topic partition offsets and ownership information for one or more streams groups.",
    ),
    flag(
        &["delete-offsets"],
        "Delete offsets of streams group. Supports one streams group at a time, and multiple \
         topics.",
    ),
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
    takes_maybe(
        &["state"],
        "",
        "When specified with --list, it displays the state of all groups. It can also be used to \
         list groups with specific states. Valid values are Empty, NotReady, Stable, Assigning, \
         Reconciling, and Dead.",
    )
    .available_if(&["list", "describe"]),
    flag(
        &["members"],
        "Describe members of the group. This option may be used with the --describe option only.",
    )
    .available_if(&["describe"]),
    flag(
        &["offsets"],
        "Describe the group and list all topic partitions in the group along with their offset \
         information.This is the default sub-action and may be used with the --describe option \
         only.",
    )
    .available_if(&["describe"]),
    flag(
        &["topology"],
        "Describe the topology of the streams group, as recorded by the broker's topology \
         description plugin. This option may be used with the '--describe' option only.",
    )
    .available_if(&["describe"]),
    flag(
        &["reset-offsets"],
        "Reset offsets of streams group. The instances should be inactive.\n\
         Has 2 execution options: --dry-run to plan which offsets to reset, and --execute to \
         update the offsets.\nIf you use --execute, all internal topics linked to the group will \
         also be deleted.\nAdditionally, the --export option can be used to generate the offsets \
         in CSV format for export to a file.\nYou must choose one of the following reset \
         specifications: --to-datetime, --by-duration, --to-earliest, --to-latest, --shift-by, \
         --from-file, --to-current, --to-offset.\nTo define the scope, use --all-input-topics or \
         --input-topic. The scope must be specified unless you use --from-file.\nFails if neither \
         --dry-run nor --execute is specified.",
    ),
    takes(&["to-offset"], "offset", "Reset offsets to a specific offset.").long(),
    takes(&["from-file"], "path to CSV file", "Reset offsets to values defined in CSV file."),
    takes(
        &["to-datetime"],
        "datetime",
        "Reset offsets to offset from datetime. Format: 'YYYY-MM-DDThh:mm:ss.sss'",
    ),
    takes(
        &["by-duration"],
        "duration",
        "Reset offsets by duration from current timestamp. Format: 'PnDTnHnMnS'",
    ),
    flag(&["to-earliest"], "Reset offsets to earliest offset."),
    flag(&["to-latest"], "Reset offsets to latest offset."),
    flag(&["to-current"], "Reset offsets to current offset."),
    takes(
        &["shift-by"],
        "number-of-offsets",
        "Reset offsets shifting current offset by 'n', where 'n' can be positive or negative.",
    )
    .long(),
    takes(
        &["delete-internal-topic"],
        "",
        "Delete specified internal topic of the streams group. Supported operation: \
         reset-offsets.This option is applicable only when --execute is used.",
    ),
    flag(
        &["delete-all-internal-topics"],
        "Delete all internal topics linked to the streams group. Supported operations: \
         reset-offsets, delete.With reset-offsets, this option is applicable only when --execute \
         is used.",
    ),
    flag(
        &["verbose"],
        "Use with --describe --state to show group epoch and target assignment epoch.\nUse with \
         --describe --members to show for each member the member epoch, target assignment epoch, \
         current assignment, target assignment, and whether member is still using the classic \
         rebalance protocol.\nUse with --describe --offsets and --describe to show leader epochs \
         for each partition.",
    )
    .available_if(&["describe"]),
    flag(
        &["dry-run"],
        "Only show results without executing changes on streams group. Supported operation: \
         reset-offsets.",
    ),
    flag(&["execute"], "Execute the offset reset operation. Supported operation: reset-offsets."),
    flag(
        &["export"],
        "Generate offset reset information in CSV format for export to a file. Supported \
         operation: reset-offsets.",
    ),
];

const ACTIONS: [&str; 5] = ["list", "describe", "delete", "reset-offsets", "delete-offsets"];

/// Rejects invalid combinations of options, checking in Kafka's order.
pub(super) fn check(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<(), Stop> {
    help_or_version(
        console,
        options,
        arguments,
        "This tool helps to list, describe, delete and manage the offsets of streams groups.",
    )?;
    require(console, options, &["bootstrap-server"])?;

    if let Some(message) = check_action(options)? {
        return Err(usage(console, options.rows(), &message));
    }
    for scenario in SCENARIOS.into_iter().filter(|_| options.has("reset-offsets")) {
        let others: Vec<&str> = SCENARIOS.into_iter().filter(|it| *it != scenario).collect();
        exclude(console, options, scenario, &others)?;
    }
    if let Some(message) = check_modifiers(options) {
        return Err(usage(console, options.rows(), message));
    }

    exclude(console, options, "list", &["members", "offsets", "topology"])?;
    exclude(console, options, "group", &["all-groups", "list"])?;
    exclude(console, options, "input-topic", &["list", "describe", "delete"])?;

    if ACTIONS.iter().filter(|action| options.has(action)).count() == 1 {
        return Ok(());
    }
    let message = "Command must include exactly one action: --list, --describe, --delete, \
                   --reset-offsets, or --delete-offsets.";
    Err(usage(console, options.rows(), message))
}

fn check_action(options: &OptionSet<'_>) -> Result<Option<String>, Stop> {
    let [_, describe, delete, reset, delete_offsets] = ACTIONS.map(|action| options.has(action));
    let no_group = !options.has("group") && !options.has("all-groups");
    let has_topics = options.has("input-topic") || options.has("all-input-topics");
    let views =
        ["members", "offsets", "state", "topology"].iter().filter(|name| options.has(name)).count();
    let groups = options.values("group")?;
    let several = format!(
        "Option [delete-offsets] supports only one [group] at a time, but found: [{}]",
        groups.join(", ")
    );
    let (dry_run, execute) = (options.has("dry-run"), options.has("execute"));

    let rules = [
        (
            describe && no_group,
            "Option [describe] takes one of these options: [all-groups], [group]",
        ),
        (
            describe && views > 1,
            "Option [describe] takes at most one of these options: [members], [offsets], [state], \
             [topology]",
        ),
        (
            describe && options.value("state")?.is_some(),
            "Option [describe] does not take a value for [state]",
        ),
        (delete && no_group, "Option [delete] takes one of these options: [all-groups], [group]"),
        (
            delete && has_topics,
            "Kafka Streams does not support topic-specific offset deletion from a streams group.",
        ),
        (
            delete_offsets && (!has_topics || groups.is_empty()),
            "Option [delete-offsets] takes the [group] and one of these options: \
             [all-input-topics], [input-topic]",
        ),
        (delete_offsets && groups.len() > 1, &several),
        (
            reset && dry_run && execute,
            "Option [reset-offsets] only accepts one of [execute] and [dry-run]",
        ),
        (
            reset && !dry_run && !execute,
            "Option [reset-offsets] takes the option: [execute] or [dry-run]",
        ),
        (
            reset && no_group,
            "Option [reset-offsets] takes one of these options: [all-groups], [group]",
        ),
    ];

    Ok(rules
        .into_iter()
        .find(|(is_violated, _)| *is_violated)
        .map(|(_, message)| message.to_owned()))
}

fn check_modifiers(options: &OptionSet<'_>) -> Option<&'static str> {
    let reset = options.has("reset-offsets");
    let execute = options.has("execute");
    let all = options.has("delete-all-internal-topics");
    let rules = [
        (
            all && !reset && !options.has("delete"),
            "Option [delete-all-internal-topics] takes one of these options: [delete], \
             [reset-offsets]",
        ),
        (
            all && reset && !execute,
            "Option [delete-all-internal-topics] takes [execute] when [reset-offsets] is used.",
        ),
        (
            !all && options.has("delete-internal-topic") && !(reset && execute),
            "Option [delete-internal-topic] takes [reset-offsets] when [execute] is used.",
        ),
        (
            !reset && (execute || options.has("dry-run")),
            "Only Option [reset-offsets] accepts [execute] or [dry-run]",
        ),
    ];
    rules.into_iter().find(|(is_violated, _)| *is_violated).map(|(_, message)| message)
}
