//! The options of `kafka-e2e-latency`.

use crate::command_line::{DISPLAY_VERSION, HELP, help_or_version, require, usage};
use crate::console::{Console, Stop, Thrown};
use crate::jopt::{OptionSet, Row, takes, takes_maybe};

pub(super) const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(
        &["bootstrap-server"],
        "bootstrap-server",
        "REQUIRED: The Kafka broker list string in the form HOST1:PORT1,HOST2:PORT2.",
    ),
    takes(&["topic"], "topic-name", "REQUIRED: The topic to use for the test."),
    takes(&["num-records"], "count", "REQUIRED: The number of messages to send.").integer(),
    takes(
        &["producer-acks"],
        "producer-acks",
        "REQUIRED: Producer acknowledgements. Must be '1' or 'all'.",
    ),
    takes(&["record-size"], "bytes", "REQUIRED: The size of each message payload in bytes.")
        .integer(),
    takes_maybe(
        &["record-key-size"],
        "bytes",
        "Optional: The size of the message key in bytes. If not set, messages are sent without a \
         key.",
    )
    .integer()
    .defaults(&["0"]),
    takes_maybe(
        &["record-header-key-size"],
        "bytes",
        "Optional: The size of the message header key in bytes. Used together with \
         record-header-size.",
    )
    .integer()
    .defaults(&["0"]),
    takes_maybe(
        &["record-header-size"],
        "bytes",
        "Optional: The size of message header value in bytes. Use -1 for null header value.",
    )
    .integer()
    .defaults(&["0"]),
    takes_maybe(
        &["num-headers"],
        "count",
        "Optional: The number of headers to include in each message.",
    )
    .integer()
    .defaults(&["0"]),
    takes_maybe(
        &["command-config"],
        "config-file",
        "Optional: A property file for Kafka producer/consumer/admin client configuration.",
    ),
];

const REQUIRED: [&str; 5] =
    ["bootstrap-server", "topic", "num-records", "producer-acks", "record-size"];

/// Converts legacy positional arguments to named options.
pub(super) fn named(console: &mut Console, arguments: &[String]) -> Result<Vec<String>, Thrown> {
    let is_named = |it: &String| it.strip_prefix("--").is_some_and(|it| REQUIRED.contains(&it));
    if arguments.is_empty() || arguments.iter().any(is_named) {
        return Ok(arguments.to_vec());
    }
    if !(5..=6).contains(&arguments.len()) {
        let message = format!(
            "Invalid number of arguments. Expected 5 or 6 positional arguments, but got {}. Usage: \
             bootstrap-server topic num-records producer-acks record-size [optional] \
             command-config",
            arguments.len()
        );
        return Err(Thrown::new("org.apache.kafka.tools.TerseException", message));
    }
    console.line(
        "WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. \
         Please use named arguments instead: --bootstrap-server, --topic, --num-records, \
         --producer-acks, --record-size, --command-config",
    );
    let names = REQUIRED.into_iter().chain(["command-config"]);
    Ok(names
        .zip(arguments)
        .flat_map(|(name, value)| [format!("--{name}"), value.clone()])
        .collect())
}

/// Rejects missing options and invalid values.
pub(super) fn check(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<(), Stop> {
    let about = "This tool measures end-to-end latency in Kafka by sending messages and timing \
                 their reception.";
    help_or_version(console, options, arguments, about)?;
    require(console, options, &REQUIRED)?;

    let acks = options.value("producer-acks")?.unwrap_or_default();
    if !["1", "all"].contains(&acks.as_str()) {
        let message = "Invalid value for --producer-acks. Latency testing requires synchronous \
                       acknowledgement. Please use '1' or 'all'.";
        return Err(usage(console, options.rows(), message));
    }

    let least = [
        ("num-records", 1, "a positive integer."),
        ("record-size", 0, "a non-negative integer."),
        ("record-key-size", 0, "a non-negative integer."),
        ("record-header-key-size", 0, "a non-negative integer."),
        ("record-header-size", -1, "a non-negative integer or -1 for null header value."),
        ("num-headers", 0, "a non-negative integer."),
    ];
    for (name, least, wanted) in least {
        if options.integer(name)?.unwrap_or_default() < least {
            let message = format!("Value for --{name} must be {wanted}");
            return Err(usage(console, options.rows(), &message));
        }
    }
    Ok(())
}
