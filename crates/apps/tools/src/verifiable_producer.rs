//! `kafka-verifiable-producer`: produces increasing numbers and prints each result as a line of
//! JSON (`org.apache.kafka.tools.VerifiableProducer`).

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::pin::pin;
use std::rc::Rc;

use headwater_client::Error;
use headwater_client::producer::{Producer, Record, RecordMetadata};
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Signal};

use crate::argparse::{Argument, Group, Halt, Kind, Parser, Value, Values, option, parse};
use crate::cluster::{block_on, load_client_properties, producer_config};
use crate::console::{Console, Stop, Thrown};
use crate::json::Json;
use crate::throttle::Throttle;

fn options() -> Parser {
    let about = "This tool produces increasing integers to the specified topic and prints JSON \
                 metadata to stdout on each \"send\" request, making externally visible which \
                 messages have been acked and which have not.";

    let server = "REQUIRED: The server(s) to connect to. Comma-separated list of Kafka brokers in \
                  the form HOST1:PORT1,HOST2:PORT2,...";
    let server = option(&["--bootstrap-server"], server)
        .dest("bootstrapServer")
        .metavar("HOST1:PORT1[,HOST2:PORT2[...]]");
    let group = Group::exclusive().required().title("Connection Group");

    let messages = "Produce this many messages. If -1, produce messages until the process is \
                    killed externally.";
    let throughput = "If set >= 0, throttle maximum message throughput to *approximately* \
                      THROUGHPUT messages/sec.";
    let acks = "Acks required on each produced message. See Kafka docs on acks for details.";
    let old_config = "(DEPRECATED) Producer config properties file. This option will be removed in \
                      a future version. Use --command-config instead.";
    let time = "Send messages with creation time starting at the arguments value, in milliseconds \
                since epoch";
    let prefix = "If specified, each produced value will have this prefix with a dot separator";
    let keys = "If specified, each produced record will have a key starting at 0 increment by 1 up \
                to the number specified (exclusive), then the key is set to 0 again";
    let config = "Config properties file (config options shared with command line parameters will \
                  be overridden).";

    let integer = |argument: Argument| argument.kind(Kind::Integer);
    let unlimited = |argument: Argument| integer(argument).default(Value::Integer(-1));
    Parser::new("verifiable-producer", about)
        .argument(
            option(&["--topic"], "Produce messages to this topic.").required().metavar("TOPIC"),
        )
        .group(group.about("Group of arguments for connection to brokers"), [server])
        .argument(
            unlimited(option(&["--max-messages"], messages))
                .dest("maxMessages")
                .metavar("MAX-MESSAGES"),
        )
        .argument(unlimited(option(&["--throughput"], throughput)).metavar("THROUGHPUT"))
        .argument(unlimited(option(&["--acks"], acks)).choices(&[0, 1, -1]).metavar("ACKS"))
        .argument(option(&["--producer.config"], old_config).metavar("CONFIG-FILE"))
        .argument(
            option(&["--message-create-time"], time)
                .kind(Kind::Long)
                .default(Value::Long(-1))
                .dest("createTime")
                .metavar("CREATE-TIME"),
        )
        .argument(
            integer(option(&["--value-prefix"], prefix))
                .dest("valuePrefix")
                .metavar("VALUE-PREFIX"),
        )
        .argument(
            integer(option(&["--repeating-keys"], keys))
                .dest("repeatingKeys")
                .metavar("REPEATING-KEYS"),
        )
        .argument(
            option(&["--command-config"], config).dest("commandConfigFile").metavar("CONFIG-FILE"),
        )
}

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(code) => code,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => thrown.uncaught(console),
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<i32, Stop> {
    let parser = options();
    if arguments.is_empty() {
        return Ok(Halt::help(&parser).show(console));
    }
    let refused = |halt: Halt<'_>, console: &mut Console| {
        halt.show(console);
        Stop::Exit(1)
    };
    let values = parse(&parser, arguments).map_err(|halt| refused(halt, console))?;
    let properties = properties(&values, console)
        .map_err(|thrown| refused(Halt::refused(&parser, thrown.text()), console))?;
    let config = producer_config(&properties)?;
    Ok(block_on(async |runtime| {
        let producer = Producer::new(&runtime, config);
        produce(&runtime, &producer, &values, console).await
    }))
}

/// Builds the producer's properties from the command-line options. The caller prints an error with
/// the usage.
fn properties(values: &Values, console: &mut Console) -> Result<BTreeMap<String, String>, Thrown> {
    let serializer = "org.apache.kafka.common.serialization.StringSerializer";
    let acks = values.text("acks").unwrap_or_default();
    let servers = values.text("bootstrapServer").unwrap_or_default();
    let mut properties: BTreeMap<String, String> = [
        ("bootstrap.servers", servers.as_str()),
        ("key.serializer", serializer),
        ("value.serializer", serializer),
        ("acks", &acks),
        ("retries", "0"),
    ]
    .into_iter()
    .map(|(key, value)| (key.to_owned(), value.to_owned()))
    .collect();

    let (old, new) = (values.text("producer.config"), values.text("commandConfigFile"));
    if old.is_some() && new.is_some() {
        return Err(Thrown::illegal_argument(
            "Options --producer.config and --command-config are mutually exclusive.",
        ));
    }
    if old.is_some() {
        console.line(
            "Option --producer.config has been deprecated and will be removed in a future version. \
             Use --command-config instead.",
        );
    }

    if let Some(file) = old.or(new) {
        properties.extend(load_client_properties(&file)?);
    }
    Ok(properties)
}

/// The event lines and acknowledgement count that send callbacks produce.
#[derive(Default)]
struct SendResults {
    lines: Vec<String>,
    acknowledged: u64,
}

fn event(name: &str, now_ms: i64, members: Vec<(&str, Json)>) -> String {
    let first = [("timestamp", Json::integer(now_ms)), ("name", Json::text(name))];
    let all =
        first.into_iter().chain(members).map(|(name, value)| (name.to_owned(), value)).collect();
    Json::Object(all).to_string()
}

async fn produce(
    runtime: &Runtime,
    producer: &Producer,
    values: &Values,
    console: &mut Console,
) -> i32 {
    let told = Rc::new(RefCell::new(SendResults::default()));
    let throughput = values.integer("throughput").unwrap_or(-1);

    let started_ms = runtime.wall_clock_ms();
    console.line(event("startup_complete", started_ms, Vec::new()));
    console.flush();

    let mut sent = 0;
    let mut signal = pin!(runtime.shutdown_signal());
    let code = {
        let sending = send_all(runtime, producer, values, &told, &mut sent, console);
        match select2(signal.as_mut(), pin!(sending)).await {
            // Exit with the JVM's codes: 130 after SIGINT, and 143 (that of SIGTERM) after any
            // other shutdown signal.
            Either::First(Ok(Signal::Interrupt)) => 130,
            Either::First(_) => 143,
            Either::Second(()) => 0,
        }
    };

    producer.close().await;
    print_results(&told, console);
    let stopped_ms = runtime.wall_clock_ms();
    console.line(event("shutdown_complete", stopped_ms, Vec::new()));

    let acknowledged = told.borrow().acknowledged;
    #[expect(clippy::cast_precision_loss, reason = "a figure for people")]
    let average = 1000.0 * (acknowledged as f64 / (stopped_ms - started_ms) as f64);
    let members = vec![
        ("sent", Json::integer(sent)),
        ("acked", Json::Number(acknowledged.to_string())),
        ("target_throughput", Json::integer(i64::from(throughput))),
        ("avg_throughput", Json::double(average)),
    ];
    console.line(event("tool_data", stopped_ms, members));

    code
}

async fn send_all(
    runtime: &Runtime,
    producer: &Producer,
    values: &Values,
    told: &Rc<RefCell<SendResults>>,
    sent: &mut i64,
    console: &mut Console,
) {
    let most =
        values.integer("maxMessages").and_then(|most| u64::try_from(most).ok()).unwrap_or(u64::MAX);
    let topic = values.text("topic").unwrap_or_default();
    let throughput = f64::from(values.integer("throughput").unwrap_or(-1));
    let mut throttle = Throttle::new(throughput, runtime);

    let started_ms = runtime.wall_clock_ms();
    let mut create_time = values.long("createTime").filter(|time| *time != -1);
    let prefix =
        values.integer("valuePrefix").map(|prefix| format!("{prefix}.")).unwrap_or_default();
    let mut key = 0;

    for number in 0..most {
        let value = format!("{prefix}{number}");
        let mut record = Record::new(&topic, value.clone());
        let shown_key = values.integer("repeatingKeys").map(|keys| {
            let shown = i32::to_string(&key);
            key = if key + 1 == keys { 0 } else { key + 1 };
            shown
        });
        record.key = shown_key.clone().map(String::into_bytes);
        record.timestamp = create_time;
        create_time = create_time.map(|time| time + runtime.wall_clock_ms() - started_ms);

        *sent += 1;
        send(runtime, producer, record, (shown_key, value), told).await;
        print_results(told, console);
        throttle.after(number, runtime).await;
    }

    producer.flush().await;
}

async fn send(
    runtime: &Runtime,
    producer: &Producer,
    record: Record,
    shown: (Option<String>, String),
    told: &Rc<RefCell<SendResults>>,
) {
    let topic = record.topic.clone();
    let clock = runtime.clone();
    let kept = told.clone();
    let named = (topic.clone(), shown.clone());

    let callback = move |outcome: Result<RecordMetadata, Error>| {
        let (topic, (key, value)) = named;
        let told = &mut *kept.borrow_mut();
        let line = match outcome {
            Ok(found) => {
                told.acknowledged += 1;
                let members = vec![
                    ("key", key.map_or(Json::Null, Json::text)),
                    ("value", Json::text(value)),
                    ("offset", Json::integer(found.offset)),
                    ("topic", Json::text(found.topic)),
                    ("partition", Json::integer(i64::from(found.partition))),
                ];
                event("producer_send_success", clock.wall_clock_ms(), members)
            }
            Err(error) => failure(clock.wall_clock_ms(), topic, (key, value), error),
        };
        told.lines.push(line);
    };

    if let Err(error) = producer.send_with(record, callback).await {
        told.borrow_mut().lines.push(failure(runtime.wall_clock_ms(), topic, shown, error));
    }
}

fn failure(
    now_ms: i64,
    topic: String,
    (key, value): (Option<String>, String),
    error: Error,
) -> String {
    let error = Thrown::from(error);
    let members = vec![
        ("topic", Json::text(topic)),
        ("key", key.map_or(Json::Null, Json::text)),
        ("value", Json::text(value)),
        ("exception", Json::text(format!("class {}", error.class))),
        ("message", error.message.map_or(Json::Null, Json::text)),
    ];
    event("producer_send_error", now_ms, members)
}

fn print_results(told: &Rc<RefCell<SendResults>>, console: &mut Console) {
    let lines = std::mem::take(&mut told.borrow_mut().lines);
    if lines.is_empty() {
        return;
    }
    for line in lines {
        console.line(line);
    }
    console.flush();
}
