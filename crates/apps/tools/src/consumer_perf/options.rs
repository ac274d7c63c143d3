//! The options of `kafka-consumer-perf-test`.

use headwater_client::config::Properties;

use crate::cluster::load_client_properties;
use crate::command_line::{
    DISPLAY_VERSION, HELP, exclude, help_or_version, key_values, require, require_one_of,
};
use crate::console::{Console, Stop, Thrown};
use crate::jopt::{OptionSet, Row, flag, takes, takes_maybe};

/// Defines the command-line options of `kafka-consumer-perf-test`. `group` is the default group id.
pub(super) fn rows(group: String) -> Vec<Row> {
    // Leak the default group id to get a `'static` string; the options are needed until the tool
    // exits anyway.
    let group: &'static str = Box::leak(group.into_boxed_str());
    let groups: &'static [&'static str] = Box::leak(Box::new([group]));

    vec![
        HELP,
        DISPLAY_VERSION,
        takes(
            &["bootstrap-server"],
            "server to connect to",
            "REQUIRED: The server(s) to connect to.",
        ),
        takes(&["topic"], "topic", "The topic to consume from."),
        takes(
            &["include"],
            "Java regex (String)",
            "Regular expression specifying list of topics to include for consumption.",
        ),
        takes(&["group"], "gid", "The group id to consume on.").defaults(groups),
        takes(
            &["fetch-size"],
            "size",
            "The maximum amount of data to fetch from a single partition per request.",
        )
        .integer()
        .defaults(&["1048576"]),
        takes(
            &["command-property"],
            "prop1=val1",
            "Kafka consumer related configuration properties like client.id. These configs take \
             precedence over those passed via --command-config or --consumer.config.",
        ),
        flag(
            &["from-latest"],
            "If the consumer does not already have an established offset to consume from, start \
             with the latest record present in the log rather than the earliest record.",
        ),
        takes(&["socket-buffer-size"], "size", "The size of the tcp RECV size.")
            .integer()
            .defaults(&["2097152"]),
        takes(
            &["consumer.config"],
            "config file",
            "(DEPRECATED) Consumer config properties file. This option will be removed in a future \
             version. Use --command-config instead.",
        ),
        takes(&["command-config"], "config file", "Config properties file."),
        flag(&["print-metrics"], "Print out the metrics."),
        flag(
            &["show-detailed-stats"],
            "If set, stats are reported for each reporting interval as configured by \
             reporting-interval.",
        ),
        takes_maybe(
            &["timeout"],
            "milliseconds",
            "The maximum allowed time in milliseconds between returned records.",
        )
        .long()
        .defaults(&["10000"]),
        takes(
            &["messages"],
            "count",
            "(DEPRECATED) The number of records to consume. This option will be removed in a \
             future version. Use --num-records instead.",
        )
        .long(),
        takes(&["num-records"], "count", "REQUIRED: The number of records to consume.").long(),
        takes(
            &["reporting-interval"],
            "interval_ms",
            "Interval in milliseconds at which to print progress info.",
        )
        .long()
        .defaults(&["5000"]),
        takes(
            &["date-format"],
            "date format",
            "The date format to use for formatting the time field. See java.text.SimpleDateFormat \
             for options.",
        )
        .defaults(&["yyyy-MM-dd HH:mm:ss:SSS"]),
        flag(&["hide-header"], "If set, skips printing the header for the stats."),
    ]
}

/// Rejects invalid combinations of options and warns of deprecated names.
pub(super) fn check(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<(), Stop> {
    help_or_version(
        console,
        options,
        arguments,
        "This tool is used to verify the consumer performance.",
    )?;
    require(console, options, &["bootstrap-server"])?;
    require_one_of(console, options, &["topic", "include"])?;
    require_one_of(console, options, &["messages", "num-records"])?;
    exclude(console, options, "consumer.config", &["command-config"])?;
    for (old, new) in [("messages", "num-records"), ("consumer.config", "command-config")] {
        if options.has(old) {
            console.line(format!("Warning: --{old} is deprecated. Use --{new} instead."));
        }
    }
    Ok(())
}

/// The consumer's configuration.
pub(super) fn properties(options: &OptionSet<'_>) -> Result<Properties, Thrown> {
    let extra = options.values("command-property")?;
    let file = if options.has("consumer.config") { "consumer.config" } else { "command-config" };
    let mut properties = match options.value(file)? {
        Some(file) => load_client_properties(&file)?,
        None => Properties::new(),
    };
    properties.extend(key_values(&extra, true)?);
    let from_latest = options.has("from-latest");
    let own = [
        ("bootstrap.servers", options.value("bootstrap-server")?),
        ("group.id", options.value("group")?),
        ("receive.buffer.bytes", options.value("socket-buffer-size")?),
        ("max.partition.fetch.bytes", options.value("fetch-size")?),
        ("auto.offset.reset", Some(if from_latest { "latest" } else { "earliest" }.to_owned())),
        ("check.crcs", Some("false".to_owned())),
    ];
    for (key, value) in own {
        properties.insert(key.to_owned(), value.unwrap_or_default());
    }
    properties.entry("client.id".to_owned()).or_insert_with(|| "perf-consumer-client".to_owned());
    Ok(properties)
}
