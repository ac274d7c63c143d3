//! The options of `kafka-verifiable-consumer`, and the consumer's configuration.

use headwater_client::config::Properties;

use crate::argparse::{Argument, Group, Halt, Kind, Parser, Value, Values, option};
use crate::cluster::load_client_properties;
use crate::console::{Console, Thrown};

const RANGE: &str = "org.apache.kafka.clients.consumer.RangeAssignor";

/// The tool's command line.
pub(super) fn parser() -> Parser {
    let about = "This tool consumes messages from a specific topic and emits consumer events (e.g. \
                 group rebalances, received messages, and offsets committed) as JSON objects to \
                 STDOUT.";
    let servers = "The server(s) to connect to. Comma-separated list of Kafka brokers in the form \
                   HOST1:PORT1,HOST2:PORT2,...";
    let connection = Group::exclusive()
        .required()
        .title("Connection Group")
        .about("Group of arguments for connection to brokers");
    let servers =
        named("--bootstrap-server", "bootstrapServer", "HOST1:PORT1[,HOST2:PORT2[...]]", servers);
    let parser =
        Parser::new("verifiable-consumer", about).group(connection, [servers.required()]).argument(
            option(&["--topic"], "Consumes messages from this topic.").required().metavar("TOPIC"),
        );
    add_consumption_options(add_membership_options(parser))
}

/// Declares a command-line option whose value is shown as `metavar` in the help.
fn named(flag: &'static str, dest: &'static str, metavar: &'static str, help: &str) -> Argument {
    // Leak the flag list to get a `'static` slice; it is needed until the tool exits anyway.
    option(Box::leak(Box::new([flag])), help).dest(dest).metavar(metavar)
}

fn text(text: &str) -> Value {
    Value::Text(text.to_owned())
}

/// Adds the group membership options.
fn add_membership_options(parser: Parser) -> Parser {
    let protocol = "Group protocol (must be one of CLASSIC, CONSUMER)";
    let assignor = "Group remote assignor; only used if the group protocol is CONSUMER";
    let group = "The group id of the consumer group";
    let instance = "A unique identifier of the consumer instance";
    parser
        .argument(
            named("--group-protocol", "groupProtocol", "GROUP-PROTOCOL", protocol)
                .default(text("classic")),
        )
        .argument(named(
            "--group-remote-assignor",
            "groupRemoteAssignor",
            "GROUP-REMOTE-ASSIGNOR",
            assignor,
        ))
        .argument(named("--group-id", "groupId", "GROUP-ID", group).required())
        .argument(named("--group-instance-id", "groupInstanceId", "GROUP-INSTANCE-ID", instance))
}

/// Adds the command-line options that control consumption: message limit, timeouts, auto-commit,
/// offset reset and assignment strategy.
fn add_consumption_options(parser: Parser) -> Parser {
    let most = "Consume this many messages. If -1 (the default), the consumer will consume until \
                the process is killed externally";
    let session = "Set the consumer's session timeout, note that this configuration is not \
                   supported when group protocol is consumer";
    let close = "Timeout in milliseconds for closing the consumer (default: 30000)";
    let commits = "Enable offset auto-commit on consumer";
    let reset = "Set reset policy (must be either 'earliest', 'latest', or 'none')";
    let strategy = "Set assignment strategy (e.g. \
                    org.apache.kafka.clients.consumer.RoundRobinAssignor); only used if the group \
                    protocol is CLASSIC";
    let old = "(DEPRECATED) Consumer config properties file. This option will be removed in a \
               future version. Use --command-config instead";
    let file = "Config properties file (config options shared with command line parameters will be \
                overridden).";

    let most = named("--max-messages", "maxMessages", "MAX-MESSAGES", most);
    let reset = named("--reset-policy", "resetPolicy", "RESET-POLICY", reset);
    let strategy =
        named("--assignment-strategy", "assignmentStrategy", "ASSIGNMENT-STRATEGY", strategy);

    parser
        .argument(most.kind(Kind::Integer).default(Value::Integer(-1)))
        .argument(
            named("--session-timeout", "sessionTimeout", "TIMEOUT-MS", session).kind(Kind::Integer),
        )
        .argument(
            option(&["--verbose"], "Enable to log individual consumed records")
                .flag()
                .metavar("VERBOSE"),
        )
        .argument(
            named("--enable-autocommit", "useAutoCommit", "ENABLE-AUTOCOMMIT", commits).flag(),
        )
        .argument(
            named("--close-timeout", "closeTimeout", "CLOSE-TIMEOUT-MS", close)
                .kind(Kind::Integer)
                .default(Value::Integer(30_000)),
        )
        .argument(reset.default(text("earliest")))
        .argument(strategy.default(text(RANGE)))
        .argument(option(&["--consumer.config"], old).metavar("CONFIG-FILE"))
        .argument(named("--command-config", "commandConfigFile", "CONFIG-FILE", file))
}

/// An error in building the consumer's configuration.
pub(super) enum Fault<'a> {
    Refused(Halt<'a>),
    Thrown(Thrown),
}

/// The consumer's configuration.
pub(super) fn properties<'a>(
    parser: &'a Parser,
    values: &Values,
    console: &mut Console,
) -> Result<Properties, Fault<'a>> {
    let refused = |message: &str| Fault::Refused(Halt::refused(parser, message));

    let (old, new) = (values.text("consumer.config"), values.text("commandConfigFile"));
    if old.is_some() && new.is_some() {
        return Err(refused(
            "Options --consumer.config and --command-config are mutually exclusive.",
        ));
    }
    if old.is_some() {
        console.line(
            "Option --consumer.config has been deprecated and will be removed in a future version. \
             Use --command-config instead.",
        );
    }

    let mut properties = match old.or(new) {
        Some(file) => load_client_properties(&file).map_err(|thrown| refused(thrown.text()))?,
        None => Properties::new(),
    };

    let mut set = |key: &str, value: Option<String>| {
        if let Some(value) = value {
            properties.insert(key.to_owned(), value);
        }
    };
    let protocol = values.text("groupProtocol").unwrap_or_default().to_uppercase();
    match protocol.as_str() {
        "CONSUMER" => set("group.remote.assignor", values.text("groupRemoteAssignor")),
        "CLASSIC" => set("partition.assignment.strategy", values.text("assignmentStrategy")),
        _ => {
            let message = format!(
                "No enum constant org.apache.kafka.clients.consumer.GroupProtocol.{protocol}"
            );
            return Err(Fault::Thrown(Thrown::illegal_argument(message)));
        }
    }

    set("group.protocol", Some(protocol));
    set("session.timeout.ms", values.text("sessionTimeout"));
    set("group.id", values.text("groupId"));
    set("group.instance.id", values.text("groupInstanceId"));
    set("bootstrap.servers", values.text("bootstrapServer"));
    set("enable.auto.commit", Some(values.flag("useAutoCommit").to_string()));
    set("auto.offset.reset", values.text("resetPolicy"));

    Ok(properties)
}
