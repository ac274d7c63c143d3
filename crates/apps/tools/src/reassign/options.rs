//! The options of `kafka-reassign-partitions` and their valid combinations.

use crate::command_line::{DISPLAY_VERSION, HELP, help_or_version, require, usage};
use crate::console::{Console, Stop};
use crate::jopt::{OptionSet, Row, flag, parse, takes, takes_maybe};

const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    flag(
        &["verify"],
        "Verify if the reassignment completed as specified by the --reassignment-json-file option. \
         If there is a throttle engaged for the replicas specified, and the rebalance has \
         completed, the throttle will be removed",
    ),
    flag(
        &["generate"],
        "Generate a candidate partition reassignment configuration. Note that this only generates \
         a candidate assignment, it does not execute it.",
    ),
    flag(
        &["execute"],
        "Kick off the reassignment as specified by the --reassignment-json-file option.",
    ),
    flag(&["cancel"], "Cancel an active reassignment."),
    flag(&["list"], "List all active partition reassignments."),
    takes_maybe(
        &["bootstrap-server"],
        "Server(s) to use for bootstrapping",
        "the server(s) to use for bootstrapping.",
    ),
    takes(
        &["command-config"],
        "Admin client property file",
        "Property file containing configs to be passed to Admin Client.",
    ),
    takes(
        &["reassignment-json-file"],
        "manual assignment json file path",
        "The JSON file with the partition reassignment configurationThe format to use is - \n\
         {\"partitions\":\n\
         \t[{\"topic\": \"foo\",\n\t  \"partition\": 1,\n\t  \"replicas\": [1,2,3],\n\t  \
         \"log_dirs\": [\"dir1\",\"dir2\",\"dir3\"] }],\n\"version\":1\n}\nNote that \"log_dirs\" \
         is optional. When it is specified, its length must equal the length of the replicas list. \
         The value in this list can be either \"any\" or the absolution path of the log directory \
         on the broker. If absolute log directory path is specified, the replica will be moved to \
         the specified log directory on the broker.",
    ),
    takes(
        &["topics-to-move-json-file"],
        "topics to reassign json file path",
        "Generate a reassignment configuration to move the partitions of the specified topics to \
         the list of brokers specified by the --broker-list option. The format to use is - \n\
         {\"topics\":\n\
         \t[{\"topic\": \"foo\"},{\"topic\": \"foo1\"}],\n\"version\":1\n}",
    ),
    takes(
        &["broker-list"],
        "brokerlist",
        "The list of brokers to which the partitions need to be reassigned in the form \"0,1,2\". \
         This is required if --topics-to-move-json-file is used to generate reassignment \
         configuration",
    ),
    takes_maybe(
        &["bootstrap-controller"],
        "bootstrap controller to connect to",
        "The controller to use for reassignment. By default, the tool will get the quorum \
         controller. This option supports the actions --cancel and --list.",
    ),
    flag(&["disable-rack-aware"], "Disable rack aware replica assignment"),
    takes(
        &["throttle"],
        "throttle",
        "The movement of partitions between brokers will be throttled to this value (bytes/sec). \
         This option can be included with --execute when a reassignment is started, and it can be \
         altered by resubmitting the current reassignment along with the --additional flag. The \
         throttle rate should be at least 1 KB/s.",
    )
    .long()
    .defaults(&["-1"]),
    takes(
        &["replica-alter-log-dirs-throttle"],
        "replicaAlterLogDirsThrottle",
        "The movement of replicas between log directories on the same broker will be throttled to \
         this value (bytes/sec). This option can be included with --execute when a reassignment is \
         started, and it can be altered by resubmitting the current reassignment along with the \
         --additional flag. The throttle rate should be at least 1 KB/s.",
    )
    .long()
    .defaults(&["-1"]),
    takes(
        &["timeout"],
        "timeout",
        "The maximum time in ms to wait for log directory replica assignment to begin.",
    )
    .long()
    .defaults(&["10000"]),
    flag(
        &["additional"],
        "Execute this reassignment in addition to any other ongoing ones. This option can also be \
         used to change the throttle of an ongoing reassignment.",
    ),
    flag(&["preserve-throttles"], "Do not modify broker or topic throttles."),
    flag(
        &["disallow-replication-factor-change"],
        "Denies the ability to change a partition's replication factor as part of this \
         reassignment through adding validation against it.",
    ),
];

/// One mode of `kafka-reassign-partitions`, such as `--execute`, with the options that it requires
/// and those that it allows.
struct Action {
    name: &'static str,
    needs: &'static [&'static str],
    may_have: &'static [&'static str],
}

const ACTIONS: [Action; 5] = [
    Action {
        name: "generate",
        needs: &["topics-to-move-json-file", "broker-list"],
        may_have: &["bootstrap-server", "command-config", "disable-rack-aware"],
    },
    Action {
        name: "execute",
        needs: &["reassignment-json-file"],
        may_have: &[
            "additional",
            "bootstrap-server",
            "command-config",
            "throttle",
            "replica-alter-log-dirs-throttle",
            "timeout",
            "disallow-replication-factor-change",
        ],
    },
    Action {
        name: "verify",
        needs: &["reassignment-json-file"],
        may_have: &["bootstrap-server", "command-config", "preserve-throttles"],
    },
    Action {
        name: "cancel",
        needs: &["reassignment-json-file"],
        may_have: &[
            "bootstrap-server",
            "bootstrap-controller",
            "command-config",
            "preserve-throttles",
            "timeout",
        ],
    },
    Action {
        name: "list",
        needs: &[],
        may_have: &["bootstrap-server", "bootstrap-controller", "command-config"],
    },
];

/// Parses a command line and rejects invalid combinations of options.
pub(super) fn read(
    arguments: &[String],
    console: &mut Console,
) -> Result<OptionSet<'static>, Stop> {
    let options = parse(OPTIONS, false, arguments)?;
    help_or_version(
        console,
        &options,
        arguments,
        "This tool helps to move topic partitions between replicas.",
    )?;

    let mut given = ACTIONS.iter().filter(|action| options.has(action.name));
    let (Some(action), None) = (given.next(), given.next()) else {
        let all: Vec<String> = ACTIONS.iter().map(|action| format!("--{}", action.name)).collect();
        let message = format!("Command must include exactly one action: {}", all.join(", "));
        return Err(usage(console, OPTIONS, &message));
    };

    match (options.has("bootstrap-server"), options.has("bootstrap-controller")) {
        (true, true) => {
            let message = "Please don't specify both --bootstrap-server and --bootstrap-controller";
            return Err(usage(console, OPTIONS, message));
        }
        (false, false) => {
            let message = "Please specify either --bootstrap-server or --bootstrap-controller";
            return Err(usage(console, OPTIONS, message));
        }
        _ => {}
    }
    require(console, &options, action.needs)?;

    let fits = |name: &str| {
        name == action.name || action.needs.contains(&name) || action.may_have.contains(&name)
    };
    if let Some(other) = options.sequence().iter().find(|name| !fits(name)) {
        let other = options.row(other).bracketed();
        let action = options.row(action.name).bracketed();
        let message = format!("Option \"{other}\" can't be used with action \"{action}\"");
        return Err(usage(console, OPTIONS, &message));
    }
    Ok(options)
}
