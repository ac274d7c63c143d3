//! The options of `kafka-transactions`.

use crate::argparse::{Argument, Group, Kind, Parser, Value, option};
use crate::command_line::{COMMIT, VERSION};

/// The default of `--max-transaction-timeout`, in minutes.
const LONGEST_MINUTES: i32 = 15;

pub fn options() -> Parser {
    let about = "This tool is used to analyze the transactional state of producers in the cluster. \
                 It can be used to detect and recover from hanging transactions.";
    let servers = "hostname and port for the broker to connect to, in the form `host:port`  \
                   (multiple comma-separated entries can be given)";
    let version =
        option(&["-v", "--version"], "show the version of this Kafka distribution and exit");

    Parser::new("kafka-transactions.sh", about)
        .commands_titled("commands", "COMMAND")
        .argument(version.shows(format!("{VERSION} (Commit:{COMMIT})")))
        .argument(
            option(
                &["--command-config"],
                "property file containing configs to be passed to admin client",
            )
            .metavar("FILE"),
        )
        .argument(option(&["--bootstrap-server"], servers).metavar("host:port").required())
        .command("list", "list transactions", list)
        .command("describe", "describe the state of an active transactional-id", |it| {
            let id = option(&["--transactional-id"], "transactional id");
            it.about("Describe the state of an active transactional-id.").argument(id.required())
        })
        .command(
            "describe-producers",
            "describe the states of active producers for a topic partition",
            describe_producers,
        )
        .command("abort", "abort a hanging transaction (requires administrative privileges)", abort)
        .command("find-hanging", "find hanging transactions", find_hanging)
        .command(
            "forceTerminateTransaction",
            "Force abort an ongoing transaction on transactionalId (requires administrative \
             privileges)",
            |it| {
                let id = option(&["--transactionalId"], "transactional id");
                it.about("Force abort an ongoing transaction on transactionalId")
                    .argument(id.required())
            },
        )
}

fn topic() -> Argument {
    option(&["--topic"], "topic name")
}

fn partition() -> Argument {
    option(&["--partition"], "partition number").kind(Kind::Integer)
}

fn list(parser: Parser) -> Parser {
    let duration = "Duration (in millis) to filter by: if < 0, all transactions will be returned; \
                    otherwise, only transactions running longer than this duration will be \
                    returned";
    let pattern = "Transactional id regular expression pattern to filter by";
    parser
        .argument(option(&["--duration-filter"], duration).kind(Kind::Long))
        .argument(option(&["--transactional-id-pattern"], pattern))
}

fn describe_producers(parser: Parser) -> Parser {
    let broker = "optional broker id to describe the producer state on a specific replica";
    parser
        .argument(option(&["--broker-id"], broker).kind(Kind::Integer))
        .argument(topic().required())
        .argument(partition().required())
}

fn abort(parser: Parser) -> Parser {
    let newer =
        "For newer brokers, only the start offset of the transaction to be aborted is required";
    let older = "For older brokers, you must provide all of these arguments";
    let start = option(&["--start-offset"], "start offset of the transaction to abort");
    let producer = [
        option(&["--producer-id"], "producer id").kind(Kind::Long),
        option(&["--producer-epoch"], "producer epoch").kind(Kind::Short),
        option(&["--coordinator-epoch"], "coordinator epoch").kind(Kind::Integer),
    ];
    parser
        .argument(topic().required())
        .argument(partition().required())
        .group(
            Group::section("Brokers on versions 3.0 and above").about(newer),
            [start.kind(Kind::Long)],
        )
        .group(Group::section("Brokers on versions older than 3.0").about(older), producer)
}

fn find_hanging(parser: Parser) -> Parser {
    let timeout = "maximum transaction timeout in minutes to limit the scope of the search (15 \
                   minutes by default)";
    let topic = "topic name to limit search to (required if --partition is specified)";
    parser
        .argument(
            option(&["--broker-id"], "broker id to search for hanging transactions")
                .kind(Kind::Integer),
        )
        .argument(
            option(&["--max-transaction-timeout"], timeout)
                .kind(Kind::Integer)
                .default(Value::Integer(LONGEST_MINUTES)),
        )
        .argument(option(&["--topic"], topic))
        .argument(partition())
}
