//! The options of `kafka-producer-perf-test`.

use std::collections::BTreeMap;

use crate::argparse::{Argument, Count, Group, Halt, Kind, Parser, Value, Values, option, parse};
use crate::cluster::load_client_properties;
use crate::console::{Console, Stop, Thrown};

fn either() -> [Argument; 3] {
    let exactly = "Note that you must provide exactly one of --record-size, --payload-file or \
                   --payload-monotonic.";
    let size = format!("Record size in bytes. {exactly}");
    let file = format!(
        "File to read the record payloads from. This works only for UTF-8 encoded text files. \
         Payloads will be read from this file and a payload will be randomly selected when sending \
         records. {exactly}"
    );
    let monotonic = format!("Payload is a monotonically increasing integer. {exactly}");
    [
        option(&["--record-size"], size)
            .kind(Kind::Integer)
            .metavar("RECORD-SIZE")
            .dest("recordSize"),
        option(&["--payload-file"], file).metavar("PAYLOAD-FILE").dest("payloadFile"),
        option(&["--payload-monotonic"], monotonic)
            .flag()
            .metavar("PAYLOAD-MONOTONIC")
            .dest("payloadMonotonic"),
    ]
}

pub fn options() -> Parser {
    let about = "This tool is used to verify the producer performance. To enable transactions, you \
                 can specify a transactional id or set a transaction duration using \
                 --transaction-duration-ms. There are three ways to specify the transactional id: \
                 set transactional.id=<id> via --command-property, set transactional.id=<id> in \
                 the config file via --command-config, or use --transactional-id <id>.";
    let server = "The server(s) to connect to. This config takes precedence over bootstrap.servers \
                  specified via --command-property or --command-config.";
    let group = Group::exclusive().required().about(
        "Note that you must provide exactly one of --record-size, --payload-file or \
         --payload-monotonic.",
    );
    let throughput = "Throttle maximum record throughput to *approximately* THROUGHPUT \
                      records/sec. Set this to -1 to disable throttling.";
    let delimiter = "Provides the delimiter to be used when --payload-file is provided. Defaults \
                     to new line. Note that this parameter will be ignored if --payload-file is \
                     not provided.";

    let parser = Parser::new("kafka-producer-perf-test", about)
        .argument(
            option(&["--bootstrap-server"], server)
                .metavar("BOOTSTRAP-SERVER")
                .dest("bootstrapServer"),
        )
        .argument(
            option(&["--topic"], "Produce records to this topic.").required().metavar("TOPIC"),
        )
        .argument(
            option(&["--num-records"], "Number of records to produce.")
                .kind(Kind::Long)
                .required()
                .metavar("NUM-RECORDS")
                .dest("numRecords"),
        )
        .group(group, either())
        .argument(
            option(&["--payload-delimiter"], delimiter)
                .metavar("PAYLOAD-DELIMITER")
                .dest("payloadDelimiter")
                .default(Value::Text("\\n".to_owned())),
        )
        .argument(
            option(&["--throughput"], throughput)
                .kind(Kind::Double)
                .required()
                .metavar("THROUGHPUT"),
        );
    add_key_options(add_producer_options(parser))
}

fn add_key_options(parser: Parser) -> Parser {
    let range = "The range of keys to use when --key-distribution is 'range' or 'random'. Keys \
                 will be integers in [0, KEY-RANGE). Required for range and random distributions.";
    let distribution = "The key distribution to use: 'none' for null keys, 'range' for round-robin \
                        keys in [0, KEY-RANGE), or 'random' for random keys in [0, KEY-RANGE). \
                        Requires --record-key-range when set to 'range' or 'random'.";
    let seed = "Seed for the pseudo-random number generator used by --key-distribution random and \
                random payload generation. The default value of 0 ensures deterministic, \
                reproducible benchmark runs. Set to a different value when non-repeating sequences \
                are required.";
    parser
        .argument(option(&["--record-key-range"], range).kind(Kind::Integer).metavar("KEY-RANGE"))
        .argument(
            option(&["--key-distribution"], distribution)
                .metavar("KEY-DISTRIBUTION")
                .default(Value::Text("none".to_owned())),
        )
        .argument(
            option(&["--random-seed"], seed)
                .kind(Kind::Long)
                .metavar("RANDOM-SEED")
                .default(Value::Long(0)),
        )
}

fn key_refusal(values: &Values) -> Option<&'static str> {
    match (values.text("key_distribution")?.as_str(), values.integer("record_key_range")) {
        (_, Some(..=0)) => Some("--record-key-range should be greater than zero."),
        ("none", None) | ("range" | "random", Some(_)) => None,
        ("none", _) => Some(
            "--key-distribution must be 'range' or 'random' when --record-key-range is specified.",
        ),
        ("range" | "random", _) => {
            Some("--record-key-range is required when --key-distribution is 'range' or 'random'.")
        }
        _ => Some("argument --key-distribution: invalid choice (choose from {none,range,random})"),
    }
}

fn add_producer_options(parser: Parser) -> Parser {
    let old_props = "(DEPRECATED) Kafka producer related configuration properties like client.id. \
                     These configs take precedence over those passed via --command-config or \
                     --producer.config. This option will be removed in a future version. Use \
                     --command-property instead. Example: --command-property linger.ms=10 \
                     batch.size=32768";
    let props = "Kafka producer related configuration properties like client.id. These configs \
                 take precedence over those passed via --command-config or --producer.config. \
                 Example: --command-property linger.ms=10 batch.size=32768";
    let old_config = "(DEPRECATED) Producer config properties file. This option will be removed in \
                      a future version. Use --command-config instead.";
    let id = "The transactional id to use. This config takes precedence over the transactional.id \
              specified via --command-property or --command-config. Note that if the transactional \
              id is not specified while --transaction-duration-ms is provided, the default value \
              for the transactional id will be performance-producer- followed by a random uuid.";
    let duration = "The maximum duration of each transaction. The commitTransaction will be called \
                    after this time has elapsed. The value should be greater than 0. If the \
                    transactional id is specified via --command-property, --command-config or \
                    --transactional-id but --transaction-duration-ms is not specified, the default \
                    value will be 3000.";
    let warmup = "The number of records to treat as warmup. These initial records will not be \
                  included in steady-state statistics. An additional summary line will be printed \
                  describing the steady-state statistics.";

    let pairs =
        |argument: Argument| argument.count(Count::AtLeastOne).metavar("PROP-NAME=PROP-VALUE");
    let file = |argument: Argument| argument.metavar("CONFIG-FILE");
    let long =
        |argument: Argument, default| argument.kind(Kind::Long).default(Value::Long(default));

    parser
        .argument(pairs(option(&["--producer-props"], old_props)).dest("producerConfig"))
        .argument(pairs(option(&["--command-property"], props)).dest("commandProperties"))
        .argument(file(option(&["--producer.config"], old_config)).dest("producerConfigFile"))
        .argument(
            file(option(&["--command-config"], "Producer config properties file."))
                .dest("commandConfigFile"),
        )
        .argument(
            option(&["--print-metrics"], "Print out metrics at the end of the test.")
                .flag()
                .metavar("PRINT-METRICS")
                .dest("printMetrics"),
        )
        .argument(
            option(&["--transactional-id"], id).metavar("TRANSACTIONAL-ID").dest("transactionalId"),
        )
        .argument(
            option(&["--transaction-duration-ms"], duration)
                .kind(Kind::Long)
                .metavar("TRANSACTION-DURATION")
                .dest("transactionDurationMs"),
        )
        .argument(
            long(option(&["--warmup-records"], warmup), 0)
                .metavar("WARMUP-RECORDS")
                .dest("warmupRecords"),
        )
        .argument(
            long(
                option(
                    &["--reporting-interval"],
                    "Interval in milliseconds at which to print progress info.",
                ),
                5000,
            )
            .metavar("INTERVAL-MS")
            .dest("reportingInterval"),
        )
}

/// Parses the options and rejects invalid combinations.
pub fn read(arguments: &[String], console: &mut Console) -> Result<Values, Stop> {
    let parser = options();
    let values = parse(&parser, arguments).and_then(|values| {
        match refusal(&values).or_else(|| key_refusal(&values)) {
            Some(message) => Err(Halt::refused(&parser, message)),
            None => Ok(values),
        }
    });
    values.map_err(|halt| {
        if arguments.is_empty() {
            Halt::help(&parser).show(console);
            return Stop::Exit(0);
        }
        halt.show(console);
        Stop::Exit(1)
    })
}

fn refusal(values: &Values) -> Option<&'static str> {
    let records = values.long("numRecords")?;
    let warmup = values.long("warmupRecords")?.max(0);
    let has = |name: &str| values.get(name).is_some();
    let named = [
        "bootstrapServer",
        "commandProperties",
        "producerConfig",
        "producerConfigFile",
        "commandConfigFile",
    ];

    let cases = [
        (records <= 0, "--num-records should be greater than zero."),
        (
            warmup >= records,
            "The value for --warmup-records must be strictly fewer than the number of records in \
             the test, --num-records.",
        ),
        (
            values.integer("recordSize").is_some_and(|size| size <= 0),
            "--record-size should be greater than zero.",
        ),
        (
            !named.iter().any(|name| has(name)),
            "At least one of --bootstrap-server, --command-property, --producer-props, \
             --producer.config or --command-config must be specified.",
        ),
        (
            has("commandProperties") && has("producerConfig"),
            "--command-property and --producer-props cannot be specified together.",
        ),
        (
            has("commandConfigFile") && has("producerConfigFile"),
            "--command-config and --producer.config cannot be specified together.",
        ),
        (
            values.long("transactionDurationMs").is_some_and(|ms| ms <= 0),
            "--transaction-duration-ms should be greater than zero.",
        ),
        (
            values.long("reportingInterval").is_some_and(|ms| ms <= 0),
            "--reporting-interval should be greater than zero.",
        ),
    ];

    cases.into_iter().find(|(wrong, _)| *wrong).map(|(_, message)| message)
}

/// The producer's configuration.
pub fn properties(
    values: &Values,
    console: &mut Console,
) -> Result<BTreeMap<String, String>, Thrown> {
    let mut replaced = |old: &str, new: &str| {
        console.line(format!(
            "Option {old} has been deprecated and will be removed in a future version. Use {new} \
             instead."
        ));
    };

    let mut pairs = values.list("commandProperties");
    if let Some(old) = values.list("producerConfig") {
        replaced("--producer-props", "--command-property");
        pairs = Some(old);
    }

    let mut file = values.text("commandConfigFile");
    if let Some(old) = values.text("producerConfigFile") {
        replaced("--producer.config", "--command-config");
        file = Some(old);
    }

    let mut properties = match file {
        Some(file) => load_client_properties(&file)?,
        None => BTreeMap::new(),
    };
    for pair in pairs.unwrap_or_default() {
        let pieces: Vec<&str> = pair.trim_end_matches('=').split('=').collect();
        let [key, value] = pieces.as_slice() else {
            return Err(Thrown::illegal_argument(format!("Invalid property: {pair}")));
        };
        properties.insert((*key).to_owned(), (*value).to_owned());
    }

    let serializer = "org.apache.kafka.common.serialization.ByteArraySerializer";
    properties.insert("key.serializer".to_owned(), serializer.to_owned());
    properties.insert("value.serializer".to_owned(), serializer.to_owned());
    properties.entry("client.id".to_owned()).or_insert_with(|| "perf-producer-client".to_owned());
    if let Some(servers) = values.text("bootstrapServer") {
        properties.insert("bootstrap.servers".to_owned(), servers);
    }
    Ok(properties)
}
